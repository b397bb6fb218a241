//! A replica's copy of a text that several people edit.

use std::fmt;
use std::sync::Arc;

use super::history::{History, NextChange};
use super::merge::{Effect, Merge, find_stable, find_start};
use super::operation::Operation;
use super::run::{Change, Run, RunKind, character_count};
use super::text::Text;
use crate::versioning::{ActorId, Dot, VersionVector};

/// Where a character goes if others are inserted concurrently at the same place. All replicas of a
/// document must use the same rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum InsertionOrder {
    /// The replicated growable array of Roh et al. (2011): the newest character comes first. Texts
    /// that two people write from back to front are interleaved.
    Rga,
    /// Fugue, by Weidner and Kleppmann (2023): what one person writes in one go stays together.
    Fugue,
}

/// Why an edit is not possible.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum SequenceError {
    /// The text that the edit refers to is shorter.
    #[error("the edit needs a text of at least {needed} characters, but there are {length}")]
    OutOfRange {
        /// The length that would do.
        needed: u64,
        /// The length of the text.
        length: u64,
    },
    /// The author of the operation knew an event that this replica has yet to learn of. Apply that
    /// one first.
    #[error("event {0} must be applied first")]
    Missing(Dot),
    /// The author of the operation didn't know events that have been collected because all replicas
    /// were said to know them.
    #[error("the operation is concurrent with events that have been collected")]
    Collected,
}

/// A text and the history of its edits. Positions count characters: Unicode scalar values.
///
/// Two documents are equal if they know the same events and have collected the same.
#[derive(Clone, Debug)]
pub struct Document {
    pub(super) order: InsertionOrder,
    pub(super) history: History,
    text: Text,
    /// The text of the version up to which events have been collected.
    pub(super) base_text: Text,
    /// What the latest concurrent edits were merged with, since the next ones often need the same.
    merge: Option<Arc<Merge>>,
    /// Whether `merge` lacks events of the history.
    is_merge_behind: bool,
}

impl Document {
    /// An empty document.
    pub fn new(order: InsertionOrder) -> Self {
        Self::with_history(order, History::default(), Text::default())
    }

    /// A document with the text at the base of a history that has no events after it.
    pub(super) fn with_history(order: InsertionOrder, history: History, text: Text) -> Self {
        Self {
            order,
            history,
            base_text: text.clone(),
            text,
            merge: None,
            is_merge_behind: false,
        }
    }

    /// The number of characters.
    pub fn len(&self) -> usize {
        self.text.len()
    }

    /// Whether the text is empty.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The text.
    pub fn text(&self) -> String {
        self.text.to_text()
    }

    /// The events that this replica knows.
    pub fn version(&self) -> VersionVector {
        self.history.version()
    }

    /// Deletes `deleted` characters at `position`, and inserts `inserted` there. Returns the
    /// operation that makes the same edit at other replicas. `actor` must be this replica's own.
    ///
    /// # Errors
    /// If the text has no such characters.
    pub fn edit(
        &mut self,
        actor: ActorId,
        position: usize,
        deleted: usize,
        inserted: &str,
    ) -> Result<Operation, SequenceError> {
        let (needed, length) = (position.saturating_add(deleted), self.len());
        if needed > length {
            let (needed, length) = (needed as u64, length as u64);
            return Err(SequenceError::OutOfRange { needed, length });
        }
        let deletion = Run::delete(position as u32, deleted as u32);
        let insertion = Run::insert(position as u32, character_count(inserted));
        let (first, parents) = match (deletion.length, insertion.length) {
            (0, _) => self.edit_once(actor, insertion, inserted),
            (_, 0) => self.edit_once(actor, deletion, ""),
            _ => {
                let (first, parents) = self.edit_once(actor, deletion, "");
                self.edit_once(actor, insertion, inserted);
                (first, parents)
            }
        };
        Ok(Operation {
            first,
            parents,
            deletion,
            inserted: inserted.into(),
        })
    }

    /// Applies an operation of another replica. One that is known changes nothing.
    ///
    /// # Errors
    /// If the operation depends on one that has yet to come, or on a text that never was. The
    /// document is unchanged then.
    pub fn apply(&mut self, operation: &Operation) -> Result<(), SequenceError> {
        operation
            .changes()
            .try_for_each(|change| self.apply_change(change))
    }

    /// Learns all that another replica knows.
    ///
    /// # Errors
    /// If the other one has collected events that this one lacks, while this one knows events that
    /// the other one lacks.
    ///
    /// # Panics
    /// If the documents have different insertion orders.
    pub fn merge(&mut self, other: &Self) -> Result<(), SequenceError> {
        assert_eq!(self.order, other.order, "replicas must use the same order");
        let version = self.version();
        if other.version().dominates(&version) {
            *self = other.clone();
            return Ok(());
        }
        for change in other.changes_since(&version)? {
            self.apply_change(change)?;
        }
        Ok(())
    }

    /// The operations that a replica with this version lacks, in an order in which it can apply
    /// them. Edits that follow each other are one operation.
    ///
    /// # Errors
    /// If some of them have been collected. The replica needs the whole document then.
    pub fn operations_since(
        &self,
        version: &VersionVector,
    ) -> Result<Vec<Operation>, SequenceError> {
        let changes = self.changes_since(version)?;
        Ok(changes.into_iter().map(Operation::from).collect())
    }

    /// Forgets the history up to the latest version that all later events know, as far as all
    /// replicas know it: `stable` must be at most the version of each replica. The text remains,
    /// without a trace of what was deleted.
    ///
    /// This is sound only if `stable` counts every replica that may still edit, with those that are
    /// offline. Operations of one that was left out are refused as
    /// [`Collected`](SequenceError::Collected) if they don't know the collected events.
    pub fn collect(&mut self, stable: &VersionVector) {
        let Some(base) = find_stable(&self.history, stable) else {
            return;
        };
        let head = base.head.expect("a stable version has an event");
        let mut history = History::new(base, self.history.lamport(head));
        let old_history = History::new(self.history.base.clone(), self.history.base_lamport);
        let mut old = Self::with_history(self.order, old_history, self.base_text.clone());
        for change in self.history.changes_since(&self.history.base.version) {
            let known = history.base.version.get(change.first.actor);
            let collected = (known + 1).saturating_sub(change.first.counter);
            let collected = collected.min(u64::from(change.run.length)) as u32;
            if collected > 0 {
                let collected = old.apply_change(change.first(collected));
                collected.expect("the history is consistent");
            }
            if collected < change.run.length {
                history.push(&change.skip(collected));
            }
        }
        self.base_text = old.text;
        self.history = history;
        self.merge = None;
    }

    /// Makes the next events of an actor that knows everything. Returns the first and its parents.
    fn edit_once(&mut self, actor: ActorId, run: Run, text: &str) -> (Dot, Vec<Dot>) {
        self.edit_text(run, text);
        if let Some(first) = self.history.extend_last_run(actor, run, text) {
            return (first, Vec::new());
        }
        let NextChange {
            first,
            lamport,
            parents,
        } = self.history.next_change(actor);
        if run.length > 0 {
            self.history.push(&Change {
                first,
                lamport,
                parents: &parents,
                run,
                text,
            });
        }
        (first, parents)
    }

    fn changes_since(&self, version: &VersionVector) -> Result<Vec<Change<'_>>, SequenceError> {
        if !version.dominates(&self.history.base.version) {
            return Err(SequenceError::Collected);
        }
        Ok(self.history.changes_since(version))
    }

    /// Applies a change of another replica, or what is new of it.
    pub(super) fn apply_change(&mut self, change: Change<'_>) -> Result<(), SequenceError> {
        let known = self.history.counter(change.first.actor);
        if change.last().counter <= known {
            return Ok(());
        }
        self.check_dependencies(&change, known)?;
        let change = self.stamped(change.skip((known + 1 - change.first.counter) as u32));
        if self.history.is_known_to(&change) {
            check_length(&change, self.len())?;
            self.edit_text(change.run, change.text);
        } else {
            self.merge_change(&change)?;
        }
        self.history.push(&change);
        Ok(())
    }

    fn check_dependencies(&self, change: &Change<'_>, known: u64) -> Result<(), SequenceError> {
        if change.first.counter > known + 1 {
            return Err(SequenceError::Missing(Dot {
                actor: change.first.actor,
                counter: change.first.counter - 1,
            }));
        }
        let mut parents = change.parents.iter();
        if let Some(missing) = parents.find(|parent| !self.history.contains(**parent)) {
            return Err(SequenceError::Missing(*missing));
        }
        if !self.history.base.is_known_to(change) {
            return Err(SequenceError::Collected);
        }
        Ok(())
    }

    /// Makes an edit whose author knew this very text.
    fn edit_text(&mut self, run: Run, text: &str) {
        let (start, length) = (run.start() as usize, run.length as usize);
        match run.kind {
            RunKind::Insert => self.text.insert(start, text, length),
            RunKind::Delete | RunKind::Backspace => self.text.delete(start, start + length),
        }
        self.is_merge_behind = true;
    }

    /// Makes an edit whose author didn't know all events of this replica.
    fn merge_change(&mut self, change: &Change<'_>) -> Result<(), SequenceError> {
        let current = self.merge.take();
        let mut current = current.filter(|merge| merge.can_add(change));
        if current.is_none() || self.is_merge_behind {
            // A new merge has less to replay if all events that this one lacks know a later start.
            let version = current.as_ref().map(|merge| merge.version());
            if let Some(start) = find_start(&self.history, change, version) {
                current = Some(Arc::new(Merge::new(self.order, start)));
            }
            self.is_merge_behind = true;
        }
        let merge = self.merge.insert(current.expect("a merge or its start"));
        let merge = Arc::make_mut(merge);
        if self.is_merge_behind {
            merge.catch_up(&self.history);
            self.is_merge_behind = false;
        }
        let beyond_text = merge.current_length() - self.text.len();
        check_length(change, merge.prepare(change).saturating_sub(beyond_text))?;
        for effect in merge.add(change) {
            match effect {
                Effect::Insert(at) => {
                    self.text
                        .insert(at, change.text, change.run.length as usize);
                }
                Effect::Delete(range) => self.text.delete(range.start, range.end),
            }
        }
        Ok(())
    }

    /// The change with its timestamp, which follows from what its author knew.
    fn stamped<'a>(&self, change: Change<'a>) -> Change<'a> {
        let lamport = self
            .history
            .next_lamport(change.predecessor(), change.parents);
        Change { lamport, ..change }
    }
}

impl PartialEq for Document {
    fn eq(&self, other: &Self) -> bool {
        self.order == other.order && self.history == other.history
    }
}

impl Eq for Document {}

impl std::hash::Hash for Document {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        self.order.hash(state);
        self.history.hash(state);
    }
}

impl fmt::Display for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text())
    }
}

fn check_length(change: &Change<'_>, length: usize) -> Result<(), SequenceError> {
    let (needed, length) = (change.run.text_length_min(), length as u64);
    if needed > length {
        return Err(SequenceError::OutOfRange { needed, length });
    }
    Ok(())
}
