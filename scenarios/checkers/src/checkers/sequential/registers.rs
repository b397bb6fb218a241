//! Registers whose values are written once: each read names its write.
//!
//! That is what both the [rules](super::forced) for what must come first and the search for an [order by trial](super::greedy)
//! go by.
//!
//! A value that a key can get in several ways (by deletes, by repeated writes, or from the start) is *ambiguous*. A read or write of
//! such a value is treated as a write that nobody read. That keeps one true constraint: it can't come between another write and
//! a read of that write.

use crate::checkers::linearizable::{Duty, Item};
use crate::checkers::models::{Machine, StateId};

/// Registers, and what is known of the order of their reads and writes.
#[derive(Debug)]
pub(super) struct Registers {
    pub(super) all: Vec<Register>,
    /// Pairs of items of which the first comes first: in the order of a session, and then from a write to its reads.
    pub(super) pairs: Vec<(u32, u32)>,
    session_pairs: usize,
    /// Whether every read names its write. If not, what follows from these registers holds in every order, but an order of them
    /// need not be legal.
    pub(super) is_exact: bool,
}

impl Cluster {
    /// From the write to its reads.
    pub(super) fn pairs(&self) -> impl Iterator<Item = (u32, u32)> + '_ {
        self.reads.iter().map(|&read| (self.write, read))
    }
}

/// One key: its writes, and for each of them who read it. The initial value is written by nobody.
#[derive(Debug, Default)]
pub(super) struct Register {
    pub(super) clusters: Vec<Cluster>,
    pub(super) initial_reads: Vec<u32>,
    /// Whether it may have held at first what somebody writes, too. Then it is not certain that reads name their writes.
    pub(super) may_repeat_initial: bool,
}

/// A write, and the reads that returned its value.
#[derive(Debug)]
pub(super) struct Cluster {
    pub(super) write: u32,
    /// Whether the write is known to have happened whether or not anybody read it.
    pub(super) is_certain: bool,
    pub(super) reads: Vec<u32>,
}

/// Why items are no such registers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unfit {
    /// There are calls other than reads and writes.
    OtherCalls,
    /// A read returned what nobody wrote, so that there is no order at all.
    Impossible,
}

impl Registers {
    /// The pairs in the order of a session.
    pub(super) fn session_pairs(&self) -> &[(u32, u32)] {
        &self.pairs[..self.session_pairs]
    }

    /// Items that need not have happened have no part in it, unless somebody read what they wrote.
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

/// The registers, and whether no value is ambiguous.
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
    let mut found_at_first: Vec<Option<StateId>> = match is_any {
        true => vec![None; registers.len()],
        false => vec![Some(machine.initial()); registers.len()],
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

/// Each item comes after those of its session that had ended when it began. Those before which another one of them had
/// begun and ended come before that one, and need not be named.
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
