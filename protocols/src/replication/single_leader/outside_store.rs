//! An outside store: something that is written by whoever leads, and knows nothing of the replicas: a cache, a search index, an
//! object store, another department's database.
//!
//! It is fed as a follower is: it [joins](Message::Join) the leader, is shipped what is acknowledged, and says what it has. But it
//! has no log, and so it can't take back what it once took. Users are answered when the outside store has their write, too, so what
//! was acknowledged can be found there.
//!
//! ```text
//!   n0 (leads, epoch 1)     n1                       outside store
//!     ├─ append 7 (epoch 1) ─┼───────────────────────►│ price = 10
//!     ║ pauses               │                        │
//!     ║                      │ leads, epoch 2         │
//!     ║                      ├─ append 9 (epoch 2) ──►│ price = 12; token 2 is durable
//!     ║ goes on              │                        │
//!     ├─ append 8 (epoch 1) ─┼───────────────────────►│ with fencing: 1 is less than 2
//!     │◄─────────────────────┼──────────── outdated 2 ┤
//!     │ leads no more        │                        │ without: price = 11, and nobody hears that this is the past
//! ```
//!
//! # Fencing tokens
//!
//! A leader that was paused does not know that another leads. No lock and no lease keeps it from writing: between its last look at
//! a clock and its write it may have slept for a minute. Only who receives the write can refuse it. So each write carries a number that
//! grows with each leader, the **fencing token**, and the store takes nothing with a lower one than it has seen (DDIA chapter 8, "Fencing
//! tokens"; Kleppmann, *How to do distributed locking*, 2016). Here it is the epoch. ZooKeeper's `zxid` and etcd's
//! revision serve as well (the version of an etcd key does not: it begins anew when the key is deleted); HDFS's journal nodes take epochs,
//! as these replicas do.
//!
//! # Numbers that come back
//!
//! What was acknowledged and lost in a failover is still here: nobody can tell an outside store that it never was. Where the lost write
//! was a row with a [number that the database gave](crate::kv::Operation::Create), the next leader gives the same number to another row,
//! and what is kept outside under that number belongs to the wrong one. (At GitHub, in September 2012, a MySQL replica that was behind was
//! promoted, and reused keys that Redis still knew: some users saw what belonged to others.)
//!
//! # Invariants
//!
//! 1. With fencing, nothing is taken from an epoch lower than the highest that has ever been heard of. That one is durable before
//!    anybody is answered in it.
//! 2. Of one leader, each entry is taken once and in order.
//! 3. What is confirmed is durable.
//!
//! # What real systems do and this does not
//!
//! - Most caches and indexes are fed through a queue, and users do not wait for them. (Then they are late besides.)
//! - Users may write to it, too, and nothing keeps these writes and the leader's apart.
//! - A leader whose log was cut at its front can't bring up an outside store that lacks what is gone.

use std::collections::BTreeMap;

use bytes::Bytes;
use seedbed_sim::{Disk, Halt, NodeId, Reason};

use super::acknowledgement::Level;
pub use super::config::OutsideStoreConfig;
use super::message::Message;
use super::node::{Cx, Handled, Node};
use super::note::Note;
use super::planted::Planted;
use crate::inspect::{Inspect, Status};
use crate::replication::log::{Call, Entries, EntryId, Epoch, LogIndex};
use crate::replication::node_role::NodeRole;
use crate::replication::state::{engine_key, user_key};
use crate::storage::{
    Bounds, Change, Engine, EngineError, EngineKind, EngineOptions, ScanDirection, open_engine,
};

pub use super::options::Outside;

/// Where the token stands, and the last entry that was taken. Users' keys begin with another letter.
const TOKEN_KEY: &[u8] = b"mt";

/// An outside store. See the [module](self).
#[derive(Clone)]
pub struct OutsideStore {
    config: OutsideStoreConfig,
    engine: Box<dyn Engine>,
    /// The highest epoch that anybody has led in who has written here.
    token: Epoch,
    /// The last entry that was taken, whoever shipped it.
    last: EntryId,
    /// Who ships here, in which epoch, and how much of it was taken.
    leaders: BTreeMap<NodeId, (Epoch, EntryId)>,
}

impl NodeRole<Node> for OutsideStore {
    type Config = OutsideStoreConfig;

    fn boot(config: &OutsideStoreConfig, cx: &mut Cx<'_>) -> Result<Self, Halt> {
        let (mut engine, _) = open_engine(EngineKind::Log, cx.disk(), &EngineOptions::default())?;
        let known = engine.get(cx.disk(), TOKEN_KEY, None)?;
        let (token, last) = known.map_or((Epoch::default(), EntryId::NONE), |row| decode(&row));
        Ok(Self {
            config: *config,
            engine,
            token,
            last,
            leaders: BTreeMap::new(),
        })
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) -> Handled {
        match message {
            Message::Heartbeat { epoch, shipped, .. } => {
                if self.admits(from, epoch, cx)? {
                    self.on_heartbeat((from, epoch), shipped, cx);
                }
            }
            Message::Append { epoch, entries, .. } => {
                if self.admits(from, epoch, cx)? {
                    self.on_append((from, epoch), &entries, cx)?;
                }
            }
            // It has no log to cut. What its leader does not have stays, and it goes on after what both have.
            Message::Rewind { epoch, end, of, .. } => {
                if self.admits(from, epoch, cx)? {
                    let both = EntryId {
                        index: end,
                        epoch: of,
                    };
                    self.join((from, epoch), both, cx);
                }
            }
            // What it lacks is gone from the log, and nobody can bring it up.
            Message::LogGone { .. } => {}
            Message::Read { call, key, .. } => self.answer(from, (call, &key), cx)?,
            Message::LongRead(long) => {
                self.answer(from, (long.read.call, &long.read.key), cx)?;
            }
            Message::Write(proposal) => {
                self.engine
                    .write(cx.disk(), std::slice::from_ref(&proposal.change))?;
                self.engine.sync(cx.disk())?;
                let (call, index) = (proposal.origin.call, LogIndex::ZERO);
                cx.send(from, Message::WriteOk { call, index });
            }
            Message::Create(proposal) => {
                let (call, reason) = (proposal.origin.call, Reason::Refused);
                cx.send(from, Message::Refused { call, reason });
            }
            other => unreachable!("{from} sends an outside store {other:?}"),
        }
        Ok(())
    }
}

impl Inspect for OutsideStore {
    fn status(&self) -> Status {
        Status::service(match (self.token, self.config.fencing) {
            (Epoch(0), _) => String::new(),
            (token, true) => format!("accepts writes from epoch {token} on"),
            (_, false) => "accepts writes from any leader".to_owned(),
        })
    }

    /// What users find in it.
    fn contents(&mut self, disk: &mut dyn Disk) -> Option<Vec<(Bytes, Bytes)>> {
        let mut rows = Vec::new();
        let (all, forward) = (Bounds::default(), ScanDirection::Forward);
        self.engine
            .scan(disk, None, all, forward, usize::MAX, &mut rows)
            .ok()?;
        let own = |row: &crate::storage::Row| {
            let key = user_key(&row.key)?;
            Some((row.key.slice_ref(key), row.value.clone()))
        };
        Some(rows.iter().filter_map(own).collect())
    }
}

impl OutsideStore {
    fn answer(&mut self, to: NodeId, (call, key): (Call, &Bytes), cx: &mut Cx<'_>) -> Handled {
        let value = self.engine.get(cx.disk(), &engine_key(key), None)?;
        let applied = LogIndex::ZERO;
        cx.send(
            to,
            Message::ReadOk {
                call,
                value,
                applied,
            },
        );
        Ok(())
    }

    /// Whether it listens to the leader of an epoch. One that it has not heard of is durable before anything else is done.
    fn admits(&mut self, leader: NodeId, epoch: Epoch, cx: &mut Cx<'_>) -> Result<bool, Halt> {
        if epoch > self.token {
            self.token = epoch;
            if self.config.planted != Planted::ForgetFencingToken {
                self.write(Vec::new(), cx.disk())?;
            }
            return Ok(true);
        }
        if epoch == self.token {
            return Ok(true);
        }
        let checks = self.config.fencing && self.config.planted != Planted::IgnoreFencingToken;
        if checks {
            cx.note(Note::RefusedToken { leader, epoch });
            let epoch = self.token;
            cx.send(leader, Message::Outdated { epoch });
        }
        Ok(!checks)
    }

    /// A leader ships from here on what comes after `have`, if its log has that; else it says where the two part.
    fn join(&mut self, (leader, epoch): (NodeId, Epoch), have: EntryId, cx: &mut Cx<'_>) {
        self.leaders.insert(leader, (epoch, have));
        let join = Message::Join {
            epoch,
            have: have.index,
            have_epoch: have.epoch,
        };
        cx.send(leader, join);
    }

    /// How much was taken of this leader in this epoch; `None`: it has just begun, and now hears what is here.
    fn taken_of(&mut self, leader: (NodeId, Epoch), cx: &mut Cx<'_>) -> Option<EntryId> {
        match self.leaders.get(&leader.0) {
            Some((epoch, taken)) if *epoch == leader.1 => Some(*taken),
            _ => {
                self.join(leader, self.last, cx);
                None
            }
        }
    }

    fn on_heartbeat(&mut self, leader: (NodeId, Epoch), shipped: LogIndex, cx: &mut Cx<'_>) {
        let Some(taken) = self.taken_of(leader, cx) else {
            return;
        };
        if shipped == taken.index {
            confirm(leader, taken.index, cx);
        } else {
            // Something was lost, or the leader does not know what it has shipped.
            self.join(leader, taken, cx);
        }
    }

    fn on_append(
        &mut self,
        leader: (NodeId, Epoch),
        entries: &Entries,
        cx: &mut Cx<'_>,
    ) -> Handled {
        let Some(taken) = self.taken_of(leader, cx) else {
            return Ok(());
        };
        if entries.first() > taken.index.next() {
            self.join(leader, taken, cx);
            return Ok(());
        }
        let new = entries.as_slice().iter();
        let new = new.filter(|entry| entry.index > taken.index);
        let Some(last) = new.clone().next_back() else {
            confirm(leader, taken.index, cx);
            return Ok(());
        };
        if leader.1 < self.token {
            let (leader, epoch) = leader;
            cx.note(Note::TookFromPast { leader, epoch });
        }
        self.last = EntryId {
            index: last.index,
            epoch: last.epoch,
        };
        let changes = new.map(|entry| &entry.proposal.change);
        self.write(changes.filter(is_users).cloned().collect(), cx.disk())?;
        self.leaders.insert(leader.0, (leader.1, self.last));
        confirm(leader, self.last.index, cx);
        Ok(())
    }

    /// Makes changes durable, with the token and the last entry.
    fn write(&mut self, mut changes: Vec<Change>, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let row = encode(self.token, self.last);
        changes.push(Change::Put(Bytes::from_static(TOKEN_KEY), row));
        self.engine.write(disk, &changes)?;
        self.engine.sync(disk)
    }
}

fn confirm((leader, epoch): (NodeId, Epoch), index: LogIndex, cx: &mut Cx<'_>) {
    let level = Level::Durable;
    cx.send(
        leader,
        Message::Reached {
            epoch,
            level,
            index,
        },
    );
}

/// Whether a change is about a user's key, and not about one that replicas keep for themselves.
fn is_users(change: &&Change) -> bool {
    match change {
        Change::Put(key, _) | Change::Delete(key) => user_key(key).is_some(),
        Change::DeleteRange { from, .. } => user_key(from).is_some(),
    }
}

/// Token u64 · last entry u64 · its epoch u64, little-endian.
fn encode(token: Epoch, last: EntryId) -> Bytes {
    let numbers = [token.0, last.index.0, last.epoch.0];
    let bytes: Vec<u8> = numbers.into_iter().flat_map(u64::to_le_bytes).collect();
    bytes.into()
}

fn decode(row: &[u8]) -> (Epoch, EntryId) {
    let number = |at: usize| {
        let bytes = row[at * 8..][..8].try_into().expect("eight bytes");
        u64::from_le_bytes(bytes)
    };
    let last = EntryId {
        index: LogIndex(number(1)),
        epoch: Epoch(number(2)),
    };
    (Epoch(number(0)), last)
}
