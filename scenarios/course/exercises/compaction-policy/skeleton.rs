//! A compaction policy for an LSM tree.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

use std::ops::Range;

/// A merge of adjacent runs into one, which keeps the newest entry of each key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Merge {
    /// The indexes of the runs to merge. For example, `0..2` merges the two newest runs.
    pub runs: Range<usize>,
    /// Whether tombstones are left out of the result.
    pub drop_tombstones: bool,
}

/// Chooses the next merge, if any. `sizes` holds the number of entries in each run, newest first.
pub fn choose(sizes: &[usize]) -> Option<Merge> {
    todo!("decide which runs are worth merging")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leaves_a_single_run_alone() {
        assert_eq!(choose(&[16]), None);
    }

    #[test]
    fn merges_when_there_are_too_many_runs() {
        let merge = choose(&[16; 13]).expect("13 runs are too many");
        assert!(merge.runs.len() >= 2);
    }
}
