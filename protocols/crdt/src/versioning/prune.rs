//! Pruning, which bounds the length of version vectors by removing old entries, at the cost of
//! false siblings.

use seedbed_sim::{Span, WallTime};

use super::{ActorId, DecodeError, VersionVector};

/// The time at which each actor last updated a key. It is stored alongside a [`VersionVector`] that
/// is subject to pruning, and is not used in comparisons.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct UpdateTimes {
    /// The times, stored in a version vector as nanoseconds instead of counters. A version vector
    /// fits because it also holds one number per actor and keeps the greater number when merging.
    nanos: VersionVector,
}

impl UpdateTimes {
    /// Records an update by `actor`. A time earlier than the recorded one is ignored.
    pub fn record(&mut self, actor: ActorId, time: WallTime) {
        let latest = time.max(self.get(actor));
        self.nanos.set(actor, latest.as_nanos());
    }

    /// Returns the time of the last update by `actor`. Returns zero if none is recorded, which
    /// makes the actor's entry the oldest.
    pub fn get(&self, actor: ActorId) -> WallTime {
        WallTime::from_nanos(self.nanos.get(actor))
    }

    /// Merges in `other`, keeping the later time for each actor.
    pub fn merge(&mut self, other: &Self) {
        self.nanos.join(&other.nanos);
    }

    /// Appends the encoding, which has the same format as that of a version vector.
    pub fn encode(&self, out: &mut Vec<u8>) {
        self.nanos.encode(out);
    }

    /// Decodes the output of [`encode`](Self::encode). `bytes` must contain exactly one encoding.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        VersionVector::decode(bytes).map(|nanos| Self { nanos })
    }
}

/// The limits that determine when entries are removed from a version vector. The rule and its
/// default values are Riak's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct PruneLimits {
    /// The size threshold for small vectors. A vector with at most this many entries is never
    /// pruned.
    pub small_count: usize,
    /// The size threshold for big vectors. A vector with more than this many entries is pruned even
    /// if the entries are not old.
    pub big_count: usize,
    /// The age below which entries are never removed.
    pub young: Span,
    /// The age above which entries are removed from any vector that is not small.
    pub old: Span,
}

impl Default for PruneLimits {
    fn default() -> Self {
        Self {
            small_count: 50,
            big_count: 50,
            young: Span::from_secs(20),
            old: Span::from_secs(86_400),
        }
    }
}

impl VersionVector {
    /// Removes entries, least recently updated first, for as long as the vector exceeds `limits`.
    /// Returns the removed entries, and also removes their times from `times`.
    ///
    /// A pruned vector omits some events, so comparisons with it can be wrong:
    ///
    /// - A vector that still has the entry appears to contain new events. A replaced version then
    ///   appears concurrent with its replacement, and both are kept as *false siblings*.
    /// - If the entry was the only reason that two versions were concurrent, and it is removed from
    ///   both, one version appears outdated and is lost. Replicas should therefore exchange their
    ///   writes before entries become [`old`](PruneLimits::old).
    pub fn prune(&mut self, times: &mut UpdateTimes, now: WallTime, limits: &PruneLimits) -> Self {
        let mut oldest_first: Vec<(WallTime, ActorId)> = self
            .iter()
            .map(|(actor, _)| (times.get(actor), actor))
            .collect();
        // Breaking ties by actor makes all replicas remove the same entries.
        oldest_first.sort_unstable();
        let mut removed = Self::default();
        for (updated, actor) in oldest_first {
            let age = now.since(updated);
            let is_too_long = self.len() > limits.big_count || age > limits.old;
            if self.len() <= limits.small_count || age < limits.young || !is_too_long {
                break;
            }
            removed.set(actor, self.get(actor));
            self.set(actor, 0);
            times.nanos.set(actor, 0);
        }
        removed
    }
}
