//! Assigns each event of a story to a column.
//!
//! Events are taken in order. An event joins the column of its cause if it follows soon and its
//! lane has had no other event since; otherwise it opens a column. The order of events on one lane
//! is therefore always true, while a quick chain across lanes becomes one vertical line.

use seedbed_ordered::SortSlice;
use seedbed_sim::Span;
use seedbed_view::view::values::{Landing, PeriodKind, ValuesView, When};

/// The longest delay that the picture treats as none.
const QUICK: Span = Span::from_millis(8);

/// The same delay in a story whose steps each need a column.
const STEP: Span = Span::from_micros(500);

/// The longest delay that needs no column if no request or period begins meanwhile.
const BRIEF: Span = Span::from_millis(100);

/// The number of columns that no screen has room for. Earlier ones are hidden from the start.
const COLUMNS_MAX: usize = 40;

/// The column of an event after the end of the story.
pub(super) const BEYOND: usize = usize::MAX;

/// The columns in which something starts and ends.
#[derive(Clone, Copy)]
pub(super) struct Extent {
    pub(super) from: usize,
    pub(super) to: usize,
}

/// The columns of a story's items, in the order of the view's lists. Column 0 is the left edge.
pub(super) struct Columns {
    /// The event that opened each column.
    pub(super) times: Vec<When>,
    /// The column that is drawn as the left edge. It and those before it are hidden.
    pub(super) edge: usize,
    pub(super) changes: Vec<usize>,
    pub(super) requests: Vec<Extent>,
    pub(super) lines: Vec<Extent>,
    pub(super) periods: Vec<Extent>,
    pub(super) remarks: Vec<usize>,
    /// The last column, if the story ends with replicas that disagree.
    pub(super) disagreement: Option<usize>,
}

/// An event, with the index of its item. Simultaneous events are taken in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    PeriodEnds(usize),
    RequestBegins(usize),
    LineArrives(usize),
    Change(usize),
    LineLeaves(usize),
    PeriodBegins(usize),
    Remark(usize),
    RequestEnds(usize),
}

/// The latest column of a lane, and what the lane has in it.
#[derive(Clone, Copy)]
struct Latest {
    column: usize,
    when: When,
    landing: Option<Landing>,
    has_change: bool,
}

/// Returns whether `later` follows `earlier` without a delay worth drawing.
pub(super) fn is_quick(earlier: When, later: When) -> bool {
    earlier != When::START && later.at <= earlier.at + QUICK
}

impl Columns {
    /// Assigns the events up to `end`.
    pub(super) fn of(view: &ValuesView, end: When) -> Self {
        let beyond = Extent {
            from: BEYOND,
            to: BEYOND,
        };
        let mut assignment = Assignment {
            view,
            latest: vec![Latest::new(0, When::START); view.lanes.len()],
            reach: vec![0; view.lanes.len()],
            last_start: When::START,
            columns: Self {
                times: vec![When::START],
                edge: 0,
                changes: vec![BEYOND; view.changes.len()],
                requests: vec![beyond; view.requests.len()],
                lines: vec![beyond; view.lines.len()],
                periods: vec![beyond; view.periods.len()],
                remarks: vec![BEYOND; view.remarks.len()],
                disagreement: None,
            },
        };
        for (when, event) in events(view, end) {
            assignment.assign(event, when);
        }
        let mut columns = assignment.columns;
        if let Some(parting) = view
            .disagreement
            .as_ref()
            .filter(|parting| parting.when <= end)
        {
            columns.disagreement = Some(columns.times.len());
            columns.times.push(parting.when);
        }
        columns.edge = columns.times.len().saturating_sub(COLUMNS_MAX);
        columns
    }

    /// Hides the earliest column. Returns `false` if it is the only one.
    pub(super) fn hide_first(&mut self) -> bool {
        let has_more = self.edge + 2 < self.times.len();
        self.edge += usize::from(has_more);
        has_more
    }

    /// Returns whether a column is to the right of the left edge, and within the story.
    pub(super) fn shows(&self, column: usize) -> bool {
        (self.edge + 1..self.times.len()).contains(&column)
    }

    /// Returns whether some of an extent is in the picture.
    pub(super) fn overlaps(&self, extent: Extent) -> bool {
        extent.from != BEYOND && extent.to > self.edge
    }

    /// Returns the point from which the picture leaves nothing out.
    pub(super) fn first_time(&self) -> When {
        self.times[if self.edge == 0 { 0 } else { self.edge + 1 }]
    }

    /// Returns the point just before the [first](Self::first_time).
    pub(super) fn last_hidden_time(&self) -> When {
        let mut when = self.first_time();
        when.event.0 = when.event.0.saturating_sub(1);
        when
    }
}

/// Returns the events up to `end`, in order.
fn events(view: &ValuesView, end: When) -> Vec<(When, Event)> {
    let mut events = Vec::new();
    for (index, change) in view.changes.iter().enumerate() {
        events.push((change.when, Event::Change(index)));
    }
    for (index, request) in view.requests.iter().enumerate() {
        events.push((request.begun, Event::RequestBegins(index)));
        events.push((request.ended, Event::RequestEnds(index)));
    }
    for (index, line) in view.lines.iter().enumerate() {
        events.push((line.left, Event::LineLeaves(index)));
        events.push((line.arrived, Event::LineArrives(index)));
    }
    for (index, period) in view.periods.iter().enumerate() {
        events.push((period.from, Event::PeriodBegins(index)));
        events.extend(period.to.map(|to| (to, Event::PeriodEnds(index))));
    }
    for (index, remark) in view.remarks.iter().enumerate() {
        events.push((remark.when, Event::Remark(index)));
    }
    events.retain(|(when, _)| when.event <= end.event);
    events.order();
    events
}

impl Latest {
    fn new(column: usize, when: When) -> Self {
        Self {
            column,
            when,
            landing: None,
            has_change: false,
        }
    }

    fn is_empty(self) -> bool {
        self.landing.is_none() && !self.has_change
    }
}

struct Assignment<'a> {
    view: &'a ValuesView,
    /// The state of each lane.
    latest: Vec<Latest>,
    /// The last column in which a line from each lane has arrived.
    reach: Vec<usize>,
    /// The latest start of a request or a period.
    last_start: When,
    columns: Columns,
}

impl Assignment<'_> {
    fn assign(&mut self, event: Event, when: When) {
        let view = self.view;
        match event {
            Event::RequestBegins(index) => {
                // A request that a message starts stands where that message arrives.
                let lane = view.requests[index].lane;
                let mut lines = view.lines.iter();
                let cause = lines.position(|line| line.to == lane && line.arrived == when);
                let column = match cause {
                    Some(line) => self.arrive(line),
                    None => self.open(when),
                };
                self.last_start = when;
                self.columns.requests[index].from =
                    self.enter(view.requests[index].lane, column, when);
            }
            Event::RequestEnds(index) => self.columns.requests[index].to = self.ending(index),
            Event::LineLeaves(index) => {
                self.departure(index);
            }
            Event::LineArrives(index) => {
                self.arrive(index);
            }
            Event::Change(index) => {
                self.columns.changes[index] = self.change(view.changes[index].lane, when);
            }
            Event::PeriodBegins(index) if self.is_setting(index) => {
                self.columns.periods[index].from = 0;
            }
            Event::PeriodBegins(index) => {
                let period = &view.periods[index];
                // A crash greys out the band, so it must not hide the value that came just before.
                let needs_own = period.kind == PeriodKind::Down;
                self.last_start = when;
                self.columns.periods[index].from = self.beside(period.lane, when, needs_own);
            }
            Event::PeriodEnds(index) => {
                let period = &view.periods[index];
                // The end of a role or a lock is not worth a column: it ends before the next one.
                self.columns.periods[index].to = match period.kind {
                    PeriodKind::Down | PeriodKind::Paused => self.beside(period.lane, when, false),
                    _ => self.recent(when).unwrap_or(self.columns.times.len()),
                };
            }
            Event::Remark(index) => {
                self.columns.remarks[index] = self.beside(view.remarks[index].lane, when, false);
            }
        }
    }

    /// Returns whether a period begins before the first column and lasts into the first request. It
    /// then starts at the left edge, although it appears only at its time.
    fn is_setting(&self, index: usize) -> bool {
        let first = self.view.requests.iter().map(|request| request.begun).min();
        self.columns.times.len() == 1
            && self.view.periods[index]
                .to
                .is_none_or(|to| Some(to) > first)
    }

    fn ending(&mut self, index: usize) -> usize {
        let request = &self.view.requests[index];
        let (lane, when) = (request.lane, request.ended);
        // A bar reaches its own lines. A slow one also passes whatever happened meanwhile.
        let column = if self.is_uneventful(self.latest[lane].when, when) {
            self.latest[lane].column.max(self.reach[lane])
        } else {
            self.recent(when).unwrap_or_else(|| self.open(when))
        };
        self.enter(lane, column, when)
    }

    /// Returns the column in which a line leaves.
    fn departure(&mut self, index: usize) -> usize {
        let line = &self.view.lines[index];
        if self.columns.lines[index].from == BEYOND {
            let latest = self.latest[line.from];
            self.columns.lines[index].from = if self.is_uneventful(latest.when, line.left) {
                latest.column
            } else {
                let column = self.open(line.left);
                self.enter(line.from, column, line.left)
            };
        }
        self.columns.lines[index].from
    }

    /// Returns the column in which a line arrives.
    fn arrive(&mut self, index: usize) -> usize {
        if self.columns.lines[index].to == BEYOND {
            self.columns.lines[index].to = self.arrival(index);
        }
        self.columns.lines[index].to
    }

    fn arrival(&mut self, index: usize) -> usize {
        let (line, left) = (&self.view.lines[index], self.departure(index));
        let latest = self.latest[line.to];
        // Writes that cross each other must not look as if one came before the other.
        let has_crossed = latest.has_change && latest.when.at >= self.columns.times[left].at;
        // A response must not hide the line of its request.
        let can_share = latest.is_empty() && self.view.lanes[line.to].is_band;
        let is_free = latest.column < left && !has_crossed || latest.column == left && can_share;
        // The changes of one node's keys keep their order too.
        let node = self.view.lanes[line.to].node;
        let mut bands = self.view.lanes.iter().zip(&self.latest);
        let is_overtaken = node.is_some()
            && bands.any(|(lane, it)| lane.node == node && it.has_change && it.column > left);
        let column = if is_free && !is_overtaken && self.is_uneventful(line.left, line.arrived) {
            left
        } else {
            self.open(line.arrived)
        };
        self.enter(line.to, column, line.arrived);
        self.latest[line.to].landing = Some(line.landing);
        if self.view.lanes[line.to].is_band {
            self.reach[line.from] = self.reach[line.from].max(column);
        }
        column
    }

    fn change(&mut self, lane: usize, when: When) -> usize {
        let latest = self.latest[lane];
        // A change follows the write that caused it, but never shares a column with a read.
        let can_join =
            !latest.has_change && matches!(latest.landing, None | Some(Landing::Written));
        let is_next = latest.landing.is_some() && self.is_uneventful(latest.when, when);
        // The first value of a story that starts late needs no column, unless something precedes it.
        let is_opening = !latest.has_change && self.columns.times.len() == 1;
        let column = match self.recent(when) {
            _ if when == When::START || is_opening => 0,
            _ if can_join && (self.is_quick(latest.when, when) || is_next) => latest.column,
            Some(recent) if recent > latest.column => recent,
            _ => self.open(when),
        };
        self.enter(lane, column, when);
        self.latest[lane].has_change = true;
        column
    }

    /// Returns the column for a note, which stands beside whatever has just happened on its lane.
    fn beside(&mut self, lane: usize, when: When, needs_own: bool) -> usize {
        let latest = self.latest[lane];
        let column = match self.recent(when) {
            _ if when == When::START => 0,
            _ if self.is_quick(latest.when, when) && (latest.is_empty() || !needs_own) => {
                latest.column
            }
            Some(recent) if recent > latest.column => recent,
            _ => self.open(when),
        };
        self.enter(lane, column, when)
    }

    /// Returns whether a delay can be left out, because the story does not depend on it.
    fn is_uneventful(&self, earlier: When, later: When) -> bool {
        let is_brief = earlier != When::START && later.at <= earlier.at + BRIEF;
        self.is_quick(earlier, later)
            || !self.view.is_stepwise && is_brief && self.last_start <= earlier
    }

    /// Returns the last column, if any of its events was a moment ago.
    fn recent(&self, when: When) -> Option<usize> {
        let last = self.columns.times.len() - 1;
        let mut in_last = self.latest.iter().filter(|latest| latest.column == last);
        let is_recent = in_last.any(|latest| self.is_quick(latest.when, when));
        is_recent.then_some(last)
    }

    /// Returns whether two events may share a column.
    fn is_quick(&self, earlier: When, later: When) -> bool {
        is_quick(earlier, later) && (!self.view.is_stepwise || later.at <= earlier.at + STEP)
    }

    fn open(&mut self, when: When) -> usize {
        self.columns.times.push(when);
        self.columns.times.len() - 1
    }

    /// Records that a lane has an event in a column, and returns the column.
    fn enter(&mut self, lane: usize, column: usize, when: When) -> usize {
        let latest = &mut self.latest[lane];
        assert!(column >= latest.column, "a lane's events keep their order");
        if column > latest.column {
            *latest = Latest::new(column, when);
        }
        latest.when = when;
        column
    }
}
