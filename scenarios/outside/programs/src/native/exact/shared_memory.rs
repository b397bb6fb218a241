//! Keeps shared memory within one life of its node.
//!
//! A System V segment becomes an anonymous mapping, which child processes inherit. `/dev/shm` becomes
//! a folder that is removed when the node stops. Neither leaves anything on the real machine.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc::*;
use seedbed_ordered::SortedMap;
use tempfile::TempDir;

use super::calls::{Call, Reply};
use super::tracer::Tracer;

pub(super) const SEGMENT_CALLS: &[i64] = &[SYS_shmget, SYS_shmat, SYS_shmdt, SYS_shmctl];

/// The calls whose paths may lead into `/dev/shm`, each with the indexes of those arguments.
#[rustfmt::skip]
pub(super) const PATH_CALLS: [(i64, &[usize]); 26] = [
    (SYS_open, &[0]), (SYS_openat, &[1]), (SYS_creat, &[0]), (SYS_truncate, &[0]), (SYS_chdir, &[0]),
    (SYS_stat, &[0]), (SYS_lstat, &[0]), (SYS_newfstatat, &[1]), (SYS_statx, &[1]),
    (SYS_access, &[0]), (SYS_faccessat, &[1]), (SYS_faccessat2, &[1]),
    (SYS_chmod, &[0]), (SYS_fchmodat, &[1]), (SYS_mkdir, &[0]), (SYS_mkdirat, &[1]),
    (SYS_rmdir, &[0]), (SYS_unlink, &[0]), (SYS_unlinkat, &[1]), (SYS_symlink, &[1]),
    (SYS_link, &[0, 1]), (SYS_linkat, &[1, 3]), (SYS_utimensat, &[1]),
    (SYS_rename, &[0, 1]), (SYS_renameat, &[1, 3]), (SYS_renameat2, &[1, 3]),
];

const REAL_FOLDER: &str = "/dev/shm";

#[derive(Default)]
pub(super) struct SharedMemory {
    segments: SortedMap<i32, Segment>,
    /// The size of each mapping, by its address.
    mappings: SortedMap<u64, u64>,
    /// The folder that stands for `/dev/shm`, once it has been used.
    folder: Option<TempDir>,
}

struct Segment {
    key: key_t,
    size: u64,
    has_been_attached: bool,
}

impl SharedMemory {
    pub(super) fn contains(&self, path: &Path) -> bool {
        (self.folder.as_ref()).is_some_and(|folder| path.starts_with(folder))
    }

    /// Performs `shmget`. A new segment gets an ID above `first_id`.
    fn get(&mut self, key: key_t, size: u64, flags: i32, first_id: i32) -> Result<i32, Errno> {
        let mut segments = self.segments.iter();
        match segments.find(|(_, segment)| segment.key == key && key != IPC_PRIVATE) {
            Some(_) if flags & IPC_CREAT != 0 && flags & IPC_EXCL != 0 => Err(Errno::EEXIST),
            Some((_, segment)) if size > segment.size => Err(Errno::EINVAL),
            Some((id, _)) => Ok(*id),
            None if flags & IPC_CREAT == 0 && key != IPC_PRIVATE => Err(Errno::ENOENT),
            None if size == 0 => Err(Errno::EINVAL),
            // The machine has no huge pages.
            None if flags & SHM_HUGETLB != 0 => Err(Errno::ENOMEM),
            None => {
                let id = 1 + self.segments.keys().copied().fold(first_id, i32::max);
                let segment = Segment {
                    key,
                    size,
                    has_been_attached: false,
                };
                self.segments.insert(id, segment);
                Ok(id)
            }
        }
    }
}

/// Returns whether a path below `/dev/shm` leads into a folder that the real machine has there. Users
/// keep programs and temporary files in such folders, which must stay visible.
fn is_in_real_subfolder(path: &Path) -> bool {
    let first = path.components().next();
    first.is_some_and(|name| Path::new(REAL_FOLDER).join(name).is_dir())
}

impl Tracer {
    pub(super) fn segment_call(&mut self, call: &Call) -> Result<Reply, Errno> {
        let [first, second, third, ..] = call.arguments;
        let memory = &mut self.shared_memory;
        let result = match call.number {
            // Aliases differ between the lives of a node, so an ID from a file names no segment.
            SYS_shmget => {
                (memory.get(first as key_t, second, third as i32, self.next_alias)?).into()
            }
            SYS_shmdt => {
                let size = *memory.mappings.get(&first).ok_or(Errno::EINVAL)?;
                self.run_instead(call, SYS_munmap, &[first, size])?
            }
            _ if !memory.segments.contains_key(&(first as i32)) => return Err(Errno::EINVAL),
            SYS_shmat => return self.attach_segment(call),
            _ if second as i32 == IPC_RMID => {
                memory.segments.remove(&(first as i32));
                0
            }
            _ => return self.unsimulated("`shmctl` for more than removing a segment"),
        };
        Ok(Reply::Return(result))
    }

    fn attach_segment(&mut self, call: &Call) -> Result<Reply, Errno> {
        let [id, address, options, ..] = call.arguments;
        let segment = self.shared_memory.segments.get_mut(&(id as i32));
        let segment = segment.expect("the caller has found it");
        if std::mem::replace(&mut segment.has_been_attached, true) {
            return self.unsimulated("a second `shmat` of one System V segment");
        }
        let is_read_only = options as i32 & SHM_RDONLY != 0;
        let writing = if is_read_only { 0 } else { PROT_WRITE };
        let (size, protection) = (segment.size, (PROT_READ | writing) as u64);
        let fixed = if address == 0 { 0 } else { MAP_FIXED_NOREPLACE };
        let flags = (MAP_SHARED | MAP_ANONYMOUS | fixed) as u64;
        let mapped = self.run_instead(
            call,
            SYS_mmap,
            &[address, size, protection, flags, u64::MAX, 0],
        )?;
        if mapped >= 0 {
            self.shared_memory.mappings.insert(mapped as u64, size);
        }
        Ok(Reply::Return(mapped))
    }

    /// Returns the index of each argument that is a path in `/dev/shm`, with the path that replaces it.
    pub(super) fn memory_paths(&mut self, call: &Call) -> Result<Vec<(usize, PathBuf)>, Errno> {
        let known = PATH_CALLS.iter().find(|(number, _)| *number == call.number);
        let mut replaced = Vec::new();
        for &index in known.map_or(&[][..], |(_, indexes)| indexes) {
            let given = self.process(call)?.read_text(call.arguments[index]);
            if let Ok(rest) = PathBuf::from(given.unwrap_or_default()).strip_prefix(REAL_FOLDER)
                && !is_in_real_subfolder(rest)
            {
                let folder = match self.shared_memory.folder.take() {
                    Some(folder) => folder,
                    None => tempfile::tempdir_in(self.disk.parent()).map_err(|_| Errno::ENOSPC)?,
                };
                replaced.push((index, folder.path().join(rest)));
                self.shared_memory.folder = Some(folder);
            }
        }
        Ok(replaced)
    }

    /// Returns whether a call would create a file in the real `/dev/shm`, by a link or a relative path.
    pub(super) fn creates_in_real_memory(&self, call: &Call) -> Result<bool, Errno> {
        if ![SYS_open, SYS_openat, SYS_creat, SYS_mkdir, SYS_mkdirat].contains(&call.number) {
            return Ok(false);
        }
        let target = call.target(self.process(call)?);
        // The nodes' own folders may be there, if it is the folder for temporary files.
        let is_foreign =
            |path: &Path| path.starts_with(REAL_FOLDER) && !path.starts_with(self.disk.parent());
        Ok(target.is_some_and(|target| is_foreign(&target.handle)))
    }
}
