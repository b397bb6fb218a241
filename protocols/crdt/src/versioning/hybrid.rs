//! Hybrid logical clocks, whose timestamps respect causality and stay close to the wall clock.

use std::fmt;

use seedbed_sim::{Span, WallTime};

/// The time of an event according to a [`HybridClock`]. Timestamps are ordered by wall time and
/// then by counter. Two actors can produce equal timestamps, so a total order also needs the actor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct HybridTimestamp {
    /// The latest wall time, from any actor's clock, that was known when the event occurred.
    pub wall: WallTime,
    /// A counter that orders events with the same wall time.
    pub logical: u32,
}

impl HybridTimestamp {
    /// Returns the smallest timestamp that is greater than this one.
    fn next(self) -> Self {
        if let Some(logical) = self.logical.checked_add(1) {
            return Self { logical, ..self };
        }
        let nanos = self.wall.as_nanos().checked_add(1);
        Self {
            wall: WallTime::from_nanos(nanos.expect("a wall time before the year 2554")),
            logical: 0,
        }
    }
}

/// Formats the timestamp as the wall time followed by the counter, such as
/// `1489622400000.250 ms +3`.
impl fmt::Display for HybridTimestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} +{}", self.wall, self.logical)
    }
}

/// The error for a received timestamp that is too far ahead of the local wall clock, which means
/// that one of the two clocks is wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("the timestamp is {ahead} ahead of the local wall clock, but the limit is {ahead_max}")]
pub struct ClockAheadError {
    /// The amount by which the timestamp is ahead.
    pub ahead: Span,
    /// The maximum amount by which a timestamp may be ahead.
    pub ahead_max: Span,
}

/// The hybrid logical clock of one actor (Kulkarni, Demirbas, Madappa, Avva and Leone, "Logical
/// Physical Clocks and Consistent Snapshots in Globally Distributed Databases", 2014).
///
/// As with a [`LamportClock`](super::LamportClock), timestamps respect causal order but do not
/// reveal whether two events were concurrent. Unlike Lamport timestamps, they stay close to the
/// time of day. A timestamp is never behind the actor's own wall clock, and can be ahead of that
/// clock only by as much as another actor's clock was.
///
/// This makes a single wrong clock dangerous. A far-future timestamp would drag forward every clock
/// that receives it, and under *last write wins* no later write could replace the value that
/// carries it. [`receive`](Self::receive) therefore rejects timestamps that are too far ahead.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct HybridClock {
    latest: HybridTimestamp,
    ahead_max: Span,
}

impl HybridClock {
    /// Creates a clock that accepts timestamps up to `ahead_max` ahead of the local wall clock.
    /// `ahead_max` is the maximum difference between two correct wall clocks in the cluster.
    pub const fn new(ahead_max: Span) -> Self {
        let latest = HybridTimestamp {
            wall: WallTime::ZERO,
            logical: 0,
        };
        Self::resume(latest, ahead_max)
    }

    /// Creates a clock after a restart. Its timestamps are greater than `latest`, the greatest
    /// timestamp that was stored. Without `latest`, the clock could repeat timestamps if the wall
    /// clock was behind or had been set back.
    pub const fn resume(latest: HybridTimestamp, ahead_max: Span) -> Self {
        Self { latest, ahead_max }
    }

    /// Returns the greatest timestamp so far.
    pub const fn latest(&self) -> HybridTimestamp {
        self.latest
    }

    /// Returns the timestamp of a local event, such as a write or the sending of a message. `now`
    /// is the local wall time.
    pub fn tick(&mut self, now: WallTime) -> HybridTimestamp {
        self.advance(self.latest, now)
    }

    /// Returns the timestamp for the receipt of a message that was sent at `sent`. `now` is the
    /// local wall time. The result is greater than `sent` and than all earlier timestamps of this
    /// clock.
    ///
    /// # Errors
    /// Returns an error if `sent` is too far ahead of `now`. The clock is then left unchanged.
    pub fn receive(
        &mut self,
        sent: HybridTimestamp,
        now: WallTime,
    ) -> Result<HybridTimestamp, ClockAheadError> {
        let ahead = sent.wall.since(now);
        if ahead > self.ahead_max {
            return Err(ClockAheadError {
                ahead,
                ahead_max: self.ahead_max,
            });
        }
        Ok(self.advance(self.latest.max(sent), now))
    }

    /// Advances the clock to the current wall time if that is later than `known`, and otherwise to
    /// just after `known`.
    fn advance(&mut self, known: HybridTimestamp, now: WallTime) -> HybridTimestamp {
        self.latest = if now > known.wall {
            HybridTimestamp {
                wall: now,
                logical: 0,
            }
        } else {
            known.next()
        };
        self.latest
    }
}
