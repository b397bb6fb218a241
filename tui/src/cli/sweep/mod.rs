//! The `seedbed sweep` and `seedbed merge` commands, which run many seeds across threads and
//! machines and produce a single result.
//!
//! The sweep logic (lines, ordering, shards and summaries) is in [`seedbed_explain::sweep`]. This
//! module adds the threads, the files and the progress bar.

mod file;
mod merge;
mod runner;
mod search;
mod upgrade;
mod wanted;

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Instant;

use anyhow::{Context, bail};
use clap::{Arg, ArgAction, ArgMatches, Command, FromArgMatches};
use seedbed_explain::sweep::{
    Counter, EffectTally, FileHeader, Gap, Header, Repeat, SeedResult, Seeds, Settings, Shard,
    Tally, Until,
};
use seedbed_lab::text::explore_command_for;
use seedbed_model::file::Scenario;
use seedbed_programs::native;
use seedbed_session::determinism::Difference;

pub(super) use self::search::{HuntOptions, SearchOptions};
pub(super) use self::wanted::Wanted;
use super::arguments::{self, Arguments, Enough, Format, wildcards};
use super::exit::Exit;
use super::finding;
use super::output::{OutputFile, print_as, tell};
use super::source::Source;
use super::{Environment, progress, workers};
use file::{Entry, LineFile};
use runner::Runner;

/// The parameters of a requested sweep.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) scenario: String,
    pub(super) seeds: Seeds,
    pub(super) settings: Vec<String>,
    pub(super) search: SearchOptions,
    pub(super) jobs: Option<NonZeroUsize>,
    pub(super) until: Until,
    pub(super) shard: Option<Shard>,
    pub(super) out: Option<PathBuf>,
    pub(super) existing: Existing,
    pub(super) repeat: Repeat,
    pub(super) format: Format,
}

impl Request {
    /// Reads the matches of the whole program, whose subcommand is `sweep`.
    pub(super) fn of(matches: &ArgMatches) -> anyhow::Result<Self> {
        let Some(arguments::Command::Sweep {
            which,
            seeds,
            jobs,
            until,
            shard,
            out,
            resume,
            force,
            check_determinism,
            format,
        }) = Arguments::from_arg_matches(matches)?.command
        else {
            unreachable!("the command is a sweep");
        };
        Ok(Self {
            scenario: which.scenario,
            seeds,
            settings: settings(matches),
            search: SearchOptions::of(matches)?,
            jobs,
            until: match until {
                Enough::First => Until::First,
                Enough::All => Until::All,
            },
            shard,
            out,
            existing: match (resume, force) {
                (true, _) => Existing::Resume,
                (false, true) => Existing::Replace,
                (false, false) => Existing::Keep,
            },
            repeat: if check_determinism {
                Repeat::Compare
            } else {
                Repeat::Once
            },
            format,
        })
    }
}

/// The action to take if the output file already exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Existing {
    /// Keep the file and report an error.
    Keep,
    /// Resume the sweep from the file.
    Resume,
    /// Replace the file.
    Replace,
}

/// Adds the options of `sweep` and `merge` for which the public type of the commands can't take a field.
pub(super) fn add_options(command: Command) -> Command {
    if command.get_name() == "merge" {
        return command.arg(Wanted::argument());
    } else if command.get_name() != "sweep" {
        return command;
    }
    let set = Arg::new("set")
        .long("set")
        .value_name("SETTING=VALUE")
        .action(ArgAction::Append);
    SearchOptions::add_to(
        command.arg(set.help("Change a setting, as `run --set` does; can be repeated")),
    )
}

/// Returns the values of `--set`, given the matches of the whole program.
fn settings(matches: &ArgMatches) -> Vec<String> {
    let values = matches
        .subcommand_matches("sweep")
        .and_then(|it| it.get_many("set"));
    values.into_iter().flatten().cloned().collect()
}

/// Runs the sweep and prints the results.
pub(super) fn sweep(env: &Environment, request: &Request) -> anyhow::Result<Exit> {
    if request.out.is_none() && request.existing != Existing::Keep {
        bail!("--resume and --force need a file: name it with --out");
    }
    let source = env.find(&request.scenario)?;
    let name = source.name();
    let (text, scenario) = read_changed(env, &source, &request.settings)?;
    if let Some(faults) = request.search.every_fault {
        return search::every_fault(env, request, &text, &scenario, faults);
    }
    let mut header = Header::new(&name, &text, &scenario, request.seeds, request.until);
    header.shard = request.shard.unwrap_or(Shard::WHOLE);

    let jobs = workers::count(request.jobs);
    let runner = Runner {
        scenario: &scenario,
        jobs,
        repeat: request.repeat,
        settings: Settings::of(&name, &scenario, &request.settings),
        effects: EffectTally::default(),
        hunt: hunt_options(request)?
            .map(|it| it.hunt(&scenario))
            .transpose()?,
    };
    let mut header = runner.header(header, request.settings.clone());
    header.counts = request.search.counts;
    if request.out.is_some() {
        header.under_test = under_test(env, &scenario)?;
    }
    let mut tally = Tally::for_file(&header);
    let begun = begin(request, &header, &text, &mut tally, &runner)?;
    let mut difference: Option<(u64, Box<Difference>)> = None;
    let mut out = begun.file;
    if !begun.is_complete {
        let rest = Seeds {
            from: begun.next_seed,
            to: header.own_seeds().to,
        };
        let (mut counter, mut next_seed) = (header.counts.then(Counter::default), rest.from);
        let mut add = |entry: Entry| {
            entry.add_to(&mut tally);
            let lines = out.as_ref().map(|_| entry.lines(counter.as_mut()));
            out.iter_mut()
                .zip(lines)
                .try_for_each(|(file, lines)| lines.iter().try_for_each(|it| file.add(it)))
        };
        let bar = progress::bar(
            header.own_seeds().count(),
            rest.from - header.own_seeds().from,
        );
        let (started_at, mut failing) = (Instant::now(), 0);
        let take = |ran: SeedResult| {
            let (seed, has_failed) = (ran.line.seed, ran.line.failing);
            add(Entry::Seeds(ran.line.into()))?;
            difference = difference
                .take()
                .or(ran.difference.map(|found| (seed, found)));
            (next_seed, failing) = (seed + 1, failing + u64::from(has_failed));
            bar.inc(1);
            if failing > 0 && bar.position().is_multiple_of(16) {
                bar.set_message(format!(", {failing} failing"));
            }
            let is_late = request
                .search
                .seconds
                .is_some_and(|it| started_at.elapsed().as_secs() >= it);
            if is_late && !has_failed && next_seed < rest.to {
                add(Entry::Gap(Gap::new(Seeds {
                    from: next_seed,
                    ..rest
                })))?;
                bail!(OutOfTime);
            }
            Ok(())
        };
        let swept = workers::run_all(
            (rest, header.until),
            jobs,
            |seed| super::program::beside_nodes(env.records(), || runner.run(&header, seed)),
            take,
        );
        bar.finish_and_clear();
        swept.or_else(|error| error.downcast().map(|OutOfTime| ()))?;
        if let Some((file, line)) = out.as_mut().zip(file::last_counts(counter.as_mut())) {
            file.add(&line)?;
        }
        if runner.hunt.is_none() {
            for warning in runner.effects.warnings(
                &scenario,
                Seeds {
                    to: next_seed,
                    ..rest
                },
            ) {
                tell(&format!("warning: {warning}"));
            }
        }
    }
    if let Some(file) = &out {
        file.sync()?;
    }
    if let Some((seed, found)) = difference {
        tell(format!("seed {seed} gave two different runs.\n{found}").trim_end());
    }
    let failing = tally.summary().first_failing;
    if let Some((hunt, seed)) = runner.hunt.as_ref().zip(failing)
        && let Some(finding) = hunt.run(seed).1
    {
        return search::report(env, request, &summary(env, &tally, request.format), finding);
    }
    let seed = failing.unwrap_or(header.own_seeds().from);
    let is_irregular = match &runner.hunt {
        Some(hunt) => finding::is_irregular(&hunt.scenario(seed), seed),
        None => finding::is_irregular(&scenario, seed),
    };
    let is_short = request.format == Format::Text && !env.wants_details;
    let example = tally.example_seed().filter(|_| is_short).map(|seed| {
        let lab = explore_command_for(env.program(), &name, &request.settings, seed, None);
        finding::example(
            &format!("Seed {seed}"),
            &scenario,
            Some(&text),
            seed,
            !is_irregular,
            &lab,
        )
    });
    finish(env, &tally, request.format, &example.unwrap_or_default())
}

/// Stops the workers of a hunt that has reached its time limit.
#[derive(Debug)]
struct OutOfTime;

impl std::fmt::Display for OutOfTime {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the time limit was reached")
    }
}

/// Returns the options of a hunt. One that is resumed keeps the strategy with which it began.
fn hunt_options(request: &Request) -> anyhow::Result<Option<HuntOptions>> {
    let mut options = request.search.faults.clone();
    if let Some(path) = request
        .out
        .as_ref()
        .filter(|_| request.existing == Existing::Resume)
        && let Some(own) = file::strategy_of(path)
        && options.strategy.replace(own).is_some_and(|it| it != own)
    {
        bail!(
            "{}:2: this is a hunt with --strategy {}",
            path.display(),
            own.name()
        );
    }
    Ok(request.search.hunt.then_some(options))
}

/// Identifies the outside program of a scenario, or this program if it has the scenario's own protocol.
fn under_test(env: &Environment, scenario: &Scenario) -> anyhow::Result<Option<String>> {
    let identity = if let Some(program) = env.records().and_then(|it| it.program()) {
        program.identity().map_err(anyhow::Error::msg)
    } else if scenario.cluster.protocol.has_foreign_nodes() {
        let own = std::env::current_exe().and_then(|it| native::identity_of_file(&it));
        own.map(Some).map_err(Into::into)
    } else {
        Ok(None)
    };
    identity.context("can't read the program under test")
}

/// Returns the text and the scenario of a source, with the settings applied.
fn read_changed(
    env: &Environment,
    source: &Source,
    settings: &[String],
) -> anyhow::Result<(String, Scenario)> {
    env.apply(source, &source.text()?, settings)
}

/// The starting state of a sweep, which may have been resumed from a file.
struct Begun {
    file: Option<LineFile>,
    next_seed: u64,
    is_complete: bool,
}

fn begin(
    request: &Request,
    header: &FileHeader,
    scenario_text: &str,
    tally: &mut Tally,
    runner: &Runner<'_>,
) -> anyhow::Result<Begun> {
    let own = header.own_seeds();
    let from_the_beginning = |file| Begun {
        file,
        next_seed: own.from,
        is_complete: own.count() == 0,
    };
    let Some(path) = &request.out else {
        return Ok(from_the_beginning(None));
    };
    if request.existing != Existing::Resume {
        let replace = request.existing == Existing::Replace;
        let file = file::create(path, header, replace)?;
        return Ok(from_the_beginning(Some(file)));
    }
    let mut resumed = file::resume(path, header, tally)?;
    if upgrade::is_due(&resumed.header, header, scenario_text) {
        resumed = upgrade::resumed(resumed, runner, header, tally)?;
    }
    let found = &resumed.header;
    let is_same_scenario =
        found.scenario_hash == header.scenario_hash || found.hashes_text(scenario_text);
    // If an older file does not identify its program under test, only all its runs can.
    let mut is_current = is_same_scenario && found.under_test == header.under_test;
    // A change to the program can alter a seed's run without changing the version number, so rerun
    // the last recorded seed.
    if is_same_scenario && let Some((number, recorded)) = &resumed.last {
        let line = runner.run(header, recorded.last_seed()).line;
        if line.digest != recorded.digest {
            bail!(
                "{}:{number}: seed {} no longer gives the recorded result: the program has changed; --force starts over",
                path.display(),
                line.seed
            );
        }
        // The same run can produce different verdicts or measures if the code that computes them
        // has since been fixed.
        is_current &= header.counts || line == *recorded;
    }
    if !is_current {
        let recorded_seeds = Seeds {
            from: own.from,
            to: resumed.reader.next_seed(),
        };
        let mut lines = resumed.file.lines()?;
        lines.header()?;
        let contents = runner.rerun(header, recorded_seeds, &mut lines).with_context(|| {
            format!("{}:1: this sweep used a different version of {} or of the program (--force starts over)", path.display(), header.scenario)
        })?;
        resumed.file.replace(contents)?;
        *tally = Tally::for_file(header);
        resumed = resumed.file.read(header, tally)?;
    }
    Ok(Begun {
        next_seed: resumed.reader.next_seed(),
        is_complete: resumed.reader.is_complete(),
        file: Some(resumed.into_file()?),
    })
}

/// Merges sweep files and prints their summary.
pub(super) fn merge(
    env: &Environment,
    paths: &[PathBuf],
    wanted: Option<&Wanted>,
    out: Option<&OutputFile>,
    format: Format,
) -> anyhow::Result<Exit> {
    let paths = wildcards::expand(paths);
    if let Some(wanted) = wanted {
        wanted.check(&paths)?;
    }
    let tally = merge::merge_files(env, &paths, out)?;
    let exit = finish(env, &tally, format, "")?;
    let summary = tally.summary();
    if let Some(seed) = summary.first_failing.filter(|_| format == Format::Text) {
        let name = search::failure_file(&summary.scenario, Some(seed));
        let folders = paths
            .iter()
            .filter_map(|it| it.parent())
            .chain([Path::new("")]);
        if let Some(saved) = folders.map(|it| it.join(&name)).find(|it| it.is_file()) {
            print_as(
                format,
                &format!("saved as  {}, by the seed's shard\n", saved.display()),
            )?;
        }
    }
    Ok(exit)
}

pub(super) fn summary(env: &Environment, tally: &Tally, format: Format) -> String {
    match format {
        Format::Text if env.wants_details => tally.to_text_for(env.program()),
        Format::Text => tally.to_short_text(env.program()),
        Format::Json => tally.to_json() + "\n",
    }
}

fn finish(env: &Environment, tally: &Tally, format: Format, example: &str) -> anyhow::Result<Exit> {
    let mut answer = summary(env, tally, format);
    answer.insert_str(finding::split_outcome(&answer).0.len(), example);
    if let Some(command) = tally
        .hunt_command(env.program())
        .filter(|_| format == Format::Text)
    {
        answer += &format!("explain   {command}\n");
    }
    print_as(format, &answer)?;
    Ok(Exit::from(tally.status()).strictly(env, tally.conclusion()))
}
