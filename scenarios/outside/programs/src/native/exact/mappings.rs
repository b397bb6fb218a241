//! The files that a process has mapped into its memory, and shares. See proc_pid_maps(5).

use std::ops::Range;
use std::path::PathBuf;

use nix::libc::{MAP_ANONYMOUS, MS_SYNC, PROT_WRITE};
use nix::unistd::Pid;

use super::calls::{Call, Reply};
use super::tracer::Tracer;

const PAGE_BYTES: u64 = 4096;

/// A part of a file that is in memory.
pub(super) struct Mapping {
    /// The file's device and inode.
    pub(super) identity: String,
    pub(super) path: PathBuf,
    pub(super) offsets: Range<u64>,
}

/// Lists the shared files behind a range of addresses.
pub(super) fn shared(process: Pid, addresses: Range<u64>) -> Vec<Mapping> {
    let maps = std::fs::read(format!("/proc/{process}/maps")).unwrap_or_default();
    let mapping = |line: &str| {
        let [range, access, offset, device, inode, path] = Vec::from_iter(line.splitn(6, ' '))[..]
        else {
            return None;
        };
        let hex = |digits| u64::from_str_radix(digits, 16).ok();
        let (start, end) = range.split_once('-')?;
        let (start, end, offset) = (hex(start)?, hex(end)?, hex(offset)?);
        let common = addresses.start.max(start)..addresses.end.min(end);
        (access.ends_with('s') && !common.is_empty()).then(|| Mapping {
            identity: format!("{device} {inode}"),
            path: path.trim_start().into(),
            offsets: offset + common.start - start..offset + common.end - start,
        })
    };
    Vec::from_iter(String::from_utf8_lossy(&maps).lines().filter_map(mapping))
}

impl Call {
    /// Lists the parts of files that an `msync` makes durable. Without `MS_SYNC`, Linux does nothing.
    pub(super) fn synced_mappings(&self) -> Vec<Mapping> {
        let [address, size, flags, ..] = self.arguments;
        let end =
            (address.checked_add(size)).and_then(|end| end.checked_next_multiple_of(PAGE_BYTES));
        match end {
            Some(end) if flags as i32 & MS_SYNC != 0 && address % PAGE_BYTES == 0 => {
                shared(self.thread, address..end)
            }
            _ => Vec::new(),
        }
    }
}

impl Tracer {
    /// Lets a shared `mmap` run, and tells the model of the folder if it can change a file.
    pub(super) fn map_file(&mut self, call: &Call) -> Reply {
        let [_, _, protection, flags, descriptor, _] = call.arguments;
        if protection as i32 & PROT_WRITE != 0
            && flags as i32 & MAP_ANONYMOUS == 0
            && let Some(folder) = &mut self.disk.folder
        {
            let file = format!("/proc/{}/fd/{}", call.thread, descriptor as i32);
            folder.note_mapping(file.as_ref());
        }
        Reply::Allow
    }
}
