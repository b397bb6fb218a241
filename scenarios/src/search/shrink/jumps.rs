//! The first candidates: parts of a written-down run, the smallest first.
//!
//! A run of five thousand operations takes a second, one of ten a few milliseconds. So nothing is taken away from a long run as
//! long as a short one may do. What is tried, from the least to the most:
//!
//! | part | why it may be enough |
//! |---|---|
//! | the operations of the witness | most often they are |
//! | those of its keys, of its clients, of both | they read or overwrite what the witness is about |
//! | so many that are nearest to the witness and to a fault | something has to be under way when a fault strikes |
//! | so many from all of the run | something takes long because there is much of it |
//! | all up to the witness; all | |
//!
//! The two in the middle come in sizes that grow fourfold, so that all of them together take little longer than the one that is
//! enough. Small parts are also tried with less time between one thing and the next: what a fault did to a thousand
//! operations while it took a minute, it may do to one in a few milliseconds.

use seedbed_sim::{NodeId, Span};

use super::explicit::{Written, calmed};
use super::lab::Goal;
use super::times::{closer, moment_of};
use crate::file::model::{Scenario, Step, When};
use crate::search::timed::{self, TimedSetting};

/// Parts with as many steps are tried with less time between them.
const SMALL: usize = 200;

/// The most time between one thing and the next that is tried.
const GAPS_MS: [u64; 4] = [1_000, 100, 10, 1];

/// A part of a written-down run, and how it is run.
struct Jump<'a> {
    steps: &'a [usize],
    variant: Variant,
    reads: Reads,
}

/// Where reads go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reads {
    /// Where the client's routing sends them, if that is a rule. A step that names its replica gets past that: it could read from a
    /// follower what no client of this cluster would ever see there.
    ByRule,
    /// Where they went.
    AsTheyWent,
}

#[derive(Clone, Copy)]
enum Variant {
    /// With links that always take as long as such a share of all messages.
    Calm(f64),
    /// With links as they were.
    Drawn,
    /// With calm links, and no more time than this between one thing and the next.
    Closer(Span),
}

/// The first part of a run that violates the check.
pub(super) fn first_that_falls(written: &Written, goal: &Goal<'_>) -> Option<Scenario> {
    let parts = parts(written, goal.asked.is_online());
    let has_rules = goal.lab.keeps_design() && written.by_rule.contains(&true);
    let ways = match has_rules {
        true => &[Reads::ByRule, Reads::AsTheyWent][..],
        false => &[Reads::AsTheyWent],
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
    // All that a candidate has besides its steps.
    let mut frame = written.scenario.clone();
    let all = std::mem::take(&mut frame.steps);
    let is_online = goal.asked.is_online();
    let all = (all.as_slice(), written.by_rule.as_slice());
    let make = |index: usize| jumps[index].make(&frame, all, is_online);
    let found = goal.first_of(jumps.len(), &make, false);
    found.map(|(_, scenario)| scenario)
}

impl Jump<'_> {
    /// `frame` is the run without its steps; those follow, and which of them are sent by a rule.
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

/// The parts of a run, as numbers of its steps, in the order of their sizes.
fn parts(written: &Written, is_online: bool) -> Vec<Vec<usize>> {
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
            with_witness.sort_unstable();
            with_witness.dedup();
            parts.push(with_witness);
        }
        count *= 4;
    }
    parts.sort_by_key(Vec::len);
    parts.dedup();
    parts.retain(|part| !part.is_empty());
    // A check may fall without any operation.
    let whole: Vec<usize> = (0..steps.len()).collect();
    if parts.last() != Some(&whole) {
        parts.push(whole);
    }
    parts
}

/// The steps by how far they are from the witness and from the beginning or the end of a fault.
fn by_distance(written: &Written, count: usize) -> Vec<usize> {
    let (scenario, witness) = (&written.scenario, &written.witness);
    let faults = scenario.faults.iter();
    let of_faults = faults.flat_map(|it| [Some(it.at), it.until]).flatten();
    let of_witness = witness.iter().map(|it| moment_of(&scenario.steps[*it]));
    let mut moments: Vec<Span> = of_faults.chain(of_witness).collect();
    moments.sort_unstable();
    let distance = |index: &usize| {
        let at = moment_of(&scenario.steps[*index]);
        let next = moments.partition_point(|it| *it < at);
        let before = next.checked_sub(1).map(|it| at.saturating_sub(moments[it]));
        let after = moments.get(next).map(|it| it.saturating_sub(at));
        before.into_iter().chain(after).min()
    };
    let mut all: Vec<usize> = (0..count).collect();
    all.sort_by_key(distance);
    all
}

/// Ends the scenario soon after its last operation began; whatever was planned for later is dropped.
fn cut_after_the_last_step(scenario: &mut Scenario) {
    let moments = scenario.steps.iter().filter_map(|step| match step.when {
        When::At(at) => Some(at),
        When::After { .. } => None,
    });
    let end = moments.max().unwrap_or_default() + Span::from_millis(1);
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
    scenario.switchovers.retain(|it| it.at < end);
    scenario.changes.retain(|it| it.at < end);
    scenario.faults.retain(|timed| timed.at < end);
    for timed in &mut scenario.faults {
        timed.until = timed.until.filter(|until| *until < end);
    }
}
