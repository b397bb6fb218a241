//! Changes: what leaders send to each other.

use std::fmt;

use bytes::Bytes;
use seedbed_sim::NodeId;

use super::data::Data;
use super::parts::{Parts, push_number, push_part, push_vector};
use crate::versioning::{Dot, VersionVector};

/// When a leader accepted a write, by its [`Clock`](super::Clock). Earlier timestamps are smaller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stamp {
    /// Nanoseconds, or the counter of a Lamport clock.
    pub time: u64,
    /// Tells apart what a hybrid clock has counted in one nanosecond.
    pub logical: u32,
}

/// Prints as the time of day in milliseconds, or as the counter.
impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.logical {
            0 => write!(f, "{}", self.time),
            logical => write!(f, "{}+{logical}", self.time),
        }
    }
}

/// What a write does to its key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Update {
    /// Sets the value.
    Put(Bytes),
    /// Removes the value, and empties the counter, set or list: what has changed of that.
    Delete(Option<Data>),
    /// Updates a counter, a set or a list: what has changed of it.
    Data(Data),
    /// Edits a text: what was typed, encoded.
    Edits(Bytes),
}

/// A write that a leader has accepted, with all that other replicas need to put it in its place.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Change {
    /// Names it: the life of its leader, and its number in that.
    pub dot: Dot,
    /// Who accepted it.
    pub leader: NodeId,
    /// The changes that the leader had applied before.
    pub after: VersionVector,
    /// When it was accepted.
    pub stamp: Stamp,
    /// The key.
    pub key: Bytes,
    /// What it does.
    pub update: Update,
}

const PUT: u64 = 0;
const DELETE: u64 = 1;
const DATA: u64 = 2;
const EDITS: u64 = 3;

impl Change {
    /// Bytes on the wire.
    pub(super) fn size_bytes(&self) -> u32 {
        let update = match &self.update {
            Update::Put(value) | Update::Edits(value) => value.len(),
            Update::Delete(None) => 0,
            Update::Data(data) | Update::Delete(Some(data)) => data.size_bytes(),
        };
        (40 + self.key.len() + update + self.after.size_bytes()) as u32
    }

    /// The change as it is stored.
    pub(super) fn encode(&self) -> Bytes {
        let mut out = Vec::with_capacity(self.size_bytes() as usize + 32);
        push_dot(self.dot, &mut out);
        push_number(self.leader.0.into(), &mut out);
        push_vector(&self.after, &mut out);
        push_stamp(self.stamp, &mut out);
        push_part(&self.key, &mut out);
        match &self.update {
            Update::Put(value) => {
                push_number(PUT, &mut out);
                push_part(value, &mut out);
            }
            Update::Delete(data) => {
                push_number(DELETE, &mut out);
                push_part(
                    &data.as_ref().map(Data::encode).unwrap_or_default(),
                    &mut out,
                );
            }
            Update::Data(data) => {
                push_number(DATA, &mut out);
                push_part(&data.encode(), &mut out);
            }
            Update::Edits(edits) => {
                push_number(EDITS, &mut out);
                push_part(edits, &mut out);
            }
        }
        out.into()
    }

    /// The reverse; the error says what is wrong.
    pub(super) fn decode(bytes: &[u8]) -> Result<Self, String> {
        let mut parts = Parts::new(bytes);
        let change = Self {
            dot: parts.dot()?,
            leader: parts.node()?,
            after: parts.vector()?,
            stamp: read_stamp(&mut parts)?,
            key: Bytes::copy_from_slice(parts.part()?),
            update: match parts.number()? {
                PUT => Update::Put(Bytes::copy_from_slice(parts.part()?)),
                DELETE => match parts.part()? {
                    [] => Update::Delete(None),
                    data => Update::Delete(Some(Data::decode(data)?)),
                },
                DATA => Update::Data(Data::decode(parts.part()?)?),
                EDITS => Update::Edits(Bytes::copy_from_slice(parts.part()?)),
                other => return Err(format!("an update of the unknown kind {other}")),
            },
        };
        parts.finish()?;
        Ok(change)
    }
}

pub(super) fn push_dot(dot: Dot, out: &mut Vec<u8>) {
    push_number(dot.actor.0.into(), out);
    push_number(dot.counter, out);
}

pub(super) fn push_stamp(stamp: Stamp, out: &mut Vec<u8>) {
    push_number(stamp.time, out);
    push_number(stamp.logical.into(), out);
}

pub(super) fn read_stamp(parts: &mut Parts<'_>) -> Result<Stamp, String> {
    Ok(Stamp {
        time: parts.number()?,
        logical: parts.small()?,
    })
}
