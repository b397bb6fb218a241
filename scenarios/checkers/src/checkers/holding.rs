//! The final value of a key, together with all replicas that hold it.
//!
//! Checkers of final contents examine each distinct value once. A write that is missing from three
//! replicas is a single violation, whose description names all three.

use seedbed_sim::Instant;
use seedbed_text::words::list;
use seedbed_text::{Text, text};

use super::story::{abbreviate, labelled, quote, shorten};
use super::{FinalState, fingerprint};
use crate::history::{History, Value};

/// The maximum number of replicas that are listed by name. Larger groups are given as a count.
const NAMED_MAX: usize = 3;

/// The replicas that hold a particular final value of a key.
#[derive(Clone, Copy, Debug)]
pub(super) struct Holding<'a> {
    history: &'a History,
    state: &'a FinalState,
    pub(super) key: &'a str,
    /// The value, or `None` if these replicas do not have the key.
    pub(super) value: Option<&'a Value>,
}

impl<'a> Holding<'a> {
    /// Returns the distinct values of a key, ordered by the first replica that holds each.
    pub(super) fn all(history: &'a History, state: &'a FinalState, key: &'a str) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for value in state.values_of(key) {
            if all.iter().all(|known| known.value != value) {
                all.push(Self {
                    history,
                    state,
                    key,
                    value,
                });
            }
        }
        all
    }

    /// Returns the value of a key on which all replicas are known to agree. This needs only one
    /// lookup.
    pub(super) fn agreed(
        history: &'a History,
        state: &'a FinalState,
        key: &'a str,
    ) -> Option<Self> {
        let value = state.values_of(key).next()?;
        Some(Self {
            history,
            state,
            key,
            value,
        })
    }

    /// Returns the number of replicas that hold the value.
    pub(super) fn count(&self) -> usize {
        self.names().len()
    }

    /// Describes the replicas as the subject of a sentence, such as `f1`, `f1 and f2`,
    /// `all 3 replicas` or `4 of 9 replicas`.
    pub(super) fn replicas(&self) -> Text {
        let (names, total) = (self.names(), self.state.replicas_of(self.key).count());
        match &names[..] {
            [only] => only.clone().into(),
            [_, _] if total == 2 => "both replicas".into(),
            _ if names.len() == total => text!("all {total} replicas"),
            _ if names.len() <= NAMED_MAX => list(&names).into(),
            _ => text!("{} of {total} replicas", names.len()),
        }
    }

    /// Returns `holds` or `hold`, to agree with [`Self::replicas`].
    pub(super) fn verb(&self) -> &'static str {
        if self.count() == 1 { "holds" } else { "hold" }
    }

    /// Returns the subject and verb, such as `f1 holds` or `f1 and f2 hold`.
    pub(super) fn replicas_hold(&self) -> Text {
        text!("{} {}", self.replicas(), self.verb())
    }

    /// Returns a line for a violation report, such as
    /// `60000.000 ms  f1 and f2 hold x = "a" in the end`.
    pub(super) fn line(&self, at: Instant) -> Text {
        let key = self.key_name();
        let count = self.count();
        let fact = match self.value {
            Some(value) => {
                // No operation need have this value, so only a fingerprint tells the witness of it.
                let quoted = match value {
                    Value::Text(text) => fingerprint::append(abbreviate(value), text),
                    _ => quote(value),
                };
                text!("{} {key} = {quoted}", self.replicas_hold())
            }
            None if count == 1 => text!("{} does not hold {key}", self.replicas()),
            None if count == self.state.replicas_of(self.key).count() => {
                text!("no replica holds {key}")
            }
            None => text!("{} do not hold {key}", self.replicas()),
        };
        text!("{}  {fact} in the end", Text::date(at))
    }

    /// Returns the key as it appears in a violation report.
    pub(super) fn key_name(&self) -> Text {
        match self.key {
            "" => "the object".into(),
            key => shorten(key).into(),
        }
    }

    fn names(&self) -> Vec<String> {
        self.state
            .replicas_of(self.key)
            .filter(|replica| replica.get(self.key) == self.value)
            .map(|replica| {
                labelled(
                    &replica.name,
                    self.history.labels().at(&replica.name, Instant::NEVER),
                )
            })
            .collect()
    }
}
