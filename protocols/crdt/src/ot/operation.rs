//! Text operations, which describe the characters that an edit retains, inserts and deletes.

use ropey::Rope;

use super::parts::ComponentSlice;

/// One component of a [`TextOperation`]. Counts are in characters (Unicode scalar values).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Component {
    /// Skips the given number of characters, leaving them unchanged.
    Retain(usize),
    /// Inserts the given text.
    Insert(String),
    /// Deletes the given number of characters.
    Delete(usize),
}

/// A sequence of components that are applied in order from the start of a text. Any text after the
/// last component is unchanged.
///
/// ```text
///   text         milk, eggs
///   operation    retain 4, insert " and flour", delete 6
///   result       milk and flour
/// ```
///
/// Operations are kept in normal form, in which no component is empty, adjacent components have
/// different kinds, and the last component is not a retain. Operations that perform the same steps
/// are therefore equal, regardless of how they were built.
///
/// An insertion next to a deletion can come before or after it. Both orders produce the same text,
/// but they are different operations. If another user inserts text inside the deleted range, the
/// order decides which of the two insertions comes first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct TextOperation {
    components: Vec<Component>,
}

/// A single replacement in a text, as reported by an editor. Counts are in characters.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TextEdit {
    /// The number of characters that precede the edit's position.
    pub position: usize,
    /// The number of characters deleted at the position.
    pub delete_count: usize,
    /// The text inserted at the position.
    pub insert: String,
}

/// The error returned when an operation extends beyond the end of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("the operation needs a text of {needed} characters, but this one has {len}")]
pub struct OutOfRangeError {
    /// The text length that the operation requires, in characters.
    pub needed: usize,
    /// The length of the text, in characters.
    pub len: usize,
}

impl From<TextEdit> for TextOperation {
    fn from(edit: TextEdit) -> Self {
        let components = [
            Component::Retain(edit.position),
            Component::Insert(edit.insert),
            Component::Delete(edit.delete_count),
        ];
        components.into_iter().collect()
    }
}

impl FromIterator<Component> for TextOperation {
    fn from_iter<I: IntoIterator<Item = Component>>(components: I) -> Self {
        let mut operation = Self::default();
        for component in components {
            operation.push(ComponentSlice::from(&component));
        }
        operation.trim();
        operation
    }
}

impl TextOperation {
    /// Returns the components in text order.
    pub fn components(&self) -> &[Component] {
        &self.components
    }

    /// Returns whether the operation has no effect.
    pub fn is_empty(&self) -> bool {
        self.components.is_empty()
    }

    /// Returns the minimum length, in characters, of a text to which the operation can be applied.
    pub fn len_needed(&self) -> usize {
        let counts = self.components.iter().map(|component| match component {
            Component::Retain(count) | Component::Delete(count) => *count,
            Component::Insert(_) => 0,
        });
        // An edit can specify any position, so the sum may overflow. Saturating is safe, because no
        // text is that long.
        counts.fold(0, usize::saturating_add)
    }

    /// Applies the operation to `text`.
    ///
    /// # Errors
    /// Returns an error and leaves the text unchanged if the text is too short.
    pub fn apply(&self, text: &mut Rope) -> Result<(), OutOfRangeError> {
        self.check(text.len_chars())?;
        let mut position = 0;
        for component in &self.components {
            match component {
                Component::Retain(count) => position += count,
                Component::Insert(inserted) => {
                    text.insert(position, inserted);
                    position += inserted.chars().count();
                }
                Component::Delete(count) => text.remove(position..position + count),
            }
        }
        Ok(())
    }

    /// Checks that a text of `len` characters is long enough for the operation.
    pub(super) fn check(&self, len: usize) -> Result<(), OutOfRangeError> {
        let needed = self.len_needed();
        if needed > len {
            return Err(OutOfRangeError { needed, len });
        }
        Ok(())
    }

    /// Appends all or part of a component. Call [`trim`](Self::trim) after appending the last part.
    pub(super) fn push(&mut self, part: ComponentSlice<'_>) {
        match (self.components.last_mut(), part) {
            (
                _,
                ComponentSlice::Retain(0) | ComponentSlice::Insert("") | ComponentSlice::Delete(0),
            ) => {}
            (Some(Component::Retain(last)), ComponentSlice::Retain(count))
            | (Some(Component::Delete(last)), ComponentSlice::Delete(count)) => {
                *last = last.saturating_add(count);
            }
            (Some(Component::Insert(last)), ComponentSlice::Insert(text)) => last.push_str(text),
            (_, ComponentSlice::Retain(count)) => self.components.push(Component::Retain(count)),
            (_, ComponentSlice::Insert(text)) => {
                self.components.push(Component::Insert(text.to_owned()));
            }
            (_, ComponentSlice::Delete(count)) => self.components.push(Component::Delete(count)),
        }
    }

    /// Removes a trailing retain.
    pub(super) fn trim(&mut self) {
        if let Some(Component::Retain(_)) = self.components.last() {
            self.components.pop();
        }
    }
}
