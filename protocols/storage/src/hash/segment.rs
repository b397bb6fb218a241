//! Segments, with their files, names and statistics.

use seedbed_sim::Disk;

use super::SEGMENT_KIND;
use super::record::{self, Footer, Preamble};
use crate::frame::{FrameLog, FrameOptions};
use crate::{EngineError, Lsn, Planted};

/// A segment whose file is open.
#[derive(Clone, Debug)]
pub(super) struct Segment {
    /// The number by which directory entries refer to the segment.
    pub(super) number: u32,
    /// The first number of the range in the segment's name.
    pub(super) first: u64,
    pub(super) last: u64,
    pub(super) id: u64,
    pub(super) is_merged: bool,
    pub(super) from: Lsn,
    /// The position at which the segment's batches end. It is not maintained for the active
    /// segment.
    pub(super) to: Lsn,
    pub(super) log: FrameLog,
    /// Whether the footer has been written.
    pub(super) has_footer: bool,
    /// The total size of all records in bytes.
    pub(super) record_bytes: u64,
    /// The size in bytes of the records that the directory points to.
    pub(super) live_bytes: u64,
    /// The size of the tombstones in bytes.
    pub(super) tombstone_bytes: u64,
    /// The size of the segment's hint in bytes, or 0 if it has no hint.
    pub(super) hint_bytes: u64,
    /// The number of snapshots that had been taken when a merge replaced the segment.
    pub(super) replaced_at: Option<u64>,
}

impl Segment {
    pub(super) fn new(number: u32, name: &FileName, preamble: Preamble, log: FrameLog) -> Self {
        Self {
            number,
            first: name.first,
            last: name.last,
            id: preamble.id,
            is_merged: preamble.is_merged,
            from: preamble.from,
            to: preamble.to,
            log,
            has_footer: false,
            record_bytes: 0,
            live_bytes: 0,
            tombstone_bytes: 0,
            hint_bytes: 0,
            replaced_at: None,
        }
    }

    /// Creates a segment that contains only its preamble. The file does not have its final name
    /// yet.
    pub(super) fn create(
        disk: &mut dyn Disk,
        name: &FileName,
        preamble: Preamble,
        number: u32,
        planted: Planted,
    ) -> Result<Self, EngineError> {
        let options = FrameOptions {
            planted,
            ..FrameOptions::default()
        };
        let mut log = FrameLog::create_unpublished(disk, &name.segment(), &SEGMENT_KIND, options)?;
        match log.append(disk, &preamble.encode()) {
            Ok(_) => Ok(Self::new(number, name, preamble, log)),
            Err(error) => {
                log.abandon(disk);
                Err(error)
            }
        }
    }

    /// Appends the footer, after which nothing more may be appended.
    pub(super) fn append_footer(
        &mut self,
        disk: &mut dyn Disk,
        footer: Footer,
    ) -> Result<(), EngineError> {
        if !self.has_footer {
            self.log.append(disk, &record::footer(footer))?;
            self.has_footer = true;
        }
        Ok(())
    }

    /// Returns whether the segment has any records that are not live.
    pub(super) fn has_waste(&self) -> bool {
        self.live_bytes < self.record_bytes
    }

    pub(super) fn file_name(&self, prefix: &str) -> FileName {
        FileName::new(prefix, self.first, self.last)
    }
}

/// The file name that a segment and its hint share, without the extension.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FileName {
    prefix: String,
    pub(super) first: u64,
    pub(super) last: u64,
}

/// The role of one of the engine's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileRole {
    Segment,
    Hint,
    /// A segment or hint that has not been given its final name.
    InTheMaking,
}

impl FileName {
    pub(super) fn new(prefix: &str, first: u64, last: u64) -> Self {
        Self {
            prefix: prefix.to_owned(),
            first,
            last,
        }
    }

    /// Returns the segment's file name.
    pub(super) fn segment(&self) -> String {
        format!("{}hash-{:08}-{:08}.seg", self.prefix, self.first, self.last)
    }

    /// Returns the file name of the segment's hint.
    pub(super) fn hint(&self) -> String {
        format!(
            "{}hash-{:08}-{:08}.hint",
            self.prefix, self.first, self.last
        )
    }

    /// Returns whether this name's range lies within the range of `other`.
    pub(super) fn is_within(&self, other: &Self) -> bool {
        other.first <= self.first && self.last <= other.last
    }

    /// Parses a file name. Returns `None` if the file does not belong to this engine.
    pub(super) fn parse(prefix: &str, name: &str) -> Option<(Self, FileRole)> {
        let rest = name.strip_prefix(prefix)?.strip_prefix("hash-")?;
        let (range, ending) = rest.split_once('.')?;
        let (first, last) = range.split_once('-')?;
        let number = |text: &str| {
            let is_canonical = text.len() >= 8 && text.bytes().all(|byte| byte.is_ascii_digit());
            text.parse::<u64>().ok().filter(|_| is_canonical)
        };
        let name = Self::new(prefix, number(first)?, number(last)?);
        let role = match ending {
            "seg" => FileRole::Segment,
            "hint" => FileRole::Hint,
            "seg.new" | "hint.new" => FileRole::InTheMaking,
            _ => return None,
        };
        (name.first <= name.last).then_some((name, role))
    }
}
