//! The names of the checks that look inside a run: the invariants of the built-in protocols, and the
//! absence of panics.
//!
//! No history shows these, so the run supplies their verdicts. A protocol from another crate names its
//! own invariants, which are in no catalogue.

use super::{CatalogEntry, IncidentKind, JudgeKind, Ruling};

macro_rules! invariants {
    ($($constant:ident = $name:literal, $incident:ident: $promise:literal)*) => {
        $(#[doc = $promise] pub const $constant: &str = $name;)*

        /// The entries of these checks.
        pub static CATALOG: &[CatalogEntry] = &[$(CatalogEntry {
            name: $name,
            promise: $promise,
            kind: JudgeKind::Contents(|_| Ok(Ruling::undecided(UNDECLARED))),
            terms: &[],
            incident: Some(IncidentKind::$incident),
        }),*];
    };
}

invariants! {
    NO_PANIC = "no-panic", Panic: "No node's code panics."
    ONE_LEADER = "one-leader-per-epoch", BrokenInvariant: "No two nodes lead, head a chain or own a range in the same epoch."
    ONE_VOTE = "one-vote-per-epoch", BrokenInvariant: "No replica votes for two candidates in the same epoch."
    LOG_MATCHING = "log-matching", BrokenInvariant: "Log entries with the same position and epoch are equal."
    ONE_WRITE = "one-write-per-position", BrokenInvariant: "No two writes are acknowledged at the same position of a log."
    ONE_DECISION = "one-decision", BrokenInvariant: "No transaction is committed at one node and declared aborted by another."
}

/// The reason why an invariant has no verdict.
pub const UNDECLARED: &str = "this protocol, or this host, does not check that invariant";

/// Returns whether the check of a verdict is one of these, or an external protocol's own.
pub fn includes(check: &str) -> bool {
    CATALOG.iter().any(|it| it.name == check) || super::find(check).is_none()
}
