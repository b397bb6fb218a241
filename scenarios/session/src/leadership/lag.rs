//! Tracks each replica's log position over time, for lag charts and lag summaries.

use seedbed_base::inspect::Positions;
use seedbed_checkers::bounds::Lag;
use seedbed_sim::{ChunkedVec, Instant};

use super::lag_points::{Point, Points};

/// The position of the end of the replicated log, from a given instant onwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Tip {
    at: Instant,
    end: End,
    /// The index of the first `Tip` since the log was last truncated. From that `Tip` to this one,
    /// the log only grows.
    grows_from: usize,
}

/// The length of the log, in entries and in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct End {
    written: u64,
    bytes: u64,
}

impl End {
    fn since(self, before: Self) -> Self {
        Self {
            written: self.written - before.written,
            bytes: self.bytes - before.bytes,
        }
    }

    /// Returns the size in bytes of `entries` entries, assuming that all entries are the same size.
    fn share(self, entries: u64) -> u64 {
        if entries == 0 {
            return 0;
        }
        if entries == self.written {
            return self.bytes;
        }
        let share = u128::from(self.bytes) * u128::from(entries) / u128::from(self.written.max(1));
        u64::try_from(share).unwrap_or(u64::MAX)
    }
}

/// The positions of all replicas over time. The end of the log is the furthest position that any
/// replica has written. For a replica that is down, only durable entries count, because the rest
/// are lost. The end therefore moves backwards if the only replica that had written further
/// crashes. After a failover, entries that only earlier leaders wrote no longer count.
#[derive(Clone, Debug)]
pub(super) struct LagLog {
    tips: ChunkedVec<Tip>,
    /// The time of each truncation of the log, and the index of the corresponding `Tip`.
    truncations: Vec<(Instant, usize)>,
    replicas: Vec<Points>,
    /// The log positions of each replica or, while it is down, the positions that it retains.
    keeps: Vec<Positions>,
    /// The number of bytes that each replica has appended to its log since it started.
    appended_bytes: Vec<u64>,
    /// The latest epoch, and its leader.
    leader: Option<(u64, usize)>,
    /// The epoch in which the leader last changed, or 0 if it has never changed.
    failover_epoch: u64,
    /// Whether the end of the log has yet to be updated for the last change of leader.
    is_end_outdated: bool,
}

impl LagLog {
    pub(super) fn new(replicas: usize) -> Self {
        // Nothing has been written yet, so no replica lags.
        let mut beginning = Points::default();
        beginning.push(Point {
            at: Instant::ZERO,
            applied: Some(0),
            peak: None,
        });
        Self {
            tips: ChunkedVec::default(),
            truncations: Vec::new(),
            replicas: vec![beginning; replicas],
            keeps: vec![Positions::default(); replicas],
            appended_bytes: vec![0; replicas],
            leader: None,
            failover_epoch: 0,
            is_end_outdated: false,
        }
    }

    /// Records that a replica is the leader in `epoch`. This takes effect at the next observation.
    pub(super) fn observe_leader(&mut self, replica: usize, epoch: u64) {
        match self.leader {
            Some((latest, _)) if latest >= epoch => return,
            Some((_, previous)) if previous != replica => {
                (self.failover_epoch, self.is_end_outdated) = (epoch, true);
            }
            _ => {}
        }
        self.leader = Some((epoch, replica));
    }

    /// Returns a replica's written position, or 0 if its log may end in entries that a failover has
    /// abandoned.
    fn written(&self, replica: usize) -> u64 {
        let log = self.keeps[replica];
        let leads = self.leader.is_some_and(|(_, leader)| leader == replica);
        if log.last_epoch >= self.failover_epoch || leads {
            log.written
        } else {
            0
        }
    }

    /// Records a replica's current positions, and the number of bytes that it has appended to its
    /// log since it started.
    pub(super) fn observe(
        &mut self,
        replica: usize,
        at: Instant,
        positions: Option<Positions>,
        appended_bytes: u64,
    ) {
        let before = self.keeps[replica];
        self.keeps[replica] = positions.unwrap_or(Positions {
            written: before.durable,
            ..before
        });
        let bytes_before = std::mem::replace(&mut self.appended_bytes[replica], appended_bytes);
        let last = self.tips.last().copied();
        let last_end = last.map_or(End::default(), |tip| tip.end);
        // The end of the log is the highest position of any replica. It can move back only after a
        // failover or a truncation, so only then must all replicas be compared.
        let written = if std::mem::take(&mut self.is_end_outdated)
            || self.keeps[replica].written < before.written
        {
            (0..self.keeps.len())
                .map(|it| self.written(it))
                .max()
                .unwrap_or(0)
        } else {
            last_end.written.max(self.written(replica))
        };
        if written != last_end.written {
            let grows = last.is_some_and(|tip| tip.end.written < written);
            let here = self.tips.len();
            let grows_from = last.filter(|_| grows).map_or(here, |tip| tip.grows_from);
            let bytes = if written > last_end.written {
                // Some of the appended entries may already exist on replicas that are further
                // ahead.
                let appended = appended_bytes.checked_sub(bytes_before);
                let news = End {
                    written: written.saturating_sub(before.written),
                    bytes: appended.unwrap_or(appended_bytes),
                };
                last_end.bytes + news.share(written - last_end.written)
            } else {
                self.truncations.push((at, here));
                self.bytes_up_to(written)
            };
            self.tips.push(Tip {
                at,
                end: End { written, bytes },
                grows_from,
            });
        }
        let applied = positions.map(|positions| positions.applied);
        let previous = self.replicas[replica]
            .last()
            .and_then(|point| point.applied);
        if previous != applied {
            // No tip is later than `at`, and few are as late.
            let simultaneous = self.tips.iter().rev().take_while(|tip| tip.at >= at);
            let tips = self.tips.len() - simultaneous.count();
            let peak = previous.map(|previous| self.lag(previous, tips, at));
            self.replicas[replica].push(Point { at, applied, peak });
        }
    }

    /// Returns the number of `Tip`s recorded at or before `at`.
    fn tips_at(&self, at: Instant) -> usize {
        self.tips.partition_point(|tip| tip.at <= at)
    }

    /// Returns the end of the log after the first `tips` recorded changes to it.
    fn end_after(&self, tips: usize) -> End {
        let last = tips.checked_sub(1).and_then(|last| self.tips.get(last));
        last.map_or(End::default(), |tip| tip.end)
    }

    /// Returns the `Tip` that added entry number `index`, together with the end of the log just
    /// before that `Tip`. The log is taken as it stood after the first `tips` recorded changes.
    fn tip_of(&self, index: u64, tips: usize) -> Option<(&Tip, End)> {
        let mut end = tips;
        let mut found = None;
        // An entry that survived a truncation was added before that truncation, so continue the
        // search further back.
        while let Some(last) = end.checked_sub(1).and_then(|last| self.tips.get(last)) {
            if last.end.written < index {
                break;
            }
            let first = self.first_tip_with(index, last.grows_from, end);
            found = Some(first);
            if first > last.grows_from {
                break;
            }
            end = last.grows_from;
        }
        let found = found?;
        let tip = self.tips.get(found)?;
        let before = (found > tip.grows_from).then(|| self.tips.get(found - 1));
        Some((tip, before.flatten().map_or(End::default(), |it| it.end)))
    }

    /// Returns the size in bytes of the first `written` entries. Entries that were appended
    /// together are assumed to be the same size.
    fn bytes_up_to(&self, written: u64) -> u64 {
        match self.tip_of(written, self.tips.len()) {
            Some((tip, before)) => {
                before.bytes + tip.end.since(before).share(written - before.written)
            }
            None => 0,
        }
    }

    /// Returns the first `Tip` in `from..to` that reaches `index`. The log must only grow within
    /// this range, and the last `Tip` must reach `index`. The search starts at the end of the
    /// range, because the result is usually near the end.
    fn first_tip_with(&self, index: u64, from: usize, to: usize) -> usize {
        let (mut low, mut high) = (from, to);
        let mut back = 1;
        while let Some(before) = to.checked_sub(back).filter(|before| *before > from) {
            if self
                .tips
                .get(before)
                .is_some_and(|tip| tip.end.written < index)
            {
                low = before + 1;
                break;
            }
            high = before;
            back *= 2;
        }
        while low < high {
            let middle = low + (high - low) / 2;
            match self.tips.get(middle) {
                Some(tip) if tip.end.written < index => low = middle + 1,
                _ => high = middle,
            }
        }
        low
    }

    /// Returns the lag at time `at` of a replica that has applied `applied` entries. The log is
    /// taken as it stood after the first `tips` recorded changes.
    fn lag(&self, applied: u64, tips: usize, at: Instant) -> Lag {
        let end = self.end_after(tips);
        if applied >= end.written {
            return Lag::default();
        }
        let (tip, before) = self
            .tip_of(applied + 1, tips)
            .expect("an entry before the end came with some tip");
        let has = before.bytes + tip.end.since(before).share(applied - before.written);
        Lag {
            entries: end.written - applied,
            bytes: end.bytes.saturating_sub(has),
            time: at.since(tip.at),
        }
    }

    /// Returns a replica's lag at `at`, or `None` if it was down.
    pub(super) fn at(&self, replica: usize, at: Instant) -> Option<Lag> {
        let points = &self.replicas[replica];
        let applied = points.applied_after(points.count_at(at))?;
        Some(self.lag(applied, self.tips_at(at), at))
    }

    /// Returns the number of entries that a replica had not applied at `at`, even if it was down.
    pub(super) fn backlog(&self, replica: usize, at: Instant) -> u64 {
        let points = &self.replicas[replica];
        let applied = (0..=points.count_at(at))
            .rev()
            .find_map(|count| points.applied_after(count));
        let written = self.end_after(self.tips_at(at)).written;
        written.saturating_sub(applied.unwrap_or(0))
    }

    /// Returns a replica's worst lag between `from` and `to`, or `None` if it was down throughout.
    pub(super) fn worst(&self, replica: usize, from: Instant, to: Instant) -> Option<Lag> {
        let points = &self.replicas[replica];
        let lag_after = |count, tips, at| Some(self.lag(points.applied_after(count)?, tips, at));
        // Lag grows until the replica advances or the log is truncated, so it peaks just before one
        // of these events or at `to`.
        let end = points.count_at(to);
        let worst = Lag::worse(
            points.peak(points.count_at(from)..end),
            lag_after(end, self.tips_at(to), to),
        );
        let first = self.truncations.partition_point(|(at, _)| *at <= from);
        self.truncations[first..]
            .iter()
            .take_while(|(at, _)| *at <= to)
            .map(|&(at, tips)| lag_after(points.count_at(at), tips, at))
            .fold(worst, Lag::worse)
    }
}

#[cfg(test)]
mod tests {
    use seedbed_sim::Span;

    use super::*;

    fn ms(millis: u64) -> Instant {
        Instant::from_millis(millis)
    }

    fn at(written: u64, applied: u64) -> Option<Positions> {
        Some(Positions {
            written,
            durable: applied,
            applied,
            ..Positions::default()
        })
    }

    /// Builds a log in which a leader writes entries of 100, 50 and 1,000 bytes at 10, 20 and 30
    /// ms. A follower applies the first entry at 25 ms and the rest at 50 ms, and is down from 60
    /// to 70 ms.
    fn log() -> LagLog {
        let mut log = LagLog::new(2);
        log.observe(0, ms(0), at(0, 0), 0);
        log.observe(1, ms(0), at(0, 0), 0);
        for (n, millis, bytes) in [(1, 10, 100), (2, 20, 150), (3, 30, 1_150)] {
            log.observe(0, ms(millis), at(n, n), bytes);
        }
        log.observe(1, ms(25), at(1, 1), 100);
        log.observe(1, ms(50), at(3, 3), 1_150);
        log.observe(1, ms(60), None, 0);
        log.observe(1, ms(70), at(3, 3), 0);
        log
    }

    #[test]
    fn lag_counts_entries_and_how_long_the_oldest_is_missing() {
        let log = log();
        let lag = |millis| {
            log.at(1, ms(millis))
                .map(|lag| (lag.entries, lag.time.as_nanos() / 1_000_000))
        };
        assert_eq!(lag(5), Some((0, 0)));
        assert_eq!(lag(24), Some((2, 14)));
        assert_eq!(lag(40), Some((2, 20)), "entry 2 was written at 20");
        assert_eq!(lag(55), Some((0, 0)));
        assert_eq!(lag(65), None);
        assert_eq!(log.at(0, ms(40)).map(|lag| lag.entries), Some(0));
    }

    /// A leader that crashes loses its unsynced entries, which then no longer count as lag.
    #[test]
    fn what_the_leader_has_lost_is_no_lag() {
        let mut log = LagLog::new(2);
        let positions = |written, durable| {
            Some(Positions {
                written,
                durable,
                applied: durable,
                ..Positions::default()
            })
        };
        log.observe(0, ms(10), positions(1, 1), 70);
        log.observe(1, ms(15), positions(1, 1), 70);
        log.observe(0, ms(20), positions(3, 1), 470);
        log.observe(0, ms(30), None, 0);
        log.observe(0, ms(40), positions(1, 1), 0);
        log.observe(0, ms(50), positions(2, 2), 30);
        let lag = |millis| {
            log.at(1, ms(millis))
                .map(|lag| (lag.entries, lag.time.as_nanos() / 1_000_000))
        };
        assert_eq!(lag(25), Some((2, 5)));
        assert_eq!(lag(35), Some((0, 0)));
        assert_eq!(
            lag(60),
            Some((1, 10)),
            "the entry 2 of 50 ms, not that of 20 ms"
        );
        assert_eq!(log.worst(1, ms(0), ms(60)).unwrap().entries, 2);
        let bytes = |millis| log.at(1, ms(millis)).map(|lag| lag.bytes);
        assert_eq!(
            [bytes(25), bytes(35), bytes(60)],
            [Some(400), Some(0), Some(30)]
        );
    }

    #[test]
    fn lag_in_bytes_is_what_the_missing_entries_take() {
        let log = log();
        let bytes = |millis| log.at(1, ms(millis)).map(|lag| lag.bytes);
        assert_eq!(
            [bytes(5), bytes(15), bytes(24)],
            [Some(0), Some(100), Some(150)]
        );
        assert_eq!(
            [bytes(27), bytes(40), bytes(55)],
            [Some(50), Some(1_050), Some(0)]
        );
    }

    /// When a replica overtakes the others, some of the entries that it appends are not new. The
    /// size of entries that were appended together is divided evenly among them.
    #[test]
    fn entries_that_came_together_are_taken_to_be_alike() {
        let mut log = LagLog::new(3);
        log.observe(0, ms(10), at(2, 2), 100);
        log.observe(1, ms(20), at(5, 5), 500);
        let bytes = |replica| log.at(replica, ms(30)).map(|lag| lag.bytes);
        assert_eq!(
            [bytes(0), bytes(1), bytes(2)],
            [Some(300), Some(0), Some(400)]
        );
    }

    /// The test covers several blocks of points, with crashes of the follower and of a leader that
    /// loses the end of its log.
    #[test]
    fn the_worst_of_any_range_is_the_worst_of_its_instants() {
        let mut log = LagLog::new(2);
        let (mut written, mut applied) = (0, 0);
        for millis in 1..1_500 {
            match millis * millis % 1_009 % 23 {
                0 => {
                    log.observe(0, ms(millis), None, 0);
                    written = log.keeps[0].written.max(applied);
                }
                1 => log.observe(1, ms(millis), None, 0),
                2..12 => {
                    written += 1;
                    log.observe(0, ms(millis), at(written, applied), 100 * written);
                }
                _ => {
                    applied = written.min(applied + 1);
                    log.observe(1, ms(millis), at(applied, applied), 100 * applied);
                }
            }
        }
        assert!(log.truncations.len() > 10 && log.replicas[1].count_at(ms(1_500)) > 400);
        let at_end_of = |millis| {
            let mut lag = log.at(1, ms(millis))?;
            lag.time += Span::from_millis(lag.entries.min(1));
            Some(lag)
        };
        for from in (0..1_500).step_by(37) {
            for to in [0, 1, 9, 400, 1_200].map(|length| from + length) {
                let expected = (from..to)
                    .map(at_end_of)
                    .fold(log.at(1, ms(to)), Lag::worse);
                assert_eq!(log.worst(1, ms(from), ms(to)), expected, "{from} to {to}");
            }
        }
    }

    #[test]
    fn the_worst_of_a_stretch_is_found_between_its_ends() {
        let log = log();
        let worst = log.worst(1, ms(0), ms(100)).unwrap();
        assert_eq!(
            worst,
            Lag {
                entries: 2,
                bytes: 1_050,
                time: Span::from_millis(30)
            },
            "entry 2 from 20 to 50"
        );
        assert_eq!(log.worst(1, ms(61), ms(69)), None);
        assert_eq!(log.worst(1, ms(71), ms(80)), Some(Lag::default()));
        assert_eq!(
            log.worst(1, ms(11), ms(15)).unwrap(),
            Lag {
                entries: 1,
                bytes: 100,
                time: Span::from_millis(5)
            }
        );
    }
}
