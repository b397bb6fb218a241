//! Builds a file or a folder aside, so that unfinished work never looks finished.
//!
//! ```text
//!   .seedbed-unfinished-x1/draft ──► sync ──► rename to the target ──► sync the folder that names it
//! ```
//!
//! The outer folder is private, and is on the target's file system. A failure or a signal removes
//! it, and nothing else.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::path::{self, Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tempfile::TempPath;

use super::signals;

/// The start of the name of a temporary folder.
pub(super) const PREFIX: &str = ".seedbed-unfinished-";

/// The temporary folders that exist. Publishing holds the lock, so that a signal cannot split it.
static FOLDERS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// A private folder that is removed when it is dropped, or when a signal ends the program.
#[derive(Debug)]
pub(super) struct TemporaryFolder(PathBuf);

/// A file or folder that is being built at [`Draft::path`].
#[derive(Debug)]
pub(super) struct Draft {
    folder: TemporaryFolder,
    target: PathBuf,
}

impl TemporaryFolder {
    pub(super) fn new_in(parent: &Path) -> io::Result<Self> {
        signals::watch();
        let mut builder = tempfile::Builder::new();
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let mut folders = folders();
        let path = builder.prefix(PREFIX).tempdir_in(parent)?.keep();
        folders.push(path.clone());
        Ok(Self(path))
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for TemporaryFolder {
    fn drop(&mut self) {
        let mut folders = folders();
        // A folder that cannot be removed says by its name what it is.
        let _ = fs::remove_dir_all(&self.0);
        folders.retain(|folder| *folder != self.0);
    }
}

/// Removes all temporary folders. No draft can be published while the returned guard exists.
#[cfg(unix)]
pub(super) fn discard_all() -> impl Sized {
    let folders = folders();
    for folder in folders.iter() {
        // Another thread may add a file while the folder is being emptied.
        let _ = (0..10).find(|_| fs::remove_dir_all(folder).is_ok());
    }
    folders
}

fn folders() -> MutexGuard<'static, Vec<PathBuf>> {
    FOLDERS.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Draft {
    /// Starts a draft that becomes `target`, whose parents need not exist yet.
    pub(super) fn of(target: &Path) -> io::Result<Self> {
        let target = path::absolute(target)?;
        let parent = target.ancestors().skip(1).find(|folder| folder.exists());
        let folder = TemporaryFolder::new_in(parent.ok_or(ErrorKind::InvalidInput)?)?;
        Ok(Self { folder, target })
    }

    /// Starts a draft of the files for an existing folder. Such a folder may be a mount point, which
    /// no rename can replace.
    pub(super) fn within(target: &Path) -> io::Result<Self> {
        let target = path::absolute(target)?;
        let folder = TemporaryFolder::new_in(&target)?;
        Ok(Self { folder, target })
    }

    /// Returns the path at which to create the file or folder.
    pub(super) fn path(&self) -> PathBuf {
        self.folder.path().join("draft")
    }

    /// Makes the draft durable under the target's name. A folder replaces at most an empty one.
    pub(super) fn publish(self) -> io::Result<()> {
        self.publish_by(|draft, target| {
            if draft.is_dir() {
                fs::rename(draft, target)
            } else {
                move_file(draft, target)
            }
        })
    }

    /// Does the same for a file that may replace another, whose permissions it then gets.
    pub(super) fn replace(self) -> io::Result<()> {
        self.publish_by(|draft, target| {
            match fs::metadata(target) {
                Ok(original) => set_access(draft, &original, mode_of(&original))?,
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
            fs::rename(draft, target)
        })
    }

    /// Publishes a draft from [`Draft::within`]. The file `marker`, without which the others are
    /// refused, comes last.
    pub(super) fn publish_files(self, marker: &str) -> io::Result<()> {
        self.publish_by(|draft, target| {
            let mut moved = Vec::new();
            let mut move_all = || {
                for entry in fs::read_dir(draft)?.collect::<io::Result<Vec<_>>>()? {
                    if entry.file_name() != marker {
                        move_file(&entry.path(), &target.join(entry.file_name()))?;
                        moved.push(target.join(entry.file_name()));
                    }
                }
                sync_folder(target)?;
                move_file(&draft.join(marker), &target.join(marker))
            };
            let result = move_all();
            if result.is_err() {
                moved.iter().for_each(|file| drop(fs::remove_file(file)));
            }
            result
        })
    }

    fn publish_by(self, rename: impl FnOnce(&Path, &Path) -> io::Result<()>) -> io::Result<()> {
        sync_tree(&self.path())?;
        let _exclusive = folders();
        let parents = Vec::from_iter(self.target.ancestors().skip(1));
        let missing_count = parents.iter().take_while(|path| !path.exists()).count();
        if missing_count > 0 {
            fs::create_dir_all(parents[0])?;
        }
        rename(&self.path(), &self.target)?;
        if self.target.is_dir() {
            sync_folder(&self.target)?;
        }
        (parents.into_iter().take(missing_count + 1)).try_for_each(sync_folder)
    }
}

/// Renames a file, unless the new name is taken.
fn move_file(from: &Path, to: &Path) -> io::Result<()> {
    Ok(TempPath::try_from_path(from)?.persist_noclobber(to)?)
}

fn sync_tree(path: &Path) -> io::Result<()> {
    if !path.is_dir() {
        return File::options().write(true).open(path)?.sync_all();
    }
    fs::read_dir(path)?.try_for_each(|entry| sync_tree(&entry?.path()))?;
    sync_folder(path)
}

/// Makes the names in a folder durable. Windows and some file systems have no way to ask for that.
fn sync_folder(path: &Path) -> io::Result<()> {
    use ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
    match File::open(path).and_then(|folder| folder.sync_all()) {
        Err(error) if matches!(error.kind(), InvalidInput | PermissionDenied | Unsupported) => {
            Ok(())
        }
        result => result,
    }
}

/// Returns the permission bits of a file.
pub(super) fn mode_of(file: &Metadata) -> u32 {
    #[cfg(unix)]
    return std::os::unix::fs::MetadataExt::mode(file) & 0o777;
    #[cfg(not(unix))]
    return if file.is_dir() { 0o777 } else { 0o666 };
}

/// Gives a copy a mode, and its original's owner and group. Another group gets no access.
#[cfg_attr(not(unix), expect(unused_variables, clippy::unnecessary_wraps))]
pub(super) fn set_access(copy: &Path, original: &Metadata, mode: u32) -> io::Result<()> {
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
        // Only the superuser can give a file away.
        let _ = chown(copy, Some(original.uid()), None);
        let has_group = chown(copy, None, Some(original.gid())).is_ok();
        let mode = if has_group { mode } else { mode & !0o070 };
        // A file system without modes, such as FAT, may refuse to change them.
        if let Err(error) = fs::set_permissions(copy, PermissionsExt::from_mode(mode))
            && !matches!(
                error.kind(),
                ErrorKind::PermissionDenied | ErrorKind::Unsupported
            )
        {
            return Err(error);
        }
    }
    Ok(())
}
