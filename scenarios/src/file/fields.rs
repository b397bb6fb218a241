//! Plain fields. A single declaration gives each field's name, form, description and location in
//! the model.
//!
//! ```text
//!   fields!(…) beside a table's reader ─┐            ┌─► reader, and so `--set` and timed changes
//!   the settings of a protocol ─────────┼─► Field ───┼─► writer, shrinking
//!   the settings of an engine ──────────┘            └─► JSON Schema, reference tables, the lab
//! ```
//!
//! To add a field, add it to the model's struct with its default, and declare it at the end of its
//! table's [`fields!`]. A test also requires an example of the field in `examples/`. Rules that
//! involve several fields, or the rest of the file, belong in the table's reader.

#![allow(
    clippy::redundant_closure_for_method_calls,
    reason = "a path to a method of `Value` is not generic over the value's lifetime"
)]

use std::ops::RangeInclusive;

use seedbed_sim::Span;

use super::reader::{Table, Value};
use super::reference::code;
use super::reference::descriptions::FieldDoc;
use super::write::{inline, text};

/// Declares the [`Fields`] of a model type, in the order in which they are read.
///
/// Each entry is `name: form => location`, optionally followed by other fields of [`Field`]. The
/// location is either a path in the model or a `(get, set)` pair in the form that [`Field::new`]
/// accepts. The doc comment is the description that users see.
macro_rules! fields {
    ($model:ty { $(
        $(#[doc = $about:literal])+
        $name:ident: $form:expr => $($location:tt).+ $(, $option:ident: $value:expr)*;
    )+ } $(, written_first: $($first:ident)+)?) => {
        $crate::file::fields::Fields {
            list: vec![$($crate::file::fields::Field {
                $($option: Some($value.into()),)*
                ..fields!(@ $model, stringify!($name), concat!($($about),+), $form, $($location).+)
            }),+],
            written_first: &[$($(stringify!($first)),+)?],
        }
    };
    (@ $model:ty, $name:expr, $about:expr, $form:expr, ($get:expr, $set:expr)) => {
        $crate::file::fields::Field::<$model>::new($name, $about, $form, $get, $set)
    };
    (@ $model:ty, $name:expr, $about:expr, $form:expr, $($path:ident).+) => {
        fields!(@ $model, $name, $about, $form, (
            |model| Some(Clone::clone(&model.$($path).+)),
            |model, value| model.$($path).+ = value
        ))
    };
}
pub(crate) use fields;

/// A list of field names, each with its value in TOML syntax.
pub(crate) type Written = Vec<(&'static str, String)>;

/// The declared fields of a table, which map to a model of type `M`.
pub(crate) struct Fields<M> {
    pub(crate) list: Vec<Field<M>>,
    /// The fields that are written before all others. A sweep's `scenario_hash` depends on this
    /// order.
    pub(crate) written_first: &'static [&'static str],
}

impl<M: Clone + 'static> Fields<M> {
    /// Reads the fields that are present in `table` into `model`.
    pub(crate) fn read(&self, table: &Table<'_>, model: &mut M) {
        for field in &self.list {
            if let Some(value) = table.optional(field.name) {
                field.read(&value, model);
            }
        }
    }

    /// Reads a table that contains only these declared fields. `what` is the table's name in error
    /// messages.
    pub(crate) fn read_table(&self, value: &Value<'_>, what: &'static str, base: &M) -> Option<M> {
        let (table, mut model) = (value.table(what)?, base.clone());
        self.read(&table, &mut model);
        table.finish();
        Some(model)
    }

    /// Returns the field names and TOML values that, when read, turn `base` into `model`.
    pub(crate) fn changes(&self, model: &M, base: &M) -> Written {
        // One field can change the default of a later one, so replay the reader's steps in order.
        let mut replayed = base.clone();
        self.write(model, |field| (field.copy)(model, &mut replayed))
    }

    /// Returns the name and TOML value of each selected field that has a value.
    pub(crate) fn write(&self, model: &M, mut select: impl FnMut(&Field<M>) -> bool) -> Written {
        let selected = self.list.iter().filter(|field| select(field));
        let mut written: Written = selected
            .filter_map(|field| Some((field.name, (field.write)(model)?)))
            .collect();
        written.sort_by_key(|(name, _)| rank(self.written_first, name));
        written
    }

    /// Returns the documentation of each field, taking the defaults from `standard`.
    pub(crate) fn docs(&self, standard: &M) -> Vec<FieldDoc> {
        self.list.iter().map(|it| it.doc(standard)).collect()
    }
}

/// Returns a sort key that puts the names in `first` before all others.
pub(super) fn rank(first: &[&str], name: &str) -> usize {
    let index = first.iter().position(|it| *it == name);
    index.unwrap_or(first.len())
}

/// Formats a keyword on its own or, if it has settings, as a table with the keyword as its `kind`.
pub(crate) fn word_or_table(word: String, mut settings: Written) -> String {
    if settings.is_empty() {
        return word;
    }
    settings.insert(0, ("kind", word));
    inline(&settings)
}

type Reader<M> = Box<dyn Fn(&Value<'_>, &mut M)>;
type Writer<M> = Box<dyn Fn(&M) -> Option<String>>;
type Copier<M> = Box<dyn Fn(&M, &mut M) -> bool>;
type Parser<T> = Box<dyn Fn(&Value<'_>) -> Option<T>>;

/// One field of a model of type `M`.
pub(crate) struct Field<M> {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    /// The default to show in the documentation if the standard model has no value. It is either
    /// TOML in backticks or a phrase.
    pub(crate) default: Option<String>,
    /// The text that the reference documentation shows instead of the inferred type.
    pub(crate) values: Option<String>,
    /// The reason to report if the field is given where it is meaningless. If this is `None`,
    /// giving the field there is not an error.
    pub(crate) refusal: Option<String>,
    pub(crate) set: Reader<M>,
    /// Returns the field's value in TOML syntax, if the field has a value.
    pub(crate) write: Writer<M>,
    /// Copies the field's value from the first model to the second, and returns whether the second
    /// model changed.
    pub(crate) copy: Copier<M>,
}

impl<M: 'static> Field<M> {
    /// Creates a field. `get` returns `None` if other fields make this field meaningless, in which
    /// case it is not written.
    pub(crate) fn new<T: PartialEq + 'static>(
        name: &'static str,
        about: &'static str,
        Form { read, write }: Form<T>,
        get: impl Fn(&M) -> Option<T> + Copy + 'static,
        set: impl Fn(&mut M, T) + Copy + 'static,
    ) -> Self {
        Self {
            name,
            about,
            default: None,
            values: None,
            refusal: None,
            set: Box::new(move |value, model| read(value).map_or((), |new| set(model, new))),
            write: Box::new(move |model| write(&get(model)?)),
            copy: Box::new(move |from, to| {
                let new = get(from).filter(|new| get(to).as_ref() != Some(new));
                new.map(|new| set(to, new)).is_some()
            }),
        }
    }

    /// Reads `value` into `model`. An invalid value is reported and leaves the model unchanged.
    pub(crate) fn read(&self, value: &Value<'_>, model: &mut M) {
        match &self.refusal {
            Some(why) if (self.write)(model).is_none() => value.out_of_place(why),
            _ => (self.set)(value, model),
        }
    }

    /// Returns the field's documentation, taking the default from `standard`.
    pub(crate) fn doc(&self, standard: &M) -> FieldDoc {
        let default = (self.write)(standard).as_deref().map(code);
        let about = self.about.trim().trim_end_matches('.');
        FieldDoc {
            values: self.values.clone(),
            ..FieldDoc::of_setting(self.name, about, default.or(self.default.clone()))
        }
    }
}

/// The rules for reading and writing values of type `T`, including their bounds.
pub(crate) struct Form<T> {
    read: Parser<T>,
    write: Writer<T>,
}

impl<T: 'static> Form<T> {
    pub(crate) fn new(
        read: impl Fn(&Value<'_>) -> Option<T> + 'static,
        write: impl Fn(&T) -> String + 'static,
    ) -> Self {
        Self {
            read: Box::new(read),
            write: Box::new(move |value| Some(write(value))),
        }
    }

    /// Converts this form into one for an optional value, which is `None` unless the file specifies
    /// it.
    pub(crate) fn optional(self) -> Form<Option<T>> {
        Form {
            read: Box::new(move |value| (self.read)(value).map(Some)),
            write: Box::new(move |value| (self.write)(value.as_ref()?)),
        }
    }
}

/// Reads an integer within `range`.
pub(crate) fn integer<T>(range: RangeInclusive<T>) -> Form<T>
where
    T: Copy + Into<u64> + TryFrom<u64> + ToString + 'static,
{
    let (min, max) = ((*range.start()).into(), (*range.end()).into());
    Form::new(
        move |value| value.integer(min..=max)?.try_into().ok(),
        T::to_string,
    )
}

/// Returns the form for a non-negative duration.
pub(crate) fn duration() -> Form<Span> {
    Form::new(|value| value.duration(), |span| text::duration(*span))
}

/// Returns the form for a positive duration.
pub(crate) fn positive_duration() -> Form<Span> {
    Form::new(|it| it.positive_duration(), |span| text::duration(*span))
}

/// Returns the form for a boolean.
pub(crate) fn flag() -> Form<bool> {
    Form::new(|value| value.boolean(), bool::to_string)
}

/// Returns the form for one of the keywords in `catalog`.
pub(crate) fn word<T: Copy + PartialEq + 'static>(catalog: &[(&'static str, T)]) -> Form<T> {
    let (accepted, written) = (catalog.to_vec(), catalog.to_vec());
    Form::new(
        move |value| value.one_of(&accepted),
        move |value| text::quoted(text::word_for(&written, *value)),
    )
}

/// Builds a catalog that maps each keyword to its index.
pub(crate) fn indexed(words: &[&'static str]) -> Vec<(&'static str, usize)> {
    words.iter().copied().zip(0..).collect()
}
