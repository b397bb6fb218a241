//! Plots of columns, each with a heading and a vertical scale.

use std::ops::Range;

use seedbed_sim::{NodeId, Span};
use seedbed_text::words::grouped;
use seedbed_view::view::{SeriesUnit, Tone, bars, ticks};

use super::PLOT_LINES_MIN;
use crate::figures::Hit;
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// The fills of a chart's layers, which tell them apart without colour.
const FILLS: [&str; 4] = ["█", "▒", "░", "▓"];

/// Quantities that are drawn over each other, with the first in front.
#[derive(Clone)]
pub(crate) struct Chart {
    pub(crate) heading: String,
    pub(crate) layers: Vec<Layer>,
    /// The highest value of the whole run, which the scale must hold.
    pub(crate) highest: u64,
    pub(crate) unit: SeriesUnit,
    /// The follower whose lag this is. A column without a value means that it was down.
    pub(crate) follower: Option<Follower>,
}

/// A follower, with its lag at the current time.
#[derive(Clone)]
pub(crate) struct Follower {
    pub(crate) node: NodeId,
    pub(crate) lag: String,
}

/// One quantity. When it is drawn, it has a value for each column that is revealed.
#[derive(Clone)]
pub(crate) struct Layer {
    /// The name in the heading, which may be empty.
    pub(crate) name: String,
    pub(crate) tone: Tone,
    pub(crate) values: Vec<Option<u64>>,
}

impl Layer {
    fn ink(&self) -> Ink {
        match self.tone {
            Tone::Good => Tint::Good.into(),
            Tone::Warning => Tint::Doubtful.into(),
            Tone::Bad => Tint::Bad.into(),
            Tone::Quiet => Tint::Dim.into(),
            _ => Ink::Value(Some(0)),
        }
    }
}

/// Divides `lines` evenly among the charts. Their columns begin at `left`.
pub(super) fn draw_all(canvas: &mut Canvas<'_>, charts: &[Chart], left: i32, lines: Range<i32>) {
    let edge =
        |number: usize| lines.end - (lines.len() * (charts.len() - number) / charts.len()) as i32;
    let is_low = lines.len() < PLOT_LINES_MIN as usize * charts.len();
    for (number, chart) in charts.iter().enumerate() {
        if is_low {
            // Without a scale, only equal heights can be compared.
            let rows = (lines.len() / charts.len()) as i32;
            chart.draw_low(canvas, left, edge(number + 1) - rows..edge(number + 1));
        } else {
            let gap = i32::from(number > 0 && lines.len() > 8 * charts.len());
            chart.draw(canvas, left, edge(number) + gap..edge(number + 1));
        }
        if let Some(follower) = &chart.follower {
            for y in edge(number)..edge(number + 1) {
                canvas.hit(point(0, y), left, Hit::Node(follower.node));
            }
        }
    }
}

impl Chart {
    /// Draws the columns without a scale, and with the heading beside them.
    fn draw_low(&self, canvas: &mut Canvas<'_>, left: i32, lines: Range<i32>) {
        let lag = self.follower.as_ref().map_or("", |follower| &follower.lag);
        let name = text::left(&self.heading, (left - width(lag) - 2).max(0) as usize);
        canvas.text(
            point(0, lines.end - 1),
            &format!("{name} {lag}"),
            Tint::Plain,
        );
        // A full column stays clear of the chart above it.
        self.draw_columns(
            canvas,
            left,
            self.highest.saturating_add(self.highest.div_ceil(4)),
            lines,
        );
    }

    fn draw(&self, canvas: &mut Canvas<'_>, left: i32, lines: Range<i32>) {
        let mut x = canvas.text(point(0, lines.start), &self.heading, Tint::Strong);
        if let Some(Follower { lag, .. }) = &self.follower {
            canvas.text(point(x, lines.start), &format!("  now {lag}"), Tint::Plain);
        }
        let keys = self.layers.iter().zip(FILLS);
        for (layer, fill) in keys.filter(|(layer, _)| !layer.name.is_empty()) {
            let key = format!("   {fill} {}", layer.name);
            x += canvas.text(point(x, lines.start), &key, layer.ink());
        }
        let (top, rows) = (lines.start + 1, lines.len().saturating_sub(1) as u16);
        // The scale ends at a number with two significant digits.
        let grain = 10_u64.pow(self.highest.max(1).ilog10().saturating_sub(1));
        let most = self.highest.max(1).next_multiple_of(grain);
        for row in 0..rows {
            let value = match row {
                0 => Some(most),
                _ if row + 1 == rows => Some(0),
                _ if 2 * row + 1 == rows && rows > 4 && most.is_multiple_of(2) => Some(most / 2),
                _ => None,
            };
            let label = match value {
                None => "│".to_owned(),
                Some(nanos) if self.unit == SeriesUnit::Nanoseconds => {
                    format!("{} ┤", ticks::short(Span::from_nanos(nanos)))
                }
                Some(count) => format!("{count} ┤"),
            };
            let y = top + i32::from(row);
            canvas.text(point(left - width(&label), y), &label, Tint::Dim);
        }
        self.draw_columns(canvas, left, most, top..lines.end);
        if self.unit == SeriesUnit::Count {
            self.label_peak(canvas, left, most, top..lines.end);
        }
    }

    fn draw_columns(&self, canvas: &mut Canvas<'_>, left: i32, most: u64, lines: Range<i32>) {
        for (row, y) in (0..).zip(lines.clone()) {
            for column in 0..self.layers[0].values.len() {
                if let Some((glyph, ink)) = self.cell(column, most, row, lines.len() as u16) {
                    canvas.glyph(point(left + column as i32, y), glyph, ink);
                }
            }
        }
    }

    /// Returns the glyph of the first layer that reaches a cell.
    fn cell(&self, column: usize, most: u64, row: u16, rows: u16) -> Option<(&'static str, Ink)> {
        let is_bottom = row + 1 == rows;
        if self.follower.is_some() && is_bottom {
            match self.layers[0].values[column] {
                None => return Some(("×", Tint::Bad.into())),
                Some(0) => return Some(("·", Tint::Dim.into())),
                Some(_) => {}
            }
        }
        let mut values = self.layers.iter().filter_map(|layer| layer.values[column]);
        let is_covered = values.any(|value| bars::cell(value, most, row, rows) == "█");
        let mut sliver = is_bottom.then_some(("▁", Tint::Dim.into()));
        for (number, (layer, fill)) in self.layers.iter().zip(FILLS).enumerate() {
            // Counts never overlap, so they need no fills.
            let is_solid = number == 0 || self.unit == SeriesUnit::Count;
            match bars::cell(layer.values[column].unwrap_or(0), most, row, rows) {
                " " => {}
                // A partial cell would leave a gap under the layer that stands on it.
                "▄" | "▅" | "▆" | "▇" if number == 0 && is_covered => {
                    return Some((fill, layer.ink()));
                }
                // The layer behind may fill more of this cell.
                glyph @ ("▁" | "▂" | "▃") if is_solid => sliver = Some((glyph, layer.ink())),
                "▁" | "▂" | "▃" => {}
                glyph => return Some((if is_solid { glyph } else { fill }, layer.ink())),
            }
        }
        sliver
    }

    /// Writes the highest value so far beside its column.
    fn label_peak(&self, canvas: &mut Canvas<'_>, left: i32, most: u64, lines: Range<i32>) {
        let columns = self
            .layers
            .iter()
            .flat_map(|layer| layer.values.iter().zip(left..));
        let Some((&Some(peak @ 1..), x)) = columns.max() else {
            return;
        };
        let label = format!("peak: {}", grouped(peak));
        let y = lines.end - (peak * lines.len() as u64).div_ceil(most) as i32;
        let mut places = Vec::new();
        for y in [y, y - 1, y - 2] {
            let starts = (2..8).flat_map(|gap| [x + gap, x - gap + 1 - width(&label)]);
            places.extend(
                starts
                    .filter(|x| *x > left && y >= lines.start - 1)
                    .map(|x| point(x, y)),
            );
        }
        if let Some(at) = canvas.find_room(&places, width(&label), 0) {
            canvas.text(at, &label, Tint::Strong);
        }
    }
}
