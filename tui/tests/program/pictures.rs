//! Tests the rendering of screens as SVG and PNG.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Color;
use seedbed_lab::picture;
use seedbed_lab::theme::{Theme, Tint};

/// Returns a screen with a non-zero origin and one line of text.
fn screen(theme: Theme, text: &str) -> Buffer {
    let mut buffer = Buffer::empty(Rect::new(7, 3, 40, 2));
    buffer.set_style(buffer.area, theme.background());
    buffer.set_string(7, 3, text, theme.style(Tint::Bad));
    buffer
}

#[test]
fn indexed_colours_follow_xterm() {
    for (index, expected) in [
        (16, [0, 0, 0]),
        (94, [0x87, 0x5f, 0]),
        (231, [255; 3]),
        (234, [0x1c; 3]),
        (255, [0xee; 3]),
    ] {
        assert_eq!(picture::rgb(Color::Indexed(index)), Some(expected));
    }
    assert_eq!(picture::rgb(Color::Indexed(1)), picture::rgb(Color::Red));
    assert_eq!(picture::rgb(Color::Reset), None);
}

#[test]
fn svg_paints_the_background_of_the_buffer_once() {
    for (theme, background, text) in [
        (Theme::Light, "#ffffff", "#d70000"),
        (Theme::Dark, "#1c1c1c", "#ff5f5f"),
    ] {
        let svg = picture::svg(&screen(theme, "a 日本 b"), "");
        assert_eq!(svg.matches("<rect").count(), 1, "{svg}");
        assert!(
            svg.contains(&format!("rx=\"8\" fill=\"{background}\"")),
            "{svg}"
        );
        assert!(
            svg.contains(&format!("{text}\" font-weight=\"bold\">日本<")),
            "{svg}"
        );
    }
}

#[test]
fn every_box_character_block_and_triangle_has_its_own_shape() {
    let mut seen = std::collections::BTreeSet::new();
    for c in ('─'..='▟').chain("▲▼◀▶▴▾◂▸◢◣◤◥".chars()) {
        let svg = picture::svg(&screen(Theme::Dark, &c.to_string()), "");
        assert!(svg.contains("<path") && !svg.contains("<text"), "{c}");
        assert!(seen.insert(svg), "{c} looks like another character");
    }
}

#[cfg(feature = "png")]
mod png {
    use super::*;

    /// Decodes an unfiltered PNG file into rows of pixels.
    fn decode(file: &[u8]) -> Vec<Vec<[u8; 3]>> {
        let number = |at: usize| u32::from_be_bytes(file[at..at + 4].try_into().unwrap()) as usize;
        let chunk = |kind: &[u8]| {
            let at = file.windows(4).position(|window| window == kind)?;
            Some(&file[at + 4..][..number(at - 4)])
        };
        let bytes = miniz_oxide::inflate::decompress_to_vec_zlib(chunk(b"IDAT").unwrap()).unwrap();
        let palette = chunk(b"PLTE").map(|bytes| bytes.as_chunks::<3>().0);
        bytes
            .chunks(bytes.len() / number(20))
            .map(|row| match palette {
                Some(palette) => row[1..]
                    .iter()
                    .map(|&index| palette[usize::from(index)])
                    .collect(),
                None => row[1..].as_chunks::<3>().0.to_vec(),
            })
            .collect()
    }

    #[test]
    fn lines_are_crisp_and_letters_stay_in_their_cells() {
        let (red, white) = ([0xd7, 0, 0], [255; 3]);
        let pixels = decode(&picture::png(&screen(Theme::Light, "──日 H")));
        assert_eq!((pixels[0].len(), pixels.len()), (42 * 12, 3 * 24));
        for (y, row) in pixels.iter().enumerate() {
            let expected = if (23..25).contains(&y) { red } else { white };
            assert_eq!(row[12..36], [expected; 24], "row {y}");
        }
        let has_ink = |column: usize| {
            pixels
                .iter()
                .any(|row| row[12 + 12 * column..][..12].contains(&red))
        };
        assert_eq!([4, 5, 6].map(has_ink), [false, true, false]);
    }

    #[test]
    fn more_colours_than_a_palette_holds_stay_exact() {
        let mut buffer = screen(Theme::Dark, "text");
        let few = picture::png(&buffer);
        for x in 7..47 {
            buffer[(x, 4)]
                .set_char('@')
                .set_fg(Color::Indexed(5 * x as u8));
        }
        let many = picture::png(&buffer);
        assert_eq!([few[25], many[25]], [3, 2], "the colour types");
        assert!(decode(&few)[..36] == decode(&many)[..36]);
    }

    #[test]
    fn an_empty_buffer_is_only_a_margin() {
        assert_eq!(decode(&picture::png(&Buffer::empty(Rect::ZERO))).len(), 24);
    }
}

#[cfg(feature = "png")]
#[test]
fn the_name_of_a_picture_chooses_its_format() {
    let bench = crate::bench::Bench::new();
    for (name, start) in [
        ("a.png", &b"\x89PNG"[..]),
        ("b.PNG", b"\x89PNG"),
        ("c.svg", b"<svg"),
    ] {
        bench.prints(&format!("picture ddia/5-3 --size 80x24 --out {name}"));
        assert!(
            std::fs::read(bench.path(name)).unwrap().starts_with(start),
            "{name}"
        );
    }
}
