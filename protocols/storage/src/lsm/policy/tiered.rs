//! Size-tiered compaction, as used by Bigtable and Cassandra.

use super::{RunShape, Shape, Target, Task, TaskKind, ids};

/// The size-tiered compaction policy. As soon as `runs_min` runs that are adjacent in age have
/// similar sizes, they are merged into one run. Each byte is written once per tier, or about
/// log(data / memtable) times, where the base of the logarithm is `runs_min`. The trade-off is that
/// a read searches all runs, and a full merge temporarily doubles the space used.
///
/// As in RocksDB's universal compaction, only runs that are adjacent in age are merged, because the
/// order of runs determines the order of versions. Cassandra stores a timestamp with each cell and
/// can merge any runs of similar size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tiered {
    /// The minimum number of runs that are merged at once.
    pub runs_min: usize,
    /// The percentage by which a run may exceed the total size of the newer runs and still count as
    /// similar in size.
    pub ratio_percent: u64,
    /// The threshold for merging all runs, which limits dead space. It is the total size of the
    /// newer runs as a percentage of the size of the oldest run.
    pub space_percent: u64,
    /// The maximum number of runs. Above this limit, runs are merged regardless of their sizes.
    pub runs_max: usize,
}

impl Default for Tiered {
    fn default() -> Self {
        Self {
            runs_min: 4,
            ratio_percent: 50,
            space_percent: 200,
            runs_max: 10,
        }
    }
}

impl Tiered {
    /// Returns the next compaction task, if any.
    pub fn pick(&self, shape: &Shape) -> Option<Task> {
        let runs = &shape.runs;
        let runs_min = self.runs_min.max(2);
        if runs.len() < runs_min {
            return None;
        }
        let sizes: Vec<u64> = runs.iter().map(RunShape::bytes).collect();
        let (oldest, newer) = sizes.split_last()?;
        let newer: u64 = newer.iter().sum();
        if u128::from(newer) * 100 >= u128::from(*oldest) * u128::from(self.space_percent) {
            return Some(merge(runs));
        }
        for begin in 0..=runs.len() - runs_min {
            let count = self.similar(&sizes[begin..]);
            if count >= runs_min {
                return Some(merge(&runs[begin..begin + count]));
            }
        }
        let surplus = runs.len().checked_sub(self.runs_max)?;
        let count = (surplus + 1).max(runs_min).min(runs.len());
        (surplus > 0).then(|| merge(&runs[..count]))
    }

    /// Returns the number of leading runs that are similar in size.
    fn similar(&self, sizes: &[u64]) -> usize {
        let mut sum = 0_u64;
        for (count, &size) in sizes.iter().enumerate() {
            let most = u128::from(sum) * u128::from(100 + self.ratio_percent) / 100;
            if count > 0 && u128::from(size) > most {
                return count;
            }
            sum += size;
        }
        sizes.len()
    }
}

fn merge(runs: &[RunShape]) -> Task {
    let tier = runs.iter().map(|run| run.level).max().unwrap_or(0);
    Task {
        inputs: runs.iter().flat_map(ids).collect(),
        target: Target::Run(tier + 1),
        kind: TaskKind::Merge,
    }
}
