//! Merging concurrent edits.
//!
//! An edit says where it happened in the text that its author saw. If that is not the text of this
//! replica, because others have edited it concurrently, the position has to be translated. The
//! method is that of Gentle and Kleppmann, "Collaborative Text Editing with Eg-walker: Better,
//! Faster, Smaller" (2024):
//!
//! ```text
//!   start ──┬── "ab" at 0 ──┬── delete 1 at 0       start: the latest version that all
//!           └── "x" at 5 ───┘                       events after it know
//!
//!   prepared version: moves to what the author of the next edit knew, by undoing and redoing
//!   current version:  all events so far, which is the text of the document
//! ```
//!
//! The events since the start are replayed once, on a [sequence of items](items::Items) that knows
//! for each character whether the two versions contain it. An edit's position is looked up in the
//! prepared version, and its effect has the position of the same place in the current one. So the
//! state that other data types keep for ever, an identifier for each character and a tombstone for
//! each deleted one, is here only while edits are concurrent.

mod items;
mod start;
mod versions;

use std::collections::BTreeMap;
use std::ops::Range;

use self::items::{BASE, CharacterId, Item, Items, NodeId, State};
use self::versions::{EventNumber, Versions};
use super::InsertionOrder;
use super::history::{CommonVersion, History};
use super::run::{Change, RunKind};
use crate::versioning::{Dot, VersionVector};

pub(super) use self::start::{find_stable, find_start};

/// What an edit does to the current text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// Its characters are inserted before this position.
    Insert(usize),
    /// The characters at these positions are deleted.
    Delete(Range<usize>),
}

/// The events since a version that all of them know, and the characters that they refer to.
#[derive(Clone, Debug)]
pub(super) struct Merge {
    order: InsertionOrder,
    start: CommonVersion,
    /// All events that have been replayed, and those before the start.
    version: VersionVector,
    /// The numbers of events that don't follow the event of the same actor before them.
    numbers: BTreeMap<Dot, EventNumber>,
    versions: Versions,
    /// Sorted by event.
    edits: Vec<Edit>,
    items: Items,
    /// Latest events of the prepared version.
    prepared: Vec<EventNumber>,
}

/// Which characters some events have inserted or deleted.
#[derive(Clone, Debug)]
struct Edit {
    events: Range<EventNumber>,
    characters: CharacterId,
    kind: RunKind,
}

/// Characters of the text at the start, whose length is not known: more than any document has.
const START_LENGTH: u32 = 1 << 30;

impl Merge {
    pub(super) fn new(order: InsertionOrder, start: CommonVersion) -> Self {
        let text = Item {
            first: BASE,
            length: START_LENGTH,
            left: None,
            right: None,
            stamp: (0, 0),
            state: State {
                is_inserted: true,
                deletions: 0,
                is_deleted: false,
            },
        };
        Self {
            order,
            version: start.version.clone(),
            start,
            numbers: BTreeMap::new(),
            versions: Versions::default(),
            edits: Vec::new(),
            items: Items::new(text),
            prepared: Vec::new(),
        }
    }

    /// Whether the author of the change knew the version in which this merge started.
    pub(super) fn can_add(&self, change: &Change<'_>) -> bool {
        self.start.is_known_to(change)
    }

    pub(super) fn version(&self) -> &VersionVector {
        &self.version
    }

    /// Replays events that the document has and the merge has not.
    pub(super) fn catch_up(&mut self, history: &History) {
        for change in history.changes_since(&self.version) {
            self.prepare(&change);
            self.add(&change);
        }
    }

    /// Makes the version that the author of the change saw the prepared one. Returns the length of
    /// its text, given that of the current one.
    pub(super) fn prepare(&mut self, change: &Change<'_>) -> usize {
        let known = change.predecessor().into_iter();
        let known = known.chain(change.parents.iter().copied());
        let mut parents: Vec<EventNumber> = known.filter_map(|event| self.number(event)).collect();
        parents.sort_unstable();
        parents.dedup();
        let difference = self.versions.difference(&self.prepared, &parents);
        for events in difference.only_left {
            self.change_prepared(&events, |kind, state| match kind {
                RunKind::Insert => state.is_inserted = false,
                RunKind::Delete | RunKind::Backspace => state.deletions -= 1,
            });
        }
        for events in difference.only_right {
            self.change_prepared(&events, |kind, state| match kind {
                RunKind::Insert => state.is_inserted = true,
                RunKind::Delete | RunKind::Backspace => state.deletions += 1,
            });
        }
        self.prepared = parents;
        self.items.total().prepared as usize
    }

    /// The length that [`prepare`](Self::prepare) returns for the current text.
    pub(super) fn current_length(&self) -> usize {
        self.items.total().current as usize
    }

    /// Replays a change, whose version must be the prepared one.
    pub(super) fn add(&mut self, change: &Change<'_>) -> Vec<Effect> {
        let start = self.versions.next();
        let end = start + change.run.length;
        assert!(end < START_LENGTH, "a merge has under 2³⁰ events");
        self.add_number(change, start);
        self.versions.push(change.run.length, &self.prepared);
        self.prepared.clear();
        self.prepared.push(end - 1);
        match change.run.kind {
            RunKind::Insert => vec![self.insert(change, start..end)],
            RunKind::Delete | RunKind::Backspace => self.delete(change, start),
        }
    }

    fn number(&self, event: Dot) -> Option<EventNumber> {
        if self.start.contains(event) {
            return None;
        }
        let (first, number) = self.numbers.range(..=event).next_back()?;
        Some(number + (event.counter - first.counter) as EventNumber)
    }

    fn add_number(&mut self, change: &Change<'_>, number: EventNumber) {
        let predecessor = change.predecessor().and_then(|event| self.number(event));
        if predecessor.is_none_or(|predecessor| predecessor + 1 != number) {
            self.numbers.insert(change.first, number);
        }
        let last = change.last();
        self.version.set(last.actor, last.counter);
    }

    /// Changes what the prepared version has of the characters that these events edited.
    fn change_prepared(
        &mut self,
        events: &Range<EventNumber>,
        change: impl Fn(RunKind, &mut State),
    ) {
        let first = self
            .edits
            .partition_point(|edit| edit.events.end <= events.start);
        for edit in &self.edits[first..] {
            if edit.events.start >= events.end {
                break;
            }
            let from = events.start.max(edit.events.start);
            let to = events.end.min(edit.events.end);
            let skipped = match edit.kind {
                RunKind::Insert | RunKind::Delete => from - edit.events.start,
                RunKind::Backspace => edit.events.end - to,
            };
            let characters = edit.characters + skipped;
            let change = |state: &mut State| change(edit.kind, state);
            self.items.change(characters, to - from, change);
        }
    }

    fn add_edit(&mut self, edit: Edit) {
        // The number of an event that inserts is that of its character, so these stay in step.
        match self.edits.last_mut() {
            Some(last) if last.kind == RunKind::Insert && edit.kind == RunKind::Insert => {
                last.events.end = edit.events.end;
            }
            _ => self.edits.push(edit),
        }
    }

    fn insert(&mut self, change: &Change<'_>, events: Range<EventNumber>) -> Effect {
        let before = change.run.position.checked_sub(1).map(|position| {
            let (node, index) = self.items.find_prepared(position);
            if index + 1 < self.items.item(node).length {
                self.items.split(node, index + 1);
            }
            node
        });
        let mut item = Item {
            first: events.start,
            length: change.run.length,
            left: before.map(|node| self.items.item(node).last()),
            right: None,
            stamp: (change.lamport, change.first.actor.0),
            state: State {
                is_inserted: true,
                deletions: 0,
                is_deleted: false,
            },
        };
        let after = match self.order {
            InsertionOrder::Rga => self.place_by_rga(before, &item),
            InsertionOrder::Fugue => {
                item.right = self.right_parent(before, item.left);
                self.place_by_fugue(before, &item)
            }
        };
        let node = self.items.insert_after(after, item);
        self.add_edit(Edit {
            characters: events.start,
            events,
            kind: RunKind::Insert,
        });
        Effect::Insert(self.items.before(node).current as usize)
    }

    fn delete(&mut self, change: &Change<'_>, mut event: EventNumber) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut rest = change.run;
        while rest.length > 0 {
            let (mut node, index) = self.items.find_prepared(rest.position);
            // A part of the item: up to its end, or back to its start.
            let (from, to) = match rest.kind {
                RunKind::Backspace => ((index + 1).saturating_sub(rest.length), index + 1),
                _ => (index, self.items.item(node).length.min(index + rest.length)),
            };
            if from > 0 {
                node = self.items.split(node, from);
            }
            let length = to - from;
            if length < self.items.item(node).length {
                self.items.split(node, length);
            }
            if !self.items.item(node).state.is_deleted {
                let start = self.items.before(node).current as usize;
                effects.push(Effect::Delete(start..start + length as usize));
            }
            let characters = self.items.item(node).first;
            self.items.change(characters, length, |state| {
                state.deletions += 1;
                state.is_deleted = true;
            });
            self.add_edit(Edit {
                events: event..event + length,
                characters,
                kind: rest.kind,
            });
            event += length;
            if length == rest.length {
                break;
            }
            rest = rest.skip(length);
        }
        effects
    }

    /// Returns the item to insert after: the newest insertion at a place comes first.
    ///
    /// Roh et al., "Replicated abstract data types" (2011). What the author knew is older. What was
    /// inserted after a newer character is newer still, so it is skipped together with that.
    fn place_by_rga(&self, before: Option<NodeId>, new: &Item) -> Option<NodeId> {
        let mut after = before;
        while let Some(next) = self.items.following(after) {
            let other = self.items.item(next);
            if other.state.is_inserted || other.stamp < new.stamp {
                break;
            }
            after = Some(next);
        }
        after
    }

    /// The character that follows in the text that the author saw, deleted ones included, if it was
    /// inserted after the same character. Otherwise, the order doesn't depend on it.
    fn right_parent(
        &self,
        before: Option<NodeId>,
        left: Option<CharacterId>,
    ) -> Option<CharacterId> {
        let mut next = self.items.following(before)?;
        while !self.items.item(next).state.is_inserted {
            next = self.items.following(Some(next))?;
        }
        let next = self.items.item(next);
        (next.left == left).then_some(next.first)
    }

    /// Returns the item to insert after.
    ///
    /// Weidner and Kleppmann, "The Art of the Fugue" (2023): characters form a tree, in which what
    /// was inserted in one go is one branch. Concurrent branches at the same place are sorted by
    /// actor, and nothing comes between the characters of a branch. This finds the place in that
    /// tree from the items that the author didn't know.
    fn place_by_fugue(&self, before: Option<NodeId>, new: &Item) -> Option<NodeId> {
        let is_concurrent = |next: NodeId| !self.items.item(next).state.is_inserted;
        if !self.items.following(before).is_some_and(is_concurrent) {
            return before;
        }
        let left = self.place_of(new.left, 0);
        let right = self.place_of(new.right, u32::MAX);
        let mut after = before;
        let mut scanned = before;
        // Whether a branch has been passed that may belong behind the new one.
        let mut is_undecided = false;
        while let Some(next) = self.items.following(scanned) {
            let other = self.items.item(next);
            if other.state.is_inserted {
                break;
            }
            if other.left == new.left {
                let other_right = if other.right == new.right {
                    right
                } else {
                    self.place_of(other.right, u32::MAX)
                };
                if other_right == right && new.stamp.1 < other.stamp.1 {
                    break;
                }
                is_undecided = other_right < right;
            } else if self.place_of(other.left, 0) < left {
                break;
            }
            scanned = Some(next);
            if !is_undecided {
                after = scanned;
            }
        }
        after
    }

    /// The place of a character among all, from 1 on.
    fn place_of(&self, character: Option<CharacterId>, default: u32) -> u32 {
        character.map_or(default, |character| {
            let (node, index) = self.items.find(character);
            self.items.before(node).all + index + 1
        })
    }
}
