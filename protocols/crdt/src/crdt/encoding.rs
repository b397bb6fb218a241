//! Reads and writes the byte encoding that the types of this folder share: little-endian integers,
//! with a count or a length before everything whose size varies.

use std::fmt::Debug;

use bytes::Bytes;
use seedbed_codec::ReadError;
pub(super) use seedbed_codec::{push_bytes, push_count};

use super::map::NESTING_MAX;
use crate::versioning::{self, ActorId, Dot, VersionVector};

/// Why bytes are not a valid encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum DecodeError {
    /// The bytes end too early, or a count or length is corrupt.
    #[error("{needed} bytes are needed, but only {left} are left")]
    Truncated {
        /// Bytes that the next field needs.
        needed: u64,
        /// Bytes that are left.
        left: u64,
    },
    /// The encoding ends before the bytes do.
    #[error("{0} bytes follow the end of the encoding")]
    TrailingBytes(u64),
    /// A version vector is damaged.
    #[error("in a version vector: {0}")]
    Vector(#[from] versioning::DecodeError),
    /// Elements, fields and dots are sorted, and each is stored once.
    #[error("an entry is duplicated or out of order")]
    OutOfOrder,
    /// An entry that says nothing is not stored.
    #[error("an entry is empty")]
    EmptyEntry,
    /// The causal context contains the dots of everything that is stored.
    #[error("the event {0} is missing from the causal context, or is used twice")]
    UnexpectedDot(Dot),
    /// A bounded counter has no replica that used more rights than it had.
    #[error("actor {0} has used more rights than it had")]
    Overspent(ActorId),
    /// A byte that tells variants apart has none of their values.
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

/// Has an exact encoding: equal values have equal bytes, and no other bytes are accepted.
pub trait Encode: Clone + Debug + Eq {
    /// The length of the encoding: what it costs to send or store the value.
    fn size_bytes(&self) -> usize;

    /// Appends the encoding.
    fn encode(&self, out: &mut Vec<u8>);

    /// Reads an encoding that other fields may follow.
    ///
    /// # Errors
    /// If [`encode`](Self::encode) never writes these bytes.
    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError>;

    /// Reads an encoding. `bytes` must hold nothing else.
    ///
    /// # Errors
    /// If [`encode`](Self::encode) never writes these bytes.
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

/// Of an element of a set, the dot says it all.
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

/// Bytes of a dot in the encoding.
pub(super) const DOT_BYTES: usize = 4 + 8;

/// Reads fields from the front of a slice. Each method checks that the field is complete.
pub struct Reader<'a> {
    fields: seedbed_codec::Reader<'a>,
    /// The number of maps around the next field.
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

    /// The number of elements that follow, each of which takes at least `element_bytes_min`. A
    /// count that the remaining bytes can't hold is refused here, so the caller can allocate room
    /// for all elements.
    pub(super) fn count(&mut self, element_bytes_min: usize) -> Result<usize, DecodeError> {
        Ok(self.fields.count(element_bytes_min)?)
    }

    /// Bytes with their length before them.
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

    /// Reads the fields of a map. Without a limit, a few bytes for each level would overflow the
    /// stack.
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

    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        Ok(self.fields.array()?)
    }
}

pub(super) fn push_dot(dot: Dot, out: &mut Vec<u8>) {
    out.extend_from_slice(&dot.actor.0.to_le_bytes());
    out.extend_from_slice(&dot.counter.to_le_bytes());
}
