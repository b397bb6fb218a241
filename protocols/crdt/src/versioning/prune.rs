//! Pruning: bounds the length of version vectors by removing old entries, at the price of false
//! siblings.

use seedbed_sim::{Span, WallTime};

use super::{ActorId, DecodeError, VersionVector};

/// When each actor last updated a key. It is stored beside the [`VersionVector`] of a key whose
/// vector is pruned, and plays no part in comparisons.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct UpdateTimes {
    /// Like a version vector, it has a number for each actor, and the greater one wins: nanoseconds
    /// instead of counters.
    nanos: VersionVector,
}

impl UpdateTimes {
    /// Notes an update by `actor`. An earlier time than the noted one changes nothing.
    pub fn record(&mut self, actor: ActorId, time: WallTime) {
        let latest = time.max(self.get(actor));
        self.nanos.set(actor, latest.as_nanos());
    }

    /// The last update by `actor`; zero if none is noted, which makes its entry the oldest.
    pub fn get(&self, actor: ActorId) -> WallTime {
        WallTime::from_nanos(self.nanos.get(actor))
    }

    /// Takes over the later time for each actor.
    pub fn merge(&mut self, other: &Self) {
        self.nanos.join(&other.nanos);
    }

    /// Appends the encoding. It has the form of that of a version vector.
    pub fn encode(&self, out: &mut Vec<u8>) {
        self.nanos.encode(out);
    }

    /// Reads what [`encode`](Self::encode) wrote. `bytes` must hold the encoding and nothing else.
    ///
    /// # Errors
    /// If `encode` never writes these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        VersionVector::decode(bytes).map(|nanos| Self { nanos })
    }
}

/// When to remove entries from a version vector: the rule of Riak, with its default values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct PruneLimits {
    /// A vector with at most this many entries is not pruned.
    pub small_count: usize,
    /// A vector with more entries than this is pruned even if they are not old.
    pub big_count: usize,
    /// Entries that were updated more recently than this are never removed.
    pub young: Span,
    /// Entries that were last updated longer ago than this are removed from vectors that are not
    /// small.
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
    /// Removes entries, the one with the oldest update first, as long as the vector is too long by
    /// `limits`. Returns the removed entries. Their times are removed from `times` too.
    ///
    /// A pruned vector has forgotten events, so comparisons with it can be wrong:
    ///
    /// - A vector that still has the entry seems to contain something new. A version that was
    ///   replaced then looks concurrent to the one that replaced it, and both stay: *false
    ///   siblings*.
    /// - If the entry was all that made two versions concurrent, and is removed from both, one of
    ///   them seems to be outdated, and is lost. So replicas should exchange their writes before
    ///   entries get [`old`](PruneLimits::old).
    pub fn prune(&mut self, times: &mut UpdateTimes, now: WallTime, limits: &PruneLimits) -> Self {
        let mut oldest_first: Vec<(WallTime, ActorId)> = self
            .iter()
            .map(|(actor, _)| (times.get(actor), actor))
            .collect();
        // With the actor as the second key, all replicas remove the same entries.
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
