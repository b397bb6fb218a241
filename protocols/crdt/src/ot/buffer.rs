//! A buffer of edits waiting to be submitted as a single operation.

use super::{Side, TextOperation};

/// A user's pending edits, stored as composed operations.
///
/// An offline user can make thousands of edits, and composing each new edit with all the earlier
/// ones would become progressively slower. Instead, two operations are composed whenever they cover
/// the same number of edits, much as carries propagate in a binary counter.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Buffer {
    /// The runs, in edit order. Each run covers more edits than the next.
    runs: Vec<Run>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Run {
    edit_count: u64,
    operation: TextOperation,
}

impl Buffer {
    /// Appends an edit.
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

    /// Removes all edits and returns them as a single operation.
    pub(super) fn take(&mut self) -> TextOperation {
        let mut composed = TextOperation::default();
        // Compose the runs from shortest to longest.
        while let Some(run) = self.runs.pop() {
            composed = run.operation.compose(&composed);
        }
        composed
    }

    /// Transforms the buffered edits so that they apply after `other`, which must be based on the
    /// same text as they are. Returns `other`, transformed to apply after the buffered edits.
    pub(super) fn transform(&mut self, mut other: TextOperation) -> TextOperation {
        for run in &mut self.runs {
            let own = run.operation.transform(&other, Side::Left);
            other = other.transform(&run.operation, Side::Right);
            run.operation = own;
        }
        other
    }
}
