//! Tracks the end of a log and its durable position, in the engine's own units.

use std::collections::VecDeque;

use seedbed_sim::SyncTicket;

use super::{EngineError, Lsn};

/// The maximum number of pending syncs to track. Beyond this limit, the oldest syncs are forgotten.
/// That is safe, because it can only cause the durable position to be underestimated.
const PENDING_SYNCS_MAX: usize = 256;

/// The end position and the durable position of a log.
#[derive(Clone, Debug, Default)]
pub(super) struct Positions {
    end: Lsn,
    durable: Lsn,
    /// The pending syncs, oldest first, each with the position that it covers.
    pending: VecDeque<(SyncTicket, Lsn)>,
}

impl Positions {
    /// Creates the positions of a fully durable log that ends at `end`.
    pub(super) fn durable_to(end: Lsn) -> Self {
        Self {
            end,
            durable: end,
            pending: VecDeque::new(),
        }
    }

    pub(super) fn end(&self) -> Lsn {
        self.end
    }

    pub(super) fn durable(&self) -> Lsn {
        self.durable
    }

    /// Checks that a log that starts at `oldest` can be read from position `from`.
    ///
    /// # Errors
    /// Returns [`EngineError::LogGap`] if `from` is past the end, and [`EngineError::LogGone`] if
    /// it is before `oldest`.
    pub(super) fn check_from(&self, from: Lsn, oldest: Lsn) -> Result<(), EngineError> {
        if from > self.end {
            let end = self.end;
            return Err(EngineError::LogGap { end, from });
        }
        if from < oldest {
            return Err(EngineError::LogGone { from, oldest });
        }
        Ok(())
    }

    /// Advances the end of the log by `count` positions.
    pub(super) fn advance(&mut self, count: u64) {
        self.end.0 += count;
    }

    /// Moves the end of the log back by `count` positions because they were never written. No sync
    /// must have been started for them.
    pub(super) fn take_back(&mut self, count: u64) {
        self.end.0 -= count;
    }

    /// Records that everything written so far is durable.
    pub(super) fn synced(&mut self) {
        self.durable = self.end;
        self.pending.clear();
    }

    /// Records that everything before `lsn` is durable.
    pub(super) fn durable_at_least(&mut self, lsn: Lsn) {
        self.durable = self.durable.max(lsn);
    }

    /// Records the start of a sync that covers everything written so far.
    pub(super) fn sync_begun(&mut self, ticket: SyncTicket) {
        if self.pending.len() == PENDING_SYNCS_MAX {
            self.pending.pop_front();
        }
        self.pending.push_back((ticket, self.end));
    }

    /// Records the completion of a sync. A ticket that does not belong to this log is ignored.
    pub(super) fn on_synced(&mut self, ticket: SyncTicket) {
        let covered = self.pending.iter().find(|(known, _)| *known == ticket);
        if let Some(&(_, covered)) = covered {
            self.durable = self.durable.max(covered);
            let durable = self.durable;
            self.pending.retain(|&(_, covered)| covered > durable);
        }
    }
}
