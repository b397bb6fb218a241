//! The registry of the snapshots that an engine has issued, and the state that each one refers to.

use std::collections::BTreeMap;

use super::{EngineError, SnapshotId};

/// The open snapshots, each with the data that the engine needs to read from it, such as a log
/// length or a map version. Identifiers are never reused.
#[derive(Clone, Debug)]
pub(super) struct Snapshots<T> {
    held: BTreeMap<SnapshotId, T>,
    taken: u64,
}

impl<T> Default for Snapshots<T> {
    fn default() -> Self {
        Self {
            held: BTreeMap::new(),
            taken: 0,
        }
    }
}

impl<T> Snapshots<T> {
    /// Issues a snapshot that refers to `content`.
    pub(super) fn take(&mut self, content: T) -> SnapshotId {
        self.taken += 1;
        let id = SnapshotId(self.taken);
        self.held.insert(id, content);
        id
    }

    /// Releases a snapshot. Unknown identifiers are ignored.
    pub(super) fn release(&mut self, id: SnapshotId) {
        self.held.remove(&id);
    }

    /// Returns the data that a snapshot refers to.
    pub(super) fn get(&self, id: SnapshotId) -> Result<&T, EngineError> {
        self.held.get(&id).ok_or(EngineError::NoSnapshot(id))
    }

    /// Returns the total number of snapshots ever taken, which is also the identifier of the
    /// newest.
    pub(super) fn taken(&self) -> u64 {
        self.taken
    }

    /// Returns the oldest open snapshot.
    pub(super) fn oldest(&self) -> Option<SnapshotId> {
        self.held.keys().next().copied()
    }

    /// Returns the data of all open snapshots, oldest first.
    pub(super) fn contents(&self) -> impl Iterator<Item = &T> {
        self.held.values()
    }
}
