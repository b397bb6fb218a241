//! Gives the cards of a small cluster the room that a lesson has to spare.

use super::layout::{Card, Detail, LINK_ROOM, Layout, Region, clearance};
use crate::figures::canvas::width;

/// The columns and lines of a replica's card, the larger size first.
const REPLICA_SIZES: [(i32, i32); 2] = [(26, 5), (20, 3)];

/// Frames every card, at the largest size that leaves room for the links. If there is no such size,
/// the layout stays as it is.
pub(super) fn enlarge(layout: &mut Layout<'_>, area: Region) {
    if layout.is_grid || !layout.sites.is_empty() {
        return;
    }
    for replica_size in REPLICA_SIZES {
        let mut cards = Vec::new();
        for node in &layout.nodes {
            let Some(Card { region: small, .. }) = layout.card(node.id) else {
                return;
            };
            let (columns, lines) = if node.is_replica {
                replica_size
            } else {
                (small.width.max(width(&node.name) + 2) + 6, 3)
            };
            // A card grows around its centre, and moves inwards at the edge of the area.
            let x = (small.x + (small.width - columns) / 2).min(area.width - columns);
            let y = (small.y + (small.height - lines) / 2).min(area.height - lines);
            let region = Region {
                x: x.max(0),
                y: y.max(0),
                width: columns,
                height: lines,
            };
            let detail = Detail::Framed;
            cards.push(Card { region, detail });
        }
        // Cards that take a quarter of the picture's height would crowd it.
        if replica_size.1 * 4 < area.height && clearance(&cards) >= LINK_ROOM {
            return layout.assign(&layout.nodes.clone(), cards);
        }
    }
}
