//! The short report, which contains the story, the verdicts and only the tables that help to
//! explain them.

use seedbed_ordered::SortSlice;

use super::page::Page;
use super::story::{Excerpt, Limits};
use super::summary::NOTABLE_OUTAGE;
use super::text;
use super::{
    ChangedRun, NarratedReport, Report, VerdictReport, clients, expectations, leaders, run_command,
    sections,
};
use crate::bounds::{self, Measured, ProtocolMeasure};
use crate::checkers;

pub(super) const STORY_LIMITS: Limits = Limits {
    lines: 14,
    repetitions: 3,
};

/// The maximum number of faults shown. A nemesis injects dozens of faults, and the detailed report
/// lists them all.
const FAULTS_SHOWN: usize = 6;

/// The maximum number of lines for a protocol's own section, which can list hundreds of versions or
/// conflicts.
const SECTION_LINES_MAX: usize = 16;

/// The tables that nearly every run has. The short report shows them only when they are relevant.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Table {
    Latency,
    Lag,
    Clients,
    Storage,
}

pub(super) fn render(report: &NarratedReport, columns: usize, change: Option<&ChangedRun>) -> Page {
    Page::write(columns, &report.generated_values, |out| {
        write(out, report, change);
    })
}

fn write(out: &mut Page, report: &NarratedReport, change: Option<&ChangedRun>) {
    out.heading(&report.title, "=");
    if let Some(change) = change {
        change.render_effects(out);
    }
    what_happened(out, report);
    text::cause(out, report);
    text::warnings(out, report);
    text::verdicts(out, report);
    // The narrative already includes the faults.
    if report.story.is_empty() {
        text::faults(out, report, FAULTS_SHOWN);
    }
    leaders::failovers(out, report);
    text::divergence(out, report);
    sections::render(out, &report.protocol_sections, SECTION_LINES_MAX);
    // Totals and rates say little about a few scripted operations.
    if !report.summary.is_empty() {
        text::measures(out, report);
    }
    for table in relevant_tables(report) {
        match table {
            Table::Latency => text::latencies(out, report),
            Table::Lag => text::lag(out, report),
            Table::Clients => clients::render(out, report),
            Table::Storage => text::storage(out, report),
        }
    }
    expectations::render(out, report, change);
    text::identity(out, report);
    // The command is not wrapped, so that it can be pasted.
    let replay = change.map_or_else(
        || run_command(report.program, "explore", &report.scenario, report.seed),
        |change| change.replay.clone(),
    );
    out.line(&format!("{}{replay}", text::label("replay")));
    out.paragraph(&text::label("full report"), "add --details");
}

fn what_happened(out: &mut Page, report: &NarratedReport) {
    out.section("What happened");
    if !report.summary.is_empty() {
        out.paragraph("", &report.summary.join(" "));
        out.line("");
    }
    let excerpt = Excerpt::new(report, STORY_LIMITS);
    if !report.story.is_empty() {
        excerpt.render(out);
        out.line("");
    }
    let anomalies = anomalies(&report.verdicts);
    if anomalies.is_empty() {
        out.paragraph("", &report.without_violation());
        out.line("");
    }
    for anomaly in &anomalies {
        text::story(out, anomaly[0], |line| !excerpt.repeats(anomaly[0], line));
        for other in &anomaly[1..] {
            out.paragraph("  ", &also_violated(anomaly[0], other));
        }
        out.line("");
    }
    text::operations(out, report);
    if !report.expectations_hold() {
        out.paragraph(&text::label("ended"), &report.ended);
    }
}

/// Returns a sentence stating that the anomaly reported by `first` also violates another guarantee.
fn also_violated(first: &VerdictReport, other: &VerdictReport) -> String {
    match checkers::find(other.name()) {
        // A violation that becomes visible at a different time is a consequence that the narrative
        // has not mentioned.
        Some(entry) if other.at_ms == first.at_ms => {
            let promise = entry.promise.trim_end_matches('.');
            let (initial, rest) = promise.split_at(1);
            // Some descriptions begin with the guarantee's full name.
            let that = if promise.contains(':') { "" } else { "that " };
            format!(
                "This also violates {}, which promises {that}{}{rest}.",
                other.check,
                initial.to_lowercase()
            )
        }
        _ => format!("This also violates {}: {}.", other.check, other.summary),
    }
}

/// Returns the verdicts that report violations, grouped by anomaly, earliest first. The first
/// verdict in each group supplies the narrative.
fn anomalies(verdicts: &[VerdictReport]) -> Vec<Vec<&VerdictReport>> {
    let mut groups: Vec<Vec<&VerdictReport>> = Vec::new();
    for verdict in verdicts.iter().filter(|it| it.holds == Some(false)) {
        match groups
            .iter_mut()
            .find(|group| group.iter().any(|it| is_same_anomaly(it, verdict)))
        {
            Some(group) => group.push(verdict),
            None => groups.push(vec![verdict]),
        }
    }
    groups.order_by_key(|group| group[0].at_ms.map(text::nanos));
    groups
}

/// Returns whether two checkers found the same anomaly. They did if the evidence of one is
/// contained in that of the other, or if a single operation revealed both violations.
fn is_same_anomaly(one: &VerdictReport, other: &VerdictReport) -> bool {
    let revealed_both = one.at_ms == other.at_ms
        && one
            .witness
            .iter()
            .any(|it| it.completed_ms == one.at_ms && other.witness.contains(it));
    let is_within = |part: &VerdictReport, whole: &VerdictReport| {
        !part.witness.is_empty() && part.witness.iter().all(|it| whole.witness.contains(it))
    };
    revealed_both || is_within(one, other) || is_within(other, one)
}

fn relevant_tables(report: &NarratedReport) -> Vec<Table> {
    let expected: Vec<Table> = report
        .expectations
        .iter()
        .filter_map(|it| table_of_measure(it.expect.split(' ').next()?))
        .collect();
    let uneventful = expected.is_empty()
        && report.failovers.is_empty()
        && report.sections.is_empty()
        && report.verdicts.iter().all(|it| it.holds != Some(false));
    let explains_the_run = |table: Table| match table {
        Table::Latency => uneventful,
        Table::Lag => uneventful || follower_answered_a_witness(report),
        Table::Clients => {
            let mut separate = report
                .read_availability
                .iter()
                .chain(&report.write_availability);
            report.availability.outages > 0
                || separate.any(|it| it.longest_outage_ns >= NOTABLE_OUTAGE.as_nanos())
                || report.loss.is_some_and(|loss| loss.lost > 0)
        }
        Table::Storage => false,
    };
    [Table::Latency, Table::Lag, Table::Clients, Table::Storage]
        .into_iter()
        // The summary and the measures already describe the run of an outside program.
        .filter(|table| {
            expected.contains(table) || (report.execution.is_none() && explains_the_run(*table))
        })
        .collect()
}

/// Returns the table that puts a measure in context. An expectation on a measure begins with the
/// measure's name.
fn table_of_measure(name: &str) -> Option<Table> {
    match bounds::find(name)?.of {
        Measured::Operations(_) => Some(Table::Latency),
        // Failovers and differing keys are shown whenever there are any.
        Measured::Run(_) if name.starts_with("failover") || name == "differing-keys" => None,
        Measured::Run(_) if ProtocolMeasure::find(name).is_some() => None,
        Measured::Run(_) => Some(Table::Clients),
        Measured::Replica(_) => match name.split('-').next() {
            Some("lag" | "log" | "copies" | "sent") => Some(Table::Lag),
            Some("restarts") => None,
            _ => Some(Table::Storage),
        },
    }
}

fn follower_answered_a_witness(report: &Report) -> bool {
    report
        .verdicts
        .iter()
        .flat_map(|verdict| &verdict.witness)
        .filter(|operation| operation.f == "read")
        .filter_map(|operation| operation.node.as_ref())
        .any(|node| report.lag.iter().any(|lag| lag.node == *node))
}
