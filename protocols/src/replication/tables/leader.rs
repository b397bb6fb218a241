//! The leader: executes one transaction at a time, and ships.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Halt, NodeId};

use super::kind::LogKind;
use super::message::{Message, Timer};
use super::node::{Cx, Handled};
use super::note::Note;
use super::replica::{Audience, Core};
use crate::replication::log::{Call, LogIndex};
use crate::storage::{EngineError, Lsn};

/// How many transactions a follower is sent ahead of its acknowledgements.
pub const WINDOW: u64 = 1024;
/// How many go into one message at the most.
const BATCH: usize = 256;
/// And how many bytes of them; the first always does.
const BATCH_BYTES: usize = 64 * 1024;

/// What a leader keeps besides its tables.
#[derive(Clone, Debug)]
pub(super) struct Leader {
    followers: Vec<Progress>,
}

/// What the leader knows of one follower, or takes for granted until it hears otherwise.
#[derive(Clone, Debug)]
struct Progress {
    node: NodeId,
    /// The last transaction that was sent.
    sent: LogIndex,
    /// The last that it has, durably.
    applied: LogIndex,
    /// It needs what the log no longer has.
    is_lost: bool,
}

impl Leader {
    /// Takes it that followers have everything: those that have not will find a gap, at the first heartbeat or at the first
    /// transaction, and say so.
    pub(super) fn boot(core: &Core, cx: &mut Cx<'_>) -> Self {
        let progress = |node: &NodeId| Progress {
            node: *node,
            sent: core.position,
            applied: core.position,
            is_lost: false,
        };
        let leader = Self {
            followers: core.config.followers.iter().map(progress).collect(),
        };
        leader.send_heartbeats(core, cx);
        leader
    }

    /// A client wants something done.
    pub(super) fn on_execute(
        &mut self,
        core: &mut Core,
        from: (NodeId, Call),
        text: &Arc<str>,
        cx: &mut Cx<'_>,
    ) -> Handled {
        core.execute(from, text, Audience::Everybody, cx)?;
        for follower in &mut self.followers {
            ship(follower, core, cx)?;
        }
        self.maintain(core, cx)
    }

    /// A follower has more.
    pub(super) fn on_applied(
        &mut self,
        core: &mut Core,
        from: NodeId,
        position: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        check_not_ahead(core, from, position)?;
        let Some(follower) = self.followers.iter_mut().find(|it| it.node == from) else {
            return Ok(());
        };
        follower.applied = follower.applied.max(position);
        follower.sent = follower.sent.max(position);
        ship(follower, core, cx)
    }

    /// A follower has so much, and no more. It is sent what comes next.
    pub(super) fn on_want(
        &mut self,
        core: &mut Core,
        from: NodeId,
        have: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        check_not_ahead(core, from, have)?;
        let Some(follower) = self.followers.iter_mut().find(|it| it.node == from) else {
            return Ok(());
        };
        (follower.sent, follower.applied) = (have, have);
        follower.is_lost = false;
        ship(follower, core, cx)
    }

    pub(super) fn on_heartbeat_due(&mut self, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
        self.send_heartbeats(core, cx);
        self.maintain(core, cx)
    }

    fn send_heartbeats(&self, core: &Core, cx: &mut Cx<'_>) {
        for follower in &self.followers {
            let shipped = follower.sent;
            cx.send(follower.node, Message::Heartbeat { shipped });
        }
        cx.set_timer(core.config.settings.heartbeat, Timer::Heartbeat);
    }

    /// Lets the engine work. What it is about to drop from its log may be what a follower still needs: as long as one lacks
    /// anything, it has to wait, as a replication slot of PostgreSQL makes it.
    fn maintain(&self, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
        let lacks = |it: &Progress| it.applied < core.position && !it.is_lost;
        let is_needed =
            core.config.settings.log == LogKind::Engine && self.followers.iter().any(lacks);
        if !is_needed {
            core.maintain(cx.disk())?;
        }
        Ok(())
    }

    /// One short line on what it is doing.
    pub(super) fn doing(&self, core: &Core) -> String {
        let is_full = |it: &&Progress| !it.is_lost && it.sent.since(it.applied) >= WINDOW;
        match self.followers.iter().filter(is_full).count() {
            0 => format!("logs {}", core.config.settings.log.name()),
            1 => "waits for 1 follower".to_owned(),
            count => format!("waits for {count} followers"),
        }
    }
}

/// Sends a follower what it lacks, as far as the window allows.
fn ship(follower: &mut Progress, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
    while !follower.is_lost
        && follower.sent < core.position
        && follower.sent.since(follower.applied) < WINDOW
    {
        if core.config.settings.log == LogKind::Engine {
            ship_slice(follower, core, cx)?;
            continue;
        }
        let first = follower.sent.next();
        let mut records: Vec<Bytes> = Vec::new();
        let mut bytes = 0;
        while follower.sent < core.position && records.len() < BATCH {
            let record = core.record(cx.disk(), follower.sent.next())?;
            bytes += record.len();
            if !records.is_empty() && bytes > BATCH_BYTES {
                break;
            }
            records.push(record);
            follower.sent = follower.sent.next();
        }
        let records = records.into();
        cx.send(follower.node, Message::Records { first, records });
    }
    Ok(())
}

/// The same, where the engine's own log is what is shipped: it counts a batch for each transaction.
fn ship_slice(follower: &mut Progress, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
    let from = Lsn(follower.sent.0);
    let slice = core.store.engine.log_since(cx.disk(), from, BATCH_BYTES);
    match slice {
        Ok(slice) => {
            assert!(
                slice.to > from,
                "the engine's log ends before {}",
                core.position
            );
            follower.sent = LogIndex(slice.to.0);
            cx.send(follower.node, Message::Slice(slice));
        }
        Err(EngineError::LogGone { oldest, .. }) => {
            let oldest = LogIndex(oldest.0);
            follower.is_lost = true;
            let node = follower.node;
            cx.note(Note::LostFollower {
                follower: node,
                oldest,
            });
            cx.send(node, Message::Gone { oldest });
        }
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

/// Only what is durable is shipped, so a follower can't have what its leader has not, unless a disk has broken its promise
/// or somebody has mixed two clusters.
fn check_not_ahead(core: &Core, follower: NodeId, its_end: LogIndex) -> Handled {
    let end = core.position;
    if its_end <= end {
        return Ok(());
    }
    Err(Halt::Corrupt(format!(
        "{follower} has transaction {its_end}, but its leader's log ends with {end}"
    )))
}
