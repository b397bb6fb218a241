//! The meta pages and the seal, which a commit writes last.

use seedbed_sim::Disk;

use super::store::{Store, Tree};
use crate::frame::{FILE_HEADER_BYTES, FileKind, check_file_header, file_header};
use crate::pages::file::PageFile;
use crate::pages::meta::META_PAGES;
use crate::pages::{PageNo, ReadPages, Root};
use crate::{EngineError, Planted};

/// The header fields that identify the engine's file.
pub(crate) const COW_KIND: FileKind = FileKind {
    magic: *b"seedbcow",
    version: 1,
    name: "a copy-on-write B-tree",
};

/// The page that holds the seal.
pub(super) const SEAL_PAGE: PageNo = PageNo(META_PAGES);
/// The number of pages in the file before the first tree page.
pub(super) const FIRST_PAGES: u32 = META_PAGES + 1;
/// The size of the seal, in bytes.
const SEAL_BYTES: usize = 32;

/// The contents of a meta page, as written by a commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Meta {
    pub(super) number: u64,
    /// The epoch that is held by anything that reads the file through this meta page.
    pub(super) epoch: u64,
    pub(super) batches: u64,
    pub(super) tree: Tree,
    /// The pages of the free list.
    pub(super) list: Vec<PageNo>,
}

impl Meta {
    /// Encodes the engine-specific part of the meta page.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut own = Vec::with_capacity(64);
        for number in [
            self.epoch,
            self.batches,
            self.tree.keys,
            self.tree.live_bytes,
        ] {
            own.extend_from_slice(&number.to_le_bytes());
        }
        let list = self.list.first().copied().unwrap_or_default();
        let numbers = [
            self.tree.root.page.0,
            u32::from(self.tree.root.height),
            self.tree.page_count,
            list.0,
        ];
        for number in numbers {
            own.extend_from_slice(&number.to_le_bytes());
        }
        own
    }

    /// Decodes a meta page. The result includes only the first page of its free list.
    pub(super) fn decode(number: u64, own: &[u8]) -> Self {
        let long = |at: usize| u64::from_le_bytes(own[at..at + 8].try_into().expect("eight bytes"));
        let short = |at: usize| u32::from_le_bytes(own[at..at + 4].try_into().expect("four bytes"));
        let list = PageNo(short(44));
        Self {
            number,
            epoch: long(0),
            batches: long(8),
            tree: Tree {
                root: Root {
                    page: PageNo(short(32)),
                    height: short(36) as u8,
                },
                page_count: short(40),
                keys: long(16),
                live_bytes: long(24),
            },
            list: if list.is_some() {
                vec![list]
            } else {
                Vec::new()
            },
        }
    }
}

/// Encodes the seal that marks the commit `number` as durable.
pub(super) fn seal(number: u64) -> [u8; SEAL_BYTES] {
    let mut bytes = [0; SEAL_BYTES];
    bytes[..FILE_HEADER_BYTES as usize].copy_from_slice(&file_header(&COW_KIND));
    bytes[24..].copy_from_slice(&number.to_le_bytes());
    let crc = crc32fast::hash(&bytes[20..]);
    bytes[16..20].copy_from_slice(&crc.to_le_bytes());
    bytes
}

/// Reads the commit number from the seal, or returns `None` if the seal is torn or corrupt.
pub(super) fn read_seal(
    disk: &mut dyn Disk,
    file: &mut PageFile,
) -> Result<Option<u64>, EngineError> {
    let bytes = file.read_raw(disk, SEAL_PAGE)?;
    let whole = bytes.len() >= SEAL_BYTES
        && check_file_header(&COW_KIND, file.name(), &bytes[..FILE_HEADER_BYTES as usize]).is_ok()
        && bytes[16..20] == crc32fast::hash(&bytes[20..SEAL_BYTES]).to_le_bytes();
    let number = || u64::from_le_bytes(bytes[24..32].try_into().expect("eight bytes"));
    Ok(whole.then(number))
}

/// Returns the number of the next meta page. With a planted bug, the number is chosen so that the
/// current meta page is overwritten.
pub(super) fn next_number(store: &Store) -> u64 {
    if store.is_planted(Planted::CowOverwritesMeta) {
        return store.meta.number + 2;
    }
    store.meta.number + 1
}
