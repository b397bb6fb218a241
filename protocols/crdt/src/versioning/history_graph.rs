//! The causal graph of one key's versions, which shows which version replaced which.

use std::collections::BTreeSet;
use std::fmt;

use petgraph::Direction;
use petgraph::algo::has_path_connecting;
use petgraph::graph::{DiGraph, NodeIndex};

/// The identifier of a version in its [`HistoryGraph`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct VersionId(NodeIndex);

/// A graph of the versions of one key. An edge leads from each version to the versions that
/// replaced it, which were written by clients that had read it.
///
/// ```text
///   milk ───► milk, flour ───┐
///                            ├───► milk, flour, eggs
///   eggs ────────────────────┘
/// ```
///
/// Versions with no path between them are concurrent. The versions that have not been replaced are
/// the current siblings.
#[derive(Clone, Debug, Default)]
pub struct HistoryGraph {
    graph: DiGraph<String, ()>,
}

impl HistoryGraph {
    /// Adds a version that replaced the versions in `replaced`. They must already be in the graph,
    /// so the graph never has cycles.
    ///
    /// # Panics
    /// Panics if a version in `replaced` is not in the graph.
    pub fn add(&mut self, label: impl Into<String>, replaced: &[VersionId]) -> VersionId {
        let version = self.graph.add_node(label.into());
        for old in replaced {
            assert!(old.0 < version, "{old:?} is not in the graph");
            // `update_edge` avoids a duplicate edge if a version is listed twice.
            self.graph.update_edge(old.0, version, ());
        }
        VersionId(version)
    }

    /// Returns the label of a version.
    ///
    /// # Panics
    /// Panics if `version` is not in the graph.
    pub fn label(&self, version: VersionId) -> &str {
        &self.graph[version.0]
    }

    /// Returns the versions that `version` replaced, in the order in which they were added.
    pub fn replaced(&self, version: VersionId) -> Vec<VersionId> {
        let replaced = self
            .graph
            .neighbors_directed(version.0, Direction::Incoming);
        let mut replaced: Vec<VersionId> = replaced.map(VersionId).collect();
        replaced.sort_unstable();
        replaced
    }

    /// Returns the versions that replaced nothing, because their writers had not read any version.
    pub fn roots(&self) -> Vec<VersionId> {
        self.graph
            .externals(Direction::Incoming)
            .map(VersionId)
            .collect()
    }

    /// Returns the versions that have not been replaced, which are the current siblings.
    pub fn heads(&self) -> Vec<VersionId> {
        self.graph
            .externals(Direction::Outgoing)
            .map(VersionId)
            .collect()
    }

    /// Returns whether `descendant` replaced `ancestor`, directly or indirectly. A version is not
    /// its own ancestor.
    pub fn is_ancestor(&self, ancestor: VersionId, descendant: VersionId) -> bool {
        ancestor != descendant && has_path_connecting(&self.graph, ancestor.0, descendant.0, None)
    }

    /// Returns all versions, each after the versions that it replaced. Ties are broken by label, so
    /// the result does not depend on insertion order as long as the labels are unique.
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

/// Prints one line per version in [topological order](HistoryGraph::topological_order), with its
/// number, its label and the numbers of the versions that it replaced. An asterisk marks the heads.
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
