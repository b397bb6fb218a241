//! Runs a compaction policy in a small LSM tree and measures its cost.

mod rng;

use std::collections::BTreeMap;

use exercise::{Merge, choose};
use rng::Rng;

const FLUSHES: usize = 300;
const RUNS_MAX: usize = 12;
const AMPLIFICATION_MAX: usize = 10;

#[derive(Clone, Copy, PartialEq)]
enum Entry {
    Value,
    Tombstone,
}

type Run = BTreeMap<usize, Entry>;

#[derive(Default)]
struct Tree {
    /// The sorted runs, newest first.
    runs: Vec<Run>,
    flushed: usize,
    rewritten: usize,
}

impl Tree {
    fn sizes(&self) -> Vec<usize> {
        self.runs.iter().map(Run::len).collect()
    }

    fn flush(&mut self, run: Run) {
        self.flushed += run.len();
        self.runs.insert(0, run);
        while let Some(merge) = choose(&self.sizes()) {
            self.merge(merge);
        }
        assert!(
            self.runs.len() <= RUNS_MAX,
            "The policy leaves {} runs, of sizes {:?}. A read may have to search all of them. The limit is {RUNS_MAX}.",
            self.runs.len(),
            self.sizes()
        );
    }

    fn merge(
        &mut self,
        Merge {
            runs,
            drop_tombstones,
        }: Merge,
    ) {
        let story = format!(
            "With runs of sizes {:?}, the policy merges runs {runs:?}",
            self.sizes()
        );
        assert!(
            runs.len() >= 2 && runs.end <= self.runs.len(),
            "{story}. A merge must cover at least two runs, and only runs that exist."
        );
        let mut merged = Run::new();
        merged.extend(self.runs.drain(runs.clone()).rev().flatten());
        let older = &self.runs[runs.start..];
        if drop_tombstones {
            for (key, entry) in &merged {
                assert!(
                    *entry == Entry::Value
                        || older.iter().find_map(|run| run.get(key)) != Some(&Entry::Value),
                    "{story} and drops the tombstone of key {key}. An older run still holds a value for it, \
                     so the deleted key comes back."
                );
            }
            merged.retain(|_, entry| *entry == Entry::Value);
        }
        assert!(
            drop_tombstones || !older.is_empty(),
            "{story} and keeps their tombstones. No older run exists, so they hide nothing and only take space."
        );
        self.rewritten += merged.len();
        self.runs.insert(runs.start, merged);
    }
}

fn run_workload(key_count: usize, deletes_percent: usize) {
    for seed in 0..4 {
        let mut rng = Rng::new(seed);
        let mut tree = Tree::default();
        for _ in 0..FLUSHES {
            let mut run = Run::new();
            for _ in 0..rng.between(12, 16) {
                let entry = if rng.percent(deletes_percent) {
                    Entry::Tombstone
                } else {
                    Entry::Value
                };
                run.insert(rng.below(key_count), entry);
            }
            tree.flush(run);
        }
        let Tree {
            flushed, rewritten, ..
        } = tree;
        assert!(
            flushed + rewritten <= AMPLIFICATION_MAX * flushed,
            "Flushes wrote {flushed} entries and merges wrote {rewritten} more: a write amplification of {:.1}. \
             The limit is {AMPLIFICATION_MAX}. Large runs are rewritten too often for the little that is added to them.",
            (flushed + rewritten) as f64 / flushed as f64
        );
    }
}

#[test]
fn handles_a_growing_database() {
    run_workload(1 << 30, 0);
}

#[test]
fn handles_overwrites_and_deletes() {
    run_workload(1000, 30);
}
