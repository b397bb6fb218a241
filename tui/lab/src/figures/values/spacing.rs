//! Gives each column and each label its horizontal position.
//!
//! A first pass goes from left to right, and packs everything as tightly as it can. It remembers
//! the first free cell of each row, and moves a column to the right until its lines and labels are
//! clear of those cells. The spare width then goes between the columns, which cannot cause an
//! overlap. A last pass goes from right to left, and slides each label back towards its column.

use seedbed_ordered::SortSlice;
use seedbed_sim::Span;
use seedbed_view::view::values::ValuesView;

use super::columns::Columns;
use super::labels::{self, Anchor, Detail, Label, Owner};
use super::rows::Rows;

/// The least distance between columns that are not simultaneous.
const GAP_MIN: i32 = 3;
/// The longest time between columns that may stand one above the other.
const SIMULTANEOUS: Span = Span::from_millis(1);
/// The greatest distance that spare width gives the first column from the left edge.
const MARGIN_MAX: i32 = 11;

/// The positions of a story's columns and labels.
pub(super) struct Spacing {
    /// The position of each column, counted from the left edge.
    pub(super) x: Vec<i32>,
    /// The labels, in the order of their columns.
    pub(super) labels: Vec<Label>,
    /// The number of cells that the story takes.
    pub(super) width: i32,
    /// The columns before which spare width may go.
    elastic: Vec<usize>,
    crossings: Vec<Crossing>,
    lines_avoid_text: bool,
    row_count: usize,
}

/// A cell in which a vertical line crosses a row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Crossing {
    column: usize,
    row: i32,
    /// The line's distance from its column.
    offset: i32,
}

impl Spacing {
    /// Packs a story into the least width.
    pub(super) fn tightest(
        view: &ValuesView,
        columns: &Columns,
        rows: &Rows,
        detail: Detail,
    ) -> Self {
        let mut labels = labels::all(view, columns, rows, detail);
        labels.order_by_key(|label| label.column);
        let mut spacing = Self {
            x: vec![0; columns.times.len()],
            labels,
            width: 0,
            elastic: Vec::new(),
            crossings: crossings(view, columns, rows),
            lines_avoid_text: detail.lines_avoid_text,
            row_count: rows.axis as usize + 1,
        };
        let mut free = vec![0; spacing.row_count];
        for column in columns.edge..columns.times.len() {
            let mut x = 0;
            if column > columns.edge {
                let (before, now) = (columns.times[column - 1], columns.times[column]);
                let is_last = Some(column) == columns.disagreement;
                let is_apart =
                    column == columns.edge + 1 || is_last || now.at > before.at + SIMULTANEOUS;
                spacing.elastic.extend(is_apart.then_some(column));
                x = spacing.x[column - 1] + if is_apart { GAP_MIN } else { 0 };
                if is_last {
                    // The bracket of a disagreement stands to the right of everything.
                    x = x.max(spacing.width + 2);
                }
            }
            spacing.pack(column, x, &mut free);
        }
        // The last value needs some band after it, unless a bracket ends the picture.
        let tail = if columns.disagreement.is_some() {
            1
        } else {
            GAP_MIN
        };
        spacing.width = spacing.width.max(spacing.x[columns.times.len() - 1] + tail);
        if columns.disagreement.is_none() {
            spacing.elastic.push(columns.times.len());
        }
        spacing
    }

    /// Places a column at `x_min` or further right, and its labels as far left as they may go.
    fn pack(&mut self, column: usize, x_min: i32, free: &mut [i32]) {
        let crossings = in_column(&self.crossings, column, |crossing| crossing.column);
        let crossings = &self.crossings[crossings];
        let labels = in_column(&self.labels, column, |label| label.column);
        let labels = &mut self.labels[labels];
        let mut x = x_min;
        for crossing in crossings.iter().filter(|_| self.lines_avoid_text) {
            x = x.max(free[crossing.row as usize] - crossing.offset);
        }
        for label in labels.iter().filter(|label| label.width > 0) {
            // If room is short, the words of a period may start later than the period.
            if self.lines_avoid_text || !label.may_start_late() {
                x = x.max(free[label.row as usize]);
            }
        }
        self.x[column] = x;
        for label in labels {
            let free = &mut free[label.row as usize];
            let crossed = crossed(crossings, label.row);
            label.offset = match (label.anchor, crossed) {
                _ if label.owner == Owner::Glyph => 0,
                (Anchor::At(offset), None) => offset,
                (Anchor::Sliding, None) => 1 - label.width,
                (Anchor::Sliding, Some(_)) if x - label.width > *free => -label.width - 1,
                (Anchor::At(offset), Some(line)) => offset.max(line + 2),
                (Anchor::Sliding, Some(line)) => line + 2,
            };
            if label.width == 0 {
                continue;
            }
            label.offset = label.offset.max(*free - x);
            let end = x + label.offset + label.width;
            *free = end + label.gap();
            self.width = self.width.max(end);
        }
        for crossing in crossings.iter().filter(|_| self.lines_avoid_text) {
            let free = &mut free[crossing.row as usize];
            *free = (*free).max(x + crossing.offset + 2);
        }
    }

    /// Returns the positions at which lines cross a row.
    pub(super) fn lines_in(&self, row: i32) -> impl Iterator<Item = i32> + '_ {
        let in_row = self
            .crossings
            .iter()
            .filter(move |crossing| crossing.row == row);
        in_row.map(|crossing| self.x[crossing.column] + crossing.offset)
    }

    /// Widens the story to `room` cells. The narrowest gaps grow first.
    pub(super) fn stretch(&mut self, room: i32) {
        let mut width = self.width;
        while width < room {
            let gap = |column: &usize| self.x.get(*column).unwrap_or(&width) - self.x[column - 1];
            let can_grow = |column: &usize| self.x[column - 1] > 0 || gap(column) < MARGIN_MAX;
            let narrowest = self
                .elastic
                .iter()
                .copied()
                .filter(can_grow)
                .min_by_key(gap);
            let first_moved = narrowest.unwrap_or(self.x.len());
            self.x[first_moved..].iter_mut().for_each(|x| *x += 1);
            width += 1;
        }
        self.width = room;

        // This is the first cell of each row that is taken.
        let mut limit = vec![i32::MAX; self.row_count];
        for column in (0..self.x.len()).rev() {
            let crossings = in_column(&self.crossings, column, |crossing| crossing.column);
            let (crossings, x) = (&self.crossings[crossings], self.x[column]);
            let labels = in_column(&self.labels, column, |label| label.column);
            for label in self.labels[labels]
                .iter_mut()
                .rev()
                .filter(|label| label.width > 0)
            {
                let limit = &mut limit[label.row as usize];
                let rightmost = (*limit - label.gap()).min(room) - label.width - x;
                let wanted = match (label.anchor, crossed(crossings, label.row)) {
                    (Anchor::Sliding, None) => rightmost.min(0),
                    (Anchor::Sliding, Some(line)) if line + 2 <= rightmost => line + 2,
                    _ => label.offset,
                };
                label.offset = label.offset.max(wanted);
                *limit = x + label.offset;
            }
            for crossing in crossings.iter().filter(|_| self.lines_avoid_text) {
                let limit = &mut limit[crossing.row as usize];
                *limit = (*limit).min(x + crossing.offset);
            }
        }
    }
}

/// Returns the range of a column's items in a list that is sorted by column.
fn in_column<T>(items: &[T], column: usize, column_of: fn(&T) -> usize) -> std::ops::Range<usize> {
    items.partition_point(|item| column_of(item) < column)
        ..items.partition_point(|item| column_of(item) <= column)
}

/// Returns the offset of the rightmost line of a column that crosses a row.
fn crossed(crossings: &[Crossing], row: i32) -> Option<i32> {
    let in_row = crossings.iter().filter(|crossing| crossing.row == row);
    in_row.map(|crossing| crossing.offset).max()
}

/// Returns the cells that vertical lines take, sorted by column. Lines pass behind bands.
fn crossings(view: &ValuesView, columns: &Columns, rows: &Rows) -> Vec<Crossing> {
    let mut is_band = vec![false; rows.axis as usize + 1];
    for (lane, rows) in view.lanes.iter().zip(&rows.lanes) {
        if let Some(rows) = rows.filter(|_| lane.is_band) {
            is_band[(rows.main - rows.reach) as usize..=(rows.main + rows.reach) as usize]
                .fill(true);
        }
    }
    let mut all = Vec::new();
    // The line includes its `end`, but not its `start`, which belongs to a lane.
    let mut add = |column: usize, offset: i32, start: i32, end: i32| {
        for row in start.min(end)..=start.max(end) {
            if columns.shows(column) && row != start && !is_band[row as usize] {
                all.push(Crossing {
                    column,
                    row,
                    offset,
                });
            }
        }
    };
    let main = |lane: usize| rows.lanes[lane].map_or(0, |rows| rows.main);
    for ((line, route), extent) in view.lines.iter().zip(&rows.routes).zip(&columns.lines) {
        let Some(route) = route else { continue };
        match route.track.filter(|_| route.is_elbow) {
            Some(track) => {
                add(extent.from, 1, main(line.from), track);
                add(extent.to, 0, main(line.to), track);
            }
            None => add(extent.to, 0, main(line.from), main(line.to)),
        }
    }
    if let (Some(disagreement), Some(column)) = (&view.disagreement, columns.disagreement) {
        add(
            column,
            0,
            main(disagreement.lanes[0]),
            main(disagreement.lanes[1]),
        );
    }
    all.order();
    all
}
