//! Clock faults.
//!
//! - **Offset**: the wall clock is wrong by a fixed amount while the fault is active, and is
//!   corrected when the fault is lifted. The monotonic clock is unaffected.
//! - **Drift**: the oscillator runs fast or slow, which affects both clocks and every timer.
//! - **Jump**: the wall clock steps forward or back once, as when an operator sets it or a time
//!   daemon corrects it. Unlike with an offset, lifting the fault does not undo the step.
//! - **Strobe**: the wall clock repeatedly jumps ahead and back, like Jepsen's nemesis of the same
//!   name. Consecutive readings can be in any order. The monotonic clock is unaffected.
//! - **Freeze**: the wall clock stops, as when a virtual machine's time service stops, and shows
//!   the true time again when the fault is lifted. Timers keep running, because they use the
//!   monotonic clock.

use crate::{Instant, Span};

/// The state of a wall clock that jumps back and forth.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Strobe {
    /// The time at which the strobe started.
    pub since: Instant,
    /// The time between jumps.
    pub every: Span,
    /// The size of the jump in nanoseconds, negative for a backward jump. The first jump occurs as
    /// soon as the strobe starts.
    pub nanos: i64,
}

impl Strobe {
    /// Returns the offset that the strobe adds to a reading at `now`.
    pub(crate) fn offset_at(&self, now: Instant) -> i64 {
        let turns = now.since(self.since).as_nanos() / self.every.as_nanos().max(1);
        if turns.is_multiple_of(2) {
            self.nanos
        } else {
            0
        }
    }
}
