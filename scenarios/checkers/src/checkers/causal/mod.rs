//! Checkers for the three published variants of **causal consistency**, and for per-process
//! **PRAM**.
//!
//! The definitions follow *Bouajjani, Enea, Guerraoui and Hamza, On Verifying Causal Consistency,
//! POPL 2017*. The causal order `co` includes the order of each session, and places every write
//! before the reads of its value. Histories are differentiated, meaning that no two writes of a key
//! use the same value. Each read therefore identifies its write, and only the smallest `co`
//! matters. Each variant is then defined by the absence of a few *bad patterns* (tables 2 and 3 of
//! the paper):
//!
//! | | what every operation sees | bad patterns |
//! |---|---|---|
//! | `cc`, causal consistency | its causal past, in an order of its own | CyclicCO, ThinAirRead, WriteCOInitRead, WriteCORead |
//! | `cm`, causal memory | its causal past, in one order for all reads of its session | those of `cc`, WriteHBInitRead, CyclicHB |
//! | `ccv`, causal convergence | its causal past, in one order for all sessions | those of `cc`, CyclicCF |
//!
//! - *CyclicCO*: the causal order has a cycle.
//! - *ThinAirRead*: a read returns a value that was never written.
//! - *WriteCOInitRead*: a read returns the initial value although a write of its key is in its
//!   causal past.
//! - *WriteCORead*: a read returns a value although its causal past contains a write of the same
//!   key that is later in `co`.
//! - *CyclicCF*: the arbitration order and `co` together form a cycle. Write `a` is arbitrated
//!   before write `b` of the same key if a read that knew of `a` returned `b`.
//! - *WriteHBInitRead* and *CyclicHB*: the equivalents of *WriteCOInitRead* and *CyclicCO* for the
//!   order `hb` that one session has revealed. `hb` extends `co` so that, for each read of the
//!   session, all other writes of its key that the read knew of precede the write that it returned.
//!
//! Neither `cm` nor `ccv` implies the other. Under `cm`, a session may order concurrent writes
//! differently from all other sessions. Under `ccv`, a session may revise the order in which it saw
//! other sessions' writes, as long as the arbitration order explains the change.
//!
//! ```text
//!   figure 2a           s0  write x = 1   read x = 2        cm, not ccv: each session saw its own write first
//!                       s1  write x = 2   read x = 1
//! ```
//!
//! `pram-per-process` follows *Lipton and Sandberg, PRAM: A scalable shared memory, 1988*. It is
//! causal memory with a weaker causal order. Each session sees all writes in its own single order,
//! which preserves the order in which every other session issued its writes. The same saturation
//! algorithm checks this guarantee, starting from session order and the session's own reads. The
//! algorithm is exact. To construct a valid order, take the session's reads in turn. Before each
//! read, insert the writes that it needs and that have not been placed yet, in any order that
//! extends `hb`. The write that the read returned is then the last write to its key, because
//! saturation has ordered all others before it.
//!
//! None of the variants considers real time, so a read may return a value whose write begins later.
//! Deletes, repeated values and unknown outcomes are handled as described in [`acts`](super::acts).
//!
//! # Cost
//!
//! Let *n* be the number of operations, *c* the number of chains (usually sessions), and *w* the
//! number of sessions that write a key. `cc` takes O(n·c) time, and `ccv` adds one pass over at
//! most n·w edges. `cm` and `pram-per-process` take O(c · passes · n·c), where passes is the number
//! of rounds until a session's `hb` stops growing. That is usually two or three, and n in the worst
//! case. The clocks take 4·n·c bytes, or twice that for `cm`. Both time and memory count against
//! the budget. The closure of n² pairs is never stored.
//!
//! # Comparison with real tools
//!
//! Bouajjani's group checks the patterns with Datalog and with AWDIT, and Plume and DBCop do the
//! same for transactions. Those tools report that a history is invalid, whereas these checkers
//! describe the pattern and its operations in plain words.

pub(super) mod cc;
pub(super) mod ccv;
pub(super) mod cm;
pub(super) mod order;
mod saturation;
