//! Knuth's dancing links, which are lists whose nodes can be removed and then restored in reverse
//! order.

pub(super) const NONE: u32 = u32::MAX;

/// Circular doubly linked lists. Each list has a head node that is never removed.
#[derive(Debug, Default)]
pub(super) struct Links {
    next: Vec<u32>,
    previous: Vec<u32>,
}

impl Links {
    /// Creates `count` nodes, each in its own list.
    pub(super) fn new(count: usize) -> Self {
        let alone: Vec<u32> = (0..count)
            .map(|n| u32::try_from(n).expect("histories are counted in 32 bits"))
            .collect();
        Self {
            next: alone.clone(),
            previous: alone,
        }
    }

    /// Appends an unlinked node to the list of `head`.
    pub(super) fn append(&mut self, head: u32, node: u32) {
        let last = self.previous[head as usize];
        self.next[last as usize] = node;
        self.previous[node as usize] = last;
        self.next[node as usize] = head;
        self.previous[head as usize] = node;
    }

    /// Returns the node after `node`, or the head if `node` is last.
    pub(super) fn after(&self, node: u32) -> u32 {
        self.next[node as usize]
    }

    /// Unlinks a node. The node keeps its own links, so that it can be restored.
    pub(super) fn take_out(&mut self, node: u32) {
        let (previous, next) = (self.previous[node as usize], self.next[node as usize]);
        self.next[previous as usize] = next;
        self.previous[next as usize] = previous;
    }

    /// Restores the most recently removed node.
    pub(super) fn put_back(&mut self, node: u32) {
        let (previous, next) = (self.previous[node as usize], self.next[node as usize]);
        self.next[previous as usize] = node;
        self.previous[next as usize] = node;
    }
}
