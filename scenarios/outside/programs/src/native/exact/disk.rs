//! The operations on a node's own files.
//!
//! In a crash test, each one waits for the next step. A crash can therefore come between any two of
//! them, and between any of them and a message. Other system calls leave nothing behind.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::libc::{O_ACCMODE, O_RDONLY, O_TMPFILE, SYS_msync, SYS_sync, SYS_syncfs};
use seedbed_ordered::SortedMap;
use seedbed_sim::{Seed, Stream};

use super::calls::{Call, Reply};
use super::file_calls::Target;
use super::file_status::{FileTime, first_change};
use super::folder::Folder;
use super::inodes::Inodes;
use super::tracer::{Tracer, UPTIME};
use super::waits::{Condition, park};
use crate::{DiskRules, Event, FileOperation, FileVerb, Input, Remark};

/// The starts of the paths that no power cut preserves, and that no later run relies on.
const VOLATILE: [&str; 3] = ["/dev/", "/proc/", "/memfd:"];

/// A node's folder, across its restarts.
#[derive(Default)]
pub(super) struct Disk {
    root: PathBuf,
    /// The real time at which the folder and its first files were made.
    pub(super) created_at: FileTime,
    pub(super) inodes: Inodes,
    pub(super) rules: Option<DiskRules>,
    /// The model, if the power can fail.
    pub(super) folder: Option<Folder>,
    /// The operations that wait for the next step, by the aliases of their threads.
    waiting: SortedMap<i64, FileOperation>,
    has_left_folder: bool,
}

impl Disk {
    /// Prepares the folder for a start, and reports the effects of the crash before it.
    pub(super) fn boot(&mut self, root: &Path, input: &Input) -> Vec<Remark> {
        let waiting = std::mem::take(&mut self.waiting).into_values();
        // A missing sync does no harm by itself, and a power cut reports what it loses.
        let changes = waiting.filter(|it| it.verb != FileVerb::Sync);
        let mut remarks = Vec::from_iter(changes.map(Remark::Interrupted));
        let before = self.inodes.by_path(root);
        remarks.extend(
            self.restore(root, input)
                .unwrap_or_else(|it| vec![failure(&it)]),
        );
        self.inodes.adopt(root, &before);
        remarks
    }

    fn restore(&mut self, root: &Path, input: &Input) -> io::Result<Vec<Remark>> {
        // Later, the path could be a link that the node has made.
        if self.root.as_os_str().is_empty() {
            self.root = root.canonicalize()?;
            self.created_at = first_change(root);
        }
        let Event::Boot(boot) = &input.event else {
            return Ok(Vec::new());
        };
        self.rules = boot.disk;
        match (&mut self.folder, boot.disk) {
            (None, Some(rules)) if rules.can_lose_power => {
                self.folder = Some(Folder::scan(&self.root)?);
            }
            (Some(folder), Some(rules)) if rules.has_lost_power => {
                let mut random = Stream::named(Seed(boot.seed), "power");
                return folder.cut_power(
                    &self.root,
                    rules.policy,
                    &mut random,
                    input.at.as_nanos(),
                );
            }
            _ => {}
        }
        Ok(Vec::new())
    }

    /// Returns the folder that holds those of all nodes.
    pub(super) fn parent(&self) -> PathBuf {
        self.root.parent().unwrap_or(&self.root).to_owned()
    }

    pub(super) fn contains(&self, path: &Path) -> bool {
        path.starts_with(&self.root)
    }

    /// Describes an operation, if it is inside the folder.
    fn operation(&self, target: &Target) -> Option<FileOperation> {
        let path = target
            .paths
            .iter()
            .rev()
            .find_map(|it| it.strip_prefix(&self.root).ok())?;
        let path = if path.as_os_str().is_empty() {
            Path::new(".")
        } else {
            path
        };
        Some(FileOperation {
            verb: target.verb,
            path: path.display().to_string(),
        })
    }

    fn outside_remark(&mut self, target: &Target) -> Option<Remark> {
        let path = target.paths.last()?.display().to_string();
        match target.verb {
            _ if VOLATILE.iter().any(|it| path.starts_with(it)) => None,
            FileVerb::Write if self.folder.is_some() => Some(Remark::Unsimulated(format!(
                "wrote to `{path}`, where power cuts are not simulated. Keep all files in the \
                 folder in which the node starts, and log to standard error."
            ))),
            FileVerb::Create if !std::mem::replace(&mut self.has_left_folder, true) => {
                Some(Remark::OutsideFile(path))
            }
            _ => None,
        }
    }
}

impl Tracer {
    pub(super) fn begin_file_call(&mut self, call: &Call) -> Result<Reply, Errno> {
        // Programs fall back to a named file, because many file systems refuse this flag.
        let flags = call.open_flags(self.process(call)?).unwrap_or(0);
        if flags & O_TMPFILE == O_TMPFILE {
            return Err(Errno::EOPNOTSUPP);
        }
        // A later run would find what this one writes to an existing file.
        if flags & O_ACCMODE != O_RDONLY
            && let Some(file) = call.existing_file(self.process(call)?)
            && !self.disk.contains(&file.handle)
            && !self.shared_memory.contains(&file.handle)
        {
            self.remarks.extend(self.disk.outside_remark(&file));
        }
        let target = self.target(call);
        let Some(target) = target.filter(|it| !self.shared_memory.contains(&it.paths[0])) else {
            return Ok(Reply::Allow);
        };
        let Some(operation) = self.disk.operation(&target) else {
            self.remarks.extend(self.disk.outside_remark(&target));
            return Ok(Reply::Allow);
        };
        let nanos = match self.disk.rules {
            Some(rules) if target.verb == FileVerb::Sync => rules.sync_nanos,
            Some(rules) => rules.change_nanos,
            None => return self.change_at_once(call, &target),
        };
        let alias = self.alias(call.thread);
        self.disk.waiting.insert(alias, operation);
        if target.verb == FileVerb::Sync {
            self.compare_mapped((!syncs_everything(call)).then_some(&target.handle));
        }
        let sequence = self.disk.folder.as_ref().map_or(0, |it| it.sequence);
        let condition = Condition::Disk {
            round: self.round,
            sequence,
        };
        let end = self.clock.now.saturating_add(nanos);
        Ok(park(condition, Some(end.into())))
    }

    fn compare_mapped(&mut self, only: Option<&Path>) {
        if let Some(folder) = &mut self.disk.folder
            && let Err(error) =
                folder.compare_mapped(&self.disk.root, only, self.clock.now - UPTIME)
        {
            self.remarks.push(failure(&error));
        }
    }

    /// Performs an operation outside a crash test.
    fn change_at_once(&mut self, call: &Call, target: &Target) -> Result<Reply, Errno> {
        // Nothing is lost outside a crash test, so no server needs to wait for the real disk.
        if target.verb == FileVerb::Sync && self.has_servers {
            return Ok(Reply::Return(0));
        } else if !target.verb.changes_names() {
            self.note_change(target);
            return Ok(Reply::Allow);
        }
        let result = self.run_with(call, &[])?;
        if result >= 0 {
            self.note_change(target);
        }
        Ok(Reply::Return(result))
    }

    fn note_change(&mut self, target: &Target) {
        if target.verb != FileVerb::Sync {
            let now = self.wall_time();
            self.disk.inodes.note(target, now);
        }
    }

    /// Performs a parked call. A sync covers the `sequence` changes that preceded its start. Returns
    /// the result, if the call is to be skipped.
    pub(super) fn end_file_call(&mut self, call: &Call, sequence: u64) -> Option<i64> {
        let alias = self.alias(call.thread);
        self.disk.waiting.remove(&alias);
        // Another thread may have changed the files or descriptors in the meantime.
        let mut target = self.target(call)?;
        let operation = self.disk.operation(&target)?;
        target.paths.retain(|it| it.starts_with(&self.disk.root));
        let is_sync = target.verb == FileVerb::Sync;
        let count = if is_sync {
            0
        } else {
            u64::try_from(self.run_to_exit(call.thread)?).ok()?
        };
        self.remarks.push(Remark::Done(operation.clone()));
        self.note_change(&target);
        if call.number == SYS_msync {
            for mapping in call.synced_mappings() {
                self.compare_mapped(Some(&mapping.path));
                if let Some(folder) = &mut self.disk.folder {
                    folder.sync_part(&mapping.path, &mapping.offsets);
                }
            }
        } else if let Some(folder) = &mut self.disk.folder {
            let (stamp, file) = (
                folder.stamp(operation, self.clock.now - UPTIME),
                &target.handle,
            );
            let result = match target.verb {
                _ if syncs_everything(call) => {
                    folder.sync_all(sequence);
                    Ok(())
                }
                FileVerb::Sync => folder.sync(file, sequence),
                FileVerb::Write => {
                    let (offset, syncs) =
                        call.written(self.processes.get(&call.process)?, count)?;
                    folder.note_write(file, offset, count, (!syncs).then_some(stamp))
                }
                FileVerb::Resize | FileVerb::Truncate => folder.note_length(file, stamp),
                _ => folder.note_names(&target.paths, stamp),
            };
            self.remarks.extend(result.err().map(|it| failure(&it)));
        }
        is_sync.then_some(0)
    }

    fn target(&self, call: &Call) -> Option<Target> {
        if syncs_everything(call) {
            // `syncfs` covers only the file system of its descriptor.
            let device = self.disk.root.metadata().ok()?.dev();
            if call.number == SYS_syncfs
                && call.usable_file(self.process(call).ok()?)?.st_dev != device
            {
                return None;
            }
            let handle = self.disk.root.clone();
            return Some(Target {
                verb: FileVerb::Sync,
                endangered: Vec::new(),
                paths: vec![handle.clone()],
                handle,
            });
        }
        call.target(self.process(call).ok()?)
    }
}

fn syncs_everything(call: &Call) -> bool {
    [SYS_sync, SYS_syncfs].contains(&call.number)
}

fn failure(error: &io::Error) -> Remark {
    Remark::Unsimulated(format!(
        "has files for which a power cut is not simulated: {error}. Test with kills only."
    ))
}
