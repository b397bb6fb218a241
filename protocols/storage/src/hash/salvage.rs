//! Salvage, which recovers every intact record regardless of damage to its frame, segment or hint.

use super::open::segments_of;
use super::record::{self, Frame, RecordView};
use super::segment::FileName;
use crate::frame::{FrameScanner, Piece};
use crate::salvage::{OnChange, Salvage};
use crate::{EngineError, Lsn, Planted};

/// Recovers the contents of the segments, oldest first. Segments that a merge has replaced are read
/// only if the merged segment is damaged.
pub(crate) fn salvage(salvage: &mut Salvage<'_>) -> Result<(), EngineError> {
    let mut segments = segments_of(salvage.disk, salvage.options)?;
    segments.sort_by_key(|it| (it.first, it.last));
    let mut next = 1;
    let is_covered = |name: &FileName| segments.iter().any(|it| it != name && name.is_within(it));
    for name in segments.iter().filter(|name| !is_covered(name)) {
        if name.first > next {
            let missing = FileName::new(&salvage.options.file_prefix, next, name.first - 1);
            salvage.lost(&missing.segment(), 0..0, "the file is missing");
        }
        next = name.last + 1;
    }
    let mut in_order = Vec::new();
    let mut begin = (Lsn(0), false);
    for name in &segments {
        let mut is_replaced = false;
        for merged in &segments {
            is_replaced |= merged != name && name.is_within(merged) && is_whole(salvage, merged)?;
        }
        if !is_replaced {
            // File names may have been swapped, so the order is taken from each segment's preamble.
            begin = begin_of(salvage, name)?.unwrap_or(begin);
            in_order.push((begin, name.segment()));
        }
    }
    if salvage.options.planted != Planted::HashSalvagesByName {
        in_order.sort();
    }
    in_order
        .iter()
        .try_for_each(|(_, name)| read(salvage, name))
}

/// Returns a segment's starting position and whether the segment was produced by a merge, or `None`
/// if its preamble is damaged.
fn begin_of(
    salvage: &mut Salvage<'_>,
    name: &FileName,
) -> Result<Option<(Lsn, bool)>, EngineError> {
    let mut frames = FrameScanner::open(salvage.disk, &name.segment(), salvage.options.planted)?;
    let Some(Piece::Payload(payload)) = frames.next(salvage.disk)? else {
        return Ok(None);
    };
    Ok(match record::parse(payload) {
        Ok(Frame::Preamble(preamble)) => Some((preamble.from, preamble.is_merged)),
        _ => None,
    })
}

/// Returns whether all frames of a frozen segment are intact.
fn is_whole(salvage: &mut Salvage<'_>, name: &FileName) -> Result<bool, EngineError> {
    let mut frames = FrameScanner::open(salvage.disk, &name.segment(), salvage.options.planted)?;
    let (mut has_footer, mut is_whole) = (false, true);
    while let Some(piece) = frames.next(salvage.disk)? {
        match piece {
            Piece::Payload(payload) => {
                has_footer = matches!(record::parse(payload), Ok(Frame::Footer(_)));
            }
            Piece::Gap(_) => is_whole = false,
        }
    }
    Ok(is_whole && has_footer)
}

fn read(salvage: &mut Salvage<'_>, name: &str) -> Result<(), EngineError> {
    let planted = salvage.options.planted;
    let Some(mut frames) = salvage.frames(name)? else {
        return Ok(());
    };
    loop {
        let gap = match frames.next(salvage.disk)? {
            None => return Ok(()),
            Some(Piece::Gap(gap)) => gap,
            Some(Piece::Payload(payload)) => {
                if let Ok(Frame::Batch(records)) = record::parse(payload) {
                    let mut records = record::records(records, planted).map_while(Result::ok);
                    records.try_for_each(|record| recover_rows(record, salvage.on_change))?;
                }
                continue;
            }
        };
        let bytes = frames.bytes(salvage.disk, &gap)?;
        let mut lost = gap.end - gap.start;
        for record in scattered(&bytes, planted) {
            lost -= u64::from(record.bytes);
            recover_rows(record, salvage.on_change)?;
        }
        let what = format!(
            "no complete frame; {lost} of these bytes are not part of a complete record either"
        );
        salvage.lost(name, gap, what);
    }
}

fn recover_rows(record: RecordView<'_>, on_change: &mut OnChange<'_>) -> Result<(), EngineError> {
    on_change(record.to_change())
}

/// Scans `bytes` for intact records, skipping any other data.
fn scattered(bytes: &[u8], planted: Planted) -> impl Iterator<Item = RecordView<'_>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        while at < bytes.len() {
            match record::record_at(bytes, at, planted) {
                Ok(record) => {
                    at += record.bytes as usize;
                    return Some(record);
                }
                Err(_) => at += 1,
            }
        }
        None
    })
}
