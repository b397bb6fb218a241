//! Proofs of two operations for a lock.
//!
//! The general search lets an omitted release take effect at any later time, so its proof must list
//! all of the holder's earlier releases. These proofs rely on the whole history instead: it has no
//! operation that could have come between the two.

use seedbed_ordered::SortedMap;

use super::Core;
use crate::history::{Function, History, Operation, OperationId};

/// Returns an earlier operation that rules out the culprit's success in real time, and the culprit.
pub(super) fn core(history: &History, culprit: OperationId) -> Option<Core> {
    let second = Some(history.operation(culprit)).filter(|it| it.is_ok())?;
    let related =
        Vec::from_iter((history.operations()).filter(|it| it.key == second.key && !it.is_fail()));
    // `later` can follow `earlier` only if the session of `earlier` undid that in between.
    let may_follow = |earlier: &Operation, later: &Operation| {
        let (start, end) = (history.invoked(earlier.id), history.completed(later.id));
        let undoes = |other: &&Operation| {
            other.session == earlier.session
                && other.function != earlier.function
                && Some(history.invoked(other.id)) < end
                && (!other.is_ok() || history.completed(other.id) > Some(start))
        };
        Some(start) < end && related.iter().any(undoes)
    };
    // Any two acquires need a release between them. Two releases conflict only within a session.
    let mut latest_by_session = SortedMap::new();
    for &other in &related {
        if other.is_ok()
            && other.function == second.function
            && history.completed(other.id) < history.completed(culprit)
            && (second.function == Function::Acquire || other.session == second.session)
        {
            latest_by_session.insert(other.session, other);
        }
    }
    let first = (latest_by_session.values())
        .find(|first| !may_follow(first, second) && !may_follow(second, first))?;
    Some(Core {
        operations: vec![first.id, culprit],
        legal: Vec::new(),
        more_legal: false,
        is_minimal: true,
        cost: related.len() as u64,
    })
}
