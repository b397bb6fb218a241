//! The directory, which holds the file names and an undo log of name changes that are not yet
//! durable.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::inode::Sequence;
use crate::Instant;

/// A file's index in the disk's inode table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ino(pub(super) u32);

/// The names that processes see, with an undo log that leads back to the durable names.
#[derive(Clone, Debug, Default)]
pub(super) struct Directory {
    names: BTreeMap<Arc<str>, Ino>,
    /// The changes that are not yet durable, oldest first.
    undo: VecDeque<NameUndo>,
}

/// A directory change that is not yet durable.
#[derive(Clone, Debug)]
struct NameUndo {
    sequence: Sequence,
    /// The time of the change. If a crash occurs before this instant, the change never happened.
    at: Instant,
    change: NameChange,
}

/// The information needed to undo a name change.
#[derive(Clone, Debug)]
enum NameChange {
    Created(Arc<str>),
    Removed(Arc<str>, Ino),
    Renamed {
        from: Arc<str>,
        to: Arc<str>,
        replaced: Option<Ino>,
    },
}

/// The information needed to redo a name change.
#[derive(Clone, Debug)]
pub(super) struct NameRedo {
    pub(super) at: Instant,
    pub(super) change: NameRedoChange,
}

#[derive(Clone, Debug)]
pub(super) enum NameRedoChange {
    Create(Arc<str>, Ino),
    Remove(Arc<str>, Ino),
    Rename {
        from: Arc<str>,
        to: Arc<str>,
        ino: Ino,
    },
}

impl Directory {
    pub(super) fn get(&self, name: &str) -> Option<Ino> {
        self.names.get(name).copied()
    }

    /// Iterates over the names and their files, in byte order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Arc<str>, Ino)> {
        self.names.iter().map(|(name, &ino)| (name, ino))
    }

    pub(super) fn create(&mut self, name: Arc<str>, ino: Ino, sequence: Sequence, at: Instant) {
        let before = self.names.insert(Arc::clone(&name), ino);
        assert_eq!(before, None, "{name:?} is there already");
        self.changed(NameChange::Created(name), sequence, at);
    }

    /// Removes a name. Its file is kept, in case a crash restores the name.
    pub(super) fn remove(&mut self, name: &str, sequence: Sequence, at: Instant) -> Option<Ino> {
        let (name, ino) = self.names.remove_entry(name)?;
        self.changed(NameChange::Removed(name, ino), sequence, at);
        Some(ino)
    }

    /// Renames a file, and returns it along with any file that it replaced. The replaced file is
    /// kept, in case a crash restores its name.
    pub(super) fn rename(
        &mut self,
        from: &str,
        to: Arc<str>,
        sequence: Sequence,
        at: Instant,
    ) -> Option<(Ino, Option<Ino>)> {
        let (from, ino) = self.names.remove_entry(from)?;
        let replaced = self.names.insert(Arc::clone(&to), ino);
        let change = NameChange::Renamed { from, to, replaced };
        self.changed(change, sequence, at);
        Some((ino, replaced))
    }

    /// Marks the changes up to `covered` as durable. Calls `let_go` for each file whose name can no
    /// longer be restored.
    pub(super) fn settle(&mut self, covered: Sequence, mut let_go: impl FnMut(Ino)) {
        while self.undo.front().is_some_and(|u| u.sequence <= covered) {
            match self.undo.pop_front().map(|undo| undo.change) {
                Some(NameChange::Removed(_, ino)) => let_go(ino),
                Some(NameChange::Renamed { replaced, .. }) => {
                    replaced.into_iter().for_each(&mut let_go);
                }
                Some(NameChange::Created(_)) | None => {}
            }
        }
    }

    /// Undoes all changes that are not durable, newest first.
    pub(super) fn crash(&mut self) {
        while let Some(undo) = self.undo.pop_back() {
            self.undo_one(undo.change);
        }
    }

    /// Undoes all changes that are not durable, and returns them in their original order.
    pub(super) fn unwind(&mut self) -> Vec<NameRedo> {
        let mut redos = Vec::with_capacity(self.undo.len());
        while let Some(undo) = self.undo.pop_back() {
            let at = undo.at;
            let change = self.undo_one(undo.change);
            redos.extend(change.map(|change| NameRedo { at, change }));
        }
        redos.reverse();
        redos
    }

    /// Reapplies a change to the current names. A file has only one name, so giving it a new name
    /// removes the old one.
    pub(super) fn redo(&mut self, change: &NameRedoChange) {
        match change {
            NameRedoChange::Create(name, ino) => self.give_name(name, *ino),
            NameRedoChange::Rename { to, ino, .. } => self.give_name(to, *ino),
            NameRedoChange::Remove(name, ino) => {
                if self.get(name) == Some(*ino) {
                    self.names.remove(name);
                }
            }
        }
    }

    fn give_name(&mut self, name: &Arc<str>, ino: Ino) {
        self.names.retain(|_, of| *of != ino);
        self.names.insert(Arc::clone(name), ino);
    }

    fn undo_one(&mut self, change: NameChange) -> Option<NameRedoChange> {
        match change {
            NameChange::Created(name) => {
                let ino = self.names.remove(&name);
                ino.map(|ino| NameRedoChange::Create(name, ino))
            }
            NameChange::Removed(name, ino) => {
                self.names.insert(Arc::clone(&name), ino);
                Some(NameRedoChange::Remove(name, ino))
            }
            NameChange::Renamed { from, to, replaced } => {
                let ino = self.names.remove(&to);
                self.names.extend(ino.map(|ino| (Arc::clone(&from), ino)));
                self.names
                    .extend(replaced.map(|ino| (Arc::clone(&to), ino)));
                ino.map(|ino| NameRedoChange::Rename { from, to, ino })
            }
        }
    }

    fn changed(&mut self, change: NameChange, sequence: Sequence, at: Instant) {
        self.undo.push_back(NameUndo {
            sequence,
            at,
            change,
        });
    }
}
