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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalog;
    use crate::session::{self, Keep};
    use seedbed_sim::Seed;

    /// The arrows of DDIA's figure 5-14.
    #[test]
    fn the_versions_of_the_cart_are_those_of_figure_5_14() {
        let scenario = catalog::load("ddia/5-13").expect("it is in the catalog");
        let mut run = session::open("ddia/5-13", scenario, Seed(1), Keep::Digest);
        run.run_to_end();
        let nodes = bare_graph(&writes_in_history(&run.history(), "cart", Place(0))).nodes;
        let told = nodes.iter().map(|node| {
            let replaced = node.predecessors.iter().map(|it| &*nodes[*it].label);
            (&*node.label, replaced.collect::<Vec<_>>())
        });
        let expected = [
            ("milk", vec![]),
            ("eggs", vec![]),
            ("milk, flour", vec!["milk"]),
            ("eggs, milk, ham", vec!["milk", "eggs"]),
            ("milk, flour, eggs, bacon", vec!["eggs", "milk, flour"]),
        ];
        assert_eq!(told.collect::<Vec<_>>(), expected);
        let heads = nodes.iter().filter(|it| it.is_current);
        let heads: Vec<&str> = heads.map(|it| &*it.label).collect();
        assert_eq!(heads, ["eggs, milk, ham", "milk, flour, eggs, bacon"]);
        let picture = picture(&run.history(), "cart", "The cart").expect("there are versions");
        assert!(picture.size().1 > TOP);
        assert!(super::picture(&run.history(), "nothing", "Nothing").is_none());
    }
}
