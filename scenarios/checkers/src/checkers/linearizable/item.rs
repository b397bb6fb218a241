//! The search's representation of operations.

use crate::checkers::models::{CallId, Machine, StateId};

use super::links::NONE;

/// An operation that took effect, or may have taken effect.
#[derive(Clone, Copy, Debug)]
pub(in crate::checkers) struct Item {
    /// The operation's function and result.
    pub(in crate::checkers) call: CallId,
    /// The operation's lane. Non-overlapping operations in the same lane take effect in
    /// chronological order.
    pub(in crate::checkers) lane: u32,
    /// The object that the operation accesses.
    pub(in crate::checkers) object: u32,
    /// The position at which the operation began.
    pub(in crate::checkers) invoked: u32,
    /// The operation's deadline, which is the last position at which it can take effect, or
    /// `u32::MAX` if there is no deadline.
    pub(in crate::checkers) due: u32,
    /// Whether the operation must have taken effect.
    pub(in crate::checkers) duty: Duty,
}

/// The constraint on whether and when an operation takes effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::checkers) enum Duty {
    /// The operation definitely took effect.
    Must,
    /// The operation either took effect by its deadline or did not take effect at all.
    InTimeOrNever,
    /// The operation either took effect at some time after its invocation or did not take effect at
    /// all.
    AnyTimeOrNever,
}

/// The states that each item requires and produces, computed before the search.
///
/// This information is available for models in which every mutating call determines its resulting
/// state. A *cell* is a pair of an object and a state. If an item requires a cell that no remaining
/// item can produce again, the object must not leave that state. Every order in which the object
/// leaves it is a dead end, and a naive search would try them all.
#[derive(Debug, Default)]
pub(super) struct Cells {
    pairs: Vec<(u32, u32)>,
    /// The cell that each item requires, if any.
    pub(super) demands: Vec<u32>,
    /// The cell that each item produces, if any.
    pub(super) leaves: Vec<u32>,
}

impl Cells {
    pub(super) fn of(items: &[Item], machine: &dyn Machine) -> Self {
        let pair = |item: &Item, state: Option<StateId>| state.map(|s| (item.object, s.0));
        let demanded = |item: &Item| pair(item, machine.demands(item.call));
        let left = |item: &Item| pair(item, machine.leaves(item.call));
        let mut pairs: Vec<(u32, u32)> = items
            .iter()
            .flat_map(|item| [demanded(item), left(item)])
            .flatten()
            .collect();
        pairs.sort_unstable();
        pairs.dedup();
        let cell = |pair: Option<(u32, u32)>| {
            pair.and_then(|pair| pairs.binary_search(&pair).ok())
                .map_or(NONE, |n| n as u32)
        };
        Self {
            demands: items.iter().map(|item| cell(demanded(item))).collect(),
            leaves: items.iter().map(|item| cell(left(item))).collect(),
            pairs,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.pairs.len()
    }

    pub(super) fn object(&self, cell: usize) -> u32 {
        self.pairs[cell].0
    }

    pub(super) fn find(&self, object: u32, state: StateId) -> u32 {
        self.pairs
            .binary_search(&(object, state.0))
            .map_or(NONE, |n| n as u32)
    }
}

/// Removes each optional update whose resulting state no other item requires. In any valid order
/// that includes such an update, the next operation on its object ignores that state, so the order
/// is also valid without the update.
pub(in crate::checkers) fn without_unneeded_updates(
    items: Vec<Item>,
    machine: &dyn Machine,
) -> Vec<Item> {
    if items.iter().all(|item| item.duty == Duty::Must) {
        return items;
    }
    let cells = Cells::of(&items, machine);
    let mut wanted = vec![0u32; cells.len()];
    for &cell in cells.demands.iter().filter(|&&cell| cell != NONE) {
        wanted[cell as usize] += 1;
    }
    let mut makers: Vec<(u32, usize)> = (0..items.len())
        .filter(|&n| items[n].duty != Duty::Must && cells.leaves[n] != NONE)
        .map(|n| (cells.leaves[n], n))
        .collect();
    makers.sort_unstable();
    let mut gone = vec![false; items.len()];
    let mut unwanted: Vec<u32> = (0..cells.len() as u32)
        .filter(|&cell| wanted[cell as usize] == 0)
        .collect();
    while let Some(cell) = unwanted.pop() {
        let from = makers.partition_point(|&(made, _)| made < cell);
        for &(_, n) in makers[from..].iter().take_while(|&&(made, _)| made == cell) {
            gone[n] = true;
            let demanded = cells.demands[n];
            if demanded != NONE {
                wanted[demanded as usize] -= 1;
                if wanted[demanded as usize] == 0 {
                    unwanted.push(demanded);
                }
            }
        }
    }
    let changes_nothing = |n: usize| {
        items[n].duty != Duty::Must && cells.demands[n] != NONE && cells.leaves[n] == NONE
    };
    (0..items.len())
        .filter(|&n| !gone[n] && !changes_nothing(n))
        .map(|n| items[n])
        .collect()
}
