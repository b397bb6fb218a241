//! The in-memory engine, an ordered map that is cheap to copy and stores nothing on disk.
//!
//! This engine is the baseline for the others, and protocols use it in scenarios that are not about
//! storage. None of its data survives a crash, so a replica that uses it must recover its contents
//! from elsewhere, such as the replicated log.
//!
//! # Copy on write
//!
//! Forking the world clones every node, and a session keeps about twenty checkpoints of the world,
//! so a clone must not have to copy ten thousand keys. The map is a B+tree whose nodes are shared
//! until one of the copies writes (`tree.rs`). A clone or a snapshot copies one pointer, and
//! a later write copies the nodes on the path to its leaf. Sharing never affects the engine's
//! observable behaviour.
//!
//! ```text
//!   engine ──► root ──────────► inner ─► leaves            after a put in the fork:
//!               ▲                 ▲        ▲               the fork has its own root, inner and leaf,
//!   snapshot ───┘     fork ─► root' ─► inner' ─► leaf'     and shares all the rest
//! ```
//!
//! Each key caches its first eight bytes as an integer, so most comparisons do not touch the heap.
//!
//! # Invariants
//!
//! - A snapshot is a clone of the map and never changes.
//! - A key's head is its first eight bytes, padded with zeros and read as a big-endian integer. The
//!   order of heads is therefore consistent with the order of keys, and keys with equal heads are
//!   ordered by their bytes.
//!
//! Unlike real systems, this engine does not limit its memory use (Redis evicts keys) or keep a log
//! or snapshots on disk.

mod heads;
pub(crate) mod tree;

use bytes::Bytes;
use seedbed_sim::{Disk, SyncTicket};

use self::tree::Tree;
use super::snapshots::Snapshots;
use super::{
    Bounds, Change, Durability, Engine, EngineError, EngineStats, Inspection, Lsn, Progress, Row,
    ScanDirection, SnapshotId, Structure, check_batch, check_row, range_bounds, text,
};

/// The in-memory engine. See the [module](self) documentation.
#[derive(Clone, Default)]
pub struct MemoryEngine {
    map: Tree,
    snapshots: Snapshots<Tree>,
    changes: u64,
    user_bytes: u64,
}

impl MemoryEngine {
    /// Creates an empty engine.
    pub fn new() -> Self {
        Self::default()
    }

    fn map_at(&self, at: Option<SnapshotId>) -> Result<&Tree, EngineError> {
        match at {
            None => Ok(&self.map),
            Some(id) => self.snapshots.get(id),
        }
    }
}

impl Engine for MemoryEngine {
    fn get(
        &mut self,
        _: &mut dyn Disk,
        key: &[u8],
        at: Option<SnapshotId>,
    ) -> Result<Option<Bytes>, EngineError> {
        Ok(self.map_at(at)?.get(key).cloned())
    }

    fn scan(
        &mut self,
        _: &mut dyn Disk,
        at: Option<SnapshotId>,
        bounds: Bounds<'_>,
        direction: ScanDirection,
        limit: usize,
        out: &mut Vec<Row>,
    ) -> Result<Option<Bytes>, EngineError> {
        let end = out.len().saturating_add(limit);
        let mut first_omitted = None;
        self.map_at(at)?
            .visit(bounds, direction, &mut |key, value| {
                if out.len() == end {
                    first_omitted = Some(key.clone());
                    return false;
                }
                let (key, value) = (key.clone(), value.clone());
                out.push(Row { key, value });
                true
            });
        Ok(first_omitted)
    }

    /// Returns the total number of changes made so far, since there is no log position to return.
    fn write(&mut self, _: &mut dyn Disk, batch: &[Change]) -> Result<Lsn, EngineError> {
        self.user_bytes += check_batch(batch)?;
        for change in batch {
            match change {
                Change::Put(key, value) => {
                    self.map.insert(key.clone(), value.clone());
                }
                Change::Delete(key) => {
                    self.map.remove(key);
                }
                Change::DeleteRange { from, to } => {
                    self.map.remove_range(range_bounds(from, to.as_ref()));
                }
            }
        }
        self.changes += batch.len() as u64;
        Ok(Lsn(self.changes))
    }

    /// Behaves like [`Engine::write`], but does not clone the key or the value.
    fn put(&mut self, _: &mut dyn Disk, key: Bytes, value: Bytes) -> Result<Lsn, EngineError> {
        self.user_bytes += check_row(&key, value.len())?;
        self.map.insert(key, value);
        self.changes += 1;
        Ok(Lsn(self.changes))
    }

    fn sync(&mut self, _: &mut dyn Disk) -> Result<(), EngineError> {
        Ok(())
    }

    fn sync_later(&mut self, _: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError> {
        Ok(None)
    }

    /// Nothing is ever durable.
    fn on_synced(&mut self, _: SyncTicket) -> Lsn {
        Lsn(0)
    }

    fn snapshot(&mut self) -> SnapshotId {
        self.snapshots.take(self.map.clone())
    }

    fn release(&mut self, snapshot: SnapshotId) {
        self.snapshots.release(snapshot);
    }

    /// This engine has no background work.
    fn maintain(&mut self, _: &mut dyn Disk, _: u64) -> Result<Progress, EngineError> {
        Ok(Progress::IDLE)
    }

    fn stats(&self) -> EngineStats {
        EngineStats {
            durability: Durability::Never,
            written: Lsn(self.changes),
            keys: Some(self.map.len() as u64),
            user_bytes: self.user_bytes,
            ..EngineStats::default()
        }
    }

    fn inspect(&self) -> Inspection {
        Inspection {
            engine: "memory",
            stats: self.stats(),
            structure: Structure::Map,
        }
    }

    fn dump(&mut self, _: &mut dyn Disk, line: &mut dyn FnMut(&str)) -> Result<(), EngineError> {
        let (all, forward) = (Bounds::default(), ScanDirection::Forward);
        self.map.visit(all, forward, &mut |key, value| {
            line(&format!("{} = {}", text(key), text(value)));
            true
        });
        Ok(())
    }

    fn verify(&mut self, _: &mut dyn Disk) -> Result<(), EngineError> {
        for map in self.snapshots.contents().chain([&self.map]) {
            let mut count = 0;
            let mut last: Option<Bytes> = None;
            map.visit(
                Bounds::default(),
                ScanDirection::Forward,
                &mut |key, value| {
                    assert_eq!(map.get(key), Some(value), "the value of {key:?}");
                    assert!(last.as_ref() < Some(key), "{key:?} comes after {last:?}");
                    last = Some(key.clone());
                    count += 1;
                    true
                },
            );
            assert_eq!(count, map.len(), "keys walked and keys counted");
        }
        Ok(())
    }

    fn clone_box(&self) -> Box<dyn Engine> {
        Box::new(self.clone())
    }
}
