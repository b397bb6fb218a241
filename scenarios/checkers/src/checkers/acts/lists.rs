//! The analysis of reads of appended texts and lists, which determines the appends that each read
//! observed and their order.
//!
//! Such a read reveals more than a read of a register, because it shows all visible appends and
//! their order. The elements of a key must be unique. If they are concatenated in a text, the
//! boundaries between them must be unambiguous.

use seedbed_ordered::SortedMap;
use seedbed_text::{Text, text};

use crate::checkers::story::{abbreviate, object, shorten};
use crate::history::{Function, History, KeyId, OperationId, Value};

/// The appends that a read observed.
pub(super) enum Found {
    /// The read observed these appends, in this order.
    Elements(Vec<OperationId>),
    /// The read observed an element that was never appended, or the same element twice.
    Nobody,
    /// The appends cannot be determined, for the given reason.
    Unclear(Text),
}

/// The appends that may have taken effect, by key and element.
#[derive(Default)]
pub(super) struct Appends<'a> {
    by_key: SortedMap<KeyId, SortedMap<&'a Value, OperationId>>,
    /// A description of the first append that cannot be distinguished from another append or from a
    /// write.
    unclear: Option<Text>,
}

impl<'a> Appends<'a> {
    pub(super) fn of(history: &'a History) -> Self {
        let mut appends = Self::default();
        for operation in history.operations().filter(|o| !o.is_fail()) {
            let Function::Append(element) = &operation.function else {
                continue;
            };
            let key = history.key_id(operation.id);
            let of_key = appends.by_key.entry(key).or_default();
            if of_key.insert(element, operation.id).is_some() {
                let reason = text!(
                    "{} is appended to {} twice, so a read does not identify its append",
                    abbreviate(element),
                    object(operation)
                );
                appends.unclear.get_or_insert(reason);
            }
        }
        if !appends.by_key.is_empty() {
            appends.refuse_other_updates(history);
        }
        appends
    }

    fn refuse_other_updates(&mut self, history: &History) {
        let other = history.operations().find(|operation| {
            let is_other = operation.is_update()
                && !operation.is_fail()
                && !matches!(operation.function, Function::Append(_));
            is_other && self.by_key.contains_key(&history.key_id(operation.id))
        });
        if let Some(operation) = other {
            let reason = text!(
                "{} is both appended to and changed by a {}",
                object(operation),
                operation.function.name()
            );
            self.unclear.get_or_insert(reason);
        }
    }

    /// Returns the reason why reads are ambiguous, if they are.
    pub(super) fn unclear(&self) -> Option<&str> {
        self.unclear.as_deref()
    }

    /// Returns the appends that a read of `key` observed, or `None` if the key is never appended
    /// to.
    pub(super) fn find(&self, key: KeyId, value: Option<&Value>) -> Option<Found> {
        let elements = self.by_key.get(&key)?;
        Some(match value {
            None => Found::Elements(Vec::new()),
            Some(Value::List(list)) => in_list(elements, list),
            Some(Value::Text(text)) => in_text(elements, text),
            Some(_) => Found::Nobody,
        })
    }
}

fn in_list(elements: &SortedMap<&Value, OperationId>, list: &[Value]) -> Found {
    let found: Option<Vec<OperationId>> = list
        .iter()
        .map(|element| elements.get(element).copied())
        .collect();
    found.map_or(Found::Nobody, once)
}

fn in_text(elements: &SortedMap<&Value, OperationId>, text: &str) -> Found {
    let texts: Vec<(&str, OperationId)> = elements
        .iter()
        .filter_map(|(element, id)| Some((element.as_text()?, *id)))
        .collect();
    let mut found = Vec::new();
    let mut rest = text;
    while !rest.is_empty() {
        // Any element that is a prefix of the remaining text sorts at or before that text.
        let end = texts.partition_point(|(element, _)| *element <= rest);
        let first = rest.chars().next().map_or(0, char::len_utf8);
        let begin = texts.partition_point(|(element, _)| *element < &rest[..first]);
        let mut fits = texts[begin..end]
            .iter()
            .filter(|(element, _)| !element.is_empty() && rest.starts_with(element));
        match (fits.next(), fits.next()) {
            (None, _) => return Found::Nobody,
            (Some((element, id)), None) => {
                found.push(*id);
                rest = &rest[element.len()..];
            }
            (Some(_), Some(_)) => {
                let reason = text!("it is unclear which appends {:?} is made of", shorten(text));
                return Found::Unclear(reason);
            }
        }
    }
    once(found)
}

/// Checks that no append was observed twice, since each was made only once.
fn once(found: Vec<OperationId>) -> Found {
    let mut sorted = found.clone();
    sorted.sort_unstable();
    let is_twice = sorted.windows(2).any(|pair| pair[0] == pair[1]);
    if is_twice {
        Found::Nobody
    } else {
        Found::Elements(found)
    }
}
