//! Vector clocks that record how much of each chain precedes an operation.
//!
//! For each chain, an operation's clock counts how many of the chain's operations precede or equal
//! it, under the relation from which the clock was built. This is equivalent to the transitive
//! closure, but needs a table of operations × chains instead of operations × operations.

use super::{ActId, Acts};

/// A vector clock for each `Act`.
#[derive(Clone, Debug)]
pub(crate) struct Clocks {
    counts: Vec<u32>,
    width: usize,
}

impl Clocks {
    /// Creates clocks in which each operation is preceded only by itself. Returns an explanation if
    /// the clocks would need more than `bytes` bytes.
    pub(crate) fn new(acts: &Acts, bytes: u64) -> Result<Self, String> {
        let cells = acts.all.len() as u64 * acts.chain_count as u64;
        if cells * 4 > bytes {
            return Err(format!(
                "the clocks of {} operations in {} chains would take {} MiB, which is more than the budget",
                acts.all.len(),
                acts.chain_count,
                (cells * 4) >> 20
            ));
        }
        let mut clocks = Self {
            counts: vec![0; usize::try_from(cells).expect("it fits the budget")],
            width: acts.chain_count,
        };
        for (id, act) in acts.all.iter().enumerate() {
            clocks.counts[id * clocks.width + act.chain] = act.number;
        }
        Ok(clocks)
    }

    /// Returns clocks of the same size with all counts set to zero.
    pub(crate) fn forgetting(&self) -> Self {
        Self {
            counts: vec![0; self.counts.len()],
            width: self.width,
        }
    }

    /// Returns an operation's clock, which holds the number of preceding operations in each chain.
    pub(crate) fn of(&self, act: ActId) -> &[u32] {
        &self.counts[act * self.width..][..self.width]
    }

    /// Returns whether `earlier` precedes or equals `later`.
    pub(crate) fn has_behind(&self, acts: &Acts, later: ActId, earlier: ActId) -> bool {
        let earlier = &acts.all[earlier];
        self.of(later)[earlier.chain] >= earlier.number
    }

    /// Merges the clock that `other` holds for `earlier` into this table's clock for `later`.
    pub(crate) fn join_from(&mut self, later: ActId, other: &Self, earlier: ActId) {
        let clock = &mut self.counts[later * self.width..][..self.width];
        for (to, from) in clock.iter_mut().zip(other.of(earlier)) {
            *to = (*to).max(*from);
        }
    }

    /// Records that `earlier` precedes `later`, without merging their clocks.
    pub(crate) fn see(&mut self, acts: &Acts, later: ActId, earlier: ActId) {
        let act = &acts.all[earlier];
        let count = &mut self.counts[later * self.width + act.chain];
        *count = (*count).max(act.number);
    }

    /// Merges the clock of `earlier` into the clock of `later`, and returns whether anything
    /// changed.
    pub(crate) fn join(&mut self, later: ActId, earlier: ActId) -> bool {
        if later == earlier {
            return false;
        }
        let (from, to) = (earlier * self.width, later * self.width);
        let (low, high) = self.counts.split_at_mut(from.max(to));
        let (from, to) = if from < to {
            (&low[from..][..self.width], &mut high[..self.width])
        } else {
            (&high[..self.width], &mut low[to..][..self.width])
        };
        let mut is_news = false;
        for (to, from) in to.iter_mut().zip(from) {
            is_news |= *from > *to;
            *to = (*to).max(*from);
        }
        is_news
    }
}
