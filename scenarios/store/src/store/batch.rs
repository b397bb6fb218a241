//! Changes that are written at once: many, so that it is quick, and not too many, since no engine takes a batch of any length.

use bytes::Bytes;
use seedbed_storage::{Change, EngineError};

use super::Store;

/// Changes of a batch at most.
pub(super) const ROWS: usize = 1000;
/// A batch ends once its keys and values have so many bytes.
const BYTES: usize = 1 << 20;
/// Bytes of background work after each batch.
pub(super) const MAINTAIN_BYTES: u64 = 1 << 20;

/// See the [module](self).
#[derive(Default)]
pub(super) struct Batch {
    changes: Vec<Change>,
    bytes: usize,
}

impl Batch {
    pub(super) fn push(&mut self, change: Change) {
        let bytes = |key: &Bytes, value: Option<&Bytes>| key.len() + value.map_or(0, Bytes::len);
        self.bytes += match &change {
            Change::Put(key, value) => bytes(key, Some(value)),
            Change::Delete(key) => bytes(key, None),
            Change::DeleteRange { from, to } => bytes(from, to.as_ref()),
        };
        self.changes.push(change);
    }

    pub(super) fn len(&self) -> usize {
        self.changes.len()
    }

    pub(super) fn is_full(&self) -> bool {
        self.changes.len() >= ROWS || self.bytes >= BYTES
    }

    /// Writes it, and begins the next one.
    pub(super) fn write(&mut self, store: &mut Store<'_>) -> Result<(), EngineError> {
        if !self.changes.is_empty() {
            store.engine.write(store.disk, &self.changes)?;
            self.changes.clear();
            self.bytes = 0;
        }
        Ok(())
    }

    /// Does a slice of the background work that is due.
    pub(super) fn maintain(store: &mut Store<'_>) -> Result<bool, EngineError> {
        Ok(store.engine.maintain(store.disk, MAINTAIN_BYTES)?.is_idle)
    }
}
