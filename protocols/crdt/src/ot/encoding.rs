//! The byte encoding of operations: for each component its kind and length in one variable-length
//! integer, and after it the inserted text.

use seedbed_codec::varint::{self, VarintError};

use super::parts::Part;
use super::{CommittedOperation, Component, Revision, TextOperation};
use crate::versioning::{ActorId, Dot};

/// Why bytes are not a valid encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum DecodeError {
    /// The bytes end within a field.
    #[error("the encoding is truncated")]
    Truncated,
    /// An integer takes more bytes than it needs, or is out of range.
    #[error("an integer is out of range or not in its shortest form")]
    InvalidInteger,
    /// The lowest two bits of a component are 0, 1 or 2.
    #[error("a component has an unknown kind")]
    UnknownKind,
    /// An inserted text is not UTF-8.
    #[error("an inserted text is not valid UTF-8")]
    InvalidText,
    /// Operations are stored in their normal form.
    #[error("a component is empty, could be part of the one before it, or has no effect")]
    NotNormal,
}

const RETAIN: u64 = 0;
const INSERT: u64 = 1;
const DELETE: u64 = 2;

impl TextOperation {
    /// Appends the encoding. Each component starts with four times its length plus its kind (retain
    /// 0, insert 1, delete 2), as a little-endian base-128 integer. The length is in characters.
    /// For an insertion it is in bytes, and the text follows in UTF-8.
    ///
    /// # Panics
    /// If a component has 2³² characters or more, which no text has.
    pub fn encode(&self, out: &mut Vec<u8>) {
        for component in self.components() {
            varint::push(header(component), out);
            if let Component::Insert(text) = component {
                out.extend_from_slice(text.as_bytes());
            }
        }
    }

    /// The length of the encoding.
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

    /// Reads what [`encode`](Self::encode) wrote. `bytes` must hold the encoding and nothing else.
    ///
    /// # Errors
    /// If `encode` never writes these bytes.
    pub fn decode(mut bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut operation = Self::default();
        while !bytes.is_empty() {
            let header = take_integer(&mut bytes)?;
            let len = u32::try_from(header >> 2).map_err(|_| DecodeError::InvalidInteger)?;
            let part = match header & 3 {
                RETAIN => Part::Retain(len as usize),
                DELETE => Part::Delete(len as usize),
                INSERT => {
                    let (text, rest) = bytes
                        .split_at_checked(len as usize)
                        .ok_or(DecodeError::Truncated)?;
                    bytes = rest;
                    Part::Insert(std::str::from_utf8(text).map_err(|_| DecodeError::InvalidText)?)
                }
                _ => return Err(DecodeError::UnknownKind),
            };
            // An empty part, or one of the same kind as the last, adds no component.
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
    /// Appends the encoding: the revision, the author and the counter as little-endian base-128
    /// integers, then the [operation](TextOperation::encode).
    pub fn encode(&self, out: &mut Vec<u8>) {
        for integer in self.integers() {
            varint::push(integer, out);
        }
        self.operation.encode(out);
    }

    /// The length of the encoding.
    pub fn size_bytes(&self) -> usize {
        let integers = self.integers().map(varint::size_bytes);
        integers.iter().sum::<usize>() + self.operation.size_bytes()
    }

    /// Reads what [`encode`](Self::encode) wrote. `bytes` must hold the encoding and nothing else.
    ///
    /// # Errors
    /// If `encode` never writes these bytes.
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

/// The length and kind of a component in one number.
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
