//! The numbers and times that a node's own files seem to have.
//!
//! The real ones differ between runs. Files get their numbers in the order of their creation, and the
//! node's calendar time whenever a system call changes them.

use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use seedbed_ordered::SortedMap;

use super::file_calls::Target;
use crate::FileVerb;
use crate::native::{START_DATE, files};

/// The real device and inode of a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RealFile {
    pub(super) device: u64,
    pub(super) inode: u64,
}

#[derive(Clone, Copy)]
pub(super) struct Inode {
    pub(super) number: u64,
    /// The nanoseconds from 1970 to the last change.
    pub(super) changed_at: u64,
}

#[derive(Default)]
pub(super) struct Inodes {
    known: SortedMap<RealFile, Inode>,
    /// The files that have been unlinked, but may still be open.
    removed: SortedMap<RealFile, Inode>,
    count: u64,
}

impl RealFile {
    /// Returns the file at a path, unless it has another name too.
    pub(super) fn named_only(path: &Path) -> Option<Self> {
        let metadata = path.symlink_metadata().ok()?;
        (metadata.is_dir() || metadata.nlink() == 1).then(|| Self::of(&metadata))
    }

    fn of(metadata: &Metadata) -> Self {
        Self {
            device: metadata.dev(),
            inode: metadata.ino(),
        }
    }
}

impl Inodes {
    pub(super) fn get(&self, file: RealFile) -> Option<Inode> {
        self.known.get(&file).copied()
    }

    /// Finds a file that has no name.
    pub(super) fn get_removed(&self, file: RealFile) -> Option<Inode> {
        self.removed.get(&file).copied()
    }

    /// Finds a pipe or a socket, which gets its number when it is first described.
    pub(super) fn get_special(&mut self, file: RealFile, now: u64) -> Inode {
        let inode = self.get(file).unwrap_or_else(|| self.create(now));
        self.known.insert(file, inode);
        inode
    }

    /// Returns the known files by their paths, which outlast a power cut.
    pub(super) fn by_path(&self, root: &Path) -> SortedMap<PathBuf, Inode> {
        let files = files::list(root).unwrap_or_default().into_iter();
        files
            .filter_map(|(path, metadata)| Some((path, self.get(RealFile::of(&metadata))?)))
            .collect()
    }

    /// Takes note of the files that the node has at a start. Those in `before` stay as they were.
    pub(super) fn adopt(&mut self, root: &Path, before: &SortedMap<PathBuf, Inode>) {
        self.known.clear();
        self.removed.clear();
        for (path, metadata) in files::list(root).unwrap_or_default() {
            let inode = before.get(&path).copied();
            let inode = inode.unwrap_or_else(|| self.create(START_DATE.as_nanos()));
            self.known.insert(RealFile::of(&metadata), inode);
        }
    }

    /// Takes note of a change. One that changes names must have been made already.
    pub(super) fn note(&mut self, target: &Target, now: u64) {
        if !target.verb.changes_names() {
            return self.touch(&target.handle, now);
        }
        for folder in target.paths.iter().filter_map(|path| path.parent()) {
            self.touch(folder, now);
        }
        // The real file system may give the inode of a removed file to any other, even of another node.
        let named = Vec::from_iter(
            target
                .paths
                .iter()
                .filter_map(|path| RealFile::named_only(path)),
        );
        for file in target
            .endangered
            .iter()
            .filter(|file| !named.contains(file))
        {
            self.removed.extend(self.known.remove_entry(file));
        }
        if let (FileVerb::Create, &[file]) = (target.verb, &named[..]) {
            let inode = self.create(now);
            self.known.insert(file, inode);
        }
    }

    /// Sets the time of the file to which a path leads, if that is one of the node's.
    pub(super) fn touch(&mut self, path: &Path, time: u64) {
        let Ok(metadata) = path.metadata() else {
            return;
        };
        let files = match metadata.nlink() {
            0 => &mut self.removed,
            _ => &mut self.known,
        };
        if let Some(inode) = files.get_mut(&RealFile::of(&metadata)) {
            inode.changed_at = time;
        }
    }

    fn create(&mut self, changed_at: u64) -> Inode {
        self.count += 1;
        Inode {
            number: self.count,
            changed_at,
        }
    }
}
