//! Which replica takes over when the leader has failed.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

/// How the cluster is configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The number of replicas, counting the failed leader.
    pub replica_count: usize,
    /// How many replicas have a write before it is acknowledged, counting the leader.
    pub write_quorum: usize,
}

/// A replica that has answered the arbiter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidate {
    /// Which replica it is.
    pub id: usize,
    /// The number of entries in its log.
    pub log_length: usize,
    /// The epoch of its last entry, or 0 if its log is empty.
    pub last_epoch: usize,
}

/// Returns the `id` of the replica to promote, or `None` to wait for more answers.
pub fn promote(cluster: Cluster, candidates: &[Candidate]) -> Option<usize> {
    todo!("choose a replica that is certain to have every acknowledged write")
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: Cluster = Cluster {
        replica_count: 3,
        write_quorum: 2,
    };

    fn candidate(id: usize, log_length: usize) -> Candidate {
        Candidate {
            id,
            log_length,
            last_epoch: 1,
        }
    }

    #[test]
    fn promotes_the_follower_that_is_ahead() {
        assert_eq!(
            promote(CLUSTER, &[candidate(1, 4), candidate(2, 6)]),
            Some(2)
        );
    }

    #[test]
    fn waits_when_only_one_follower_has_answered() {
        assert_eq!(promote(CLUSTER, &[candidate(1, 4)]), None);
    }
}
