//! Log shipping, in which part of one engine's log is applied to another engine of the same kind.
//!
//! A slice holds bytes in the engine's own format, so only an engine with the same format can use
//! it. An engine of another kind or version rejects the slice with an error that names the format.
//! This incompatibility prevents zero-downtime upgrades, which is the argument against shipping
//! write-ahead logs in chapter 5 of *Designing Data-Intensive Applications*.
//!
//! ```text
//!   origin  ── log_since(from) ──►  LogSlice { format, from, to, bytes, crc }  ── apply_log ──►  copy
//!                                     │ from is past the copy's end      refused: a gap
//!                                     │ to is not past the copy's end    nothing to do
//!                                     └ overlapping                      only what is new is applied
//! ```
//!
//! An engine that has applied another engine's log from the beginning has the same log positions as
//! that engine.

use bytes::Bytes;

use super::frame::FileKind;
use super::{EngineError, Lsn};

/// A sequence of consecutive batches from one engine's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LogSlice {
    /// The magic string of the engine's log files, which identifies the format.
    pub magic: [u8; 8],
    /// The version of the format.
    pub version: u32,
    /// The log position at which the slice begins.
    pub from: Lsn,
    /// The log position at which the slice ends. It equals `from` if there is nothing new.
    pub to: Lsn,
    /// The batches, in the engine's own format.
    pub bytes: Bytes,
    /// The CRC-32 (IEEE) of all the fields above, with numbers in little-endian order.
    pub crc: u32,
}

impl LogSlice {
    /// Creates a slice for an engine whose log files are of the given kind.
    pub fn new(kind: &FileKind, from: Lsn, to: Lsn, bytes: Bytes) -> Self {
        assert!(from <= to, "a slice from {from:?} to {to:?}");
        let mut slice = Self {
            magic: kind.magic,
            version: kind.version,
            from,
            to,
            bytes,
            crc: 0,
        };
        slice.crc = slice.computed_crc();
        slice
    }

    /// Returns whether the slice contains no batches.
    pub fn is_empty(&self) -> bool {
        self.from == self.to
    }

    /// Checks that the slice is intact, has the format `kind`, and leaves no gap after `end`, which
    /// is the end of the target log.
    ///
    /// # Errors
    /// Returns [`EngineError::LogDamaged`], [`EngineError::LogForeign`] or [`EngineError::LogGap`],
    /// respectively, if one of these checks fails.
    pub fn check(&self, kind: &FileKind, end: Lsn) -> Result<(), EngineError> {
        if self.crc != self.computed_crc() || self.from > self.to {
            return Err(EngineError::LogDamaged);
        }
        if (self.magic, self.version) != (kind.magic, kind.version) {
            return Err(EngineError::LogForeign {
                found: format_name(self.magic, self.version),
                expected: format_name(kind.magic, kind.version),
            });
        }
        if self.from > end {
            return Err(EngineError::LogGap {
                end,
                from: self.from,
            });
        }
        Ok(())
    }

    fn computed_crc(&self) -> u32 {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(&self.magic);
        hasher.update(&self.version.to_le_bytes());
        hasher.update(&self.from.0.to_le_bytes());
        hasher.update(&self.to.0.to_le_bytes());
        hasher.update(&self.bytes);
        hasher.finalize()
    }
}

/// Returns the name of a log format, based on the engine that writes it, such as
/// `the lsm format (version 1)`.
fn format_name(magic: [u8; 8], version: u32) -> String {
    let engine = match &magic {
        b"seedblog" => "log",
        b"seedhash" => "hash",
        b"seedblsw" => "lsm",
        b"seedredo" => "btree",
        _ => {
            let magic = magic.escape_ascii();
            return format!("an unknown format (\"{magic}\", version {version})");
        }
    };
    format!("the {engine} format (version {version})")
}

/// A sequence of batches, each prefixed with its length (u32, little-endian). This is the content
/// of a `LogSlice` for engines whose log consists of frame payloads.
#[derive(Debug, Default)]
pub(super) struct Payloads(Vec<u8>);

impl Payloads {
    pub(super) fn push(&mut self, payload: &[u8]) {
        // A payload fits in a frame, so its length fits in a `u32`.
        self.0
            .extend_from_slice(&(payload.len() as u32).to_le_bytes());
        self.0.extend_from_slice(payload);
    }

    /// Returns whether another payload fits within `max_bytes`. The first payload always fits.
    pub(super) fn has_room_for(&self, payload_bytes: usize, max_bytes: usize) -> bool {
        self.0.is_empty() || self.0.len() + 4 + payload_bytes <= max_bytes
    }

    pub(super) fn into_bytes(self) -> Bytes {
        self.0.into()
    }

    /// Returns an iterator over the payloads encoded in `bytes`.
    pub(super) fn iter(bytes: &[u8]) -> impl Iterator<Item = Result<&[u8], EngineError>> {
        let mut rest = bytes;
        std::iter::from_fn(move || {
            if rest.is_empty() {
                return None;
            }
            let taken = rest
                .split_first_chunk::<4>()
                .and_then(|(len, after)| after.split_at_checked(u32::from_le_bytes(*len) as usize));
            let Some((payload, after)) = taken else {
                rest = &[];
                return Some(Err(EngineError::LogDamaged));
            };
            rest = after;
            Some(Ok(payload))
        })
    }
}
