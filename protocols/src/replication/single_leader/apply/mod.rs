//! When a follower applies what is durable in its log: at once, on several workers that each take their time, or late on purpose.
//!
//! A leader makes its changes side by side, and a follower that repeats them one after the other may not keep up with it. Two
//! cures are common, and one thing that looks like a disease:
//!
//! - **Workers** ([`Apply::workers`]): so many entries are in the making at a time, each for as long as [`Apply::takes`]. Entries that
//!   change one key wait for each other, so that every key ends as at the leader.
//! - **The order in which they show** ([`Order`]): in the log's order, so that a reader sees a state that the leader had once; or as
//!   soon as each is done. Then lag is the shortest, and a reader may see the answer and not the question.
//! - **A delay** ([`Apply::delay`]): the follower lags on purpose. Who has deleted the wrong thing finds it there for so long.
//!
//! ```text
//!   log        17 x   18 y   19 x   20 z                  takes 2 ms, two workers
//!   worker 1   [--17--][--19--]                           19 changes what 17 has changed: it waits for it
//!   worker 2   [--18--][--20--]
//!   shows in order        17, 18 | 19, 20                 as they are done: the same here; were 17 slow, 18 would show first
//! ```
//!
//! All is planned when entries become durable: a [plan] says when each shows, and a timer does it. The work itself takes no time of the
//! replica's other doings, as if workers had processors of their own.
//!
//! # What holds
//!
//! - No entry shows before it is durable here, nor before its delay is over.
//! - The position that a replica tells (and is asked for after a crash) is that before the first entry that is missing. Where later
//!   ones show already, a crash repeats them: they are changes of whole values, and in their order.
//! - Without a delay, all that is durable is applied before a replica that has restarted answers anybody. With one, it can't
//!   know since when an entry is there, and waits for the whole delay again: it is never too early.
//!
//! # What real systems do
//!
//! MySQL: `replica_parallel_workers` (4), with dependencies found by the leader from the rows that transactions change
//! (`binlog_transaction_dependency_tracking`), `replica_preserve_commit_order` (on since 8.0.27; Group Replication demands it), and
//! `SOURCE_DELAY`. MongoDB: 16 writers for each batch, and readers see a batch as a whole; `secondaryDelaySecs`, for members that can't become
//! the primary. PostgreSQL replays in one process, and has `recovery_min_apply_delay`. Their delays count from the commit at the leader by its
//! clock, so that clocks that disagree make them longer or shorter; here entries carry no time, and it counts from when an entry is
//! durable at the follower.

mod plan;

use std::collections::{BTreeSet, VecDeque};
use std::ops::ControlFlow;

use bytes::Bytes;
use seedbed_sim::{Disk, LocalInstant, Span};

use super::message::Timer;
use super::planted::Planted;
use super::replica_core::Core;
use super::{Cx, Handled};
use crate::replication::log::{Entry, LogIndex};
use crate::storage::{Change, EngineError};
use plan::{Plan, Work};

pub use super::options::{Apply, Order};

/// No more entries than this are planned ahead; the others wait in the log.
const PLANNED_MAX: u64 = 4_096;

/// No more groups of entries than this are told apart by when they became durable.
const MARKS_MAX: usize = 65_536;

/// What a follower keeps that does not apply at once.
#[derive(Clone, Debug)]
pub(super) struct Applier {
    plan: Plan,
    /// Since when the entries up to each of these may be applied but for the delay, the oldest first.
    marks: VecDeque<(LogIndex, LocalInstant)>,
    /// Up to here entries are planned.
    planned: LogIndex,
    /// Entries that show, though others that come before them do not.
    early: BTreeSet<LogIndex>,
    /// A timer is set for then.
    wakes_at: Option<LocalInstant>,
}

impl Applier {
    /// Goes on from what is applied; `None` where there is nothing to plan.
    pub(super) fn new(core: &Core) -> Option<Box<Self>> {
        let apply = core.config.settings.apply;
        let applier = || Self {
            plan: Plan::new(apply.workers),
            marks: VecDeque::new(),
            planned: core.state.applied(),
            early: BTreeSet::new(),
            wakes_at: None,
        };
        (!apply.is_at_once()).then(|| Box::new(applier()))
    }

    /// More entries may be durable here, and acknowledged where that matters: they are planned, and what is due is shown.
    pub(super) fn go_on(&mut self, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
        let now = cx.clock();
        let to = core.may_apply_to();
        if to > self.marks.back().map_or(self.planned, |(last, _)| *last) {
            self.mark(to, now);
        }
        self.show(core, now, cx)?;
        self.plan_more(core, cx)?;
        // What takes no time is due already.
        self.show(core, now, cx)?;
        // What waits for long is read from the file when its time comes.
        core.log.forget_applied(core.log.durable());
        self.wake(now, cx);
        Ok(())
    }

    /// The timer has fired.
    pub(super) fn wakes(&mut self) {
        self.wakes_at = None;
    }

    fn mark(&mut self, to: LogIndex, now: LocalInstant) {
        if self.marks.len() == MARKS_MAX {
            // The last ones are taken together, as if all of them had come now: they are late, and never early.
            self.marks.pop_back();
        }
        self.marks.push_back((to, now));
    }

    /// Gives entries to workers whose delay is over, or will be while they are planned.
    fn plan_more(&mut self, core: &mut Core, cx: &mut Cx<'_>) -> Handled {
        let apply = core.config.settings.apply;
        while let Some((to, since)) = self.marks.front().copied() {
            let room = PLANNED_MAX.saturating_sub(self.plan.len());
            let last = to.min(LogIndex(self.planned.0 + room));
            for entry in entries(core, cx.disk(), (self.planned, last))? {
                let takes = cx
                    .random()
                    .uniform(Span::ZERO, apply.takes.saturating_mul(2));
                let work = Work {
                    index: entry.index,
                    key: changed_key(&entry.proposal.change),
                    from: since + apply.delay,
                    takes,
                };
                let is_alone = core.config.settings.planted == Planted::ApplyConflictsApart;
                self.plan.add(work, apply.order, !is_alone);
            }
            self.planned = last;
            if last < to {
                return Ok(());
            }
            self.marks.pop_front();
        }
        Ok(())
    }

    /// Applies what is due.
    fn show(&mut self, core: &mut Core, now: LocalInstant, cx: &mut Cx<'_>) -> Handled {
        let due = self.plan.take_due(now);
        // What was rebuilt meanwhile may have it already.
        let Some(last) = due
            .last()
            .copied()
            .filter(|last| *last > core.state.applied())
        else {
            return Ok(());
        };
        match core.config.settings.apply.order {
            Order::Log => core.state.apply_to(cx.disk(), &mut core.log, last)?,
            Order::Done => self.show_done(core, due, cx)?,
        }
        // Who lags on purpose must not lose what it has applied: after a crash it would not have it for the whole delay.
        let every = match core.config.settings.apply.delay {
            Span::ZERO => core.config.settings.checkpoint_every,
            _ => 1,
        };
        core.state.checkpoint(cx.disk(), every)?;
        Ok(())
    }

    /// Applies entries that are done, whether those before them are or not. The position goes on as far as none is missing.
    fn show_done(&mut self, core: &mut Core, due: BTreeSet<LogIndex>, cx: &mut Cx<'_>) -> Handled {
        let mut whole = core.state.applied();
        while due.contains(&whole.next()) || self.early.contains(&whole.next()) {
            whole = whole.next();
        }
        let next = (core.state.applied(), whole);
        let next = entries(core, cx.disk(), next)?;
        core.state.apply_others(cx.disk(), &next, &mut self.early)?;
        for index in due.into_iter().filter(|index| *index > whole) {
            for entry in entries(core, cx.disk(), (index.before(), index))? {
                core.state.apply_early(cx.disk(), &entry)?;
            }
            self.early.insert(index);
        }
        Ok(())
    }

    /// Sets a timer for what is due next, unless one is set that is no later.
    fn wake(&mut self, now: LocalInstant, cx: &mut Cx<'_>) {
        let Some(next) = self.plan.next_due() else {
            return;
        };
        if self.wakes_at.is_none_or(|at| next < at) {
            self.wakes_at = Some(next);
            cx.set_timer(next.since(now), Timer::Apply);
        }
    }

    /// One short line on what it is doing.
    pub(super) fn doing(&self, core: &Core) -> String {
        let late = core.log.durable().since(core.state.applied());
        let waiting = match late {
            0 => return String::new(),
            1 => "1 entry is waiting".to_owned(),
            late => format!("{late} entries are waiting"),
        };
        match core.config.settings.apply.delay {
            Span::ZERO => format!("{waiting} to be applied"),
            delay => format!("delayed by {delay} on purpose: {waiting}"),
        }
    }
}

/// The entries after `after`, up to `to`: from memory, or from the file.
fn entries(
    core: &mut Core,
    disk: &mut dyn Disk,
    (after, to): (LogIndex, LogIndex),
) -> Result<Vec<Entry>, EngineError> {
    if after >= to {
        return Ok(Vec::new());
    }
    if core.log.is_recent(after) {
        return Ok(core.log.recent(after, to).cloned().collect());
    }
    let mut found = Vec::new();
    core.log.walk(disk, after.next(), |entry| {
        if entry.index > to {
            return ControlFlow::Break(());
        }
        found.push(entry);
        ControlFlow::Continue(())
    })?;
    Ok(found)
}

/// The key that a change is about; `None` where it is about many.
fn changed_key(change: &Change) -> Option<Bytes> {
    match change {
        Change::Put(key, _) | Change::Delete(key) => Some(key.clone()),
        Change::DeleteRange { .. } => None,
    }
}
