//! The order in which changes are applied.
//!
//! ```text
//!   leader 1   1.1: x = 1 ──────────────────────────────────────► leader 2
//!      └─► leader 3   3.1: x = 2, after {1.1} ──► leader 2:  waits for 1.1, then applies both
//! ```
//!
//! Changes that arrive too early wait in a buffer. If it is full, they are dropped, and come again after the next
//! [report](super::neighbours). If a leader crashes and loses a change that nobody else has, those after it stay in the buffer for good.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Halt, NodeId};

use super::change::{Change, Update};
use super::config::{Conflicts, Planted};
use super::message::Sent;
use super::node::{Cx, Handled};
use super::note::Note;
use super::record::Record;
use super::replica::Replica;
use crate::versioning::{Dot, VersionVector};

/// Changes that wait for others.
pub(super) type Buffer = BTreeMap<Dot, Sent>;

impl Replica {
    /// A neighbour has sent changes.
    pub(super) fn on_changes(
        &mut self,
        from: NodeId,
        (changes, has_more): (&[Sent], bool),
        cx: &mut Cx<'_>,
    ) -> Handled {
        let mut applied = Vec::new();
        for sent in changes {
            let dot = sent.change.dot;
            if self.store.seen.contains(dot) || self.buffer.contains_key(&dot) {
                continue;
            }
            if self.is_next(&sent.change, cx) {
                self.apply_next(sent, cx)?;
                applied.push(sent.clone());
            } else if self.buffer.len() < self.config.settings.buffer_max as usize {
                let change = &sent.change;
                let (key, leader) = (change.key.clone(), change.leader);
                cx.note(Note::Waits { key, leader });
                self.buffer.insert(dot, sent.clone());
            } else if self.config.settings.planted == Planted::ForgetOverflow {
                self.store.seen.set(dot.actor, dot.counter);
            }
        }
        applied.extend(self.apply_buffered(cx)?);
        self.spread(&applied, cx)?;
        if has_more {
            self.report_to(from, true, cx);
        }
        Ok(())
    }

    /// A neighbour has sent all of its records, which contain the changes in `seen`.
    pub(super) fn on_copy(
        &mut self,
        from: NodeId,
        records: &[(Bytes, Arc<Record>)],
        seen: &VersionVector,
        cx: &mut Cx<'_>,
    ) -> Handled {
        // The clock must pass these timestamps as it passes those of changes, or later writes would lose against the copy. A copy
        // that is too far ahead is sent again after the next report.
        let versions = records.iter().flat_map(|(_, record)| record.versions());
        let latest = versions.map(|it| it.stamp).max().unwrap_or_default();
        if self.clock.receive(latest, cx.wall_clock()).is_err() {
            return Ok(());
        }
        let here = self.surroundings(cx);
        for (key, conflict) in self.store.merge(cx.disk(), records, seen, here)? {
            self.tell_conflict(key, conflict, cx);
        }
        let records = records.len() as u64;
        cx.note(Note::TookCopy { from, records });
        let applied = self.apply_buffered(cx)?;
        self.spread(&applied, cx)?;
        self.report_to(from, true, cx);
        Ok(())
    }

    /// Applies the changes in the buffer that no longer wait, and returns them.
    pub(super) fn apply_buffered(&mut self, cx: &mut Cx<'_>) -> Result<Vec<Sent>, Halt> {
        // They may have come in another way meanwhile.
        let seen = &self.store.seen;
        self.buffer.retain(|dot, _| !seen.contains(*dot));
        let mut applied = Vec::new();
        let find_next = |it: &Self, cx: &Cx<'_>| {
            let mut waiting = it.buffer.values();
            waiting.find(|sent| it.is_next(&sent.change, cx)).cloned()
        };
        while let Some(sent) = find_next(self, cx) {
            self.buffer.remove(&sent.change.dot);
            self.apply_next(&sent, cx)?;
            applied.push(sent);
        }
        Ok(applied)
    }

    /// Whether everything is here that comes before a change, and its timestamp is not too far ahead.
    fn is_next(&self, change: &Change, cx: &Cx<'_>) -> bool {
        let settings = &self.config.settings;
        let seen = &self.store.seen;
        // An edit makes sense only in the text that its author had.
        let waits = settings.causal_order || settings.conflicts == Conflicts::Edits;
        let waits = waits && settings.planted != Planted::IgnoreCauses;
        seen.get(change.dot.actor) + 1 == change.dot.counter
            && (!waits || seen.dominates(&change.after))
            // A clock that followed one from the far future would take this replica's later writes along.
            && self.clock.clone().receive(change.stamp, cx.wall_clock()).is_ok()
    }

    /// Applies a change of another leader that is next.
    fn apply_next(&mut self, sent: &Sent, cx: &mut Cx<'_>) -> Handled {
        let received = self.clock.receive(sent.change.stamp, cx.wall_clock());
        received.expect("what is next is not too far ahead");
        self.apply(sent, cx)
    }

    /// Applies a change, and tells the conflict that it meets.
    pub(super) fn apply(&mut self, sent: &Sent, cx: &mut Cx<'_>) -> Handled {
        let here = self.surroundings(cx);
        let change = &sent.change;
        if let Some(conflict) = self.store.apply(cx.disk(), sent.clone(), here)? {
            self.tell_conflict(change.key.clone(), conflict, cx);
        }
        self.settle_grant(change, cx)?;
        match change.update {
            // The users of this replica may have typed meanwhile.
            Update::Edits(_) if self.config.settings.transforms_texts() => {
                self.submit(&change.key, cx)
            }
            _ => Ok(()),
        }
    }
}
