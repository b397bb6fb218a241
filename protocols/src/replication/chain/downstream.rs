//! What a replica has to do with the one after it: it sends what is durable here, and hears what is acknowledged. A tail does
//! the same with one who joins from outside.

use seedbed_sim::{Halt, LocalInstant, NodeId};

use super::config::Planted;
use super::members::Member;
use super::message::Message;
use super::note::Note;
use super::replica::{Replica, UNACKNOWLEDGED_MAX};
use super::upstream::HEARTBEATS_OF_SILENCE;
use super::{Cx, Handled};
use crate::replication::log::{Epoch, Limit, LogIndex};

/// Who joins may be added to the chain when it lacks no more entries than this: the rest comes in a moment.
const NEARLY_EVERYTHING: u64 = 256;

/// What a replica knows of the one after it.
#[derive(Clone, Debug)]
pub(super) struct Downstream {
    member: Member,
    link: Link,
    /// The next entry to send.
    next: LogIndex,
    /// What comes after this and before `next` is the *sent list*: on its way, and not known to have arrived.
    confirmed: LogIndex,
    heard_at: LocalInstant,
    /// Whether anything was sent to it since the last heartbeat was due.
    was_sent_something: bool,
}

/// What the other is to this replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Link {
    /// The next one of the chain. What it has got is known by what is acknowledged.
    Successor,
    /// One from outside, which says by itself what it has.
    Newcomer,
}

impl Replica {
    /// Somebody says how its log ends, and wants to be sent what comes next.
    pub(super) fn on_join(
        &mut self,
        member: Member,
        (have, have_epoch): (LogIndex, Epoch),
        cx: &mut Cx<'_>,
    ) -> Handled {
        let Some(link) = self.link_to(member) else {
            return Ok(());
        };
        let epoch = self.epoch();
        let (of, end) = self.log.end_of(have_epoch);
        if of != have_epoch || have > end {
            if link == Link::Successor {
                return Err(self.is_behind(member.node, have));
            }
            let rewind = Message::Rewind {
                epoch,
                have,
                have_epoch,
                end,
                of,
            };
            cx.send(member.node, rewind);
            return Ok(());
        }
        let durable = self.log.durable();
        let entries = durable.since(have);
        if entries > 0 {
            let (to, after) = (member.node, have);
            cx.note(Note::Resends { to, after, entries });
        }
        let forgets = self.config.settings.planted == Planted::ForgetWhatWasSent;
        self.downstream = Some(Downstream {
            member,
            link,
            next: if forgets { durable.next() } else { have.next() },
            confirmed: have,
            heard_at: cx.clock(),
            was_sent_something: true,
        });
        let joined = Message::Joined {
            epoch,
            end: durable,
            acknowledged: self.acknowledged,
        };
        cx.send(member.node, joined);
        self.ship(cx)
    }

    /// What somebody who joins is to this replica; `None` where it has no business here, or has to wait for another.
    fn link_to(&self, member: Member) -> Option<Link> {
        let chain = self.chain.as_ref()?;
        if chain.after(self.me) == Some(member) {
            return Some(Link::Successor);
        }
        let is_taken = |it: &Downstream| it.member.node != member.node;
        let is_free = !self.downstream.as_ref().is_some_and(is_taken);
        // Who has not settled may lack what the other has, and knows to be acknowledged.
        let takes_in = self.role.is_tail() && self.has_settled();
        let is_newcomer = takes_in && !chain.has_node(member.node);
        (is_newcomer && is_free).then_some(Link::Newcomer)
    }

    /// A replica can't lack what the one after it has: only durable entries are sent. If it does all the same, a disk has
    /// broken its promise; going on would let the two logs differ for ever.
    fn is_behind(&self, other: NodeId, its_end: LogIndex) -> Halt {
        Halt::Corrupt(format!(
            "the successor {other} has entry {its_end}, but this log has only {} entries",
            self.log.written()
        ))
    }

    /// Sends what is durable, as far as the window allows.
    pub(super) fn ship(&mut self, cx: &mut Cx<'_>) -> Handled {
        let (epoch, acknowledged) = (self.epoch(), self.acknowledged);
        let Some(down) = &mut self.downstream else {
            return Ok(());
        };
        while down.next <= self.log.durable() {
            let on_the_way = down.next.before().since(down.confirmed);
            let room = UNACKNOWLEDGED_MAX.saturating_sub(on_the_way);
            if room == 0 {
                break;
            }
            let batch = self.config.settings.batch;
            let limit = Limit {
                entries: batch.entries.min(room),
                ..batch
            };
            let entries = self.log.read(cx.disk(), down.next, limit)?;
            down.next = entries.last().next();
            down.was_sent_something = true;
            let append = Message::Append {
                epoch,
                entries,
                acknowledged,
            };
            cx.send(down.member.node, append);
        }
        Ok(())
    }

    /// The one after it says what the tail has acknowledged.
    pub(super) fn on_acknowledged(
        &mut self,
        from: NodeId,
        index: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        let chain = self.chain.as_ref();
        let successor = chain.and_then(|chain| chain.after(self.me));
        if successor.is_none_or(|it| it.node != from) {
            return Ok(());
        }
        if index > self.log.durable() {
            return Err(self.is_behind(from, index));
        }
        self.confirmed(from, index, cx);
        if index > self.acknowledged {
            self.acknowledged = index;
            self.apply(cx)?;
            self.pass_up(index, cx);
        }
        self.ship(cx)
    }

    /// Who joins from outside has so much.
    pub(super) fn on_append_ok(
        &mut self,
        from: NodeId,
        durable: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        self.confirmed(from, durable, cx);
        self.ship(cx)
    }

    fn confirmed(&mut self, from: NodeId, to: LogIndex, cx: &Cx<'_>) {
        if let Some(down) = self.downstream.as_mut().filter(|it| it.member.node == from) {
            down.confirmed = down.confirmed.max(to);
            down.heard_at = cx.clock();
        }
    }

    /// Who has joined from outside, and has nearly everything.
    pub(super) fn ready(&self) -> Option<Member> {
        let down = self.downstream.as_ref()?;
        let lacks = self.log.durable().since(down.confirmed);
        let is_ready = down.link == Link::Newcomer && lacks <= NEARLY_EVERYTHING;
        is_ready.then_some(down.member)
    }

    /// Asks the next one of the chain to join, unless it has.
    pub(super) fn invite(&self, cx: &mut Cx<'_>) {
        let chain = self.chain.as_ref();
        if let Some(next) = chain.and_then(|chain| chain.after(self.me))
            && self.downstream.is_none()
        {
            let epoch = self.epoch();
            cx.send(next.node, Message::Invite { epoch });
        }
    }

    /// Says something to the one after it, if nothing else was sent for a while. A newcomer that is silent is not waited for:
    /// there may be others.
    pub(super) fn look_downstream(&mut self, cx: &mut Cx<'_>) {
        let silence = self
            .config
            .settings
            .heartbeat
            .saturating_mul(HEARTBEATS_OF_SILENCE);
        let is_gone =
            |it: &Downstream| it.link == Link::Newcomer && cx.clock().since(it.heard_at) >= silence;
        if self.downstream.as_ref().is_some_and(is_gone) {
            self.downstream = None;
        }
        self.invite(cx);
        let (epoch, acknowledged) = (self.epoch(), self.acknowledged);
        if let Some(down) = &mut self.downstream
            && !std::mem::take(&mut down.was_sent_something)
        {
            let heartbeat = Message::Heartbeat {
                epoch,
                shipped: down.next.before(),
                acknowledged,
            };
            cx.send(down.member.node, heartbeat);
        }
    }
}
