//! Percentiles of a list of measurements.

use serde::{Deserialize, Serialize};

/// The number of significant binary digits, which is enough for three decimal digits.
const SIGNIFICANT_BITS: u32 = 11;

/// The percentiles of some values, rounded up as by an HdrHistogram with three significant digits,
/// but never above the maximum. All are zero if there are no values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Percentiles {
    /// The median.
    pub p50: u64,
    /// The 90th percentile.
    pub p90: u64,
    /// The 99th percentile.
    pub p99: u64,
    /// The maximum.
    pub max: u64,
}

impl Percentiles {
    /// Sorts `values` and returns their percentiles.
    pub fn of(values: &mut [u64]) -> Self {
        values.sort_unstable();
        let max = values.last().copied().unwrap_or(0);
        let quantile = |share: f64| {
            let rank = (share * values.len() as f64).ceil() as usize;
            let value = values.get(rank.saturating_sub(1));
            value.copied().map_or(0, round_up).min(max)
        };
        Self {
            p50: quantile(0.5),
            p90: quantile(0.9),
            p99: quantile(0.99),
            max,
        }
    }
}

fn round_up(value: u64) -> u64 {
    let bits = u64::BITS - value.leading_zeros();
    value | ((1 << bits.saturating_sub(SIGNIFICANT_BITS)) - 1)
}

#[cfg(test)]
mod tests {
    use hdrhistogram::Histogram;

    use super::*;

    #[test]
    fn percentiles_equal_those_of_a_histogram_up_to_the_exact_maximum() {
        for count in 0..300_u64 {
            let spread = |n: u64| n.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> (30 + count % 34);
            let mut values: Vec<u64> = (0..count).map(spread).collect();
            let mut histogram = Histogram::<u64>::new(3).unwrap();
            values.iter().for_each(|it| histogram.record(*it).unwrap());
            let Percentiles { p50, p90, p99, max } = Percentiles::of(&mut values);
            let highest = values.iter().copied().max().unwrap_or(0);
            let expected = [0.5, 0.9, 0.99].map(|it| histogram.value_at_quantile(it).min(highest));
            assert_eq!(([p50, p90, p99], max), (expected, highest));
        }
    }
}
