//! Computes the orderings that must hold in every order that explains the history.
//!
//! These can be derived for registers whose values are written only once, so that each read
//! identifies its write. For two writes `w` and `v` to the same key, and a read `r` that returned
//! the value of `w`, the following rules hold in every sequential order `<`:
//!
//! - If an operation `a` ended before an operation `b` of the same session began, then `a < b`.
//! - `w < r`.
//! - If `v < r`, then `v < w`, because otherwise `v` would have overwritten the value that `r`
//!   found.
//! - If `w < v`, then `r < v`, for the same reason.
//!
//! In addition, a read of the initial value precedes every write to its key. These rules are
//! applied until they reach a fixed point. If an operation then precedes itself, no order exists.
//! Gibbons and Korach (1997, section 4.3) call this the closure of the constraints. Bouajjani,
//! Enea, Guerraoui and Hamza (*On Verifying Causal Consistency*, POPL 2017) show that *causal
//! convergence* is violated exactly when the first three rules lead to a cycle, with the third
//! rule's premise taken from causality alone. This module therefore finds every such violation, and
//! others too.
//!
//! The absence of a cycle does not prove that an order exists, because the possible orders of two
//! pairs of writes may exclude each other. That case is left to the search, which uses the forced
//! orderings as constraints.
//!
//! *Complexity.* Sets of operations are bit sets, so one round takes O(n · e / 64) time for n
//! operations and e edges, and few rounds are needed. This step is skipped for histories with more
//! than [`OPERATIONS_MAX`] operations, whose sets would not fit in memory.

use super::registers::{Cluster, Register, Registers};

/// The maximum number of operations. At this size, the sets take 32 MB in each direction.
pub(super) const OPERATIONS_MAX: usize = 16_384;

/// The result of computing the forced orderings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Forced {
    /// The constraints are contradictory, so no order exists.
    Contradiction,
    /// Pairs of items in which the first must precede the second.
    Pairs(Vec<(u32, u32)>),
}

/// Applies the rules to registers with `items` items in total. Returns `None` if there are too many
/// items.
pub(super) fn find(items: usize, registers: &Registers) -> Option<Forced> {
    if items > OPERATIONS_MAX {
        return None;
    }
    let mut order = Relation::new(items);
    for &(one, other) in registers.session_pairs() {
        order.add(one, other);
    }
    let mut known: Vec<RegisterConstraints> =
        registers.all.iter().map(RegisterConstraints::of).collect();
    for (register, known) in registers.all.iter().zip(&known) {
        for cluster in &known.clusters {
            cluster.add_to(&mut order);
            for &read in &register.initial_reads {
                order.add(read, cluster.write);
            }
        }
    }
    loop {
        if !order.close() {
            return Some(Forced::Contradiction);
        }
        let before = order.count;
        for register in &mut known {
            register.learn(&mut order);
            apply(&register.clusters, &mut order);
        }
        if order.count == before {
            return Some(Forced::Pairs(order.pairs()));
        }
    }
}

/// The known relationships between a register's writes and reads.
///
/// If a written value could also be the initial value, a read of that value is ambiguous. The read
/// is known to have observed the write only if some other write definitely precedes the read, and
/// so has replaced the initial value.
struct RegisterConstraints {
    clusters: Vec<WriteWithReads>,
    /// The clusters whose reads may have found the initial value.
    open: Vec<WriteWithReads>,
}

/// A write and the reads that definitely returned its value.
struct WriteWithReads {
    write: u32,
    reads: Vec<u32>,
}

impl WriteWithReads {
    fn add_to(&self, order: &mut Relation) {
        for &read in &self.reads {
            order.add(self.write, read);
        }
    }
}

impl RegisterConstraints {
    fn of(register: &Register) -> Self {
        let names = |cluster: &Cluster| WriteWithReads {
            write: cluster.write,
            reads: cluster.reads.clone(),
        };
        if !register.may_repeat_initial {
            return Self {
                clusters: register.clusters.iter().map(names).collect(),
                open: Vec::new(),
            };
        }
        let certain = register.clusters.iter().filter(|it| it.is_certain);
        Self {
            clusters: certain
                .map(|cluster| WriteWithReads {
                    write: cluster.write,
                    reads: Vec::new(),
                })
                .collect(),
            open: register.clusters.iter().map(names).collect(),
        }
    }

    /// Resolves ambiguous reads that follow some write, since they cannot have found the initial
    /// value.
    fn learn(&mut self, order: &mut Relation) {
        for open in &mut self.open {
            let writes = &self.clusters;
            let is_later = |read: &u32| writes.iter().any(|it| order.has(it.write, *read));
            let (later, left) = open.reads.iter().partition(|read| is_later(read));
            open.reads = left;
            let later: Vec<u32> = later;
            if later.is_empty() {
                continue;
            }
            for &read in &later {
                order.add(open.write, read);
            }
            match self.clusters.iter_mut().find(|it| it.write == open.write) {
                Some(known) => known.reads.extend(later),
                None => self.clusters.push(WriteWithReads {
                    write: open.write,
                    reads: later,
                }),
            }
        }
    }
}

/// Applies the last two rules in the module documentation to all pairs of writes to a key.
fn apply(clusters: &[WriteWithReads], order: &mut Relation) {
    for WriteWithReads { write, reads } in clusters {
        for other in clusters.iter().map(|it| it.write) {
            if other == *write {
                continue;
            }
            if !order.has(other, *write) && reads.iter().any(|&r| order.has(other, r)) {
                order.add(other, *write);
            }
            if order.has(*write, other) {
                for &read in reads {
                    order.add(read, other);
                }
            }
        }
    }
}

/// A relation on items, with its transitive closure.
#[derive(Debug)]
struct Relation {
    words: usize,
    /// The pairs that were added, indexed by their first item.
    next: Vec<Vec<u32>>,
    /// For each item, a bit set of the items that come after it.
    after: Vec<u64>,
    /// The number of pairs that were added.
    count: usize,
}

impl Relation {
    fn new(items: usize) -> Self {
        let words = items.div_ceil(64);
        Self {
            words,
            next: vec![Vec::new(); items],
            after: vec![0; items * words],
            count: 0,
        }
    }

    fn has(&self, one: u32, other: u32) -> bool {
        let word = self.after[one as usize * self.words + other as usize / 64];
        word >> (other % 64) & 1 == 1
    }

    /// Adds a pair, unless it is already implied. Its consequences are computed when the relation
    /// is closed.
    fn add(&mut self, one: u32, other: u32) {
        if self.has(one, other) {
            return;
        }
        self.after[one as usize * self.words + other as usize / 64] |= 1 << (other % 64);
        self.next[one as usize].push(other);
        self.count += 1;
    }

    /// Computes the transitive closure. Returns `false` if the relation has a cycle.
    fn close(&mut self) -> bool {
        let Some(order) = self.topological() else {
            return false;
        };
        let words = self.words;
        for &n in order.iter().rev() {
            let n = n as usize;
            for at in 0..self.next[n].len() {
                let other = self.next[n][at] as usize;
                for word in 0..words {
                    self.after[n * words + word] |= self.after[other * words + word];
                }
            }
        }
        true
    }

    /// Sorts the items topologically with Kahn's algorithm, or returns `None` if the relation has a
    /// cycle.
    fn topological(&self) -> Option<Vec<u32>> {
        let mut waits = vec![0u32; self.next.len()];
        for &other in self.next.iter().flatten() {
            waits[other as usize] += 1;
        }
        let mut order: Vec<u32> = (0..self.next.len() as u32)
            .filter(|&n| waits[n as usize] == 0)
            .collect();
        let mut at = 0;
        while let Some(&n) = order.get(at) {
            at += 1;
            for &other in &self.next[n as usize] {
                waits[other as usize] -= 1;
                if waits[other as usize] == 0 {
                    order.push(other);
                }
            }
        }
        (order.len() == self.next.len()).then_some(order)
    }

    fn pairs(&self) -> Vec<(u32, u32)> {
        let pairs = (0u32..).zip(&self.next);
        pairs
            .flat_map(|(one, others)| others.iter().map(move |&other| (one, other)))
            .collect()
    }
}
