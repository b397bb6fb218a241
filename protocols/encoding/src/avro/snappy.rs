//! Decompresses Snappy's raw format: a length, then literals and copies of earlier output.

use crate::error::{Error, Result};
use crate::input::Input;

/// Returns `None` if the output would be longer than `bytes_max`.
pub(super) fn decompress(bytes: &[u8], bytes_max: usize) -> Result<Option<Vec<u8>>> {
    let input = &mut Input::new(bytes, None);
    let size = input.varint("the uncompressed size")?;
    if size > bytes_max as u64 {
        return Ok(None);
    }
    let wrong_size = || Error::new("the data does not have its declared size");
    let mut out = Vec::new();
    while !input.rest().is_empty() {
        let tag = u64::from(input.byte("a tag")?);
        let (length, distance) = match (tag & 3, tag >> 2) {
            (0, high @ 0..60) => (high + 1, None),
            (0, high) => (little_endian(input, high - 59)? + 1, None),
            (1, high) => (
                4 + (high & 7),
                Some((high >> 3) << 8 | little_endian(input, 1)?),
            ),
            (2, high) => (high + 1, Some(little_endian(input, 2)?)),
            (_, high) => (high + 1, Some(little_endian(input, 4)?)),
        };
        if out.len() as u64 + length > size {
            return Err(wrong_size());
        }
        match distance {
            None => out.extend(input.take(length, "a literal")?),
            Some(distance) if (1..=out.len() as u64).contains(&distance) => {
                // The copy may overlap its own output, which repeats a pattern.
                for _ in 0..length {
                    out.push(out[out.len() - distance as usize]);
                }
            }
            Some(_) => return Err(Error::new("a copy begins outside the data")),
        }
    }
    if out.len() as u64 != size {
        return Err(wrong_size());
    }
    Ok(Some(out))
}

fn little_endian(input: &mut Input<'_, '_>, size: u64) -> Result<u64> {
    let bytes = input.take(size, "a length or a distance")?.iter();
    Ok(bytes.rfold(0, |number, &byte| number << 8 | u64::from(byte)))
}
