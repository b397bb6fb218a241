//! A screen as a picture: [`svg()`] for pages, and PNG for everything else.
//!
//! Both formats put cells on a grid, in the colours of the buffer (`cells.rs`). Box-drawing characters, blocks, triangles
//! and braille are drawn as shapes (`shapes.rs`), because fonts lack some of them and leave gaps between the others.
//! `raster.rs` turns outlines into pixels and pixels into a PNG file, for screens and for `seedbed draw`.

mod cells;
#[cfg(all(feature = "png", not(target_family = "wasm")))]
mod png;
#[cfg(all(feature = "png", not(target_family = "wasm")))]
pub(crate) mod raster;
mod shapes;
mod svg;

pub use cells::rgb;
#[cfg(all(feature = "png", not(target_family = "wasm")))]
pub use png::png;
pub use svg::svg;
