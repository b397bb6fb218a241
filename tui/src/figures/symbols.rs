//! The symbols that both figures use for nodes and for kinds of messages.

use seedbed_scenarios::view::{MessageKind, NodeState, NodeView};

use super::canvas::{Canvas, Point, width};
use crate::theme::{Tint, node_state};

/// The glyph of a node: its role while it is up, and otherwise its state.
pub(super) fn node_glyph(node: &NodeView) -> (&'static str, Tint) {
    let (glyph, _, tint) = node_state(node.state);
    match node.role.as_str() {
        _ if node.state != NodeState::Up => (glyph, tint),
        "leader" | "head" => ("★", tint),
        "client" => ("◇", Tint::Plain),
        "service" => ("■", tint),
        _ => (glyph, tint),
    }
}

/// The same as a word.
pub(super) fn node_word(node: &NodeView) -> (&str, Tint) {
    let (_, word, tint) = node_state(node.state);
    if node.state == NodeState::Up {
        (&node.role, Tint::Dim)
    } else {
        (word, tint)
    }
}

/// A name in at most `columns`. A number at its end is kept, because it is what tells nodes apart.
pub(super) fn node_name(node: &NodeView, columns: i32) -> String {
    let fit = |text, columns: i32| crate::text::fit(text, columns.max(0) as usize);
    let stem = node.name.trim_end_matches(|it: char| it.is_ascii_digit());
    let number = &node.name[stem.len()..];
    match columns - width(number) {
        _ if width(&node.name) <= columns || number.is_empty() => fit(&node.name, columns),
        ..=3 => fit(
            &format!("{}{number}", stem.chars().next().unwrap_or(' ')),
            columns,
        ),
        room => fit(stem, room) + number,
    }
}

pub(super) fn kind_tint(kind: MessageKind) -> Tint {
    Tint::Category(kind.number)
}

/// The kinds of messages in a figure, each with a distinct abbreviation: `a` for `append`, `ao` for `append-ok`.
pub(super) struct Key(Vec<(MessageKind, String)>);

impl Key {
    pub(super) fn new(kinds: &mut dyn Iterator<Item = MessageKind>) -> Self {
        let mut entries: Vec<(MessageKind, String)> = Vec::new();
        for kind in kinds {
            if let Err(index) = entries.binary_search_by_key(&kind, |it| it.0) {
                entries.insert(index, (kind, String::new()));
            }
        }
        for index in 0..entries.len() {
            let name = entries[index].0.name;
            let initials: String = name.split('-').filter_map(|it| it.chars().next()).collect();
            let with_letter = name
                .chars()
                .rev()
                .map(|letter| format!("{initials}{letter}"));
            let mut codes = std::iter::once(initials.clone()).chain(with_letter);
            entries[index].1 = codes
                .find(|code| entries.iter().all(|it| it.1 != *code))
                .unwrap_or_else(|| name.to_owned());
        }
        Self(entries)
    }

    pub(super) fn code(&self, kind: MessageKind) -> &str {
        self.0.iter().find(|it| it.0 == kind).map_or("", |it| &it.1)
    }

    /// The columns that [`draw`](Self::draw) needs.
    pub(super) fn width(&self) -> i32 {
        self.0
            .iter()
            .map(|(kind, code)| width(code) + width(kind.name) + 3)
            .sum()
    }

    /// Draws the key in one row, up to the column `end`.
    pub(super) fn draw(&self, canvas: &mut Canvas<'_>, mut at: Point, end: i32) {
        for (kind, code) in &self.0 {
            if at.x + width(code) + width(kind.name) + 2 > end {
                if at.x <= end {
                    canvas.text(at.offset(-1, 0), "…", Tint::Dim);
                }
                return;
            }
            at.x += canvas.text(at, code, kind_tint(*kind)) + 1;
            at.x += canvas.text(at, kind.name, Tint::Dim) + 2;
        }
    }
}
