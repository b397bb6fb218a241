//! Draws the pages of a B-tree. The leaves around the focus are open, and each run of other subtrees
//! folds into a count of its keys.

use std::ops::Range;

use seedbed_scenarios::view::drawings::engine::{EngineDrawing, Part, PartKind, Record};

use super::rows::{draw_part, part_height};
use super::{Focus, cell_text, rule, window};
use crate::figures::canvas::{Canvas, Point, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// The column at which a tree may begin, inside the frame.
const LEFT: i32 = 2;
/// The lines of a leaf with its name and one key to a line.
const LEAF_LINES_MAX: i32 = 5;

/// A page with its subtrees.
struct Node<'a> {
    page: &'a Part,
    children: Vec<Node<'a>>,
    /// The positions of its leaves among all leaves.
    leaves: Range<usize>,
    key_count: usize,
}

/// The choices that make a tree fit its space.
#[derive(Clone, Copy)]
struct Style {
    inner_lines: i32,
    leaf_lines: i32,
    /// Whether a changed inner page is drawn even if none of its leaves is.
    opens_changes: bool,
}

/// An open page or a folded run of subtrees, with its size.
struct Tile<'a> {
    page: Option<&'a Part>,
    /// The words of each line, each with its record if it has one.
    lines: Vec<Vec<(String, Option<&'a Record>)>>,
    width: i32,
    children: Vec<Tile<'a>>,
    /// The width of the tile together with everything below it.
    span: i32,
}

impl<'a> Node<'a> {
    /// Takes a page and its subtrees from the front of `pages`.
    fn read(pages: &mut std::slice::Iter<'a, Part>, first_leaf: usize) -> Self {
        let page = pages
            .next()
            .expect("an inner page is followed by its children");
        let is_leaf = page.kind == PartKind::Leaf;
        let mut node = Self {
            page,
            children: Vec::new(),
            leaves: first_leaf..first_leaf + usize::from(is_leaf),
            key_count: if is_leaf { page.records.len() } else { 0 },
        };
        for _ in (0..=page.records.len()).filter(|_| !is_leaf) {
            let child = Self::read(pages, node.leaves.end);
            node.leaves.end = child.leaves.end;
            node.key_count += child.key_count;
            node.children.push(child);
        }
        node
    }

    /// Returns the pages that a lookup of `key` visits, from this one to a leaf.
    fn path(&self, key: &str) -> Vec<&Self> {
        let step = |node: &&Self| node.page.records.partition_point(|it| &*it.key <= key);
        std::iter::successors(Some(self), |node| node.children.get(step(node))).collect()
    }
}

/// Draws the trees and the log within `lines`. Returns the first line that it left free, and the legend.
pub(super) fn draw(
    canvas: &mut Canvas<'_>,
    drawing: &EngineDrawing,
    focus: Focus<'_>,
    lines: Range<i32>,
) -> (i32, String) {
    let before = format!("before the {}", drawing.change);
    let trees = match &drawing.before[..] {
        [] => vec![("pages", &drawing.after)],
        _ => vec![(&*before, &drawing.before), ("after", &drawing.after)],
    };
    let log_lines = drawing.log.as_ref().map_or(0, |log| part_height(log) + 1);
    let mut y = lines.start;
    for (index, (label, pages)) in trees.iter().enumerate() {
        // The tree before a change gets the smaller half.
        let share = (lines.end - log_lines - y) / (trees.len() - index) as i32;
        if share > 1 {
            y = draw_tree(canvas, pages, label, focus, y..y + share);
        }
    }
    if let Some(log) = &drawing.log {
        rule(canvas, y, "├", "on disk");
        draw_part(canvas, log, None, focus, y + 1);
    }
    let is_dirty = drawing
        .before
        .iter()
        .chain(&drawing.after)
        .any(|page| page.is_dirty);
    let legend = if is_dirty {
        "* changed in memory, and not yet written to the file"
    } else {
        ""
    };
    (y + log_lines, legend.to_owned())
}

/// Draws one tree below a rule, and returns the first line that it left free.
fn draw_tree(
    canvas: &mut Canvas<'_>,
    pages: &[Part],
    label: &str,
    focus: Focus<'_>,
    lines: Range<i32>,
) -> i32 {
    let root = Node::read(&mut pages.iter(), 0);
    let (path, room) = (root.path(focus.key), lines.len() as i32 - 1);
    // A level needs a line for its pages and one for their links. The top levels give way first.
    let levels = (path.len() as i32).min((room + 1) / 2);
    let (top, leaf) = (path[path.len() - levels as usize], path[path.len() - 1]);
    let mut label = format!("{label}: {}", text::counted(path.len(), "level", "levels"));
    if levels < path.len() as i32 {
        label += &format!(", of which the lowest {levels} are shown");
    }
    rule(canvas, lines.start, "├", &label);

    let inner_lines = if room >= 3 * (levels - 1) + 3 { 2 } else { 1 };
    let above = (levels - 1) * (inner_lines + 1);
    let mut style = Style {
        inner_lines,
        leaf_lines: (room - above).min(LEAF_LINES_MAX),
        opens_changes: true,
    };
    let columns = canvas.width - LEFT;
    style.opens_changes = tile(top, &leaf.leaves, style).span <= columns;
    let leaves = Vec::from_iter(pages.iter().filter(|page| page.kind == PartKind::Leaf));
    let is_wanted = |index: usize| {
        leaves[index].is_changed || leaves[index].records.iter().any(|it| it.is_used)
    };
    let fits = |open: Range<usize>| {
        let is_below_top = top.leaves.start <= open.start && open.end <= top.leaves.end;
        is_below_top && tile(top, &open, style).span <= columns
    };
    let open = window(leaves.len(), leaf.leaves.start, &is_wanted, &fits);

    let tile = tile(top, &open, style);
    let margin = i32::from(room >= above + style.leaf_lines + 2);
    let corner = point(
        LEFT + (columns - tile.span).max(0) / 2,
        lines.start + 1 + margin,
    );
    let path = Vec::from_iter(path.iter().map(|node| node.page));
    paint(canvas, &tile, corner, &path, focus);
    corner.y + above + style.leaf_lines + margin
}

/// Lays out a page, and those of its subtrees that have a leaf in `open`.
fn tile<'a>(node: &Node<'a>, open: &Range<usize>, style: Style) -> Tile<'a> {
    let is_open = |child: &Node<'_>| {
        child.leaves.start < open.end && open.start < child.leaves.end
            || style.opens_changes && child.page.is_changed && !child.children.is_empty()
    };
    let mut children = Vec::new();
    for run in node
        .children
        .chunk_by(|left, right| !is_open(left) && !is_open(right))
    {
        children.push(if is_open(&run[0]) {
            tile(&run[0], open, style)
        } else {
            let count = run.iter().map(|child| child.key_count).sum();
            let words = format!("[{}]", text::counted(count, "key", "keys"));
            Tile::new(None, vec![vec![(words, None)]], Vec::new())
        });
    }
    let height = if node.children.is_empty() {
        style.leaf_lines
    } else {
        style.inner_lines
    };
    Tile::new(
        Some(node.page),
        page_lines(node.page, height as usize),
        children,
    )
}

/// Spreads a page's name and keys over exactly `height` lines.
fn page_lines(page: &Part, height: usize) -> Vec<Vec<(String, Option<&Record>)>> {
    let mut name = page
        .name
        .replace("page ", if height > 1 { "page " } else { "p" });
    name += if page.is_dirty { "*" } else { "" };
    name.extend(page.remark.iter().map(|remark| format!(" {remark}")));
    let mut lines = vec![Vec::new(); height];
    lines[0].push((name, None));
    let first = usize::from(height > 1);
    let per_line = page.records.len().div_ceil(height - first).max(1);
    for (index, record) in page.records.iter().enumerate() {
        // Values are shown only if each key has a line of its own.
        let has_value = height == LEAF_LINES_MAX as usize || record.is_used;
        let words = if has_value {
            cell_text(page, record)
        } else {
            record.key.clone()
        };
        lines[first + index / per_line].push((words, Some(record)));
    }
    lines
}

impl<'a> Tile<'a> {
    fn new(
        page: Option<&'a Part>,
        lines: Vec<Vec<(String, Option<&'a Record>)>>,
        children: Vec<Self>,
    ) -> Self {
        let line_width =
            |line: &Vec<(String, _)>| line.iter().map(|(words, _)| width(words) + 1).sum();
        let width =
            lines.iter().map(line_width).max().unwrap_or(0) + if page.is_some() { 1 } else { -1 };
        let span = children_span(&children).max(width);
        Self {
            page,
            lines,
            width,
            children,
            span,
        }
    }
}

fn children_span(children: &[Tile<'_>]) -> i32 {
    children.iter().map(|child| child.span + 1).sum::<i32>() - 1
}

/// Paints a tile in the middle of its span, then the links to its children, and then the children.
fn paint(
    canvas: &mut Canvas<'_>,
    tile: &Tile<'_>,
    corner: Point,
    path: &[&Part],
    focus: Focus<'_>,
) {
    let left = corner.x + (tile.span - tile.width) / 2;
    let Some(page) = tile.page else {
        canvas.text(point(left, corner.y), &tile.lines[0][0].0, Tint::Dim);
        return;
    };
    let is_on_path = path.iter().any(|visited| std::ptr::eq(*visited, page));
    let hue = if page.is_changed {
        Some(1)
    } else {
        is_on_path.then_some(0)
    };
    let divider = if page.kind == PartKind::Inner {
        "│"
    } else {
        " "
    };
    for (y, line) in (corner.y..).zip(&tile.lines) {
        canvas.fill(point(left, y), tile.width, " ", Ink::Fill(hue));
        // The edge shows the page without colours too.
        canvas.rule(
            point(left, y),
            "▏",
            Ink::Mixed {
                glyph: hue,
                band: hue,
            },
        );
        let mut x = left + 1;
        for (words, record) in line {
            let ink = match record {
                Some(record) if page.kind == PartKind::Leaf && focus.highlights(record) => {
                    Tint::Selected.into()
                }
                Some(_) => Ink::OnBand(hue),
                None => Ink::Mixed {
                    glyph: hue,
                    band: hue,
                },
            };
            if record.is_some() && x > left + 1 {
                canvas.rule(
                    point(x - 1, y),
                    divider,
                    Ink::Mixed {
                        glyph: hue,
                        band: hue,
                    },
                );
            }
            x += canvas.text(point(x, y), words, ink) + 1;
        }
    }

    let y = corner.y + tile.lines.len() as i32;
    let mut x = corner.x + (tile.span - children_span(&tile.children)) / 2;
    let mut ends = Vec::new();
    for child in &tile.children {
        paint(canvas, child, point(x, y + 1), path, focus);
        ends.push(x + child.span / 2);
        x += child.span + 1;
    }
    let (Some(&first), Some(&last)) = (ends.first(), ends.last()) else {
        return;
    };
    // The link leaves the page at its middle, or as near to that as the children reach.
    let middle = (corner.x + tile.span / 2).clamp(first, last);
    for x in first..=last {
        let glyphs = match x {
            _ if first == last => ["│", "│"],
            _ if x == first => ["╭", "├"],
            _ if x == last => ["╮", "┤"],
            _ if ends.contains(&x) => ["┬", "┼"],
            _ => ["─", "┴"],
        };
        canvas.rule(point(x, y), glyphs[usize::from(x == middle)], Tint::Dim);
    }
}
