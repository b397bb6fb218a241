//! The merge policy, a pure function that chooses segments to merge based on their contents.

use std::ops::Range;

use super::HashOptions;

/// The sizes in bytes of a frozen segment's live records, tombstones and dead records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct SegmentUsage {
    pub(super) live: u64,
    pub(super) tombstones: u64,
    pub(super) dead: u64,
}

impl SegmentUsage {
    fn total(self) -> u64 {
        self.live + self.tombstones + self.dead
    }

    fn plus(self, other: Self) -> Self {
        Self {
            live: self.live + other.live,
            tombstones: self.tombstones + other.tombstones,
            dead: self.dead + other.dead,
        }
    }
}

/// Returns the run of frozen segments to merge next, where 0 is the oldest segment, or `None` if no
/// merge is worthwhile.
///
/// - Any merge drops dead records. Only a merge that starts with the oldest segment drops
///   tombstones, so they count as dead in such a merge and as live in any other.
/// - A run is worthwhile if at least the configured percentage of it is dead. It grows in both
///   directions from the most wasteful segment, as long as it stays worthwhile and its surviving
///   records fit in one segment.
/// - If there is no such run but tombstones make up that percentage of all segments combined, all
///   segments are merged.
pub(super) fn pick(segments: &[SegmentUsage], options: &HashOptions) -> Option<Range<usize>> {
    let percent = u64::from(options.merge_dead_percent.clamp(1, 100));
    let waste = |run: &Range<usize>| {
        let held = sum(&segments[run.clone()]);
        let tombstones = if run.start == 0 { held.tombstones } else { 0 };
        (held.dead + tombstones, held.total())
    };
    let is_worth_it = |run: &Range<usize>| {
        let (waste, total) = waste(run);
        waste > 0 && waste * 100 >= total * percent
    };
    let fits = |run: &Range<usize>| {
        let (waste, total) = waste(run);
        total - waste <= options.segment_bytes
    };
    let worst = (0..segments.len())
        .map(|at| at..at + 1)
        .filter(is_worth_it)
        .max_by_key(|run| (waste(run).0, usize::MAX - run.start));
    let Some(mut run) = worst else {
        let all = 0..segments.len();
        return is_worth_it(&all).then_some(all).filter(|_| {
            let held = sum(segments);
            held.tombstones * 100 >= held.total() * percent
        });
    };
    loop {
        let older = run.start.checked_sub(1).map(|start| start..run.end);
        let newer = (run.end < segments.len()).then(|| run.start..run.end + 1);
        let grown = older
            .into_iter()
            .chain(newer)
            .find(|grown| is_worth_it(grown) && fits(grown));
        match grown {
            Some(grown) => run = grown,
            None => return Some(run),
        }
    }
}

fn sum(segments: &[SegmentUsage]) -> SegmentUsage {
    segments
        .iter()
        .fold(SegmentUsage::default(), |sum, it| sum.plus(*it))
}
