//! The values picture, in which each replica is a band of the value that it holds.
//!
//! The whole story is laid out at once, and then revealed up to the present, so nothing moves while
//! the run plays. The layout has five steps, none of which knows a protocol:
//!
//! 1. [`columns`] puts the events in order. Time is ordinal, and a quick chain of events, such as a
//!    write that passes through three replicas, shares one column.
//! 2. [`rows`] puts each actor above or below the bands, and divides the height.
//! 3. [`labels`] lists the texts, at one of several levels of detail.
//! 4. [`spacing`] moves each column to the right until no text touches another, or a line.
//! 5. [`growth`] gives shortened texts whatever room is left.
//!
//! The first level of detail that fits is used. If none does, the earliest columns are left out.

mod columns;
mod growth;
mod labels;
mod paint;
mod rows;
mod spacing;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_view::view::values::{ValuesView, When};

use self::columns::Columns;
use self::labels::Detail;
use self::rows::Rows;
use self::spacing::Spacing;
use super::Hit;
use super::canvas::{Canvas, width};
use crate::theme::Theme;

/// The picture's symbols and their meanings, for the help page.
pub(crate) const LEGEND: &[(&str, &str)] = &[
    (
        "band",
        "the value that a replica holds; a value has one colour",
    ),
    ("●━✓", "a request, from its start to its reply"),
    (
        "▼ ▽",
        "a write that takes effect; one that has only arrived",
    ),
    ("◉", "the point that a read sampled"),
    ("╰─╮", "a slow message"),
    ("╳ ┴", "a message that is lost; one that is not applied"),
    (
        "✗ ✓ !",
        "harm; a protection that worked; a fault or a failure",
    ),
    ("b", "switches between the values and the messages"),
];

/// The limits on the width of the lanes' names. The narrowest has room for the axis's caption.
const NAME_WIDTH_MIN: i32 = 12;
const NAME_WIDTH_MAX: i32 = 18;

/// The part of a story to lay out, and the part of it to show.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Reveal {
    /// The present, after which nothing is drawn.
    pub(crate) now: When,
    /// The end of the story.
    pub(crate) end: When,
}

/// A story with all its positions.
struct Layout<'a> {
    view: &'a ValuesView,
    columns: Columns,
    rows: Rows,
    spacing: Spacing,
}

/// Draws a story so that it fills `area`, and returns the clickable regions.
pub(crate) fn draw(
    theme: Theme,
    view: &ValuesView,
    reveal: Reveal,
    area: Rect,
    buffer: &mut Buffer,
) -> Vec<(Rect, Hit)> {
    let mut canvas = Canvas::new(theme, area, buffer);
    let names = view.lanes.iter().map(|lane| {
        let key = lane.key.as_deref().map_or(0, |key| width(key) + 1);
        width(&lane.name).max(key)
    });
    let name_width = names.max().unwrap_or(0);
    let left = name_width.clamp(NAME_WIDTH_MIN, NAME_WIDTH_MAX) + 1;
    let (room, height) = (canvas.width - left, canvas.height);

    let mut layout = lay_out(view, reveal.end, room, height);
    // The start of a long story is out of the picture, so it is laid out again up to the present.
    if layout.columns.first_time() > reveal.now {
        let end = layout.columns.last_hidden_time();
        let earlier = lay_out(view, end, room, height);
        let holds_now = earlier.columns.first_time() <= reveal.now;
        layout = if holds_now {
            earlier
        } else {
            lay_out(view, reveal.now, room, height)
        };
    }
    paint::paint(&mut canvas, &layout, left, reveal.now);
    canvas.into_hits()
}

fn lay_out(view: &ValuesView, end: When, room: i32, height: i32) -> Layout<'_> {
    let mut columns = Columns::of(view, end);
    let [fuller @ .., briefest] = Detail::levels();
    loop {
        // The last row is for the legend, unless a lane needs it.
        let mut rows = Rows::of(view, &columns, height - 1);
        if rows.omitted > 0 {
            let taller = Rows::of(view, &columns, height);
            if taller.omitted < rows.omitted {
                rows = taller;
            }
        }
        let pack = |detail| Spacing::tightest(view, &columns, &rows, detail);
        let tightest = pack(briefest);
        let best = || {
            fuller
                .into_iter()
                .map(pack)
                .find(|spacing| spacing.width <= room)
        };
        let fuller = if tightest.width <= room { best() } else { None };
        if tightest.width <= room || !columns.hide_first() {
            let mut spacing = fuller.unwrap_or(tightest);
            spacing.stretch(room);
            growth::grow(&mut spacing, &columns);
            return Layout {
                view,
                columns,
                rows,
                spacing,
            };
        }
    }
}
