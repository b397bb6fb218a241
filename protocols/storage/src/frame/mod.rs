//! Framing, which ensures that data appended to a file is recovered after a crash either completely
//! or not at all.
//!
//! The append-only log engine and the replicated log of single-leader replication both store their
//! records in this format. A file consists of a header followed by frames. Each frame's payload is
//! recovered entirely or not at all, so a batch of changes in one frame is atomic across a crash.
//! [`FrameLog`] writes and reads such files.
//!
//! # File format
//!
//! All numbers are little-endian, and the CRC is CRC-32 with the IEEE polynomial.
//!
//! ```text
//! file header, 16 bytes                      frame, 20 bytes + payload
//! ┌────────┬───────┬────────────────────┐    ┌────────┬───────┬──────────────────────────────────────────┐
//! │ 0..8   │ magic │ which kind of file │    │ 0..4   │ CRC   │ of the frame's offset in the file (8     │
//! │ 8..12  │ u32   │ format version     │    │        │       │ bytes, not stored), then bytes 4.. of it │
//! │ 12..16 │ CRC   │ of bytes 0..12     │    │ 4..8   │ u32   │ L: bytes of payload; 0 is a *mark*       │
//! └────────┴───────┴────────────────────┘    │ 8..16  │ u64   │ synced: bytes of this file that the      │
//!   The header's form is the same in all     │        │       │ writer knew to be durable at this moment │
//!   versions, so that an unknown version     │ 16..   │ L     │ payload                                  │
//!   can be refused by its name.              │ 16+L.. │ u32   │ L again, for reading backwards           │
//!                                            └────────┴───────┴──────────────────────────────────────────┘
//! ```
//!
//! - The CRC covers the offset, so a frame is invalid anywhere other than where it was written.
//!   This detects misdirected writes and logs that were copied into a value.
//! - `synced` is at least 16 and at most the frame's own offset, so a run of zeros is never a valid
//!   frame.
//! - L must be at most [`PAYLOAD_BYTES_MAX`] and must fit in the file. Both are checked before a
//!   buffer of that size is allocated.
//!
//! # Distinguishing a torn tail from corruption
//!
//! Recovery reads every frame. When it reaches the first invalid frame, at offset B, it must
//! distinguish two cases. A write torn by a crash was never acknowledged and must be truncated.
//! Damage to data that *was* acknowledged must not be ignored silently. The presence of a later
//! valid frame does not show which case applies, because a disk may keep a later unsynced frame and
//! lose an earlier one. Each frame therefore records how much of the file was durable when the
//! frame was written:
//!
//! ```text
//!   frame  frame  ✗ B      frame  frame                      frame  frame  ✗ B      frame  frame
//!                          synced ≤ B everywhere                                    one has synced > B
//!                 └── torn tail: truncated ┘                               └── corruption: rejected
//! ```
//!
//! A later frame with "synced > B" proves that B was once durable, so the damage is corruption.
//! Opening then fails with the file name and offset, and changes nothing. If the caller requested
//! [`OnCorruption::Salvage`], the file is instead rewritten without the damaged part. If there is
//! no such frame, the tail starting at B is truncated and its length is reported. Alagappan et al.
//! explain why the two cases look alike without such a marker (*Protocol-Aware Recovery for
//! Consensus-Based Storage*, FAST 2018, section 3.2).
//!
//! A sync that is not followed by a frame would leave no such proof, so [`FrameLog::sync`] and
//! opening both append a *mark*, which is a frame without a payload. The mark itself becomes
//! durable with the next sync. One ambiguity remains: damage to the last group of frames looks like
//! a torn tail if their mark has not reached the disk.
//!
//! # Order of durability
//!
//! A new file is written under a temporary name (`NAME.new`), synced and renamed, and then the
//! directory is synced. A file with its final name therefore always has a complete header. Opening
//! syncs the data that it finds before treating it as durable, because a process may have died and
//! left bytes that exist only in the operating system's cache. A truncation (of a torn tail, or by
//! [`FrameLog::truncate`]) is synced before anything is appended, so that old frames cannot
//! reappear between new ones. After a failed sync, the log is poisoned and rejects all operations.
//! The kernel may have marked the lost pages as clean, so a second sync would falsely succeed
//! (Rebello et al., *Can Applications Recover from fsync Failures?*, ATC 2020).
//!
//! A file that will not be written again is *frozen*. It is synced to its end without a trailing
//! mark, so an invalid tail is always corruption ([`BadEnd`]). A file that is built gradually to
//! replace another is also written as `NAME.new`, and is *published* under its final name once it
//! is complete.
//!
//! Unlike real systems, this implementation does not preallocate or recycle files, write in sectors
//! with O_DIRECT, or compress data.

mod log;
mod recover;
mod window;

#[cfg(test)]
mod tests;

pub use log::FrameLog;
pub(crate) use log::remove_if_there;
pub use recover::OnFrame;
pub(crate) use recover::{FrameScanner, Piece, claimed_durable};

use crate::{EngineError, EngineOptions, Planted};

/// The size of the file header in bytes, which is also the offset of the first frame.
pub const FILE_HEADER_BYTES: u64 = 16;
/// The size of a frame in bytes, excluding its payload.
pub(crate) const FRAME_OVERHEAD_BYTES: usize = FRAME_HEADER_BYTES + TRAILER_BYTES;
/// The maximum size of a frame's payload, in bytes.
pub const PAYLOAD_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The number of bytes in a frame before its payload.
pub(crate) const FRAME_HEADER_BYTES: usize = 16;
const TRAILER_BYTES: usize = 4;

/// The kind of a file, which determines the contents of its header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileKind {
    /// The first eight bytes of the file.
    pub magic: [u8; 8],
    /// The version of the payload format.
    pub version: u32,
    /// A human-readable name, such as `append-only log`.
    pub name: &'static str,
}

/// The policy for handling damage to data that was once durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OnCorruption {
    /// Fails to open the file and leaves it unchanged.
    #[default]
    Refuse,
    /// Rewrites the file with all intact frames. The damaged data between them is lost and
    /// reported.
    Salvage,
}

/// The interpretation of an invalid tail in a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BadEnd {
    /// The tail is a torn write and is truncated, unless a later frame proves that it was durable.
    #[default]
    IsTorn,
    /// The tail is corrupt, because the file was synced to its end by [`FrameLog::freeze`] or
    /// [`FrameLog::publish`] and has not been written since.
    IsCorrupt,
}

/// The options for opening a [`FrameLog`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FrameOptions {
    /// The policy for handling damage to data that was once durable.
    pub on_corruption: OnCorruption,
    /// The interpretation of an invalid tail.
    pub bad_end: BadEnd,
    /// A deliberately planted bug, used to validate the tests.
    pub planted: Planted,
}

impl From<OnCorruption> for FrameOptions {
    fn from(on_corruption: OnCorruption) -> Self {
        Self {
            on_corruption,
            ..Self::default()
        }
    }
}

impl From<&EngineOptions> for FrameOptions {
    fn from(options: &EngineOptions) -> Self {
        Self {
            on_corruption: options.on_corruption,
            planted: options.planted,
            ..Self::default()
        }
    }
}

/// The result of recovering a [`FrameLog`] when it is opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecoveredLog {
    /// The number of recovered frames that have a payload.
    pub frames: u64,
    /// The number of bytes read.
    pub read_bytes: u64,
    /// The number of bytes in the torn tail that was truncated.
    pub torn_bytes: u64,
    /// The number of bytes in damaged frames that a salvage skipped.
    pub corrupt_bytes: u64,
    /// The length of the file after recovery.
    pub end: u64,
}

/// Returns the header for a file of the given kind.
pub(crate) fn file_header(kind: &FileKind) -> [u8; FILE_HEADER_BYTES as usize] {
    let mut header = [0; FILE_HEADER_BYTES as usize];
    header[..8].copy_from_slice(&kind.magic);
    header[8..12].copy_from_slice(&kind.version.to_le_bytes());
    let crc = crc32fast::hash(&header[..12]);
    header[12..].copy_from_slice(&crc.to_le_bytes());
    header
}

/// Checks that `header`, which holds the first bytes of `file`, is valid for a file of the given
/// kind.
pub(crate) fn check_file_header(
    kind: &FileKind,
    file: &str,
    header: &[u8],
) -> Result<(), EngineError> {
    let expected = || format!("{} version {}", kind.name, kind.version);
    let foreign = |found: String| EngineError::Format {
        file: file.to_owned(),
        found,
        expected: expected(),
    };
    let Some(magic) = header.get(..8) else {
        return Err(foreign("too short for a header".to_owned()));
    };
    if magic != kind.magic {
        return Err(foreign(format!(
            "in another format (it begins with \"{}\")",
            magic.escape_ascii()
        )));
    }
    if header.len() < FILE_HEADER_BYTES as usize
        || u32_at(header, 12) != crc32fast::hash(&header[..12])
    {
        return Err(EngineError::corrupt(
            file,
            0,
            "the file header fails its checksum",
        ));
    }
    let version = u32_at(header, 8);
    if version != kind.version {
        return Err(foreign(format!("{} version {version}", kind.name)));
    }
    Ok(())
}

/// The number of scratch bytes that precede a frame in its buffer and are never written to the
/// file. While the CRC is computed, these bytes and the CRC field hold the frame's offset, so that
/// a single pass covers all checksummed data.
const LEAD_BYTES: usize = 4;

/// Clears `out` and starts a frame in it. The caller appends the payload next.
fn begin_frame(out: &mut Vec<u8>) {
    out.clear();
    out.extend_from_slice(&[0; LEAD_BYTES + FRAME_HEADER_BYTES]);
}

/// Returns the payload size of the frame being built in `out`.
fn payload_bytes(out: &[u8]) -> usize {
    out.len() - LEAD_BYTES - FRAME_HEADER_BYTES
}

/// Finishes the frame in `out`, given the file offset at which it will be appended, and returns its
/// bytes.
///
/// # Panics
/// Panics if the payload is longer than [`PAYLOAD_BYTES_MAX`].
fn finish_frame(out: &mut Vec<u8>, offset: u64, synced: u64) -> &[u8] {
    let payload_bytes = payload_bytes(out);
    assert!(
        payload_bytes <= PAYLOAD_BYTES_MAX,
        "a payload of {payload_bytes} bytes is longer than the most, {PAYLOAD_BYTES_MAX}"
    );
    assert!(
        synced <= offset,
        "durable to {synced}, past the frame at {offset}"
    );
    let length = (payload_bytes as u32).to_le_bytes();
    out.extend_from_slice(&length);
    let (head, _) = out
        .split_first_chunk_mut::<{ LEAD_BYTES + FRAME_HEADER_BYTES }>()
        .expect("a frame that was begun");
    head[..8].copy_from_slice(&offset.to_le_bytes());
    head[8..12].copy_from_slice(&length);
    head[12..].copy_from_slice(&synced.to_le_bytes());
    let crc = crc32fast::hash(out);
    out[LEAD_BYTES..LEAD_BYTES + 4].copy_from_slice(&crc.to_le_bytes());
    &out[LEAD_BYTES..]
}

/// A frame header whose fields are plausible, although its checksum has not been verified.
#[derive(Clone, Copy, Debug)]
struct FrameHead {
    /// The size of the whole frame, in bytes.
    frame_bytes: usize,
    synced: u64,
}

impl FrameHead {
    /// Decodes the frame header at `offset` in a file that ends at `end`. Returns `None` if the
    /// header cannot belong to a valid frame at that offset.
    fn read(head: &[u8], offset: u64, end: u64) -> Option<Self> {
        let frame_bytes = frame_bytes(u32_at(head, 4))?;
        let synced = u64_at(head, 8);
        let possible =
            frame_bytes as u64 <= end - offset && (FILE_HEADER_BYTES..=offset).contains(&synced);
        possible.then_some(Self {
            frame_bytes,
            synced,
        })
    }
}

/// Returns the size of a frame with the given payload size, or `None` if the payload is too large.
fn frame_bytes(payload_bytes: u32) -> Option<usize> {
    let payload_bytes = payload_bytes as usize;
    (payload_bytes <= PAYLOAD_BYTES_MAX).then(|| payload_bytes + FRAME_OVERHEAD_BYTES)
}

/// Returns whether `frame` is intact at `offset`. Its header must already have been validated.
fn is_whole(frame: &[u8], offset: u64, planted: Planted) -> bool {
    let trailer = u32_at(frame, frame.len() - TRAILER_BYTES);
    trailer == u32_at(frame, 4)
        && (u32_at(frame, 0) == frame_crc(frame, offset) || planted == Planted::IgnoresChecksums)
}

fn payload_of(frame: &[u8]) -> &[u8] {
    &frame[FRAME_HEADER_BYTES..frame.len() - TRAILER_BYTES]
}

fn frame_crc(frame: &[u8], offset: u64) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&offset.to_le_bytes());
    hasher.update(&frame[4..]);
    hasher.finalize()
}

fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes(bytes[at..at + 4].try_into().expect("four bytes"))
}

fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}
