//! Renders a screen as PNG. Each distinct cell is painted once as a tile, which is then copied
//! wherever that cell occurs.

use ratatui::buffer::Buffer;
use seedbed_ordered::SortedMap;
use seedbed_view::draw::Paint;
use ttf_parser::{Face, GlyphId};
use zeno::{Command, PathBuilder, Style};

use super::cells::{self, DIM_OPACITY, Rgb, Symbol};
use super::raster::{self, Outline, PixelFormat, Pixels};
use super::shapes::{CELL_HEIGHT, CELL_WIDTH, Shape, Shapes};

// These dimensions are in pixels.
const TILE_WIDTH: usize = 12;
const TILE_HEIGHT: usize = 24;
const MARGIN: usize = 12;
const BASELINE: f32 = 19.0;
/// The font size at which a letter is one tile wide and lowercase letters are a whole number of
/// pixels high.
const FONT_SIZE: f32 = 20.0;

/// Renders the screen as a PNG file, with 12 × 24 pixels per cell and a margin of 12 pixels.
pub fn png(buffer: &Buffer) -> Vec<u8> {
    let background = cells::background(buffer);
    let fonts = Fonts::new();
    let mut tiles = Vec::new();
    let mut tile_indexes = SortedMap::new();
    let rows: Vec<Vec<usize>> = cells::rows(buffer, background)
        .map(|symbols| {
            symbols
                .iter()
                .map(|symbol| {
                    *tile_indexes
                        .entry((symbol.text, symbol.width, symbol.style))
                        .or_insert_with(|| {
                            tiles.push(paint_tile(symbol, &fonts));
                            tiles.len() - 1
                        })
                })
                .collect()
        })
        .collect();

    let width = usize::from(buffer.area.width) * TILE_WIDTH + 2 * MARGIN;
    // Compression takes most of the time, and using a palette reduces the data to be compressed by
    // two thirds.
    let mut palette = vec![background];
    if let Some(tiles) = to_indexed(&tiles, &mut palette) {
        raster::encode(
            &assemble(&rows, &tiles, width, &[0]),
            width,
            PixelFormat::Indexed(&palette),
        )
    } else {
        let tiles: Vec<_> = tiles.into_iter().map(Vec::into_flattened).collect();
        raster::encode(
            &assemble(&rows, &tiles, width, &background),
            width,
            PixelFormat::Rgb,
        )
    }
}

fn paint_tile(symbol: &Symbol<'_>, fonts: &Fonts) -> Vec<Rgb> {
    let style = symbol.style;
    let mut path = Vec::new();
    let mut shapes = Shapes::default();
    if !shapes.add_symbol(symbol.text, 0.0) {
        fonts.push_glyphs(&mut path, symbol);
    }
    if style.underlined {
        shapes.add_underline(0.0, symbol.width as f64 * CELL_WIDTH);
    }
    for shape in &shapes.list {
        push_shape(&mut path, shape);
    }
    let mut pixels = Pixels::new(symbol.width * TILE_WIDTH, TILE_HEIGHT, 1.0);
    let [red, green, blue] = style.background;
    pixels.colours.fill([red, green, blue, 255]);
    pixels.paint(&path, Style::default(), |_| Paint {
        rgb: style.foreground,
        opacity: if style.dim { DIM_OPACITY } else { 1.0 },
    });
    pixels
        .colours
        .iter()
        .map(|&[red, green, blue, _]| [red, green, blue])
        .collect()
}

fn push_shape(path: &mut Vec<Command>, shape: &Shape) {
    let pixel_x = |x: f64| (x * TILE_WIDTH as f64 / CELL_WIDTH) as f32;
    let pixel_y = |y: f64| (y * TILE_HEIGHT as f64 / CELL_HEIGHT) as f32;
    match *shape {
        Shape::Rect {
            x,
            y,
            width,
            height,
        } => {
            // Aligning edges to whole pixels keeps lines crisp. Rounding slightly outwards keeps
            // heavy lines thicker than light ones.
            let (left, top) = ((pixel_x(x) - 0.1).round(), (pixel_y(y) - 0.1).round());
            let right = (pixel_x(x + width) + 0.1).round();
            let bottom = (pixel_y(y + height) + 0.1).round();
            path.add_rect((left, top), right - left, bottom - top);
        }
        Shape::Disc { x, y, radius } => {
            path.add_circle((pixel_x(x), pixel_y(y)), pixel_x(radius));
        }
        Shape::Polygon(ref points) => {
            path.move_to((pixel_x(points[0].0), pixel_y(points[0].1)));
            for &(x, y) in &points[1..] {
                path.line_to((pixel_x(x), pixel_y(y)));
            }
            path.close();
        }
    }
}

/// Replaces colours with their indexes in `palette`, which grows as needed. Returns `None` if there
/// are more than 256 colours.
fn to_indexed(tiles: &[Vec<Rgb>], palette: &mut Vec<Rgb>) -> Option<Vec<Vec<u8>>> {
    let key = |[red, green, blue]: Rgb| u32::from_be_bytes([0, red, green, blue]);
    let mut indexes: SortedMap<u32, usize> = palette.iter().copied().map(key).zip(0..).collect();
    let mut indexed = Vec::with_capacity(tiles.len());
    for tile in tiles {
        let mut bytes = Vec::with_capacity(tile.len());
        for run in tile.chunk_by(Rgb::eq) {
            let index = *indexes.entry(key(run[0])).or_insert_with(|| {
                palette.push(run[0]);
                palette.len() - 1
            });
            bytes.resize(bytes.len() + run.len(), u8::try_from(index).ok()?);
        }
        indexed.push(bytes);
    }
    Some(indexed)
}

/// Lays out rows of tiles inside a margin. `background` holds the bytes of one pixel.
fn assemble(rows: &[Vec<usize>], tiles: &[Vec<u8>], width: usize, background: &[u8]) -> Vec<u8> {
    let mut image = background.repeat(width * (rows.len() * TILE_HEIGHT + 2 * MARGIN));
    let stride = width * background.len();
    let blank = background.repeat(TILE_WIDTH * TILE_HEIGHT);
    for (row_index, row) in rows.iter().enumerate() {
        let mut corner = (MARGIN + row_index * TILE_HEIGHT) * stride + MARGIN * background.len();
        for tile in row.iter().map(|&index| &tiles[index]) {
            let line_bytes = tile.len() / TILE_HEIGHT;
            if *tile != blank {
                for (y, line) in tile.chunks(line_bytes).enumerate() {
                    image[corner + y * stride..][..line_bytes].copy_from_slice(line);
                }
            }
            corner += line_bytes;
        }
    }
    image
}

/// The fonts, in the order in which they are searched for a character: bold, regular, and a
/// proportional font with more symbols.
struct Fonts([Face<'static>; 3]);

impl Fonts {
    fn new() -> Self {
        Self(
            [
                dejavu::sans_mono::bold(),
                dejavu::sans_mono::regular(),
                dejavu::sans::regular(),
            ]
            .map(raster::font),
        )
    }

    /// Adds a character and its combining marks to a path, centred in the tile and shrunk if they
    /// are too wide.
    fn push_glyphs(&self, path: &mut Vec<Command>, symbol: &Symbol<'_>) {
        let fonts = &self.0[usize::from(!symbol.style.bold)..];
        let room = (symbol.width * TILE_WIDTH) as f32;
        for c in symbol.text.chars() {
            // Glyph 0 is the box that represents a missing character.
            let (font, glyph) = fonts
                .iter()
                .find_map(|font| Some((font, font.glyph_index(c)?)))
                .unwrap_or((&fonts[0], GlyphId(0)));
            let advance = f32::from(font.glyph_hor_advance(glyph).unwrap_or(0));
            let scale = (FONT_SIZE / f32::from(font.units_per_em())).min(room / advance);
            let x = (room - advance * scale) / 2.0;
            font.outline_glyph(
                glyph,
                &mut Outline {
                    path,
                    x,
                    y: BASELINE,
                    scale,
                },
            );
        }
    }
}
