//! The causes of a run's incidents, for its report.

use seedbed_checkers::checkers::{self, Expectation, ExpectedVerdict, Terms};
use seedbed_model::file::model::Scenario;
use seedbed_model::file::{self, Protocols};
use seedbed_report::{Diagnosis, Report};
use seedbed_session::evidence::Recording;
use seedbed_session::{Keep, NO_SELF_STOP, Session};
use seedbed_sim::{Seed, Span};
use seedbed_text::words::capital;
use seedbed_text::{Text, text};
use seedbed_view::view::IncidentView;

use super::confirmation::{confirmed_cause, unconfirmed};
use super::cures::{self, Subject};
use super::investigate;
use super::narrative::time;
use super::reruns::{Reruns, has_anomaly};

// In a release build, tracing an event takes up to 3 µs and reading a row up to 0.7 µs, so the two
// limits below keep tracing to about two seconds.
/// The maximum number of events that a run can have and still be traced.
const EVENTS_MAX: u64 = 300_000;
/// The same for an outside program, whose run takes ten times as long as tracing it.
const PROGRAM_EVENTS_MAX: u64 = 10 * EVENTS_MAX;
/// The maximum total number of rows that all replays may read.
const ROWS_MAX: usize = 2_000_000;
const PARAGRAPHS_MAX: usize = 3;

/// Returns the paragraphs for the [`cause`](seedbed_report::Report::cause) of a report. They
/// present the findings of [`trace`](super::trace) for the first incident of each kind, without
/// repetition, and corrected by reruns. If the report has no anomaly, no work is done and no
/// paragraphs are returned.
///
/// `open` must restart the report's run with
/// [`Keep::Everything`]. If the search would take more than a few
/// seconds, the result is a single paragraph that refers the reader to `lab_command`. That command
/// should open the run in the lab. The limit is measured in work rather than time, so the result is
/// the same on every machine.
pub fn causes(
    report: &Report,
    scenario: &Scenario,
    open: &dyn Fn() -> Session,
    lab_command: &str,
) -> Vec<Text> {
    let file = File {
        report,
        scenario,
        text: None,
    };
    diagnose(report, scenario, &file, open, lab_command).0
}

/// Adds the [`causes`] to a report, and the cures that its short text shows. Harm that leaves a check
/// undecided is explained as the violation that it would be if the file expected the check to hold.
/// With the `text` of the file, a cure also changes the places where that text overrides a setting.
pub fn explain(
    report: &mut Report,
    scenario: &Scenario,
    text: Option<&str>,
    open: &dyn Fn() -> Session,
    lab_command: &str,
) {
    // A run that was stopped without a violation has nothing to explain, and would be slow to repeat.
    if report.abort().is_some() && report.check_counts().violated == 0 {
        return;
    }
    let file = File {
        report,
        scenario,
        text,
    };
    let doubts = report
        .verdicts
        .iter()
        .filter(|verdict| verdict.is_undecided());
    let doubts =
        Vec::from_iter(doubts.filter_map(|doubt| expectation_for(doubt.check.name, report)));
    let is_program = scenario.cluster.protocol.needs_program();
    (report.cause, report.diagnoses) = if doubts.is_empty() || has_anomaly(report) || is_program {
        diagnose(report, scenario, &file, open, lab_command)
    } else {
        let mut strict = scenario.clone();
        strict.expectations.extend(doubts);
        let open =
            |keep| seedbed_session::open(&report.scenario, strict.clone(), Seed(report.seed), keep);
        let outcome = open(Keep::Digest).outcome();
        let open = || open(Keep::Everything);
        diagnose(&outcome, &strict, &file, &open, lab_command)
    };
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

/// The run as its file describes it.
struct File<'a> {
    report: &'a Report,
    scenario: &'a Scenario,
    text: Option<&'a str>,
}

impl File<'_> {
    /// Calls `search` with the file as the subject of a search for cures.
    fn as_subject<T>(&self, search: impl FnOnce(&Subject<'_>) -> T) -> T {
        let is_source = |text: &&str| {
            let parsed = file::parse_among(Protocols::of(self.scenario), "", text);
            parsed.is_ok_and(|parsed| parsed == *self.scenario)
        };
        let source = self.text.filter(is_source);
        let text = source.map_or_else(|| file::write(self.scenario), str::to_owned);
        let mut subject = Subject::new(&self.report.scenario, self.scenario, &text, self.report);
        // A path such as `link.2` refers to a table by its position in the original text.
        let has_position = |assignment: &String| {
            let mut keys = assignment.split(['.', '=']).take(2);
            keys.any(|key| key.trim().parse::<usize>().is_ok())
        };
        (subject.suggestions).retain(|it| source.is_some() || !it.set.iter().any(has_position));
        search(&subject)
    }
}

/// Explains the run of `scenario`, which is that of `file` but may expect more.
fn diagnose(
    report: &Report,
    scenario: &Scenario,
    file: &File<'_>,
    open: &dyn Fn() -> Session,
    lab_command: &str,
) -> (Vec<Text>, Vec<Diagnosis>) {
    if !has_anomaly(report) {
        return Default::default();
    }
    let is_program = scenario.cluster.protocol.needs_program();
    let events_max = if is_program {
        PROGRAM_EVENTS_MAX
    } else {
        EVENTS_MAX
    };
    let found = (report.events <= events_max).then(|| {
        let mut run = open();
        run.run_to_end();
        paragraphs(
            report,
            file,
            &Recording::new(scenario, &run)?.with_budget(ROWS_MAX),
        )
    });
    found.flatten().unwrap_or_else(|| {
        let text = text!(
            "This run is too large to search for the cause here. To see it, press n and then w in the lab: {lab_command}"
        );
        (vec![text], Vec::new())
    })
}

/// Returns the paragraphs for a run's incidents, or `None` if the budget runs out before the first
/// cause is found.
fn paragraphs(
    report: &Report,
    file: &File<'_>,
    run: &Recording<'_>,
) -> Option<(Vec<Text>, Vec<Diagnosis>)> {
    let open = |scenario, seed, keep| seedbed_session::open(&report.scenario, scenario, seed, keep);
    let mut reruns = Reruns::new(&open, Seed(report.seed), run.session, &|_, _| true);
    let harness = run.scenario.family().harness();
    let obstacle = if harness.is_some_and(|it| !it.has_servers() || !it.has_program()) {
        Some("reports do not rerun outside programs")
    } else if reruns.reproduces(run.scenario, run.session) == Some(false) {
        Some("the scenario alone does not reproduce this run")
    } else {
        None
    };
    let incidents = run.incidents();
    let mut firsts: Vec<&IncidentView> = Vec::new();
    for incident in &incidents {
        if firsts.iter().all(|it| it.kind != incident.kind) {
            firsts.push(incident);
        }
    }
    let (mut paragraphs, mut diagnoses) = (Vec::new(), Vec::new());
    let mut stated: Vec<Text> = Vec::new();
    let mut cures = None;
    for incident in firsts.into_iter().take(PARAGRAPHS_MAX) {
        let narrative = investigate(run, incident);
        if run.is_over_budget() {
            return (!paragraphs.is_empty()).then_some((paragraphs, diagnoses));
        }
        // Later statements refer to the first, so an incident whose cause has already been stated
        // is omitted entirely.
        let mut statements = narrative.sentences();
        if statements
            .first()
            .map_or(!paragraphs.is_empty(), |it| stated.contains(it))
        {
            continue;
        }
        let mut diagnosis = narrative.diagnosis();
        match obstacle {
            Some(reason) => statements.push(unconfirmed(&statements, reason)),
            None => {
                let cures = cures.get_or_insert_with(|| {
                    let cures = file.as_subject(|it| cures::search(&narrative, it, &mut reruns));
                    reruns.renew_budget();
                    cures
                });
                (statements, diagnosis) = confirmed_cause(&narrative, report, cures, &mut reruns);
            }
        }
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
    Some((paragraphs, diagnoses))
}
