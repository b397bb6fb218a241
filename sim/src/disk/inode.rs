//! A single file, with its contents and an undo log of the changes that are not yet durable.

use std::collections::VecDeque;
use std::sync::Arc;

use super::chunks::{Chunks, Tail};
use crate::Instant;

/// The threshold for automatic writeback. A file is written back once it has this many changes that
/// no sync covers.
const UNSYNCED_CHANGES_MAX: u32 = 1 << 16;

/// The position of a change among all changes to a disk, starting at 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Sequence(pub(super) u64);

/// A file, independent of its name. It exists as long as it has a name, an open handle, or a former
/// name that a crash could restore.
#[derive(Clone, Debug)]
pub(super) struct Inode {
    /// The file's last known name, for error messages.
    pub(super) name: Arc<str>,
    /// The current contents, including changes that are not yet durable.
    pub(super) content: Chunks,
    /// The undo log, which leads from the current contents back to the durable contents. The newest
    /// change is last.
    undo: VecDeque<Undo>,
    /// Whether a name in the directory refers to the file.
    pub(super) named: bool,
    /// The number of open handles to the file.
    pub(super) handles: u32,
    /// The number of directory changes that would restore the file's name if they were undone.
    pub(super) kept: u32,
    unsynced_bytes: u64,
    unsynced_changes: u32,
    /// The status of changes that must stay in the undo log because earlier changes were lost. Each
    /// mark covers the changes after the previous mark, up to its own sequence number. This is
    /// empty unless a sync of the file has failed.
    marks: Vec<(Sequence, Durability)>,
    /// Whether the file has suffered a failed sync or damage. If so, handling a crash involves more
    /// than applying the undo log.
    pub(super) is_eventful: bool,
}

/// A change to a file that is not yet durable.
#[derive(Clone, Debug)]
struct Undo {
    sequence: Sequence,
    /// The time of the change. If a crash occurs before this instant, the change never happened.
    at: Instant,
    change: Change,
}

/// Whether a change survives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Durability {
    /// The change may or may not survive.
    Open,
    /// The change survives.
    Durable,
    /// The change does not survive, because its sync failed.
    Lost,
}

/// The information needed to redo a change.
#[derive(Clone, Debug)]
pub(super) struct Redo {
    pub(super) at: Instant,
    pub(super) standing: Durability,
    pub(super) change: RedoChange,
}

#[derive(Clone, Debug)]
pub(super) enum RedoChange {
    /// Bytes were written at `offset`. Any gap between the old end of the file and `offset` became
    /// a hole.
    Write {
        len_before: u64,
        offset: u64,
        bytes: Arc<[u8]>,
    },
    /// The file was truncated, or extended with a hole.
    SetLen { len_before: u64, len: u64 },
    /// The stored data was damaged.
    Damage(Damage),
}

/// Damage to stored bytes, which can occur regardless of who wrote them or whether they were
/// durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Damage {
    /// Bits are flipped.
    Flip { offset: u64, mask: u8 },
    /// The data beyond this length is lost.
    Cut { len: u64 },
}

/// The information needed to undo a change.
#[derive(Clone, Debug)]
enum Change {
    /// The file was extended with a hole up to `data_from`, followed by data.
    Extended { len_before: u64, data_from: u64 },
    /// Bytes were overwritten, and the write may also have extended the file.
    Overwritten {
        offset: u64,
        before: Arc<[u8]>,
        len_before: u64,
    },
    /// The file was truncated.
    Cut(Arc<Tail>),
    /// Bits were flipped.
    Flipped { offset: u64, mask: u8 },
    /// The end of the file was lost through damage.
    Lost(Arc<Tail>),
}

impl Inode {
    pub(super) fn new(name: Arc<str>) -> Self {
        Self {
            name,
            content: Chunks::default(),
            undo: VecDeque::new(),
            named: true,
            handles: 0,
            kept: 0,
            unsynced_bytes: 0,
            unsynced_changes: 0,
            marks: Vec::new(),
            is_eventful: false,
        }
    }

    /// Returns whether the file is unreferenced and would remain so after a crash.
    pub(super) fn is_garbage(&self) -> bool {
        !self.named && self.handles == 0 && self.kept == 0
    }

    /// Returns whether the file occupies space. A removed file occupies space until its last handle
    /// is closed.
    pub(super) fn takes_space(&self) -> bool {
        self.named || self.handles > 0
    }

    /// Appends `bytes` to the file.
    #[inline]
    pub(super) fn append(&mut self, bytes: &[u8], sequence: Sequence, at: Instant) {
        let len_before = self.content.len();
        self.content.append(bytes);
        let change = Change::Extended {
            len_before,
            data_from: len_before,
        };
        self.changed(change, bytes.len() as u64, sequence, at);
    }

    /// Writes `bytes` at `offset`, filling any gap with zeros.
    pub(super) fn write_at(&mut self, offset: u64, bytes: &[u8], sequence: Sequence, at: Instant) {
        let len_before = self.content.len();
        if offset >= len_before {
            self.content.extend_with_zeros(offset);
            self.content.append(bytes);
            let grown = self.content.len() - len_before;
            let change = Change::Extended {
                len_before,
                data_from: offset,
            };
            self.changed(change, grown, sequence, at);
            return;
        }
        let covered = bytes
            .len()
            .min(usize::try_from(len_before - offset).unwrap_or(usize::MAX));
        let mut before = vec![0; covered];
        self.content.read(offset, &mut before);
        self.content.overwrite(offset, &bytes[..covered]);
        self.content.append(&bytes[covered..]);
        let change = Change::Overwritten {
            offset,
            before: before.into(),
            len_before,
        };
        self.changed(change, bytes.len() as u64, sequence, at);
    }

    /// Sets the file's length to `len`, which must differ from its current length.
    pub(super) fn set_len(&mut self, len: u64, sequence: Sequence, at: Instant) {
        let len_before = self.content.len();
        let change = if len < len_before {
            Change::Cut(Arc::new(self.content.cut(len)))
        } else {
            self.content.extend_with_zeros(len);
            Change::Extended {
                len_before,
                data_from: len,
            }
        };
        self.changed(change, len.abs_diff(len_before), sequence, at);
    }

    /// Records the start of a sync, and returns the number of bytes that it must write to the
    /// device.
    pub(super) fn sync_begun(&mut self) -> u64 {
        self.unsynced_changes = 0;
        std::mem::take(&mut self.unsynced_bytes)
    }

    /// Returns whether so much data is unsynced that the disk should start a sync on its own.
    #[inline]
    pub(super) fn wants_writeback(&self, writeback_bytes: u64) -> bool {
        self.unsynced_bytes >= writeback_bytes || self.unsynced_changes >= UNSYNCED_CHANGES_MAX
    }

    /// Marks the changes up to `covered` as durable.
    #[inline]
    pub(super) fn settle(&mut self, covered: Sequence) {
        if !self.marks.is_empty() {
            self.mark(covered, Durability::Durable);
            return;
        }
        while self.undo.front().is_some_and(|u| u.sequence <= covered) {
            self.undo.pop_front();
        }
    }

    /// Records the failure of a sync that covered the changes up to `failed`. No later sync writes
    /// the affected changes to the device, although they remain readable for now. The changes up to
    /// `kept` belong to an earlier sync, which may still complete.
    pub(super) fn lose(&mut self, kept: Sequence, failed: Sequence) {
        self.sync_begun();
        self.is_eventful = true;
        if kept > Sequence::default() {
            self.mark(kept, Durability::Open);
        }
        if failed > kept {
            self.mark(failed, Durability::Lost);
        }
    }

    /// Handles a failed sync by undoing all changes after `kept`, so that reads no longer see them.
    pub(super) fn revert(&mut self, kept: Sequence) {
        let mut damages = Vec::new();
        while self.undo.back().is_some_and(|undo| undo.sequence > kept) {
            let Some(undo) = self.undo.pop_back() else {
                break;
            };
            if let RedoChange::Damage(damage) = self.redo_of(&undo.change) {
                damages.push((damage, undo.sequence, undo.at));
            }
            self.undo_one(undo.change);
        }
        for (damage, sequence, at) in damages.into_iter().rev() {
            self.damage(damage, sequence, at);
        }
        self.sync_begun();
    }

    /// Records the status of the changes up to `bound`. A sync that started earlier may report its
    /// result later.
    fn mark(&mut self, bound: Sequence, standing: Durability) {
        let place = self.marks.partition_point(|(known, _)| *known < bound);
        match self.marks.get_mut(place) {
            Some((known, before)) if *known == bound => {
                if *before == Durability::Open {
                    *before = standing;
                }
            }
            _ => self.marks.insert(place, (bound, standing)),
        }
    }

    fn standing(&self, sequence: Sequence) -> Durability {
        let after = self.marks.partition_point(|(bound, _)| *bound < sequence);
        self.marks
            .get(after)
            .map_or(Durability::Open, |(_, standing)| *standing)
    }

    /// Applies damage to the stored data.
    pub(super) fn damage(&mut self, damage: Damage, sequence: Sequence, at: Instant) {
        let len = self.content.len();
        let change = match damage {
            Damage::Flip { offset, mask } if offset < len => {
                self.flip(offset, mask);
                Change::Flipped { offset, mask }
            }
            Damage::Cut { len: left } if left < len => {
                Change::Lost(Arc::new(self.content.cut(left)))
            }
            _ => return,
        };
        self.is_eventful = true;
        self.changed(change, 0, sequence, at);
    }

    fn flip(&mut self, offset: u64, mask: u8) {
        let mut byte = [0];
        self.content.read(offset, &mut byte);
        byte[0] ^= mask;
        self.content.overwrite(offset, &byte);
    }

    /// Undoes all changes that are not durable, newest first.
    pub(super) fn crash(&mut self) {
        while let Some(undo) = self.undo.pop_back() {
            self.undo_one(undo.change);
        }
        self.sync_begun();
    }

    /// Undoes all changes in the undo log, and returns them in their original order.
    pub(super) fn unwind(&mut self) -> Vec<Redo> {
        let mut redos = Vec::with_capacity(self.undo.len());
        while let Some(undo) = self.undo.pop_back() {
            redos.push(Redo {
                at: undo.at,
                standing: self.standing(undo.sequence),
                change: self.redo_of(&undo.change),
            });
            self.undo_one(undo.change);
        }
        self.sync_begun();
        self.marks.clear();
        self.is_eventful = false;
        redos.reverse();
        redos
    }

    /// Converts the newest change to a form in which it can be redone.
    fn redo_of(&self, change: &Change) -> RedoChange {
        let len = self.content.len();
        match *change {
            Change::Extended {
                len_before,
                data_from,
            } if data_from == len => RedoChange::SetLen { len_before, len },
            Change::Extended {
                len_before,
                data_from: offset,
            } => RedoChange::Write {
                len_before,
                offset,
                bytes: self.bytes(offset, len),
            },
            Change::Overwritten {
                offset,
                ref before,
                len_before,
            } => {
                let end = if len > len_before {
                    len
                } else {
                    offset + before.len() as u64
                };
                RedoChange::Write {
                    len_before,
                    offset,
                    bytes: self.bytes(offset, end),
                }
            }
            Change::Cut(ref tail) => RedoChange::SetLen {
                len_before: len + tail.len(),
                len,
            },
            Change::Flipped { offset, mask } => RedoChange::Damage(Damage::Flip { offset, mask }),
            Change::Lost(_) => RedoChange::Damage(Damage::Cut { len }),
        }
    }

    fn bytes(&self, from: u64, to: u64) -> Arc<[u8]> {
        let mut bytes = vec![0; (to - from) as usize];
        self.content.read(from, &mut bytes);
        bytes.into()
    }

    fn undo_one(&mut self, change: Change) {
        match change {
            Change::Extended { len_before, .. } => self.content.truncate(len_before),
            Change::Overwritten {
                offset,
                before,
                len_before,
            } => {
                self.content.overwrite(offset, &before);
                self.content.truncate(len_before);
            }
            Change::Cut(tail) | Change::Lost(tail) => self.content.restore(&tail),
            Change::Flipped { offset, mask } => self.flip(offset, mask),
        }
    }

    #[inline]
    fn changed(&mut self, change: Change, bytes: u64, sequence: Sequence, at: Instant) {
        self.unsynced_bytes += bytes;
        self.unsynced_changes += 1;
        self.undo.push_back(Undo {
            sequence,
            at,
            change,
        });
    }
}
