//! Tests whether a cure is more than luck.
//!
//! Any change disturbs the timing of a run, so one clean rerun may only mean that a fault now falls
//! between other steps, or on another node. A cure is therefore run again with its faults at each
//! step of the affected request, on equivalent nodes, and at other seeds.

use seedbed_checkers::checkers::CheckId;
use seedbed_checkers::history::Operation;
use seedbed_model::file::model::{Scenario, leaves_wrong_bytes};
use seedbed_report::{Report, VerdictReport};
use seedbed_session::Keep;
use seedbed_session::evidence::Recording;
use seedbed_sim::{DiskFaultKind, Fault, Instant, NodeId, Seed, Span, Syncs};
use seedbed_view::view::IncidentKind;

use super::candidates::with_explicit_faults;
use super::confirmation::loses_data;
use super::effect::counterpart;
use super::narrative::Narrative;
use super::reruns::Reruns;

/// The most placements of the faults on other nodes.
const MOVES_MAX: usize = 4;

/// Returns the report of a variation of a design's run that is worse than the run itself. Also
/// returns `None` if the reruns stop first.
pub(super) fn first_failure(
    narrative: &Narrative<'_>,
    design: &Scenario,
    reruns: &mut Reruns<'_>,
) -> Option<Report> {
    let own = reruns.result(design)?;
    let is_worse = |report: &Report| does_new_harm(&own.outcome, report);
    let mut variations = at_each_step(narrative, design, reruns).unwrap_or_default();
    variations.extend(with_moved_faults(design).into_iter().take(reruns.repeats()));
    for variation in &variations {
        let report = reruns.run(variation, reruns.seed, Keep::Digest)?.outcome();
        if is_worse(&report) {
            return Some(report);
        }
    }
    reruns.at_other_seeds(design, &is_worse)
}

/// Returns whether a design can only have dodged the loss of a transaction, because its cause remains.
pub(super) fn dodges_loss(narrative: &Narrative<'_>, original: &Report, design: &Scenario) -> bool {
    matches!(
        narrative.incident.kind,
        IncidentKind::IsolationAnomaly | IncidentKind::BrokenAtomicity
    ) && loses_data(original)
        && has_destructive_disk(design, Seed(original.seed))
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

/// Returns whether a run shows harm that the cure's `own` run does not. A check that merely has
/// nothing to test is no harm, because an earlier fault can prevent a request.
fn does_new_harm(own: &Report, report: &Report) -> bool {
    let was_undecided =
        |check: CheckId| own.verdict(check).is_some_and(VerdictReport::is_undecided);
    let loses_writes = |report: &Report| report.failovers.iter().any(|it| it.lost > 0);
    let mut verdicts = report.verdicts.iter();
    verdicts.any(|it| it.is_violated() || it.is_undecided() && !was_undecided(it.check))
        || loses_writes(report) && !loses_writes(own)
}

/// Returns versions of a design in which a fault begins at each step of the affected request. The
/// other faults move with it. Returns `None` if no fault or no request is involved.
fn at_each_step(
    narrative: &Narrative<'_>,
    design: &Scenario,
    reruns: &mut Reruns<'_>,
) -> Option<Vec<Scenario>> {
    let (history, incident) = (&narrative.run.history, narrative.incident);
    let explicit = with_explicit_faults(design, reruns.seed);
    // The request is the update that the incident is about, or else the last before the incident.
    let witness = narrative.witness().iter().rev();
    let mut involved =
        (narrative.subject().into_iter()).chain(witness.map(|id| history.operation(*id)));
    let mut earlier = history
        .operations()
        .filter(|it| it.invoked_at <= incident.at);
    let request = involved.find(|it| it.is_update()).or(earlier.next_back())?;
    // The fault is the one that begins nearest to the request. One from the start has no moment.
    let begins = request.invoked_at.since(Instant::ZERO);
    let starts = explicit.faults.iter().map(|fault| fault.at);
    let anchor = starts
        .filter(|at| *at > Span::ZERO)
        .min_by_key(|at| at.as_nanos().abs_diff(begins.as_nanos()))?;

    // The request's steps are those that it takes in the new design, if that fault leaves it alone.
    let mut undisturbed = explicit.clone();
    undisturbed.faults.retain(|fault| fault.at < anchor);
    let session = reruns.run(&undisturbed, reruns.seed, Keep::Everything)?;
    let run = Recording::new(&undisturbed, &session)?;
    let is_next = |it: &&Operation| it.is_update() && it.invoked_at >= request.invoked_at;
    let request = counterpart(history, request, &run.history)
        .or_else(|| run.history.operations().find(is_next))?;
    let events = run.descendants(request).into_iter();
    let handlers = events.filter(|event| event.took().is_some());
    let mut steps = Vec::from_iter(handlers.map(|event| event.at.since(Instant::ZERO)));
    // A fault precedes the other events of its instant, so the last one comes after the reply.
    steps.push(run.reply(request).at.since(Instant::ZERO) + Span::from_nanos(1));
    steps.dedup();
    let stride = steps.len().div_ceil(reruns.repeats());
    let chosen = steps.into_iter().rev().step_by(stride);
    Some(
        chosen
            .map(|step| shifted(&explicit, anchor, step))
            .collect(),
    )
}

/// Moves all faults in time, so that the one at `from` begins at `to`.
fn shifted(design: &Scenario, from: Span, to: Span) -> Scenario {
    let mut moved = design.clone();
    let shift = |time: Span| (time + to).saturating_sub(from);
    for fault in moved.faults.iter_mut().filter(|it| it.at > Span::ZERO) {
        fault.at = shift(fault.at);
        fault.until = fault.until.map(shift).filter(|end| *end < design.duration);
    }
    (moved.faults).retain(|it| it.at < design.duration && it.until.is_none_or(|end| it.at < end));
    moved
}

/// Returns versions of a design in which a node with a fault has swapped places with an equivalent
/// one, whose name differs only in its number.
fn with_moved_faults(design: &Scenario) -> Vec<Scenario> {
    let stem = |node| {
        design
            .name(node)
            .trim_end_matches(|it: char| it.is_ascii_digit())
    };
    let faults = design.faults.iter().flat_map(|it| &it.faults);
    let mut versions: Vec<Scenario> = Vec::new();
    for one in faults.flat_map(Fault::nodes) {
        for other in design.node_ids().filter(|it| stem(*it) == stem(one)) {
            let mut moved = design.clone();
            for fault in moved.faults.iter_mut().flat_map(|it| &mut it.faults) {
                swap_nodes(fault, one, other);
            }
            if moved != *design && !versions.contains(&moved) {
                versions.push(moved);
            }
            if versions.len() == MOVES_MAX {
                return versions;
            }
        }
    }
    versions
}

fn swap_nodes(fault: &mut Fault, one: NodeId, other: NodeId) {
    let nodes: Vec<&mut NodeId> = match fault {
        Fault::Crash { node }
        | Fault::CrashAtDiskOperation { node, .. }
        | Fault::CrashAfterSend { node, .. }
        | Fault::CrashAfterNote { node, .. }
        | Fault::Pause { node }
        | Fault::Slow { node, .. }
        | Fault::Replace { node } => vec![node],
        Fault::Disk(it) => vec![&mut it.node],
        Fault::Partition { sides, .. } => sides.iter_mut().flatten().collect(),
        other => (other.link_mut()).map_or(Vec::new(), |it| vec![&mut it.from, &mut it.to]),
    };
    for node in nodes.into_iter().filter(|it| [one, other].contains(it)) {
        *node = if *node == one { other } else { one };
    }
}
