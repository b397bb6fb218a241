//! The set of in-sync followers, which are the only ones that writes wait for and the only ones that
//! may be promoted. Patroni's synchronous standbys and Kafka's in-sync replicas work in this way.
//!
//! The leader chooses the set, and the [arbiter](super::arbiter) records it durably:
//!
//! ```text
//!   leader, with the set {f1}                          arbiter
//!     │ f1 is silent, and f2 has nearly caught up        │
//!     │ waits for both {f1} and {f2}                     │
//!     │ f2 has every committed entry                     │
//!     ├─ in-sync {f2} ──────────────────────────────────►│ durable, unless a new epoch has begun
//!     │◄──────────────────────────────────── in-sync-ok ─┤
//!     │ waits only for {f2}                              │
//! ```
//!
//! # Invariants
//!
//! 1. Every set that the arbiter may have on record holds every committed entry. The leader therefore
//!    proposes a set only once it has caught up, and waits for the old set until the arbiter answers.
//! 2. A new leader starts with an empty set, so nobody else may be promoted until it has recorded one.
//!    In the first epoch all logs are empty, so the set starts full.

use seedbed_sim::{Disk, Halt, NodeId};

use super::acknowledgement::Wait;
use super::candidates::{LogEnds, Vacancy};
use seedbed_base::replication::log::{Epoch, LogIndex};
use seedbed_storage::frame::{FileKind, FrameLog, OnCorruption};

const FILE_NAME: &str = "followers.log";

/// Each frame holds an epoch, a version, a leader, a quorum and the followers (u64, little-endian).
/// The last frame is the current one.
const FILE_KIND: FileKind = FileKind {
    magic: *b"seedfol ",
    version: 1,
    name: "the record of in-sync followers",
};

/// A leader's in-sync followers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Roster {
    pub(super) epoch: Epoch,
    /// The number of changes in this epoch.
    pub(super) version: u64,
    leader: NodeId,
    /// The number of the followers that hold each committed entry.
    quorum: usize,
    pub(super) followers: Vec<NodeId>,
}

impl Roster {
    /// Returns the set with which `leader` begins an epoch. `wait` is that leader's own rule.
    pub(super) fn first(epoch: Epoch, leader: NodeId, wait: &Wait, replicas: &[NodeId]) -> Self {
        let empty = Self {
            epoch,
            version: 0,
            leader,
            quorum: 0,
            followers: Vec::new(),
        };
        let is_new_group = epoch == Epoch::default().next();
        Self {
            version: 0,
            ..empty.successor(wait, replicas, |_| is_new_group)
        }
    }

    /// Returns the next version, with the followers that are `fit`. If `wait` limits their number,
    /// those that are already in the set stay.
    pub(super) fn successor(
        &self,
        wait: &Wait,
        replicas: &[NodeId],
        is_fit: impl Fn(NodeId) -> bool,
    ) -> Self {
        let (listed, size_max, quorum) = match wait {
            Wait::First(count, of) => (&**of, *count, *count),
            Wait::Any(count, of) => (&**of, of.len(), *count),
            _ => (replicas, replicas.len(), replicas.len()),
        };
        let newcomers = listed.iter().filter(|it| !self.followers.contains(it));
        let all = self.followers.iter().chain(newcomers).copied();
        let fit = all.filter(|it| *it != self.leader && is_fit(*it));
        let followers = Vec::from_iter(fit.take(size_max));
        Self {
            version: self.version + 1,
            quorum: quorum.min(followers.len()),
            followers,
            ..*self
        }
    }

    /// Returns the last entry that a quorum of the followers has reached, or `None` if there are none.
    pub(super) fn reached(&self, position: impl Fn(NodeId) -> LogIndex) -> Option<LogIndex> {
        let mut positions = Vec::from_iter(self.followers.iter().copied().map(position));
        positions.sort_unstable_by(|a, b| b.cmp(a));
        Some(positions[self.quorum.checked_sub(1)?])
    }

    /// Returns the responses of the replicas that may be promoted, if one of them certainly has every
    /// committed entry.
    pub(super) fn candidates(&self, ends: &LogEnds) -> Result<LogEnds, Vacancy> {
        let mut eligible = ends.clone();
        eligible.retain(|it, _| *it == self.leader || self.followers.contains(it));
        if eligible.contains_key(&self.leader)
            || eligible.len() + self.quorum > self.followers.len()
        {
            return Ok(eligible);
        }
        let all = [self.leader].into_iter().chain(self.followers.clone());
        Err(Vacancy::NobodyInSync {
            silent: all.filter(|it| !ends.contains_key(it)).collect(),
        })
    }
}

/// The arbiter's durable copy of the set.
#[derive(Clone, Debug)]
pub(super) struct RosterFile {
    file: FrameLog,
    /// The set, or `None` before the first appointment and after the loss of the disk.
    pub(super) current: Option<Roster>,
}

impl RosterFile {
    pub(super) fn open(disk: &mut dyn Disk) -> Result<Self, Halt> {
        let mut current = None;
        let mut read = |_, payload: &[u8]| {
            let (words, rest) = payload.as_chunks();
            let numbers = Vec::from_iter(words.iter().copied().map(u64::from_le_bytes));
            let ([epoch, version, leader, quorum, followers @ ..], []) = (&numbers[..], rest)
            else {
                return Err(format!("a set of {} bytes", payload.len()));
            };
            current = Some(Roster {
                epoch: Epoch(*epoch),
                version: *version,
                leader: NodeId(*leader as u32),
                quorum: *quorum as usize,
                followers: followers.iter().map(|it| NodeId(*it as u32)).collect(),
            });
            Ok(())
        };
        let (file, _) =
            FrameLog::open(disk, FILE_NAME, &FILE_KIND, OnCorruption::Refuse, &mut read)?;
        Ok(Self { file, current })
    }

    /// Records a set, unless a later one is on record.
    pub(super) fn record(&mut self, disk: &mut dyn Disk, new: Roster) -> Result<(), Halt> {
        let order = |it: &Roster| (it.epoch, it.version);
        if self
            .current
            .as_ref()
            .is_some_and(|it| order(it) > order(&new) || *it == new)
        {
            return Ok(());
        }
        let head = [
            new.epoch.0,
            new.version,
            new.leader.0.into(),
            new.quorum as u64,
        ];
        let numbers = head
            .into_iter()
            .chain(new.followers.iter().map(|it| it.0.into()));
        self.file
            .append(disk, &Vec::from_iter(numbers.flat_map(u64::to_le_bytes)))?;
        self.file.sync(disk)?;
        self.current = Some(new);
        Ok(())
    }
}
