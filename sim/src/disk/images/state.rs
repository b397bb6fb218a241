//! A data representation of one state that a crash may leave.

use std::ops::Range;

use super::OpenFile;
use crate::disk::directory::NameRedo;
use crate::disk::inode::RedoChange;

/// One state that a crash may leave, described by the surviving part of each change that was not
/// durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CrashState {
    /// The state of each file that had non-durable changes, in order of file creation.
    pub files: Vec<FileState>,
    /// Whether each name change survives, in order.
    pub names: Vec<bool>,
}

/// The surviving changes of one file.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FileState {
    /// The state of each change that was not durable, in order.
    pub changes: Vec<ChangeState>,
    /// The contents of any part of an extended file whose data was never written.
    pub fill: Fill,
}

/// The surviving part of one change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ChangeState {
    /// The surviving byte ranges of a write, relative to its start and in ascending order. This is
    /// empty for other changes.
    pub kept: Vec<Range<usize>>,
    /// Whether the file length set by the change survives.
    pub length: bool,
}

/// The contents of the part of an extended file whose data was never written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Fill {
    /// Zero bytes.
    Zeros,
    /// Random bytes, generated from this seed.
    Garbage(u64),
}

impl ChangeState {
    /// Returns the state in which nothing survives.
    pub fn lost() -> Self {
        Self::default()
    }

    /// Returns the state in which all of a change of `byte_count` bytes survives.
    pub fn whole(byte_count: usize) -> Self {
        Self {
            kept: std::iter::once(0..byte_count)
                .filter(|all| !all.is_empty())
                .collect(),
            length: true,
        }
    }

    /// Returns the state in which only the length survives.
    pub fn length_only() -> Self {
        Self {
            kept: Vec::new(),
            length: true,
        }
    }

    /// Returns whether the whole change survives: all bytes of a write, or else the new file length.
    pub(super) fn is_all_of(&self, change: &RedoChange) -> bool {
        match change {
            RedoChange::Write { bytes, .. } => self.kept == Self::whole(bytes.len()).kept,
            _ => self.length,
        }
    }

    /// Adds a surviving range after the existing ones.
    pub(super) fn keep(&mut self, range: Range<usize>) {
        match self.kept.last_mut() {
            Some(last) if last.end == range.start => last.end = range.end,
            _ if range.is_empty() => {}
            _ => self.kept.push(range),
        }
    }
}

pub(super) fn describe(files: &[OpenFile], names: &[NameRedo], state: &CrashState) -> String {
    let mut parts = Vec::new();
    for (file, state) in files.iter().zip(&state.files) {
        for ((index, change), kept) in (1..).zip(file.choices()).zip(&state.changes) {
            let name = &file.name;
            parts.push(format!(
                "{name:?} change {index}: {}",
                of_change(change, kept)
            ));
        }
        if let Fill::Garbage(_) = state.fill {
            parts.push(format!(
                "{:?}: garbage where nothing was written",
                file.name
            ));
        }
    }
    for (redo, survives) in names.iter().zip(&state.names) {
        let what = if *survives { "survives" } else { "is lost" };
        parts.push(format!("{} {what}", redo.change));
    }
    if parts.is_empty() {
        return "nothing was unsynced".to_owned();
    }
    parts.join("; ")
}

fn of_change(change: &RedoChange, kept: &ChangeState) -> String {
    let bytes = match change {
        RedoChange::Write { bytes, .. } => bytes.len(),
        _ => 0,
    };
    let length = if kept.length { "" } else { ", length lost" };
    match &kept.kept[..] {
        [all] if *all == (0..bytes) => "survives".to_owned(),
        [] if kept.length && bytes > 0 => "only the length survives".to_owned(),
        [] if kept.length => "survives".to_owned(),
        [] => "is lost".to_owned(),
        ranges => format!("keeps {ranges:?} of {bytes} bytes{length}"),
    }
}
