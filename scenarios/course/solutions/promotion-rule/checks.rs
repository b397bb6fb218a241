//! Applies a promotion rule to a series of failovers, and looks for lost writes.

mod rng;

use exercise::{Candidate, Cluster, promote};
use rng::Rng;

/// A log in which each entry is represented by its epoch. The epoch and the position together
/// identify an entry.
type Log = Vec<usize>;

struct Model {
    cluster: Cluster,
    logs: Vec<Log>,
    leader: usize,
    acknowledged: Log,
}

impl Model {
    /// Appends some entries to the leader's log. Each entry reaches some of the followers, along
    /// with all preceding entries.
    fn write(&mut self, epoch: usize, rng: &mut Rng) {
        let reach_percent = [0, 40, 80][rng.below(3)];
        for _ in 0..rng.below(5) {
            self.logs[self.leader].push(epoch);
            let log = self.logs[self.leader].clone();
            for other in &mut self.logs {
                if rng.percent(reach_percent) {
                    other.clone_from(&log);
                }
            }
            if self.logs.iter().filter(|other| **other == log).count() >= self.cluster.write_quorum
            {
                self.acknowledged = log;
            }
        }
    }

    /// Passes the followers' responses to the rule one by one until it promotes a follower. Returns
    /// `None` if it never does.
    fn fail_over(&self, rng: &mut Rng) -> Option<usize> {
        let mut candidates: Vec<_> = (0..self.logs.len())
            .filter(|&id| id != self.leader)
            .map(|id| Candidate {
                id,
                log_length: self.logs[id].len(),
                last_epoch: self.logs[id].last().copied().unwrap_or(0),
            })
            .collect();
        rng.shuffle(&mut candidates);
        (rng.between(0, candidates.len())..=candidates.len())
            .find_map(|count| self.decide(&candidates[..count]))
    }

    fn decide(&self, candidates: &[Candidate]) -> Option<usize> {
        let story = || self.describe(candidates);
        let Some(id) = promote(self.cluster, candidates) else {
            assert!(
                candidates.len() + self.cluster.write_quorum <= self.logs.len(),
                "{}You wait, but too few replicas are silent to hold every copy of a write. \
                 A safe choice exists, and the cluster stays unavailable for no reason.",
                story()
            );
            return None;
        };
        assert!(
            candidates.iter().any(|candidate| candidate.id == id),
            "{}You promote replica {id}, which has not answered. Return a candidate's `id`, not its place in the list.",
            story()
        );
        let is_complete = |id: usize| self.logs[id].starts_with(&self.acknowledged);
        if !is_complete(id) {
            let reason = match candidates
                .iter()
                .find(|candidate| is_complete(candidate.id))
            {
                None => "Only silent replicas have all of them, so it was too early to choose.",
                Some(better) if better.log_length <= self.logs[id].len() => {
                    "Its log is long enough, but ends in entries of an earlier leader that were never acknowledged."
                }
                Some(_) => "Another candidate is further ahead and has all of them.",
            };
            panic!(
                "{}You promote replica {id}, which loses acknowledged writes. {reason}",
                story()
            );
        }
        Some(id)
    }

    fn describe(&self, candidates: &[Candidate]) -> String {
        let mut text = format!(
            "The write quorum is {} of {}. These are the logs, with each entry shown as its epoch:\n",
            self.cluster.write_quorum,
            self.logs.len()
        );
        for (id, log) in self.logs.iter().enumerate() {
            let state = if id == self.leader {
                "failed leader"
            } else if candidates.iter().any(|candidate| candidate.id == id) {
                "answered"
            } else {
                "silent"
            };
            text += &format!("  replica {id}:    {log:?} ({state})\n");
        }
        text + &format!("  acknowledged: {:?}\n", self.acknowledged)
    }
}

#[test]
fn promotes_as_soon_as_no_acknowledged_write_can_be_lost() {
    let mut rng = Rng::new(1);
    // Short histories come first, so that a failure is easy to follow.
    for failover_count in 1..=5 {
        for replica_count in [3, 4, 5, 2, 7] {
            for _ in 0..300 {
                let mut model = Model {
                    cluster: Cluster {
                        replica_count,
                        write_quorum: rng.between(1, replica_count),
                    },
                    logs: vec![Log::new(); replica_count],
                    leader: 0,
                    acknowledged: Log::new(),
                };
                for epoch in 1..=failover_count {
                    model.write(epoch, &mut rng);
                    let Some(leader) = model.fail_over(&mut rng) else {
                        break;
                    };
                    model.leader = leader;
                }
            }
        }
    }
}
