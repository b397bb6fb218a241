//! What the lab remembers between starts. `cli/explore/preferences_file.rs` reads and writes it.

use std::ops::RangeInclusive;

use crate::panels::{CATALOG, PanelId};
use crate::theme::Theme;

/// The heights that a row of panels may have, in lines including the frame.
pub const HEIGHTS: RangeInclusive<u16> = 3..=500;

/// The widths that the left panel of a row may have, in percent of the screen.
pub const WIDTHS: RangeInclusive<u16> = 25..=75;

/// The user's choices.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Preferences {
    /// `None` follows the terminal.
    pub theme: Option<Theme>,
    /// Whether the tour has been offered.
    pub tour_seen: bool,
    /// The panels that stay on the screen; `None` chooses them by its size.
    pub panels: Option<Vec<PanelId>>,
    /// The height of the row that each panel begins, indexed by [`PanelId`].
    pub heights: [Option<u16>; CATALOG.len()],
    /// The width of each panel when another stands to its right, indexed by [`PanelId`].
    pub widths: [Option<u16>; CATALOG.len()],
}
