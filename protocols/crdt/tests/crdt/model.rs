//! A reference model that computes a replica's expected value from the updates that it has seen,
//! without merging.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::execution::{Applied, Execution};
use seedbed_crdt::crdt::{Content, DataType, Update};

/// Returns the content that a user should read from a replica that has seen the `known` updates and
/// all their causal predecessors.
pub(super) fn content(
    data_type: DataType,
    execution: &Execution,
    known: &BTreeSet<usize>,
) -> Content {
    let model = Model {
        updates: &execution.updates,
        known,
    };
    match data_type {
        DataType::LastWriterWinsRegister => model.latest_write(),
        DataType::TwoPhaseSet => model.added_and_never_removed(),
        DataType::RemoveWinsSet => model.undisputed_adds(),
        _ => model.remaining(),
    }
}

struct Model<'a> {
    updates: &'a [Applied],
    known: &'a BTreeSet<usize>,
}

/// The innermost update in a chain of nested field updates, together with its path.
struct Leaf<'a> {
    number: usize,
    path: Vec<&'a Bytes>,
    update: &'a Update,
}

impl<'a> Model<'a> {
    fn latest_write(&self) -> Content {
        let writes = self.known.iter().map(|number| {
            let Applied { origin, update, .. } = &self.updates[*number];
            let Update::Put(value) = update else {
                panic!("{update:?} is no write");
            };
            (origin.time, value)
        });
        let latest = writes.max().map(|(_, value)| value.clone());
        Content::Values(latest.into_iter().collect())
    }

    fn added_and_never_removed(&self) -> Content {
        let known = || {
            self.known
                .iter()
                .map(|number| &self.updates[*number].update)
        };
        let added: BTreeSet<&Bytes> = known().filter_map(added_element).collect();
        let removed: BTreeSet<&Bytes> = known().filter_map(removed_element).collect();
        Content::Elements(added.difference(&removed).copied().cloned().collect())
    }

    /// Returns the elements whose latest updates are all adds.
    fn undisputed_adds(&self) -> Content {
        let element = |number: &usize| {
            let update = &self.updates[*number].update;
            added_element(update).or_else(|| removed_element(update))
        };
        let latest = self.known.iter().filter(|number| {
            let newer = self
                .known
                .iter()
                .filter(|it| element(it) == element(number));
            !newer.into_iter().any(|it| self.knew(*it, **number))
        });
        let mut elements: BTreeMap<&Bytes, bool> = BTreeMap::new();
        for number in latest {
            let is_add = added_element(&self.updates[*number].update).is_some();
            let element = element(number).expect("an update of a set");
            *elements.entry(element).or_insert(true) &= is_add;
        }
        let added = elements.into_iter().filter(|(_, is_added)| *is_added);
        Content::Elements(added.map(|(element, _)| element.clone()).collect())
    }

    /// Returns the content created by updates that no causally later update has replaced.
    fn remaining(&self) -> Content {
        let leaves: Vec<Leaf<'_>> = self.known.iter().map(|number| self.leaf(*number)).collect();
        let remaining = leaves.iter().filter(|leaf| {
            let creates =
                is_count(leaf.update) || matches!(leaf.update, Update::Put(_) | Update::Add(_));
            creates && !leaves.iter().any(|newer| self.replaces(newer, leaf))
        });
        let remaining: Vec<&Leaf<'_>> = remaining.collect();
        match self.updates.first().map(|it| it.delta.data_type()) {
            Some(DataType::Map) => self.fields(&remaining, 0),
            Some(data_type) => self.value(&remaining, data_type),
            None => panic!("an execution without updates has no type"),
        }
    }

    fn value(&self, leaves: &[&Leaf<'_>], data_type: DataType) -> Content {
        match data_type {
            DataType::MultiValueRegister => self.values(leaves),
            DataType::GrowOnlySet | DataType::TombstoneSet | DataType::AddWinsSet => {
                Self::elements(leaves)
            }
            _ => self.total(leaves),
        }
    }

    /// Returns the fields of the map found by following these updates' paths to nesting level
    /// `depth`.
    fn fields(&self, leaves: &[&Leaf<'_>], depth: usize) -> Content {
        let mut fields: BTreeMap<(&Bytes, usize), Vec<&Leaf<'_>>> = BTreeMap::new();
        for leaf in leaves {
            // Fields with the same name are sorted by type.
            let order = match leaf.update {
                _ if leaf.path.len() > depth + 1 => 3,
                Update::Add(_) => 2,
                Update::Put(_) => 1,
                _ => 0,
            };
            fields
                .entry((leaf.path[depth], order))
                .or_default()
                .push(leaf);
        }
        let fields = fields.into_iter().map(|((name, order), leaves)| {
            let content = match order {
                3 => self.fields(&leaves, depth + 1),
                2 => Self::elements(&leaves),
                1 => self.values(&leaves),
                _ => self.total(&leaves),
            };
            (name.clone(), content)
        });
        Content::Fields(fields.collect())
    }

    fn elements(leaves: &[&Leaf<'_>]) -> Content {
        let elements = leaves.iter().filter_map(|leaf| added_element(leaf.update));
        let elements: BTreeSet<&Bytes> = elements.collect();
        Content::Elements(elements.into_iter().cloned().collect())
    }

    fn values(&self, leaves: &[&Leaf<'_>]) -> Content {
        let by_dot = leaves.iter().map(|leaf| {
            let Update::Put(value) = leaf.update else {
                panic!("{:?} is no write", leaf.update);
            };
            ((self.updates[leaf.number].replica, leaf.number), value)
        });
        let by_dot: BTreeMap<_, _> = by_dot.collect();
        Content::Values(by_dot.into_values().cloned().collect())
    }

    fn total(&self, leaves: &[&Leaf<'_>]) -> Content {
        let mut totals = BTreeMap::new();
        for leaf in leaves {
            totals.insert(self.updates[leaf.number].replica, self.count_until(leaf));
        }
        Content::Number(totals.values().sum())
    }

    /// Returns a replica's running total up to this update. The total is counted from the start, or
    /// from when the replica learned that the counter had been removed.
    fn count_until(&self, leaf: &Leaf<'_>) -> i128 {
        let Applied { past, replica, .. } = &self.updates[leaf.number];
        let amount = match leaf.update {
            Update::Increment(amount) => i128::from(*amount),
            Update::Decrement(amount) => -i128::from(*amount),
            _ => panic!("{:?} doesn't count", leaf.update),
        };
        let earlier = past.iter().rev().map(|number| self.leaf(*number));
        let mut own = earlier.filter(|it| {
            let is_own = self.updates[it.number].replica == *replica;
            is_own && it.path == leaf.path && is_count(it.update)
        });
        let is_removed = |it: &Leaf<'_>| {
            let mut known = past.iter().map(|number| self.leaf(*number));
            known.any(|newer| self.replaces(&newer, it))
        };
        let last = own.next().filter(|last| !is_removed(last));
        amount + last.map_or(0, |last| self.count_until(&last))
    }

    fn leaf(&self, number: usize) -> Leaf<'a> {
        let mut path = Vec::new();
        let mut update = &self.updates[number].update;
        while let Update::Field {
            name,
            update: inner,
        } = update
        {
            path.push(name);
            update = inner;
        }
        if let Update::RemoveField(name) = update {
            path.push(name);
        }
        Leaf {
            number,
            path,
            update,
        }
    }

    /// Returns whether `newer` observed the update `older` and supersedes its effect.
    fn replaces(&self, newer: &Leaf<'_>, older: &Leaf<'_>) -> bool {
        let does = match (newer.update, older.update) {
            (Update::RemoveField(_), _) => older.path.starts_with(&newer.path),
            (Update::Put(_), Update::Put(_)) => newer.path == older.path,
            (Update::Add(newest) | Update::Remove(newest), Update::Add(added)) => {
                newer.path == older.path && newest == added
            }
            // A counter holds one total per replica, and each update overwrites the total of the
            // replica that made it.
            (newest, older_count) if is_count(newest) && is_count(older_count) => {
                let replica = |leaf: &Leaf<'_>| self.updates[leaf.number].replica;
                newer.path == older.path && replica(newer) == replica(older)
            }
            _ => false,
        };
        does && self.knew(newer.number, older.number)
    }

    fn knew(&self, newer: usize, older: usize) -> bool {
        self.updates[newer].past.contains(&older)
    }
}

fn is_count(update: &Update) -> bool {
    matches!(update, Update::Increment(_) | Update::Decrement(_))
}

fn added_element(update: &Update) -> Option<&Bytes> {
    match update {
        Update::Add(element) => Some(element),
        _ => None,
    }
}

fn removed_element(update: &Update) -> Option<&Bytes> {
    match update {
        Update::Remove(element) => Some(element),
        _ => None,
    }
}
