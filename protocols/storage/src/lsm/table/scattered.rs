//! Recovery of the blocks of a table whose index or footer is damaged. The blocks are found
//! sequentially by their checksums.
//!
//! A sealed block records its length at its end, not at its start. The search therefore tries every
//! possible end position, although few positions look like a valid trailer. Blocks that follow a
//! damaged block cannot be found, but this happens only if the table is damaged in two places.

use bytes::Bytes;

use super::super::TableId;
use super::super::tombstones::Tombstones;
use super::sealed::Seal;
use crate::frame::FILE_HEADER_BYTES;

/// The number of sealed blocks after the data blocks. They hold the filter, the range deletes, the
/// index and the properties.
const BEHIND_DATA: usize = 4;

/// The data recovered from a damaged table.
#[derive(Debug)]
pub(in crate::lsm) struct Scattered {
    /// The contents of the data blocks, in order.
    pub(in crate::lsm) blocks: Vec<Bytes>,
    /// The range deletes, or `None` if they were not found.
    pub(in crate::lsm) tombstones: Option<Tombstones>,
    /// The offset of the first block that was not found.
    pub(in crate::lsm) end: u64,
}

impl Scattered {
    /// Finds the blocks in the contents of a file whose footer has been removed.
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
        // If the search stopped early, the last blocks found may include metadata blocks, which
        // cannot be distinguished from data blocks.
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
