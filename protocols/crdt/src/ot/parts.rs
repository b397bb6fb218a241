//! Splits the components of one operation at the component boundaries of another.

use std::mem;
use std::slice;

use super::{Component, TextOperation};

/// All or part of a component.
#[derive(Clone, Copy)]
pub(super) enum Part<'a> {
    Retain(usize),
    Insert(&'a str),
    Delete(usize),
}

impl<'a> From<&'a Component> for Part<'a> {
    fn from(component: &'a Component) -> Self {
        match component {
            Component::Retain(count) => Part::Retain(*count),
            Component::Insert(text) => Part::Insert(text),
            Component::Delete(count) => Part::Delete(*count),
        }
    }
}

impl Part<'_> {
    /// Returns the number of characters retained, inserted or deleted.
    pub(super) fn len(&self) -> usize {
        match self {
            Part::Retain(count) | Part::Delete(count) => *count,
            Part::Insert(text) => text.chars().count(),
        }
    }
}

/// The parts of an operation that have not yet been combined with the other operation.
pub(super) struct Parts<'a> {
    next: Option<Part<'a>>,
    rest: slice::Iter<'a, Component>,
}

impl<'a> Parts<'a> {
    pub(super) fn new(operation: &'a TextOperation) -> Self {
        let mut rest = operation.components().iter();
        let next = rest.next().map(Part::from);
        Self { next, rest }
    }

    /// Returns the next part, or `None` at the end of the operation, where the remaining text is
    /// implicitly retained.
    pub(super) fn peek(&self) -> Option<Part<'a>> {
        self.next
    }

    /// Consumes the next part, or only its first `len` characters if it is longer.
    pub(super) fn take(&mut self, len: usize) -> Option<Part<'a>> {
        let (taken, left) = match self.next? {
            Part::Retain(count) if count > len => (Part::Retain(len), Part::Retain(count - len)),
            Part::Delete(count) if count > len => (Part::Delete(len), Part::Delete(count - len)),
            Part::Insert(text) => match text.char_indices().nth(len) {
                Some((at, _)) => (Part::Insert(&text[..at]), Part::Insert(&text[at..])),
                None => return self.take_all(),
            },
            Part::Retain(_) | Part::Delete(_) => return self.take_all(),
        };
        self.next = Some(left);
        Some(taken)
    }

    /// Consumes the whole of the next part.
    pub(super) fn take_all(&mut self) -> Option<Part<'a>> {
        let next = self.rest.next().map(Part::from);
        mem::replace(&mut self.next, next)
    }
}
