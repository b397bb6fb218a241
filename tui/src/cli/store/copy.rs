//! The new store that `backup` and `salvage` build from another.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::bail;
use seedbed_sim::FileDisk;
use seedbed_store::store::MARKER_NAME;

use super::check_empty;
use crate::cli::draft::{self, Draft, mode_of, set_access};

/// A store that appears only when it is complete.
pub(super) struct NewStore {
    draft: Draft,
    /// Whether the store goes into a directory that exists.
    fills_directory: bool,
}

impl NewStore {
    /// Starts a store for a directory that is missing or empty.
    pub(super) fn at(into: &Path) -> anyhow::Result<Self> {
        if !into.try_exists()? {
            return Self::in_place_of(into);
        }
        check_empty(into)?;
        Self::start(Draft::within(into)?, true)
    }

    /// Starts a store for a name that will be free when the store is published.
    pub(super) fn in_place_of(dir: &Path) -> anyhow::Result<Self> {
        Self::start(Draft::of(dir)?, false)
    }

    fn start(draft: Draft, fills_directory: bool) -> anyhow::Result<Self> {
        fs::create_dir(draft.path())?;
        Ok(Self {
            draft,
            fills_directory,
        })
    }

    /// Returns the empty directory in which to build the store.
    pub(super) fn path(&self) -> PathBuf {
        self.draft.path()
    }

    /// Publishes the store, which is no more open to others than the directory `original` is.
    pub(super) fn publish(self, original: &Path) -> anyhow::Result<()> {
        // The copy has other files, so each gets only the access that the original gives to all.
        let folder = fs::metadata(original)?;
        let mut file_mode = mode_of(&folder) & 0o666;
        for entry in fs::read_dir(original)? {
            let entry = entry?;
            // A process that has the original open may have removed the file.
            if let Ok(file) = entry.metadata()
                && file.is_file()
                && entry.file_name() != FileDisk::LOCK_NAME
            {
                file_mode &= mode_of(&file);
            }
        }
        for entry in fs::read_dir(self.path())? {
            set_access(&entry?.path(), &folder, file_mode | 0o600)?;
        }
        set_access(&self.path(), &folder, mode_of(&folder) | 0o700)?;
        if self.fills_directory {
            Ok(self.draft.publish_files(MARKER_NAME)?)
        } else {
            Ok(self.draft.publish()?)
        }
    }
}

/// Refuses a directory that a killed command left with part of a new store.
pub(super) fn refuse_unfinished(dir: &Path) -> anyhow::Result<()> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let mut names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    match names.find(|name| name.starts_with(draft::PREFIX)) {
        Some(name) if !dir.join(MARKER_NAME).exists() => bail!(
            "{}: this is an unfinished copy, as {name} shows; empty the directory, and copy the store again",
            dir.display()
        ),
        _ => Ok(()),
    }
}
