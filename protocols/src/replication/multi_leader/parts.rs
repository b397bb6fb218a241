//! How changes and records are stored: parts, each with its length before it.

use seedbed_sim::NodeId;

use crate::versioning::{ActorId, Dot, VersionVector};

/// Appends a part.
pub(super) fn push_part(part: &[u8], out: &mut Vec<u8>) {
    out.extend_from_slice(&(part.len() as u32).to_le_bytes());
    out.extend_from_slice(part);
}

/// Appends a number.
pub(super) fn push_number(number: u64, out: &mut Vec<u8>) {
    out.extend_from_slice(&number.to_le_bytes());
}

/// Appends a vector.
pub(super) fn push_vector(vector: &VersionVector, out: &mut Vec<u8>) {
    let mut part = Vec::with_capacity(vector.size_bytes());
    vector.encode(&mut part);
    push_part(&part, out);
}

/// Reads parts and numbers from the front. The error says what is missing.
pub(super) struct Parts<'a>(pub(super) &'a [u8]);

impl<'a> Parts<'a> {
    pub(super) fn part(&mut self) -> Result<&'a [u8], String> {
        let lacks = "a truncated part";
        let (length, rest) = self.0.split_first_chunk::<4>().ok_or(lacks)?;
        let length = u32::from_le_bytes(*length) as usize;
        let (part, rest) = rest.split_at_checked(length).ok_or(lacks)?;
        self.0 = rest;
        Ok(part)
    }

    pub(super) fn number(&mut self) -> Result<u64, String> {
        let (number, rest) = self.0.split_first_chunk().ok_or("a truncated number")?;
        self.0 = rest;
        Ok(u64::from_le_bytes(*number))
    }

    pub(super) fn node(&mut self) -> Result<NodeId, String> {
        Ok(NodeId(self.small()?))
    }

    pub(super) fn dot(&mut self) -> Result<Dot, String> {
        Ok(Dot {
            actor: ActorId(self.small()?),
            counter: self.number()?,
        })
    }

    pub(super) fn vector(&mut self) -> Result<VersionVector, String> {
        VersionVector::decode(self.part()?).map_err(|error| error.to_string())
    }

    pub(super) fn small(&mut self) -> Result<u32, String> {
        u32::try_from(self.number()?).map_err(|_| "a number that is too large".to_owned())
    }

    /// Nothing may be left.
    pub(super) fn finish(self) -> Result<(), String> {
        match self.0.len() {
            0 => Ok(()),
            left => Err(format!("{left} unexpected bytes at the end")),
        }
    }
}
