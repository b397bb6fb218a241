//! The end of a hunt or of `--every-fault`: a violation is shrunk, saved and explained.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use seedbed_experiments::Finding;
use seedbed_experiments::shrink::{About, Shrunk};
use seedbed_experiments::sweep::hint_row;
use seedbed_explain::why::{self, Audience};
use seedbed_file::Scenario;
use seedbed_report::{Report, run_command};
use seedbed_session::{self as session, Keep, determinism};
use seedbed_sim::Seed;
use seedbed_text::Text;
use serde_json::{Value, json};

use super::arguments::JobsArgs;
use super::environment::Environment;
use super::output::{self, OutputFile, tell};
use super::{shrink, signals};

/// The default of `--shrink-seconds`.
pub(super) const SHRINK_SECONDS: u64 = 60;

/// The default for real servers, whose runs can take seconds each.
const SERVER_SHRINK_SECONDS: u64 = 150;

/// The time for the reruns that confirm the cause of an outside program's violation.
const EXPLANATION_TIME: Duration = Duration::from_secs(30);

/// A finding as a file that fails until the bug is fixed.
pub(super) struct Saved {
    path: PathBuf,
    finding: Finding,
    shrunk: Option<Shrunk>,
    is_repeatable: bool,
    patience: Patience,
}

/// Stops the reruns of an explanation after an interrupt or at a deadline.
struct Patience {
    is_interrupted: Arc<AtomicBool>,
    /// The deadline for the reruns of an outside program.
    until: Option<Instant>,
}

impl Audience for Patience {
    fn waits(&self, runs: u64) -> bool {
        // The first rerun only repeats the run, and the trace gives a cause without any other.
        runs == 0
            || !self.is_interrupted.load(Ordering::Relaxed)
                && self.until.is_none_or(|until| Instant::now() < until)
    }
}

/// Describes the violation of an outside program as it was found, because shrinking it takes a while.
pub(super) fn first_look(Finding { scenario, seed, .. }: &Finding) -> String {
    if !scenario.cluster.protocol.needs_program() {
        return String::new();
    }
    let report = session::open("", scenario.clone(), *seed, Keep::Digest).report();
    report.answer_text(&format!("Seed {}", seed.0), output::width())
}

/// Warns if a protocol's runs do not repeat, and returns whether that is so.
pub(super) fn is_irregular(scenario: &Scenario, seed: u64) -> bool {
    determinism::irregularity(scenario, Seed(seed))
        .inspect(|it| tell(&format!("warning: {}", it.trim_end())))
        .is_some()
}

impl Saved {
    /// Shrinks a finding of the scenario `name` for up to `seconds`, and saves it at `path`. If a
    /// different file is there, a number is added to the name.
    pub(super) fn new(
        env: &Environment,
        name: &str,
        mut finding: Finding,
        path: &Path,
        seconds: Option<u64>,
        jobs: JobsArgs,
    ) -> anyhow::Result<Self> {
        let seconds = seconds.unwrap_or(match finding.scenario.family().harness() {
            Some(harness) if harness.has_servers() => SERVER_SHRINK_SECONDS,
            _ => SHRINK_SECONDS,
        });
        let options = shrink::ShrinkArgs {
            keep: Some(finding.check.clone()),
            any_design: false,
            seconds: Some(seconds),
            regression: true,
            jobs,
        };
        let mut shrunk = None;
        let is_repeatable = !is_irregular(&finding.scenario, finding.seed.0);
        let is_program = finding.scenario.cluster.protocol.needs_program();
        let is_interrupted = signals::listen();
        if is_repeatable && seconds > 0 {
            if is_program {
                tell(&format!(
                    "note: shrinking for up to {seconds} s; Ctrl-C saves the smallest run so far"
                ));
            }
            shrunk = shrink::search(
                env,
                name,
                &finding.scenario,
                finding.seed.0,
                &options,
                &shrink::Advice::default(),
            )?
            .inspect_err(|why| {
                tell(&format!(
                    "note: the run is saved as it was found, because {why}"
                ));
            })
            .ok();
        }
        if let Some(shrunk) = &shrunk {
            finding.scenario = shrunk.scenario.clone();
        }
        let text = shrunk
            .as_ref()
            .map_or_else(|| finding.to_toml(), Shrunk::to_toml_of_search);
        Ok(Self {
            path: save(path, &text)?,
            finding,
            shrunk,
            is_repeatable,
            patience: Patience {
                is_interrupted,
                until: is_program.then(|| Instant::now() + EXPLANATION_TIME),
            },
        })
    }

    /// Describes the violation, its cause and a cure, followed by `summary` and the commands that show
    /// the run.
    pub(super) fn to_text(&self, env: &Environment, summary: &str, wants_details: bool) -> String {
        let (path, command) = (self.path.display(), self.lab_command(env));
        let end =
            format!("saved as  {path}, which fails until the bug is fixed\nreplay    {command}\n");
        if wants_details {
            return format!("{summary}{}\n{end}", self.details(env));
        }
        // The hint about options stays last.
        let hint = hint_row();
        let (summary, more) =
            (summary.strip_suffix(&hint)).map_or((summary, ""), |rows| (rows, &hint));
        let label = if self.shrunk.is_some() {
            "Shrunk"
        } else {
            "Example"
        };
        format!(
            "{}\n{summary}{end}{more}",
            self.report(&command).answer_text(label, output::width())
        )
    }

    fn details(&self, env: &Environment) -> String {
        let mut text = self
            .shrunk
            .as_ref()
            .map_or(String::new(), |it| format!("\n{}", it.to_text()));
        text += "\nThe trace shows:\n";
        for paragraph in self.causes(env) {
            text.extend(
                seedbed_text::wrap::wrap(&paragraph, output::width().saturating_sub(2))
                    .iter()
                    .map(|it| format!("  {it}\n")),
            );
        }
        let mut reasons = self.shrunk.iter().flat_map(|it| &it.reasons);
        if reasons.any(|it| matches!(it.about, About::Setting(_))) {
            text += "\nA setting might just change this run's timing. To test it, search again with --set.\n";
        }
        text
    }

    /// Adds the member `finding` to a JSON object, without reordering its keys.
    pub(super) fn add_to_json(&self, env: &Environment, object: &str) -> String {
        let shrunk: Option<Value> = self
            .shrunk
            .as_ref()
            .and_then(|it| serde_json::from_str(&it.to_json()).ok());
        let finding = json!({ "check": self.finding.check, "seed": self.finding.seed.0, "saved": self.path.display().to_string(), "shrunk": shrunk, "why": self.causes(env) });
        let members = object
            .trim_end()
            .strip_suffix('}')
            .expect("it is an object");
        format!("{members},\"finding\":{finding}}}\n")
    }

    fn lab_command(&self, env: &Environment) -> String {
        run_command(
            env.program(),
            "explore",
            &self.path.display().to_string(),
            self.finding.seed.0,
        )
    }

    fn causes(&self, env: &Environment) -> Vec<Text> {
        self.report(&self.lab_command(env)).cause
    }

    fn report(&self, lab: &str) -> Report {
        let Finding { scenario, seed, .. } = &self.finding;
        let audience = self.is_repeatable.then_some(&self.patience as _);
        explained(scenario, None, *seed, audience, lab)
    }
}

/// Runs one seed of a search again, and returns the top of its report under `label`. `text` is that
/// of the scenario's file, unless Seedbed wrote the file.
pub(super) fn example(
    label: &str,
    scenario: &Scenario,
    text: Option<&str>,
    seed: u64,
    is_repeatable: bool,
    lab: &str,
) -> String {
    let audience = is_repeatable.then_some(&() as _);
    explained(scenario, text, Seed(seed), audience, lab).answer_text(label, output::width())
}

/// Returns the report of a run. Only a run that repeats has an `audience` for its explanation.
fn explained(
    scenario: &Scenario,
    text: Option<&str>,
    seed: Seed,
    audience: Option<&dyn Audience>,
    lab: &str,
) -> Report {
    let open = |keep| session::open("", scenario.clone(), seed, keep);
    let mut run = open(Keep::Digest);
    run.record_sections();
    let mut report = run.report();
    match audience {
        Some(audience) => {
            let open = || open(Keep::Everything);
            why::explain_to(audience, None, &mut report, (scenario, text), &open, lab);
        }
        None => report.cause = vec![UNEXPLAINED.into()],
    }
    report
}

/// Splits the text of a search into its outcome, with a line end, and the rest.
pub(super) fn split_outcome(summary: &str) -> (&str, &str) {
    summary
        .find("\n\n")
        .map_or((summary, ""), |it| (&summary[..=it], &summary[it + 2..]))
}

/// The explanation of a run that [does not repeat](is_irregular).
pub(super) const UNEXPLAINED: &str =
    "The cause cannot be traced, because this protocol's runs do not repeat.";

fn save(wanted: &Path, text: &str) -> anyhow::Result<PathBuf> {
    let numbered = (2_u64..).map(|it| wanted.with_extension(format!("{it}.toml")));
    let is_usable = |it: &PathBuf| {
        !it.exists() || it.is_file() && fs::read(it).is_ok_and(|it| it == text.as_bytes())
    };
    let path = [wanted.to_owned()]
        .into_iter()
        .chain(numbered)
        .find(is_usable)
        .expect("some number is free");
    if !path.exists() {
        OutputFile::new(&path, false)?.write(|out| out.write_all(text.as_bytes()))?;
    }
    Ok(path)
}
