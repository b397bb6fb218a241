//! The keys in each part of a small engine, from which lessons draw its structure.

use bytes::Bytes;
use seedbed_sim::Disk;

use crate::EngineError;
use crate::pages::{Kind, PageNo, PageRef, ReadPages};

/// A memtable, a table, a segment or a page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Piece {
    /// The name, such as `table 3`.
    pub name: String,
    /// The number in the name, or 0 for a memtable.
    pub number: u64,
    /// The records, in the order in which they are stored.
    pub records: Vec<PieceRecord>,
    /// The upper limit of each block of a table, or the separators of an inner page.
    pub index: Vec<Bytes>,
    /// Whether a table's Bloom filter lets the given key pass, if the table has one.
    pub passes_filter: Option<bool>,
}

/// A record of a [`Piece`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PieceRecord {
    /// The key.
    pub key: Bytes,
    /// The value, or `None` for a tombstone. The values in pages are left empty.
    pub value: Option<Bytes>,
    /// The record's position in its segment, if the hash index points to it.
    pub offset: Option<u64>,
}

impl Piece {
    pub(crate) fn named(name: String) -> Self {
        Self {
            name,
            ..Self::default()
        }
    }

    pub(crate) fn numbered(noun: &str, number: u64) -> Self {
        Self {
            number,
            ..Self::named(format!("{noun} {number}"))
        }
    }

    pub(crate) fn add(&mut self, key: &[u8], value: Option<&[u8]>, offset: Option<u64>) {
        let (key, value) = (
            Bytes::copy_from_slice(key),
            value.map(Bytes::copy_from_slice),
        );
        self.records.push(PieceRecord { key, value, offset });
    }
}

/// Returns the page `no`, followed by its subtrees in key order.
pub(crate) fn of_tree(
    store: &mut impl ReadPages,
    disk: &mut dyn Disk,
    no: PageNo,
) -> Result<Vec<Piece>, EngineError> {
    let page = PageRef::clone(store.page(disk, no)?);
    let mut pieces = vec![Piece::numbered("page", no.0.into())];
    let keys = (0..page.count()).map(|it| page.key(it).inline);
    if page.kind() == Some(Kind::Inner) {
        pieces[0].index.extend(keys.map(Bytes::copy_from_slice));
        for position in 0..=page.count() {
            pieces.extend(of_tree(store, disk, page.child(position))?);
        }
    } else {
        keys.for_each(|key| pieces[0].add(key, Some(&[]), None));
    }
    Ok(pieces)
}
