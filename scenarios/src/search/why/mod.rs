//! Why an [incident](crate::session::Session::incidents) happened, in the names, keys, times and events of its own run.
//!
//! There are three stages. Each leaves a usable explanation, and each costs more than the one before.
//!
//! | stage | adds | from |
//! |---|---|---|
//! | [`trace`] | the cause and the story | the causal graph, the faults, who led when, and the key's value on each replica |
//! | [`confirm`] | counterfactuals | a few reruns, each with one change |
//! | [`minimise`] | the smallest run that violates the same guarantee | [shrinking](super::shrink) |
//!
//! A report includes the first stage's cause, if a small budget suffices: see [`causes`].
//!
//! Most incidents come down to one question: why did this replica not have that update yet? [`propagation`] and [`delays`] answer it. [`reads`],
//! [`writes`], [`counters`], [`conflicts`] and [`cluster`] decide which replica and update to ask about. [`repairs`] adds what became of
//! hints and tombstones, and [`placement`] the changes of a key's replicas. [`recovery`] looks for what outlasted the faults, and
//! [`narrative`] collects the statements.
//!
//! # Invariants
//!
//! 1. No rule knows a protocol or the name of a message. A protocol's notes are quoted, except that [`repairs`] asks the
//!    family which notes are about hints and tombstones.
//! 2. A rule that lacks its evidence says nothing. If no rule applies, the explanation says that no cause was found.
//! 3. A counterfactual reports a run that was made.
//! 4. Budgets count steps and runs, so the result does not depend on the machine.
//!
//! # Limits
//!
//! The trace has no payloads. A delivered message is known to carry an update because its receiver then had the update. A lost
//! message is taken to carry it if the handler that accepted, synced or applied the update sent it to a replica without the update.

mod cluster;
mod conflicts;
mod counterfactuals;
mod counters;
mod delays;
mod minimal;
mod narrative;
mod placement;
mod propagation;
mod reads;
mod recovery;
mod repairs;
mod report;
mod writes;

pub use counterfactuals::confirm;
pub use minimal::minimise;
pub use report::causes;

use crate::file::model::Scenario;
use crate::session::Session;
use crate::session::evidence::Recording;
use crate::view::{ExplanationView, IncidentKind, IncidentView};
use narrative::{Narrative, plain};

/// Receives the name of the stage and the number of runs so far, also during a long run. Returns false to stop, and must keep
/// returning false after that.
pub type Progress<'a> = &'a (dyn Fn(&str, u64) -> bool + Sync);

/// The cause and the story of an incident of `finished`, a run of `scenario` that kept everything.
pub fn trace(
    scenario: &Scenario,
    finished: &dyn Session,
    incident: &IncidentView,
) -> ExplanationView {
    match Recording::new(scenario, finished) {
        Some(run) => investigate(&run, incident).finish(),
        None => ExplanationView {
            cause: vec![plain(
                "This run kept no trace, so the cause is unknown.".to_owned(),
            )],
            ..ExplanationView::default()
        },
    }
}

fn investigate<'a>(run: &'a Recording<'a>, incident: &'a IncidentView) -> Narrative<'a> {
    let mut narrative = Narrative::new(run, incident);
    // A rule returns `None` where its evidence ends. What it has said until then stands.
    match incident.kind {
        IncidentKind::StaleRead if narrative.is_about_counter() => narrative.stale_count(),
        IncidentKind::LostWrite if narrative.is_about_counter() => narrative.lost_addition(),
        IncidentKind::StaleRead => narrative.stale_read(),
        IncidentKind::LostWrite | IncidentKind::UndoneDelete => narrative.lost_write(),
        IncidentKind::ConflictingWrites | IncidentKind::ReusedNumber => narrative.conflict(),
        IncidentKind::LostUpdate => narrative.lost_update(),
        IncidentKind::DuplicatedEffect => narrative.duplicated_effect(),
        IncidentKind::TooManySiblings => narrative.siblings(),
        IncidentKind::UnexpectedResult => narrative.unexpected_siblings(),
        IncidentKind::SplitBrain => narrative.split_brain(),
        IncidentKind::Divergence => narrative.divergence(),
        IncidentKind::Outage => narrative.outage(),
        IncidentKind::NoRecovery => narrative.failed_recovery(),
        kind => unreachable!("no rule explains {kind:?}"),
    };
    narrative
}
