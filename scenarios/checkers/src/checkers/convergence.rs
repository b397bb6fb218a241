//! **Convergence**: once all faults are healed and replication has settled, all live replicas have
//! the same contents.
//!
//! The check uses the [final contents](FinalState). For each key that any replica holds, it
//! compares the value, or its absence, across all replicas responsible for that key. This takes
//! O(replicas × keys) time. There is no verdict while replication is still in progress.

use seedbed_sim::Instant;
use seedbed_text::{Text, text};

use crate::history::{History, OperationId};

use super::holding::Holding;
use super::story::tell;
use super::{FinalState, Question, Ruling, Unsupported, Witness};

/// See the [module](self).
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let state = match question.contents() {
        Ok(state) => state,
        Err(reason) => return Ok(Ruling::undecided(reason)),
    };
    let differing = state.differing_keys().into_iter();
    let witnesses = differing
        .map(|key| diverged(question.history, state, key, question.at))
        .collect();
    Ok(Ruling::from_witnesses(witnesses, 0))
}

fn diverged(history: &History, state: &FinalState, key: &str, at: Instant) -> Witness {
    let held = Holding::all(history, state, key);
    let mut operations: Vec<OperationId> = history
        .find_key(key)
        .into_iter()
        .flat_map(|id| {
            held.iter()
                .filter_map(move |it| history.find_write(id, it.value?))
        })
        .collect();
    operations.sort_unstable();
    operations.dedup();

    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    story.extend(held.iter().map(|it| it.line(at)));
    story.push(
        "Replication has settled, but the replicas still differ: convergence is violated.".into(),
    );
    let summary = text!(
        "the replicas ended with different values of {}",
        held[0].key_name()
    );
    Witness::new(history, operations, at, summary, story)
}
