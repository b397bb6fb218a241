//! Text of scenarios and histories as people are shown it: what would act on a terminal, or turn the text around, is written out.
//!
//! A title, a key or a value may hold any character. Shown as they are, some clear the screen, rename its window, colour what
//! follows, or let a line read from right to left. Whoever shows text to a person lets it go through here last; files and JSON
//! get it as it is.

use std::borrow::Cow;
use std::fmt::Write as _;

/// The text with such characters written out, as `\x1b`. Lines end where they did.
pub fn text(text: &str) -> Cow<'_, str> {
    written_out(text, |c| acts(c) && !matches!(c, '\n' | '\t'))
}

/// The same for what stands in one line: ends of lines are written out, too.
pub fn line(text: &str) -> Cow<'_, str> {
    written_out(text, acts)
}

/// Whether a character does something other than to be seen.
#[doc(hidden)]
pub fn acts(c: char) -> bool {
    // Control characters of ASCII and of Latin-1, and what embeds, overrides or isolates a direction of writing.
    // XML forbids U+FFFE and U+FFFF, so they would make a picture unreadable.
    c.is_control()
        || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}')
}

/// A character as it is written out.
#[doc(hidden)]
pub fn push_written_out(out: &mut String, c: char) {
    match c {
        '\n' => out.push_str("\\n"),
        '\r' => out.push_str("\\r"),
        '\t' => out.push_str("\\t"),
        '\0'..='\u{ff}' => write!(out, "\\x{:02x}", u32::from(c)).expect("a string takes all"),
        c => write!(out, "\\u{{{:x}}}", u32::from(c)).expect("a string takes all"),
    }
}

fn written_out(text: &str, is_written_out: impl Fn(char) -> bool) -> Cow<'_, str> {
    if !text.contains(&is_written_out) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len() + 8);
    for c in text.chars() {
        match is_written_out(c) {
            true => push_written_out(&mut out, c),
            false => out.push(c),
        }
    }
    Cow::Owned(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_acts_on_a_terminal_is_written_out() {
        let shown =
            text("red \u{1b}[31m, title \u{1b}]0;x\u{7}, csi \u{9b}2J, back\u{8}, \u{7f}\r\n");
        assert_eq!(
            shown,
            "red \\x1b[31m, title \\x1b]0;x\\x07, csi \\x9b2J, back\\x08, \\x7f\\r\n"
        );
        assert_eq!(text("a\u{202e}b\u{2066}"), "a\\u{202e}b\\u{2066}");
    }

    #[test]
    fn other_text_is_left_as_it_is() {
        let plain = "tabs\tand lines\n日本語, שלום, é, 👩‍🔬, \\x1b";
        assert!(matches!(text(plain), Cow::Borrowed(same) if same == plain));
        assert_eq!(line("a\n\tb"), "a\\n\\tb");
    }
}
