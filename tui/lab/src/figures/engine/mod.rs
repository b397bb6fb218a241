//! The picture of storage engines.
//!
//! ```text
//!   Bytes written to disk for each byte of rows        costs.rs compares one aspect on one scale,
//!   b-tree     ███ log ███████ pages ███ 21.2 ×        and says what causes it
//!   lsm-tree   ████ 4.37 ×
//!
//!   b-tree                    lsm-tree                 shape.rs draws each engine's structure, or
//!   leaves   ▅▆▄▇▅▆           level 0  ▆▆              keys/ its keys if there are only a few
//!
//!   pool     24 of 32 pages   cache    hit in 61 %     a panel adds the facts that fit
//! ```
//!
//! [`runs`] draws the aspects that take a whole run.

mod costs;
pub(crate) mod keys;
pub(crate) mod runs;
mod shape;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_ordered::SortSlice;
use seedbed_view::view::engine_run::Aspect;
use seedbed_view::view::{FactKind, InsideView, NodeState, NodeView, Ratio, StorageView};

use super::Detail;
use super::canvas::{Canvas, point};
use crate::text;
use crate::theme::{Theme, Tint};

/// The columns for the label of a fact or a row.
const LABEL_COLUMNS: i32 = 11;
/// The lines that the structures need to be drawn below the costs, in a lesson and in a panel.
const LESSON_LINES_MIN: i32 = 6;
const PANEL_LINES_MIN: i32 = 36;
/// The maximum number of recent events.
const EVENTS_MAX: usize = 5;

/// Engines at one moment.
pub(crate) struct Engines<'a> {
    pub(crate) stores: &'a [StorageView],
    pub(crate) nodes: &'a [NodeView],
    pub(crate) aspect: Aspect,
    pub(crate) detail: Detail,
}

/// A fact as lines of text. Those with a lower rank are more important.
struct Fact<'a> {
    label: &'a str,
    lines: Vec<String>,
    tint: Tint,
    rank: u8,
}

impl Engines<'_> {
    /// Draws the costs, and below them up to two engines side by side.
    pub(crate) fn draw(&self, theme: Theme, area: Rect, buffer: &mut Buffer) {
        let canvas = &mut Canvas::new(theme, area, buffer);
        if self.stores.is_empty() {
            canvas.text(point(0, 0), "no replica is here", Tint::Dim);
            return;
        }
        let mut insides = self.stores.iter().flat_map(|store| &store.inside);
        let has_costs = insides.any(|inside| inside.keys.is_none())
            && (self.detail == Detail::Lesson || canvas.height >= PANEL_LINES_MIN);
        let top = if has_costs {
            costs::draw(canvas, self)
        } else {
            0
        };
        if top > 0 && (self.stores.len() > 2 || canvas.height - top < LESSON_LINES_MIN) {
            return;
        }
        let stores = &self.stores[..self.stores.len().min(2)];
        let (top, step) = (top as u16, (area.width + 3) / stores.len() as u16);
        for (index, store) in (0..).zip(stores) {
            let (x, width) = (area.x + index * step, step.saturating_sub(3));
            let area = Rect::new(x, area.y + top, width, area.height - top);
            match store
                .inside
                .as_ref()
                .and_then(|inside| inside.keys.as_ref())
            {
                Some(view) => {
                    keys::draw(theme, std::slice::from_ref(view), self.detail, area, buffer);
                }
                None => self.draw_one(&mut Canvas::new(theme, area, buffer), store),
            }
        }
    }

    fn draw_one(&self, canvas: &mut Canvas<'_>, store: &StorageView) {
        let x = canvas.text(point(0, 0), &store.name, Tint::Strong) + 1;
        let Some(inside) = &store.inside else {
            for (y, line) in (1..).zip(text::wrap(&self.absence(store), canvas.width as usize)) {
                canvas.text(point(0, y), &line, Tint::Plain);
            }
            return;
        };
        if self.detail == Detail::Lesson {
            canvas.text(
                point(x + 1, 0),
                shape::caption(inside, self.aspect),
                Tint::Dim,
            );
            return shape::draw(canvas, self, inside, 1..canvas.height);
        }
        let x = x + canvas.text(point(x, 0), &format!(" {} ", store.engine), Tint::Selected) + 1;
        if x + text::width(&store.about) as i32 <= canvas.width {
            canvas.text(point(x, 0), &store.about, Tint::Dim);
        }
        draw_amplification(canvas, inside);

        // The structure gets a few lines at first, and the rest after the most important facts.
        let mut facts = facts(
            store,
            inside,
            (canvas.width - LABEL_COLUMNS).max(1) as usize,
        );
        let wanted = shape::lines(inside);
        let mut shape_lines = wanted.min(4).min((canvas.height - 2) / 2);
        let mut room = canvas.height - 2 - shape_lines;
        let mut order = Vec::from_iter(0..facts.len());
        order.order_by_key(|index| facts[*index].rank);
        for index in order {
            let fact = &mut facts[index];
            let more = (wanted - shape_lines).min(room).max(0) * i32::from(fact.rank > 1);
            (shape_lines, room) = (shape_lines + more, room - more);
            if fact.lines.len() as i32 > room {
                // Only the most important facts are worth showing in part.
                let kept = if fact.rank == 0 { room.max(0) } else { 0 };
                fact.lines.truncate(kept as usize);
                if let Some(last) = fact.lines.last_mut() {
                    last.push('…');
                }
            }
            room -= fact.lines.len() as i32;
        }
        let mut y = 2 + shape_lines + room.max(0);
        shape::draw(canvas, self, inside, 2..y.min(canvas.height));
        for fact in facts.iter().filter(|fact| !fact.lines.is_empty()) {
            canvas.text(point(0, y), fact.label, Tint::Dim);
            for line in &fact.lines {
                canvas.text(point(LABEL_COLUMNS, y), line, fact.tint);
                y += 1;
            }
        }
    }

    /// Says why nothing is known about a replica's engine.
    fn absence(&self, store: &StorageView) -> String {
        let node = &self.nodes[store.node.index()];
        match node.state {
            NodeState::Up | NodeState::Paused => {
                "This node uses none of Seedbed's storage engines.".to_owned()
            }
            NodeState::Starting => "This node is starting.".to_owned(),
            NodeState::Down if node.doing.is_empty() => {
                "This node is down. Its memory is lost.".to_owned()
            }
            NodeState::Down => format!("This node is down: {}", node.doing),
        }
    }
}

/// Draws as many of the three kinds of amplification as fit, because a cut number would be misread.
fn draw_amplification(canvas: &mut Canvas<'_>, inside: &InsideView) {
    let mut x = canvas.text(point(0, 1), "amplification  ", Tint::Dim);
    for (name, ratio) in [
        ("write", inside.write),
        ("read", inside.read),
        ("space", inside.space),
    ] {
        let words = format!("{name} {}", times(ratio));
        if x + text::width(&words) as i32 > canvas.width {
            return;
        }
        x += canvas.text(point(x, 1), &words, Tint::Plain) + 2;
    }
}

/// Returns the legend, the latest events and the engine's facts, in reading order.
fn facts<'a>(store: &StorageView, inside: &'a InsideView, columns: usize) -> Vec<Fact<'a>> {
    let fact = |label, words: &str, tint, rank| Fact {
        label,
        lines: text::wrap(words, columns),
        tint,
        rank,
    };
    let mut facts =
        Vec::from_iter(shape::legend(inside).map(|words| fact("legend", &words, Tint::Dim, 1)));
    for view in &inside.facts {
        let tint = if view.kind == FactKind::Busy {
            Tint::Doubtful
        } else {
            Tint::Plain
        };
        let rank = if view.kind == FactKind::Other {
            view.rank
        } else {
            0
        };
        facts.push(fact(&view.label, &view.text, tint, rank));
    }
    for (index, event) in store.events.iter().take(EVENTS_MAX).enumerate() {
        let words = text::fit(
            &format!("{} {}", text::clock(event.at), event.text),
            columns,
        );
        let label = if index == 0 { "lately" } else { "" };
        facts.push(fact(
            label,
            &words,
            Tint::Plain,
            if index < 2 { 2 } else { 4 },
        ));
    }
    facts
}

/// Formats a ratio as `3.42 ×`, as `≈ 1.3 ×` if it is estimated, or as `–` if it is unknown.
fn times(ratio: Ratio) -> String {
    let about = if ratio.is_estimate { "≈ " } else { "" };
    match ratio.per_bytes {
        None | Some(0) => "–".to_owned(),
        Some(per) => format!("{about}{} ×", quotient(ratio.bytes, per)),
    }
}

/// Formats a quotient with three digits, as the sentences of a lesson do.
fn quotient(number: u64, per: u64) -> String {
    let thousandths = (number as f64 * 1e3 / per.max(1) as f64).round() as u64;
    let grain = 10_u64.pow(thousandths.max(1).ilog10().saturating_sub(2));
    (((thousandths + grain / 2) / grain * grain) as f64 / 1e3).to_string()
}
