//! A simulator that runs a compaction policy on virtual writes. Keys are plain numbers, and there
//! is no disk or real data.
//!
//! A memtable is a set of keys, and a table is a sorted list of keys. A merge combines such lists
//! and drops overwritten keys, as in the real tree. This gives exact write, read and space
//! amplification at a few million writes per second, so a policy can be evaluated before it is used
//! (`seedbed store simulate`).
//!
//! Time is measured in bytes written by users. Background work may read and write a fixed number of
//! bytes per user byte. If that is not enough, runs accumulate, and the writer stalls once there
//! are `stall_runs` of them.

use std::collections::BTreeMap;

use bytes::Bytes;
use seedbed_sim::Stream;

use super::{KeyRange, Policy, RangeEnd, RunShape, Shape, TableShape, Task, TaskKind, replace};
use crate::lsm::TableId;

/// The distribution of the keys that are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pattern {
    /// All keys are equally likely.
    Uniform,
    /// Keys are written in order, starting again from the first after the last.
    Sequential,
    /// Four out of five writes go to one fifth of the keys.
    Skewed,
}

/// The parameters of a compaction simulation.
#[derive(Clone, Copy, Debug)]
pub struct SimulationOptions {
    /// The compaction policy.
    pub policy: Policy,
    /// The number of writes to perform.
    pub writes: u64,
    /// The number of distinct keys.
    pub keys: u64,
    /// The distribution of the keys that are written.
    pub pattern: Pattern,
    /// The number of deletes per thousand writes.
    pub deletes_per_mille: u32,
    /// The size of a key and its value in a table, in bytes.
    pub entry_bytes: u64,
    /// The size of a memtable, in bytes.
    pub memtable_bytes: u64,
    /// The size of the tables that compaction writes, in bytes.
    pub table_bytes: u64,
    /// The number of runs at which the writer stalls.
    pub stall_runs: usize,
    /// The number of bytes that background work can read and write per hundred bytes written by
    /// users.
    pub background_percent: u64,
    /// The number of samples to take during the simulation.
    pub samples: u64,
}

impl Default for SimulationOptions {
    fn default() -> Self {
        Self {
            policy: Policy::default(),
            writes: 1_000_000,
            keys: 1_000_000,
            pattern: Pattern::Uniform,
            deletes_per_mille: 0,
            entry_bytes: 116,
            memtable_bytes: 1 << 20,
            table_bytes: 1 << 20,
            stall_runs: 12,
            background_percent: 4000,
            samples: 100,
        }
    }
}

/// The measurements at one point in a simulation. Amplification is given in thousandths.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sample {
    /// The number of writes so far.
    pub writes: u64,
    /// The bytes written to tables per byte written by users, excluding the log.
    pub write_amplification_per_mille: u64,
    /// The number of runs that a read must search, which is the read amplification without filters.
    pub runs: u64,
    /// The bytes stored in tables per byte of live keys and values.
    pub space_amplification_per_mille: u64,
    /// The total size of all tables, in bytes.
    pub stored_bytes: u64,
    /// The number of writes that have stalled so far.
    pub stalled_writes: u64,
}

/// The results of a compaction simulation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Simulation {
    /// The samples, taken at regular intervals. The last is taken at the end.
    pub samples: Vec<Sample>,
    /// The number of bytes written by users.
    pub user_bytes: u64,
    /// The number of bytes written by flushes.
    pub flushed_bytes: u64,
    /// The number of bytes read by merges.
    pub merge_read_bytes: u64,
    /// The number of bytes written by merges.
    pub merge_written_bytes: u64,
    /// The number of merges.
    pub merges: u64,
    /// The number of tables moved to another level without being rewritten.
    pub moves: u64,
    /// The longest stall of a single write, measured in bytes of background work.
    pub longest_stall_bytes: u64,
    /// The peak number of runs.
    pub runs_max: u64,
    /// The final size in bytes and number of runs of each level.
    pub levels: BTreeMap<u32, (u64, u64)>,
}

/// A sorted list of keys. Each key is stored as `2 * key`, or as `2 * key + 1` for a delete.
type Row = Vec<u64>;

struct Simulator<'a> {
    options: &'a SimulationOptions,
    result: Simulation,
    shape: Shape,
    rows: BTreeMap<TableId, Row>,
    next_table: u64,
    /// Whether each key is live.
    lives: Vec<bool>,
    live: u64,
    stored_bytes: u64,
    stalled_writes: u64,
    /// The task in progress, and the number of bytes of work that remain.
    under_way: Option<(Task, u64)>,
}

/// Simulates a policy on virtual writes. The same options and random stream always give the same
/// results. The simulation uses about ten bytes of memory per key.
pub fn simulate(options: &SimulationOptions, random: &mut Stream) -> Simulation {
    let mut simulator = Simulator {
        options,
        result: Simulation::default(),
        shape: Shape::default(),
        rows: BTreeMap::new(),
        next_table: 1,
        lives: vec![false; options.keys.max(1) as usize],
        live: 0,
        stored_bytes: 0,
        stalled_writes: 0,
        under_way: None,
    };
    let sample_every = (options.writes / options.samples.max(1)).max(1);
    let entries_max = (options.memtable_bytes / options.entry_bytes.max(1)).max(1);
    let mut memtable: Vec<(u64, u64)> = Vec::new();
    for write in 0..options.writes {
        let key = next_key(options, write, random);
        let deletes = options.deletes_per_mille > 0
            && random.below(1000) < u64::from(options.deletes_per_mille);
        memtable.push((key, write * 2 + u64::from(deletes)));
        simulator.result.user_bytes += options.entry_bytes;
        simulator.track(key, deletes);
        if memtable.len() as u64 >= entries_max {
            simulator.flush(&mut memtable);
        }
        simulator.work(options.entry_bytes * options.background_percent / 100);
        if (write + 1) % sample_every == 0 || write + 1 == options.writes {
            simulator.sample(write + 1);
        }
    }
    simulator.finish()
}

fn next_key(options: &SimulationOptions, write: u64, random: &mut Stream) -> u64 {
    let keys = options.keys.max(1);
    match options.pattern {
        Pattern::Uniform => random.below(keys),
        Pattern::Sequential => write % keys,
        Pattern::Skewed if random.below(5) > 0 => random.below((keys / 5).max(1)) * 5 % keys,
        Pattern::Skewed => random.below(keys),
    }
}

impl Simulator<'_> {
    fn track(&mut self, key: u64, deletes: bool) {
        let lives = &mut self.lives[key as usize];
        match (*lives, deletes) {
            (true, true) => self.live -= 1,
            (false, false) => self.live += 1,
            _ => {}
        }
        *lives = !deletes;
    }

    /// Flushes a memtable to a new run, keeping only the last write to each key.
    fn flush(&mut self, memtable: &mut Vec<(u64, u64)>) {
        memtable.sort_unstable_by(|a, b| a.0.cmp(&b.0).then(b.1.cmp(&a.1)));
        memtable.dedup_by_key(|(key, _)| *key);
        let row: Row = memtable
            .drain(..)
            .map(|(key, write)| key * 2 + write % 2)
            .collect();
        self.result.flushed_bytes += row.len() as u64 * self.options.entry_bytes;
        self.stall();
        let tables = vec![self.add_table(row)];
        self.shape.runs.insert(0, RunShape { level: 0, tables });
        self.result.runs_max = self.result.runs_max.max(self.shape.runs.len() as u64);
    }

    /// Stalls the writer until there are few enough runs or nothing more can be merged.
    fn stall(&mut self) {
        let mut waited = 0;
        while self.shape.runs.len() >= self.options.stall_runs {
            self.begin();
            let Some((_, left)) = &self.under_way else {
                break;
            };
            let left = (*left).max(1);
            waited += left;
            self.work(left);
        }
        self.stalled_writes += u64::from(waited > 0);
        self.result.longest_stall_bytes = self.result.longest_stall_bytes.max(waited);
    }

    fn begin(&mut self) {
        if self.under_way.is_none()
            && let Some(task) = self.options.policy.pick(&self.shape)
        {
            let cost = self.cost(&task);
            self.under_way = Some((task, cost));
        }
    }

    /// Performs `bytes` bytes of background work.
    fn work(&mut self, bytes: u64) {
        self.begin();
        let Some((_, left)) = &mut self.under_way else {
            return;
        };
        *left = left.saturating_sub(bytes);
        if *left == 0
            && let Some((task, _)) = self.under_way.take()
        {
            self.complete(&task);
        }
    }

    /// Estimates the number of bytes that a task will read and write.
    fn cost(&self, task: &Task) -> u64 {
        let entries = task.inputs.iter().map(|id| self.rows[id].len() as u64);
        match task.kind {
            TaskKind::Move => 0,
            TaskKind::Merge => 2 * entries.sum::<u64>() * self.options.entry_bytes,
        }
    }

    fn complete(&mut self, task: &Task) {
        let tables = match task.kind {
            TaskKind::Move => {
                let tables = self.shape.runs.iter().flat_map(|run| &run.tables);
                let moved = tables.filter(|table| task.inputs.contains(&table.id));
                let moved: Vec<_> = moved.cloned().collect();
                self.result.moves += moved.len() as u64;
                moved
            }
            TaskKind::Merge => self.merge(task),
        };
        let runs = std::mem::take(&mut self.shape.runs).into_iter();
        let runs = runs.map(|run| (run.level, run.tables)).collect();
        let runs = replace(runs, task, tables).into_iter();
        self.shape.runs = runs
            .map(|(level, tables)| RunShape { level, tables })
            .collect();
    }

    fn merge(&mut self, task: &Task) -> Vec<TableShape> {
        let is_input = |table: &&TableShape| task.inputs.contains(&table.id);
        let mut merged = Row::new();
        let mut read = 0;
        // Start with the oldest run, and overlay each newer one.
        for run in self.shape.runs.iter().rev() {
            let inputs = run.tables.iter().filter(is_input);
            let newer: Row = inputs
                .flat_map(|table| &self.rows[&table.id])
                .copied()
                .collect();
            read += newer.len() as u64;
            merged = overlay(&merged, &newer);
        }
        let oldest = self.shape.runs.last();
        let is_bottom = oldest.is_some_and(|run| run.tables.iter().any(|table| is_input(&table)))
            || oldest.is_some_and(|run| run.level < task.target.level());
        if is_bottom {
            merged.retain(|entry| entry % 2 == 0);
        }
        let bytes = self.options.entry_bytes;
        for id in &task.inputs {
            let row = self.rows.remove(id).unwrap_or_default();
            self.stored_bytes -= row.len() as u64 * bytes;
        }
        self.result.merges += 1;
        self.result.merge_read_bytes += read * bytes;
        self.result.merge_written_bytes += merged.len() as u64 * bytes;
        let entries = (self.options.table_bytes / bytes.max(1)).max(1) as usize;
        let rows: Vec<Row> = merged.chunks(entries).map(<[u64]>::to_vec).collect();
        rows.into_iter().map(|row| self.add_table(row)).collect()
    }

    fn add_table(&mut self, row: Row) -> TableShape {
        let id = TableId(self.next_table);
        self.next_table += 1;
        let key = |entry: Option<&u64>| {
            let key = entry.map_or(0, |entry| entry / 2);
            Bytes::copy_from_slice(&key.to_be_bytes())
        };
        let shape = TableShape {
            id,
            bytes: row.len() as u64 * self.options.entry_bytes,
            entries: row.len() as u64,
            tombstones: row.iter().filter(|&&entry| entry % 2 == 1).count() as u64,
            range: KeyRange {
                smallest: key(row.first()),
                largest: key(row.last()),
                end: RangeEnd::Inclusive,
            },
        };
        self.stored_bytes += shape.bytes;
        self.rows.insert(id, row);
        shape
    }

    fn sample(&mut self, writes: u64) {
        let per_mille =
            |bytes: u64, of: u64| (u128::from(bytes) * 1000 / u128::from(of.max(1))) as u64;
        let written = self.result.flushed_bytes + self.result.merge_written_bytes;
        let live_bytes = self.live * self.options.entry_bytes;
        self.result.samples.push(Sample {
            writes,
            write_amplification_per_mille: per_mille(written, self.result.user_bytes),
            runs: self.shape.runs.len() as u64,
            space_amplification_per_mille: per_mille(self.stored_bytes, live_bytes),
            stored_bytes: self.stored_bytes,
            stalled_writes: self.stalled_writes,
        });
    }

    fn finish(mut self) -> Simulation {
        for run in &self.shape.runs {
            let level = self.result.levels.entry(run.level).or_default();
            level.0 += run.bytes();
            level.1 += 1;
        }
        self.result
    }
}

/// Merges two sorted lists, with entries in `newer` overriding those in `older`.
fn overlay(older: &Row, newer: &Row) -> Row {
    let mut out = Vec::with_capacity(older.len() + newer.len());
    let (mut i, mut j) = (0, 0);
    while let (Some(&a), Some(&b)) = (older.get(i), newer.get(j)) {
        if a / 2 < b / 2 {
            out.push(a);
            i += 1;
        } else {
            i += usize::from(a / 2 == b / 2);
            out.push(b);
            j += 1;
        }
    }
    out.extend_from_slice(&older[i..]);
    out.extend_from_slice(&newer[j..]);
    out
}
