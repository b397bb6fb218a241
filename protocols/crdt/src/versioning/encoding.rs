//! Reads and writes the byte encoding that the types of this folder share: little-endian integers,
//! with a count or a length before everything whose size varies.

use bytes::Bytes;
use seedbed_codec::ReadError;
pub(super) use seedbed_codec::{Reader, push_bytes, push_count};

use super::ActorId;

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
    /// Entries are sorted by actor, with one entry for each.
    #[error("the entry of actor {0} is duplicated or out of order")]
    ActorOutOfOrder(ActorId),
    /// Counters start at 1.
    #[error("the counter of actor {0} is zero")]
    ZeroCounter(ActorId),
    /// The counters of an actor's values descend from its own counter.
    #[error(
        "a value of actor {actor} has the counter {counter}, which is out of order or out of range"
    )]
    CounterOutOfOrder {
        /// The actor.
        actor: ActorId,
        /// The counter of the value.
        counter: u64,
    },
    /// Values that are not sorted by actor are sorted themselves, and each is stored once.
    #[error("a value is duplicated, outdated or out of order")]
    ValueOutOfOrder,
}

impl From<ReadError> for DecodeError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Truncated { needed, left } => Self::Truncated { needed, left },
            ReadError::TrailingBytes(left) => Self::TrailingBytes(left),
        }
    }
}

/// Reads fields from bytes that were validated earlier. Each method panics if its field is
/// incomplete.
pub(super) trait ReadChecked<'a> {
    fn checked_u32(&mut self) -> u32;
    fn checked_u64(&mut self) -> u64;
    fn checked_bytes(&mut self) -> &'a [u8];
}

impl<'a> ReadChecked<'a> for Reader<'a> {
    #[inline]
    fn checked_u32(&mut self) -> u32 {
        self.u32().expect("the length is checked")
    }

    #[inline]
    fn checked_u64(&mut self) -> u64 {
        self.u64().expect("the length is checked")
    }

    #[inline]
    fn checked_bytes(&mut self) -> &'a [u8] {
        self.bytes().expect("the length is checked")
    }
}

/// What [`push_sorted_values`] wrote.
pub(super) fn read_sorted_values(reader: &mut Reader<'_>) -> Result<Vec<Bytes>, DecodeError> {
    let count = reader.count(4)?;
    let mut values: Vec<Bytes> = Vec::with_capacity(count);
    let mut last = None;
    for _ in 0..count {
        let value = read_value_after(reader, last)?;
        values.push(Bytes::copy_from_slice(value));
        last = Some(value);
    }
    Ok(values)
}

/// One of sorted values: bytes that are greater than the last ones.
pub(super) fn read_value_after<'a>(
    reader: &mut Reader<'a>,
    last: Option<&[u8]>,
) -> Result<&'a [u8], DecodeError> {
    let value = reader.bytes()?;
    if last.is_some_and(|last| last >= value) {
        return Err(DecodeError::ValueOutOfOrder);
    }
    Ok(value)
}

/// Appends values that are sorted and unique: their count, then each with its length before it.
pub(super) fn push_sorted_values(values: &[Bytes], out: &mut Vec<u8>) {
    push_count(values.len(), out);
    for value in values {
        push_bytes(value, out);
    }
}
