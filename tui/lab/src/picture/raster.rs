//! The rasteriser and the PNG encoder. Both are pure Rust and the fonts are built in, so a picture
//! is the same everywhere.

use seedbed_view::draw::Paint;

use ttf_parser::{Face, OutlineBuilder};
use zeno::{Command, Mask, PathBuilder, Style, Transform};

/// An image on which paths are painted.
pub struct Pixels {
    /// The width in pixels.
    pub width: usize,
    height: usize,
    /// The number of pixels per unit of path coordinates.
    scale: f32,
    /// The pixels as premultiplied RGBA values, row by row from the top.
    pub colours: Vec<[u8; 4]>,
}

/// The encoding of a pixel's bytes.
#[derive(Clone, Copy)]
pub(super) enum PixelFormat<'a> {
    /// One index into a palette of at most 256 colours.
    Indexed(&'a [[u8; 3]]),
    Rgb,
    Rgba,
}

impl Pixels {
    /// Creates a transparent image.
    pub fn new(width: usize, height: usize, scale: f32) -> Self {
        Self {
            width,
            height,
            scale,
            colours: vec![[0; 4]; width * height],
        }
    }

    /// Fills or strokes a path. `colour` gives the paint at each x coordinate.
    pub fn paint(&mut self, path: &[Command], style: Style<'_>, colour: impl Fn(f32) -> Paint) {
        let (mask, place) = Mask::new(path)
            .style(style)
            .transform(Some(Transform::scale(self.scale, self.scale)))
            .render();
        let lines = mask.chunks(place.width.max(1) as usize);
        let paints: Vec<Paint> = (0..place.width)
            .map(|column| colour((place.left as f32 + column as f32 + 0.5) / self.scale))
            .collect();
        for (line, y) in lines.zip(place.top..) {
            let Some(y) = usize::try_from(y).ok().filter(|y| *y < self.height) else {
                continue;
            };
            for ((&cover, paint), x) in line.iter().zip(&paints).zip(place.left..) {
                // Sixteen levels of antialiasing look as smooth as 256, and halve the file size.
                let cover = cover.saturating_add(8) / 17 * 17;
                if cover == 0 || x < 0 || x as usize >= self.width {
                    continue;
                }
                let colour = &mut self.colours[y * self.width + x as usize];
                *colour = over(*colour, paint, cover);
            }
        }
    }

    /// Encodes the image as PNG.
    pub fn to_png(&self) -> Vec<u8> {
        let colours: Vec<_> = self.colours.iter().copied().map(unpremultiplied).collect();
        encode(colours.as_flattened(), self.width, PixelFormat::Rgba)
    }
}

/// Encodes rows of `width` pixels as a PNG file (W3C, *Portable Network Graphics Specification*,
/// third edition, 2025).
pub(super) fn encode(bytes: &[u8], width: usize, format: PixelFormat<'_>) -> Vec<u8> {
    /// The PNG filter type for unfiltered rows. Lines and text compress best without a filter.
    const NO_FILTER: u8 = 0;
    const COMPRESSION_LEVEL: u8 = 6;
    let (colour_type, pixel_bytes) = match format {
        PixelFormat::Indexed(_) => (3, 1),
        PixelFormat::Rgb => (2, 3),
        PixelFormat::Rgba => (6, 4),
    };
    let rows = bytes.chunks(width * pixel_bytes);
    let size = [width, rows.len()].map(|pixels| (pixels as u32).to_be_bytes());
    let mut filtered = Vec::with_capacity(bytes.len() + rows.len());
    for row in rows {
        filtered.push(NO_FILTER);
        filtered.extend_from_slice(row);
    }
    let mut file = b"\x89PNG\r\n\x1a\n".to_vec();
    // Use eight bits per sample, the standard compression and filter methods, and no interlacing.
    let layout = [8, colour_type, 0, 0, 0];
    push_chunk(&mut file, b"IHDR", &[size.as_flattened(), &layout].concat());
    if let PixelFormat::Indexed(palette) = format {
        push_chunk(&mut file, b"PLTE", palette.as_flattened());
    }
    let compressed = miniz_oxide::deflate::compress_to_vec_zlib(&filtered, COMPRESSION_LEVEL);
    push_chunk(&mut file, b"IDAT", &compressed);
    push_chunk(&mut file, b"IEND", &[]);
    file
}

fn push_chunk(file: &mut Vec<u8>, kind: &[u8; 4], data: &[u8]) {
    let length = u32::try_from(data.len()).expect("a picture is smaller than 4 GiB");
    file.extend(length.to_be_bytes());
    let from = file.len();
    file.extend(kind);
    file.extend(data);
    let checksum = crc32fast::hash(&file[from..]);
    file.extend(checksum.to_be_bytes());
}

/// Composites a paint with partial coverage over an existing colour (Porter and Duff, *Compositing
/// Digital Images*, SIGGRAPH 1984).
fn over(below: [u8; 4], paint: &Paint, cover: u8) -> [u8; 4] {
    let [red, green, blue] = paint.rgb;
    let opacity = (f64::from(cover) * paint.opacity).round() as u32;
    let mix = |above: u8, below: u8| {
        ((u32::from(above) * opacity + u32::from(below) * (255 - opacity) + 127) / 255) as u8
    };
    match opacity {
        255 => [red, green, blue, 255],
        _ => [
            mix(red, below[0]),
            mix(green, below[1]),
            mix(blue, below[2]),
            mix(255, below[3]),
        ],
    }
}

/// Converts a premultiplied colour to the straight-alpha form that files use.
fn unpremultiplied(colour: [u8; 4]) -> [u8; 4] {
    let opacity = u32::from(colour[3]);
    match opacity {
        0 | 255 => colour,
        _ => {
            let [red, green, blue, _] =
                colour.map(|it| ((u32::from(it) * 255 + opacity / 2) / opacity).min(255) as u8);
            [red, green, blue, colour[3]]
        }
    }
}

/// Parses one of the built-in fonts.
pub fn font(bytes: &'static [u8]) -> Face<'static> {
    Face::parse(bytes, 0).expect("the built-in fonts are valid")
}

/// An outline builder that adds a glyph to a path, with the glyph's origin at `(x, y)`. A font's y
/// axis points up, whereas a picture's points down.
pub struct Outline<'a> {
    /// The path that receives the outline.
    pub path: &'a mut Vec<Command>,
    /// The horizontal position of the origin.
    pub x: f32,
    /// The vertical position of the origin.
    pub y: f32,
    /// The size of one of the font's units.
    pub scale: f32,
}

impl Outline<'_> {
    fn place(&self, x: f32, y: f32) -> (f32, f32) {
        (self.x + x * self.scale, self.y - y * self.scale)
    }
}

impl OutlineBuilder for Outline<'_> {
    fn move_to(&mut self, x: f32, y: f32) {
        let to = self.place(x, y);
        self.path.move_to(to);
    }

    fn line_to(&mut self, x: f32, y: f32) {
        let to = self.place(x, y);
        self.path.line_to(to);
    }

    fn quad_to(&mut self, x1: f32, y1: f32, x: f32, y: f32) {
        let (handle, to) = (self.place(x1, y1), self.place(x, y));
        self.path.quad_to(handle, to);
    }

    fn curve_to(&mut self, x1: f32, y1: f32, x2: f32, y2: f32, x: f32, y: f32) {
        let (first, second) = (self.place(x1, y1), self.place(x2, y2));
        let to = self.place(x, y);
        self.path.curve_to(first, second, to);
    }

    fn close(&mut self) {
        self.path.close();
    }
}
