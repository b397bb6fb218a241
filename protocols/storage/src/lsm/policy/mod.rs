//! Compaction policies, which choose the tables to merge next. A policy is a pure function from a
//! description of the runs to a task.
//!
//! A *run* is a set of non-overlapping tables in key order, so a lookup reads only one of its
//! tables. Runs are ordered by age, and a key's version in a newer run is newer than all of its
//! versions in older runs. Every flush adds a run. Without compaction, reads would have to search
//! more and more runs, and overwritten or deleted data would never be reclaimed.
//!
//! ```text
//!   levelled                                      size-tiered
//!   level 0   [t] [t] [t]     flushes              [t][t][t]          runs of about the same size …
//!   level 1   [t|t|t|t]       one run              [  t  ][  t  ]     … are merged into one of the next size
//!   level 2   [t|t|t|t|t|t|t|t|t|t|t|t]  ×10       [          t          ]
//!
//!   few runs, little space, many rewrites          few rewrites, more runs, up to twice the space
//! ```
//!
//! No policy is best in every respect, because optimising two of reads, writes and space comes at
//! the expense of the third (Athanassoulis et al., *Designing Access Methods: The RUM Conjecture*,
//! EDBT 2016). [`simulate`](fn@simulate) measures a policy without using a disk.
//!
//! # Invariants
//!
//! - A task preserves the age order of the runs. If a table is between two inputs in age and
//!   overlaps their keys, it must also be an input.
//! - A policy that reports no work continues to do so until something is written, so compaction
//!   never loops.

mod levelled;
mod simulate;
mod tiered;

#[cfg(test)]
mod tests;

pub use levelled::Levelled;
pub use simulate::{Pattern, Sample, Simulation, SimulationOptions, simulate};
pub use tiered::Tiered;

pub use super::table::{KeyRange, RangeEnd};

use bytes::Bytes;

use super::TableId;

/// The description of a table that compaction policies use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableShape {
    /// The table's identifier.
    pub id: TableId,
    /// The size of the table's file, in bytes.
    pub bytes: u64,
    /// The number of versions in the table, including range deletes.
    pub entries: u64,
    /// The number of entries that are deletes.
    pub tombstones: u64,
    /// The range of keys that the table covers.
    pub range: KeyRange,
}

/// The description of a sorted run, which consists of non-overlapping tables in key order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunShape {
    /// The run's level. Newly flushed runs are in level 0.
    pub level: u32,
    /// The run's tables.
    pub tables: Vec<TableShape>,
}

impl RunShape {
    /// Returns the total size of the run's files, in bytes.
    pub fn bytes(&self) -> u64 {
        self.tables.iter().map(|table| table.bytes).sum()
    }
}

/// The description of an LSM tree that compaction policies use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shape {
    /// The tree's runs, newest first.
    pub runs: Vec<RunShape>,
}

/// A compaction task chosen by a policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The tables to merge.
    pub inputs: Vec<TableId>,
    /// The destination of the output tables.
    pub target: Target,
    /// Whether the tables are rewritten or only moved in the manifest.
    pub kind: TaskKind,
}

/// The destination of a task's output tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// The output joins the single run of the given level.
    Level(u32),
    /// The output forms a new run at the given level, and takes the place of the oldest input run.
    Run(u32),
}

impl Target {
    /// Returns the level of the output.
    pub fn level(self) -> u32 {
        match self {
            Self::Level(level) | Self::Run(level) => level,
        }
    }
}

/// Whether a task merges its input tables or only moves them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TaskKind {
    /// The inputs are merged into new tables.
    Merge,
    /// The inputs overlap no other tables, so they move to another level without being rewritten.
    Move,
}

/// The size that a level can reach before compaction is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LevelLimit {
    /// A number of runs.
    Runs(u64),
    /// A number of bytes.
    Bytes(u64),
}

/// A compaction policy with its settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// Keeps one run per level, with each level a fixed factor larger than the previous one.
    Levelled(Levelled),
    /// Merges runs of similar size.
    Tiered(Tiered),
    /// Never merges. This is the baseline for comparing the other policies.
    Never,
}

impl Default for Policy {
    fn default() -> Self {
        Self::Levelled(Levelled::default())
    }
}

impl Policy {
    /// Returns a levelled policy with levels of a few kibibytes, for tests and simulated worlds.
    pub fn tiny_levelled() -> Self {
        Self::Levelled(Levelled {
            level0_runs: 3,
            base_bytes: 4096,
            growth: 4,
        })
    }

    /// Returns the next compaction task, or `None` if there is nothing to do until more data is
    /// written.
    pub fn pick(&self, shape: &Shape) -> Option<Task> {
        match self {
            Self::Levelled(levelled) => levelled.pick(shape),
            Self::Tiered(tiered) => tiered.pick(shape),
            Self::Never => None,
        }
    }

    /// Returns the size limit of a level, or `None` if the policy has no per-level limits.
    pub fn limit(&self, level: u32) -> Option<LevelLimit> {
        match self {
            Self::Levelled(levelled) => Some(levelled.limit(level)),
            Self::Tiered(_) | Self::Never => None,
        }
    }

    /// Returns the policy's name.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Levelled(_) => "levelled",
            Self::Tiered(_) => "size-tiered",
            Self::Never => "never",
        }
    }
}

/// Returns the task that merges all tables into one run.
pub(super) fn merge_all(shape: &Shape) -> Option<Task> {
    let inputs: Vec<_> = shape.runs.iter().flat_map(ids).collect();
    let level = shape.runs.iter().map(|run| run.level).max()?.max(1);
    Some(Task {
        inputs,
        target: Target::Level(level),
        kind: TaskKind::Merge,
    })
}

fn ids(run: &RunShape) -> impl Iterator<Item = TableId> {
    run.tables.iter().map(|table| table.id)
}

/// A table in a run, either a real table of the tree or a simulated one.
pub(super) trait InRun {
    fn id(&self) -> TableId;
    fn smallest(&self) -> &Bytes;
}

impl InRun for TableShape {
    fn id(&self) -> TableId {
        self.id
    }

    fn smallest(&self) -> &Bytes {
        &self.range.smallest
    }
}

/// Returns the runs after a task, newest first, as `(level, tables)` pairs. The task's inputs are
/// removed, and `tables` are inserted at its target.
pub(super) fn replace<T: InRun>(
    runs: Vec<(u32, Vec<T>)>,
    task: &Task,
    tables: Vec<T>,
) -> Vec<(u32, Vec<T>)> {
    let is_input = |table: &T| task.inputs.contains(&table.id());
    let oldest = runs
        .iter()
        .rposition(|(_, tables)| tables.iter().any(is_input));
    let target = task.target.level();
    let mut out = Vec::with_capacity(runs.len() + 1);
    let mut tables = Some(tables).filter(|tables| !tables.is_empty());
    for (i, (level, mut held)) in runs.into_iter().enumerate() {
        held.retain(|table| !is_input(table));
        let is_past = match task.target {
            Target::Level(_) => level > target,
            Target::Run(_) => oldest.is_none_or(|oldest| i > oldest),
        };
        if is_past && let Some(tables) = tables.take() {
            out.push((target, tables));
        }
        if matches!(task.target, Target::Level(target) if level == target)
            && let Some(tables) = tables.take()
        {
            held.extend(tables);
            held.sort_by(|a, b| a.smallest().cmp(b.smallest()));
        }
        if !held.is_empty() {
            out.push((level, held));
        }
    }
    out.extend(tables.map(|tables| (target, tables)));
    out
}
