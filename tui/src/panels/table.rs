//! Lists with columns. Where the width is small, the columns that matter least are left out.

use ratatui::layout::Rect;
use seedbed_sim::Span;

use super::{Legend, marker};
use crate::canvas::{Canvas, Target};
use crate::layout;
use crate::model::{Lab, Rows};
use crate::text;
use crate::theme::Tint;

/// A column of a list of `T`.
pub(super) struct Column<T> {
    pub(super) title: &'static str,
    /// For the help.
    meaning: &'static str,
    width: Width,
    /// Lower ranks are kept longer.
    rank: u8,
    cell: fn(&Lab, &T) -> (String, Tint),
}

/// A column's least width, and what it does with more.
#[derive(Clone, Copy)]
pub(super) enum Width {
    /// Right-aligned. Grows rather than cut a number.
    Number(usize),
    /// Left-aligned. Grows to its longest cell if there is room.
    Name(usize),
    /// Left-aligned. Takes the room that is left.
    Rest(usize),
}

pub(super) const fn column<T>(
    title: &'static str,
    meaning: &'static str,
    width: Width,
    rank: u8,
    cell: fn(&Lab, &T) -> (String, Tint),
) -> Column<T> {
    Column {
        title,
        meaning,
        width,
        rank,
        cell,
    }
}

pub(super) fn legend<T>(columns: &[Column<T>]) -> Legend {
    columns.iter().map(|it| (it.title, it.meaning)).collect()
}

/// A column with the cells that are on the screen.
struct Cells {
    title: &'static str,
    width: Width,
    rank: u8,
    cells: Vec<(String, Tint)>,
}

/// Draws the headings, a clickable line for each item, and how many more there are.
pub(super) fn draw<'a, T: 'a>(
    lab: &Lab,
    columns: impl IntoIterator<Item = &'a Column<T>>,
    rows: &Rows<T>,
    selected: Option<usize>,
    area: Rect,
    canvas: &mut Canvas<'_>,
) {
    let is_long_run = lab.view.duration >= Span::LONG;
    let cells = |it: &Column<T>| Cells {
        // In a long run, each moment has its own units; see `text::moment`.
        title: match it.title.strip_suffix(" ms") {
            Some(title) if is_long_run => title,
            _ => it.title,
        },
        width: it.width,
        rank: it.rank,
        cells: rows.items.iter().map(|item| (it.cell)(lab, item)).collect(),
    };
    let columns: Vec<Cells> = columns.into_iter().map(cells).collect();
    draw_cells(&columns, layout::indented(area, 2), canvas);
    let shown = rows.first..rows.first + rows.items.len();
    let selected = selected.map(|it| it.min(rows.total.saturating_sub(1)));
    for (row, position) in (1..).zip(shown.clone()) {
        canvas.text(area, row, marker(selected == Some(position)), Tint::Accent);
        canvas.on_row(area, row, Target::Line(position));
    }
    canvas.more(area, shown, rows.total);
}

fn draw_cells(columns: &[Cells], mut area: Rect, canvas: &mut Canvas<'_>) {
    let gap = if area.width > 120 { 2 } else { 1 };
    let widths = widths(columns, usize::from(area.width), gap);
    for (column, width) in columns.iter().zip(widths).filter(|(_, width)| *width > 0) {
        let cells = column.cells.iter().map(|(cell, tint)| (&**cell, *tint));
        for (row, (cell, tint)) in (0..).zip([(column.title, Tint::Dim)].into_iter().chain(cells)) {
            let indent = match column.width {
                Width::Number(_) => width.saturating_sub(text::width(cell)),
                _ => 0,
            };
            let place = layout::indented(
                Rect {
                    width: width as u16,
                    ..area
                },
                indent as u16,
            );
            canvas.text(place, row, cell, tint);
        }
        area = layout::indented(area, (width + gap) as u16);
    }
}

/// The width of each column; zero for those that are left out.
fn widths(columns: &[Cells], total: usize, gap: usize) -> Vec<usize> {
    let mut widths = vec![0; columns.len()];
    let mut room = total + gap;
    let last_rank = columns.iter().map(|it| it.rank).max().unwrap_or(0);
    for rank in 0..=last_rank {
        for (column, width) in columns
            .iter()
            .zip(&mut widths)
            .filter(|(it, _)| it.rank == rank)
        {
            let longest = column
                .cells
                .iter()
                .map(|(cell, _)| text::width(cell))
                .max()
                .unwrap_or(0);
            let wanted = match column.width {
                Width::Number(least) => least.max(longest),
                Width::Name(least) => least.max(longest.min(total / 3)),
                Width::Rest(least) => least,
            };
            if wanted + gap <= room {
                *width = wanted;
                room -= wanted + gap;
            }
        }
    }
    if let Some(rest) = columns
        .iter()
        .zip(&widths)
        .position(|(it, width)| matches!(it.width, Width::Rest(_)) && *width > 0)
    {
        widths[rest] += room;
    }
    widths
}
