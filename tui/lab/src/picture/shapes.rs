//! Draws certain characters as shapes rather than text. Coordinates are in SVG units.

pub(super) const CELL_WIDTH: f64 = 8.4;
pub(super) const CELL_HEIGHT: f64 = 17.0;
const CENTRE_X: f64 = CELL_WIDTH / 2.0;
const CENTRE_Y: f64 = CELL_HEIGHT / 2.0;

/// Unicode's box-drawing block. Each character is followed by the weights of its left, right, upper
/// and lower arms: 0 for none, 1 for light, 2 for heavy and 3 for double.
const BOX_ARMS: &str = "\
    ─1100 ━2200 │0011 ┃0022 ┄1100 ┅2200 ┆0011 ┇0022 ┈1100 ┉2200 ┊0011 ┋0022 ┌0101 ┍0201 ┎0102 ┏0202 \
    ┐1001 ┑2001 ┒1002 ┓2002 └0110 ┕0210 ┖0120 ┗0220 ┘1010 ┙2010 ┚1020 ┛2020 ├0111 ┝0211 ┞0121 ┟0112 \
    ┠0122 ┡0221 ┢0212 ┣0222 ┤1011 ┥2011 ┦1021 ┧1012 ┨1022 ┩2021 ┪2012 ┫2022 ┬1101 ┭2101 ┮1201 ┯2201 \
    ┰1102 ┱2102 ┲1202 ┳2202 ┴1110 ┵2110 ┶1210 ┷2210 ┸1120 ┹2120 ┺1220 ┻2220 ┼1111 ┽2111 ┾1211 ┿2211 \
    ╀1121 ╁1112 ╂1122 ╃2121 ╄1221 ╅2112 ╆1212 ╇2221 ╈2212 ╉2122 ╊1222 ╋2222 ╌1100 ╍2200 ╎0011 ╏0022 \
    ═3300 ║0033 ╒0301 ╓0103 ╔0303 ╕3001 ╖1003 ╗3003 ╘0310 ╙0130 ╚0330 ╛3010 ╜1030 ╝3030 ╞0311 ╟0133 \
    ╠0333 ╡3011 ╢1033 ╣3033 ╤3301 ╥1103 ╦3303 ╧3310 ╨1130 ╩3330 ╪3311 ╫1133 ╬3333 ╭0101 ╮1001 ╯1010 \
    ╰0110 ╱0000 ╲0000 ╳0000 ╴1000 ╵0010 ╶0100 ╷0001 ╸2000 ╹0020 ╺0200 ╻0002 ╼1200 ╽0012 ╾2100 ╿0021";
const DOUBLE: u8 = 3;
/// The distance from the centre of a double line to each of its two strokes.
const DOUBLE_OFFSET: f64 = 1.4;

/// A filled shape. `y` is measured from the top of the row.
pub(super) enum Shape {
    Rect {
        x: f64,
        y: f64,
        width: f64,
        height: f64,
    },
    Disc {
        x: f64,
        y: f64,
        radius: f64,
    },
    Polygon(Vec<(f64, f64)>),
}

/// A collector for the shapes of one row.
#[derive(Default)]
pub(super) struct Shapes {
    pub list: Vec<Shape>,
    /// The left edge of the cell that is being drawn.
    left: f64,
}

#[derive(Clone, Copy)]
enum Axis {
    Horizontal,
    Vertical,
}

impl Axis {
    fn cell_length(self) -> f64 {
        match self {
            Self::Horizontal => CELL_WIDTH,
            Self::Vertical => CELL_HEIGHT,
        }
    }
}

impl Shapes {
    /// Adds the shapes of a symbol whose cell begins at `left`. Returns `false` if the symbol is
    /// text.
    pub(super) fn add_symbol(&mut self, symbol: &str, left: f64) -> bool {
        let mut chars = symbol.chars();
        let (Some(c), None) = (chars.next(), chars.next()) else {
            return false;
        };
        self.left = left;
        let eighths_after = |first: char| f64::from(c as u32 - first as u32 + 1) / 8.0;
        match c {
            '╭' => self.rounded_corner(1.0, 1.0),
            '╮' => self.rounded_corner(-1.0, 1.0),
            '╯' => self.rounded_corner(-1.0, -1.0),
            '╰' => self.rounded_corner(1.0, -1.0),
            '╱' => self.diagonal(CELL_WIDTH, 0.0),
            '╲' => self.diagonal(0.0, CELL_WIDTH),
            '╳' => {
                self.diagonal(CELL_WIDTH, 0.0);
                self.diagonal(0.0, CELL_WIDTH);
            }
            '╌'..='╏' => self.dashes(c, 2),
            '┄'..='┇' => self.dashes(c, 3),
            '┈'..='┋' => self.dashes(c, 4),
            '─'..='╿' => {
                let [left, right, up, down] = box_arms(c);
                self.arms(Axis::Horizontal, [left, right], [up, down]);
                self.arms(Axis::Vertical, [up, down], [left, right]);
            }
            '▀' => self.block(0.0, 0.0, 1.0, 0.5),
            '▁'..='█' => self.block(0.0, 1.0 - eighths_after('▁'), 1.0, eighths_after('▁')),
            '▉'..='▏' => self.block(0.0, 0.0, 1.0 - eighths_after('▉'), 1.0),
            '▐' => self.block(0.5, 0.0, 0.5, 1.0),
            '▔' => self.block(0.0, 0.0, 1.0, 0.125),
            '▕' => self.block(0.875, 0.0, 0.125, 1.0),
            '▖'..='▟' => self.quadrants(c),
            '░' => self.shade(0.18),
            '▒' => self.shade(0.42),
            '▓' => self.shade(0.7),
            '\u{2800}'..='\u{28ff}' => self.braille(c as u32 - 0x2800),
            '►' | '▶' => self.triangle(4.0, 0.0),
            '◄' | '◀' => self.triangle(-4.0, 0.0),
            '▲' => self.triangle(0.0, -4.0),
            '▼' => self.triangle(0.0, 4.0),
            '▸' => self.triangle(2.6, 0.0),
            '◂' => self.triangle(-2.6, 0.0),
            '▴' => self.triangle(0.0, -2.6),
            '▾' => self.triangle(0.0, 2.6),
            '◢' => self.polygon(&[(4.0, -4.0), (4.0, 4.0), (-4.0, 4.0)]),
            '◣' => self.polygon(&[(-4.0, -4.0), (4.0, 4.0), (-4.0, 4.0)]),
            '◤' => self.polygon(&[(-4.0, -4.0), (4.0, -4.0), (-4.0, 4.0)]),
            '◥' => self.polygon(&[(-4.0, -4.0), (4.0, -4.0), (4.0, 4.0)]),
            '◆' => self.polygon(&[(0.0, -4.2), (4.0, 0.0), (0.0, 4.2), (-4.0, 0.0)]),
            '■' => self.rect(1.0, 5.3, 6.4, 6.4),
            '●' => self.disc(CENTRE_X, CENTRE_Y, 3.2),
            '·' => self.disc(CENTRE_X, CENTRE_Y, 1.1),
            _ => return false,
        }
        true
    }

    pub(super) fn add_underline(&mut self, left: f64, width: f64) {
        self.left = left;
        self.rect(0.0, CELL_HEIGHT - 2.0, width, 1.0);
    }

    /// Adds a quarter circle that joins two edges of the cell. Positive signs select the right and
    /// the bottom edge.
    fn rounded_corner(&mut self, sign_x: f64, sign_y: f64) {
        const SINES: [f64; 6] = [0.0, 0.309, 0.588, 0.809, 0.951, 1.0];
        let on_arc = |step: usize, radius: f64| {
            (
                sign_x * (CENTRE_X - radius * SINES[step]),
                sign_y * (CENTRE_X - radius * SINES[5 - step]),
            )
        };
        let mut points: Vec<_> = (0..6).map(|step| on_arc(step, CENTRE_X + 0.55)).collect();
        points.extend((0..6).rev().map(|step| on_arc(step, CENTRE_X - 0.55)));
        self.polygon(&points);
        self.line(
            Axis::Vertical,
            [sign_y * CENTRE_X, sign_y * CENTRE_Y],
            0.0,
            1.0,
        );
    }

    fn diagonal(&mut self, top_x: f64, bottom_x: f64) {
        let (top, bottom) = (top_x - CENTRE_X, bottom_x - CENTRE_X);
        self.polygon(&[
            (top - 0.65, -CENTRE_Y),
            (top + 0.65, -CENTRE_Y),
            (bottom + 0.65, CENTRE_Y),
            (bottom - 0.65, CENTRE_Y),
        ]);
    }

    fn dashes(&mut self, c: char, count: u8) {
        let (axis, weight) = match box_arms(c) {
            [0, _, up, _] => (Axis::Vertical, up),
            [left, ..] => (Axis::Horizontal, left),
        };
        let period = axis.cell_length() / f64::from(count);
        for index in 0..count {
            let start = (f64::from(index) + 0.2) * period - axis.cell_length() / 2.0;
            self.line(axis, [start, start + 0.55 * period], 0.0, f64::from(weight));
        }
    }

    /// Adds the two arms along an axis. They extend far enough past the centre to form clean joints
    /// with the `crossing` arms.
    fn arms(&mut self, axis: Axis, weights: [u8; 2], crossing: [u8; 2]) {
        let overshoot = match crossing[0].max(crossing[1]) {
            DOUBLE => DOUBLE_OFFSET + 0.5,
            weight => f64::from(weight) / 2.0,
        };
        for (weight, sign) in weights.into_iter().zip([-1.0, 1.0]) {
            let edge = sign * axis.cell_length() / 2.0;
            if weight == DOUBLE {
                for (beside, offset) in crossing.into_iter().zip([-DOUBLE_OFFSET, DOUBLE_OFFSET]) {
                    let start = if beside == DOUBLE {
                        DOUBLE_OFFSET - 0.5
                    } else {
                        -overshoot
                    };
                    self.line(axis, [sign * start, edge], offset, 1.0);
                }
            } else if weight > 0 {
                self.line(axis, [-sign * overshoot, edge], 0.0, f64::from(weight));
            }
        }
    }

    /// Adds a straight line. Its ends and its sideways offset are measured from the centre of the
    /// cell.
    fn line(&mut self, axis: Axis, ends: [f64; 2], offset: f64, thickness: f64) {
        let (start, length) = (ends[0].min(ends[1]), (ends[0] - ends[1]).abs());
        let side = offset - thickness / 2.0;
        match axis {
            Axis::Horizontal => self.rect(CENTRE_X + start, CENTRE_Y + side, length, thickness),
            Axis::Vertical => self.rect(CENTRE_X + side, CENTRE_Y + start, thickness, length),
        }
    }

    fn quadrants(&mut self, c: char) {
        for (filled_in, x, y) in [
            ("▘▙▚▛▜", 0.0, 0.0),
            ("▛▜▝▞▟", 0.5, 0.0),
            ("▖▙▛▞▟", 0.0, 0.5),
            ("▗▙▚▜▟", 0.5, 0.5),
        ] {
            if filled_in.contains(c) {
                self.block(x, y, 0.5, 0.5);
            }
        }
    }

    /// Draws a shade character as stripes, because a path can have only one opacity.
    fn shade(&mut self, coverage: f64) {
        for stripe in 0..4 {
            self.block(0.0, f64::from(stripe) / 4.0 + 0.05, 1.0, coverage / 4.0);
        }
    }

    fn braille(&mut self, bits: u32) {
        /// The column and row of the braille dot that each bit represents.
        const DOTS: [(u8, u8); 8] = [
            (0, 0),
            (0, 1),
            (0, 2),
            (1, 0),
            (1, 1),
            (1, 2),
            (0, 3),
            (1, 3),
        ];
        for (bit, (column, row)) in DOTS.into_iter().enumerate() {
            if bits & (1 << bit) != 0 {
                let x = CELL_WIDTH * (0.25 + 0.5 * f64::from(column));
                self.disc(x, CELL_HEIGHT * (0.125 + 0.25 * f64::from(row)), 1.2);
            }
        }
    }

    /// Adds a triangle whose tip is at the offset `(x, y)` from the centre of the cell.
    fn triangle(&mut self, x: f64, y: f64) {
        self.polygon(&[(x, y), (-x - y, x - y), (y - x, -x - y)]);
    }

    /// Adds a rectangle whose position and size are given as fractions of the cell.
    fn block(&mut self, x: f64, y: f64, width: f64, height: f64) {
        self.rect(
            x * CELL_WIDTH,
            y * CELL_HEIGHT,
            width * CELL_WIDTH,
            height * CELL_HEIGHT,
        );
    }

    /// Adds a rectangle, or extends a recent adjoining one, so that a border or a bar becomes a
    /// single shape.
    fn rect(&mut self, x: f64, y: f64, width: f64, height: f64) {
        let x = self.left + x;
        for shape in self.list.iter_mut().rev().take(4) {
            if let Shape::Rect {
                x: start,
                y: top,
                width: length,
                height: thickness,
            } = shape
                && (*top, *thickness) == (y, height)
                && (*start..*start + *length + 0.01).contains(&x)
            {
                *length = length.max(x + width - *start);
                return;
            }
        }
        self.list.push(Shape::Rect {
            x,
            y,
            width,
            height,
        });
    }

    fn disc(&mut self, x: f64, y: f64, radius: f64) {
        self.list.push(Shape::Disc {
            x: self.left + x,
            y,
            radius,
        });
    }

    /// Adds a polygon whose points are measured from the centre of the cell.
    fn polygon(&mut self, points: &[(f64, f64)]) {
        let placed = points
            .iter()
            .map(|(x, y)| (self.left + CENTRE_X + x, CENTRE_Y + y))
            .collect();
        self.list.push(Shape::Polygon(placed));
    }
}

fn box_arms(c: char) -> [u8; 4] {
    let digits = (c as usize - '─' as usize) * "─1100 ".len() + c.len_utf8();
    std::array::from_fn(|arm| BOX_ARMS.as_bytes()[digits + arm] - b'0')
}
