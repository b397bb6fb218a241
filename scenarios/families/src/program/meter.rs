//! Counts the work of a program, for the budgets of searches. No run reads the count.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// A count that all its clones share.
#[derive(Clone, Debug, Default)]
pub(super) struct Meter(Arc<AtomicU64>);

impl Meter {
    pub(super) fn add(&self, work: u64) {
        self.0.fetch_add(work, Ordering::Relaxed);
    }

    pub(super) fn total(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}
