//! Lamport clocks: one counter for each actor, which never falls behind a counter that it has
//! received.

use std::fmt;

use super::ActorId;

/// When an event happened by a [`LamportClock`]. Timestamps of different events are never equal,
/// and are ordered by counter and then by actor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LamportTimestamp {
    /// The counter of the clock.
    pub counter: u64,
    /// The actor that the clock belongs to.
    pub actor: ActorId,
}

/// Prints as `17@2`: counter 17 of actor 2.
impl fmt::Display for LamportTimestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.counter, self.actor)
    }
}

/// The logical clock of one actor (Lamport, "Time, Clocks, and the Ordering of Events in a
/// Distributed System", 1978).
///
/// If one event happened before another, its timestamp is smaller. The reverse does not hold:
/// concurrent events have ordered timestamps too, so a greater timestamp does not mean that the
/// event knew of the other one.
///
/// The counter must survive a restart. Where all timestamps are stored with the data, it is enough
/// to [receive](Self::receive) the greatest one again.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LamportClock {
    actor: ActorId,
    counter: u64,
}

impl LamportClock {
    /// The clock of an actor that has seen no event.
    pub const fn new(actor: ActorId) -> Self {
        Self { actor, counter: 0 }
    }

    /// The timestamp of a local event, such as a write or sending a message.
    ///
    /// # Panics
    /// If the counter is `u64::MAX`.
    pub fn tick(&mut self) -> LamportTimestamp {
        let next = self.counter.checked_add(1);
        self.counter = next.expect("fewer than 2⁶⁴ events");
        LamportTimestamp {
            counter: self.counter,
            actor: self.actor,
        }
    }

    /// The timestamp of receiving a message that was sent at `sent`. It is greater than `sent` and
    /// than all earlier timestamps of this clock.
    ///
    /// # Panics
    /// If either counter is `u64::MAX`.
    pub fn receive(&mut self, sent: LamportTimestamp) -> LamportTimestamp {
        self.counter = self.counter.max(sent.counter);
        self.tick()
    }
}
