//! **append-kv**: a text or a list that grows at its end. Append adds to the end, write replaces
//! the whole value, and read returns it. This models the key-value service of MIT's course 6.824,
//! whose histories Porcupine checks, and the lists in Kingsbury and Alvaro, *Elle: Inferring
//! Isolation Anomalies from Experimental Observations*, VLDB 2021.
//!
//! A history uses either texts or lists. It uses lists if any read, written or initial value is a
//! list, or if an appended value is not a text. An absent key is equivalent to an empty text or
//! list.
//!
//! # States are prefixes
//!
//! A key's intermediate value is a prefix of some later read's result. A state is therefore just a
//! length within an existing text, and an append is a comparison that copies nothing. New texts are
//! allocated only for orders that no read has observed. Reads also tell the search what must come
//! next. Unless a write can intervene, the search never tries an append that does not lead towards
//! a later read's result. This makes a history with fifty concurrent clients easy to check. A
//! search that detected the mismatch only on reaching the read would try their appends in every
//! order.

use std::sync::Arc;

use crate::history::{Function, History, Operation, Value};

use super::table::mix;
use super::{Call, Interned, Machine, ModelEntry, Object, unknown_function, wrong_shape};
use crate::checkers::{InitialState, Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::AppendKv,
    name: "append-kv",
    promise: "A key holds the last value written, followed by later appends in order.",
    functions: &["read", "write", "append"],
    machine,
};

fn machine(setting: &Setting, history: &History) -> Result<Box<dyn Machine>, String> {
    let is_list = |value: Option<&Value>| matches!(value, Some(Value::List(_)));
    let shows_list = |operation: &Operation| match &operation.function {
        Function::Append(piece) => piece.as_text().is_none(),
        _ => is_list(operation.returned()) || is_list(operation.written()),
    };
    let is_known = setting.initial_state == InitialState::Given;
    let initial = setting.initial.as_ref().filter(|_| is_known);
    let kind = if is_list(initial) || history.operations().any(shows_list) {
        Kind::List
    } else {
        Kind::Text
    };
    let initial = match initial {
        None => kind.empty(),
        Some(value) => kind.whole(value).ok_or_else(|| {
            wrong_shape("the initial value", "is a string or a list", Some(value))
        })?,
    };
    let mut guides: Vec<Whole> = history
        .operations()
        .filter_map(|operation| kind.whole(operation.returned()?))
        .collect();
    guides.sort_unstable();
    guides.dedup();
    Ok(Interned::boxed(AppendKv {
        kind,
        initial: Prefix {
            is_end: !is_known,
            ..Prefix::all_of(initial)
        },
        guides,
    }))
}

#[derive(Debug)]
struct AppendKv {
    kind: Kind,
    initial: Prefix,
    /// The results of all reads, sorted.
    guides: Vec<Whole>,
}

#[derive(Clone, Copy, Debug)]
enum Kind {
    Text,
    List,
}

impl Kind {
    fn empty(self) -> Whole {
        match self {
            Self::Text => Whole::Text("".into()),
            Self::List => Whole::List([].into()),
        }
    }

    /// Converts a value to a whole state, or returns `None` if it has the wrong shape.
    fn whole(self, value: &Value) -> Option<Whole> {
        match (self, value) {
            (Self::Text, Value::Text(text)) => Some(Whole::Text(text.clone())),
            (Self::List, Value::List(list)) => Some(Whole::List(list.clone())),
            _ => None,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::Text => "a string, as elsewhere in this history",
            Self::List => "a list, as elsewhere in this history",
        }
    }
}

/// A complete text or list. It is either a read's result or the product of a sequence of appends
/// that no read has observed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Whole {
    Text(Arc<str>),
    List(Arc<[Value]>),
}

impl Whole {
    fn len(&self) -> usize {
        match self {
            Self::Text(text) => text.len(),
            Self::List(list) => list.len(),
        }
    }

    fn same_start(&self, other: &Self, len: usize) -> bool {
        if self.len() < len || other.len() < len {
            return false;
        }
        match (self, other) {
            (Self::Text(one), Self::Text(other)) => {
                Arc::ptr_eq(one, other) || one.as_bytes()[..len] == other.as_bytes()[..len]
            }
            (Self::List(one), Self::List(other)) => {
                Arc::ptr_eq(one, other) || one[..len] == other[..len]
            }
            _ => false,
        }
    }

    fn ends_with(&self, end: &Prefix) -> bool {
        let Some(from) = self.len().checked_sub(end.len) else {
            return false;
        };
        match (self, &end.whole) {
            (Self::Text(one), Self::Text(other)) => {
                one.as_bytes()[from..] == other.as_bytes()[..end.len]
            }
            (Self::List(one), Self::List(other)) => one[from..] == other[..end.len],
            _ => false,
        }
    }

    /// Returns whether `piece` occurs at position `at`.
    fn continues_with(&self, at: usize, piece: &Value) -> bool {
        match (self, piece) {
            (Self::Text(text), Value::Text(piece)) => text
                .as_bytes()
                .get(at..)
                .is_some_and(|rest| rest.starts_with(piece.as_bytes())),
            (Self::List(list), piece) => list.get(at) == Some(piece),
            _ => false,
        }
    }
}

/// A prefix of a text or list.
#[derive(Clone, Debug)]
struct Prefix {
    whole: Whole,
    len: usize,
    /// A polynomial hash of the contents, which an append can update without rescanning them.
    digest: u64,
    /// Whether unknown contents may precede this value, because the initial value is unknown.
    is_end: bool,
}

impl PartialEq for Prefix {
    fn eq(&self, other: &Self) -> bool {
        (self.len, self.digest, self.is_end) == (other.len, other.digest, other.is_end)
            && self.whole.same_start(&other.whole, self.len)
    }
}

impl Eq for Prefix {}

const BASE: u64 = 0x9E37_79B9_7F4A_7C15;

fn extend(digest: u64, part: u64) -> u64 {
    digest.wrapping_mul(BASE).wrapping_add(part)
}

fn extend_by_text(digest: u64, text: &str) -> u64 {
    text.bytes()
        .fold(digest, |d, byte| extend(d, u64::from(byte) + 1))
}

fn extend_by_element(digest: u64, element: &Value) -> u64 {
    extend(digest, mix(element.fixed_hash(0), 9))
}

impl Prefix {
    fn all_of(whole: Whole) -> Self {
        let digest = match &whole {
            Whole::Text(text) => extend_by_text(0, text),
            Whole::List(list) => list.iter().fold(0, extend_by_element),
        };
        Self {
            len: whole.len(),
            digest,
            whole,
            is_end: false,
        }
    }

    /// Returns the state after a read has returned `read`, or `None` if that result is impossible.
    fn read(&self, read: Whole) -> Option<Self> {
        if self.is_end {
            return read.ends_with(self).then(|| Self::all_of(read));
        }
        let same = read.len() == self.len && read.same_start(&self.whole, self.len);
        same.then(|| self.clone())
    }
}

impl AppendKv {
    fn append(&self, state: &Prefix, piece: &Value) -> Prefix {
        let (digest, grown) = match (self.kind, piece) {
            (Kind::Text, Value::Text(piece)) => (extend_by_text(state.digest, piece), piece.len()),
            _ => (extend_by_element(state.digest, piece), 1),
        };
        let whole = if state.whole.continues_with(state.len, piece) {
            state.whole.clone()
        } else {
            self.guided(copy(state, piece))
        };
        Prefix {
            whole,
            len: state.len + grown,
            digest,
            is_end: state.is_end,
        }
    }

    /// Returns the longest read result that starts with `start`, or `start` itself if there is
    /// none.
    fn guided(&self, start: Whole) -> Whole {
        let len = start.len();
        let from = self.guides.partition_point(|guide| *guide < start);
        let count = self.guides[from..].partition_point(|guide| guide.same_start(&start, len));
        match count {
            0 => start,
            _ => self.guides[from + count - 1].clone(),
        }
    }
}

fn copy(state: &Prefix, piece: &Value) -> Whole {
    match &state.whole {
        Whole::Text(text) => {
            let mut text = text[..state.len].to_owned();
            text.push_str(piece.as_text().unwrap_or_default());
            Whole::Text(text.into())
        }
        Whole::List(list) => {
            let mut list = list[..state.len].to_vec();
            list.push(piece.clone());
            Whole::List(list.into())
        }
    }
}

impl Object for AppendKv {
    type State = Prefix;

    fn initial(&self) -> Prefix {
        self.initial.clone()
    }

    fn understands(&self, call: &Call) -> Result<(), String> {
        let (what, value) = match (&call.function, call.returned()) {
            (Function::Append(piece), _) => {
                let understood = matches!(self.kind, Kind::List) || piece.as_text().is_some();
                return understood
                    .then_some(())
                    .ok_or_else(|| wrong_shape("an append", "has a string", Some(piece)));
            }
            (Function::Read, Some(Some(value))) => ("a read returns", value),
            (Function::Write(value), _) => ("a write sets", value),
            (Function::Read, _) => return Ok(()),
            (other, _) => return Err(unknown_function(&ENTRY, other)),
        };
        match self.kind.whole(value) {
            Some(_) => Ok(()),
            None => Err(wrong_shape(what, self.kind.name(), Some(value))),
        }
    }

    fn apply(&self, state: &Prefix, call: &Call) -> Option<Prefix> {
        match (&call.function, call.returned()) {
            (Function::Append(piece), _) => Some(self.append(state, piece)),
            (Function::Write(value), _) => Some(Prefix::all_of(self.kind.whole(value)?)),
            (_, Some(Some(value))) => state.read(self.kind.whole(value)?),
            (_, Some(None)) => state.read(self.kind.empty()),
            (_, None) => Some(state.clone()),
        }
    }

    fn answer(&self, state: &Prefix, _: &Function) -> Option<Value> {
        Some(match &state.whole {
            Whole::Text(text) => Value::from(&text[..state.len]),
            Whole::List(list) => Value::List(list[..state.len].into()),
        })
    }

    fn digest(&self, state: &Prefix) -> u64 {
        state.digest
    }

    /// Counts a state's text as unshared, unless it is the result of a read.
    fn size_bytes(&self, state: &Prefix) -> u64 {
        let shared = self.guides.binary_search(&state.whole).is_ok();
        let own = if shared { 0 } else { state.whole.len() as u64 };
        size_of::<Prefix>() as u64 + own
    }

    fn grows(&self, call: &Call) -> bool {
        matches!(call.function, Function::Append(_))
    }

    fn goal(&self, call: &Call) -> Option<u64> {
        match (&call.function, call.returned()?) {
            (Function::Read, Some(value)) => Some(self.kind.whole(value)?.len() as u64),
            (Function::Read, None) => Some(0),
            _ => None,
        }
    }

    fn reaches(&self, state: &Prefix, goal: &Call) -> bool {
        if state.is_end {
            return true;
        }
        match goal.returned() {
            Some(Some(value)) => self
                .kind
                .whole(value)
                .is_some_and(|whole| whole.same_start(&state.whole, state.len)),
            _ => state.len == 0,
        }
    }

    fn keeps_to(&self, state: &Prefix, call: &Call, goal: &Call) -> bool {
        if state.is_end {
            return true;
        }
        let Function::Append(piece) = &call.function else {
            return true;
        };
        match goal.returned() {
            Some(Some(value)) => self
                .kind
                .whole(value)
                .is_some_and(|whole| whole.continues_with(state.len, piece)),
            _ => piece.as_text() == Some(""),
        }
    }
}
