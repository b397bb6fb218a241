//! The versions of a key as a graph of causes: which write replaced which, as in DDIA's figure 5-14.
//!
//! ```text
//!   milk ───► milk, flour ────────┐
//!      └──────────┐               ├──► milk, flour, eggs, bacon
//!   eggs ─────────┴─► eggs, milk, ham
//! ```
//!
//! A write replaces what its client had read of the key, or written, when it began. Values without a way between them were written
//! concurrently, and stay beside each other until somebody who has read both writes again. That follows from the history alone: no
//! replica is asked.

use super::canvas::Canvas;
use super::page::{Picture, heading};
use super::picture::MARGIN;
use super::sections::graph;
use crate::families::recorders::writes::{bare_graph, writes_in_history};
use crate::history::{History, Place};
use crate::view::GraphView;

/// More versions than this would be no picture.
const VERSIONS_MAX: usize = 40;

const TOP: f64 = 86.0;

/// The picture; `None` where nobody wrote the key, or too often.
pub fn picture(history: &History, key: &str, title: &str) -> Option<Picture> {
    let writes = writes_in_history(history, key, Place(0));
    if !(1..=VERSIONS_MAX).contains(&writes.len()) {
        return None;
    }
    let versions = bare_graph(&writes);
    let mut canvas = Canvas::default();
    let words = format!(
        "Each value of {key}, with arrows to those that replaced it; green: never replaced"
    );
    heading(&mut canvas, title, &words);
    let bottom = graph::draw(&mut canvas, &versions, TOP);
    let current = versions.nodes.iter().filter(|it| it.is_current);
    let siblings: Vec<&str> = current.map(|it| &*it.label).collect();
    let description = format!(
        "{} versions of {key}; never replaced: {}",
        writes.len(),
        siblings.join("; ")
    );
    Some(Picture::new(title, description, bottom + MARGIN, canvas))
}

/// Returns the graph that [`picture`] draws. It is public for the integration tests.
#[doc(hidden)]
pub fn graph_of(history: &History, key: &str) -> GraphView {
    bare_graph(&writes_in_history(history, key, Place(0)))
}
