//! The [long reads](super::long_reads) that a replica has begun and not answered.

use bytes::Bytes;
use seedbed_sim::{NodeId, TimerHandle};

use crate::replication::log::{Call, LogIndex};
use crate::storage::SnapshotId;

/// The long reads that are open at a replica.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenReads {
    pub(super) reads: Vec<OpenRead>,
    /// How many there have been: what their timers are named by.
    pub(super) count: u64,
    /// There is something to apply, and it waits for them: the timer for their end.
    pub(super) cancels: Option<TimerHandle>,
}

#[derive(Clone, Debug)]
pub(super) struct OpenRead {
    pub(super) number: u64,
    pub(super) client: NodeId,
    pub(super) call: Call,
    pub(super) key: Bytes,
    /// The last entry that was applied when it began.
    pub(super) applied: LogIndex,
    /// What it reads from; `None`: from what is applied, so that nothing more may be.
    pub(super) snapshot: Option<SnapshotId>,
    pub(super) timer: TimerHandle,
}

impl OpenRead {
    pub(super) fn holds(&self) -> bool {
        self.snapshot.is_none()
    }
}

impl OpenReads {
    /// One short line on them; empty where nothing waits for them.
    pub(super) fn doing(&self) -> String {
        match self.reads.iter().filter(|it| it.holds()).count() {
            0 => String::new(),
            1 => "a long read blocks replication".to_owned(),
            count => format!("{count} long reads block replication"),
        }
    }
}
