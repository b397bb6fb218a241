//! Directed acyclic graphs and their rendering as text. Time runs downwards, and each node occupies
//! a lane until its last successor.
//!
//! ```text
//!   ○      1  milk                      replaced by 3 and 4
//!   │ ○    2  eggs                      replaced by 4 and 5
//!   ├─│─○  3  milk, flour               replaced by 5
//!   ●─┤ │  4  eggs, milk, ham           remains as a sibling
//!     ●─┘  5  milk, flour, eggs, bacon  remains as a sibling
//! ```

use serde::Serialize;

use super::{ColumnStyle, TableCell, TableColumn, TableRow, TableView, Tone};

/// A graph that shows which items were derived from which.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct GraphView {
    /// The column headings for the nodes' labels, origins and statuses.
    #[serde(skip)]
    pub headings: [&'static str; 3],
    /// The nodes in topological order. In displayed text, each node is numbered with its index plus
    /// one.
    pub nodes: Vec<GraphNode>,
}

/// A node of a graph.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct GraphNode {
    /// A description of the item.
    pub label: String,
    /// The location and time at which the item originated.
    pub origin: String,
    /// A description of what happened to the item.
    pub status: TableCell,
    /// Whether the item is still in effect.
    pub is_current: bool,
    /// The indexes of the nodes that have an edge to this node.
    pub predecessors: Vec<usize>,
}

impl GraphNode {
    /// Creates a node that is still in effect and has no status.
    pub fn new(label: String, origin: String, predecessors: Vec<usize>) -> Self {
        Self {
            label,
            origin,
            status: TableCell::default(),
            is_current: true,
            predecessors,
        }
    }
}

impl GraphView {
    /// Creates a graph. Each node must come after its predecessors.
    pub fn new(headings: [&'static str; 3], nodes: Vec<GraphNode>) -> Self {
        Self { headings, nodes }
    }

    /// Returns the indexes of the nodes to which `node` has an edge.
    pub fn successors(&self, node: usize) -> impl Iterator<Item = usize> + '_ {
        (node..self.nodes.len()).filter(move |it| self.nodes[*it].predecessors.contains(&node))
    }

    /// Converts the graph to a table whose first column draws the edges.
    pub(crate) fn to_table(&self) -> TableView {
        let [label, origin, status] = self.headings;
        let columns = vec![
            TableColumn::new("", ColumnStyle::Drawing),
            TableColumn::new("#", ColumnStyle::Number),
            TableColumn::new(label, ColumnStyle::Text),
            TableColumn::new(origin, ColumnStyle::Optional),
            TableColumn::new(status, ColumnStyle::Text),
        ];
        let mut lanes = Vec::new();
        let row = |(index, node): (usize, &GraphNode)| TableRow {
            cells: vec![
                TableCell::new(self.draw_node(index, &mut lanes), Tone::Plain),
                TableCell::new((index + 1).to_string(), Tone::Plain),
                TableCell::new(&*node.label, Tone::Plain),
                TableCell::new(&*node.origin, Tone::Quiet),
                node.status.clone(),
            ],
            is_notable: node.is_current,
        };
        TableView::new(columns, self.nodes.iter().enumerate().map(row).collect())
    }

    /// Draws the line of text for a node, followed by the line that continues the lanes below it.
    /// Each lane is occupied by a node that has successors further down.
    fn draw_node(&self, index: usize, lanes: &mut Vec<Option<usize>>) -> String {
        let node = &self.nodes[index];
        let is_joined =
            |lane: &Option<usize>| lane.is_some_and(|it| node.predecessors.contains(&it));
        let ends =
            |lane: &Option<usize>| lane.is_some_and(|it| self.successors(it).all(|it| it <= index));
        let own = lanes.iter().position(ends);
        let own = own.or_else(|| lanes.iter().position(Option::is_none));
        let own = own.unwrap_or(lanes.len());
        lanes.resize(lanes.len().max(own + 1), None);
        let first = lanes.iter().position(is_joined).unwrap_or(own).min(own);
        let last = lanes.iter().rposition(is_joined).unwrap_or(own).max(own);
        let mut line = String::new();
        for (at, lane) in lanes.iter().enumerate() {
            line.push(match (is_joined(lane), ends(lane)) {
                _ if at == own && node.is_current => '●',
                _ if at == own => '○',
                (true, true) if at == first => '└',
                (true, true) if at == last => '┘',
                (true, true) => '┴',
                (true, false) if at == first => '├',
                (true, false) if at == last => '┤',
                (true, false) => '┼',
                _ if lane.is_some() => '│',
                _ if (first..last).contains(&at) => '─',
                _ => ' ',
            });
            line.push(if (first..last).contains(&at) {
                '─'
            } else {
                ' '
            });
        }
        for lane in lanes.iter_mut().filter(|it| ends(it)) {
            *lane = None;
        }
        lanes[own] = self.successors(index).next().map(|_| index);
        let below: String = lanes
            .iter()
            .map(|it| if it.is_some() { "│ " } else { "  " })
            .collect();
        format!("{}\n{}", line.trim_end(), below.trim_end())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drawing(predecessors: &[&[usize]]) -> Vec<String> {
        let node = |(index, own): (usize, &&[usize])| GraphNode {
            label: String::new(),
            origin: String::new(),
            status: TableCell::default(),
            is_current: !predecessors.iter().any(|it| it.contains(&index)),
            predecessors: own.to_vec(),
        };
        let graph = GraphView {
            nodes: predecessors.iter().enumerate().map(node).collect(),
            ..GraphView::default()
        };
        let first_line = |row: &TableRow| row.cells[0].text.lines().take(1).collect();
        graph.to_table().rows.iter().map(first_line).collect()
    }

    #[test]
    fn edges_join_the_lanes_of_predecessors_and_cross_the_others() {
        assert_eq!(
            drawing(&[&[], &[], &[0], &[0, 1], &[1, 2]]),
            ["○", "│ ○", "├─│─○", "●─┤ │", "  ●─┘"]
        );
        assert_eq!(drawing(&[&[], &[0], &[1]]), ["○", "○", "●"]);
        assert_eq!(
            drawing(&[&[], &[], &[], &[0, 1, 2]]),
            ["○", "│ ○", "│ │ ○", "●─┴─┘"]
        );
    }
}
