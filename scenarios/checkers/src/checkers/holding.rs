//! The final value of a key, together with all replicas that hold it.
//!
//! Checkers of final contents look at each distinct value once. A write that is missing from three replicas is one violation, and its
//! story names all three.

use seedbed_sim::Instant;

use super::FinalState;
use super::story::{clock, quote, shorten};
use crate::history::Value;

/// More replicas than this are counted instead of named.
const NAMED_MAX: usize = 3;

/// The replicas that hold one value of a key in the end.
#[derive(Clone, Copy, Debug)]
pub(super) struct Holding<'a> {
    state: &'a FinalState,
    pub(super) key: &'a str,
    /// `None` if they do not have the key.
    pub(super) value: Option<&'a Value>,
}

impl<'a> Holding<'a> {
    /// The distinct values of a key, in the order of the first replica that holds each.
    pub(super) fn all(state: &'a FinalState, key: &'a str) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for value in state.replicas_of(key).map(|replica| replica.get(key)) {
            if all.iter().all(|known| known.value != value) {
                all.push(Self { state, key, value });
            }
        }
        all
    }

    /// The value of a key, if all replicas are known to agree. This takes one look-up.
    pub(super) fn agreed(state: &'a FinalState, key: &'a str) -> Option<Self> {
        let value = state.replicas_of(key).next()?.get(key);
        Some(Self { state, key, value })
    }

    /// How many replicas hold the value.
    pub(super) fn count(&self) -> usize {
        self.names().len()
    }

    /// The replicas as a subject: `f1`, `f1 and f2`, `all 3 replicas`, `4 of 9 replicas`.
    pub(super) fn replicas(&self) -> String {
        let (names, total) = (self.names(), self.state.replicas_of(self.key).count());
        match &names[..] {
            [only] => only.clone(),
            [_, _] if total == 2 => "both replicas".to_owned(),
            _ if names.len() == total => format!("all {total} replicas"),
            [first @ .., last] if names.len() <= NAMED_MAX => {
                format!("{} and {last}", first.join(", "))
            }
            _ => format!("{} of {total} replicas", names.len()),
        }
    }

    /// `holds` or `hold`, to agree with [`Self::replicas`].
    pub(super) fn verb(&self) -> &'static str {
        if self.count() == 1 { "holds" } else { "hold" }
    }

    /// `f1 holds`, `f1 and f2 hold`.
    pub(super) fn replicas_hold(&self) -> String {
        format!("{} {}", self.replicas(), self.verb())
    }

    /// A line of a story: `60000.000 ms  f1 and f2 hold x = "a" in the end`.
    pub(super) fn line(&self, at: Instant) -> String {
        let key = self.key_name();
        let count = self.count();
        let fact = match self.value {
            Some(value) => format!("{} {key} = {}", self.replicas_hold(), quote(value)),
            None if count == 1 => format!("{} does not hold {key}", self.replicas()),
            None if count == self.state.replicas_of(self.key).count() => {
                format!("no replica holds {key}")
            }
            None => format!("{} do not hold {key}", self.replicas()),
        };
        format!("{}  {fact} in the end", clock(at))
    }

    /// The key as a story shows it.
    pub(super) fn key_name(&self) -> String {
        match self.key {
            "" => "the object".to_owned(),
            key => shorten(key),
        }
    }

    fn names(&self) -> Vec<String> {
        self.state
            .replicas_of(self.key)
            .filter(|replica| replica.get(self.key) == self.value)
            .map(|replica| shorten(&replica.name))
            .collect()
    }
}
