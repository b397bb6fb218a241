//! Tracks leadership terms in clusters whose leader can change. The failovers in reports and the
//! epochs on timelines are derived from these terms.
//!
//! A replica's ability to acknowledge writes is inferred rather than queried. A replica counts as
//! unable to acknowledge writes while it is down, paused or blocked, and from the moment that it stops
//! making progress on its unacknowledged writes.

use std::sync::Arc;

use seedbed_base::inspect::{Leading, Stretch};
use seedbed_checkers::failovers::Reign;
use seedbed_sim::Instant;

/// The state of a replica after its latest event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ReplicaObservation {
    pub(super) at: Instant,
    /// The position of the last entry in the replica's log.
    pub(super) written: u64,
    pub(super) last_epoch: u64,
    pub(super) leads: Option<Leading>,
    pub(super) is_paused: bool,
    /// The end of the handler that the replica is running, which a stalled disk can put far off.
    pub(super) busy_until: Instant,
}

/// The tracked state of a leader.
#[derive(Clone, Copy, Debug)]
struct TrackedLeader {
    /// The index of the leader's term in the list.
    reign: usize,
    epoch: u64,
    acknowledged: u64,
    /// The time since which the leader has made no progress despite having unacknowledged writes,
    /// or `None` if it has no such writes.
    stuck_since: Option<Instant>,
    /// The start and the end of its latest handler.
    busy: (Instant, Instant),
}

/// All leadership terms of one component in a run. Each component has its own leader.
#[derive(Clone, Debug, Default)]
pub(super) struct Reigns {
    all: Vec<Reign>,
    /// The tracked state of each replica that is a leader.
    leaders: Vec<Option<TrackedLeader>>,
    /// The epoch of each replica's last entry.
    last_epochs: Vec<u64>,
    /// The last time at which any former leader was able to acknowledge a write.
    last_able: Option<Instant>,
    suspected_at: Option<Instant>,
}

impl Reigns {
    pub(super) fn new(replicas: usize) -> Self {
        Self {
            leaders: vec![None; replicas],
            last_epochs: vec![0; replicas],
            ..Self::default()
        }
    }

    /// Returns the terms in the order in which they began.
    pub(super) fn all(&self) -> &[Reign] {
        &self.all
    }

    /// Records that a node suspects that the leader has failed.
    pub(super) fn suspect(&mut self, at: Instant) {
        self.suspected_at.get_or_insert(at);
    }

    /// Records a replica's state after an event. `log` returns the structure of its log, and is
    /// called only when a term begins.
    pub(super) fn observe(
        &mut self,
        (replica, name): (usize, &Arc<str>),
        seen: ReplicaObservation,
        log: impl FnOnce() -> Vec<Stretch>,
    ) {
        let previous_epoch = std::mem::replace(&mut self.last_epochs[replica], seen.last_epoch);
        let leads = seen.leads.and_then(|it| Some((it.epoch?, it.acknowledged)));
        if leads.is_none() && self.leaders[replica].is_none() {
            return;
        }
        let goes_on = |it: &TrackedLeader| leads.is_some_and(|(epoch, _)| epoch == it.epoch);
        if let Some(ended) = self.leaders[replica].take_if(|it| !goes_on(it)) {
            self.end(ended, seen.at);
        }
        let Some((epoch, acknowledged)) = leads else {
            return;
        };
        let watched = match self.leaders[replica] {
            Some(watched) => watched,
            None => self.begin(name, epoch, seen.at, self.ends(&log(), previous_epoch)),
        };
        self.leaders[replica] = Some(TrackedLeader {
            acknowledged,
            stuck_since: stuck_since(&watched, acknowledged, &seen),
            busy: if seen.busy_until == watched.busy.1 {
                watched.busy
            } else {
                (seen.at, seen.busy_until)
            },
            ..watched
        });
        let reign = &self.all[watched.reign];
        if reign.able_at.is_none() && acknowledged >= last_of(&reign.ends) {
            self.is_able(replica, seen.at);
        }
    }

    /// Returns the last position of each epoch in a new leader's log, including the entries that it
    /// has dropped from the front. Those are known from an earlier leader, because logs that share an
    /// entry agree on everything before it. The log ended in `previous_epoch` before this term.
    fn ends(&self, log: &[Stretch], previous_epoch: u64) -> Vec<(u64, u64)> {
        let mut ends = Vec::new();
        if let Some(oldest) = log.first().filter(|it| it.first > 1) {
            let shared = oldest.epoch.min(previous_epoch);
            let author = self.all.iter().rfind(|it| it.epoch == shared);
            ends.extend(
                author
                    .iter()
                    .flat_map(|it| &*it.ends)
                    .filter(|it| it.0 < shared),
            );
            ends.extend((shared < oldest.epoch).then_some((shared, oldest.first - 1)));
        }
        ends.extend(log.iter().map(|it| (it.epoch, it.last)));
        ends
    }

    fn begin(
        &mut self,
        name: &Arc<str>,
        epoch: u64,
        at: Instant,
        ends: Vec<(u64, u64)>,
    ) -> TrackedLeader {
        self.all.push(Reign {
            leader: Arc::clone(name),
            epoch,
            from: at,
            to: None,
            ends: ends.into(),
            suspected_at: self.suspected_at.take(),
            able_at: None,
            nobody_since: None,
        });
        TrackedLeader {
            reign: self.all.len() - 1,
            epoch,
            acknowledged: 0,
            stuck_since: None,
            busy: (at, at),
        }
    }

    fn end(&mut self, ended: TrackedLeader, at: Instant) {
        let reign = &mut self.all[ended.reign];
        reign.to = Some(at);
        if reign.able_at.is_some() {
            let able = ended.stuck_since.unwrap_or(at);
            self.last_able = self.last_able.max(Some(able));
        }
    }

    /// Records that a leader has become able to acknowledge writes for the first time.
    fn is_able(&mut self, replica: usize, at: Instant) {
        let others = self.leaders.iter().enumerate();
        let others = others.filter(|(other, _)| *other != replica);
        let able =
            others.filter_map(|(_, it)| it.filter(|it| self.all[it.reign].able_at.is_some()));
        let until = able
            .map(|it| {
                it.stuck_since
                    .unwrap_or(if it.busy.1 > at { it.busy.0 } else { at })
            })
            .max();
        let nobody_since = self.last_able.max(until);
        let leader = self.leaders[replica].expect("it leads");
        let reign = &mut self.all[leader.reign];
        (reign.able_at, reign.nobody_since) = (Some(at), nobody_since);
    }
}

/// Returns the position of a log's last entry, given the last position of each epoch.
fn last_of(ends: &[(u64, u64)]) -> u64 {
    ends.last().map_or(0, |(_, last)| *last)
}

/// Returns the time since which a leader has made no progress despite having unacknowledged writes.
fn stuck_since(
    before: &TrackedLeader,
    acknowledged: u64,
    seen: &ReplicaObservation,
) -> Option<Instant> {
    let waits = seen.written > acknowledged;
    if seen.is_paused {
        return before.stuck_since.or(Some(seen.at));
    }
    let got_further = acknowledged > before.acknowledged;
    match (waits, got_further) {
        (false, _) => None,
        (true, true) => Some(seen.at),
        (true, false) => before.stuck_since.or(Some(seen.at)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(millis: u64) -> Instant {
        Instant::from_millis(millis)
    }

    /// A test cluster whose leaders are set manually.
    struct Cluster {
        reigns: Reigns,
        names: Vec<Arc<str>>,
    }

    impl Cluster {
        fn new() -> Self {
            Self {
                reigns: Reigns::new(2),
                names: vec!["a".into(), "b".into()],
            }
        }

        /// Records that a replica leads in `epoch`. `upto` holds its written and acknowledged
        /// positions.
        fn leads(&mut self, replica: usize, millis: u64, epoch: u64, upto: (u64, u64)) {
            self.sees(replica, millis, Some(epoch), upto, false);
        }

        fn follows(&mut self, replica: usize, millis: u64) {
            self.sees(replica, millis, None, (0, 0), false);
        }

        fn sees(
            &mut self,
            replica: usize,
            millis: u64,
            epoch: Option<u64>,
            (written, acknowledged): (u64, u64),
            is_paused: bool,
        ) {
            let seen = ReplicaObservation {
                at: ms(millis),
                written,
                last_epoch: epoch.unwrap_or_default(),
                leads: epoch.map(|epoch| Leading {
                    epoch: Some(epoch),
                    acknowledged,
                }),
                is_paused,
                busy_until: ms(millis),
            };
            let log = || {
                vec![Stretch {
                    epoch: epoch.expect("asked where a reign begins"),
                    first: 1,
                    last: written,
                }]
            };
            self.reigns
                .observe((replica, &self.names[replica]), seen, log);
        }

        /// Returns the time at which the latest leader became able to acknowledge writes, and the
        /// start of the preceding period in which no leader could do so.
        fn latest(&self) -> (Option<Instant>, Option<Instant>) {
            let reign = self.reigns.all().last().expect("somebody led");
            (reign.able_at, reign.nobody_since)
        }
    }

    /// Returns a cluster in which A becomes leader at 10 ms and acknowledges the first entry of its
    /// term at 12 ms.
    fn led_by_a() -> Cluster {
        let mut cluster = Cluster::new();
        cluster.leads(0, 10, 1, (1, 0));
        cluster.leads(0, 12, 1, (1, 1));
        assert_eq!(cluster.latest(), (Some(ms(12)), None));
        cluster
    }

    #[test]
    fn nobody_can_acknowledge_from_a_crash_until_the_next_leader_has_its_first_entry_through() {
        let mut cluster = led_by_a();
        cluster.follows(0, 50);
        cluster.reigns.suspect(ms(90));
        cluster.reigns.suspect(ms(95));
        cluster.leads(1, 100, 2, (2, 1));
        assert_eq!(cluster.latest(), (None, None));
        cluster.leads(1, 104, 2, (2, 2));
        assert_eq!(cluster.latest(), (Some(ms(104)), Some(ms(50))));
        let reigns = cluster.reigns.all();
        assert_eq!((reigns[0].to, reigns[1].to), (Some(ms(50)), None));
        assert_eq!(reigns[1].suspected_at, Some(ms(90)));
    }

    #[test]
    fn a_leader_that_gets_no_confirmation_is_unable_from_the_first_write_that_waits() {
        let mut cluster = led_by_a();
        cluster.leads(0, 20, 1, (2, 1));
        cluster.leads(0, 22, 1, (2, 2));
        cluster.leads(0, 30, 1, (3, 2));
        cluster.leads(0, 40, 1, (4, 2));
        cluster.leads(1, 60, 2, (4, 2));
        cluster.leads(1, 61, 2, (4, 4));
        assert_eq!(cluster.latest(), (Some(ms(61)), Some(ms(30))));
    }

    #[test]
    fn a_paused_leader_acknowledges_nothing_and_does_not_know_it() {
        let mut cluster = led_by_a();
        cluster.sees(0, 30, Some(1), (1, 1), true);
        cluster.leads(1, 60, 2, (2, 2));
        assert_eq!(cluster.latest(), (Some(ms(60)), Some(ms(30))));
        assert_eq!(cluster.reigns.all()[0].to, None);
    }

    #[test]
    fn where_the_old_leader_goes_on_there_is_no_outage() {
        let mut cluster = led_by_a();
        cluster.leads(1, 60, 2, (2, 2));
        assert_eq!(cluster.latest(), (Some(ms(60)), Some(ms(60))));
    }

    #[test]
    fn a_leader_that_is_gone_before_it_could_acknowledge_anything_ends_no_outage() {
        let mut cluster = led_by_a();
        cluster.follows(0, 50);
        cluster.leads(1, 100, 2, (2, 1));
        cluster.follows(1, 110);
        cluster.leads(0, 200, 3, (2, 1));
        cluster.leads(0, 210, 3, (2, 2));
        assert_eq!(cluster.latest(), (Some(ms(210)), Some(ms(50))));
    }
}
