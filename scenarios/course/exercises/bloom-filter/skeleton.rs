//! A Bloom filter for the keys of one table.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

/// Builds the filter for `keys`, using at most `bits_per_key` bits for each key, plus 16 bytes.
pub fn build(keys: &[Vec<u8>], bits_per_key: usize) -> Vec<u8> {
    todo!("set some bits for each key")
}

/// Returns `false` only if `key` is certainly not among the keys that `filter` was built from.
pub fn may_contain(filter: &[u8], key: &[u8]) -> bool {
    todo!("test the bits that `build` would have set for this key")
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
