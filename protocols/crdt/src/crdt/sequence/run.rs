//! Runs of edits. A run is a series of consecutive events in which one actor edits the text at
//! adjacent positions.

use crate::versioning::{ActorId, Dot};

/// The kind of edit that a run's events perform. Each event inserts or deletes one character.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum RunKind {
    /// Each event inserts a character after the previously inserted character.
    Insert,
    /// All events delete at the same position, as the delete key does.
    Delete,
    /// Each event deletes the character before the previously deleted character, as the backspace
    /// key does. A single deletion never has this kind, so that equal histories have equal runs.
    Backspace,
}

/// A run of consecutive events, without the inserted text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Run {
    pub(super) kind: RunKind,
    /// The position at which the first event inserts or deletes, in the text that its author saw.
    pub(super) position: u32,
    /// The number of events, which equals the number of characters.
    pub(super) length: u32,
}

impl Run {
    pub(super) fn insert(position: u32, length: u32) -> Self {
        let kind = RunKind::Insert;
        Self {
            kind,
            position,
            length,
        }
    }

    pub(super) fn delete(position: u32, length: u32) -> Self {
        let kind = RunKind::Delete;
        Self {
            kind,
            position,
            length,
        }
    }

    /// Returns the first `length` events of the run.
    pub(super) fn first(self, length: u32) -> Self {
        Self { length, ..self }.normalized()
    }

    /// Returns the run without its first `count` events.
    pub(super) fn skip(self, count: u32) -> Self {
        let position = match self.kind {
            RunKind::Insert => self.position + count,
            RunKind::Delete => self.position,
            RunKind::Backspace => self.position - count,
        };
        let length = self.length - count;
        Self {
            position,
            length,
            ..self
        }
        .normalized()
    }

    /// Returns whether the run's positions are valid for at least one possible text.
    pub(super) fn is_valid(self) -> bool {
        self.kind != RunKind::Backspace || (2..=self.position + 1).contains(&self.length)
    }

    /// Returns the minimum text length that the run requires.
    pub(super) fn text_length_min(self) -> u64 {
        let position = u64::from(self.position);
        match self.kind {
            RunKind::Insert => position,
            RunKind::Delete => position + u64::from(self.length),
            RunKind::Backspace => position + 1,
        }
    }

    /// Returns the lowest position that the run edits, in the text as it was before the run.
    pub(super) fn start(self) -> u32 {
        match self.kind {
            RunKind::Insert | RunKind::Delete => self.position,
            RunKind::Backspace => self.position + 1 - self.length,
        }
    }

    /// Returns this run and `next` joined into one run, or `None` if `next` does not continue this
    /// run.
    pub(super) fn join(self, next: Self) -> Option<Self> {
        let is_deletion = |run: Self| run.kind != RunKind::Insert;
        let is_forward = |run: Self| run.kind == RunKind::Delete;
        let is_backward = |run: Self| run.kind == RunKind::Backspace || run.length == 1;
        let kind = if !is_deletion(self) && !is_deletion(next) {
            let continues = next.position == self.position + self.length;
            continues.then_some(RunKind::Insert)
        } else if !is_deletion(self) || !is_deletion(next) {
            None
        } else if is_forward(self) && is_forward(next) && next.position == self.position {
            Some(RunKind::Delete)
        } else {
            let continues = next.position.checked_add(self.length) == Some(self.position);
            (is_backward(self) && is_backward(next) && continues).then_some(RunKind::Backspace)
        };
        Some(Self {
            kind: kind?,
            position: self.position,
            length: self.length.checked_add(next.length)?,
        })
    }

    fn normalized(mut self) -> Self {
        if self.kind == RunKind::Backspace && self.length == 1 {
            self.kind = RunKind::Delete;
        }
        self
    }
}

/// A run together with everything that other replicas need to apply it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Change<'a> {
    /// The first event.
    pub(super) first: Dot,
    /// The Lamport timestamp of the first event, which is one more than the highest timestamp that
    /// its author had seen. The run's later events have consecutive timestamps.
    pub(super) lamport: u32,
    /// The latest events that the author had seen, sorted by actor. The list is empty if there were
    /// none, or if the only one was the author's own previous event.
    pub(super) parents: &'a [Dot],
    pub(super) run: Run,
    /// The inserted characters.
    pub(super) text: &'a str,
}

impl Change<'_> {
    /// Returns the actor's last event before this change, if there is one.
    pub(super) fn predecessor(&self) -> Option<Dot> {
        let counter = self.first.counter - 1;
        (counter > 0).then_some(Dot {
            counter,
            ..self.first
        })
    }

    pub(super) fn last(&self) -> Dot {
        Dot {
            actor: self.first.actor,
            counter: self.first.counter + u64::from(self.run.length) - 1,
        }
    }

    /// Returns the first `count` events of the change.
    pub(super) fn first(self, count: u32) -> Self {
        let text = &self.text[..byte_offset(self.text, count as usize)];
        let run = self.run.first(count);
        Self { run, text, ..self }
    }

    /// Returns the change without its first `count` events.
    pub(super) fn skip(self, count: u32) -> Self {
        if count == 0 {
            return self;
        }
        Self {
            first: Dot {
                actor: self.first.actor,
                counter: self.first.counter + u64::from(count),
            },
            lamport: self.lamport + count,
            parents: &[],
            run: self.run.skip(count),
            text: &self.text[byte_offset(self.text, count as usize)..],
        }
    }

    /// Returns a sort key that orders every change after the changes that it depends on.
    pub(super) fn causal_order(&self) -> (u32, ActorId) {
        (self.lamport, self.first.actor)
    }
}

/// Returns the byte offset of the character at `index`, or the length of `text` if there is no such
/// character.
pub(super) fn byte_offset(text: &str, index: usize) -> usize {
    let mut starts = text.char_indices().map(|(offset, _)| offset);
    starts.nth(index).unwrap_or(text.len())
}

/// Returns the number of characters in an inserted text.
pub(super) fn character_count(text: &str) -> u32 {
    let count = if text.len() == 1 {
        1
    } else {
        text.chars().count()
    };
    u32::try_from(count).expect("a document has under 2³² characters")
}
