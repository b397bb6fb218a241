//! The rules for file names. They are the same for every disk, so that a process cannot detect
//! which kind of disk it is using.

use super::DiskError;

/// The name of the lock file that keeps other processes out of a real directory. No process may use
/// this name on any disk.
pub(crate) const LOCK_NAME: &str = ".seedbed-lock";

const NAME_BYTES_MAX: usize = 255;

/// Rejects invalid and reserved file names.
pub(crate) fn check_name(name: &str) -> Result<(), DiskError> {
    let reserved = name == "." || name == ".." || name == LOCK_NAME;
    let fits = !name.is_empty() && name.len() <= NAME_BYTES_MAX;
    if fits && !reserved && !name.contains(['/', '\\', '\0']) {
        return Ok(());
    }
    Err(DiskError::BadName(name.to_owned()))
}
