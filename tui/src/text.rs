//! Words and numbers in the width there is.

use std::fmt::Write;

use ratatui::text::{Line, Span as Piece};
use seedbed_scenarios::report::{replay_command, shell_word};
use seedbed_scenarios::visible;
use seedbed_sim::{Instant, Span};

mod pattern;

pub use pattern::Pattern;

/// How many columns a text takes.
pub fn width(text: &str) -> usize {
    if text.is_ascii() {
        return text.len();
    }
    Piece::raw(text).width()
}

/// The text in at most `most` columns; what is cut ends in `…`. Control characters are written out, since keys and values
/// of a run may hold anything.
pub fn fit(text: &str, most: usize) -> String {
    let clean = visible::line(text).into_owned();
    if width(&clean) <= most {
        return clean;
    }
    let mut kept = String::new();
    let mut taken = 0;
    for c in clean.chars() {
        let wide = width(c.encode_utf8(&mut [0; 4]));
        if taken + wide + 1 > most {
            break;
        }
        kept.push(c);
        taken += wide;
    }
    if most > 0 {
        kept.push('…');
    }
    kept
}

/// The line with control characters written out.
pub fn written_out<'a>(line: &'a Line<'_>) -> Line<'a> {
    let pieces = line.spans.iter();
    let pieces = pieces.map(|it| Piece::styled(visible::line(&it.content), it.style));
    let mut written_out = Line::from(pieces.collect::<Vec<_>>());
    written_out.style = line.style;
    written_out.alignment = line.alignment;
    written_out
}

/// The text cut or filled with spaces to exactly `columns`.
pub fn left(text: &str, columns: usize) -> String {
    let mut text = fit(text, columns);
    text.push_str(&" ".repeat(columns.saturating_sub(width(&text))));
    text
}

/// The same, with the spaces before the text.
pub fn right(text: &str, columns: usize) -> String {
    let text = fit(text, columns);
    let spaces = columns.saturating_sub(width(&text));
    format!("{}{text}", " ".repeat(spaces))
}

/// The text in lines of at most `columns`, broken between words where that is possible.
pub fn wrap(text: &str, columns: usize) -> Vec<String> {
    let columns = columns.max(1);
    let mut lines = Vec::new();
    for paragraph in text.lines() {
        let (mut line, mut taken) = (String::new(), 0);
        for word in paragraph.split_whitespace().map(visible::line) {
            let needed = width(&word);
            if taken + needed > columns && taken > 0 {
                lines.push(std::mem::take(&mut line));
                taken = 0;
            }
            if taken > 0 {
                line.push(' ');
            }
            if needed > columns {
                line.push_str(&fit(&word, columns));
            } else {
                line.push_str(&word);
            }
            taken += needed + 1;
        }
        lines.push(line);
    }
    lines
}

/// Milliseconds with three decimals and no unit, for columns under a heading.
pub fn millis(at: Instant) -> String {
    let micros = at.as_nanos() / 1_000;
    format!("{}.{:03}", micros / 1_000, micros % 1_000)
}

/// From this length on, [`short`] counts hours.
pub const HOUR_NANOS: u64 = 3_600_000_000_000;

/// A span with its unit, in three digits at the most: `3.25 ms` stays, `12.345678 ms` becomes `12.3 ms`.
pub fn short(span: Span) -> String {
    let nanos = span.as_nanos();
    let (unit_nanos, unit) = match nanos {
        0 => return "0".to_owned(),
        1..1_000 => return format!("{nanos} ns"),
        1_000..1_000_000 => (1_000, "µs"),
        1_000_000..1_000_000_000 => (1_000_000, "ms"),
        1_000_000_000..HOUR_NANOS => (1_000_000_000, "s"),
        _ => (HOUR_NANOS, "h"),
    };
    let whole = nanos / unit_nanos;
    let decimals = match whole {
        0..10 => 2,
        10..100 => 1,
        _ => 0,
    };
    let fraction = format!("{:03}", nanos % unit_nanos * 1_000 / unit_nanos);
    let fraction = fraction[..decimals].trim_end_matches('0');
    let point = if fraction.is_empty() { "" } else { "." };
    format!("{whole}{point}{fraction} {unit}")
}

/// A count with its noun: `1 anomaly`, `2 anomalies`.
pub fn counted(count: usize, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

/// Milliseconds with as many decimals as it takes to lose no nanosecond.
pub fn exact_millis(at: Instant) -> String {
    let nanos = at.as_nanos();
    format!("{}.{:06}", nanos / 1_000_000, nanos % 1_000_000)
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

/// A name for a file: the first words of a text, joined by hyphens.
pub fn file_stem(text: &str) -> String {
    let words: Vec<&str> = text
        .split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .take(8)
        .collect();
    words.join("-").to_lowercase()
}

/// The command that opens a run in the lab.
pub fn explore_command(
    source: &str,
    settings: &[String],
    seed: u64,
    at: Option<Instant>,
) -> String {
    let mut command = replay_command(source, seed);
    for setting in settings {
        let _ = write!(command, " --set {}", shell_word(setting));
    }
    if let Some(at) = at {
        let _ = write!(command, " --at {}ms", exact_millis(at));
    }
    command
}

/// Reads a time such as `120ms` or `1.5s`.
///
/// # Errors
/// If it is not a number with a unit.
pub fn parse_span(text: &str) -> Result<Span, String> {
    let wrong =
        || "a time is a number with its unit: ns, us, ms or s, such as 120ms or 1.5s".to_owned();
    let split = text.find(|c: char| c.is_alphabetic()).ok_or_else(wrong)?;
    let (number, unit) = text.split_at(split);
    let nanos_in_unit: u64 = match unit {
        "ns" => 1,
        "us" | "µs" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        _ => return Err(wrong()),
    };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits = |s: &str| s.len() <= 9 && s.chars().all(|c| c.is_ascii_digit());
    if whole.is_empty() || !digits(whole) || !digits(fraction) {
        return Err(wrong());
    }
    // At most nine digits each, so nothing here overflows.
    let whole: u64 = whole.parse().map_err(|_| wrong())?;
    let billionths: u64 = format!("{fraction:0<9}").parse().map_err(|_| wrong())?;
    let part = billionths * nanos_in_unit / 1_000_000_000;
    Ok(Span::from_nanos(whole * nanos_in_unit + part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_cut_by_columns_and_control_characters_are_written_out() {
        assert_eq!(fit("follower", 8), "follower");
        assert_eq!(fit("follower", 5), "foll…");
        assert_eq!(fit("日本語", 4), "日…");
        assert_eq!(fit("a\u{1b}[31mb\n", 20), "a\\x1b[31mb\\n");
        assert_eq!(fit("x", 0), "");
        assert_eq!(left("ab", 4), "ab  ");
        assert_eq!(right("日", 4), "  日");
    }

    #[test]
    fn wrapping_breaks_between_words_and_cuts_words_that_are_too_long() {
        assert_eq!(
            wrap("a leader and two followers", 10),
            ["a leader", "and two", "followers"]
        );
        assert_eq!(wrap("incomprehensibilities", 6), ["incom…"]);
        assert_eq!(wrap("one\n\ntwo", 10), ["one", "", "two"]);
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
            (u64::MAX, "5124095 h"),
        ];
        for (nanos, shown) in spans {
            assert_eq!(short(Span::from_nanos(nanos)), shown);
        }
    }
}
