//! Keys that stand in values: `[key, value]`.
//!
//! Jepsen's `independent` puts the key of an operation into its value, and histories of Jepsen that were turned into JSON have
//! them so too. A list of two may as well be a value. What tells them apart is how operations begin:
//!
//! | an operation begins with | it says |
//! |---|---|
//! | a `key` of its own, or a value that is no list of two | that values are values |
//! | `[key, null]` where it carries nothing: a read, a dequeue | that values hold keys |
//! | `[key, expected, new]`, a cas | the same |
//! | `[1, 2]`, a write | nothing |
//!
//! The first that says something decides, and from there on all have to agree. Until then pieces of the file are held.

use std::borrow::Cow;

use seedbed_checkers::history::Value;
use seedbed_text::diagnostic::Origin;

use super::event::{Event, Kind, Name, Part, Wrong};
use super::functions;

/// What the beginning of an operation says of values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sign {
    /// They are tuples of a key and a value.
    Tuples,
    /// They are values.
    Values,
    /// It may be either.
    Nothing,
}

/// What is known of the values of a file.
#[derive(Debug)]
pub(super) struct Tuples {
    /// How a tuple is written.
    form: &'static str,
    /// Whether there are tuples, and the line that said so.
    known: Option<(bool, usize)>,
    held: Vec<(String, Origin)>,
    /// Which of them is the first that begins with a list of two.
    ambiguous: Option<usize>,
}

impl Tuples {
    pub(super) fn new(form: &'static str) -> Self {
        Self {
            form,
            known: None,
            held: Vec::new(),
            ambiguous: None,
        }
    }

    /// Whether values hold keys.
    pub(super) fn are_there(&self) -> bool {
        self.known.is_some_and(|(are_there, _)| are_there)
    }

    /// Whether nothing has been said so far.
    pub(super) fn is_unknown(&self) -> bool {
        self.known.is_none()
    }

    /// Whether pieces of the file wait for a sign.
    pub(super) fn are_held(&self) -> bool {
        !self.held.is_empty()
    }

    /// Keeps a piece of the file until something is said.
    pub(super) fn hold(&mut self, piece: &str, origin: Origin) {
        self.held.push((piece.to_owned(), origin));
    }

    /// Keeps an event that says nothing. Returns whether it does: an end with nothing before it is no matter of values, unless
    /// its beginning stands further down, as in files that are sorted by time.
    pub(super) fn hold_event(&mut self, event: &Event<'_>, piece: &str, origin: Origin) -> bool {
        if event.kind == Kind::Invoke {
            self.ambiguous.get_or_insert(self.held.len());
        } else if self.held.is_empty() && event.time.is_none() {
            return false;
        }
        self.hold(piece, origin);
        true
    }

    /// Something is said; returns what was held.
    pub(super) fn settle(&mut self, are_there: bool, line: usize) -> Vec<(String, Origin)> {
        self.known = Some((are_there, line));
        self.ambiguous = None;
        std::mem::take(&mut self.held)
    }

    /// The first piece that was held and may be read in two ways.
    pub(super) fn ambiguous(&self) -> Option<&(String, Origin)> {
        self.ambiguous.map(|first| &self.held[first])
    }

    /// Takes the key out of an event's value, where values hold keys.
    pub(super) fn take_apart(&self, event: &mut Event<'_>) -> Result<(), Wrong> {
        let Some((are_there, since)) = self.known else {
            return Ok(());
        };
        if are_there {
            return self.split(event, since);
        }
        let function = event.function.as_deref().unwrap_or_default();
        let is_read = event.kind == Kind::Invoke && functions::carries_nothing(function);
        // What a read returned may be filled in where it begins; then a key of its own is another one.
        let names_key = match event.value.as_ref().and_then(Value::as_list) {
            Some([first, Value::Null]) => name_of(first)
                .is_some_and(|first| event.key.as_ref().is_none_or(|key| *key == first)),
            _ => false,
        };
        if is_read && names_key {
            let message = format!(
                "this value is a tuple of a key and a value, but the value on line {since} had no key"
            );
            return Err(Wrong::new(Part::Value, message)
                .expected("the key in one place: in `key`, or in all values")
                .help(format!("a value with its key is written {}", self.form)));
        }
        Ok(())
    }

    fn split(&self, event: &mut Event<'_>, since: usize) -> Result<(), Wrong> {
        if event.key.is_some() {
            let message =
                format!("the event has a `key`, but on line {since} the key is inside the value");
            return Err(Wrong::new(Part::Key, message).expected("the key in one place"));
        }
        let value = event.value.take();
        if matches!(event.kind, Kind::Fail | Kind::Info) {
            return Ok(());
        }
        let asks = event.function.as_deref().is_none_or(functions::asks);
        let says_little = event.kind == Kind::Ok && (!asks || value.is_none());
        let parts = value.as_ref().and_then(Value::as_list);
        let is_cas = event.function.as_deref() == Some("cas");
        let (key, value) = match parts {
            Some([key, value]) => (key, value.clone()),
            Some([key, expected, new]) if is_cas => {
                (key, Value::List([expected.clone(), new.clone()].into()))
            }
            _ if says_little => return Ok(()),
            _ => {
                let message =
                    format!("the value has no key, but the value on line {since} has one");
                return Err(
                    Wrong::new(Part::Value, message).expected(format!("a tuple {}", self.form))
                );
            }
        };
        let Some(key) = name_of(key) else {
            if says_little {
                return Ok(());
            }
            let message = format!("the key in this tuple is {key}");
            return Err(Wrong::new(Part::Value, message).expected("a string or a whole number"));
        };
        event.key = Some(key);
        // Ends of updates repeat what was carried, or something else.
        event.value = Some(value).filter(|value| !says_little && *value != Value::Null);
        Ok(())
    }
}

fn name_of(value: &Value) -> Option<Name<'static>> {
    match value {
        Value::Int(number) => Some(Name::Number(*number)),
        Value::Text(text) => Some(Name::Text(Cow::Owned(text.to_string()))),
        _ => None,
    }
}

/// What an event says. `list` is its value, where that is a list.
pub(super) fn sign(event: &Event<'_>, list: Option<&[Value]>) -> Sign {
    if event.key.is_some() {
        return Sign::Values;
    }
    if event.kind != Kind::Invoke {
        return Sign::Nothing;
    }
    let function = event.function.as_deref().unwrap_or_default();
    let Some([key, rest @ ..]) = list else {
        return Sign::Values;
    };
    if name_of(key).is_none() {
        return Sign::Values;
    }
    match (function, rest) {
        ("cas", [_, _]) => Sign::Tuples,
        ("cas", [Value::List(pair)]) if pair.len() == 2 => Sign::Nothing,
        ("cas", _) => Sign::Values,
        (_, [Value::Null]) if functions::carries_nothing(function) => Sign::Tuples,
        (_, [value]) if functions::is_transaction(value) => Sign::Tuples,
        (_, [value]) if *value != Value::Null => Sign::Nothing,
        _ => Sign::Values,
    }
}
