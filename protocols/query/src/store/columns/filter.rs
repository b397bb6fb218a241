//! A scan's test of one column, prepared for whole blocks and vectors.

use std::ops::Bound;

use super::bitmap::Bitmap;
use super::directory::Summary;
use crate::batch::Vector;
use crate::store::Test;
use crate::{Planted, Value};

/// The widest range of integers for which a list of values becomes a lookup table.
const TABLE_BITS_MAX: u64 = 1 << 20;

/// The values that a condition accepts.
pub(super) enum Filter {
    /// A sorted list.
    OneOf(Vec<Value>),
    Between(Bound<Value>, Bound<Value>),
}

impl Filter {
    /// Returns `None` for a test that column blocks cannot apply.
    pub(super) fn new(test: Test<Value>) -> Option<Self> {
        match test {
            Test::OneOf(mut values) => {
                values.sort_unstable();
                Some(Self::OneOf(values))
            }
            Test::Between(low, high) => Some(Self::Between(low, high)),
            Test::Matches(_) => None,
        }
    }

    pub(super) fn accepts(&self, value: &Value) -> bool {
        match self {
            Self::OneOf(values) => values.binary_search(value).is_ok(),
            Self::Between(low, high) => {
                !value.is_null() && !is_below(value, low) && !is_above(value, high)
            }
        }
    }

    /// Returns whether a block with this summary can be skipped.
    pub(super) fn accepts_none(&self, summary: &Summary, planted: Option<Planted>) -> bool {
        if summary.has_null && self.accepts(&Value::Null) {
            return false;
        }
        let Some((min, max)) = &summary.range else {
            return true;
        };
        match self {
            Self::OneOf(values) => {
                let first = values.partition_point(|value| value < min);
                values.get(first).is_none_or(|value| value > max)
            }
            Self::Between(Bound::Included(low), _)
                if planted == Some(Planted::SkipsBlockAtMaximum) && low == max =>
            {
                true
            }
            Self::Between(low, high) => is_below(max, low) || is_above(min, high),
        }
    }

    /// Returns whether the rows of a block with this summary need no test.
    pub(super) fn accepts_all(&self, summary: &Summary) -> bool {
        let is_interval = matches!(self, Self::Between(..));
        (!summary.has_null || self.accepts(&Value::Null))
            && summary.range.as_ref().is_none_or(|(min, max)| {
                (is_interval || min == max) && self.accepts(min) && self.accepts(max)
            })
    }

    /// Returns the rows of a vector that are accepted.
    pub(super) fn select(&self, vector: &Vector) -> Bitmap {
        match vector {
            Vector::Integers(numbers) if numbers.nulls.is_empty() => {
                self.select_integers(&numbers.values)
            }
            Vector::Integers(numbers) if !self.accepts(&Value::Null) => {
                let mut rows = self.select_integers(&numbers.values);
                rows.subtract(&Bitmap::of(&numbers.nulls, |&is_null| is_null));
                rows
            }
            Vector::Mixed(values) => Bitmap::of(values, |value| self.accepts(value)),
            _ => {
                let values: Vec<Value> = vector.iter().collect();
                Bitmap::of(&values, |value| self.accepts(value))
            }
        }
    }

    fn select_integers(&self, integers: &[i64]) -> Bitmap {
        let values = match self {
            Self::OneOf(values) => values,
            Self::Between(low, high) => {
                let start = first_integer(|value| !is_below(value, low));
                let end = first_integer(|value| is_above(value, high));
                return Bitmap::of(integers, |&it| (start..end).contains(&it.into()));
            }
        };
        let wanted: Vec<i64> = values.iter().filter_map(Value::as_integer).collect();
        match wanted[..] {
            [only] => Bitmap::of(integers, |&it| it == only),
            [min, .., max] if max.abs_diff(min) < TABLE_BITS_MAX => {
                let entry = |it: i64| (it.wrapping_sub(min) as u64).min(TABLE_BITS_MAX) as usize;
                let mut table = Bitmap::default();
                wanted.iter().for_each(|&it| table.insert(entry(it)));
                Bitmap::of(integers, |&it| table.contains(entry(it)))
            }
            _ => Bitmap::of(integers, |it| wanted.binary_search(it).is_ok()),
        }
    }
}

fn is_below(value: &Value, low: &Bound<Value>) -> bool {
    match low {
        Bound::Included(low) => value < low,
        Bound::Excluded(low) => value <= low,
        Bound::Unbounded => false,
    }
}

fn is_above(value: &Value, high: &Bound<Value>) -> bool {
    match high {
        Bound::Included(high) => value > high,
        Bound::Excluded(high) => value >= high,
        Bound::Unbounded => false,
    }
}

/// Returns the integer from which a predicate is true, or 2⁶³ if it never is. A binary search finds
/// it whatever type the bound has.
fn first_integer(predicate: impl Fn(&Value) -> bool) -> i128 {
    let (mut start, mut end) = (i128::from(i64::MIN), i128::from(i64::MAX) + 1);
    while start < end {
        let middle = (start + end) >> 1;
        if predicate(&Value::Integer(middle as i64)) {
            end = middle;
        } else {
            start = middle + 1;
        }
    }
    start
}
