//! The search for the cycle with the fewest transactions in a view.

use std::collections::VecDeque;

use super::graph::Edge;
use super::view::View;
use super::{NONE, number};

/// The number of edges that may be followed in search of a cycle that is shorter than the first.
const IMPROVEMENT_STEPS_MAX: u64 = 2_000_000;

/// Returns a shortest cycle, and the number of separate groups of transactions that have cycles.
/// In a very large group, a shorter cycle may remain undiscovered.
pub(super) fn shortest(view: View<'_>) -> Option<(Vec<Edge>, u64)> {
    let (components, count) = components(view);
    let is_start = |&point: &u32| {
        components[point as usize] != NONE && view.graph.is_transaction(view.node(point))
    };
    let mut starts = (0..number(view.point_count())).filter(is_start).peekable();
    let first = *starts.peek()?;
    let mut search = CycleSearch {
        view,
        components: &components,
        arrivals: vec![None; view.point_count()],
        best: Vec::new(),
        best_length: NONE,
        steps: 0,
    };
    search.improve(first, NONE);
    search.steps = 0;
    // Each cycle is found from its latest transaction, so a traversal never leads into the future.
    for start in starts {
        if search.best_length == 2 || search.steps > IMPROVEMENT_STEPS_MAX {
            break;
        }
        search.improve(start, view.node(start));
    }
    // If the cycle visits one transaction twice, at its commit and then at its snapshot, the edges
    // between those visits form a shorter cycle.
    let mut cycle = search.best;
    let mut departures = vec![None; view.graph.ranks.len()];
    for index in 0..cycle.len() {
        if let Some(earlier) = departures[cycle[index].from as usize].replace(index) {
            cycle = cycle[earlier..index].to_vec();
            break;
        }
    }
    Some((cycle, count))
}

/// Finds the strongly connected components with Tarjan's algorithm. Returns each point's component,
/// which is `NONE` for a point that is on no cycle, and the number of components with cycles.
fn components(view: View<'_>) -> (Vec<u32>, u64) {
    enum Task {
        /// Follows an edge to a point.
        Enter { point: u32, parent: u32 },
        /// Leaves a point, which has the given place on the stack.
        Leave { point: u32, parent: u32, place: u32 },
    }
    const FINISHED: u32 = NONE - 1;
    let mut components = vec![NONE; view.point_count()];
    // The lowest place on the stack that each point is known to reach.
    let mut lowest = vec![NONE; view.point_count()];
    let (mut stack, mut tasks, mut count) = (Vec::new(), Vec::new(), 0);
    // Most edges lead to later nodes, so starting from the end keeps the stacks small.
    for root in (0..number(view.point_count())).rev() {
        tasks.push(Task::Enter {
            point: root,
            parent: root,
        });
        while let Some(task) = tasks.pop() {
            let (point, parent) = match task {
                Task::Enter { point, parent } if lowest[point as usize] == NONE => {
                    let place = number(stack.len());
                    lowest[point as usize] = place;
                    stack.push(point);
                    tasks.push(Task::Leave {
                        point,
                        parent,
                        place,
                    });
                    view.successors(point, |next, _| {
                        tasks.push(Task::Enter {
                            point: next,
                            parent: point,
                        });
                    });
                    continue;
                }
                Task::Leave {
                    point,
                    parent,
                    place,
                } if lowest[point as usize] == place => {
                    let has_cycle = stack.len() > place as usize + 1;
                    count += u64::from(has_cycle);
                    for member in stack.drain(place as usize..) {
                        lowest[member as usize] = FINISHED;
                        components[member as usize] = if has_cycle { point } else { NONE };
                    }
                    (point, parent)
                }
                Task::Enter { point, parent } | Task::Leave { point, parent, .. } => {
                    (point, parent)
                }
            };
            lowest[parent as usize] = lowest[parent as usize].min(lowest[point as usize]);
        }
    }
    (components, count)
}

struct CycleSearch<'a> {
    view: View<'a>,
    components: &'a [u32],
    /// The way by which the current traversal reached each point.
    arrivals: Vec<Option<Arrival<'a>>>,
    best: Vec<Edge>,
    /// The number of transactions in the best cycle.
    best_length: u32,
    steps: u64,
}

#[derive(Clone, Copy)]
struct Arrival<'a> {
    point: u32,
    parent: u32,
    edge: Option<&'a Edge>,
    /// The number of transactions that were entered on the way.
    length: u32,
}

impl CycleSearch<'_> {
    /// Searches breadth first for a shorter cycle through `start`, among nodes up to a given rank.
    fn improve(&mut self, start: u32, rank_max: u32) {
        let (view, graph) = (self.view, self.view.graph);
        let (mut queue, mut reached) = (VecDeque::new(), Vec::new());
        let (mut point, mut length) = (start, 0);
        'search: loop {
            view.successors(point, |next, edge| {
                self.steps += 1;
                let node = view.node(next);
                let enters = edge.is_some() && graph.is_transaction(node);
                let arrival = Arrival {
                    point: next,
                    parent: point,
                    edge,
                    length: length + u32::from(enters),
                };
                let is_near = graph.ranks[node as usize] <= rank_max
                    && self.components[next as usize] == self.components[start as usize];
                if !is_near || arrival.length >= self.best_length {
                    return;
                }
                if enters {
                    queue.push_back(arrival);
                } else {
                    queue.push_front(arrival);
                }
            });
            let arrival = loop {
                match queue.pop_front() {
                    Some(arrival) if self.arrivals[arrival.point as usize].is_some() => {}
                    Some(arrival) => break arrival,
                    None => break 'search,
                }
            };
            (point, length) = (arrival.point, arrival.length);
            self.arrivals[point as usize] = Some(arrival);
            reached.push(point);
            if point == start {
                let back = |it: &Arrival<'_>| {
                    self.arrivals[it.parent as usize].filter(|_| it.parent != start)
                };
                let way = std::iter::successors(Some(arrival), back);
                self.best = way.filter_map(|it| it.edge.copied()).collect();
                self.best.reverse();
                self.best_length = length;
                break;
            }
        }
        for point in reached {
            self.arrivals[point as usize] = None;
        }
    }
}
