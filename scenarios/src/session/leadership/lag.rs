//! How far each replica has got, over time: the source of lag charts and lag summaries.

use seedbed_protocols::inspect::Positions;
use seedbed_sim::{ChunkedVec, Instant, Span};

use super::lag_points::{Point, Points};

/// From this instant on, the end of the replicated log was here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Tip {
    at: Instant,
    end: End,
    /// The first tip since the log last lost its end: from there to here the end only grows.
    grows_from: usize,
}

/// An end of the log: after so many entries, which take so many bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct End {
    written: u64,
    bytes: u64,
}

/// How far one replica was behind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::session) struct Lag {
    /// Entries that it lacked.
    pub(in crate::session) entries: u64,
    /// Their bytes.
    pub(in crate::session) bytes: u64,
    /// How long the oldest of them had been in the log.
    pub(in crate::session) time: Span,
}

impl Lag {
    /// The larger of each measure. `None` stands for a replica that was down.
    pub(super) fn worse(one: Option<Self>, other: Option<Self>) -> Option<Self> {
        let (Some(one), Some(other)) = (one, other) else {
            return one.or(other);
        };
        Some(Self {
            entries: one.entries.max(other.entries),
            bytes: one.bytes.max(other.bytes),
            time: one.time.max(other.time),
        })
    }
}

impl End {
    fn since(self, before: Self) -> Self {
        Self {
            written: self.written - before.written,
            bytes: self.bytes - before.bytes,
        }
    }

    /// The bytes of so many of these entries, if all are alike.
    fn share(self, entries: u64) -> u64 {
        if entries == 0 {
            return 0;
        }
        let share = u128::from(self.bytes) * u128::from(entries) / u128::from(self.written.max(1));
        u64::try_from(share).unwrap_or(u64::MAX)
    }
}

/// The positions of all replicas, over time. The end of the log is the furthest that any replica has written; of one
/// that is down only what was durable counts, since the rest is lost. So the end falls back when the one replica that
/// had written further crashes. After a failover, what only earlier leaders wrote no longer counts.
#[derive(Clone, Debug)]
pub(super) struct LagLog {
    tips: ChunkedVec<Tip>,
    /// When the log lost its end, and the index of that tip.
    truncations: Vec<(Instant, usize)>,
    replicas: Vec<Points>,
    /// How far each replica has written, or what it keeps while it is down.
    keeps: Vec<Positions>,
    /// What each has appended to its log since it started, in bytes.
    appended_bytes: Vec<u64>,
    /// The latest epoch, and its leader.
    leader: Option<(u64, usize)>,
    /// The epoch in which the leader last changed; 0 if it never has.
    failover_epoch: u64,
    /// Whether the end has yet to follow that change.
    is_end_outdated: bool,
}

impl LagLog {
    pub(super) fn new(replicas: usize) -> Self {
        // Nothing is written yet, so nobody is behind.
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

    /// A replica leads in this epoch. It takes effect with the next observation.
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

    /// How far a replica has written; 0 if its log may end in entries that a failover has abandoned.
    fn written(&self, replica: usize) -> u64 {
        let log = self.keeps[replica];
        let leads = self.leader.is_some_and(|(_, leader)| leader == replica);
        if log.last_epoch >= self.failover_epoch || leads {
            log.written
        } else {
            0
        }
    }

    /// A replica may have moved, and has appended so many bytes to its log since it started.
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
                // What it has appended may have been there in part, on replicas that are ahead of it.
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
            let tips = self.tips.partition_point(|tip| tip.at < at);
            let peak = previous.map(|previous| self.lag(previous, tips, at));
            self.replicas[replica].push(Point { at, applied, peak });
        }
    }

    /// How many tips there were at `at`.
    fn tips_at(&self, at: Instant) -> usize {
        self.tips.partition_point(|tip| tip.at <= at)
    }

    /// The end of the log after so many tips.
    fn end_after(&self, tips: usize) -> End {
        let last = tips.checked_sub(1).and_then(|last| self.tips.get(last));
        last.map_or(End::default(), |tip| tip.end)
    }

    /// With which tip the log came to hold entry number `index` that it still holds after so many tips, and its end before
    /// that.
    fn tip_of(&self, index: u64, tips: usize) -> Option<(&Tip, End)> {
        let mut end = tips;
        let mut found = None;
        // An entry that was there when the log lost its end is older than that: look further back.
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

    /// How many bytes the first `written` entries of the log take. Of entries that came together each is taken to be as long as
    /// the others.
    fn bytes_up_to(&self, written: u64) -> u64 {
        match self.tip_of(written, self.tips.len()) {
            Some((tip, before)) => {
                before.bytes + tip.end.since(before).share(written - before.written)
            }
            None => 0,
        }
    }

    /// The first of the tips from `from` to before `to`, which only grow and the last of which suffices, to reach `index`. It is
    /// mostly near the end, so that is where the search begins.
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

    /// How far behind a replica that has applied so much is at `at`, after so many tips.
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

    /// How far a replica is behind at `at`; `None` while it is down.
    pub(super) fn at(&self, replica: usize, at: Instant) -> Option<Lag> {
        let points = &self.replicas[replica];
        let applied = points.applied_after(points.count_at(at))?;
        Some(self.lag(applied, self.tips_at(at), at))
    }

    /// The furthest that a replica was behind from `from` to `to`; `None` when it was down all the time.
    pub(super) fn worst(&self, replica: usize, from: Instant, to: Instant) -> Option<Lag> {
        let points = &self.replicas[replica];
        let lag_after = |count, tips, at| Some(self.lag(points.applied_after(count)?, tips, at));
        // Lag grows until the replica moves or the log loses its end, so it peaks just before one of these, or at `to`.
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

    /// A leader writes entries of 100, 50 and 1,000 bytes at 10, 20 and 30 ms; a follower applies the first at 25 and all at 50, and is down from
    /// 60 to 70.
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

    /// A leader that crashes loses what it had not synced: nobody lacks that any more.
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

    /// A replica that overtakes the others brings more than what is new. What came in one go is divided evenly.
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

    /// Several blocks of points, with crashes of the follower and of a leader that loses the end of its log.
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
