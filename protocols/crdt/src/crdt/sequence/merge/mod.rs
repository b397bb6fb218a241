//! Merging concurrent edits.
//!
//! An edit's position refers to the text that its author saw. If concurrent edits have made this
//! replica's text different, the position must be translated. The method comes from Gentle and
//! Kleppmann, "Collaborative Text Editing with Eg-walker: Better, Faster, Smaller" (2024):
//!
//! ```text
//!   start ──┬── "ab" at 0 ──┬── delete 1 at 0       start: the latest version that all
//!           └── "x" at 5 ───┘                       events after it know
//!
//!   prepared version: moves to what the author of the next edit knew, by undoing and redoing
//!   current version:  all events so far, which is the text of the document
//! ```
//!
//! The events since the start are replayed once on a [sequence of items](items::Items), which
//! records whether each of the two versions contains each character. An edit's position is looked
//! up in the prepared version and mapped to the corresponding position in the current version.
//! Other data types permanently store an identifier for each character and a tombstone for each
//! deleted character. Here, that state exists only while edits are concurrent.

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

/// The effect of an edit on the current text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// The edit's characters are inserted before this position.
    Insert(usize),
    /// The characters at these positions are deleted.
    Delete(Range<usize>),
}

/// The state of a merge, which holds the events since a common start version and the characters
/// that they refer to.
#[derive(Clone, Debug)]
pub(super) struct Merge {
    order: InsertionOrder,
    start: CommonVersion,
    /// The version that contains `start` and all replayed events.
    version: VersionVector,
    /// Maps events to their event numbers. An event is omitted if it was replayed directly after
    /// its actor's previous event.
    numbers: BTreeMap<Dot, EventNumber>,
    versions: Versions,
    /// The replayed edits, sorted by event number.
    edits: Vec<Edit>,
    items: Items,
    /// The latest events of the prepared version.
    prepared: Vec<EventNumber>,
}

/// The characters that a range of events inserted or deleted.
#[derive(Clone, Debug)]
struct Edit {
    events: Range<EventNumber>,
    characters: CharacterId,
    kind: RunKind,
}

/// A placeholder for the unknown length of the text at the start of a merge. It exceeds the length
/// of any document.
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

    /// Returns whether the author of `change` had seen the version at which this merge started.
    pub(super) fn can_add(&self, change: &Change<'_>) -> bool {
        self.start.is_known_to(change)
    }

    pub(super) fn version(&self) -> &VersionVector {
        &self.version
    }

    /// Replays the events in `history` that the merge has not seen yet.
    pub(super) fn catch_up(&mut self, history: &History) {
        for change in history.changes_since(&self.version) {
            self.prepare(&change);
            self.add(&change);
        }
    }

    /// Moves the prepared version to the version that the author of `change` saw. Returns the
    /// length of the prepared text, which is meaningful only relative to `current_length`.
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

    /// Returns the length that [`prepare`](Self::prepare) would return for the current text.
    pub(super) fn current_length(&self) -> usize {
        self.items.total().current as usize
    }

    /// Replays a change. The prepared version must be the version that the change's author saw.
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

    /// Applies `change` to the prepared state of the characters that `events` edited.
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
        // An inserted character has the same number as its event, so consecutive insertions can
        // share one entry.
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
            // Delete from `index` towards the end of the item, or towards its start for a backspace
            // run.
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

    /// Returns the item after which RGA places the new item. In RGA, the newest insertion at a
    /// position comes first.
    ///
    /// See Roh et al., "Replicated abstract data types" (2011). Every character that the author had
    /// seen is older than the new item. Anything inserted after a newer character is newer still,
    /// so it is skipped along with that character.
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

    /// Returns the next character in the author's version of the text, including deleted
    /// characters. Returns `None` unless that character was also inserted after `left`, because
    /// only then does it affect the order.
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

    /// Returns the item after which Fugue places the new item.
    ///
    /// See Weidner and Kleppmann, "The Art of the Fugue" (2023). Characters form a tree in which
    /// consecutive insertions make up one branch. Concurrent branches at the same position are
    /// sorted by actor and never interleaved. This function finds the new item's position in that
    /// tree by scanning the items that the author had not seen.
    fn place_by_fugue(&self, before: Option<NodeId>, new: &Item) -> Option<NodeId> {
        let is_concurrent = |next: NodeId| !self.items.item(next).state.is_inserted;
        if !self.items.following(before).is_some_and(is_concurrent) {
            return before;
        }
        let left = self.place_of(new.left, 0);
        let right = self.place_of(new.right, u32::MAX);
        let mut after = before;
        let mut scanned = before;
        // This is set while the scan has passed a branch that may belong after the new branch.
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

    /// Returns the 1-based position of `character` among all characters, or `default` if it is
    /// `None`.
    fn place_of(&self, character: Option<CharacterId>, default: u32) -> u32 {
        character.map_or(default, |character| {
            let (node, index) = self.items.find(character);
            self.items.before(node).all + index + 1
        })
    }
}
