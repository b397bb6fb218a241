//! Three-way merging of text.

use ropey::Rope;

use super::{Merged, ThreeWayMerge};
use crate::ot::{Component, TextEdit, TextOperation};

/// A conflict in which both sides changed the same part of a text in different ways. The merged
/// text contains both versions, in alphabetical order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TextConflict {
    /// The start of the conflict in the merged text, in characters.
    pub position: usize,
    /// The original text, including adjacent text that both sides changed in the same way.
    pub base: String,
    /// The two sides' versions, in the order in which they appear in the merged text.
    pub sides: [String; 2],
}

impl TextConflict {
    /// Returns the edit that replaces both versions with `chosen`. If a text has several conflicts,
    /// resolve them from last to first so that the remaining positions stay valid.
    pub fn resolve(&self, chosen: &str) -> TextEdit {
        TextEdit {
            position: self.position,
            delete_count: self.sides.iter().map(|side| side.chars().count()).sum(),
            insert: chosen.to_owned(),
        }
    }
}

/// Changes are found by [`TextOperation::difference`], which compares lines, and then words and
/// characters within the changed lines. Changes from the two sides conflict if they overlap or
/// insert at the same position. Identical changes are applied once.
impl ThreeWayMerge for Rope {
    type Conflict = TextConflict;

    fn merge(base: &Self, left: &Self, right: &Self) -> Merged<Self> {
        let changes = [left, right].map(|side| changes(&TextOperation::difference(base, side)));
        let mut operation = Vec::new();
        let mut conflicts = Vec::new();
        // These variables track how much of the base has been merged, and the length of the merged
        // text so far.
        let (mut merged, mut position) = (0, 0);
        for region in regions(&changes) {
            operation.push(Component::Retain(region.start - merged));
            operation.push(Component::Delete(region.end - region.start));
            position += region.start - merged;
            merged = region.end;
            let text = region.merge(base);
            if text.sides[0] != text.sides[1] {
                conflicts.push(TextConflict {
                    position: position + text.before.chars().count(),
                    base: base.slice(region.start..region.end).to_string(),
                    sides: text.sides.clone(),
                });
            }
            let [first, second] = text.sides;
            for text in [text.before, first, second, text.after] {
                position += text.chars().count();
                operation.push(Component::Insert(text));
            }
        }
        let mut value = base.clone();
        let operation: TextOperation = operation.into_iter().collect();
        operation
            .apply(&mut value)
            .expect("regions are in the base");
        Merged { value, conflicts }
    }

    fn relocate(conflict: TextConflict, old: &Self, new: &Self) -> TextConflict {
        let changes = changes(&TextOperation::difference(old, new));
        let before = changes
            .iter()
            .take_while(|change| change.end <= conflict.position);
        let (deleted, inserted) = before.fold((0, 0), |(deleted, inserted), change| {
            let len = change.inserted.chars().count();
            (deleted + change.end - change.start, inserted + len)
        });
        TextConflict {
            position: conflict.position - deleted + inserted,
            ..conflict
        }
    }

    fn size_bytes(&self) -> usize {
        self.len_bytes()
    }

    fn delta_bytes(&self, old: &Self) -> usize {
        TextOperation::difference(old, self).size_bytes()
    }
}

/// A part of the base that one side replaced. Positions are in characters.
#[derive(Clone, Debug)]
struct Change {
    start: usize,
    end: usize,
    inserted: String,
}

/// A range of the base text, with the related changes that fall within it.
struct Region<'a> {
    start: usize,
    end: usize,
    /// The changes made by each side.
    changes: [&'a [Change]; 2],
}

/// The merged text of a region.
#[derive(Default)]
struct RegionText {
    before: String,
    /// The parts in which the two sides differ, in alphabetical order. Both are empty if there is
    /// no conflict.
    sides: [String; 2],
    after: String,
}

/// Returns the replacements that an operation makes. Consecutive changes are separated by at least
/// one character.
fn changes(operation: &TextOperation) -> Vec<Change> {
    let mut changes = Vec::new();
    let mut next = Change {
        start: 0,
        end: 0,
        inserted: String::new(),
    };
    for component in operation.components() {
        match component {
            Component::Insert(text) => next.inserted.push_str(text),
            Component::Delete(count) => next.end += count,
            Component::Retain(count) => {
                let start = next.end + count;
                let change = std::mem::replace(
                    &mut next,
                    Change {
                        start,
                        end: start,
                        inserted: String::new(),
                    },
                );
                changes.push(change);
            }
        }
    }
    changes.push(next);
    changes.retain(|change| change.start < change.end || !change.inserted.is_empty());
    changes
}

/// Groups changes from the two sides that overlap or insert at the same position.
fn regions(changes: &[Vec<Change>; 2]) -> Vec<Region<'_>> {
    let mut rest = [&changes[0][..], &changes[1][..]];
    let mut regions = Vec::new();
    let key = |change: &&Change| (change.start, change.end);
    while let Some(first) = rest.iter().filter_map(|side| side.first()).min_by_key(key) {
        let (start, mut end) = (first.start, first.end);
        let mut counts = [0, 0];
        loop {
            let belongs =
                |change: &Change| change.start < end || change.start == start && change.end == end;
            let next = |side: usize| {
                rest[side]
                    .get(counts[side])
                    .filter(|change| belongs(change))
            };
            let Some((side, change)) = (0..2).find_map(|side| Some((side, next(side)?))) else {
                break;
            };
            end = end.max(change.end);
            counts[side] += 1;
        }
        let mut take = |side: usize| {
            let (taken, left) = rest[side].split_at(counts[side]);
            rest[side] = left;
            taken
        };
        regions.push(Region {
            start,
            end,
            changes: [take(0), take(1)],
        });
    }
    regions
}

impl Region<'_> {
    fn merge(&self, base: &Rope) -> RegionText {
        let [left, right] = self.changes.map(|changes| self.text(changes, base));
        let clean = |before| RegionText {
            before,
            ..RegionText::default()
        };
        match self.changes {
            [_, []] => clean(left),
            [[], _] => clean(right),
            _ if left == right => clean(left),
            _ => conflict(&left, &right),
        }
    }

    /// Returns the region's text with one side's changes applied.
    fn text(&self, changes: &[Change], base: &Rope) -> String {
        let mut text = String::new();
        let mut position = self.start;
        for change in changes {
            text.extend(base.slice(position..change.start).chunks());
            text.push_str(&change.inserted);
            position = change.end;
        }
        text.extend(base.slice(position..self.end).chunks());
        text
    }
}

/// Builds the text of a conflict, keeping only one copy of the common prefix and suffix. Otherwise,
/// this conflict would duplicate the shared text, and each later conflict that encloses it would
/// duplicate it again.
fn conflict(left: &str, right: &str) -> RegionText {
    let same = |(left, right): &(char, char)| left == right;
    let len = |(character, _): (char, char)| character.len_utf8();
    let pairs = left.chars().zip(right.chars());
    let before: usize = pairs.take_while(same).map(len).sum();
    let (before, left, right) = (&left[..before], &left[before..], &right[before..]);
    let pairs = left.chars().rev().zip(right.chars().rev());
    let after: usize = pairs.take_while(same).map(len).sum();
    let (left, after) = left.split_at(left.len() - after);
    let right = &right[..right.len() - after.len()];
    // Neither side takes precedence, so the sides are ordered by their text.
    RegionText {
        before: before.to_owned(),
        sides: [left.min(right).to_owned(), left.max(right).to_owned()],
        after: after.to_owned(),
    }
}
