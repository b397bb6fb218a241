//! Decides whether another design cures an incident.
//!
//! One clean rerun is not enough. The design may have been lucky, may have stalled, or may only hide
//! one symptom of a loss.

use seedbed_sim::{DiskFaultKind, Fault, Seed, Syncs};
use seedbed_text::words::list;

use super::candidates::with_explicit_faults;
use super::narrative::Narrative;
use super::reruns::Reruns;
use crate::families::checks::LOSS_CHECKS;
use crate::file::model::{Scenario, leaves_wrong_bytes};
use crate::measures::grouped;
use crate::report::Report;
use crate::view::IncidentKind;

/// The number of successful operations from which a run's amount of work is compared.
const COMPARED_OPERATIONS_MIN: u64 = 10;

/// Describes the effect of a design and its price, if it cures the incident of the `original` run.
pub(super) fn cure(
    narrative: &Narrative<'_>,
    original: &Report,
    design: &Scenario,
    reruns: &mut Reruns<'_>,
) -> Option<String> {
    let incident = narrative.incident;
    let rerun = reruns.result(design).filter(|it| it.keeps(incident))?;
    let (before, after) = (original.operations.ok, rerun.outcome.operations.ok);
    let does_less_than =
        |percent| before >= COMPARED_OPERATIONS_MIN && after * 100 < before * percent;
    let hides_loss = matches!(
        incident.kind,
        IncidentKind::IsolationAnomaly | IncidentKind::BrokenAtomicity
    ) && loses_data(original)
        && (loses_data(&rerun.outcome) || has_destructive_disk(design, reruns.seed));
    if hides_loss || does_less_than(10) {
        return None;
    }
    let mut result = reruns.prevention(narrative, design)?;
    if reruns.other_violating_seed(incident, design).is_some() || reruns.has_stopped {
        return None;
    }
    let (known, mut broken) = (violated(original), violated(&rerun.outcome));
    broken.retain(|it| !known.contains(it));
    let mut prices = Vec::new();
    if !broken.is_empty() {
        prices.push(format!("violates {}", list(&broken)));
    }
    if does_less_than(80) {
        prices.push(format!(
            "serves {} operations instead of {}",
            grouped(after),
            grouped(before)
        ));
    }
    if !prices.is_empty() {
        result += &format!(", but that run {}", prices.join(", and "));
    }
    let is_common = incident.guarantees.is_empty()
        || reruns
            .other_violating_seed(incident, narrative.run.scenario)
            .is_some();
    if !is_common && !reruns.has_stopped {
        result += ". This may be chance, because the violation is rare; a sweep can confirm it";
    }
    Some(result)
}

/// Returns whether a design keeps a disk that destroys data. A commit has only one copy, so such a
/// design can avoid its loss only by committing at another time.
fn has_destructive_disk(design: &Scenario, seed: Seed) -> bool {
    let faults = with_explicit_faults(design, seed).faults;
    design
        .replicas
        .iter()
        .any(|it| it.disk.syncs == Syncs::Lying)
        || faults
            .iter()
            .flat_map(|it| &it.faults)
            .any(|fault| match fault {
                Fault::Disk(it) => {
                    leaves_wrong_bytes(&it.kind) || matches!(it.kind, DiskFaultKind::LyingSyncs(_))
                }
                other => matches!(other, Fault::Replace { .. }),
            })
}

pub(super) fn loses_data(report: &Report) -> bool {
    let mut verdicts = report.verdicts.iter();
    verdicts.any(|it| it.holds == Some(false) && LOSS_CHECKS.contains(&it.name()))
}

fn violated(report: &Report) -> Vec<String> {
    let violated = report.verdicts.iter().filter(|it| it.holds == Some(false));
    violated.map(|it| it.check.clone()).collect()
}
