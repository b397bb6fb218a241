//! What a replica has to do with the one before it: it joins, takes entries in order, and says how far it is. Who is not in
//! the chain does the same with its tail.

use seedbed_sim::{Halt, LocalInstant, NodeId};

use super::config::Planted;
use super::members::Role;
use super::message::Message;
use super::note::Note;
use super::replica::Replica;
use super::{Cx, Handled};
use crate::replication::log::{Entries, Epoch, Limit, LogIndex};

/// After how many heartbeats of silence a replica takes it that the one before it has forgotten it.
pub(super) const HEARTBEATS_OF_SILENCE: u64 = 4;

/// What a replica knows of the one before it.
#[derive(Clone, Debug)]
pub(super) struct Upstream {
    pub(super) node: NodeId,
    /// This log is a beginning of that one's, which was durable to here when it said so. `None`: it has not said so.
    had: Option<LogIndex>,
    asked_at: LocalInstant,
    heard_at: LocalInstant,
}

impl Upstream {
    /// Nothing is known of it.
    pub(super) fn new(node: NodeId, cx: &Cx<'_>) -> Self {
        let now = cx.clock();
        Self {
            node,
            had: None,
            asked_at: now,
            heard_at: now,
        }
    }

    /// Whether who has so much lacks nothing of what the other had.
    pub(super) fn has_all(&self, durable: LogIndex) -> bool {
        self.had.is_some_and(|had| had <= durable)
    }
}

impl Replica {
    /// Says how its log ends, so that the other can go on from there.
    pub(super) fn join(&mut self, cx: &mut Cx<'_>) {
        let (epoch, member) = (self.epoch(), self.me);
        let Some(upstream) = &mut self.upstream else {
            return;
        };
        upstream.asked_at = cx.clock();
        let join = Message::Join {
            epoch,
            member,
            have: self.log.written(),
            have_epoch: self.log.last_epoch(),
        };
        cx.send(upstream.node, join);
    }

    /// The one before it does not know it: that one has restarted, or has heard of the chain only now.
    pub(super) fn join_again(&mut self, from: NodeId, cx: &mut Cx<'_>) {
        if self.hears(from, cx) {
            self.join(cx);
        }
    }

    /// Joins once more where the first time may have been lost, or forgotten.
    pub(super) fn look_upstream(&mut self, cx: &mut Cx<'_>) {
        let Some(upstream) = &self.upstream else {
            return;
        };
        let (now, heartbeat) = (cx.clock(), self.config.settings.heartbeat);
        let silence = heartbeat.saturating_mul(HEARTBEATS_OF_SILENCE);
        let is_unheard = upstream.had.is_none() || now.since(upstream.heard_at) >= silence;
        if is_unheard && now.since(upstream.asked_at) >= heartbeat {
            self.join(cx);
        }
    }

    /// Whether this is the one before it.
    fn hears(&mut self, from: NodeId, cx: &Cx<'_>) -> bool {
        let is_deaf = self.config.settings.planted != Planted::ListenToThePast;
        let Some(upstream) = self.upstream.as_mut().filter(|it| it.node == from) else {
            return !is_deaf;
        };
        upstream.heard_at = cx.clock();
        true
    }

    /// The other has found this log to be a beginning of its own.
    pub(super) fn on_joined(
        &mut self,
        from: NodeId,
        (end, acknowledged): (LogIndex, LogIndex),
        cx: &mut Cx<'_>,
    ) -> Handled {
        if !self.hears(from, cx) {
            return Ok(());
        }
        if let Some(upstream) = &mut self.upstream {
            // What it has got since the first answer was acknowledged by nobody without this replica.
            upstream.had.get_or_insert(end);
        }
        self.hears_acknowledged(acknowledged);
        self.on_durable(cx)
    }

    /// It joins from outside, and its log has what the chain does not: a head that was taken out had taken it in, and nobody
    /// has acknowledged it.
    pub(super) fn on_rewind(
        &mut self,
        from: NodeId,
        (have, have_epoch): (LogIndex, Epoch),
        (end, of): (LogIndex, Epoch),
        cx: &mut Cx<'_>,
    ) -> Handled {
        // An answer to a join that another has overtaken must not cut what has come since.
        let is_late = (self.log.written(), self.log.last_epoch()) != (have, have_epoch);
        if is_late || self.role != Role::Outside || !self.hears(from, cx) {
            return Ok(());
        }
        let (_, own_end) = self.log.end_of(of);
        let to = end.min(own_end).min(have);
        let applied = self.state.applied();
        if applied > to {
            return Err(Halt::Corrupt(format!(
                "entry {applied} was acknowledged, but the chain lacks it: the logs diverge after entry {to}"
            )));
        }
        self.log.truncate(cx.disk(), to)?;
        self.forget_answers_after(to);
        let entries = have.since(to);
        cx.note(Note::Rewound { to, entries });
        self.join(cx);
        Ok(())
    }

    /// The next entries come.
    pub(super) fn on_append(
        &mut self,
        from: NodeId,
        entries: &Entries,
        acknowledged: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        if !self.hears(from, cx) {
            return Ok(());
        }
        let written = self.log.written();
        // A repetition: sent again since it joined again. What it says may have been lost.
        if entries.last() <= written {
            self.say_how_far(cx);
            return Ok(());
        }
        // A gap: what comes between was lost, or is still on its way behind this.
        if entries.first() > written.next() {
            self.ask_for_missing(cx);
            return Ok(());
        }
        // What overlaps is here already; entries never change.
        let entries = entries.part(written.next(), Limit::NONE);
        self.log.append_all(cx.disk(), entries)?;
        self.hears_acknowledged(acknowledged);
        self.apply(cx)?;
        self.has_written(cx)
    }

    /// The one before it has had nothing to send for a while.
    pub(super) fn on_heartbeat(
        &mut self,
        from: NodeId,
        (shipped, acknowledged): (LogIndex, LogIndex),
        cx: &mut Cx<'_>,
    ) -> Handled {
        if !self.hears(from, cx) {
            return Ok(());
        }
        if shipped > self.log.written() {
            self.ask_for_missing(cx);
            return Ok(());
        }
        self.hears_acknowledged(acknowledged);
        self.apply(cx)?;
        self.say_how_far(cx);
        Ok(())
    }

    /// Everything up to here is acknowledged. Who has restarted, or comes from outside, learns it from the one before it;
    /// all others know it sooner from the one after them.
    fn hears_acknowledged(&mut self, acknowledged: LogIndex) {
        let has_joined = self.upstream.as_ref().is_some_and(|it| it.had.is_some());
        if has_joined {
            self.acknowledged = self.acknowledged.max(acknowledged);
        }
    }

    /// Asks for what is missing, unless it was asked for a short while ago: the answer may be on its way behind a long
    /// queue of what can't be used.
    fn ask_for_missing(&mut self, cx: &mut Cx<'_>) {
        let upstream = self.upstream.as_ref();
        let asked_at = upstream.map_or(LocalInstant::ZERO, |it| it.asked_at);
        if cx.clock().since(asked_at) >= self.config.settings.heartbeat {
            let after = self.log.written();
            cx.note(Note::AskedForMissing { after });
            self.join(cx);
        }
    }

    /// Says how far it is: who joins, what it has; a replica of the chain, what it knows to be acknowledged.
    pub(super) fn say_how_far(&mut self, cx: &mut Cx<'_>) {
        if self.role != Role::Outside {
            self.pass_up(self.acknowledged, cx);
            return;
        }
        let upstream = self.upstream.as_ref();
        if let Some(upstream) = upstream.filter(|it| it.had.is_some()) {
            let (epoch, durable) = (self.epoch(), self.log.durable());
            cx.send(upstream.node, Message::AppendOk { epoch, durable });
        }
    }

    /// Tells the one before it what is acknowledged.
    pub(super) fn pass_up(&self, index: LogIndex, cx: &mut Cx<'_>) {
        if let Some(upstream) = &self.upstream {
            let epoch = self.epoch();
            cx.send(upstream.node, Message::Acknowledged { epoch, index });
        }
    }
}
