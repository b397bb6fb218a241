//! The characters that concurrent edits refer to, in document order.
//!
//! Items are stored in a treap: a search tree ordered by position, which stays balanced because it
//! is also a heap ordered by priority. A node's priority is a hash of its index. Nodes never move,
//! so an index can map characters to nodes. A node's position is computed from the subtree lengths.

use std::collections::BTreeMap;
use std::ops::{Add, Sub};

/// A character's ID, which is the number of the event that inserted it. A character in the merge's
/// initial text has the ID [`BASE`] plus its index.
pub(super) type CharacterId = u32;

/// The ID of the first character in the merge's initial text.
pub(super) const BASE: CharacterId = 1 << 31;

/// The index of a node.
pub(super) type NodeId = u32;

const NONE: NodeId = NodeId::MAX;

/// Consecutive characters inserted by a single run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Item {
    pub(super) first: CharacterId,
    pub(super) length: u32,
    /// The character after which the item's first character was inserted. Each remaining character
    /// follows its left neighbour.
    pub(super) left: Option<CharacterId>,
    /// The character before which the item's first character was inserted, if that affects their
    /// order.
    pub(super) right: Option<CharacterId>,
    /// The timestamp and actor, which break ties between concurrent insertions.
    pub(super) stamp: (u32, u32),
    pub(super) state: State,
}

/// Records which versions contain an item's characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct State {
    /// Whether the prepared version includes the insertion.
    pub(super) is_inserted: bool,
    /// The number of deletions in the prepared version. Concurrent edits can delete the same
    /// character more than once.
    pub(super) deletions: u32,
    /// Whether the characters have been deleted in any version.
    pub(super) is_deleted: bool,
}

/// The length of a range of items, measured in three different ways.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Lengths {
    /// The number of characters, including those that are deleted or not yet inserted.
    pub(super) all: u32,
    /// The number of characters visible in the prepared version.
    pub(super) prepared: u32,
    /// The number of characters visible in the document's current text.
    pub(super) current: u32,
}

impl Add for Lengths {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            all: self.all + other.all,
            prepared: self.prepared + other.prepared,
            current: self.current + other.current,
        }
    }
}

impl Sub for Lengths {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self {
            all: self.all - other.all,
            prepared: self.prepared - other.prepared,
            current: self.current - other.current,
        }
    }
}

impl Item {
    /// Returns the ID of the item's last character.
    pub(super) fn last(&self) -> CharacterId {
        self.first + self.length - 1
    }

    fn lengths(&self) -> Lengths {
        let is_prepared = self.state.is_inserted && self.state.deletions == 0;
        Lengths {
            all: self.length,
            prepared: if is_prepared { self.length } else { 0 },
            current: if self.state.is_deleted {
                0
            } else {
                self.length
            },
        }
    }
}

#[derive(Clone, Debug)]
struct Node {
    item: Item,
    parent: NodeId,
    left: NodeId,
    right: NodeId,
    /// The total lengths of this item and both subtrees.
    sum: Lengths,
}

/// A sequence of items.
#[derive(Clone, Debug)]
pub(super) struct Items {
    nodes: Vec<Node>,
    root: NodeId,
    /// Maps the first character of each item to its node.
    by_character: BTreeMap<CharacterId, NodeId>,
}

impl Items {
    /// Creates a sequence containing a single item.
    pub(super) fn new(item: Item) -> Self {
        let mut items = Self {
            nodes: Vec::new(),
            root: 0,
            by_character: BTreeMap::new(),
        };
        items.add_node(item, NONE);
        items
    }

    pub(super) fn item(&self, node: NodeId) -> &Item {
        &self.nodes[node as usize].item
    }

    /// Returns the lengths of the whole sequence.
    pub(super) fn total(&self) -> Lengths {
        self.sum(self.root)
    }

    /// Returns the node that holds `character`, and the character's index within that node.
    pub(super) fn find(&self, character: CharacterId) -> (NodeId, u32) {
        let mut up_to = self.by_character.range(..=character);
        let (first, node) = up_to.next_back().expect("the character was inserted");
        (*node, character - first)
    }

    /// Returns the node that holds the character at `position` in the prepared text, and the
    /// character's index within that node.
    pub(super) fn find_prepared(&self, mut position: u32) -> (NodeId, u32) {
        let mut node = self.root;
        loop {
            let Node {
                item, left, right, ..
            } = &self.nodes[node as usize];
            let before = self.sum(*left).prepared;
            let own = item.lengths().prepared;
            if position < before {
                node = *left;
            } else if position < before + own {
                return (node, position - before);
            } else {
                position -= before + own;
                node = *right;
            }
        }
    }

    /// Returns the total lengths of the items before `node`.
    pub(super) fn before(&self, node: NodeId) -> Lengths {
        let mut before = self.sum(self.nodes[node as usize].left);
        let mut child = node;
        let mut parent = self.nodes[node as usize].parent;
        while parent != NONE {
            let above = &self.nodes[parent as usize];
            if above.right == child {
                before = before + (above.sum - self.sum(child));
            }
            (child, parent) = (parent, above.parent);
        }
        before
    }

    /// Returns the node after `node`, or the first node if `node` is `None`.
    pub(super) fn following(&self, node: Option<NodeId>) -> Option<NodeId> {
        let Some(node) = node else {
            return Some(self.leftmost(self.root));
        };
        let right = self.nodes[node as usize].right;
        if right != NONE {
            return Some(self.leftmost(right));
        }
        let mut child = node;
        let mut parent = self.nodes[node as usize].parent;
        while parent != NONE && self.nodes[parent as usize].right == child {
            (child, parent) = (parent, self.nodes[parent as usize].parent);
        }
        (parent != NONE).then_some(parent)
    }

    /// Inserts an item after `node`, or at the start if `node` is `None`.
    pub(super) fn insert_after(&mut self, node: Option<NodeId>, item: Item) -> NodeId {
        let (parent, is_left) = match node {
            None => (self.leftmost(self.root), true),
            Some(node) => match self.nodes[node as usize].right {
                NONE => (node, false),
                right => (self.leftmost(right), true),
            },
        };
        let new = self.add_node(item, parent);
        let parent = &mut self.nodes[parent as usize];
        if is_left {
            parent.left = new;
        } else {
            parent.right = new;
        }
        self.update_sums(new);
        while self.is_above_parent(new) {
            self.rotate_up(new);
        }
        new
    }

    /// Splits an item before the character at `index`, and returns the node of the second half. The
    /// first half stays in the original node.
    pub(super) fn split(&mut self, node: NodeId, index: u32) -> NodeId {
        let first = &mut self.nodes[node as usize].item;
        let mut second = *first;
        first.length = index;
        second.length -= index;
        second.first += index;
        second.left = Some(second.first - 1);
        second.right = None; // What follows was there before the neighbour, and not inserted after it.
        second.stamp.0 += index;
        self.update_sums(node);
        self.insert_after(Some(node), second)
    }

    /// Changes the state of `length` characters starting at `first`. All of them must exist.
    pub(super) fn change(&mut self, first: CharacterId, length: u32, change: impl Fn(&mut State)) {
        let end = first + length;
        let mut next = first;
        while next < end {
            let (mut node, index) = self.find(next);
            if index > 0 {
                node = self.split(node, index);
            }
            if self.item(node).length > end - next {
                self.split(node, end - next);
            }
            next += self.item(node).length;
            change(&mut self.nodes[node as usize].item.state);
            self.update_sums(node);
        }
    }

    fn add_node(&mut self, item: Item, parent: NodeId) -> NodeId {
        let id = self.nodes.len() as NodeId;
        self.by_character.insert(item.first, id);
        self.nodes.push(Node {
            item,
            parent,
            left: NONE,
            right: NONE,
            sum: item.lengths(),
        });
        id
    }

    fn sum(&self, node: NodeId) -> Lengths {
        let node = self.nodes.get(node as usize);
        node.map_or_else(Lengths::default, |node| node.sum)
    }

    fn leftmost(&self, mut node: NodeId) -> NodeId {
        while self.nodes[node as usize].left != NONE {
            node = self.nodes[node as usize].left;
        }
        node
    }

    fn update_sum(&mut self, node: NodeId) {
        let Node {
            item, left, right, ..
        } = &self.nodes[node as usize];
        let sum = item.lengths() + self.sum(*left) + self.sum(*right);
        self.nodes[node as usize].sum = sum;
    }

    /// Recomputes the subtree lengths of a node and all its ancestors.
    fn update_sums(&mut self, mut node: NodeId) {
        while node != NONE {
            self.update_sum(node);
            node = self.nodes[node as usize].parent;
        }
    }

    fn is_above_parent(&self, node: NodeId) -> bool {
        let parent = self.nodes[node as usize].parent;
        parent != NONE && priority(node) > priority(parent)
    }

    /// Rotates a node above its parent, preserving the order of the sequence.
    fn rotate_up(&mut self, node: NodeId) {
        let parent = self.nodes[node as usize].parent;
        let above = self.nodes[parent as usize].parent;
        let is_left = self.nodes[parent as usize].left == node;
        let inner = if is_left {
            std::mem::replace(&mut self.nodes[node as usize].right, parent)
        } else {
            std::mem::replace(&mut self.nodes[node as usize].left, parent)
        };
        let old_parent = &mut self.nodes[parent as usize];
        old_parent.parent = node;
        if is_left {
            old_parent.left = inner;
        } else {
            old_parent.right = inner;
        }
        if inner != NONE {
            self.nodes[inner as usize].parent = parent;
        }
        self.nodes[node as usize].parent = above;
        if above == NONE {
            self.root = node;
        } else if self.nodes[above as usize].left == parent {
            self.nodes[above as usize].left = node;
        } else {
            self.nodes[above as usize].right = node;
        }
        self.update_sum(parent);
        self.update_sum(node);
    }
}

/// Hashes a node index with the MurmurHash3 finalizer, which spreads values evenly and has no
/// collisions.
fn priority(node: NodeId) -> u32 {
    let mut hash = node;
    hash = (hash ^ (hash >> 16)).wrapping_mul(0x85eb_ca6b);
    hash = (hash ^ (hash >> 13)).wrapping_mul(0xc2b2_ae35);
    hash ^ (hash >> 16)
}
