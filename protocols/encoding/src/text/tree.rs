//! JSON with the position of every value, for schemas and for errors in users' records.

use std::ops::Range;

use crate::error::Result;
use crate::value::Value;

/// A JSON value and its position in the text.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(crate) span: Range<usize>,
    pub(crate) content: Content,
}

#[derive(Clone, Debug)]
pub(crate) enum Content {
    /// Null, a boolean, a number or a string.
    Scalar(Value),
    Array(Vec<Node>),
    Object(Vec<Member>),
}

#[derive(Clone, Debug)]
pub(crate) struct Member {
    pub(crate) name: String,
    pub(crate) name_span: Range<usize>,
    pub(crate) value: Node,
}

impl Node {
    /// Parses a file that a person wrote, in which comments are allowed.
    pub(crate) fn parse(_text: &str) -> Result<Self> {
        todo!()
    }

    /// Parses the value that begins at the offset `start`, and ignores the text after it.
    pub(crate) fn parse_at(_text: &str, _start: usize) -> Result<Self> {
        todo!()
    }

    /// Returns a member of an object.
    pub(crate) fn get(&self, _name: &str) -> Option<&Node> {
        todo!()
    }

    /// Returns the text of a string, or an error at this value.
    pub(crate) fn string(&self) -> Result<&str> {
        todo!()
    }

    /// Returns the items of an array, or an error at this value.
    pub(crate) fn array(&self) -> Result<&[Node]> {
        todo!()
    }

    /// Returns the members of an object, or an error at this value.
    pub(crate) fn object(&self) -> Result<&[Member]> {
        todo!()
    }

    /// Drops the positions. Objects become records.
    pub(crate) fn to_value(&self) -> Value {
        todo!()
    }
}
