//! Operations, the form in which replicas send edits to each other.

use seedbed_codec::varint;

use super::encoding::{DecodeError, Reader, push_bytes, push_dot};
use super::run::{Change, Run, RunKind, character_count};
use super::short_text::ShortText;
use crate::versioning::Dot;

/// An edit that deletes some characters and inserts others in their place.
///
/// Each character is a separate event, numbered per actor. The edit's position refers to the text
/// that its author saw. That text is the result of the author's own earlier events, the operation's
/// *parents*, and everything that they depend on.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Operation {
    /// The first event.
    pub(super) first: Dot,
    /// The latest events that the author had seen. The list is empty if there were none, or if the
    /// only one was the author's own previous event.
    pub(super) parents: Vec<Dot>,
    /// The deletion, which holds the edit's position even if nothing is deleted.
    pub(super) deletion: Run,
    pub(super) inserted: ShortText,
}

impl Operation {
    /// Returns the text that the edit inserts.
    pub fn inserted(&self) -> &str {
        &self.inserted
    }

    /// Returns the number of characters that the edit deletes.
    pub fn deleted(&self) -> usize {
        self.deletion.length as usize
    }

    /// Returns the position of the first deleted character, or the insertion point, in the text
    /// that the author saw.
    pub fn position(&self) -> usize {
        self.deletion.start() as usize
    }

    /// Appends the operation's encoding. All numbers are variable-length integers with 7 bits per
    /// byte:
    ///
    /// ```text
    /// actor, counter of the first event
    /// number of parents, then actor and counter of each
    /// 2 × deleted characters, + 1 if they are deleted backwards
    /// position of the first event
    /// length of the inserted text in bytes, the text as UTF-8
    /// ```
    pub fn encode(&self, out: &mut Vec<u8>) {
        push_dot(self.first, out);
        varint::push(self.parents.len() as u64, out);
        self.parents
            .iter()
            .for_each(|parent| push_dot(*parent, out));
        let is_backspace = self.deletion.kind == RunKind::Backspace;
        let deleted = u64::from(self.deletion.length) * 2 + u64::from(is_backspace);
        varint::push(deleted, out);
        varint::push(u64::from(self.deletion.position), out);
        push_bytes(self.inserted.as_bytes(), out);
    }

    /// Decodes the output of [`encode`](Self::encode). `bytes` must contain the encoding and
    /// nothing else.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let first = reader.dot()?;
        let parents = reader.parents(first)?;
        let deleted = reader.varint()?;
        let deletion = Run {
            kind: match deleted % 2 {
                0 => RunKind::Delete,
                _ => RunKind::Backspace,
            },
            position: reader.number()?,
            length: u32::try_from(deleted / 2).map_err(|_| DecodeError::OutOfRange(deleted))?,
        };
        let inserted = ShortText::from(reader.text()?);
        reader.finish()?;
        if !deletion.is_valid() {
            return Err(DecodeError::OutOfRange(deleted));
        }
        Ok(Self {
            first,
            parents,
            deletion,
            inserted,
        })
    }

    /// Returns the deletion and the insertion as changes, omitting either if it is empty.
    pub(super) fn changes(&self) -> impl Iterator<Item = Change<'_>> {
        let deletion = Change {
            first: self.first,
            lamport: 0,
            parents: &self.parents,
            run: self.deletion,
            text: "",
        };
        let deleted = self.deletion.length;
        let length = character_count(&self.inserted);
        let insertion = Change {
            first: Dot {
                actor: self.first.actor,
                counter: self.first.counter + u64::from(deleted),
            },
            parents: if deleted == 0 { &self.parents } else { &[] },
            run: Run::insert(self.deletion.start(), length),
            text: &self.inserted,
            ..deletion
        };
        let changes = [deletion, insertion].into_iter();
        changes.filter(|change| change.run.length > 0)
    }
}

impl From<Change<'_>> for Operation {
    fn from(change: Change<'_>) -> Self {
        let deletion = match change.run.kind {
            RunKind::Insert => Run::delete(change.run.position, 0),
            RunKind::Delete | RunKind::Backspace => change.run,
        };
        Self {
            first: change.first,
            parents: change.parents.to_vec(),
            deletion,
            inserted: change.text.into(),
        }
    }
}
