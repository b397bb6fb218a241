//! Operations on text: what an edit retains, inserts and deletes.

use ropey::Rope;

use super::parts::Part;

/// One component of a [`TextOperation`]. Counts are in characters (Unicode scalar values).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Component {
    /// Skips this many characters and leaves them as they are.
    Retain(usize),
    /// Inserts a text.
    Insert(String),
    /// Deletes this many characters.
    Delete(usize),
}

/// Walks through a text from its beginning and changes it on the way. What follows the last
/// component stays as it is.
///
/// ```text
///   text         milk, eggs
///   operation    retain 4, insert " and flour", delete 6
///   result       milk and flour
/// ```
///
/// Operations are kept normal: no component is empty, neighbours are of different kinds, and the
/// last one is no retain. So operations that do the same steps are equal, however they were put
/// together.
///
/// An insertion beside a deletion can come before or after it. Both give the same text, but they
/// are different operations: the place decides on which side the text ends up of what another user
/// inserts in the middle of the deleted part.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct TextOperation {
    components: Vec<Component>,
}

/// One replacement in a text, as an editor reports it. Counts are in characters.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TextEdit {
    /// The number of characters before the change.
    pub position: usize,
    /// How many characters are deleted there.
    pub delete_count: usize,
    /// The text that is inserted there.
    pub insert: String,
}

/// An operation reaches beyond the end of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("the operation needs a text of {needed} characters, but this one has {len}")]
pub struct OutOfRangeError {
    /// The length that the operation needs, in characters.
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
            operation.push(Part::from(&component));
        }
        operation.trim();
        operation
    }
}

impl TextOperation {
    /// The components, in the order of the text.
    pub fn components(&self) -> &[Component] {
        &self.components
    }

    /// Whether it changes nothing.
    pub fn is_empty(&self) -> bool {
        self.components.is_empty()
    }

    /// The length that a text must have at least, in characters.
    pub fn len_needed(&self) -> usize {
        let counts = self.components.iter().map(|component| match component {
            Component::Retain(count) | Component::Delete(count) => *count,
            Component::Insert(_) => 0,
        });
        // An edit can name any position. Where the sum saturates, no text is long enough.
        counts.fold(0, usize::saturating_add)
    }

    /// Changes `text`.
    ///
    /// # Errors
    /// If the text is too short, which leaves it unchanged.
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

    /// Checks that a text of `len` characters is long enough.
    pub(super) fn check(&self, len: usize) -> Result<(), OutOfRangeError> {
        let needed = self.len_needed();
        if needed > len {
            return Err(OutOfRangeError { needed, len });
        }
        Ok(())
    }

    /// Appends a part of a component. After the last one comes [`trim`](Self::trim).
    pub(super) fn push(&mut self, part: Part<'_>) {
        match (self.components.last_mut(), part) {
            (_, Part::Retain(0) | Part::Insert("") | Part::Delete(0)) => {}
            (Some(Component::Retain(last)), Part::Retain(count))
            | (Some(Component::Delete(last)), Part::Delete(count)) => {
                *last = last.saturating_add(count);
            }
            (Some(Component::Insert(last)), Part::Insert(text)) => last.push_str(text),
            (_, Part::Retain(count)) => self.components.push(Component::Retain(count)),
            (_, Part::Insert(text)) => self.components.push(Component::Insert(text.to_owned())),
            (_, Part::Delete(count)) => self.components.push(Component::Delete(count)),
        }
    }

    /// Removes a retain at the end.
    pub(super) fn trim(&mut self) {
        if let Some(Component::Retain(_)) = self.components.last() {
            self.components.pop();
        }
    }
}
