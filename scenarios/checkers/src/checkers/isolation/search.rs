//! The search for an order of each key's chains of versions that leaves a view without cycles.
//!
//! The search keeps a topological order of the view, and sorts each key's chains by it. If the
//! edges between all neighbouring chains point forwards, that is a complete version order without a
//! cycle. Otherwise the search *decides* the order of two neighbours, adds their edges, and repairs
//! the topological order (Marchetti-Spaccamela, Nanni and Rohnert, 1996).
//!
//! If the edges close a cycle, the search reverses the latest decision on which the cycle depends,
//! and keeps the decisions that do not depend on that one (Ginsberg, *Dynamic Backtracking*, 1993).
//! A cycle that depends on no decision proves that no order exists.

use super::graph::{Chain, Edge};
use super::view::View;
use super::{NONE, number};

/// The number of points and chains that the search may visit for each state of its budget.
pub(super) const STEPS_PER_STATE: u64 = 32;

pub(super) enum SearchResult {
    Found,
    /// Every order has a cycle. This is the cycle of one order.
    Refuted(Vec<Edge>),
    OutOfBudget,
}

pub(super) struct Search<'a> {
    pub(super) steps: u64,
    view: View<'a>,
    order: Vec<u32>,
    /// The index of each point in `order`.
    places: Vec<u32>,
    /// All constraints so far, of which those that were withdrawn are `None`.
    constraints: Vec<Option<Constraint>>,
    /// The edges that constraints have added to each point, with the index of the constraint.
    added: Vec<Vec<(Edge, u32)>>,
    /// The point from which the current traversal reached each point.
    parents: Vec<u32>,
}

/// The requirement that one chain precedes another.
struct Constraint {
    chains: [Chain; 2],
    /// The decisions that force this constraint, in order. A decision lists only itself.
    causes: Vec<u32>,
}

/// A cycle, and the decisions that it depends on.
struct Conflict {
    cycle: Vec<Edge>,
    causes: Vec<u32>,
}

impl<'a> Search<'a> {
    /// Prepares a search that starts from a topological order of the view.
    pub(super) fn new(view: View<'a>, order: Vec<u32>) -> Self {
        let mut places = vec![0; order.len()];
        for (place, &point) in (0..).zip(&order) {
            places[point as usize] = place;
        }
        Self {
            steps: 0,
            view,
            constraints: Vec::new(),
            added: vec![Vec::new(); order.len()],
            parents: vec![NONE; order.len()],
            places,
            order,
        }
    }

    pub(super) fn run(&mut self, steps_max: u64) -> SearchResult {
        let (view, graph) = (self.view, self.view.graph);
        let mut choices = graph.choices.clone();
        loop {
            let constraint_count = self.constraints.len();
            for chains in &mut choices {
                chains.sort_by_key(|chain| {
                    let writer = graph.observed.versions[chain.first as usize].writer;
                    self.places[view.commit(writer) as usize]
                });
                for pair in chains.windows(2) {
                    if self.precedes(pair[0], pair[1]) || self.precedes(pair[1], pair[0]) {
                        continue;
                    }
                    if let Some(result) = self.decide([pair[0], pair[1]], steps_max) {
                        return result;
                    }
                }
            }
            if self.constraints.len() == constraint_count {
                return SearchResult::Found;
            }
            self.steps += choices.iter().map(|it| it.len() as u64).sum::<u64>();
        }
    }

    fn precedes(&self, earlier: Chain, later: Chain) -> bool {
        self.view.graph.precede(earlier, later).iter().all(|edge| {
            let (from, to) = self.view.ends(edge);
            self.places[from as usize] < self.places[to as usize]
        })
    }

    /// Orders two chains, and resolves the conflicts that follow. Returns a result if the search
    /// must end.
    fn decide(&mut self, chains: [Chain; 2], steps_max: u64) -> Option<SearchResult> {
        let causes = vec![number(self.constraints.len())];
        let mut constraint = Constraint { chains, causes };
        // The cycle that forced the current constraint. It has the more plausible order of the two.
        let mut forcing_cycle = Vec::new();
        while self.steps < steps_max {
            let Conflict { cycle, mut causes } = self.constrain(constraint).err()?;
            let Some(latest) = causes.pop() else {
                return Some(SearchResult::Refuted(forcing_cycle));
            };
            let [earlier, later] = self.withdraw(latest);
            forcing_cycle = cycle;
            constraint = Constraint {
                chains: [later, earlier],
                causes,
            };
        }
        Some(SearchResult::OutOfBudget)
    }

    /// Adds a constraint. If it closes a cycle, the caller must withdraw one of the causes, and
    /// with it the new constraint.
    fn constrain(&mut self, constraint: Constraint) -> Result<(), Conflict> {
        let index = number(self.constraints.len());
        let edges = self.edges(&constraint);
        self.constraints.push(Some(constraint));
        for edge in edges {
            let (from, to) = self.view.ends(&edge);
            self.added[from as usize].push((edge, index));
            if self.places[to as usize] < self.places[from as usize] {
                self.move_after(to, from)?;
            }
        }
        Ok(())
    }

    /// Withdraws a decision and the constraints that it forced, and returns the decision's chains.
    /// The latest constraint is withdrawn too, because it closed a cycle.
    fn withdraw(&mut self, decision: u32) -> [Chain; 2] {
        let chains = self.constraint(decision).chains;
        let last = self.constraints.len() - 1;
        for index in decision as usize..=last {
            self.steps += 1;
            let is_affected = |it: &mut Constraint| index == last || it.causes.contains(&decision);
            if let Some(constraint) = self.constraints[index].take_if(is_affected) {
                for edge in self.edges(&constraint) {
                    let (from, _) = self.view.ends(&edge);
                    self.added[from as usize].retain(|added| added.1 as usize != index);
                }
            }
        }
        chains
    }

    /// Moves `start` and the points that it reaches to just after `limit`, which has an edge to
    /// `start`. Returns the cycle if `start` reaches `limit`.
    fn move_after(&mut self, start: u32, limit: u32) -> Result<(), Conflict> {
        let (first, last) = (self.places[start as usize], self.places[limit as usize]);
        let (mut reached, mut done) = (vec![start], 0);
        self.parents[start as usize] = limit;
        while done < reached.len() && self.parents[limit as usize] == NONE {
            let point = reached[done];
            done += 1;
            let mut reach = |next: u32| {
                self.steps += 1;
                if self.places[next as usize] <= last && self.parents[next as usize] == NONE {
                    self.parents[next as usize] = point;
                    reached.push(next);
                }
            };
            self.view.successors(point, |next, _| reach(next));
            for (edge, _) in &self.added[point as usize] {
                reach(self.view.ends(edge).1);
            }
        }
        let result = if self.parents[limit as usize] == NONE {
            let region = &mut self.order[first as usize..=last as usize];
            region.sort_by_key(|&point| self.parents[point as usize] != NONE);
            for (place, &point) in (first..).zip(&*region) {
                self.places[point as usize] = place;
            }
            self.steps += u64::from(last - first);
            Ok(())
        } else {
            Err(self.conflict(limit))
        };
        for point in reached {
            self.parents[point as usize] = NONE;
        }
        result
    }

    /// Follows the parents around the cycle through `start`.
    fn conflict(&mut self, start: u32) -> Conflict {
        let (mut cycle, mut causes) = (Vec::new(), Vec::new());
        let mut point = start;
        loop {
            let parent = self.parents[point as usize];
            let mut fixed = None;
            self.view.successors(parent, |next, edge| {
                if next == point {
                    fixed.get_or_insert(edge);
                }
            });
            if let Some(edge) = fixed {
                cycle.extend(edge);
            } else {
                let mut added = self.added[parent as usize].iter();
                let found = added.find(|(edge, _)| self.view.ends(edge).1 == point);
                let &(edge, index) = found.expect("the traversal followed an edge");
                cycle.push(edge);
                causes.extend(&self.constraint(index).causes);
            }
            point = parent;
            if point == start {
                break;
            }
        }
        self.steps += causes.len() as u64;
        cycle.reverse();
        causes.sort_unstable();
        causes.dedup();
        Conflict { cycle, causes }
    }

    fn edges(&self, constraint: &Constraint) -> [Edge; 2] {
        let [earlier, later] = constraint.chains;
        self.view.graph.precede(earlier, later)
    }

    fn constraint(&self, index: u32) -> &Constraint {
        let constraint = self.constraints[index as usize].as_ref();
        constraint.expect("causes and edges are withdrawn with their constraints")
    }
}
