//! A copy of a replica's state on its way into another: for one that has nothing, or that lacks what no log has any more.
//!
//! The copy comes in parts, and goes into a file of its own first. What the replica had stays as it is, and serves, until the
//! copy is whole. A crash at any moment leaves one of three things, told apart by the file's name:
//!
//! ```text
//!   copy.part    it is coming in           a crash leaves the parts that were durable, and the rest is asked for
//!      │  rename, when it is whole and durable
//!   copy.whole   it takes the place of     a crash lets it begin again: everything else is removed, the log begins after the
//!      │         everything else           entry that the copy is bound to, and the engine is filled
//!      ├─► removed, when the engine is durable
//!   copy.base    (an engine in memory)     it is filled from the copy at each start, and then from the log
//! ```
//!
//! The files are framed as [`frame`](crate::storage::frame) says, with the magic `seedcopy` and version 1. Numbers are
//! little-endian. A frame's payload is one of
//!
//! ```text
//!   begins   1u8 · index u64 · epoch u64               the first: the copy is of the state after this entry
//!   rows     2u8 · rows of: length of the key u32 · of the value u32 · key · value
//!   ends     3u8 · index u64 · epoch u64               the last: the entry after which the log goes on
//! ```
//!
//! A copy says twice which entry it belongs to, and should say the same. Where rows are copied while they change, without a
//! snapshot, it can't: what the first rows are is older than what the last ones are.

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError, OpenMode};

use super::log::{EntryId, Epoch, LogIndex};
use crate::storage::frame::{FileKind, FrameLog, OnCorruption};
use crate::storage::{EngineError, Row};

const PART_NAME: &str = "copy.part";
const WHOLE_NAME: &str = "copy.whole";
const BASE_NAME: &str = "copy.base";

/// What the header of a copy's file says.
const FILE_KIND: FileKind = FileKind {
    magic: *b"seedcopy",
    version: 1,
    name: "a copy of a replica's state",
};

const BEGINS: u8 = 1;
const ROWS: u8 = 2;
const ENDS: u8 = 3;

/// A copy in its file.
#[derive(Clone, Debug)]
pub struct Copy {
    frames: FrameLog,
    of: EntryId,
    /// Where the parts stand in the file.
    parts: Vec<u64>,
    /// The last key that has come.
    last_key: Option<Bytes>,
    ends: Option<EntryId>,
}

/// Whether a file of this name is a copy.
pub fn is_file_of_copy(name: &str) -> bool {
    let name = name.strip_suffix(".new").unwrap_or(name);
    [PART_NAME, WHOLE_NAME, BASE_NAME].contains(&name)
}

impl Copy {
    /// Begins a file for a copy of the state after this entry, in the place of one that was never whole.
    pub fn begin(disk: &mut dyn Disk, of: EntryId) -> Result<Self, EngineError> {
        match disk.remove(PART_NAME) {
            Ok(()) | Err(DiskError::NotFound(_)) => {}
            Err(error) => return Err(error.into()),
        }
        let mut nothing = |_, _: &[u8]| Ok(());
        let refuse = OnCorruption::Refuse;
        let (mut frames, _) = FrameLog::open(disk, PART_NAME, &FILE_KIND, refuse, &mut nothing)?;
        frames.append(disk, &encode_id(BEGINS, of))?;
        Ok(Self {
            frames,
            of,
            parts: Vec::new(),
            last_key: None,
            ends: None,
        })
    }

    /// What has come of a copy that is not whole; `None` where there is nothing to go on with.
    pub fn begun(disk: &mut dyn Disk) -> Result<Option<Self>, EngineError> {
        Self::open(disk, PART_NAME)
    }

    /// A copy that is whole, and was not put in its place.
    pub fn whole(disk: &mut dyn Disk) -> Result<Option<Self>, EngineError> {
        Self::open(disk, WHOLE_NAME)
    }

    /// The copy from which an engine is filled that keeps nothing itself.
    pub fn base(disk: &mut dyn Disk) -> Result<Option<Self>, EngineError> {
        Self::open(disk, BASE_NAME)
    }

    fn open(disk: &mut dyn Disk, name: &str) -> Result<Option<Self>, EngineError> {
        match disk.open(name, OpenMode::Existing) {
            Ok(file) => disk.close(file)?,
            Err(DiskError::NotFound(_)) => return Ok(None),
            Err(error) => return Err(error.into()),
        }
        let (mut of, mut ends, mut parts, mut last_key) = (None, None, Vec::new(), None);
        let mut read = |offset, payload: &[u8]| {
            let (tag, rest) = payload.split_first().ok_or("an empty part")?;
            match *tag {
                BEGINS => of = Some(decode_id(rest)?),
                ENDS => ends = Some(decode_id(rest)?),
                ROWS => {
                    let rows = decode_rows(&Bytes::copy_from_slice(payload))?;
                    last_key = rows.last().map(|row| row.key.clone()).or(last_key.take());
                    parts.push(offset);
                }
                other => return Err(format!("a part with the unknown tag {other}")),
            }
            Ok(())
        };
        let refuse = OnCorruption::Refuse;
        let (frames, _) = FrameLog::open(disk, name, &FILE_KIND, refuse, &mut read)?;
        Ok(of.map(|of| Self {
            frames,
            of,
            parts,
            last_key,
            ends,
        }))
    }

    /// The entry after which the state was copied.
    pub fn of(&self) -> EntryId {
        self.of
    }

    /// How many parts there are.
    pub fn parts(&self) -> u32 {
        u32::try_from(self.parts.len()).expect("fewer parts than 2³²")
    }

    /// The last key that has come.
    pub fn last_key(&self) -> Option<&Bytes> {
        self.last_key.as_ref()
    }

    /// The next part has come. It is made durable in a while, so that a crash does not cost all of them.
    pub fn push(&mut self, disk: &mut dyn Disk, rows: &[Row]) -> Result<(), EngineError> {
        let offset = self
            .frames
            .append_with(disk, |out| encode_rows(rows, out))?;
        self.parts.push(offset);
        if let Some(row) = rows.last() {
            self.last_key = Some(row.key.clone());
        }
        self.frames.sync_later(disk)?;
        Ok(())
    }

    /// All parts have come, and the log goes on after this entry. From here on the copy counts, and nothing else on this disk.
    pub fn complete(&mut self, disk: &mut dyn Disk, ends: EntryId) -> Result<(), EngineError> {
        self.frames.append(disk, &encode_id(ENDS, ends))?;
        self.frames.freeze(disk)?;
        self.ends = Some(ends);
        disk.rename(PART_NAME, WHOLE_NAME)?;
        Ok(disk.sync_dir()?)
    }

    /// The entry after which the log goes on.
    ///
    /// # Panics
    /// When the copy is not whole.
    pub fn ends(&self) -> EntryId {
        self.ends.expect("a whole copy says where it ends")
    }

    /// Reads a part.
    pub fn read(&mut self, disk: &mut dyn Disk, number: u32) -> Result<Vec<Row>, EngineError> {
        let offset = self.parts[number as usize];
        let payload = self.frames.read(disk, offset)?;
        decode_rows(&payload).map_err(|what| self.frames.corrupt(offset, &what))
    }

    /// The copy is in its place. It is removed, or kept for an engine that would forget it.
    pub fn settle(self, disk: &mut dyn Disk, is_needed: bool) -> Result<(), EngineError> {
        self.frames.close(disk)?;
        match is_needed {
            true => disk.rename(WHOLE_NAME, BASE_NAME)?,
            false => disk.remove(WHOLE_NAME)?,
        }
        Ok(disk.sync_dir()?)
    }
}

fn encode_id(tag: u8, id: EntryId) -> Vec<u8> {
    let mut payload = vec![tag];
    payload.extend_from_slice(&id.index.0.to_le_bytes());
    payload.extend_from_slice(&id.epoch.0.to_le_bytes());
    payload
}

fn decode_id(bytes: &[u8]) -> Result<EntryId, String> {
    let wrong = || format!("an entry identifier of {} bytes", bytes.len());
    let (index, epoch) = bytes.split_at_checked(8).ok_or_else(wrong)?;
    let number = |bytes: &[u8]| Some(u64::from_le_bytes(bytes.try_into().ok()?));
    Ok(EntryId {
        index: LogIndex(number(index).ok_or_else(wrong)?),
        epoch: Epoch(number(epoch).ok_or_else(wrong)?),
    })
}

fn encode_rows(rows: &[Row], out: &mut Vec<u8>) {
    out.push(ROWS);
    for Row { key, value } in rows {
        out.extend_from_slice(&(key.len() as u32).to_le_bytes());
        out.extend_from_slice(&(value.len() as u32).to_le_bytes());
        out.extend_from_slice(key);
        out.extend_from_slice(value);
    }
}

/// Rows from a whole payload, whose bytes they share.
fn decode_rows(payload: &Bytes) -> Result<Vec<Row>, String> {
    let short = || "a row is longer than its part".to_owned();
    let mut rest = payload.slice(1..);
    let mut rows = Vec::new();
    while !rest.is_empty() {
        let lengths = rest.get(..8).ok_or_else(short)?;
        let length = |at: usize| {
            let bytes = lengths[at..at + 4].try_into().expect("four bytes");
            u32::from_le_bytes(bytes) as usize
        };
        let (key, value) = (length(0), length(4));
        let mut row = rest.split_off(8);
        if row.len() < key + value {
            return Err(short());
        }
        rest = row.split_off(key + value);
        let value = row.split_off(key);
        rows.push(Row { key: row, value });
    }
    Ok(rows)
}
