//! Computes latency percentiles.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;
use seedbed_sim::Span;
use serde::Serialize;

use crate::history::History;

/// Values are kept to this many significant decimal digits.
const SIGNIFICANT_DIGITS: u8 = 3;

/// The latency of the acknowledged operations of one kind, in microseconds, measured from their
/// intended start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Latency {
    /// The workload, or null for all workloads combined.
    pub load: Option<String>,
    /// The operations' function: `read`, `write` or `delete`.
    pub f: String,
    /// The number of operations.
    pub count: u64,
    /// The median latency.
    pub p50_us: u64,
    /// The 90th percentile latency.
    pub p90_us: u64,
    /// The 99th percentile latency.
    pub p99_us: u64,
    /// The maximum latency.
    pub max_us: u64,
}

/// Returns the latencies for each function. If there are several workloads, these are followed by
/// an entry for each combination of workload and function.
pub(super) fn measure(history: &History) -> Vec<Latency> {
    let mut groups: BTreeMap<(Option<&str>, &'static str), Histogram<u64>> = BTreeMap::new();
    for operation in history.operations().filter(|o| o.is_ok()) {
        let latency = operation
            .latency()
            .expect("an acknowledged operation has ended");
        let micros = micros(latency);
        for load in [None, Some(&*operation.load)] {
            groups
                .entry((load, operation.function.name()))
                .or_insert_with(empty)
                .record(micros)
                .expect("the histogram grows as far as microseconds go");
        }
    }
    let mut loads: Vec<&str> = groups.keys().filter_map(|(load, _)| *load).collect();
    loads.dedup();
    let several = loads.len() > 1;
    groups
        .iter()
        .filter(|((load, _), _)| load.is_none() || several)
        .map(|((load, f), histogram)| Latency::new(*load, f, histogram))
        .collect()
}

/// Converts a span to microseconds, rounding up.
pub(super) fn micros(span: Span) -> u64 {
    span.as_nanos().div_ceil(1_000)
}

pub(super) fn empty() -> Histogram<u64> {
    Histogram::new(SIGNIFICANT_DIGITS).expect("three digits are in range")
}

impl Latency {
    fn new(load: Option<&str>, f: &str, histogram: &Histogram<u64>) -> Self {
        let max_us = histogram.max();
        let quantile = |q| histogram.value_at_quantile(q).min(max_us);
        Self {
            load: load.map(str::to_owned),
            f: f.to_owned(),
            count: histogram.len(),
            p50_us: quantile(0.5),
            p90_us: quantile(0.9),
            p99_us: quantile(0.99),
            max_us,
        }
    }
}
