//! Background jobs, which incrementally flush frozen memtables and merge tables. Each job writes
//! its own files, which become part of the tree only when the job finishes and the manifest is
//! atomically updated.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Disk, FileHandle};

use super::memtable::{Memtable, Versions};
use super::options::{Compression, LsmOptions};
use super::policy::Task;
use super::rows::WARM_KEYS;
use super::table::{Reader, RunAscent, Stepping, Table, TableBuilder};
use super::tombstones::{Fragment, Tombstones};
use super::version::{Run, Version};
use super::{Sequence, TableId};
use crate::{EngineError, Planted};

/// A factory for table files.
#[derive(Clone, Debug)]
pub(super) struct TableMaker {
    pub(super) prefix: String,
    pub(super) options: Arc<LsmOptions>,
    pub(super) planted: Planted,
}

impl TableMaker {
    pub(super) fn name(&self, id: TableId) -> String {
        format!("{}lsm-{:08}.table", self.prefix, id.0)
    }

    fn begin(
        &self,
        disk: &mut dyn Disk,
        id: TableId,
        level: u32,
    ) -> Result<TableBuilder, EngineError> {
        let compression = if level >= self.options.compression_from_level {
            self.options.compression
        } else {
            Compression::None
        };
        let name = self.name(id);
        TableBuilder::new(disk, name, id, &self.options, compression, self.planted)
    }
}

/// The rule that determines which versions must be kept. A live snapshot sees the newest version of
/// each key that is no newer than the snapshot. Snapshots therefore divide the sequence numbers
/// into stripes, and only a key's newest version in each stripe is needed.
#[derive(Clone, Debug)]
pub(super) struct Retention {
    /// The sequence numbers of the live snapshots, oldest first.
    snapshots: Vec<Sequence>,
    /// The snapshot stripe that contains the most recently examined version of the current key.
    last_stripe: Option<usize>,
}

impl Retention {
    pub(super) fn new(snapshots: impl Iterator<Item = Sequence>, planted: Planted) -> Self {
        let mut snapshots: Vec<_> = match planted {
            Planted::LsmForgetsSnapshots => Vec::new(),
            _ => snapshots.collect(),
        };
        snapshots.sort_unstable();
        snapshots.dedup();
        Self {
            snapshots,
            last_stripe: None,
        }
    }

    fn stripe(&self, sequence: Sequence) -> usize {
        if self.snapshots.is_empty() {
            0
        } else {
            self.snapshots
                .partition_point(|&snapshot| snapshot < sequence)
        }
    }

    /// Starts processing the versions of a new key.
    #[inline]
    fn begin_key(&mut self) {
        self.last_stripe = None;
    }

    /// Returns whether the next older version of the key must be kept. A tombstone can be dropped
    /// if no older run holds the key (`is_delete_at_bottom`) and no snapshot predates the
    /// tombstone. In that case, all older versions in this job's input are dropped too.
    #[inline]
    fn keeps(
        &mut self,
        key: &[u8],
        sequence: Sequence,
        tombstones: &Tombstones,
        is_delete_at_bottom: bool,
    ) -> bool {
        let stripe = self.stripe(sequence);
        if self.last_stripe.replace(stripe) == Some(stripe) {
            return false;
        }
        if !tombstones.is_empty()
            && let Some(delete) = tombstones.oldest_over_after(key, sequence)
            && self.stripe(delete) == stripe
        {
            return false;
        }
        !(is_delete_at_bottom && stripe == 0)
    }

    /// Returns the range deletes that must be kept. The newest one in each snapshot stripe is kept,
    /// unless there is no older data left for it to delete.
    fn kept_tombstones(
        &self,
        tombstones: &Tombstones,
        is_bottom: impl Fn(&Fragment) -> bool,
    ) -> Tombstones {
        let mut last: Option<(Bytes, usize)> = None;
        tombstones.retain(|fragment, sequence| {
            let stripe = self.stripe(sequence);
            let here = (fragment.from.clone(), stripe);
            if last.as_ref() == Some(&here) {
                return false;
            }
            last = Some(here);
            !(stripe == 0 && is_bottom(fragment))
        })
    }
}

/// The result of one step of a job.
#[derive(Debug)]
pub(super) enum Step<T> {
    /// The job has more work to do.
    More,
    /// The job has finished with this result.
    Done(T),
}

/// A job that flushes a frozen memtable to a table.
#[derive(Clone, Debug)]
pub(super) struct FlushJob {
    builder: TableBuilder,
    retention: Retention,
    /// The last key that was written.
    after: Option<Bytes>,
}

impl FlushJob {
    pub(super) fn begin(
        disk: &mut dyn Disk,
        maker: &TableMaker,
        id: TableId,
        retention: Retention,
    ) -> Result<Self, EngineError> {
        Ok(Self {
            builder: maker.begin(disk, id, 0)?,
            retention,
            after: None,
        })
    }

    /// Writes about `budget` bytes.
    pub(super) fn step(
        &mut self,
        disk: &mut dyn Disk,
        memtable: &Memtable,
        budget: u64,
        spent: &mut u64,
    ) -> Result<Step<()>, EngineError> {
        let range = match &self.after {
            Some(after) => memtable.range_after(after),
            None => memtable.range(crate::Bounds::default()),
        };
        let mut ahead = range.clone();
        for (at, (key, versions)) in range.enumerate() {
            if *spent >= budget {
                return Ok(Step::More);
            }
            if at % WARM_KEYS == 0 {
                warm(ahead.by_ref().take(WARM_KEYS));
            }
            self.retention.begin_key();
            for (sequence, value) in versions.iter() {
                if self
                    .retention
                    .keeps(key, *sequence, &memtable.tombstones, false)
                {
                    self.builder.add(disk, key, *sequence, value.as_deref())?;
                    *spent += (key.len() + value.as_ref().map_or(0, Bytes::len)) as u64;
                }
            }
            *spent += 1;
            self.after = Some(key.clone());
        }
        Ok(Step::Done(()))
    }

    /// Finishes the table. Its contents are synced, but its directory entry is not.
    pub(super) fn finish(
        self,
        disk: &mut dyn Disk,
        memtable: &Memtable,
    ) -> Result<Table, EngineError> {
        let kept = self
            .retention
            .kept_tombstones(&memtable.tombstones, |_| false);
        let (table, _) = self.builder.finish(disk, kept)?;
        Ok(table)
    }

    /// Returns the size of the table so far, in bytes.
    pub(super) fn written_bytes(&self) -> u64 {
        self.builder.file_bytes()
    }

    /// Returns the file that the job is writing.
    pub(super) fn files(&self) -> Vec<(String, FileHandle)> {
        vec![(self.builder.name().to_owned(), self.builder.file())]
    }
}

/// Prefetches a group of rows into the CPU caches. This helps because rows that are adjacent in key
/// order are far apart in memory.
fn warm<'a>(rows: impl Iterator<Item = (&'a Bytes, &'a Versions)>) {
    let mut loaded = 0;
    for (key, versions) in rows {
        let value = versions.newest_value().and_then(|value| value.last());
        loaded ^= key.first().copied().unwrap_or(0) ^ value.copied().unwrap_or(0);
    }
    std::hint::black_box(loaded);
}

/// A job that merges tables.
#[derive(Clone, Debug)]
pub(super) struct MergeJob {
    pub(super) task: Task,
    /// The inputs, one per run, newest first.
    sources: Vec<RunAscent>,
    /// The range deletes of all inputs. `kept` holds those that must be retained.
    tombstones: Tombstones,
    kept: Tombstones,
    /// The runs that are older than all the inputs.
    older: Vec<Run>,
    retention: Retention,
    maker: TableMaker,
    builder: Option<TableBuilder>,
    /// The lower bound on the keys of the table being written, or `None` if there is no lower
    /// bound.
    from: Option<Bytes>,
    outputs: Vec<Arc<Table>>,
    /// The files of all the tables that the job has started.
    files: Vec<(String, FileHandle)>,
    /// The most recently examined key.
    key: Vec<u8>,
    has_key: bool,
}

impl MergeJob {
    /// Starts a merge by opening its inputs.
    pub(super) fn begin(
        reader: &mut Reader<'_>,
        maker: &TableMaker,
        version: &Version,
        task: Task,
        retention: Retention,
    ) -> Result<Self, EngineError> {
        let mut sources = Vec::new();
        let mut tombstones = Tombstones::default();
        for run in &version.runs {
            let inputs = run
                .tables
                .iter()
                .filter(|table| task.inputs.contains(&table.id));
            let inputs: Vec<_> = inputs.cloned().collect();
            for table in &inputs {
                tombstones.insert_all(&table.tombstones);
            }
            if !inputs.is_empty() {
                let stepping = Stepping::ahead(maker.options.transfer_bytes);
                sources.push(RunAscent::new(inputs.into(), None, stepping, reader)?);
            }
        }
        let older = version.older_than(&task);
        let kept = retention.kept_tombstones(&tombstones, |fragment| {
            maker.planted == Planted::LsmDropsTombstonesEarly || !is_over(&older, fragment)
        });
        Ok(Self {
            task,
            sources,
            tombstones,
            kept,
            older,
            retention,
            maker: maker.clone(),
            builder: None,
            from: None,
            outputs: Vec::new(),
            files: Vec::new(),
            key: Vec::new(),
            has_key: false,
        })
    }

    /// Reads and writes about `budget` bytes. New tables take their numbers from `next_file`.
    pub(super) fn step(
        &mut self,
        reader: &mut Reader<'_>,
        next_file: &mut u64,
        budget: u64,
        spent: &mut u64,
    ) -> Result<Step<()>, EngineError> {
        while let Some(index) = self.least() {
            if *spent >= budget {
                return Ok(Step::More);
            }
            let source = &self.sources[index];
            let (key, sequence) = (source.key().unwrap_or_default(), source.sequence());
            let value = source.value_bytes();
            let bytes = (key.len() + value.map_or(0, <[u8]>::len)) as u64;
            *spent += bytes + 1;
            let is_new_key = !self.has_key || self.key != key;
            if is_new_key {
                self.retention.begin_key();
                self.key.clear();
                self.key.extend_from_slice(key);
                self.has_key = true;
            }
            let may_drop = value.is_none()
                && (self.maker.planted == Planted::LsmDropsTombstonesEarly
                    || !has(&self.older, key));
            if self
                .retention
                .keeps(key, sequence, &self.tombstones, may_drop)
            {
                // A table can end only between keys, because all versions of a key in a run must be
                // in one table.
                if is_new_key && self.is_full() {
                    self.end_table(reader.disk)?;
                }
                if self.builder.is_none() {
                    self.begin_table(reader.disk, next_file)?;
                }
                if let Some(builder) = &mut self.builder {
                    let value = self.sources[index].value_bytes();
                    builder.add(reader.disk, &self.key, sequence, value)?;
                }
                *spent += bytes;
            }
            self.sources[index].advance(reader)?;
        }
        Ok(Step::Done(()))
    }

    /// Returns the source with the smallest key, preferring the newest source on a tie.
    #[inline]
    fn least(&self) -> Option<usize> {
        let mut least: Option<(usize, &[u8])> = None;
        for (index, source) in self.sources.iter().enumerate() {
            if let Some(key) = source.key()
                && least.is_none_or(|(_, held)| key < held)
            {
                least = Some((index, key));
            }
        }
        least.map(|(index, _)| index)
    }

    fn is_full(&self) -> bool {
        let full = |builder: &TableBuilder| builder.file_bytes() >= self.maker.options.table_bytes;
        self.builder.as_ref().is_some_and(full)
    }

    /// Finishes the current table, so that it ends just before the most recently examined key.
    fn end_table(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        if let Some(builder) = self.builder.take() {
            let to = Bytes::copy_from_slice(&self.key);
            let kept = self.kept.clipped(self.from.as_ref(), Some(&to));
            let (table, _) = builder.finish(disk, kept)?;
            self.outputs.push(Arc::new(table));
            self.from = Some(to);
        }
        Ok(())
    }

    /// Finishes the last table. When this returns, the contents of all output tables are synced,
    /// but their directory entries are not.
    pub(super) fn finish(
        &mut self,
        disk: &mut dyn Disk,
        next_file: &mut u64,
    ) -> Result<Vec<Arc<Table>>, EngineError> {
        let kept = self.kept.clipped(self.from.as_ref(), None);
        if self.builder.is_none() && !kept.is_empty() {
            self.begin_table(disk, next_file)?;
        }
        if let Some(builder) = self.builder.take() {
            let (table, _) = builder.finish(disk, kept)?;
            self.outputs.push(Arc::new(table));
        }
        Ok(self.outputs.clone())
    }

    fn begin_table(&mut self, disk: &mut dyn Disk, next_file: &mut u64) -> Result<(), EngineError> {
        let id = TableId(*next_file);
        *next_file += 1;
        let builder = self.maker.begin(disk, id, self.task.target.level())?;
        self.files.push((builder.name().to_owned(), builder.file()));
        self.builder = Some(builder);
        Ok(())
    }

    /// Returns the size of the new tables so far, in bytes.
    pub(super) fn written_bytes(&self) -> u64 {
        let finished: u64 = self.outputs.iter().map(|table| table.file_bytes).sum();
        finished + self.builder.as_ref().map_or(0, TableBuilder::file_bytes)
    }

    /// Returns the files of the tables that the job has started.
    pub(super) fn files(&self) -> Vec<(String, FileHandle)> {
        self.files.clone()
    }
}

/// Returns whether a table in `runs` may contain `key`, based on the tables' key ranges.
fn has(runs: &[Run], key: &[u8]) -> bool {
    runs.iter().any(|run| run.table_of(key).is_some())
}

/// Returns whether the key range of a table in `runs` overlaps a range delete.
fn is_over(runs: &[Run], fragment: &Fragment) -> bool {
    let tables = runs.iter().flat_map(|run| run.tables.iter());
    let mut ranges = tables.map(|table| table.range());
    ranges.any(|range| {
        !range.is_before(&fragment.from)
            && fragment.to.as_ref().is_none_or(|to| range.smallest < *to)
    })
}
