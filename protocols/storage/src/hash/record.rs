//! The payloads of the frames in segments. The [parent module](super) describes the format.

use std::ops::Range;

use bytes::Bytes;

use crate::{Change, KEY_BYTES_MAX, Lsn, Planted, VALUE_BYTES_MAX, text};

/// The size in bytes of the header that precedes a record's key.
pub(super) const RECORD_HEADER_BYTES: usize = 4 + 1 + 4 + 4;

const PREAMBLE: u8 = 1;
/// The first byte of a batch's payload.
pub(super) const BATCH: u8 = 2;
const FOOTER: u8 = 3;

const TOMBSTONE: u8 = 0;
const PUT: u8 = 1;

/// The metadata in a segment's first frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Preamble {
    pub(super) is_merged: bool,
    pub(super) id: u64,
    pub(super) from: Lsn,
    pub(super) to: Lsn,
}

impl Preamble {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![PREAMBLE, u8::from(self.is_merged)];
        out.extend_from_slice(&self.id.to_le_bytes());
        out.extend_from_slice(&self.from.0.to_le_bytes());
        out.extend_from_slice(&self.to.0.to_le_bytes());
        out
    }
}

/// Encodes the payload that ends a frozen segment.
pub(super) fn footer(footer: Footer) -> Vec<u8> {
    let mut out = vec![FOOTER];
    out.extend_from_slice(&footer.to.0.to_le_bytes());
    if let Some(needs) = footer.needs {
        out.extend_from_slice(&needs.0.to_le_bytes());
    }
    out
}

/// The metadata in a frozen segment's last frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Footer {
    pub(super) to: Lsn,
    /// The store's write position when the segment was merged. The segment omits records that had
    /// been overwritten by then.
    pub(super) needs: Option<Lsn>,
}

/// The parsed payload of a frame.
#[derive(Debug)]
pub(super) enum Frame<'a> {
    Preamble(Preamble),
    /// The records of a batch.
    Batch(&'a [u8]),
    Footer(Footer),
}

/// Parses a payload, leaving the records of a batch unparsed.
pub(super) fn parse(payload: &[u8]) -> Result<Frame<'_>, String> {
    let number = |at: usize| {
        let bytes = payload
            .get(at..at + 8)
            .and_then(|bytes| bytes.try_into().ok());
        bytes.map(u64::from_le_bytes)
    };
    let frame = match (payload.first(), payload.len()) {
        (Some(&BATCH), _) => Some(Frame::Batch(&payload[1..])),
        (Some(&FOOTER), 9 | 17) => number(1).map(|to| {
            Frame::Footer(Footer {
                to: Lsn(to),
                needs: number(9).map(Lsn),
            })
        }),
        (Some(&PREAMBLE), 26) if payload[1] <= 1 => {
            let numbers = (number(2), number(10), number(18));
            let (Some(id), Some(from), Some(to)) = numbers else {
                return Err("a preamble that is too short".to_owned());
            };
            Some(Frame::Preamble(Preamble {
                is_merged: payload[1] == 1,
                id,
                from: Lsn(from),
                to: Lsn(to),
            }))
        }
        _ => None,
    };
    frame.ok_or_else(|| "a frame that does not belong in a segment".to_owned())
}

/// Appends a record to `out`. A record without a value is a tombstone.
pub(super) fn push(out: &mut Vec<u8>, key: &[u8], value: Option<&[u8]>) {
    let begin = out.len();
    let mut header = [0; RECORD_HEADER_BYTES];
    header[4] = if value.is_some() { PUT } else { TOMBSTONE };
    // Keys and values have been checked against their size limits, so their lengths fit in a `u32`.
    header[5..9].copy_from_slice(&(key.len() as u32).to_le_bytes());
    header[9..].copy_from_slice(&(value.map_or(0, <[u8]>::len) as u32).to_le_bytes());
    out.extend_from_slice(&header);
    out.extend_from_slice(key);
    out.extend_from_slice(value.unwrap_or_default());
    let crc = crc32fast::hash(&out[begin + 4..]);
    out[begin..begin + 4].copy_from_slice(&crc.to_le_bytes());
}

/// A borrowed view of a record in a batch.
#[derive(Clone, Copy, Debug)]
pub(super) struct RecordView<'a> {
    /// The record's offset within the batch's records.
    pub(super) at: u64,
    /// The record's length in bytes.
    pub(super) bytes: u32,
    pub(super) key: &'a [u8],
    /// The value, or `None` for a tombstone.
    pub(super) value: Option<&'a [u8]>,
}

impl RecordView<'_> {
    /// Copies the record into an owned change.
    pub(super) fn to_change(self) -> Change {
        let key = Bytes::copy_from_slice(self.key);
        match self.value {
            Some(value) => Change::Put(key, Bytes::copy_from_slice(value)),
            None => Change::Delete(key),
        }
    }
}

/// Returns the records of a batch in order. Iteration stops after an error.
pub(super) fn records(
    records: &[u8],
    planted: Planted,
) -> impl Iterator<Item = Result<RecordView<'_>, String>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        if at == records.len() {
            return None;
        }
        let record = record_at(records, at, planted);
        at = record
            .as_ref()
            .map_or(records.len(), |it| at + it.bytes as usize);
        Some(record)
    })
}

/// Parses the record that starts at `at`, or returns a description of the problem.
pub(super) fn record_at(
    records: &[u8],
    at: usize,
    planted: Planted,
) -> Result<RecordView<'_>, String> {
    let rest = &records[at..];
    let too_long = || "a record is longer than its batch".to_owned();
    let header = rest.get(..RECORD_HEADER_BYTES).ok_or_else(too_long)?;
    let number = |at: usize| u32::from_le_bytes(header[at..at + 4].try_into().expect("four bytes"));
    let (key_bytes, value_bytes) = (number(5) as usize, number(9) as usize);
    if key_bytes > KEY_BYTES_MAX || value_bytes > VALUE_BYTES_MAX {
        return Err(format!(
            "a record with a key of {key_bytes} bytes and a value of {value_bytes} bytes exceeds the limits"
        ));
    }
    let bytes = RECORD_HEADER_BYTES + key_bytes + value_bytes;
    let record = rest.get(..bytes).ok_or_else(too_long)?;
    if crc32fast::hash(&record[4..]) != number(0) && planted != Planted::IgnoresChecksums {
        return Err("the record fails its checksum".to_owned());
    }
    let (key, value) = record[RECORD_HEADER_BYTES..].split_at(key_bytes);
    let value = match (header[4], value_bytes) {
        (PUT, _) => Some(value),
        (TOMBSTONE, 0) => None,
        (other, _) => return Err(format!("a record has the unknown tag {other}")),
    };
    Ok(RecordView {
        at: at as u64,
        bytes: bytes as u32,
        key,
        value,
    })
}

/// Returns the range of the value within `record`, which must be exactly the put record for `key`.
pub(super) fn value_in(
    record: &[u8],
    key: &[u8],
    planted: Planted,
) -> Result<Range<usize>, String> {
    let view = record_at(record, 0, planted)?;
    if view.bytes as usize != record.len() || view.key != key || view.value.is_none() {
        return Err("a different record is at the key's position".to_owned());
    }
    Ok(RECORD_HEADER_BYTES + key.len()..record.len())
}

/// Converts the records of a batch to changes.
pub(super) fn to_changes(records_bytes: &[u8], planted: Planted) -> Result<Vec<Change>, String> {
    let changes = records(records_bytes, planted);
    changes
        .map(|record| record.map(RecordView::to_change))
        .collect()
}

/// Prints a payload as human-readable lines, the first of which starts with `head`.
pub(super) fn dump(
    payload: &[u8],
    planted: Planted,
    head: &str,
    line: &mut dyn FnMut(&str),
) -> Result<(), String> {
    match parse(payload)? {
        Frame::Preamble(it) => {
            let flavour = if it.is_merged { "merged" } else { "written" };
            let (id, from, to) = (it.id, it.from.0, it.to.0);
            line(&format!("{head}, {flavour}, id {id}, from {from}, to {to}"));
        }
        Frame::Footer(footer) => line(&format!("{head}, the end at {}", footer.to.0)),
        Frame::Batch(batch) => {
            line(head);
            for record in records(batch, planted) {
                let record = record?;
                line(&match record.value {
                    Some(value) => format!("  put {} = {}", text(record.key), text(value)),
                    None => format!("  delete {}", text(record.key)),
                });
            }
        }
    }
    Ok(())
}
