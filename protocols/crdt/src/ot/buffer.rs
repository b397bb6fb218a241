//! Edits that wait to be submitted as one operation.

use super::{Side, TextOperation};

/// A user's edits, composed.
///
/// A user who is offline can make thousands of edits. Composing each with all before it would take
/// longer with every edit. So operations are composed in pairs of equally many edits, and those in
/// pairs again, like the digits of a binary number that counts up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Buffer {
    /// In the order of the edits. Each has more of them than the next.
    runs: Vec<Run>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Run {
    edit_count: u64,
    operation: TextOperation,
}

impl Buffer {
    pub(super) fn size_bytes(&self) -> usize {
        let sizes = self.runs.iter().map(|run| run.operation.size_bytes());
        sizes.sum()
    }

    /// Adds the next edit.
    pub(super) fn push(&mut self, operation: TextOperation) {
        let mut last = Run {
            edit_count: 1,
            operation,
        };
        while let Some(run) = self.runs.pop_if(|run| run.edit_count == last.edit_count) {
            last = Run {
                edit_count: run.edit_count + last.edit_count,
                operation: run.operation.compose(&last.operation),
            };
        }
        self.runs.push(last);
    }

    /// Takes all edits as one operation.
    pub(super) fn take(&mut self) -> TextOperation {
        let mut composed = TextOperation::default();
        // From the shortest to the longest.
        while let Some(run) = self.runs.pop() {
            composed = run.operation.compose(&composed);
        }
        composed
    }

    /// Puts `other`, which was made for the text before these edits, in front of them. Returns it
    /// as it is after them.
    pub(super) fn transform(&mut self, mut other: TextOperation) -> TextOperation {
        for run in &mut self.runs {
            let own = run.operation.transform(&other, Side::Left);
            other = other.transform(&run.operation, Side::Right);
            run.operation = own;
        }
        other
    }
}
