//! The encoding of batches in the redo log's frames, and the rules for redoing them.
//!
//! ```text
//!   part    1u8 · number of the batch u64 · which part u16 · records
//!   batch   2u8 · number of the batch u64 · parts before it u16 · header (48 bytes, after the batch)
//!               · length of the changes u32 · the changes, as in every engine's log · records
//!
//!   record  1u8 set cell     leaf u32 · slot u16 · flags u8 · change u32 · [page of the key's rest u32]
//!           2u8 remove cell  leaf u32 · slot u16
//!           3u8 chain        flags u8 · change u32 · count u32 · pages u32 …
//!           4u8 image        page u32 · lower u16 · upper u16 · bytes 0..lower and upper..4096 of the page
//!           5u8 difference   page u32 · count u16 · (at u16 · length u16 · bytes) …
//!   flags   1: replaces a cell   2: its value is on a chain   4: the chain is the key's, not the value's
//!   change  where in the changes the put begins
//! ```
//!
//! If a batch is too long for one frame, its page images and differences are written in part frames
//! that precede the batch frame. Only the batch frame commits them, so any part frames without a
//! batch frame are leftovers from a crash.
//!
//! Cell updates are redone from the batch's changes, which are already logged for shipping, so a
//! put costs only its key and value plus about twenty bytes. An image is installed regardless of
//! what the file holds, even if the page is torn. A cell or difference record is applied only to a
//! page whose LSN is older than the batch, which makes redo idempotent.

use crate::batch::{self, ChangeView};
use crate::pages::node::LeafCell;
use crate::pages::write::{Put, cell_of};
use crate::pages::{HEADER_BYTES, PAGE_BYTES, Page, PageNo};

use seedbed_codec::ReadError;

use super::header::{HEADER_BYTES as TREE_HEADER_BYTES, Header};

const PART: u8 = 1;
const BATCH: u8 = 2;
const SET_CELL: u8 = 1;
const REMOVE_CELL: u8 = 2;
const CHAIN: u8 = 3;
const IMAGE: u8 = 4;
const DIFFERENCE: u8 = 5;
const REPLACES: u8 = 1;
const VALUE_CHAINED: u8 = 2;
const OF_KEY: u8 = 4;

/// The size in bytes of a batch frame's payload, excluding its changes and records.
pub(super) const BATCH_HEAD_BYTES: usize = 15 + TREE_HEADER_BYTES;

/// The minimum gap in bytes between two changed ranges of a page. Ranges that are closer together
/// are merged.
const GAP_MIN: usize = 8;

/// An operation on a leaf's cell. A batch records these operations in order.
#[derive(Clone, Debug)]
pub(super) enum CellOp {
    /// A cell was set by one of the batch's changes.
    Set {
        /// The offset of the change within the batch's encoded changes.
        change: u32,
        put: Put,
    },
    Remove {
        leaf: PageNo,
        slot: usize,
    },
}

/// Appends the header of a part frame to `out`.
pub(super) fn part_head(number: u64, part: u16, out: &mut Vec<u8>) {
    out.push(PART);
    out.extend_from_slice(&number.to_le_bytes());
    out.extend_from_slice(&part.to_le_bytes());
}

/// Appends the header of a batch frame and the batch's changes to `out`.
pub(super) fn batch_head(
    number: u64,
    parts: u16,
    header: &Header,
    changes: &[u8],
    out: &mut Vec<u8>,
) {
    out.push(BATCH);
    out.extend_from_slice(&number.to_le_bytes());
    out.extend_from_slice(&parts.to_le_bytes());
    out.extend_from_slice(&header.encode());
    out.extend_from_slice(&(changes.len() as u32).to_le_bytes());
    out.extend_from_slice(changes);
}

/// Appends the records for a cell that was set and for any page chains created for it.
/// `is_in_place` indicates that the leaf's changes are logged only as cell records.
pub(super) fn push_set(change: u32, put: &Put, is_in_place: bool, out: &mut Vec<u8>) {
    let chained = if put.value_chain.is_empty() {
        0
    } else {
        VALUE_CHAINED
    };
    for (flags, pages) in [(OF_KEY, &put.key_chain), (0, &put.value_chain)] {
        if !pages.is_empty() {
            out.push(CHAIN);
            out.push(flags);
            out.extend_from_slice(&change.to_le_bytes());
            out.extend_from_slice(&(pages.len() as u32).to_le_bytes());
            pages
                .iter()
                .for_each(|page| out.extend_from_slice(&page.0.to_le_bytes()));
        }
    }
    if is_in_place {
        let replaces = if put.replaced.is_some() { REPLACES } else { 0 };
        out.push(SET_CELL);
        out.extend_from_slice(&put.leaf.0.to_le_bytes());
        out.extend_from_slice(&(put.slot as u16).to_le_bytes());
        out.push(replaces | chained);
        out.extend_from_slice(&change.to_le_bytes());
        if let Some(rest) = put.key_rest {
            out.extend_from_slice(&rest.0.to_le_bytes());
        }
        if let Some(first) = put.value_chain.first() {
            out.extend_from_slice(&first.0.to_le_bytes());
        }
    }
}

pub(super) fn push_remove(leaf: PageNo, slot: usize, out: &mut Vec<u8>) {
    out.push(REMOVE_CELL);
    out.extend_from_slice(&leaf.0.to_le_bytes());
    out.extend_from_slice(&(slot as u16).to_le_bytes());
}

/// Appends an image of the page, omitting its unused space.
pub(super) fn push_image(no: PageNo, page: &Page, out: &mut Vec<u8>) {
    let (lower, upper) = page.parts();
    out.push(IMAGE);
    out.extend_from_slice(&no.0.to_le_bytes());
    out.extend_from_slice(&(lower as u16).to_le_bytes());
    out.extend_from_slice(&(upper as u16).to_le_bytes());
    out.extend_from_slice(&page.bytes()[..lower]);
    out.extend_from_slice(&page.bytes()[upper..]);
}

/// Appends the differences between two versions of a page, or a full image if that is shorter.
///
/// Bytes in the unused space of `before` always count as different, because a page restored from an
/// image has zeros there instead of the original page's leftover bytes.
pub(super) fn push_difference(no: PageNo, before: &Page, after: &Page, out: &mut Vec<u8>) {
    let ((lower, upper), (old_lower, old_upper)) = (after.parts(), before.parts());
    let mut ranges = Vec::new();
    different(before, after, 4..lower.min(old_lower), &mut ranges);
    add(lower.min(old_lower)..lower, &mut ranges);
    add(upper..upper.max(old_upper), &mut ranges);
    different(before, after, upper.max(old_upper)..PAGE_BYTES, &mut ranges);
    let bytes: usize = ranges.iter().map(|range| 4 + range.len()).sum();
    if bytes > lower + PAGE_BYTES - upper {
        return push_image(no, after, out);
    }
    out.push(DIFFERENCE);
    out.extend_from_slice(&no.0.to_le_bytes());
    out.extend_from_slice(&(ranges.len() as u16).to_le_bytes());
    for range in ranges {
        out.extend_from_slice(&(range.start as u16).to_le_bytes());
        out.extend_from_slice(&(range.len() as u16).to_le_bytes());
        out.extend_from_slice(&after.bytes()[range]);
    }
}

type Range = std::ops::Range<usize>;

/// Appends a range to `ranges`, merging it with the last range if they are close.
fn add(range: Range, ranges: &mut Vec<Range>) {
    if range.is_empty() {
        return;
    }
    match ranges.last_mut() {
        Some(last) if range.start < last.end + GAP_MIN => last.end = range.end,
        _ => ranges.push(range),
    }
}

fn different(before: &Page, after: &Page, within: Range, ranges: &mut Vec<Range>) {
    let (before, after) = (before.bytes(), after.bytes());
    let mut at = within.start;
    while at < within.end {
        let end = (at + 64).min(within.end);
        if before[at..end] != after[at..end] {
            for byte in at..end {
                if before[byte] != after[byte] {
                    add(byte..byte + 1, ranges);
                }
            }
        }
        at = end;
    }
}

/// A decoded frame payload.
#[derive(Clone, Copy, Debug)]
pub(super) enum Payload<'a> {
    Part {
        number: u64,
        part: u16,
        records: &'a [u8],
    },
    Batch {
        number: u64,
        parts: u16,
        header: Header,
        changes: &'a [u8],
        records: &'a [u8],
    },
}

impl<'a> Payload<'a> {
    pub(super) fn read(payload: &'a [u8]) -> Result<Self, String> {
        let mut rest = Reader::new(payload);
        let kind = rest.u8()?;
        let number = rest.u64()?;
        let parts = rest.u16()?;
        match kind {
            PART => Ok(Self::Part {
                number,
                part: parts,
                records: rest.0.rest(),
            }),
            BATCH => {
                let header = rest.take(TREE_HEADER_BYTES)?.try_into().expect("as long");
                let len = rest.u32()? as usize;
                Ok(Self::Batch {
                    number,
                    parts,
                    header: Header::decode(header),
                    changes: rest.take(len)?,
                    records: rest.0.rest(),
                })
            }
            other => Err(format!("a frame has the unknown tag {other}")),
        }
    }
}

/// A decoded redo record.
#[derive(Debug)]
pub(super) enum Record<'a> {
    Set {
        leaf: PageNo,
        slot: usize,
        replaces: bool,
        cell: LeafCell<'a>,
    },
    Remove {
        leaf: PageNo,
        slot: usize,
    },
    Chain {
        bytes: &'a [u8],
        pages: Vec<PageNo>,
    },
    Image {
        no: PageNo,
        page: Box<Page>,
    },
    Difference {
        no: PageNo,
        pieces: Vec<(usize, &'a [u8])>,
    },
}

/// Returns the records of a payload in order. The iterator ends after the first error.
pub(super) fn records<'a>(
    records: &'a [u8],
    changes: &'a [u8],
) -> impl Iterator<Item = Result<Record<'a>, String>> {
    let mut rest = Reader::new(records);
    std::iter::from_fn(move || {
        if rest.0.rest().is_empty() {
            return None;
        }
        let record = rest.record(changes);
        if record.is_err() {
            rest = Reader::new(&[]);
        }
        Some(record)
    })
}

/// Reads the records of a frame.
struct Reader<'a>(seedbed_codec::Reader<'a>);

fn overrun(_: ReadError) -> String {
    "a record is longer than its frame".to_owned()
}

impl<'a> Reader<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        Self(seedbed_codec::Reader::new(bytes))
    }

    fn take(&mut self, bytes: usize) -> Result<&'a [u8], String> {
        self.0.take(bytes).map_err(overrun)
    }

    fn u8(&mut self) -> Result<u8, String> {
        self.0.u8().map_err(overrun)
    }

    fn u16(&mut self) -> Result<u16, String> {
        self.0.u16().map_err(overrun)
    }

    fn u32(&mut self) -> Result<u32, String> {
        self.0.u32().map_err(overrun)
    }

    fn u64(&mut self) -> Result<u64, String> {
        self.0.u64().map_err(overrun)
    }

    fn page(&mut self) -> Result<PageNo, String> {
        Ok(PageNo(self.u32()?))
    }

    fn record(&mut self, changes: &'a [u8]) -> Result<Record<'a>, String> {
        match self.u8()? {
            SET_CELL => self.set_cell(changes),
            REMOVE_CELL => Ok(Record::Remove {
                leaf: self.page()?,
                slot: usize::from(self.u16()?),
            }),
            CHAIN => {
                let flags = self.u8()?;
                let (key, value) = put_at(changes, self.u32()?)?;
                let count = self.u32()? as usize;
                let pages = self.take(count.saturating_mul(4))?.chunks_exact(4);
                let pages = pages
                    .map(|page| PageNo(u32::from_le_bytes(page.try_into().expect("four bytes"))));
                let bytes = if flags & OF_KEY == 0 {
                    value
                } else {
                    key.get(crate::pages::KEY_INLINE_BYTES..)
                        .unwrap_or_default()
                };
                let pages: Vec<_> = pages.collect();
                if pages.len() != crate::pages::chain::page_count(bytes.len()) {
                    return Err("an overflow chain has the wrong number of pages".to_owned());
                }
                Ok(Record::Chain { bytes, pages })
            }
            IMAGE => {
                let no = self.page()?;
                let (lower, upper) = (usize::from(self.u16()?), usize::from(self.u16()?));
                if lower < HEADER_BYTES || lower > upper || upper > PAGE_BYTES {
                    return Err(format!(
                        "a page image with the invalid bounds {lower} and {upper}"
                    ));
                }
                let mut page = Box::new(Page::zeroed());
                page.bytes_mut()[..lower].copy_from_slice(self.take(lower)?);
                page.bytes_mut()[upper..].copy_from_slice(self.take(PAGE_BYTES - upper)?);
                Ok(Record::Image { no, page })
            }
            DIFFERENCE => {
                let no = self.page()?;
                let mut pieces = Vec::new();
                for _ in 0..self.u16()? {
                    let (at, len) = (usize::from(self.u16()?), usize::from(self.u16()?));
                    if at + len > PAGE_BYTES {
                        return Err(format!("{len} bytes at offset {at} do not fit in a page"));
                    }
                    pieces.push((at, self.take(len)?));
                }
                Ok(Record::Difference { no, pieces })
            }
            other => Err(format!("a record has the unknown tag {other}")),
        }
    }

    fn set_cell(&mut self, changes: &'a [u8]) -> Result<Record<'a>, String> {
        let (leaf, slot, flags) = (self.page()?, usize::from(self.u16()?), self.u8()?);
        let (key, value) = put_at(changes, self.u32()?)?;
        let rest = if key.len() > crate::pages::KEY_INLINE_BYTES {
            Some(self.page()?)
        } else {
            None
        };
        let chain = if flags & VALUE_CHAINED != 0 {
            Some(self.page()?)
        } else {
            None
        };
        Ok(Record::Set {
            leaf,
            slot,
            replaces: flags & REPLACES != 0,
            cell: cell_of(key, value, rest, chain),
        })
    }
}

/// Returns the key and value of the put that starts at offset `at` in `changes`.
fn put_at(changes: &[u8], at: u32) -> Result<(&[u8], &[u8]), String> {
    let from = changes
        .get(at as usize..)
        .ok_or("a record points past the changes")?;
    match batch::changes(from).next() {
        Some(Ok(ChangeView::Put(key, value))) => Ok((key, value)),
        Some(Err(what)) => Err(what),
        _ => Err("a record points to a change that is not a put".to_owned()),
    }
}
