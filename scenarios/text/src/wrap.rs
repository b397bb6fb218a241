//! Fits text into the columns of a terminal.

use unicode_width::UnicodeWidthChar;

/// Breaks text into lines of at most `width` columns, at spaces where possible.
pub fn wrap(mut text: &str, width: usize) -> Vec<&str> {
    let mut lines = Vec::new();
    loop {
        let mut used = 0;
        let overflow = text.char_indices().find(|&(at, c)| {
            used += c.width().unwrap_or(0);
            used > width && at > 0
        });
        let Some((end, next)) = overflow else {
            lines.push(text);
            return lines;
        };
        let space = text[..end + next.len_utf8()].rfind(' ');
        let (line, rest) = text.split_at(space.filter(|&at| at > 0).unwrap_or(end));
        lines.push(line);
        text = rest.strip_prefix(' ').unwrap_or(rest);
    }
}
