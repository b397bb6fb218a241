//! Reads a TOML tree whose every key and value knows its place, and gathers what is wrong with it.
//!
//! Derived deserializers stop at the first mistake, and lose the place inside tagged enums. Here each value is asked for
//! what it should be; what it is not becomes a [`Problem`], and the answer is `None`, so that reading goes on.

use std::cell::RefCell;
use std::ops::{Range, RangeInclusive};

use seedbed_sim::Span;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::REPLICAS_MAX;
use super::diagnostic::{Problem, Problems, Shape};
use super::duration::{self, DURATION_NANOS_MAX, DURATION_SHAPE};
use super::model::RequestLevel;
use super::near::{alternatives, either, quoted};
use super::reference::descriptions::FieldDoc;
use super::synonyms::meant;

/// A table of the file. Which fields it may have is what it was asked for until [`finish`](Table::finish).
///
/// What it lacks is told when it is dropped, wherever its reading ends: no reader can return too early for that.
pub(crate) struct Table<'a> {
    /// For messages: `the scenario`, `a step`.
    what: &'static str,
    /// The header.
    span: Range<usize>,
    fields: &'a DeTable<'a>,
    problems: &'a Problems,
    asked: RefCell<Vec<&'static str>>,
    lacking: RefCell<Vec<Lacking>>,
    /// Whether it was asked for all the fields that it may have, so that others are mistakes.
    is_finished: bool,
}

/// Something that a table must say and does not.
struct Lacking {
    /// The fields that could say it.
    any_of: Vec<&'static str>,
    message: String,
    expected: String,
}

impl<'a> Table<'a> {
    pub(crate) fn new(
        what: &'static str,
        span: Range<usize>,
        fields: &'a DeTable<'a>,
        problems: &'a Problems,
    ) -> Self {
        Self {
            what,
            span,
            fields,
            problems,
            asked: RefCell::default(),
            lacking: RefCell::default(),
            is_finished: false,
        }
    }

    /// Where the table's header is.
    pub(crate) fn span(&self) -> Range<usize> {
        self.span.clone()
    }

    /// Notes a mistake that is about the table as a whole.
    pub(crate) fn report(&self, describe: impl FnOnce(Problem) -> Problem, message: &str) {
        self.problems
            .report(|| describe(Problem::new(self.span(), message)));
    }

    /// A field, if it is there.
    pub(crate) fn optional(&self, field: &'static str) -> Option<Value<'a>> {
        if !self.asked.borrow().contains(&field) {
            self.asked.borrow_mut().push(field);
        }
        let (key, value) = self.fields.get_key_value(field)?;
        Some(Value {
            field,
            key_span: key.span(),
            value,
            problems: self.problems,
        })
    }

    /// Whether a field holds this text. That does not count as asking for it.
    pub(crate) fn says(&self, field: &str, text: &str) -> bool {
        let value = self.fields.get(field).map(Spanned::get_ref);
        value.and_then(DeValue::as_str) == Some(text)
    }

    /// Whether a field is there. That does not count as asking for it.
    pub(crate) fn has(&self, field: &str) -> bool {
        self.fields.contains_key(field)
    }

    /// A field that must be there; `shape` says what it should hold.
    pub(crate) fn required(&self, field: &'static str, shape: &str) -> Option<Value<'a>> {
        self.required_as(field, || format!("`{field}`, {shape}"))
    }

    /// A field that must be there and hold one of a catalog of words.
    pub(crate) fn required_word<T>(
        &self,
        field: &'static str,
        catalog: &[(&'static str, T)],
    ) -> Option<Value<'a>> {
        self.required_as(field, || assignment(field, catalog.iter().map(|it| it.0)))
    }

    /// Documents a declared setting, for the schema and the book.
    pub(crate) fn describe(&self, setting: impl FnOnce() -> FieldDoc) {
        self.problems
            .note(|grammar| grammar.settings.push((self.span(), setting())));
    }

    /// Says that the word in a field decides which others there are.
    pub(crate) fn depends_on(&self, field: &'static str) {
        self.problems
            .note(|grammar| grammar.kinds.push((self.span(), field)));
    }

    /// What kind of table it is, by a word that must be there and decides which other fields there are.
    pub(crate) fn kind<T: Copy>(
        &self,
        field: &'static str,
        catalog: &[(&'static str, T)],
    ) -> Option<T> {
        self.depends_on(field);
        self.word(field, catalog)
    }

    /// What a word stands for that must be there.
    pub(crate) fn word<T: Copy>(
        &self,
        field: &'static str,
        catalog: &[(&'static str, T)],
    ) -> Option<T> {
        self.required_word(field, catalog)?.one_of(catalog)
    }

    fn required_as(
        &self,
        field: &'static str,
        expected: impl FnOnce() -> String,
    ) -> Option<Value<'a>> {
        self.problems
            .note(|grammar| grammar.required.push((self.span(), field)));
        let value = self.optional(field);
        if value.is_none() {
            let message = format!("{} lacks the field `{field}`", self.what);
            self.lacks(&[field], &message, &expected());
        }
        value
    }

    /// Notes that the table does not say something that one of these fields could say.
    pub(crate) fn lacks(&self, any_of: &[&'static str], message: &str, expected: &str) {
        let mut lacking = self.lacking.borrow_mut();
        if lacking.iter().all(|it| it.any_of != any_of) {
            lacking.push(Lacking {
                any_of: any_of.to_vec(),
                message: message.to_owned(),
                expected: expected.to_owned(),
            });
        }
    }

    /// What `read` makes of a field, or `default` where the field is absent or wrong.
    pub(crate) fn or<T>(
        &self,
        field: &'static str,
        default: T,
        read: impl FnOnce(&Value<'a>) -> Option<T>,
    ) -> T {
        let value = self.optional(field);
        value.and_then(|value| read(&value)).unwrap_or(default)
    }

    /// The tables of an array of tables, `[[field]]`; none where it is absent.
    pub(crate) fn tables(
        &self,
        field: &'static str,
        what: &'static str,
        count_max: usize,
    ) -> Vec<Table<'a>> {
        let Some(array) = self.optional(field) else {
            return Vec::new();
        };
        if array.value.get_ref().is_table() {
            array.wrong(
                "is a single table, but must be an array of tables",
                |problem| problem.expected(format!("`[[{field}]]`, with two brackets")),
            );
            // It is read all the same, so that tables that refer to it are not blamed too.
            return array.table(what).into_iter().collect();
        }
        let items = array.items("tables", count_max).unwrap_or_default();
        items.iter().filter_map(|item| item.table(what)).collect()
    }

    /// Ends the reading of a table that was asked for all the fields that it may have: any other is a mistake.
    pub(crate) fn finish(mut self) {
        self.is_finished = true;
    }

    /// Reports a field that nobody asked for. Where it is a required one that is misspelt, that is one mistake, not two.
    fn check_stray(&self, name: &str, span: Range<usize>, lacking: &mut Vec<Lacking>) {
        let missing = lacking.iter().flat_map(|it| it.any_of.iter().copied());
        let missing = meant(name, missing);
        if missing.is_none() && !self.is_finished {
            // Nobody knows whether it has such a field.
            return;
        }
        let asked = self.asked.borrow();
        self.problems.report(|| {
            let message = format!("{} has no field {}", self.what, quoted(name));
            let expected = match (self.is_finished, missing) {
                (false, Some(missing)) => format!("`{missing}`"),
                _ => alternatives(asked.iter().copied()),
            };
            Problem::new(span, message)
                .expected(expected)
                .did_you_mean(missing.or_else(|| meant(name, asked.iter().copied())))
        });
        lacking.retain(|it| !it.any_of.iter().any(|field| Some(*field) == missing));
    }
}

impl Drop for Table<'_> {
    /// Reports what the table lacks and, where it was finished, the fields that nobody asked for.
    fn drop(&mut self) {
        if self.is_finished {
            self.problems.note(|grammar| {
                let fields = self.asked.borrow().clone();
                grammar.fields.push((self.span(), fields));
            });
        }
        let mut lacking = self.lacking.take();
        for key in self.fields.keys() {
            let name: &str = key.get_ref();
            if !self.asked.borrow().contains(&name) {
                self.check_stray(name, key.span(), &mut lacking);
            }
        }
        for lacking in lacking {
            self.problems.report(|| {
                Problem::new(self.span.clone(), lacking.message).expected(lacking.expected)
            });
        }
    }
}

/// A field with the first of the words that it may hold, and the others: `` `do = "get"`, or "put" or "delete" ``. In quotes nobody
/// takes them for fields.
fn assignment<'a>(field: &str, words: impl IntoIterator<Item = &'a str>) -> String {
    let words = words.into_iter().map(|word| format!("\"{word}\""));
    let words: Vec<String> = words.collect();
    match words.as_slice() {
        [] => format!("`{field}`"),
        [only] => format!("`{field} = {only}`"),
        [first, others @ ..] => format!("`{field} = {first}`, or {}", either(others)),
    }
}

/// A value of the file, and the field that it belongs to.
pub(crate) struct Value<'a> {
    field: &'static str,
    key_span: Range<usize>,
    value: &'a Spanned<DeValue<'a>>,
    problems: &'a Problems,
}

impl<'a> Value<'a> {
    /// Where the value is.
    pub(crate) fn span(&self) -> Range<usize> {
        self.value.span()
    }

    /// Notes a mistake that makes sense only in another place, and is none here: `field` and why.
    pub(crate) fn out_of_place(&self, why: &str) {
        self.problems
            .note(|grammar| grammar.misplaced.push(self.span()));
        self.problems.report(|| {
            Problem::new(
                self.key_span.clone(),
                format!("`{}` is not allowed here: {why}", self.field),
            )
        });
    }

    /// Notes that the value is wrong: its field, then `message`.
    pub(crate) fn wrong(&self, message: &str, describe: impl FnOnce(Problem) -> Problem) {
        self.problems.report(|| {
            let message = format!("`{}` {message}", self.field);
            describe(Problem::new(self.span(), message))
        });
    }

    /// Notes that the value is of another type than it should be.
    pub(crate) fn wrong_type(&self, expected: &str) {
        let found = describe(self.value.get_ref());
        self.wrong(&format!("is {found}"), |problem| problem.expected(expected));
    }

    /// Notes what the value may be.
    fn can_be(&self, shape: impl FnOnce() -> Shape) {
        self.problems
            .note(|grammar| grammar.shapes.push((self.span(), shape())));
    }

    /// Notes that the value is the name of a `what`, such as a replica.
    pub(super) fn refers_to(&self, what: &'static str) {
        self.problems
            .note(|grammar| grammar.references.push((self.span(), what)));
    }

    pub(crate) fn is_table(&self) -> bool {
        let is_table = self.value.get_ref().is_table();
        if !is_table {
            self.can_be(|| Shape::OtherTable);
        }
        is_table
    }

    pub(crate) fn is_text(&self) -> bool {
        let is_text = self.value.get_ref().is_str();
        if !is_text {
            self.can_be(|| Shape::OtherText);
        }
        is_text
    }

    pub(crate) fn is_array(&self) -> bool {
        self.value.get_ref().is_array()
    }

    /// Any text of at most `bytes_max` bytes.
    pub(crate) fn text(&self, bytes_max: usize) -> Option<&'a str> {
        self.can_be(|| Shape::Text);
        let Some(text) = self.value.get_ref().as_str() else {
            self.wrong_type("a quoted string");
            return None;
        };
        if text.len() > bytes_max {
            self.wrong(&format!("is {} bytes long", text.len()), |problem| {
                problem.expected(format!("at most {bytes_max} bytes"))
            });
            return None;
        }
        Some(text)
    }

    /// A text that says something.
    pub(crate) fn sentence(&self, bytes_max: usize) -> Option<&'a str> {
        let text = self.text(bytes_max)?.trim();
        if text.is_empty() {
            self.wrong("is empty", |problem| problem.expected("some text"));
            return None;
        }
        Some(text)
    }

    /// The name of something, for others to refer to.
    pub(crate) fn name(&self) -> Option<&'a str> {
        const NAME_BYTES_MAX: usize = 64;
        let name = self.text(NAME_BYTES_MAX)?;
        let allowed = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
        if name.is_empty() || !name.chars().all(allowed) {
            self.wrong(&format!("is {}", quoted(name)), |problem| {
                problem.expected("a name of letters, digits, `-`, `_` and `.`")
            });
            return None;
        }
        Some(name)
    }

    /// `true` or `false`.
    pub(crate) fn boolean(&self) -> Option<bool> {
        self.can_be(|| Shape::Flag);
        let DeValue::Boolean(value) = self.value.get_ref() else {
            self.wrong_type("`true` or `false`");
            return None;
        };
        Some(*value)
    }

    /// How many replicas must answer: their number, or the name of a level.
    pub(crate) fn level(&self) -> Option<RequestLevel> {
        let most = u32::try_from(REPLICAS_MAX).expect("a small number");
        self.can_be(|| Shape::Integer(1, i128::from(most)));
        if self.value.get_ref().is_str() {
            return self.one_of(RequestLevel::CATALOG);
        }
        self.can_be(|| Shape::Words(RequestLevel::CATALOG.iter().map(|it| it.0).collect()));
        if !self.value.get_ref().is_integer() {
            let names = alternatives(RequestLevel::CATALOG.iter().map(|(name, _)| *name));
            self.wrong_type(&format!("a number of replicas, or one of {names}"));
            return None;
        }
        self.small(1..=most).map(RequestLevel::replicas)
    }

    /// A whole number in a range.
    pub(crate) fn integer(&self, range: RangeInclusive<u64>) -> Option<u64> {
        let signed = i128::from(*range.start())..=i128::from(*range.end());
        let integer = self.signed(&signed)?;
        Some(u64::try_from(integer).expect("the range is one of u64"))
    }

    /// A whole number that fits 32 bits, in a range.
    pub(crate) fn small(&self, range: RangeInclusive<u32>) -> Option<u32> {
        let integer = self.integer(u64::from(*range.start())..=u64::from(*range.end()))?;
        Some(u32::try_from(integer).expect("the range is one of u32"))
    }

    /// A whole number that may be negative, in a range.
    pub(crate) fn signed_small(&self, range: RangeInclusive<i32>) -> Option<i32> {
        let integer = self.signed(&(i128::from(*range.start())..=i128::from(*range.end())))?;
        Some(i32::try_from(integer).expect("the range is one of i32"))
    }

    fn signed(&self, range: &RangeInclusive<i128>) -> Option<i128> {
        self.can_be(|| Shape::Integer(*range.start(), *range.end()));
        let expected = || {
            let (low, high) = (range.start(), range.end());
            format!("a whole number from {low} to {high}")
        };
        let Some(integer) = self.value.get_ref().as_integer() else {
            self.wrong_type(&expected());
            return None;
        };
        let parsed = i128::from_str_radix(integer.as_str(), integer.radix()).ok();
        let in_range = parsed.filter(|integer| range.contains(integer));
        if in_range.is_none() {
            self.wrong(
                &format!("is {}", short_number(&integer.to_string())),
                |problem| problem.expected(expected()),
            );
        }
        in_range
    }

    /// A number, which need not be whole.
    pub(crate) fn number(&self) -> Option<f64> {
        self.can_be(|| Shape::Number);
        let text = match self.value.get_ref() {
            DeValue::Float(float) => float.as_str(),
            DeValue::Integer(integer) if integer.radix() == 10 => integer.as_str(),
            _ => {
                self.wrong_type("a number");
                return None;
            }
        };
        let number = text.parse::<f64>().ok().filter(|number| number.is_finite());
        if number.is_none() {
            self.wrong(&format!("is {}", short_number(text)), |problem| {
                problem.expected("a finite number")
            });
        }
        number
    }

    /// A duration of at least zero.
    pub(crate) fn duration(&self) -> Option<Span> {
        let nanos = self.signed_duration_nanos()?;
        let Ok(nanos) = u64::try_from(nanos) else {
            self.wrong("is negative", |problem| {
                problem.expected("a duration of zero or more, such as \"5ms\"")
            });
            return None;
        };
        Some(Span::from_nanos(nanos))
    }

    /// A duration above zero.
    pub(crate) fn positive_duration(&self) -> Option<Span> {
        let span = self.duration()?;
        if span == Span::ZERO {
            self.wrong("is zero", |problem| {
                problem.expected("a duration above zero, such as \"5ms\"")
            });
            return None;
        }
        Some(span)
    }

    /// A duration that may be negative, in nanoseconds.
    pub(crate) fn signed_duration_nanos(&self) -> Option<i64> {
        self.can_be(|| Shape::Duration);
        let Some(text) = self.value.get_ref().as_str() else {
            self.wrong_type(DURATION_SHAPE);
            return None;
        };
        match duration::parse_nanos(text) {
            Ok(nanos) => Some(nanos),
            Err(error) => {
                let days_max = DURATION_NANOS_MAX / 86_400_000_000_000;
                let message = format!("is {}, which {}", quoted(text), error.why);
                self.wrong(&message, |problem| {
                    problem
                        .expected(format!("{DURATION_SHAPE}, at most {days_max} days"))
                        .did_you_mean(error.suggestion.as_deref())
                });
                None
            }
        }
    }

    /// One of a catalog of words.
    pub(crate) fn one_of<T: Copy>(&self, catalog: &[(&'static str, T)]) -> Option<T> {
        let names = || catalog.iter().map(|(name, _)| *name);
        self.can_be(|| Shape::Words(names().collect()));
        let Some(text) = self.value.get_ref().as_str() else {
            self.wrong_type(&format!("one of {}", alternatives(names())));
            return None;
        };
        #[cfg(test)]
        self.problems.note(|grammar| {
            let words = (self.field, names().collect(), text.to_owned());
            grammar.words.push(words);
        });
        let found = catalog.iter().find(|(name, _)| *name == text);
        if found.is_none() {
            self.wrong(
                &format!("is {}, which is unknown", quoted(text)),
                |problem| {
                    problem
                        .expected(alternatives(names()))
                        .did_you_mean(meant(text, names()))
                },
            );
        }
        found.map(|(_, value)| *value)
    }

    /// An array of at most `count_max` values.
    pub(crate) fn items(&self, of: &str, count_max: usize) -> Option<Vec<Value<'a>>> {
        let Some(array) = self.value.get_ref().as_array() else {
            self.wrong_type(&format!("an array of {of}"));
            return None;
        };
        if array.len() > count_max {
            self.wrong(&format!("has {} entries", array.len()), |problem| {
                problem.expected(format!("at most {count_max}"))
            });
            return None;
        }
        let item = |value| Value {
            field: self.field,
            key_span: self.key_span.clone(),
            value,
            problems: self.problems,
        };
        Some(array.iter().map(item).collect())
    }

    /// A table; `what` is its name in messages.
    pub(crate) fn table(&self, what: &'static str) -> Option<Table<'a>> {
        let Some(fields) = self.value.get_ref().as_table() else {
            self.wrong_type("a table");
            return None;
        };
        self.can_be(|| Shape::Table(what));
        Some(Table::new(what, self.span(), fields, self.problems))
    }
}

/// A value as it was found, for a message: `the integer 5`.
fn describe(value: &DeValue<'_>) -> String {
    match value {
        DeValue::String(text) => format!("the string {}", quoted(text)),
        DeValue::Integer(integer) => format!("the integer {}", short_number(&integer.to_string())),
        DeValue::Float(float) => format!("the number {}", short_number(float.as_str())),
        DeValue::Boolean(boolean) => format!("the boolean {boolean}"),
        DeValue::Datetime(_) => "a date or time".to_owned(),
        DeValue::Array(_) => "an array".to_owned(),
        DeValue::Table(_) => "a table".to_owned(),
    }
}

fn short_number(digits: &str) -> String {
    const SHOWN_MAX: usize = 24;
    match digits.char_indices().nth(SHOWN_MAX) {
        Some((cut, _)) => format!("{}…", &digits[..cut]),
        None => digits.to_owned(),
    }
}
