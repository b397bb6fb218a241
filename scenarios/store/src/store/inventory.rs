//! Which files belong together.
//!
//! An engine knows most of its files by name, and not always the newest: a log that was begun a moment ago is named by nothing else. If
//! that one is gone, what is left looks like the store as it was before. So a store that is closed leaves a list of its files, `FILES`, and
//! opening it looks whether they are there:
//!
//! ```text
//!   seedbed store files
//!   engine.btree
//!   engine.redo-0000000000000014
//!   checksum 8f1a77c02be41d90
//! ```
//!
//! The list is taken away as soon as the store is open, so that one that was killed has none, and what recovery finds counts. It is never
//! synced: one that a loss of power has torn fails its checksum, and says nothing.

use std::fmt::Write as _;

use seedbed_sim::{Disk, DiskError, OpenMode};
use xxhash_rust::xxh3::xxh3_64;

use super::StoreError;
use super::marker::owner;

const NAME: &str = "FILES";
const HEAD: &str = "seedbed store files\n";
const CHECKSUM: &str = "checksum ";
/// A longer list is none.
const BYTES_MAX: u64 = 64 << 20;

/// Whether a store needs the file: one of its engine's that is not in the making. Anything else may come and go.
fn counts(name: &str) -> bool {
    owner([name]).is_some() && !name.ends_with(".new")
}

/// Looks whether the files are there that the store had when it was closed.
pub(super) fn check(disk: &mut dyn Disk, names: &[String]) -> Result<(), StoreError> {
    let file = match disk.open(NAME, OpenMode::Existing) {
        Ok(file) => file,
        Err(DiskError::NotFound(_)) => return Ok(()),
        Err(error) => return Err(error.into()),
    };
    let mut bytes = vec![0; disk.len(file)?.min(BYTES_MAX) as usize];
    let got = disk.read_at(file, 0, &mut bytes)?;
    bytes.truncate(got);
    disk.close(file)?;
    let mut listed = listed(&bytes).into_iter().flatten();
    match listed.find(|listed| !names.iter().any(|name| name == listed)) {
        None => Ok(()),
        Some(name) => Err(StoreError::Gone(name.to_owned())),
    }
}

/// The names in a list that is whole.
fn listed(bytes: &[u8]) -> Option<std::str::Lines<'_>> {
    let text = std::str::from_utf8(bytes).ok()?;
    let (files, checksum) = text.strip_suffix('\n')?.rsplit_once('\n')?;
    let files = &text[..files.len() + 1];
    let checksum = u64::from_str_radix(checksum.strip_prefix(CHECKSUM)?, 16).ok()?;
    let names = files.strip_prefix(HEAD)?;
    (checksum == xxh3_64(files.as_bytes())).then(|| names.lines())
}

/// The store is open: its files may change. Returns whether there was a list.
pub(super) fn forget(disk: &mut dyn Disk) -> Result<bool, StoreError> {
    let was_there = remove(disk)?;
    if was_there {
        disk.sync_dir()?;
    }
    Ok(was_there)
}

/// Removes the list, if there is one.
fn remove(disk: &mut dyn Disk) -> Result<bool, StoreError> {
    match disk.remove(NAME) {
        Ok(()) => Ok(true),
        Err(DiskError::NotFound(_)) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// The store is closed: this is what it has.
pub(super) fn write(disk: &mut dyn Disk) -> Result<(), StoreError> {
    let mut list = HEAD.to_owned();
    for name in disk.list()?.iter().filter(|name| counts(name)) {
        list.push_str(name);
        list.push('\n');
    }
    let checksum = xxh3_64(list.as_bytes());
    // Writing to a string can't fail.
    let _ = writeln!(list, "{CHECKSUM}{checksum:016x}");
    remove(disk)?;
    let file = disk.open(NAME, OpenMode::CreateNew)?;
    let written = disk.append(file, list.as_bytes());
    disk.close(file)?;
    match written {
        // A disk without room takes no list, and nothing else is wrong.
        Err(DiskError::Full(_)) => Ok(disk.remove(NAME)?),
        written => Ok(written.map(|_| ())?),
    }
}
