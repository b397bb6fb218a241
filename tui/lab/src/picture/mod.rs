//! Renders a screen as an image, using [`svg()`] for web pages and PNG for everything else.
//!
//! Both formats place cells on a grid, using the buffer's colours (`cells.rs`). Box-drawing
//! characters, blocks, triangles and braille are drawn as shapes (`shapes.rs`), because fonts lack
//! some of them and leave gaps between the others. `raster.rs` turns outlines into pixels and
//! pixels into a PNG file, both for screens and for `seedbed draw`.

mod cells;
#[cfg(all(feature = "png", not(target_family = "wasm")))]
mod png;
#[cfg(all(feature = "png", not(target_family = "wasm")))]
pub mod raster;
mod shapes;
mod svg;

pub use cells::rgb;
#[cfg(all(feature = "png", not(target_family = "wasm")))]
pub use png::png;
pub use svg::svg;
