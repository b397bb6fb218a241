//! Draws rows of boxes with facts below them.

use ratatui::text::{Line, Span};
use seedbed_view::view::{BarsView, Cell, PartKind};

use crate::model::Model;
use crate::text;
use crate::theme::Tint;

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
