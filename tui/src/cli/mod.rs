//! The command-line interface. Each command reads its input, calls `scenarios` and prints the
//! result. [`exit`] defines the exit statuses.

pub mod arguments;
mod b_tree;
mod check;
pub mod compare;
mod console;
pub mod course;
mod disks;
mod draft;
mod draw;
pub mod encoding;
mod environment;
pub mod exit;
pub mod explore;
mod finding;
mod help;
mod input;
mod list;
mod new;
pub mod output;
mod pin;
pub mod predict;
mod program;
mod progress;
pub mod query;
mod rehearse;
mod run_settings;
mod shrink;
mod signals;
pub mod source;
pub mod store;
mod sweep;
mod test;
mod trace;
mod workers;

use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

use anyhow::bail;
use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory, FromArgMatches};
use seedbed_model::families::ExternalProtocol;
use seedbed_model::file::{self, Diagnostic, Protocols, ScenarioErrors};
use seedbed_session::{self as session, Keep, determinism};
use seedbed_sim::Seed;
use seedbed_text::visible;

use crate::crash;

pub use draw::diagram;

use arguments::{Arguments, Command, Format, ReportLayout, TraceFormat};
use console::Console;
use environment::Environment;
use exit::Exit;
use output::{OutputFile, is_closed_pipe, print, print_exactly, print_file};
use run_settings::Configured;

/// Runs the program and returns its exit status.
pub fn main() -> ExitCode {
    run(Protocols::BUILT_IN)
}

/// Runs the whole program, with support for scenario files that name either `P` or a built-in
/// protocol. Return the result from your own `main`.
pub fn main_with<P: ExternalProtocol>() -> ExitCode {
    run(Protocols::with::<P>())
}

fn run(protocols: Protocols) -> ExitCode {
    seedbed_programs::native::run_launcher_if_requested();
    crash::watch_program(protocols.program());
    crash::guard(move || parse_and_perform(protocols))
}

fn parse_and_perform(protocols: Protocols) -> ExitCode {
    let matches = match help::parse_arguments(protocols.program()) {
        Ok(matches) => matches,
        Err(error) => {
            // Requests for help or the version are not errors. Nor is it an error if the output
            // pipe closes while the help or version is being printed.
            let exit = if error.use_stderr() {
                Exit::BadInput
            } else {
                Exit::Done
            };
            let _ = error.print();
            return exit.into();
        }
    };
    match perform(protocols.into(), &matches) {
        Ok(exit) => exit.into(),
        Err(error) if is_closed_pipe(&error) => Exit::Done.into(),
        Err(error) => {
            let coloured = io::stderr().is_terminal() && colours_are_wanted();
            let _ = writeln!(io::stderr(), "{}", describe(&error, coloured));
            Exit::BadInput.into()
        }
    }
}

/// Formats an error for the user. Errors in a file include their own positions and use Seedbed's
/// colours.
fn describe(error: &anyhow::Error, coloured: bool) -> String {
    let mistakes = match error.downcast_ref() {
        Some(file::edit::EditError::Invalid(mistakes)) => Some(mistakes),
        _ => error.downcast_ref::<ScenarioErrors>(),
    };
    if let Some(mistakes) = mistakes {
        return if coloured {
            mistakes.coloured()
        } else {
            mistakes.to_string()
        };
    }
    let boxed = error
        .downcast_ref::<Box<Diagnostic>>()
        .map(|mistake| &**mistake);
    match boxed.or_else(|| error.downcast_ref::<Diagnostic>()) {
        Some(mistake) if coloured => mistake.coloured(),
        Some(mistake) => mistake.to_string(),
        None => visible::text(&format!("error: {error:#}")).into_owned(),
    }
}

/// Returns whether colours are enabled, following <https://no-color.org>.
fn colours_are_wanted() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
}

/// Runs the subcommand of `matches` if it is `disks` or `b-tree`.
fn calculate(matches: &ArgMatches, console: &Console) -> Option<anyhow::Result<Exit>> {
    match matches.subcommand()? {
        (disks::NAME, matches) => Some(disks::disks(matches, console)),
        (b_tree::NAME, matches) => Some(b_tree::b_tree(matches, console)),
        _ => None,
    }
}

fn perform(mut env: Environment, matches: &ArgMatches) -> anyhow::Result<Exit> {
    program::configure(&mut env, matches)?;
    let has = |flag| {
        matches
            .subcommand()
            .is_some_and(|it| matches!(it.1.try_get_one(flag), Ok(Some(true))))
    };
    (env.wants_details, env.is_strict) = (has("details"), has("strict"));
    let env = &env;
    if let Some((test::NAME, matches)) = matches.subcommand() {
        return test::test(env, matches);
    }
    if let Some((query::NAME, matches)) = matches.subcommand() {
        return query::query(matches);
    }
    if let Some((rehearse::NAME, matches)) = matches.subcommand() {
        return rehearse::rehearse(env, matches);
    }
    if let Some((new::NAME, matches)) = matches.subcommand() {
        return new::new(matches);
    }
    if let Some((explore::lesson::NAME, matches)) = matches.subcommand() {
        return explore::lesson::print_lesson(env, matches);
    }
    if let Some(result) = calculate(matches, &Console::standard()) {
        return result;
    }
    if let Some(result) = encoding::run(matches) {
        return result;
    }
    // The option always has a value, but only one that the user gave overrides the file's seed.
    let given = |seed: arguments::Seed| {
        let source = matches.subcommand()?.1.value_source("seed");
        (source == Some(ValueSource::CommandLine)).then_some(seed.seed)
    };
    match Arguments::from_arg_matches(matches)?.command {
        None => explore::browse(env).map(|()| Exit::Done),
        Some(Command::Explore {
            which,
            seed,
            options,
        }) => explore::explore(env, &which.scenario, given(seed), &options).map(|()| Exit::Done),
        Some(Command::List { format }) => list::list(env, format),
        Some(Command::Show { which, settings }) => {
            let source = env.find(&which.scenario)?;
            let mut text = if settings.is_empty() {
                source.text()?
            } else {
                compare::changed(env, &source, &settings)?
            };
            if matches
                .subcommand()
                .is_some_and(|it| it.1.get_flag("plain"))
            {
                text = rehearse::plain(env, &source, &text)?;
            }
            print_file(&text)?;
            Ok(Exit::Done)
        }
        Some(Command::Compare { which, options }) => {
            compare::compare(env, &which.scenario, &options)
        }
        Some(Command::Run {
            which,
            seed,
            pin: true,
            ..
        }) => pin::pin(env, &env.find(&which.scenario)?, given(seed)),
        Some(Command::Run {
            which,
            seed,
            pin: false,
            settings,
            format,
            layout,
            trace,
            trace_format,
            history,
            force,
            check_determinism,
        }) => {
            if trace.is_some() && trace == history {
                bail!("the trace and the history need separate files");
            }
            let history = history
                .map(|path| OutputFile::new(&path, force))
                .transpose()?;
            let trace = trace
                .map(|path| OutputFile::new(&path, force))
                .transpose()?
                .map(|file| (file, trace_format));
            let source = Configured::load(env, &env.find(&which.scenario)?, settings)?;
            let seed = source::seed(given(seed), &source.text);
            if check_determinism && !is_the_same_twice(&source, seed)? {
                return Ok(Exit::NotAsExpected);
            }
            report(
                env,
                &source,
                seed,
                format,
                layout,
                trace.as_ref(),
                history.as_ref(),
            )
        }
        Some(Command::Sweep { .. }) => sweep::sweep(env, &sweep::Request::of(matches)?),
        Some(Command::Merge {
            files,
            out,
            force,
            format,
        }) => {
            let out = out.map(|path| OutputFile::new(&path, force)).transpose()?;
            let wanted = sweep::Wanted::of(env, matches)?;
            sweep::merge(env, &files, wanted.as_ref(), out.as_ref(), format)
        }
        Some(Command::Shrink {
            which,
            seed,
            options,
        }) => shrink::shrink(env, &which.scenario, given(seed), &options),
        Some(Command::Picture {
            which,
            seed,
            at,
            size,
            keys,
            out,
            force,
        }) => {
            let file = out
                .as_ref()
                .map(|path| OutputFile::new(path, force))
                .transpose()?;
            let image = if let Some(run) = explore::recorded::open(&which.scenario, given(seed))? {
                let cells = explore::recorded::screen(&run, at, size, &keys);
                draw::encode_screen(&cells, &run.headline(), out.as_deref())?
            } else {
                let model =
                    explore::model_after_keys(env, &which.scenario, given(seed), at, size, &keys)?;
                draw::screen(&model, out.as_deref())?
            };
            draw::write_image(&image, file.as_ref())?;
            Ok(Exit::Done)
        }
        Some(Command::Draw {
            which,
            seed,
            options,
        }) => {
            let lesson = explore::lesson_picture::Options::of(matches)?;
            draw::draw(env, &which.scenario, given(seed), &options, &lesson)
        }
        Some(Command::Check { options }) => check::check(&options, check::total(matches), env),
        Some(Command::Predict { options }) => predict::predict(&options),
        Some(Command::Store { options, command }) => store::store(&options, &command),
        Some(Command::Course { options }) => course::course(env, &options),
        Some(Command::Schema) => {
            print_exactly(&file::schema())?;
            Ok(Exit::Done)
        }
        Some(Command::Completions { shell }) => {
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Arguments::command(), "seedbed", &mut script);
            print_exactly(&String::from_utf8_lossy(&script))?;
            Ok(Exit::Done)
        }
    }
}

/// Runs a scenario twice and returns whether the runs match. Prints the difference if they do not.
fn is_the_same_twice(source: &Configured, seed: u64) -> anyhow::Result<bool> {
    crash::watch(&source.name, seed);
    let scenario = &source.scenario;
    let open = || session::open(&source.name, scenario.clone(), Seed(seed), Keep::Digest);
    match determinism::check(open(), open()) {
        Ok(_) => Ok(!finding::is_irregular(scenario, seed)),
        Err(difference) => {
            print(&format!(
                "Seed {seed} gave two different runs.\n{difference}"
            ))?;
            Ok(false)
        }
    }
}

fn report(
    env: &Environment,
    source: &Configured,
    seed: u64,
    format: Format,
    layout: ReportLayout,
    trace: Option<&(OutputFile, TraceFormat)>,
    history: Option<&OutputFile>,
) -> anyhow::Result<Exit> {
    let keep = match trace {
        Some(_) => Keep::Everything,
        None => Keep::Digest,
    };
    crash::watch(&source.name, seed);
    let mut session = session::open(&source.name, source.scenario.clone(), Seed(seed), keep);
    session.record_sections();
    session.run_to_end();
    let report = session.narrated_report();
    if let Some((file, format)) = trace {
        file.write(|out| trace::write(out, *format, session.as_ref()))?;
    }
    if let Some(file) = history {
        let history = session.history();
        file.write(|out| {
            writeln!(out, "{}", history.json_header())?;
            seedbed_tools::check::history_lines(&history, &report.faults)
                .try_for_each(|line| writeln!(out, "{line}"))
        })?;
    }
    source.print(env, &*session, report, format, layout)
}
