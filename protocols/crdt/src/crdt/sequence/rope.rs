//! A rope, which stores text as a balanced tree of short strings.
//!
//! Clones share all nodes. An edit copies only the shared nodes on its path.

use std::ops::Range;
use std::sync::Arc;

use super::run::byte_offset;

/// The leaf size, in bytes, above which a leaf is split.
const LEAF_BYTES_MAX: usize = 1024;

/// The number of children above which an inner node is split.
const CHILDREN_MAX: usize = 16;

/// Text that can be edited at any position. Positions are counted in characters (Unicode scalar
/// values).
#[derive(Clone, Debug, Default)]
pub(super) struct Rope {
    root: Subtree,
}

#[derive(Clone, Debug, Default)]
struct Subtree {
    characters: usize,
    node: Arc<Node>,
}

/// A node of the rope. All leaves are at the same depth, and only the root can be an empty leaf.
#[derive(Clone, Debug)]
enum Node {
    Leaf(String),
    Inner(Vec<Subtree>),
}

impl Default for Node {
    fn default() -> Self {
        Self::Leaf(String::new())
    }
}

impl Rope {
    /// Returns the number of characters.
    pub(super) fn len(&self) -> usize {
        self.root.characters
    }

    /// Replaces the characters from `start` to `end` with `text`, which is `characters` characters
    /// long.
    pub(super) fn replace(&mut self, start: usize, end: usize, text: &str, characters: usize) {
        if self.root.replace_in_leaf(start..end, text, characters) {
            return;
        }
        self.remove(start, end);
        if characters > 0 {
            self.insert(start, text, characters);
        }
    }

    fn insert(&mut self, position: usize, text: &str, characters: usize) {
        let mut siblings = self.root.insert(position, text, characters);
        while !siblings.is_empty() {
            let first = std::mem::take(&mut self.root);
            siblings.insert(0, first);
            self.root = Subtree::inner(siblings);
            siblings = self.root.split();
        }
    }

    fn remove(&mut self, start: usize, end: usize) {
        if start == 0 && end == self.len() {
            *self = Self::default();
        } else if start < end {
            self.root.remove(start, end);
        }
        while let Node::Inner(children) = &*self.root.node
            && let [only] = children.as_slice()
        {
            self.root = only.clone();
        }
    }

    /// Appends the characters from `start` to `end` to `out`.
    pub(super) fn copy_range(&self, start: usize, end: usize, out: &mut String) {
        if start < end {
            self.root.copy_range(start, end, out);
        }
    }
}

impl Subtree {
    fn leaf(text: String) -> Self {
        Self {
            characters: text.chars().count(),
            node: Arc::new(Node::Leaf(text)),
        }
    }

    fn inner(children: Vec<Self>) -> Self {
        Self {
            characters: children.iter().map(|child| child.characters).sum(),
            node: Arc::new(Node::Inner(children)),
        }
    }

    /// Replaces the characters in `range` if they are all in one leaf and `text` fits in that leaf.
    /// This is nearly always the case, and the replacement then needs only one descent of the tree.
    fn replace_in_leaf(&mut self, range: Range<usize>, text: &str, characters: usize) -> bool {
        let removed = range.len();
        let is_replaced = match Arc::make_mut(&mut self.node) {
            Node::Leaf(leaf) => {
                let from = offset_in_leaf(leaf, self.characters, range.start);
                let rest = self.characters - range.start;
                let to = from + offset_in_leaf(&leaf[from..], rest, removed);
                let length = leaf.len() - (to - from) + text.len();
                let has_room = (1..=LEAF_BYTES_MAX).contains(&length);
                if has_room {
                    leaf.drain(from..to);
                    leaf.insert_str(from, text);
                }
                has_room
            }
            Node::Inner(children) => {
                let (index, start) = child_at(children, range.start, removed.min(1));
                let child = &mut children[index];
                let range = start..start + removed;
                range.end <= child.characters && child.replace_in_leaf(range, text, characters)
            }
        };
        if is_replaced {
            self.characters = self.characters - removed + characters;
        }
        is_replaced
    }

    /// Inserts `text`. If this subtree grows too large, splits it and returns the new siblings that
    /// must follow it.
    fn insert(&mut self, position: usize, text: &str, characters: usize) -> Vec<Self> {
        let length_before = self.characters;
        self.characters += characters;
        match Arc::make_mut(&mut self.node) {
            Node::Leaf(leaf) => {
                let offset = offset_in_leaf(leaf, length_before, position);
                leaf.insert_str(offset, text);
                if leaf.len() <= LEAF_BYTES_MAX {
                    return Vec::new();
                }
            }
            Node::Inner(children) => {
                let (index, position) = child_at(children, position, 0);
                let siblings = children[index].insert(position, text, characters);
                if siblings.is_empty() {
                    return siblings;
                }
                children.splice(index + 1..index + 1, siblings);
                if children.len() <= CHILDREN_MAX {
                    return Vec::new();
                }
            }
        }
        self.split()
    }

    /// Keeps as much as fits in one node, and returns the rest as new subtrees.
    fn split(&mut self) -> Vec<Self> {
        let mut parts: Vec<Self> = match Arc::make_mut(&mut self.node) {
            Node::Leaf(text) if text.len() > LEAF_BYTES_MAX => split_text(text),
            Node::Inner(children) if children.len() > CHILDREN_MAX => {
                let part_count = children.len().div_ceil(CHILDREN_MAX);
                let part_length = children.len().div_ceil(part_count);
                let parts = children.chunks(part_length);
                parts.map(|part| Self::inner(part.to_vec())).collect()
            }
            Node::Leaf(_) | Node::Inner(_) => return Vec::new(),
        };
        *self = parts.remove(0);
        parts
    }

    /// Removes the characters from `start` to `end`, which must not cover the whole subtree.
    fn remove(&mut self, start: usize, end: usize) {
        let length_before = self.characters;
        self.characters -= end - start;
        match Arc::make_mut(&mut self.node) {
            Node::Leaf(text) => {
                let from = offset_in_leaf(text, length_before, start);
                let to = from + offset_in_leaf(&text[from..], length_before - start, end - start);
                text.drain(from..to);
            }
            Node::Inner(children) => {
                let mut offset = 0;
                let mut first_changed: Option<usize> = None;
                let mut index = 0;
                children.retain_mut(|child| {
                    let length = child.characters;
                    let from = start.clamp(offset, offset + length) - offset;
                    let to = end.clamp(offset, offset + length) - offset;
                    offset += length;
                    if from < to {
                        first_changed.get_or_insert(index);
                        if to - from == length {
                            return false;
                        }
                        child.remove(from, to);
                    }
                    index += 1;
                    true
                });
                // The children trimmed at either end of the range, and their neighbours, may now be
                // small enough to merge.
                let first = first_changed.unwrap_or(0).saturating_sub(1);
                for left in (first..=first + 2).rev() {
                    merge_small(children, left);
                }
            }
        }
    }

    fn copy_range(&self, start: usize, end: usize, out: &mut String) {
        match &*self.node {
            Node::Leaf(text) => {
                let from = offset_in_leaf(text, self.characters, start);
                let to = from + offset_in_leaf(&text[from..], self.characters - start, end - start);
                out.push_str(&text[from..to]);
            }
            Node::Inner(children) => {
                let mut offset = 0;
                for child in children {
                    let length = child.characters;
                    let from = start.clamp(offset, offset + length) - offset;
                    let to = end.clamp(offset, offset + length) - offset;
                    offset += length;
                    if from < to {
                        child.copy_range(from, to, out);
                    }
                }
            }
        }
    }
}

/// Returns the index of the first child that extends at least `after` characters beyond `position`,
/// together with the position relative to that child.
fn child_at(children: &[Subtree], mut position: usize, after: usize) -> (usize, usize) {
    for (index, child) in children.iter().enumerate() {
        if position + after <= child.characters {
            return (index, position);
        }
        position -= child.characters;
    }
    panic!("{position} characters beyond the end of a rope");
}

/// Splits `text` into leaves of roughly equal length.
fn split_text(text: &str) -> Vec<Subtree> {
    // The new leaves are only partly filled so that they have room to grow.
    let part_count = text.len().div_ceil(LEAF_BYTES_MAX * 3 / 4);
    let part_bytes = text.len().div_ceil(part_count);
    let mut parts = Vec::with_capacity(part_count);
    let mut rest = text;
    while !rest.is_empty() {
        let mut end = part_bytes.min(rest.len());
        while !rest.is_char_boundary(end) {
            end -= 1;
        }
        let (part, after) = rest.split_at(end);
        parts.push(Subtree::leaf(part.to_owned()));
        rest = after;
    }
    parts
}

/// Merges the child at `left` with the next child, if there is one and together they fill at most
/// half a node.
fn merge_small(children: &mut Vec<Subtree>, left: usize) {
    let Some([first, second]) = children.get(left..).and_then(|rest| rest.first_chunk()) else {
        return;
    };
    let fits = match (&*first.node, &*second.node) {
        (Node::Leaf(first), Node::Leaf(second)) => first.len() + second.len() <= LEAF_BYTES_MAX / 2,
        (Node::Inner(first), Node::Inner(second)) => first.len() + second.len() <= CHILDREN_MAX / 2,
        _ => false,
    };
    if !fits {
        return;
    }
    let second = children.remove(left + 1);
    let first = &mut children[left];
    first.characters += second.characters;
    match (Arc::make_mut(&mut first.node), &*second.node) {
        (Node::Leaf(first), Node::Leaf(second)) => first.push_str(second),
        (Node::Inner(first), Node::Inner(second)) => first.extend_from_slice(second),
        _ => unreachable!("all leaves have the same depth"),
    }
}

/// Returns the byte offset of the character at `position` in `text`, which is `characters`
/// characters long.
fn offset_in_leaf(text: &str, characters: usize, position: usize) -> usize {
    if text.len() == characters {
        position // All characters have one byte.
    } else {
        byte_offset(text, position)
    }
}
