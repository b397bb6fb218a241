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

use std::collections::BTreeMap;

use seedbed_protocols::versioning::{HistoryGraph, VersionId};

use super::canvas::{Anchor, Area, Canvas, Point, width, wrap};
use super::page::{Picture, heading};
use super::picture::{MARGIN, TEXT_SIZE, WIDE};
use crate::history::{Completion, Function, History, HistoryEvent, Place, SessionId, Value};

/// More versions than this would be no picture.
const VERSIONS_MAX: usize = 40;

const TOP: f64 = 86.0;
const LINE: f64 = 16.0;
const PADDING: f64 = 8.0;
/// Between two boxes above each other, and between columns.
const GAP: f64 = 30.0;
const ARROWS: f64 = 56.0;
const LINES_MAX: usize = 4;

/// The versions of a key, with the graph of which replaced which.
struct Versions {
    graph: HistoryGraph,
    /// In the order of their writes.
    all: Vec<VersionId>,
}

/// Reads the versions of a key from a history. Writes that were refused are left out.
fn versions(history: &History, key: &str) -> Versions {
    let mut graph = HistoryGraph::default();
    let mut all: Vec<VersionId> = Vec::new();
    let mut by_value: BTreeMap<Value, VersionId> = BTreeMap::new();
    let mut known: BTreeMap<SessionId, Vec<VersionId>> = BTreeMap::new();
    let end = history.end().0;
    for event in (0..end).filter_map(|place| history.event(Place(place))) {
        let (HistoryEvent::Invoke(id) | HistoryEvent::Complete(id)) = event;
        let operation = history.operation(id);
        if &*operation.key != key || operation.is_fail() {
            continue;
        }
        let seen = known.entry(operation.session).or_default();
        let ending = operation.completed.as_ref().map(|it| &it.completion);
        match (event, &operation.function) {
            (HistoryEvent::Invoke(_), Function::Write(value)) => {
                let version = graph.add(operation.show(value), seen);
                by_value.insert(value.clone(), version);
                all.push(version);
            }
            (HistoryEvent::Invoke(_), Function::Delete) => {
                let version = graph.add("deleted", seen);
                all.push(version);
                *seen = vec![version];
            }
            (HistoryEvent::Complete(_), Function::Write(value)) => {
                if let (Some(Completion::Ok(_)), Some(version)) = (ending, by_value.get(value)) {
                    *seen = vec![*version];
                }
            }
            (HistoryEvent::Complete(_), Function::Read) => {
                if let Some(Completion::Ok(Some(read))) = ending {
                    let values = read.as_list().unwrap_or(std::slice::from_ref(read));
                    *seen = values
                        .iter()
                        .filter_map(|it| by_value.get(it).copied())
                        .collect();
                }
            }
            _ => {}
        }
    }
    Versions { graph, all }
}

/// The picture; `None` where nobody wrote the key, or too often.
pub fn picture(history: &History, key: &str, title: &str) -> Option<Picture> {
    let Versions { graph, all } = versions(history, key);
    if !(1..=VERSIONS_MAX).contains(&all.len()) {
        return None;
    }
    // How many versions lie before each, on the longest way.
    let mut columns: BTreeMap<VersionId, usize> = BTreeMap::new();
    for version in &all {
        let replaced = graph.replaced(*version);
        let before = replaced.iter().map(|it| columns[it] + 1).max();
        columns.insert(*version, before.unwrap_or(0));
    }
    let count = columns.values().max().unwrap_or(&0) + 1;
    let column = (WIDE - 2.0 * MARGIN + ARROWS) / count as f64;
    let box_width = (column - ARROWS).clamp(30.0, 220.0);
    let mut canvas = Canvas::default();
    let words = format!(
        "Each value of {key}, with arrows to those that replaced it; green: never replaced"
    );
    heading(&mut canvas, title, &words);
    let mut bottoms = vec![TOP; count];
    let mut areas: BTreeMap<VersionId, Area> = BTreeMap::new();
    let heads = graph.heads();
    for version in &all {
        let lines = label(graph.label(*version), box_width - 2.0 * PADDING);
        let place = columns[version];
        let area = Area {
            x: MARGIN + column * place as f64,
            y: bottoms[place],
            width: box_width,
            height: lines.len() as f64 * LINE + 2.0 * PADDING,
        };
        bottoms[place] += area.height + GAP;
        let class = if heads.contains(version) {
            "ok"
        } else {
            "fail"
        };
        canvas.area(class, area, 4.0);
        for (number, line) in lines.iter().enumerate() {
            let at = Point {
                x: area.x + PADDING,
                y: area.y + PADDING + LINE * (number as f64 + 0.78),
            };
            canvas.text("small", at, Anchor::Start, line);
        }
        for replaced in graph.replaced(*version) {
            let old = areas[&replaced];
            let from = Point {
                x: old.x + old.width,
                y: old.y + old.height / 2.0,
            };
            let to = Point {
                x: area.x - 1.0,
                y: area.y + area.height / 2.0,
            };
            canvas.line("message", from, to);
            canvas.head("message-head", from, to, 8.0);
        }
        canvas.end_line();
        areas.insert(*version, area);
    }
    let bottom = bottoms.into_iter().fold(TOP, f64::max);
    let siblings: Vec<&str> = heads.iter().map(|it| graph.label(*it)).collect();
    let description = format!(
        "{} versions of {key}; never replaced: {}",
        all.len(),
        siblings.join("; ")
    );
    Some(Picture::new(title, description, bottom + MARGIN, canvas))
}

/// A value in the lines that have room.
fn label(text: &str, width_max: f64) -> Vec<String> {
    let mut lines = wrap(text, TEXT_SIZE, width_max);
    if lines.len() > LINES_MAX {
        lines.truncate(LINES_MAX);
        lines[LINES_MAX - 1].push('…');
    }
    // A long word is cut, too.
    for line in &mut lines {
        while width(line, TEXT_SIZE) > width_max && line.chars().count() > 2 {
            line.pop();
            line.pop();
            line.push('…');
        }
    }
    lines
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
        let Versions { graph, all } = versions(&run.history(), "cart");
        let told = all.iter().map(|version| {
            let replaced = graph.replaced(*version);
            let replaced: Vec<&str> = replaced.iter().map(|it| graph.label(*it)).collect();
            (graph.label(*version), replaced)
        });
        let expected = [
            ("milk", vec![]),
            ("eggs", vec![]),
            ("milk, flour", vec!["milk"]),
            ("eggs, milk, ham", vec!["milk", "eggs"]),
            ("milk, flour, eggs, bacon", vec!["eggs", "milk, flour"]),
        ];
        assert_eq!(told.collect::<Vec<_>>(), expected);
        let heads = graph.heads();
        let heads: Vec<&str> = heads.iter().map(|it| graph.label(*it)).collect();
        assert_eq!(heads, ["eggs, milk, ham", "milk, flour, eggs, bacon"]);
        let picture = picture(&run.history(), "cart", "The cart").expect("there are versions");
        assert!(picture.size().1 > TOP);
        assert!(super::picture(&run.history(), "nothing", "Nothing").is_none());
    }
}
