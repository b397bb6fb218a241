//! The byte encoding shared by the types in this folder. Integers are little-endian, and every
//! variable-size field is prefixed with a count or length.

use bytes::Bytes;
use seedbed_codec::ReadError;
pub(super) use seedbed_codec::{Reader, push_bytes, push_count};

use super::ActorId;

/// The reason why a byte sequence is not a valid encoding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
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
    /// An actor's entry is duplicated or out of order.
    #[error("the entry of actor {0} is duplicated or out of order")]
    ActorOutOfOrder(ActorId),
    /// An actor's counter is zero, but counters start at 1.
    #[error("the counter of actor {0} is zero")]
    ZeroCounter(ActorId),
    /// The counters of an actor's values are not in descending order, or are out of range for the
    /// actor's own counter.
    #[error(
        "a value of actor {actor} has the counter {counter}, which is out of order or out of range"
    )]
    CounterOutOfOrder {
        /// The actor whose value is invalid.
        actor: ActorId,
        /// The counter of the value.
        counter: u64,
    },
    /// A list of values that must be sorted and unique has a duplicate or out-of-order value.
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

/// Reads the output of [`push_sorted_values`].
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

/// Reads the next value of a sorted list, which must be greater than `last`.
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

/// Appends a sorted list of unique values as a count followed by each length-prefixed value.
pub(super) fn push_sorted_values(values: &[Bytes], out: &mut Vec<u8>) {
    push_count(values.len(), out);
    for value in values {
        push_bytes(value, out);
    }
}
