//! The in-memory disk that runs in virtual time. This module has the operations that processes use,
//! and `crash` has those that hosts use.

use std::collections::VecDeque;
use std::sync::Arc;

use super::config::{DiskConfig, FILE_BYTES_MAX, cost};
use super::directory::{Directory, Ino};
use super::handles::HandleTable;
use super::images::CrashPolicy;
use super::inode::{Inode, Sequence};
use super::names::check_name;
use super::times::{DiskTimes, Draws, Timed};
use super::trouble::{DiskFaults, slowdown_percent};
use super::{Disk, DiskCounters, DiskError, OpenMode, Spent};
use crate::{DiskFaultKind, FaultId, FileHandle, Instant, Seed, Span, Stream, SyncTicket};

/// An in-memory disk whose operations take virtual time. A crash loses any data that is not
/// durable.
///
/// Cloning forks the disk, and the two copies share any bytes that neither changes. The host calls
/// [`begin_handler`](Self::begin_handler) before lending the disk to a handler,
/// [`take_pending_syncs`] afterwards, and [`crash`](Self::crash) when the node dies. The disk is
/// unaware of time spent with [`Context::spend`](crate::Context::spend). Operation times include
/// only the disk's own time, as if the handler did all its other work after its disk operations.
///
/// [`take_pending_syncs`]: Self::take_pending_syncs
#[derive(Clone, Debug)]
pub struct SimDisk {
    /// The current configuration, including the effects of active faults.
    pub(super) config: DiskConfig,
    /// The configuration without faults.
    pub(super) standard: DiskConfig,
    /// The latency distributions, if latencies vary. They are boxed so that most disks store only a
    /// pointer.
    pub(super) draws: Option<Box<Draws>>,
    /// The seed that, together with `name`, identifies the disk's random streams.
    pub(super) seed: Seed,
    pub(super) name: Arc<str>,
    pub(super) inodes: Vec<Option<Inode>>,
    pub(super) free_inodes: Vec<Ino>,
    pub(super) directory: Directory,
    pub(super) handles: HandleTable<Ino>,
    pub(super) counters: DiskCounters,
    /// The number of changes made so far.
    pub(super) sequence: Sequence,
    /// The syncs that may not have completed, in the order in which the device performs them.
    pub(super) syncs: VecDeque<PendingSync>,
    /// The time at which the device finishes all pending syncs.
    pub(super) busy_until: Instant,
    /// The tickets that the host has not collected yet.
    pub(super) issued: Vec<(SyncTicket, Instant)>,
    pub(super) tickets: u64,
    /// The time at which the running handler's body began.
    pub(super) base: Instant,
    pub(super) spent: Spent,
    /// The instant up to which the outcome of every sync is final. No crash can occur before this
    /// instant.
    pub(super) floor: Instant,
    /// The number of the operation at which to kill the node, or 0 if no crash is scheduled.
    pub(super) armed: u32,
    pub(super) killed: Option<u32>,
    /// The time of the node's crash, if the disk has not been used since.
    pub(super) crashed_at: Option<Instant>,
    /// Whether the last crash ended only the process.
    pub(super) machine_survived: bool,
    /// The policy that determines what survives the crash recorded in `crashed_at`.
    pub(super) crash_policy: CrashPolicy,
    /// The active faults, if any.
    pub(super) troubles: Option<Box<DiskFaults>>,
    /// The faults that have had an effect, except for active ones that count their strikes.
    pub(super) effective_faults: Vec<FaultId>,
}

/// A sync in progress.
#[derive(Clone, Copy, Debug)]
pub(super) struct PendingSync {
    pub(super) completes_at: Instant,
    pub(super) target: SyncTarget,
    /// The last change that the sync makes durable.
    pub(super) covered: Sequence,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum SyncTarget {
    File(Ino),
    Directory,
}

impl SimDisk {
    /// Creates an empty disk that has its own random streams, derived from seed 0.
    pub fn new(config: DiskConfig) -> Self {
        Self::named(config, Seed(0), "")
    }

    /// Creates an empty disk whose random streams are derived from `seed` and named
    /// `disk/NAME/...`.
    pub fn named(config: DiskConfig, seed: Seed, name: &str) -> Self {
        Self {
            config,
            standard: config,
            draws: None,
            seed,
            name: name.into(),
            inodes: Vec::new(),
            free_inodes: Vec::new(),
            directory: Directory::default(),
            handles: HandleTable::default(),
            counters: DiskCounters::default(),
            sequence: Sequence::default(),
            syncs: VecDeque::new(),
            busy_until: Instant::ZERO,
            issued: Vec::new(),
            tickets: 0,
            base: Instant::ZERO,
            spent: Spent::default(),
            floor: Instant::ZERO,
            armed: 0,
            killed: None,
            crashed_at: None,
            machine_survived: false,
            crash_policy: CrashPolicy::Drop,
            troubles: None,
            effective_faults: Vec::new(),
        }
    }

    /// Makes the disk sample the latency of each kind of operation for which `times` has a
    /// distribution.
    pub fn set_times(&mut self, times: DiskTimes) {
        self.draws = times
            .vary()
            .then(|| Box::new(Draws::new(times, |purpose| self.stream(purpose))));
    }

    /// Gives this empty disk the latency distributions of the disk that it replaces. The random
    /// streams continue where they left off.
    pub(crate) fn take_times_of(&mut self, before: &mut Self) {
        self.draws = before.draws.take();
    }

    /// Returns the disk's random stream for the given purpose.
    pub(super) fn stream(&self, purpose: &str) -> Stream {
        Stream::named(self.seed, &format!("disk/{}/{purpose}", self.name))
    }

    /// Returns the disk's configuration, without the effects of faults.
    #[expect(
        clippy::misnamed_getters,
        reason = "what holds now, with faults, is nobody else's business"
    )]
    pub fn config(&self) -> &DiskConfig {
        &self.standard
    }

    /// Returns the instant at which the next operation would begin.
    #[inline]
    pub fn now(&self) -> Instant {
        self.base + self.spent.time
    }

    /// Starts and counts an operation, and kills the node if a crash is scheduled for that
    /// operation. Every operation calls this method first.
    #[inline]
    fn begin(&mut self) -> Result<(), DiskError> {
        if self.killed.is_some() {
            return Err(DiskError::Killed);
        }
        if self.crashed_at.is_some() {
            self.apply_crash();
        }
        if self.troubles.is_some() {
            self.do_damage();
        }
        self.spent.operations += 1;
        if self.spent.operations == self.armed {
            self.killed = Some(self.armed);
            return Err(DiskError::Killed);
        }
        Ok(())
    }

    /// Returns the current latency of an operation, excluding the part that depends on its size.
    #[inline]
    pub(super) fn latency(&mut self, operation: Timed) -> Span {
        if self.troubles.is_some() {
            self.record_effects(|kind| slowdown_percent(kind, operation).is_some());
        }
        if self.draws.is_some()
            && let Some(drawn) = self.drawn_latency(operation)
        {
            return drawn;
        }
        match operation {
            Timed::Read => self.config.read_latency,
            Timed::Write => self.config.write_latency,
            Timed::Sync => self.config.sync_latency,
        }
    }

    fn drawn_latency(&mut self, operation: Timed) -> Option<Span> {
        let drawn = self.draws.as_mut()?.next(operation)?;
        Some(self.slowed(operation, drawn))
    }

    #[inline]
    fn spend(&mut self, latency: Span, per_kib: Span, bytes: usize) {
        self.spent.time += cost(latency, per_kib, bytes as u64);
    }

    fn spend_on_names(&mut self) {
        let takes = self.latency(Timed::Write);
        self.spent.time += takes;
    }

    /// Returns the sequence number and time for a change that takes effect now.
    #[inline]
    pub(super) fn next_change(&mut self) -> (Sequence, Instant) {
        self.sequence.0 += 1;
        (self.sequence, self.now())
    }

    /// Returns the file that a handle refers to.
    #[inline]
    fn opened(&self, file: FileHandle) -> Result<(Ino, &Inode), DiskError> {
        let ino = *self.handles.get(file)?;
        Ok((ino, self.inode(ino)))
    }

    #[inline]
    pub(super) fn inode(&self, ino: Ino) -> &Inode {
        self.inodes[ino.0 as usize]
            .as_ref()
            .expect("a file that is referred to is kept")
    }

    #[inline]
    pub(super) fn inode_mut(&mut self, ino: Ino) -> &mut Inode {
        self.inodes[ino.0 as usize]
            .as_mut()
            .expect("a file that is referred to is kept")
    }

    fn create(&mut self, name: &str) -> Ino {
        let name: Arc<str> = name.into();
        let inode = Some(Inode::new(Arc::clone(&name)));
        let ino = if let Some(ino) = self.free_inodes.pop() {
            self.inodes[ino.0 as usize] = inode;
            ino
        } else {
            self.inodes.push(inode);
            let index = self.inodes.len() - 1;
            Ino(u32::try_from(index).expect("fewer than 2^32 files"))
        };
        let (sequence, at) = self.next_change();
        self.directory.create(name, ino, sequence, at);
        ino
    }

    /// Frees the file's slot if nothing refers to the file.
    pub(super) fn collect(&mut self, ino: Ino) {
        if self.inode(ino).is_garbage() {
            self.inodes[ino.0 as usize] = None;
            self.free_inodes.push(ino);
        }
    }

    /// Records that a file has lost its name. A crash may still restore the name.
    fn unname(&mut self, ino: Ino) {
        let inode = self.inode_mut(ino);
        inode.named = false;
        inode.kept += 1;
        if !inode.takes_space() {
            let freed = inode.content.len();
            self.counters.stored_bytes -= freed;
        }
    }

    /// Rejects a length that exceeds the maximum file size or the disk's capacity.
    #[inline]
    fn check_space(&mut self, ino: Ino, end: Option<u64>) -> Result<u64, DiskError> {
        let inode = self.inode(ino);
        let Some(end) = end.filter(|&end| end <= FILE_BYTES_MAX) else {
            return Err(DiskError::Write {
                file: inode.name.to_string(),
                reason: format!("no file may be longer than {FILE_BYTES_MAX} bytes"),
            });
        };
        let grown = end.saturating_sub(inode.content.len());
        match self.config.capacity_bytes {
            Some(capacity) if grown > 0 && self.counters.stored_bytes + grown > capacity => {
                let error = DiskError::Full(inode.name.to_string());
                self.record_effects(|kind| matches!(kind, DiskFaultKind::Full { .. }));
                Err(error)
            }
            _ => Ok(grown),
        }
    }

    /// Starts a read, which a fault may delay or fail.
    #[inline]
    fn begin_read(&mut self, file: FileHandle) -> Result<Ino, DiskError> {
        self.begin()?;
        let ino = *self.handles.get(file)?;
        if self.troubles.is_some() {
            self.read_with_faults(ino)?;
        }
        Ok(ino)
    }

    /// Charges the time for a read of `bytes`, and updates the counters.
    #[inline]
    fn end_read(&mut self, bytes: usize) {
        let latency = self.latency(Timed::Read);
        self.spend(latency, self.config.read_per_kib, bytes);
        self.counters.reads += 1;
        self.counters.read_bytes += bytes as u64;
    }

    /// Counts a completed write of `bytes`, and starts writeback if the file has too much unsynced
    /// data.
    #[inline]
    pub(super) fn written(&mut self, ino: Ino, bytes: usize) {
        self.counters.writes += 1;
        self.counters.written_bytes += bytes as u64;
        if self.inode(ino).wants_writeback(self.config.writeback_bytes) {
            self.begin_sync(ino, self.honestly_covered());
        }
    }

    /// Returns the last change that would become durable if a sync started now, or an error if the
    /// sync fails.
    #[inline]
    fn covered(&mut self, target: SyncTarget) -> Result<Sequence, DiskError> {
        if self.troubles.is_some() {
            return self.sync_with_faults(target);
        }
        Ok(self.honestly_covered())
    }

    /// Queues a sync of everything written to the file so far, and returns its completion time.
    #[inline]
    fn begin_sync(&mut self, ino: Ino, covered: Sequence) -> Instant {
        let bytes = self.inode_mut(ino).sync_begun();
        self.enqueue_sync(SyncTarget::File(ino), bytes, covered)
    }

    #[inline]
    fn enqueue_sync(&mut self, target: SyncTarget, bytes: u64, covered: Sequence) -> Instant {
        let latency = self.latency(Timed::Sync);
        let takes = cost(latency, self.config.sync_per_kib, bytes);
        let completes_at = self.now().max(self.busy_until) + takes;
        self.busy_until = completes_at;
        self.syncs.push_back(PendingSync {
            completes_at,
            target,
            covered,
        });
        completes_at
    }

    /// Returns the counters, including the effect of a crash that has not been applied yet.
    pub(super) fn counters_now(&self) -> DiskCounters {
        if self.crashed_at.is_some() {
            let mut after = self.clone();
            after.apply_crash();
            return after.counters;
        }
        self.counters
    }

    pub(super) fn wait_until(&mut self, at: Instant) {
        self.spent.time = at.since(self.base);
    }
}

impl Disk for SimDisk {
    fn machine_survived(&self) -> bool {
        self.machine_survived
    }

    fn open(&mut self, name: &str, mode: OpenMode) -> Result<FileHandle, DiskError> {
        self.begin()?;
        check_name(name)?;
        self.spend_on_names();
        let ino = match (self.directory.get(name), mode) {
            (Some(_), OpenMode::CreateNew) => {
                return Err(DiskError::AlreadyExists(name.to_owned()));
            }
            (None, OpenMode::Existing) => return Err(DiskError::NotFound(name.to_owned())),
            (Some(ino), OpenMode::Existing | OpenMode::OpenOrCreate) => ino,
            (None, OpenMode::CreateNew | OpenMode::OpenOrCreate) => self.create(name),
        };
        self.inode_mut(ino).handles += 1;
        Ok(self.handles.insert(ino))
    }

    fn close(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.begin()?;
        let ino = self.handles.remove(file)?;
        self.spend_on_names();
        let inode = self.inode_mut(ino);
        inode.handles -= 1;
        if !inode.takes_space() {
            let freed = inode.content.len();
            self.counters.stored_bytes -= freed;
        }
        self.collect(ino);
        Ok(())
    }

    fn append(&mut self, file: FileHandle, bytes: &[u8]) -> Result<u64, DiskError> {
        self.begin()?;
        let (ino, inode) = self.opened(file)?;
        let offset = inode.content.len();
        let grown = self.check_space(ino, offset.checked_add(bytes.len() as u64))?;
        let latency = self.latency(Timed::Write);
        self.spend(latency, self.config.write_per_kib, bytes.len());
        if self.troubles.is_some()
            && let Some(done) = self.write_with_faults(ino, offset, bytes)
        {
            return done.map(|()| offset);
        }
        if !bytes.is_empty() {
            let (sequence, at) = self.next_change();
            self.inode_mut(ino).append(bytes, sequence, at);
            self.counters.stored_bytes += grown;
        }
        self.written(ino, bytes.len());
        Ok(offset)
    }

    fn write_at(&mut self, file: FileHandle, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        self.begin()?;
        let (ino, _) = self.opened(file)?;
        let grown = if bytes.is_empty() {
            0
        } else {
            self.check_space(ino, offset.checked_add(bytes.len() as u64))?
        };
        let latency = self.latency(Timed::Write);
        self.spend(latency, self.config.write_per_kib, bytes.len());
        if self.troubles.is_some()
            && let Some(done) = self.write_with_faults(ino, offset, bytes)
        {
            return done;
        }
        if !bytes.is_empty() {
            let (sequence, at) = self.next_change();
            self.inode_mut(ino).write_at(offset, bytes, sequence, at);
            self.counters.stored_bytes += grown;
        }
        self.written(ino, bytes.len());
        Ok(())
    }

    fn read_at(
        &mut self,
        file: FileHandle,
        offset: u64,
        buffer: &mut [u8],
    ) -> Result<usize, DiskError> {
        let ino = self.begin_read(file)?;
        let count = self.inode(ino).content.read(offset, buffer);
        if self.troubles.is_some() {
            self.read_stale(ino, offset, &mut buffer[..count]);
        }
        self.end_read(count);
        Ok(count)
    }

    fn len(&mut self, file: FileHandle) -> Result<u64, DiskError> {
        self.begin()?;
        Ok(self.opened(file)?.1.content.len())
    }

    fn truncate(&mut self, file: FileHandle, len: u64) -> Result<(), DiskError> {
        self.begin()?;
        let (ino, inode) = self.opened(file)?;
        let len_before = inode.content.len();
        let grown = self.check_space(ino, Some(len))?;
        self.spend_on_names();
        if len != len_before {
            let (sequence, at) = self.next_change();
            self.inode_mut(ino).set_len(len, sequence, at);
            self.counters.stored_bytes += grown;
            self.counters.stored_bytes -= len_before.saturating_sub(len);
        }
        Ok(())
    }

    fn sync(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.begin()?;
        let ino = *self.handles.get(file)?;
        self.counters.syncs += 1;
        let covered = self.covered(SyncTarget::File(ino))?;
        let done = self.begin_sync(ino, covered);
        self.wait_until(done);
        Ok(())
    }

    fn sync_later(&mut self, file: FileHandle) -> Result<SyncTicket, DiskError> {
        self.begin()?;
        let ino = *self.handles.get(file)?;
        self.counters.syncs += 1;
        let covered = self.covered(SyncTarget::File(ino))?;
        let done = self.begin_sync(ino, covered);
        self.tickets += 1;
        let ticket = SyncTicket(self.tickets);
        self.issued.push((ticket, done));
        Ok(ticket)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.begin()?;
        check_name(from)?;
        check_name(to)?;
        self.spend_on_names();
        if self.directory.get(from).is_none() {
            return Err(DiskError::NotFound(from.to_owned()));
        }
        if from == to {
            return Ok(());
        }
        let (sequence, at) = self.next_change();
        let new_name: Arc<str> = to.into();
        let renamed = self
            .directory
            .rename(from, Arc::clone(&new_name), sequence, at);
        if let Some((ino, replaced)) = renamed {
            self.inode_mut(ino).name = new_name;
            replaced.into_iter().for_each(|ino| self.unname(ino));
        }
        Ok(())
    }

    fn remove(&mut self, name: &str) -> Result<(), DiskError> {
        self.begin()?;
        check_name(name)?;
        self.spend_on_names();
        if self.directory.get(name).is_none() {
            return Err(DiskError::NotFound(name.to_owned()));
        }
        let (sequence, at) = self.next_change();
        if let Some(ino) = self.directory.remove(name, sequence, at) {
            self.unname(ino);
        }
        Ok(())
    }

    fn list(&mut self) -> Result<Vec<String>, DiskError> {
        self.begin()?;
        self.spend_on_names();
        let names = self.directory.iter().map(|(name, _)| name.to_string());
        Ok(names.collect())
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.begin()?;
        self.counters.dir_syncs += 1;
        let covered = self.covered(SyncTarget::Directory)?;
        let done = self.enqueue_sync(SyncTarget::Directory, 0, covered);
        self.wait_until(done);
        Ok(())
    }

    #[inline]
    fn spent(&self) -> Spent {
        self.spent
    }

    fn die(&mut self) {
        self.killed.get_or_insert(self.spent.operations + 1);
    }

    fn counters(&self) -> DiskCounters {
        self.counters_now()
    }

    fn revision(&self, file: FileHandle) -> Option<u64> {
        if self.crashed_at.is_some() || self.may_alter_reads() {
            return None;
        }
        Some(self.opened(file).ok()?.1.content.revision())
    }

    fn peek_at(&self, file: FileHandle, offset: u64, buffer: &mut [u8]) -> usize {
        let opened = self.opened(file);
        opened.map_or(0, |(_, inode)| inode.content.read(offset, buffer))
    }

    fn skip_at(&mut self, file: FileHandle, offset: u64, len: usize) -> Result<usize, DiskError> {
        // Stale reads consume a random number for each block, so the read cannot be skipped.
        if self.may_alter_reads() {
            return self.read_at(file, offset, &mut vec![0; len]);
        }
        let ino = self.begin_read(file)?;
        let left = self.inode(ino).content.len().saturating_sub(offset);
        let count = left.min(len as u64) as usize;
        self.end_read(count);
        Ok(count)
    }
}
