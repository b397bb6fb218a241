//! Composing and transforming: two operations become one, or trade places.

use super::TextOperation;
use super::parts::{Part, Parts};

/// Whose insertion comes first where two users insert at the same place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Side {
    /// The insertion of the operation that is transformed.
    Left,
    /// The insertion of the other operation.
    Right,
}

impl TextOperation {
    /// One operation that does what this one and then `next` do.
    pub fn compose(&self, next: &Self) -> Self {
        let mut composed = Self::default();
        let (mut first, mut second) = (Parts::new(self), Parts::new(next));
        loop {
            match (first.peek(), second.peek()) {
                (_, Some(insert @ Part::Insert(_))) => {
                    composed.push(insert);
                    second.take_all();
                }
                // The next operation never sees what this one deletes.
                (Some(part @ Part::Delete(_)), _) | (Some(part), None) => {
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
                        (_, Part::Retain(_)) => composed.push(before),
                        (Part::Retain(count), _) => composed.push(Part::Delete(count)),
                        // Deletes what was inserted: nothing is left of either.
                        _ => {}
                    }
                }
                (None, None) => break,
            }
        }
        composed.trim();
        composed
    }

    /// This operation, changed so that it can be applied after `other`. Both were made for the same
    /// text.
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
        let (mut own, mut others) = (Parts::new(self), Parts::new(other));
        loop {
            match (own.peek(), others.peek()) {
                (Some(insert @ Part::Insert(_)), Some(Part::Insert(_))) if side == Side::Left => {
                    transformed.push(insert);
                    own.take_all();
                }
                (_, Some(insert @ Part::Insert(_))) => {
                    transformed.push(Part::Retain(insert.len()));
                    others.take_all();
                }
                (Some(part @ Part::Insert(_)), _) | (Some(part), None) => {
                    transformed.push(part);
                    own.take_all();
                }
                (Some(part), Some(other)) => {
                    let len = part.len().min(other.len());
                    let part = own.take(len);
                    others.take(len);
                    // What the other operation deleted is neither there to retain nor to delete.
                    if let (Some(part), Part::Retain(_)) = (part, other) {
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
