//! The causal graph of the versions of one key: which version replaced which.

use std::collections::BTreeSet;
use std::fmt;

use petgraph::Direction;
use petgraph::algo::has_path_connecting;
use petgraph::graph::{DiGraph, NodeIndex};

/// Identifies a version in its [`HistoryGraph`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct VersionId(NodeIndex);

/// The versions of one key. An edge leads from each version to those that replaced it: the writes
/// of clients that had read it.
///
/// ```text
///   milk ───► milk, flour ───┐
///                            ├───► milk, flour, eggs
///   eggs ────────────────────┘
/// ```
///
/// Versions without a path between them are concurrent. Those that nobody replaced are the current
/// siblings.
#[derive(Clone, Debug, Default)]
pub struct HistoryGraph {
    graph: DiGraph<String, ()>,
}

impl HistoryGraph {
    /// Adds a version that replaced the versions `replaced`. They must be in the graph, so there
    /// are never cycles.
    ///
    /// # Panics
    /// If one of them is not in the graph.
    pub fn add(&mut self, label: impl Into<String>, replaced: &[VersionId]) -> VersionId {
        let version = self.graph.add_node(label.into());
        for old in replaced {
            assert!(old.0 < version, "{old:?} is not in the graph");
            // Adds no second edge if a version is listed twice.
            self.graph.update_edge(old.0, version, ());
        }
        VersionId(version)
    }

    /// The label of a version.
    ///
    /// # Panics
    /// If it is not in the graph.
    pub fn label(&self, version: VersionId) -> &str {
        &self.graph[version.0]
    }

    /// The versions that `version` replaced, in the order in which they were added.
    pub fn replaced(&self, version: VersionId) -> Vec<VersionId> {
        let replaced = self
            .graph
            .neighbors_directed(version.0, Direction::Incoming);
        let mut replaced: Vec<VersionId> = replaced.map(VersionId).collect();
        replaced.sort_unstable();
        replaced
    }

    /// The versions that replaced nothing: writes by clients that had read no version.
    pub fn roots(&self) -> Vec<VersionId> {
        self.graph
            .externals(Direction::Incoming)
            .map(VersionId)
            .collect()
    }

    /// The versions that nobody replaced: the current siblings.
    pub fn heads(&self) -> Vec<VersionId> {
        self.graph
            .externals(Direction::Outgoing)
            .map(VersionId)
            .collect()
    }

    /// Whether `descendant` replaced `ancestor`, directly or through versions between them. No
    /// version is its own ancestor.
    pub fn is_ancestor(&self, ancestor: VersionId, descendant: VersionId) -> bool {
        ancestor != descendant && has_path_connecting(&self.graph, ancestor.0, descendant.0, None)
    }

    /// All versions, each after those that it replaced. Versions that could come next are sorted by
    /// label, so the order does not depend on the order in which they were added, as long as labels
    /// are unique.
    pub fn topological_order(&self) -> Vec<VersionId> {
        let mut missing: Vec<usize> = self
            .graph
            .node_indices()
            .map(|version| {
                self.graph
                    .neighbors_directed(version, Direction::Incoming)
                    .count()
            })
            .collect();
        let mut ready: BTreeSet<(&str, VersionId)> = self
            .roots()
            .into_iter()
            .map(|root| (self.label(root), root))
            .collect();
        let mut order = Vec::with_capacity(missing.len());
        while let Some((_, version)) = ready.pop_first() {
            order.push(version);
            for newer in self.graph.neighbors(version.0) {
                missing[newer.index()] -= 1;
                if missing[newer.index()] == 0 {
                    ready.insert((&self.graph[newer], VersionId(newer)));
                }
            }
        }
        order
    }
}

/// Prints a line for each version in [topological order](HistoryGraph::topological_order): its
/// number, its label and the numbers of the versions that it replaced. A star marks the heads.
///
/// ```text
///   1 eggs
///   2 milk
/// * 3 eggs, milk, ham (replaced 1, 2)
/// * 4 milk, flour (replaced 2)
/// ```
impl fmt::Display for HistoryGraph {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let order = self.topological_order();
        let mut numbers = vec![0_usize; order.len()];
        for (version, number) in order.iter().zip(1..) {
            numbers[version.0.index()] = number;
        }
        let heads = self.heads();
        for version in order {
            let mark = if heads.binary_search(&version).is_ok() {
                '*'
            } else {
                ' '
            };
            let number = numbers[version.0.index()];
            write!(f, "{mark} {number} {}", self.label(version))?;
            let mut replaced: Vec<usize> = self
                .replaced(version)
                .iter()
                .map(|old| numbers[old.0.index()])
                .collect();
            replaced.sort_unstable();
            if !replaced.is_empty() {
                let replaced: Vec<String> = replaced.iter().map(ToString::to_string).collect();
                write!(f, " (replaced {})", replaced.join(", "))?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}
