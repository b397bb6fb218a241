//! Formats times for the lab, and parses the times that users type.

use seedbed_sim::{Instant, Span};
use seedbed_text::{Part, Text};
use seedbed_view::view::ticks::{self, short};

/// The number of nanoseconds in an hour.
pub(crate) const HOUR_NANOS: u64 = 3_600_000_000_000;

/// The units that a typed time may use, with their lengths in nanoseconds.
const UNITS: [(&str, u64); 9] = [
    ("ns", 1),
    ("us", 1_000),
    ("µs", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", HOUR_NANOS / 60),
    ("min", HOUR_NANOS / 60),
    ("h", HOUR_NANOS),
    ("d", 24 * HOUR_NANOS),
];

/// The exclusive upper limit on a typed time, which is about 31 years.
const TYPED_NANOS_LIMIT: u64 = 1_000_000_000_000_000_000;

/// Formats an instant as milliseconds with three decimal places. The unit is omitted, for use in
/// columns with a heading.
pub fn millis(at: Instant) -> String {
    let micros = at.as_nanos() / 1_000;
    format!("{}.{:03}", micros / 1_000, micros % 1_000)
}

/// Formats an instant for a list. Uses [`millis`] in a short run, and days, hours and minutes with
/// their units in a long one.
pub(crate) fn moment(at: Instant, run_duration: Span) -> String {
    if run_duration < Span::LONG {
        millis(at)
    } else {
        ticks::clock_label(at.as_nanos() / 1_000 * 1_000)
    }
}

/// Formats the current time. It is precise to a microsecond in the first second, where a run's steps
/// are followed one by one, and shorter later on.
pub(crate) fn clock(at: Instant) -> String {
    match at.as_nanos() / 1_000_000 {
        millis @ 1_000..10_000 => format!("{}.{:03} s", millis / 1_000, millis % 1_000),
        10_000.. if at.since(Instant::ZERO) < Span::LONG => short(at.since(Instant::ZERO)),
        _ => at.to_string(),
    }
}

/// Formats the times of a sentence, such as `54608.298 ms`, as [`short`] does.
pub(crate) fn with_short_times(sentence: &Text) -> Text {
    sentence.render(|part, exact| {
        match part {
            Part::Millis(time) if time > Span::ZERO => Some(short(time)),
            // A time below a millisecond is short already.
            Part::Span(time) if time >= Span::from_millis(1) => Some(short(time)),
            _ => None,
        }
        .filter(|shortened| shortened.len() < exact.len())
    })
}

/// Formats an instant as milliseconds, with enough decimal places to preserve nanosecond precision.
pub(crate) fn exact_millis(at: Instant) -> String {
    let nanos = at.as_nanos();
    format!("{}.{:06}", nanos / 1_000_000, nanos % 1_000_000)
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

/// Formats an instant as a single word that [`parse_span`] parses back exactly, such as `120ms` or
/// `6h2.5ms`.
pub(super) fn argument(at: Instant) -> String {
    if at.since(Instant::ZERO) < Span::LONG {
        format!("{}ms", exact_millis(at))
    } else {
        ticks::clock_label(at.as_nanos()).replace(' ', "")
    }
}

/// Parses a time such as `120ms`, `1.5s` or `3h40m`. If it has several parts, the largest unit must
/// come first.
///
/// # Errors
/// Returns an error if a part is not a number with a unit, or if the time is too long.
pub fn parse_span(text: &str) -> Result<Span, String> {
    let nanos = sum_of_parts(text).ok_or(
        "a time is a number with a unit (ns, us, ms, s, m, h or d), such as 120ms, 1.5s or 3h40m",
    )?;
    u64::try_from(nanos)
        .ok()
        .filter(|nanos| *nanos < TYPED_NANOS_LIMIT)
        .map(Span::from_nanos)
        .ok_or_else(|| "a time must be shorter than 1,000,000,000 s".to_owned())
}

fn sum_of_parts(mut rest: &str) -> Option<u128> {
    let (mut nanos, mut previous_unit_nanos) = (0, u64::MAX);
    loop {
        let (number, tail) = rest.split_at(rest.find(char::is_alphabetic)?);
        let unit_end = tail.find(|c: char| !c.is_alphabetic());
        let (unit, tail) = tail.split_at(unit_end.unwrap_or(tail.len()));
        let &(_, unit_nanos) = UNITS
            .iter()
            .find(|(name, nanos)| *name == unit && *nanos < previous_unit_nanos)?;
        nanos += scaled(number, unit_nanos.into())?;
        if tail.is_empty() {
            return Some(nanos);
        }
        (rest, previous_unit_nanos) = (tail, unit_nanos);
    }
}

/// Converts a decimal number of units to nanoseconds, rounding down.
fn scaled(number: &str, unit_nanos: u128) -> Option<u128> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let is_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_digits(whole) || !is_digits(fraction) || fraction.len() > 9 {
        return None;
    }
    let whole: u64 = whole.parse().ok()?;
    let billionths: u64 = format!("{fraction:0<9}").parse().ok()?;
    Some(u128::from(whole) * unit_nanos + u128::from(billionths) * unit_nanos / 1_000_000_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_in_sentences_are_shortened_but_names_are_not() {
        let (at, took) = (
            Instant::from_nanos(54_608_298_000),
            Span::from_millis(3_032),
        );
        assert_eq!(
            with_short_times(&seedbed_text::text!("at {at}, limit 1.500 ms took {took}")),
            "at 54.6 s, limit 1.500 ms took 3.03 s"
        );
        let clocks =
            [24_749, 1_507_200, 54_608_298].map(|it| clock(Instant::from_nanos(1_000 * it)));
        assert_eq!(clocks, ["24.749 ms", "1.507 s", "54.6 s"]);
    }

    #[test]
    fn spans_are_short() {
        let spans = [
            (0, "0"),
            (999, "999 ns"),
            (1_500, "1.5 µs"),
            (3_250_000, "3.25 ms"),
            (3_009_999, "3 ms"),
            (12_345_678, "12.3 ms"),
            (250_900_000, "250 ms"),
            (2_500_000_000, "2.5 s"),
            (HOUR_NANOS / 2, "30 min"),
            (696 * HOUR_NANOS, "29 d"),
            (u64::MAX, "213503 d 23 h"),
        ];
        for (nanos, shown) in spans {
            assert_eq!(short(Span::from_nanos(nanos)), shown);
        }
    }

    #[test]
    fn times_are_read_to_the_nanosecond() {
        let good = [
            ("120ms", 120_000_000),
            ("1.5s", 1_500_000_000),
            ("0.25us", 250),
            ("7ns", 7),
            ("1.ms", 1_000_000),
            ("90m", 3 * HOUR_NANOS / 2),
            ("1h30min", 3 * HOUR_NANOS / 2),
            ("1.5d", 36 * HOUR_NANOS),
            ("2419200000ms", 28 * 24 * HOUR_NANOS),
            ("999999999.999999999s", 999_999_999_999_999_999),
        ];
        for (text, nanos) in good {
            assert_eq!(parse_span(text), Ok(Span::from_nanos(nanos)), "{text}");
        }
        let bad = ",120,ms,-1ms,1w,1.2.3ms,1 ms,9999999999s,.5ms,1e3ms,1h30,5m1h,1s1s,18446744073709551615d";
        for text in bad.split(',') {
            assert!(parse_span(text).is_err(), "{text}");
        }
    }

    #[test]
    fn the_moment_in_a_replay_command_is_read_back_exactly() {
        for (nanos, word) in [
            (30_000_001, "30.000001ms"),
            (6 * HOUR_NANOS + 2_500_000, "6h2.5ms"),
            (697 * HOUR_NANOS - 1, "29d59min59.999999999s"),
        ] {
            assert_eq!(argument(Instant::from_nanos(nanos)), word);
            assert_eq!(parse_span(word), Ok(Span::from_nanos(nanos)));
        }
    }
}
