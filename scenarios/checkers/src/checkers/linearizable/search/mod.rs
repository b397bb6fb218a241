//! The search for a legal order of operations.
//!
//! This is a depth-first search. At each position it applies one of the operations that can come
//! next and continues from there, and it backtracks if none can. The parent module explains which
//! operations can come next, and which positions can be skipped.

mod choices;
mod goals;

use crate::checkers::Budget;
use crate::checkers::models::{Machine, StateId};
use crate::history::{Function, Value};

use super::item::{Cells, Duty, Item};
use super::links::{Links, NONE};
use super::memo::{Memo, push};
use super::product::Product;
use goals::Goals;

/// The outcome of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::checkers) enum Outcome {
    /// A legal order exists.
    Found,
    /// No legal order exists.
    Exhausted,
    /// The budget ran out before the search finished.
    OutOfBudget(&'static str),
}

/// An item for which the search should find all legal responses, instead of checking a given
/// response.
#[derive(Clone, Copy, Debug)]
pub(super) struct QueriedItem<'a> {
    /// The index of the item. The item must have happened, and its call must not specify a
    /// response.
    pub(super) item: usize,
    /// The item's function.
    pub(super) function: &'a Function,
    /// The number of legal responses after which the search stops.
    pub(super) answers_max: usize,
}

/// The maximum number of goals (whole-state reads) that are compared with a state, nearest first.
const GOALS_COMPARED_MAX: usize = 3;
/// The maximum number of goals (whole-state reads) that are scanned when selecting the ones to
/// compare.
const GOALS_LOOKED_AT_MAX: usize = 16;

/// The state of one search. See the [module](self).
#[derive(Debug)]
pub(super) struct Search<'a> {
    items: Vec<Item>,
    machine: &'a mut dyn Machine,
    budget: Budget,
    pub(super) states: u64,

    /// Each lane's calls (even nodes) and returns (odd nodes) in order, followed by the list heads.
    /// Items with [`Duty::AnyTimeOrNever`] are not included.
    events: Links,
    lanes: u32,
    /// For each lane, the optional items that have no deadline, in order of invocation.
    at_any_time: Vec<Vec<u32>>,
    /// The bit in `used` for each item in `at_any_time`.
    use_of: Vec<u32>,
    /// For each item, the nearest earlier item that is indistinguishable from it.
    twin: Vec<u32>,
    used: Vec<u64>,
    must_left: usize,

    held: Product,
    cells: Cells,
    /// The current cell of each object.
    cell: Vec<u32>,
    /// For each cell, the number of mandatory items that require it. `wanted` counts all items that
    /// require it, and `makers` those that produce it.
    needed: Vec<u32>,
    wanted: Vec<u32>,
    makers: Vec<u32>,
    /// The inferred initial cell of each object, if the initial state is unknown. A cell that is
    /// required but that no item produces must be the object's initial cell.
    found_at_first: Vec<u32>,

    goals: Goals,
    /// For each item, the number of unresolved items that must precede it regardless of lanes.
    /// `waiters` lists the items that wait for each item.
    waits: Vec<u32>,
    waiters: Vec<Vec<u32>>,

    asked: Option<QueriedItem<'a>>,
    /// The index of the response that the queried item gave on the current path.
    answered: Option<usize>,
    pub(super) answers: Vec<Option<Value>>,
    /// Whether each response in `answers` has been proven legal.
    pub(super) legal: Vec<bool>,

    memo: Memo,
    trail: Vec<Undo>,
    frames: Vec<Frame>,
    choices: Vec<Choice>,
    key: Vec<u8>,
}

#[derive(Clone, Copy, Debug)]
struct Undo {
    item: u32,
    before: StateId,
    cell_before: u32,
}

#[derive(Clone, Copy, Debug)]
struct Frame {
    trail: usize,
    choices: usize,
}

/// A possible next step, which either applies an item or skips it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Choice {
    Make(u32),
    Skip(u32),
}

enum Entered {
    Done,
    Dead,
    Open,
}

impl<'a> Search<'a> {
    /// Creates a search for an order of `items`, which must be sorted by invocation. `earlier`
    /// lists pairs of items that must come in the given order, in addition to the constraints from
    /// lanes.
    pub(super) fn new(
        items: &[Item],
        earlier: &[(u32, u32)],
        machine: &'a mut dyn Machine,
        budget: Budget,
        asked: Option<QueriedItem<'a>>,
    ) -> Self {
        let items = items.to_vec();
        let lanes = items.iter().map(|i| i.lane + 1).max().unwrap_or(1);
        let objects = items.iter().map(|i| i.object + 1).max().unwrap_or(1);
        let initial = machine.initial();
        let mut cells = Cells::of(&items, machine);
        if let Some(asked) = asked {
            cells.demands[asked.item] = NONE;
            cells.leaves[asked.item] = NONE;
        }
        let mut search = Self {
            held: Product::new(objects as usize, initial),
            cell: (0..objects).map(|o| cells.find(o, initial)).collect(),
            needed: vec![0; cells.len()],
            wanted: vec![0; cells.len()],
            makers: vec![0; cells.len()],
            found_at_first: Vec::new(),
            cells,
            events: Links::default(),
            lanes,
            at_any_time: vec![Vec::new(); lanes as usize],
            use_of: vec![NONE; items.len()],
            twin: vec![NONE; items.len()],
            used: Vec::new(),
            must_left: 0,
            goals: Goals::default(),
            waits: vec![0; items.len()],
            waiters: vec![Vec::new(); if earlier.is_empty() { 0 } else { items.len() }],
            asked,
            answered: None,
            answers: Vec::new(),
            legal: Vec::new(),
            memo: Memo::default(),
            trail: Vec::new(),
            frames: Vec::new(),
            choices: Vec::new(),
            key: Vec::new(),
            items,
            machine,
            budget,
            states: 0,
        };
        for &(first, second) in earlier {
            search.waits[second as usize] += 1;
            search.waiters[first as usize].push(second);
        }
        search.prepare();
        search
    }

    fn prepare(&mut self) {
        let count = self.items.len();
        let mut events: Vec<(u32, u32, u32)> = Vec::new();
        let mut free: Vec<(u32, u32, u32, u32)> = Vec::new();
        for (n, item) in (0u32..).zip(&self.items) {
            if item.duty == Duty::AnyTimeOrNever {
                self.use_of[n as usize] = free.len() as u32;
                self.at_any_time[item.lane as usize].push(n);
                free.push((item.lane, item.object, item.call.0, n));
            } else {
                events.push((item.lane, item.invoked, n * 2));
                events.push((item.lane, item.due, n * 2 + 1));
            }
            self.must_left += usize::from(item.duty == Duty::Must);
            let (demanded, left) = (
                self.cells.demands[n as usize],
                self.cells.leaves[n as usize],
            );
            if demanded != NONE {
                self.needed[demanded as usize] += u32::from(item.duty == Duty::Must);
                self.wanted[demanded as usize] += 1;
            }
            if left != NONE {
                self.makers[left as usize] += 1;
            }
        }
        free.sort_unstable();
        for pair in free.windows(2) {
            let (one, other) = (pair[0], pair[1]);
            if (one.0, one.1, one.2) == (other.0, other.1, other.2) {
                self.twin[other.3 as usize] = one.3;
            }
        }
        events.sort_unstable();
        self.events = Links::new(count * 2 + self.lanes as usize);
        for (lane, _, node) in events {
            self.events.append(self.head(lane), node);
        }
        self.used = vec![0; free.len().div_ceil(64)];
        self.memo = Memo::new(self.used.len());
        self.goals = Goals::of(&self.items, self.machine, self.cell.len(), self.asked);
    }

    /// Runs the search. If the search is for legal responses, `Exhausted` means that all of them
    /// were found.
    pub(super) fn run(&mut self) -> Outcome {
        if self.is_dead_from_the_start() {
            return Outcome::Exhausted;
        }
        match self.enter() {
            Entered::Done if !self.note_answer() => return Outcome::Found,
            Entered::Done | Entered::Dead => return Outcome::Exhausted,
            Entered::Open => {}
        }
        while let Some(&frame) = self.frames.last() {
            self.undo_to(frame.trail);
            if self.choices.len() == frame.choices {
                self.frames.pop();
                continue;
            }
            let choice = self.choices.pop().expect("a frame with choices");
            if !self.make(choice) {
                continue;
            }
            match self.enter() {
                Entered::Done if !self.note_answer() => return Outcome::Found,
                Entered::Done | Entered::Dead | Entered::Open => {}
            }
            if let Some(what) = self.exceeded() {
                return Outcome::OutOfBudget(what);
            }
        }
        Outcome::Exhausted
    }

    /// Records the response on the current path as legal. Returns whether to look for more.
    fn note_answer(&mut self) -> bool {
        let (Some(asked), Some(answer)) = (&self.asked, self.answered) else {
            return false;
        };
        self.legal[answer] = true;
        self.legal.iter().filter(|&&legal| legal).count() < asked.answers_max
    }

    fn exceeded(&self) -> Option<&'static str> {
        if self.states > self.budget.states {
            return Some("states");
        }
        let trail = self.trail.len() * size_of::<Undo>() + self.choices.len() * 8;
        let bytes = self.memo.size_bytes() + self.machine.size_bytes() + self.held.size_bytes();
        (bytes + trail as u64 > self.budget.bytes).then_some("bytes")
    }

    /// Returns whether a mandatory item requires a state that nothing can produce.
    fn is_dead_from_the_start(&mut self) -> bool {
        let is_any = self.machine.is_any(self.machine.initial());
        if is_any {
            self.found_at_first = vec![NONE; self.cell.len()];
        }
        for cell in 0..self.cells.len() {
            let object = self.cells.object(cell) as usize;
            let is_first = self.cell[object] == cell as u32;
            if self.needed[cell] == 0 || self.makers[cell] > 0 || is_first {
                continue;
            }
            if !is_any || self.found_at_first[object] != NONE {
                return true;
            }
            self.found_at_first[object] = cell as u32;
        }
        false
    }

    /// Returns whether an object has moved from the unknown initial state `held` to a state other
    /// than its inferred initial state.
    fn has_missed_first(&self, object: u32, held: StateId) -> bool {
        let Some(&cell) = self.found_at_first.get(object as usize) else {
            return false;
        };
        cell != NONE
            && self.cell[object as usize] != cell
            && self.needed[cell as usize] > 0
            && held == self.machine.initial()
            && self.held.get(object) != held
    }

    /// Enters a search position by applying every operation that is safe to apply, and then
    /// collecting the remaining choices.
    fn enter(&mut self) -> Entered {
        self.states += 1;
        self.absorb();
        if self.must_left == 0 {
            return Entered::Done;
        }
        if self.answered.is_some_and(|answer| self.legal[answer]) {
            return Entered::Dead;
        }
        let frame = Frame {
            trail: self.trail.len(),
            choices: self.choices.len(),
        };
        self.key.clear();
        push(&mut self.key, self.held.number());
        push(&mut self.key, self.answered.map_or(0, |n| n as u32 + 1));
        let mut last = 0;
        for lane in 0..self.lanes {
            self.look_at(lane, &mut last);
        }
        if !self.memo.enter(&self.key, &self.used) {
            self.choices.truncate(frame.choices);
            return Entered::Dead;
        }
        self.sort_choices(frame.choices);
        self.frames.push(frame);
        Entered::Open
    }

    /// Applies all mandatory read-only operations that are currently possible. Applying them now
    /// cannot affect other operations, whereas the state that they observed might no longer exist
    /// later.
    fn absorb(&mut self) {
        loop {
            let before = self.trail.len();
            for lane in 0..self.lanes {
                let head = self.head(lane);
                let mut node = self.events.after(head);
                while node != head && node.is_multiple_of(2) {
                    let after = self.events.after(node);
                    let item = &self.items[(node / 2) as usize];
                    let is_asked = self.asked.is_some_and(|a| a.item == (node / 2) as usize);
                    if item.duty == Duty::Must
                        && !is_asked
                        && self.waits[(node / 2) as usize] == 0
                        && self.machine.is_read_only(item.call)
                    {
                        let held = self.held.get(item.object);
                        if self.machine.step(held, item.call) == Some(held) {
                            self.resolve(node / 2, held);
                        }
                    }
                    node = after;
                }
            }
            if self.trail.len() == before {
                return;
            }
        }
    }

    /// Applies a choice, unless it leads to a dead end.
    fn make(&mut self, choice: Choice) -> bool {
        let n = match choice {
            Choice::Make(n) => n,
            Choice::Skip(n) => {
                let held = self.held.get(self.items[n as usize].object);
                self.resolve(n, held);
                return true;
            }
        };
        if let Some(asked) = self.asked.filter(|a| a.item == n as usize) {
            return self.ask(asked);
        }
        let item = self.items[n as usize];
        let held = self.held.get(item.object);
        if self.goals.any() && self.strays(n, held) {
            return false;
        }
        let Some(after) = self.machine.step(held, item.call) else {
            return false;
        };
        if after == held && item.duty != Duty::Must {
            // There is no benefit in using up an optional item that changes nothing.
            return false;
        }
        let cell = self.cell[item.object as usize];
        self.resolve(n, after);
        let left_for_good = cell != NONE
            && self.needed[cell as usize] > 0
            && self.makers[cell as usize] == 0
            && self.cell[item.object as usize] != cell;
        let is_astray = self.goals.is_reset(n) && self.is_astray(item.object, after);
        !left_for_good && !is_astray && !self.has_missed_first(item.object, held)
    }

    /// Applies the queried item at this position, with whatever response it would give here.
    fn ask(&mut self, asked: QueriedItem<'_>) -> bool {
        let item = self.items[asked.item];
        let held = self.held.get(item.object);
        let answer = self.machine.answer(held, asked.function);
        let known = self.answers.iter().position(|known| *known == answer);
        let number = known.unwrap_or_else(|| {
            self.answers.push(answer);
            self.legal.push(false);
            self.answers.len() - 1
        });
        if self.legal[number] {
            return false;
        }
        let after = match asked.function {
            Function::Dequeue => self.machine.step(held, item.call).unwrap_or(held),
            _ => held,
        };
        self.answered = Some(number);
        self.resolve(asked.item as u32, after);
        true
    }

    /// Returns whether a call that adds to the state would make the state inconsistent with a later
    /// read's result.
    fn strays(&self, n: u32, held: StateId) -> bool {
        let item = &self.items[n as usize];
        self.machine.grows(item.call)
            && self.goals_ahead(item.object).any(|goal| {
                !self
                    .machine
                    .keeps_to(held, item.call, self.items[goal].call)
            })
    }

    /// Returns whether an object's state can no longer grow into a later read's result.
    fn is_astray(&self, object: u32, state: StateId) -> bool {
        self.goals_ahead(object)
            .any(|goal| !self.machine.reaches(state, self.items[goal].call))
    }

    /// Iterates over the whole-state reads that will occur before any operation can shrink the
    /// state.
    fn goals_ahead(&self, object: u32) -> impl Iterator<Item = usize> + '_ {
        let reset = self.goals.first_reset(object, self.items.len());
        let until = reset.map_or(NONE, |n| match self.lanes {
            1 => self.items[n].invoked,
            _ => 0,
        });
        self.goals
            .ahead(object, self.items.len())
            .take(GOALS_LOOKED_AT_MAX)
            .filter(move |&n| reset.is_none() || self.items[n].due < until)
            .take(GOALS_COMPARED_MAX)
    }

    /// Marks an item as resolved, whether it was applied or skipped.
    fn resolve(&mut self, n: u32, after: StateId) {
        let at = n as usize;
        let item = self.items[at];
        let before = self.held.get(item.object);
        let cell_before = self.cell[item.object as usize];
        self.trail.push(Undo {
            item: n,
            before,
            cell_before,
        });
        if item.duty == Duty::AnyTimeOrNever {
            let bit = self.use_of[at];
            self.used[(bit / 64) as usize] |= 1 << (bit % 64);
        } else {
            self.events.take_out(n * 2);
            self.events.take_out(n * 2 + 1);
        }
        self.count(at, u32::wrapping_sub);
        self.goals.take_out(n);
        if after != before {
            self.held.set(item.object, after);
            // A read-only item reveals the object's current state.
            self.cell[item.object as usize] = match self.cells.leaves[at] {
                NONE => self.cells.demands[at],
                left => left,
            };
        }
    }

    fn undo_to(&mut self, len: usize) {
        while self.trail.len() > len {
            let undo = self.trail.pop().expect("a trail longer than its start");
            let at = undo.item as usize;
            let item = self.items[at];
            if self.held.get(item.object) != undo.before {
                self.held.set(item.object, undo.before);
                self.cell[item.object as usize] = undo.cell_before;
            }
            self.goals.put_back(undo.item);
            self.count(at, u32::wrapping_add);
            if item.duty == Duty::AnyTimeOrNever {
                let bit = self.use_of[at];
                self.used[(bit / 64) as usize] &= !(1 << (bit % 64));
            } else {
                self.events.put_back(undo.item * 2 + 1);
                self.events.put_back(undo.item * 2);
            }
            if self.asked.is_some_and(|asked| asked.item == at) {
                self.answered = None;
            }
        }
    }

    /// Subtracts an item from the counters, or adds it back, according to `change`.
    fn count(&mut self, at: usize, change: fn(u32, u32) -> u32) {
        let must = self.items[at].duty == Duty::Must;
        if must {
            self.must_left = change(self.must_left as u32, 1) as usize;
        }
        let (demanded, left) = (self.cells.demands[at], self.cells.leaves[at]);
        if demanded != NONE {
            let wanted = &mut self.wanted[demanded as usize];
            *wanted = change(*wanted, 1);
            let needed = &mut self.needed[demanded as usize];
            *needed = change(*needed, u32::from(must));
        }
        if left != NONE {
            let makers = &mut self.makers[left as usize];
            *makers = change(*makers, 1);
        }
        if let Some(waiters) = self.waiters.get(at) {
            for &waiter in waiters {
                let waits = &mut self.waits[waiter as usize];
                *waits = change(*waits, 1);
            }
        }
    }

    /// Returns whether any remaining item requires the state that this item would produce, or
    /// `true` if that is unknown.
    fn is_wanted(&self, n: u32) -> bool {
        // The queried item may respond with any state.
        let is_asking = self.asked.is_some() && self.answered.is_none();
        let left = self.cells.leaves[n as usize];
        is_asking || left == NONE || self.wanted[left as usize] > 0
    }

    fn is_used(&self, n: u32) -> bool {
        let bit = self.use_of[n as usize];
        self.used[(bit / 64) as usize] >> (bit % 64) & 1 == 1
    }

    fn head(&self, lane: u32) -> u32 {
        self.items.len() as u32 * 2 + lane
    }
}
