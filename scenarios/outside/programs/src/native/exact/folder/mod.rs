//! A model of what is durable in a node's folder.
//!
//! The node's files are real, and stand for the page cache. After each operation, the model looks
//! at what has changed and keeps that as unsynced. A power cut draws the changes that survive, by
//! the rules of the [simulated disk](seedbed_sim::disk::images), and builds the folder again.
//!
//! ```text
//!   durable state + unsynced changes ══ the real folder      (checked at each power cut)
//!   durable state + surviving changes ─► the folder after it
//! ```
//!
//! Syncing a file does not make its name durable: only syncing its folder does. The model never
//! follows a link, and writes only to files that it has just created.

mod contents;
mod mapped;
mod names;
mod power;

use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use crate::native::files;
use crate::{FileOperation, LostChange};
use contents::{Contents, Edit};
use names::{Entry, Names};
use seedbed_ordered::{SortedMap, SortedSet};

/// The size of the largest file, since the model holds a copy of it in memory.
const FILE_BYTES_MAX: u64 = 1 << 30;

/// The model's number for a file. Unlike the number of an inode, it is never used again.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct FileId(u64);

const ROOT: FileId = FileId(0);

#[derive(Default)]
pub(super) struct Folder {
    files: SortedMap<FileId, Node>,
    /// The files that have a name now, by inode.
    ids: SortedMap<u64, FileId>,
    next_id: u64,
    names: Names,
    /// The files that have been mapped into memory for writing.
    mapped: SortedSet<FileId>,
    /// The number of changes so far.
    pub(super) sequence: u64,
    next_line: NextLine,
}

/// The time and text of the first line of output after a change, once there is one.
type NextLine = Arc<OnceLock<(u64, String)>>;

struct Node {
    kind: Kind,
    inode: u64,
    mode: u32,
    name_count: usize,
}

enum Kind {
    File(Contents),
    Folder,
    Link(PathBuf),
    /// A named pipe or a socket, which does not survive a power cut.
    Other,
}

/// The circumstances of a change.
#[derive(Clone)]
pub(super) struct Stamp {
    sequence: u64,
    operation: FileOperation,
    at_nanos: u64,
    next_line: NextLine,
}

impl Stamp {
    fn lost(&self) -> LostChange {
        LostChange {
            operation: self.operation.clone(),
            at_nanos: self.at_nanos,
            next_line: self.next_line.get().cloned(),
        }
    }
}

impl Folder {
    /// Reads a folder in which everything is durable.
    pub(super) fn scan(root: &Path) -> io::Result<Self> {
        let mut folder = Self::default();
        folder.adopt(root)?;
        if !matches!(folder.files[&ROOT].kind, Kind::Folder) {
            return Err(io::Error::other("the node has replaced its folder"));
        }
        Ok(folder)
    }

    pub(super) fn stamp(&mut self, operation: FileOperation, at_nanos: u64) -> Stamp {
        self.sequence += 1;
        Stamp {
            sequence: self.sequence,
            operation,
            at_nanos,
            next_line: Arc::clone(&self.next_line),
        }
    }

    /// Records that the node has written a line, which may promise that its changes are safe.
    pub(super) fn note_line(&mut self, at_nanos: u64, line: &str) {
        if Arc::strong_count(&self.next_line) > 1 {
            std::mem::take(&mut self.next_line).get_or_init(|| (at_nanos, line.to_owned()));
        }
    }

    /// Records that the names at `paths` have changed in one atomic operation.
    pub(super) fn note_names(&mut self, paths: &[PathBuf], stamp: Stamp) -> io::Result<()> {
        let mut edits = Vec::new();
        for path in paths {
            let Some(entry) = self.entry(path) else {
                continue;
            };
            let id = match path.symlink_metadata().map(|it| self.ids.get(&it.ino())) {
                Ok(Some(id)) => Some(*id),
                Ok(None) => Some(self.adopt(path)?),
                Err(_) => None,
            };
            edits.push((entry, id));
        }
        for id in edits.iter().filter_map(|it| it.1) {
            self.node(id).name_count += 1;
        }
        for id in self.names.change(edits, stamp) {
            let node = self.node(id);
            node.name_count -= 1;
            if let (0, inode) = (node.name_count, node.inode) {
                self.ids.remove(&inode);
            }
        }
        Ok(())
    }

    /// Records that `count` bytes were written at `offset`. Without a stamp, they were written with
    /// `O_DSYNC`, and are durable.
    pub(super) fn note_write(
        &mut self,
        file: &Path,
        offset: u64,
        count: u64,
        stamp: Option<Stamp>,
    ) -> io::Result<()> {
        if let Some(contents) = self.contents(&file.metadata()?)? {
            let mut bytes = vec![0; count as usize];
            File::open(file)?.read_exact_at(&mut bytes, offset)?;
            match stamp {
                Some(stamp) => contents.push(Edit::Write(offset, bytes), stamp),
                None => contents.write_through(offset, bytes),
            }
        }
        Ok(())
    }

    pub(super) fn note_length(&mut self, file: &Path, stamp: Stamp) -> io::Result<()> {
        let metadata = file.metadata()?;
        if let Some(contents) = self.contents(&metadata)? {
            contents.push(Edit::Resize(metadata.len()), stamp);
        }
        Ok(())
    }

    /// Makes the first `sequence` changes durable, as far as they concern a file or a folder.
    pub(super) fn sync(&mut self, file: &Path, sequence: u64) -> io::Result<()> {
        if let Some(id) = self.ids.get(&file.metadata()?.ino()) {
            self.sync_one(*id, sequence);
        }
        Ok(())
    }

    pub(super) fn sync_all(&mut self, sequence: u64) {
        for id in Vec::from_iter(self.files.keys().copied()) {
            self.sync_one(id, sequence);
        }
    }

    fn sync_one(&mut self, id: FileId, sequence: u64) {
        match self.files.get_mut(&id).map(|it| &mut it.kind) {
            Some(Kind::File(contents)) => contents.sync(sequence),
            Some(Kind::Folder) => {
                for id in self.names.sync(id, sequence) {
                    // A removed folder may still be named by the unsynced changes of its entries.
                    if let Node {
                        name_count: 0,
                        kind: Kind::File(_),
                        ..
                    } = self.node(id)
                    {
                        self.files.remove(&id);
                    }
                }
            }
            _ => {}
        }
    }

    fn node(&mut self, id: FileId) -> &mut Node {
        self.files
            .get_mut(&id)
            .expect("a file is kept while it can have a name")
    }

    fn contents(&mut self, metadata: &Metadata) -> io::Result<Option<&mut Contents>> {
        check_size(metadata)?;
        let id = self.ids.get(&metadata.ino()).copied();
        Ok(match id.map(|id| &mut self.node(id).kind) {
            Some(Kind::File(contents)) => Some(contents),
            _ => None,
        })
    }

    fn entry(&self, path: &Path) -> Option<Entry> {
        let parent = self
            .ids
            .get(&path.parent()?.symlink_metadata().ok()?.ino())?;
        Some((*parent, path.file_name()?.to_owned()))
    }

    /// Adds a file that the model has not seen, and anything below it, with durable contents.
    fn adopt(&mut self, top: &Path) -> io::Result<FileId> {
        let first = FileId(self.next_id);
        for (path, metadata) in files::list(top)? {
            let (inode, mode, new) = (metadata.ino(), metadata.mode(), FileId(self.next_id));
            let id = *self.ids.entry(inode).or_insert(new);
            if id == new {
                check_size(&metadata)?;
                let kind = match metadata.file_type() {
                    it if it.is_file() => Kind::File(Contents::new(fs::read(&path)?)),
                    it if it.is_dir() => Kind::Folder,
                    it if it.is_symlink() => Kind::Link(path.read_link()?),
                    _ => Kind::Other,
                };
                self.next_id += 1;
                self.files.insert(
                    id,
                    Node {
                        kind,
                        inode,
                        mode,
                        name_count: 0,
                    },
                );
            }
            if let Some(entry) = self.entry(&path).filter(|_| id != first) {
                self.node(id).name_count += 1;
                self.names.insert_durable(entry, id);
            }
        }
        Ok(first)
    }
}

fn check_size(metadata: &Metadata) -> io::Result<()> {
    if metadata.len() > FILE_BYTES_MAX {
        return Err(io::Error::other(format!(
            "a file is larger than {} GiB",
            FILE_BYTES_MAX >> 30
        )));
    }
    Ok(())
}
