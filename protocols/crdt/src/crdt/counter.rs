//! Counters that replicas increment independently.

use super::encoding::{DecodeError, Encode, Reader};
use super::mergeable::Mergeable;
use crate::versioning::{ActorId, VersionVector};

/// A counter that only grows (G-counter), for page views or requests.
///
/// Each replica keeps its own count, and the value is the sum of these counts. A single number
/// would not be enough. If two replicas both went from 5 to 6, the merged value could be either 6
/// or 7.
///
/// Merging never counts an increment twice. However, an increment is counted twice if a client
/// retries it after the response is lost. All counters in this module share this anomaly.
///
/// Akka provides this type as `GCounter`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GrowOnlyCounter {
    /// The total counted by each replica. As in a version vector, the greater number is the more
    /// recent.
    totals: VersionVector,
}

impl GrowOnlyCounter {
    /// Adds `amount` at the replica `actor`. Each replica's total saturates at 2⁶⁴ − 1.
    pub fn increment(&mut self, actor: ActorId, amount: u64) -> Self {
        let total = self.totals.get(actor).saturating_add(amount);
        self.totals.set(actor, total);
        let totals = [(actor, total)].into_iter().collect();
        Self { totals }
    }

    /// Returns the sum of all replicas' totals.
    pub fn value(&self) -> u128 {
        self.totals.iter().map(|(_, total)| u128::from(total)).sum()
    }
}

impl Mergeable for GrowOnlyCounter {
    fn merge(&mut self, other: &Self) {
        self.totals.join(&other.totals);
    }

    fn covers(&self, other: &Self) -> bool {
        self.totals.dominates(&other.totals)
    }
}

impl Encode for GrowOnlyCounter {
    /// Appends the totals, encoded as a [version vector](VersionVector::encode).
    fn encode(&self, out: &mut Vec<u8>) {
        self.totals.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let totals = reader.vector()?;
        Ok(Self { totals })
    }

    fn size_bytes(&self) -> usize {
        self.totals.size_bytes()
    }
}

/// A counter that can be incremented and decremented (PN-counter), such as a count of likes or
/// group members.
///
/// It consists of two grow-only counters, and its value is their difference. The anomaly is that
/// the value can drop below any limit that the replicas check. If two replicas both see that one
/// ticket is left, both can sell it. Use a [`BoundedCounter`](super::BoundedCounter) if that is
/// unacceptable.
///
/// Riak's counters and Akka's `PNCounter` are of this type. Cassandra's counters also sum one
/// number per replica.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct UpDownCounter {
    up: GrowOnlyCounter,
    down: GrowOnlyCounter,
}

impl UpDownCounter {
    /// Adds `amount` at the replica `actor`.
    pub fn increment(&mut self, actor: ActorId, amount: u64) -> Self {
        Self {
            up: self.up.increment(actor, amount),
            down: GrowOnlyCounter::default(),
        }
    }

    /// Subtracts `amount` at the replica `actor`.
    pub fn decrement(&mut self, actor: ActorId, amount: u64) -> Self {
        Self {
            up: GrowOnlyCounter::default(),
            down: self.down.increment(actor, amount),
        }
    }

    /// Returns the sum of all increments minus the sum of all decrements.
    pub fn value(&self) -> i128 {
        self.up.value() as i128 - self.down.value() as i128
    }
}

impl Mergeable for UpDownCounter {
    fn merge(&mut self, other: &Self) {
        self.up.merge(&other.up);
        self.down.merge(&other.down);
    }

    fn covers(&self, other: &Self) -> bool {
        self.up.covers(&other.up) && self.down.covers(&other.down)
    }
}

impl Encode for UpDownCounter {
    /// Appends the increments and then the decrements.
    fn encode(&self, out: &mut Vec<u8>) {
        self.up.encode(out);
        self.down.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (up, down) = (Encode::read(reader)?, Encode::read(reader)?);
        Ok(Self { up, down })
    }

    fn size_bytes(&self) -> usize {
        self.up.size_bytes() + self.down.size_bytes()
    }
}
