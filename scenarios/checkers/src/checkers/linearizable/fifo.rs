//! A search-free check for queues whose elements are each enqueued once.
//!
//! A queue of unique elements can violate linearizability in only four ways: a dequeue returns an
//! element that was never enqueued, an element is dequeued twice, two elements are dequeued out of
//! order, or a dequeue reports that a non-empty queue is empty. See *Henzinger, Sezgin and
//! Vafeiadis, Aspect-Oriented Linearizability Proofs, CONCUR 2013*, theorem 1, and *Bouajjani,
//! Emmi, Enea and Hamza, On Reducing Linearizability to State Reachability, ICALP 2015*. This
//! module restates the result in terms of intervals, and extends it to dequeues with an unknown
//! outcome.
//!
//! # Elements as intervals
//!
//! Element `a` is enqueued at some moment between `a.put_from` and `a.put_by`, and dequeued at a
//! later moment between `a.taken_from` and `a.taken_by`. An element that is never dequeued is
//! treated as dequeued at infinity.
//!
//! ```text
//!   put a   ├──────┤by                                      definitely in the queue from the end of its enqueue
//!   take a                         from├──────┤             to the start of its dequeue: the *hole* of a, during
//!                   └──── hole ────┘                        which no dequeue can find the queue empty
//! ```
//!
//! No dequeue may end before the enqueue of its element begins. Given that, the intervals can be
//! trimmed so that the enqueue ends by `taken_by` and the dequeue begins no earlier than
//! `put_from`, and the trimmed intervals are not empty. Trimming changes neither the holes nor the
//! contradictions described below, because a new contradiction would need another element whose
//! dequeue ended before its enqueue began. The proof therefore trims intervals, but the code does
//! not need to.
//!
//! **Order.** FIFO means that elements are enqueued and dequeued in the same order, with elements
//! that are never dequeued coming last. This order must put `a` before `b` if
//! `a.put_by < b.put_from` or `a.taken_by < b.taken_from`. If these constraints have no cycle, any
//! order that satisfies them is valid. To see this, enqueue each element at the latest `put_from`
//! among that element and its predecessors, and dequeue it at the latest `taken_from` among the
//! same elements. These moments lie within the element's intervals, because no predecessor's
//! interval begins after the element's own interval ends. The element's enqueue also precedes its
//! dequeue.
//!
//! A shortest cycle has two members. Constraints of each kind are transitive, so the kinds
//! alternate in a shortest cycle: `a ≺put b ≺take c ≺put d ≺take …`. For intervals, `a ≺ b` and
//! `c ≺ d` always imply `a ≺ d` or `c ≺ b`. So either the cycle has a shortcut from `a` to `d`, or
//! `b` and `c` form a cycle of their own. A valid order therefore exists if and only if no pair is
//! enqueued in one order and dequeued in the other.
//!
//! **Emptiness.** A dequeue that found the queue empty must take effect outside all holes, and any
//! such moment `t` in its own interval will do. Let `F` be the set of elements with `put_by < t`.
//! Since `t` is not in any hole, these elements have `taken_from < t`. Now require that they are
//! enqueued and dequeued before `t`, and all other elements after `t`. No interval becomes empty,
//! and no new contradictory pair arises. (The constraints within `F` and outside `F` are unchanged,
//! and a member of `F` precedes any other element in both orders.) The moment of each such dequeue
//! can therefore be chosen independently of the others.
//!
//! # Dequeues with an unknown outcome
//!
//! A *blind* dequeue either removed an unobserved element at any time after it began, or did
//! nothing. It may have removed any *leftover* element, meaning one that was definitely enqueued
//! and that no other dequeue returned. (An enqueue with an unknown outcome whose element was never
//! returned can be ignored. Removing it, along with any blind dequeue that took its element, leaves
//! a valid order.)
//!
//! A leftover element *must be removed* by a moment `s` if it was definitely enqueued before an
//! element that is dequeued by `s`, or before a moment up to `s` at which the queue is empty. In
//! other words, its `put_by` precedes a bound, which is the latest `put_from` of the elements
//! dequeued by `s` or the last of those empty moments. The set of such elements grows with `s`, as
//! does the set of blind dequeues that began before `s`. By Hall's theorem (1935), there are enough
//! blind dequeues if and only if, at every `s`, the number of leftover elements that must be
//! removed does not exceed the number of blind dequeues that have begun.
//!
//! Because both sets only grow, two checks suffice. For each dequeued element, the leftover
//! elements enqueued before its enqueue began must not outnumber the blind dequeues that began
//! before its dequeue ended. At each moment when the queue must be empty, the earlier leftover
//! elements must not outnumber the earlier blind dequeues. Again, these moments are independent of
//! each other. A blind dequeue can take effect at any later time, so it imposes no order on the
//! dequeues. If an element must be removed, so must any element enqueued before it, which means
//! that the remaining elements come last.
//!
//! # Unordered queues
//!
//! The same method applies without the ordering constraints. Dequeuing elements out of order is not
//! a contradiction, and no element has to be removed before another is dequeued. Only the emptiness
//! condition remains. The argument for it still holds, because choosing a separate moment for each
//! empty dequeue does not rely on the order of the elements.
//!
//! # Unknown initial contents
//!
//! Elements that were dequeued but never enqueued must have been present initially. Their order is
//! unknown, so they all count as enqueued at once. If that explains the history, it is
//! linearizable. Otherwise, an enqueued element may also have been present initially, and the
//! general search must decide.
//!
//! # Inconclusive cases
//!
//! Some blind dequeues definitely happened, and others either happened by a deadline or did not
//! happen at all. Both kinds are treated as if they might have happened at any time. All operations
//! on an element that was enqueued twice are omitted. Both relaxations only remove constraints, so
//! a violation in the relaxed history is a real violation. If the relaxed history is valid, the
//! general search must decide.

use crate::checkers::models::{Exchange, Machine};
use crate::history::Value;

use super::item::{Duty, Item};

/// The maximum number of steps spent on finding what a dequeue could have returned.
const STEPS_MAX: usize = 20_000_000;

/// A point in time. The first moments are reserved for the initial elements, one each, and the rest
/// correspond to positions in the history.
type Moment = u64;

/// The interval in which an operation took effect, given by its earliest and latest possible
/// moments.
type Span = (Moment, Moment);

/// Returns whether the items of one object have a valid order, or `None` if they are not queue
/// operations or this method is inconclusive.
pub(super) fn decide(items: &[Item], machine: &dyn Machine) -> Option<bool> {
    if let Some(initial) = machine.elements() {
        return Calls::of(items, machine, &initial, None)?.decide();
    }
    let initial = initial_elements(items, machine)?;
    let mut calls = Calls::of(items, machine, &initial, None)?;
    let last = calls.initial.saturating_sub(1);
    for (_, span, _) in calls.puts.iter_mut().filter(|put| put.1.1 <= last) {
        *span = (0, last);
    }
    calls.decide().filter(|&holds| holds)
}

/// Returns the elements that were dequeued but never enqueued.
fn initial_elements(items: &[Item], machine: &dyn Machine) -> Option<Vec<Value>> {
    let mut put: Vec<&Value> = Vec::new();
    let mut taken: Vec<&Value> = Vec::new();
    for item in items {
        match machine.exchange(item.call)? {
            Exchange::Put(element) => put.push(element),
            Exchange::Took(element) if item.duty == Duty::Must => taken.push(element),
            _ => {}
        }
    }
    put.sort_unstable();
    taken.retain(|element| put.binary_search(element).is_err());
    Some(taken.into_iter().cloned().collect())
}

/// Returns up to `answers_max` results that a dequeue could have returned, and whether the list is
/// complete. Returns `None` if this method is inconclusive.
pub(super) fn answers(
    items: &[Item],
    machine: &dyn Machine,
    asked: usize,
    answers_max: usize,
) -> Option<(Vec<Option<Value>>, bool)> {
    let initial = machine.elements()?;
    let calls = Calls::of(items, machine, &initial, Some(asked))?;
    if matches!(machine.exchange(items[asked].call)?, Exchange::Put(_)) {
        return None;
    }
    let found_nothing = std::iter::once(None);
    let candidates: Vec<Option<&Value>> = found_nothing
        .chain(calls.candidates().into_iter().map(Some))
        .collect();
    if candidates.len() * items.len() > STEPS_MAX {
        return None;
    }
    let mut legal = Vec::new();
    for answer in candidates {
        if legal.len() == answers_max {
            return Some((legal, false));
        }
        if calls.with(answer, &items[asked]).decide()? {
            legal.push(answer.cloned());
        }
    }
    Some((legal, true))
}

/// The operations on one queue.
#[derive(Clone, Debug, Default)]
struct Calls<'a> {
    /// Whether the queue returns its elements in the order in which they were enqueued.
    keeps_order: bool,
    /// The number of initial elements.
    initial: u64,
    /// Each enqueued element, with its interval and whether the enqueue definitely happened.
    puts: Vec<(&'a Value, Span, bool)>,
    /// Each dequeued element, with its interval.
    takes: Vec<(&'a Value, Span)>,
    /// The start time of each dequeue with an unknown result, and whether that dequeue must have
    /// taken effect.
    blind: Vec<(Moment, Duty)>,
    /// The intervals of the dequeues that found the queue empty.
    empty: Vec<Span>,
}

impl<'a> Calls<'a> {
    fn of(
        items: &[Item],
        machine: &'a dyn Machine,
        initial: &'a [Value],
        asked: Option<usize>,
    ) -> Option<Self> {
        let mut calls = Self {
            initial: initial.len() as u64,
            keeps_order: machine.keeps_order(),
            ..Self::default()
        };
        let numbered = (0..).zip(initial);
        calls
            .puts
            .extend(numbered.map(|(n, element)| (element, (n, n), true)));
        for (n, item) in items.iter().enumerate() {
            let exchange = machine.exchange(item.call)?;
            if asked == Some(n) {
                continue;
            }
            let span = calls.span(item);
            let is_sure = item.duty == Duty::Must;
            match exchange {
                Exchange::Put(element) => calls.puts.push((element, span, is_sure)),
                Exchange::Took(element) if is_sure => calls.takes.push((element, span)),
                Exchange::FoundNothing if is_sure => calls.empty.push(span),
                _ => calls.blind.push((span.0, item.duty)),
            }
        }
        calls.puts.sort_unstable();
        Some(calls)
    }

    /// Returns a copy with an additional dequeue that returned `answer`.
    fn with(&self, answer: Option<&'a Value>, item: &Item) -> Self {
        let mut calls = self.clone();
        let span = self.span(item);
        match answer {
            None => calls.empty.push(span),
            Some(element) => calls.takes.push((element, span)),
        }
        calls
    }

    fn span(&self, item: &Item) -> Span {
        let by = match item.due {
            u32::MAX => Moment::MAX,
            due => u64::from(due) + self.initial,
        };
        (u64::from(item.invoked) + self.initial, by)
    }

    /// Returns the elements that might still be available to dequeue. Such an element was enqueued
    /// more often than it was dequeued, and all elements ahead of it could have been removed.
    fn candidates(&self) -> Vec<&'a Value> {
        let Some(line) = self.line() else {
            return Vec::new();
        };
        let is_in_reach = |from: Moment| {
            let in_front = line.left.partition_point(|&by| by < from);
            in_front <= self.blind.len() || !self.keeps_order
        };
        let mut taken: Vec<&Value> = self.takes.iter().map(|&(element, _)| element).collect();
        taken.sort_unstable();
        let groups = self.puts.chunk_by(|one, other| one.0 == other.0);
        let left = groups.filter(|group| {
            let element = group[0].0;
            let start = taken.partition_point(|&other| other < element);
            let count = taken[start..].partition_point(|&other| other == element);
            count < group.len() && is_in_reach(group[0].1.0)
        });
        let mut left: Vec<&[(&Value, Span, bool)]> = left.collect();
        left.sort_unstable_by_key(|group| group[0].1);
        left.into_iter().map(|group| group[0].0).collect()
    }

    fn decide(&self) -> Option<bool> {
        let Some(line) = self.line() else {
            return Some(false);
        };
        let mut blind: Vec<Moment> = self.blind.iter().map(|&(from, _)| from).collect();
        blind.sort_unstable();
        if !line.is_in_order() || !line.can_be_emptied(&blind, &self.empty) {
            return Some(false);
        }
        let is_free = |&&(_, duty): &&(Moment, Duty)| duty == Duty::AnyTimeOrNever;
        if !line.is_whole || self.blind.iter().any(|(_, duty)| *duty == Duty::Must) {
            return None;
        }
        let mut free: Vec<Moment> = self.blind.iter().filter(is_free).map(|it| it.0).collect();
        free.sort_unstable();
        let is_enough = free.len() == blind.len() || line.can_be_emptied(&free, &self.empty);
        is_enough.then_some(true)
    }

    /// Matches enqueues with dequeues. Returns `None` if a dequeued element was never enqueued.
    fn line(&self) -> Option<QueueElements> {
        let mut takes = self.takes.clone();
        takes.sort_unstable();
        let mut takes = takes.chunk_by(|one, other| one.0 == other.0).peekable();
        let mut line = QueueElements {
            is_whole: true,
            keeps_order: self.keeps_order,
            ..QueueElements::default()
        };
        for puts in self.puts.chunk_by(|one, other| one.0 == other.0) {
            let element = puts[0].0;
            match takes.next_if(|taken| taken[0].0 <= element) {
                Some(taken) if taken[0].0 != element || taken.len() > puts.len() => return None,
                Some(&[(_, taken)]) if puts.len() == 1 => {
                    line.taken.push(Taken::of(puts[0].1, taken)?);
                }
                Some(_) => line.is_whole = false,
                None => {
                    let sure = puts.iter().filter(|(_, _, is_sure)| *is_sure);
                    line.left.extend(sure.map(|(_, (_, by), _)| *by));
                }
            }
        }
        line.left.sort_unstable();
        takes.next().is_none().then_some(line)
    }
}

/// An element that was both enqueued and dequeued.
#[derive(Clone, Copy, Debug)]
struct Taken {
    put_from: Moment,
    put_by: Moment,
    taken_from: Moment,
    taken_by: Moment,
}

impl Taken {
    /// Combines the two intervals, or returns `None` if the element was dequeued before it was
    /// enqueued.
    fn of((put_from, put_by): Span, (taken_from, taken_by): Span) -> Option<Self> {
        (put_from < taken_by).then_some(Self {
            put_from,
            put_by,
            taken_from,
            taken_by,
        })
    }
}

/// The elements of one queue.
#[derive(Debug, Default)]
struct QueueElements {
    taken: Vec<Taken>,
    /// The latest possible enqueue times (`put_by`) of the elements that no dequeue is known to
    /// have removed, in sorted order.
    left: Vec<Moment>,
    /// Whether this structure includes all of the queue's elements.
    is_whole: bool,
    keeps_order: bool,
}

/// An event in the sweep that checks whether dequeues could have found the queue empty.
#[derive(Clone, Copy, Debug)]
enum Mark {
    HoleOpens,
    HoleCloses,
    LeftIsIn,
    BlindBegins,
    EmptyBegins,
    /// The end of a dequeue that found the queue empty, with the moment at which it began.
    EmptyEnds(Moment),
}

impl QueueElements {
    /// Returns whether no two elements were enqueued in one order and dequeued in the other.
    fn is_in_order(&self) -> bool {
        if !self.keeps_order {
            return true;
        }
        let mut by_end = self.taken.clone();
        by_end.sort_unstable_by_key(|it| it.put_by);
        let mut latest = 0;
        let latest_taken: Vec<Moment> = by_end
            .iter()
            .map(|it| {
                latest = it.taken_from.max(latest);
                latest
            })
            .collect();
        self.taken.iter().all(|second| {
            let firsts = by_end.partition_point(|first| first.put_by < second.put_from);
            firsts == 0 || latest_taken[firsts - 1] < second.taken_by
        })
    }

    /// Returns whether the dequeues with unknown results could have removed every element that has
    /// to be removed. `blind` lists the start times of those dequeues.
    fn can_be_emptied(&self, blind: &[Moment], empty: &[Span]) -> bool {
        let is_enough = !self.keeps_order
            || self.taken.iter().all(|it| {
                let must_go = self.left.partition_point(|&by| by < it.put_from);
                must_go <= blind.partition_point(|&from| from < it.taken_by)
            });
        is_enough && self.is_empty_in_each(blind, empty)
    }

    fn is_empty_in_each(&self, blind: &[Moment], empty: &[Span]) -> bool {
        let holes = self.taken.iter().filter(|it| it.put_by < it.taken_from);
        let mut marks: Vec<(Moment, Mark)> =
            holes
                .flat_map(|it| {
                    [
                        (it.put_by, Mark::HoleOpens),
                        (it.taken_from, Mark::HoleCloses),
                    ]
                })
                .chain(self.left.iter().map(|&by| (by, Mark::LeftIsIn)))
                .chain(blind.iter().map(|&from| (from, Mark::BlindBegins)))
                .chain(empty.iter().flat_map(|&(from, by)| {
                    [(from, Mark::EmptyBegins), (by, Mark::EmptyEnds(from))]
                }))
                .collect();
        marks.sort_unstable_by_key(|&(at, _)| at);
        let (mut holes, mut left, mut takers) = (0_usize, 0_usize, 0_usize);
        // The latest moment so far at which the queue could have been empty.
        let mut could_be_empty = None;
        for (at, mark) in marks {
            match mark {
                Mark::HoleOpens => holes += 1,
                Mark::HoleCloses => holes -= 1,
                Mark::LeftIsIn => left += 1,
                Mark::BlindBegins => takers += 1,
                Mark::EmptyBegins => {}
                Mark::EmptyEnds(from) if could_be_empty < Some(from) => return false,
                Mark::EmptyEnds(_) => {}
            }
            if holes == 0 && left <= takers {
                could_be_empty = Some(at);
            }
        }
        true
    }
}
