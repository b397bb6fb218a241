//! Composition, which combines two operations into one, and transformation, which reorders two
//! operations.

use super::TextOperation;
use super::parts::{ComponentCursor, ComponentSlice};

/// The tie-breaker that decides which insertion comes first when two users insert at the same
/// position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Side {
    /// The insertion of the operation being transformed comes first.
    Left,
    /// The insertion of the other operation comes first.
    Right,
}

impl TextOperation {
    /// Returns a single operation that is equivalent to this operation followed by `next`.
    pub fn compose(&self, next: &Self) -> Self {
        let mut composed = Self::default();
        let (mut first, mut second) = (ComponentCursor::new(self), ComponentCursor::new(next));
        loop {
            match (first.peek(), second.peek()) {
                (_, Some(insert @ ComponentSlice::Insert(_))) => {
                    composed.push(insert);
                    second.take_all();
                }
                // The next operation never sees the text that this operation deletes.
                (Some(part @ ComponentSlice::Delete(_)), _) | (Some(part), None) => {
                    composed.push(part);
                    first.take_all();
                }
                (None, Some(part)) => {
                    composed.push(part);
                    second.take_all();
                }
                (Some(_), Some(after)) => {
                    let Some(before) = first.take(after.len()) else {
                        break;
                    };
                    second.take(before.len());
                    match (before, after) {
                        (_, ComponentSlice::Retain(_)) => composed.push(before),
                        (ComponentSlice::Retain(count), _) => {
                            composed.push(ComponentSlice::Delete(count));
                        }
                        // The second operation deletes text that the first inserted, so the two
                        // cancel out.
                        _ => {}
                    }
                }
                (None, None) => break,
            }
        }
        composed.trim();
        composed
    }

    /// Transforms this operation so that it can be applied after `other`. Both operations must be
    /// based on the same text.
    ///
    /// ```text
    ///                 text
    ///           self ╱    ╲ other              Whichever comes first, the text in the end is the
    ///               ╱      ╲                   same, if one is transformed with `Side::Left` and
    ///               ╲      ╱                   the other with `Side::Right`. This is property TP1.
    ///         other' ╲    ╱ self'
    ///               same text
    /// ```
    pub fn transform(&self, other: &Self, side: Side) -> Self {
        let mut transformed = Self::default();
        let (mut own, mut others) = (ComponentCursor::new(self), ComponentCursor::new(other));
        loop {
            match (own.peek(), others.peek()) {
                (Some(insert @ ComponentSlice::Insert(_)), Some(ComponentSlice::Insert(_)))
                    if side == Side::Left =>
                {
                    transformed.push(insert);
                    own.take_all();
                }
                (_, Some(insert @ ComponentSlice::Insert(_))) => {
                    transformed.push(ComponentSlice::Retain(insert.len()));
                    others.take_all();
                }
                (Some(part @ ComponentSlice::Insert(_)), _) | (Some(part), None) => {
                    transformed.push(part);
                    own.take_all();
                }
                (Some(part), Some(other)) => {
                    let len = part.len().min(other.len());
                    let part = own.take(len);
                    others.take(len);
                    // Text that the other operation deleted can no longer be retained or deleted.
                    if let (Some(part), ComponentSlice::Retain(_)) = (part, other) {
                        transformed.push(part);
                    }
                }
                (None, _) => break,
            }
        }
        transformed.trim();
        transformed
    }
}
