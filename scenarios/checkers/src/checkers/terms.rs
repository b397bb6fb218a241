//! The parameters (*terms*) of a check, which set a guarantee's tolerances and limit the effort
//! spent on checking it.
//!
//! Most guarantees simply hold or are violated. Some include a bound, such as reads that are at
//! most *2 versions* behind or outages of at most *100 ms*. The bound is not part of the
//! guarantee's name, so one scenario can check the same guarantee with different bounds. For
//! example, a guarantee may hold with a bound of 150 ms and be violated with 50 ms.

use std::fmt;

use seedbed_sim::{Instant, Span};

use super::Model;

/// The parameters with which a guarantee is checked. If every field is `None`, the defaults apply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Terms {
    /// The maximum number of versions by which a read may be behind.
    pub versions: Option<u64>,
    /// The maximum time by which a read may be out of date.
    pub time: Option<Span>,
    /// The maximum duration of an outage.
    pub outage: Option<Span>,
    /// The time allowed for recovery after the last fault is lifted. Once it has passed, operations
    /// must no longer fail.
    pub recovery: Option<Span>,
    /// The maximum number of operations that may be refused or end with an unknown outcome.
    pub failures: Option<u64>,
    /// The maximum number of siblings that a key may have.
    pub siblings: Option<u64>,
    /// The replicas that must hold an acknowledged update at the end of the run.
    pub level: Option<Level>,
    /// The kind of object that the keys refer to. It defaults to the model in the `Setting`.
    pub model: Option<Model>,
    /// The maximum number of states that a search may examine.
    pub budget: Option<u64>,
}

/// A field of [`Terms`], identified by the name used in scenario files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Term {
    /// The `versions` term, which is a count.
    Versions,
    /// The `time` term, which is a duration.
    Time,
    /// The `outage` term, which is a duration.
    Outage,
    /// The `recovery` term, which is a duration.
    Recovery,
    /// The `failures` term, which is a count.
    Failures,
    /// The `siblings` term, which is a count.
    Siblings,
    /// The `level` term, which is the name of a level.
    Level,
    /// The `model` term, which is the name of a model.
    Model,
    /// The `budget` term, which is a number of states.
    Budget,
}

impl Term {
    /// All terms.
    pub const ALL: &'static [Self] = &[
        Self::Versions,
        Self::Time,
        Self::Outage,
        Self::Recovery,
        Self::Failures,
        Self::Siblings,
        Self::Level,
        Self::Model,
        Self::Budget,
    ];

    /// Returns the term's name in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Versions => "versions",
            Self::Time => "time",
            Self::Outage => "outage",
            Self::Recovery => "recovery",
            Self::Failures => "failures",
            Self::Siblings => "siblings",
            Self::Level => "level",
            Self::Model => "model",
            Self::Budget => "budget",
        }
    }
}

/// The replicas that must hold an acknowledged update at the end of a run for the update to count
/// as durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Level {
    /// The level `any` requires at least one replica, so that querying all replicas finds the
    /// update.
    Any,
    /// The level `majority` requires more than half of the replicas.
    Majority,
    /// The level `all` requires every replica, which replication guarantees once the system has
    /// settled.
    #[default]
    All,
}

impl Level {
    /// All levels with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("any", Self::Any),
        ("majority", Self::Majority),
        ("all", Self::All),
    ];

    /// Returns the name used in scenario files.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Any => "any",
            Self::Majority => "majority",
            Self::All => "all",
        }
    }

    /// Returns how many of `count` replicas must hold the update.
    pub const fn needed(self, count: usize) -> usize {
        match self {
            Self::Any => 1,
            Self::Majority => count / 2 + 1,
            Self::All => count,
        }
    }
}

/// A fault and the recorded period during which it was active. Like all inputs to a checker, it is
/// observable from outside the system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Disturbance {
    /// A description of the fault, such as `crash f2`.
    pub what: String,
    /// The time at which the fault began.
    pub from: Instant,
    /// The time at which the fault was lifted, or `None` if it lasted until the end.
    pub to: Option<Instant>,
}

impl Terms {
    /// Returns whether all parameters are unset.
    pub fn are_plain(&self) -> bool {
        *self == Self::default()
    }
}

/// Formats the parameters that are set, as in `versions 2, time 50 ms`.
impl fmt::Display for Terms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = |it: Option<u64>| it.map(|it| it.to_string());
        let time = |it: Option<Span>| it.map(|it| it.to_string());
        let mut is_first = true;
        for term in Term::ALL {
            let said = match term {
                Term::Versions => count(self.versions),
                Term::Time => time(self.time),
                Term::Outage => time(self.outage),
                Term::Recovery => time(self.recovery),
                Term::Failures => count(self.failures),
                Term::Siblings => count(self.siblings),
                Term::Level => self.level.map(|it| it.name().to_owned()),
                Term::Model => self.model.map(|it| it.name().to_owned()),
                Term::Budget => count(self.budget),
            };
            if let Some(said) = said {
                let comma = if is_first { "" } else { ", " };
                write!(f, "{comma}{} {said}", term.name())?;
                is_first = false;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::CheckId;

    #[test]
    fn terms_are_part_of_a_checks_label() {
        assert_eq!(CheckId::plain("durability").to_string(), "durability");
        let terms = Terms {
            versions: Some(2),
            time: Some(Span::from_millis(50)),
            ..Terms::default()
        };
        let name = "bounded-staleness";
        let (check, label) = (
            CheckId { name, terms },
            "bounded-staleness (versions 2, time 50 ms)",
        );
        assert_eq!(check.to_string(), label);
        assert!(check == label && check != name);
    }

    #[test]
    fn a_level_says_how_many_replicas_must_have_an_update() {
        let needed = |level: Level| [1, 2, 3, 5].map(|count| level.needed(count));
        assert_eq!(needed(Level::Any), [1, 1, 1, 1]);
        assert_eq!(needed(Level::Majority), [1, 2, 2, 3]);
        assert_eq!(needed(Level::All), [1, 2, 3, 5]);
    }
}
