//! For how long nobody was served.
//!
//! ```text
//!   ok     ├──┤  ├───┤      meant to begin ┄┄┄┄┄┄┄┄┄┄┄├──┤     it had to queue, and was sent only now
//!   fail          ├┤      ├┤ ├┤            ├┤             ├┤
//!   info              ├──────────────────┤
//!                     │◄──────── one outage ─────────►│        one failure more, while nothing succeeds after it
//!                     (a failure while something succeeds is none)
//! ```
//!
//! Take away from the time of the run all instants at which an operation was under way that succeeded: from when it was
//! *sent* until its answer came. How long it had waited for its turn does not count, or the queue that an outage leaves
//! behind would hide the outage. In each of the stretches that are left, look at the operations that went on in it and got
//! nothing. If there are any, they make one **outage**: from when the first of them was meant to begin until the last of them
//! ended, as far as that lies within the stretch.
//!
//! Two kinds of operations got nothing:
//! - those that were refused, and those of which nobody knows, up to when that was clear. An operation that times out makes an
//!   outage as long as its timeout. What is open when the run ends counts up to there;
//! - those that **hung**: they were sent, and answered in the end, but took ten times as long as half of their kind, and more
//!   than 100 ms. While for 100 ms or more nobody at all got an answer, such an operation counts as not served yet. So an
//!   outage shows whether clients give up and try again, or sit it out; and it agrees with what
//!   [failovers](crate::failovers) say of the same time, but for the way to the new leader.
//!
//! An operation that waits for a free client adds nothing to that: the client is busy with another one, which is served or not. So
//! it does not matter here whether an operation that had to queue began late, or never.
//!
//! So an outage is a time in which clients tried and got nothing. That one client fails while others are served is no
//! outage: such an operation goes on through many short stretches in which nobody else happened to ask, and counts in the
//! longest of them alone. Neither is a time an outage in which nobody asks, nor one in which everything is merely slow.
//!
//! Reads that succeed hide an outage of writes, and the other way round. So each [`Access`] can also be measured by itself, as if the
//! history had no other operations. [`all_outages`] adds those that would otherwise stay hidden.
//!
//! What operators call RTO (recovery time objective) is a bound on the longest outage, as clients see it.

use std::collections::BTreeMap;

use seedbed_sim::{Instant, Span};
use serde::{Deserialize, Serialize};

use crate::history::{History, Operation};

/// An operation hung that took so many times as long as half of its kind…
const HANGS_FROM: u64 = 10;
/// … and longer than this, which a person hardly notices. For as long nobody at all must have got an answer.
const SILENCE: Span = Span::from_millis(100);

/// For how long nobody was served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Availability {
    /// How many outages there were.
    pub outages: u64,
    /// How long they took together, in nanoseconds.
    pub unavailable_ns: u64,
    /// How long the longest took, in nanoseconds.
    pub longest_outage_ns: u64,
}

/// Operations whose availability can be measured separately.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Access {
    /// Operations that change nothing.
    Reads,
    /// Operations that may change their key, including deletes and increments.
    Writes,
}

impl Access {
    /// Whether the operation is one of these.
    pub fn includes(self, operation: &Operation) -> bool {
        operation.is_update() == (self == Self::Writes)
    }

    /// The access with this [`noun`](Self::noun).
    pub fn from_noun(noun: &str) -> Option<Self> {
        [Self::Reads, Self::Writes]
            .into_iter()
            .find(|it| it.noun() == noun)
    }

    /// `read` or `write`.
    pub const fn noun(self) -> &'static str {
        match self {
            Self::Reads => "read",
            Self::Writes => "write",
        }
    }
}

/// A time in which clients tried and got nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// When it began.
    pub from: Instant,
    /// When the last operation that got nothing ended, or somebody was served again.
    pub to: Instant,
}

impl Outage {
    /// How long it took.
    pub fn length(&self) -> Span {
        self.to.since(self.from)
    }
}

/// Measures a history that is closed; what is open counts for nothing. O(n log n).
pub fn availability(history: &History) -> Availability {
    Availability::of(&outages(history))
}

/// Like [`availability`], for reads or for writes alone.
pub fn availability_of(history: &History, access: Access) -> Availability {
    Availability::of(&outages_of(history, access))
}

/// All outages of a history that is closed, in order. O(n log n).
pub fn outages(history: &History) -> Vec<Outage> {
    outages_among(history, None)
}

/// Like [`outages`], for reads or for writes alone.
pub fn outages_of(history: &History, access: Access) -> Vec<Outage> {
    outages_among(history, Some(access))
}

/// The [`outages`], and those of reads or of writes alone that they hide, in order. O(n log n).
///
/// An outage of one [`Access`] is *hidden* if an operation fails or times out in it, and it is at least 100 ms longer than every
/// outage of all operations within it. It replaces those. Writes that are only late, while reads continue, hide nothing.
pub fn all_outages(history: &History) -> Vec<(Outage, Option<Access>)> {
    let total: Vec<Stretch> = outages(history).into_iter().map(Stretch::from).collect();
    let mut candidates = Vec::new();
    for access in [Access::Reads, Access::Writes] {
        let failed = history
            .operations()
            .filter(|it| access.includes(it) && !it.is_ok())
            .filter_map(|it| {
                let (from, to) = (it.intended_at, it.completed.as_ref()?.at);
                Some(Stretch { from, to })
            });
        let failed = busy(failed.collect());
        if failed.is_empty() {
            continue;
        }
        let is_hidden = |outage: &Outage| {
            let within = overlapping(&total, (*outage).into()).iter();
            let longest = within.map(|it| it.length()).max().unwrap_or_default();
            outage.length() >= longest + SILENCE
                && !overlapping(&failed, (*outage).into()).is_empty()
        };
        let hidden = outages_of(history, access).into_iter().filter(is_hidden);
        candidates.extend(hidden.map(|outage| (outage, Some(access))));
    }
    candidates.sort_by_key(|(outage, _)| outage.from);
    // Of an outage of reads and one of writes that overlap, the longer one stands for both.
    let mut all: Vec<(Outage, Option<Access>)> = Vec::new();
    for (outage, access) in candidates {
        match all.last_mut().filter(|(last, _)| outage.from <= last.to) {
            Some(last) if outage.length() > last.0.length() => *last = (outage, access),
            Some(_) => {}
            None => all.push((outage, access)),
        }
    }
    let hidden: Vec<Stretch> = all.iter().map(|(outage, _)| (*outage).into()).collect();
    let visible = total
        .into_iter()
        .filter(|it| overlapping(&hidden, *it).is_empty());
    all.extend(visible.map(|Stretch { from, to }| (Outage { from, to }, None)));
    all.sort_by_key(|(outage, _)| outage.from);
    all
}

/// Those of the `stretches`, which are apart and in order, that overlap or touch `other`.
fn overlapping(stretches: &[Stretch], other: Stretch) -> &[Stretch] {
    let first = stretches.partition_point(|it| it.to < other.from);
    let end = stretches.partition_point(|it| it.from <= other.to);
    &stretches[first..end]
}

fn outages_among(history: &History, access: Option<Access>) -> Vec<Outage> {
    let patience = patience(history);
    let (mut served, mut hung, mut unserved) = (Vec::new(), Vec::new(), Vec::new());
    let mut answers = Vec::new();
    let is_included = |it: &&Operation| access.is_none_or(|access| access.includes(it));
    for operation in history.operations().filter(is_included) {
        let Some(to) = operation.completed.as_ref().map(|it| it.at) else {
            continue;
        };
        let from = operation.invoked_at;
        let is_served = operation.is_ok();
        let has_hung = is_served && to.since(from) > patience[operation.function.name()];
        if is_served {
            answers.push(to);
            let list = if has_hung { &mut hung } else { &mut served };
            list.push(Stretch { from, to });
        }
        if !is_served || has_hung {
            let from = operation.intended_at;
            unserved.push(Stretch { from, to });
        }
    }
    served.extend(between(&silences(answers), &busy(hung)));
    measure(&free(&busy(served)), unserved)
}

/// By function: what takes longer hung.
fn patience(history: &History) -> BTreeMap<&'static str, Span> {
    let mut taken: BTreeMap<&'static str, Vec<Span>> = BTreeMap::new();
    for operation in history.operations().filter(|it| it.is_ok()) {
        let answered = operation.completed.as_ref().expect("it is acknowledged");
        let took = answered.at.since(operation.invoked_at);
        let same = taken.entry(operation.function.name()).or_default();
        same.push(took);
    }
    let patience = |(function, mut taken): (_, Vec<Span>)| {
        let middle = (taken.len() - 1) / 2;
        let (_, half, _) = taken.select_nth_unstable(middle);
        (function, half.saturating_mul(HANGS_FROM).max(SILENCE))
    };
    taken.into_iter().map(patience).collect()
}

/// When for long nobody got an answer, in order.
fn silences(mut answers: Vec<Instant>) -> Vec<Stretch> {
    answers.sort_unstable();
    let before = std::iter::once(&Instant::ZERO).chain(&answers);
    let gaps = before.zip(&answers);
    let gaps = gaps.map(|(&from, &to)| Stretch { from, to });
    gaps.filter(|gap| gap.length() >= SILENCE).collect()
}

/// A stretch of time, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Stretch {
    from: Instant,
    to: Instant,
}

impl From<Outage> for Stretch {
    fn from(Outage { from, to }: Outage) -> Self {
        Self { from, to }
    }
}

impl Stretch {
    fn length(self) -> Span {
        self.to.since(self.from)
    }

    /// What both have in common; they touch at least.
    fn within(self, other: Self) -> Self {
        Self {
            from: self.from.max(other.from),
            to: self.to.min(other.to),
        }
    }
}

/// The outages in stretches in which nobody was served, by when operations went on that were not.
fn measure(free: &[Stretch], mut unserved: Vec<Stretch>) -> Vec<Outage> {
    let mut outages: Vec<Option<Outage>> = vec![None; free.len()];
    let mut longest = Longest::default();
    unserved.sort_unstable_by_key(|one| (one.to, one.from));
    for one in unserved {
        // Of all stretches that it went on in, the first and the last may reach beyond it.
        let first = free.partition_point(|it| it.to < one.from);
        let end = free.partition_point(|it| it.from <= one.to);
        longest.enter(free, one.to);
        let candidates = [Some(first), longest.behind(first), end.checked_sub(1)];
        let met = candidates.into_iter().flatten();
        let met = met.filter(|index| (first..end).contains(index));
        let parts = met.map(|index| (index, one.within(free[index])));
        // What only touches a stretch was not tried in it, unless it took no time at all.
        let parts = parts.filter(|(_, part)| part.from < part.to || one.from == one.to);
        if let Some((index, part)) = parts.max_by_key(|(index, part)| (part.length(), *index)) {
            let Stretch { from, to } = part;
            let outage = outages[index].get_or_insert(Outage { from, to });
            outage.from = outage.from.min(from);
            outage.to = outage.to.max(to);
        }
    }
    outages.into_iter().flatten().collect()
}

/// Which of the stretches that are over is the longest behind any of them.
#[derive(Default)]
struct Longest {
    entered: usize,
    /// Those that are longer than all after them, in order.
    leaders: Vec<usize>,
}

impl Longest {
    /// Takes in all stretches that are over by then. Time does not go back.
    fn enter(&mut self, free: &[Stretch], by: Instant) {
        while free.get(self.entered).is_some_and(|it| it.to <= by) {
            let length = free[self.entered].length();
            while self
                .leaders
                .pop_if(|it| free[*it].length() < length)
                .is_some()
            {}
            self.leaders.push(self.entered);
            self.entered += 1;
        }
    }

    /// The longest behind this one.
    fn behind(&self, index: usize) -> Option<usize> {
        let next = self.leaders.partition_point(|it| *it <= index);
        self.leaders.get(next).copied()
    }
}

/// The stretches that some others cover together, in order.
fn busy(mut all: Vec<Stretch>) -> Vec<Stretch> {
    all.sort_unstable();
    let mut busy: Vec<Stretch> = Vec::new();
    for one in all {
        match busy.last_mut().filter(|last| one.from <= last.to) {
            Some(last) => last.to = last.to.max(one.to),
            None => busy.push(one),
        }
    }
    busy
}

/// What stretches that are apart and in order leave free.
fn free(busy: &[Stretch]) -> Vec<Stretch> {
    let ends = busy.iter().map(|it| it.to);
    let begins = busy.iter().map(|it| it.from);
    let from = std::iter::once(Instant::ZERO).chain(ends);
    let free = from.zip(begins.chain([Instant::NEVER]));
    let free = free.map(|(from, to)| Stretch { from, to });
    free.filter(|it| it.from < it.to).collect()
}

/// What is left of the `busy` stretches outside of the silences. Both are apart and in order.
fn between(silences: &[Stretch], busy: &[Stretch]) -> Vec<Stretch> {
    let mut left = Vec::new();
    for one in busy {
        let first = silences.partition_point(|it| it.to <= one.from);
        let mut from = one.from;
        for silence in silences[first..].iter().take_while(|it| it.from < one.to) {
            if silence.from > from {
                let to = silence.from;
                left.push(Stretch { from, to });
            }
            from = silence.to;
        }
        if from < one.to {
            left.push(Stretch { from, to: one.to });
        }
    }
    left
}

impl Availability {
    pub(crate) fn of(outages: &[Outage]) -> Self {
        let mut measured = Self::default();
        for outage in outages {
            measured.add(outage.length());
        }
        measured
    }

    /// An outage of no time at all (one refusal, and success at once) is none.
    fn add(&mut self, length: Span) {
        let nanos = length.as_nanos();
        self.outages += u64::from(nanos > 0);
        self.unavailable_ns += nanos;
        self.longest_outage_ns = self.longest_outage_ns.max(nanos);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::Function;
    use crate::history::sketch::{Sketch, write};

    fn stretches(list: &[(u64, u64)]) -> Vec<Stretch> {
        let one = |(from, to): &(u64, u64)| Stretch {
            from: Instant::from_nanos(*from),
            to: Instant::from_nanos(*to),
        };
        list.iter().map(one).collect()
    }

    /// Outages, together, the longest.
    fn measured(served: &[(u64, u64)], failed: &[(u64, u64)]) -> (u64, u64, u64) {
        let mut found = Availability::default();
        let free = free(&busy(stretches(served)));
        for outage in measure(&free, stretches(failed)) {
            found.add(outage.length());
        }
        (found.outages, found.unavailable_ns, found.longest_outage_ns)
    }

    #[test]
    fn where_all_succeed_or_nobody_asks_there_is_no_outage() {
        assert_eq!(measured(&[], &[]), (0, 0, 0));
        assert_eq!(measured(&[(0, 10), (500, 510)], &[]), (0, 0, 0));
    }

    #[test]
    fn failures_one_after_the_other_are_one_outage_from_the_first_try_to_the_last_failure() {
        let served = [(0, 10), (90, 95)];
        let failed = [(12, 13), (20, 40), (50, 50), (60, 70)];
        assert_eq!(measured(&served, &failed), (1, 58, 58));
    }

    #[test]
    fn who_is_served_ends_an_outage_when_they_begin_and_lets_the_next_begin_when_they_end() {
        let served = [(0, 10), (40, 50)];
        // The first began while something succeeded, the second ends after the outage was over.
        let failed = [(5, 30), (35, 70), (80, 100)];
        assert_eq!(measured(&served, &failed), (2, 20 + 50, 50));
    }

    #[test]
    fn one_that_fails_while_others_are_served_is_no_outage() {
        let served = [(0, 50), (40, 120)];
        assert_eq!(measured(&served, &[(10, 110)]), (0, 0, 0));
    }

    #[test]
    fn one_that_outlasts_an_outage_shows_it_all_the_same() {
        // It was given up long after others were served again, one after the other.
        let served = [(0, 10), (400, 410), (420, 430), (440, 450), (460, 600)];
        assert_eq!(measured(&served, &[(5, 455)]), (1, 390, 390));
        let served = [(0, 10), (20, 30), (400, 410), (420, 430), (440, 450)];
        assert_eq!(measured(&served, &[(5, 455)]), (1, 370, 370));
    }

    /// The definition of the longest stretch, without a shortcut.
    #[test]
    fn each_counts_in_the_longest_of_its_stretches() {
        let mut stream = seedbed_sim::Stream::named(seedbed_sim::Seed(1), "test");
        for _ in 0..500 {
            let mut draw = |count| {
                let one = |_| (stream.below(60), stream.below(12));
                let all = (0..count).map(one).collect::<Vec<_>>();
                let all = all.into_iter().map(|(from, takes)| (from, from + takes));
                all.collect::<Vec<(u64, u64)>>()
            };
            let (served, failed) = (draw(8), draw(1));
            let free = free(&busy(stretches(&served)));
            let [one] = stretches(&failed)[..] else {
                unreachable!("one was drawn");
            };
            let parts = free
                .iter()
                .filter(|it| it.to >= one.from && it.from <= one.to);
            let longest = parts.map(|it| one.within(*it).length().as_nanos()).max();
            let found = measured(&served, &failed);
            assert_eq!(found.2, longest.unwrap_or(0), "{served:?} {failed:?}");
        }
    }

    /// A client asks every 5 ms, and gives up after 10 while nobody answers. Its calls queue up, and most are served in the end.
    #[test]
    fn a_queue_hides_no_outage() {
        let mut sketch = Sketch::new();
        let mut free_at = 0;
        for intended in (0..40).map(|number| number * 5) {
            let sent = intended.max(free_at);
            let is_up = !(20..120).contains(&sent);
            free_at = sent + if is_up { 1 } else { 10 };
            sketch.timed([intended, sent, free_at], is_up);
        }
        let found = availability(&sketch.history);
        assert_eq!((found.outages, found.longest_outage_ns), (1, 100_000_000));
    }

    /// 16 clients ask in turn; from 200 ms on whoever asks hangs, until a new leader answers all at 25 s.
    #[test]
    fn who_sits_out_an_outage_shows_it_as_well() {
        let mut sketch = Sketch::new();
        for sent in (0..360).step_by(10) {
            let is_up = sent < 200;
            let ended = if is_up { sent + 3 } else { 25_000 + sent };
            sketch.timed([sent, sent, ended], true);
        }
        let found = availability(&sketch.history);
        assert_eq!(found.longest_outage_ns, 25_000_000_000);
        assert_eq!(
            found.outages, 1,
            "then they are answered one after the other"
        );
    }

    #[test]
    fn reads_that_succeed_do_not_hide_an_outage_of_writes() {
        let mut sketch = Sketch::new();
        for round in 0..40 {
            let refused = sketch.begin(0, write(&format!("v{round}")));
            sketch.fail(refused);
            sketch.reads(1, None);
        }
        let (all, writes) = (
            availability(&sketch.history),
            availability_of(&sketch.history, Access::Writes),
        );
        assert_eq!((all.outages, writes.outages), (40, 1));
        assert!(writes.longest_outage_ns > 30 * all.longest_outage_ns);
        assert_eq!(availability_of(&sketch.history, Access::Reads).outages, 0);
        let of_writes = outages_of(&sketch.history, Access::Writes)[0];
        assert_eq!(
            all_outages(&sketch.history),
            [(of_writes, Some(Access::Writes))]
        );
    }

    #[test]
    fn what_is_slow_is_not_down() {
        // One client writes for half a second each time: that is usual here.
        let mut slow = Sketch::new();
        for number in 0..10 {
            slow.timed([number * 500, number * 500, number * 500 + 500], true);
        }
        assert_eq!(availability(&slow.history).outages, 0);
        // A server falls behind, and goes on answering.
        let mut overloaded = Sketch::new();
        for number in 0..1_000 {
            let waits = if number < 600 { 0 } else { (number - 600) * 2 };
            overloaded.timed([number * 3, number * 3, number * 3 + 2 + waits], true);
        }
        assert_eq!(availability(&overloaded.history).outages, 0);
    }

    #[test]
    fn a_short_success_within_a_long_one_changes_nothing() {
        let served = [(0, 100), (10, 20)];
        assert_eq!(measured(&served, &[(50, 60), (110, 130)]), (1, 20, 20));
    }

    #[test]
    fn an_outage_at_the_beginning_or_the_end_counts() {
        assert_eq!(measured(&[(50, 60)], &[(5, 40), (70, 100)]), (2, 65, 35));
        assert_eq!(measured(&[], &[(5, 40), (30, 90)]), (1, 85, 85));
    }

    #[test]
    fn a_refusal_at_once_takes_no_time() {
        assert_eq!(measured(&[(10, 20)], &[(5, 5)]), (0, 0, 0));
    }

    #[test]
    fn both_refused_and_unknown_operations_are_failures() {
        let mut sketch = Sketch::new();
        sketch.does(0, write("a"));
        let refused = sketch.begin(0, write("b"));
        sketch.fail(refused);
        let unknown = sketch.begin(0, write("c"));
        sketch.info(unknown);
        sketch.reads(0, Some("a"));
        sketch.begin(1, Function::Read);
        let found = availability(&sketch.history);
        assert_eq!((found.outages, found.unavailable_ns), (1, 3_000_000));
    }
}
