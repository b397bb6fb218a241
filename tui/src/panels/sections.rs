//! What only some families of protocols have to look at, whatever it is: logs that can part, a ring, hints, conflicts.
//!
//! ```text
//!   from entry 1     ▼ from entry 3 on they differ      places and marks
//!   leader         111   down                           rows of boxes; one without a name belongs to the row above it
//!                    × follower-1 does not have …
//!   follower-1     1122  leads
//!   leader         parked: order-17 = two books         facts
//!   Hints · 2 writes wait                               the next section
//! ```
//!
//! The frame has the title of the first section that is shown. `b` puts the next one there.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use seedbed_scenarios::view::{Columns, PlacesView, RowView, SectionView};

use super::boxes::{self, Label};
use super::{Panel, PanelId, scroll};
use crate::canvas::Canvas;
use crate::model::{Lab, Model};
use crate::text;
use crate::theme::Tint;

pub(super) const PANEL: Panel = Panel {
    id: PanelId::Sections,
    title: "Protocol",
    about: "What this family of protocols has inside: logs, quorums, rings, hints or conflicts. b puts the next section first.",
    legend: || {
        vec![
            ("1122", "in a log, an entry each, as the digit of its epoch"),
            (
                "312",
                "in a quorum, the replicas in the order in which they answered",
            ),
            ("▼", "a position worth noting, such as where logs diverge"),
            ("legend", "each section's last line explains its own boxes"),
        ]
    },
    aside,
    line_count: |model, lab, area| {
        lines(model, lab, area.width)
            .len()
            .saturating_sub(area.height.into())
            + 1
    },
    draw,
};

/// Names take so many columns at the most, and so many at least, so that nothing moves when a log begins later.
const NAME_MAX: usize = 24;
const NAME_MIN: usize = 16;

/// The title of the section that is shown first, where one is.
pub(super) fn title(lab: &Lab) -> Option<&str> {
    in_order(lab).next().map(|section| &*section.title)
}

fn aside(lab: &Lab) -> String {
    let aside = in_order(lab).next().map(|section| section.aside.clone());
    let aside = aside.unwrap_or_default();
    match (in_order(lab).count(), aside.is_empty()) {
        (0 | 1, _) => aside,
        (count, true) => format!("1 of {count}, b shows the next"),
        (count, false) => format!("1 of {count}, b shows the next · {aside}"),
    }
}

/// The sections, beginning with the one that was chosen.
fn in_order(lab: &Lab) -> impl Iterator<Item = &SectionView> {
    let sections = &lab.view.sections;
    let first = lab.section % sections.len().max(1);
    sections.iter().cycle().skip(first).take(sections.len())
}

fn draw(model: &Model, lab: &Lab, area: Rect, canvas: &mut Canvas<'_>) {
    if lab.view.sections.is_empty() {
        let words = match lab.view.step {
            0 => "The nodes have not started yet.",
            _ => "This protocol has no view of its own.",
        };
        return canvas.text(area, 0, words, Tint::Dim);
    }
    let (lines, room) = (lines(model, lab, area.width), usize::from(area.height));
    let first = scroll(lab, PanelId::Sections, lines.len(), room);
    for (row, line) in (0..area.height).zip(&lines[first..]) {
        canvas.put(area, row, line);
    }
    canvas.more(area, first..first + room, lines.len());
}

/// The lines of all sections that match the search.
fn lines(model: &Model, lab: &Lab, width: u16) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for section in in_order(lab) {
        if !lines.is_empty() {
            lines.extend([Line::default(), heading(model, section)]);
        }
        lines.extend(section_lines(model, section, usize::from(width)));
    }
    let pattern = PanelId::Sections.pattern(lab);
    lines.retain(|line| pattern.is_empty() || pattern.matches(&[&line.to_string()]));
    lines
}

fn heading(model: &Model, section: &SectionView) -> Line<'static> {
    let title = Span::styled(section.title.clone(), model.theme.style(Tint::Strong));
    let aside = match section.aside.is_empty() {
        true => String::new(),
        false => format!(" · {}", section.aside),
    };
    Line::from(vec![
        title,
        Span::styled(aside, model.theme.style(Tint::Dim)),
    ])
}

/// Rows come first, then facts, then what boxes stand for.
fn section_lines(model: &Model, section: &SectionView, width: usize) -> Vec<Line<'static>> {
    let rows = section.bars.rows.iter().map(|row| text::width(&row.name));
    let facts = section.facts.iter().map(|fact| text::width(&fact.label));
    let name = rows.chain(facts).max().unwrap_or(0);
    let name = name.clamp(NAME_MIN, NAME_MAX) + 1;
    let room = width.saturating_sub(name);
    let named = section.bars.rows.iter().filter(|row| !row.name.is_empty());
    let note = named.map(|row| text::width(&row.note)).max().unwrap_or(0);
    // Boxes have half the room at least.
    let note = note.min(room / 2);
    let columns = section.columns(room.saturating_sub(note + 2));

    let mut lines = axis(model, section, columns, name);
    lines.extend(
        section
            .bars
            .rows
            .iter()
            .map(|row| row_line(model, row, columns, name)),
    );
    let legend = boxes::legend(&section.bars);
    let facts = section.facts.iter();
    let facts = facts.map(|fact| (&*fact.label, &*fact.text, Tint::Strong));
    let legend = (!legend.is_empty()).then_some(("legend", &*legend, Tint::Dim));
    for (label, words, tint) in facts.chain(legend) {
        let label = Label {
            text: label,
            columns: name,
        };
        lines.extend(boxes::labelled(model, label, words, tint, width));
    }
    lines
}

/// The number of the first place, where places are counted, and the marks, a line each where they would meet.
fn axis(model: &Model, section: &SectionView, columns: Columns, name: usize) -> Vec<Line<'static>> {
    let first = match (&section.places, columns.first()) {
        (PlacesView::Counted { name }, Some(first)) => format!("from {name} {first}"),
        _ => String::new(),
    };
    let mut lines = vec![text::left(&first, name)];
    for mark in &section.marks {
        let Some(column) = columns.at(mark.at) else {
            continue;
        };
        let last = lines.last_mut().expect("there is a line");
        let taken = text::width(last);
        match taken <= name + column {
            true => last.push_str(&" ".repeat(name + column - taken)),
            false => lines.push(" ".repeat(name + column)),
        }
        let last = lines.last_mut().expect("there is a line");
        last.push_str(&format!("▼ {}", mark.words));
    }
    lines.retain(|line| !line.trim().is_empty());
    let line = |line| Line::styled(line, model.theme.style(Tint::Dim));
    lines.into_iter().map(line).collect()
}

fn row_line(model: &Model, row: &RowView, columns: Columns, name: usize) -> Line<'static> {
    let named = !row.name.is_empty();
    let cells = columns.cells(row);
    // What belongs to the row above is told right behind the places that it is about.
    let gap = match named {
        true => columns.count().saturating_sub(cells.len()) + 2,
        false => 1,
    };
    let name = text::left(&text::fit(&row.name, name - 1), name);
    let mut spans = vec![Span::styled(name, model.theme.style(Tint::Strong))];
    spans.extend(boxes::spans_of(model, &cells));
    let note = format!("{}{}", " ".repeat(gap), row.note);
    spans.push(Span::styled(note, model.theme.style(Tint::Plain)));
    Line::from(spans)
}
