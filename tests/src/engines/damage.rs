//! Tests of damaged stores, with a flipped bit, a missing file, two swapped files, or files that
//! were copied while rows were being written.
//!
//! ```text
//!   commands ──► store ──► a moment: its files, and what a map has ──► damage ──► open and scan: the right rows, or a refusal
//!                                                                            └──► salvage: every row that can still be read
//! ```
//!
//! The test determines which rows are readable without knowing any file format. Every value is
//! unique, so a value must survive a salvage if its bytes are still in some file, far enough from
//! the damage.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use bytes::Bytes;
use memchr::memmem;
use seedbed_sim::{Disk, DiskConfig, OpenMode, Seed, SimDisk, Stream};
use seedbed_storage::lsm::{Compression, LsmOptions};
use seedbed_storage::{BTreeOptions, Durability, EngineKind, EngineOptions, Planted};
use seedbed_store::store::rows::KeyValue;
use seedbed_store::store::{Opening, Range, Store, StoreError};

use super::workload::tiny_options;
use super::{Model, Violation, difference};

/// The distance in bytes from a flipped bit beyond which data is known to be intact. No separately
/// checksummed unit, such as a log batch, a page or a block, is affected beyond this distance.
const UNIT_BYTES: usize = 16 * 1024;
/// The number of commands in a history.
const COMMANDS: usize = 60;
const KEYS: u64 = 150;

/// A kind of damage to a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// One bit in one file is flipped.
    Flip,
    /// A file is missing.
    Missing,
    /// The names of two files are swapped.
    Exchanged,
    /// Some files are from an earlier time than the others.
    Mixed,
}

impl Damage {
    /// All kinds of damage.
    pub const ALL: [Self; 4] = [Self::Flip, Self::Missing, Self::Exchanged, Self::Mixed];
}

/// A snapshot of a store and its rows.
#[derive(Clone)]
struct Moment {
    disk: SimDisk,
    rows: Model,
}

/// A damaged store.
struct Damaged<'a> {
    disk: SimDisk,
    /// The contents that are acceptable if the store opens. Each entry is an earlier state of the
    /// store's rows, and the newest comes last.
    right: Vec<&'a Model>,
    /// The file and byte offset at which a bit was flipped.
    flipped: Option<(String, usize)>,
}

/// The results for the stores with one kind of damage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tried {
    /// The number of stores that were damaged.
    pub stores: u64,
    /// The number of stores that were rejected.
    pub refused: u64,
    /// The number of rows that were salvaged from the damaged stores.
    pub salvaged: u64,
}

/// Generates a store from `seed` and damages it `times` times, cycling through the kinds of damage.
/// Opens and salvages each damaged copy.
///
/// # Errors
/// Returns an error if the store gives a wrong answer or loses a readable row. The error includes
/// instructions for reproducing the failure.
pub fn check_seed(
    kind: EngineKind,
    planted: Planted,
    seed: u64,
    times: usize,
) -> Result<Tried, Violation> {
    let mut random = Stream::named(Seed(seed), "damage");
    let place = format!("engine {kind}, seed {seed}");
    let tuning = EngineOptions {
        planted,
        durability: Durability::Group,
        ..tiny_options(&mut random)
    };
    let opening = Opening {
        engine: Some(kind.name().to_owned()),
        makes: true,
        tuning: EngineOptions {
            btree: BTreeOptions {
                // Keep no old log segments, because a salvage does not search the log for data that
                // has already reached the pages.
                log_kept_bytes: 0,
                ..tuning.btree
            },
            lsm: LsmOptions {
                compression: Compression::None,
                kept_log_bytes: 0,
                ..tuning.lsm.clone()
            },
            ..tuning
        },
        ..Opening::default()
    };
    let history = History::new(&opening, &mut random).map_err(|error| at(&error, &place))?;
    let mut sum = Tried::default();
    for (number, damage) in (0..times).zip(Damage::ALL.into_iter().cycle()) {
        let place = format!("{place}, number {number}, {damage:?}");
        let tried = history.check_damage(damage, &opening, &mut random, &place)?;
        sum.stores += tried.stores;
        sum.refused += tried.refused;
        sum.salvaged += tried.salvaged;
    }
    Ok(sum)
}

impl History {
    fn check_damage(
        &self,
        damage: Damage,
        opening: &Opening,
        random: &mut Stream,
        place: &str,
    ) -> Result<Tried, Violation> {
        let Some(damaged) = self.damaged(damage, random) else {
            return Ok(Tried::default());
        };
        let mut tried = Tried {
            stores: 1,
            ..Tried::default()
        };
        let mut opened = None;
        match rows_of(&mut damaged.disk.clone(), opening) {
            Ok(rows) if damaged.right.contains(&&rows) => opened = Some(rows),
            Ok(rows) => {
                let what = difference(damaged.right[damaged.right.len() - 1], &rows);
                return Err(Violation(format!("{place}: wrong rows: {what}")));
            }
            Err(error) if error.is_damage() || matches!(error, StoreError::NoFiles(_)) => {
                tried.refused = 1;
            }
            Err(error) => return Err(at(&error, place)),
        }
        let mut new = disk();
        let salvaged = match Store::salvage(&mut damaged.disk.clone(), &mut new, &opening.tuning) {
            Ok(salvaged) => salvaged,
            // None of the engine's files remain.
            Err(StoreError::NoStore) => return Ok(tried),
            Err(error) => return Err(at(&error, place)),
        };
        tried.salvaged = salvaged.rows;
        let left = rows_of(&mut new, &Opening::default()).map_err(|error| at(&error, place))?;
        if let Some(opened) = opened.filter(|rows| *rows != left) {
            let what = difference(&opened, &left);
            return Err(Violation(format!(
                "{place}: it opens, and a salvage has other rows: {what}"
            )));
        }
        self.check(&left, &damaged).map_err(|what| {
            let losses: Vec<String> = salvaged.losses.iter().map(ToString::to_string).collect();
            Violation(format!("{place}: {what}; losses: {}", losses.join("; ")))
        })?;
        Ok(tried)
    }
}

fn at(error: &StoreError, place: &str) -> Violation {
    Violation(format!("{place}: {error}"))
}

fn disk() -> SimDisk {
    SimDisk::new(DiskConfig::instant())
}

fn rows_of(disk: &mut SimDisk, opening: &Opening) -> Result<Model, StoreError> {
    let opening = Opening {
        engine: None,
        makes: false,
        ..opening.clone()
    };
    let mut store = Store::open(disk, &opening)?;
    let mut rows = Model::new();
    let (mut last, mut is_ascending) = (None, true);
    store.scan(&Range::default(), |key, value| {
        let copy = Bytes::copy_from_slice;
        is_ascending &= last.as_ref().is_none_or(|last| *last < copy(key));
        last = Some(copy(key));
        rows.insert(copy(key), copy(value));
        if is_ascending {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    })?;
    assert!(is_ascending, "a scan goes back at {last:?}");
    // Point lookups must agree with the scan.
    for number in (0..KEYS).step_by(10) {
        let found = store.get(&key(number))?;
        let scanned = rows.get(&key(number));
        assert_eq!(found.as_deref(), scanned.map(|it| &it[..]), "key {number}");
    }
    Ok(rows)
}

fn key(number: u64) -> Bytes {
    format!("key {number:04}").into()
}

/// The states of a store after each of a user's commands.
struct History {
    moments: Vec<Moment>,
    /// Every row that ever existed.
    ever: BTreeSet<(Bytes, Bytes)>,
}

impl History {
    fn new(opening: &Opening, random: &mut Stream) -> Result<Self, StoreError> {
        let mut now = Moment {
            disk: disk(),
            rows: Model::new(),
        };
        let mut history = Self {
            moments: Vec::new(),
            ever: BTreeSet::new(),
        };
        for command in 0..COMMANDS {
            let mut store = Store::open(&mut now.disk, opening)?;
            let mut row = |random: &mut Stream| {
                let length = 50 + random.below(400) as usize;
                let mut value = format!("{command}-{}-", random.below(1 << 60)).into_bytes();
                while value.len() < length {
                    value.push(b'a' + random.below(26) as u8);
                }
                let row = (key(random.below(KEYS)), Bytes::from(value));
                history.ever.insert(row.clone());
                now.rows.insert(row.0.clone(), row.1.clone());
                row
            };
            match random.below(12) {
                0..5 => {
                    let (key, value) = row(random);
                    store.put(&key, &value)?;
                }
                5..10 => {
                    let rows: Vec<KeyValue> = (0..1 + random.below(12))
                        .map(|_| row(random))
                        .map(|(key, value)| KeyValue { key, value })
                        .collect();
                    store.load(rows, |_| {})?;
                }
                10 => {
                    for _ in 0..3 {
                        let key = key(random.below(KEYS));
                        store.delete(&key)?;
                        now.rows.remove(&key);
                    }
                }
                _ => {
                    store.compact()?;
                }
            }
            store.close()?;
            history.moments.push(now.clone());
        }
        Ok(history)
    }

    /// Returns a damaged store, or `None` if the store has too few files for this kind of damage.
    fn damaged(&self, damage: Damage, random: &mut Stream) -> Option<Damaged<'_>> {
        let last = self.moments.last()?;
        let mut disk = last.disk.clone();
        let files = disk.list().ok()?;
        let engines: Vec<&String> = files
            .iter()
            .filter(|name| !["STORE", "FILES"].contains(&name.as_str()))
            .collect();
        let mut flipped = None;
        let mut right = vec![&last.rows];
        match damage {
            Damage::Flip => {
                let name = (*random.pick(&engines)?).clone();
                let mut bytes = read(&mut disk, &name);
                let offset = random.below(bytes.len() as u64) as usize;
                bytes[offset] ^= 1 << random.below(8);
                write(&mut disk, &name, &bytes);
                flipped = Some((name, offset));
            }
            Damage::Missing => disk.remove(random.pick(&engines)?).ok()?,
            Damage::Exchanged => {
                // Swap only files of the same kind, which begin with the same bytes.
                let (one, other) = (random.pick(&engines)?, random.pick(&engines)?);
                let (a, b) = (read(&mut disk, one), read(&mut disk, other));
                if one == other || a.get(..8) != b.get(..8) {
                    return None;
                }
                write(&mut disk, one, &b);
                write(&mut disk, other, &a);
            }
            Damage::Mixed => {
                let from = self.moments.len() - 1 - random.below(8) as usize;
                right = self.moments[from..].iter().map(|it| &it.rows).collect();
                let mut before = self.moments[from].disk.clone();
                let names = before.list().ok()?;
                // A copy tool copies each file in whatever state it is in at that moment.
                let mut copy = self::disk();
                let mut is_later = random.below(2) == 0;
                for name in names.iter().filter(|name| *name != "FILES") {
                    is_later ^= random.below(3) == 0;
                    let mut bytes = read(&mut before, name);
                    if files.contains(name) {
                        let later = read(&mut disk, name);
                        // A file may have been written to while it was being copied, so that the
                        // start of the copy is older than its end.
                        let from = match random.below(4) {
                            0 => random.below(bytes.len() as u64 / 4096 + 1) as usize * 4096,
                            _ if is_later => 0,
                            _ => usize::MAX,
                        };
                        if from < later.len() {
                            bytes.truncate(from);
                            bytes.extend_from_slice(&later[from.min(bytes.len())..]);
                        }
                    }
                    write(&mut copy, name, &bytes);
                }
                disk = copy;
            }
        }
        Some(Damaged {
            disk,
            right,
            flipped,
        })
    }

    /// Checks the rows that a salvage recovered.
    fn check(&self, left: &Model, damaged: &Damaged<'_>) -> Result<(), String> {
        let (mut disk, right) = (damaged.disk.clone(), &damaged.right);
        if let Some(row) = left
            .iter()
            .find(|(key, value)| !self.ever.contains(&((*key).clone(), (*value).clone())))
        {
            return Err(format!("a row that was never written: {row:?}"));
        }
        let files: Vec<(String, Vec<u8>)> = disk
            .list()
            .unwrap_or_default()
            .into_iter()
            .map(|name| (name.clone(), read(&mut disk, &name)))
            .collect();
        for (key, value) in right[0] {
            // Rows that were written during the copy may or may not be present.
            if right.iter().any(|rows| rows.get(key) != Some(value)) {
                continue;
            }
            let is_readable = files.iter().any(|(name, bytes)| {
                memmem::find_iter(bytes, value).any(|at| match &damaged.flipped {
                    Some((file, offset)) => file != name || at.abs_diff(*offset) > UNIT_BYTES,
                    None => true,
                })
            });
            if is_readable && left.get(key) != Some(value) {
                return Err(format!(
                    "{key:?} can be read, and the salvage has {:?}",
                    left.get(key)
                ));
            }
        }
        Ok(())
    }
}

fn read(disk: &mut SimDisk, name: &str) -> Vec<u8> {
    let file = disk.open(name, OpenMode::Existing).expect("it is there");
    let mut bytes = vec![0; disk.len(file).expect("it is open") as usize];
    disk.read_at(file, 0, &mut bytes).expect("it can be read");
    disk.close(file).expect("it is open");
    bytes
}

fn write(disk: &mut SimDisk, name: &str, bytes: &[u8]) {
    // Existing handles keep referring to the old file.
    let _ = disk.remove(name);
    let file = disk.open(name, OpenMode::CreateNew).expect("it is gone");
    disk.append(file, bytes).expect("there is room");
    disk.sync(file).expect("it can be synced");
    disk.close(file).expect("it is open");
    disk.sync_dir().expect("it can be synced");
}
