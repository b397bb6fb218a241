//! **No discarded conflict** requires that neither of two concurrent, acknowledged writes
//! disappears without a trace.
//!
//! Two writes of a key are concurrent if neither is [definitely
//! before](crate::history::History::surely_before) the other. One of them is *discarded* if an
//! observation after both acknowledgements shows only the other, and no observation in the whole
//! run ever shows it. An observation is a read or a replica's final contents. A store that resolves
//! conflicts by last-write-wins discards writes by design, while reporting success to both clients
//! (Shapiro et al., A Comprehensive Study of Convergent and Commutative Replicated Data Types,
//! 2011; DDIA chapter 5, "Last write wins"). A store that keeps both writes as siblings or merges
//! them does not.
//!
//! The check covers writes and compare-and-sets of whole values, but not deletes, which write
//! nothing observable. Two concurrent writes are not checked if a later write overwrote both before
//! any observation, because it is unknown whether they were ever present. The check also requires
//! the final contents, which may still hold values that were never read. It takes O(n log n +
//! concurrent pairs) time.

use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_text::{Text, text};

use crate::history::{History, OperationId, Place};

use super::super::story::{noun, object, quote_update, tell, user};
use super::super::{Question, Ruling, Unsupported, Witness};
use super::objects::{Kind, Observation, ObservedBy, kinds, looks, shown};
use super::{nothing_to_judge, why_no_reads_name_writes};

/// Checks for discarded conflicts. See the [module](self) documentation.
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let reason = match question.contents() {
        Err(reason) => Some(reason),
        Ok(_) => why_no_reads_name_writes(question),
    };
    if let Some(reason) = reason {
        return Ok(Ruling::undecided(reason));
    }
    let kinds = kinds(history);
    if !kinds.contains(&Kind::Whole) {
        let reason = nothing_to_judge(history, &kinds, "which of two writes was kept");
        return Ok(Ruling::undecided(reason));
    }
    let looks = looks(question);
    let updates = super::lost_update::updates(history);
    let mut witnesses = Vec::new();
    for (index, kind) in kinds.iter().enumerate() {
        if *kind != Kind::Whole {
            continue;
        }
        let writes = updates[index].iter();
        let writes: Vec<OperationId> = writes
            .filter(|it| it.is_ok() && it.written().is_some())
            .map(|it| it.id)
            .collect();
        judge(question, &writes, &looks[index], &mut witnesses);
    }
    witnesses.order_by_key(|witness| witness.at);
    Ok(Ruling::from_witnesses(witnesses, 0))
}

/// Checks one key, given its acknowledged writes in order of invocation.
fn judge(
    question: &Question<'_>,
    writes: &[OperationId],
    looks: &[Observation<'_>],
    witnesses: &mut Vec<Witness>,
) {
    let history = question.history;
    let Some(first) = writes.first() else {
        return;
    };
    let key = history.key_id(*first);
    // Collect the writes that each observation shows, and then the union of all of them.
    let shows: Vec<Vec<OperationId>> = looks
        .iter()
        .map(|look| shown(history, key, look.value))
        .collect();
    let seen: SortedSet<OperationId> = shows.iter().flatten().copied().collect();
    // For each write that was seen, find the last observation that showed it.
    let mut last_look: Vec<(OperationId, usize)> = Vec::new();
    for (index, writes) in shows.iter().enumerate() {
        last_look.extend(writes.iter().map(|write| (*write, index)));
    }
    last_look.sort_unstable();
    let last_look_at = |write: OperationId| {
        let after = last_look.partition_point(|(it, _)| *it <= write);
        let (found, index) = last_look.get(after.checked_sub(1)?)?;
        (*found == write).then(|| looks[*index])
    };
    // These are the earlier-invoked writes that are concurrent with the current write.
    let mut at_once: Vec<OperationId> = Vec::new();
    let mut pairs: Vec<(OperationId, OperationId)> = Vec::new();
    for &write in writes {
        at_once.retain(|other| !history.surely_before(*other, write));
        pairs.extend(at_once.iter().map(|other| (*other, write)));
        at_once.push(write);
    }
    let mut told = SortedSet::new();
    for (one, other) in pairs {
        for (lost, kept) in [(one, other), (other, one)] {
            if seen.contains(&lost) || told.contains(&lost) {
                continue;
            }
            let both = acknowledged(history, lost).max(acknowledged(history, kept));
            let look = last_look_at(kept).filter(|look| look.began >= both);
            if let Some(look) = look {
                told.insert(lost);
                witnesses.push(discarded(question, lost, kept, &look));
            }
        }
    }
}

fn acknowledged(history: &History, write: OperationId) -> Place {
    let completed = history.completed(write);
    completed.expect("it was acknowledged")
}

fn discarded(
    question: &Question<'_>,
    lost: OperationId,
    kept: OperationId,
    look: &Observation<'_>,
) -> Witness {
    let history = question.history;
    let (update, winner) = (history.operation(lost), history.operation(kept));
    let mut operations = vec![lost, kept];
    operations.sort_unstable();
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    let at = match look.eye {
        ObservedBy::Read(read) => {
            story.push(tell(history, read));
            operations.push(read);
            let ended = history.operation(read).completed.as_ref();
            ended.expect("a look has ended").at
        }
        ObservedBy::End(holding) => {
            story.push(holding.line(question.at));
            question.at
        }
    };
    story.push(text!(
        "{} and {} were concurrent and both acknowledged, but the first was dropped before any client saw it: no-discarded-conflict is violated.",
        quote_update(update).capital(),
        quote_update(winner)
    ));
    let summary = text!(
        "{}'s acknowledged {} of {} was silently discarded in favour of {}'s concurrent update",
        user(update),
        noun(update),
        object(update),
        user(winner)
    );
    Witness::new(history, operations, at, summary, story)
}
