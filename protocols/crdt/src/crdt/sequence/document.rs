//! A replica's copy of a text that several people edit.

use std::fmt;
use std::sync::Arc;

use super::history::{History, NextChange};
use super::merge::{Effect, Merge, find_stable, find_start};
use super::operation::Operation;
use super::run::{Change, Run, RunKind, character_count};
use super::text::Text;
use crate::versioning::{ActorId, Dot, VersionVector};

/// The rule that orders characters inserted concurrently at the same position. All replicas of a
/// document must use the same rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum InsertionOrder {
    /// The replicated growable array of Roh et al. (2011), in which the newest character comes
    /// first. Text that two people type from back to front is interleaved.
    Rga,
    /// Fugue, by Weidner and Kleppmann (2023), which keeps each person's consecutive insertions
    /// together.
    Fugue,
}

/// The reason why an edit cannot be applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum SequenceError {
    /// The edit refers to a position beyond the end of the text.
    #[error("the edit needs a text of at least {needed} characters, but there are {length}")]
    OutOfRange {
        /// The minimum text length that the edit requires.
        needed: u64,
        /// The length of the text.
        length: u64,
    },
    /// The operation depends on an event that this replica has not received yet. Apply that event
    /// first.
    #[error("event {0} must be applied first")]
    Missing(Dot),
    /// The operation's author had not seen some of the collected events, even though all replicas
    /// were reported to have seen those events.
    #[error("the operation is concurrent with events that have been collected")]
    Collected,
}

/// A text and the history of its edits. Positions are counted in characters (Unicode scalar
/// values).
///
/// Two documents are equal if they know the same events and have collected the same events.
#[derive(Clone, Debug)]
pub struct Document {
    pub(super) order: InsertionOrder,
    pub(super) history: History,
    text: Text,
    /// The text as of the base version, up to which events have been collected.
    pub(super) base_text: Text,
    /// The merge state used for the latest concurrent edits, cached because later edits can often
    /// reuse it.
    merge: Option<Arc<Merge>>,
    /// Whether the history contains events that `merge` has not replayed.
    is_merge_behind: bool,
}

impl Document {
    /// Creates an empty document.
    pub fn new(order: InsertionOrder) -> Self {
        Self::with_history(order, History::default(), Text::default())
    }

    /// Creates a document from a history that has no events after its base version. `text` is the
    /// text at that version.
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

    /// Returns the number of characters.
    pub fn len(&self) -> usize {
        self.text.len()
    }

    /// Returns whether the text is empty.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the current text.
    pub fn text(&self) -> String {
        self.text.to_text()
    }

    /// Returns the version vector of the events that this replica knows.
    pub fn version(&self) -> VersionVector {
        self.history.version()
    }

    /// Deletes `deleted` characters at `position` and inserts `inserted` there. Returns the
    /// operation that makes the same edit at other replicas. `actor` must be this replica's own
    /// actor.
    ///
    /// # Errors
    /// Returns an error if the edited range extends beyond the end of the text.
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

    /// Applies an operation from another replica. An operation that is already known has no effect.
    ///
    /// # Errors
    /// Returns an error if the operation depends on an operation that has not arrived yet, or on a
    /// text that never existed. The document is then left unchanged.
    pub fn apply(&mut self, operation: &Operation) -> Result<(), SequenceError> {
        operation
            .changes()
            .try_for_each(|change| self.apply_change(change))
    }

    /// Merges all events of another replica's document into this document.
    ///
    /// # Errors
    /// Returns an error if `other` has collected events that this document lacks, and this document
    /// also has events that `other` lacks.
    ///
    /// # Panics
    /// Panics if the documents have different insertion orders.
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

    /// Returns the operations that a replica at `version` lacks, in an order in which it can apply
    /// them. Consecutive edits are combined into one operation.
    ///
    /// # Errors
    /// Returns an error if some of the operations have been collected. The replica then needs the
    /// whole document.
    pub fn operations_since(
        &self,
        version: &VersionVector,
    ) -> Result<Vec<Operation>, SequenceError> {
        let changes = self.changes_since(version)?;
        Ok(changes.into_iter().map(Operation::from).collect())
    }

    /// Discards the history up to the latest version that is known to all replicas and is a
    /// dependency of all later events. `stable` must not exceed the version of any replica. The
    /// current text is kept, but no trace of the deleted text remains.
    ///
    /// This is safe only if `stable` accounts for every replica that may still edit, including
    /// offline replicas. Operations from an omitted replica are rejected with
    /// [`Collected`](SequenceError::Collected) if their author had not seen the collected events.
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

    /// Applies and records a run of edits made by an actor that has seen all events. Returns the
    /// run's first event and that event's parents.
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

    /// Applies a change from another replica, skipping any events that are already known.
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

    /// Applies an edit that was made on exactly the current text.
    fn edit_text(&mut self, run: Run, text: &str) {
        let (start, length) = (run.start() as usize, run.length as usize);
        match run.kind {
            RunKind::Insert => self.text.insert(start, text, length),
            RunKind::Delete | RunKind::Backspace => self.text.delete(start, start + length),
        }
        self.is_merge_behind = true;
    }

    /// Applies an edit whose author had not seen all of this replica's events.
    fn merge_change(&mut self, change: &Change<'_>) -> Result<(), SequenceError> {
        let current = self.merge.take();
        let mut current = current.filter(|merge| merge.can_add(change));
        if current.is_none() || self.is_merge_behind {
            // If all the events that the cached merge lacks depend on a later start version, a new
            // merge from that version has less to replay.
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

    /// Returns the change with its timestamp, which is derived from the events that its author had
    /// seen.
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
