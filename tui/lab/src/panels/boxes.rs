//! Draws rows of boxes with facts below them. The storage and sections panels share this code.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use seedbed_view::view::{BarsView, Cell, Columns, PartKind, RowView};

use crate::canvas::Canvas;
use crate::model::Model;
use crate::text;
use crate::theme::Tint;

/// The maximum width of a row's name, in columns.
const NAME_MAX: usize = 16;

fn tint(kind: Option<PartKind>) -> Tint {
    match kind {
        Some(PartKind::Live) => Tint::Good,
        Some(PartKind::Busy) => Tint::Doubtful,
        Some(PartKind::Mark | PartKind::Other) => Tint::Accent,
        Some(PartKind::Wrong) => Tint::Bad,
        Some(PartKind::Dead) | None => Tint::Dim,
    }
}

/// Describes the meaning of the boxes and their positions. The result is empty if they need no
/// explanation.
pub(super) fn legend(bars: &BarsView) -> String {
    let kinds = bars.legend.iter();
    let kinds = kinds.map(|(kind, words)| format!("{} {words}", kind.sign()));
    let kinds: Vec<String> = kinds.collect();
    let mut words = vec![kinds.join(", "), bars.scale.clone()];
    words.retain(|words| !words.is_empty());
    words.join("; ")
}

pub(super) fn draw(model: &Model, bars: &BarsView, area: Rect, canvas: &mut Canvas<'_>) {
    let (rows, hidden) = chosen(&bars.rows, usize::from(area.height));
    let names = bars.rows.iter().map(|row| text::width(&row.name)).max();
    let name = names.unwrap_or(0).min(NAME_MAX) + 1;
    let room = usize::from(area.width).saturating_sub(name);
    let notes = bars.rows.iter().map(|row| text::width(&row.note)).max();
    // The boxes get at least half of the width.
    let note = notes.unwrap_or(0).min(room / 2);
    let columns = Columns::thousandths(room.saturating_sub(note + 1));
    for (index, row) in rows.iter().enumerate() {
        let mut spans = vec![Span::styled(
            text::left(&row.name, name),
            model.theme.style(Tint::Strong),
        )];
        spans.extend(spans_of(model, &columns.cells(row)));
        spans.push(Span::raw(" "));
        spans.push(Span::raw(fit_note(&row.note, note)));
        canvas.put(area, index as u16, &Line::from(spans));
    }
    if hidden > 0 {
        canvas.put(area, rows.len() as u16, &more(model, hidden));
    }
}

/// Shortens a note to the clauses that fit, because a truncated number would be misread.
pub(super) fn fit_note(note: &str, columns: usize) -> String {
    let ends = [", ", "; ", " of "]
        .into_iter()
        .flat_map(|it| note.match_indices(it));
    let ends = ends.map(|it| it.0).chain([note.len()]);
    let end = ends
        .filter(|end| text::width(&note[..*end]) <= columns)
        .max();
    text::fit(&note[..end.unwrap_or(note.len())], columns)
}

/// Returns the line shown in place of the rows that do not fit.
pub(super) fn more(model: &Model, hidden: usize) -> Line<'static> {
    let words = match hidden {
        1 => "… 1 more row not shown".to_owned(),
        _ => format!("… {hidden} more rows not shown"),
    };
    Line::styled(words, model.theme.style(Tint::Dim))
}

/// Returns the rows that fit and the number omitted. Rows marked `may_go` are omitted first,
/// followed by the last rows.
pub(super) fn chosen(all: &[RowView], room: usize) -> (Vec<&RowView>, usize) {
    let mut rows: Vec<&RowView> = all.iter().collect();
    if rows.len() <= room {
        return (rows, 0);
    }
    let most = room.saturating_sub(1);
    while rows.len() > most {
        let goes = rows.iter().rposition(|row| row.may_go);
        rows.remove(goes.unwrap_or(rows.len() - 1));
    }
    let hidden = all.len() - rows.len();
    (rows, hidden)
}

/// Converts the cells of a row to coloured spans.
pub(super) fn spans_of(model: &Model, cells: &[Cell]) -> Vec<Span<'static>> {
    let runs = cells.chunk_by(|a, b| tint(a.kind) == tint(b.kind));
    let span = |run: &[Cell]| {
        let text: String = run.iter().map(|cell| cell.sign).collect();
        Span::styled(text, model.theme.style(tint(run[0].kind)))
    };
    runs.map(span).collect()
}

/// A label and the number of columns reserved for it.
#[derive(Clone, Copy)]
pub(super) struct Label<'a> {
    pub(super) text: &'a str,
    pub(super) columns: usize,
}

/// Wraps text into as many lines as needed, with the label before the first line.
pub(super) fn labelled(
    model: &Model,
    label: Label<'_>,
    words: &str,
    tint: Tint,
    width: usize,
) -> Vec<Line<'static>> {
    let lines = text::wrap(words, width.saturating_sub(label.columns)).into_iter();
    let line = |(index, line): (usize, String)| {
        let before = if index == 0 { label.text } else { "" };
        Line::from(vec![
            Span::styled(
                text::left(before, label.columns),
                model.theme.style(Tint::Dim),
            ),
            Span::styled(line, model.theme.style(tint)),
        ])
    };
    lines.enumerate().map(line).collect()
}
