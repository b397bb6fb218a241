//! Helpers that fit text and numbers into the available width.

use std::fmt::Write;

use ratatui::text::{Line, Span as Piece};
use seedbed_report::{PROGRAM, run_command, shell_word};
use seedbed_sim::Instant;
use seedbed_text::layout::{pad, pad_start};
use seedbed_text::visible;
use seedbed_text::wrap::{fill, split};

mod pattern;
mod time;

pub use pattern::Pattern;
pub(crate) use seedbed_text::layout::{fit, width};
pub(crate) use seedbed_view::view::ticks::short;
pub(crate) use time::exact_millis;
pub(crate) use time::{clock, moment, with_short_times};
pub use time::{millis, parse_span};

/// Returns the line with its control characters escaped.
pub(crate) fn written_out<'a>(line: &'a Line<'_>) -> Line<'a> {
    let pieces = line.spans.iter();
    let pieces = pieces.map(|it| Piece::styled(visible::line(&it.content), it.style));
    let mut written_out = Line::from(pieces.collect::<Vec<_>>());
    written_out.style = line.style;
    written_out.alignment = line.alignment;
    written_out
}

/// Left-aligns a text in exactly `columns` columns, truncating it or padding it with spaces.
pub fn left(text: &str, columns: usize) -> String {
    pad(&fit(text, columns), columns)
}

/// Right-aligns a text in exactly `columns` columns, truncating it or padding it with spaces.
pub fn right(text: &str, columns: usize) -> String {
    pad_start(&fit(text, columns), columns)
}

/// Wraps a text into lines of at most `columns` columns, breaking between words where possible.
pub fn wrap(text: &str, columns: usize) -> Vec<String> {
    let columns = columns.max(1);
    let words = |line: &str| {
        let mut words = Vec::new();
        for word in split(line) {
            // Chinese, Japanese and Thai have no spaces between their words.
            let is_phrase = word
                .chars()
                .any(|letter| letter.is_alphabetic() && letter >= '\u{e00}');
            words.push(fit(word, if is_phrase { usize::MAX } else { columns }));
        }
        words
    };
    text.lines()
        .flat_map(|it| fill(&words(it), columns))
        .collect()
}

/// Fits text into `columns` by dropping clauses from its end, and truncates the first if it must.
pub(crate) fn fit_clauses(mut text: &str, columns: usize) -> String {
    while let Some((start, _)) = text.rsplit_once(", ").filter(|_| width(text) > columns) {
        text = start;
    }
    fit(text, columns)
}

/// Builds a file name from the first few words of a text, joined by hyphens.
pub fn file_stem(text: &str) -> String {
    let words: Vec<&str> = text
        .split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .take(8)
        .collect();
    words.join("-").to_lowercase()
}

/// Returns the command that opens a run in the lab.
pub fn explore_command(
    source: &str,
    settings: &[String],
    seed: u64,
    at: Option<Instant>,
) -> String {
    explore_command_for(PROGRAM, source, settings, seed, at)
}

/// Like [`explore_command`], but uses `program` as the shell command that starts the program.
pub fn explore_command_for(
    program: &str,
    source: &str,
    settings: &[String],
    seed: u64,
    at: Option<Instant>,
) -> String {
    let mut command = run_command(program, "explore", source, seed);
    for setting in settings {
        let _ = write!(command, " --set {}", shell_word(setting));
    }
    if let Some(at) = at {
        let _ = write!(command, " --at {}", time::argument(at));
    }
    command
}

/// Wraps a paragraph to the right of a label. Each line comes with the label or an equal indent.
pub fn hanging(label: &str, paragraph: &str, columns: usize) -> Vec<[String; 2]> {
    let indent = " ".repeat(width(label));
    let lines = wrap(paragraph, columns.saturating_sub(indent.len()));
    let labels = [label].into_iter().chain(std::iter::repeat(&*indent));
    (labels.zip(lines))
        .map(|(label, line)| [label.to_owned(), line])
        .collect()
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
}
