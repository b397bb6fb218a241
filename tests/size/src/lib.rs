//! How many cases the large sweeps in the tests try: a tenth by default, and all of them with
//! `SEEDBED_TESTS=full`, which `.ci/run` sets.
//!
//! A quick run's cases are always among those of a full run.

use std::ffi::OsStr;
use std::ops::{Add, Div};

/// Returns how many of `full` seeds or random cases to try.
pub fn cases<T: From<u8> + Add<Output = T> + Div<Output = T>>(full: T) -> T {
    let stride = stride();
    (full + T::from(stride - 1)) / T::from(stride)
}

/// Returns the inputs to try. Tests that give different `turn`s try different inputs.
pub fn sample<T>(inputs: impl IntoIterator<Item = T>, turn: usize) -> impl Iterator<Item = T> {
    let stride = usize::from(stride());
    inputs.into_iter().skip(turn % stride).step_by(stride)
}

fn stride() -> u8 {
    stride_for(&std::env::var_os("SEEDBED_TESTS").unwrap_or_default())
}

fn stride_for(size: &OsStr) -> u8 {
    match size.to_str() {
        Some("" | "quick") => 10,
        Some("full") => 1,
        _ => panic!("SEEDBED_TESTS is {size:?}; expected `quick` or `full`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_run_skips_nothing() {
        assert_eq!(stride_for("full".as_ref()), 1);
    }

    #[test]
    fn no_sweep_is_empty_and_ten_turns_try_every_input() {
        assert_eq!(cases(1), 1);
        assert!((0..25).all(|input| (0..10).any(|turn| sample(0..25, turn).any(|it| it == input))));
    }

    #[test]
    #[should_panic(expected = "expected `quick` or `full`")]
    fn a_misspelt_size_is_not_taken_for_a_quick_run() {
        stride_for("ful".as_ref());
    }
}
