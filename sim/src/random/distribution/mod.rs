//! Distributions of time spans, sampled from raw 64-bit draws.
//!
//! Each draw gives one span by inverse transform: the span is the quantile at the draw divided by
//! 2⁶⁴. A larger draw therefore never gives a shorter delay, and a sample depends only on its draw.
//!
//! Fixed and uniform spans are sampled with integers. The others use `f64`, but only with `+ - * /`
//! and square roots, which IEEE 754 specifies exactly, and with the `libm` crate. They never use
//! Rust's own `ln` or `exp`, which call the platform's library. A draw thus gives the same
//! nanosecond count on every platform, except 32-bit x86 without SSE2, whose registers round twice.
//!
//! Every sample is rounded to a whole nanosecond and capped at [`Distribution::MAX`], so that the
//! heavy tail of a Pareto distribution cannot overflow a clock. The reported means and quantiles
//! describe the actual samples, including the cap.

mod shape;
mod table;
#[cfg(test)]
mod tests;

pub use self::shape::Shape;
pub use self::table::Table;
use crate::Span;
use std::fmt;

/// A distribution of spans, such as a link's delay, a disk's latency or the gap between two
/// requests.
///
/// The distribution's parameters are configuration rather than state, so the kernel's state never
/// contains a float.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Distribution {
    shape: Shape,
    offset: Span,
}

/// The reason why parameters do not define a distribution.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub enum DistributionError {
    /// A span is longer than [`Distribution::MAX`].
    #[error("{parameter} is {got}, expected at most {}", Distribution::MAX)]
    TooLong {
        /// The name of the parameter.
        parameter: &'static str,
        /// The invalid value.
        got: Span,
    },
    /// A span that sets the distribution's scale is zero.
    #[error("{parameter} is 0, expected more (use a fixed duration for a constant)")]
    Zero {
        /// The name of the parameter.
        parameter: &'static str,
    },
    /// A number is outside its valid range.
    #[error("{parameter} is {got}, expected a number above 0 and at most {most}")]
    OutOfRange {
        /// The name of the parameter.
        parameter: &'static str,
        /// The invalid value.
        got: f64,
        /// The maximum valid value.
        most: f64,
    },
    /// The lower end of a range is greater than its upper end.
    #[error("low is {low}, expected at most high, which is {high}")]
    Backwards {
        /// The lower end.
        low: Span,
        /// The upper end.
        high: Span,
    },
    /// A mixture has no part with a weight above zero.
    #[error("the mixture is empty, expected at least one part with a weight above 0")]
    EmptyMixture,
    /// A part of a mixture is itself a mixture.
    #[error("mixtures cannot be nested, expected the inner parts in the outer mixture")]
    NestedMixture,
    /// The points do not form a valid table.
    #[error("these points are not a valid table: {0}")]
    NoTable(&'static str),
}

impl Distribution {
    /// The maximum sample, which is one hour. A longer delay is an outage, and is better modelled
    /// as a fault.
    pub const MAX: Span = Span::from_secs(3_600);
    /// The maximum sigma of a log-normal distribution.
    pub const SIGMA_MAX: f64 = 10.0;
    /// The maximum shape of a Pareto distribution.
    pub const PARETO_SHAPE_MAX: f64 = 1e6;

    /// Creates a distribution that always returns `span`.
    pub fn fixed(span: Span) -> Result<Self, DistributionError> {
        at_most_max("the span", span)?;
        Ok(Shape::Fixed(span).into())
    }

    /// Creates a uniform distribution from `low` to `high` inclusive.
    pub fn uniform(low: Span, high: Span) -> Result<Self, DistributionError> {
        if low > high {
            return Err(DistributionError::Backwards { low, high });
        }
        at_most_max("high", high)?;
        Ok(Shape::Uniform { low, high }.into())
    }

    /// Creates a normal distribution. Negative samples are clamped to zero.
    pub fn normal(mean: Span, deviation: Span) -> Result<Self, DistributionError> {
        at_most_max("mean", mean)?;
        scale("deviation", deviation)?;
        Ok(Shape::Normal { mean, deviation }.into())
    }

    /// Creates a log-normal distribution. Half of the samples are below `median`, and one standard
    /// deviation corresponds to a factor of e^`sigma`. A `sigma` of 0.5 is typical of a service's
    /// response times, and 1 is a wide spread. `sigma` must be above 0 and at most
    /// [`SIGMA_MAX`](Self::SIGMA_MAX).
    pub fn log_normal(median: Span, sigma: f64) -> Result<Self, DistributionError> {
        scale("median", median)?;
        number("sigma", sigma, Self::SIGMA_MAX)?;
        Ok(Shape::LogNormal { median, sigma }.into())
    }

    /// Creates an exponential distribution, which models the gaps of a Poisson process. Short gaps
    /// are the most likely, and one in 20 is longer than three times the mean.
    pub fn exponential(mean: Span) -> Result<Self, DistributionError> {
        scale("mean", mean)?;
        Ok(Shape::Exponential { mean }.into())
    }

    /// Creates a heavy-tailed Pareto distribution that starts at `minimum`. The probability of
    /// exceeding `k` times the minimum is k^-`shape`. Without the cap, the variance would be
    /// infinite for a shape below 2, and the mean for a shape below 1. `shape` must be above 0 and
    /// at most [`PARETO_SHAPE_MAX`](Self::PARETO_SHAPE_MAX).
    pub fn pareto(minimum: Span, shape: f64) -> Result<Self, DistributionError> {
        scale("minimum", minimum)?;
        number("shape", shape, Self::PARETO_SHAPE_MAX)?;
        Ok(Shape::Pareto { minimum, shape }.into())
    }

    /// Creates a mixture that picks one of several distributions in proportion to their weights.
    /// The parts must not be mixtures themselves.
    pub fn mixture(parts: Vec<(u32, Self)>) -> Result<Self, DistributionError> {
        if parts.iter().all(|(weight, _)| *weight == 0) {
            return Err(DistributionError::EmptyMixture);
        }
        if parts
            .iter()
            .any(|(_, part)| matches!(part.shape, Shape::Mixture(_)))
        {
            return Err(DistributionError::NestedMixture);
        }
        Ok(Shape::Mixture(parts).into())
    }

    /// Returns the distribution with `offset` added to every sample. The offset models the fixed
    /// part of a delay.
    pub fn plus(mut self, offset: Span) -> Result<Self, DistributionError> {
        self.offset += offset;
        at_most_max("the offset", self.offset)?;
        Ok(self)
    }

    /// Returns the distribution's kind and parameters, excluding its offset.
    pub fn shape(&self) -> &Shape {
        &self.shape
    }

    /// Returns the offset that is added to every sample. See [`plus`](Self::plus).
    pub fn offset(&self) -> Span {
        self.offset
    }

    /// Returns the sample for `draw`. `spare` is a second, independent draw, which a mixture uses
    /// to choose a part.
    #[inline]
    pub fn sample(&self, draw: u64, spare: u64) -> Span {
        let span = self.shape.sample(draw, spare) + self.offset;
        span.min(Self::MAX)
    }

    /// Returns the mean of the samples, for reports.
    pub fn mean(&self) -> Span {
        let nanos = self.shape.mean_nanos(self.room()) + self.offset.as_nanos() as f64 + 0.5;
        Span::from_nanos(nanos as u64).min(Self::MAX)
    }

    /// Returns the `p`-quantile of the samples, for reports. `p` is clamped to the range from 0
    /// to 1.
    pub fn quantile(&self, p: f64) -> Span {
        (self.shape.quantile(p) + self.offset).min(Self::MAX)
    }

    /// Returns the fraction of samples that are at most `span`, for reports.
    pub fn cumulative(&self, span: Span) -> f64 {
        if span >= Self::MAX {
            return 1.0;
        }
        if span < self.offset {
            return 0.0;
        }
        self.shape.cumulative(span.saturating_sub(self.offset))
    }

    /// Returns the longest span that can be added to the offset before the cap applies.
    fn room(&self) -> Span {
        Self::MAX.saturating_sub(self.offset)
    }
}

impl From<Shape> for Distribution {
    fn from(shape: Shape) -> Self {
        let offset = Span::ZERO;
        Self { shape, offset }
    }
}

/// Describes the distribution in words, such as `exponential, mean 5 ms, plus 1 ms`.
impl fmt::Display for Distribution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.shape.fmt(f)?;
        if self.offset > Span::ZERO {
            write!(f, ", plus {}", self.offset)?;
        }
        Ok(())
    }
}

fn at_most_max(parameter: &'static str, got: Span) -> Result<(), DistributionError> {
    if got > Distribution::MAX {
        return Err(DistributionError::TooLong { parameter, got });
    }
    Ok(())
}

fn scale(parameter: &'static str, got: Span) -> Result<(), DistributionError> {
    if got == Span::ZERO {
        return Err(DistributionError::Zero { parameter });
    }
    at_most_max(parameter, got)
}

fn number(parameter: &'static str, got: f64, most: f64) -> Result<(), DistributionError> {
    // The condition is written this way so that NaN is rejected.
    if got > 0.0 && got <= most {
        return Ok(());
    }
    Err(DistributionError::OutOfRange {
        parameter,
        got,
        most,
    })
}
