//! A follower: appends what it is sent, in order, makes it durable, and applies it.

use seedbed_sim::{LocalInstant, NodeId};

use super::acknowledgement::{Level, Wait};
use super::apply::Applier;
use super::cascade::{Relay, Watch};
use super::message::Message;
use super::note::Note;
use super::planted::Planted;
use super::replica_core::Core;
use super::{Cx, Handled};
use crate::replication::copy::Copy;
use crate::replication::log::{Entries, Epoch, Limit, LogIndex};

/// What a follower keeps besides its log and state.
#[derive(Clone, Debug)]
pub(super) struct Follower {
    leader: NodeId,
    /// The latest reign it has heard of.
    epoch: Epoch,
    pub(super) sync_state: SyncState,
    /// What has come of a copy of the leader's state, where the follower takes one.
    pub(super) copy: Option<Box<Copy>>,
    /// What it keeps for those that follow it in turn.
    pub(super) relay: Relay,
    /// Where it follows another follower, and may leave that one.
    pub(super) watch: Option<Watch>,
    /// Its log goes as far as it goes together with its leader's. So it is where the leader never changes; an elected leader
    /// says so.
    is_joined: bool,
    /// With a planted bug: the next entry is never applied.
    skips: Option<LogIndex>,
    /// Where it does not apply at once what is durable.
    applier: Option<Box<Applier>>,
}

/// How far a follower is in step with its leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SyncState {
    /// It lacks nothing but what is on its way.
    InSync,
    /// It has asked for what it lacks after an entry.
    Requested { after: LogIndex, at: LocalInstant },
    /// It is being sent what it was found to lack.
    CatchingUp { to: LogIndex },
    /// It takes a copy, since no log can bring it up; it has heard of it, or asked for it, at this time.
    TakingCopy { at: LocalInstant },
}

impl Follower {
    /// Says how much it has, so that the leader goes on from there. One with an empty log has nothing to say: if it has
    /// missed anything, it will find out.
    pub(super) fn boot(core: &Core, leader: NodeId, cx: &mut Cx<'_>) -> Self {
        let mut follower = Self {
            leader,
            epoch: core.config.epoch.max(core.log.last_epoch()),
            sync_state: SyncState::InSync,
            copy: None,
            relay: Relay::boot(core, cx),
            watch: Watch::boot(core, leader, cx),
            is_joined: true,
            skips: None,
            applier: Applier::new(core),
        };
        if core.log.written() > LogIndex::ZERO {
            follower.ask(core, cx);
        }
        follower
    }

    /// Follows an elected leader, and says how its log ends.
    pub(super) fn join(core: &Core, leader: NodeId, cx: &mut Cx<'_>) -> Self {
        let mut follower = Self {
            leader,
            epoch: core.config.epoch,
            sync_state: SyncState::InSync,
            copy: None,
            relay: Relay::default(),
            watch: None,
            is_joined: core.config.settings.planted == Planted::TakeWithoutJoining,
            skips: None,
            applier: Applier::new(core),
        };
        follower.ask(core, cx);
        follower
    }

    /// Its log has been cut, and it says again how it ends.
    pub(super) fn join_again(&mut self, core: &Core, cx: &mut Cx<'_>) {
        // What was planned may have been cut off.
        self.applier = Applier::new(core);
        self.ask(core, cx);
    }

    /// Whom it follows.
    pub(super) fn leader(&self) -> NodeId {
        self.leader
    }

    /// It follows another from here on.
    pub(super) fn set_leader(&mut self, leader: NodeId) {
        self.leader = leader;
    }

    /// Whom it follows says something, or another that it might follow.
    pub(super) fn on_message(
        &mut self,
        core: &mut Core,
        from: NodeId,
        message: Message,
        cx: &mut Cx<'_>,
    ) -> Handled {
        if !self.hears(core, from, &message, cx) {
            return Ok(());
        }
        match message {
            Message::Append {
                epoch,
                entries,
                end,
            } => self.on_append(core, (epoch, end), &entries, cx),
            Message::Heartbeat {
                epoch,
                shipped,
                end,
            } => self.on_heartbeat(core, epoch, (shipped, end), cx),
            Message::LogGone { epoch, have } => self.on_log_gone(core, (epoch, have), cx),
            Message::CopyPart { epoch, part } => self.on_copy_part(core, epoch, &part, cx),
            other => unreachable!("no leader sends a follower {other:?}"),
        }
    }

    /// The leader ships entries. `end` is how far its own log is durable.
    fn on_append(
        &mut self,
        core: &mut Core,
        (epoch, end): (Epoch, LogIndex),
        entries: &Entries,
        cx: &mut Cx<'_>,
    ) -> Handled {
        if self.is_stale(epoch, cx) {
            return Ok(());
        }
        let written = core.log.written();
        let (first, last) = (entries.first(), entries.last());
        // A repetition: sent again since an answer was lost or late. The leader is told where this follower stands.
        if last <= written {
            cx.note(Note::IgnoredRepeatedEntries { last });
            self.acknowledge(core, cx);
            self.confirm(core, Level::Applied, core.state.applied(), cx);
            return Ok(());
        }
        // A gap: what comes between was lost, or is still on its way behind this.
        if first > written.next() {
            return self.ask_unless_asked(core, cx);
        }
        // What overlaps is here already; entries never change.
        let entries = entries.part(written.next(), Limit::NONE);
        self.is_joined = true;
        self.is_sent(core, entries.first(), end.max(last), cx);
        self.confirm(core, Level::Received, last, cx);
        core.log.append_all(cx.disk(), entries)?;
        self.confirm(core, Level::Written, last, cx);
        self.hears_commit(core, end, cx)?;
        if core.config.settings.planted == Planted::ConfirmBeforeSync {
            cx.send(self.leader, Message::AppendOk { durable: last });
        }
        core.log.begin_sync(cx.disk())?;
        Ok(())
    }

    /// What it asked for begins to come.
    fn is_sent(&mut self, core: &Core, first: LogIndex, end: LogIndex, cx: &mut Cx<'_>) {
        if let SyncState::TakingCopy { .. } = self.sync_state {
            // There is a log after all. If it does not go on, the copy does: what has come of it is on the disk.
            (self.sync_state, self.copy) = (SyncState::InSync, None);
        }
        if !matches!(self.sync_state, SyncState::Requested { .. }) {
            return;
        }
        self.sync_state = SyncState::CatchingUp { to: end };
        let from = first.before();
        cx.note(Note::CatchingUp { from, to: end });
        if core.config.settings.planted == Planted::SkipEntryAfterReconnect {
            self.skips = Some(first);
        }
    }

    /// The leader has had nothing to send for a while, takes this follower to have everything up to `shipped`, and its
    /// own log is durable up to `end`.
    fn on_heartbeat(
        &mut self,
        core: &mut Core,
        epoch: Epoch,
        (shipped, end): (LogIndex, LogIndex),
        cx: &mut Cx<'_>,
    ) -> Handled {
        if self.is_stale(epoch, cx) {
            return Ok(());
        }
        if shipped > core.log.written() {
            return self.ask_unless_asked(core, cx);
        }
        // An elected leader takes nothing to have been sent before a follower has joined. So where it says that nothing was,
        // a join may have been lost.
        self.is_joined |= shipped == core.log.written() && shipped > LogIndex::ZERO;
        if !self.is_joined {
            return self.ask_unless_asked(core, cx);
        }
        self.hears_commit(core, end, cx)?;
        let lacks_nothing = core.log.written() >= end;
        if lacks_nothing && matches!(self.sync_state, SyncState::Requested { .. }) {
            self.sync_state = SyncState::InSync;
        }
        // The answer tells a leader that has restarted where to go on, and makes good for lost acknowledgements.
        self.acknowledge(core, cx);
        self.confirm(core, Level::Applied, core.state.applied(), cx);
        Ok(())
    }

    /// More of the log is durable: the leader is told, and what is new is applied.
    ///
    /// Only what is durable here is applied, so that what a client has read from this follower is there after its crash.
    pub(super) fn on_durable(&mut self, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
        self.acknowledge(core, cx);
        if let Some(skipped) = self.skips.take_if(|skipped| *skipped <= core.log.durable()) {
            core.skip(skipped, cx.disk())?;
        }
        self.apply(core, cx)?;
        if let SyncState::CatchingUp { to } = self.sync_state
            && core.log.durable() >= to
        {
            self.sync_state = SyncState::InSync;
            cx.note(Note::CaughtUp { at: to });
        }
        self.relay.on_durable(core, cx)?;
        let copies = self.relay.copies.first();
        Ok(core.cut_log(&mut self.relay.slots, copies, cx)?)
    }

    /// Applies what may be applied, or sees to it that it will be; unless somebody reads for long who can't have that.
    pub(super) fn apply(&mut self, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
        if core.holds_apply(cx) {
            return Ok(());
        }
        match &mut self.applier {
            Some(applier) => applier.go_on(core, cx)?,
            None if core.is_member() => core.apply_committed(cx.disk())?,
            None => core.apply_durable(cx.disk())?,
        }
        self.confirm(core, Level::Applied, core.state.applied(), cx);
        Ok(())
    }

    /// Something is due that was not applied at once.
    pub(super) fn on_apply_due(&mut self, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
        if let Some(applier) = &mut self.applier {
            applier.wakes();
        }
        self.apply(core, cx)
    }

    /// The leader has acknowledged everything up to `end`: a member may apply it.
    fn hears_commit(&mut self, core: &mut Core, end: LogIndex, cx: &mut Cx<'_>) -> Handled {
        if core.is_member() && self.is_joined && end > core.committed {
            core.committed = end;
            self.apply(core, cx)?;
        }
        Ok(())
    }

    /// What an earlier reign says is stale, and a later one is heard of.
    pub(super) fn is_stale(&mut self, epoch: Epoch, cx: &mut Cx<'_>) -> bool {
        if epoch < self.epoch {
            cx.note(Note::IgnoredStaleLeader { epoch });
            return true;
        }
        self.epoch = epoch;
        false
    }

    /// Says how far it is, as far as it is in order. What it had before it joined an elected leader may be something else than what the
    /// leader has in the same place.
    fn acknowledge(&self, core: &Core, cx: &mut Cx<'_>) {
        if !self.is_joined {
            return;
        }
        let durable = core.log.durable();
        let message = match core.is_member() {
            false => Message::AppendOk { durable },
            true => Message::Reached {
                epoch: core.config.epoch,
                level: Level::Durable,
                index: durable,
            },
        };
        cx.send(self.leader, message);
    }

    /// Tells a leader that waits for this level that it is reached.
    fn confirm(&self, core: &Core, level: Level, index: LogIndex, cx: &mut Cx<'_>) {
        let acknowledgement = &core.config.acknowledgement;
        let is_waited_for = acknowledgement.level == level && acknowledgement.wait != Wait::Nobody;
        if is_waited_for && self.is_joined {
            let epoch = core.config.epoch;
            cx.send(
                self.leader,
                Message::Reached {
                    epoch,
                    level,
                    index,
                },
            );
        }
    }

    /// Asks for what is missing, unless it was asked for a short while ago: the answer may be on its way behind a long
    /// queue of what can't be used.
    fn ask_unless_asked(&mut self, core: &Core, cx: &mut Cx<'_>) -> Handled {
        match self.sync_state {
            SyncState::Requested { after, at }
                if after == core.log.written()
                    && cx.clock().since(at) < core.config.settings.ask_again_after =>
            {
                return Ok(());
            }
            SyncState::TakingCopy { .. } if self.is_copying(core, cx) => return Ok(()),
            SyncState::TakingCopy { .. } => return self.want_copy(core, cx),
            _ => {}
        }
        let after = core.log.written();
        cx.note(Note::AskedForMissing { after });
        self.ask(core, cx);
        Ok(())
    }

    pub(super) fn ask(&mut self, core: &Core, cx: &mut Cx<'_>) {
        let after = core.log.written();
        let at = cx.clock();
        self.sync_state = SyncState::Requested { after, at };
        let message = match core.is_member() {
            false => Message::Want { have: after },
            true => Message::Join {
                epoch: core.config.epoch,
                have: after,
                have_epoch: core.log.last_epoch(),
            },
        };
        cx.send(self.leader, message);
    }

    /// One short line on what it is doing.
    pub(super) fn doing(&self, core: &Core) -> String {
        match self.sync_state {
            SyncState::InSync => match &self.applier {
                Some(applier) => applier.doing(core),
                None => String::new(),
            },
            SyncState::Requested { after, .. } => format!("asking for entries after {after}"),
            SyncState::CatchingUp { to } => format!("catching up to {to}"),
            SyncState::TakingCopy { .. } => match self.copy.as_ref().map_or(0, |copy| copy.parts())
            {
                0 => "asking for a copy".to_owned(),
                1 => "receiving a copy: 1 part so far".to_owned(),
                parts => format!("receiving a copy: {parts} parts so far"),
            },
        }
    }
}
