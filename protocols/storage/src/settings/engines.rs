//! The settings of the storage engines.

use super::{Form, Safer, Setting};
use crate::lsm::Compression;
use crate::lsm::policy::{Levelled, Policy, Tiered};
use crate::{Durability, EngineOptions, setting_table};

type Table = &'static [Setting<EngineOptions>];

/// Returns the form of a field of one of the LSM tree's compaction policies.
macro_rules! of_policy {
    ($range:expr, $policy:ident.$field:ident) => {
        Form::Number {
            min: *$range.start(),
            max: *$range.end(),
            get: |options| match &options.lsm.policy {
                Policy::$policy(policy) => Some(policy.$field as u64),
                _ => None,
            },
            set: |options, new| {
                if let (Policy::$policy(policy), Some(new)) = (&mut options.lsm.policy, new) {
                    policy.$field = new as _;
                }
            },
        }
    };
}

/// Declares the settings of an engine that has `durability`, followed by its own.
macro_rules! with_durability {
    ($($own:tt)*) => {
        setting_table! {
            /// when writes become durable. `group`: when the replica syncs its engine. `each-write`:
            /// before each write returns. `never`: the engine does not sync them, which is refused
            /// for a replica that recovers from a replication log
            durability: word(DURABILITIES).safer(Safer::Ranked(&["group", "each-write"]));
            $($own)*
        }
    };
}

const KIB: u64 = 1 << 10;
const GIB: u64 = 1 << 30;

const DURABILITIES: [(&str, Durability); 3] = [
    ("each-write", Durability::EachWrite),
    ("group", Durability::Group),
    ("never", Durability::Never),
];

const COMPRESSIONS: [(&str, Compression); 2] =
    [("none", Compression::None), ("lz4", Compression::Lz4)];

const POLICIES: [fn() -> Policy; 3] = [
    || Policy::Levelled(Levelled::default()),
    || Policy::Tiered(Tiered::default()),
    || Policy::Never,
];

/// The settings of the in-memory engine, which has none.
pub(crate) const NONE: Table = &[];

/// The settings of the append-only log.
pub(crate) const LOG: Table = with_durability! {};

/// The settings of the hash-indexed log.
pub(crate) const HASH: Table = with_durability! {
    /// the size at which a segment is frozen
    hash.segment_bytes: number(128..=GIB);
    /// the share of dead data at which segments are merged
    hash.merge_dead_percent: number(1..=100);
};

/// The settings of the LSM tree. The setting that selects the compaction policy precedes those that
/// depend on it.
pub(crate) const LSM: Table = with_durability! {
    /// the size at which a memtable is frozen, to be flushed to a table
    lsm.memtable_bytes: number(128..=GIB);
    /// how many frozen memtables may wait to be flushed; one more stalls the writer
    lsm.frozen_max as frozen_memtables_max: number(1..=1000);
    /// the size at which compaction starts a new table
    lsm.table_bytes: number(256..=GIB);
    /// the size at which a table starts a new block
    lsm.block_bytes: number(64..=1024 * KIB);
    /// the distance, in keys, between keys of a block that are stored in full
    lsm.restart_interval: number(1..=1000);
    /// the Bloom filter's bits per key; 0 disables filters
    lsm.bloom_bits_per_key: number(0..=64);
    /// how blocks are compressed. `none`: not at all. `lz4`: with LZ4, which trades processor time
    /// for space
    lsm.compression: word(COMPRESSIONS);
    /// the first level whose tables are compressed
    lsm.compression_from_level: number(0..=64);
    /// the size of the block cache
    lsm.cache_bytes: number(0..=GIB);
    /// the approximate size of each read and write during compaction
    lsm.transfer_bytes: number(256..=64 * 1024 * KIB);
    /// the number of sorted runs at which the writer waits for compaction
    lsm.stall_runs: number(2..=1_000_000);
    /// how much log is kept for log shipping after its memtables are flushed
    lsm.kept_log_bytes: number(0..=1024 * GIB);
    /// the policy that chooses which tables to merge. `levelled`: keeps one sorted run per level,
    /// which favours reads. `size-tiered`: merges runs of similar size, which favours writes.
    /// `never`: lets runs pile up
    compaction: custom(COMPACTION);
    /// the number of runs at which level 0 is merged into level 1
    level0_runs: custom(of_policy!(1..=1000, Levelled.level0_runs))
        .goes_with("compaction", "levelled");
    /// the size limit of level 1
    level1_bytes: custom(of_policy!(256..=1024 * GIB, Levelled.base_bytes))
        .goes_with("compaction", "levelled");
    /// the factor by which the size limit grows with each further level
    level_growth: custom(of_policy!(2..=1000, Levelled.growth))
        .goes_with("compaction", "levelled");
    /// how many adjacent runs of similar size trigger a merge
    tier_runs_min: custom(of_policy!(2..=1000, Tiered.runs_min))
        .goes_with("compaction", "size-tiered");
    /// how far a run may exceed the total size of the newer runs and still count as similar
    tier_ratio_percent: custom(of_policy!(0..=1000, Tiered.ratio_percent))
        .goes_with("compaction", "size-tiered");
    /// the total size of the newer runs, relative to the oldest, at which all runs are merged
    tier_space_percent: custom(of_policy!(1..=10_000, Tiered.space_percent))
        .goes_with("compaction", "size-tiered");
    /// the number of runs beyond which runs are merged regardless of size
    tier_runs_max: custom(of_policy!(2..=1_000_000, Tiered.runs_max))
        .goes_with("compaction", "size-tiered");
};

const COMPACTION: Form<EngineOptions> = Form::Word {
    words: || vec!["levelled", "size-tiered", "never"],
    get: |options| match options.lsm.policy {
        Policy::Levelled(_) => Some(0),
        Policy::Tiered(_) => Some(1),
        Policy::Never => Some(2),
    },
    set: |options, place| options.lsm.policy = POLICIES[place.expect("a value")](),
    with: &[],
};

/// The settings of the page B-tree.
pub(crate) const BTREE: Table = with_durability! {
    /// how many 4,096-byte pages are kept in memory
    btree.pool_pages: number(1..=1024 * KIB);
    /// how much log triggers a checkpoint; a tree over 16 MiB also waits for its own size, up to 256 MiB
    btree.checkpoint_log_bytes: number(1..=1024 * GIB);
    /// how much log is kept for log shipping once recovery no longer needs it
    btree.log_kept_bytes: number(0..=1024 * GIB);
    /// whether the log has whole pages to repair torn ones; a page is logged at its first change after a checkpoint
    btree.full_page_images: flag().safer(Safer::Higher);
};

/// The settings of the copy-on-write B-tree. In this engine, every sync is a commit, regardless of
/// the durability mode.
pub(crate) const COW: Table = setting_table! {
    /// how many 4,096-byte pages are kept in memory
    cow.pool_pages: number(1..=1024 * KIB);
};

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::{CATALOG, EngineKind};

    /// Returns a setting's current value as text.
    fn value_text(setting: &Setting<EngineOptions>, options: &EngineOptions) -> String {
        match *setting.plain_form() {
            Form::Number { get, .. } => format!("{:?}", get(options)),
            Form::Flag { get, .. } => get(options).to_string(),
            Form::Word { words, get, .. } => words()[get(options).unwrap()].to_owned(),
            _ => panic!("no engine has {setting:?}"),
        }
    }

    /// Returns a copy of `options` for each boundary value of the setting.
    fn changed(setting: &Setting<EngineOptions>, options: &EngineOptions) -> Vec<EngineOptions> {
        let with = |change: &dyn Fn(&mut EngineOptions)| {
            let mut options = options.clone();
            change(&mut options);
            options
        };
        match *setting.plain_form() {
            Form::Number { min, max, set, .. } => {
                vec![
                    with(&|it| set(it, Some(min))),
                    with(&|it| set(it, Some(max))),
                ]
            }
            Form::Flag { set, .. } => {
                vec![with(&|it| set(it, true)), with(&|it| set(it, false))]
            }
            Form::Word { words, set, .. } => (0..words().len())
                .map(|at| with(&|it| set(it, Some(at))))
                .collect(),
            _ => panic!("no engine has {setting:?}"),
        }
    }

    #[test]
    fn a_setting_says_what_it_was_set_to_and_changes_no_other() {
        for entry in CATALOG {
            let names: BTreeSet<&str> = entry.settings.iter().map(|it| it.name).collect();
            assert_eq!(names.len(), entry.settings.len(), "{}", entry.name);
            for policy in POLICIES {
                let mut standard = EngineOptions::default();
                standard.lsm.policy = policy();
                for setting in entry.settings.iter().filter(|it| it.name != "compaction") {
                    let before = value_text(setting, &standard);
                    let values = changed(setting, &standard);
                    let after: BTreeSet<String> =
                        values.iter().map(|it| value_text(setting, it)).collect();
                    if before == "None" {
                        assert_eq!(values, [standard.clone(), standard.clone()], "{setting:?}");
                        assert!(setting.traits().goes_with.is_some());
                        continue;
                    }
                    assert_eq!(after.len(), values.len(), "{setting:?}");
                    for other in entry.settings.iter().filter(|it| it.name != setting.name) {
                        for options in &values {
                            assert_eq!(
                                value_text(other, options),
                                value_text(other, &standard),
                                "{setting:?}"
                            );
                        }
                    }
                }
            }
        }
    }

    #[test]
    fn defaults_are_within_bounds() {
        let standard = EngineOptions::default();
        for setting in CATALOG.iter().flat_map(|entry| entry.settings) {
            if let Form::Number { min, max, get, .. } = *setting.plain_form() {
                let value = get(&standard);
                assert!(
                    value.is_none_or(|it| (min..=max).contains(&it)),
                    "{setting:?}"
                );
            }
        }
    }

    #[test]
    fn what_goes_with_a_policy_has_a_meaning_with_that_policy_alone() {
        let lsm = EngineKind::Lsm.entry().settings;
        let compaction = lsm.iter().find(|it| it.name == "compaction").unwrap();
        let Form::Word { words, set, .. } = *compaction.plain_form() else {
            panic!("it is a word");
        };
        for (place, word) in words().iter().enumerate() {
            let mut options = EngineOptions::default();
            set(&mut options, Some(place));
            for setting in lsm {
                if let Form::Number { get, .. } = *setting.plain_form() {
                    let fits = setting
                        .traits()
                        .goes_with
                        .is_none_or(|with| with == ("compaction", *word));
                    assert_eq!(get(&options).is_some(), fits, "{word}: {setting:?}");
                }
            }
        }
    }
}
