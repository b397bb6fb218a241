//! Hints, which hold the directory information for a segment without the values. The [parent
//! module](super) describes the format.

use seedbed_sim::{Disk, DiskError};

use super::HINT_KIND;
use super::record::RECORD_HEADER_BYTES;
use super::segment::FileName;
use crate::frame::{BadEnd, FrameLog, FrameOptions};
use crate::{EngineError, KEY_BYTES_MAX, Lsn, Planted};

const ABOUT: u8 = 1;
const ENTRIES: u8 = 2;

/// The size in bytes of an entry, excluding its key.
const ENTRY_HEADER_BYTES: usize = 1 + 8 + 4 + 4;
/// The approximate payload size of a frame of entries.
const PAYLOAD_BYTES: usize = 64 * 1024;

/// The header of a hint, which identifies the segment that it describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct HintHeader {
    pub(super) id: u64,
    pub(super) segment_bytes: u64,
    /// The position at which the segment's batches end.
    pub(super) to: Lsn,
    pub(super) entries: u64,
}

/// A hint's entry for one record. Entries are in the same order as the segment's records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct HintEntry<'a> {
    pub(super) is_put: bool,
    pub(super) offset: u64,
    pub(super) bytes: u32,
    pub(super) key: &'a [u8],
}

/// The encoded hint entries for a segment's records.
#[derive(Clone, Debug, Default)]
pub(super) struct Entries {
    bytes: Vec<u8>,
    pub(super) count: u64,
}

impl Entries {
    pub(super) fn push(&mut self, entry: HintEntry<'_>) {
        entry.push(&mut self.bytes);
        self.count += 1;
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = HintEntry<'_>> {
        entries_in(&self.bytes)
    }
}

impl HintEntry<'_> {
    fn push(&self, out: &mut Vec<u8>) {
        let mut header = [0; ENTRY_HEADER_BYTES];
        header[0] = u8::from(self.is_put);
        header[1..9].copy_from_slice(&self.offset.to_le_bytes());
        header[9..13].copy_from_slice(&self.bytes.to_le_bytes());
        header[13..].copy_from_slice(&(self.key.len() as u32).to_le_bytes());
        out.extend_from_slice(&header);
        out.extend_from_slice(self.key);
    }
}

/// Writes a segment's hint and returns its length.
pub(super) fn write<'a>(
    disk: &mut dyn Disk,
    name: &FileName,
    about: HintHeader,
    entries: impl Iterator<Item = HintEntry<'a>>,
) -> Result<u64, EngineError> {
    let mut log =
        FrameLog::create_unpublished(disk, &name.hint(), &HINT_KIND, FrameOptions::default())?;
    let written = fill(disk, &mut log, about, entries).and_then(|()| log.publish_unsynced(disk));
    let bytes = log.end();
    match written {
        Ok(()) => log.close(disk).map(|()| bytes),
        Err(error) => {
            log.abandon(disk);
            Err(error)
        }
    }
}

fn fill<'a>(
    disk: &mut dyn Disk,
    log: &mut FrameLog,
    about: HintHeader,
    entries: impl Iterator<Item = HintEntry<'a>>,
) -> Result<(), EngineError> {
    let mut head = vec![ABOUT];
    for number in [about.id, about.segment_bytes, about.to.0, about.entries] {
        head.extend_from_slice(&number.to_le_bytes());
    }
    log.append(disk, &head)?;
    let mut payload = vec![ENTRIES];
    for entry in entries {
        entry.push(&mut payload);
        if payload.len() >= PAYLOAD_BYTES {
            log.append(disk, &payload)?;
            payload.truncate(1);
        }
    }
    if payload.len() > 1 {
        log.append(disk, &payload)?;
    }
    Ok(())
}

/// A hint that has been read, with its header, its encoded entries and its length.
#[derive(Debug)]
pub(super) struct Hint {
    pub(super) about: HintHeader,
    entries: Vec<u8>,
    pub(super) bytes: u64,
}

/// Reads a segment's hint. Returns `None` if the hint is missing or damaged.
pub(super) fn read(
    disk: &mut dyn Disk,
    name: &FileName,
    planted: Planted,
) -> Result<Option<Hint>, EngineError> {
    let name = name.hint();
    // Check for the file first, because opening a frame log would create it.
    match disk.open(&name, seedbed_sim::OpenMode::Existing) {
        Ok(file) => disk.close(file)?,
        Err(DiskError::Killed) => return Err(DiskError::Killed.into()),
        Err(_) => return Ok(None),
    }
    let options = FrameOptions {
        bad_end: BadEnd::IsCorrupt,
        planted,
        ..FrameOptions::default()
    };
    let mut about = None;
    let mut entries = Vec::new();
    let mut on_frame = |_, payload: &[u8]| match (payload.first(), about) {
        (Some(&ABOUT), None) => {
            about = read_about(payload);
            about
                .map(|_| ())
                .ok_or_else(|| "not about a segment".to_owned())
        }
        (Some(&ENTRIES), Some(_)) => {
            entries.extend_from_slice(&payload[1..]);
            Ok(())
        }
        _ => Err("a frame that does not belong in a hint file".to_owned()),
    };
    let opened = FrameLog::open(disk, &name, &HINT_KIND, options, &mut on_frame);
    let log = match opened {
        Ok((log, _)) => log,
        Err(EngineError::Disk(DiskError::Killed)) => return Err(DiskError::Killed.into()),
        Err(_) => return Ok(None),
    };
    let bytes = log.end();
    log.close(disk)?;
    let Some(about) = about else { return Ok(None) };
    let hint = Hint {
        about,
        entries,
        bytes,
    };
    Ok(hint.is_whole().then_some(hint))
}

fn read_about(payload: &[u8]) -> Option<HintHeader> {
    let number = |at: usize| {
        let bytes = payload.get(at..at + 8)?;
        bytes.try_into().ok().map(u64::from_le_bytes)
    };
    Some(HintHeader {
        id: number(1)?,
        segment_bytes: number(9)?,
        to: Lsn(number(17)?),
        entries: number(25)?,
    })
}

impl Hint {
    fn is_whole(&self) -> bool {
        let mut count = 0;
        let mut key_bytes = 0;
        for entry in self.entries() {
            count += 1;
            key_bytes += entry.key.len();
        }
        count == self.about.entries
            && key_bytes + count as usize * ENTRY_HEADER_BYTES == self.entries.len()
    }

    /// Returns the hint's entries, up to the first malformed entry.
    pub(super) fn entries(&self) -> impl Iterator<Item = HintEntry<'_>> {
        entries_in(&self.entries)
    }
}

/// Decodes consecutive entries, stopping at the first malformed entry.
fn entries_in(bytes: &[u8]) -> impl Iterator<Item = HintEntry<'_>> {
    let mut rest = bytes;
    std::iter::from_fn(move || {
        let (header, after) = rest.split_first_chunk::<ENTRY_HEADER_BYTES>()?;
        let number =
            |at: usize| u32::from_le_bytes(header[at..at + 4].try_into().expect("four bytes"));
        let key_bytes = number(13) as usize;
        // The directory cannot hold a zero-length record, and no valid record is shorter than its
        // header.
        let is_record = number(9) as usize >= RECORD_HEADER_BYTES;
        if key_bytes > KEY_BYTES_MAX || header[0] > 1 || !is_record {
            return None;
        }
        let (key, after) = after.split_at_checked(key_bytes)?;
        rest = after;
        Some(HintEntry {
            is_put: header[0] == 1,
            offset: u64::from_le_bytes(header[1..9].try_into().expect("eight bytes")),
            bytes: number(9),
            key,
        })
    })
}
