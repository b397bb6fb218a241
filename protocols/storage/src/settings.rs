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

/// Declares an engine's settings, after one that it shares with other engines. The doc comment of an
/// entry is its description.
macro_rules! settings {
    ($($shared:ident;)? $(
        $(#[doc = $about:literal])+
        $name:ident: $form:ident $arguments:tt $(if $other:ident = $word:literal)?;
    )+) => {
        &[$($shared,)? $(Setting {
            name: stringify!($name),
            about: concat!($($about),+).trim_ascii_start(),
            goes_with: [$(Some((stringify!($other), $word)),)? None][0],
            form: settings!(@$form $arguments),
        }),+]
    };
    (@custom($form:expr)) => { $form };
    (@number($range:expr, $($field:ident).+)) => {
        SettingForm::Number {
            min: *$range.start(),
            max: *$range.end(),
            get: |options| Some(options.$($field).+ as u64),
            set: |options, value| options.$($field).+ = value as _,
        }
    };
    // A field of one of the LSM tree's compaction policies.
    (@of_policy($range:expr, $policy:ident.$field:ident)) => {
        SettingForm::Number {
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
        }
    };
}

const KIB: u64 = 1 << 10;
const GIB: u64 = 1 << 30;

const DURABILITIES: [Durability; 3] = [Durability::EachWrite, Durability::Group, Durability::Never];

const DURABILITY: Setting = Setting {
    name: "durability",
    about: "when writes become durable. `group`: when the replica syncs its engine. `each-write`: before each write returns. `never`: the engine does not sync them, which is refused for a replica that recovers from a replication log",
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
pub(super) const HASH: &[Setting] = settings! {
    DURABILITY;
    /// the size at which a segment is frozen
    segment_bytes: number(128..=GIB, hash.segment_bytes);
    /// the share of dead data at which segments are merged
    merge_dead_percent: number(1..=100, hash.merge_dead_percent);
};

/// The settings of the LSM tree. The setting that selects the compaction policy precedes those that
/// depend on it.
pub(super) const LSM: &[Setting] = settings! {
    DURABILITY;
    /// the size at which a memtable is frozen, to be flushed to a table
    memtable_bytes: number(128..=GIB, lsm.memtable_bytes);
    /// how many frozen memtables may wait to be flushed; one more stalls the writer
    frozen_memtables_max: number(1..=1000, lsm.frozen_max);
    /// the size at which compaction starts a new table
    table_bytes: number(256..=GIB, lsm.table_bytes);
    /// the size at which a table starts a new block
    block_bytes: number(64..=1024 * KIB, lsm.block_bytes);
    /// the distance, in keys, between keys of a block that are stored in full
    restart_interval: number(1..=1000, lsm.restart_interval);
    /// the Bloom filter's bits per key; 0 disables filters
    bloom_bits_per_key: number(0..=64, lsm.bloom_bits_per_key);
    /// how blocks are compressed. `none`: not at all. `lz4`: with LZ4, which trades processor time
    /// for space
    compression: custom(COMPRESSION);
    /// the first level whose tables are compressed
    compression_from_level: number(0..=64, lsm.compression_from_level);
    /// the size of the block cache
    cache_bytes: number(0..=GIB, lsm.cache_bytes);
    /// the approximate size of each read and write during compaction
    transfer_bytes: number(256..=64 * 1024 * KIB, lsm.transfer_bytes);
    /// the number of sorted runs at which the writer waits for compaction
    stall_runs: number(2..=1_000_000, lsm.stall_runs);
    /// how much log is kept for log shipping after its memtables are flushed
    kept_log_bytes: number(0..=1024 * GIB, lsm.kept_log_bytes);
    /// the policy that chooses which tables to merge. `levelled`: keeps one sorted run per level,
    /// which favours reads. `size-tiered`: merges runs of similar size, which favours writes.
    /// `never`: lets runs pile up
    compaction: custom(COMPACTION);
    /// the number of runs at which level 0 is merged into level 1
    level0_runs: of_policy(1..=1000, Levelled.level0_runs) if compaction = "levelled";
    /// the size limit of level 1
    level1_bytes: of_policy(256..=1024 * GIB, Levelled.base_bytes) if compaction = "levelled";
    /// the factor by which the size limit grows with each further level
    level_growth: of_policy(2..=1000, Levelled.growth) if compaction = "levelled";
    /// how many adjacent runs of similar size trigger a merge
    tier_runs_min: of_policy(2..=1000, Tiered.runs_min) if compaction = "size-tiered";
    /// how far a run may exceed the total size of the newer runs and still count as similar
    tier_ratio_percent: of_policy(0..=1000, Tiered.ratio_percent) if compaction = "size-tiered";
    /// the total size of the newer runs, relative to the oldest, at which all runs are merged
    tier_space_percent: of_policy(1..=10_000, Tiered.space_percent) if compaction = "size-tiered";
    /// the number of runs beyond which runs are merged regardless of size
    tier_runs_max: of_policy(2..=1_000_000, Tiered.runs_max) if compaction = "size-tiered";
};

const COMPRESSION: SettingForm = SettingForm::Word {
    words: &["none", "lz4"],
    get: |options| place_of(&COMPRESSIONS, &options.lsm.compression),
    set: |options, place| options.lsm.compression = COMPRESSIONS[place],
};

const COMPACTION: SettingForm = SettingForm::Word {
    words: &["levelled", "size-tiered", "never"],
    get: |options| match options.lsm.policy {
        Policy::Levelled(_) => 0,
        Policy::Tiered(_) => 1,
        Policy::Never => 2,
    },
    set: |options, place| options.lsm.policy = POLICIES[place](),
};

/// The settings of the page B-tree.
pub(super) const BTREE: &[Setting] = settings! {
    DURABILITY;
    /// how many 4,096-byte pages are kept in memory
    pool_pages: number(1..=1024 * KIB, btree.pool_pages);
    /// how much log triggers a checkpoint; a tree over 16 MiB also waits for its own size, up to 256 MiB
    checkpoint_log_bytes: number(1..=1024 * GIB, btree.checkpoint_log_bytes);
    /// how much log is kept for log shipping once recovery no longer needs it
    log_kept_bytes: number(0..=1024 * GIB, btree.log_kept_bytes);
    /// whether the log has whole pages to repair torn ones; a page is logged at its first change after a checkpoint
    full_page_images: custom(FULL_PAGE_IMAGES);
};

const FULL_PAGE_IMAGES: SettingForm = SettingForm::Flag {
    get: |options| options.btree.full_page_images,
    set: |options, value| options.btree.full_page_images = value,
};

/// The settings of the copy-on-write B-tree. In this engine, every sync is a commit, regardless of
/// the durability mode.
pub(super) const COW: &[Setting] = settings! {
    /// how many 4,096-byte pages are kept in memory
    pool_pages: number(1..=1024 * KIB, cow.pool_pages);
};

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
