//! Reads and writes the byte encoding that the types of this folder share: little-endian integers,
//! with a count or a length before everything whose size varies.

use bytes::Bytes;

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

/// Reads fields from the front of a slice. Each method checks that the field is complete. Those that begin with `checked` are for bytes
/// in which that is known, and panic otherwise.
pub(super) struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    pub(super) fn u32(&mut self) -> Result<u32, DecodeError> {
        self.array().map(u32::from_le_bytes)
    }

    pub(super) fn u64(&mut self) -> Result<u64, DecodeError> {
        self.array().map(u64::from_le_bytes)
    }

    /// The number of elements that follow, each of which takes at least `element_bytes_min`. A
    /// count that the remaining bytes can't hold is refused here, so the caller can allocate room
    /// for all elements.
    pub(super) fn count(&mut self, element_bytes_min: usize) -> Result<usize, DecodeError> {
        let count = self.u32()?;
        let needed = u64::from(count) * element_bytes_min as u64;
        self.check(needed)?;
        Ok(count as usize)
    }

    /// Bytes with their length before them.
    pub(super) fn bytes(&mut self) -> Result<&'a [u8], DecodeError> {
        let len = self.count(1)?;
        let (bytes, rest) = self.rest.split_at(len);
        self.rest = rest;
        Ok(bytes)
    }

    /// What [`push_sorted_values`] wrote.
    pub(super) fn sorted_values(&mut self) -> Result<Vec<Bytes>, DecodeError> {
        let count = self.count(4)?;
        let mut values: Vec<Bytes> = Vec::with_capacity(count);
        let mut last = None;
        for _ in 0..count {
            let value = self.value_after(last)?;
            values.push(Bytes::copy_from_slice(value));
            last = Some(value);
        }
        Ok(values)
    }

    /// One of sorted values: bytes that are greater than the last ones.
    pub(super) fn value_after(&mut self, last: Option<&[u8]>) -> Result<&'a [u8], DecodeError> {
        let value = self.bytes()?;
        match last.is_some_and(|last| last >= value) {
            true => Err(DecodeError::ValueOutOfOrder),
            false => Ok(value),
        }
    }

    #[inline]
    pub(super) fn checked_u32(&mut self) -> u32 {
        u32::from_le_bytes(self.checked_array())
    }

    #[inline]
    pub(super) fn checked_u64(&mut self) -> u64 {
        u64::from_le_bytes(self.checked_array())
    }

    #[inline]
    pub(super) fn checked_bytes(&mut self) -> &'a [u8] {
        let len = self.checked_u32() as usize;
        let (bytes, rest) = self.rest.split_at(len);
        self.rest = rest;
        bytes
    }

    #[inline]
    fn checked_array<const N: usize>(&mut self) -> [u8; N] {
        let (array, rest) = self
            .rest
            .split_first_chunk()
            .expect("the length is checked");
        self.rest = rest;
        *array
    }

    /// Checks that nothing is left.
    pub(super) fn finish(self) -> Result<(), DecodeError> {
        match self.rest.len() {
            0 => Ok(()),
            left => Err(DecodeError::TrailingBytes(left as u64)),
        }
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        self.check(N as u64)?;
        Ok(self.checked_array())
    }

    fn check(&self, needed: u64) -> Result<(), DecodeError> {
        let left = self.rest.len() as u64;
        if needed > left {
            return Err(DecodeError::Truncated { needed, left });
        }
        Ok(())
    }
}

/// Appends a count or length.
pub(super) fn push_count(count: usize, out: &mut Vec<u8>) {
    let count = u32::try_from(count).expect("fewer than 2³² elements");
    out.extend_from_slice(&count.to_le_bytes());
}

/// Appends `bytes` with their length before them.
pub(super) fn push_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    push_count(bytes.len(), out);
    out.extend_from_slice(bytes);
}

/// Appends values that are sorted and unique: their count, then each with its length before it.
pub(super) fn push_sorted_values(values: &[Bytes], out: &mut Vec<u8>) {
    push_count(values.len(), out);
    for value in values {
        push_bytes(value, out);
    }
}
