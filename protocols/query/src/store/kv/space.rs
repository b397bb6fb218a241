//! Key spaces and ranges of keys.

use crate::TableEngine;
use crate::catalog::{Index, Table};
use crate::store::key;

/// The keys of one engine that start with a common prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Space {
    pub(crate) engine: TableEngine,
    /// The table's identifier, or 0 for the store's own records.
    pub(crate) table: u32,
    /// The index's identifier, or 0 for the table's rows.
    pub(crate) index: u32,
    /// A number that the layout or the index chooses.
    pub(crate) part: u32,
}

/// The keys from `from` up to but not including `to`. `None` is the end of the space.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct KeyRange {
    pub(crate) from: Vec<u8>,
    pub(crate) to: Option<Vec<u8>>,
}

impl Space {
    /// Returns part 0 of a table's rows.
    pub(crate) fn of_table(table: &Table) -> Self {
        Self {
            engine: table.engine,
            table: table.id,
            index: 0,
            part: 0,
        }
    }

    /// Returns part 0 of an index.
    pub(crate) fn of_index(table: &Table, index: &Index) -> Self {
        Self {
            index: index.id,
            ..Self::of_table(table)
        }
    }

    /// Returns another part of the same rows or index.
    pub(crate) fn part(self, part: u32) -> Self {
        Self { part, ..self }
    }

    /// Returns a key of this space as the engine holds it.
    pub(super) fn absolute(self, key: &[u8]) -> Vec<u8> {
        let mut absolute = Vec::with_capacity(3 + key.len());
        for number in [self.table, self.index, self.part] {
            key::push_integer(&mut absolute, number.into());
        }
        absolute.extend_from_slice(key);
        absolute
    }
}

impl KeyRange {
    /// All keys of a space.
    pub(crate) const ALL: Self = Self {
        from: Vec::new(),
        to: None,
    };

    /// Returns the range of the keys that start with `prefix`.
    pub(crate) fn prefix(prefix: &[u8]) -> Self {
        let mut to = prefix.to_vec();
        while to.pop_if(|byte| *byte == 0xff).is_some() {}
        if let Some(last) = to.last_mut() {
            *last += 1;
        }
        Self {
            from: prefix.to_vec(),
            to: (!to.is_empty()).then_some(to),
        }
    }

    /// Returns the range of the keys that are at least `from`.
    pub(crate) fn starting_at(from: &[u8]) -> Self {
        let from = from.to_vec();
        Self { from, to: None }
    }

    /// Returns the range from `first` to `last`, including both.
    pub(crate) fn inclusive(first: &[u8], last: &[u8]) -> Self {
        Self {
            from: first.to_vec(),
            to: Some([last, &[0]].concat()),
        }
    }
}
