//! What a node of any protocol lets people see of it. Views are built on this and checkers never are.

use bytes::Bytes;
use seedbed_sim::{NodeId, Span};

use crate::kv::Content;
use crate::storage::{Inspection, Milestones, Recovery};

mod section;

pub use section::{Extent, Fact, Places, Section, State};

/// The part a node plays now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// Accepts writes.
    Leader,
    /// Applies what the leader ships.
    Follower,
    /// Accepts writes, like all other replicas.
    Replica,
    /// Takes the writes of a chain.
    Head,
    /// Stands in a chain between its head and its tail.
    Middle,
    /// Acknowledges the writes of a chain.
    Tail,
    /// Holds data, and is not in the chain.
    Spare,
    /// Asks on behalf of users.
    Client,
    /// Neither holds data nor asks for it: watches over those that do, or does them a service.
    Service,
}

/// How far a replica has got: numbers of log entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Positions {
    /// Entries written to its log.
    pub written: u64,
    /// The epoch of the last of them. Two logs that end at the same place with the same epoch are the same.
    pub last_epoch: u64,
    /// Entries durable in its log.
    pub durable: u64,
    /// Entries applied to its engine.
    pub applied: u64,
}

impl Positions {
    /// Whether a replica that is so far has anything left to do. Logs of one length that end in the same epoch are the same.
    pub fn rest(self) -> Rest {
        if self.written == self.durable && self.durable == self.applied {
            let fingerprint = u128::from(self.last_epoch) << 64 | u128::from(self.written);
            return Rest::Quiet(vec![Held {
                share: 0,
                fingerprint,
            }]);
        }
        Rest::Busy("has entries that are not durable or not applied")
    }
}

/// Whether a node has anything left to do by itself, while nobody asks for anything and nothing fails. A run is over when all of
/// its nodes are quiet and agree on what they hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rest {
    /// It has. What, as the rest of a sentence that begins with its name: `hands over hints`.
    Busy(&'static str),
    /// It has not, and this is what it holds: one entry for each share of the keys that it is a replica of.
    Quiet(Vec<Held>),
}

impl Rest {
    /// Of a node that is a replica of nothing.
    pub const IDLE: Self = Self::Quiet(Vec::new());
}

/// What a replica holds of one share of the keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Held {
    /// The share, by a number that all of its replicas know it by: a range of a ring, 0 where nothing is divided.
    pub share: u32,
    /// The same on all replicas that hold the same, and on no others.
    pub fingerprint: u128,
}

/// What there is to watch of a replica besides its positions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Progress {
    /// Bytes of the entries that it has appended to its log since it last started.
    pub appended_bytes: u64,
    /// How it leads; `None` where it does not.
    pub leads: Option<Leading>,
}

/// A leader, as far as it can be watched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Leading {
    /// In which epoch; `None` where the leader never changes, so that there is nothing to tell its reigns apart by.
    pub epoch: Option<u64>,
    /// It has acknowledged everything up to this entry, or may.
    pub acknowledged: u64,
}

/// Where a replica gets its log from now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Following {
    /// The replica that it follows; `None` if it leads, or knows no leader.
    pub upstream: Option<NodeId>,
    /// The latest epoch that it knows; `None` if the protocol has no epochs or the leader never changes.
    pub epoch: Option<u64>,
}

/// Consecutive entries of a log that are of one epoch. Two logs that have the same epoch at the same place agree up to there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Stretch {
    /// The epoch.
    pub epoch: u64,
    /// The first entry.
    pub first: u64,
    /// The last.
    pub last: u64,
}

/// What a replica's log is made of.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogStatus {
    /// What it holds, in order, without gaps.
    pub holds: Vec<Stretch>,
    /// What it has cut off its end since it last started, because its leader does not have it; the latest such cut.
    pub cut_off: Vec<Stretch>,
    /// What the replica has ever cut off so, and kept for people.
    pub parked: Vec<ParkedWrite>,
}

/// A write that a replica has cut off its log, and kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParkedWrite {
    /// The epoch of its entry.
    pub epoch: u64,
    /// The place of its entry.
    pub index: u64,
    /// The user's key.
    pub key: Bytes,
    /// What was written; `None`: the key was deleted.
    pub value: Option<Bytes>,
}

/// A node as an onlooker sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// Its part.
    pub role: Role,
    /// Keys it holds; `None` for clients and services, and where the engine can't tell without a scan.
    pub keys: Option<u64>,
    /// One short line on what it is doing, such as `catching up from 17`; empty for nothing of note.
    pub doing: String,
}

impl Status {
    /// Of a service that is doing this.
    pub fn service(doing: String) -> Self {
        Self {
            role: Role::Service,
            keys: None,
            doing,
        }
    }

    /// Of a client that has asked so many questions and has no answer yet.
    pub fn client(open_count: usize) -> Self {
        Self {
            role: Role::Client,
            keys: None,
            doing: match open_count {
                0 => String::new(),
                1 => "waiting for an answer".to_owned(),
                count => format!("waiting for {count} answers"),
            },
        }
    }
}

/// How a replica keeps its data now, and how it began.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StorageStatus {
    /// The engine's insides. What is counted there is counted since the replica last started.
    pub inspection: Inspection,
    /// How the replica last started.
    pub start: StartStatus,
}

/// How a replica started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartStatus {
    /// What opening the engine found.
    pub engine: Recovery,
    /// Entries of the replicated log that the engine did not have, and that were applied to it again.
    pub replayed: u64,
    /// How long it took until the replica could serve.
    pub took: Span,
}

/// What a replica keeps of its replicated log, and for whom.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Retained {
    /// Entries.
    pub entries: u64,
    /// Bytes of its files.
    pub bytes: u64,
    /// The most that they were since the replica last started.
    pub bytes_most: u64,
    /// The places that others have in it.
    pub slots: Vec<SlotStatus>,
    /// How many of those were given up since the replica last started.
    pub slots_lost: u64,
    /// How often it has taken a copy of another's state since then, for want of a log.
    pub copies_taken: u64,
}

/// The place of another replica in a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlotStatus {
    /// Whose it is.
    pub node: NodeId,
    /// How it stands.
    pub state: SlotState,
    /// Bytes of the log that are kept from there on.
    pub bytes: u64,
}

/// How the place of another replica in a log stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SlotState {
    /// It needs no more than is kept anyway.
    Reserved,
    /// More is kept for its sake.
    Extended,
    /// What it needs is gone.
    Lost,
}

impl SlotState {
    /// `reserved`, `extended`, `lost`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Reserved => "reserved",
            Self::Extended => "extended",
            Self::Lost => "lost",
        }
    }
}

/// Nobody leads, and the node that appoints leaders seeks one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seeking {
    /// For this epoch.
    pub epoch: u64,
    /// Why it could appoint nobody when it last tried, as a sentence without its end; `None`: it has only begun to ask.
    pub waits_for: Option<String>,
}

/// What a replica stores under one key.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StoredValue {
    /// Nothing.
    Absent,
    /// A tombstone.
    Deleted,
    /// What a client would read.
    Present(Content),
}

impl StoredValue {
    /// The content if there is one, or else a tombstone or nothing.
    pub fn new(content: Option<Content>, has_tombstone: bool) -> Self {
        match content {
            Some(content) => Self::Present(content),
            None if has_tombstone => Self::Deleted,
            None => Self::Absent,
        }
    }
}

/// What views can ask of a process. Methods that do not apply to a node return `None`. A node type with several roles delegates to the
/// role that it has.
pub trait Inspect {
    /// The role to which all other methods delegate.
    fn delegate(&self) -> Option<&dyn Inspect> {
        None
    }

    /// The same, mutable.
    fn delegate_mut(&mut self) -> Option<&mut dyn Inspect> {
        None
    }

    /// The node now. Replicas and clients both have one.
    fn status(&self) -> Status {
        let role = self.delegate().expect("a node has a status or a delegate");
        role.status()
    }

    /// Whether it has anything left to do by itself. Called after every event while a run comes to rest, so cheap.
    fn rest(&self) -> Rest {
        match self.delegate() {
            Some(role) => role.rest(),
            None => self.positions().map_or(Rest::IDLE, Positions::rest),
        }
    }

    /// How far it has got; `None` for nodes that replicate no log. Called after every event, so cheap.
    fn positions(&self) -> Option<Positions> {
        self.delegate()?.positions()
    }

    /// A hash of all that clients would read here; replicas that hold the same have the same. `None` where the protocol keeps none. Called
    /// after every event, so cheap.
    fn held(&self) -> Option<u64> {
        self.delegate()?.held()
    }

    /// What else there is to watch. Called after every event, so cheap. Without it nobody is told of reigns, of bytes behind,
    /// and of what writes wait for.
    fn progress(&self) -> Progress {
        self.delegate()
            .map_or(Progress::default(), Inspect::progress)
    }

    /// Whom it follows; `None` if the configuration alone decides that.
    fn following(&self) -> Option<Following> {
        self.delegate()?.following()
    }

    /// What its log is made of.
    fn log(&self) -> Option<LogStatus> {
        self.delegate()?.log()
    }

    /// What else there is to look at that only this protocol has, such as hints or conflicting versions; nodes are called as
    /// `name` says. Not for every event.
    fn sections(&self, name: &dyn Fn(NodeId) -> String) -> Vec<Section> {
        self.delegate().map_or(Vec::new(), |it| it.sections(name))
    }

    /// What its storage engine is made of and what that has cost. Looks at everything that is in memory, so not for every event.
    fn storage(&self) -> Option<StorageStatus> {
        self.delegate()?.storage()
    }

    /// What it keeps of its replicated log. Not for every event.
    fn retained(&self) -> Option<Retained> {
        self.delegate()?.retained()
    }

    /// What it waits for, where it is to appoint a leader and has not yet; nodes are called as `name` says.
    fn seeking(&self, name: &dyn Fn(NodeId) -> String) -> Option<Seeking> {
        self.delegate()?.seeking(name)
    }

    /// What its storage engine has come to since the replica last started. Called after every event where the whole trace is
    /// kept, so cheap.
    fn milestones(&self) -> Option<Milestones> {
        self.delegate()?.milestones()
    }

    /// What a replica stores under one key; `None` if its protocol does not say, or its disk fails. Callers use a copy of the node and
    /// of its disk, as for [`contents`](Self::contents).
    fn value(&mut self, disk: &mut dyn seedbed_sim::Disk, key: &Bytes) -> Option<StoredValue> {
        self.delegate_mut()?.value(disk, key)
    }

    /// The whole content of a replica, in key order. Takes a copy of the node, since reading may touch caches and the disk:
    /// callers do it on a fork.
    fn contents(&mut self, disk: &mut dyn seedbed_sim::Disk) -> Option<Vec<(Bytes, Bytes)>> {
        self.delegate_mut()?.contents(disk)
    }
}

impl Role {
    /// Whether writes go there.
    pub fn takes_writes(self) -> bool {
        matches!(self, Self::Leader | Self::Head)
    }

    /// Whether it holds what others send it, and may be behind them.
    pub fn follows(self) -> bool {
        matches!(
            self,
            Self::Follower | Self::Middle | Self::Tail | Self::Spare
        )
    }
}
