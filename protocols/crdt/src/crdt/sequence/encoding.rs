//! Readers and writers for the fields shared by the encodings in this folder.

use seedbed_codec::ReadError;
use seedbed_codec::varint::{self, VarintError};

use super::SequenceError;
use crate::versioning::{ActorId, Dot};

/// The reason why a byte sequence is not a valid encoding.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The bytes end too early, or a count or length is corrupt.
    #[error("{needed} bytes are needed, but only {left} are left")]
    Truncated {
        /// The number of bytes that the next field needs.
        needed: u64,
        /// The number of bytes that remain.
        left: u64,
    },
    /// Extra bytes follow the end of the encoding.
    #[error("{0} bytes follow the end of the encoding")]
    TrailingBytes(u64),
    /// A number is not in its shortest form, or is too large for its field.
    #[error("the number {0} is out of range or not in its shortest form")]
    OutOfRange(u64),
    /// An entry in a list of actors or parent events is duplicated or out of order.
    #[error("the entry of actor {0} is duplicated or out of order")]
    ActorOutOfOrder(ActorId),
    /// The text is not valid UTF-8.
    #[error("the text is not UTF-8")]
    InvalidText,
    /// The document's text is not a valid LZ4 block.
    #[error("the packed text is damaged")]
    InvalidPacking,
    /// The events do not form a possible history.
    #[error("the history contradicts itself: {0}")]
    InvalidHistory(#[from] SequenceError),
    /// The history is valid, but this is not its canonical encoding.
    #[error("the history is not encoded in its shortest form")]
    NotShortest,
}

impl From<ReadError> for DecodeError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Truncated { needed, left } => Self::Truncated { needed, left },
            ReadError::TrailingBytes(left) => Self::TrailingBytes(left),
        }
    }
}

/// The maximum counter, timestamp or position in an encoding. The limit is higher than the number
/// of events that could fit in memory, but low enough that the sum of two such numbers cannot
/// overflow.
const NUMBER_MAX: u64 = 1 << 30;

/// Reads fields from the front of a slice.
pub(super) struct Reader<'a> {
    fields: seedbed_codec::Reader<'a>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Self {
            fields: seedbed_codec::Reader::new(bytes),
        }
    }

    pub(super) fn u8(&mut self) -> Result<u8, DecodeError> {
        Ok(self.fields.u8()?)
    }

    pub(super) fn varint(&mut self) -> Result<u64, DecodeError> {
        self.fields.varint().map_err(|error| match error {
            VarintError::Truncated => DecodeError::Truncated { needed: 1, left: 0 },
            VarintError::TooLarge(value) | VarintError::Padded(value) => {
                DecodeError::OutOfRange(value)
            }
        })
    }

    pub(super) fn number(&mut self) -> Result<u32, DecodeError> {
        let value = self.varint()?;
        check_number(value)?;
        Ok(value as u32)
    }

    /// Reads the number of elements that follow, each of which takes at least `element_bytes_min`
    /// bytes. Rejects a count that is too large for the remaining bytes, so the caller can safely
    /// allocate room for all elements.
    pub(super) fn count(&mut self, element_bytes_min: u64) -> Result<usize, DecodeError> {
        let count = self.varint()?;
        self.fields
            .require(count.saturating_mul(element_bytes_min))?;
        Ok(count as usize)
    }

    pub(super) fn actor(&mut self) -> Result<ActorId, DecodeError> {
        let value = self.varint()?;
        let actor = u32::try_from(value).map_err(|_| DecodeError::OutOfRange(value))?;
        Ok(ActorId(actor))
    }

    pub(super) fn dot(&mut self) -> Result<Dot, DecodeError> {
        let actor = self.actor()?;
        match u64::from(self.number()?) {
            0 => Err(DecodeError::OutOfRange(0)),
            counter => Ok(Dot { actor, counter }),
        }
    }

    /// Reads the parents of `event`. A parent that belongs to the same actor as `event` must be its
    /// immediate predecessor.
    pub(super) fn parents(&mut self, event: Dot) -> Result<Vec<Dot>, DecodeError> {
        let count = self.count(2)?;
        let mut parents: Vec<Dot> = Vec::with_capacity(count);
        for _ in 0..count {
            let parent = self.dot()?;
            let is_sorted = parents.last().is_none_or(|last| last.actor < parent.actor);
            let is_before = parent.counter + 1 == event.counter;
            if !is_sorted || (parent.actor == event.actor && !is_before) {
                return Err(DecodeError::ActorOutOfOrder(parent.actor));
            }
            parents.push(parent);
        }
        Ok(parents)
    }

    pub(super) fn text(&mut self) -> Result<&'a str, DecodeError> {
        let bytes = self.bytes()?;
        std::str::from_utf8(bytes).map_err(|_| DecodeError::InvalidText)
    }

    /// Reads a length-prefixed byte string.
    pub(super) fn bytes(&mut self) -> Result<&'a [u8], DecodeError> {
        let length = self.count(1)?;
        Ok(self.fields.take(length)?)
    }

    /// Returns the number of bytes that remain.
    pub(super) fn left(&self) -> usize {
        self.fields.rest().len()
    }

    pub(super) fn finish(self) -> Result<(), DecodeError> {
        Ok(self.fields.finish()?)
    }
}

/// Rejects a number that is too large to be a counter, timestamp or position.
pub(super) fn check_number(value: u64) -> Result<(), DecodeError> {
    if value > NUMBER_MAX {
        return Err(DecodeError::OutOfRange(value));
    }
    Ok(())
}

pub(super) fn push_dot(dot: Dot, out: &mut Vec<u8>) {
    varint::push(u64::from(dot.actor.0), out);
    varint::push(dot.counter, out);
}

/// Appends a length-prefixed byte string.
pub(super) fn push_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    varint::push(bytes.len() as u64, out);
    out.extend_from_slice(bytes);
}
