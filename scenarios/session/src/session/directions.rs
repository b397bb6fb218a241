//! The names, the values and the directions of measures, as a reader sees them.

use seedbed_sim::Span;

use crate::bounds::{Bound, MeasureEntry, Subject, Unit, decimal};
use crate::measures::grouped;
use crate::view::{bytes, ticks};

/// The measures of which more is better.
#[rustfmt::skip]
const BENEFITS: &[&str] = &[
    "availability", "bloom-useful", "commits-per-second", "fill", "goodput", "operations",
    "cache-hit-rate", "slo-attainment", "words-kept", "words-together",
];

/// The measures that count what a design does, and say nothing by themselves about how well.
#[rustfmt::skip]
const ACTIVITIES: &[&str] = &[
    "checkpoints", "copies-taken", "deduplicated", "effects", "failover-writes-parked", "flushes",
    "forwards", "handled-requests", "hedges", "log-slots-lost", "merges", "moves", "peak-instances",
    "rebalances", "redirects", "restarts", "rollbacks", "splits", "surplus-effects", "tables",
];

/// The direction in which a measure improves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    LowerIsBetter,
    HigherIsBetter,
    Neutral,
}

impl Direction {
    pub fn of(entry: &MeasureEntry) -> Self {
        if BENEFITS.contains(&entry.name) {
            Self::HigherIsBetter
        } else if ACTIVITIES.contains(&entry.name) {
            Self::Neutral
        } else {
            Self::LowerIsBetter
        }
    }
}

/// Returns the limit of a bound that a value is on the worse side of, if there is one. A bound can
/// also state how bad a design is, and doing better than that misses nothing.
pub fn missed_limit(bound: &Bound, number: u64) -> Option<u64> {
    match Direction::of(bound.entry()) {
        _ if bound.times_that_of.is_some() => None,
        Direction::LowerIsBetter => bound.at_most.filter(|it| number > *it),
        Direction::HigherIsBetter => bound.at_least.filter(|it| number < *it),
        Direction::Neutral => None,
    }
}

/// Names a measure of a subject, such as `read latency p99` or `write amplification of b-tree`.
pub fn measure_label(entry: &MeasureEntry, subject: &Subject) -> String {
    let name = entry.name.replace('-', " ");
    match subject {
        Subject::Run => name,
        Subject::Replica(replica) => format!("{name} of {replica}"),
        Subject::Operations { function, load } => {
            let function = function.map(|it| if it == "execute" { "request" } else { it });
            let function = function.map_or(String::new(), |it| format!("{it} "));
            let load = load
                .as_ref()
                .map_or(String::new(), |it| format!(" of {it}"));
            format!("{function}{name}{load}")
        }
    }
}

/// Formats a value with about three digits, such as `54.6 s`, `3.4 MiB` or `31%`.
pub fn amount_text(entry: &MeasureEntry, number: u64) -> String {
    let is_share = entry.name == "fill" || entry.about.contains("share of");
    match entry.unit {
        Unit::Count => grouped(number),
        Unit::Bytes => bytes(number),
        Unit::Time => ticks::short(Span::from_nanos(number)),
        Unit::Ratio if is_share && !number.is_multiple_of(10) && !(100..=990).contains(&number) => {
            format!("{}.{}%", number / 10, number % 10)
        }
        Unit::Ratio if is_share => format!("{}%", (number + 5) / 10),
        Unit::Ratio => {
            let grain = 10_u64.pow(number.max(1).ilog10().saturating_sub(2));
            let text = decimal((number + grain / 2) / grain * grain);
            text.trim_end_matches(".0").to_owned()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bounds::find;

    #[test]
    fn every_measure_with_a_direction_exists() {
        for name in BENEFITS.iter().chain(ACTIVITIES) {
            assert!(find(name).is_some(), "{name}");
        }
    }

    #[test]
    fn values_have_about_three_digits() {
        for (measure, number, text) in [
            ("latency-p99", 54_608_298_000, "54.6 s"),
            ("error-rate", 314, "31%"),
            ("error-rate", 4, "0.4%"),
            ("error-rate", 998, "99.8%"),
            ("write-amplification", 30_149, "30.1"),
            ("write-amplification", 10_000, "10"),
            ("written-bytes", 3_500_000, "3.3 MiB"),
        ] {
            assert_eq!(amount_text(find(measure).unwrap(), number), text);
        }
    }
}
