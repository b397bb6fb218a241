//! A heuristic that finds an order by making greedy attempts and learning from their failures.
//!
//! Most sequentially consistent histories have many legal orders, and a store with a single log
//! stays close to real-time order. The walk therefore applies operations one at a time, earliest
//! first. It applies a read as soon as possible, and a write as soon as no remaining read needs the
//! value that it replaces. This can end in a deadlock, called a *knot*:
//!
//! ```text
//!   x holds 1, and c has yet to read it, but first has to read y = 2      writing y = 2 waits for d
//!   y holds 1, and d has yet to read it, but first has to read x = 2      writing x = 2 waits for c
//! ```
//!
//! In every knot, some write was applied too early. Here, either x = 2 must precede x = 1, or y = 2
//! must precede y = 1. A fixed pseudo-random sequence chooses one of these orderings, and it is
//! recorded. The walk continues as if that ordering had been followed, in order to find the other
//! knots, and then restarts with everything that it has learned. A walk without any knot has found
//! a legal order.
//!
//! This is a local search, like those used for satisfiability (Selman, Kautz and Cohen, *Noise
//! Strategies for Improving Local Search*, AAAI 1994). It can find an order, but can never prove
//! that none exists. Each walk takes time linear in the number of known pairs.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use seedbed_ordered::SortedMap;

use crate::checkers::linearizable::Item;
use crate::checkers::models::table::mix;

use super::registers::Registers;

/// The number of attempts after which the learned orderings are discarded and writes are tried in a
/// different order.
const WALKS_PER_START: u64 = 24;

const NONE: u32 = u32::MAX;

/// The items and ordering constraints, in the form that the walk uses.
#[derive(Debug)]
pub(super) struct Greedy {
    /// For each item, the cluster that it writes or reads, if any.
    cluster_of: Vec<u32>,
    clusters: Vec<Cluster>,
    next: Vec<Vec<u32>>,
    before: Vec<Vec<u32>>,
    /// For each register, the cluster of its initial value.
    initial: Vec<u32>,
    /// The real-time span of the history, which scales the random changes to the order of writes.
    span: u32,
}

#[derive(Debug)]
struct Cluster {
    register: u32,
    /// The cluster's write, or [`NONE`] for the initial value.
    write: u32,
    reads: Vec<u32>,
    due: u32,
}

/// The orderings learned from deadlocks. Each is keyed by its two items, with the smaller first.
type Learned = SortedMap<(u32, u32), (u32, u32)>;

impl Greedy {
    /// Prepares a walk over the registers of `items`, with the known ordering constraints in
    /// `pairs`.
    pub(super) fn new(items: &[Item], registers: &Registers, pairs: &[(u32, u32)]) -> Self {
        let mut greedy = Self {
            cluster_of: vec![NONE; items.len()],
            clusters: Vec::new(),
            next: vec![Vec::new(); items.len()],
            before: vec![Vec::new(); items.len()],
            initial: Vec::new(),
            span: 1,
        };
        for (register, known) in (0u32..).zip(&registers.all) {
            greedy.initial.push(greedy.clusters.len() as u32);
            greedy.add(items, register, NONE, &known.initial_reads);
            for cluster in &known.clusters {
                greedy.add(items, register, cluster.write, &cluster.reads);
            }
        }
        for &(one, other) in pairs {
            greedy.next[one as usize].push(other);
            greedy.before[other as usize].push(one);
        }
        greedy
    }

    fn add(&mut self, items: &[Item], register: u32, write: u32, reads: &[u32]) {
        let number = self.clusters.len() as u32;
        let members = reads
            .iter()
            .copied()
            .chain((write != NONE).then_some(write));
        let mut due = u32::MAX;
        for n in members {
            self.cluster_of[n as usize] = number;
            due = due.min(items[n as usize].due);
            self.span = self.span.max(items[n as usize].invoked);
        }
        self.clusters.push(Cluster {
            register,
            write,
            reads: reads.to_vec(),
            due,
        });
    }

    /// Looks for an order using at most `walks` walks and `states_max` states, where each applied
    /// write counts as one state. Returns whether an order was found, and the number of states
    /// used.
    pub(super) fn finds_order(&self, walks: u64, states_max: u64) -> (bool, u64) {
        let mut learned = Learned::new();
        let mut states = 0;
        for number in 0..walks {
            if number % WALKS_PER_START == 0 {
                learned.clear();
            }
            let mut walk = Walk::new(self, &learned, number);
            let is_whole = walk.run();
            states += walk.made;
            let knots = walk.knots;
            if is_whole && knots.is_empty() {
                return (true, states);
            }
            if states >= states_max {
                break;
            }
            if !is_whole {
                // The learned pairs contradict each other or the known constraints.
                learned.clear();
            }
            for (first, second) in knots {
                let pair = (first.min(second), first.max(second));
                learned.insert(pair, (first, second));
            }
        }
        (false, states)
    }

    /// Returns the sort key of a write. Writes start in real-time order, and are perturbed more
    /// with each restart.
    fn urgency(&self, write: u32, walk: u64) -> u64 {
        let due = u64::from(self.clusters[self.cluster_of[write as usize] as usize].due);
        let start = walk / WALKS_PER_START;
        let shift = u64::from(self.span) * start / 64;
        due + mix(u64::from(write), start) % (shift + 1)
    }

    fn is_write(&self, n: u32) -> bool {
        let cluster = self.cluster_of[n as usize];
        cluster != NONE && self.clusters[cluster as usize].write == n
    }
}

/// One pass over all items.
struct Walk<'a> {
    greedy: &'a Greedy,
    number: u64,
    /// The learned pairs, indexed by their first item. `learned_before` indexes them by their
    /// second item.
    learned_next: SortedMap<u32, Vec<u32>>,
    learned_before: SortedMap<u32, Vec<u32>>,
    waits: Vec<u32>,
    is_done: Vec<bool>,
    done: usize,
    /// The number of remaining reads in each cluster. `holds` gives the current cluster of each
    /// register.
    reads_left: Vec<usize>,
    holds: Vec<u32>,
    /// The writes that are blocked until no remaining read needs the current value of their
    /// register.
    blocked: Vec<Vec<u32>>,
    ready: Vec<u32>,
    writes: BinaryHeap<Reverse<(u64, u32)>>,
    knots: Vec<(u32, u32)>,
    made: u64,
}

impl<'a> Walk<'a> {
    fn new(greedy: &'a Greedy, learned: &Learned, number: u64) -> Self {
        let mut waits: Vec<u32> = greedy.before.iter().map(|it| it.len() as u32).collect();
        let mut learned_next: SortedMap<u32, Vec<u32>> = SortedMap::new();
        let mut learned_before: SortedMap<u32, Vec<u32>> = SortedMap::new();
        for &(first, second) in learned.values() {
            learned_next.entry(first).or_default().push(second);
            learned_before.entry(second).or_default().push(first);
            waits[second as usize] += 1;
        }
        let ready = (0..waits.len() as u32).filter(|&n| waits[n as usize] == 0);
        Self {
            greedy,
            number,
            learned_next,
            learned_before,
            ready: ready.collect(),
            is_done: vec![false; waits.len()],
            done: 0,
            waits,
            reads_left: greedy.clusters.iter().map(|it| it.reads.len()).collect(),
            holds: greedy.initial.clone(),
            blocked: vec![Vec::new(); greedy.initial.len()],
            writes: BinaryHeap::new(),
            knots: Vec::new(),
            made: 0,
        }
    }

    /// Runs the walk, and returns whether it applied every item, possibly after breaking deadlocks.
    fn run(&mut self) -> bool {
        loop {
            self.settle();
            if let Some(Reverse((_, write))) = self.writes.pop() {
                self.write(write);
            } else if self.done == self.is_done.len() {
                return true;
            } else if !self.cut_knot() {
                return false;
            }
        }
    }

    /// Applies every item that is ready, except for writes.
    fn settle(&mut self) {
        while let Some(n) = self.ready.pop() {
            if self.greedy.is_write(n) {
                let urgency = self.greedy.urgency(n, self.number);
                self.writes.push(Reverse((urgency, n)));
                continue;
            }
            self.finish(n);
            let cluster = self.greedy.cluster_of[n as usize];
            if cluster == NONE {
                continue;
            }
            self.reads_left[cluster as usize] -= 1;
            let register = self.greedy.clusters[cluster as usize].register as usize;
            if self.holds[register] == cluster && self.reads_left[cluster as usize] == 0 {
                self.ready.append(&mut self.blocked[register]);
            }
        }
    }

    fn write(&mut self, n: u32) {
        let cluster = self.greedy.cluster_of[n as usize];
        let register = self.greedy.clusters[cluster as usize].register as usize;
        if self.reads_left[self.holds[register] as usize] > 0 {
            self.blocked[register].push(n);
            return;
        }
        self.holds[register] = cluster;
        self.made += 1;
        self.finish(n);
    }

    fn finish(&mut self, n: u32) {
        self.is_done[n as usize] = true;
        self.done += 1;
        let learned = self.learned_next.get(&n).map_or(&[][..], Vec::as_slice);
        for &later in self.greedy.next[n as usize].iter().chain(learned) {
            let waits = &mut self.waits[later as usize];
            *waits -= 1;
            if *waits == 0 {
                self.ready.push(later);
            }
        }
    }

    /// Breaks a deadlock by finding a cycle of writes that wait for each other, and applying one of
    /// them as if it had preceded the write of its register's current value. Returns whether this
    /// was possible.
    fn cut_knot(&mut self) -> bool {
        let Some(&start) = self.blocked.iter().flatten().next() else {
            return false;
        };
        let mut circle: Vec<u32> = Vec::new();
        let mut write = start;
        let register_of =
            |n: u32| self.greedy.clusters[self.greedy.cluster_of[n as usize] as usize].register;
        loop {
            let known = circle
                .iter()
                .position(|&n| register_of(n) == register_of(write));
            if let Some(from) = known {
                circle.drain(..=from);
                circle.push(write);
                break;
            }
            circle.push(write);
            match self.waits_for(register_of(write)) {
                Some(other) => write = other,
                None => return false,
            }
        }
        // No write can be ordered before a register's initial value.
        circle.retain(|&n| self.held_write(register_of(n)) != NONE);
        if circle.is_empty() {
            return false;
        }
        let chance = mix(u64::from(circle[0]) << 32 | self.made, self.number);
        let write = circle[(chance % circle.len() as u64) as usize];
        let register = register_of(write);
        self.knots.push((write, self.held_write(register)));
        self.blocked[register as usize].retain(|&n| n != write);
        self.made += 1;
        self.finish(write);
        true
    }

    /// Returns the write that produced a register's current value.
    fn held_write(&self, register: u32) -> u32 {
        let cluster = self.holds[register as usize];
        self.greedy.clusters[cluster as usize].write
    }

    /// Finds a remaining read of a register's current value, and returns the blocked write that the
    /// read is waiting for. Returns `None` if the learned pairs form a cycle.
    fn waits_for(&self, register: u32) -> Option<u32> {
        let held = &self.greedy.clusters[self.holds[register as usize] as usize];
        let is_left = |n: &&u32| !self.is_done[**n as usize];
        let mut at = *held.reads.iter().find(is_left)?;
        for _ in 0..self.is_done.len() {
            let learned = self.learned_before.get(&at).map_or(&[][..], Vec::as_slice);
            let before = self.greedy.before[at as usize].iter().chain(learned);
            match before.copied().find(|n| !self.is_done[*n as usize]) {
                Some(earlier) => at = earlier,
                None => return Some(at),
            }
        }
        None
    }
}
