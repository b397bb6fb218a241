//! Human-readable descriptions of an LSM tree's statistics, structure and files.

use seedbed_sim::Disk;

use super::table::{Reader, RunAscent, Stepping, Table};
use super::version::Run;
use super::wal::{self, Payload};
use super::{LsmEngine, policy};
use crate::batch::{self, ChangeView};
use crate::frame::FILE_HEADER_BYTES;
use crate::{EngineError, EngineStats, Inspection, Milestones, Piece, Structure, text};

/// The structure and statistics of an LSM tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LsmShape {
    /// The compaction policy's name.
    pub policy: &'static str,
    /// The memtables, newest first. The active memtable is followed by the frozen ones.
    pub memtables: Vec<LsmMemtable>,
    /// The levels, starting with level 0.
    pub levels: Vec<LsmLevel>,
    /// The open snapshots, each represented by the sequence number of the last change visible to
    /// it.
    pub snapshots: Vec<u64>,
    /// The sequence number of the last change.
    pub sequence: u64,
    /// The total size of the blocks in the cache, in bytes.
    pub cache_held_bytes: u64,
    /// The capacity of the cache, in bytes.
    pub cache_bytes: u64,
    /// The number of block accesses that were served from the cache.
    pub cache_hits: u64,
    /// The number of blocks that had to be read from disk.
    pub block_reads: u64,
    /// The number of Bloom filter checks.
    pub filter_asked: u64,
    /// The number of filter checks that ruled out a key and so saved a read.
    pub filter_denied: u64,
    /// The number of filter checks that were false positives.
    pub filter_misled: u64,
    /// The number of memtables flushed to tables.
    pub flushes: u64,
    /// The total size of the flushed tables, in bytes.
    pub flushed_bytes: u64,
    /// The number of table merges.
    pub merges: u64,
    /// The number of bytes read by merges.
    pub merge_read_bytes: u64,
    /// The number of bytes written by merges.
    pub merged_bytes: u64,
    /// The number of tables that were moved to another level without being rewritten.
    pub moves: u64,
    /// The number of writes that had to wait for background work.
    pub stalls: u64,
    /// The amount of background work that stalled writes had to wait for, in bytes.
    pub stalled_bytes: u64,
    /// The size in bytes at which a memtable is frozen for flushing.
    pub memtable_bytes_max: u64,
    /// Whether a memtable is being flushed to a table.
    pub is_flushing: bool,
    /// The number of bytes written so far by the flush in progress.
    pub flushing_bytes: u64,
    /// The numbers of the tables that are being merged.
    pub merging: Vec<u64>,
    /// The target level of the merge in progress, and the number of bytes that it has written so
    /// far.
    pub merging_into: Option<(u32, u64)>,
}

/// A description of a memtable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LsmMemtable {
    /// The name of the memtable's log file.
    pub log: String,
    /// The size of the log, in bytes.
    pub log_bytes: u64,
    /// The number of keys in the memtable.
    pub keys: u64,
    /// The number of bytes inserted into the memtable.
    pub bytes: u64,
    /// The number of range delete fragments.
    pub range_deletes: u64,
}

/// A description of a level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LsmLevel {
    /// The level number.
    pub level: u32,
    /// The level's runs, newest first. With levelled compaction, each level from 1 onwards has a
    /// single run.
    pub runs: Vec<Vec<LsmTable>>,
    /// The level's size limit, or `None` if the policy has no per-level limits.
    pub limit: Option<policy::LevelLimit>,
}

/// A description of a sorted table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LsmTable {
    /// The table's number.
    pub id: u64,
    /// The name of the table's file.
    pub file: String,
    /// The size of the file, in bytes.
    pub bytes: u64,
    /// The number of data blocks.
    pub blocks: u64,
    /// The number of versions in the table.
    pub entries: u64,
    /// The number of versions that are tombstones.
    pub tombstones: u64,
    /// The number of range delete fragments.
    pub range_deletes: u64,
    /// The size of the Bloom filter, in bytes.
    pub filter_bytes: u64,
    /// The range of keys that the table covers.
    pub range: policy::KeyRange,
    /// The smallest key, as text.
    pub smallest: String,
    /// The largest key, as text.
    pub largest: String,
    /// The sequence number of the table's oldest change.
    pub oldest: u64,
    /// The sequence number of the table's newest change.
    pub newest: u64,
}

fn describe_table(table: &Table) -> LsmTable {
    let range = table.range();
    LsmTable {
        id: table.id.0,
        file: table.name.to_string(),
        bytes: table.file_bytes,
        blocks: table.block_count() as u64,
        entries: table.properties.entries,
        tombstones: table.properties.tombstones,
        range_deletes: table.tombstones.count(),
        filter_bytes: table.filter_bytes() as u64,
        range: range.clone(),
        smallest: text(&range.smallest),
        largest: match range.end {
            policy::RangeEnd::Inclusive => text(&range.largest),
            policy::RangeEnd::Exclusive => format!("before {}", text(&range.largest)),
            policy::RangeEnd::Unbounded => "past the last".to_owned(),
        },
        oldest: table.properties.oldest.0,
        newest: table.properties.newest.0,
    }
}

impl LsmEngine {
    pub(super) fn describe_stats(&self) -> EngineStats {
        let frozen = self.frozen.iter().map(|frozen| &frozen.wal);
        let logs: Vec<_> = self.kept.iter().chain(frozen).chain([&self.wal]).collect();
        let log_bytes: u64 = logs.iter().map(|wal| wal.frames.end()).sum();
        let log_written: u64 = logs.iter().map(|wal| wal.frames.written_bytes()).sum();
        let log_read: u64 = logs.iter().map(|wal| wal.frames.read_bytes()).sum();
        let table_bytes: u64 = self.version.tables().map(|table| table.file_bytes).sum();
        let table_memory: usize = self
            .version
            .tables()
            .map(|table| table.memory_bytes())
            .sum();
        let frozen_memory = self
            .frozen
            .iter()
            .map(|frozen| frozen.memtable.memory_bytes());
        EngineStats {
            durability: self.durability,
            written: self.positions.end(),
            durable: self.positions.durable(),
            keys: None,
            live_bytes: None,
            user_bytes: self.user_bytes,
            written_bytes: self.written_bytes + log_written,
            stored_bytes: log_bytes + table_bytes,
            read_bytes: self.counts.read_bytes + log_read,
            answered_bytes: self.counts.answered_bytes,
            files: 1 + (logs.len() + self.version.tables().count()) as u64,
            memory_bytes: self.active.memory_bytes()
                + frozen_memory.sum::<u64>()
                + (table_memory + self.cache.memory_bytes()) as u64,
        }
    }

    pub(super) fn count_milestones(&self) -> Milestones {
        Milestones {
            flushes: self.work.flushes,
            flushed_bytes: self.work.flushed_bytes,
            merges: self.work.merges,
            merged_bytes: self.work.merged_bytes,
            moves: self.work.moves,
            stalls: self.work.stalls,
            ..Milestones::default()
        }
    }

    pub(super) fn describe(&self) -> Inspection {
        Inspection {
            engine: "lsm",
            stats: self.describe_stats(),
            structure: Structure::Lsm(Box::new(self.shape())),
        }
    }

    fn shape(&self) -> LsmShape {
        let memtable = |memtable: &super::Memtable, wal: &super::Wal| LsmMemtable {
            log: wal.frames.name().to_owned(),
            log_bytes: wal.frames.end(),
            keys: memtable.key_count() as u64,
            bytes: memtable.bytes,
            range_deletes: memtable.tombstones.count(),
        };
        let frozen = self.frozen.iter().rev();
        let frozen = frozen.map(|frozen| memtable(&frozen.memtable, &frozen.wal));
        let merging = self.work.merge.iter().flat_map(|job| &job.task.inputs);
        LsmShape {
            policy: self.options.policy.name(),
            memtables: std::iter::once(memtable(&self.active, &self.wal))
                .chain(frozen)
                .collect(),
            levels: self.levels(),
            snapshots: self
                .snapshots
                .contents()
                .map(|sequence| sequence.0)
                .collect(),
            sequence: self.sequence.0,
            cache_held_bytes: self.cache.held_bytes() as u64,
            cache_bytes: self.options.cache_bytes as u64,
            cache_hits: self.counts.cache_hits,
            block_reads: self.counts.block_reads,
            filter_asked: self.counts.filter_asked,
            filter_denied: self.counts.filter_denied,
            filter_misled: self.counts.filter_misled,
            flushes: self.work.flushes,
            flushed_bytes: self.work.flushed_bytes,
            merges: self.work.merges,
            merge_read_bytes: self.counts.background_read_bytes,
            merged_bytes: self.work.merged_bytes,
            moves: self.work.moves,
            stalls: self.work.stalls,
            stalled_bytes: self.work.stalled_bytes,
            memtable_bytes_max: self.options.memtable_bytes,
            is_flushing: self.work.flush.is_some(),
            flushing_bytes: self
                .work
                .flush
                .as_ref()
                .map_or(0, super::jobs::FlushJob::written_bytes),
            merging_into: self
                .work
                .merge
                .as_ref()
                .map(|job| (job.task.target.level(), job.written_bytes())),
            merging: merging.map(|id| id.0).collect(),
        }
    }

    fn levels(&self) -> Vec<LsmLevel> {
        let deepest = self.version.runs.iter().map(|run| run.level).max();
        let level = |level: u32| LsmLevel {
            level,
            limit: self.options.policy.limit(level),
            runs: self
                .version
                .runs
                .iter()
                .filter(|run| run.level == level)
                .map(|run| {
                    run.tables
                        .iter()
                        .map(|table| describe_table(table))
                        .collect()
                })
                .collect(),
        };
        (0..=deepest.unwrap_or(0)).map(level).collect()
    }

    pub(super) fn list_pieces(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
    ) -> Result<Vec<Piece>, EngineError> {
        let mut pieces = Vec::new();
        let frozen = self
            .frozen
            .iter()
            .rev()
            .map(|it| ("full memtable", &it.memtable));
        for (name, memtable) in
            std::iter::once(("memtable", &self.active)).chain(frozen.map(|it| (it.0, &**it.1)))
        {
            let mut piece = Piece::named(name.to_owned());
            for (key, versions) in memtable.range(crate::Bounds::default()) {
                piece.add(key, versions.newest_value().map(|it| &it[..]), None);
            }
            pieces.push(piece);
        }
        for table in self
            .version
            .clone()
            .runs
            .iter()
            .flat_map(|it| it.tables.iter())
        {
            let mut piece = Piece::numbered("table", table.id.0);
            piece.index =
                Vec::from_iter((0..table.block_count()).map(|it| table.separator(it).into()));
            piece.passes_filter =
                (table.has_filter()).then(|| table.may_contain(super::bloom::KeyHash::of(key)));
            let mut reader = Reader {
                disk,
                cache: &mut self.cache,
                counts: &mut self.counts,
            };
            let stepping = Stepping::ahead(self.options.transfer_bytes);
            let mut ascent = RunAscent::new(
                [std::sync::Arc::clone(table)].into(),
                None,
                stepping,
                &mut reader,
            )?;
            while let Some(key) = ascent.key() {
                piece.add(key, ascent.value_bytes(), None);
                ascent.advance(&mut reader)?;
            }
            pieces.push(piece);
        }
        Ok(pieces)
    }

    /// Writes all files as text, including the manifest, the logs, and every entry in every table.
    pub(super) fn dump_all(
        &mut self,
        disk: &mut dyn Disk,
        line: &mut dyn FnMut(&str),
    ) -> Result<(), EngineError> {
        let manifest = &self.manifest;
        line(&format!(
            "{}: edition {}, logs from {}, tables hold what came before change {} and batch {}",
            Self::manifest_name(&self.prefix),
            manifest.edition,
            manifest.oldest_log.0,
            manifest.flushed.0 + 1,
            manifest.flushed_lsn.0 + 1,
        ));
        for (i, run) in manifest.runs.iter().enumerate() {
            let tables: Vec<_> = run
                .tables
                .iter()
                .map(|table| table.id.0.to_string())
                .collect();
            line(&format!(
                "  run {i}, level {}: tables {}",
                run.level,
                tables.join(" ")
            ));
        }
        let frozen = self.frozen.iter_mut().map(|frozen| &mut frozen.wal);
        for wal in frozen.chain([&mut self.wal]) {
            dump_log(wal, disk, line)?;
        }
        let version = self.version.clone();
        for run in &version.runs {
            for table in run.tables.iter() {
                self.dump_table(disk, run, table, line)?;
            }
        }
        Ok(())
    }

    fn dump_table(
        &mut self,
        disk: &mut dyn Disk,
        run: &Run,
        table: &std::sync::Arc<Table>,
        line: &mut dyn FnMut(&str),
    ) -> Result<(), EngineError> {
        let shown = describe_table(table);
        line(&format!(
            "{}: a table of level {}, {} bytes, {} blocks, {} entries, {} tombstones, from {} to {}",
            shown.file,
            run.level,
            shown.bytes,
            shown.blocks,
            shown.entries,
            shown.tombstones,
            shown.smallest,
            shown.largest
        ));
        for fragment in table.tombstones.iter() {
            let to = fragment
                .to
                .as_ref()
                .map_or("the end".to_owned(), |to| text(to));
            let numbers: Vec<_> = fragment
                .sequences
                .iter()
                .map(|number| format!("#{}", number.0))
                .collect();
            line(&format!(
                "  delete from {} to {to} {}",
                text(&fragment.from),
                numbers.join(" ")
            ));
        }
        let mut reader = Reader {
            disk,
            cache: &mut self.cache,
            counts: &mut self.counts,
        };
        let stepping = Stepping::ahead(self.options.transfer_bytes);
        let tables = [std::sync::Arc::clone(table)].into();
        let mut ascent = RunAscent::new(tables, None, stepping, &mut reader)?;
        while let Some(key) = ascent.key() {
            let number = ascent.sequence().0;
            line(&match ascent.value_bytes() {
                Some(value) => format!("  put {} = {} #{number}", text(key), text(value)),
                None => format!("  delete {} #{number}", text(key)),
            });
            ascent.advance(&mut reader)?;
        }
        Ok(())
    }

    /// Counts the false positives for the given absent keys across all table filters, for
    /// comparison with the theoretical rate.
    #[cfg(test)]
    pub(super) fn filters_misled(&self, keys: &[Vec<u8>]) -> u64 {
        let misled = |table: &std::sync::Arc<Table>| {
            let passed = keys
                .iter()
                .filter(|key| table.may_contain(super::bloom::KeyHash::of(key)));
            passed.count() as u64
        };
        self.version.tables().map(misled).sum()
    }
}

fn dump_log(
    wal: &mut super::Wal,
    disk: &mut dyn Disk,
    line: &mut dyn FnMut(&str),
) -> Result<(), EngineError> {
    line(&format!(
        "{}: a log from batch {}",
        wal.frames.name(),
        wal.begin.lsn.0 + 1
    ));
    let bad = wal.frames.walk(
        disk,
        FILE_HEADER_BYTES,
        |offset, payload| match dump_payload(offset, payload, line) {
            Ok(()) => std::ops::ControlFlow::Continue(()),
            Err(what) => std::ops::ControlFlow::Break((offset, what)),
        },
    )?;
    match bad {
        None => Ok(()),
        Some((offset, what)) => Err(wal.frames.corrupt(offset, &what)),
    }
}

fn dump_payload(offset: u64, payload: &[u8], line: &mut dyn FnMut(&str)) -> Result<(), String> {
    match wal::decode(payload)? {
        Payload::Begin(begin) => line(&format!(
            "  {offset}: follows log {}, which ends at {}",
            begin.before.0, begin.before_end
        )),
        Payload::Batch(first, changes) => {
            line(&format!("  {offset}: a batch from #{}", first.0));
            for change in batch::changes(changes) {
                line(&match change? {
                    open @ ChangeView::DeleteRange(_, None) => format!("    {open} to the end"),
                    change => format!("    {change}"),
                });
            }
        }
    }
    Ok(())
}
