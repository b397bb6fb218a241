//! Philox4x64-10, a stateless generator that computes random numbers from a counter.
//!
//! See Salmon, Moraes, Dror and Shaw, *Parallel Random Numbers: As Easy as 1, 2, 3* (SC'11). It
//! passes BigCrush, and counters that differ in one bit give unrelated draws, which is all that
//! [`path`](super::path) requires. It is not a cipher, and is not used for secrets.

const MULTIPLIERS: [u64; 2] = [0xD2E7_470E_E14C_6C93, 0xCA5A_8263_9512_1157];
const KEY_STEPS: [u64; 2] = [0x9E37_79B9_7F4A_7C15, 0xBB67_AE85_84CA_A73B];
const ROUNDS: usize = 10;

/// The key of each round.
pub(super) type RoundKeys = [[u64; 2]; ROUNDS];

/// Derives the keys of all rounds from `key`.
#[inline]
pub(super) fn round_keys(key: [u64; 2]) -> RoundKeys {
    std::array::from_fn(|round| {
        let step = |half: usize| key[half].wrapping_add(KEY_STEPS[half].wrapping_mul(round as u64));
        [step(0), step(1)]
    })
}

/// Returns four 64-bit draws for `counter` and `keys`.
#[inline(always)]
pub(super) fn philox4x64(mut counter: [u64; 4], keys: &RoundKeys) -> [u64; 4] {
    for key in keys {
        let (high_0, low_0) = multiply(MULTIPLIERS[0], counter[0]);
        let (high_1, low_1) = multiply(MULTIPLIERS[1], counter[2]);
        counter = [
            high_1 ^ counter[1] ^ key[0],
            low_1,
            high_0 ^ counter[3] ^ key[1],
            low_0,
        ];
    }
    counter
}

/// Returns the high and low halves of the 128-bit product.
#[inline]
fn multiply(a: u64, b: u64) -> (u64, u64) {
    let product = u128::from(a) * u128::from(b);
    ((product >> 64) as u64, product as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the `philox4x64 10` test vectors from `tests/kat_vectors` in the authors' Random123
    /// library.
    #[test]
    fn the_published_known_answers_come_out() {
        assert_eq!(
            philox4x64([0; 4], &round_keys([0; 2])),
            [
                0x1655_4d9e_ca36_314c,
                0xdb20_fe9d_672d_0fdc,
                0xd7e7_72ce_e186_176b,
                0x7e68_b68a_ec7b_a23b
            ]
        );
        assert_eq!(
            philox4x64([u64::MAX; 4], &round_keys([u64::MAX; 2])),
            [
                0x87b0_92c3_013f_e90b,
                0x438c_3c67_be8d_0224,
                0x9cc7_d7c6_9cd7_77b6,
                0xa09c_aebf_594f_0ba0
            ]
        );
        let digits_of_pi = [
            0x243f_6a88_85a3_08d3,
            0x1319_8a2e_0370_7344,
            0xa409_3822_299f_31d0,
            0x082e_fa98_ec4e_6c89,
        ];
        assert_eq!(
            philox4x64(
                digits_of_pi,
                &round_keys([0x4528_21e6_38d0_1377, 0xbe54_66cf_34e9_0c6c])
            ),
            [
                0xa528_f454_03e6_1d95,
                0x38c7_2dbd_566e_9788,
                0xa5a1_610e_72fd_18b5,
                0x57bd_43b5_e52b_7fe6
            ]
        );
    }
}
