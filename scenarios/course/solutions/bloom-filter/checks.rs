//! Checks the size and the query results of a Bloom filter, regardless of its layout.

mod rng;

use exercise::{build, may_contain};
use rng::Rng;

/// Returns keys that end in an even number. Absent keys end in an odd number.
fn table_keys(rng: &mut Rng, count: usize) -> Vec<Vec<u8>> {
    (0..count).map(|_| key(2 * rng.below(1 << 30))).collect()
}

fn key(number: usize) -> Vec<u8> {
    format!("user/{number}").into_bytes()
}

#[test]
fn accepts_every_key_of_the_table() {
    let mut rng = Rng::new(1);
    for count in (1..40).chain([257, 1001]) {
        for bits_per_key in 1..=20 {
            let keys = table_keys(&mut rng, count);
            let filter = build(&keys, bits_per_key);
            for key in &keys {
                assert!(
                    may_contain(&filter, key),
                    "A filter built from {count} keys at {bits_per_key} bits per key rejects {:?}, which is one of them. \
                     This false negative makes a read skip the table that holds the key. \
                     Do `build` and `may_contain` compute exactly the same positions?",
                    String::from_utf8_lossy(key)
                );
            }
        }
    }
}

#[test]
fn fits_its_budget() {
    let mut rng = Rng::new(2);
    for count in [0, 1, 7, 100, 2000] {
        for bits_per_key in 1..=20 {
            let size = build(&table_keys(&mut rng, count), bits_per_key).len();
            let budget = (count * bits_per_key).div_ceil(8) + 16;
            assert!(
                size <= budget,
                "The filter for {count} keys at {bits_per_key} bits per key takes {size} bytes. The budget is {budget}. \
                 Filters stay in memory, so pack eight bits into each byte."
            );
        }
    }
}

#[test]
fn handles_an_empty_table() {
    assert!(
        !may_contain(&build(&[], 10), b"user/1"),
        "The filter of a table with no keys accepts a key."
    );
}

#[test]
fn rejects_most_absent_keys() {
    const LOOKUPS: usize = 20_000;
    let mut rng = Rng::new(3);
    for bits_per_key in [10, 1, 2, 4, 16, 20] {
        let filter = build(&table_keys(&mut rng, 2000), bits_per_key);
        let accepted = (0..LOOKUPS)
            .filter(|_| may_contain(&filter, &key(2 * rng.below(1 << 30) + 1)))
            .count();
        let percent = 100.0 * accepted as f64 / LOOKUPS as f64;
        let limit = 150.0 * 0.6185_f64.powi(bits_per_key as i32) + 0.1;
        assert!(
            percent <= limit,
            "At {bits_per_key} bits per key the filter accepts {percent:.2}% of absent keys. The limit is {limit:.2}%. \
             Each false positive is a wasted disk read. Check the number of probes: too few match by chance, \
             and too many fill the filter."
        );
    }
}
