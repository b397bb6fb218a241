//! Measured distributions, given as a table of quantiles with linear interpolation between them.
//!
//! Measuring a link yields percentiles rather than a formula. For example, half of the messages
//! took at most 2 ms, and 99% took at most 40 ms. netem accepts such tables too
//! (`tc qdisc … distribution FILE`). Sampling uses only integer arithmetic.

use super::{Distribution, DistributionError};
use crate::Span;

const WHOLE: u32 = 1_000_000;

/// A table of quantiles in ascending order. Each entry pairs a cumulative probability, in parts per
/// million, with the corresponding span.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Table(Vec<(u32, Span)>);

impl Table {
    pub(super) fn new(points: Vec<(u32, Span)>) -> Result<Self, DistributionError> {
        let refuse = |why| Err(DistributionError::NoTable(why));
        match (points.first(), points.last()) {
            (Some((0, _)), Some((WHOLE, longest))) => super::at_most_max("the longest", *longest)?,
            _ => return refuse("its shares must begin at 0 and end at 1,000,000 per million"),
        }
        if points.windows(2).any(|pair| pair[0].0 >= pair[1].0) {
            return refuse("its shares must increase from point to point");
        }
        if points.windows(2).any(|pair| pair[0].1 > pair[1].1) {
            return refuse("its durations must not decrease from point to point");
        }
        Ok(Self(points))
    }

    /// Returns the table's points. Each point pairs a cumulative probability, in parts per million,
    /// with the corresponding span.
    pub fn points(&self) -> &[(u32, Span)] {
        &self.0
    }

    fn segments(&self) -> impl Iterator<Item = [(u32, Span); 2]> + '_ {
        self.0.windows(2).map(|pair| [pair[0], pair[1]])
    }

    pub(super) fn sample(&self, draw: u64) -> Span {
        // This is the fraction in parts per million, as a fixed-point number with 64 fractional
        // bits.
        let share = u128::from(draw) * u128::from(WHOLE);
        let after = self
            .0
            .partition_point(|(point, _)| u128::from(*point) << 64 <= share);
        let (low_share, low) = self.0[after - 1];
        let (high_share, high) = self.0[after];
        let passed = share - (u128::from(low_share) << 64);
        // The product cannot overflow, because `passed` is at most 2^84 and an hour is less than
        // 2^42 nanoseconds.
        let rise = u128::from(high.saturating_sub(low).as_nanos());
        let gained = passed * rise / (u128::from(high_share - low_share) << 64);
        low + Span::from_nanos(gained as u64)
    }

    pub(super) fn cumulative(&self, nanos: f64) -> f64 {
        let mut reached = 0.0;
        for [(low_share, low), (high_share, high)] in self.segments() {
            let (low, high) = (low.as_nanos() as f64, high.as_nanos() as f64);
            let part = if nanos >= high {
                1.0
            } else if nanos <= low {
                0.0
            } else {
                (nanos - low) / (high - low)
            };
            reached += part * f64::from(high_share - low_share);
        }
        reached / f64::from(WHOLE)
    }

    /// Returns the mean in nanoseconds, with samples capped at `cut`.
    pub(super) fn mean_nanos(&self, cut: f64) -> f64 {
        let mut sum = 0.0;
        for [(low_share, low), (high_share, high)] in self.segments() {
            let (low, high) = (low.as_nanos() as f64, high.as_nanos() as f64);
            let mean = if high <= cut {
                f64::midpoint(low, high)
            } else if low >= cut {
                cut
            } else {
                let below = (cut - low) / (high - low);
                below * f64::midpoint(low, cut) + (1.0 - below) * cut
            };
            sum += mean * f64::from(high_share - low_share);
        }
        sum / f64::from(WHOLE)
    }
}

impl std::fmt::Display for Table {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("measured")?;
        for (index, (share, span)) in self.0.iter().enumerate() {
            let comma = if index == 0 { ':' } else { ',' };
            write!(f, "{comma} {} % {span}", f64::from(*share) / 10_000.0)?;
        }
        Ok(())
    }
}

impl Distribution {
    /// Creates a distribution from measured points. Each point pairs a cumulative probability, in
    /// parts per million, with the corresponding span. The first probability must be 0 and the last
    /// 1,000,000. Spans are uniformly distributed between adjacent points.
    pub fn table(points: Vec<(u32, Span)>) -> Result<Self, DistributionError> {
        Ok(super::Shape::Table(Table::new(points)?).into())
    }
}
