//! Checkers for conflicts, the anomalies that arise when two clients update the same object and the
//! store must produce a single outcome.
//!
//! ```text
//!   read x = v ──┐                       both are based on v and acknowledged: in either order, one has
//!                ├─ write a, ok          overwritten the other without having seen it          → a lost update
//!   read x = v ──┴─ write b, ok
//!
//!   write a, ok  concurrent with         only b is ever seen again, and a never is             → a discarded conflict
//!   write b, ok
//! ```
//!
//! | check | it is violated when | inputs |
//! |---|---|---|
//! | [`no-lost-update`](lost_update) | an update was overwritten by another that had not seen it | history, contents |
//! | [`no-discarded-conflict`](discarded) | one of two concurrent, acknowledged writes disappears without a trace | history, contents |
//! | [`no-resurrected-delete`](resurrected) | a deleted value is present again at the end | history, contents |
//! | [`no-duplicated-effect`](duplicated) | an append, enqueue or addition took effect twice | history, contents |
//! | [`no-sibling-explosion`](siblings) | a key has more siblings than allowed | history, contents |
//! | [`no-split-brain`](split_brain) | two replicas concurrently accept incompatible updates | history |
//! | [`no-reused-number`](reused) | the store assigned the same number to two objects | history |
//! | [`no-divergent-handler`](divergent) | replicas that saw the same updates resolved them differently | history, contents |
//!
//! All of these checkers rely only on [what the history proves](super). They must be requested by
//! name, because whether they *should* hold depends on the store's guarantees. For example,
//! last-write-wins discards conflicts by design.
//!
//! If a history cannot reveal an anomaly, the check is reported as `NotJudged`, with the reason,
//! and never as passed. Writes of whole values cannot reveal a duplicated effect, reads of whole
//! values cannot reveal siblings, and histories without replica names cannot reveal split brain.
//! Keys that mix object types, such as writes and appends to the same key, are not checked either.

pub(super) mod discarded;
pub(super) mod divergent;
pub(super) mod duplicated;
pub(super) mod lost_update;
pub(crate) mod objects;
pub(super) mod resurrected;
pub(super) mod reused;
pub(super) mod siblings;
pub(super) mod split_brain;

use seedbed_text::{Text, text};

use crate::history::History;

use super::Question;
use objects::Kind;

/// Returns the reason why reads of whole values cannot be matched to their writes, if there is one.
fn why_no_reads_name_writes(question: &Question<'_>) -> Option<Text> {
    let history = question.history;
    let repeated = history.first_repeated_write();
    repeated.map(|write| super::repeated(history, write))
}

/// Returns the reason why nothing was checked, when the history's object types cannot reveal the
/// anomaly.
fn nothing_to_judge(history: &History, kinds: &[Kind], shows: &str) -> Text {
    if history.is_empty() {
        return "nothing happened".into();
    }
    match kinds.iter().find(|kind| **kind == Kind::Mixed) {
        Some(_) => "keys mix objects of several kinds".into(),
        None => text!("these objects do not show {shows}"),
    }
}
