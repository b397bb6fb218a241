//! Counters that replicas increment independently.

use super::encoding::{DecodeError, Encode, Reader};
use super::mergeable::Mergeable;
use crate::versioning::{ActorId, VersionVector};

/// A counter that only grows (G-counter), for page views or requests.
///
/// Each replica counts for itself, and the value is the sum. A single number would not do: of two
/// replicas that both went from 5 to 6, nobody could tell whether that makes 6 or 7.
///
/// Merging never counts anything twice. But a client does, if it repeats an increment because the
/// answer was lost: that is the anomaly of all counters here.
///
/// Akka has it as `GCounter`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GrowOnlyCounter {
    /// What each replica has counted. Like a version vector, the greater number is the newer one.
    totals: VersionVector,
}

impl GrowOnlyCounter {
    /// Adds `amount` at the replica `actor`. The total of a replica stops at 2⁶⁴ − 1.
    pub fn increment(&mut self, actor: ActorId, amount: u64) -> Self {
        let total = self.totals.get(actor).saturating_add(amount);
        self.totals.set(actor, total);
        let totals = [(actor, total)].into_iter().collect();
        Self { totals }
    }

    /// The sum over all replicas.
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
    /// Appends the totals in the form of a [version vector](VersionVector::encode).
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

/// A counter that goes up and down (PN-counter), for likes or the members of a group.
///
/// It is two counters that only grow, and the value is their difference. Its anomaly: it can fall
/// below any limit that the replicas check. If two replicas both see that one ticket is left, both
/// can sell it. Where that matters, use a [`BoundedCounter`](super::BoundedCounter).
///
/// Riak's counters and Akka's `PNCounter` are of this type. Cassandra's counters also add up a number
/// for each replica.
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

    /// All increments minus all decrements.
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
