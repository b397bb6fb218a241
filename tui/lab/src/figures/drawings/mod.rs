//! The pictures that stand for sections in a lesson.

mod logs;
mod partitions;
mod quorums;
mod tiles;
mod versions;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_view::view::drawings::Drawing;

use super::canvas::Canvas;
use crate::theme::Theme;

/// Draws a section's picture so that it fills `area`.
pub(crate) fn draw(theme: Theme, drawing: &Drawing, area: Rect, buffer: &mut Buffer) {
    let canvas = &mut Canvas::new(theme, area, buffer);
    match drawing {
        Drawing::Logs(drawing) => logs::draw(canvas, drawing),
        Drawing::Quorums(drawing) => quorums::draw(canvas, drawing),
        Drawing::Versions(drawing) => versions::draw(canvas, drawing),
        Drawing::Partitions(drawing) => partitions::draw(canvas, drawing),
    }
}
