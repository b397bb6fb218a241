//! What followers tell their leader: how far they are, and what they lack.

use seedbed_sim::{Halt, NodeId};

use super::Leader;
use crate::replication::log::{EntryId, Epoch, LogIndex};
use crate::replication::single_leader::acknowledgement::{Acknowledgement, Level, Wait};
use crate::replication::single_leader::message::{CopyBegun, Message};
use crate::replication::single_leader::note::Note;
use crate::replication::single_leader::planted::Planted;
use crate::replication::single_leader::progress::{FollowerKind, FollowerProgress};
use crate::replication::single_leader::replica::{Replica, Role};
use crate::replication::single_leader::replica_core::Core;
use crate::replication::single_leader::{Cx, Handled};

impl Replica {
    /// A follower tells whom it follows something.
    pub(in super::super) fn on_follower_message(
        &mut self,
        from: NodeId,
        message: Message,
        cx: &mut Cx<'_>,
    ) -> Handled {
        let core = &mut self.core;
        match &mut self.role {
            Role::Leader(leader) => leader.on_message(core, from, message, cx)?,
            // It may have followers of its own.
            Role::Follower(follower) => follower.relay.on_message(core, from, message, cx)?,
            // It was meant for a leader that this replica was before.
            Role::Unled(_) => {}
        }
        self.hand_over_if_done(cx);
        Ok(())
    }
}

impl Leader {
    fn on_message(
        &mut self,
        core: &mut Core,
        from: NodeId,
        message: Message,
        cx: &mut Cx<'_>,
    ) -> Handled {
        match message {
            Message::AppendOk { durable } => self.on_append_ok(core, from, durable, cx),
            Message::Want { have } => self.on_want(core, from, have, cx),
            Message::CopyOk { of, parts } => self.on_copy_ok(core, (from, of, parts), cx),
            // Of an earlier reign: what it speaks of may have been cut off since.
            Message::Reached { epoch, .. }
            | Message::Join { epoch, .. }
            | Message::WantCopy { epoch, .. }
                if epoch != core.config.epoch =>
            {
                Ok(())
            }
            Message::Reached { level, index, .. } => {
                self.on_reached(core, from, (level, index), cx)
            }
            Message::Join {
                have, have_epoch, ..
            } => self.on_join(core, from, (have, have_epoch), cx),
            Message::WantCopy { begun, .. } => self.on_want_copy(core, from, begun.as_ref(), cx),
            other => unreachable!("no follower sends {other:?}"),
        }
    }

    /// A follower's log is durable to here.
    fn on_append_ok(
        &mut self,
        core: &mut Core,
        from: NodeId,
        durable: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        check_not_ahead(core, from, durable)?;
        let Some(follower) = heard(&mut self.followers, from, cx) else {
            return Ok(());
        };
        if !follower.acknowledges(durable) {
            return Ok(());
        }
        self.slots.reaches(core, from, durable);
        let Acknowledgement { wait, level, .. } = &core.config.acknowledgement;
        let counts = match follower.kind {
            // What is durable there is all that it ever says.
            FollowerKind::OutsideStore => true,
            FollowerKind::Own | FollowerKind::Guest => {
                let comes_first = *level <= Level::Durable || core.config.applies_after_commit();
                *wait != Wait::Nobody && comes_first
            }
        };
        if counts && follower.confirm(durable) {
            self.advance(core, cx)?;
        }
        self.ship_to(core, from, cx)
    }

    fn ship_to(&mut self, core: &mut Core, node: NodeId, cx: &mut Cx<'_>) -> Handled {
        let committed = self.commits.committed();
        let follower = self.followers.iter_mut().find(|it| it.node == node);
        let follower = follower.expect("it is a follower");
        follower.ship(core, committed, cx)
    }

    /// A follower says how its log ends. It is told to rewind to where the logs part, or shipped what comes next.
    fn on_join(
        &mut self,
        core: &mut Core,
        from: NodeId,
        (have, have_epoch): (LogIndex, Epoch),
        cx: &mut Cx<'_>,
    ) -> Handled {
        let Some(follower) = heard(&mut self.followers, from, cx) else {
            return Ok(());
        };
        let ends = EntryId {
            index: have,
            epoch: have_epoch,
        };
        if !core.log.reaches_back_to(ends) {
            follower.lacks_log(core, have, cx);
            return Ok(());
        }
        let (of, end) = core.log.end_of(have_epoch);
        let is_longer = match core.config.settings.planted {
            Planted::RewindOneShort => have > end.next(),
            _ => have > end,
        };
        if of != have_epoch || is_longer {
            let epoch = core.config.epoch;
            let rewind = Message::Rewind {
                epoch,
                have,
                have_epoch,
                end,
                of,
            };
            cx.send(from, rewind);
            return Ok(());
        }
        self.goes_on(core, from, have, cx)
    }

    /// A follower has everything up to `index` at a level.
    fn on_reached(
        &mut self,
        core: &mut Core,
        from: NodeId,
        (level, index): (Level, LogIndex),
        cx: &mut Cx<'_>,
    ) -> Handled {
        if level == Level::Durable {
            return self.on_append_ok(core, from, index, cx);
        }
        check_not_ahead(core, from, index)?;
        let Some(follower) = heard(&mut self.followers, from, cx) else {
            return Ok(());
        };
        let is_news = match core.config.applies_after_commit() {
            true => follower.shows(index),
            false => follower.confirm(index),
        };
        if is_news {
            self.advance(core, cx)?;
        }
        Ok(())
    }

    /// A follower says how much it has: it has booted, or it has missed something. Ships from there on.
    fn on_want(
        &mut self,
        core: &mut Core,
        from: NodeId,
        have: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        check_not_ahead(core, from, have)?;
        if self.followers.iter().all(|it| it.node != from) {
            self.followers
                .push(FollowerProgress::guest(from, have, cx.clock()));
        }
        if have < core.log.before().index {
            if let Some(follower) = self.followers.iter_mut().find(|it| it.node == from) {
                follower.lacks_log(core, have, cx);
            }
            return Ok(());
        }
        self.goes_on(core, from, have, cx)
    }

    /// A follower wants a copy, or the rest of one. The log after it is kept from here on.
    fn on_want_copy(
        &mut self,
        core: &mut Core,
        from: NodeId,
        begun: Option<&CopyBegun>,
        cx: &mut Cx<'_>,
    ) -> Handled {
        if heard(&mut self.followers, from, cx).is_some() {
            self.copies.on_want(core, from, begun, cx)?;
        }
        Ok(())
    }

    /// So many parts of a copy have arrived at a follower.
    fn on_copy_ok(
        &mut self,
        core: &mut Core,
        (from, of, parts): (NodeId, EntryId, u32),
        cx: &mut Cx<'_>,
    ) -> Handled {
        heard(&mut self.followers, from, cx);
        Ok(self.copies.on_arrived(core, (from, of, parts), cx)?)
    }

    /// A follower has everything up to `have`, and no more: it is shipped what comes next.
    fn goes_on(
        &mut self,
        core: &mut Core,
        from: NodeId,
        have: LogIndex,
        cx: &mut Cx<'_>,
    ) -> Handled {
        let committed = self.commits.committed();
        let Some(follower) = self.followers.iter_mut().find(|it| it.node == from) else {
            return Ok(());
        };
        self.copies.end(core, from);
        self.slots.begins(from, have);
        let entries = core.log.durable().since(have);
        if entries > 0 {
            cx.note(Note::FollowerBehind {
                follower: from,
                entries,
            });
        }
        follower.begins_after(have, cx.clock());
        if entries == 0 {
            follower.send_heartbeat(core, committed, cx);
            return Ok(());
        }
        follower.ship(core, committed, cx)
    }
}

/// The follower on a node, which gives a sign of life.
fn heard<'a>(
    followers: &'a mut [FollowerProgress],
    node: NodeId,
    cx: &Cx<'_>,
) -> Option<&'a mut FollowerProgress> {
    let follower = followers.iter_mut().find(|it| it.node == node)?;
    follower.heard_at = cx.clock();
    Some(follower)
}

/// A follower can't have what its leader has not: only durable entries are shipped, and they survive the leader's
/// crashes. If one is ahead all the same, a disk has broken its promise, or somebody has mixed two clusters; going on
/// would let the two logs differ for ever.
fn check_not_ahead(core: &Core, follower: NodeId, its_end: LogIndex) -> Handled {
    // What an elected leader has in its file and not synced may have reached a follower from the leader before it.
    let end = match core.is_member() {
        true => core.log.written(),
        false => core.log.durable(),
    };
    if its_end <= end {
        return Ok(());
    }
    Err(Halt::Corrupt(format!(
        "{follower} has entry {its_end}, but its leader's log ends with entry {end}"
    )))
}
