//! Splits the components of one operation at the component boundaries of another.

use std::mem;
use std::slice;

use super::{Component, TextOperation};

/// All or part of a component.
#[derive(Clone, Copy)]
pub(super) enum ComponentSlice<'a> {
    Retain(usize),
    Insert(&'a str),
    Delete(usize),
}

impl<'a> From<&'a Component> for ComponentSlice<'a> {
    fn from(component: &'a Component) -> Self {
        match component {
            Component::Retain(count) => ComponentSlice::Retain(*count),
            Component::Insert(text) => ComponentSlice::Insert(text),
            Component::Delete(count) => ComponentSlice::Delete(*count),
        }
    }
}

impl ComponentSlice<'_> {
    /// Returns the number of characters retained, inserted or deleted.
    pub(super) fn len(&self) -> usize {
        match self {
            ComponentSlice::Retain(count) | ComponentSlice::Delete(count) => *count,
            ComponentSlice::Insert(text) => text.chars().count(),
        }
    }
}

/// The parts of an operation that have not yet been combined with the other operation.
pub(super) struct ComponentCursor<'a> {
    next: Option<ComponentSlice<'a>>,
    rest: slice::Iter<'a, Component>,
}

impl<'a> ComponentCursor<'a> {
    pub(super) fn new(operation: &'a TextOperation) -> Self {
        let mut rest = operation.components().iter();
        let next = rest.next().map(ComponentSlice::from);
        Self { next, rest }
    }

    /// Returns the next part, or `None` at the end of the operation, where the remaining text is
    /// implicitly retained.
    pub(super) fn peek(&self) -> Option<ComponentSlice<'a>> {
        self.next
    }

    /// Consumes the next part, or only its first `len` characters if it is longer.
    pub(super) fn take(&mut self, len: usize) -> Option<ComponentSlice<'a>> {
        let (taken, left) = match self.next? {
            ComponentSlice::Retain(count) if count > len => (
                ComponentSlice::Retain(len),
                ComponentSlice::Retain(count - len),
            ),
            ComponentSlice::Delete(count) if count > len => (
                ComponentSlice::Delete(len),
                ComponentSlice::Delete(count - len),
            ),
            ComponentSlice::Insert(text) => match text.char_indices().nth(len) {
                Some((at, _)) => (
                    ComponentSlice::Insert(&text[..at]),
                    ComponentSlice::Insert(&text[at..]),
                ),
                None => return self.take_all(),
            },
            ComponentSlice::Retain(_) | ComponentSlice::Delete(_) => return self.take_all(),
        };
        self.next = Some(left);
        Some(taken)
    }

    /// Consumes the whole of the next part.
    pub(super) fn take_all(&mut self) -> Option<ComponentSlice<'a>> {
        let next = self.rest.next().map(ComponentSlice::from);
        mem::replace(&mut self.next, next)
    }
}
