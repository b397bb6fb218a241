//! The panel that charts each follower's lag over time. Each follower has a band of bars, and all
//! bands use the same scale.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use seedbed_sim::Instant;
use seedbed_view::view::bars::stacked_cell;
use seedbed_view::view::{self, LagSeries};

use super::{Panel, PanelId, bars, scroll};
use crate::canvas::{Canvas, Target};
use crate::layout::{self, GUTTER};
use crate::model::{Lab, LagUnit, Model};
use crate::text;
use crate::theme::Tint;

pub(super) const PANEL: Panel = Panel {
    id: PanelId::Lag,
    title: "Lag",
    about: "How far each follower has been behind the leader. t changes the unit, and [ and ] the period.",
    legend: || {
        vec![
            (
                "▁▄█",
                "its lag, all followers to one scale; the number is its lag now",
            ),
            ("·", "it was up to date"),
            ("×", "it was down"),
            ("▲", "now"),
        ]
    },
    aside,
    line_count: |_, lab, area| matching(lab).len().saturating_sub(band_rows(area)) + 1,
    draw,
};

fn aside(lab: &Lab) -> String {
    let most = largest(lab);
    let (unit, most) = match lab.lag_unit {
        LagUnit::Entries => ("entries behind", most.to_string()),
        LagUnit::Bytes => ("bytes behind", view::bytes(most)),
        LagUnit::Time => (
            "time behind",
            text::short(seedbed_sim::Span::from_nanos(most)),
        ),
    };
    format!("{unit} · full height {most} · crosses mean down")
}

fn matching(lab: &Lab) -> Vec<&LagSeries> {
    let pattern = PanelId::Lag.pattern(lab);
    lab.view
        .lag
        .iter()
        .filter(|it| pattern.matches(&[&it.name]))
        .collect()
}

/// Returns the number of lines left for the bands above the axis.
fn band_rows(area: Rect) -> usize {
    usize::from(area.height.saturating_sub(1).max(1))
}

fn draw(model: &Model, lab: &Lab, area: Rect, canvas: &mut Canvas<'_>) {
    let series = matching(lab);
    if series.is_empty() {
        return canvas.text(area, 0, "No followers.", Tint::Dim);
    }
    let bands = series.len().min(band_rows(area));
    let first = scroll(lab, PanelId::Lag, series.len(), bands);
    let (most, mut rest) = (largest(lab), area);
    for one in &series[first..first + bands] {
        let band;
        (band, rest) = layout::split_top(rest, (band_rows(area) / bands) as u16);
        draw_band(model, lab, one, most, band, canvas);
        canvas.targets.push((band, Target::Node(one.node.index())));
    }
    let plot = layout::indented(area, GUTTER);
    if plot.width > 0 && plot.height > 1 {
        draw_axis(lab, layout::row(plot, plot.height - 1), canvas);
        canvas.targets.push((
            plot,
            Target::Period(lab.view.window.from, lab.view.window.to),
        ));
    }
    canvas.more(area, first..first + bands, series.len());
}

fn draw_band(
    model: &Model,
    lab: &Lab,
    series: &LagSeries,
    most: u64,
    band: Rect,
    canvas: &mut Canvas<'_>,
) {
    let style = |tint| model.theme.style(tint);
    // Leave a one-line gap between bands if there is room.
    let rows = if band.height > 2 {
        band.height - 1
    } else {
        band.height
    };
    let columns = usize::from(band.width.saturating_sub(GUTTER));
    let values = values(series, lab.lag_unit);
    let reached = reached(lab, values.len());
    let latest = latest(lab, series);
    for row in 0..rows {
        let bottom = row + 1 == rows;
        let label = match (rows, bottom) {
            (1, _) => {
                let room = usize::from(GUTTER).saturating_sub(text::width(&latest) + 2);
                format!("{} {latest}", text::left(&series.name, room))
            }
            (_, true) => format!("  now {latest}"),
            _ if row == 0 => series.name.clone(),
            _ => String::new(),
        };
        let mut spans = vec![Span::styled(
            text::left(&label, usize::from(GUTTER)),
            style(Tint::Plain),
        )];
        for (column, value) in values.iter().take(columns).enumerate() {
            spans.push(match value {
                Some(0) if bottom => Span::styled("·", style(Tint::Dim)),
                Some(value) => {
                    Span::styled(stacked_cell(*value, most, row, rows), style(Tint::Accent))
                }
                None if bottom && column < reached => Span::styled("×", style(Tint::Bad)),
                None => Span::raw(" "),
            });
        }
        canvas.put(band, row, &Line::from(spans));
    }
}

/// Draws the time axis, with a marker at the current time or an arrow pointing towards it.
fn draw_axis(lab: &Lab, line: Rect, canvas: &mut Canvas<'_>) {
    let (from, to, now) = (lab.view.window.from, lab.view.window.to, lab.view.now);
    let column = bars::place(
        now.max(from).since(from).as_nanos(),
        to.since(from).as_nanos(),
        line.width,
    );
    let ends = [from, to].map(|at| text::short(at.since(Instant::ZERO)));
    let axis = bars::axis(
        line.width,
        ' ',
        [Some(&ends[0]), None, Some(&ends[1])],
        column,
    );
    canvas.text(line, 0, &axis, Tint::Dim);
    let mark = match now {
        _ if now < from => "←",
        _ if now > to => "→",
        _ => "▲",
    };
    canvas.glyph(line.x + column, line.y, mark, Tint::Accent);
}

/// Returns one value per column, in the selected unit.
fn values(series: &LagSeries, unit: LagUnit) -> Vec<Option<u64>> {
    match unit {
        LagUnit::Entries => series.entries.clone(),
        LagUnit::Bytes => series.bytes.clone(),
        LagUnit::Time => series
            .time
            .iter()
            .map(|t| t.map(seedbed_sim::Span::as_nanos))
            .collect(),
    }
}

fn largest(lab: &Lab) -> u64 {
    let all = lab
        .view
        .lag
        .iter()
        .flat_map(|series| values(series, lab.lag_unit));
    all.flatten().max().unwrap_or(0)
}

/// Returns the number of chart columns that the run has reached.
fn reached(lab: &Lab, columns: usize) -> usize {
    let (from, to) = (lab.view.window.from, lab.view.window.to);
    if lab.view.now < from {
        return 0;
    }
    let columns = u16::try_from(columns).unwrap_or(u16::MAX);
    usize::from(bars::place(
        lab.view.now.since(from).as_nanos(),
        to.since(from).as_nanos(),
        columns,
    )) + 1
}

/// Formats the follower's current lag.
fn latest(lab: &Lab, series: &LagSeries) -> String {
    let node = lab.view.nodes.iter().find(|n| n.id == series.node);
    match (lab.lag_unit, node) {
        (LagUnit::Entries, Some(n)) => {
            n.lag_entries.map_or("–".to_owned(), |lag| lag.to_string())
        }
        (LagUnit::Bytes, Some(n)) => n.lag_bytes.map_or("–".to_owned(), view::bytes),
        (LagUnit::Time, Some(n)) => n.lag_time.map_or("–".to_owned(), text::short),
        (_, None) => "–".to_owned(),
    }
}
