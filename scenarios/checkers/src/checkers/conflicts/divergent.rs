//! **No divergent handler** requires that replicas that saw the same updates resolve them in the
//! same way.
//!
//! A conflict handler must depend only on the updates. If it depends on the local clock, on the
//! order in which updates arrived, or on chance, replicas can differ even after they have exchanged
//! all updates (DDIA chapter 5, "Custom conflict resolution logic").
//!
//! The guarantee is violated if two healed and settled replicas hold different values for a key
//! that had concurrent updates, and neither replica is merely behind. A replica is behind if a
//! value that it holds was written [definitely before](crate::history::History::surely_before) a
//! value that the other holds. A replica that lacks an update violates convergence and durability.
//! A replica that has all updates but resolved them differently also violates this guarantee. A
//! history without concurrent updates gets no verdict. The check takes O(n + replicas × keys) time.

use seedbed_text::{Text, text};

use crate::history::{History, KeyId, Operation, OperationId, Value};

use super::super::holding::Holding;
use super::super::story::tell;
use super::super::{Question, Ruling, Unsupported, Witness};
use super::lost_update::updates;
use super::objects::{Kind, kinds, shown};
use super::{nothing_to_judge, why_no_reads_name_writes};

/// Checks for divergent conflict handlers. See the [module](self) documentation.
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let state = match question.contents() {
        Ok(state) => state,
        Err(reason) => return Ok(Ruling::undecided(reason)),
    };
    if let Some(reason) = why_no_reads_name_writes(question) {
        return Ok(Ruling::undecided(reason));
    }
    let kinds = kinds(history);
    let updates = updates(history);
    let mut conflicts = false;
    let mut witnesses = Vec::new();
    for (index, kind) in kinds.iter().enumerate() {
        let Some(conflict) = at_once(history, &updates[index]) else {
            continue;
        };
        if *kind != Kind::Whole {
            continue;
        }
        conflicts = true;
        let key = KeyId(index as u32);
        let name = history.key_name(key);
        let held = Holding::all(history, state, name);
        let mut held = held.into_iter().filter_map(|it| Some((it, it.value?)));
        let Some((one, value)) = held.next() else {
            continue;
        };
        let other = held.find(|(_, other)| !is_behind(history, key, value, other));
        witnesses.extend(other.map(|(other, _)| told(question, key, conflict, [one, other])));
    }
    if !conflicts {
        let reason = if kinds.contains(&Kind::Whole) {
            "no key was updated concurrently".into()
        } else {
            nothing_to_judge(history, &kinds, "how a handler resolved a conflict")
        };
        return Ok(Ruling::undecided(reason));
    }
    Ok(Ruling::from_witnesses(witnesses, 0))
}

/// Returns two concurrent, acknowledged updates of a key, if there are any.
fn at_once(history: &History, updates: &[&Operation]) -> Option<(OperationId, OperationId)> {
    let mut newest: Option<OperationId> = None;
    for update in updates.iter().filter(|it| it.is_ok()) {
        // If any earlier update is concurrent with the current update, then so is the earlier
        // update that took effect last.
        if let Some(before) = newest
            && !history.surely_before(before, update.id)
        {
            return Some((before, update.id));
        }
        let is_newer =
            newest.is_none_or(|it| history.effective_by(it) < history.effective_by(update.id));
        if is_newer {
            newest = Some(update.id);
        }
    }
    None
}

/// Returns whether either of two values was definitely written before the other.
fn is_behind(history: &History, key: KeyId, one: &Value, other: &Value) -> bool {
    let (one, other) = (
        shown(history, key, Some(one)),
        shown(history, key, Some(other)),
    );
    let older = |a: &[OperationId], b: &[OperationId]| {
        let mut pairs = a.iter().flat_map(|a| b.iter().map(move |b| (*a, *b)));
        pairs.any(|(a, b)| history.surely_before(a, b))
    };
    older(&one, &other) || older(&other, &one)
}

fn told(
    question: &Question<'_>,
    key: KeyId,
    (first, second): (OperationId, OperationId),
    held: [Holding<'_>; 2],
) -> Witness {
    let history = question.history;
    let mut operations: Vec<OperationId> = held
        .iter()
        .flat_map(|it| shown(history, key, it.value))
        .collect();
    operations.extend([first, second]);
    operations.sort_unstable();
    operations.dedup();
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    story.extend(held.iter().map(|it| it.line(question.at)));
    story.push(
        "The updates were concurrent, replication has settled, and no replica is behind, so the replicas resolved the same \
         conflict differently: no-divergent-handler is violated.".into(),
    );
    let summary = text!(
        "{} resolved the same updates of {} differently from {}",
        held[0].replicas(),
        held[0].key_name(),
        held[1].replicas()
    );
    Witness::new(history, operations, question.at, summary, story)
}
