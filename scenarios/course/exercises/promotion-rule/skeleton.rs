//! The rule that chooses which replica takes over when the leader fails.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

/// The configuration of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The number of replicas, including the failed leader.
    pub replica_count: usize,
    /// The number of replicas, including the leader, that must have a write before it is
    /// acknowledged.
    pub write_quorum: usize,
}

/// A replica that has responded to the arbiter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Candidate {
    /// The replica's identifier.
    pub id: usize,
    /// The number of entries in the replica's log.
    pub log_length: usize,
    /// The epoch of the replica's last log entry, or 0 if its log is empty.
    pub last_epoch: usize,
}

/// Returns the `id` of the replica to promote, or `None` to wait for more responses.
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
