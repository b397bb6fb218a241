//! The changes that a node makes to its files through memory.
//!
//! No call announces them. The model therefore compares a mapped file with its own copy whenever the
//! difference matters, which is at a sync and at a power cut.

use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::{fs, io};

use super::contents::Edit;
use super::{FileId, Folder, Kind, NextLine, Stamp};
use crate::{FileOperation, FileVerb};

const PAGE_BYTES: usize = 4096;

impl Folder {
    /// Records that a file may change through memory from now on.
    pub(in crate::native::exact) fn note_mapping(&mut self, file: &Path) {
        self.mapped.extend(self.id_of(file));
    }

    /// Records changes to mapped files as unsynced writes. `only` restricts this to one file.
    pub(in crate::native::exact) fn compare_mapped(
        &mut self,
        root: &Path,
        only: Option<&Path>,
        at_nanos: u64,
    ) -> io::Result<()> {
        let mut wanted = self.mapped.clone();
        if let Some(id) = only.map(|file| self.id_of(file)) {
            wanted.retain(|mapped| Some(*mapped) == id);
        }
        if wanted.is_empty() {
            return Ok(());
        }
        for (path, id) in super::power::paths(&self.names.current) {
            if !wanted.contains(&id) {
                continue;
            }
            let real = fs::read(root.join(&path))?;
            let operation = FileOperation {
                verb: FileVerb::Write,
                path: path.display().to_string(),
            };
            // The time of the change is unknown, so no message can be said to depend on it.
            let stamp = Stamp {
                next_line: NextLine::default(),
                ..self.stamp(operation, at_nanos)
            };
            if let Kind::File(contents) = &mut self.node(id).kind {
                for range in differences(&contents.current(), &real) {
                    let edit = Edit::Write(range.start as u64, real[range].to_vec());
                    contents.push(edit, stamp.clone());
                }
            }
        }
        Ok(())
    }

    /// Makes a part of a file durable, as far as the model knows its bytes.
    pub(in crate::native::exact) fn sync_part(&mut self, file: &Path, offsets: &Range<u64>) {
        if let Some(id) = self.id_of(file)
            && let Kind::File(contents) = &mut self.node(id).kind
        {
            let mut bytes = contents.current();
            bytes.truncate(offsets.end as usize);
            bytes.drain(..bytes.len().min(offsets.start as usize));
            contents.write_through(offsets.start, bytes);
        }
    }

    fn id_of(&self, file: &Path) -> Option<FileId> {
        self.ids.get(&file.metadata().ok()?.ino()).copied()
    }
}

/// Returns, for each page that has changed, the range from its first changed byte to its last.
fn differences(old: &[u8], new: &[u8]) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let pages = old.chunks(PAGE_BYTES).zip(new.chunks(PAGE_BYTES));
    for (number, (old, new)) in pages.enumerate().filter(|(_, (old, new))| old != new) {
        let differs = |(old, new): (&u8, &u8)| old != new;
        let first = old.iter().zip(new).position(differs);
        if let Some((first, last)) = first.zip(old.iter().zip(new).rposition(differs)) {
            ranges.push(number * PAGE_BYTES + first..number * PAGE_BYTES + last + 1);
        }
    }
    ranges
}
