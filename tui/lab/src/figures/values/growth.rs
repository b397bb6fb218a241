//! Lets each label use the room that is left once all positions are fixed, and then shortens its
//! text to fit.

use std::ops::Range;

use super::columns::Columns;
use super::labels::{Anchor, Label, Owner, shorten};
use super::spacing::Spacing;
use crate::figures::canvas::width;

/// Widens the labels of a stretched story.
pub(super) fn grow(spacing: &mut Spacing, columns: &Columns) {
    for index in 0..spacing.labels.len() {
        let label = &spacing.labels[index];
        let (x, wanted) = (spacing.x[label.column], width(&label.text));
        // A value is fitted to its band when that is drawn.
        if matches!(label.owner, Owner::Change(_)) || wanted <= label.width {
            continue;
        }
        let mut start = x + label.offset;
        let free = free_around(spacing, index, start..start + label.width);
        let mut end = free.end.min(start + wanted);
        if let Owner::Line(line) = label.owner
            && label.width == 0
        {
            // These words were given no room. They are written only if they fit on their line.
            let corner = spacing
                .x
                .get(columns.lines[line].to)
                .unwrap_or(&spacing.width);
            if start < free.start || start + wanted > end.min(*corner) {
                end = start;
            }
        } else if label.anchor == Anchor::Sliding {
            start = free.start.max(end - wanted).min(start);
        }
        let label = &mut spacing.labels[index];
        (label.offset, label.width) = (start - x, (end - start).max(label.width));
        label.text = shorten(&label.text, label.width as usize);
    }
}

/// Returns the cells around a label that no other label takes, and no line crosses.
fn free_around(spacing: &Spacing, index: usize, own: Range<i32>) -> Range<i32> {
    let label = &spacing.labels[index];
    let cells = |other: &Label| {
        let start = spacing.x[other.column] + other.offset;
        start - label.gap()..start + other.width + other.gap()
    };
    let mut taken = Vec::new();
    for (other_index, other) in spacing.labels.iter().enumerate() {
        if other_index != index && other.row == label.row && other.width > 0 {
            taken.push(cells(other));
        }
    }
    // Lines pass behind a label that was given no room.
    let lines = spacing
        .lines_in(label.row)
        .filter(|x| !own.contains(x) && !own.is_empty());
    taken.extend(lines.map(|x| x - 1..x + 2));
    let mut free = 0..spacing.width;
    for cells in taken {
        if cells.start + 1 < own.start {
            free.start = free.start.max(cells.end);
        } else {
            free.end = free.end.min(cells.start);
        }
    }
    free
}
