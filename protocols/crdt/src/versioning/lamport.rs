//! Lamport clocks, in which each actor keeps a counter that never falls behind any counter that it
//! has received.

use std::fmt;

use super::ActorId;

/// The time of an event according to a [`LamportClock`]. Different events never have equal
/// timestamps. Timestamps are ordered by counter and then by actor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LamportTimestamp {
    /// The clock's counter at the time of the event.
    pub counter: u64,
    /// The actor that the clock belongs to.
    pub actor: ActorId,
}

/// Formats the timestamp as `17@2`, meaning counter 17 of actor 2.
impl fmt::Display for LamportTimestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.counter, self.actor)
    }
}

/// The logical clock of one actor (Lamport, "Time, Clocks, and the Ordering of Events in a
/// Distributed System", 1978).
///
/// If one event happened before another, its timestamp is smaller. The converse does not hold.
/// Concurrent events also have ordered timestamps, so a greater timestamp does not imply a causal
/// dependency.
///
/// The counter must survive a restart. If all timestamps are stored with the data, it is enough to
/// [receive](Self::receive) the greatest one again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LamportClock {
    actor: ActorId,
    counter: u64,
}

impl LamportClock {
    /// Creates the clock of an actor that has seen no events.
    pub const fn new(actor: ActorId) -> Self {
        Self { actor, counter: 0 }
    }

    /// Advances the clock and returns the timestamp of a local event, such as a write or the
    /// sending of a message.
    ///
    /// # Panics
    /// Panics if the counter is `u64::MAX`.
    pub fn tick(&mut self) -> LamportTimestamp {
        let next = self.counter.checked_add(1);
        self.counter = next.expect("fewer than 2⁶⁴ events");
        LamportTimestamp {
            counter: self.counter,
            actor: self.actor,
        }
    }

    /// Advances the clock and returns the timestamp for receiving a message that was sent at
    /// `sent`. The result is greater than `sent` and than all earlier timestamps of this clock.
    ///
    /// # Panics
    /// Panics if either counter is `u64::MAX`.
    pub fn receive(&mut self, sent: LamportTimestamp) -> LamportTimestamp {
        self.counter = self.counter.max(sent.counter);
        self.tick()
    }
}
