//! Draws a small result as a graph: Cypher's vertices and edges, or rows of triples.
//!
//! ```text
//!   (Lucy)┬BORN_IN─►(Idaho)─WITHIN─►(United States)
//!         ├MARRIED─►(Alain)─LIVES_IN─►(London)
//!         └LIVES_IN─►(London)
//! ```
//!
//! The drawing is a depth-first search, so it shows every edge once and copes with cycles. A vertex
//! that is reached again is dimmed. If the edges of a vertex do not fit beside it, they start again at
//! the left margin.

use std::collections::VecDeque;

use seedbed_ordered::SortedMap;
use seedbed_query::{GraphElement, Language, Rows, Value};
use seedbed_text::visible;

use seedbed_lab::theme::Tint;
use seedbed_text::layout;

/// The number of rows, of vertices and of edges up to which a result is drawn.
const ITEMS_MAX: usize = 60;
const CAPTION_COLUMNS_MAX: usize = 28;

/// The pieces of a line.
pub(super) type Pieces = Vec<(String, Tint)>;

#[derive(Clone, Debug, Default)]
pub(super) struct Graph {
    /// The identifier and the caption of each vertex, in order of appearance.
    vertices: Vec<(String, String)>,
    edges: Vec<Edge>,
}

#[derive(Clone, Debug)]
struct Edge {
    tail: usize,
    label: String,
    head: usize,
}

struct Drawing<'g> {
    graph: &'g Graph,
    width: usize,
    lines: Vec<Pieces>,
    is_seen: Vec<bool>,
    /// The vertices whose edges did not fit beside them.
    postponed: VecDeque<usize>,
}

impl Graph {
    /// Returns the graph in a result, if it has edges and is small.
    pub(super) fn of(result: &Rows, language: Language) -> Option<Self> {
        if result.rows.len() > ITEMS_MAX {
            return None;
        }
        let mut graph = Self::default();
        if are_triples(result, language) {
            for row in result
                .rows
                .iter()
                .filter(|row| !row.iter().any(Value::is_null))
            {
                let [tail, label, head] = [0, 1, 2].map(|it| language.cell_text(&row[it]));
                let [tail, head] = [tail, head].map(|it| graph.vertex(&it, local_name(&it)));
                graph.edge(tail, local_name(&label), head);
            }
        } else if language == Language::Cypher {
            graph.add_elements(result)?;
        }
        graph.number_equal_captions();
        let is_small = graph.edges.len().max(graph.vertices.len()) <= ITEMS_MAX;
        (is_small && !graph.edges.is_empty()).then_some(graph)
    }

    fn add_elements(&mut self, result: &Rows) -> Option<()> {
        let mut edges = SortedMap::new();
        for element in result.rows.iter().flatten().flat_map(GraphElement::all_in) {
            match element {
                GraphElement::Vertex { id, caption } => {
                    self.vertex(&format!("#{id}"), &caption);
                }
                GraphElement::Edge {
                    id,
                    label,
                    tail,
                    head,
                } => drop(edges.insert(id, (tail, label, head))),
            }
            if self.vertices.len().max(edges.len()) > ITEMS_MAX {
                return None;
            }
        }
        for (tail, label, head) in edges.into_values() {
            let [tail, head] = [tail, head].map(|it| self.vertex(&format!("#{it}"), ""));
            self.edge(tail, &label, head);
        }
        Some(())
    }

    /// Returns the position of a vertex, and adds it if it is new.
    fn vertex(&mut self, id: &str, caption: &str) -> usize {
        self.vertices
            .iter()
            .position(|it| it.0 == id)
            .unwrap_or_else(|| {
                let caption = if caption.is_empty() { id } else { caption };
                self.vertices.push((id.to_owned(), shortened(caption)));
                self.vertices.len() - 1
            })
    }

    fn edge(&mut self, tail: usize, label: &str, head: usize) {
        self.edges.push(Edge {
            tail,
            label: shortened(label),
            head,
        });
    }

    /// Numbers the vertices that would look alike.
    fn number_equal_captions(&mut self) {
        let mut counts = SortedMap::new();
        for (_, caption) in &mut self.vertices {
            let count = counts.entry(caption.clone()).or_insert(0);
            *count += 1;
            if *count > 1 {
                *caption = format!("{caption} ·{count}");
            }
        }
    }

    pub(super) fn draw(&self, width: usize) -> Vec<Pieces> {
        let is_seen = vec![false; self.vertices.len()];
        let mut drawing = Drawing {
            graph: self,
            width,
            lines: Vec::new(),
            is_seen,
            postponed: VecDeque::new(),
        };
        // The search starts where no edge leads, and then at what remains of any cycles.
        let all = 0..self.vertices.len();
        let sources = all
            .clone()
            .filter(|&it| self.edges.iter().all(|edge| edge.head != it));
        for root in sources.chain(all) {
            if !drawing.is_seen[root] {
                drawing.postponed.push_back(root);
            }
            while let Some(root) = drawing.postponed.pop_front() {
                drawing.lines.push(Vec::new());
                drawing.visit(root, "");
            }
        }
        drawing.lines
    }
}

impl Drawing<'_> {
    /// Appends a vertex and what it leads to. `margin` continues the branches on its left.
    fn visit(&mut self, vertex: usize, margin: &str) {
        let graph = self.graph;
        let caption = |vertex: usize| format!("({})", graph.vertices[vertex].1);
        let was_seen = std::mem::replace(&mut self.is_seen[vertex], true);
        self.put(
            caption(vertex),
            if was_seen { Tint::Dim } else { Tint::Strong },
        );
        let is_root = margin.is_empty();
        if was_seen && !is_root {
            return;
        }
        let margin = margin.to_owned() + &" ".repeat(layout::width(&caption(vertex)));
        let edges: Vec<&Edge> = graph.edges.iter().filter(|it| it.tail == vertex).collect();
        // The last column is kept for the mark of a postponed vertex.
        let end =
            |it: &&Edge| layout::width(&format!("{margin}─{}─►{}…", it.label, caption(it.head)));
        if !is_root && edges.iter().any(|it| end(it) > self.width) {
            self.postponed.push_back(vertex);
            return self.put("…".to_owned(), Tint::Dim);
        }
        for (position, edge) in edges.iter().enumerate() {
            let is_last = position + 1 == edges.len();
            if position > 0 {
                self.lines.push(vec![(margin.clone(), Tint::Dim)]);
            }
            let branch = [["├", "└"], ["┬", "─"]][usize::from(position == 0)][usize::from(is_last)];
            self.put(branch.to_owned(), Tint::Dim);
            self.put(edge.label.clone(), Tint::Accent);
            self.put("─►".to_owned(), Tint::Dim);
            let (below, gap) = (
                if is_last { ' ' } else { '│' },
                layout::width(&edge.label) + 2,
            );
            self.visit(edge.head, &format!("{margin}{below}{:gap$}", ""));
        }
    }

    fn put(&mut self, text: String, tint: Tint) {
        self.lines
            .last_mut()
            .expect("a root starts a line")
            .push((text, tint));
    }
}

/// Returns whether each row is a subject, a predicate and an object.
fn are_triples(result: &Rows, language: Language) -> bool {
    let [_, middle, _] = &result.columns[..] else {
        return false;
    };
    middle.eq_ignore_ascii_case("predicate") || (language == Language::Sparql && middle == "p")
}

/// Returns the last part of an IRI. Other terms are returned unchanged.
fn local_name(term: &str) -> &str {
    let iri = term.strip_prefix('<').and_then(|it| it.strip_suffix('>'));
    iri.and_then(|it| it.rsplit([':', '/', '#']).find(|it| !it.is_empty()))
        .unwrap_or(term)
}

fn shortened(caption: &str) -> String {
    layout::fit(&visible::line(caption), CAPTION_COLUMNS_MAX)
}
