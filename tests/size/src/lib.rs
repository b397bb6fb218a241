//! The sizes of the tests: small by default, and full with `SEEDBED_TESTS=full`, which `.ci/long`
//! sets. A test makes the same assertions at both sizes.

use std::ffi::OsStr;
use std::ops::{Add, Div};

/// Returns `small`, or `full` in a run at full size.
pub fn size<T>(small: T, full: T) -> T {
    if is_full() { full } else { small }
}

/// Returns how many of `full` seeds or random cases to try, which is a tenth in a small run.
pub fn cases<T: From<u8> + Add<Output = T> + Div<Output = T>>(full: T) -> T {
    let stride = size(10, 1);
    (full + T::from(stride - 1)) / T::from(stride)
}

/// Returns the inputs to try, which are every tenth in a small run. Tests that give different
/// `turn`s try different inputs.
pub fn sample<T>(inputs: impl IntoIterator<Item = T>, turn: usize) -> impl Iterator<Item = T> {
    let stride = size(10, 1);
    inputs.into_iter().skip(turn % stride).step_by(stride)
}

/// Returns the inputs to try, which are those that `is_small` accepts in a small run.
///
/// # Panics
/// Panics if `is_small` accepts no input, so that a renamed input cannot leave a test empty.
#[track_caller]
pub fn chosen<T>(inputs: impl IntoIterator<Item = T>, is_small: impl Fn(&T) -> bool) -> Vec<T> {
    let mut inputs = Vec::from_iter(inputs);
    assert!(inputs.iter().any(&is_small), "no input is chosen");
    inputs.retain(|input| is_full() || is_small(input));
    inputs
}

fn is_full() -> bool {
    means_full(&std::env::var_os("SEEDBED_TESTS").unwrap_or_default())
}

fn means_full(size: &OsStr) -> bool {
    match size.to_str() {
        Some("" | "quick") => false,
        Some("full") => true,
        _ => panic!("SEEDBED_TESTS is {size:?}; expected `quick` or `full`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_small_unless_it_asks_for_the_full_size() {
        assert!(means_full("full".as_ref()));
        assert!(!means_full("".as_ref()));
    }

    #[test]
    fn no_sweep_is_empty_and_ten_turns_try_every_input() {
        assert_eq!(cases(1), 1);
        assert!((0..25).all(|input| (0..10).any(|turn| sample(0..25, turn).any(|it| it == input))));
    }

    #[test]
    #[should_panic(expected = "no input is chosen")]
    fn a_choice_of_no_input_is_refused() {
        chosen(["a", "b"], |name| *name == "c");
    }

    #[test]
    #[should_panic(expected = "expected `quick` or `full`")]
    fn a_misspelt_size_is_not_taken_for_a_quick_run() {
        means_full("ful".as_ref());
    }
}
