//! The byte encoding shared by the types in this folder. Integers are little-endian, and every
//! variable-size item is preceded by its count or length.

use std::fmt::Debug;

use bytes::Bytes;
use seedbed_codec::ReadError;
pub(super) use seedbed_codec::{push_bytes, push_count};

use super::map::NESTING_MAX;
use crate::versioning::{self, ActorId, Dot, VersionVector};

/// The reason why a byte sequence is not a valid encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum DecodeError {
    /// The input ends too early, or a count or length is corrupt.
    #[error("{needed} bytes are needed, but only {left} are left")]
    Truncated {
        /// The number of bytes that the next field needs.
        needed: u64,
        /// The number of bytes remaining.
        left: u64,
    },
    /// The input has extra bytes after the end of the encoding.
    #[error("{0} bytes follow the end of the encoding")]
    TrailingBytes(u64),
    /// A version vector is corrupt.
    #[error("in a version vector: {0}")]
    Vector(#[from] versioning::DecodeError),
    /// Elements, fields or dots are duplicated or not in sorted order.
    #[error("an entry is duplicated or out of order")]
    OutOfOrder,
    /// An entry is empty. Empty entries are never encoded.
    #[error("an entry is empty")]
    EmptyEntry,
    /// A dot is inconsistent with the causal context, which must contain the dots of all stored
    /// items.
    #[error("the event {0} is missing from the causal context, or is used twice")]
    UnexpectedDot(Dot),
    /// A replica of a bounded counter has used more rights than it had.
    #[error("actor {0} has used more rights than it had")]
    Overspent(ActorId),
    /// A tag byte does not match any variant.
    #[error("{0} is not a valid tag here")]
    UnknownTag(u8),
    /// Maps are nested more deeply than [`NESTING_MAX`].
    #[error("the maps are nested too deeply")]
    NestedTooDeeply,
}

impl From<ReadError> for DecodeError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Truncated { needed, left } => Self::Truncated { needed, left },
            ReadError::TrailingBytes(left) => Self::TrailingBytes(left),
        }
    }
}

/// A type with a canonical encoding. Equal values encode to the same bytes, and decoding accepts no
/// other representation.
pub trait Encode: Clone + Debug + Eq {
    /// Returns the length of the encoding, which is the cost of sending or storing the value.
    fn size_bytes(&self) -> usize;

    /// Appends the value's encoding to `out`.
    fn encode(&self, out: &mut Vec<u8>);

    /// Decodes a value from `reader`, which may contain further fields after it.
    ///
    /// # Errors
    /// Returns an error if [`encode`](Self::encode) could not have produced these bytes.
    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError>;

    /// Decodes a value that occupies all of `bytes`.
    ///
    /// # Errors
    /// Returns an error if [`encode`](Self::encode) could not have produced these bytes.
    fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader {
            fields: seedbed_codec::Reader::new(bytes),
            depth: 0,
        };
        let value = Self::read(&mut reader)?;
        reader.fields.finish()?;
        Ok(value)
    }
}

/// A set element needs no value besides its dot, so `()` is encoded as zero bytes.
impl Encode for () {
    fn size_bytes(&self) -> usize {
        0
    }

    fn encode(&self, _: &mut Vec<u8>) {}

    fn read(_: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(())
    }
}

impl Encode for Bytes {
    fn size_bytes(&self) -> usize {
        4 + self.len()
    }

    fn encode(&self, out: &mut Vec<u8>) {
        push_bytes(self, out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        reader.bytes()
    }
}

/// The size of an encoded dot, in bytes.
pub(super) const DOT_BYTES: usize = 4 + 8;

/// A cursor that reads fields from the front of a slice. Each method checks that the field is
/// complete.
pub struct Reader<'a> {
    fields: seedbed_codec::Reader<'a>,
    /// The number of maps that enclose the next field.
    depth: usize,
}

impl Reader<'_> {
    pub(super) fn u8(&mut self) -> Result<u8, DecodeError> {
        Ok(self.fields.u8()?)
    }

    pub(super) fn flag(&mut self) -> Result<bool, DecodeError> {
        match self.u8()? {
            0 => Ok(false),
            1 => Ok(true),
            tag => Err(DecodeError::UnknownTag(tag)),
        }
    }

    pub(super) fn u32(&mut self) -> Result<u32, DecodeError> {
        Ok(self.fields.u32()?)
    }

    pub(super) fn u64(&mut self) -> Result<u64, DecodeError> {
        Ok(self.fields.u64()?)
    }

    /// Reads the number of elements that follow, each of which occupies at least
    /// `element_bytes_min` bytes. A count too large for the remaining input is rejected, so the
    /// caller can safely allocate space for all elements.
    pub(super) fn count(&mut self, element_bytes_min: usize) -> Result<usize, DecodeError> {
        Ok(self.fields.count(element_bytes_min)?)
    }

    /// Reads a length-prefixed byte string.
    pub(super) fn bytes(&mut self) -> Result<Bytes, DecodeError> {
        Ok(Bytes::copy_from_slice(self.fields.bytes()?))
    }

    pub(super) fn dot(&mut self) -> Result<Dot, DecodeError> {
        let (actor, counter) = (ActorId(self.u32()?), self.u64()?);
        let dot = Dot { actor, counter };
        // Counters start at 1.
        if counter == 0 {
            return Err(DecodeError::UnexpectedDot(dot));
        }
        Ok(dot)
    }

    pub(super) fn vector(&mut self) -> Result<VersionVector, DecodeError> {
        let entries = self.fields.clone().count(4 + 8)?;
        let encoding = self.fields.take(4 + entries * (4 + 8))?;
        Ok(VersionVector::decode(encoding)?)
    }

    /// Reads the fields of a map, enforcing the nesting limit. Without the limit, an input with
    /// only a few bytes per level could overflow the stack.
    pub(super) fn nested<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, DecodeError>,
    ) -> Result<T, DecodeError> {
        if self.depth == NESTING_MAX {
            return Err(DecodeError::NestedTooDeeply);
        }
        self.depth += 1;
        let fields = read(self)?;
        self.depth -= 1;
        Ok(fields)
    }
}

pub(super) fn push_dot(dot: Dot, out: &mut Vec<u8>) {
    out.extend_from_slice(&dot.actor.0.to_le_bytes());
    out.extend_from_slice(&dot.counter.to_le_bytes());
}
