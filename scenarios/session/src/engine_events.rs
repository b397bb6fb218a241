//! A timeline of the flushes, merges and checkpoints in each replica's engine.
//!
//! Engines do not announce these events. Instead, a replica's engine counters are polled after each
//! event, and any change is stored. Changes are converted to text only when they are displayed.

use seedbed_sim::{ChunkedVec, Instant};
use seedbed_storage::Milestones;
use seedbed_view::view::{EventView, bytes};

/// A change in an engine's counters.
#[derive(Clone, Copy, Debug)]
struct Change {
    at: Instant,
    /// The previous counters, or `None` if the engine has just been opened.
    before: Option<Milestones>,
    after: Milestones,
}

/// The counter history of one replica's engine.
#[derive(Clone, Debug, Default)]
struct EngineHistory {
    /// The current counters, or `None` while the replica is not running.
    now: Option<Milestones>,
    changes: ChunkedVec<Change>,
}

/// The counter histories of all replicas' engines.
#[derive(Clone, Debug)]
pub(super) struct EngineEvents(Vec<EngineHistory>);

impl EngineEvents {
    pub(super) fn new(replica_count: usize) -> Self {
        Self(vec![EngineHistory::default(); replica_count])
    }

    /// Records the counters of a replica's engine after an event.
    pub(super) fn observe(&mut self, replica: usize, at: Instant, after: Option<Milestones>) {
        let kept = &mut self.0[replica];
        if kept.now == after {
            return;
        }
        let before = std::mem::replace(&mut kept.now, after);
        if let Some(after) = after {
            kept.changes.push(Change { at, before, after });
        }
    }

    /// Returns the time at which a replica's engine was last opened.
    pub(super) fn opened_at(&self, replica: usize) -> Option<Instant> {
        let mut changes = self.0[replica].changes.iter().rev();
        Some(changes.find(|change| change.before.is_none())?.at)
    }

    /// Returns the times of the events in which a replica's engine ended a flush or a merge.
    pub(super) fn compactions(&self, replica: usize) -> Vec<Instant> {
        let jobs = |counters: Milestones| counters.flushes + counters.merges;
        let has_compacted = |change: &&Change| {
            change
                .before
                .is_some_and(|before| jobs(before) < jobs(change.after))
        };
        let changes = self.0[replica].changes.iter().filter(has_compacted);
        changes.map(|change| change.at).collect()
    }

    /// Returns at most `most` of the latest events in a replica's engine, newest first.
    pub(super) fn latest(&self, replica: usize, most: usize) -> Vec<EventView> {
        let changes = self.0[replica].changes.iter().rev();
        let events = changes.flat_map(|change| {
            let words = words(change.before.as_ref(), &change.after)
                .into_iter()
                .rev();
            words.map(|text| EventView {
                at: change.at,
                text,
            })
        });
        events.take(most).collect()
    }
}

/// Describes what happened between two readings of the counters.
fn words(before: Option<&Milestones>, after: &Milestones) -> Vec<String> {
    let Some(before) = before else {
        return vec!["the engine was opened".to_owned()];
    };
    let grown = |count: fn(&Milestones) -> u64| count(after).saturating_sub(count(before));
    let mut words = Vec::new();
    if grown(|it| it.stalls) > 0 {
        words.push("a write had to wait".to_owned());
    }
    if grown(|it| it.flushes) > 0 {
        let flushed = bytes(grown(|it| it.flushed_bytes));
        words.push(format!("flush: {flushed} into level 0"));
    }
    if grown(|it| it.merges) > 0 {
        let merged = bytes(grown(|it| it.merged_bytes));
        words.push(format!("merge: {merged} in new tables"));
    }
    match grown(|it| it.moves) {
        0 => {}
        1 => words.push("a table moved down a level".to_owned()),
        moved => words.push(format!("{moved} tables moved down a level")),
    }
    segment_words(before, after, &mut words);
    if grown(|it| it.checkpoints) > 0 {
        words.push("checkpoint: the redo log restarts".to_owned());
    }
    if grown(|it| it.commits) > 0 {
        words.push(format!("commit: meta page {} is live", after.commits));
    }
    if after.height > before.height {
        words.push(format!("root split: {} levels now", after.height));
    } else if after.height < before.height {
        words.push(format!("root removed: {} levels now", after.height));
    }
    if grown(|it| it.pages) > 0 {
        words.push(format!("page split: {} pages now", after.pages));
    }
    words
}

fn segment_words(before: &Milestones, after: &Milestones, words: &mut Vec<String>) {
    let frozen = || "segment full, new one started".to_owned();
    if after.segments > before.segments {
        words.push(frozen());
    } else if after.segments < before.segments {
        let merged = before.segments - after.segments + 1;
        words.push(format!("merge: {merged} segments became one"));
    } else if after.segments_begun > before.segments_begun {
        words.push("merge started".to_owned());
    }
}
