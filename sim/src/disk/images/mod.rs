//! Crash images, which are the states that a crash may leave on a disk.
//!
//! After a power loss, each piece of data that was not durable may independently survive or be
//! lost. A program that recovers from one such state may fail on another, so testing a single kind
//! of crash proves little. Pillai et al. (*All File Systems Are Not Created Equal*, OSDI 2014,
//! section 3) found 60 vulnerabilities in eleven mature applications by constructing such states
//! from a trace of their operations. This module does the same as their tool ALICE, using the undo
//! log of a [`SimDisk`] as the trace.
//!
//! ```text
//!   durable contents   +  changes that are not durable              ─►  a state for each choice
//!   and names             write 1   write 2   cut   rename a→b  …
//!                         ├──┼──┤   ├──┼──┤
//!                         sectors of 512 bytes, with the length chosen separately
//! ```
//!
//! In the paper's terms, this module has the following *abstract persistence model*:
//!
//! - **Writes** survive sector by sector (512 bytes), in any order, so a later write may survive
//!   while an earlier one is lost. Some policies are harsher than a disk with atomic sectors.
//!   [`CrashPolicy::TornBytes`] can tear a write at any byte.
//! - **The file length** set by a write survives independently of the data. Any part of the file
//!   that never reached the device holds zeros or garbage. A hole that a program left deliberately
//!   reads as zeros.
//! - **Length changes** (truncation and extension) are atomic.
//! - **Name changes** (creation, rename and removal) are atomic. Each survives independently, in
//!   any order, and regardless of the file's contents. A rename replaces its target atomically. A
//!   file has only one name.
//! - Data covered by a completed sync survives. Data covered by a *failed* sync does not, even if a
//!   later sync succeeds.
//!
//! Two behaviours of real disks are not modelled. Blocks that were freed and reused can reappear
//! with their old contents, and a file system without a journal can keep both names of an
//! interrupted rename.

mod apply;
mod draw;
mod enumerate;
mod policy;
mod record;
mod state;

use std::sync::Arc;

pub use policy::CrashPolicy;
pub use record::RecordingDisk;
pub use state::{ChangeState, CrashState, FileState, Fill};

use super::SimDisk;
use super::directory::{Ino, NameRedo, NameRedoChange};
use super::inode::{Durability, Redo, RedoChange};
use crate::{Instant, Stream};

/// The size of a sector, which is the unit that a disk writes atomically.
pub const SECTOR_BYTES: u64 = 512;

/// All the states that one crash of one disk may leave. See the [module](self).
///
/// An image is a [`SimDisk`] with no open files, on which everything is durable. Images share their
/// common data.
#[derive(Clone, Debug)]
pub struct CrashImages {
    /// The state that is guaranteed to be durable, including every file whose name the crash may
    /// restore.
    base: SimDisk,
    files: Vec<OpenFile>,
    names: Vec<NameRedo>,
}

/// A file that has changes that are not durable.
#[derive(Clone, Debug)]
struct OpenFile {
    ino: Ino,
    name: Arc<str>,
    redos: Vec<Redo>,
}

impl CrashImages {
    /// Returns the states that a crash of `disk` at `at` may leave. `at` may fall within the last
    /// handler.
    ///
    /// # Panics
    /// Panics if `at` is before the instant up to which syncs have been [settled](SimDisk::settle).
    pub fn of(disk: &SimDisk, at: Instant) -> Self {
        let mut crashed = disk.clone();
        crashed.crash(at);
        Self::of_crashed(crashed)
    }

    /// Like [`of`](Self::of), but for a disk that has already crashed and has not been used since.
    pub(super) fn of_crashed(mut base: SimDisk) -> Self {
        let at = base.settle_crash();
        let mut files = Vec::new();
        for (index, place) in (0..).zip(&mut base.inodes) {
            let Some(inode) = place else { continue };
            let mut redos = inode.unwind();
            // Drop the changes that the handler would have made after the crash. Damage from disk
            // faults is kept, because the handler did not cause it.
            redos.retain(|redo| redo.at <= at || matches!(redo.change, RedoChange::Damage(_)));
            redos.retain(|redo| redo.standing != Durability::Lost || redo.is_damage());
            if !redos.is_empty() {
                files.push(OpenFile {
                    ino: Ino(index),
                    name: Arc::clone(&inode.name),
                    redos,
                });
            }
        }
        let mut names = base.directory.unwind();
        names.retain(|redo| redo.at <= at);
        Self { base, files, names }
    }

    /// Returns the number of changes to contents and names that are not durable.
    pub fn change_count(&self) -> usize {
        let changes = self.files.iter().map(|file| file.choices().count());
        changes.sum::<usize>() + self.names.len()
    }

    /// Samples a state according to `policy`, using `random`.
    pub fn draw(&self, policy: CrashPolicy, random: &mut Stream) -> CrashState {
        let files = self.files.iter();
        CrashState {
            files: files.map(|file| draw::file(file, policy, random)).collect(),
            names: draw::names(self.names.len(), policy, random),
        }
    }

    /// Like [`draw`](Self::draw), but with a separate stream for each file and one for the names,
    /// so that an extra change to one file does not affect the others.
    pub(super) fn draw_apart(
        &self,
        policy: CrashPolicy,
        stream: impl Fn(&str) -> Stream,
    ) -> CrashState {
        let files = self.files.iter();
        CrashState {
            files: files
                .map(|file| draw::file(file, policy, &mut stream(&file.name)))
                .collect(),
            names: draw::names(self.names.len(), policy, &mut stream("")),
        }
    }

    /// Returns the disk image that corresponds to the given crash state.
    ///
    /// # Panics
    /// Panics if the state belongs to a different crash.
    pub fn image(&self, state: &CrashState) -> SimDisk {
        assert_eq!(state.files.len(), self.files.len(), "a state of this crash");
        assert_eq!(state.names.len(), self.names.len(), "a state of this crash");
        let mut disk = self.base.clone();
        for (file, state) in self.files.iter().zip(&state.files) {
            apply::file(&mut disk.inode_mut(file.ino).content, &file.redos, state);
        }
        for (redo, survives) in self.names.iter().zip(&state.names) {
            if *survives {
                disk.directory.redo(&redo.change);
            }
        }
        disk.keep_named_files();
        disk
    }

    /// Describes what survives in a crash state, covering both the changes to each file and the
    /// name changes.
    pub fn describe(&self, state: &CrashState) -> String {
        state::describe(&self.files, &self.names, state)
    }

    /// Describes only the changes that do not wholly survive in a crash state.
    pub(super) fn losses(&self, state: &CrashState) -> Vec<String> {
        let files = self
            .files
            .iter()
            .zip(&state.files)
            .filter_map(|(file, state)| {
                let mut changes = file.choices().zip(&state.changes);
                (changes.any(|(change, kept)| !kept.is_all_of(change)))
                    .then(|| format!("changes to {:?} (not synced)", file.name))
            });
        let names = self.names.iter().zip(&state.names);
        let names = (names.filter(|(_, survives)| !**survives))
            .map(|(redo, _)| match &redo.change {
                NameRedoChange::Create(name, _) => format!("the new file {name:?}"),
                NameRedoChange::Remove(name, _) => format!("the removal of {name:?}"),
                NameRedoChange::Rename { from, to, .. } => {
                    format!("the renaming of {from:?} to {to:?}")
                }
            })
            .map(|it| it + " (directory not synced)");
        files.chain(names).collect()
    }
}

impl OpenFile {
    /// Iterates over the changes that may or may not survive the crash.
    fn choices(&self) -> impl Iterator<Item = &RedoChange> {
        let open = self.redos.iter().filter(|redo| redo.is_choice());
        open.map(|redo| &redo.change)
    }
}

impl Redo {
    fn is_damage(&self) -> bool {
        matches!(self.change, RedoChange::Damage(_))
    }

    /// Returns whether the change's survival is uncertain. All other retained changes always
    /// survive.
    fn is_choice(&self) -> bool {
        self.standing == Durability::Open && !self.is_damage()
    }
}

impl std::fmt::Display for NameRedoChange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Create(name, _) => write!(f, "create {name:?}"),
            Self::Remove(name, _) => write!(f, "remove {name:?}"),
            Self::Rename { from, to, .. } => write!(f, "rename {from:?} to {to:?}"),
        }
    }
}
