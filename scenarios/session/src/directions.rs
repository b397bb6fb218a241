//! The names and the values of measures, as a reader sees them.

use seedbed_checkers::bounds::{Bound, Direction, MeasureEntry, Subject, Unit, decimal};
use seedbed_sim::Span;
use seedbed_text::words::grouped;
use seedbed_view::view::{bytes, ticks};

/// Returns the limit of a bound that a value is on the worse side of, if there is one. A bound can
/// also state how bad a design is, and doing better than that misses nothing.
pub fn missed_limit(bound: &Bound, number: u64) -> Option<u64> {
    let round = |limit| bound.unit().round(limit);
    match Direction::of(bound.measure) {
        _ if bound.times_that_of.is_some() || bound.is_fine() => None,
        Direction::LowerIsBetter => bound.at_most.map(round).filter(|it| number > *it),
        Direction::HigherIsBetter => bound.at_least.map(round).filter(|it| number < *it),
        Direction::Neutral => None,
    }
}

/// Names a measure of a subject, such as `read latency p99` or `write amplification of b-tree`.
pub fn measure_label(entry: &MeasureEntry, subject: &Subject) -> String {
    let name = entry.name.replace('-', " ");
    match subject {
        Subject::Run => name,
        Subject::Replica(replica) => format!("{name} of {replica}"),
        Subject::Operations {
            function,
            load,
            site,
        } => {
            let function = function.map(|it| if it == "execute" { "request" } else { it });
            let function = function.map_or(String::new(), |it| format!("{it} "));
            let load = load
                .as_ref()
                .map_or(String::new(), |it| format!(" of {it}"));
            let site = site
                .as_ref()
                .map_or(String::new(), |site| format!(" from {site}"));
            format!("{function}{name}{load}{site}")
        }
    }
}

/// The ratios that are parts of a whole, and so are shown as percentages.
const SHARES: &str = "fill abort-rate busiest-node-share hot-spot-share availability words-kept \
    words-together stale-reads bloom-false-positives error-rate slo-attainment wasted-work \
    wait-probability cache-hit-rate";

/// Formats a value with about three digits, such as `54.6 s`, `3.4 MiB` or `31%`.
pub fn amount_text(entry: &MeasureEntry, number: u64) -> String {
    let is_share = SHARES.split(' ').any(|name| name == entry.name);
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
    use seedbed_checkers::bounds::find;

    use super::*;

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
