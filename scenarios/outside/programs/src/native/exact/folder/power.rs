//! A power cut, which replaces a node's folder. The node's processes must have ended.

use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use seedbed_ordered::{SortSlice, SortedMap, SortedSet};
use seedbed_sim::{CrashPolicy, Stream};

use super::names::Entries;
use super::{FileId, Folder, Kind, ROOT};
use crate::Remark;

/// The most lost changes that are reported for one power cut.
const REPORTED_MAX: usize = 8;

impl Folder {
    /// Builds the folder at `root` again from what survives, and reports what does not.
    pub(in crate::native::exact) fn cut_power(
        &mut self,
        root: &Path,
        policy: CrashPolicy,
        random: &mut Stream,
        at_nanos: u64,
    ) -> io::Result<Vec<Remark>> {
        self.compare_mapped(root, None, at_nanos)?;
        if let Some(path) = self.unseen_change(&Self::scan(root)?) {
            return Ok(vec![Remark::Unsimulated(format!(
                "changed `{}` through a call that is not simulated in a power cut, such as \
                 `mprotect` or `fallocate` with a hole. Test with kills only.",
                path.display()
            ))]);
        }
        let (entries, mut lost) = self.names.after_cut(policy, random);
        let permissions = root.metadata()?.permissions();
        fs::remove_dir_all(root)?;
        fs::create_dir(root)?;
        fs::set_permissions(root, permissions)?;
        let mut written: SortedMap<FileId, PathBuf> = SortedMap::new();
        for (path, id) in paths(&entries) {
            let (path, node) = (root.join(path), &self.files[&id]);
            match (&node.kind, written.get(&id)) {
                (Kind::File(_), Some(first)) => fs::hard_link(first, &path)?,
                (Kind::File(contents), None) => {
                    let (bytes, stamp) = contents
                        .after_cut(policy, random)
                        .map_err(io::Error::other)?;
                    lost.extend(stamp);
                    let mut file = File::create_new(&path)?;
                    file.write_all(&bytes)?;
                    file.set_permissions(Permissions::from_mode(node.mode))?;
                    written.insert(id, path);
                }
                (Kind::Folder, _) => {
                    fs::create_dir(&path)?;
                    // The owner must be able to fill the folder, and to remove it later.
                    fs::set_permissions(&path, Permissions::from_mode(node.mode | 0o700))?;
                }
                (Kind::Link(target), _) => symlink(target, &path)?,
                (Kind::Other, _) => {}
            }
        }
        lost.order_by_key(|it| it.sequence);
        let mut seen = SortedSet::new();
        lost.retain(|it| seen.insert((&it.operation.path, it.operation.verb.changes_names())));
        let remarks = lost
            .iter()
            .take(REPORTED_MAX)
            .map(|it| Remark::Lost(it.lost()))
            .collect();
        *self = Self::scan(root)?;
        Ok(remarks)
    }

    /// Takes over the permissions of the `real` files. Returns one whose bytes the model lacks.
    fn unseen_change(&mut self, real: &Self) -> Option<PathBuf> {
        let known = paths(&self.names.current);
        for (path, id) in paths(&real.names.current) {
            let Kind::File(actual) = &real.files[&id].kind else {
                if let Some(own) = known.get(&path) {
                    self.node(*own).mode = real.files[&id].mode;
                }
                continue;
            };
            let Some(node) = known.get(&path).map(|it| self.node(*it)) else {
                return Some(path);
            };
            node.mode = real.files[&id].mode;
            if !matches!(&node.kind, Kind::File(it) if it.current() == actual.current()) {
                return Some(path);
            }
        }
        None
    }
}

/// Returns the paths that can be reached from the root. A folder precedes its entries.
pub(super) fn paths(entries: &Entries) -> SortedMap<PathBuf, FileId> {
    let (mut found, mut visited) = (SortedMap::new(), SortedSet::new());
    let mut open = vec![(PathBuf::new(), ROOT)];
    while let Some((path, folder)) = open.pop() {
        let own = entries.range((folder, OsString::new())..);
        for ((_, name), id) in own.take_while(|(entry, _)| entry.0 == folder) {
            found.insert(path.join(name), *id);
            if visited.insert(*id) {
                open.push((path.join(name), *id));
            }
        }
    }
    found
}
