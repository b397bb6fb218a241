//! The two meta pages at the start of a page file, which are the entry point to everything else in
//! the file.
//!
//! ```text
//!   0..16     magic, version and checksum, as in every framed file, so an unknown version is identified and rejected
//!   16..20    CRC of the slot (u32, not stored), bytes 0..16 and bytes 20..4096
//!   24..32    number: the page with the greater number is current
//!   32..      engine-specific data
//! ```
//!
//! The two pages are written alternately, so one of them is always intact after a power failure.

use seedbed_sim::Disk;

use super::file::PageFile;
use super::{PAGE_BYTES, PageNo};
use crate::EngineError;
use crate::frame::{FILE_HEADER_BYTES, FileKind, check_file_header, file_header};

/// The number of meta pages, which precede the tree's pages in the file.
pub(crate) const META_PAGES: u32 = 2;
/// The offset of the engine-specific data in a meta page.
const OWN: usize = 32;

/// Returns the slot for the meta page with the given number.
fn slot_of(number: u64) -> PageNo {
    PageNo((number % u64::from(META_PAGES)) as u32)
}

/// Encodes the meta page with the given number.
pub(crate) fn encode(kind: &FileKind, number: u64, own: &[u8]) -> [u8; PAGE_BYTES] {
    let mut bytes = [0; PAGE_BYTES];
    bytes[..FILE_HEADER_BYTES as usize].copy_from_slice(&file_header(kind));
    bytes[24..32].copy_from_slice(&number.to_le_bytes());
    bytes[OWN..OWN + own.len()].copy_from_slice(own);
    let crc = crc(&bytes, slot_of(number));
    bytes[16..20].copy_from_slice(&crc.to_le_bytes());
    bytes
}

fn crc(bytes: &[u8], slot: PageNo) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&slot.0.to_le_bytes());
    hasher.update(&bytes[..16]);
    hasher.update(&bytes[20..]);
    hasher.finalize()
}

/// Writes the meta page with the given number, without syncing it.
pub(crate) fn write(
    disk: &mut dyn Disk,
    file: &mut PageFile,
    kind: &FileKind,
    number: u64,
    own: &[u8],
) -> Result<(), EngineError> {
    file.write_raw(disk, slot_of(number), &encode(kind, number, own))
}

/// Reads the meta page in a slot, and returns its number and contents.
fn read_slot(
    disk: &mut dyn Disk,
    file: &mut PageFile,
    kind: &FileKind,
    slot: PageNo,
) -> Result<(u64, Vec<u8>), EngineError> {
    let bytes = file.read_raw(disk, slot)?;
    let header = &bytes[..bytes.len().min(FILE_HEADER_BYTES as usize)];
    check_file_header(kind, file.name(), header)?;
    if bytes.len() < PAGE_BYTES || bytes[16..20] != crc(&bytes, slot).to_le_bytes() {
        return Err(file.corrupt(slot, "the meta page fails its checksum"));
    }
    let number = u64::from_le_bytes(bytes[24..32].try_into().expect("eight bytes"));
    if slot_of(number) != slot {
        return Err(file.corrupt(slot, "the meta page of another slot"));
    }
    Ok((number, bytes[OWN..].to_vec()))
}

/// Reads the current meta page, which is the intact one with the greater number.
///
/// # Errors
/// Returns [`EngineError::Format`] if the file is of another kind or version, or
/// [`EngineError::Corrupt`] if neither meta page is intact.
pub(crate) fn read(
    disk: &mut dyn Disk,
    file: &mut PageFile,
    kind: &FileKind,
) -> Result<(u64, Vec<u8>), EngineError> {
    let first = read_slot(disk, file, kind, PageNo(0));
    let second = read_slot(disk, file, kind, PageNo(1));
    match (first, second) {
        (Ok(first), Ok(second)) => Ok(if first.0 > second.0 { first } else { second }),
        (Err(error @ EngineError::Disk(_)), _) | (_, Err(error @ EngineError::Disk(_))) => {
            Err(error)
        }
        (Ok(_), Err(error @ EngineError::Format { .. })) => Err(error),
        (Ok(found), Err(_)) => Ok(found),
        (Err(error @ EngineError::Format { .. }), _) => Err(error),
        (Err(_), Ok(found)) => Ok(found),
        (Err(error), Err(_)) => Err(error),
    }
}

/// Returns the newest intact meta page, with a flag that indicates whether a newer meta page is
/// damaged. Returns `None` if neither page is intact.
pub(crate) fn newest_whole(
    disk: &mut dyn Disk,
    file: &mut PageFile,
    kind: &FileKind,
) -> Result<Option<(u64, Vec<u8>, bool)>, EngineError> {
    let mut newest: Option<(u64, Vec<u8>)> = None;
    let mut damaged = None;
    for slot in [PageNo(0), PageNo(1)] {
        match read_slot(disk, file, kind, slot) {
            Ok(found) if newest.as_ref().is_none_or(|it| it.0 < found.0) => newest = Some(found),
            Ok(_) => {}
            Err(error @ EngineError::Disk(_)) => return Err(error),
            Err(_) => damaged = Some(slot),
        }
    }
    let Some((number, own)) = newest else {
        return Ok(None);
    };
    // The damaged page's number may itself be corrupt. Its age is then unknown, so it is assumed to
    // be newer.
    let is_older = match damaged {
        None => true,
        Some(slot) => {
            let bytes = file.read_raw(disk, slot)?;
            let said = bytes.get(24..32).and_then(|it| it.try_into().ok());
            said.map(u64::from_le_bytes) == number.checked_sub(1)
        }
    };
    Ok(Some((number, own, !is_older)))
}

/// Returns whether the meta page that precedes `number` is intact.
pub(crate) fn is_whole_before(
    disk: &mut dyn Disk,
    file: &mut PageFile,
    kind: &FileKind,
    number: u64,
) -> Result<bool, EngineError> {
    let Some(before) = number.checked_sub(1) else {
        return Ok(false);
    };
    match read_slot(disk, file, kind, slot_of(before)) {
        Ok((found, _)) => Ok(found == before),
        Err(error @ EngineError::Disk(_)) => Err(error),
        Err(_) => Ok(false),
    }
}

/// Checks that the newest meta page has the given number, and that the other is also intact unless
/// a crash has torn it.
pub(crate) fn verify(
    disk: &mut dyn Disk,
    file: &mut PageFile,
    kind: &FileKind,
    number: u64,
    is_other_torn: bool,
) -> Result<(), EngineError> {
    let (found, _) = read_slot(disk, file, kind, slot_of(number))?;
    if found != number {
        let what = format!("found meta page {found} where {number} was written");
        return Err(file.corrupt(slot_of(number), &what));
    }
    if !is_other_torn && !is_whole_before(disk, file, kind, number)? {
        return Err(file.corrupt(slot_of(number + 1), "the previous meta page is damaged"));
    }
    Ok(())
}
