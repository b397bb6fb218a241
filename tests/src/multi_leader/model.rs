//! A model that computes a key's value from a set of changes, following the definition of each
//! conflict rule. The result does not depend on the order of arrival.

use bytes::Bytes;
use seedbed_base::kv::Content;
use seedbed_crdt::versioning::{Dot, VersionVector};
use seedbed_multi_leader::{Change, Conflicts, HandlerRuns, Settings, Update};

/// The result of applying a conflict rule to a key's changes.
pub(super) struct Resolution {
    /// The value that clients read.
    pub(super) content: Option<Bytes>,
    /// The changes that are invisible to clients although no later write replaced them.
    pub(super) discarded: Vec<Dot>,
}

/// Resolves a key's changes. Returns `None` for texts, counters and sets, which keep every change.
/// The conflict handler is assumed to be `max(values)`.
pub(super) fn resolve(changes: &[&Change], settings: &Settings) -> Option<Resolution> {
    if settings.conflicts == Conflicts::Edits
        || changes
            .iter()
            .any(|it| matches!(it.update, Update::Data(_)))
    {
        return None;
    }
    let mut replaced = VersionVector::default();
    for change in changes {
        replaced.join(&change.after);
    }
    let concurrent: Vec<&Change> = changes
        .iter()
        .copied()
        .filter(|it| !replaced.contains(it.dot))
        .collect();
    let winner = match settings.conflicts {
        Conflicts::LastWriteWins => changes
            .iter()
            .max_by_key(|it| (it.stamp, it.leader, it.dot)),
        Conflicts::HighestReplica => concurrent.iter().max_by_key(|it| (it.leader, it.dot)),
        Conflicts::Handler if settings.handler_runs == HandlerRuns::OnWrite => {
            concurrent.iter().max_by_key(|it| value(it))
        }
        _ => None,
    };
    let shown = winner.map_or(&concurrent[..], std::slice::from_ref);
    let mut values: Vec<Bytes> = shown.iter().filter_map(|it| value(it)).cloned().collect();
    values.sort_unstable();
    values.dedup();
    let is_visible =
        |change: &Change| value(change).map_or(values.is_empty(), |it| values.contains(it));
    Some(Resolution {
        discarded: concurrent
            .iter()
            .filter(|it| !is_visible(it))
            .map(|it| it.dot)
            .collect(),
        content: match values.len() {
            0 | 1 => values.pop(),
            _ if settings.conflicts == Conflicts::Merge => Some(values.join(&b"/"[..]).into()),
            _ => Some(Content::Siblings(values).into_bytes()),
        },
    })
}

/// Returns the value that a change writes, or `None` for a delete.
pub(super) fn value(change: &Change) -> Option<&Bytes> {
    match &change.update {
        Update::Put(value) => Some(value),
        _ => None,
    }
}
