//! The first cuts in the run of an outside program, which remove most of its faults at once.
//!
//! Such runs are slow, and any removed fault changes the timing of all that follows. Removing faults
//! one by one would take too long, so the likeliest few are tried alone. The loads stay for now,
//! because they give a fault the same chances at any time.

use std::cmp::Reverse;

use seedbed_file::model::{Scenario, TimedFault};
use seedbed_file::trace::What;
use seedbed_ordered::SortSlice;
use seedbed_session::Keep;
use seedbed_sim::fault::{Fault, InFlight};
use seedbed_sim::{EventId, Instant, NodeId, Span};

use super::explicit::calmed;
use super::lab::Goal;
use super::reduce::fewest;
use super::{jumps, verdict_of};

/// The most single faults of one sort that are tried alone.
const SINGLES_MAX: usize = 3;

/// Returns a scenario with fewer faults that violates the check too, if it finds one.
pub(super) fn fewer_faults(scenario: &Scenario, goal: &Goal<'_>) -> Option<Scenario> {
    if !scenario.cluster.protocol.needs_program() || scenario.faults.len() < 2 {
        return None;
    }
    let (violated_at, failed_node) = scene(scenario, goal)?;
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
fn scene(scenario: &Scenario, goal: &Goal<'_>) -> Option<(Instant, Option<NodeId>)> {
    let run = goal
        .lab
        .run_unless_ended(scenario, goal.seed, Keep::Everything)
        .ok()?;
    let (report, evidence) = (run.outcome(), run.evidence());
    let mut events = (1..=evidence.event_count())
        .rev()
        .filter_map(|event| evidence.event(EventId(event)));
    let error = report
        .abort()
        .and_then(|_| events.find(|event| (event.what, event.about) == (What::Note, "error")));
    let violation = verdict_of(&report, goal.asked).violation()?;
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
    let mut selections = latest(&own);
    selections.extend((!own.is_empty()).then_some(own));
    selections.push(Vec::new());
    selections.extend(
        long_faults(scenario)
            .into_iter()
            .take(SINGLES_MAX)
            .map(|long| vec![long]),
    );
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
