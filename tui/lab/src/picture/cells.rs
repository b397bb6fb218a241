//! The cells of a buffer, with their colours resolved.

use ratatui::buffer::{Buffer, Cell};
use ratatui::style::{Color, Modifier};

use crate::text;

/// A colour, as red, green and blue components.
pub(super) type Rgb = [u8; 3];

/// The opacity of dim text.
pub(super) const DIM_OPACITY: f64 = 0.65;

const DEFAULT_BACKGROUND: Rgb = [0x16, 0x19, 0x1f];
const TEXT_ON_DARK: Rgb = [0xd8, 0xde, 0xe9];
const TEXT_ON_LIGHT: Rgb = [0x14, 0x18, 0x1d];

/// RGB values for the sixteen terminal-defined colours, chosen to suit the default background.
const NAMED: [(Color, u32); 16] = [
    (Color::Black, 0x2b303b),
    (Color::Red, 0xff6b6b),
    (Color::Green, 0x8fd17f),
    (Color::Yellow, 0xebcb6b),
    (Color::Blue, 0x7aa7ff),
    (Color::Magenta, 0xd59bf6),
    (Color::Cyan, 0x62d0e3),
    (Color::Gray, 0xc0c5ce),
    (Color::DarkGray, 0x848b9a),
    (Color::LightRed, 0xff8f8f),
    (Color::LightGreen, 0xb2e5a5),
    (Color::LightYellow, 0xf5dd9d),
    (Color::LightBlue, 0xa5c4ff),
    (Color::LightMagenta, 0xe6c2fb),
    (Color::LightCyan, 0x9be4ef),
    (Color::White, 0xffffff),
];

/// The style of a symbol. The colours of reversed text have already been swapped.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CellStyle {
    pub foreground: Rgb,
    pub background: Rgb,
    pub bold: bool,
    pub dim: bool,
    pub underlined: bool,
}

/// A symbol in a row.
pub(super) struct Symbol<'a> {
    pub text: &'a str,
    /// The symbol's column, counted from the left edge of the buffer.
    pub column: usize,
    /// The symbol's width in cells, which is two for a wide character.
    pub width: usize,
    pub style: CellStyle,
}

/// Returns the RGB value that pictures use for a colour. Indexes from 16 upwards follow xterm's
/// palette. [`Color::Reset`] has no value of its own.
pub fn rgb(colour: Color) -> Option<[u8; 3]> {
    Some(match colour {
        Color::Reset => return None,
        Color::Rgb(red, green, blue) => [red, green, blue],
        Color::Indexed(index @ 0..16) => return rgb(NAMED[usize::from(index)].0),
        Color::Indexed(index @ 16..232) => {
            const LEVELS: [u8; 6] = [0, 95, 135, 175, 215, 255];
            let cube = usize::from(index - 16);
            [LEVELS[cube / 36], LEVELS[cube / 6 % 6], LEVELS[cube % 6]]
        }
        Color::Indexed(index) => [8 + 10 * (index - 232); 3],
        named => {
            let (_, value) = NAMED.iter().find(|(name, _)| *name == named)?;
            let [_, red, green, blue] = value.to_be_bytes();
            [red, green, blue]
        }
    })
}

/// Returns the most common background colour.
pub(super) fn background(buffer: &Buffer) -> Rgb {
    let mut counts: Vec<(Color, usize)> = Vec::new();
    for run in buffer.content.chunk_by(|left, right| left.bg == right.bg) {
        match counts.iter_mut().find(|(colour, _)| *colour == run[0].bg) {
            Some((_, count)) => *count += run.len(),
            None => counts.push((run[0].bg, run.len())),
        }
    }
    counts
        .into_iter()
        .max_by_key(|(_, count)| *count)
        .and_then(|(colour, _)| rgb(colour))
        .unwrap_or(DEFAULT_BACKGROUND)
}

/// Returns the symbols of each row, skipping the cells that wide characters cover.
pub(super) fn rows(buffer: &Buffer, background: Rgb) -> impl Iterator<Item = Vec<Symbol<'_>>> {
    let columns = usize::from(buffer.area.width.max(1));
    buffer.content.chunks(columns).map(move |cells| {
        let mut symbols = Vec::with_capacity(columns);
        let mut column = 0;
        while let Some(cell) = cells.get(column) {
            let text = cell.symbol();
            let width = text::width(text).clamp(1, columns - column);
            symbols.push(Symbol {
                text,
                column,
                width,
                style: style(cell, background),
            });
            column += width;
        }
        symbols
    })
}

fn style(cell: &Cell, default_background: Rgb) -> CellStyle {
    let mut background = rgb(cell.bg).unwrap_or(default_background);
    // Green accounts for most of a colour's brightness.
    let is_light = background[1] >= 128;
    let mut foreground = rgb(cell.fg).unwrap_or(if is_light {
        TEXT_ON_LIGHT
    } else {
        TEXT_ON_DARK
    });
    if cell.modifier.contains(Modifier::REVERSED) {
        std::mem::swap(&mut foreground, &mut background);
    }
    CellStyle {
        foreground,
        background,
        bold: cell.modifier.contains(Modifier::BOLD),
        dim: cell.modifier.contains(Modifier::DIM),
        underlined: cell.modifier.contains(Modifier::UNDERLINED),
    }
}
