//! Bounds: what a scenario expects in numbers.
//!
//! A checker says whether a guarantee held. Much of what there is to learn is a question of how much: how many bytes an
//! engine writes for each byte that it is given, how long the slowest write takes, how far a follower falls behind. The
//! [`CATALOG`] has such measures by name, and an `[[expect]]` of a scenario bounds one of them:
//!
//! ```text
//!   measure = "write-amplification", node = "leader", at_least = 3.0       a number of one replica
//!   measure = "written-bytes", node = "btree", at_least = 2.0, times_that_of = "lsm"       … beside another's
//!   measure = "latency-p99", operation = "write", load = "fill", at_most = "5ms"           of what clients waited for
//!   measure = "longest-outage", at_most = "200ms"                                          of the whole run
//!   measure = "longest-outage", operation = "write", at_most = "1s"                        … of writes alone
//! ```
//!
//! | of | what is looked at |
//! |---|---|
//! | the run | the history and the final contents, as [`measures`](crate::measures) do |
//! | operations | the latencies of those that were acknowledged, from when they were meant to begin |
//! | a replica | what an onlooker sees of it: its storage engine, its disk, its lag |
//!
//! The last are facts that a session [gathers](ReplicaSeen) when the run is over; a host that can't look into its replicas has
//! none, and then nothing is judged. Unlike checkers, then, bounds do look into replicas: they are about what something costs,
//! never about what was promised.
//!
//! All numbers are whole: counts, bytes, thousandths, nanoseconds. So they are the same on every platform, and a bound is met or not.

mod catalog;
mod seen;
#[cfg(test)]
mod tests;

use std::fmt;

use seedbed_sim::Span;

use crate::measures::{Access, availability_of, grouped};

pub use catalog::{CATALOG, Measured, find};
pub use seen::{
    Apart, DiskSeen, LagSeen, LogSeen, LsmSeen, ReplicaSeen, RunSeen, StartSeen, StorageSeen,
    Traffic, TreeSeen,
};

/// A measure by name.
#[derive(Clone, Copy, Debug)]
pub struct MeasureEntry {
    /// Its name.
    pub name: &'static str,
    /// One line on it.
    pub about: &'static str,
    /// What it is counted in.
    pub unit: Unit,
    /// What it is of, and how it is taken.
    pub of: Measured,
}

impl MeasureEntry {
    /// Whether it measures outages. Such a measure is of the run, or of [`Subject::Operations`] with `read` or `write`.
    pub fn measures_outages(&self) -> bool {
        catalog::of_availability(self.name).is_some()
    }
}

/// What a measure is counted in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Ones.
    Count,
    /// Bytes.
    Bytes,
    /// Thousandths.
    Ratio,
    /// Nanoseconds.
    Time,
}

/// A number and its unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Amount {
    /// The number.
    pub number: u64,
    /// Of what.
    pub unit: Unit,
}

impl fmt::Display for Amount {
    /// `1,234`, `1,234 bytes`, `3.02`, `1.5 ms`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.unit {
            Unit::Count => f.pad(&grouped(self.number)),
            Unit::Bytes => f.pad(&format!("{} bytes", grouped(self.number))),
            Unit::Ratio => f.pad(&decimal(self.number)),
            Unit::Time => f.pad(&Span::from_nanos(self.number).to_string()),
        }
    }
}

/// Thousandths as a decimal number with at least one digit behind the point: `3.0`, `0.052`.
pub fn decimal(thousandths: u64) -> String {
    let fraction = format!("{:03}", thousandths % 1000);
    let fraction = match fraction.trim_end_matches('0') {
        "" => "0",
        some => some,
    };
    format!("{}.{fraction}", thousandths / 1000)
}

/// What a measure is taken of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The whole run.
    Run,
    /// The replica of this name.
    Replica(String),
    /// Operations.
    Operations {
        /// `read`, `write` or `delete`; `None`: all of them.
        function: Option<&'static str>,
        /// Those of this load alone.
        load: Option<String>,
    },
}

impl fmt::Display for Subject {
    /// As it stands behind a measure: ` of leader`, ` of writes of fill`; nothing for the run.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Run => Ok(()),
            Self::Replica(name) => write!(f, " of {name}"),
            Self::Operations { function, load } => {
                write!(f, " of {}s", function.unwrap_or("operation"))?;
                load.iter().try_for_each(|load| write!(f, " of {load}"))
            }
        }
    }
}

/// A measure and the bounds that it should keep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bound {
    /// The measure, by its name in the [`CATALOG`].
    pub measure: &'static str,
    /// Of what.
    pub subject: Subject,
    /// The replica that it is compared with: bounds are then thousandths of what is measured there.
    pub times_that_of: Option<String>,
    /// What it should not be below, in the measure's unit.
    pub at_least: Option<u64>,
    /// What it should not exceed.
    pub at_most: Option<u64>,
}

impl Bound {
    /// The measure.
    ///
    /// # Panics
    /// When it is not in the catalog.
    pub fn entry(&self) -> &'static MeasureEntry {
        find(self.measure).expect("a bound is of a measure of the catalog")
    }

    /// The unit of its bounds.
    pub fn unit(&self) -> Unit {
        match self.times_that_of {
            Some(_) => Unit::Ratio,
            None => self.entry().unit,
        }
    }
}

impl fmt::Display for Bound {
    /// `write-amplification of leader is at least 3.0`, `latency-p99 of writes is at most 5 ms`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.measure, self.subject)?;
        let unit = self.unit();
        let amount = |number: u64| Amount { number, unit };
        match (self.at_least, self.at_most) {
            (Some(least), Some(most)) if least == most => write!(f, " is {}", amount(least))?,
            (Some(least), Some(most)) => {
                write!(f, " is from {} to {}", amount(least), amount(most))?;
            }
            (Some(least), None) => write!(f, " is at least {}", amount(least))?,
            (None, most) => write!(f, " is at most {}", amount(most.unwrap_or(u64::MAX)))?,
        }
        match &self.times_that_of {
            Some(other) => write!(f, " times that of {other}"),
            None => Ok(()),
        }
    }
}

/// How a bound came out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BoundFact {
    /// Whether it is kept; `None` where nothing could be measured.
    pub met: Option<bool>,
    /// What was measured, or why nothing was.
    pub found: String,
}

/// Measures, and holds it against the bound.
pub fn judge(bound: &Bound, run: &RunSeen<'_>) -> BoundFact {
    let one = match take(bound.entry(), &bound.subject, run) {
        Ok(number) => number,
        Err(why) => return unmeasured(why),
    };
    let unit = bound.entry().unit;
    let number_told = Amount { number: one, unit };
    let Some(other) = &bound.times_that_of else {
        return BoundFact {
            met: Some(is_within(bound, one)),
            found: number_told.to_string(),
        };
    };
    match take(bound.entry(), &Subject::Replica(other.clone()), run) {
        Err(why) => unmeasured(why),
        Ok(0) => unmeasured(format!("{other} has none")),
        Ok(two) => {
            let times = u128::from(one) * 1000 / u128::from(two);
            let times = u64::try_from(times).unwrap_or(u64::MAX);
            let of = Amount { number: two, unit };
            BoundFact {
                met: Some(is_within(bound, times)),
                found: format!("{} times: {number_told} and {of}", decimal(times)),
            }
        }
    }
}

fn unmeasured(found: String) -> BoundFact {
    BoundFact { met: None, found }
}

fn is_within(bound: &Bound, number: u64) -> bool {
    bound.at_least.is_none_or(|least| number >= least)
        && bound.at_most.is_none_or(|most| number <= most)
}

/// Takes a measure of a run that is over.
///
/// # Errors
/// Why there is nothing to measure, as half a sentence.
///
/// # Panics
/// When the measure is not one of such a subject.
pub fn take(entry: &MeasureEntry, subject: &Subject, run: &RunSeen<'_>) -> Result<u64, String> {
    if let Some(take) = catalog::of_availability(entry.name)
        && let Subject::Operations { function, .. } = subject
        && let Some(access) = function.and_then(Access::from_noun)
    {
        let was_tried = run.history.operations().any(|it| access.includes(it));
        return was_tried
            .then(|| take(availability_of(run.history, access)))
            .ok_or_else(|| format!("the run had no {}", access.noun()));
    }
    match (entry.of, subject) {
        (Measured::Run(take), _) => {
            take(run).ok_or_else(|| "it can't be measured in this run".to_owned())
        }
        (Measured::Operations(take), Subject::Operations { function, load }) => {
            let latencies = run.latencies(*function, load.as_deref());
            take(&latencies).ok_or_else(|| "no such operation was acknowledged".to_owned())
        }
        (Measured::Replica(take), Subject::Replica(name)) => {
            let Some(replicas) = run.replicas else {
                return Err("replicas can't be inspected here".to_owned());
            };
            let replica = replicas.iter().find(|it| it.name == *name);
            let number = replica.and_then(take);
            number.ok_or_else(|| format!("{name} has no such measure"))
        }
        (_, subject) => unreachable!("{} is not of {subject:?}", entry.name),
    }
}
