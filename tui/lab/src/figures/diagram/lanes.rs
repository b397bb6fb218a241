//! Draws the names, roles, bands and operations on and beside the lanes.

use seedbed_sim::NodeId;
use seedbed_view::view::values::PeriodKind;
use seedbed_view::view::{BandView, Emphasis, OperationBarView};

use super::Plot;
use crate::figures::Hit;
use crate::figures::canvas::{Canvas, Point, point, width};
use crate::figures::symbols::{node_glyph, node_name, node_word};
use crate::text;
use crate::theme::{Tint, operation_state};

/// The maximum number of bands to label.
const LABELLED_BANDS_MAX: usize = 24;

pub(super) fn draw(canvas: &mut Canvas<'_>, plot: &Plot<'_>, selected: NodeId) {
    let now = plot.column(plot.diagram.to);
    for lane in &plot.lanes {
        let (glyph, tint) = node_glyph(lane.node);
        canvas.glyph(point(0, lane.row), glyph, tint);
        let tint = if lane.node.id == selected {
            Tint::Accent
        } else {
            Tint::Plain
        };
        canvas.text(
            point(2, lane.row),
            &node_name(lane.node, &plot.diagram.pools, plot.left - 3),
            tint,
        );
        canvas.hit(point(0, lane.row), plot.left, Hit::Node(lane.node.id));
        for x in plot.left..now {
            canvas.rule(point(x, lane.row), "─", Tint::Dim);
        }
        // Early in a run, dashes mark the space that the picture will grow into.
        for x in now..plot.left + (plot.right - plot.left) * 5 / 6 {
            canvas.rule(point(x, lane.row), "╌", Tint::Dim);
        }
        canvas.rule(point(now, lane.row), "┤", Tint::Dim);
    }
    for band in &plot.diagram.bands {
        draw_band(canvas, plot, band);
    }
}

/// Returns a band's first glyph, its fill glyph and its tint.
fn band_style(kind: PeriodKind) -> (&'static str, &'static str, Tint) {
    match kind {
        PeriodKind::Fault | PeriodKind::Held => ("~", "~", Tint::Doubtful),
        PeriodKind::Leads => ("★", "═", Tint::Good),
        PeriodKind::Deposed => ("!", "═", Tint::Bad),
        PeriodKind::Paused => ("○", "·", Tint::Doubtful),
        PeriodKind::Down => ("×", "░", Tint::Bad),
    }
}

fn draw_band(canvas: &mut Canvas<'_>, plot: &Plot<'_>, band: &BandView) {
    let (first, fill, tint) = band_style(band.kind);
    let (from, to) = (plot.column(band.from), plot.column(band.to));
    for row in band.nodes.iter().filter_map(|it| plot.row(*it)) {
        for x in from..=to {
            canvas.rule(point(x, row), fill, tint);
            if band.kind == PeriodKind::Fault {
                canvas.shade(point(x, row));
            }
        }
        if band.from >= plot.diagram.from {
            canvas.glyph(point(from, row), first, tint);
        }
    }
}

pub(super) fn label_bands(canvas: &mut Canvas<'_>, plot: &Plot<'_>) {
    for band in plot.diagram.bands.iter().rev().take(LABELLED_BANDS_MAX) {
        let (from, to) = (plot.column(band.from), plot.column(band.to));
        let lanes: Vec<i32> = band
            .nodes
            .iter()
            .filter_map(|it| plot.row(*it))
            .take(4)
            .collect();
        // The first word names the kind of fault, and the band shows its nodes.
        let kind = band
            .label
            .split(' ')
            .next()
            .filter(|_| band.kind == PeriodKind::Fault);
        for label in [&*band.label].into_iter().chain(kind) {
            let last = (to - width(label)).max(from + 2);
            let mut rows = lanes.clone();
            rows.extend(
                lanes
                    .iter()
                    .flat_map(|row| [row - 1, row + 1])
                    .filter(|row| plot.is_gap(*row)),
            );
            let places: Vec<Point> = rows
                .iter()
                .flat_map(|row| {
                    (from + 2..=last)
                        .step_by(2)
                        .take(32)
                        .map(|x| point(x, *row))
                })
                .collect();
            if let Some(at) = canvas.find_room(&places, width(label), 4) {
                canvas.text(at, label, band_style(band.kind).2);
                break;
            }
        }
    }
}

/// Writes each replica's current role below its name or, if there is no room, at the end of its
/// lane. The role is omitted if the name already contains it. A lesson has only the glyphs.
pub(super) fn label_roles(canvas: &mut Canvas<'_>, plot: &Plot<'_>) {
    for lane in plot
        .lanes
        .iter()
        .filter(|it| it.node.is_replica && !plot.is_lesson)
    {
        let (word, tint) = node_word(lane.node);
        if lane.node.name.contains(word) {
            continue;
        }
        if plot.is_gap(lane.row + 1) {
            canvas.text(
                point(2, lane.row + 1),
                &text::fit(word, plot.left as usize - 3),
                tint,
            );
        } else if let Some(at) = canvas.find_room(
            &[point(plot.right + 1 - width(word), lane.row)],
            width(word),
            8,
        ) {
            canvas.text(at, word, tint);
        }
    }
}

fn operation_tint(plot: &Plot<'_>, bar: &OperationBarView) -> Tint {
    match bar.emphasis {
        Emphasis::Dimmed => Tint::Dim,
        _ if plot.harm(bar).is_some() => Tint::Bad,
        Emphasis::Normal => Tint::Plain,
        Emphasis::Stressed if bar.witness.is_some() && !plot.is_lesson => Tint::Bad,
        Emphasis::Stressed => Tint::Strong,
    }
}

pub(super) fn draw_operations(canvas: &mut Canvas<'_>, plot: &Plot<'_>) {
    for is_stressed in [false, true] {
        for bar in plot
            .diagram
            .operations
            .iter()
            .filter(|it| (it.emphasis == Emphasis::Stressed) == is_stressed)
        {
            let Some(row) = plot.row(bar.node) else {
                continue;
            };
            let (from, to) = (plot.column(bar.from), plot.column(bar.to));
            // The cell in which an operation begins may already show the previous operation's
            // outcome.
            let is_adjacent = !is_stressed
                && !canvas.is_free(point(from, row))
                && canvas.is_free(point(from + 1, row));
            let from = (from + i32::from(is_adjacent)).min(to);
            for x in from..to {
                let is_start = x == from && bar.from >= plot.diagram.from;
                canvas.glyph(
                    point(x, row),
                    if is_start { "┣" } else { "━" },
                    operation_tint(plot, bar),
                );
            }
            let (mut glyph, _, mut tint) = operation_state(bar.state);
            if plot.harm(bar).is_some() {
                (glyph, tint) = ("✗", Tint::Bad);
            }
            canvas.glyph(
                point(to, row),
                glyph,
                if bar.emphasis == Emphasis::Dimmed {
                    Tint::Dim
                } else {
                    tint
                },
            );
            canvas.hit(point(from, row), to - from + 1, Hit::Event(bar.event));
        }
    }
}

/// Labels the operations. Emphasised operations are placed first, and later operations before
/// earlier ones.
pub(super) fn label_operations(canvas: &mut Canvas<'_>, plot: &Plot<'_>) {
    for is_stressed in [true, false] {
        for bar in plot
            .diagram
            .operations
            .iter()
            .rev()
            .filter(|it| (it.emphasis == Emphasis::Stressed) == is_stressed)
        {
            label_operation(canvas, plot, bar);
        }
    }
}

fn label_operation(canvas: &mut Canvas<'_>, plot: &Plot<'_>, bar: &OperationBarView) {
    let Some(row) = plot.row(bar.node).filter(|_| !bar.labels[0].is_empty()) else {
        return;
    };
    let (from, to) = (plot.column(bar.from), plot.column(bar.to));
    // A label must not extend over the previous operation in its lane, which needs that space for
    // its own label.
    let earlier = plot
        .diagram
        .operations
        .iter()
        .rfind(|it| it.node == bar.node && it.event < bar.event && it.emphasis >= bar.emphasis);
    let first = earlier
        .map_or(plot.left, |it| plot.column(it.to) + 2)
        .min(from);
    let is_alone = !plot.diagram.operations.iter().any(|it| {
        it.node == bar.node && it.event != bar.event && it.from < bar.to && bar.from < it.to
    });
    let number = bar
        .witness
        .map_or_else(String::new, |it| format!("[{it}] "));
    let harm = plot.harm(bar).map(|incident| incident.kind.title());
    let marked = harm.map(|words| format!("{} ✗ {words}", bar.labels[0]));
    for label in marked
        .iter()
        .chain(&bar.labels)
        .map(String::as_str)
        .chain(bar.witness.map(|_| ""))
    {
        let label = text::fit(format!("{number}{label}").trim_end(), 64);
        let columns = width(&label);
        // The result of a witness's last operation is the most important part of the picture, so
        // its label may extend over the previous operation.
        let first = if bar.witness.is_some() {
            first.min(plot.right + 1 - columns).max(plot.left)
        } else {
            first
        };
        let mut places = Vec::new();
        if plot.is_gap(row - 1) {
            places.extend(
                ((to + 1 - columns).clamp(first, from)..=from)
                    .rev()
                    .map(|x| point(x, row - 1)),
            );
        }
        if earlier.is_none() && from - columns > plot.left {
            places.push(point(from - columns - 1, row));
        }
        if places.is_empty() || bar.witness.is_some() {
            places.push(point(to + 2, row));
        }
        let inside = (is_alone && to - from > columns + 2).then_some(point(from + 2, row));
        let clear = canvas.find_room(&places, columns, 0);
        if let Some(at) = clear
            .or(inside)
            .or_else(|| canvas.find_room(&places, columns, usize::MAX))
        {
            canvas.text(at, &label, operation_tint(plot, bar));
            canvas.hit(at, columns, Hit::Event(bar.event));
            return;
        }
    }
}
