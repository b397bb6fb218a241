//! The events of a run that its report's story mentions, besides operations and faults.

use std::sync::Arc;

use seedbed_sim::{Instant, Kind, NodeId};

/// A run under load can repeat an event thousands of times. Later ones of a kind are only counted.
const KEPT_PER_KIND: usize = 8;

/// Something notable that a node did.
#[derive(Clone, Debug)]
pub(super) struct Milestone {
    pub(super) at: Instant,
    pub(super) node: NodeId,
    /// The rest of a sentence that begins with the node's name.
    pub(super) text: String,
}

/// The milestones of one kind.
#[derive(Clone, Debug)]
pub(super) struct MilestoneSeries {
    pub(super) kind: Kind,
    /// The earliest ones, shared with forks.
    pub(super) first: Arc<Vec<Milestone>>,
    pub(super) count: u64,
}

/// The milestones of a run so far. Its size does not grow with the run.
#[derive(Clone, Debug, Default)]
pub(super) struct MilestoneLog {
    pub(super) series: Vec<MilestoneSeries>,
}

impl MilestoneLog {
    /// Counts a milestone, and calls `milestone` only if it is kept.
    pub(super) fn record(&mut self, kind: Kind, milestone: impl FnOnce() -> Milestone) {
        let index = self.series.iter().position(|it| it.kind == kind);
        let index = index.unwrap_or_else(|| {
            self.series.push(MilestoneSeries {
                kind,
                first: Arc::default(),
                count: 0,
            });
            self.series.len() - 1
        });
        let series = &mut self.series[index];
        series.count += 1;
        if series.first.len() < KEPT_PER_KIND {
            Arc::make_mut(&mut series.first).push(milestone());
        }
    }
}
