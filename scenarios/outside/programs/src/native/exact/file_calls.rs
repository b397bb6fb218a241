//! Finds out which files a system call is about to change.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use nix::libc::*;
use rustix::fs::{OFlags, Stat, fcntl_getfl, fstat, tell};

use super::calls::Call;
use super::inodes::RealFile;
use super::process::Process;
use crate::FileVerb;

/// The calls that open a file, each with the index of its flags.
const OPENING: [(i64, u32); 2] = [(SYS_open, 1), (SYS_openat, 2)];

/// The flags with which opening a file changes something.
const CHANGING_FLAGS: i32 = O_CREAT | O_TRUNC | (O_TMPFILE & !O_DIRECTORY);

/// The other calls that change or sync files.
#[rustfmt::skip]
pub(super) const CHANGING: &[i64] = &[
    SYS_write, SYS_writev, SYS_pwrite64, SYS_pwritev, SYS_pwritev2, SYS_sendfile, SYS_splice,
    SYS_copy_file_range, SYS_truncate, SYS_ftruncate, SYS_fallocate, SYS_creat, SYS_openat2,
    SYS_rename, SYS_renameat, SYS_renameat2, SYS_unlink, SYS_unlinkat, SYS_rmdir, SYS_mkdir,
    SYS_mkdirat, SYS_link, SYS_linkat, SYS_symlink, SYS_symlinkat, SYS_fsync, SYS_fdatasync,
    SYS_sync, SYS_syncfs,
];

/// The most links that are followed at the end of a path, as in the kernel.
const LINKS_MAX: usize = 40;

pub(super) struct Target {
    pub(super) verb: FileVerb,
    /// The absolute paths, without links before their last parts. A rename has two.
    pub(super) paths: Vec<PathBuf>,
    /// A path that leads to the file even if it has been removed.
    pub(super) handle: PathBuf,
    /// The files that have no name besides one of the paths, if the call removes or renames.
    pub(super) endangered: Vec<RealFile>,
}

impl Call {
    /// Returns the target of one of the calls above, unless it will change no file or folder.
    pub(super) fn target(&self, process: &Process) -> Option<Target> {
        use FileVerb::*;
        const HERE: u64 = AT_FDCWD as u64;
        let [first, second, third, fourth, ..] = self.arguments;
        if self
            .open_flags(process)
            .is_some_and(|it| it & CHANGING_FLAGS == 0)
        {
            return None;
        }
        let (verb, names): (_, &[(u64, u64)]) = match self.number {
            SYS_open | SYS_creat => return self.opened(process, self.path(process, HERE, first)?),
            SYS_openat | SYS_openat2 => {
                return self.opened(process, self.path(process, first, second)?);
            }
            SYS_truncate => (Resize, &[(HERE, first)]),
            SYS_rename => (Rename, &[(HERE, first), (HERE, second)]),
            SYS_renameat | SYS_renameat2 => (Rename, &[(first, second), (third, fourth)]),
            SYS_unlink | SYS_rmdir => (Remove, &[(HERE, first)]),
            SYS_unlinkat => (Remove, &[(first, second)]),
            SYS_mkdir => (Create, &[(HERE, first)]),
            SYS_mkdirat => (Create, &[(first, second)]),
            SYS_link | SYS_symlink => (Create, &[(HERE, second)]),
            SYS_linkat => (Create, &[(third, fourth)]),
            SYS_symlinkat => (Create, &[(second, third)]),
            SYS_ftruncate | SYS_fallocate => return self.by_descriptor(Resize),
            SYS_fsync | SYS_fdatasync => {
                return self.usable_file(process).and(self.by_descriptor(Sync));
            }
            SYS_msync => {
                let mut paths = self.synced_mappings().into_iter().map(|part| part.path);
                return paths.find(|path| path.is_file()).map(|handle| Target {
                    verb: Sync,
                    endangered: Vec::new(),
                    paths: vec![handle.clone()],
                    handle,
                });
            }
            _ => return self.by_descriptor(Write),
        };
        let mut paths: Vec<_> = names
            .iter()
            .map(|it| self.path(process, it.0, it.1))
            .collect::<Option<_>>()?;
        if verb == Resize {
            paths[0] = paths[0].canonicalize().ok()?;
        }
        let handle = paths[0].clone();
        let named = paths.iter().filter(|_| matches!(verb, Remove | Rename));
        let endangered = Vec::from_iter(named.filter_map(|path| RealFile::named_only(path)));
        (handle.symlink_metadata().is_ok() != (verb == Create)).then_some(Target {
            verb,
            endangered,
            paths,
            handle,
        })
    }

    /// Returns the regular file that a call opens, as if the call created it.
    pub(super) fn existing_file(&self, process: &Process) -> Option<Target> {
        let [first, second, ..] = self.arguments;
        let handle = match self.number {
            SYS_open => self.path(process, AT_FDCWD as u64, first)?,
            _ => self.path(process, first, second)?,
        };
        handle.symlink_metadata().ok()?.is_file().then(|| Target {
            verb: FileVerb::Create,
            endangered: Vec::new(),
            paths: vec![handle.clone()],
            handle,
        })
    }

    /// Returns a path to the file of `utimensat`.
    pub(super) fn touched(&self, process: &Process) -> Option<PathBuf> {
        match self.arguments {
            [_, 0, ..] => Some(self.by_descriptor(FileVerb::Write)?.handle),
            [folder, path, ..] => self.path(process, folder, path),
        }
    }

    /// Describes the call's file, unless its descriptor only names it, and the call therefore fails.
    pub(super) fn usable_file(&self, process: &Process) -> Option<Stat> {
        let file = process.file(self.descriptor()).ok()?;
        let is_usable = !fcntl_getfl(&file).ok()?.contains(OFlags::PATH);
        fstat(&file).ok().filter(|_| is_usable)
    }

    /// Resolves a path that may be relative to the working folder.
    pub(super) fn absolute(&self, path: &OsStr) -> Option<PathBuf> {
        self.resolve(&Path::new("/proc/self/cwd").join(path))
    }

    /// Returns the flags of a call that opens a file.
    pub(super) fn open_flags(&self, process: &Process) -> Option<i32> {
        Some(match self.number {
            SYS_creat => O_CREAT | O_TRUNC,
            SYS_openat2 => process.read_word(self.arguments[2]).ok()? as i32,
            number => self.arguments[OPENING.iter().find(|it| it.0 == number)?.1 as usize] as i32,
        })
    }

    /// Returns where a finished call has written `count` bytes, and whether it also synced them.
    pub(super) fn written(&self, process: &Process, count: u64) -> Option<(u64, bool)> {
        let [_, _, _, offset, _, options] = self.arguments;
        let options = if self.number == SYS_pwritev2 {
            options as i32
        } else {
            0
        };
        let file = process.file(self.descriptor()).ok()?;
        let flags = fcntl_getfl(&file).ok()?;
        let end = match self.number {
            _ if flags.contains(OFlags::APPEND) || options & RWF_APPEND != 0 => {
                fstat(&file).ok()?.st_size.cast_unsigned()
            }
            SYS_pwrite64 | SYS_pwritev | SYS_pwritev2 if offset != u64::MAX => offset + count,
            SYS_splice | SYS_copy_file_range if offset != 0 => process.read_word(offset).ok()?,
            _ => tell(&file).ok()?,
        };
        let syncs =
            flags.bits().cast_signed() & O_DSYNC != 0 || options & (RWF_DSYNC | RWF_SYNC) != 0;
        Some((end.checked_sub(count)?, syncs))
    }

    fn descriptor(&self) -> i32 {
        match self.number {
            SYS_splice | SYS_copy_file_range => self.arguments[2] as i32,
            _ => self.arguments[0] as i32,
        }
    }

    fn by_descriptor(&self, verb: FileVerb) -> Option<Target> {
        let handle = PathBuf::from(format!("/proc/{}/fd/{}", self.thread, self.descriptor()));
        handle
            .metadata()
            .ok()
            .filter(|it| it.is_file() || it.is_dir())?;
        let paths = vec![handle.read_link().ok()?];
        Some(Target {
            verb,
            endangered: Vec::new(),
            paths,
            handle,
        })
    }

    fn opened(&self, process: &Process, mut path: PathBuf) -> Option<Target> {
        for _ in 0..LINKS_MAX {
            let Ok(link) = path.read_link() else { break };
            path = self.resolve(&path.parent()?.join(link))?;
        }
        let flags = self.open_flags(process)?;
        let verb = match path.symlink_metadata() {
            Ok(it) if it.is_file() && flags & O_TRUNC != 0 => FileVerb::Truncate,
            Err(_) if flags & O_CREAT != 0 => FileVerb::Create,
            _ => return None,
        };
        Some(Target {
            verb,
            endangered: Vec::new(),
            paths: vec![path.clone()],
            handle: path,
        })
    }

    /// Reads the path at `address`, which may be relative to the descriptor `folder`.
    fn path(&self, process: &Process, folder: u64, address: u64) -> Option<PathBuf> {
        let start = match folder as i32 {
            AT_FDCWD => "/proc/self/cwd".to_owned(),
            folder => format!("/proc/self/fd/{folder}"),
        };
        self.resolve(&Path::new(&start).join(process.read_text(address)?))
    }

    /// Resolves all but the last part of a path, as the calling thread would.
    fn resolve(&self, path: &Path) -> Option<PathBuf> {
        let parent = path.parent()?;
        let own = |rest| Path::new(&format!("/proc/{}", self.thread)).join(rest);
        let rest = parent
            .strip_prefix("/proc/self")
            .ok()
            .or(parent.ends_with("/dev/fd").then_some(Path::new("fd")));
        let parent = rest.map_or_else(|| parent.to_owned(), own);
        Some(parent.canonicalize().ok()?.join(path.file_name()?))
    }
}
