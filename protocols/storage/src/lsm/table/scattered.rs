//! The blocks of a table whose index or footer is damaged: found one after the other, by their checksums.
//!
//! A sealed block does not say at its beginning how long it is, but at its end; so every place where one could end is tried, and few of
//! them look like an end. Behind a block that is damaged itself nothing is found: then two places of one table are.

use bytes::Bytes;

use super::super::TableId;
use super::super::tombstones::Tombstones;
use super::sealed::Seal;
use crate::frame::FILE_HEADER_BYTES;

/// Sealed blocks behind the data blocks: the filter, the range deletes, the index, the properties.
const BEHIND_DATA: usize = 4;

/// What was found of a table.
#[derive(Debug)]
pub(in crate::lsm) struct Scattered {
    /// The contents of data blocks, in their order.
    pub(in crate::lsm) blocks: Vec<Bytes>,
    /// The range deletes; `None`: they were not found.
    pub(in crate::lsm) tombstones: Option<Tombstones>,
    /// Where the first block is that was not found.
    pub(in crate::lsm) end: u64,
}

impl Scattered {
    /// Finds the blocks of a file, whose footer was cut off.
    pub(in crate::lsm) fn find(file: &Bytes, id: TableId) -> Self {
        let mut at = FILE_HEADER_BYTES as usize;
        let mut blocks = Vec::new();
        while at < file.len() {
            let seal = Seal {
                id,
                offset: at as u64,
                ignores_checksums: false,
            };
            let Some((bytes, content)) = seal.find_end(&file.slice(at..)) else {
                break;
            };
            at += bytes;
            blocks.push(content);
        }
        // Short of the end some of those behind the data may be among them, and nobody can tell which.
        let behind = blocks.split_off(blocks.len().saturating_sub(BEHIND_DATA));
        let is_whole = at >= file.len() && behind.len() == BEHIND_DATA;
        Self {
            blocks,
            tombstones: behind
                .get(1)
                .filter(|_| is_whole)
                .and_then(Tombstones::decode),
            end: at as u64,
        }
    }
}
