//! **No duplicated effect** requires that an operation that is requested once takes effect only
//! once.
//!
//! Clients retry unanswered requests, and messages can arrive twice. If an operation adds to the
//! existing value, a duplicate is visible in one of these ways:
//! - An element appears in a list more often than it was appended, or in a set more than once.
//! - An element was dequeued, or remains in the queue at the end, more often than it was enqueued.
//! - A counter exceeds the sum of all additions that may have happened by then, provided that they
//!   all have the same sign.
//!
//! Every observation counts, even at a lagging replica, which may show less than the true state but
//! never more. The check uses the history and, if they are available, the final contents.
//! Uncertainty is resolved in favour of the store, so an operation with an unknown outcome counts
//! once, while a failed operation does not count. Writes of whole values are idempotent and are not
//! checked. The check takes O(observations × elements) time.

use seedbed_ordered::{SortSlice, SortedMap, SortedSet};
use seedbed_text::words::counted;
use seedbed_text::{Text, text};

use crate::history::{Function, History, Operation, OperationId, Value};

use super::super::story::{object, omitted, quote, tell, user};
use super::super::{Question, Ruling, Unsupported, Witness};
use super::lost_update::{Sum, updates};
use super::nothing_to_judge;
use super::objects::{Kind, Observation, ObservedBy, elements, kinds, looks};

/// Checks for duplicated effects. See the [module](self) documentation.
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let kinds = kinds(history);
    let looks = looks(question);
    let updates = updates(history);
    let (mut judged, mut unjudged) = (false, None);
    let mut witnesses = Vec::new();
    for (index, kind) in kinds.iter().enumerate() {
        let key = Key {
            question,
            kind: *kind,
            updates: &updates[index],
            looks: &looks[index],
        };
        let ruled = match kind {
            Kind::List | Kind::Set => key.elements(&mut witnesses),
            Kind::Counter => key.counter(&mut witnesses),
            Kind::Queue => key.queue(&mut witnesses),
            Kind::Whole | Kind::Untouched | Kind::Mixed => continue,
        };
        match ruled {
            Ok(()) => judged = true,
            Err(reason) => unjudged = Some(reason),
        }
    }
    witnesses.order_by_key(|witness| witness.at);
    match (witnesses.is_empty(), unjudged) {
        (true, Some(reason)) => Ok(Ruling::undecided(reason)),
        (true, None) if !judged => {
            let reason = nothing_to_judge(history, &kinds, "whether an effect occurred twice");
            Ok(Ruling::undecided(reason))
        }
        _ => Ok(Ruling::from_witnesses(witnesses, 0)),
    }
}

struct Key<'a> {
    question: &'a Question<'a>,
    kind: Kind,
    updates: &'a [&'a Operation],
    looks: &'a [Observation<'a>],
}

impl Key<'_> {
    fn history(&self) -> &History {
        self.question.history
    }

    /// Returns the updates that may have added each element.
    fn brought(&self) -> SortedMap<&Value, Vec<OperationId>> {
        let mut brought: SortedMap<&Value, Vec<OperationId>> = SortedMap::new();
        for update in self.updates.iter().filter(|it| !it.is_fail()) {
            if let Function::Append(element)
            | Function::Insert(element)
            | Function::Enqueue(element) = &update.function
            {
                brought.entry(element).or_default().push(update.id);
            }
        }
        brought
    }

    fn elements(&self, witnesses: &mut Vec<Witness>) -> Result<(), Text> {
        let brought = self.brought();
        let known: SortedSet<&Value> = brought.keys().copied().collect();
        let mut told: SortedSet<Value> = SortedSet::new();
        for look in self.looks {
            for (element, times) in elements(look.value, &known)? {
                let by = brought.get(&element).map_or(&[][..], Vec::as_slice);
                let began = by
                    .iter()
                    .filter(|it| self.history().invoked(**it) < look.ended);
                let allowed = match self.kind {
                    // A set holds an element only once, even if it was inserted twice.
                    Kind::Set => 1,
                    _ => began.count() as u64,
                };
                // An element that no update added is a phantom, which the durability checker
                // reports.
                if by.is_empty() || times <= allowed || told.contains(&element) {
                    continue;
                }
                let reason = text!(
                    "{} appears {}, but {}: no-duplicated-effect is violated.",
                    quote(&element),
                    so_often(times),
                    match self.kind {
                        Kind::Set => "a set holds an element once".into(),
                        _ => text!("was appended {}", so_often(allowed)),
                    }
                );
                let summary = text!("{} appears {}", quote(&element), so_often(times));
                witnesses.push(self.told(by, look, &summary, reason));
                told.insert(element);
            }
        }
        Ok(())
    }

    fn counter(&self, witnesses: &mut Vec<Witness>) -> Result<(), Text> {
        let initial = &Sum::new(self.question, &[])?.possible;
        // Compare each observation with the additions that may have happened by then. Both are
        // ordered by position in the history.
        Sum::new(self.question, self.updates)?;
        let additions: Vec<(OperationId, i128)> = self
            .updates
            .iter()
            .filter(|it| !it.is_fail())
            .filter_map(|it| match it.function {
                Function::Add(amount) => Some((it.id, i128::from(amount))),
                _ => None,
            })
            .collect();
        let mut sums = vec![*initial];
        sums.extend(additions.iter().scan(*initial, |sum, (_, amount)| {
            *sum += amount;
            Some(*sum)
        }));
        for look in self.looks {
            let Some(value) = look.value else {
                continue;
            };
            let held = value
                .as_int()
                .ok_or_else(|| text!("{value} is not a number"))?;
            let began =
                additions.partition_point(|(it, _)| self.history().invoked(*it) < look.ended);
            let (possible, held) = (sums[began], i128::from(held));
            let is_too_much = if possible >= *initial {
                held > possible
            } else {
                held < possible
            };
            if !is_too_much {
                continue;
            }
            let told = began.saturating_sub(REPORTED_MAX);
            let by: Vec<OperationId> = additions[told..began].iter().map(|(it, _)| *it).collect();
            let by_then = match look.eye {
                ObservedBy::Read(_) => " before the read ended",
                ObservedBy::End(_) => "",
            };
            let reason = text!(
                "Clients requested {}{by_then}, for a total of {possible}, but the value is {held}, so some took effect more than \
                 once: no-duplicated-effect is violated.",
                counted(began, "addition")
            );
            let summary = text!("the value is {held}, but the additions total only {possible}");
            let mut witness = self.told(&by, look, &summary, reason);
            let last = witness.story.len() - 1;
            witness
                .story
                .splice(last..last, omitted(told, "earlier addition"));
            witnesses.push(witness);
        }
        Ok(())
    }

    fn queue(&self, witnesses: &mut Vec<Witness>) -> Result<(), Text> {
        let brought = self.brought();
        let known: SortedSet<&Value> = brought.keys().copied().collect();
        let mut taken: SortedMap<&Value, Vec<OperationId>> = SortedMap::new();
        let mut told: SortedSet<&Value> = SortedSet::new();
        for dequeue in self.updates {
            let Some(element) = dequeue.returned() else {
                continue;
            };
            let taken = taken.entry(element).or_default();
            taken.push(dequeue.id);
            let by = brought.get(element).map_or(&[][..], Vec::as_slice);
            if by.is_empty() || taken.len() <= by.len() || !told.insert(element) {
                continue;
            }
            let operations: Vec<OperationId> = by.iter().chain(taken.iter()).copied().collect();
            let mut story: Vec<Text> = operations
                .iter()
                .map(|&id| tell(self.history(), id))
                .collect();
            story.push(text!(
                "{} was enqueued {}, and dequeued {}: no-duplicated-effect is violated.",
                quote(element),
                so_often(by.len() as u64),
                so_often(taken.len() as u64)
            ));
            let summary = text!(
                "{} was handed out again, to {}",
                quote(element),
                user(dequeue)
            );
            let at = dequeue.completed.as_ref().expect("it was acknowledged").at;
            witnesses.push(Witness::new(self.history(), operations, at, summary, story));
        }
        for look in self.looks.iter().filter(super::lost_update::at_the_end) {
            for (element, times) in elements(look.value, &known)? {
                let by = brought.get(&element).map_or(&[][..], Vec::as_slice);
                let before = taken.get(&element).map_or(0, Vec::len) as u64;
                if by.is_empty() || before + times <= by.len() as u64 || told.contains(&element) {
                    continue;
                }
                let dequeues = taken.get(&element).into_iter().flatten();
                let operations: Vec<OperationId> = by.iter().chain(dequeues).copied().collect();
                let reason = text!(
                    "{} was enqueued {}, dequeued {}, and is still queued: no-duplicated-effect is violated.",
                    quote(&element),
                    so_often(by.len() as u64),
                    so_often(before)
                );
                let summary = text!("{} is queued again", quote(&element));
                witnesses.push(self.told(&operations, look, &summary, reason));
            }
        }
        Ok(())
    }

    fn told(
        &self,
        by: &[OperationId],
        look: &Observation<'_>,
        what: &Text,
        reason: Text,
    ) -> Witness {
        let (history, at) = (self.history(), self.question.at);
        let mut operations = by.to_vec();
        let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
        let (at, who) = match look.eye {
            ObservedBy::Read(read) => {
                story.push(tell(history, read));
                operations.push(read);
                let reader = history.operation(read);
                let at = reader.completed.as_ref().map_or(at, |it| it.at);
                (at, text!("{} read {}", user(reader), object(reader)))
            }
            ObservedBy::End(holding) => {
                story.push(holding.line(at));
                (
                    at,
                    text!("{} {}", holding.replicas_hold(), holding.key_name()),
                )
            }
        };
        story.push(reason);
        Witness::new(history, operations, at, text!("{who}: {what}"), story)
    }
}

/// The maximum number of additions listed in a witness.
const REPORTED_MAX: usize = 6;

fn so_often(times: u64) -> Text {
    match times {
        0 => "never".into(),
        1 => "once".into(),
        2 => "twice".into(),
        n => text!("{n} times"),
    }
}
