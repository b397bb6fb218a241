//! Registers: one value that writes replace.

use bytes::Bytes;
use seedbed_sim::WallTime;

use super::dot_store::Causal;
use super::dots::Dots;
use super::encoding::{DecodeError, Encode, Reader};
use super::mergeable::Mergeable;
use crate::versioning::{ActorId, HybridTimestamp, LamportTimestamp};

/// A register that keeps the write with the greatest timestamp: a [`WallTime`], a
/// [`LamportTimestamp`] or a [`HybridTimestamp`].
///
/// It is the simplest type, and the one that loses data: of concurrent writes all but one are gone,
/// and nobody is told. With wall clocks, a write can even lose against an older one that its client
/// has read, if that came from a replica whose clock was ahead. Logical and hybrid clocks exclude
/// that.
///
/// Cassandra does this for each cell and Redis Enterprise for each string, both with wall clocks.
/// Akka has it as `LWWRegister`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LastWriterWinsRegister<T> {
    /// Greater tuples win, so that writes with equal timestamps are decided everywhere alike.
    latest: Option<(T, Bytes)>,
}

impl<T> Default for LastWriterWinsRegister<T> {
    fn default() -> Self {
        Self { latest: None }
    }
}

impl<T: Encode + Copy + Ord> LastWriterWinsRegister<T> {
    /// Writes `value` at `time`. A write that is older than the stored one has no effect.
    pub fn put(&mut self, time: T, value: Bytes) -> Self {
        let latest = Some((time, value));
        let delta = Self { latest };
        self.merge(&delta);
        delta
    }

    /// The latest value, if there was a write.
    pub fn value(&self) -> Option<&Bytes> {
        self.latest.as_ref().map(|(_, value)| value)
    }

    /// The timestamp of the latest value.
    pub fn time(&self) -> Option<T> {
        self.latest.as_ref().map(|(time, _)| *time)
    }
}

impl<T: Encode + Copy + Ord> Mergeable for LastWriterWinsRegister<T> {
    fn merge(&mut self, other: &Self) {
        if !self.covers(other) {
            self.clone_from(other);
        }
    }

    fn covers(&self, other: &Self) -> bool {
        self.latest >= other.latest
    }
}

impl<T: Encode + Copy + Ord> Encode for LastWriterWinsRegister<T> {
    fn size_bytes(&self) -> usize {
        let latest = self.latest.as_ref();
        1 + latest.map_or(0, |(time, value)| time.size_bytes() + value.size_bytes())
    }

    /// Appends whether there was a write (u8), and then its timestamp, and the length (u32) and the
    /// bytes of its value.
    fn encode(&self, out: &mut Vec<u8>) {
        out.push(u8::from(self.latest.is_some()));
        if let Some((time, value)) = &self.latest {
            time.encode(out);
            value.encode(out);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let has_write = reader.flag()?;
        let latest = if has_write {
            Some((T::read(reader)?, reader.bytes()?))
        } else {
            None
        };
        Ok(Self { latest })
    }
}

impl Encode for WallTime {
    fn size_bytes(&self) -> usize {
        8
    }

    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.as_nanos().to_le_bytes());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        reader.u64().map(Self::from_nanos)
    }
}

impl Encode for LamportTimestamp {
    fn size_bytes(&self) -> usize {
        8 + 4
    }

    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.counter.to_le_bytes());
        out.extend_from_slice(&self.actor.0.to_le_bytes());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (counter, actor) = (reader.u64()?, ActorId(reader.u32()?));
        Ok(Self { counter, actor })
    }
}

impl Encode for HybridTimestamp {
    fn size_bytes(&self) -> usize {
        8 + 4
    }

    fn encode(&self, out: &mut Vec<u8>) {
        self.wall.encode(out);
        out.extend_from_slice(&self.logical.to_le_bytes());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (wall, logical) = (WallTime::read(reader)?, reader.u32()?);
        Ok(Self { wall, logical })
    }
}

/// A register that keeps all concurrent writes, and leaves the choice to whoever reads them.
///
/// No write is lost. But the register is a set as soon as there is a conflict, and clients have to
/// deal with that. If they merge the values by themselves, what one of them has removed can return,
/// as in the shopping carts of Dynamo.
///
/// Siblings in Riak and conflicting properties in Automerge are of this type. It decides like
/// [`DottedVersions`](crate::versioning::DottedVersions), which suit a store whose clients send
/// the context of their read along, and which have no deltas.
pub type MultiValueRegister = Causal<Dots<Bytes>>;

impl MultiValueRegister {
    /// Writes `value` at the replica `actor`. It replaces the values that the replica has.
    pub fn put(&mut self, actor: ActorId, value: Bytes) -> Self {
        self.update(actor, |values, dot| values.replace(dot, value))
    }

    /// The values, sorted by the dots of their writes. More than one is a conflict.
    pub fn values(&self) -> Vec<&Bytes> {
        self.store.values()
    }
}

impl Dots<Bytes> {
    /// The values of a register, sorted by the dots of their writes.
    pub fn values(&self) -> Vec<&Bytes> {
        self.iter().map(|(_, value)| value).collect()
    }
}
