//! Registers whose values are written only once, so that each read identifies its write.
//!
//! Both the [rules](super::forced) for forced orderings and the [greedy search](super::greedy) rely
//! on each read identifying its write.
//!
//! A value is *ambiguous* if a key can come to hold it in several ways, such as through deletes,
//! through repeated writes or as its initial value. A read or write of such a value is treated as a
//! write that was never read. This preserves one valid constraint, namely that the operation cannot
//! come between another write and a read of that write.

use crate::checkers::linearizable::{Duty, Item};
use crate::checkers::models::{Machine, StateId};

/// A set of registers, with the known constraints on the order of their reads and writes.
#[derive(Debug)]
pub(super) struct Registers {
    pub(super) all: Vec<Register>,
    /// Pairs of items in which the first precedes the second. The session-order pairs come first,
    /// followed by the pairs that link each write to its reads.
    pub(super) pairs: Vec<(u32, u32)>,
    session_pairs: usize,
    /// Whether every read identifies its write. If not, the constraints derived from these
    /// registers still hold in every order, but an order that satisfies them need not be legal.
    pub(super) is_exact: bool,
}

impl Cluster {
    /// Iterates over the pairs that link the write to each of its reads.
    pub(super) fn pairs(&self) -> impl Iterator<Item = (u32, u32)> + '_ {
        self.reads.iter().map(|&read| (self.write, read))
    }
}

/// The writes to one key, each with its reads. The initial value has no write.
#[derive(Debug, Default)]
pub(super) struct Register {
    pub(super) clusters: Vec<Cluster>,
    pub(super) initial_reads: Vec<u32>,
    /// Whether a written value could also be the initial value, in which case reads may not
    /// identify their writes.
    pub(super) may_repeat_initial: bool,
}

/// A write, and the reads that returned its value.
#[derive(Debug)]
pub(super) struct Cluster {
    pub(super) write: u32,
    /// Whether the write is known to have happened, even if no operation read it.
    pub(super) is_certain: bool,
    pub(super) reads: Vec<u32>,
}

/// The reason why the items cannot be treated as operations on registers with unique values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unfit {
    /// There are calls other than reads and writes.
    OtherCalls,
    /// A read returned a value that was never written, so no order exists.
    Impossible,
}

impl Registers {
    /// Returns the session-order pairs.
    pub(super) fn session_pairs(&self) -> &[(u32, u32)] {
        &self.pairs[..self.session_pairs]
    }

    /// Builds the registers from `items`. Optional items are ignored, unless their value was read.
    pub(super) fn of(items: &[Item], machine: &dyn Machine) -> Result<Self, Unfit> {
        let (all, is_exact) = registers(items, machine)?;
        let mut pairs = Vec::new();
        add_sessions(items, &mut pairs);
        let session_pairs = pairs.len();
        let clusters = all.iter().flat_map(|register| &register.clusters);
        pairs.extend(clusters.flat_map(Cluster::pairs));
        Ok(Self {
            all,
            pairs,
            session_pairs,
            is_exact,
        })
    }
}

/// Returns the registers, and whether all values are unambiguous.
fn registers(items: &[Item], machine: &dyn Machine) -> Result<(Vec<Register>, bool), Unfit> {
    let objects = items.iter().map(|i| i.object + 1).max().unwrap_or(0);
    let mut registers: Vec<Register> = (0..objects).map(|_| Register::default()).collect();
    let mut writes: Vec<((u32, StateId), u32)> = Vec::new();
    for (n, item) in (0u32..).zip(items) {
        match (machine.demands(item.call), machine.leaves(item.call)) {
            (None, Some(state)) => writes.push(((item.object, state), n)),
            (Some(_), None) if item.duty == Duty::Must => {}
            _ => return Err(Unfit::OtherCalls),
        }
    }
    writes.sort_unstable();
    let ambiguous: Vec<(u32, StateId)> = writes
        .chunk_by(|one, other| one.0 == other.0)
        .filter(|same| same.len() > 1 || same[0].0.1 == machine.initial())
        .map(|same| same[0].0)
        .collect();
    let is_ambiguous = |cell: &(u32, StateId)| ambiguous.binary_search(cell).is_ok();
    let is_any = machine.is_any(machine.initial());
    let mut found_at_first: Vec<Option<StateId>> = if is_any {
        vec![None; registers.len()]
    } else {
        vec![Some(machine.initial()); registers.len()]
    };
    let mut readers: Vec<Vec<u32>> = vec![Vec::new(); writes.len()];
    for (n, item) in (0u32..).zip(items) {
        let Some(state) = machine.demands(item.call) else {
            continue;
        };
        let wanted = (item.object, state);
        if is_ambiguous(&wanted) {
            registers[item.object as usize].clusters.push(Cluster {
                write: n,
                is_certain: true,
                reads: Vec::new(),
            });
        } else if let Ok(at) = writes.binary_search_by_key(&wanted, |&(cell, _)| cell) {
            readers[at].push(n);
        } else if *found_at_first[item.object as usize].get_or_insert(state) == state {
            registers[item.object as usize].initial_reads.push(n);
        } else {
            return Err(Unfit::Impossible);
        }
    }
    for (register, found) in registers.iter_mut().zip(found_at_first) {
        register.may_repeat_initial = found.is_none();
    }
    for (&((object, _), write), reads) in writes.iter().zip(readers) {
        let is_certain = items[write as usize].duty == Duty::Must;
        if is_certain || !reads.is_empty() {
            registers[object as usize].clusters.push(Cluster {
                write,
                is_certain,
                reads,
            });
        }
    }
    Ok((registers, ambiguous.is_empty()))
}

/// Adds pairs that order each item after all items in its session that ended before it began. Pairs
/// that follow by transitivity through another such item are omitted.
fn add_sessions(items: &[Item], pairs: &mut Vec<(u32, u32)>) {
    let lanes = items.iter().map(|i| i.lane + 1).max().unwrap_or(0);
    let mut ended: Vec<Vec<u32>> = vec![Vec::new(); lanes as usize];
    for (n, item) in (0u32..).zip(items) {
        let ended = &mut ended[item.lane as usize];
        let had_ended = |&&before: &&u32| items[before as usize].due < item.invoked;
        let last_begun = ended
            .iter()
            .filter(had_ended)
            .map(|&before| items[before as usize].invoked)
            .max()
            .unwrap_or(0);
        ended.retain(|&before| items[before as usize].due >= last_begun);
        pairs.extend(ended.iter().filter(had_ended).map(|&before| (before, n)));
        if item.due != u32::MAX {
            ended.push(n);
        }
    }
}
