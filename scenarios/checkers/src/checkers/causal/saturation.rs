//! Saturation, which derives the order of writes that one session's reads imply.
//!
//! The algorithm builds `hb` for the last read of a chain. It starts from the causal order or, for
//! PRAM, from session order and the session's own reads. It then examines each of the session's
//! reads up to that last read. The write that a read returned is ordered after all other writes to
//! the key that precede the read. The clocks are propagated until they stop changing, and the reads
//! are examined again. This repeats until the reads add nothing or a write would have to precede
//! itself.

use seedbed_text::{Text, text};

use crate::checkers::acts::{
    ActId, Acts, Clocks, Graph, Role, Source, Why, acts_on, describe, shortened,
};
use crate::checkers::{Budget, Witness};
use crate::history::History;

use super::order::{cycle_witness, pattern_witness};

/// The description of the pattern *CyclicHB*.
const NO_SESSION_ORDER: &str = "no order of the writes fits the reads of one session";

/// The relation from which `hb` is built.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Base {
    /// The causal order.
    Causal,
    /// Session order, together with the session's own reads.
    Sessions,
}

/// An ordering between two writes that a read implies.
#[derive(Clone, Copy)]
struct ImpliedOrder {
    earlier: ActId,
    later: ActId,
    by: ActId,
}

/// The `hb` relation of one read.
pub(super) struct Saturation<'a> {
    history: &'a History,
    acts: &'a Acts,
    base: Base,
    session: u32,
    /// The session's reads, up to the read being checked.
    reads: Vec<ActId>,
    clocks: Clocks,
    shown: Vec<ImpliedOrder>,
    budget: Budget,
}

impl<'a> Saturation<'a> {
    pub(super) fn new(
        history: &'a History,
        acts: &'a Acts,
        base: Base,
        last: ActId,
        budget: Budget,
    ) -> Result<Self, Text> {
        // Find the session's earlier operations. Only the session's own operations matter here, and
        // there are few of them.
        let mut is_before = vec![false; last + 1];
        let mut left = vec![last];
        while let Some(act) = left.pop() {
            if !std::mem::replace(&mut is_before[act], true) {
                left.extend(&acts.all[act].after);
            }
        }
        let reads = (0..=last).filter(|&act| is_before[act] && acts.all[act].is_read());
        Ok(Self {
            history,
            acts,
            base,
            session: acts.all[last].session,
            reads: reads.collect(),
            clocks: Clocks::new(acts, budget.bytes / 2)?,
            shown: Vec::new(),
            budget,
        })
    }

    /// Returns the first witness of a violation in this session, if there is one, or an explanation
    /// if the budget runs out.
    pub(super) fn run(
        &mut self,
        guarantee: &str,
        spent: &mut u64,
    ) -> Result<Option<Witness>, Text> {
        loop {
            while self.sweep() {
                *spent += self.acts.all.len() as u64;
                if *spent > self.budget.states {
                    return Err("the budget of states ran out".into());
                }
            }
            *spent += self.acts.all.len() as u64;
            let known = self.shown.len();
            for index in 0..self.reads.len() {
                if let Some(witness) = self.look_at(self.reads[index], guarantee) {
                    return Ok(Some(witness));
                }
            }
            if self.shown.len() == known {
                return Ok(None);
            }
        }
    }

    /// Propagates the clocks by one round, and returns whether anything changed.
    fn sweep(&mut self) -> bool {
        let mut is_changed = false;
        let mut shown = self.shown.iter().peekable();
        for (id, act) in self.acts.all.iter().enumerate() {
            for &earlier in &act.after {
                is_changed |= self.clocks.join(id, earlier);
            }
            let counts = self.base == Base::Causal || act.session == self.session;
            if let Some(write) = act.source().filter(|_| counts) {
                is_changed |= self.clocks.join(id, write);
            }
            while let Some(it) = shown.next_if(|it| it.later == id) {
                is_changed |= self.clocks.join(id, it.earlier);
            }
        }
        is_changed
    }

    /// Records the order of writes that a read implies, or returns a witness if that order is
    /// impossible.
    fn look_at(&mut self, read: ActId, guarantee: &str) -> Option<Witness> {
        let acts = self.acts;
        let act = &acts.all[read];
        let clock = self.clocks.of(read);
        let chains = &acts.writes[act.key.0 as usize];
        let mut known = chains
            .iter()
            .filter_map(|writes| writes.last_within(clock[writes.chain]));
        let returned = match act.role {
            Role::Read(Source::Write(returned)) => returned,
            Role::Read(Source::Initial) => {
                let write = known.next()?;
                return Some(self.tell_initial(write, read, guarantee));
            }
            _ => return None,
        };
        // The read returned a write that follows it, which can happen only if the base is not the
        // causal order.
        if self.clocks.has_behind(acts, returned, read) {
            let cycle = self.graph().path(read, returned)?;
            let cycle: Vec<_> = cycle.into_iter().chain([(returned, Why::Read)]).collect();
            return Some(cycle_witness(
                self.history,
                acts,
                &cycle,
                NO_SESSION_ORDER,
                guarantee,
            ));
        }
        let others: Vec<ActId> = known.filter(|&it| it != returned).collect();
        for earlier in others {
            if self.clocks.has_behind(acts, earlier, returned) {
                let way = self.graph().path(returned, earlier)?;
                let last = (earlier, Why::Known(read));
                let cycle: Vec<_> = way.into_iter().chain([last]).collect();
                return Some(cycle_witness(
                    self.history,
                    acts,
                    &cycle,
                    NO_SESSION_ORDER,
                    guarantee,
                ));
            }
            if self.clocks.has_behind(acts, returned, earlier) {
                continue;
            }
            let shown = ImpliedOrder {
                earlier,
                later: returned,
                by: read,
            };
            let place = self.shown.partition_point(|it| it.later <= returned);
            self.shown.insert(place, shown);
        }
        None
    }

    /// Builds the witness of the pattern *WriteHBInitRead*.
    fn tell_initial(&self, write: ActId, read: ActId, guarantee: &str) -> Witness {
        let (history, acts) = (self.history, self.acts);
        let why = text!(
            "the session's reads put {} before the read that returned its initial value",
            describe(history, &acts.all[write]),
        );
        let way = self.graph().path(write, read).unwrap_or_default();
        let mut shown: Vec<ActId> = acts_on(&shortened(&way))
            .into_iter()
            .filter(|&act| act != read && act != write)
            .collect();
        shown.extend([write, read]);
        pattern_witness(history, acts, &shown, &why, guarantee)
    }

    /// Returns the graph of the orderings found so far, for building a witness.
    fn graph(&self) -> Graph {
        let counts =
            |act: ActId| self.base == Base::Causal || self.acts.all[act].session == self.session;
        let mut graph = Graph::new(self.acts, counts);
        for it in &self.shown {
            graph.add(it.earlier, it.later, Why::Known(it.by));
        }
        graph
    }
}
