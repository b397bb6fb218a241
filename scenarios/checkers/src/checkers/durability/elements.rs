//! Durability of objects that accumulate updates: lists, sets, queues and counters.

use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_text::words::counted;
use seedbed_text::{Text, text};

use crate::checkers::conflicts::objects::{Kind, elements};
use crate::checkers::story::{noun, omitted, quote, quote_update, tell, user};
use crate::checkers::{InitialState, Question, Witness};
use crate::history::{Function, History, Operation, OperationId, Value};

use super::{Defect, FinalValue, acknowledged, phantom, sets};

/// The maximum number of updates that a witness lists.
const REPORTED_MAX: usize = 6;

/// Returns the violation in a replica's value for a key, if there is one. Returns an error if this
/// cannot be determined.
pub(super) fn judge(
    question: &Question<'_>,
    kind: Kind,
    updates: &[&Operation],
    held: &FinalValue<'_>,
) -> Result<Option<Defect>, Text> {
    if question.setting.initial_state == InitialState::Any {
        return Err("additions made before the history began are unknown".into());
    }
    if question.setting.initial.is_some() && kind != Kind::Counter {
        return Err("only counters and whole values may have an initial value".into());
    }
    if kind == Kind::Counter {
        return counter(question, updates, held);
    }
    let history = question.history;
    let brought = brought(updates);
    let known: SortedSet<&Value> = brought.keys().copied().collect();
    let there = elements(held.holding.value, &known)?;
    for element in there.keys() {
        let by = brought.get(element).map_or(&[][..], Vec::as_slice);
        if by.iter().all(|it| history.operation(*it).is_fail()) {
            return Ok(Some(phantom(history, element, by.first().copied(), held)));
        }
    }
    let lost = match kind {
        Kind::Set => sets::lost_update(history, updates, &there, held),
        Kind::Queue => lost_of_queue(updates, &there),
        _ => acknowledged(updates).find(|it| element(it).is_some_and(|e| !there.contains_key(e))),
    };
    Ok(lost.map(|lost| missing(history, lost, held)))
}

/// Maps each element to the updates that add it, regardless of their outcomes.
fn brought<'a>(updates: &[&'a Operation]) -> SortedMap<&'a Value, Vec<OperationId>> {
    let mut brought: SortedMap<&Value, Vec<OperationId>> = SortedMap::new();
    for update in updates {
        if let Some(element) = element(update) {
            brought.entry(element).or_default().push(update.id);
        }
    }
    brought
}

/// Returns the element that an update adds.
fn element(operation: &Operation) -> Option<&Value> {
    match &operation.function {
        Function::Append(it) | Function::Insert(it) | Function::Enqueue(it) => Some(it),
        _ => None,
    }
}

/// Finds an acknowledged enqueue whose element is neither present nor dequeued. Each dequeue with
/// an unknown outcome may account for one such element.
fn lost_of_queue<'a>(
    updates: &'a [&'a Operation],
    there: &SortedMap<Value, u64>,
) -> Option<&'a Operation> {
    let mut left = there.clone();
    for taken in acknowledged(updates).filter_map(|it| it.returned()) {
        *left.entry(taken.clone()).or_default() += 1;
    }
    let dequeues = updates.iter().filter(|it| it.function == Function::Dequeue);
    let mut unknown = dequeues.filter(|it| !it.is_ok() && !it.is_fail()).count();
    acknowledged(updates).find(|it| {
        let Some(element) = element(it) else {
            return false;
        };
        match left.get_mut(element).filter(|count| **count > 0) {
            Some(count) => {
                *count -= 1;
                false
            }
            None if unknown > 0 => {
                unknown -= 1;
                false
            }
            None => true,
        }
    })
}

fn missing(history: &History, lost: &Operation, held: &FinalValue<'_>) -> Defect {
    let is_removal = matches!(lost.function, Function::Remove(_));
    let mut story = vec![tell(history, lost.id)];
    story.push(held.holding.line(held.at));
    let why = match (is_removal, matches!(lost.function, Function::Enqueue(_))) {
        (true, _) => "was acknowledged, and nobody inserted the element again",
        (_, true) => "was acknowledged, and no client can have dequeued it",
        _ => "was acknowledged, and nothing can have undone it",
    };
    story.push(text!(
        "{} {why}: durability is violated.",
        quote_update(lost).capital()
    ));
    let element = lost.function.argument();
    let summary = text!(
        "{} lost {}'s acknowledged {} of {} {} {}",
        held.holding.replicas(),
        user(lost),
        noun(lost),
        element.as_ref().map_or_else(Text::new, quote),
        match lost.function {
            Function::Remove(_) => "from",
            Function::Insert(_) => "into",
            _ => "to",
        },
        held.holding.key_name()
    );
    Defect::Lost(Witness::new(
        history,
        vec![lost.id],
        held.at,
        summary,
        story,
    ))
}

/// Checks that a counter's sum can be explained by the acknowledged additions and some of the
/// additions with an unknown outcome.
fn counter(
    question: &Question<'_>,
    updates: &[&Operation],
    held: &FinalValue<'_>,
) -> Result<Option<Defect>, Text> {
    let history = question.history;
    let number = |value: Option<&Value>| match value {
        None => Ok(0),
        Some(value) => {
            let number = value.as_int().map(i128::from);
            number.ok_or_else(|| text!("{value} is not a number"))
        }
    };
    let initial = number(question.setting.initial.as_ref())?;
    let sum = number(held.holding.value)?;
    let (mut low, mut high) = (initial, initial);
    for update in updates.iter().filter(|it| !it.is_fail()) {
        let Function::Add(amount) = update.function else {
            continue;
        };
        let amount = i128::from(amount);
        let (down, up) = if update.is_ok() {
            (amount, amount)
        } else {
            (amount.min(0), amount.max(0))
        };
        low += down;
        high += up;
    }
    if (low..=high).contains(&sum) {
        return Ok(None);
    }
    let all: Vec<OperationId> = acknowledged(updates).map(|it| it.id).collect();
    let untold = all.len().saturating_sub(REPORTED_MAX);
    let mut story: Vec<Text> = all[untold..].iter().map(|&id| tell(history, id)).collect();
    story.extend(omitted(untold, "earlier addition"));
    story.push(held.holding.line(held.at));
    let unknown = updates.iter().filter(|it| !it.is_ok() && !it.is_fail());
    let unknown = match unknown.count() {
        0 => Text::new(),
        count => text!(" and {count} of unknown outcome"),
    };
    let expected = if low == high {
        text!("{low}")
    } else {
        text!("between {low} and {high}")
    };
    story.push(text!(
        "After {}{unknown}, the value should be {expected}, but it is {sum}: durability is violated.",
        counted(all.len(), "acknowledged addition")
    ));
    let summary = text!(
        "{} {} = {sum}, but it should be {expected}",
        held.holding.replicas_hold(),
        held.holding.key_name()
    );
    let witness = Witness::new(history, all[untold..].to_vec(), held.at, summary, story);
    Ok(Some(if sum < low {
        Defect::Lost(witness)
    } else {
        Defect::Phantom(witness)
    }))
}
