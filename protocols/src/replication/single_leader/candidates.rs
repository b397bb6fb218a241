//! Whom an [arbiter](super::arbiter) may appoint, and what it waits for where it appoints nobody.
//!
//! Who lacks what was acknowledged must not lead. Each leader has [others](super::acknowledgement) confirm its writes, so where these are
//! depends on who led when. An arbiter knows whom it has appointed, and the epoch of a log's last entry says how far back it has to look:
//!
//! ```text
//!   epoch 1   n0 led, and waited for n1        an answer: my log ends with entry 9 of epoch 2
//!   epoch 2   n1 led, and waited for n0 or n2  whoever has an entry of n1 has all that n0 had acknowledged, so that
//!   epoch 3   nobody yet                       only n1's own acknowledgements count: n1, or n0 and n2, must have answered
//! ```
//!
//! Of those who answered the one whose log goes furthest, by epoch, then by place, has all of it then.
//!
//! # Who is not appointed
//!
//! - A replica that [must not lead](super::Settings::never_lead): a copy in another region, say. Where it may be the only one that has an
//!   acknowledged write, nobody is appointed, until others have answered. (MongoDB's members with priority 0, Patroni's tag
//!   `nofailover`. Some tools let the next leader fetch what it lacks from such a replica first; here it can't.)
//! - One that is [further behind](super::known_positions) than [may be](super::Arbitration::lag_max). Then people have to decide how much
//!   may be lost, and nothing is until they have, or the old leader is back.

use std::collections::BTreeMap;
use std::fmt::Display;

use seedbed_sim::{NodeId, Span};

use super::acknowledgement::{Acknowledgement, Holders, Wait};
use super::config::ArbiterConfig;
use super::known_positions::KnownPositions;
use super::options::Choose;
use crate::replication::log::{Epoch, LogIndex};

/// So many appointments are remembered, the latest. Before them anybody may have led.
const APPOINTMENTS_MAX: usize = 64;

/// How a log ends: epoch and place of the last entry. Of two logs the one with the greater end goes further.
pub(super) type LogEnd = (Epoch, LogIndex);

/// How the logs of replicas end.
pub(super) type LogEnds = BTreeMap<NodeId, LogEnd>;

/// Whom an arbiter has appointed.
#[derive(Clone, Debug)]
pub(super) struct Appointments {
    /// Before this epoch it does not know: it has restarted since.
    known_from: Epoch,
    leaders: BTreeMap<Epoch, NodeId>,
    /// How far they had acknowledged.
    pub(super) positions: KnownPositions,
}

/// Why nobody is appointed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Vacancy {
    /// So few replicas have answered that the arbiter may be cut off itself.
    MayBeCutOff {
        answered: usize,
        replicas: usize,
        wanted: usize,
    },
    /// A write may be acknowledged that nobody has who answered.
    MayLackWrites {
        answered: usize,
        /// Who may have it.
        holders: Vec<NodeId>,
        /// Whether that is every replica.
        is_everybody: bool,
        wanted: usize,
        /// `any 1`
        mode: String,
    },
    /// All who have answered must not lead.
    NobodyMayLead { answered: usize },
    /// One that must not lead may have an acknowledged write that the one who could lead lacks.
    MustNotLead { furthest: NodeId, candidate: NodeId },
    /// Who could lead is too far behind.
    TooFarBehind { candidate: NodeId, lag_max: Span },
}

impl Appointments {
    /// Of an arbiter that starts in this epoch, in which it has appointed this leader, or nobody.
    pub(super) fn boot(epoch: Epoch, leader: Option<NodeId>) -> Self {
        Self {
            known_from: epoch,
            leaders: leader.map(|leader| (epoch, leader)).into_iter().collect(),
            positions: KnownPositions::boot(epoch > Epoch::default()),
        }
    }

    /// It has heard that there was this epoch, and did not know.
    pub(super) fn forgot(&mut self, epoch: Epoch) {
        self.known_from = epoch.next();
        self.leaders.clear();
        self.positions = KnownPositions::boot(true);
    }

    /// It appoints a leader.
    pub(super) fn add(&mut self, epoch: Epoch, leader: NodeId) {
        self.leaders.insert(epoch, leader);
        if self.leaders.len() > APPOINTMENTS_MAX
            && let Some((forgotten, _)) = self.leaders.pop_first()
        {
            self.known_from = forgotten.next();
        }
    }

    /// Who may have acknowledged something that the latest entry of a log does not vouch for.
    fn since(&self, latest: Epoch, replicas: &[NodeId]) -> Vec<NodeId> {
        if latest < self.known_from && latest > Epoch::default() {
            return replicas.to_vec();
        }
        let leaders: Vec<NodeId> = self.leaders.range(latest..).map(|(_, it)| *it).collect();
        match leaders.is_empty() {
            true => vec![replicas[0]],
            false => leaders,
        }
    }

    /// Who is to lead, of those who have answered.
    pub(super) fn candidate(
        &self,
        config: &ArbiterConfig,
        ends: &LogEnds,
    ) -> Result<NodeId, Vacancy> {
        let replicas = &config.replicas;
        let wanted = replicas.len().div_ceil(2);
        if ends.len() < wanted {
            return Err(Vacancy::MayBeCutOff {
                answered: ends.len(),
                replicas: replicas.len(),
                wanted,
            });
        }
        let mut holders = Vec::new();
        for leader in self.since(latest(ends), replicas) {
            holders = all_are_heard(&config.settings.acknowledgement, leader, (replicas, ends))?;
        }
        let answered = replicas.iter().copied().filter(|it| ends.contains_key(it));
        let mut may_lead = answered.filter(|it| !config.settings.never_lead.contains(it));
        let is_near = |it: &NodeId| self.is_near(config, ends, *it);
        let candidate = match config.arbitration.choose {
            Choose::First => {
                let all = may_lead.clone().filter(|it| holders.contains(it));
                all.clone().find(is_near).or_else(|| all.clone().next())
            }
            // Of several that go as far, the last of all in the reverse order is the first.
            Choose::Furthest => may_lead.clone().rev().max_by_key(|it| ends[it]),
        };
        let Some(candidate) = candidate.or_else(|| may_lead.next()) else {
            let answered = ends.len();
            return Err(Vacancy::NobodyMayLead { answered });
        };
        if config.arbitration.choose == Choose::Furthest
            && ends[&candidate] < self.acknowledged(config, ends)
        {
            let furthest = ends.iter().max_by_key(|(_, end)| **end);
            let (furthest, _) = furthest.expect("one has answered");
            return Err(Vacancy::MustNotLead {
                furthest: *furthest,
                candidate,
            });
        }
        match config.arbitration.lag_max {
            Some(lag_max) if !is_near(&candidate) => {
                Err(Vacancy::TooFarBehind { candidate, lag_max })
            }
            _ => Ok(candidate),
        }
    }

    /// Whether a replica is not further behind than it may be. Where all have answered, whoever goes furthest has all there is.
    fn is_near(&self, config: &ArbiterConfig, ends: &LogEnds, replica: NodeId) -> bool {
        let end = ends[&replica];
        let is_everybody_here = ends.len() == config.replicas.len();
        let has_all = is_everybody_here && ends.values().all(|it| *it <= end);
        let is_within = |lag_max| self.positions.is_within(lag_max, end);
        has_all || config.arbitration.lag_max.is_none_or(is_within)
    }

    /// How far an acknowledged write may stand in the logs at the most: so many must have it. Those who have not answered may have
    /// anything.
    fn acknowledged(&self, config: &ArbiterConfig, ends: &LogEnds) -> LogEnd {
        let furthest = ends.values().copied().max().unwrap_or_default();
        let at_most = |leader: NodeId| {
            let Holders { group, count } = config
                .settings
                .acknowledgement
                .holders(leader, &config.replicas);
            // Where the leader may have it alone, nobody is looked for; and where all have it, anybody does.
            if count == config.replicas.len() {
                return LogEnd::default();
            }
            let mut known: Vec<LogEnd> = group
                .iter()
                .filter_map(|it| ends.get(it))
                .copied()
                .collect();
            known.sort_unstable_by(|a, b| b.cmp(a));
            let silent = group.len() - known.len();
            match count.checked_sub(silent + 1) {
                Some(index) => known[index],
                None => furthest,
            }
        };
        let leaders = self.since(Epoch::default(), &config.replicas);
        leaders.into_iter().map(at_most).max().unwrap_or_default()
    }
}

/// The latest epoch that any of the logs has an entry of.
fn latest(ends: &LogEnds) -> Epoch {
    let epochs = ends.values().map(|(epoch, _)| *epoch);
    epochs.max().unwrap_or_default()
}

/// Who may have what a leader has acknowledged, if so many of them have answered that one of these does.
fn all_are_heard(
    acknowledgement: &Acknowledgement,
    leader: NodeId,
    (replicas, ends): (&[NodeId], &LogEnds),
) -> Result<Vec<NodeId>, Vacancy> {
    let holders = acknowledgement.holders(leader, replicas);
    let group = holders.group;
    let answered = group.iter().filter(|it| ends.contains_key(it)).count();
    if answered + holders.count > group.len() {
        return Ok(group);
    }
    Err(Vacancy::MayLackWrites {
        answered,
        wanted: group.len() + 1 - holders.count,
        is_everybody: group.len() == replicas.len(),
        holders: group,
        mode: match &acknowledgement.wait {
            Wait::Any(count, _) => format!("any {count}"),
            Wait::First(count, _) => format!("first {count}"),
            Wait::Majority => "majority".to_owned(),
            Wait::All => "all".to_owned(),
            Wait::Nobody => "asynchronous".to_owned(),
        },
    })
}

impl Vacancy {
    /// Whether it is not for want of answers.
    pub(super) fn needs_people(&self) -> bool {
        match self {
            Self::MayBeCutOff { .. } | Self::MayLackWrites { .. } => false,
            Self::NobodyMayLead { .. } | Self::MustNotLead { .. } | Self::TooFarBehind { .. } => {
                true
            }
        }
    }

    /// What is waited for, in words, with nodes called as `name` says.
    pub(super) fn sentence<N: Display>(&self, name: impl Fn(NodeId) -> N) -> String {
        match self {
            Self::MayBeCutOff {
                answered,
                replicas,
                wanted,
            } => format!(
                "{answered} of {replicas} replicas answered, but it needs {wanted} to be sure that it is not cut off"
            ),
            Self::MayLackWrites {
                answered,
                holders,
                is_everybody,
                wanted,
                mode,
            } => {
                let count = holders.len();
                let of = match is_everybody {
                    true => format!("{answered} of {count} replicas answered"),
                    false => {
                        let names = holders.iter().map(|it| name(*it).to_string());
                        let names = names.collect::<Vec<_>>().join(", ");
                        format!("{answered} of {names} answered")
                    }
                };
                format!(
                    "{of}, but with `{mode}` it needs {wanted} to be sure of every acknowledged write"
                )
            }
            Self::NobodyMayLead { answered: 1 } => {
                "the only replica that answered must not lead".to_owned()
            }
            Self::NobodyMayLead { answered } => {
                format!("the {answered} replicas that answered must not lead")
            }
            Self::MustNotLead {
                furthest,
                candidate,
            } => format!(
                "{} must not lead, and may have acknowledged writes that {} lacks",
                name(*furthest),
                name(*candidate)
            ),
            Self::TooFarBehind { candidate, lag_max } => format!(
                "{} is more than {lag_max} behind, so an operator has to decide",
                name(*candidate)
            ),
        }
    }
}
