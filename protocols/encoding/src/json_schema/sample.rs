//! Builds small valid values, from which witnesses are made.

use std::collections::BTreeSet;

use super::{Shape, ValueType, View, float, integer};
use crate::input::DEPTH_MAX;
use crate::value::Value;

/// The number of values and characters that one sample may try.
const STEPS_MAX: u64 = 200_000;

/// The state of the search for one sample.
struct Search {
    steps: u64,
    /// The shapes whose samples are being built. A smallest value never repeats one.
    ancestors: Vec<BTreeSet<usize>>,
}

impl Shape<'_> {
    /// Returns a value that is certainly valid.
    pub(crate) fn sample(&self) -> Option<Value> {
        Search::new().shape(self)
    }
}

impl View<'_> {
    /// Returns a value that is certainly valid. A string or an array has at least `length` items.
    pub(crate) fn sample(&self, length: u64) -> Option<Value> {
        Search::new().view(self, length)
    }

    /// Returns a small object with this property, or a small array with this item. It comes
    /// first, so that a validator reports its error before any other.
    pub(crate) fn around(&self, name: Option<&str>, inner: Value) -> Option<Value> {
        Some(match (self.sample(0), name) {
            (Some(Value::Record(mut record)), Some(name)) => {
                record.fields.retain(|it| it.0 != name);
                record.fields.insert(0, (name.to_owned(), inner));
                Value::Record(record)
            }
            (Some(Value::List(items)), None) => Value::List(
                [inner]
                    .into_iter()
                    .chain(items.into_iter().skip(1))
                    .collect(),
            ),
            _ => return None,
        })
    }

    /// Returns values that may be valid, such that `other` accepts all valid values if it accepts
    /// these. It returns `None` for the strings, arrays and objects that no `enum` lists.
    pub(crate) fn representatives(&self, other: &View<'_>) -> Option<Vec<Value>> {
        let mut values = match (self.values(), self.ty) {
            (Some(values), _) => values.cloned().collect(),
            (None, ValueType::Null) => vec![Value::Null],
            (None, ValueType::Boolean) => vec![Value::Bool(true), Value::Bool(false)],
            (None, ValueType::Integer | ValueType::Fraction) => {
                let bounds = other.bounds().chain(self.bounds()).map(|it| &it.limit);
                numbers_near(bounds.chain(other.values().into_iter().flatten()).collect())
            }
            // Of n + 1 different strings, an enum with n values lacks at least one.
            (None, ValueType::String) if other.values().is_some() => {
                let length = self.length();
                let tail = "a".repeat(length.min.min(STEPS_MAX).saturating_sub(1) as usize);
                let strings = ('a'..='z')
                    .chain('\u{a1}'..)
                    .map(|it| Value::String(format!("{it}{tail}")));
                let mut strings = strings.take(other.values()?.count() + 1);
                let outside = strings.find(|it| other.check(it).is_err());
                if length.min > STEPS_MAX {
                    return None;
                }
                outside.into_iter().chain(["".into()]).collect()
            }
            _ => return None,
        };
        values.retain(|it| ValueType::of(it) == self.ty && self.check(it).is_ok());
        Some(values)
    }
}

/// Returns an integer and a fraction from each range into which the limits divide the numbers, if
/// the range has them. Simple numbers come first.
fn numbers_near(limits: Vec<&Value>) -> Vec<Value> {
    let (mut simple, mut adjacent) = (Vec::new(), Vec::new());
    for limit in limits.into_iter().chain([&Value::Int(0)]) {
        let number = float(limit).unwrap_or_default();
        let floor = integer(limit).unwrap_or(number.floor() as i128);
        simple.extend([0, 1, -1].map(|step| Value::Int(floor.saturating_add(step))));
        simple.extend([0.5, -0.5, 0.0].map(|step| Value::Float(number + step)));
        adjacent.extend([number.next_up(), number.next_down()].map(Value::Float));
    }
    simple.extend(adjacent);
    simple.retain(|it| float(it).is_some_and(f64::is_finite));
    simple
}

impl Search {
    fn new() -> Self {
        Self {
            steps: STEPS_MAX,
            ancestors: Vec::new(),
        }
    }

    fn shape(&mut self, shape: &Shape<'_>) -> Option<Value> {
        if self.ancestors.len() == DEPTH_MAX || self.ancestors.contains(&shape.positions) {
            return None;
        }
        self.ancestors.push(shape.positions.clone());
        let value = ValueType::ALL
            .iter()
            .find_map(|&ty| self.view(&shape.view(ty)?, 0));
        self.ancestors.pop();
        value
    }

    fn view(&mut self, view: &View<'_>, length: u64) -> Option<Value> {
        self.steps = self.steps.checked_sub(1)?;
        let is_certain = |value: &&Value| matches!(view.check(value), Ok(None));
        if let Some(mut values) = view.values() {
            return values.find(is_certain).cloned();
        }
        if !view.opaque.is_empty() {
            return view.examples().find(is_certain).cloned();
        }
        let allowed = view.length();
        let length = length.max(allowed.min);
        match view.ty {
            ValueType::String | ValueType::Array if length > allowed.max => None,
            ValueType::String => {
                self.steps = self.steps.checked_sub(length)?;
                Some(Value::String("a".repeat(length as usize)))
            }
            ValueType::Array => {
                let items = view.items();
                (0..length)
                    .map(|_| self.shape(&items))
                    .collect::<Option<_>>()
                    .map(Value::List)
            }
            ValueType::Object => {
                let property = |name| Some((name, self.shape(&view.property(name))?));
                view.required()
                    .into_iter()
                    .map(property)
                    .collect::<Option<Vec<_>>>()
                    .map(Value::record)
            }
            _ => view.representatives(view)?.into_iter().next(),
        }
    }
}
