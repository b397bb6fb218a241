//! The input to the offline register checkers. It consists of the reads and writes that took
//! effect, the order of each session, and the write that each read observed.
//!
//! An *act* is a read that returned, or a write or delete that took effect, meaning that it was
//! acknowledged or that a read returned its value. A compare-and-set that took effect is two
//! consecutive acts, a read of the expected value and a write of the new one. Failed operations
//! never happened. An operation with an unknown outcome is omitted if no read observed it, because
//! it may never have happened and omitting it cannot create a violation.
//!
//! One act precedes another *in session order* if both belong to the same session and the first was
//! acknowledged before the second began. Sessions normally perform one operation at a time. To
//! handle those that do not, and operations with an unknown outcome (which precede nothing), each
//! session is split into totally ordered *chains*. A vector with one count per chain then describes
//! the acts that precede a given act.
//!
//! A read does not always identify a single write. There are several candidates if a value was
//! written twice, if several deletes left the key absent, or if the initial value was also written.
//! [`settle`] resolves this in three stages. It first omits the ambiguous reads, which cannot
//! create a violation, so any violation found is real. It then tries the likely choices, any of
//! which may prove that the guarantee holds. Finally, it tries all choices within the budget.

mod builder;
mod clocks;
mod gather;
mod graph;
mod initial;
mod lists;

use seedbed_text::{Text, text};

pub(super) use clocks::Clocks;
pub(super) use gather::{Judged, Objects, settle};
pub(super) use graph::{Graph, Step, Why, acts_on, shortened};

use crate::checkers::story::{object, quote};
use crate::history::{Function, History, KeyId, OperationId};

/// The index of an `Act`, in order of invocation.
pub(crate) type ActId = usize;

/// A read or a write that took effect.
#[derive(Clone, Debug)]
pub(crate) struct Act {
    /// The history operation that this `Act` represents. A compare-and-set is represented by two
    /// `Act`s.
    pub(crate) operation: OperationId,
    /// The session that performed the operation.
    pub(crate) session: u32,
    /// The key that was read or written.
    pub(crate) key: KeyId,
    /// The index of the chain that contains this operation, starting at 0.
    pub(crate) chain: usize,
    /// The operation's position in its chain, starting at 1.
    pub(crate) number: u32,
    /// For each of the session's chains, the last operation that precedes this one in session
    /// order.
    pub(crate) after: Vec<ActId>,
    /// Whether the operation is a read or a write.
    pub(crate) role: Role,
}

/// The kind of an `Act`, which is either a read or a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// The operation writes or deletes a value.
    Write,
    /// The operation reads a value from the given source.
    Read(Source),
}

/// The source of the value that a read returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// The key's initial value.
    Initial,
    /// The given write.
    Write(ActId),
    /// The appends that the read observed, as an index into [`Acts::lists`].
    List(usize),
    /// No operation wrote the value, so it came out of thin air.
    Nobody,
    /// There are several candidates, and none has been chosen.
    Open,
}

/// All reads and writes that took effect in a history, given one particular choice of the write
/// that each read observed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Acts {
    /// The reads and writes, in order of invocation.
    pub(crate) all: Vec<Act>,
    /// The number of chains.
    pub(crate) chain_count: usize,
    /// The writes to each key, grouped by chain and in chain order.
    pub(crate) writes: Vec<Vec<ChainWrites>>,
    /// The appends that each read of a list observed, in the order in which they appear in the
    /// result.
    pub(crate) lists: Vec<Vec<ActId>>,
}

/// The writes to one key in one chain.
#[derive(Clone, Debug)]
pub(crate) struct ChainWrites {
    /// The index of the chain.
    pub(crate) chain: usize,
    /// Each write's position in the chain, paired with its `ActId`.
    pub(crate) writes: Vec<(u32, ActId)>,
}

impl ChainWrites {
    /// Returns the last write among the first `count` operations in the chain.
    pub(crate) fn last_within(&self, count: u32) -> Option<ActId> {
        let end = self.writes.partition_point(|(number, _)| *number <= count);
        end.checked_sub(1).map(|index| self.writes[index].1)
    }
}

impl Acts {
    /// Returns an operation's direct predecessors, which are its predecessors in session order and
    /// the write that it read from.
    pub(crate) fn before(&self, act: ActId) -> impl Iterator<Item = ActId> + '_ {
        let act = &self.all[act];
        act.after.iter().copied().chain(act.source())
    }
}

impl Act {
    /// Returns the write that this operation read from, if any.
    pub(crate) fn source(&self) -> Option<ActId> {
        match self.role {
            Role::Read(Source::Write(write)) => Some(write),
            _ => None,
        }
    }

    /// Returns whether this operation is a read.
    pub(crate) fn is_read(&self) -> bool {
        matches!(self.role, Role::Read(_))
    }
}

/// Describes an operation for a violation report, as in `the write of x = 1`, `the delete of x` or
/// `the read of x = 1`.
pub(crate) fn describe(history: &History, act: &Act) -> Text {
    let operation = history.operation(act.operation);
    let key = object(operation);
    let (noun, value) = match (&operation.function, act.role) {
        (Function::Delete, _) => return text!("the delete of {key}"),
        (Function::Append(part), _) => return text!("the append of {} to {key}", quote(part)),
        (Function::CompareAndSet { expected, .. }, Role::Read(_)) => ("read", expected.as_ref()),
        (_, Role::Read(_)) => ("read", operation.returned()),
        (_, Role::Write) => ("write", operation.written()),
    };
    match value {
        None => text!("the {noun} that found nothing in {key}"),
        Some(value) if operation.key.is_empty() => text!("the {noun} of {}", quote(value)),
        Some(value) => text!("the {noun} of {key} = {}", quote(value)),
    }
}
