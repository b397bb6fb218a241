//! The symbols that both figures use for nodes and for kinds of messages.

use seedbed_view::view::{MessageKind, NodeRole, NodeState, NodeView, PoolView};

use super::canvas::{Canvas, Point, width};
use crate::theme::{Tint, node_state};

/// Returns a node's glyph, which shows its role while it is up and its state otherwise.
pub(super) fn node_glyph(node: &NodeView) -> (&'static str, Tint) {
    let (glyph, _, tint) = node_state(node.state);
    match node.role {
        _ if node.state != NodeState::Up => (glyph, tint),
        NodeRole::Leader | NodeRole::Head => ("★", tint),
        NodeRole::Client => ("◇", Tint::Plain),
        NodeRole::Service | NodeRole::Coordinator => ("■", tint),
        _ => (glyph, tint),
    }
}

/// Returns a word for a node's role while it is up, and for its state otherwise.
pub(super) fn node_word(node: &NodeView) -> (&str, Tint) {
    let (_, word, tint) = node_state(node.state);
    if node.state == NodeState::Up {
        (node.role.name(), Tint::Dim)
    } else {
        (word, tint)
    }
}

/// Returns a node's name, or the name of its pool if it belongs to one.
pub(super) fn full_name<'a>(node: &'a NodeView, pools: &'a [PoolView]) -> &'a str {
    pools
        .iter()
        .find(|it| it.nodes.contains(&node.id))
        .map_or(&node.name, |it| &it.name)
}

/// Shortens a node's name to at most `columns` columns. A trailing number is kept, because it
/// distinguishes the nodes.
pub(super) fn node_name(node: &NodeView, pools: &[PoolView], columns: i32) -> String {
    let fit = |text, columns: i32| crate::text::fit(text, columns.max(0) as usize);
    let name = full_name(node, pools);
    let stem = name.trim_end_matches(|it: char| it.is_ascii_digit() || it == '×');
    let number = &name[stem.len()..];
    match columns - width(number) {
        _ if width(name) <= columns || number.is_empty() => fit(name, columns),
        ..=3 => fit(
            &format!("{}{number}", stem.chars().next().unwrap_or(' ')),
            columns,
        ),
        room => fit(stem, room) + number,
    }
}

pub(super) fn kind_tint(kind: MessageKind) -> Tint {
    kind.number.map_or(Tint::Dim, Tint::Category)
}

/// The legend for the kinds of message in a figure. It gives the colour of each kind that has no
/// room for a label.
pub(super) struct Key(Vec<MessageKind>);

impl Key {
    pub(super) fn new(kinds: &mut dyn Iterator<Item = MessageKind>) -> Self {
        let mut kinds = Vec::from_iter(kinds);
        kinds.sort_unstable_by_key(|it| (it.number.is_none(), *it));
        kinds.dedup();
        Self(kinds)
    }

    /// Returns the number of columns that [`draw`](Self::draw) needs.
    pub(super) fn width(&self) -> i32 {
        self.0.iter().map(|kind| width(kind.name) + 4).sum()
    }

    /// Draws the legend in one row, up to the column `end`.
    pub(super) fn draw(&self, canvas: &mut Canvas<'_>, mut at: Point, end: i32) {
        for kind in &self.0 {
            if at.x + width(kind.name) + 3 > end {
                if at.x <= end {
                    canvas.text(at.offset(-1, 0), "…", Tint::Dim);
                }
                return;
            }
            at.x += canvas.text(at, "•", kind_tint(*kind)) + 1;
            at.x += canvas.text(at, kind.name, Tint::Dim) + 2;
        }
    }
}
