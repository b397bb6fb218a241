//! The host's interface to a [`SimDisk`], for starting handlers, completing syncs and crashing.

use std::sync::Arc;

use super::Spent;
use super::directory::Ino;
use super::images::{CrashImages, CrashPolicy, CrashState};
use super::inode::Inode;
use super::sim_disk::{SimDisk, SyncTarget};
use crate::{DiskFaultKind, Instant, SyncTicket};

impl SimDisk {
    /// Starts a handler whose body begins at the instant `at`, after its service time. The
    /// handler's operation count and disk time are measured from this point. Panics if `at` is
    /// before the end of the previous handler's disk activity, because a node does one thing at a
    /// time.
    ///
    /// This finalises the syncs that had completed by the end of the previous handler. Later syncs
    /// are not finalised even if they complete by `at`, because the node can still crash during the
    /// service time, before they complete.
    #[inline]
    pub fn begin_handler(&mut self, at: Instant) {
        if self.crashed_at.is_some() {
            self.apply_crash();
        }
        let last_ended = self.now();
        assert!(
            at >= last_ended,
            "a handler begins at {at}, before the last one is done with the disk at {last_ended}"
        );
        self.settle(last_ended);
        self.base = at;
        self.spent = Spent::default();
    }

    /// Appends to `out` the syncs that `sync_later` has started since the last call. Each is paired
    /// with its completion time, and they are listed in order of completion. The host must deliver
    /// a callback for each unless the node crashes first.
    #[inline]
    pub fn take_pending_syncs(&mut self, out: &mut Vec<(SyncTicket, Instant)>) {
        out.append(&mut self.issued);
    }

    /// Returns whether [`take_pending_syncs`](Self::take_pending_syncs) would find any syncs.
    #[inline]
    pub(crate) fn has_pending_syncs(&self) -> bool {
        !self.issued.is_empty()
    }

    /// Declares that no crash will occur before `at`, so that undo information for earlier crashes
    /// can be discarded. [`begin_handler`](Self::begin_handler) does this automatically for the end
    /// of the previous handler.
    #[inline]
    pub fn settle(&mut self, at: Instant) {
        let at = self.crashed_at.map_or(at, |crashed_at| crashed_at.min(at));
        self.floor = self.floor.max(at);
        if !self.syncs.is_empty() {
            self.settle_syncs(at);
        }
    }

    /// Makes durable the changes of the syncs that have completed by `at`.
    fn settle_syncs(&mut self, at: Instant) {
        while let Some(sync) = self.syncs.front() {
            if sync.completes_at > at {
                break;
            }
            let (target, covered) = (sync.target, sync.covered);
            self.syncs.pop_front();
            match target {
                // If the file is missing, its removal is already durable. If another file has since
                // reused the slot, all of that file's changes are newer than this sync.
                SyncTarget::File(ino) => {
                    if let Some(inode) = &mut self.inodes[ino.0 as usize] {
                        inode.settle(covered);
                    }
                }
                SyncTarget::Directory => {
                    let mut let_go = Vec::new();
                    self.directory.settle(covered, |ino| let_go.push(ino));
                    for ino in let_go {
                        self.inode_mut(ino).kept -= 1;
                        self.collect(ino);
                    }
                }
            }
        }
    }

    /// Arms the disk to kill the node in the first handler that reaches disk operation number
    /// `operation`, counting from 1. That operation has no effect, and fails with
    /// [`DiskError::Killed`](super::DiskError), as do all later operations.
    pub fn arm_crash(&mut self, operation: u32) {
        assert!(operation > 0, "disk operations are counted from 1");
        self.armed = operation;
    }

    /// Cancels [`arm_crash`](Self::arm_crash), unless it has already killed the node.
    pub fn disarm_crash(&mut self) {
        self.armed = 0;
    }

    /// Returns the number of the operation at which the running handler was killed, if any. The
    /// host must then call [`crash`](Self::crash) at [`now`](Self::now), and discard the handler's
    /// orders that are stamped with this operation or a later one.
    #[inline]
    pub fn killed_at(&self) -> Option<u32> {
        self.killed
    }

    /// Crashes the node at the instant `at`, which may fall within the last handler. A change is
    /// not durable if it was never synced or if its sync completes after `at`. Such changes are
    /// lost or partly preserved, according to the [policy](super::CrashPolicy). Anything that the
    /// handler would have done after `at` never happens. All handles become stale, all pending
    /// syncs are forgotten, and the disk is disarmed.
    ///
    /// If there are two crashes with no handler between them, the earlier one takes effect. This is
    /// needed because a host may learn that a handler will kill its node, and only then encounter
    /// an earlier crash. Panics if `at` is before the instant up to which syncs have been
    /// [settled](Self::settle).
    pub fn crash(&mut self, at: Instant) {
        assert!(
            at >= self.floor,
            "a crash at {at} comes after syncs up to {} were settled",
            self.floor
        );
        if self.crashed_at.is_none_or(|before| at < before) {
            self.crashed_at = Some(at);
            self.crash_policy = self.config.crash;
            self.record_effects(|kind| matches!(kind, DiskFaultKind::Crashes(_)));
        }
        let at = self.crashed_at.unwrap_or(at);
        self.machine_survived = false;
        self.handles.clear();
        self.issued.clear();
        self.armed = 0;
        self.killed = None;
        self.base = at;
        self.spent = Spent::default();
    }

    /// Turns the last [`crash`](Self::crash) into a process crash rather than a machine crash, so
    /// that everything written survives.
    pub(crate) fn keep_unsynced_writes(&mut self) {
        self.crash_policy = CrashPolicy::Keep;
    }

    /// Records that the last [`crash`](Self::crash) left the machine running. See
    /// [`Disk::machine_survived`](crate::Disk::machine_survived).
    #[doc(hidden)]
    pub fn mark_machine_survived(&mut self) {
        self.machine_survived = true;
    }

    /// Replaces this disk with an empty one. Ticket numbering continues, and active faults remain
    /// active.
    pub fn wipe(&mut self) {
        let tickets = self.tickets;
        let (seed, name) = (self.seed, Arc::clone(&self.name));
        let (config, troubles) = (self.config, self.troubles.take());
        *self = Self::named(self.standard, seed, &name);
        self.config = config;
        self.troubles = troubles;
        self.tickets = tickets;
    }

    /// Discards the data lost in a crash. This is deferred until the disk is next used, because by
    /// then an earlier crash is no longer possible.
    #[cold]
    pub(super) fn apply_crash(&mut self) {
        let Some(at) = self.crashed_at else {
            return;
        };
        let is_plain = !self.inodes.iter().flatten().any(|inode| inode.is_eventful);
        if self.crash_policy == CrashPolicy::Drop && is_plain {
            self.settle_crash();
            self.directory.crash();
            self.inodes.iter_mut().flatten().for_each(Inode::crash);
            self.keep_named_files();
            return;
        }
        let (images, state) = self.draw_crash(at);
        *self = images.image(&state);
    }

    /// Describes what the last crash loses, with a phrase for each file and each change of a name.
    /// Returns `None` if there was no crash since the disk was last used.
    pub fn crash_losses(&self) -> Option<Vec<String>> {
        let (images, state) = self.draw_crash(self.crashed_at?);
        Some(images.losses(&state))
    }

    /// Returns the states that the crash at `at` may leave, and the one that it does leave.
    fn draw_crash(&self, at: Instant) -> (CrashImages, CrashState) {
        let images = CrashImages::of_crashed(self.clone());
        let stream = |file: &str| self.stream(&format!("crash/{}/{file}", at.as_nanos()));
        let state = images.draw_apart(self.crash_policy, stream);
        (images, state)
    }

    /// Finalises the changes that were durable at the time of the crash, and then clears the
    /// recorded crash and the syncs that it interrupted.
    pub(super) fn settle_crash(&mut self) -> Instant {
        let at = self.crashed_at.expect("the node has crashed");
        self.settle(at);
        self.crashed_at = None;
        self.syncs.clear();
        self.busy_until = at;
        at
    }

    /// Closes all files and deletes those that have no name.
    pub(super) fn keep_named_files(&mut self) {
        for inode in self.inodes.iter_mut().flatten() {
            (inode.named, inode.handles, inode.kept) = (false, 0, 0);
        }
        self.counters.stored_bytes = 0;
        for (name, ino) in self.directory.iter() {
            let inode = self.inodes[ino.0 as usize]
                .as_mut()
                .expect("a durable name's file is kept");
            inode.named = true;
            inode.name = Arc::clone(name);
            self.counters.stored_bytes += inode.content.len();
        }
        for (index, place) in (0..).zip(&mut self.inodes) {
            if place.as_ref().is_some_and(Inode::is_garbage) {
                *place = None;
                self.free_inodes.push(Ino(index));
            }
        }
    }
}
