//! The byte encoding of operations. Each component is a variable-length integer that holds its kind
//! and length, followed by any inserted text.

use seedbed_codec::varint::{self, VarintError};

use super::parts::ComponentSlice;
use super::{CommittedOperation, Component, Revision, TextOperation};
use crate::versioning::{ActorId, Dot};

/// The reason why a byte sequence is not a valid encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum DecodeError {
    /// The input ends in the middle of a field.
    #[error("the encoding is truncated")]
    Truncated,
    /// An integer is out of range or is not in its shortest form.
    #[error("an integer is out of range or not in its shortest form")]
    InvalidInteger,
    /// A component's kind, stored in its lowest two bits, is not 0, 1 or 2.
    #[error("a component has an unknown kind")]
    UnknownKind,
    /// Inserted text is not valid UTF-8.
    #[error("an inserted text is not valid UTF-8")]
    InvalidText,
    /// The operation is not in normal form.
    #[error("a component is empty, could be part of the one before it, or has no effect")]
    NotNormal,
}

const RETAIN: u64 = 0;
const INSERT: u64 = 1;
const DELETE: u64 = 2;

impl TextOperation {
    /// Appends the operation's encoding to `out`. Each component starts with a little-endian
    /// base-128 integer equal to `4 * length + kind`, where the kind is 0 for retain, 1 for insert
    /// and 2 for delete. Retain and delete lengths are in characters. An insertion's length is in
    /// bytes, and its UTF-8 text follows the integer.
    ///
    /// # Panics
    /// Panics if a component has 2³² or more characters. No text is that long.
    pub fn encode(&self, out: &mut Vec<u8>) {
        for component in self.components() {
            varint::push(header(component), out);
            if let Component::Insert(text) = component {
                out.extend_from_slice(text.as_bytes());
            }
        }
    }

    /// Returns the length of the encoding in bytes.
    pub fn size_bytes(&self) -> usize {
        let sizes = self.components().iter().map(|component| {
            let text_bytes = match component {
                Component::Insert(text) => text.len(),
                Component::Retain(_) | Component::Delete(_) => 0,
            };
            varint::size_bytes(header(component)) + text_bytes
        });
        sizes.sum()
    }

    /// Decodes an operation written by [`encode`](Self::encode). `bytes` must contain exactly one
    /// encoding.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(mut bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut operation = Self::default();
        while !bytes.is_empty() {
            let header = take_integer(&mut bytes)?;
            let len = u32::try_from(header >> 2).map_err(|_| DecodeError::InvalidInteger)?;
            let part = match header & 3 {
                RETAIN => ComponentSlice::Retain(len as usize),
                DELETE => ComponentSlice::Delete(len as usize),
                INSERT => {
                    let (text, rest) = bytes
                        .split_at_checked(len as usize)
                        .ok_or(DecodeError::Truncated)?;
                    bytes = rest;
                    ComponentSlice::Insert(
                        std::str::from_utf8(text).map_err(|_| DecodeError::InvalidText)?,
                    )
                }
                _ => return Err(DecodeError::UnknownKind),
            };
            // Pushing a part adds no component if the part is empty or has the same kind as the
            // previous one. Both cases violate the normal form.
            let count = operation.components().len();
            operation.push(part);
            if operation.components().len() == count {
                return Err(DecodeError::NotNormal);
            }
        }
        if let Some(Component::Retain(_)) = operation.components().last() {
            return Err(DecodeError::NotNormal);
        }
        Ok(operation)
    }
}

impl CommittedOperation {
    /// Appends the revision, the author and the counter as little-endian base-128 integers,
    /// followed by the [operation](TextOperation::encode).
    pub fn encode(&self, out: &mut Vec<u8>) {
        for integer in self.integers() {
            varint::push(integer, out);
        }
        self.operation.encode(out);
    }

    /// Returns the length of the encoding in bytes.
    pub fn size_bytes(&self) -> usize {
        let integers = self.integers().map(varint::size_bytes);
        integers.iter().sum::<usize>() + self.operation.size_bytes()
    }

    /// Decodes an operation written by [`encode`](Self::encode). `bytes` must contain exactly one
    /// encoding.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(mut bytes: &[u8]) -> Result<Self, DecodeError> {
        let revision = Revision(take_integer(&mut bytes)?);
        let actor = u32::try_from(take_integer(&mut bytes)?);
        let id = Dot {
            actor: ActorId(actor.map_err(|_| DecodeError::InvalidInteger)?),
            counter: take_integer(&mut bytes)?,
        };
        let operation = TextOperation::decode(bytes)?.into();
        Ok(Self {
            revision,
            id,
            operation,
        })
    }

    fn integers(&self) -> [u64; 3] {
        let actor = self.id.actor.0.into();
        [self.revision.0, actor, self.id.counter]
    }
}

/// Packs a component's length and kind into one integer.
fn header(component: &Component) -> u64 {
    let (len, kind) = match component {
        Component::Retain(count) => (*count, RETAIN),
        Component::Insert(text) => (text.len(), INSERT),
        Component::Delete(count) => (*count, DELETE),
    };
    let len = u32::try_from(len).expect("a component has fewer than 2³² characters");
    u64::from(len) << 2 | kind
}

pub(super) fn take_integer(bytes: &mut &[u8]) -> Result<u64, DecodeError> {
    varint::take(bytes).map_err(|error| match error {
        VarintError::Truncated => DecodeError::Truncated,
        VarintError::TooLarge(_) | VarintError::Padded(_) => DecodeError::InvalidInteger,
    })
}
