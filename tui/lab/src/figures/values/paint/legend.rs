//! Writes one line that explains the symbols which have been drawn so far.

use seedbed_ordered::SortSlice;
use seedbed_view::view::values::Landing;

use super::{Layout, Painter};
use crate::figures::canvas::{point, width};
use crate::theme::Tint;

/// The number of cells between two entries.
const GAP: i32 = 3;

impl Painter<'_, '_> {
    /// Lists the symbols in the order of their first use, so that no entry moves.
    pub(super) fn legend(&mut self, y: i32) {
        let Layout {
            view,
            columns,
            rows,
            ..
        } = self.layout;
        let mut uses = Vec::new();
        for (index, line) in view.lines.iter().enumerate() {
            let column = columns.lines[index].to;
            let mut changes = view.changes.iter().zip(&columns.changes);
            let takes_effect = !view.lanes[line.to].is_band
                || changes.any(|(change, at)| {
                    change.lane == line.to && *at == column && self.has_come(change.when)
                });
            let entry = match line.landing {
                Landing::Written if takes_effect => "▼▲ takes effect",
                Landing::Written => "▽△ arrives",
                Landing::Read => "◉ is read",
                Landing::Refused => "┴┬ is blocked or ignored",
                Landing::Lost => "╳ is lost",
            };
            if rows.routes[index].is_some() && columns.shows(column) && self.has_come(line.arrived)
            {
                uses.push((line.arrived, entry));
            }
        }
        uses.order();
        let mut x = self.left;
        for (index, (_, entry)) in uses.iter().enumerate() {
            let is_new = uses[..index].iter().all(|(_, earlier)| earlier != entry);
            if is_new && x + width(entry) <= self.canvas.width {
                x += self.canvas.text(point(x, y), entry, Tint::Dim) + GAP;
            }
        }
    }
}
