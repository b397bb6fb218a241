//! **Durability throughout**: an acknowledged update is visible to every later read, not only at
//! the end.
//!
//! If a read misses an acknowledged update that is present at the end, the update was not lost, but
//! the read was *stale*. Plain durability allows this. This checker is for systems that promise
//! that an acknowledged update can always be read. Jepsen's `set-full` checker also reports such
//! cases as stale.
//!
//! For whole values, a read is a violation if its result had definitely been replaced before the
//! read began. This is what [staleness](crate::measures::staleness) measures, with a tolerance of
//! zero versions and zero time. For lists and sets, a read is a violation if it misses an append or
//! insertion that was acknowledged before it began and cannot have been undone. A value whose write
//! was rejected is a phantom in a read, just as in the final contents. Queues are not checked
//! because they are not read, and neither are counters because they do not reveal individual
//! updates.
//!
//! The check uses only the history. It takes O(n log n) time for whole values, and O(reads ×
//! updates of the key) for lists and sets.

use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_text::{Text, text};

use crate::checkers::conflicts::lost_update::updates;
use crate::checkers::conflicts::objects::{Kind, Observation, elements, kinds, looks};
use crate::checkers::story::{
    between, left_behind, object, quote, quote_option, quote_update, tell, user,
};
use crate::checkers::{Order, Question, Ruling, Unsupported, Witness};
use crate::history::{Function, Operation, Source, Value};
use crate::measures::{Behind, each_read};

/// Checks that every read reflects all earlier acknowledged updates. See the [module](self).
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let (history, setting) = (question.history, question.setting);
    if setting.order == Order::Session {
        let reason = "the history has no real time, so nobody knows what should have been there";
        return Ok(Ruling::undecided(reason));
    }
    if let Some(repeated) = history.first_repeated_write() {
        return Ok(Ruling::undecided(super::super::repeated(history, repeated)));
    }
    let kinds = kinds(history);
    let (mut judged, mut unjudged) = (false, None);
    let mut witnesses = phantoms(question);
    let only_whole = kinds
        .iter()
        .all(|kind| matches!(kind, Kind::Whole | Kind::Untouched));
    if only_whole {
        let measured = each_read(history, setting, |behind| {
            judged = true;
            witnesses.extend(stale(question, &behind));
        });
        measured.expect("reads of whole values name their writes");
    }
    let (looks, updates) = (looks(question), updates(history));
    for (index, kind) in kinds.iter().enumerate() {
        match kind {
            Kind::List | Kind::Set => {
                let found = of_elements(question, *kind, &updates[index], &looks[index]);
                match found {
                    Ok(found) => {
                        judged |= looks[index].iter().any(|it| it.read().is_some());
                        witnesses.extend(found);
                    }
                    Err(reason) => unjudged = Some(reason),
                }
            }
            Kind::Mixed => unjudged = Some("keys mix objects of several kinds".into()),
            Kind::Whole | Kind::Untouched if !only_whole => {
                unjudged = Some("some keys hold whole values, and others do not".into());
            }
            _ => {}
        }
    }
    witnesses.order_by_key(|witness| witness.at);
    match (witnesses.is_empty(), unjudged) {
        (true, Some(reason)) => Ok(Ruling::undecided(reason)),
        (true, None) if !judged => Ok(Ruling::undecided("no read shows which write it saw")),
        _ => Ok(Ruling::from_witnesses(witnesses, 0)),
    }
}

/// Finds reads that returned a whole value whose write was rejected.
fn phantoms(question: &Question<'_>) -> Vec<Witness> {
    let history = question.history;
    let reads = history
        .operations()
        .filter_map(|it| match history.source(it.id) {
            Some(Source::Write(write)) if history.operation(write).is_fail() => Some((it, write)),
            _ => None,
        });
    let told = reads.map(|(read, write)| {
        let value = left_behind(history.operation(write));
        let mut operations = vec![write, read.id];
        operations.sort_unstable();
        let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
        story.push(text!(
            "The write of {value} was refused, but it took effect: durability-throughout is violated."
        ));
        let summary = text!("{} read {value}, whose write was refused", user(read));
        let at = read.completed.as_ref().expect("the read has ended").at;
        Witness::new(history, operations, at, summary, story)
    });
    told.collect()
}

fn stale(question: &Question<'_>, behind: &Behind) -> Option<Witness> {
    let history = question.history;
    let missed = history.operation(behind.passed_by?);
    Some(absent(question, missed, history.operation(behind.read)))
}

fn absent(question: &Question<'_>, missed: &Operation, read: &Operation) -> Witness {
    let history = question.history;
    let operations = vec![missed.id, read.id];
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    let there = missed.completed.as_ref().filter(|_| missed.is_ok());
    let since = match there {
        Some(done) if done.at <= read.invoked_at => {
            text!("acknowledged {} before", between(done.at, read.invoked_at))
        }
        _ => "seen by others before".into(),
    };
    story.push(text!(
        "{} was {since} the read began, but the read shows neither it nor anything newer: durability-throughout is violated.",
        quote_update(missed).capital()
    ));
    let summary = text!(
        "{} read {} and got {}, missing {}",
        user(read),
        object(read),
        quote_option(read.returned()),
        quote_update(missed)
    );
    let at = read.completed.as_ref().expect("the read has ended").at;
    Witness::new(history, operations, at, summary, story)
}

/// Finds reads of a list or a set that lack a required element.
fn of_elements(
    question: &Question<'_>,
    kind: Kind,
    updates: &[&Operation],
    looks: &[Observation<'_>],
) -> Result<Vec<Witness>, Text> {
    let history = question.history;
    let added = |it: &Operation| match &it.function {
        Function::Append(element) | Function::Insert(element) => Some(element.clone()),
        _ => None,
    };
    let all: Vec<Value> = updates.iter().filter_map(|it| added(it)).collect();
    let known: SortedSet<&Value> = all.iter().collect();
    let mut found = Vec::new();
    for look in looks {
        let Some(read) = look.read() else {
            continue;
        };
        let there = elements(look.value, &known)?;
        if let Some(strange) = there.keys().find(|it| !known.contains(it)) {
            return Err(text!("{} was never added", quote(strange)));
        }
        // Any removal that began before the read ended may have removed the element again.
        let may_be_gone = |update: &Operation, element: &Value| {
            kind == Kind::Set
                && updates.iter().any(|it| {
                    it.function == Function::Remove(element.clone())
                        && !it.is_fail()
                        && history.invoked(it.id) < look.ended
                        && !history.surely_before(it.id, update.id)
                })
        };
        let missed = updates.iter().find(|it| {
            let is_due = history.effective_by(it.id).is_some_and(|e| e < look.began);
            let element = added(it).filter(|_| is_due);
            element.is_some_and(|e| !there.contains_key(&e) && !may_be_gone(it, &e))
        });
        found.extend(missed.map(|it| absent(question, it, history.operation(read))));
    }
    Ok(found)
}
