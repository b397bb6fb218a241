//! Colours and glyphs.
//!
//! The dark and light themes paint their own background and use fixed colours from the 256-colour
//! palette, so their contrast does not depend on the terminal's settings. Colour is never the only
//! cue, because a nearby glyph or word always carries the same information.

use std::fmt;
use std::str::FromStr;

use ratatui::style::{Color, Modifier, Style};
use ratatui::text::{Line, Span};
use seedbed_text::words::counted;
use seedbed_view::view::marks::Sign;
use seedbed_view::view::{NodeState, OperationState};

/// A colour scheme.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Theme {
    /// Light text on a dark background.
    #[default]
    Dark,
    /// Dark text on white.
    Light,
    /// No colours, only bold, dim and reversed text.
    Mono,
}

/// The role of a piece of text, which determines its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tint {
    /// Ordinary text.
    Plain,
    /// Secondary text, such as units, borders, and past or future items.
    Dim,
    /// Headings and keys.
    Strong,
    /// The chosen or focused item, and the playhead.
    Accent,
    /// A healthy state or a successful result.
    Good,
    /// A state that is neither good nor bad, such as paused, unknown or waiting.
    Doubtful,
    /// A failure or an error.
    Bad,
    /// The selected line.
    Selected,
    /// One of several categories, such as kinds of messages. The colours repeat after four.
    Category(u8),
}

/// A colour in a figure. A value's hue is `None` if it stands for the absence of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ink {
    /// The colour of a role.
    Tint(Tint),
    /// Text and lines in the colour of a value.
    Value(Option<u8>),
    /// Text on a band or in a box that has the colour of a value.
    OnBand(Option<u8>),
    /// A glyph in the colour of a value, on the band of another.
    Mixed { glyph: Option<u8>, band: Option<u8> },
    /// A glyph in the colour of a role, on the band of a value.
    TintOnBand(Tint, Option<u8>),
    /// The pattern that fills a band. It has the band's own colour, so it shows only without colours.
    Fill(Option<u8>),
    /// The upper and the lower half of a cell, in the colours of two bands.
    Halves([Option<u8>; 2]),
}

impl From<Tint> for Ink {
    fn from(tint: Tint) -> Self {
        Self::Tint(tint)
    }
}

impl From<Sign> for Tint {
    fn from(sign: Sign) -> Self {
        match sign {
            Sign::Routine => Self::Dim,
            Sign::Protection => Self::Good,
            Sign::Trouble => Self::Doubtful,
            Sign::Harm => Self::Bad,
        }
    }
}

/// The two shades of a value's colour, as indexes into the 256-colour palette.
#[derive(Clone, Copy)]
struct Shades {
    line: u8,
    band: u8,
}

const fn shades(line: u8, band: u8) -> Shades {
    Shades { line, band }
}

/// The colours of values: blue, orange, purple, teal, pink and olive. Red and green are for marks.
#[rustfmt::skip]
const DARK_VALUES: [Shades; 6] =
    [shades(111, 24), shades(215, 94), shades(183, 54), shades(80, 23), shades(218, 89), shades(186, 58)];
#[rustfmt::skip]
const LIGHT_VALUES: [Shades; 6] =
    [shades(26, 153), shades(130, 223), shades(91, 183), shades(23, 158), shades(125, 218), shades(58, 187)];

impl Theme {
    /// All themes.
    pub const ALL: [Self; 3] = [Self::Dark, Self::Light, Self::Mono];

    /// Returns the style of an empty cell.
    pub fn background(self) -> Style {
        match self {
            Self::Dark => self.style(Tint::Plain).bg(Color::Indexed(234)),
            Self::Light => self.style(Tint::Plain).bg(Color::Indexed(231)),
            Self::Mono => Style::new(),
        }
    }

    /// Builds a line from tinted pieces of text.
    pub fn line(self, pieces: impl IntoIterator<Item = (String, Tint)>) -> Line<'static> {
        pieces
            .into_iter()
            .map(|(text, tint)| Span::styled(text, self.style(tint)))
            .collect()
    }

    /// Returns the style for a tint. The style replaces the modifiers of the cells that it is drawn
    /// over.
    pub fn style(self, tint: Tint) -> Style {
        let (dark, light) = match tint {
            Tint::Plain | Tint::Selected => (252, 235),
            Tint::Dim => (246, 242),
            Tint::Strong => (255, 232),
            Tint::Accent => (80, 25),
            Tint::Good => (114, 28),
            Tint::Doubtful => (221, 94),
            Tint::Bad => (203, 160),
            Tint::Category(number) => {
                [(111, 26), (183, 91), (180, 130), (116, 23)][usize::from(number % 4)]
            }
        };
        let modifier = match tint {
            Tint::Strong | Tint::Accent | Tint::Bad => Modifier::BOLD,
            Tint::Selected => Modifier::REVERSED,
            Tint::Dim if self == Self::Mono => Modifier::DIM,
            _ => Modifier::empty(),
        };
        let style = Style::new()
            .remove_modifier(Modifier::all())
            .add_modifier(modifier);
        match self {
            Self::Dark => style.fg(Color::Indexed(dark)),
            Self::Light => style.fg(Color::Indexed(light)),
            Self::Mono => style,
        }
    }

    /// Returns the style for an ink.
    pub(crate) fn ink(self, ink: Ink) -> Style {
        let shades = |hue: Option<u8>| match (self, hue.map(usize::from)) {
            (Self::Light, Some(hue)) => LIGHT_VALUES[hue % LIGHT_VALUES.len()],
            (Self::Light, None) => shades(240, 254),
            (_, Some(hue)) => DARK_VALUES[hue % DARK_VALUES.len()],
            (_, None) => shades(248, 236),
        };
        let line = |hue| Color::Indexed(shades(hue).line);
        let band = |hue| Color::Indexed(shades(hue).band);
        let plain = self.style(Tint::Plain);
        match ink {
            Ink::Tint(tint) => self.style(tint),
            Ink::TintOnBand(tint, _) if self == Self::Mono => self.style(tint),
            Ink::Fill(_) | Ink::Halves(_) if self == Self::Mono => self.style(Tint::Dim),
            _ if self == Self::Mono => plain,
            Ink::Value(hue) => plain.fg(line(hue)),
            Ink::OnBand(None) => plain.fg(line(None)).bg(band(None)),
            Ink::OnBand(hue) => self.style(Tint::Strong).not_bold().bg(band(hue)),
            Ink::Mixed { glyph, band: hue } => plain.fg(line(glyph)).bg(band(hue)),
            // Red is hard to read on every band, so harm has the page behind it.
            Ink::TintOnBand(Tint::Bad, _) => self.background().patch(self.style(Tint::Bad)),
            Ink::TintOnBand(tint, hue) => self.style(tint).bg(band(hue)),
            Ink::Halves([upper, lower]) => plain.fg(band(upper)).bg(band(lower)),
            Ink::Fill(hue) => plain.fg(band(hue)).bg(band(hue)),
        }
    }
}

impl fmt::Display for Theme {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Dark => "dark",
            Self::Light => "light",
            Self::Mono => "mono",
        })
    }
}

impl FromStr for Theme {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        Self::ALL
            .into_iter()
            .find(|theme| theme.to_string().eq_ignore_ascii_case(name))
            .ok_or_else(|| "expected dark, light or mono".to_owned())
    }
}

/// Returns the glyph, word and tint for a node's state.
pub(crate) fn node_state(state: NodeState) -> (&'static str, &'static str, Tint) {
    match state {
        NodeState::Up => ("●", "up", Tint::Good),
        NodeState::Starting => ("◌", "starting", Tint::Doubtful),
        NodeState::Down => ("×", "down", Tint::Bad),
        NodeState::Paused => ("○", "paused", Tint::Doubtful),
    }
}

/// Returns the glyph, word and tint for an operation's state.
pub(crate) fn operation_state(state: OperationState) -> (&'static str, &'static str, Tint) {
    match state {
        OperationState::Open => ("…", "open", Tint::Dim),
        OperationState::Ok => ("✓", "ok", Tint::Good),
        OperationState::Fail => ("✗", "fail", Tint::Bad),
        OperationState::Info => ("?", "info", Tint::Doubtful),
    }
}

/// Returns the status text and tint for a run with the given number of anomalies.
pub fn verdict(anomalies: usize) -> (String, Tint) {
    match anomalies {
        0 => ("✓ no anomalies".to_owned(), Tint::Good),
        _ => (format!("! {}", counted(anomalies, "anomaly")), Tint::Bad),
    }
}
