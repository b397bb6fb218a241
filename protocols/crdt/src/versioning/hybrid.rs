//! Hybrid logical clocks: timestamps that respect causality and stay close to the wall clock.

use std::fmt;

use seedbed_sim::{Span, WallTime};

/// When an event happened by a [`HybridClock`]. Timestamps are ordered by wall time and then by
/// counter. Two actors can produce equal ones, so a total order needs the actor as well.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct HybridTimestamp {
    /// The latest wall time that the event knew of, from any actor.
    pub wall: WallTime,
    /// Tells apart events with the same wall time.
    pub logical: u32,
}

impl HybridTimestamp {
    /// The smallest timestamp that is greater than this one.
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

/// Prints as `1489622400000.250 ms +3`: the wall time, and the counter.
impl fmt::Display for HybridTimestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} +{}", self.wall, self.logical)
    }
}

/// A received timestamp that is too far ahead of the local wall clock. One of the two clocks is
/// wrong.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("the timestamp is {ahead} ahead of the local wall clock, but the limit is {ahead_max}")]
pub struct ClockAheadError {
    /// How far the timestamp is ahead.
    pub ahead: Span,
    /// The bound.
    pub ahead_max: Span,
}

/// The hybrid logical clock of one actor (Kulkarni, Demirbas, Madappa, Avva and Leone, "Logical
/// Physical Clocks and Consistent Snapshots in Globally Distributed Databases", 2014).
///
/// Like those of a [`LamportClock`](super::LamportClock), its timestamps grow with causality, and
/// don't tell whether two events were concurrent. Unlike those, they are close to the time of day:
/// a timestamp is never behind the actor's own wall clock, and ahead of it only as far as another
/// clock was.
///
/// That is why one wrong clock is dangerous. A timestamp from the far future would pull all clocks
/// that receive it along, and under *last write wins* no later write could replace the value that
/// carries it. So [`receive`](Self::receive) refuses timestamps that are more than a bound ahead.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct HybridClock {
    latest: HybridTimestamp,
    ahead_max: Span,
}

impl HybridClock {
    /// A clock that accepts timestamps up to `ahead_max` ahead of the local wall clock: the most by
    /// which two correct wall clocks of the cluster differ.
    pub const fn new(ahead_max: Span) -> Self {
        let latest = HybridTimestamp {
            wall: WallTime::ZERO,
            logical: 0,
        };
        Self::resume(latest, ahead_max)
    }

    /// A clock after a restart, whose timestamps are greater than `latest`: the greatest one that
    /// was stored. Without it, the clock could repeat timestamps if the wall clock was behind, or
    /// was set back.
    pub const fn resume(latest: HybridTimestamp, ahead_max: Span) -> Self {
        Self { latest, ahead_max }
    }

    /// The greatest timestamp so far.
    pub const fn latest(&self) -> HybridTimestamp {
        self.latest
    }

    /// The timestamp of a local event, such as a write or sending a message, while the local wall
    /// clock shows `now`.
    pub fn tick(&mut self, now: WallTime) -> HybridTimestamp {
        self.advance(self.latest, now)
    }

    /// The timestamp of receiving a message that was sent at `sent`, while the local wall clock
    /// shows `now`. It is greater than `sent` and than all earlier timestamps of this clock.
    ///
    /// # Errors
    /// If `sent` is too far ahead of `now`. The clock stays as it is.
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

    /// Moves to the wall clock if that is ahead of all `known` timestamps, and otherwise just past
    /// them.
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
