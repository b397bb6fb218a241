//! The named settings of storage engines, as used in scenario files and other user input.
//!
//! Each setting declares its bounds, its location in [`EngineOptions`] and a one-line description.
//! The code that reads, writes and documents settings therefore needs no lists of its own, and
//! adding a setting takes a single entry here. The bounds exclude only values that no engine can
//! work with. Poor choices are deliberately allowed, because they are instructive.

use super::lsm::Compression;
use super::lsm::policy::{Levelled, Policy, Tiered};
use super::{Durability, EngineOptions};

/// A named setting of a storage engine.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// The setting's name, which ends with its unit.
    pub name: &'static str,
    /// A one-line description that does not mention the default.
    pub about: &'static str,
    /// The name and required value of the setting that this one depends on, such as `compaction`
    /// and `levelled`, or `None` if this setting always applies.
    pub goes_with: Option<(&'static str, &'static str)>,
    /// The setting's type and accessors.
    pub form: SettingForm,
}

/// The type of a setting, with the functions that access its value.
#[derive(Clone, Copy, Debug)]
pub enum SettingForm {
    /// An integer.
    Number {
        /// The minimum value.
        min: u64,
        /// The maximum value.
        max: u64,
        /// Returns the current value, or `None` if this setting is disabled by the value of the
        /// setting that it depends on.
        get: fn(&EngineOptions) -> Option<u64>,
        /// Sets the value, which must be between `min` and `max`.
        set: fn(&mut EngineOptions, u64),
    },
    /// A boolean.
    Flag {
        /// Returns the current value.
        get: fn(&EngineOptions) -> bool,
        /// Sets the value.
        set: fn(&mut EngineOptions, bool),
    },
    /// A choice from a fixed list of words.
    Word {
        /// The allowed words.
        words: &'static [&'static str],
        /// Returns the index of the selected word.
        get: fn(&EngineOptions) -> usize,
        /// Selects the word at the given index.
        set: fn(&mut EngineOptions, usize),
    },
}

/// Declares an integer setting that is stored in a field of the options.
macro_rules! number {
    ($name:literal, $about:literal, $range:expr, $($field:ident).+) => {
        Setting {
            name: $name,
            about: $about,
            goes_with: None,
            form: SettingForm::Number {
                min: *$range.start(),
                max: *$range.end(),
                get: |options| Some(options.$($field).+ as u64),
                set: |options, value| options.$($field).+ = value as _,
            },
        }
    };
}

/// Declares an integer setting that is stored in a field of one of the LSM tree's compaction
/// policies.
macro_rules! of_policy {
    ($name:literal, $about:literal, $range:expr, $word:literal, $policy:ident, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            goes_with: Some(("compaction", $word)),
            form: SettingForm::Number {
                min: *$range.start(),
                max: *$range.end(),
                get: |options| match &options.lsm.policy {
                    Policy::$policy(policy) => Some(policy.$field as u64),
                    _ => None,
                },
                set: |options, value| {
                    if let Policy::$policy(policy) = &mut options.lsm.policy {
                        policy.$field = value as _;
                    }
                },
            },
        }
    };
}

const KIB: u64 = 1 << 10;
const GIB: u64 = 1 << 30;

const DURABILITIES: [Durability; 3] = [Durability::EachWrite, Durability::Group, Durability::Never];

const DURABILITY: Setting = Setting {
    name: "durability",
    about: "when writes become durable. `group`: when the replica syncs its engine. `each-write`: before each write returns. `never`: the engine does not sync them",
    goes_with: None,
    form: SettingForm::Word {
        words: &["each-write", "group", "never"],
        get: |options| place_of(&DURABILITIES, &options.durability),
        set: |options, place| options.durability = DURABILITIES[place],
    },
};

const COMPRESSIONS: [Compression; 2] = [Compression::None, Compression::Lz4];

const POLICIES: [fn() -> Policy; 3] = [
    || Policy::Levelled(Levelled::default()),
    || Policy::Tiered(Tiered::default()),
    || Policy::Never,
];

fn place_of<T: PartialEq>(all: &[T], one: &T) -> usize {
    let place = all.iter().position(|it| it == one);
    place.expect("all values are listed")
}

/// The settings of the in-memory engine, which has none.
pub(super) const NONE: &[Setting] = &[];

/// The settings of the append-only log.
pub(super) const LOG: &[Setting] = &[DURABILITY];

/// The settings of the hash-indexed log.
pub(super) const HASH: &[Setting] = &[
    DURABILITY,
    number!(
        "segment_bytes",
        "the size at which a segment is frozen",
        128..=GIB,
        hash.segment_bytes
    ),
    number!(
        "merge_dead_percent",
        "the share of dead data at which segments are merged",
        1..=100,
        hash.merge_dead_percent
    ),
];

/// The settings of the LSM tree. The setting that selects the compaction policy precedes those that
/// depend on it.
pub(super) const LSM: &[Setting] = &[
    DURABILITY,
    number!(
        "memtable_bytes",
        "the size at which a memtable is frozen, to be flushed to a table",
        128..=GIB,
        lsm.memtable_bytes
    ),
    number!(
        "frozen_memtables_max",
        "how many frozen memtables may wait to be flushed; one more stalls the writer",
        1..=1000,
        lsm.frozen_max
    ),
    number!(
        "table_bytes",
        "the size at which compaction starts a new table",
        256..=GIB,
        lsm.table_bytes
    ),
    number!(
        "block_bytes",
        "the size at which a table starts a new block",
        64..=1024 * KIB,
        lsm.block_bytes
    ),
    number!(
        "restart_interval",
        "the distance, in keys, between keys of a block that are stored in full",
        1..=1000,
        lsm.restart_interval
    ),
    number!(
        "bloom_bits_per_key",
        "the Bloom filter's bits per key; 0 disables filters",
        0..=64,
        lsm.bloom_bits_per_key
    ),
    Setting {
        name: "compression",
        about: "how blocks are compressed. `none`: not at all. `lz4`: with LZ4, which trades processor time for space",
        goes_with: None,
        form: SettingForm::Word {
            words: &["none", "lz4"],
            get: |options| place_of(&COMPRESSIONS, &options.lsm.compression),
            set: |options, place| options.lsm.compression = COMPRESSIONS[place],
        },
    },
    number!(
        "compression_from_level",
        "the first level whose tables are compressed",
        0..=64,
        lsm.compression_from_level
    ),
    number!(
        "cache_bytes",
        "the size of the block cache",
        0..=GIB,
        lsm.cache_bytes
    ),
    number!(
        "transfer_bytes",
        "the approximate size of each read and write during compaction",
        256..=64 * 1024 * KIB,
        lsm.transfer_bytes
    ),
    number!(
        "stall_runs",
        "the number of sorted runs at which the writer waits for compaction",
        2..=1_000_000,
        lsm.stall_runs
    ),
    number!(
        "kept_log_bytes",
        "how much log is kept for log shipping after its memtables are flushed",
        0..=1024 * GIB,
        lsm.kept_log_bytes
    ),
    Setting {
        name: "compaction",
        about: "the policy that chooses which tables to merge. `levelled`: keeps one sorted run per level, which favours reads. `size-tiered`: merges runs of similar size, which favours writes. `never`: lets runs pile up",
        goes_with: None,
        form: SettingForm::Word {
            words: &["levelled", "size-tiered", "never"],
            get: |options| match options.lsm.policy {
                Policy::Levelled(_) => 0,
                Policy::Tiered(_) => 1,
                Policy::Never => 2,
            },
            set: |options, place| options.lsm.policy = POLICIES[place](),
        },
    },
    of_policy!(
        "level0_runs",
        "the number of runs at which level 0 is merged into level 1",
        1..=1000,
        "levelled",
        Levelled,
        level0_runs
    ),
    of_policy!(
        "level1_bytes",
        "the size limit of level 1",
        256..=1024 * GIB,
        "levelled",
        Levelled,
        base_bytes
    ),
    of_policy!(
        "level_growth",
        "the factor by which the size limit grows with each further level",
        2..=1000,
        "levelled",
        Levelled,
        growth
    ),
    of_policy!(
        "tier_runs_min",
        "how many adjacent runs of similar size trigger a merge",
        2..=1000,
        "size-tiered",
        Tiered,
        runs_min
    ),
    of_policy!(
        "tier_ratio_percent",
        "how far a run may exceed the total size of the newer runs and still count as similar",
        0..=1000,
        "size-tiered",
        Tiered,
        ratio_percent
    ),
    of_policy!(
        "tier_space_percent",
        "the total size of the newer runs, relative to the oldest, at which all runs are merged",
        1..=10_000,
        "size-tiered",
        Tiered,
        space_percent
    ),
    of_policy!(
        "tier_runs_max",
        "the number of runs beyond which runs are merged regardless of size",
        2..=1_000_000,
        "size-tiered",
        Tiered,
        runs_max
    ),
];

/// The settings of the page B-tree.
pub(super) const BTREE: &[Setting] = &[
    DURABILITY,
    number!(
        "pool_pages",
        "how many 4,096-byte pages are kept in memory",
        1..=1024 * KIB,
        btree.pool_pages
    ),
    number!(
        "checkpoint_log_bytes",
        "how much log triggers a checkpoint, in a tree of up to 16 MiB",
        1..=1024 * GIB,
        btree.checkpoint_log_bytes
    ),
    number!(
        "log_kept_bytes",
        "how much log is kept for log shipping once recovery no longer needs it",
        0..=1024 * GIB,
        btree.log_kept_bytes
    ),
    Setting {
        name: "full_page_images",
        about: "whether the first change to a page after a checkpoint logs the whole page",
        goes_with: None,
        form: SettingForm::Flag {
            get: |options| options.btree.full_page_images,
            set: |options, value| options.btree.full_page_images = value,
        },
    },
];

/// The settings of the copy-on-write B-tree. In this engine, every sync is a commit, regardless of
/// the durability mode.
pub(super) const COW: &[Setting] = &[number!(
    "pool_pages",
    "how many 4,096-byte pages are kept in memory",
    1..=1024 * KIB,
    cow.pool_pages
)];

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::super::{CATALOG, EngineKind};
    use super::*;

    /// Returns a setting's current value as text.
    fn value_text(setting: &Setting, options: &EngineOptions) -> String {
        match setting.form {
            SettingForm::Number { get, .. } => format!("{:?}", get(options)),
            SettingForm::Flag { get, .. } => get(options).to_string(),
            SettingForm::Word { words, get, .. } => words[get(options)].to_owned(),
        }
    }

    /// Returns a copy of `options` for each boundary value of the setting.
    fn changed(setting: &Setting, options: &EngineOptions) -> Vec<EngineOptions> {
        let with = |change: &dyn Fn(&mut EngineOptions)| {
            let mut options = options.clone();
            change(&mut options);
            options
        };
        match setting.form {
            SettingForm::Number { min, max, set, .. } => {
                vec![with(&|it| set(it, min)), with(&|it| set(it, max))]
            }
            SettingForm::Flag { set, .. } => {
                vec![with(&|it| set(it, true)), with(&|it| set(it, false))]
            }
            SettingForm::Word { words, set, .. } => {
                (0..words.len()).map(|at| with(&|it| set(it, at))).collect()
            }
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
                        assert!(setting.goes_with.is_some());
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
            if let SettingForm::Number { min, max, get, .. } = setting.form {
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
        let SettingForm::Word { words, set, .. } = compaction.form else {
            panic!("it is a word");
        };
        for (place, word) in words.iter().enumerate() {
            let mut options = EngineOptions::default();
            set(&mut options, place);
            for setting in lsm {
                if let SettingForm::Number { get, .. } = setting.form {
                    let fits = setting
                        .goes_with
                        .is_none_or(|with| with == ("compaction", *word));
                    assert_eq!(get(&options).is_some(), fits, "{word}: {setting:?}");
                }
            }
        }
    }
}
