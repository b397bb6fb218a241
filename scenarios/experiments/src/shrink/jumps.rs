//! The initial candidates: subsets of a run's explicit steps, smallest first.
//!
//! A run of five thousand operations takes a second, whereas a run of ten takes a few milliseconds.
//! Small subsets are therefore tried before anything is removed from a long run. From smallest to
//! largest, the subsets are:
//!
//! | subset | why it may be enough |
//! |---|---|
//! | the witness's operations | they usually suffice |
//! | the operations on the witness's keys, by its clients, or both | they read or overwrite the data involved |
//! | the operations closest in time to the witness or a fault | an operation must be in progress when a fault occurs |
//! | an even sample of the whole run | a delay is caused by the volume of work |
//! | all operations up to the witness, then the whole run | |
//!
//! The third and fourth subsets grow fourfold at each attempt, so all attempts together take little
//! longer than the one that succeeds. Small subsets are also tried with shorter gaps between
//! events. A fault that affected a thousand operations over a minute may have the same effect on
//! one operation in a few milliseconds.

use seedbed_file::model::{Scenario, Step, When};
use seedbed_ordered::SortSlice;
use seedbed_sim::{NodeId, Span};

use super::explicit::{ExplicitRun, calmed};
use super::lab::{Goal, is_online};
use super::times::{closer, moment_of};
use crate::timed::{self, TimedSetting};

/// The maximum number of steps in a subset that is also tried with shorter gaps.
const SMALL: usize = 200;

/// The limits to try for the gap between consecutive events.
const GAPS_MS: [u64; 4] = [1_000, 100, 10, 1];

/// A subset of a run's explicit steps, and the conditions under which to run it.
struct Jump<'a> {
    steps: &'a [usize],
    variant: Variant,
    reads: Reads,
}

/// The way in which a candidate's reads are routed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reads {
    /// Reads follow the client's routing rule, if it has one. A step that names its replica
    /// bypasses the rule, and could read a value from a follower that no client of this cluster
    /// would ever see.
    ByRule,
    /// Reads go to the same replicas as in the original run.
    AsTheyWent,
}

#[derive(Clone, Copy)]
enum Variant {
    /// Link delays are fixed at the given quantile.
    Calm(f64),
    /// Links keep their original delay distributions.
    Drawn,
    /// Link delays are fixed, and consecutive events are at most this far apart.
    Closer(Span),
}

/// Returns the first subset of the run that violates the check.
pub(super) fn first_violating(written: &ExplicitRun, goal: &Goal<'_>) -> Option<Scenario> {
    let parts = parts(written, is_online(goal.asked));
    let has_rules = goal.lab.keeps_design() && written.by_rule.contains(&true);
    let ways = if has_rules {
        &[Reads::ByRule, Reads::AsTheyWent][..]
    } else {
        &[Reads::AsTheyWent]
    };
    let mut jumps = Vec::new();
    for &reads in ways {
        for steps in &parts {
            let mut variants = vec![Variant::Calm(0.5), Variant::Calm(0.95), Variant::Drawn];
            if steps.len() <= SMALL {
                variants.extend(GAPS_MS.map(|gap| Variant::Closer(Span::from_millis(gap))));
            }
            let jump = |variant| Jump {
                steps,
                variant,
                reads,
            };
            jumps.extend(variants.into_iter().map(jump));
        }
    }
    // `frame` holds every part of a candidate except its steps.
    let mut frame = written.scenario.clone();
    let all = std::mem::take(&mut frame.steps);
    let is_online = is_online(goal.asked);
    let all = (all.as_slice(), written.by_rule.as_slice());
    let make = |index: usize| jumps[index].make(&frame, all, is_online);
    let found = goal.first_of(jumps.len(), &make, false);
    found.map(|(_, scenario)| scenario)
}

impl Jump<'_> {
    /// Builds the candidate. `frame` is the scenario without its steps. `all` holds the steps and,
    /// for each step, whether it is routed by a rule.
    fn make(&self, frame: &Scenario, all: (&[Step], &[bool]), is_online: bool) -> Scenario {
        let (all, by_rule) = all;
        let steps = self.steps.iter().map(|&index| {
            let mut step = all[index].clone();
            if self.reads == Reads::ByRule && by_rule[index] {
                step.replica = None;
            }
            step
        });
        let mut part = frame.clone();
        part.steps = steps.collect();
        if is_online && self.steps.len() < all.len() {
            cut_after_the_last_step(&mut part);
        }
        match self.variant {
            Variant::Calm(share) => calmed(&part, share),
            Variant::Drawn => part,
            Variant::Closer(gap_max) => closer(&calmed(&part, 0.5), gap_max),
        }
    }
}

/// Returns the subsets of the run to try, as lists of step indexes, smallest first.
fn parts(written: &ExplicitRun, is_online: bool) -> Vec<Vec<usize>> {
    let (scenario, witness) = (&written.scenario, &written.witness);
    let steps = &scenario.steps;
    let keys: Vec<&str> = witness.iter().map(|it| steps[*it].key.as_str()).collect();
    let clients: Vec<NodeId> = witness.iter().map(|it| steps[*it].client).collect();
    let last = witness.last().filter(|_| is_online).copied();
    let up_to_last = last.map_or(steps.len(), |last| last + 1);
    let of_keys = |index: &usize| keys.contains(&steps[*index].key.as_str());
    let of_clients = |index: &usize| clients.contains(&steps[*index].client);
    let all = 0..up_to_last;
    let mut parts: Vec<Vec<usize>> = vec![
        witness.clone(),
        all.clone().filter(of_keys).filter(of_clients).collect(),
        all.clone().filter(of_keys).collect(),
        all.clone().filter(of_clients).collect(),
        all.clone().collect(),
    ];
    let by_distance = by_distance(written, up_to_last);
    let mut count = 8;
    while count < up_to_last {
        let spread = (0..count).map(|number| number * up_to_last / count);
        for some in [by_distance[..count].to_vec(), spread.collect()] {
            let mut with_witness: Vec<usize> = some.into_iter().chain(witness.clone()).collect();
            with_witness.order();
            with_witness.dedup();
            parts.push(with_witness);
        }
        count *= 4;
    }
    parts.order_by_key(Vec::len);
    parts.dedup();
    parts.retain(|part| !part.is_empty());
    // A check can be violated without any operations.
    let whole: Vec<usize> = (0..steps.len()).collect();
    if parts.last() != Some(&whole) {
        parts.push(whole);
    }
    parts
}

/// Returns step indexes sorted by distance in time from the witness or from the start or end of a
/// fault.
fn by_distance(written: &ExplicitRun, count: usize) -> Vec<usize> {
    let (scenario, witness) = (&written.scenario, &written.witness);
    let faults = scenario.faults.iter();
    let of_faults = faults.flat_map(|it| [Some(it.at), it.until]).flatten();
    let of_witness = witness.iter().map(|it| moment_of(&scenario.steps[*it]));
    let mut moments: Vec<Span> = of_faults.chain(of_witness).collect();
    moments.order();
    let distance = |index: &usize| {
        let at = moment_of(&scenario.steps[*index]);
        let next = moments.partition_point(|it| *it < at);
        let before = next.checked_sub(1).map(|it| at.saturating_sub(moments[it]));
        let after = moments.get(next).map(|it| it.saturating_sub(at));
        before.into_iter().chain(after).min()
    };
    let mut all: Vec<usize> = (0..count).collect();
    all.order_by_key(distance);
    all
}

/// Ends the scenario shortly after its last operation starts, and drops all later events.
fn cut_after_the_last_step(scenario: &mut Scenario) {
    let moments = scenario.steps.iter().filter_map(|step| match step.when {
        When::At(at) => Some(at),
        When::After { .. } => None,
    });
    let end = moments.max().unwrap_or_default() + Span::from_millis(1);
    cut_at(scenario, end);
}

/// Ends the scenario at `end` if it is longer, and drops all later events.
pub(super) fn cut_at(scenario: &mut Scenario, end: Span) {
    if end >= scenario.duration {
        return;
    }
    let mut settings = TimedSetting::all(scenario);
    if settings.iter().any(|it| it.at() >= end) {
        settings.retain(|it| it.at() < end);
        if timed::replace(scenario, &settings).is_none() {
            return;
        }
    }
    scenario.duration = end;
    for load in &mut scenario.loads {
        load.end = load.end.min(end);
    }
    (scenario.steps).retain(|step| !matches!(step.when, When::At(at) if at >= end));
    scenario.switchovers.retain(|it| it.at < end);
    scenario.changes.retain(|it| it.at < end);
    scenario.faults.retain(|timed| timed.at < end);
    for timed in &mut scenario.faults {
        timed.until = timed.until.filter(|until| *until < end);
    }
}
