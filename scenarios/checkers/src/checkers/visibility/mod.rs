//! **Session guarantees defined by visibility**, and PRAM.
//!
//! *Viotti and Vukolić, Consistency in Non-Transactional Distributed Storage Systems, ACM Computing
//! Surveys 49(1), 2016, section 3.* A history is explained by two hidden relations. `vis`
//! determines which updates are visible to which operations, and `ar` is a single total order that
//! arbitrates between all updates. A read returns the visible update to its key that is last in
//! `ar`, or the initial value if none is visible. A read of an appended list returns all visible
//! updates, in order. In the following formulas, `so` is session order, `rd` stands for reads and
//! `wr` for updates:
//!
//! | guarantee | formula |
//! |---|---|
//! | `read-your-writes` | `so\|wr→rd ⊆ vis` |
//! | `monotonic-reads` | `vis ; so\|rd→rd ⊆ vis` |
//! | `monotonic-writes` | `so\|wr→wr ⊆ ar` |
//! | `writes-follow-reads` | `vis ; so\|rd→wr ⊆ ar` |
//! | `pram` | `so ⊆ vis`, `so\|wr→wr ; vis ⊆ vis`, and with them the first three under one `vis` and one `ar` |
//!
//! A guarantee *holds* if some `vis` and `ar` satisfy its formula and explain every read. Values
//! are unique, so a read identifies one visible update. If the formula makes any other update to
//! that key visible to the read, that other update is *forced* to be arbitrated earlier:
//!
//! ```text
//!   s0   write x = 1 ──so──► read x = 2     its own write was visible, and lost:    1 ──ar──► 2
//!   s1   write x = 2 ──so──► read x = 1     the same for the other session:         2 ──ar──► 1     a cycle: no ar
//! ```
//!
//! Nothing else is forced. The smallest `vis` that satisfies the formula forces the fewest edges,
//! and any order that extends the forced edges is a valid `ar`. The checkers are therefore exact.
//! They collect the forced edges and look for a cycle with Kahn's algorithm, in time linear in the
//! number of edges. A read that returned the initial value although the formula makes an update
//! visible to it is a violation even without a cycle.
//!
//! # What each guarantee detects
//!
//! Taken individually, the formulas are weaker than their names suggest, and the checkers check no
//! more than the formulas:
//!
//! - `monotonic-reads` allows a reader to see a session's second write to a register and then its
//!   first, because they may have been arbitrated in that order. `monotonic-writes` also allows
//!   this, because the reader may simply have forgotten the second write. Only the combination is
//!   violated, which `pram` and `cc` detect.
//! - A read of a register shows one update and hides the order of all the others. No history of
//!   registers can therefore violate `monotonic-writes`, and only a causal cycle violates
//!   `writes-follow-reads`. Reads of appended lists reveal the order itself, so these two checkers
//!   are most useful with lists.
//! - None of these guarantees uses real time. If real time determines the order of versions, the
//!   stricter variants named `…-in-real-time` apply.
//!
//! Two definitions of PRAM are in use, and neither implies the other. `pram` has a single
//! arbitration order for all sessions, like all of Viotti and Vukolić's predicates. The formula
//! `so ⊆ vis` alone lets a reader forget, so it would not imply monotonic reads, as the paper
//! intends. It is therefore combined with the paper's prose, which requires every session to see
//! each session's writes in order and without gaps. Lipton and Sandberg's definition,
//! `pram-per-process`, lets each session have its own order.
//!
//! During a run, [`live`] finds the event at which each guarantee is violated.
//!
//! # Cost
//!
//! Checking the session guarantees takes O(n) time and memory. To achieve this, prefixes are
//! chained through auxiliary nodes (*knots*). Each such node stands for all earlier updates, so
//! that they do not each need an edge. `pram` takes O(n · chains), and its clocks count against the
//! budget. [`acts`](super::acts) describes how deletes, repeated values and unknown outcomes are
//! interpreted.

mod forced;
pub(super) mod live;
pub(super) mod monotonic_reads;
pub(super) mod monotonic_writes;
mod order;
pub(super) mod pram;
pub(super) mod read_your_writes;
pub(super) mod writes_follow_reads;

use super::acts::{Act, ActId, Acts, Source};

/// Returns the source of a read, or `None` for a write.
fn source(act: &Act) -> Option<Source> {
    match act.role {
        super::acts::Role::Read(source) => Some(source),
        super::acts::Role::Write => None,
    }
}

/// Returns the updates that a read returned, which are either a single write or the elements of a
/// list.
fn shown(acts: &Acts, act: ActId) -> &[ActId] {
    match &acts.all[act].role {
        super::acts::Role::Read(Source::Write(write)) => std::slice::from_ref(write),
        super::acts::Role::Read(Source::List(list)) => &acts.lists[*list],
        _ => &[],
    }
}
