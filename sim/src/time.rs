//! Virtual time, measured in integer nanoseconds.
//!
//! Three kinds of time have separate types, because confusing them is a common source of bugs in
//! real systems:
//!
//! - [`Instant`] is world time. Only the world and its observers know it, and a process never sees
//!   it.
//! - [`LocalInstant`] is one node's monotonic clock, which drifts relative to world time. It drives
//!   timers.
//! - [`WallTime`] is one node's calendar clock, which also has an offset and may jump. It provides
//!   timestamps.
//!
//! A [`Span`] is a duration on any of these clocks.

use std::fmt;
use std::ops::{Add, AddAssign, Sub};

/// A length of virtual time, in nanoseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Span(u64);

impl Span {
    /// A span of zero length.
    pub const ZERO: Self = Self(0);
    /// The longest representable span, about 584 years.
    pub const MAX: Self = Self(u64::MAX);
    /// Ten minutes, the shortest span that is displayed in minutes, hours and days.
    pub const LONG: Self = Self::from_secs(600);

    /// Creates a span of `nanos` nanoseconds.
    #[inline]
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// Creates a span of `micros` microseconds, saturating on overflow.
    #[inline]
    pub const fn from_micros(micros: u64) -> Self {
        Self(micros.saturating_mul(1_000))
    }

    /// Creates a span of `millis` milliseconds, saturating on overflow.
    #[inline]
    pub const fn from_millis(millis: u64) -> Self {
        Self(millis.saturating_mul(1_000_000))
    }

    /// Creates a span of `secs` seconds, saturating on overflow.
    #[inline]
    pub const fn from_secs(secs: u64) -> Self {
        Self(secs.saturating_mul(1_000_000_000))
    }

    /// Returns the span in nanoseconds.
    #[inline]
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// Returns the span in milliseconds. Use this only for statistics and drawing.
    pub fn as_millis_f64(self) -> f64 {
        self.0 as f64 / 1e6
    }

    /// Adds two spans, saturating on overflow.
    #[inline]
    pub const fn saturating_add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }

    /// Subtracts `other` from this span, saturating at zero.
    #[inline]
    pub const fn saturating_sub(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }

    /// Multiplies the span by `factor`, saturating on overflow.
    #[inline]
    pub const fn saturating_mul(self, factor: u64) -> Self {
        Self(self.0.saturating_mul(factor))
    }

    /// Truncates a long span to its two largest units, for display in narrow columns.
    ///
    /// ```
    /// # use seedbed_sim::Span;
    /// let shown = |millis| Span::from_millis(millis).coarse().to_string();
    /// assert_eq!(shown(725_900), "12 min 5 s");
    /// assert_eq!(shown(3_661_000), "1 h 1 min");
    /// assert_eq!(shown(123_456_789), "1 d 10 h");
    /// ```
    #[must_use]
    pub const fn coarse(self) -> Self {
        let smaller_unit = Self::from_secs(match self.0 / 1_000_000_000 {
            0..3_600 => 1,
            3_600..86_400 => 60,
            _ => 3_600,
        });
        Self(self.0 - self.0 % smaller_unit.0)
    }

    /// Formats the span in days, hours and minutes, omitting any parts that are zero.
    /// `format_remainder` formats any remainder of less than a minute, and is also used for a zero
    /// span.
    ///
    /// ```
    /// # use seedbed_sim::Span;
    /// let text = |secs| Span::from_secs(secs).clock_text(|remainder| remainder.to_string());
    /// assert_eq!(text(90), "1 min 30 s");
    /// assert_eq!(text(90_000), "1 d 1 h");
    /// ```
    pub fn clock_text(self, format_remainder: impl FnOnce(Self) -> String) -> String {
        const MINUTE_NANOS: u64 = 60_000_000_000;
        let minutes = self.0 / MINUTE_NANOS;
        let part = |count: u64, unit: &str| (count > 0).then(|| format!("{count} {unit}"));
        let remainder = Self(self.0 % MINUTE_NANOS);
        let parts = [
            part(minutes / (24 * 60), "d"),
            part(minutes / 60 % 24, "h"),
            part(minutes % 60, "min"),
            (remainder != Self::ZERO || minutes == 0).then(|| format_remainder(remainder)),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(" ")
    }
}

impl Add for Span {
    type Output = Self;
    #[inline]
    fn add(self, other: Self) -> Self {
        self.saturating_add(other)
    }
}

impl AddAssign for Span {
    #[inline]
    fn add_assign(&mut self, other: Self) {
        *self = *self + other;
    }
}

/// Formats the span in its most natural unit, as in `750 ns`, `12.5 µs`, `3.25 ms` or `2.5 s`.
/// Spans of at least [`Span::LONG`] start with days, hours and minutes, as in `3 h 30 min` or
/// `12 d`.
impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self >= Self::LONG {
            return f.pad(&self.clock_text(|remainder| remainder.to_string()));
        }
        let (unit_nanos, unit) = match self.0 {
            0..1_000 => (1, "ns"),
            1_000..1_000_000 => (1_000, "µs"),
            1_000_000..1_000_000_000 => (1_000_000, "ms"),
            _ => (1_000_000_000, "s"),
        };
        let whole = self.0 / unit_nanos;
        let milli = (self.0 % unit_nanos) * 1_000 / unit_nanos;
        if milli == 0 {
            return f.pad(&format!("{whole} {unit}"));
        }
        let fraction = format!("{milli:03}");
        f.pad(&format!(
            "{whole}.{} {unit}",
            fraction.trim_end_matches('0')
        ))
    }
}

macro_rules! instant_like {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(u64);

        impl $name {
            /// The first instant of this clock.
            pub const ZERO: Self = Self(0);
            /// An instant that is never reached.
            pub const NEVER: Self = Self(u64::MAX);

            /// Returns the instant `nanos` nanoseconds after the clock's zero.
            #[inline]
            pub const fn from_nanos(nanos: u64) -> Self {
                Self(nanos)
            }

            /// Returns the instant `millis` milliseconds after the clock's zero, saturating on
            /// overflow.
            #[inline]
            pub const fn from_millis(millis: u64) -> Self {
                Self(millis.saturating_mul(1_000_000))
            }

            /// Returns the number of nanoseconds since the clock's zero.
            #[inline]
            pub const fn as_nanos(self) -> u64 {
                self.0
            }

            /// Returns the number of milliseconds since the clock's zero. Use this only for
            /// statistics and drawing.
            pub fn as_millis_f64(self) -> f64 {
                self.0 as f64 / 1e6
            }

            /// Returns the time from `earlier` to this instant, or zero if `earlier` is later.
            #[inline]
            pub const fn since(self, earlier: Self) -> Span {
                Span(self.0.saturating_sub(earlier.0))
            }
        }

        impl Add<Span> for $name {
            type Output = Self;
            #[inline]
            fn add(self, span: Span) -> Self {
                Self(self.0.saturating_add(span.0))
            }
        }

        impl AddAssign<Span> for $name {
            #[inline]
            fn add_assign(&mut self, span: Span) {
                *self = *self + span;
            }
        }

        impl Sub<Span> for $name {
            type Output = Self;
            #[inline]
            fn sub(self, span: Span) -> Self {
                Self(self.0.saturating_sub(span.0))
            }
        }
    };
}

instant_like! {
    /// An instant in world time, measured in nanoseconds since the world began.
    Instant
}
instant_like! {
    /// A reading of one node's monotonic clock, in that node's drifting nanoseconds. The clock
    /// never goes backwards, and keeps running through restarts, pauses and wall clock jumps.
    LocalInstant
}
instant_like! {
    /// A reading of one node's wall clock, in nanoseconds since the Unix epoch according to that
    /// node.
    WallTime
}

/// Formats the instant in milliseconds with three decimals, as in `12.500 ms`, so that columns of
/// instants line up. Instants from [`Span::LONG`] onwards start with days, hours and minutes, as in
/// `3 h 40 min 2.5 ms`.
impl fmt::Display for Instant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let elapsed = Span(self.0);
        if elapsed < Span::LONG {
            return write_millis(self.0, f);
        }
        elapsed.fmt(f)
    }
}

/// Formats the reading in the same way as an [`Instant`].
impl fmt::Display for LocalInstant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Instant(self.0).fmt(f)
    }
}

/// Formats the reading as milliseconds since the Unix epoch, with three decimals.
impl fmt::Display for WallTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_millis(self.0, f)
    }
}

fn write_millis(nanos: u64, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let micros = nanos / 1_000;
    f.pad(&format!("{}.{:03} ms", micros / 1_000, micros % 1_000))
}

impl WallTime {
    /// The reading of a perfect wall clock when the world begins, 2017-03-16 00:00:00 UTC.
    pub const AT_WORLD_START: Self = Self(1_489_622_400_000_000_000);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spans_print_with_a_unit_that_suits_their_size() {
        let shown: Vec<String> = [0, 750, 12_500, 3_250_000, 2_500_000_000, 60_000_000_000]
            .map(|n| Span::from_nanos(n).to_string())
            .into();
        assert_eq!(
            shown,
            ["0 ns", "750 ns", "12.5 µs", "3.25 ms", "2.5 s", "60 s"]
        );
    }

    #[test]
    fn long_times_print_in_minutes_hours_and_days() {
        let spans = [599, 600, 630, 12_600, 86_460, 1_018_799, 1_036_800];
        assert_eq!(
            spans.map(|secs| Span::from_secs(secs).to_string()),
            [
                "599 s",
                "10 min",
                "10 min 30 s",
                "3 h 30 min",
                "1 d 1 min",
                "11 d 18 h 59 min 59 s",
                "12 d"
            ]
        );
        let instants = [599_000, 13_200_002, 1_036_800_000, 1_036_812_500];
        assert_eq!(
            instants.map(|millis| Instant::from_millis(millis).to_string()),
            ["599000.000 ms", "3 h 40 min 2 ms", "12 d", "12 d 12.5 s"]
        );
    }

    #[test]
    fn arithmetic_saturates_at_both_ends() {
        assert_eq!(Instant::NEVER + Span::from_nanos(1), Instant::NEVER);
        assert_eq!(Instant::ZERO - Span::from_nanos(1), Instant::ZERO);
        assert_eq!(Instant::ZERO.since(Instant::from_millis(1)), Span::ZERO);
    }
}
