//! The causes of a run's incidents and their cures, for its report.
//!
//! ```text
//!   verdict ─► cut ─► trace ─► causes ─► reruns without each fault ─► cause ─► cures ─► the rest
//!      └─ told at once, or after the trace if the run is short          └─ told
//! ```

use std::sync::Arc;

use seedbed_checkers::checkers::{self, Expectation, ExpectedVerdict, Terms};
use seedbed_file::Protocols;
use seedbed_file::model::Scenario;
use seedbed_report::{Diagnosis, Report};
use seedbed_session::evidence::Recording;
use seedbed_session::{Keep, NO_SELF_STOP, Session};
use seedbed_sim::{Instant, Seed, Span};
use seedbed_text::words::capital;
use seedbed_text::{Text, text};
use seedbed_view::view::IncidentView;

use super::confirmation::{Confirmation, unconfirmed};
use super::cures::{self, Subject};
use super::narrative::{Narrative, time};
use super::reruns::{Extent, Open, Reruns};
use super::results::has_anomaly;
use super::symptoms::Symptom;
use super::{excerpt, investigate};

/// The most events up to an incident that are traced, which take about a gigabyte.
const TRACED_EVENTS_MAX: u64 = 5_000_000;
/// The maximum total number of rows that all replays may read, which takes a few seconds.
const ROWS_MAX: usize = 5_000_000;
const PARAGRAPHS_MAX: usize = 3;
/// The share of the budget that the reruns of the causes may use.
const CAUSES_PERCENT: u64 = 30;
/// The same for real servers, which have few settings to try.
const SERVER_CAUSES_PERCENT: u64 = 60;

/// A [stage of a report's text](Report::text_stages) that no later finding changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// The headline.
    Verdict,
    /// The cause in brief.
    Cause,
}

/// The reader of a report, who waits for its explanation.
pub trait Audience: Sync {
    /// Receives the report once a stage of it is known. A stage that is not told is known at the end.
    fn tell(&self, _: Stage, _: &Report) {}

    /// Receives the number of reruns so far. Returns `false` to end the search, and always after that.
    fn waits(&self, _runs: u64) -> bool {
        true
    }
}

impl Audience for () {}

/// Returns the [`cause`](seedbed_report::Report::cause) that [`explain`] gives a report with an anomaly.
pub fn causes(
    report: &Report,
    scenario: &Scenario,
    open: &dyn Fn() -> Session,
    lab_command: &str,
) -> Vec<Text> {
    if !has_anomaly(report) {
        return Vec::new();
    }
    let mut report = report.clone();
    explain(&mut report, scenario, None, open, lab_command);
    report.cause
}

/// Adds to a report the cause of the first incident of each kind, corrected by reruns, and its cures.
/// Harm that leaves a check undecided is explained as the violation that it would be if the file
/// expected the check to hold. With the `text` of the file, a cure also changes the places where that
/// text overrides a setting.
///
/// `open` must restart the report's run with [`Keep::Everything`]. `lab_command` should open the run
/// in the lab. All limits count work rather than time, so the result is the same on every machine.
pub fn explain(
    report: &mut Report,
    scenario: &Scenario,
    text: Option<&str>,
    open: &dyn Fn() -> Session,
    lab_command: &str,
) {
    explain_to(&(), None, report, (scenario, text), open, lab_command);
}

/// Like [`explain`], but tells the `audience` each stage as soon as it is known. A `finished` run of
/// the scenario alone spares the search from repeating it.
pub fn explain_to(
    audience: &dyn Audience,
    finished: Option<&Session>,
    report: &mut Report,
    (scenario, text): (&Scenario, Option<&str>),
    open: &dyn Fn() -> Session,
    lab_command: &str,
) {
    // A run that was stopped without a violation has nothing to explain, and would be slow to repeat.
    if report.abort().is_some() && report.check_counts().violated == 0 {
        return;
    }
    let doubts = report.verdicts.iter().filter(|it| it.is_undecided());
    let mut doubts = Vec::from_iter(doubts.filter_map(|it| expectation_for(it.check.name, report)));
    if has_anomaly(report)
        || report.missed_bound().is_some()
        || scenario.cluster.protocol.needs_program()
    {
        doubts.clear();
    }
    if !has_anomaly(report) && doubts.is_empty() && report.missed_bound().is_none() {
        return;
    }
    // The name of a violation's anomaly needs a trace, which is not worth waiting for in a long run.
    let is_told = report.events > excerpt::SHORT_EVENTS || report.headline_check().is_none();
    if is_told {
        report.announced = report.headline_check();
        audience.tell(Stage::Verdict, report);
    }
    let explainer = Explainer {
        audience,
        report,
        scenario,
        text,
        doubts,
        finished,
        open,
        is_told,
        lab_command,
    };
    let findings = explainer.diagnose();
    (report.cause, report.diagnoses) = (findings.paragraphs, findings.diagnoses);
}

/// Returns the expectation under which the harm that left a check undecided would violate it.
fn expectation_for(name: &str, report: &Report) -> Option<Expectation> {
    let mut checks = checkers::all()
        .map(|entry| entry.name)
        .chain([NO_SELF_STOP]);
    let check = checks.find(|check| *check == name)?;
    let half_outage = Span::from_nanos(
        report
            .worst_outage
            .as_ref()
            .map_or(0, |outage| outage.length_ns / 2),
    );
    let half_staleness =
        Span::from_micros(report.staleness.map_or(0, |reads| reads.time_us.max / 2));
    Some(Expectation {
        check,
        terms: Terms {
            outage: (check == "availability").then_some(half_outage),
            time: (check == "bounded-staleness").then_some(half_staleness),
            ..Terms::default()
        },
        verdict: ExpectedVerdict::Holds,
    })
}

struct Explainer<'a> {
    audience: &'a dyn Audience,
    report: &'a Report,
    scenario: &'a Scenario,
    text: Option<&'a str>,
    /// The expectations that turn the run's doubts into violations, if it has no other harm.
    doubts: Vec<Expectation>,
    finished: Option<&'a Session>,
    /// Restarts the run with a full trace.
    open: &'a dyn Fn() -> Session,
    /// Whether the audience knows the verdict.
    is_told: bool,
    lab_command: &'a str,
}

/// The parts of a report that a search supplies.
#[derive(Default)]
struct Findings {
    paragraphs: Vec<Text>,
    diagnoses: Vec<Diagnosis>,
}

impl Explainer<'_> {
    /// Traces and explains the shortest cut of the run that shows its harm.
    fn diagnose(&self) -> Findings {
        let (report, seed) = (self.report, Seed(self.report.seed));
        let mut strict = self.scenario.clone();
        strict.expectations.extend(&self.doubts);
        let reopen =
            |scenario, seed, keep| seedbed_session::open(&report.scenario, scenario, seed, keep);
        let progress = |_: &str, runs| self.audience.waits(runs);
        let estimate = Extent {
            duration: strict.duration,
            // A step is about two events.
            steps: report.events / 2 + 1,
        };
        let whole = self.finished.map_or(estimate, Extent::of);
        let mut reruns = Reruns::new(&reopen, seed, whole, &progress);

        let violated = report.violations().map(|(check, _)| check);
        let mut checks = Vec::from_iter(report.headline_check());
        checks.extend(violated.filter(|it| Some(*it) != report.headline_check()));
        checks.extend(self.doubts.iter().map(Expectation::id));
        let mut end = excerpt::find_end(&strict, report, &checks, &mut reruns).unwrap_or(Span::MAX);
        loop {
            let cut = excerpt::cut(&strict, end);
            if let Some(findings) = self.diagnose_cut(&cut, &reopen, &mut reruns) {
                return findings;
            }
            assert!(end < strict.duration, "the whole run always has findings");
            end = end.saturating_mul(2);
        }
    }

    /// Traces and explains `scenario`, which is the run's own up to its end. Returns `None` if it is
    /// a cut that is too short to explain an incident of the whole run.
    fn diagnose_cut(
        &self,
        scenario: &Scenario,
        reopen: Open<'_>,
        reruns: &mut Reruns<'_>,
    ) -> Option<Findings> {
        let end = Some(scenario.duration).filter(|end| *end < self.scenario.duration);
        let share =
            scenario.duration.as_nanos() as f64 / self.scenario.duration.as_nanos().max(1) as f64;
        if self.report.events as f64 * share > TRACED_EVENTS_MAX as f64 {
            let reason = "Too many events precede this incident to search for its cause here.";
            return Some(self.without_cause(reason));
        }
        let is_own = scenario == self.scenario;
        let mut session = if is_own {
            (self.open)()
        } else {
            reopen(scenario.clone(), reruns.seed, Keep::Everything)
        };
        if !reruns.advance(&mut session, &|_| false) {
            return Some(self.without_cause("The search was interrupted."));
        }
        if !is_own && !self.starts_with(&session) {
            let reason = "The scenario alone does not reproduce this run.";
            return end.is_none().then(|| self.without_cause(reason));
        }
        let Some(run) = Recording::new(scenario, &session) else {
            return Some(self.without_cause("This run kept no trace."));
        };
        let run = run.with_budget(ROWS_MAX);

        let incidents = self.first_incidents(&run, end)?;
        let symptom = Symptom::of(self.report).filter(|_| !has_anomaly(self.report));
        let shown = (symptom.as_ref())
            .filter(|_| incidents.is_empty())
            .map(|symptom| symptom.incident(&run, self.report.headline()));
        let narratives = match symptom.as_ref().zip(shown.as_ref()) {
            Some((symptom, shown)) => vec![symptom.investigate(&run, shown)],
            None => narratives(&run, &incidents, symptom.as_ref()),
        };
        if narratives.is_empty() && run.is_over_budget() {
            let reason = "The replicas hold too much data to search for the cause here.";
            return Some(self.without_cause(reason));
        }
        // A cut heals its faults at its end, so what follows did not happen in the whole run.
        let is_real = |at: Instant| end.is_none_or(|end| at.since(Instant::ZERO) < end);
        if !narratives.iter().flat_map(Narrative::times).all(is_real) {
            return None;
        }
        let mut findings = self.confirm(&narratives, reruns);
        for diagnosis in &mut findings.diagnoses {
            (diagnosis.proof).retain(|line| line.split_date().is_none_or(|(at, _)| is_real(at)));
        }
        Some(findings)
    }

    /// Returns whether clients see the same in the report's run as in `other`, until that ends.
    fn starts_with(&self, other: &Session) -> bool {
        let own = self.finished.map(Session::history).unwrap_or_else(|| {
            let mut own = (self.open)();
            own.run_until(Instant::ZERO + other.duration());
            own.history()
        });
        excerpt::is_start_of(&own, &other.history(), other.duration())
    }

    fn without_cause(&self, reason: &str) -> Findings {
        let text = text!(
            "{reason} To see the cause, press n and then w in the lab: {}",
            self.lab_command
        );
        Findings {
            paragraphs: vec![text],
            diagnoses: Vec::new(),
        }
    }

    /// Returns the first incident of each kind, or `None` if a cut has none before its `end`. A later
    /// one may not be part of the whole run.
    fn first_incidents(
        &self,
        run: &Recording<'_>,
        end: Option<Span>,
    ) -> Option<Vec<Arc<IncidentView>>> {
        let mut all = run.incidents();
        if let Some(end) = end {
            all.retain(|incident| incident.at.since(Instant::ZERO) < end);
            if all.is_empty() && !run.is_over_budget() {
                return None;
            }
        }
        // A headline that has been told needs the cause of its own violation.
        let is_announced = |incident: &&Arc<IncidentView>| {
            (self.report.announced).is_some_and(|check| incident.guarantees.contains(&check))
        };
        let mut firsts = Vec::from_iter(all.iter().find(is_announced).cloned());
        for incident in all {
            if firsts.len() < PARAGRAPHS_MAX && firsts.iter().all(|it| it.kind != incident.kind) {
                firsts.push(incident);
            }
        }
        Some(firsts)
    }

    /// Tests the causes by reruns, and searches for the cures of the first.
    fn confirm(&self, narratives: &[Narrative<'_>], reruns: &mut Reruns<'_>) -> Findings {
        let Some(main @ Narrative { run, .. }) = narratives.first() else {
            return Findings::default();
        };
        let tell = |stage, diagnoses| {
            self.audience.tell(
                stage,
                &Report {
                    diagnoses,
                    ..self.report.clone()
                },
            );
        };
        if !self.is_told {
            tell(
                Stage::Verdict,
                narratives.iter().map(Narrative::diagnosis).collect(),
            );
        }
        let harness = run.scenario.family().harness();
        let obstacle = if harness.is_some_and(|it| !it.has_servers() || !it.has_program()) {
            Some("reports do not rerun outside programs")
        } else if run.scenario == self.scenario && !self.is_reproducible(run, reruns) {
            Some("the scenario alone does not reproduce this run")
        } else {
            None
        };
        if let Some(reason) = obstacle {
            let results = narratives.iter().map(|narrative| {
                let mut sentences = narrative.sentences();
                sentences.push(unconfirmed(&sentences, reason));
                (sentences, narrative.diagnosis())
            });
            return paragraphs(narratives, results);
        }

        let shorter = reruns.focus(&Vec::from_iter(narratives));
        (reruns.budget).begin_stage(harness.map_or(CAUSES_PERCENT, |_| SERVER_CAUSES_PERCENT));
        let causes = Vec::from_iter(
            narratives
                .iter()
                .map(|it| Confirmation::new(it, self.report, reruns)),
        );
        if let Some(settled) = causes.iter().map(|it| it.settled().cloned()).collect() {
            tell(Stage::Cause, settled);
        }
        let covered = shorter.as_ref().unwrap_or(run.session);
        let cures = self.as_subject(|subject| cures::search(main, subject, covered, reruns));
        let results = causes.into_iter().map(|cause| {
            reruns.begin_last_stage();
            cause.finish(&cures, reruns)
        });
        paragraphs(narratives, results)
    }

    /// Returns `false` if a run of the scenario alone differs from the traced `run`.
    fn is_reproducible(&self, run: &Recording<'_>, reruns: &mut Reruns<'_>) -> bool {
        match self.finished {
            Some(finished) => finished.digest() == run.session.digest(),
            None => reruns.reproduces(run.scenario, run.session) != Some(false),
        }
    }

    /// Calls `search` with the file as the subject of a search for cures.
    fn as_subject<T>(&self, search: impl FnOnce(&Subject<'_>) -> T) -> T {
        let is_source = |text: &&str| {
            let parsed = seedbed_file::parse_among(Protocols::of(self.scenario), "", text);
            parsed.is_ok_and(|parsed| parsed == *self.scenario)
        };
        let source = self.text.filter(is_source);
        let text = source.map_or_else(|| seedbed_file::write(self.scenario), str::to_owned);
        let mut subject = Subject {
            finished: self.finished,
            doubts: self.doubts.clone(),
            ..Subject::new(&self.report.scenario, self.scenario, &text, self.report)
        };
        // A path such as `link.2` refers to a table by its position in the original text.
        let has_position = |assignment: &String| {
            let mut keys = assignment.split(['.', '=']).take(2);
            keys.any(|key| key.trim().parse::<usize>().is_ok())
        };
        (subject.suggestions).retain(|it| source.is_some() || !it.set.iter().any(has_position));
        search(&subject)
    }
}

/// Investigates incidents, as far as the budget of the `run` allows.
fn narratives<'a>(
    run: &'a Recording<'a>,
    incidents: &'a [Arc<IncidentView>],
    symptom: Option<&'a Symptom>,
) -> Vec<Narrative<'a>> {
    let mut narratives: Vec<Narrative<'_>> = Vec::new();
    for incident in incidents {
        let mut narrative = investigate(run, incident);
        narrative.symptom = symptom;
        if run.is_over_budget() {
            break;
        }
        // Later statements refer to the first, so an incident whose cause has already been stated
        // is omitted entirely.
        let is_stated = |first: &Text| narratives.iter().any(|it| it.sentences().contains(first));
        if !(narrative.sentences().first()).map_or(!narratives.is_empty(), is_stated) {
            narratives.push(narrative);
        }
    }
    narratives
}

/// Joins the sentences of each narrative into a paragraph, without repeating the earlier ones.
fn paragraphs(
    narratives: &[Narrative<'_>],
    results: impl Iterator<Item = (Vec<Text>, Diagnosis)>,
) -> Findings {
    let (mut paragraphs, mut diagnoses) = (Vec::new(), Vec::new());
    let mut stated: Vec<Text> = Vec::new();
    for (narrative, (mut statements, diagnosis)) in narratives.iter().zip(results) {
        let incident = narrative.incident;
        diagnoses.push(diagnosis);
        // The report already shows the checker's own account.
        let account = incident.anomaly.as_ref().map_or(&[][..], |it| &it.story);
        // The last statement says whether the cause is confirmed, so every paragraph keeps its own.
        let last = statements.pop();
        statements.retain(|it| !account.contains(it));
        // Drop repeated statements only from the end, because gaps would mislead the reader.
        let mut ending = statements.iter().skip_while(|it| !stated.contains(it));
        if ending.all(|it| stated.contains(it)) {
            statements.retain(|it| !stated.contains(it));
        }
        statements.extend(last);
        let title = capital(&incident.title);
        paragraphs.push(text!(
            "{title} at {}. {}",
            time(incident.at),
            Text::join(&statements, " ")
        ));
        stated.extend(statements.into_iter().chain(narrative.sentences()));
    }
    Findings {
        paragraphs,
        diagnoses,
    }
}
