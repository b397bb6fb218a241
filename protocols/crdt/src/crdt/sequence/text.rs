//! The current text of a document.

use super::rope::Rope;

/// A rope with a buffer of recent edits. The buffer is flushed to the rope when an edit occurs at a
/// different position. Because people edit at the cursor, that happens about once in twenty edits.
#[derive(Clone, Debug, Default)]
pub(super) struct Text {
    rope: Rope,
    /// The position at which the buffered edits begin.
    position: usize,
    /// The number of characters that the buffered edits have deleted from the rope.
    deleted: usize,
    /// The text that the buffered edits have inserted.
    inserted: String,
    inserted_length: usize,
}

impl Text {
    /// Returns the number of characters.
    pub(super) fn len(&self) -> usize {
        self.rope.len() - self.deleted + self.inserted_length
    }

    /// Inserts `text`, which has `length` characters, before the character at `position`.
    pub(super) fn insert(&mut self, position: usize, text: &str, length: usize) {
        if position != self.position + self.inserted_length {
            self.flush(position);
        }
        self.inserted.push_str(text);
        self.inserted_length += length;
    }

    /// Deletes the characters from `start` to `end`.
    pub(super) fn delete(&mut self, start: usize, end: usize) {
        let cursor = self.position + self.inserted_length;
        if start > cursor || end < cursor {
            self.flush(start);
            self.deleted = end - start;
            return;
        }
        let from_inserted = (cursor - start).min(self.inserted_length);
        if from_inserted > 0 {
            let mut last = self.inserted.char_indices();
            let kept = last.nth_back(from_inserted - 1);
            self.inserted.truncate(kept.map_or(0, |(offset, _)| offset));
            self.inserted_length -= from_inserted;
        }
        self.position = self.position.min(start);
        self.deleted += end - start - from_inserted;
    }

    /// Returns the text as a single string.
    pub(super) fn to_text(&self) -> String {
        let mut text = String::with_capacity(self.len());
        self.rope.copy_range(0, self.position, &mut text);
        text.push_str(&self.inserted);
        let rest = self.position + self.deleted;
        self.rope.copy_range(rest, self.rope.len(), &mut text);
        text
    }

    /// Applies the buffered edits to the rope, and starts a new buffer at `position`.
    fn flush(&mut self, position: usize) {
        if self.deleted > 0 || self.inserted_length > 0 {
            let end = self.position + self.deleted;
            self.rope
                .replace(self.position, end, &self.inserted, self.inserted_length);
        }
        self.position = position;
        self.deleted = 0;
        self.inserted.clear();
        self.inserted_length = 0;
    }
}
