//! Numbers in seven bits a byte, the lowest first: small ones, which most are, take one byte.

/// Why bytes are not the encoding that [`push`] writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VarintError {
    /// The input ends inside the number.
    Truncated,
    /// The number has more than 64 bits. The field holds the lowest 64.
    TooLarge(u64),
    /// The number in the field is encoded in more bytes than it needs.
    Padded(u64),
}

impl VarintError {
    /// Accepts a padded number, for formats that do not require the shortest encoding.
    #[inline]
    pub fn allow_padding(self) -> Result<u64, Self> {
        match self {
            Self::Padded(number) => Ok(number),
            error => Err(error),
        }
    }
}

/// Returns the number of bytes that [`push`] writes for `number`.
#[inline]
pub fn size_bytes(number: u64) -> usize {
    let bits = u64::BITS - number.leading_zeros();
    bits.div_ceil(7).max(1) as usize
}

/// Pushes `number` to `out`.
#[inline]
pub fn push(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

/// Reads a number in its shortest encoding, and advances `bytes` past the bytes that it examined.
#[inline]
pub fn take(bytes: &mut &[u8]) -> Result<u64, VarintError> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        let (&byte, rest) = bytes.split_first().ok_or(VarintError::Truncated)?;
        *bytes = rest;
        let bits = u64::from(byte & 0x7f);
        number |= bits << shift;
        if bits << shift >> shift != bits {
            break;
        }
        if byte == 0 && shift > 0 {
            return Err(VarintError::Padded(number));
        }
        if byte < 0x80 {
            return Ok(number);
        }
    }
    Err(VarintError::TooLarge(number))
}

/// The number that stands at `at` of `bytes`, and where it ends; `None` if none does.
#[inline]
pub fn read(bytes: &[u8], at: usize) -> Option<(u64, usize)> {
    let first = *bytes.get(at)?;
    if first < 0x80 {
        return Some((u64::from(first), at + 1));
    }
    read_long(bytes, at)
}

fn read_long(bytes: &[u8], at: usize) -> Option<(u64, usize)> {
    let mut rest = &bytes[at..];
    let number = take(&mut rest).or_else(VarintError::allow_padding).ok()?;
    Some((number, bytes.len() - rest.len()))
}

/// A number that must fit a length in memory.
#[inline]
pub fn read_len(bytes: &[u8], at: usize) -> Option<(usize, usize)> {
    let (number, at) = read(bytes, at)?;
    Some((usize::try_from(number).ok()?, at))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_come_back_and_what_is_no_number_is_refused() {
        for shift in 0..64 {
            for number in [1_u64 << shift, (1_u64 << shift) - 1, u64::MAX >> shift] {
                let mut out = vec![7];
                push(number, &mut out);
                assert_eq!(size_bytes(number), out.len() - 1);
                assert_eq!(take(&mut &out[1..]), Ok(number));
                assert_eq!(read(&out, 1), Some((number, out.len())));
                assert_eq!(read(&out[..out.len() - 1], 1), None, "cut short");
            }
        }
        assert_eq!(read(&[0xff; 9], 0), None);
        assert_eq!(read(&[0xff; 12], 0), None, "more than 64 bits");
        let mut too_much = vec![0xff; 9];
        too_much.push(2);
        assert_eq!(read(&too_much, 0), None, "the 65th bit");
    }

    #[test]
    fn take_rejects_the_padding_that_read_accepts() {
        let padded = [0x85, 0x80, 0];
        assert_eq!(take(&mut &padded[..]), Err(VarintError::Padded(5)));
        assert_eq!(read(&padded, 0), Some((5, 3)));
    }

    #[test]
    fn take_distinguishes_a_missing_end_from_too_many_bits() {
        assert_eq!(take(&mut &[0x80; 9][..]), Err(VarintError::Truncated));
        assert_eq!(take(&mut &[0x80; 10][..]), Err(VarintError::TooLarge(0)));
        assert_eq!(
            take(&mut &[0xff; 12][..]),
            Err(VarintError::TooLarge(u64::MAX))
        );
    }
}
