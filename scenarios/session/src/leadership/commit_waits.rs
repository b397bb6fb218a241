//! Measures how long each write waits at its leader, first for the leader's own disk and then for
//! followers.

use std::collections::VecDeque;

use seedbed_base::inspect::Positions;
use seedbed_report::WriteWait;
use seedbed_sim::{ChunkedVec, Instant};

/// The writes that a leader has accepted but not yet acknowledged.
#[derive(Clone, Debug)]
struct Pending {
    written: u64,
    /// The acceptance time of each write that is not yet durable, oldest first.
    undurable: VecDeque<Instant>,
    /// For each durable but unconfirmed write, the time at which it was accepted and the time at
    /// which it became durable.
    unconfirmed: VecDeque<(Instant, Instant)>,
}

/// The waiting times of all acknowledged writes, in order of acknowledgement.
#[derive(Clone, Debug)]
pub(super) struct CommitWaits {
    /// The pending writes of each replica that is a leader.
    leaders: Vec<Option<Pending>>,
    pub(super) over: ChunkedVec<WriteWait>,
}

impl CommitWaits {
    pub(super) fn new(replicas: usize) -> Self {
        Self {
            leaders: vec![None; replicas],
            over: ChunkedVec::default(),
        }
    }

    /// Records a replica's state after an event. `acknowledged` is the log position up to which it
    /// has acknowledged writes, or `None` if it is not a leader. Entries that were already in its
    /// log when it became leader are not counted, because no client is waiting for them.
    pub(super) fn observe(
        &mut self,
        replica: usize,
        at: Instant,
        positions: Positions,
        acknowledged: Option<u64>,
    ) {
        let leader = &mut self.leaders[replica];
        let Some(acknowledged) = acknowledged else {
            *leader = None;
            return;
        };
        let written = positions.written;
        let pending = leader.get_or_insert_with(|| Pending {
            written,
            undurable: VecDeque::new(),
            unconfirmed: VecDeque::new(),
        });
        for _ in pending.written..written {
            pending.undurable.push_back(at);
        }
        pending.written = written;
        while written - (pending.undurable.len() as u64) < positions.durable
            && let Some(since) = pending.undurable.pop_front()
        {
            pending.unconfirmed.push_back((since, at));
        }
        let waiting = |it: &Pending| (it.undurable.len() + it.unconfirmed.len()) as u64;
        while written - waiting(pending) < acknowledged
            && let Some((since, durable_at)) = pending.unconfirmed.pop_front()
        {
            self.over.push(WriteWait {
                disk: durable_at.since(since),
                followers: at.since(durable_at),
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns each write's waiting times in milliseconds. `seen` lists observations of a leader,
    /// each with a time and its written, durable and acknowledged positions.
    fn waits(seen: &[(u64, [u64; 3])]) -> Vec<(u64, u64)> {
        let mut waits = CommitWaits::new(1);
        for (millis, [written, durable, acknowledged]) in seen {
            let positions = Positions {
                written: *written,
                durable: *durable,
                applied: 0,
                ..Positions::default()
            };
            waits.observe(
                0,
                Instant::from_millis(*millis),
                positions,
                Some(*acknowledged),
            );
        }
        let millis = |span: seedbed_sim::Span| span.as_nanos() / 1_000_000;
        let over = waits.over.iter();
        over.map(|it| (millis(it.disk), millis(it.followers)))
            .collect()
    }

    #[test]
    fn a_write_waits_for_the_disk_and_then_for_followers() {
        let seen = [
            (0, [7, 7, 7]),
            (10, [8, 7, 7]),
            (11, [9, 7, 7]),
            (13, [9, 8, 7]),
            (16, [9, 9, 7]),
            (20, [9, 9, 9]),
        ];
        assert_eq!(waits(&seen), [(3, 7), (5, 4)]);
    }

    #[test]
    fn who_waits_for_nobody_waits_for_the_disk_alone() {
        let seen = [
            (0, [0, 0, 0]),
            (10, [2, 0, 0]),
            (14, [3, 2, 2]),
            (18, [3, 3, 3]),
        ];
        assert_eq!(waits(&seen), [(4, 0), (4, 0), (4, 0)]);
    }

    #[test]
    fn what_is_never_acknowledged_and_what_was_there_before_is_not_counted() {
        assert_eq!(waits(&[(0, [5, 3, 0]), (5, [6, 6, 0]), (9, [6, 6, 5])]), []);
    }
}
