//! Charts: the kind of [section](super::ProtocolSection) that consists of rows of boxes along one axis, with facts below them.
//!
//! ```text
//!   Logs · they part after entry 2                      title, and a line beside it
//!                 1 ▼ from entry 3 on they differ       marks
//!   leader        111   down                            rows: name, boxes, note
//!                   ×   follower-1 does not have …      a row without a name belongs to the one above it
//!   follower-1    1122  leads
//!   leader        parked: order-17 = two books          facts: name, value
//! ```

use super::boxes::{BarsView, FactView, PartView};

/// A section in the form of a chart.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SectionView {
    /// What it is, in a word or two: `Logs`.
    pub title: String,
    /// What is to be seen there, in a line; may be empty.
    pub aside: String,
    /// What the places of its boxes are.
    pub places: PlacesView,
    /// Places that concern all rows, in their order.
    pub marks: Vec<MarkView>,
    /// The place to be seen where not all have room; `None`: the last.
    pub focus: Option<u64>,
    /// Its rows of boxes.
    pub bars: BarsView,
    /// What else there is to say.
    pub facts: Vec<FactView>,
    /// Whether it tells something that a report on the run should have.
    pub is_reported: bool,
}

/// What the places of boxes are.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum PlacesView {
    /// Thousandths of the row, which are scaled to the room there is.
    #[default]
    Thousandths,
    /// Things that are counted, such as the entries of a log. Each is drawn by itself; where not all have room, some are shown.
    Counted {
        /// What one of them is called: `entry`.
        name: String,
    },
}

/// A place that concerns all rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MarkView {
    /// The place.
    pub at: u64,
    /// What is there.
    pub words: String,
}

/// The places of a section that are shown, where they are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The first.
    pub first: u64,
    /// The first that is no longer shown.
    pub end: u64,
}

impl Shown {
    /// How many they are.
    pub fn count(self) -> u64 {
        self.end - self.first
    }

    /// Whether a place is among them.
    pub fn holds(self, place: u64) -> bool {
        (self.first..self.end).contains(&place)
    }
}

impl SectionView {
    /// All of its boxes.
    pub fn parts(&self) -> impl Iterator<Item = &PartView> {
        self.bars.rows.iter().flat_map(|row| &row.parts)
    }

    /// Which places to show where so many have room: all, if they do; else those around the focus, or the last. `None` where
    /// places are not counted.
    pub fn shown(&self, room: u64) -> Option<Shown> {
        if self.places == PlacesView::Thousandths {
            return None;
        }
        let begin = self.parts().map(|part| part.from).min().unwrap_or(0);
        let end = self.parts().map(|part| part.to).max().unwrap_or(begin);
        let last_first = end.saturating_sub(room).max(begin);
        let wanted = self.focus.map(|place| place.saturating_sub(room / 3));
        let first = wanted.unwrap_or(last_first).clamp(begin, last_first);
        Some(Shown {
            first,
            end: end.min(first.saturating_add(room)),
        })
    }
}
