//! The texts of a story, each with the row and the column that it belongs to.

use seedbed_view::view::marks::{Mark, Sign};
use seedbed_view::view::values::{Datum, Landing, Line, Period, PeriodKind, Request, ValuesView};

use seedbed_sim::Span;

use super::columns::{Columns, is_quick};
use super::rows::Rows;
use crate::figures::canvas::width;
use crate::text;
use crate::theme::Tint;

/// The words about replicas that end with different values.
pub(super) const DISAGREEMENT: &str = "✗ never agree";

/// The distance from the end of a request's column to the sign of its outcome.
pub(super) const BAR_LENGTH: i32 = 2;

/// The duration from which a request says how long it took.
const SLOW_REQUEST: Span = Span::from_millis(40);

/// How much room the texts get.
#[derive(Clone, Copy)]
pub(super) struct Detail {
    value_width: i32,
    label_width: i32,
    /// Whether a slow line says what it carries, and that its time is a delay.
    is_wordy: bool,
    /// Whether a value gets room on every band. Otherwise its colour may have to stand for it.
    repeats_values: bool,
    /// Whether the values that the story starts with get room before its first event.
    names_first_values: bool,
    /// Whether an outcome such as `stale: misses own write` keeps the words after its colon.
    explains_outcomes: bool,
    /// Whether later lines keep clear of a text. Otherwise they pass behind it.
    pub(super) lines_avoid_text: bool,
}

impl Detail {
    const FULLEST: Self = Self {
        value_width: 48,
        label_width: 56,
        is_wordy: true,
        repeats_values: true,
        names_first_values: true,
        explains_outcomes: true,
        lines_avoid_text: true,
    };

    /// Returns the levels of detail. Each gives up a little more than the one before it.
    pub(super) fn levels() -> [Self; 7] {
        let savings: [fn(&mut Self); 7] = [
            |_| {},
            |detail| detail.names_first_values = false,
            |detail| (detail.value_width, detail.label_width, detail.is_wordy) = (34, 42, false),
            |detail| {
                (
                    detail.value_width,
                    detail.label_width,
                    detail.repeats_values,
                ) = (30, 38, false);
            },
            |detail| detail.lines_avoid_text = false,
            |detail| (detail.value_width, detail.label_width) = (18, 24),
            |detail| detail.explains_outcomes = false,
        ];
        let mut detail = Self::FULLEST;
        savings.map(|save| {
            save(&mut detail);
            detail
        })
    }
}

/// The item that a label belongs to, by its index in the view.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    /// The glyphs and the value of a change.
    Change(usize),
    /// The words of a request.
    Request(usize),
    /// The sign of a request's outcome, with any words.
    Ending(usize),
    Line(usize),
    Period(usize),
    Remark(usize),
    Disagreement,
    /// A glyph that needs room, but is drawn with its line or its request.
    Glyph,
}

/// How a label is attached to its column.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Anchor {
    /// It starts this many cells to the right of the column.
    At(i32),
    /// It starts at the column if there is room, and otherwise slides to the left.
    Sliding,
}

/// A text that no other text or line may touch.
pub(super) struct Label {
    pub(super) owner: Owner,
    pub(super) column: usize,
    pub(super) row: i32,
    pub(super) anchor: Anchor,
    pub(super) text: String,
    /// The start of a slow line's text, which is all that is known before the line arrives.
    pub(super) early: String,
    /// The number of cells that it is given, which may be fewer than its text needs.
    pub(super) width: i32,
    /// The distance of its start from its column, once it is placed.
    pub(super) offset: i32,
}

impl Label {
    /// Returns whether the label is the words of a period above its band, which dashes lead up to.
    pub(super) fn may_start_late(&self) -> bool {
        matches!(self.owner, Owner::Period(_)) && self.anchor == Anchor::At(0)
    }

    fn shrink_to(&mut self, most: i32) {
        self.width = self.width.min(most);
    }

    /// Returns the number of empty cells after the label. Two phrases must not read as one.
    pub(super) fn gap(&self) -> i32 {
        match self.owner {
            Owner::Request(_) | Owner::Remark(_) => 2,
            Owner::Period(_) if self.may_start_late() => 3,
            _ => 1,
        }
    }
}

struct Labels<'a> {
    view: &'a ValuesView,
    columns: &'a Columns,
    rows: &'a Rows,
    detail: Detail,
    all: Vec<Label>,
}

/// Returns the labels of all items that are in the picture.
pub(super) fn all(view: &ValuesView, columns: &Columns, rows: &Rows, detail: Detail) -> Vec<Label> {
    let mut labels = Labels {
        view,
        columns,
        rows,
        detail,
        all: Vec::new(),
    };
    labels.add_changes();
    labels.add_requests();
    labels.add_lines();
    labels.add_notes();
    labels.all
}

impl Labels<'_> {
    fn add(
        &mut self,
        owner: Owner,
        column: usize,
        row: i32,
        anchor: Anchor,
        text: String,
    ) -> &mut Label {
        self.all.push(Label {
            owner,
            column: column.max(self.columns.edge),
            row,
            anchor,
            width: width(&text),
            text,
            early: String::new(),
            offset: 0,
        });
        self.all.last_mut().expect("it was just added")
    }

    fn add_changes(&mut self) {
        let (view, columns) = (self.view, self.columns);
        for (index, change) in view.changes.iter().enumerate() {
            let column = columns.changes[index];
            let Some(rows) = self.rows.lanes[change.lane] else {
                continue;
            };
            let others = || view.changes.iter().zip(&columns.changes);
            let is_replaced = others().any(|(other, later)| {
                other.lane == change.lane && other.when > change.when && *later <= columns.edge
            });
            if is_replaced || column >= columns.times.len() {
                continue;
            }
            // A value that the story starts with can be written wherever its band has room.
            let is_new = !others()
                .any(|(other, _)| other.values == change.values && other.when < change.when);
            let has_room = if columns.shows(column) {
                is_new || self.detail.repeats_values
            } else {
                is_new && self.detail.names_first_values && change.values[0].hue.is_some()
            };
            let (text, most) = (joined(&change.values), self.detail.value_width);
            let label = self.add(Owner::Change(index), column, rows.main, Anchor::At(0), text);
            label.width = if has_room {
                label.width.min(most) + 3
            } else {
                1
            };
        }
    }

    fn add_requests(&mut self) {
        for (index, request) in self.view.requests.iter().enumerate() {
            let extent = self.columns.requests[index];
            let Some(rows) = self.rows.lanes[request.lane] else {
                continue;
            };
            if !self.columns.overlaps(extent) {
                continue;
            }
            let words = format!("{} {}", request.verb, request.object.text);
            let (words, most) = (words.trim().to_owned(), self.detail.label_width);
            self.add(
                Owner::Request(index),
                extent.from,
                rows.notes,
                Anchor::Sliding,
                words,
            )
            .shrink_to(most);
            self.add(
                Owner::Glyph,
                extent.from,
                rows.main,
                Anchor::At(0),
                String::new(),
            )
            .width = 1;
            if self.columns.shows(extent.to) {
                let success = success(request);
                let marks = request
                    .failure
                    .iter()
                    .chain(verdict(request))
                    .chain([&success]);
                let room = if self.detail.explains_outcomes {
                    i32::MAX
                } else {
                    0
                };
                let widest = marks.map(|mark| width(&outcome_words(mark, room))).max();
                let anchor = Anchor::At(BAR_LENGTH);
                self.add(
                    Owner::Ending(index),
                    extent.to,
                    rows.main,
                    anchor,
                    String::new(),
                )
                .width = widest.unwrap_or(1);
            }
        }
    }

    fn add_lines(&mut self) {
        for (index, line) in self.view.lines.iter().enumerate() {
            let (Some(route), extent) = (self.rows.routes[index], self.columns.lines[index]) else {
                continue;
            };
            let mut changes = self.view.changes.iter().zip(&self.columns.changes);
            let has_change =
                changes.any(|(change, column)| change.lane == line.to && *column == extent.to);
            if let Some(rows) = self.rows.lanes[line.to]
                && self.columns.shows(extent.to)
                && self.view.lanes[line.to].is_band
                && !has_change
            {
                self.add(
                    Owner::Glyph,
                    extent.to,
                    rows.main,
                    Anchor::At(0),
                    String::new(),
                )
                .width = 1;
            }
            let [early, late] = line_words(self.view, line, route.is_elbow, self.detail);
            let words = format!("{early}{late}");
            let has_room = self.detail.lines_avoid_text;
            match route.track.filter(|_| !words.is_empty()) {
                Some(track) if route.is_elbow => {
                    let label = self.add(
                        Owner::Line(index),
                        extent.from,
                        track,
                        Anchor::At(3),
                        format!(" {words} "),
                    );
                    label.shrink_to(if has_room { i32::MAX } else { 0 });
                    label.early = early;
                }
                Some(track) => {
                    self.add(Owner::Line(index), extent.to, track, Anchor::Sliding, words);
                }
                None => {}
            }
        }
    }

    fn add_notes(&mut self) {
        for (index, period) in self.view.periods.iter().enumerate() {
            let extent = self.columns.periods[index];
            if let Some(rows) = self.rows.lanes[period.lane]
                && self.columns.overlaps(extent)
                && !period.words.is_empty()
            {
                let (words, most) = (period_words(period).0, self.detail.label_width);
                let (row, anchor) = if is_on_band(self.view, period) {
                    (rows.main, Anchor::At(1))
                } else {
                    (rows.notes, Anchor::At(0))
                };
                self.add(Owner::Period(index), extent.from, row, anchor, words)
                    .shrink_to(most);
            }
        }
        for (index, remark) in self.view.remarks.iter().enumerate() {
            let column = self.columns.remarks[index];
            if let Some(rows) = self.rows.lanes[remark.lane].filter(|_| self.columns.shows(column))
            {
                let (words, most) = (remark.mark.to_string(), Detail::FULLEST.label_width);
                self.add(
                    Owner::Remark(index),
                    column,
                    rows.remarks,
                    Anchor::Sliding,
                    words,
                )
                .shrink_to(most);
            }
        }
        if let (Some(column), Some(row)) = (self.columns.disagreement, self.rows.disagreement) {
            self.add(
                Owner::Disagreement,
                column,
                row,
                Anchor::Sliding,
                DISAGREEMENT.to_owned(),
            );
        }
    }
}

/// Shortens a text to `columns`, but keeps the quote or the bracket that closes it.
pub(super) fn shorten(text: &str, columns: usize) -> String {
    let whole = text::fit(text, usize::MAX);
    match whole.strip_suffix(['"', ']']) {
        Some(rest) if text::width(&whole) > columns && columns > 4 => {
            text::fit(rest, columns - 1).replace("……", "…") + &whole[rest.len()..]
        }
        _ => text::fit(text, columns),
    }
}

/// The text between siblings.
pub(super) const SIBLING_GAP: &str = " + ";

fn joined(values: &[Datum]) -> String {
    Vec::from_iter(values.iter().map(|value| &*value.text)).join(SIBLING_GAP)
}

/// Returns the ending of a request that succeeds, which says how long it took if that was long.
pub(super) fn success(request: &Request) -> Mark {
    let took = request.ended.at.since(request.begun.at);
    Sign::Protection.mark(if took >= SLOW_REQUEST {
        text::short(took)
    } else {
        String::new()
    })
}

/// Returns the sign and the words of an outcome, without its explanation if that needs more room.
pub(super) fn outcome_words(mark: &Mark, room: i32) -> String {
    let mut words = mark.to_string();
    if width(&words) > room {
        words.truncate(words.find(':').unwrap_or(words.len()));
    }
    words
}

fn verdict(request: &Request) -> Option<&Mark> {
    request.verdict.as_ref().map(|(_, mark)| mark)
}

/// Returns whether a line says something that neither its start nor its landing shows.
pub(super) fn needs_label(view: &ValuesView, line: &Line) -> bool {
    let is_shown = line.landing == Landing::Written && is_held(view, line.to, &line.carries);
    // One label is enough for the copies of a message that are all lost.
    let is_copy = |other: &&Line| {
        (other.from, other.left.at, other.landing) == (line.from, line.left.at, Landing::Lost)
    };
    let is_repeated =
        line.landing == Landing::Lost && view.lines.iter().find(is_copy) != Some(line);
    // An actor's request names the value that it writes or reads, but not what else it sends.
    let is_named = !view.lanes[line.from].is_band
        && view.lanes[line.to].is_band
        && (line.carries.hue.is_some() || line.landing != Landing::Refused);
    !is_named && !line.carries.text.is_empty() && !is_shown && !is_repeated
}

fn is_held(view: &ValuesView, lane: usize, datum: &Datum) -> bool {
    let mut changes = view.changes.iter();
    changes.any(|change| change.lane == lane && change.values.contains(datum))
}

/// Returns the words that are true from a line's departure, and those that its arrival adds.
fn line_words(view: &ValuesView, line: &Line, is_elbow: bool, detail: Detail) -> [String; 2] {
    let carried = shorten(&line.carries.text, detail.value_width as usize);
    let is_slow = is_elbow && !is_quick(line.left, line.arrived);
    let delay = text::short(line.arrived.at.since(line.left.at));
    let none = String::new;
    match (line.landing, needs_label(view, line)) {
        (Landing::Lost, true) if !view.lanes[line.to].is_band => {
            [carried, " never arrives".to_owned()]
        }
        (Landing::Lost, true) => [none(), "never arrives".to_owned()],
        (Landing::Lost, false) => [none(), none()],
        (Landing::Read, false) if is_slow => [none(), format!("after {delay}")],
        (_, true) if is_slow && detail.is_wordy => [carried, format!(", takes {delay}")],
        (_, true) => [carried, none()],
        (_, false) if is_slow && detail.is_wordy => {
            ["on its way".to_owned(), format!(" for {delay}")]
        }
        (_, false) if is_slow && detail.lines_avoid_text => [none(), format!("takes {delay}")],
        (_, false) if is_slow => [none(), delay],
        (_, false) if is_elbow && detail.is_wordy => [carried, none()],
        (_, false) => [none(), none()],
    }
}

/// Returns whether a period shades its band, on which its words are then written.
pub(super) fn is_on_band(view: &ValuesView, period: &Period) -> bool {
    matches!(period.kind, PeriodKind::Down | PeriodKind::Paused) && view.lanes[period.lane].is_band
}

/// Returns the words of a period, with its glyph, and their colour.
pub(super) fn period_words(period: &Period) -> (String, Tint) {
    let (glyph, tint) = match period.kind {
        PeriodKind::Leads => ("★ ", Tint::Plain),
        PeriodKind::Deposed => ("★ ", Tint::Doubtful),
        PeriodKind::Down => ("× ", Tint::Doubtful),
        PeriodKind::Paused => ("‖ ", Tint::Doubtful),
        PeriodKind::Fault => ("", Tint::Doubtful),
        PeriodKind::Held => ("", Tint::Dim),
    };
    (format!("{glyph}{}", period.words), tint)
}
