//! Registers, which hold a single value that each write replaces.

use bytes::Bytes;
use seedbed_sim::WallTime;

use super::dot_store::Causal;
use super::dots::Dots;
use super::encoding::{DecodeError, Encode, Reader};
use super::mergeable::Mergeable;
use crate::versioning::{ActorId, HybridTimestamp, LamportTimestamp};

/// A register that keeps the write with the greatest timestamp. The timestamp is a [`WallTime`], a
/// [`LamportTimestamp`] or a [`HybridTimestamp`].
///
/// This is the simplest type, but it loses data, because it silently discards all but one of any
/// concurrent writes. With wall clocks, a write can even lose to an older write that its client has
/// read, if the older write came from a replica whose clock was ahead. Logical and hybrid clocks
/// prevent this.
///
/// Cassandra uses this rule for each cell and Redis Enterprise for each string, both with wall
/// clocks. Akka provides the type as `LWWRegister`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LastWriterWinsRegister<T> {
    /// The timestamp and value of the winning write. The greater tuple wins, so all replicas break
    /// timestamp ties in the same way.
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

    /// Returns the latest value, or `None` if the register was never written.
    pub fn value(&self) -> Option<&Bytes> {
        self.latest.as_ref().map(|(_, value)| value)
    }

    /// Returns the timestamp of the latest value.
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

    /// Appends a flag (u8) that indicates whether the register was written. If it was, the
    /// timestamp follows, then the length (u32) and bytes of the value.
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

/// A register that keeps all concurrent writes and lets the reader choose between them.
///
/// No write is lost, but after a conflict the register holds a set of values, which clients must
/// handle. If clients merge the values themselves, an item that one client removed can reappear, as
/// in Dynamo's shopping carts.
///
/// Siblings in Riak and conflicting properties in Automerge are of this type. The register resolves
/// conflicts in the same way as [`DottedVersions`](crate::versioning::DottedVersions). That type
/// has no deltas, and suits stores in which each write carries the context of the client's read.
pub type MultiValueRegister = Causal<Dots<Bytes>>;

impl MultiValueRegister {
    /// Writes `value` at the replica `actor`, replacing all values that the replica currently
    /// holds.
    pub fn put(&mut self, actor: ActorId, value: Bytes) -> Self {
        self.update(actor, |values, dot| values.replace(dot, value))
    }

    /// Returns the values, sorted by the dots of their writes. More than one value indicates a
    /// conflict.
    pub fn values(&self) -> Vec<&Bytes> {
        self.store.values()
    }
}

impl Dots<Bytes> {
    /// Returns the values of a register, sorted by the dots of their writes.
    pub fn values(&self) -> Vec<&Bytes> {
        self.iter().map(|(_, value)| value).collect()
    }
}
