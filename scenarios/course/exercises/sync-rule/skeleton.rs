//! The rule that determines when a leader may acknowledge a write.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

/// The followers that must have a copy of an entry before it is acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// No followers.
    Asynchronous,
    /// At least this many followers.
    Any(usize),
    /// Enough followers that, together with the leader, they make up more than half of all
    /// replicas.
    Majority,
    /// All followers.
    All,
}

/// The state that a follower last reported. Log indexes start at 1, and 0 means no entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Follower {
    /// The index of the last entry that the follower has received.
    pub received: u64,
    /// The index of the last entry that the follower has synced to disk.
    pub durable: u64,
    /// Whether the leader can currently reach the follower.
    pub is_connected: bool,
}

/// Returns the highest index that may be acknowledged. The leader has synced its log up to
/// `leader_durable`.
pub fn commit_index(rule: Rule, leader_durable: u64, followers: &[Follower]) -> u64 {
    todo!("find the last entry that has enough copies")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(index: u64) -> Follower {
        Follower {
            received: index,
            durable: index,
            is_connected: true,
        }
    }

    #[test]
    fn a_majority_of_three_waits_for_the_faster_follower() {
        assert_eq!(commit_index(Rule::Majority, 9, &[at(4), at(7)]), 7);
    }

    #[test]
    fn all_waits_for_the_slowest_follower() {
        assert_eq!(commit_index(Rule::All, 9, &[at(4), at(7)]), 4);
    }
}
