//! A Bloom filter for the keys of one table.

/// Builds the filter for `keys`, using at most `bits_per_key` bits for each key, plus 16 bytes.
pub fn build(keys: &[Vec<u8>], bits_per_key: usize) -> Vec<u8> {
    let probe_count = (bits_per_key as f64 * std::f64::consts::LN_2).round() as u8;
    let wanted_bits = (keys.len() * bits_per_key).max(64);
    let mut filter = vec![0; wanted_bits.div_ceil(8)];
    let bit_count = filter.len() * 8;
    for key in keys {
        for bit in positions(key, probe_count, bit_count) {
            filter[bit / 8] |= 1 << (bit % 8);
        }
    }
    filter.push(probe_count);
    filter
}

/// Returns `false` only if `key` is certainly not among the keys that `filter` was built from.
pub fn may_contain(filter: &[u8], key: &[u8]) -> bool {
    let (&probe_count, bits) = filter.split_last().expect("a filter is never empty");
    positions(key, probe_count, bits.len() * 8).all(|bit| bits[bit / 8] & (1 << (bit % 8)) != 0)
}

/// Returns the bit positions for a key, using double hashing. One half of the hash is the start,
/// and the other is the stride.
fn positions(key: &[u8], probe_count: u8, bit_count: usize) -> impl Iterator<Item = usize> {
    let hash = hash(key);
    let (start, stride) = (hash >> 32, hash & 0xffff_ffff);
    (0..u64::from(probe_count)).map(move |i| ((start + i * stride) % bit_count as u64) as usize)
}

/// Returns a hash of `key` in which all 64 bits are well mixed.
pub fn hash(key: &[u8]) -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    for &byte in key {
        hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    }
    hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    hash = (hash ^ (hash >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    hash ^ (hash >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_its_own_keys() {
        let filter = build(&[b"apple".to_vec(), b"pear".to_vec()], 10);
        assert!(may_contain(&filter, b"apple"));
        assert!(may_contain(&filter, b"pear"));
    }

    #[test]
    fn rejects_most_other_keys() {
        let keys: Vec<_> = (0..100).map(|byte| vec![byte]).collect();
        let filter = build(&keys, 10);
        let accepted = (100..200)
            .filter(|&byte| may_contain(&filter, &[byte]))
            .count();
        assert!(accepted < 25, "{accepted} of 100 absent keys were accepted");
    }
}
