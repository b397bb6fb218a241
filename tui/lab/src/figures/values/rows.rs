//! Orders the lanes, and divides the picture's height among them.
//!
//! ```text
//!   writes "B"       the labels of an actor, on its outer side
//!   ●━✓              its main row
//!   │                padding
//!   ╰─ "B" ─╮        a track, for a slow or labelled line
//!   ★ leads │        the notes of a band
//!   ════════▼ "B"    its main row, which is three rows high if there is room
//! ```

use seedbed_ordered::SortSlice;
use seedbed_view::view::marks::Sign;
use seedbed_view::view::values::{Landing, Line, ValuesView};

use super::columns::{BEYOND, Columns, Extent};
use super::labels::{is_on_band, needs_label};

/// The numbers of rows for notes and for tracks above a lane, in the order in which they are tried.
const ROWS_MAX: [[i32; 2]; 6] = [[2, 3], [2, 2], [2, 1], [1, 2], [1, 1], [1, 0]];
/// The largest number of rows between two lanes that padding fills up.
const PADDING_MAX: i32 = 6;

/// The rows of a lane.
#[derive(Clone, Copy)]
pub(super) struct LaneRows {
    pub(super) main: i32,
    /// The row of a band's notes, or of an actor's labels.
    pub(super) notes: i32,
    /// The row of its remarks, which is above that of the notes if there is room.
    pub(super) remarks: i32,
    /// The number of rows by which a band extends above its main row, and below it.
    pub(super) reach: i32,
}

/// The course of a line.
#[derive(Clone, Copy)]
pub(super) struct Route {
    /// The row of its horizontal part or of its label, if it has either.
    pub(super) track: Option<i32>,
    /// Whether it has a horizontal part, because it arrives in a later column.
    pub(super) is_elbow: bool,
}

/// The rows of a story's lanes and lines, in the order of the view's lists.
pub(super) struct Rows {
    /// `None` for a lane that is not drawn.
    pub(super) lanes: Vec<Option<LaneRows>>,
    /// `None` for a line that is not drawn.
    pub(super) routes: Vec<Option<Route>>,
    /// The row for the words about a disagreement.
    pub(super) disagreement: Option<i32>,
    /// The number of lanes that are left out for lack of room.
    pub(super) omitted: usize,
    pub(super) axis: i32,
}

/// The space above a lane.
#[derive(Clone, Default)]
struct Gap {
    /// The last column that each track is used in.
    tracks: Vec<usize>,
    note_rows: i32,
    /// Whether the lane above belongs to the same node, so that no padding separates them.
    is_within_node: bool,
}

/// A track, before it has a row.
#[derive(Clone, Copy)]
struct Track {
    gap: usize,
    number: i32,
}

/// The lanes from top to bottom, with the rows that they ask for.
struct Plan {
    order: Vec<usize>,
    gaps: Vec<Gap>,
    /// Each line's track, if it has one.
    tracks: Vec<Option<Track>>,
    disagreement: Option<Track>,
}

impl Rows {
    pub(super) fn of(view: &ValuesView, columns: &Columns, height: i32) -> Self {
        let mut order = order(view, columns);
        let lane_count = order.len();
        // In a crowded picture, a band that only repeats another is not worth its rows.
        let is_crowded = |order: &[usize]| {
            let [notes_max, tracks_max] = ROWS_MAX[0];
            let plan = Plan::new(view, columns, order.to_vec(), notes_max);
            plan.height(view, tracks_max) + order.len() as i32 > height
        };
        while let Some(twin) = order
            .iter()
            .rposition(|lane| is_twin(view, columns, &order, *lane))
            && is_crowded(&order)
        {
            order.remove(twin);
        }
        loop {
            let room = height - 1;
            // Notes and lines share their rows before a lane must go.
            let is_last_chance = order.len() <= 1;
            for (index, [notes_max, tracks_max]) in ROWS_MAX.into_iter().enumerate() {
                let plan = Plan::new(view, columns, order.clone(), notes_max);
                if plan.height(view, tracks_max) > room
                    && !(is_last_chance && index + 1 == ROWS_MAX.len())
                {
                    continue;
                }
                let mut rows = plan.place(view, columns, tracks_max, room);

                rows.omitted = lane_count - order.len();
                return rows;
            }
            let least = (0..order.len())
                .rev()
                .min_by_key(|place| importance(view, columns, order[*place]));
            order.remove(least.expect("there are lanes"));
        }
    }
}

/// Returns the lanes that take part, from top to bottom. An actor goes to the side of the bands that
/// it uses, or else to the emptier side.
fn order(view: &ValuesView, columns: &Columns) -> Vec<usize> {
    let all = 0..view.lanes.len();
    let bands = Vec::from_iter(all.clone().filter(|lane| view.lanes[*lane].is_band));
    let (mut above, mut below) = (Vec::new(), Vec::new());
    let mut middle = bands.clone();
    for actor in all.filter(|lane| !view.lanes[*lane].is_band) {
        let mut requests = view.requests.iter().zip(&columns.requests);
        let mut lines = view.lines.iter().zip(&columns.lines);
        let mut periods = view.periods.iter().zip(&columns.periods);
        if !requests.any(|(request, extent)| request.lane == actor && columns.overlaps(*extent))
            && !lines.any(|(line, extent)| line.to == actor && columns.shows(extent.to))
            && !periods.any(|(period, extent)| period.lane == actor && columns.overlaps(*extent))
        {
            continue;
        }
        // In a pipeline, a consumer stands under its queue, and actors that call each other above.
        let peers = view
            .lines
            .iter()
            .filter(|line| [line.from, line.to].contains(&actor));
        let feeder = peers
            .clone()
            .find(|line| view.lanes[line.from].is_band && line.landing == Landing::Written);
        if let Some(line) = feeder {
            let later = middle
                .iter()
                .position(|lane| bands.contains(lane) && *lane > actor.max(line.from));
            middle.insert(later.unwrap_or(middle.len()), actor);
            continue;
        } else if peers
            .clone()
            .any(|line| !view.lanes[line.from].is_band && !view.lanes[line.to].is_band)
        {
            above.push(actor);
            continue;
        }
        // The lean is -1 if the actor uses only the first band, and 1 if only the last.
        let targets = view.lines.iter().filter(|line| line.from == actor);
        let places = targets.filter_map(|line| bands.iter().position(|band| *band == line.to));
        let span = bands.len().saturating_sub(1) as f32;
        let leans = Vec::from_iter(places.map(|place| (2.0 * place as f32 - span) / span.max(1.0)));
        let lean = leans.iter().sum::<f32>() / leans.len().max(1) as f32;
        let goes_above = if lean.abs() > 0.6 || above.len() == below.len() {
            lean <= 0.3
        } else {
            above.len() < below.len()
        };
        if goes_above { &mut above } else { &mut below }.push(actor);
    }
    [above, middle, below].concat()
}

/// Returns whether a band only receives copies, and has the same values in the same columns as an
/// earlier band of another node.
fn is_twin(view: &ValuesView, columns: &Columns, order: &[usize], lane: usize) -> bool {
    let story = |lane: usize| {
        let changes = view.changes.iter().zip(&columns.changes);
        let own = changes.filter(move |(change, column)| change.lane == lane && **column != BEYOND);
        own.map(|(change, column)| (&change.values, column))
    };
    let mut earlier = order.iter().take_while(|other| **other != lane);
    let mut lines = view
        .lines
        .iter()
        .zip(&columns.lines)
        .filter(|(_, extent)| columns.overlaps(**extent));
    let is_copy = |line: &Line| view.lanes[line.from].is_band && line.from != lane;
    view.lanes[lane].is_band
        && lines.all(|(line, _)| line.from != lane && (line.to != lane || is_copy(line)))
        && view.periods.iter().all(|period| period.lane != lane)
        && view.remarks.iter().all(|remark| remark.lane != lane)
        && earlier.any(|other| {
            view.lanes[*other].key == view.lanes[lane].key && story(*other).eq(story(lane))
        })
}

/// Rates a lane by what the picture would lose without it.
fn importance(view: &ValuesView, columns: &Columns, lane: usize) -> usize {
    let weight = |sign: Sign| if sign == Sign::Harm { 100 } else { 5 };
    let mut sum = usize::from(view.lanes[lane].is_band);
    for (line, extent) in view.lines.iter().zip(&columns.lines) {
        if columns.overlaps(*extent) && (line.from == lane || line.to == lane) {
            let is_copy = line.landing == Landing::Written && view.lanes[line.from].is_band;
            sum += if is_copy && line.to == lane { 1 } else { 4 };
        }
    }
    for (remark, column) in view.remarks.iter().zip(&columns.remarks) {
        if remark.lane == lane && columns.shows(*column) {
            sum += weight(remark.mark.sign);
        }
    }
    for request in view.requests.iter().filter(|request| request.lane == lane) {
        sum += request
            .verdict
            .as_ref()
            .map_or(0, |(_, mark)| weight(mark.sign));
    }
    let disagrees = view
        .disagreement
        .iter()
        .any(|pair| pair.lanes.contains(&lane));
    sum + if disagrees { weight(Sign::Harm) } else { 0 }
}

impl Plan {
    fn new(view: &ValuesView, columns: &Columns, order: Vec<usize>, notes_max: i32) -> Self {
        let mut gaps = vec![Gap::default(); order.len()];
        for (place, &index) in order.iter().enumerate() {
            let lane = &view.lanes[index];
            let above = place.checked_sub(1).map(|above| &view.lanes[order[above]]);
            let is_within_node = lane.key.is_some()
                && above.is_some_and(|above| above.key.is_some() && above.name == lane.name);
            let mut periods = view.periods.iter().zip(&columns.periods);
            let mut remarks = view.remarks.iter().zip(&columns.remarks);
            // The name of a node with several bands stands in the row of its first band's notes.
            let has_notes = lane.key.is_some() && !is_within_node
                || periods.any(|(period, extent)| {
                    period.lane == index
                        && !period.words.is_empty()
                        && !is_on_band(view, period)
                        && columns.overlaps(*extent)
                });
            let has_remarks =
                remarks.any(|(remark, column)| remark.lane == index && columns.shows(*column));
            if lane.is_band {
                gaps[place].note_rows =
                    notes_max.min(i32::from(has_notes) + i32::from(has_remarks));
            }
            gaps[place].is_within_node = is_within_node;
        }
        let mut plan = Self {
            order,
            gaps,
            tracks: vec![None; view.lines.len()],
            disagreement: None,
        };
        let mut by_departure = Vec::from_iter(0..view.lines.len());
        by_departure.order_by_key(|index| columns.lines[*index].from);
        for index in by_departure {
            let (line, extent) = (&view.lines[index], columns.lines[index]);
            if columns.overlaps(extent) && (extent.from != extent.to || needs_label(view, line)) {
                plan.tracks[index] = plan.take_track([line.from, line.to], extent);
            }
        }
        if let (Some(disagreement), Some(column)) = (&view.disagreement, columns.disagreement) {
            plan.disagreement = plan.take_track(
                disagreement.lanes,
                Extent {
                    from: column,
                    to: column,
                },
            );
        }
        plan
    }

    /// Takes the first free track beside the receiver, on the sender's side.
    fn take_track(&mut self, lanes: [usize; 2], extent: Extent) -> Option<Track> {
        let [from, to] = lanes.map(|lane| self.order.iter().position(|other| *other == lane));
        let (from, to) = from.zip(to).filter(|(from, to)| from != to)?;
        let gap = if from < to { to } else { to + 1 };
        let tracks = &mut self.gaps[gap].tracks;
        let free = tracks.iter().position(|last| *last < extent.from);
        let number = free.unwrap_or(tracks.len());
        tracks.resize(tracks.len().max(number + 1), 0);
        tracks[number] = extent.to;
        let number = number as i32;
        Some(Track { gap, number })
    }

    /// Returns the number of rows without any padding.
    fn height(&self, view: &ValuesView, tracks_max: i32) -> i32 {
        let lanes = self.order.iter().zip(&self.gaps);
        let rows = lanes.map(|(lane, gap)| {
            let own = if view.lanes[*lane].is_band { 1 } else { 2 };
            own + gap.track_rows(tracks_max) + gap.note_rows
        });
        rows.sum()
    }

    /// Returns the empty rows above each lane. The narrowest gaps grow first.
    fn padding(&self, tracks_max: i32, spare: &mut i32) -> Vec<i32> {
        let mut padding = vec![0; self.order.len()];
        while *spare > 0 {
            let size = |place: &usize| {
                let gap = &self.gaps[*place];
                padding[*place] + gap.track_rows(tracks_max) + gap.note_rows
            };
            let can_grow =
                |place: &usize| !self.gaps[*place].is_within_node && size(place) < PADDING_MAX;
            let Some(narrowest) = (1..padding.len()).filter(can_grow).min_by_key(size) else {
                break;
            };
            padding[narrowest] += 1;
            *spare -= 1;
        }
        padding
    }

    fn place(&self, view: &ValuesView, columns: &Columns, tracks_max: i32, room: i32) -> Rows {
        // Spare rows go to a margin above the axis, to thicker bands, and then between the lanes.
        let mut spare = (room - self.height(view, tracks_max)).max(0);
        let lane_count = self.order.len() as i32;
        let margin = i32::from(spare >= lane_count);
        let band_count = self
            .order
            .iter()
            .filter(|lane| view.lanes[**lane].is_band)
            .count() as i32;
        let reach = i32::from(spare >= 2 * band_count + lane_count + 2);
        spare -= margin + 2 * reach * band_count;
        let padding = self.padding(tracks_max, &mut spare);

        let mut lanes = vec![None; view.lanes.len()];
        let mut first_tracks = Vec::new();
        let (mut y, mut is_below_bands) = (spare / 2, false);
        for (place, &lane) in self.order.iter().enumerate() {
            let gap = &self.gaps[place];
            first_tracks.push(y + (padding[place] + 1) / 2);
            if gap.track_rows(tracks_max) == 0 {
                first_tracks[place] = y + padding[place];
            }
            y += padding[place] + gap.track_rows(tracks_max) + gap.note_rows;
            let (main, notes, reach) = match (view.lanes[lane].is_band, is_below_bands) {
                (true, _) => (y + reach, y - 1, reach),
                (false, false) => (y + 1, y, 0),
                (false, true) => (y, y + 1, 0),
            };
            let remarks = notes - (gap.note_rows - 1).max(0);
            lanes[lane] = Some(LaneRows {
                main,
                notes,
                remarks,
                reach,
            });
            is_below_bands |= view.lanes[lane].is_band;
            y = (main + reach).max(notes) + 1;
        }
        let row_of = |track: Track| {
            let rows = self.gaps[track.gap].track_rows(tracks_max);
            first_tracks[track.gap] + track.number % rows.max(1)
        };
        let route = |index: usize| {
            let line = &view.lines[index];
            let has_lanes = lanes[line.from].is_some() && lanes[line.to].is_some();
            (has_lanes && line.from != line.to && columns.overlaps(columns.lines[index])).then(
                || Route {
                    track: self.tracks[index].map(row_of),
                    is_elbow: columns.lines[index].from != columns.lines[index].to,
                },
            )
        };
        Rows {
            routes: (0..view.lines.len()).map(route).collect(),
            disagreement: self.disagreement.map(row_of),
            lanes,
            omitted: 0,
            axis: y + margin,
        }
    }
}

impl Gap {
    /// Returns the number of rows for tracks. With a limit of 0, they use the row of the notes if
    /// there is one.
    fn track_rows(&self, tracks_max: i32) -> i32 {
        let most = tracks_max.max(i32::from(self.note_rows == 0));
        (self.tracks.len() as i32).min(most)
    }
}
