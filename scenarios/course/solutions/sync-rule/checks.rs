//! Compares a sync rule with a model that counts the copies of each entry.

mod rng;

use exercise::{Follower, Rule, commit_index};
use rng::Rng;

#[derive(Clone, Copy)]
struct Cluster<'a> {
    rule: Rule,
    leader_durable: u64,
    followers: &'a [Follower],
}

impl Cluster<'_> {
    fn is_enough(&self, has_copy: impl Fn(&Follower) -> bool) -> bool {
        let copies = self
            .followers
            .iter()
            .filter(|follower| has_copy(follower))
            .count();
        match self.rule {
            Rule::Asynchronous => true,
            Rule::Any(count) => copies >= count,
            Rule::Majority => 2 * (copies + 1) > self.followers.len() + 1,
            Rule::All => copies == self.followers.len(),
        }
    }

    /// Returns the reason why an entry must not be acknowledged yet, if there is one.
    fn objection(&self, index: u64) -> Option<&'static str> {
        if index > self.leader_durable {
            Some("The leader has not synced that entry, and would lose it in a crash.")
        } else if index == 0 || self.is_enough(|follower| follower.durable >= index) {
            None
        } else if self.is_enough(|follower| follower.received >= index) {
            Some(
                "Enough followers have received it, but too few have synced it. A power failure erases what is only in memory.",
            )
        } else if self.rule == Rule::Majority {
            Some(
                "No more than half of all replicas have it. The other replicas, connected or not, could go on without it.",
            )
        } else {
            Some(
                "Fewer followers have it than the rule promises, so it survives fewer failures than the client expects.",
            )
        }
    }

    fn describe(&self) -> String {
        let mut text = format!(
            "The rule is {:?}, and the cluster is:\n  leader: durable {}\n",
            self.rule, self.leader_durable
        );
        for follower in self.followers {
            let link = if follower.is_connected {
                ""
            } else {
                ", disconnected"
            };
            text += &format!(
                "  follower: received {}, durable {}{link}\n",
                follower.received, follower.durable
            );
        }
        text
    }

    fn check(&self) {
        let index = commit_index(self.rule, self.leader_durable, self.followers);
        if let Some(objection) = self.objection(index) {
            panic!(
                "{}You acknowledge entry {index}. {objection}",
                self.describe()
            );
        }
        assert!(
            self.objection(index + 1).is_some(),
            "{}You return {index}, but entry {} already has all the copies that it needs. Its client waits for no reason.",
            self.describe(),
            index + 1
        );
    }
}

#[test]
fn acknowledges_exactly_the_entries_with_enough_copies() {
    let mut rng = Rng::new(1);
    // Simple clusters come first, so that a failure has a single cause.
    for (unsynced_max, disconnected_percent) in [(0, 0), (0, 40), (3, 20)] {
        for follower_count in [2, 3, 4, 5, 6, 1, 0] {
            for _ in 0..200 {
                let mut followers = Vec::new();
                for _ in 0..follower_count {
                    let durable = rng.below(10) as u64;
                    followers.push(Follower {
                        durable,
                        received: durable + rng.between(0, unsynced_max) as u64,
                        is_connected: !rng.percent(disconnected_percent),
                    });
                }
                let any = Rule::Any(rng.between(0, follower_count + 1));
                for rule in [Rule::Asynchronous, Rule::All, Rule::Majority, any] {
                    let cluster = Cluster {
                        rule,
                        leader_durable: rng.below(13) as u64,
                        followers: &followers,
                    };
                    cluster.check();
                }
            }
        }
    }
}
