//! Lays out time series as lines of text, with one row of bars or marks for each series.
//!
//! ```text
//!            ╷0 s      ╷10 s     ╷20 s        latest   peak
//!   faults             ░░░░░ api is paused
//!   offered  ▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃▃    280/s  301/s
//!   goodput  ▃▃▃▃▃▃▃▃▃▃····················      0/s  290/s
//!   api-1    1111111111××22222222222222222  version 2
//! ```

use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_sim::Instant;
use seedbed_text::visible;

use super::bars::stacked_cell;
use super::{Plot, Series, SeriesUnit, SeriesView, TableCell, TableLines, Tone, ticks};

/// The most lines that one row of bars takes.
const BAR_LINES_MAX: usize = 4;
/// The fewest columns of bars. A narrower layout omits the numbers.
const BARS_MIN: usize = 24;
/// The fewest columns between the ticks of the time axis.
const TICK_GAP_MIN: u64 = 9;
const NAME_MAX: usize = 28;

const ZERO: &str = "·";
const FAULT: char = '░';
const NOW: &str = "▼now";
const FAULTS: &str = "faults";

impl SeriesView {
    /// Lays out the series in `width` columns, using `measure` to determine the width of text. Bars
    /// are one line tall, or taller if the whole layout then fits in `height` lines.
    pub fn lines(
        &self,
        width: usize,
        height: usize,
        measure: &dyn Fn(&str) -> usize,
    ) -> TableLines {
        self.lay_out(None, width, height, measure)
    }

    /// Like [`lines`](Self::lines), for a finished run that is being viewed at `now`. The axis marks
    /// that moment, the latest values are those at that moment, and later values are dimmed.
    pub fn lines_at(
        &self,
        now: Instant,
        width: usize,
        height: usize,
        measure: &dyn Fn(&str) -> usize,
    ) -> TableLines {
        let now = Some(now.as_nanos()).filter(|it| *it < self.length_ns());
        self.lay_out(now, width, height, measure)
    }

    fn lay_out(
        &self,
        now_ns: Option<u64>,
        width: usize,
        height: usize,
        measure: &dyn Fn(&str) -> usize,
    ) -> TableLines {
        let table = self.table_until(now_ns);
        let headings = ["", "latest", "peak"].map(str::to_owned);
        let mut texts = vec![headings];
        texts.extend(
            table
                .rows
                .iter()
                .map(|row| [0, 1, 2].map(|it| visible::line(&row.cells[it].text).into_owned())),
        );
        if texts[1..].iter().all(|it| it[2].is_empty()) {
            texts[0][2].clear();
        }
        let widest = |column: usize| texts.iter().map(|it| measure(&it[column])).max();
        // The numbers have a minimum width, so that the axis seldom moves during playback.
        let [name, latest, peak] = [0, 1, 2].map(|it| widest(it).unwrap_or(0).max(6) + 2);
        let name = name.min(NAME_MAX).min(width / 2);
        let has_numbers = width >= name + BARS_MIN + latest + peak;
        let columns = (width - name - usize::from(has_numbers) * (latest + peak)).max(1);
        let now_column = now_ns.map(|it| self.column_of(it, columns));
        let line = |texts: &[String; 3], middle: String, tone: Tone| {
            let mut label = texts[0].clone();
            while measure(&label) >= name && label.pop().is_some() {}
            let padding = |text: &str, room: usize| " ".repeat(room.saturating_sub(measure(text)));
            let mut numbers = padding(&middle, columns);
            for (text, room) in [(&texts[1], latest), (&texts[2], peak)] {
                numbers += &(padding(text, room) + text);
            }
            let numbers = if has_numbers { numbers.trim_end() } else { "" };
            let mut cells = vec![TableCell::new(
                label.clone() + &padding(&label, name),
                Tone::Plain,
            )];
            let future = now_column.and_then(|it| middle.char_indices().nth(it + 1));
            let (past, future) = middle.split_at(future.map_or(middle.len(), |it| it.0));
            cells.push(TableCell::new(past, tone));
            cells.extend((!future.is_empty()).then(|| TableCell::new(future, Tone::Quiet)));
            cells.push(TableCell::new(numbers, Tone::Plain));
            cells
        };
        let mut lines = vec![line(&texts[0], self.axis(columns, now_column), Tone::Quiet)];
        if !self.faults.is_empty() {
            let texts = [FAULTS, "", ""].map(str::to_owned);
            lines.push(line(
                &texts,
                self.fault_row(columns, measure),
                Tone::Warning,
            ));
        }
        let has_bars = |plot: &Plot| !matches!(plot.unit, SeriesUnit::States(_));
        let bar_rows = self.all_series().filter(|it| has_bars(it.0)).count();
        let spare = height.saturating_sub(lines.len() + table.rows.len());
        let bar_lines = (1 + spare / bar_rows.max(1)).min(BAR_LINES_MAX) as u16;
        for ((plot, series), texts) in self.all_series().zip(&texts[1..]) {
            let rows = if has_bars(plot) { bar_lines } else { 1 };
            for row in 0..rows {
                let marks = self.marks(plot, series, columns, (row, rows));
                let blank = Default::default();
                let texts = if row + 1 == rows { texts } else { &blank };
                lines.push(line(texts, marks, series.tone));
            }
        }
        TableLines {
            lines,
            omitted_rows: 0,
        }
    }

    /// Returns the meanings of the marks that [`Self::lines`] uses.
    pub fn legend(&self) -> Vec<String> {
        let mut legend = Vec::new();
        for (plot, series) in self.all_series() {
            for value in SortedSet::from_iter(series.values.iter().flatten()) {
                let entry = match &plot.unit {
                    SeriesUnit::States(states) => {
                        let (mark, name) = &states[*value as usize];
                        match name.rsplit_once(' ') {
                            Some((noun, number)) if number.chars().eq([*mark]) => {
                                format!("digits are {noun} numbers")
                            }
                            _ => format!("{mark} is {name}"),
                        }
                    }
                    _ if *value == 0 => "dots are zero".to_owned(),
                    _ => continue,
                };
                if !legend.contains(&entry) {
                    legend.push(entry);
                }
            }
        }
        legend.order();
        legend
    }

    fn column_of(&self, at_ns: u64, columns: usize) -> usize {
        (u128::from(at_ns) * columns as u128 / u128::from(self.length_ns())) as usize
    }

    fn axis(&self, columns: usize, now: Option<usize>) -> String {
        let step = ticks::step((self.length_ns() / columns as u64).saturating_mul(TICK_GAP_MIN));
        let mut axis = String::new();
        for at in (0..=self.length_ns() / step).map(|it| it * step) {
            let label = match at {
                0 => "╷0".to_owned(),
                _ => format!("╷{}", ticks::clock_label(at)),
            };
            let column = self.column_of(at, columns);
            let end = column + label.chars().count();
            let is_near_now = now.is_some_and(|it| column <= it + NOW.chars().count() && it <= end);
            if axis.chars().count() <= column && end <= columns && !is_near_now {
                axis = format!("{axis:column$}{label}");
            }
        }
        let Some(now) = now else {
            return axis;
        };
        let mut cells = Vec::from_iter(format!("{axis:columns$}").chars());
        let fits = now + NOW.chars().count() <= columns;
        for (cell, sign) in cells[now..]
            .iter_mut()
            .zip(if fits { NOW } else { "▼" }.chars())
        {
            *cell = sign;
        }
        String::from_iter(cells).trim_end().to_owned()
    }

    /// Marks the periods of the faults, and names a fault if there is room beside its period.
    fn fault_row(&self, columns: usize, measure: &dyn Fn(&str) -> usize) -> String {
        let mut cells = vec![' '; columns];
        for fault in &self.faults {
            let from = self.column_of(fault.from_ns, columns);
            let to = self
                .column_of(fault.to_ns, columns)
                .clamp(from + 1, columns);
            cells[from..to].fill(FAULT);
        }
        let row = String::from_iter(cells).trim_end().to_owned();
        let [only] = &self.faults[..] else {
            return row;
        };
        let name = visible::line(&only.fault);
        let (marks, room) = (row.trim_start(), measure(&name) + 1);
        match (row.len() - marks.len()).checked_sub(room) {
            _ if measure(&row) + room <= columns => format!("{row} {name}"),
            Some(indent) => format!("{:indent$}{name} {marks}", ""),
            None => row,
        }
    }

    /// Returns one line of a series. A column that covers several intervals shows their mean, or
    /// the last of their states.
    fn marks(&self, plot: &Plot, series: &Series, columns: usize, line: (u16, u16)) -> String {
        let ((row, rows), peak) = (line, plot.peak());
        let mut marks = String::new();
        for column in 0..columns {
            let [from, to] = [column, column + 1].map(|it| it * self.interval_count / columns);
            let values = series.values.iter().take(to.max(from + 1)).skip(from);
            let values: Vec<u64> = values.flatten().copied().collect();
            let sum = values.iter().fold(0, |sum, it| it.saturating_add(sum));
            match (&plot.unit, values.last()) {
                (_, None) => marks.push(' '),
                (SeriesUnit::States(states), Some(last)) => marks.push(states[*last as usize].0),
                _ if sum == 0 && row + 1 == rows => marks += ZERO,
                _ => marks += stacked_cell(sum.div_ceil(values.len() as u64), peak, row, rows),
            }
        }
        marks
    }
}
