//! Splits the components of an operation where those of another one end.

use std::mem;
use std::slice;

use super::{Component, TextOperation};

/// A component, or a part of it.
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
    /// The number of characters that it retains, inserts or deletes.
    pub(super) fn len(&self) -> usize {
        match self {
            Part::Retain(count) | Part::Delete(count) => *count,
            Part::Insert(text) => text.chars().count(),
        }
    }
}

/// The parts of an operation that are still to be combined with another one.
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

    /// The next part. There is none at the end, which retains whatever follows.
    pub(super) fn peek(&self) -> Option<Part<'a>> {
        self.next
    }

    /// Takes the next part, or its first `len` characters if it is longer.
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

    /// Takes the next part.
    pub(super) fn take_all(&mut self) -> Option<Part<'a>> {
        let next = self.rest.next().map(Part::from);
        mem::replace(&mut self.next, next)
    }
}
