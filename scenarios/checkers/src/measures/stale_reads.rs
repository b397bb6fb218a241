//! Tracks the latest stale reads in a growing history, for views that cannot afford to call
//! [`each_read`](super::each_read) in every frame.
//!
//! Each read is measured once, when it completes, by the rules of
//! [`staleness`](mod@super::staleness). A read that finds nothing while a delete is in progress
//! therefore still counts as fresh, even if that delete later fails.

use seedbed_sim::Span;

use super::{Behind, instant_of};
use crate::history::pages::Pages;
use crate::history::{Function, History, HistoryEvent, OperationId, Place, Source};

/// An observer that keeps the latest stale reads of a growing history. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct StaleReads {
    observed_events: u32,
    keys: Pages<Key>,
    effects: Pages<Effect>,
    latest: Vec<Behind>,
    /// Whether the history contains an operation that neither reads nor writes a whole value.
    is_unmeasurable: bool,
}

#[derive(Clone, Debug, Default)]
struct Key {
    /// The index in `effects` of the key's most recent update that has certainly taken effect.
    last_effect: Option<usize>,
    /// The number of deletes that are open or have an unknown outcome.
    pending_deletes: u32,
    deleted_by: Option<Place>,
}

/// An update that has certainly taken effect, linked to the previous update of the same key.
#[derive(Clone, Debug)]
struct Effect {
    update: OperationId,
    place: Place,
    previous: Option<usize>,
}

impl StaleReads {
    /// The maximum number of reads that are kept.
    pub const COUNT_MAX: usize = 4;

    /// Processes the events that were added since the last call.
    pub fn observe(&mut self, history: &History) {
        self.keys.grow_to(history.key_count(), &Key::default());
        while let Some(event) = history.event(Place(self.observed_events)) {
            match event {
                HistoryEvent::Invoke(id) => match history.operation(id).function {
                    Function::Delete => self.key_mut(history, id).pending_deletes += 1,
                    Function::Read | Function::Write(_) | Function::CompareAndSet { .. } => {}
                    _ => self.is_unmeasurable = true,
                },
                HistoryEvent::Complete(_) if self.is_unmeasurable => {}
                HistoryEvent::Complete(id) => self.complete(history, id),
            }
            self.observed_events += 1;
        }
        self.is_unmeasurable |= history.first_repeated_write().is_some();
    }

    /// Returns the most recently invoked stale reads, newest first. The result is empty if reads do
    /// not identify their writes.
    pub fn latest(&self) -> &[Behind] {
        if self.is_unmeasurable {
            &[]
        } else {
            &self.latest
        }
    }

    fn complete(&mut self, history: &History, id: OperationId) {
        let (operation, place) = (history.operation(id), Place(self.observed_events));
        if operation.function == Function::Delete && (operation.is_ok() || operation.is_fail()) {
            let key = self.key_mut(history, id);
            key.pending_deletes -= 1;
            if operation.is_ok() {
                key.deleted_by = Some(place);
            }
        }
        let update = match history.source(id) {
            Some(Source::Write(write)) => write,
            _ => id,
        };
        if history.operation(update).is_update() && history.effective_by(update) == Some(place) {
            let index = self.effects.len();
            let previous = self.key_mut(history, id).last_effect.replace(index);
            self.effects.push(Effect {
                update,
                place,
                previous,
            });
        }
        if let Some(behind) = self
            .measure(history, id)
            .filter(|behind| behind.versions > 0)
        {
            let index = self.latest.partition_point(|other| other.read > id);
            self.latest.insert(index, behind);
            self.latest.truncate(Self::COUNT_MAX);
        }
    }

    fn measure(&self, history: &History, read: OperationId) -> Option<Behind> {
        let key = self.keys.get(history.key_id(read).0 as usize)?;
        let seen = match history.source(read)? {
            Source::Write(write) => history.effective_by(write),
            Source::Absent if key.pending_deletes == 0 => key.deleted_by,
            Source::Absent | Source::Nobody => return None,
        };
        let mut behind = Behind {
            read,
            versions: 0,
            time: Span::ZERO,
            passed_by: None,
        };
        let newest_first = std::iter::successors(self.effects.get(key.last_effect?), |effect| {
            self.effects.get(effect.previous?)
        });
        for effect in newest_first.take_while(|effect| Some(effect.place) > seen) {
            if effect.place < history.invoked(read) && Some(history.invoked(effect.update)) > seen {
                behind.versions += 1;
                behind.time = history
                    .operation(read)
                    .invoked_at
                    .since(instant_of(history, effect.place));
                behind.passed_by = Some(effect.update);
            }
        }
        Some(behind)
    }

    fn key_mut(&mut self, history: &History, id: OperationId) -> &mut Key {
        self.keys
            .get_mut(history.key_id(id).0 as usize)
            .expect("every key has an entry")
    }
}
