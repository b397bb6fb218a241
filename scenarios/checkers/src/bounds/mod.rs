//! Bounds, which are a scenario's numeric expectations.
//!
//! A checker reports whether a guarantee held, but many questions are quantitative. Examples are
//! how many bytes an engine writes per byte of input, how long the slowest write takes, and how far
//! a follower falls behind. The [`CATALOG`] lists such measures by name, and an `[[expect]]` in a
//! scenario puts a bound on one of them:
//!
//! ```text
//!   measure = "write-amplification", node = "leader", at_least = 3.0                       for one replica
//!   measure = "written-bytes", node = "btree", at_least = 2.0, times_that_of = "lsm"       relative to another replica
//!   measure = "latency-p99", operation = "write", load = "fill", at_most = "5ms"           for client operations
//!   measure = "longest-outage", at_most = "200ms"                                          for the whole run
//!   measure = "longest-outage", operation = "write", at_most = "1s"                        for writes only
//!   measure = "availability", site = "eu", at_least = 0.9995                               for one group of clients
//! ```
//!
//! | subject | data used |
//! |---|---|
//! | the run | the history and the final contents, as for [`measures`](crate::measures) |
//! | the run, for a [`ProtocolMeasure`] | the [`Samples`] that the protocol's notes report |
//! | operations | the latencies of acknowledged operations, measured from their intended start times |
//! | a replica | its storage engine, disk and lag, as seen by an outside observer |
//!
//! A session [gathers](ReplicaSeen) the facts about replicas at the end of the run. A host that
//! cannot inspect its replicas has no such facts, so those bounds are not checked. Unlike checkers,
//! bounds do look inside replicas, because they concern costs rather than guarantees.
//!
//! All values are integers that represent counts, bytes, thousandths or nanoseconds. They are
//! therefore the same on every platform, and it is always clear whether a bound is met. Only bounds
//! use the millionths in which ratios are computed.

mod catalog;
mod dataflow;
mod direction;
mod samples;
mod seen;
#[cfg(test)]
mod tests;

use std::fmt;

use seedbed_sim::Span;
use seedbed_text::words::grouped;

use crate::measures::{Access, Selection};

pub use catalog::{CATALOG, Measured, all, find};
pub use dataflow::DATAFLOW_MEASURES;
pub use direction::Direction;
pub use samples::*;
pub use seen::{
    Apart, DiskSeen, Lag, LogSeen, LsmSeen, NeverBegun, ReplicaSeen, RunSeen, StartSeen,
    StorageSeen, Traffic, TreeSeen,
};

/// An entry in the catalogue of measures.
#[derive(Clone, Copy, Debug)]
pub struct MeasureEntry {
    /// The measure's name.
    pub name: &'static str,
    /// A one-line description of the measure.
    pub about: &'static str,
    /// The measure's unit.
    pub unit: Unit,
    /// The kind of subject that the measure applies to, and the function that computes it.
    pub of: Measured,
    /// The ways in which the measure can be restricted to some of the clients' operations.
    pub filters: Filters,
}

impl MeasureEntry {
    /// Returns whether this is a measure of outages.
    pub fn measures_outages(&self) -> bool {
        ["longest-outage", "outages", "unavailable-time"].contains(&self.name)
    }

    const fn with(self, filters: Filters) -> Self {
        Self { filters, ..self }
    }
}

/// The fields of [`Subject::Operations`] that a measure takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Filters {
    /// The measure is not about the clients' operations.
    None,
    /// A load and a site.
    Group,
    /// A load, a site and a kind of operation.
    GroupAndOperation,
}

/// The unit of a measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A plain count.
    Count,
    /// A size in bytes.
    Bytes,
    /// A ratio in thousandths.
    Ratio,
    /// A duration in nanoseconds.
    Time,
}

impl Unit {
    /// Converts a value as it is computed, or a limit, to this unit. That rounds a ratio down from
    /// millionths to thousandths.
    pub const fn round(self, exact: u64) -> u64 {
        exact / self.grain()
    }

    const fn grain(self) -> u64 {
        match self {
            Self::Ratio => 1_000,
            Self::Count | Self::Bytes | Self::Time => 1,
        }
    }

    /// Formats a value as it is computed, or a limit.
    fn exact_text(self, number: u64) -> String {
        match self {
            Self::Ratio => exact_decimal(number),
            unit => Amount { number, unit }.to_string(),
        }
    }
}

/// A number and its unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Amount {
    /// The numeric value.
    pub number: u64,
    /// The unit of the value.
    pub unit: Unit,
}

impl fmt::Display for Amount {
    /// Formats the amount as `1,234`, `1,234 bytes`, `3.02` or `1.5 ms`, depending on its unit.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.unit {
            Unit::Count => f.pad(&grouped(self.number)),
            Unit::Bytes => f.pad(&format!("{} bytes", grouped(self.number))),
            Unit::Ratio => f.pad(&decimal(self.number)),
            Unit::Time => f.pad(&Span::from_nanos(self.number).to_string()),
        }
    }
}

/// Formats thousandths as a decimal number with at least one digit after the point, such as `3.0`
/// or `0.052`.
pub fn decimal(thousandths: u64) -> String {
    exact_decimal(thousandths.saturating_mul(1_000))
}

/// Like [`decimal`], but for millionths.
pub fn exact_decimal(millionths: u64) -> String {
    let fraction = format!("{:06}", millionths % 1_000_000);
    let fraction = match fraction.trim_end_matches('0') {
        "" => "0",
        some => some,
    };
    format!("{}.{fraction}", millionths / 1_000_000)
}

/// The subject to which a measure applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The whole run.
    Run,
    /// The replica with this name.
    Replica(String),
    /// A set of client operations.
    Operations {
        /// The kind of operation (`read`, `write` or `delete`), or `None` for all kinds.
        function: Option<&'static str>,
        /// The workload to which the operations must belong, if any.
        load: Option<String>,
        /// The site that their clients must be in, if any.
        site: Option<String>,
    },
}

impl Subject {
    /// Returns the selected operations. A `function` other than `read` and `write` is ignored.
    pub fn selection(&self) -> Selection<'_> {
        match self {
            Self::Run | Self::Replica(_) => Selection::default(),
            Self::Operations {
                function,
                load,
                site,
            } => Selection {
                access: function.and_then(Access::from_noun),
                load: load.as_deref(),
                site: site.as_deref(),
            },
        }
    }
}

impl fmt::Display for Subject {
    /// Formats the subject as a suffix to a measure's name, such as ` of leader` or
    /// ` of writes of fill`. The suffix is empty for the whole run.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Run => Ok(()),
            Self::Replica(name) => write!(f, " of {name}"),
            Self::Operations {
                function,
                load,
                site,
            } => {
                write!(f, " of {}s", function.unwrap_or("operation"))?;
                load.iter().try_for_each(|load| write!(f, " of {load}"))?;
                site.iter().try_for_each(|site| write!(f, " from {site}"))
            }
        }
    }
}

/// A measure and the limits within which it should stay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bound {
    /// The measure's name in the [`CATALOG`].
    pub measure: &'static str,
    /// The subject to measure.
    pub subject: Subject,
    /// The replica to compare with, if any. The limits are then ratios to that replica's value.
    pub times_that_of: Option<String>,
    /// The inclusive lower limit, in the measure's unit. A ratio is in millionths.
    pub at_least: Option<u64>,
    /// The inclusive upper limit.
    pub at_most: Option<u64>,
}

impl Bound {
    /// Returns the measure's entry in the catalogue.
    ///
    /// # Panics
    /// Panics if the measure is not in the catalogue.
    pub fn entry(&self) -> &'static MeasureEntry {
        find(self.measure).expect("a bound is of a measure of the catalog")
    }

    /// Describes the limits, as in `at most 5 ms`.
    pub fn limits(&self) -> String {
        let amount = |number: u64| self.unit().exact_text(number);
        let limits = match (self.at_least, self.at_most) {
            (Some(least), Some(most)) if least == most => amount(least),
            (Some(least), Some(most)) => format!("from {} to {}", amount(least), amount(most)),
            (Some(least), None) => format!("at least {}", amount(least)),
            (None, most) => format!("at most {}", amount(most.unwrap_or(u64::MAX))),
        };
        match &self.times_that_of {
            Some(other) => format!("{limits} times that of {other}"),
            None => limits,
        }
    }

    /// Returns the unit of the limits.
    pub fn unit(&self) -> Unit {
        match self.times_that_of {
            Some(_) => Unit::Ratio,
            None => self.entry().unit,
        }
    }

    /// Returns whether a limit has more decimals than reports show.
    pub fn is_fine(&self) -> bool {
        let mut limits = [self.at_least, self.at_most].into_iter().flatten();
        limits.any(|limit| !limit.is_multiple_of(self.unit().grain()))
    }

    /// Returns a missed bound with one limit moved, so that it admits a value of [`take`].
    #[must_use]
    pub fn widened(&self, rounded: u64) -> Self {
        let (mut bound, grain) = (self.clone(), self.unit().grain());
        let least = rounded.saturating_mul(grain);
        if self.at_least.is_some_and(|limit| least < limit) {
            bound.at_least = Some(least);
        } else if grain > 1 && (self.is_fine() || self.entry().filters != Filters::None) {
            bound.at_most = Some(least.saturating_add(grain));
        } else {
            bound.at_most = Some(least);
        }
        bound
    }

    /// Checks a value as it is computed. Returns whether the bound is met, and the value to show.
    fn check(&self, exact: u64) -> (bool, u64) {
        let is_within = |number: u64| {
            self.at_least.is_none_or(|least| number >= least)
                && self.at_most.is_none_or(|most| number <= most)
        };
        // Limits with three decimals apply to the ratio that reports show, but rounding must not
        // hide a request that failed or was stale.
        let rounded = exact - exact % self.unit().grain();
        let hides_harm =
            self.entry().filters != Filters::None && is_within(rounded) && !is_within(exact);
        let value = if self.is_fine() || hides_harm {
            exact
        } else {
            rounded
        };
        (is_within(value), value)
    }
}

impl fmt::Display for Bound {
    /// Formats the bound as a statement, such as `write-amplification of leader is at least 3.0` or
    /// `latency-p99 of writes is at most 5 ms`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{} is {}", self.measure, self.subject, self.limits())
    }
}

/// The result of checking a bound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BoundFact {
    /// Whether the bound was met, or `None` if nothing could be measured.
    pub met: Option<bool>,
    /// The measured value, or the reason why there is none.
    pub found: String,
}

/// Computes a bound's measure and checks it against the limits.
pub fn judge(bound: &Bound, run: &RunSeen<'_>, samples: &Samples) -> BoundFact {
    if let Some(reason) = samples.why_unbounded(bound.measure) {
        return BoundFact {
            met: Some(bound.at_most.is_none()),
            found: format!("unbounded, because {reason}"),
        };
    }
    let (entry, unit) = (bound.entry(), bound.entry().unit);
    let one = match take_exact(entry, &bound.subject, run, samples) {
        Ok(number) => number,
        Err(why) => return unmeasured(why),
    };
    let Some(other) = &bound.times_that_of else {
        let (is_met, value) = bound.check(one);
        return BoundFact {
            met: Some(is_met),
            found: unit.exact_text(value),
        };
    };
    let two = match take(
        entry,
        &Subject::Replica(other.clone()),
        run,
        &Samples::default(),
    ) {
        Ok(number) => number,
        Err(why) => return unmeasured(why),
    };
    let one = unit.round(one);
    let Some(times) = catalog::millionths(one, two) else {
        return unmeasured(format!("{other} has none"));
    };
    let (is_met, times) = bound.check(times);
    let [one, two] = [one, two].map(|number| Amount { number, unit });
    BoundFact {
        met: Some(is_met),
        found: format!("{} times: {one} and {two}", exact_decimal(times)),
    }
}

fn unmeasured(found: String) -> BoundFact {
    BoundFact { met: None, found }
}

/// Computes a measure for a finished run.
///
/// # Errors
/// Returns a clause that explains why there is nothing to measure.
///
/// # Panics
/// Panics if the measure does not apply to this kind of subject.
pub fn take(
    entry: &MeasureEntry,
    subject: &Subject,
    run: &RunSeen<'_>,
    samples: &Samples,
) -> Result<u64, String> {
    take_exact(entry, subject, run, samples).map(|exact| entry.unit.round(exact))
}

/// Like [`take`], but gives a ratio in millionths.
fn take_exact(
    entry: &MeasureEntry,
    subject: &Subject,
    run: &RunSeen<'_>,
    samples: &Samples,
) -> Result<u64, String> {
    if entry.filters == Filters::None
        && let Some(value) = samples.value(entry.name, run.history)
    {
        return Ok(value);
    }
    let selection = subject.selection();
    let run = &RunSeen { selection, ..*run };
    match (entry.of, subject) {
        (Measured::Run(_), Subject::Operations { .. }) if run.selected().next().is_none() => {
            Err(format!("the run had no {}{selection}", selection.noun()))
        }
        (Measured::Run(take), _) => {
            take(run).ok_or_else(|| "it can't be measured in this run".to_owned())
        }
        (Measured::Operations(take), Subject::Operations { function, .. }) => {
            let latencies = run.latencies(*function);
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
