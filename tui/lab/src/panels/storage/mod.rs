//! The panel that shows the amplification, background work and structure of a node's storage
//! engine. If there is room, two nodes are shown side by side so that two engines can be compared
//! under one workload.
//!
//! ```text
//!   name, engine               ┐
//!   amplification, doing       ┘ always shown, on fixed lines
//!   rows of boxes, or a tree     the remaining space
//!   legend, facts                at the bottom; the least important are dropped first if space is short
//! ```

use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::{Line, Span};
use seedbed_ordered::SortSlice;
use seedbed_sim::NodeId;
use seedbed_view::view::{
    EventView, FactKind, FactView, InsideView, NodeState, NodeView, Ratio, ShapeView, StorageView,
};

use super::boxes::{self, Label};
use super::{Panel, PanelId};
use crate::canvas::Canvas;
use crate::model::{Lab, Model};
use crate::text;
use crate::theme::Tint;

mod tree;

/// The width of a fact's label.
const LABEL: usize = 11;

/// The minimum width at which two nodes are shown side by side.
pub(crate) const TWO_STORES: u16 = 98;
/// The minimum width for two nodes in a scenario that compares them.
const TWO_COMPARED: u16 = 76;

pub(super) const PANEL: Panel = Panel {
    id: PanelId::Storage,
    title: "Storage",
    about: "The selected replica's storage engine, and on a wide screen another beside it. Zoom to see more.",
    legend: || {
        vec![
            (
                "amplification",
                "disk bytes written, read and kept per byte of user data",
            ),
            ("doing", "the flush, merge or checkpoint that is under way"),
            ("▲", "in a tree, the path of the last operation"),
            (
                "read path",
                "the tables that a read of the selected key checks",
            ),
            ("*", "a page with unwritten changes"),
            ("░", "a page that is not in memory"),
            ("legend", "this line explains the engine's own boxes"),
        ]
    },
    aside,
    line_count: |_, lab, _| replica_count(lab),
    draw,
};

/// Returns the replicas whose storage is shown: the selected replica (or the first, if a client is
/// selected), and a second replica if there is room.
pub fn stores(lab: &Lab, width: u16) -> [Option<NodeId>; 2] {
    let count = replica_count(lab);
    let first = if lab.node < count { lab.node } else { 0 };
    let is_comparison = lab.lesson.topic.replicas.len() > 1;
    let needed = if is_comparison {
        TWO_COMPARED
    } else {
        TWO_STORES
    };
    // In a lesson about two engines, each keeps its side.
    let first = if lab.lesson.is_shown && count == 2 && width >= needed {
        0
    } else {
        first
    };
    let second =
        (count > 1 && width >= needed).then(|| (first + 1 + lab.beside % (count - 1)) % count);
    [Some(first), second].map(|index| Some(lab.view.nodes[index?].id))
}

/// Returns the number of replicas, which come first among the nodes.
fn replica_count(lab: &Lab) -> usize {
    lab.view.nodes.partition_point(|node| node.is_replica)
}

fn aside(lab: &Lab) -> String {
    match lab.view.storage.len() {
        _ if lab.lesson.is_shown && omits_amplification(lab) => String::new(),
        _ if lab.lesson.is_shown => format!("× is {UNIT}"),
        2 => "tab selects the node, b the one beside it".to_owned(),
        _ => "tab selects the node".to_owned(),
    }
}

fn draw(model: &Model, lab: &Lab, area: Rect, canvas: &mut Canvas<'_>) {
    match &lab.view.storage[..] {
        [] => {
            let line = Line::styled("no replica is here", model.theme.style(Tint::Dim));
            canvas.put(area, 0, &line);
        }
        [one] => draw_store(model, one, area, canvas),
        [left, right, ..] => {
            let [first, middle, second] = Layout::horizontal([
                Constraint::Fill(1),
                Constraint::Length(3),
                Constraint::Fill(1),
            ])
            .areas(area);
            draw_store(model, left, first, canvas);
            draw_store(model, right, second, canvas);
            for row in 0..middle.height {
                let line = Line::styled(" │ ", model.theme.style(Tint::Dim));
                canvas.put(middle, row, &line);
            }
        }
    }
}

/// A group of lines that are shown or omitted together.
struct Group {
    /// The group's priority. Groups with higher ranks are omitted first.
    rank: u8,
    lines: Vec<Line<'static>>,
}

/// The panel width below which the description of work in progress takes two lines.
const NARROW: usize = 70;

/// The minimum width at which the unit is shown beside the numbers.
const WIDE: usize = 92;

/// The height of a screen on which a lesson lists an engine's latest events.
const TALL: u16 = 36;

/// The unit of amplification.
const UNIT: &str = "disk bytes per byte of user data";

/// The rank of the optional extra lines in the structure diagram. They take priority over facts of
/// the same rank, but not over facts of a lower rank.
const SHAPE_RANK: u8 = 2;

fn draw_store(model: &Model, store: &StorageView, area: Rect, canvas: &mut Canvas<'_>) {
    let width = usize::from(area.width);
    let is_running = |it: &NodeView| matches!(it.state, NodeState::Up | NodeState::Paused);
    if store.inside.is_none() && node(model, store).is_some_and(is_running) {
        let none = format!("{} uses none of Seedbed's storage engines.", store.name);
        return canvas.put(area, 0, &Line::from(none));
    }
    canvas.put(area, 0, &heading(model, store, width));
    let Some(inside) = &store.inside else {
        let down = match node(model, store) {
            Some(it) if it.state == NodeState::Starting => "This node is starting.",
            Some(it) if !it.doing.is_empty() => &format!("This node is down: {}", it.doing),
            _ => {
                "This node is down. Its memory is lost; its disk contents appear when it restarts."
            }
        };
        for (row, line) in text::wrap(down, width).into_iter().enumerate() {
            canvas.put(area, row as u16 + 1, &Line::from(line));
        }
        return;
    };
    let mut top = match lesson(model) {
        Some(lab) if omits_amplification(lab) => Vec::new(),
        Some(lab) => amplification_bars(model, lab, inside, width),
        None => vec![amplification(model, inside, width)],
    };
    let doing = (inside.facts.iter()).find(|it| is_activity(it) && lesson(model).is_none());
    top.extend(
        doing
            .into_iter()
            .flat_map(|fact| doing_lines(model, fact, width)),
    );
    for (row, line) in top.iter().enumerate() {
        canvas.put(area, row as u16 + 1, line);
    }
    let above = (top.len() as u16 + 1).min(area.height);
    let rest = Rect {
        y: area.y + above,
        height: area.height - above,
        ..area
    };
    draw_rest(model, store, inside, rest, canvas);
}

fn node<'a>(model: &'a Model, store: &StorageView) -> Option<&'a NodeView> {
    model.lab.as_ref()?.view.nodes.get(store.node.index())
}

/// Returns the lab if it shows a lesson, whose picture has only the amplification and the structure.
fn lesson(model: &Model) -> Option<&Lab> {
    model.lab.as_ref().filter(|it| it.lesson.is_shown)
}

/// Returns whether a lesson has no bars of amplification. A few typed keys are too few to measure it,
/// and an answer's own figures take its place.
fn omits_amplification(lab: &Lab) -> bool {
    let has_figures = lab
        .script()
        .is_some_and(|script| !script.figures.is_empty());
    lab.lesson.has_keys || lab.is_at_answer() && has_figures
}

/// Returns a bar for each kind of amplification, if all engines on the screen have it. They share a scale.
fn amplification_bars(
    model: &Model,
    lab: &Lab,
    inside: &InsideView,
    width: usize,
) -> Vec<Line<'static>> {
    let ratios = |it: &InsideView| [it.write, it.read, it.space];
    let shown = Vec::from_iter(
        lab.view
            .storage
            .iter()
            .flat_map(|it| &it.inside)
            .map(ratios),
    );
    let columns = width.saturating_sub(2 * LABEL + 1) as u64;
    let bar = |(index, name): (usize, &str)| {
        let amounts = shown.iter().map(|it| it[index].hundredths());
        let most = amounts.collect::<Option<Vec<_>>>()?.into_iter().max()?;
        let ratio = ratios(inside)[index];
        let length = (ratio.hundredths()?.saturating_mul(columns)).div_ceil(most.max(1));
        Some(model.theme.line([
            (text::left(name, LABEL), Tint::Dim),
            ("▆".repeat(length as usize), Tint::Accent),
            (format!(" {}", times(ratio)), Tint::Strong),
        ]))
    };
    let bars = ["written", "read", "stored"].into_iter().enumerate();
    bars.filter_map(bar).chain([Line::default()]).collect()
}

/// Returns the lines that describe work in progress. The number of lines is fixed, so that the
/// content below does not move.
fn doing_lines(model: &Model, fact: &FactView, width: usize) -> Vec<Line<'static>> {
    let room = width.saturating_sub(LABEL);
    let mut words = text::wrap(&fact.text, room).into_iter();
    let first = words.next().unwrap_or_default();
    let rest: Vec<String> = words.collect();
    let rest = rest.join(" ");
    let text = if width < NARROW {
        vec![first, text::fit(&rest, room)]
    } else {
        vec![text::fit(&format!("{first} {rest}"), room)]
    };
    let tint = tint(fact);
    let line = |(index, text): (usize, String)| {
        let label = if index == 0 { &*fact.label } else { "" };
        Line::from(vec![
            Span::styled(text::left(label, LABEL), model.theme.style(Tint::Dim)),
            Span::styled(text, model.theme.style(tint)),
        ])
    };
    text.into_iter().enumerate().map(line).collect()
}

fn is_activity(fact: &FactView) -> bool {
    matches!(fact.kind, FactKind::Busy | FactKind::Idle)
}

fn tint(fact: &FactView) -> Tint {
    if fact.kind == FactKind::Busy {
        Tint::Doubtful
    } else {
        Tint::Plain
    }
}

/// Draws the structure, followed by as many facts as fit.
fn draw_rest(
    model: &Model,
    store: &StorageView,
    inside: &InsideView,
    area: Rect,
    canvas: &mut Canvas<'_>,
) {
    let width = usize::from(area.width);
    let (wanted, least) = match &inside.shape {
        ShapeView::Plain => (0, 0),
        ShapeView::Bars(bars) => (bars.rows.len(), bars.rows.len().min(4)),
        ShapeView::Tree(tree) if lesson(model).is_some() => (
            2 * tree.levels.len() + tree::leaf_lines(model) - 1,
            tree.levels.len(),
        ),
        ShapeView::Tree(tree) => tree::lines(tree),
    };
    let mut groups = groups(model, store, inside, width);
    let room = usize::from(area.height);
    let mut left = room.saturating_sub(least);
    let mut shape = least.min(room);
    let mut kept = vec![false; groups.len()];
    let mut order: Vec<usize> = (0..groups.len()).collect();
    order.order_by_key(|index| groups[*index].rank);
    let mut grown = false;
    for index in order {
        if groups[index].rank >= SHAPE_RANK && !grown {
            let more = (wanted - least).min(left);
            (shape, left, grown) = (shape + more, left - more, true);
        }
        let lines = groups[index].lines.len();
        if lines <= left {
            (left, kept[index]) = (left - lines, true);
        }
    }
    if !grown {
        shape += (wanted - least).min(left);
    }
    let above = Rect {
        height: shape as u16,
        ..area
    };
    match &inside.shape {
        ShapeView::Plain => {}
        ShapeView::Bars(bars) => boxes::draw(model, bars, above, canvas),
        ShapeView::Tree(tree) => tree::draw(model, tree, above, canvas),
    }
    let mut stay = kept.iter();
    groups.retain(|_| *stay.next().unwrap_or(&false));
    let lines: Vec<Line<'static>> = groups.into_iter().flat_map(|group| group.lines).collect();
    let first = room - lines.len();
    for (row, line) in lines.iter().enumerate() {
        canvas.put(area, (first + row) as u16, line);
    }
}

fn heading(model: &Model, store: &StorageView, width: usize) -> Line<'static> {
    let engine = match lesson(model) {
        Some(_) => String::new(),
        None => format!(" {} ", store.engine),
    };
    let room = width.saturating_sub(text::width(&store.name) + text::width(&engine) + 1);
    // The text before the colon is a complete description on its own.
    let about = match store.about.split_once(':') {
        Some((kind, _)) if text::width(&store.about) >= room => kind,
        _ => &store.about,
    };
    let about = if text::width(about) < room { about } else { "" };
    Line::from(vec![
        Span::styled(store.name.clone(), model.theme.style(Tint::Strong)),
        Span::raw(" "),
        Span::styled(engine, model.theme.style(Tint::Selected)),
        Span::styled(
            text::fit(&format!(" {about}"), room),
            model.theme.style(Tint::Dim),
        ),
    ])
}

/// Returns the line that shows write, read and space amplification.
fn amplification(model: &Model, inside: &InsideView, width: usize) -> Line<'static> {
    let style = |tint| model.theme.style(tint);
    let is_narrow = width < usize::from(TWO_STORES) / 2 - 2;
    let label = if is_narrow { "" } else { "amplification  " };
    let mut spans = vec![Span::styled(label, style(Tint::Dim))];
    for (name, ratio) in [
        ("write", inside.write),
        ("read", inside.read),
        ("space", inside.space),
    ] {
        let (name, number) = (format!("{name} "), times(ratio));
        // A truncated number would be misread.
        if Line::from(spans.clone()).width() + name.len() + text::width(&number) > width {
            break;
        }
        spans.push(Span::raw(name));
        spans.push(Span::styled(number, style(Tint::Strong)));
        spans.push(Span::raw(if is_narrow { " " } else { "  " }));
    }
    let taken = Line::from(spans.clone()).width();
    if taken + text::width(UNIT) <= width {
        spans.push(Span::styled(UNIT, style(Tint::Dim)));
    } else {
        // The last gap may not fit.
        spans.pop();
    }
    Line::from(spans)
}

/// Formats a ratio as `3.42 ×`, as `≈ 1.30 ×` if it is estimated, or as `–` if it is unknown.
fn times(ratio: Ratio) -> String {
    let about = if ratio.is_estimate { "≈ " } else { "" };
    // The figure is rounded, as it is in the sentence beside it.
    let half = ratio.per_bytes.unwrap_or(0) / 200;
    let bytes = ratio.bytes.saturating_add(half);
    match (Ratio { bytes, ..ratio }).hundredths() {
        None => "–".to_owned(),
        Some(hundredths @ 0..10_000) => {
            format!("{about}{}.{:02} ×", hundredths / 100, hundredths % 100)
        }
        Some(hundredths) => format!("{about}{} ×", hundredths / 100),
    }
}

/// Returns all the groups that can appear below the structure, from top to bottom.
fn groups(model: &Model, store: &StorageView, inside: &InsideView, width: usize) -> Vec<Group> {
    let legend = match &inside.shape {
        ShapeView::Plain => Vec::new(),
        ShapeView::Bars(bars) => {
            let words = boxes::legend(bars);
            let end = words.find("; ").filter(|_| lesson(model).is_some());
            labelled(
                model,
                "legend",
                &words[..end.unwrap_or(words.len())],
                Tint::Dim,
                width,
            )
        }
        ShapeView::Tree(_) => tree::legend(model, width),
    };
    let counted = format!("{UNIT}, since the engine was opened");
    let mut groups = vec![Group {
        rank: 1,
        lines: legend,
    }];
    if lesson(model).is_some() {
        let has_restarted = node(model, store).is_some_and(|it| it.restarts > 0);
        let recovery = inside
            .facts
            .iter()
            .filter(|it| has_restarted && it.kind == FactKind::Recovery);
        groups.extend(recovery.map(|it| Group {
            rank: 0,
            lines: fact_lines(model, it, width),
        }));
        for kind in [FactKind::Filters, FactKind::Work, FactKind::RedoLog] {
            let work = inside.facts.iter().filter(|fact| fact.kind == kind);
            // A restart's time depends on the log.
            let is_urgent = has_restarted && kind == FactKind::RedoLog;
            groups.extend(work.map(|fact| Group {
                rank: if is_urgent { 1 } else { SHAPE_RANK },
                lines: fact_lines(model, fact, width),
            }));
        }
        if model.size.height >= TALL {
            groups.extend(events(model, store, width));
        }
        return groups;
    }
    if width < WIDE {
        groups.push(Group {
            rank: 4,
            lines: labelled(model, "×", &counted, Tint::Dim, width),
        });
    }
    groups.extend(events(model, store, width));
    let facts = inside.facts.iter().filter(|fact| !is_activity(fact));
    groups.extend(facts.map(|fact| Group {
        rank: fact.rank,
        lines: fact_lines(model, fact, width),
    }));
    groups
}

/// Returns the engine's recent events, one per line. The first two take priority over most facts.
fn events(model: &Model, store: &StorageView, width: usize) -> Vec<Group> {
    let style = |tint| model.theme.style(tint);
    let event = |(index, event): (usize, &EventView)| {
        let label = if index == 0 { "lately" } else { "" };
        let at = text::clock(event.at);
        let words = format!("{at:>10} {}", event.text);
        let line = Line::from(vec![
            Span::styled(text::left(label, LABEL), style(Tint::Dim)),
            Span::raw(text::fit(&words, width.saturating_sub(LABEL))),
        ]);
        Group {
            rank: if index < 2 { 2 } else { 4 },
            lines: vec![line],
        }
    };
    store
        .events
        .iter()
        .take(EVENTS_MAX)
        .enumerate()
        .map(event)
        .collect()
}

/// The maximum number of events shown.
const EVENTS_MAX: usize = 5;

/// Wraps a fact into as many lines as needed, with its label before the first line.
fn fact_lines(model: &Model, fact: &FactView, width: usize) -> Vec<Line<'static>> {
    labelled(model, &fact.label, &fact.text, tint(fact), width)
}

/// Wraps text into lines, preceded by a label.
fn labelled(
    model: &Model,
    label: &str,
    words: &str,
    tint: Tint,
    width: usize,
) -> Vec<Line<'static>> {
    let label = Label {
        text: label,
        columns: LABEL,
    };
    boxes::labelled(model, label, words, tint, width)
}
