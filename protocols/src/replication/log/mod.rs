//! The replicated log: one order of all changes, kept on the disk of every replica.
//!
//! An entry is a change, the client call it came from, and its place. The log is the truth: an engine is only what the
//! log's changes add up to, and can be made again from it. A replica stands at three positions, each at most the one
//! before it:
//!
//! ```text
//!      1   2   3   4   5   6   7   8   9
//!    ┌───┬───┬───┬───┬───┬───┬───┬───┬───┐
//!    │   │   │   │   │   │   │   │   │   │
//!    └───┴───┴───┴───┴───┴───┴───┴───┴───┘
//!              ▲           ▲           ▲
//!           applied     durable     written        applied is kept by the engine: see `state`
//! ```
//!
//! # The bytes
//!
//! A file, [`FILE_NAME`], framed as [`frame`](crate::storage::frame) says, with the magic `seedrepl` and version 1. The
//! payload of a frame is one or more entries: what a leader takes in singly, its followers write in batches as they come,
//! so the files of two replicas differ where their logs do not. Numbers are little-endian:
//!
//! ```text
//!   0..8    u64   index                      32..33   u8    1: put, 0: delete
//!   8..16   u64   epoch                      33..37   u32   length of the key
//!   16..20  u32   the client's node          37..41   u32   length of the value (put only)
//!   20..24  u32   its session                then     key · value
//!   24..32  u64   its call in the session
//! ```
//!
//! # Several files
//!
//! A log that is to be cut at its front ([`drop_to`](ReplicatedLog::drop_to)) is written in files of a
//! [bounded length](ReplicatedLog::open_in_files), since a file can only be dropped whole:
//!
//! ```text
//!   replicated.log          replicated-00000002.log    replicated-00000003.log
//!   1 … 1024 │ goes on      1025 … 2048 │ goes on      2049 …                       ◄── only the last is written
//!
//!   replicated.log          replicated-00000002.log    replicated-00000003.log
//!   begins after 1024       1025 … 2048 │ goes on      2049 …                       after drop_to(1024)
//! ```
//!
//! The others have the magic `seedrseg` and version 1. A file is synced with its last frame, which says that the log *goes on*,
//! before the next one is made: so where a file has a next one, a bad end of it is damage and no torn write. When the first
//! entries go, [`FILE_NAME`] is replaced in one rename by a file of version 2, which has the number of the file that is now the
//! first (u32) and the index and epoch of the entry before it (u64 each); the dropped files are removed after that, and what a
//! crash leaves of them at the next start. The entry before the first is remembered, since followers that have
//! it can go on from there.
//!
//! # Memory
//!
//! The latest entries stay in memory, in batches that messages share; how many is bounded ([`RECENT`]). Older ones are
//! read back from the file, by a sparse index of one mark for every [`MARK_EVERY_BYTES`]. So a follower that is far behind
//! costs the leader reads, and no memory.
//!
//! # Invariants
//!
//! - Places are consecutive from 1, or from where the log was cut, in the files too; opening refuses files in which they are not.
//! - One sync is under way at most. What is appended meanwhile goes with the next one (*group commit*).
//! - An entry is durable here only once a sync that began after it was written is done.
//! - Epochs never fall along the log. All entries of one epoch come from one leader, in its order: so two logs that have an
//!   entry of the same place and epoch agree up to there, and where two logs part, one of them has to be
//!   [cut](ReplicatedLog::truncate) at the end of an epoch of the other (Kafka finds the place in the same way: KIP-101).
//!   A log that may have to be cut is written a frame an entry ([`Framing::Single`]), so that cutting it never takes away,
//!   not even for the moment of a crash, what stands before the cut.
//!
//! What real systems do and this does not: compress entries, use the files of dropped entries again (PostgreSQL renames
//! them), write the log of the engine and that of replication as one (PostgreSQL's WAL).

mod begins;
mod codec;
mod entry;
mod files;
mod open;
mod recent;
mod segment;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;

use seedbed_sim::{Disk, SyncTicket};

use begins::Begins;
pub use begins::is_file_of_log;
pub use entry::{
    Call, Entries, Entry, EntryId, Epoch, Limit, LogIndex, NUMBER_BYTES_MAX, Origin, Proposal,
};
use recent::Recent;
use segment::{FIRST, Segment};

use crate::inspect::Stretch;
use crate::storage::frame::{FileKind, RecoveredLog};
use crate::storage::{EngineError, Lsn};

/// The log's file on a replica's disk, or the first of several.
pub const FILE_NAME: &str = "replicated.log";

/// What the header of the log's file says.
pub const FILE_KIND: FileKind = FileKind {
    magic: *b"seedrepl",
    version: 1,
    name: "a replicated log",
};

/// What the header of each further file says.
pub const SEGMENT_KIND: FileKind = FileKind {
    magic: *b"seedrseg",
    version: 1,
    name: "a segment of a replicated log",
};

/// How much is kept in memory at the most, besides what is not applied yet. It is little, since entries are shipped as
/// they become durable: only a follower that comes back is sent older ones. (In a simulation with many replicas it is
/// also what keeps their logs in the processor's cache.)
pub const RECENT: Limit = Limit {
    entries: 256,
    bytes: 1 << 20,
};

/// How many bytes of the file lie between two marks of the sparse index, at least.
pub const MARK_EVERY_BYTES: u64 = 16 * 1024;

/// The replicated log of one replica. See the [module](self).
///
/// The disk is an argument of every call that needs it, and must be the same each time.
#[derive(Clone, Debug)]
pub struct ReplicatedLog {
    /// Files that are not written any more, oldest first.
    older: VecDeque<Segment>,
    /// The one that is.
    active: Segment,
    /// After how many bytes the next file is begun; `None`: never.
    segment_bytes: Option<u64>,
    /// The entry before the first that is here.
    before: EntryId,
    written: LogIndex,
    durable: LogIndex,
    /// The epochs that have entries, in order, each with its first. Of the epoch of the entry before the first that is here,
    /// it is that one.
    epochs: Vec<(Epoch, LogIndex)>,
    framing: Framing,
    recent: Recent,
    syncing: Option<Syncing>,
    /// Of all entries that were appended since it was opened.
    appended_bytes: u64,
    /// What was last cut off its end since then.
    cut_off: Vec<Stretch>,
}

/// How entries that are shipped together are written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Framing {
    /// In one frame.
    #[default]
    Together,
    /// In a frame each: the log can be cut between them.
    Single,
}

/// A sync that is under way.
#[derive(Clone, Copy, Debug)]
struct Syncing {
    ticket: SyncTicket,
    covers: LogIndex,
}

impl ReplicatedLog {
    /// Opens the log's file, or makes it, and checks every entry in it. A torn tail is cut off and reported; damage
    /// before it is refused. All that was found is durable when this returns.
    pub fn open(disk: &mut dyn Disk) -> Result<(Self, RecoveredLog), EngineError> {
        Self::open_in_files(disk, None)
    }

    /// The same of a log that is written in several files: the next one is begun once one has so many bytes.
    pub fn open_in_files(
        disk: &mut dyn Disk,
        segment_bytes: Option<u64>,
    ) -> Result<(Self, RecoveredLog), EngineError> {
        let mut found = open::read(disk, segment_bytes.is_some())?;
        let active = found.segments.pop_back().expect("a log has a file");
        let log = Self {
            older: found.segments,
            active,
            segment_bytes,
            before: found.begins.before,
            written: found.written,
            durable: found.written,
            epochs: found.epochs,
            framing: Framing::default(),
            recent: Recent::after(found.written),
            syncing: None,
            appended_bytes: 0,
            cut_off: Vec::new(),
        };
        Ok((log, found.report))
    }

    /// Makes a log that begins after an entry, on a disk that has none: what the entries before it add up to has come in
    /// another way. Durable when this returns.
    pub fn begin_after(
        disk: &mut dyn Disk,
        before: EntryId,
        segment_bytes: Option<u64>,
    ) -> Result<Self, EngineError> {
        if before.index > LogIndex::ZERO {
            let number = FIRST + 1;
            Begins { number, before }.write(disk)?;
        }
        Ok(Self::open_in_files(disk, segment_bytes)?.0)
    }

    /// The entry before the first that is here: what it adds up to, others have to know. Before the first of all there is none.
    #[inline]
    pub fn before(&self) -> EntryId {
        self.before
    }

    /// The name of an entry that is here, or of that before the first.
    ///
    /// # Panics
    /// When it is neither.
    pub fn id_of(&self, index: LogIndex) -> EntryId {
        assert!(
            (self.before.index..=self.written).contains(&index),
            "entry {index} of a log from {} to {}",
            self.before.index,
            self.written
        );
        let known = self.epochs.partition_point(|(_, first)| *first <= index);
        let epoch = last_epoch(&self.epochs[..known]);
        EntryId { index, epoch }
    }

    /// Whether a log that ends with this entry can be brought up to this one by what is here: if it parts from this one, it
    /// does so after the entries that are gone.
    pub fn reaches_back_to(&self, end: EntryId) -> bool {
        end.index >= self.before.index && end.epoch >= self.before.epoch
    }

    /// The last entry in the file, or the one before the first.
    #[inline]
    pub fn written(&self) -> LogIndex {
        self.written
    }

    /// The last entry that is known to be durable.
    #[inline]
    pub fn durable(&self) -> LogIndex {
        self.durable
    }

    /// The epoch of the last entry.
    pub fn last_epoch(&self) -> Epoch {
        last_epoch(&self.epochs)
    }

    /// Bytes of all entries that were appended since the log was opened.
    #[inline]
    pub fn appended_bytes(&self) -> u64 {
        self.appended_bytes
    }

    /// The entries after `after` by their epochs.
    pub fn stretches(&self, after: LogIndex) -> Vec<Stretch> {
        let nexts = self.epochs.iter().skip(1).map(|(_, first)| first.before());
        let ends = nexts.chain([self.written]);
        let all = self.epochs.iter().zip(ends);
        let later = all.filter(|(_, last)| *last > after);
        let stretch = |((epoch, first), last): (&(Epoch, LogIndex), LogIndex)| Stretch {
            epoch: epoch.0,
            first: (*first).max(after.next()).0,
            last: last.0,
        };
        later.map(stretch).collect()
    }

    /// What was last cut off its end since it was opened, by epochs. It is kept for people.
    pub fn cut_off(&self) -> &[Stretch] {
        &self.cut_off
    }

    /// Remembers what goes with the next cut. A cut behind which nothing has been appended since the last one goes on with it:
    /// a follower may have to rewind more than once.
    fn remember_cut(&mut self, to: LogIndex) {
        let mut cut = self.stretches(to);
        let goes_on = self
            .cut_off
            .first()
            .is_some_and(|it| it.first == self.written.next().0);
        if goes_on {
            cut.append(&mut self.cut_off);
        }
        cut.dedup_by(|later, earlier| {
            let is_one = earlier.epoch == later.epoch;
            if is_one {
                earlier.last = later.last;
            }
            is_one
        });
        self.cut_off = cut;
    }

    /// The last epoch up to `epoch` that has entries here, and the last of these; zero and zero where there is none.
    pub fn end_of(&self, epoch: Epoch) -> (Epoch, LogIndex) {
        let after = self.epochs.partition_point(|(known, _)| *known <= epoch);
        let end = match self.epochs.get(after) {
            _ if after == 0 => LogIndex::ZERO,
            Some((_, first)) => first.before(),
            None => self.written,
        };
        (last_epoch(&self.epochs[..after]), end)
    }

    /// How entries are written that are shipped together.
    pub fn framing(&self) -> Framing {
        self.framing
    }

    /// How entries are written from here on that are shipped together.
    pub fn set_framing(&mut self, framing: Framing) {
        self.framing = framing;
    }

    /// Appends one entry at the end, and returns its place.
    pub fn append(
        &mut self,
        disk: &mut dyn Disk,
        epoch: Epoch,
        proposal: Arc<Proposal>,
    ) -> Result<LogIndex, EngineError> {
        let entry = Entry {
            index: self.written.next(),
            epoch,
            proposal,
        };
        self.write_frame(disk, std::slice::from_ref(&entry))?;
        let index = entry.index;
        self.recent.push(entry);
        Ok(index)
    }

    /// Appends entries that were shipped, in one frame.
    ///
    /// # Panics
    /// When they do not follow the last one.
    pub fn append_all(&mut self, disk: &mut dyn Disk, entries: Entries) -> Result<(), EngineError> {
        assert_eq!(
            entries.first(),
            self.written.next(),
            "entries are appended where the log ends"
        );
        match self.framing {
            Framing::Together => self.write_frame(disk, entries.as_slice())?,
            Framing::Single => {
                for entry in entries.as_slice().chunks(1) {
                    self.write_frame(disk, entry)?;
                }
            }
        }
        self.recent.push_all(entries);
        Ok(())
    }

    fn write_frame(&mut self, disk: &mut dyn Disk, entries: &[Entry]) -> Result<(), EngineError> {
        if let Some(most) = self.segment_bytes
            && self.active.frames.end() >= most
        {
            self.begin_file(disk)?;
        }
        self.active.append(disk, entries)?;
        for entry in entries {
            note_epoch(&mut self.epochs, entry.epoch, entry.index);
            self.appended_bytes += u64::from(entry.size_bytes());
        }
        self.written = entries[entries.len() - 1].index;
        Ok(())
    }

    /// Whether everything after `after` is in memory.
    pub fn is_recent(&self, after: LogIndex) -> bool {
        self.recent.holds(after)
    }

    /// Begins to make what is written durable, unless it is, or a sync is under way.
    pub fn begin_sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        if self.syncing.is_some() || self.durable == self.written {
            return Ok(());
        }
        let covers = self.written;
        match self.active.frames.sync_later(disk)? {
            Some(ticket) => self.syncing = Some(Syncing { ticket, covers }),
            None => self.is_durable(covers),
        }
        Ok(())
    }

    /// A sync is done. `true` when it was the log's, and [`durable`](Self::durable) has moved.
    pub fn on_synced(&mut self, ticket: SyncTicket) -> bool {
        let Some(done) = self.syncing.filter(|syncing| syncing.ticket == ticket) else {
            return false;
        };
        self.syncing = None;
        self.active.frames.on_synced(ticket);
        self.is_durable(done.covers);
        true
    }

    fn is_durable(&mut self, to: LogIndex) {
        self.durable = to;
        self.recent.seal(to);
    }

    /// The entries after `after` and up to `to`, which must be in memory: whatever is not applied is.
    ///
    /// # Panics
    /// When they are not.
    pub fn recent(&self, after: LogIndex, to: LogIndex) -> impl Iterator<Item = &Entry> {
        self.recent.range(after, to)
    }

    /// Lets go of what is in memory beyond its bound, as far as it is applied.
    #[inline]
    pub fn forget_applied(&mut self, applied: LogIndex) {
        self.recent.shrink(RECENT, applied.min(self.durable));
    }

    /// Durable entries from `first` on, as far as `limit` allows, and at least one: from memory, or from the file.
    ///
    /// # Errors
    /// [`EngineError::LogGone`] when it was dropped.
    ///
    /// # Panics
    /// When the entry `first` is not durable, or is none.
    pub fn read(
        &mut self,
        disk: &mut dyn Disk,
        first: LogIndex,
        limit: Limit,
    ) -> Result<Entries, EngineError> {
        assert!(
            (LogIndex(1)..=self.durable).contains(&first),
            "entry {first} is read from a log that is durable to {}",
            self.durable
        );
        let limit = Limit {
            entries: limit.entries.min(self.durable.next().since(first)),
            ..limit
        };
        if let Some(entries) = self.recent.read(first, limit) {
            return Ok(entries);
        }
        let mut found: Vec<Entry> = Vec::new();
        let mut size_bytes = 0;
        self.walk(disk, first, |entry| {
            let with = size_bytes + u64::from(entry.size_bytes());
            let fits = (found.len() as u64) < limit.entries && with <= limit.bytes;
            if !found.is_empty() && !fits {
                return ControlFlow::Break(());
            }
            size_bytes = with;
            found.push(entry);
            ControlFlow::Continue(())
        })?;
        assert!(!found.is_empty(), "entry {first} is durable, and gone");
        Ok(Entries::new(found.into()))
    }

    /// That the log has no entry `index`, though it should.
    pub fn lacks(&self, index: LogIndex) -> EngineError {
        let what = format!(
            "the log ends with entry {}, but entry {index} was applied",
            self.durable
        );
        let frames = &self.active.frames;
        frames.corrupt(frames.end(), &what)
    }

    /// Reads the files from the entry `first` to their end, until `on_entry` breaks.
    ///
    /// # Errors
    /// [`EngineError::LogGone`] when it was dropped.
    pub fn walk(
        &mut self,
        disk: &mut dyn Disk,
        first: LogIndex,
        mut on_entry: impl FnMut(Entry) -> ControlFlow<()>,
    ) -> Result<(), EngineError> {
        if first <= self.before.index {
            return Err(EngineError::LogGone {
                from: Lsn(first.0.saturating_sub(1)),
                oldest: Lsn(self.before.index.0),
            });
        }
        let earlier = self.full_files().take_while(|(last, _)| *last < first);
        let earlier = earlier.count();
        let files = self.older.iter_mut().skip(earlier);
        for file in files.chain([&mut self.active]) {
            if file.walk(disk, first, &mut on_entry)?.is_break() {
                break;
            }
        }
        Ok(())
    }
}

/// The last of some epochs with their first entries; zero where there is none.
fn last_epoch(epochs: &[(Epoch, LogIndex)]) -> Epoch {
    epochs.last().map_or(Epoch::default(), |(epoch, _)| *epoch)
}

/// Remembers that the entry `index` is of this epoch.
fn note_epoch(epochs: &mut Vec<(Epoch, LogIndex)>, epoch: Epoch, index: LogIndex) {
    if epochs.last().is_none_or(|(last, _)| *last < epoch) {
        epochs.push((epoch, index));
    }
}
