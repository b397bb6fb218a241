//! Exact sums.
//!
//! Floating-point addition rounds, so a plain running total depends on the order of the rows, which
//! depends on the layout. These sums are exact until the end and are rounded once. Integers are
//! added in 128 bits. Real numbers are kept as an expansion: a short list of numbers whose bits do
//! not overlap (Shewchuk, *Adaptive Precision Floating-Point Arithmetic*, 1997, section 2.4).

use crate::{Error, Result, Value};

/// 2⁶⁴. Huge numbers are divided by this while they are added, so that no partial sum overflows.
const SCALE: f64 = 18_446_744_073_709_551_616.0;
const HUGE: f64 = f64::MAX / SCALE;

/// A sum for each group.
#[derive(Default)]
pub(super) struct Sums {
    /// The total of each group's integers, and the count of all its numbers.
    totals: Vec<(i128, u64)>,
    /// The totals of each group's ordinary and scaled real numbers. This stays empty until one occurs.
    reals: Vec<[Expansion; 2]>,
}

/// An exact sum, as parts in increasing order of magnitude. It has a part once a number is added.
#[derive(Clone, Default)]
struct Expansion(Vec<f64>);

impl Sums {
    pub(super) fn resize(&mut self, groups: usize) {
        self.totals.resize(groups, (0, 0));
    }

    pub(super) fn size_bytes(&self) -> usize {
        32 * self.totals.len() + 80 * self.reals.len()
    }

    pub(super) fn add_integers(&mut self, groups: &[u32], integers: &[i64]) {
        if let [(total, count)] = &mut self.totals[..] {
            *total += integers.iter().map(|&it| i128::from(it)).sum::<i128>();
            *count += integers.len() as u64;
            return;
        }
        for (&group, &integer) in groups.iter().zip(integers) {
            let (total, count) = &mut self.totals[group as usize];
            *total += i128::from(integer);
            *count += 1;
        }
    }

    /// Adds an integer or a real number, and ignores NULL.
    pub(super) fn add(&mut self, group: usize, number: &Value) {
        match *number {
            Value::Integer(integer) => self.totals[group].0 += i128::from(integer),
            Value::Real(real) => {
                self.reals.resize_with(self.totals.len(), Default::default);
                let [ordinary, scaled] = &mut self.reals[group];
                if real.abs() < HUGE {
                    ordinary.add(real);
                } else {
                    scaled.add(real / SCALE);
                }
            }
            _ => return,
        }
        self.totals[group].1 += 1;
    }

    pub(super) fn sum(&self, group: usize) -> Result<Value> {
        let has_reals = |reals: &[Expansion; 2]| reals.iter().any(|it| !it.0.is_empty());
        match self.totals[group] {
            (_, 0) => Ok(Value::Null),
            _ if self.reals.get(group).is_some_and(has_reals) => Ok(Value::real(self.real(group))),
            (total, _) => i64::try_from(total).map(Value::Integer).map_err(|_| {
                Error::new(format!("the sum {total} does not fit in a 64-bit integer"))
                    .help("convert the values with CAST(… AS REAL)")
            }),
        }
    }

    pub(super) fn average(&self, group: usize) -> Value {
        Value::real(self.real(group) / self.totals[group].1 as f64)
    }

    fn real(&self, group: usize) -> f64 {
        let [mut total, scaled] = self.reals.get(group).cloned().unwrap_or_default();
        for part in scaled.0 {
            total.add(part * SCALE);
        }
        let mut rest = self.totals[group].0;
        while rest != 0 {
            total.add(rest as f64);
            rest -= rest as f64 as i128;
        }
        total.rounded()
    }
}

impl Expansion {
    fn add(&mut self, mut number: f64) {
        self.0.retain_mut(|part| {
            (number, *part) = sum_and_error(number, *part);
            *part != 0.0
        });
        self.0.push(number);
    }

    /// Returns the nearest floating-point number.
    fn rounded(mut self) -> f64 {
        let mut total = 0.0;
        while let Some(part) = self.0.pop() {
            let error;
            (total, error) = sum_and_error(total, part);
            if error != 0.0 {
                // If the addition was a tie, the smaller parts decide which way to round.
                let other = total + 2.0 * error;
                let is_tie = other - total == 2.0 * error;
                let is_beyond = self.0.last().is_some_and(|it| (*it < 0.0) == (error < 0.0));
                return if is_tie && is_beyond { other } else { total };
            }
        }
        total
    }
}

/// Returns the rounded sum of two numbers, and the exact amount by which it is too small.
fn sum_and_error(a: f64, b: f64) -> (f64, f64) {
    let sum = a + b;
    let from_b = sum - a;
    (sum, (a - (sum - from_b)) + (b - from_b))
}
