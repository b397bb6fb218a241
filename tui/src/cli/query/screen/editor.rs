//! A text editor with a history. The cursor moves by graphemes, and long lines wrap between words.

use std::borrow::Cow;
use std::ops::Range;

use seedbed_text::visible;
use unicode_segmentation::UnicodeSegmentation;

use seedbed_text::layout;

/// The text being edited, and earlier texts.
#[derive(Clone, Debug, Default)]
pub(super) struct Editor {
    text: String,
    /// The byte offset of the cursor.
    cursor: usize,
    /// Whether the text has just been run or recalled. Typing replaces such a text, and the cursor
    /// keys ↑ and ↓ leave it.
    is_recalled: bool,
    history: Vec<String>,
    /// The position of the text in the history, or the history's length for a new text.
    position: usize,
    /// The text that was being edited when the user went into the history.
    draft: String,
}

/// A place relative to the cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Motion {
    Left,
    Right,
    WordLeft,
    WordRight,
    LineStart,
    LineEnd,
    Up,
    Down,
}

impl Editor {
    /// Creates an editor that shows the last text of `history`.
    pub(super) fn new(history: Vec<String>) -> Self {
        let mut editor = Self {
            history,
            ..Self::default()
        };
        editor.recall(editor.history.len().saturating_sub(1));
        editor
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    pub(super) fn cursor(&self) -> usize {
        self.cursor
    }

    pub(super) fn is_recalled(&self) -> bool {
        self.is_recalled
    }

    /// Returns whether the user has typed nothing that is not in the history.
    pub(super) fn is_untouched(&self) -> bool {
        self.is_recalled || self.text.is_empty()
    }

    /// Inserts text at the cursor. It replaces a recalled text, unless it is white space.
    pub(super) fn insert(&mut self, text: &str) {
        if self.is_recalled && !text.trim().is_empty() {
            self.clear();
        }
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        self.text.insert_str(self.cursor, &text);
        self.place_cursor(self.cursor + text.len());
    }

    /// Deletes the text between the cursor and a place.
    pub(super) fn delete(&mut self, motion: Motion, width: usize) {
        let other = self.find(motion, width).unwrap_or(self.cursor);
        let start = other.min(self.cursor);
        self.text.replace_range(start..other.max(self.cursor), "");
        self.place_cursor(start);
    }

    /// Moves the cursor. Above the first row and below the last, it moves through the history.
    pub(super) fn go(&mut self, motion: Motion, width: usize) {
        let is_vertical = matches!(motion, Motion::Up | Motion::Down);
        match self.find(motion, width) {
            Some(offset) if !(is_vertical && self.is_recalled) => self.place_cursor(offset),
            _ if motion == Motion::Up && self.position > 0 => self.browse(self.position - 1),
            _ if motion == Motion::Down && self.position < self.history.len() => {
                self.browse(self.position + 1);
            }
            _ => {}
        }
    }

    pub(super) fn place_cursor(&mut self, offset: usize) {
        let mut offsets = (0..=offset.min(self.text.len())).rev();
        self.cursor = offsets
            .find(|&it| self.text.is_char_boundary(it))
            .unwrap_or(0);
        self.is_recalled = false;
    }

    pub(super) fn clear(&mut self) {
        self.draft.clear();
        self.recall(self.history.len());
    }

    /// Adds the text to the history.
    pub(super) fn remember(&mut self) {
        if self.history.last() != Some(&self.text) {
            self.history.push(self.text.clone());
        }
        self.draft.clear();
        self.recall(self.history.len() - 1);
    }

    /// Adds examples to the history, and shows the first.
    pub(super) fn suggest(&mut self, examples: &[&str]) {
        self.history
            .extend(examples.iter().rev().map(|&it| it.to_owned()));
        self.clear();
        self.recall(self.history.len() - examples.len().min(1));
    }

    fn browse(&mut self, position: usize) {
        if self.history.get(self.position) != Some(&self.text) {
            self.draft = std::mem::take(&mut self.text);
        }
        self.recall(position);
    }

    fn recall(&mut self, position: usize) {
        let earlier = self.history.get(position);
        self.is_recalled = earlier.is_some();
        self.text = earlier.unwrap_or(&self.draft).clone();
        (self.position, self.cursor) = (position, self.text.len());
    }

    /// Returns the offset of a place, or `None` if there is no row above or below.
    fn find(&self, motion: Motion, width: usize) -> Option<usize> {
        let (before, after) = self.text.split_at(self.cursor);
        let is_word =
            |grapheme: &&str| grapheme.starts_with(|c: char| c.is_alphanumeric() || c == '_');
        let word_bytes = |graphemes: &mut dyn Iterator<Item = &str>| {
            let mut is_in_word = false;
            let crossed = graphemes.take_while(|it| {
                is_in_word |= is_word(it);
                is_in_word == is_word(it)
            });
            crossed.map(str::len).sum::<usize>()
        };
        let (mut left, mut right) = (before.graphemes(true).rev(), after.graphemes(true));
        Some(match motion {
            Motion::Left => self.cursor - left.next().map_or(0, str::len),
            Motion::Right => self.cursor + right.next().map_or(0, str::len),
            Motion::WordLeft => self.cursor - word_bytes(&mut left),
            Motion::WordRight => self.cursor + word_bytes(&mut right),
            Motion::LineStart => before.rfind('\n').map_or(0, |at| at + 1),
            Motion::LineEnd => self.cursor + after.find('\n').unwrap_or(after.len()),
            Motion::Up => self.find_in_row(-1, width)?,
            Motion::Down => self.find_in_row(1, width)?,
        })
    }

    /// Returns the offset in another row that is nearest to the cursor's column.
    fn find_in_row(&self, rows_down: isize, width: usize) -> Option<usize> {
        let rows = self.rows(width);
        let current = row_of(&rows, self.cursor);
        let wanted = columns(&self.text[rows[current].start..self.cursor]);
        let index = current.checked_add_signed(rows_down)?;
        let row = rows.get(index)?;
        let mut column = 0;
        for (at, grapheme) in self.text[row.clone()].grapheme_indices(true) {
            column += columns(grapheme);
            // The end of a wrapped row is the start of the next.
            if column > wanted || row_of(&rows, row.start + at + grapheme.len()) != index {
                return Some(row.start + at);
            }
        }
        Some(row.end)
    }

    /// Returns the byte range of each row, if rows are at most `width` columns wide.
    pub(super) fn rows(&self, width: usize) -> Vec<Range<usize>> {
        let mut rows = Vec::new();
        let (mut start, mut word_start, mut taken) = (0, 0, 0);
        for (at, grapheme) in self.text.grapheme_indices(true) {
            if grapheme == "\n" {
                rows.push(start..at);
                (start, taken) = (at + 1, 0);
                continue;
            }
            let needed = columns(grapheme);
            while taken + needed > width && at > start {
                let end = if word_start > start { word_start } else { at };
                rows.push(start..end);
                (start, taken) = (end, columns(&self.text[end..at]));
            }
            taken += needed;
            if grapheme == " " {
                word_start = at + 1;
            }
        }
        rows.push(start..self.text.len());
        rows
    }
}

/// Returns the index of the row that contains an offset.
pub(super) fn row_of(rows: &[Range<usize>], offset: usize) -> usize {
    rows.partition_point(|row| row.start <= offset) - 1
}

/// Returns how a grapheme is displayed. Control characters and invisible ones are escaped.
pub(super) fn shown(grapheme: &str) -> Cow<'_, str> {
    match grapheme {
        "\t" => "  ".into(),
        _ if layout::width(grapheme) == 0 => grapheme.escape_unicode().to_string().into(),
        _ => visible::line(grapheme),
    }
}

/// Returns the number of columns in which a text is displayed.
pub(super) fn columns(text: &str) -> usize {
    text.graphemes(true)
        .map(|it| layout::width(&shown(it)))
        .sum()
}

#[cfg(test)]
mod tests {
    use super::Motion::{Down, Left, LineEnd, LineStart, Up, WordLeft, WordRight};
    use super::*;

    fn typed(text: &str) -> Editor {
        let mut editor = Editor::default();
        editor.insert(text);
        editor
    }

    /// Returns the text with `|` at the cursor, after the motions in rows of ten columns.
    fn after(editor: &mut Editor, motions: &[Motion]) -> String {
        motions.iter().for_each(|&motion| editor.go(motion, 10));
        let (before, after) = editor.text.split_at(editor.cursor);
        format!("{before}|{after}")
    }

    #[test]
    fn the_cursor_moves_and_deletes_by_graphemes_words_and_lines() {
        let mut editor = typed("a.net_price\r\ne\u{301}👩‍🔬");
        editor.delete(Left, 10);
        assert_eq!(after(&mut editor, &[Left]), "a.net_price\n|e\u{301}");
        editor.delete(WordLeft, 10);
        assert_eq!(after(&mut editor, &[]), "a.|e\u{301}");
        assert_eq!(after(&mut editor, &[LineStart, WordRight]), "a|.e\u{301}");
        editor.delete(LineEnd, 10);
        assert_eq!(editor.text(), "a");
    }

    #[test]
    fn rows_wrap_between_words_and_the_cursor_keeps_its_column() {
        let mut editor = typed("ab 日本語語語語 cdefghi");
        let rows = editor.rows(10).into_iter().map(|row| &editor.text[row]);
        assert_eq!(
            rows.collect::<Vec<_>>(),
            ["ab ", "日本語語語", "語 cdefghi"]
        );
        assert_eq!(after(&mut editor, &[Up]), "ab 日本語語|語語 cdefghi");
        assert_eq!(after(&mut editor, &[Up]), "ab| 日本語語語語 cdefghi");
        assert_eq!(after(&mut editor, &[Down]), "ab 日|本語語語語 cdefghi");
    }

    #[test]
    fn typing_replaces_a_recalled_text_and_the_history_keeps_a_draft() {
        let mut editor = Editor::new(vec!["one\n1".to_owned()]);
        editor.insert("two");
        editor.remember();
        editor.insert("draft");
        assert_eq!(after(&mut editor, &[Up]), "two|");
        assert_eq!(after(&mut editor, &[Up, Up]), "one\n1|");
        assert_eq!(after(&mut editor, &[Down, Down, Down]), "draft|");
        assert_eq!(after(&mut editor, &[Up, Left]), "tw|o");
        editor.insert("!");
        assert_eq!(editor.text(), "tw!o");
    }
}
