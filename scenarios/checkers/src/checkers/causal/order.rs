//! The causal order of operations, and the witnesses for its bad patterns.

use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_text::{Text, text};

use crate::checkers::Witness;
use crate::checkers::story::{tell, user};
use crate::checkers::unwritten::{sibling_writes, siblings_reason};
use crate::history::{History, OperationId};

use crate::checkers::acts::{
    ActId, Acts, Clocks, Graph, Role, Source, Step, Why, acts_on, describe, shortened,
};

/// The causal order, which includes session order and places every write before the reads of its
/// value.
pub(crate) struct CausalOrder<'a> {
    pub(crate) history: &'a History,
    pub(crate) acts: &'a Acts,
    /// The causal past of each operation.
    pub(crate) clocks: Clocks,
}

/// The reason why the causal order could not be built.
pub(crate) enum NoOrder {
    /// The history has a bad pattern, either a value out of thin air or a cycle.
    Violated(Box<Witness>),
    /// The clocks would exceed the memory budget.
    TooBig(Text),
}

impl<'a> CausalOrder<'a> {
    /// Builds the causal order of `acts`.
    pub(crate) fn new(
        history: &'a History,
        acts: &'a Acts,
        bytes: u64,
        guarantee: &str,
    ) -> Result<Self, NoOrder> {
        if let Some(witness) = thin_air_read(history, acts, guarantee) {
            return Err(NoOrder::Violated(Box::new(witness)));
        }
        let mut clocks =
            Clocks::new(acts, bytes).map_err(|reason| NoOrder::TooBig(reason.into()))?;
        if acts.before_in_order() {
            for act in 0..acts.all.len() {
                for earlier in acts.before(act) {
                    clocks.join(act, earlier);
                }
            }
        } else {
            let order = Graph::new(acts, |_| true).order().map_err(|cycle| {
                // This is the pattern CyclicCO.
                let pattern = "causality forms a cycle";
                let witness = cycle_witness(history, acts, &cycle, pattern, guarantee);
                NoOrder::Violated(Box::new(witness))
            })?;
            for act in order {
                for earlier in acts.before(act) {
                    clocks.join(act, earlier);
                }
            }
        }
        Ok(Self {
            history,
            acts,
            clocks,
        })
    }

    /// Returns whether `earlier` equals `later` or is in its causal past.
    pub(crate) fn has_behind(&self, later: ActId, earlier: ActId) -> bool {
        self.clocks.has_behind(self.acts, later, earlier)
    }

    /// Returns each chain's last write to a read's key, among the operations that `clock` covers.
    pub(crate) fn known_writes<'b>(
        &'b self,
        read: ActId,
        clock: &'b [u32],
    ) -> impl Iterator<Item = ActId> + 'b {
        let chains = &self.acts.writes[self.acts.all[read].key.0 as usize];
        chains
            .iter()
            .filter_map(|writes| writes.last_within(clock[writes.chain]))
    }
}

impl Acts {
    /// Returns whether every operation has a higher index than all of its predecessors.
    fn before_in_order(&self) -> bool {
        (0..self.all.len()).all(|act| self.before(act).all(|earlier| earlier < act))
    }
}

/// Returns a witness of the pattern *ThinAirRead*, if it occurs.
pub(crate) fn thin_air_read(history: &History, acts: &Acts, guarantee: &str) -> Option<Witness> {
    let is_thin = |act: &ActId| acts.all[*act].role == Role::Read(Source::Nobody);
    let read = (0..acts.all.len()).find(is_thin)?;
    let act = &acts.all[read];
    let why = match sibling_writes(history, history.operation(act.operation)).len() {
        0 | 1 => text!("{} matches no successful write", describe(history, act)),
        count => text!(
            "{} is not legal, because {}",
            describe(history, act),
            siblings_reason(count)
        ),
    };
    Some(pattern_witness(history, acts, &[read], &why, guarantee))
}

/// Builds the witness for a bad pattern from the operations involved, with the offending operation
/// last.
pub(crate) fn pattern_witness(
    history: &History,
    acts: &Acts,
    shown: &[ActId],
    why: &Text,
    guarantee: &str,
) -> Witness {
    let culprit = acts.all[*shown.last().expect("a pattern has acts")].operation;
    let others: SortedSet<OperationId> = shown
        .iter()
        .map(|&act| acts.all[act].operation)
        .filter(|&id| id != culprit)
        .collect();
    let operations: Vec<OperationId> = others.into_iter().chain([culprit]).collect();
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    story.push(text!("{}: {guarantee} is violated.", why.capital()));
    let reader = history.operation(culprit);
    let at = reader
        .completed
        .as_ref()
        .map_or(reader.invoked_at, |completed| completed.at);
    Witness::new(history, operations, at, why.to_owned(), story)
}

/// Builds the witness for a cycle from its operations and the reads that justify its steps. The
/// operation that ended last is reported as the offender.
pub(crate) fn cycle_witness(
    history: &History,
    acts: &Acts,
    cycle: &[Step],
    pattern: &str,
    guarantee: &str,
) -> Witness {
    let cycle = shortened(cycle);
    let mut shown: Vec<ActId> = acts_on(&cycle).into_iter().collect();
    shown.order_by_key(|&act| {
        let id = acts.all[act].operation;
        (acts.all[act].is_read(), history.completed(id), id)
    });
    let mut steps: Vec<Text> = Vec::new();
    for (index, &(act, why)) in cycle.iter().enumerate() {
        let (later, _) = cycle[(index + 1) % cycle.len()];
        steps.push(tell_step(history, acts, act, later, why));
    }
    let why = text!("{pattern}: {}", Text::join(&steps, "; "));
    pattern_witness(history, acts, &shown, &why, guarantee)
}

/// Returns the operations that link `from` to `to` in causal order. Where consecutive operations
/// belong to the same session, only the first and last are kept.
pub(crate) fn links(acts: &Acts, from: ActId, to: ActId) -> Vec<ActId> {
    let way = Graph::new(acts, |_| true).path(from, to);
    let way = way.unwrap_or_default();
    let is_link = |index: &usize| {
        let before = index.checked_sub(1).map(|before| way[before].1);
        way[*index].1 != Why::Session || before != Some(Why::Session)
    };
    let links = (0..way.len()).filter(is_link);
    links.map(|index| way[index].0).collect()
}

fn tell_step(history: &History, acts: &Acts, earlier: ActId, later: ActId, why: Why) -> Text {
    let [one, other] = [earlier, later].map(|act| describe(history, &acts.all[act]));
    match why {
        Why::Session => text!("{one} comes before {other} in their session"),
        Why::Read => text!("{one} comes before {other}, which found its value"),
        Why::Knot => text!("{one} comes before {other}"),
        Why::Known(read) => {
            let user = user(history.operation(acts.all[read].operation));
            text!(
                "{one} comes before {other}, since {user} had seen the first and then read the second"
            )
        }
    }
}
