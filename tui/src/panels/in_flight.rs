//! Messages on their way, the soonest first: what will happen next.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use seedbed_scenarios::view::MessageView;

use super::put;
use super::table::{self, Align, Column, column, filling};
use crate::model::{Lab, Model};
use crate::text;
use crate::theme::Tint;

const COLUMNS: &[Column<Lab, MessageView>] = &[
    column("arrives in", 10, Align::Right, 0, |lab, m| {
        (text::short(m.arrives_at.since(lab.view.now)), Tint::Plain)
    }),
    column("link", 24, Align::Left, 0, |lab, m| {
        let link = format!("{} → {}", lab.name(m.from), lab.name(m.to));
        (link, Tint::Strong)
    }),
    filling("message", 10, Align::Left, 0, |_, m| {
        (m.kind.clone(), Tint::Plain)
    }),
    column("sent at ms", 10, Align::Right, 1, |_, m| {
        (text::millis(m.left_at), Tint::Dim)
    }),
];

pub(super) fn aside(lab: &Lab) -> String {
    match lab.view.in_flight.len() {
        0 => String::new(),
        count => format!("{count}, soonest first"),
    }
}

pub(super) fn draw(model: &Model, lab: &Lab, area: Rect, frame: &mut Frame<'_>) {
    if lab.view.in_flight.is_empty() {
        let line = Line::styled("no messages in flight", model.theme.style(Tint::Dim));
        put(frame, area, 0, &line);
        return;
    }
    let messages = &lab.view.in_flight;
    let room = usize::from(area.height.saturating_sub(1));
    let first = usize::from(lab.scroll.in_flight).min(messages.len().saturating_sub(room));
    let shown = messages.iter().skip(first).take(room);
    table::draw(model, lab, COLUMNS, shown, area, frame);
}
