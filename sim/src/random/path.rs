//! The random draws that determine an event's outcome (its *fate*), derived from the causal path
//! that led to the event.

use super::Seed;
use super::philox::{RoundKeys, philox4x64, round_keys};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The second half of the Philox key, which keeps these draws independent of any other use of the
/// seed.
const DOMAIN: u64 = u64::from_be_bytes(*b"seedpath");

/// The position of an event in a run's causal graph. It is a hash of three things: the path of the
/// event that caused it, its receiver, and its ordinal among events of its kind.
///
/// Like any 64-bit hashes, two paths in a run can collide, with a probability of about 1 in 40
/// million for a run of a million events. The two events then share the same random draws, which is
/// harmless.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PathKey(pub u64);

impl PathKey {
    /// Returns the path of a named event that originates outside the run, such as the 17th request
    /// of `client/alice` or the second boot of `node/n2`. The path does not depend on the seed, but
    /// the [`fate`]s derived from it do.
    #[inline]
    pub fn of_name(name: &str, ordinal: u64) -> Self {
        Self(xxh3_64_with_seed(name.as_bytes(), ordinal))
    }
}

/// The purpose for which a `Fate` is drawn. Each purpose has independent draws for the same path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Purpose {
    /// A message in flight.
    Message,
    /// The n-th retransmission of a message that the link lost, starting at 1.
    Retransmit(u32),
    /// A timer that was set.
    Timer,
    /// An asynchronous sync.
    Sync,
    /// A request given to a client.
    Request,
    /// The boot of a node.
    Boot,
    /// A node's disk operation.
    Disk,
    /// A link's other effects on a message, namely duplication, corruption and reordering.
    Line,
    /// The additional delay that a jitter fault gives a message.
    Jitter,
    /// A duplicate of a message, created by the network.
    Copy,
    /// The bits that are flipped in the n-th transmission of a message, starting at 0.
    Damage(u32),
}

impl Purpose {
    /// Returns the purpose as one word of the Philox counter. These numbers determine the outcome
    /// of every run, and must not change.
    #[inline]
    const fn word(self) -> u64 {
        match self {
            Self::Message => 0,
            Self::Timer => 1,
            Self::Sync => 2,
            Self::Request => 3,
            Self::Boot => 4,
            Self::Disk => 5,
            Self::Line => 6,
            Self::Jitter => 7,
            Self::Copy => 8,
            Self::Retransmit(attempt) => (1 << 32) | attempt as u64,
            Self::Damage(attempt) => (2 << 32) | attempt as u64,
        }
    }
}

/// Four independent draws that determine the outcome of one event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fate([u64; 4]);

impl Fate {
    /// Returns the event's own path, which is used to derive the `Fate` of each event that it
    /// causes.
    #[inline]
    pub const fn path(&self) -> PathKey {
        PathKey(self.0[0])
    }

    /// Returns the draw for the event's delay, which is the first argument of
    /// [`Distribution::sample`](super::Distribution::sample).
    #[inline]
    pub const fn delay(&self) -> u64 {
        self.0[1]
    }

    /// Returns the draw that decides whether the event is lost. See [`happens`].
    #[inline]
    pub const fn loss(&self) -> u64 {
        self.0[2]
    }

    /// Returns a spare draw, which is the second argument of
    /// [`Distribution::sample`](super::Distribution::sample).
    #[inline]
    pub const fn spare(&self) -> u64 {
        self.0[3]
    }
}

/// Returns the random draws for the `ordinal`-th event (counting from 0) that `cause` produced for
/// `receiver` with the given `purpose`.
///
/// The result depends only on these arguments, so nothing else in the run can change it.
#[inline]
pub fn fate(seed: Seed, cause: PathKey, receiver: u32, ordinal: u32, purpose: Purpose) -> Fate {
    Fates::new(seed).draw(cause, receiver, ordinal, purpose)
}

/// The part of [`fate`] that depends only on the seed, which a world computes once.
#[derive(Clone, Debug)]
pub(crate) struct Fates(RoundKeys);

impl Fates {
    #[inline]
    pub(crate) fn new(seed: Seed) -> Self {
        Self(round_keys([seed.0, DOMAIN]))
    }

    /// See [`fate`].
    #[inline(always)]
    pub(crate) fn draw(
        &self,
        cause: PathKey,
        receiver: u32,
        ordinal: u32,
        purpose: Purpose,
    ) -> Fate {
        let whom = (u64::from(receiver) << 32) | u64::from(ordinal);
        Fate(philox4x64([cause.0, whom, purpose.word(), 0], &self.0))
    }
}

/// Uses `draw` to decide whether an event with a probability of `per_million` occurs. It never
/// occurs at 0, and always occurs at 1,000,000 or more.
#[inline]
pub const fn happens(per_million: u32, draw: u64) -> bool {
    // Multiplication scales the draw to a number below a million.
    ((draw as u128 * 1_000_000) >> 64) < per_million as u128
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::{BTreeMap, BTreeSet};

    /// Checks that the values of `Fate` never change. A seed must always produce the same run, and
    /// a change here would alter every user's pinned runs.
    #[test]
    fn fates_are_pinned() {
        let request = PathKey::of_name("client/alice", 17);
        assert_eq!(request, PathKey(3_459_265_901_529_425_856));
        let sent = fate(Seed(1), request, 2, 0, Purpose::Message);
        assert_eq!(
            sent,
            Fate([
                1_848_677_593_026_635_203,
                1_779_015_350_992_869_572,
                14_310_927_444_873_667_400,
                8_706_442_860_414_193_118
            ])
        );
        let again = fate(Seed(1), request, 2, 0, Purpose::Retransmit(1));
        assert_eq!(again.path(), PathKey(2_457_300_929_205_349_946));
    }

    #[test]
    fn everything_that_goes_in_changes_the_draws() {
        let cause = PathKey::of_name("node/n2", 0);
        let fates = [
            fate(Seed(1), cause, 2, 3, Purpose::Message),
            fate(Seed(2), cause, 2, 3, Purpose::Message),
            fate(
                Seed(1),
                PathKey::of_name("node/n2", 1),
                2,
                3,
                Purpose::Message,
            ),
            fate(
                Seed(1),
                PathKey::of_name("node/n3", 0),
                2,
                3,
                Purpose::Message,
            ),
            fate(Seed(1), cause, 3, 2, Purpose::Message),
            fate(Seed(1), cause, 2, 4, Purpose::Message),
            fate(Seed(1), cause, 2, 3, Purpose::Timer),
            fate(Seed(1), cause, 2, 3, Purpose::Sync),
            fate(Seed(1), cause, 2, 3, Purpose::Request),
            fate(Seed(1), cause, 2, 3, Purpose::Boot),
            fate(Seed(1), cause, 2, 3, Purpose::Disk),
            fate(Seed(1), cause, 2, 3, Purpose::Retransmit(0)),
            fate(Seed(1), cause, 2, 3, Purpose::Retransmit(1)),
            fate(Seed(1), cause, 2, 3, Purpose::Line),
            fate(Seed(1), cause, 2, 3, Purpose::Jitter),
            fate(Seed(1), cause, 2, 3, Purpose::Copy),
            fate(Seed(1), cause, 2, 3, Purpose::Damage(0)),
            fate(Seed(1), cause, 2, 3, Purpose::Damage(1)),
        ];
        let draws: BTreeSet<u64> = fates.iter().flat_map(|fate| fate.0).collect();
        assert_eq!(draws.len(), fates.len() * 4);
    }

    /// Returns the `Fate` of each message as requests spread through a cluster. Each request is
    /// forwarded to every node, and each node forwards it once more.
    fn fates_of(seed: Seed, requests: &[(&str, u64)]) -> BTreeMap<(String, u64, u32, u32), Fate> {
        let mut fates = BTreeMap::new();
        for &(client, number) in requests {
            let cause = PathKey::of_name(client, number);
            for first in 0..5 {
                let hop = fate(seed, cause, first, 0, Purpose::Message);
                for second in 0..5 {
                    let next = fate(seed, hop.path(), second, 0, Purpose::Message);
                    fates.insert((client.to_owned(), number, first, second), next);
                }
            }
        }
        fates
    }

    proptest::proptest! {
        #[test]
        fn removing_an_operation_shifts_no_other_draw(seed: u64, removed in 0_usize..40) {
            let requests: Vec<(&str, u64)> = (0..20)
                .flat_map(|number| [("client/alice", number), ("client/bob", number)])
                .collect();
            let mut fewer = requests.clone();
            let (client, number) = fewer.remove(removed);
            let mut expected = fates_of(Seed(seed), &requests);
            expected.retain(|path, _| (path.0.as_str(), path.1) != (client, number));
            proptest::prop_assert_eq!(fates_of(Seed(seed), &fewer), expected);
        }
    }

    #[test]
    fn a_chance_per_million_holds_at_its_ends_and_between() {
        assert!(!happens(0, 0));
        assert!(happens(1_000_000, u64::MAX));
        assert!(!happens(999_999, u64::MAX));
        assert!(happens(1, 0));
        let draws = (0..100_000).map(|n| fate(Seed(9), PathKey(n), 0, 0, Purpose::Message).loss());
        let count = draws.filter(|&draw| happens(250_000, draw)).count();
        // For a binomial with 100,000 trials and a probability of one quarter, five standard
        // deviations are 685.
        assert!(count.abs_diff(25_000) < 685, "{count} of 100,000");
    }
}
