//! Hides the real times, numbers and owners of the files that a run makes or changes.
//!
//! A server may send such a time to its peers, as PostgreSQL does in a backup. The
//! node's own files have [simulated inodes](super::inodes). Other new files get the time at which a
//! run begins. Older files keep theirs, because interpreters compare them with caches.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::fs;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc::*;

use super::calls::{Call, NANOS_PER_SEC, Reply};
use super::identity::NOBODY;
use super::inodes::RealFile;
use super::tracer::Tracer;
use crate::native::START_DATE;

pub(super) const DESCRIBING: &[i64] = &[SYS_stat, SYS_lstat, SYS_fstat, SYS_newfstatat, SYS_statx];

/// The major number of the device that the node's folder seems to be on, and the size of its blocks.
const OWN_MAJOR: u32 = 4095;
const BLOCK_BYTES: u64 = 4096;

/// The bytes at the start of a description that hold all fields of a [`Layout`].
const DESCRIPTION_BYTES: usize = 144;

/// The places of the fields in a description. See stat(2) and statx(2).
struct Layout {
    /// The index of the argument that points to it.
    argument: usize,
    /// For `statx`, this is the major number followed by the minor one.
    device: Range<usize>,
    inode: Range<usize>,
    mode: Range<usize>,
    link_count: Range<usize>,
    /// The user, followed by the group.
    owner: Range<usize>,
    size: Range<usize>,
    block_size: Range<usize>,
    sector_count: Range<usize>,
    /// The times lie side by side, and the third is that of the last change.
    times: Range<usize>,
}

const STAT: Layout = Layout {
    argument: 1,
    device: 0..8,
    inode: 8..16,
    link_count: 16..24,
    mode: 24..26,
    owner: 28..36,
    size: 48..56,
    block_size: 56..64,
    sector_count: 64..72,
    times: 72..120,
};

const STATX: Layout = Layout {
    argument: 4,
    block_size: 4..8,
    link_count: 16..20,
    owner: 20..28,
    mode: 28..30,
    inode: 32..40,
    size: 40..48,
    sector_count: 48..56,
    times: 64..128,
    device: 136..144,
};

struct Description([u8; DESCRIPTION_BYTES]);

impl Description {
    fn get(&self, field: Range<usize>) -> u64 {
        let bytes = self.0[field].iter().rev();
        bytes.fold(0, |value, byte| value << 8 | u64::from(*byte))
    }

    fn set(&mut self, field: Range<usize>, value: u64) {
        let size = field.len();
        self.0[field].copy_from_slice(&value.to_le_bytes()[..size]);
    }
}

/// The seconds and the nanoseconds of a time, which take a word each in the kernel's descriptions.
pub(super) type FileTime = (i64, i64);

/// Returns the earliest real time at which a new folder or one of its files was changed.
pub(super) fn first_change(folder: &Path) -> FileTime {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let all = entries
        .map(|entry| entry.metadata())
        .chain([folder.metadata()]);
    let times = all.flatten().map(|file| (file.ctime(), file.ctime_nsec()));
    times.min().unwrap_or_default()
}

impl Tracer {
    /// Runs one of [`DESCRIBING`], with `paths` in place of some arguments.
    pub(super) fn describe_file(
        &mut self,
        call: &Call,
        paths: &[(usize, PathBuf)],
    ) -> Result<Reply, Errno> {
        let result = self.run_with_paths(call, paths)?;
        if result != 0 {
            return Ok(Reply::Return(result));
        }
        let is_statx = call.number == SYS_statx;
        let layout = match call.number {
            SYS_statx => STATX,
            SYS_newfstatat => Layout {
                argument: 2,
                ..STAT
            },
            _ => STAT,
        };
        let (address, now) = (call.arguments[layout.argument], self.wall_time());
        let mut file = Description([0; DESCRIPTION_BYTES]);
        self.process(call)?.read(address, &mut file.0)?;

        let mut device = file.get(layout.device.clone());
        if is_statx {
            device = makedev(device as u32, (device >> 32) as u32);
        }
        let inode = file.get(layout.inode.clone());
        let (real, inodes) = (RealFile { device, inode }, &mut self.disk.inodes);
        let kind = file.get(layout.mode) as u32 & S_IFMT;
        let has_name = file.get(layout.link_count.clone()) > 0;
        let own = match kind {
            _ if !has_name => inodes.get_removed(real),
            S_IFIFO | S_IFSOCK => Some(inodes.get_special(real, now)),
            _ => inodes.get(real),
        };
        let change = layout.times.start + 32;
        let really_changed_at = (
            file.get(change..change + 8).cast_signed(),
            file.get(change + 8..change + 12).cast_signed(),
        );
        if own.is_none() && really_changed_at < self.disk.created_at {
            return Ok(Reply::Return(0));
        }

        let time = own.map_or(START_DATE.as_nanos(), |own| own.changed_at);
        for start in layout.times.step_by(16) {
            file.set(start..start + 8, time / NANOS_PER_SEC);
            file.set(start + 8..start + 16, time % NANOS_PER_SEC);
        }
        if self.traps.is_unprivileged {
            file.set(layout.owner, u64::from(NOBODY) << 32 | u64::from(NOBODY));
        }
        if let Some(own) = own {
            // The rest depends on the real file system.
            if kind == S_IFDIR {
                file.set(layout.size.clone(), BLOCK_BYTES);
                file.set(layout.link_count, has_name.into());
            }
            let size = file.get(layout.size).next_multiple_of(BLOCK_BYTES);
            file.set(layout.sector_count, size / 512);
            file.set(layout.block_size, BLOCK_BYTES);
            file.set(layout.inode, own.number);
            let device = if is_statx {
                OWN_MAJOR.into()
            } else {
                makedev(OWN_MAJOR, 0)
            };
            file.set(layout.device, device);
        }
        self.process(call)?.write(address, &file.0)?;
        Ok(Reply::Return(0))
    }

    /// Performs `utimensat`, whose second time is that of the last change to the file's bytes.
    pub(super) fn set_file_time(&mut self, call: &Call) -> Result<Reply, Errno> {
        let (process, times) = (self.process(call)?, call.arguments[2]);
        let word = |index: u64| process.read_word(times.wrapping_add(8 * index));
        let time = match times {
            0 => self.wall_time(),
            _ if word(3)?.cast_signed() == UTIME_OMIT => return Ok(Reply::Allow),
            _ if word(3)?.cast_signed() == UTIME_NOW => self.wall_time(),
            _ => (word(2)?.saturating_mul(NANOS_PER_SEC)).saturating_add(word(3)?),
        };
        if let Some(path) = call.touched(process) {
            self.disk.inodes.touch(&path, time);
        }
        let paths = self.memory_paths(call)?;
        self.run_with_paths(call, &paths).map(Reply::Return)
    }
}
