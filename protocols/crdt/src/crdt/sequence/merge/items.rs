//! The characters that concurrent edits refer to, in the order of the document.
//!
//! Items are the nodes of a treap: a search tree by position that is a heap by priority, and so
//! balanced. The priority is a hash of the node's index. Nodes never move, so an index of
//! characters leads to them, and sums of lengths lead from a node to its position.

use std::collections::BTreeMap;
use std::ops::{Add, Sub};

/// A character: the number of the event that inserted it, or [`BASE`] and an index for those of the
/// text in which the merge started.
pub(super) type CharacterId = u32;

/// The first character of the text in which the merge started.
pub(super) const BASE: CharacterId = 1 << 31;

/// The index of a node.
pub(super) type NodeId = u32;

const NONE: NodeId = NodeId::MAX;

/// Consecutive characters that one run inserted.
#[derive(Clone, Copy, Debug)]
pub(super) struct Item {
    pub(super) first: CharacterId,
    pub(super) length: u32,
    /// The character that the first one was inserted after. Each other one follows its neighbour.
    pub(super) left: Option<CharacterId>,
    /// The character that the first one was inserted before, if that matters for their order.
    pub(super) right: Option<CharacterId>,
    /// What decides between concurrent insertions: a timestamp and the actor.
    pub(super) stamp: (u32, u32),
    pub(super) state: State,
}

/// Which versions contain the characters of an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct State {
    /// Whether the prepared version has the insertion.
    pub(super) is_inserted: bool,
    /// How many deletions the prepared version has: concurrent ones can delete the same character.
    pub(super) deletions: u32,
    /// Whether any version has a deletion.
    pub(super) is_deleted: bool,
}

/// Numbers of characters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Lengths {
    /// With those that are deleted or not yet inserted.
    pub(super) all: u32,
    /// In the text of the prepared version.
    pub(super) prepared: u32,
    /// In the text of the document.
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
    /// The last character.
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
    /// Of the item and the two subtrees.
    sum: Lengths,
}

/// A sequence of items.
#[derive(Clone, Debug)]
pub(super) struct Items {
    nodes: Vec<Node>,
    root: NodeId,
    /// The nodes by their first characters.
    by_character: BTreeMap<CharacterId, NodeId>,
}

impl Items {
    /// A sequence of one item.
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

    /// The lengths of the whole sequence.
    pub(super) fn total(&self) -> Lengths {
        self.sum(self.root)
    }

    /// The node of a character, and the index of the character in it.
    pub(super) fn find(&self, character: CharacterId) -> (NodeId, u32) {
        let mut up_to = self.by_character.range(..=character);
        let (first, node) = up_to.next_back().expect("the character was inserted");
        (*node, character - first)
    }

    /// The node and index of the character at `position` of the prepared text.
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

    /// The lengths of all that precedes an item.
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

    /// The item after this one, or the first of all.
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

    /// Inserts an item after this one, or before all others.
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

    /// Cuts an item before its character at `index`, and returns the second half. The first keeps
    /// the node.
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

    /// Changes the state of `length` characters from `first` on, which must all exist.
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

    /// Updates the sums of a node and all above it.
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

    /// Makes a node the parent of its parent, and keeps the order of the sequence.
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

/// Spreads the indexes of nodes evenly: the finalizer of MurmurHash3, which maps no two to one.
fn priority(node: NodeId) -> u32 {
    let mut hash = node;
    hash = (hash ^ (hash >> 16)).wrapping_mul(0x85eb_ca6b);
    hash = (hash ^ (hash >> 13)).wrapping_mul(0xc2b2_ae35);
    hash ^ (hash >> 16)
}
