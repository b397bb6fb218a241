//! The first cuts in the run of an outside program, which remove most of its faults at once.
//!
//! Such runs are slow, and any removed fault changes the timing of all that follows. Removing faults
//! one by one would take too long, so the likeliest few are tried alone. This stage keeps the loads,
//! so that requests are under way whenever a fault begins.

use std::cmp::Reverse;

use seedbed_checkers::checkers::workloads::PROGRAM_ERROR;
use seedbed_file::family::Harness;
use seedbed_file::model::{Scenario, TimedFault};
use seedbed_file::trace::What;
use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_session::Keep;
use seedbed_sim::fault::{Fault, InFlight};
use seedbed_sim::{EventId, Instant, NodeId, Span};

use super::explicit::calmed;
use super::lab::Goal;
use super::reduce::fewest;
use super::{jumps, verdict_of};

/// The most single faults of one sort that are tried alone.
const SINGLES_MAX: usize = 3;

/// The number of aimed crashes to try. Each waits for one more file operation than the previous one.
const AIMS_MAX: u32 = 8;

/// The least time for which an aimed crash waits for its file operation.
const AIM_TIME: Span = Span::from_secs(1);

/// Returns a scenario with fewer faults that violates the check too, if it finds one.
pub(super) fn fewer_faults(scenario: &Scenario, goal: &Goal<'_>) -> Option<Scenario> {
    if !scenario.cluster.protocol.needs_program() || scenario.faults.len() < 2 {
        return None;
    }
    let (violated_at, failed_node) = locate_violation(scenario, goal)?;
    // A candidate without the violation would otherwise run for all the remaining time.
    let mut short = scenario.clone();
    let time = violated_at.since(Instant::ZERO);
    let margin = Span::from_nanos(time.as_nanos() / 4) + scenario.cluster.client_timeout;
    jumps::cut_at(&mut short, time + margin);
    short.faults.retain(|timed| timed.at <= time);

    let mut calm = calmed(&short, 0.5);
    calm.messages.clear();
    let selections = selections(&short, failed_node);
    let with = |frame: &Scenario, faults: &[TimedFault]| Scenario {
        faults: faults.to_vec(),
        ..frame.clone()
    };
    let candidate = |index: usize| with(&calm, &selections[index]);
    let found = goal.first_of(selections.len(), &candidate, false);
    let frame = found
        .map(|(_, found)| found)
        .or_else(|| goal.first(&[short], false))?;
    let faults = fewest(frame.faults.clone(), goal, false, &|faults| {
        with(&frame, faults)
    });
    Some(with(&frame, &faults))
}

/// Returns the time of the violation, and the node whose error ended the run, if any did.
fn locate_violation(scenario: &Scenario, goal: &Goal<'_>) -> Option<(Instant, Option<NodeId>)> {
    let run = goal
        .lab
        .run_unless_ended(scenario, goal.seed, Keep::Everything)
        .ok()?;
    let (report, evidence) = (run.outcome(), run.evidence());
    let violation = verdict_of(&report, goal.asked).violation()?;
    if goal.asked != PROGRAM_ERROR {
        return Some((violation.at, None));
    }
    let error = (1..=evidence.event_count())
        .rev()
        .filter_map(|event| evidence.event(EventId(event)))
        .find(|event| (event.what, event.about) == (What::Note, "error"));
    Some((violation.at, error.map(|event| event.node)))
}

/// Returns the sets of faults to try, with the likeliest and smallest first.
fn selections(scenario: &Scenario, failed_node: Option<NodeId>) -> Vec<Vec<TimedFault>> {
    let mut all = scenario.faults.clone();
    all.order_by_key(|timed| timed.at);
    let (of_links, of_nodes): (Vec<_>, Vec<_>) =
        (all.iter().cloned()).partition(|timed| timed.faults.iter().any(Fault::touches_links));
    let mut own = of_nodes.clone();
    own.retain(|timed| {
        let mut nodes = timed.faults.iter().flat_map(Fault::nodes);
        nodes.any(|node| Some(node) == failed_node)
    });
    let latest = |faults: &[TimedFault]| {
        Vec::from_iter(
            faults
                .iter()
                .rev()
                .take(SINGLES_MAX)
                .map(|timed| vec![timed.clone()]),
        )
    };
    let mut selections = Vec::new();
    // 1. The faults of the node that exited: the latest, the aimed crashes, earlier ones, then all together.
    let mut own_singles = latest(&own).into_iter();
    selections.extend(own_singles.next());
    if let Some(crash) = own.iter().rfind(|timed| crashed_node(timed).is_some()) {
        selections.extend(aimed(crash, scenario).into_iter().map(|crash| vec![crash]));
    }
    selections.extend(own_singles);
    selections.extend((!own.is_empty()).then_some(own));
    // 2. No fault, or one that replaces many.
    selections.push(Vec::new());
    selections.extend(crash_of_all(&all).map(|crash| vec![crash]));
    let long = long_faults(scenario).into_iter().take(SINGLES_MAX);
    selections.extend(long.map(|fault| vec![fault]));
    // 3. The latest faults of any node, then all faults of nodes, then all faults of links.
    selections.extend(latest(&of_nodes));
    selections.extend([of_nodes, of_links]);

    let mut distinct = Vec::new();
    for selection in selections {
        if !distinct.contains(&selection) {
            distinct.push(selection);
        }
    }
    distinct
}

fn crashed_node(timed: &TimedFault) -> Option<NodeId> {
    match timed.faults[..] {
        [Fault::Crash { node }] => Some(node),
        _ => None,
    }
}

/// Returns one crash of all the nodes that crash, in place of the last. Replicas repair each other,
/// so separate crashes lose data only by chance.
fn crash_of_all(faults: &[TimedFault]) -> Option<TimedFault> {
    let nodes = SortedSet::from_iter(faults.iter().filter_map(crashed_node));
    let last = faults.iter().rfind(|timed| crashed_node(timed).is_some())?;
    (nodes.len() > 1).then(|| TimedFault {
        faults: vec![Fault::SiteDown {
            nodes: nodes.into_iter().collect(),
        }],
        ..last.clone()
    })
}

/// Returns variants of a crash that wait for the node's next file operations. A crash may matter
/// only between two writes, and without the other faults those come at another time.
fn aimed(crash: &TimedFault, scenario: &Scenario) -> Vec<TimedFault> {
    let note = (scenario.family().harness()).and_then(Harness::file_note);
    let Some((node, note)) = crashed_node(crash).zip(note) else {
        return Vec::new();
    };
    let after = |number| TimedFault {
        faults: vec![Fault::CrashAfterNote {
            node,
            note: Some(note),
            number,
        }],
        until: (crash.until.map(|until| until.max(crash.at + AIM_TIME)))
            .filter(|until| *until < scenario.duration),
        ..crash.clone()
    };
    (1..=AIMS_MAX).map(after).collect()
}

/// Returns each repeated fault from its first start to its last end, with the commonest first.
fn long_faults(scenario: &Scenario) -> Vec<TimedFault> {
    let mut merged: Vec<(TimedFault, usize)> = Vec::new();
    for timed in &scenario.faults {
        let timed = as_isolation(timed, scenario).unwrap_or_else(|| timed.clone());
        match merged
            .iter_mut()
            .find(|(long, _)| long.faults == timed.faults)
        {
            Some((long, uses)) => {
                long.at = long.at.min(timed.at);
                long.until = long.until.zip(timed.until).map(|(a, b)| a.max(b));
                *uses += 1;
            }
            None => merged.push((timed, 1)),
        }
    }
    merged.retain(|(_, uses)| *uses > 1);
    merged.order_by_key(|(_, uses)| Reverse(*uses));
    merged.into_iter().map(|(long, _)| long).collect()
}

/// Replaces a fault on a replica's link with a partition that isolates the replica. Faults on
/// several links often act together, and one partition can do the work of them all.
fn as_isolation(timed: &TimedFault, scenario: &Scenario) -> Option<TimedFault> {
    let source = timed.faults.first()?.link()?.from;
    let replicas = (0..scenario.replicas.len() as u32).map(NodeId);
    let (alone, others): (Vec<_>, Vec<_>) = replicas.partition(|it| *it == source);
    (!alone.is_empty() && !others.is_empty()).then(|| TimedFault {
        faults: vec![Fault::Partition {
            sides: vec![alone, others],
            in_flight: InFlight::Held,
        }],
        ..timed.clone()
    })
}
