//! Power switches, which let one node turn off another that has stopped responding.
//!
//! Real machines have power switches that are controlled over a separate network, independently of
//! the machines' software. Examples are IPMI, a rack's power distribution unit and a hosting
//! provider's interface. A node that is unsure whether another is dead can use the switch to make
//! certain, which is called "shoot the other node in the head" (STONITH).
//!
//! ```text
//!   n3                                    switch      n0
//!     │ switch_power(n0, Off) ─ ─ ─ ─ ─ ─ ─►│          │ paused, partitioned or healthy
//!     │ its handler waits                   ├─────────►╳ crash
//!     │◄ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ done ┤
//!     ├─ later orders take effect once n0 is off
//! ```
//!
//! Powering off a node creates an active [crash](crate::Fault::Crash) fault, like one injected from
//! outside. The node's disk keeps whatever survives a power failure, and
//! [lifting](crate::World::lift) the fault switches the node back on. The fault is listed together
//! with the node that ordered it ([`Switched`]). Crashes accumulate as usual, so a node that is
//! also down for another reason restarts only when both have ended. Each node has one switch, and
//! the last order sent to it wins.
//!
//! **Differences from real switches.** Real switches can fail to respond, often for the same reason
//! that they are needed, such as a shared cable or power supply. They also take seconds to act.

use crate::{Instant, NodeId, Span};

/// The time that it takes to power off a node. The confirmation then takes equally long to reach
/// the node that requested the power-off.
pub const SWITCHING: Span = Span::from_millis(10);

/// The time for which a power cycle keeps a node off.
pub const DARK: Span = Span::from_millis(500);

/// An action of a node's power switch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Power {
    /// Switches the node off until it is explicitly switched on again.
    Off,
    /// Switches the node off, and on again after [`DARK`].
    Cycle,
}

impl Power {
    /// Returns the time at which a node switched off at `at` is powered on again, or `None` if that
    /// does not happen automatically.
    pub fn back_at(self, at: Instant) -> Option<Instant> {
        match self {
            Self::Off => None,
            Self::Cycle => Some(at + DARK),
        }
    }
}

/// The origin of a crash caused by a power switch rather than by an injected fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Switched {
    /// The node that operated the power switch.
    pub by: NodeId,
    /// The time at which power returns, or `None` if the node must be switched on explicitly.
    pub back_at: Option<Instant>,
}
