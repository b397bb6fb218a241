//! The identity of a check, and the verdict that a scenario expects of it.

use std::fmt;

use serde::{Serialize, Serializer};

use super::Terms;

/// A check together with its parameters. A run has at most one verdict for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CheckId {
    /// The checker's name in the [catalogue](super::all), or the name of a protocol's invariant.
    pub name: &'static str,
    /// The parameters with which the check was requested.
    pub terms: Terms,
}

impl CheckId {
    /// Returns the check without parameters.
    pub fn plain(name: &'static str) -> Self {
        let terms = Terms::default();
        Self { name, terms }
    }

    /// Returns the name, unless the check has parameters.
    pub fn plain_name(self) -> Option<&'static str> {
        self.terms.are_plain().then_some(self.name)
    }

    /// Returns the labels of `checks`.
    pub fn labels(checks: impl IntoIterator<Item = Self>) -> Vec<String> {
        checks.into_iter().map(|check| check.to_string()).collect()
    }

    /// Returns the expectation that the check has this verdict.
    pub fn expecting(self, verdict: ExpectedVerdict) -> Expectation {
        Expectation {
            check: self.name,
            terms: self.terms,
            verdict,
        }
    }
}

/// Formats the check's *label*, as in `bounded-staleness (versions 2, time 50 ms)`.
impl fmt::Display for CheckId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.plain_name() {
            Some(name) => f.write_str(name),
            None => write!(f, "{} ({})", self.name, self.terms),
        }
    }
}

impl Serialize for CheckId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Compares with a whole label, so a name matches only the check without parameters.
impl PartialEq<&str> for CheckId {
    fn eq(&self, label: &&str) -> bool {
        match self.plain_name() {
            Some(name) => name == *label,
            None => label.starts_with(self.name) && self.to_string().as_str() == *label,
        }
    }
}

/// The expected result of one check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expectation {
    /// The name of the check.
    pub check: &'static str,
    /// The parameters of the check.
    pub terms: Terms,
    /// The expected verdict.
    pub verdict: ExpectedVerdict,
}

impl Expectation {
    /// Returns the check that the expectation is about.
    pub fn id(&self) -> CheckId {
        let (name, terms) = (self.check, self.terms);
        CheckId { name, terms }
    }
}

impl fmt::Display for Expectation {
    /// Formats the expectation, such as `read-your-writes-in-real-time is violated` or
    /// `bounded-staleness (versions 2) holds`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = match self.verdict {
            ExpectedVerdict::Holds => "holds",
            ExpectedVerdict::Violated => "is violated",
        };
        write!(f, "{} {verb}", self.id())
    }
}

/// The verdict that a check is expected to return.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ExpectedVerdict {
    /// `holds`: the guarantee is expected to hold.
    Holds,
    /// `violated`: the guarantee is expected to be violated.
    Violated,
}
