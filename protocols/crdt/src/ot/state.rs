//! The encoding of the client state that must survive a restart.

use std::sync::Arc;

use ropey::Rope;
use seedbed_codec::varint;

use super::buffer::Buffer;
use super::encoding::take_integer;
use super::{Client, DecodeError, Revision, TextOperation};
use crate::versioning::ActorId;

impl Client {
    /// Appends the state that the client needs to resume, including the confirmed text and the
    /// user's unconfirmed edits. This state must be durable before the client
    /// [submits](Self::pending) an operation. Otherwise the client could reuse an identifier for a
    /// different operation.
    pub fn encode(&self, out: &mut Vec<u8>) {
        // Transformation against remote operations can leave the in-flight operation empty, so a
        // separate flag records that it exists.
        let has_one = self.in_flight.is_some().into();
        let integers = [self.id.0.into(), self.submitted, self.revision.0, has_one];
        for integer in integers {
            varint::push(integer, out);
        }
        push_part(self.confirmed.to_string().as_bytes(), out);
        let in_flight = self.in_flight.as_deref().cloned().unwrap_or_default();
        let buffer = self.buffer.clone().take();
        for operation in [in_flight, buffer] {
            let mut part = Vec::with_capacity(operation.size_bytes());
            operation.encode(&mut part);
            push_part(&part, out);
        }
    }

    /// Decodes a client written by [`encode`](Self::encode) from the front of `bytes`.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(bytes: &mut &[u8]) -> Result<Self, DecodeError> {
        let id = u32::try_from(take_integer(bytes)?).map_err(|_| DecodeError::InvalidInteger)?;
        let submitted = take_integer(bytes)?;
        let revision = Revision(take_integer(bytes)?);
        let has_one = take_integer(bytes)? != 0;
        let confirmed = std::str::from_utf8(take_part(bytes)?);
        let confirmed = Rope::from_str(confirmed.map_err(|_| DecodeError::InvalidText)?);
        let in_flight = TextOperation::decode(take_part(bytes)?)?;
        let buffered = TextOperation::decode(take_part(bytes)?)?;
        let mut text = confirmed.clone();
        for operation in [&in_flight, &buffered] {
            let applied = operation.apply(&mut text);
            applied.map_err(|_| DecodeError::InvalidInteger)?;
        }
        let mut buffer = Buffer::default();
        if !buffered.is_empty() {
            buffer.push(buffered);
        }
        let mut client = Self::new(ActorId(id));
        client.submitted = submitted;
        client.revision = revision;
        client.text = text;
        client.confirmed = confirmed;
        client.in_flight = has_one.then(|| Arc::new(in_flight));
        client.buffer = buffer;
        Ok(client)
    }
}

/// Appends `part`, prefixed with its length.
fn push_part(part: &[u8], out: &mut Vec<u8>) {
    varint::push(part.len() as u64, out);
    out.extend_from_slice(part);
}

fn take_part<'a>(bytes: &mut &'a [u8]) -> Result<&'a [u8], DecodeError> {
    let len = take_integer(bytes)?;
    let len = usize::try_from(len).map_err(|_| DecodeError::Truncated)?;
    let (part, rest) = bytes.split_at_checked(len).ok_or(DecodeError::Truncated)?;
    *bytes = rest;
    Ok(part)
}
