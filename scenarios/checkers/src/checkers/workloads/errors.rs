//! The errors of compare-and-set as observations: "the key is absent" and "it has another value".
//!
//! A search for a linearization could include them, but any write with an unknown outcome might
//! explain a mismatch, which makes it exponential. With unique values and no deletes, these rules
//! need no search. An error is false if, before its request began,
//!
//! - some operation had shown a value, and the error says that the key is absent; or
//! - some operation had shown the expected value, and nothing can have replaced it before the
//!   error. Either it is shown again afterwards, or every update that might follow it began too
//!   late or is known to precede it.
//!
//! Each error is checked by itself, so a contradiction that needs two of them is not found.

use seedbed_ordered::SortedMap;
use seedbed_sim::Instant;
use seedbed_text::{Text, text};

use super::{ABSENT_KEY, OTHER_VALUE, end, failure, first_of, witness};
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::{Function, Operation, Value};

/// A value, and the time by which it had been shown.
type Shown<'a> = (Instant, &'a Value);

#[derive(Default)]
struct Register<'a> {
    values: SortedMap<&'a Value, Sightings<'a>>,
    /// The first operation to end that shows any value.
    first: Option<&'a Operation>,
    /// For the start of each write: the two values written so far that were shown last, or never.
    latest: Vec<(Instant, [Option<Shown<'a>>; 2])>,
}

#[derive(Default)]
struct Sightings<'a> {
    writer_count: u32,
    /// The first operation to end that shows the value, and the last start of any such operation.
    first: Option<&'a Operation>,
    last_start: Instant,
    /// The start of the first compare-and-set that may have replaced it.
    swapped_from: Option<Instant>,
}

pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let mut registers: SortedMap<&str, Register<'_>> = SortedMap::new();
    let possible = || history.operations().filter(|it| !it.is_fail());
    for operation in possible() {
        if !registers.entry(&operation.key).or_default().add(operation) {
            return Ok(Ruling::undecided(
                "it needs reads, writes and compare-and-set with unique values",
            ));
        }
    }
    for operation in possible() {
        if let Function::Write(value) = &operation.function {
            registers
                .entry(&operation.key)
                .or_default()
                .add_write(operation.invoked_at, value);
        }
    }
    let wrong = history
        .operations()
        .filter_map(|it| Some((it, registers.get(&*it.key)?.refute(it)?)));
    Ok(first_of(wrong, |(refused, (proof, fact))| {
        let summary = text!(
            "a compare-and-set was refused although {} {fact}",
            refused.key
        );
        let conclusion = "Error 20 claims that the key is absent, and error 22 that it has another value. Both must be as current as a read.";
        witness(history, &[proof, refused], summary, conclusion)
    }))
}

impl<'a> Register<'a> {
    /// Adds an operation that did not fail, and returns whether the rules apply to it.
    fn add(&mut self, operation: &'a Operation) -> bool {
        let (found, written) = match &operation.function {
            Function::Read => (operation.returned(), None),
            Function::Write(new) => (None, Some(new)),
            Function::CompareAndSet { expected, new } => (expected.as_ref(), Some(new)),
            _ => return false,
        };
        for value in found
            .into_iter()
            .chain(written)
            .filter(|_| operation.is_ok())
        {
            let sightings = self.values.entry(value).or_default();
            sightings.last_start = operation.invoked_at;
            for first in [&mut sightings.first, &mut self.first] {
                *first = first
                    .filter(|it| end(it) <= end(operation))
                    .or(Some(operation));
            }
        }
        if let Some(old) = written.and(found) {
            self.values
                .entry(old)
                .or_default()
                .swapped_from
                .get_or_insert(operation.invoked_at);
        }
        written.is_none_or(|new| {
            let sightings = self.values.entry(new).or_default();
            sightings.writer_count += 1;
            sightings.writer_count == 1
        })
    }

    fn add_write(&mut self, start: Instant, value: &'a Value) {
        let [one, other] = self.latest.last().map_or([None; 2], |it| it.1);
        let new = Some((self.values[value].first.map_or(Instant::NEVER, end), value));
        self.latest
            .push((start, [one.max(new), one.min(new).max(other)]));
    }

    /// Returns an operation that contradicts an error, and the fact that it shows.
    fn refute(&self, refused: &Operation) -> Option<(&'a Operation, Text)> {
        let Function::CompareAndSet {
            expected: Some(expected),
            ..
        } = &refused.function
        else {
            return None;
        };
        let is_earlier = |it: &&Operation| end(it) < refused.invoked_at;
        match failure(refused)? {
            ABSENT_KEY => Some((self.first.filter(is_earlier)?, "existed".into())),
            OTHER_VALUE => {
                let (sightings, until) = (self.values.get(expected)?, end(refused));
                let begun = &self.latest[..self.latest.partition_point(|it| it.0 <= until)];
                let mut rivals = begun.last().into_iter().flat_map(|it| it.1).flatten();
                let may_be_replaced = sightings.swapped_from.is_some_and(|it| it <= until)
                    || rivals
                        .any(|(shown, value)| value != expected && shown >= sightings.last_start);
                let proof = sightings.first.filter(is_earlier)?;
                (sightings.last_start > until || !may_be_replaced)
                    .then(|| (proof, text!("held {expected}")))
            }
            _ => None,
        }
    }
}
