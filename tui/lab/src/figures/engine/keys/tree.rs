//! Draws the pages of a B-tree. The leaves around the focus are open, and each run of other subtrees
//! folds into a count of its keys.

use std::ops::Range;

use seedbed_text::words::counted;
use seedbed_view::view::keys::{KeysView, Part, PartKind, Record};

use super::rows::{draw_part, part_height};
use super::{Focus, rule, window};
use crate::figures::canvas::{Canvas, Point, point, width};
use crate::theme::{Ink, Tint};

/// The first column inside the frame that a tree may use.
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
    detail: Detail,
    /// Whether the pages' remarks differ, so that each page shows its own.
    has_remarks: bool,
}

/// How much is drawn above the leaves, from the widest to the narrowest.
#[derive(Clone, Copy, PartialEq)]
enum Detail {
    /// Every changed inner page, even if none of its leaves is open.
    Changes,
    /// The pages above the open leaves.
    Paths,
    /// Those pages without their separators.
    Names,
}

/// An open page or a folded run of subtrees, with its size.
struct Tile<'a> {
    page: Option<&'a Part>,
    /// The words of each line, each with its record if it has one.
    lines: Vec<Vec<(String, Option<&'a Record>)>>,
    width: i32,
    children: Vec<Tile<'a>>,
    /// Its left edge, relative to its parent's.
    x: i32,
    /// The columns that it and its descendants occupy on each level, relative to its left edge.
    outline: Vec<Range<i32>>,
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
    drawing: &KeysView,
    focus: Focus<'_>,
    lines: Range<i32>,
) -> (i32, String) {
    let log_lines = drawing.log.as_ref().map_or(0, |log| part_height(log) + 1);
    let (mut y, end) = (lines.start, lines.end - log_lines);
    if !drawing.before.is_empty() {
        // The tree as it is now gets two lines for each level, even if that is more than half.
        let levels = Node::read(&mut drawing.after.iter(), 0).path("").len() as i32;
        let share = ((end - y) / 2).min(end - y - 2 * levels);
        let label = format!("before the {}", drawing.change);
        y = draw_tree(canvas, &drawing.before, &label, focus, y..y + share);
    }
    let label = if drawing.before.is_empty() {
        "pages"
    } else {
        "after"
    };
    y = draw_tree(canvas, &drawing.after, label, focus, y..end);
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
    if lines.len() < 2 {
        return lines.start;
    }
    let root = Node::read(&mut pages.iter(), 0);
    let (path, room) = (root.path(focus.key), lines.len() as i32 - 1);
    // A level needs a line for its pages and one for their links. The top levels are omitted first.
    let levels = (path.len() as i32).min((room + 1) / 2);
    let (top, leaf) = (path[path.len() - levels as usize], path[path.len() - 1]);
    let mut label = format!("{label}: {}", counted(path.len(), "level"));
    if levels < path.len() as i32 {
        label += &format!(", of which the lowest {levels} are shown");
    }
    rule(canvas, lines.start, "├", &label);
    let is_common = pages.len() > 1 && pages.iter().all(|page| page.remark == pages[0].remark);
    let common = pages[0].remark.as_ref().filter(|_| is_common);
    if let Some(remark) = common {
        let mark = remark.sign.mark(format!("all pages {} ", remark.words));
        canvas.mark(point(width(&label) + 4, lines.start), &mark);
    }

    let inner_lines = if room >= 3 * (levels - 1) + 3 { 2 } else { 1 };
    let above = (levels - 1) * (inner_lines + 1);
    let mut style = Style {
        inner_lines,
        leaf_lines: (room - above).min(LEAF_LINES_MAX),
        detail: Detail::Changes,
        has_remarks: common.is_none(),
    };
    let columns = canvas.width - LEFT;
    let is_narrow = |tile: Tile<'_>| tile.extent().len() as i32 <= columns;
    for narrower in [Detail::Paths, Detail::Names] {
        if !is_narrow(tile(top, &leaf.leaves, style)) {
            style.detail = narrower;
        }
    }
    let leaves = Vec::from_iter(pages.iter().filter(|page| page.kind == PartKind::Leaf));
    let is_wanted = |index: usize| {
        leaves[index].is_changed || leaves[index].records.iter().any(|it| it.is_used)
    };
    let fits = |open: Range<usize>| {
        let is_below_top = top.leaves.start <= open.start && open.end <= top.leaves.end;
        is_below_top && is_narrow(tile(top, &open, style))
    };
    let open = window(leaves.len(), leaf.leaves.start, &is_wanted, &fits);

    let tile = tile(top, &open, style);
    let margin = i32::from(room >= above + style.leaf_lines + 2);
    let extent = tile.extent();
    let left = LEFT + (columns - extent.len() as i32).max(0) / 2 - extent.start;
    let corner = point(left, lines.start + 1 + margin);
    let path = Vec::from_iter(path.iter().map(|node| node.page));
    paint(canvas, &tile, corner, &path, focus);
    corner.y + above + style.leaf_lines + margin
}

/// Lays out a page, and those of its subtrees that have a leaf in `open`.
fn tile<'a>(node: &Node<'a>, open: &Range<usize>, style: Style) -> Tile<'a> {
    let is_open = |child: &Node<'_>| {
        child.leaves.start < open.end && open.start < child.leaves.end
            || style.detail == Detail::Changes
                && child.page.is_changed
                && !child.children.is_empty()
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
            let words = match style.detail {
                Detail::Names => format!("[{count}]"),
                _ => format!("[{}]", counted(count, "key")),
            };
            Tile::new(None, vec![vec![(words, None)]], Vec::new())
        });
    }
    let height = if node.children.is_empty() {
        style.leaf_lines
    } else {
        style.inner_lines
    };
    let mut lines = page_lines(node.page, height as usize, style);
    if style.detail == Detail::Names && !children.is_empty() {
        lines
            .iter_mut()
            .for_each(|line| line.retain(|(_, record)| record.is_none()));
    }
    Tile::new(Some(node.page), lines, children)
}

/// Spreads a page's name and keys over exactly `height` lines.
fn page_lines(page: &Part, height: usize, style: Style) -> Vec<Vec<(String, Option<&Record>)>> {
    let is_cramped =
        height == 1 && (page.kind == PartKind::Leaf || style.detail != Detail::Changes);
    let mut name = if is_cramped {
        format!("p{}", page.number)
    } else {
        page.name.clone()
    };
    name += if page.is_dirty { "*" } else { "" };
    name.extend(
        page.remark
            .iter()
            .filter(|_| style.has_remarks)
            .map(|remark| format!(" {remark}")),
    );
    let mut lines = vec![Vec::new(); height];
    lines[0].push((name, None));
    let first = usize::from(height > 1);
    let per_line = page.records.len().div_ceil(height - first).max(1);
    for (index, record) in page.records.iter().enumerate() {
        // Values are shown only if each key has a line of its own.
        let has_value = height == LEAF_LINES_MAX as usize || record.is_used;
        let words = if has_value {
            page.spell(record)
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
        mut children: Vec<Self>,
    ) -> Self {
        let line_width =
            |line: &Vec<(String, _)>| line.iter().map(|(words, _)| width(words) + 1).sum();
        let width =
            lines.iter().map(line_width).max().unwrap_or(0) + if page.is_some() { 1 } else { -1 };
        // Each child moves up to its left siblings until one of its levels would touch theirs.
        let mut below: Vec<Range<i32>> = Vec::new();
        for child in &mut children {
            let overlaps = below.iter().zip(&child.outline);
            child.x = overlaps
                .map(|(placed, own)| placed.end + 1 - own.start)
                .max()
                .unwrap_or(0);
            for (level, own) in child.outline.iter().enumerate() {
                match below.get_mut(level) {
                    Some(placed) => placed.end = child.x + own.end,
                    None => below.push(child.x + own.start..child.x + own.end),
                }
            }
        }
        // Then the row of children is centred below the tile.
        let shift = below
            .first()
            .map_or(0, |row| (width - row.start - row.end) / 2);
        children.iter_mut().for_each(|child| child.x += shift);
        let below = below
            .into_iter()
            .map(|row| row.start + shift..row.end + shift);
        let outline = Vec::from_iter(std::iter::once(0..width).chain(below));
        Self {
            page,
            lines,
            width,
            children,
            x: 0,
            outline,
        }
    }

    /// Returns the columns that the tile takes together with everything below it.
    fn extent(&self) -> Range<i32> {
        let join =
            |all: Range<i32>, row: &Range<i32>| all.start.min(row.start)..all.end.max(row.end);
        self.outline.iter().fold(0..0, join)
    }
}

/// Paints a tile, its children, and the links to them.
fn paint(
    canvas: &mut Canvas<'_>,
    tile: &Tile<'_>,
    corner: Point,
    path: &[&Part],
    focus: Focus<'_>,
) {
    let left = corner.x;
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
    let frame_ink = Ink::Mixed {
        glyph: hue,
        band: hue,
    };
    let divider = if page.kind == PartKind::Inner {
        "│"
    } else {
        " "
    };
    for (y, line) in (corner.y..).zip(&tile.lines) {
        canvas.fill(point(left, y), tile.width, " ", Ink::Fill(hue));
        // The edge keeps the page visible without colour.
        canvas.rule(point(left, y), "▏", frame_ink);
        let mut x = left + 1;
        for (words, record) in line {
            let ink = match record {
                Some(record) if page.kind == PartKind::Leaf && focus.highlights(record) => {
                    Tint::Selected.into()
                }
                Some(_) => Ink::OnBand(hue),
                None => frame_ink,
            };
            if record.is_some() && x > left + 1 {
                canvas.rule(point(x - 1, y), divider, frame_ink);
            }
            x += canvas.text(point(x, y), words, ink) + 1;
        }
    }

    let y = corner.y + tile.lines.len() as i32;
    let mut ends = Vec::new();
    for child in &tile.children {
        paint(canvas, child, point(left + child.x, y + 1), path, focus);
        ends.push(left + child.x + child.width / 2);
    }
    let (Some(&first), Some(&last)) = (ends.first(), ends.last()) else {
        return;
    };
    // The link leaves the page at its middle, or as near to that as the children reach.
    let middle = (left + tile.width / 2).clamp(first, last);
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
