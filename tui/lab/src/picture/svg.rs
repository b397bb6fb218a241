//! Renders a screen as SVG. Each word is stretched to fit its cells, so the grid stays aligned in
//! any font.

use std::fmt::Write;

use ratatui::buffer::Buffer;
use seedbed_text::visible;

use super::cells::{self, CellStyle, DIM_OPACITY, Rgb, Symbol};
use super::shapes::{CELL_HEIGHT, CELL_WIDTH, Shape, Shapes};

/// The margin around the screen.
const MARGIN: f64 = 12.0;
/// The distance from the top of a cell to its baseline.
const ASCENT: f64 = 13.0;

/// Renders the screen as an SVG document, using the most common cell background as the page
/// background.
pub fn svg(buffer: &Buffer, title: &str) -> String {
    let width = f64::from(buffer.area.width) * CELL_WIDTH + 2.0 * MARGIN;
    let height = f64::from(buffer.area.height) * CELL_HEIGHT + 2.0 * MARGIN;
    let background = cells::background(buffer);
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width:.1} {height:.1}\" role=\"img\" \
         font-family=\"'DejaVu Sans Mono', ui-monospace, Menlo, Consolas, monospace\" font-size=\"14\">\n\
         <title>{}</title>\n<rect width=\"100%\" height=\"100%\" rx=\"8\" fill=\"{}\"/>\n",
        escape(title),
        hex(background),
    );
    for (row, symbols) in cells::rows(buffer, background).enumerate() {
        let top = MARGIN + row as f64 * CELL_HEIGHT;
        for run in symbols.chunk_by(|left, right| left.style.background == right.style.background) {
            if run[0].style.background != background {
                write_background(&mut out, run, top);
            }
        }
        for run in symbols.chunk_by(|left, right| left.style == right.style) {
            write_run(&mut out, run, top);
        }
    }
    out.push_str("</svg>\n");
    out
}

// The functions below ignore write errors, because writing to a string cannot fail.
fn write_background(out: &mut String, run: &[Symbol<'_>], top: f64) {
    let _ = writeln!(
        out,
        "<rect x=\"{:.1}\" y=\"{top:.1}\" width=\"{:.1}\" height=\"{CELL_HEIGHT}\" fill=\"{}\"/>",
        left(&run[0]),
        length(run),
        hex(run[0].style.background),
    );
}

/// Writes a run of symbols that share a style, as one text element per word and a single path for
/// all shapes.
fn write_run(out: &mut String, run: &[Symbol<'_>], top: f64) {
    let style = run[0].style;
    let mut shapes = Shapes::default();
    let mut word_start = 0;
    for (index, symbol) in run.iter().enumerate() {
        if symbol.text == " " || shapes.add_symbol(symbol.text, left(symbol)) {
            write_word(out, &run[word_start..index], top);
            word_start = index + 1;
        }
    }
    write_word(out, &run[word_start..], top);
    if style.underlined {
        shapes.add_underline(left(&run[0]), length(run));
    }
    if !shapes.list.is_empty() {
        let _ = write!(out, "<path {} d=\"", paint(style));
        for shape in &shapes.list {
            write_shape(out, shape, top);
        }
        out.push_str("\"/>\n");
    }
}

fn write_word(out: &mut String, word: &[Symbol<'_>], top: f64) {
    let Some(first) = word.first() else {
        return;
    };
    let _ = writeln!(
        out,
        "<text x=\"{:.1}\" y=\"{:.1}\" textLength=\"{:.1}\" lengthAdjust=\"spacingAndGlyphs\" {}{}>{}</text>",
        left(first),
        top + ASCENT,
        length(word),
        paint(first.style),
        if first.style.bold {
            " font-weight=\"bold\""
        } else {
            ""
        },
        escape(&word.iter().map(|symbol| symbol.text).collect::<String>()),
    );
}

fn write_shape(out: &mut String, shape: &Shape, top: f64) {
    match *shape {
        Shape::Rect {
            x,
            y,
            width,
            height,
        } => {
            // Renderers leave a seam between shapes that only touch, so a shape at the bottom of a
            // row overlaps the next row.
            let overlap = if y + height >= CELL_HEIGHT { 0.4 } else { 0.0 };
            let _ = write!(
                out,
                "M{x:.1} {:.1}h{width:.1}v{:.1}h-{width:.1}",
                top + y,
                height + overlap
            );
        }
        Shape::Disc { x, y, radius } => {
            let diameter = 2.0 * radius;
            let _ = write!(
                out,
                "M{:.1} {:.1}a{radius} {radius} 0 1 0 {diameter:.1} 0a{radius} {radius} 0 1 0 -{diameter:.1} 0",
                x - radius,
                top + y,
            );
        }
        Shape::Polygon(ref points) => {
            for (index, (x, y)) in points.iter().enumerate() {
                let command = if index == 0 { 'M' } else { 'L' };
                let _ = write!(out, "{command}{x:.1} {:.1}", top + y);
            }
        }
    }
    out.push('z');
}

fn left(symbol: &Symbol<'_>) -> f64 {
    MARGIN + symbol.column as f64 * CELL_WIDTH
}

fn length(run: &[Symbol<'_>]) -> f64 {
    run.iter().map(|symbol| symbol.width).sum::<usize>() as f64 * CELL_WIDTH
}

fn paint(style: CellStyle) -> String {
    let fill = hex(style.foreground);
    if style.dim {
        format!("fill=\"{fill}\" opacity=\"{DIM_OPACITY}\"")
    } else {
        format!("fill=\"{fill}\"")
    }
}

fn hex([red, green, blue]: Rgb) -> String {
    format!("#{red:02x}{green:02x}{blue:02x}")
}

fn escape(text: &str) -> String {
    visible::line(text)
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use super::*;
    use ratatui::layout::Rect;
    use ratatui::style::{Color, Modifier, Style};

    fn drawn(text: &str, style: Style) -> String {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 8, 1));
        buffer.set_string(0, 0, text, style);
        svg(&buffer, "a <title>")
    }

    #[test]
    fn words_are_escaped_and_placed_on_the_grid() {
        let svg = drawn("a<b cd", Style::new());
        assert!(svg.contains("<title>a &lt;title&gt;</title>"));
        assert!(svg.contains(">a&lt;b</text>"), "{svg}");
        assert!(
            svg.contains("x=\"45.6\" y=\"25.0\" textLength=\"16.8\""),
            "{svg}"
        );
    }

    #[test]
    fn characters_that_xml_forbids_are_written_out() {
        let svg = drawn("a\u{ffff} \u{fffe}", Style::new());
        assert!(svg.contains(">a\\u{ffff}</text>"), "{svg}");
        assert!(!svg.contains(['\u{fffe}', '\u{ffff}']), "{svg}");
    }

    #[test]
    fn colours_and_modifiers_show() {
        let style = Style::new().fg(Color::Red).add_modifier(Modifier::BOLD);
        assert!(drawn("x", style).contains("fill=\"#ff6b6b\" font-weight=\"bold\""));
        let reversed = drawn("x", Style::new().add_modifier(Modifier::REVERSED));
        assert!(
            reversed.contains("height=\"17\" fill=\"#d8dee9\"/>"),
            "{reversed}"
        );
        assert!(drawn("x", Style::new().add_modifier(Modifier::DIM)).contains("opacity"));
    }

    #[test]
    fn lines_blocks_and_braille_are_shapes() {
        for symbol in ["─", "┏", "▃", "░", "⣿", "►", "●"] {
            let svg = drawn(symbol, Style::new());
            assert!(svg.contains("<path"), "{symbol}");
            assert!(!svg.contains("<text"), "{symbol}");
        }
    }
}
