//! Reads, writes and simplifies the settings that a protocol has
//! [declared](seedbed_protocols::settings).

#![allow(
    clippy::redundant_closure_for_method_calls,
    reason = "a path to a method of `Value` is not generic over the value's lifetime"
)]

use seedbed_protocols::settings::{Form, Setting};

use crate::file::fields::{
    self, Field, flag, indexed, integer, positive_duration, word, word_or_table,
};
use crate::file::reader::{Table, Value};
use crate::file::reference::code;
use crate::file::reference::descriptions::FieldDoc;
use crate::file::write::text;

/// Reads the declared settings from a table. Structured settings are left for the family to read.
pub(crate) fn read<O: Clone>(table: &Table<'_>, settings: &'static [Setting<O>], options: &mut O) {
    for setting in settings {
        table.describe(|| document(setting, options));
        if let Some(field) = field(setting)
            && let Some(value) = table.optional(setting.name)
        {
            read_one(&value, setting, &field, options);
        }
    }
}

/// Converts a setting to a plain field, omitting its sub-settings. Returns `None` for a structured
/// setting.
fn field<O>(setting: &Setting<O>) -> Option<Field<O>> {
    let Setting { name, about, .. } = *setting;
    Some(match setting.form {
        Form::Number { min, max, get, set } => {
            Field::new(name, about, integer(min..=max), get, required(set))
        }
        Form::Duration { get, set } => {
            Field::new(name, about, positive_duration(), get, required(set))
        }
        Form::Flag { get, set } => Field::new(name, about, flag(), move |it| Some(get(it)), set),
        Form::Word {
            words, get, set, ..
        } => Field::new(name, about, word(&indexed(&words())), get, required(set)),
        Form::Level { get, set } => {
            let form = fields::Form::new(|value| value.level(), |level| text::level(*level));
            Field::new(name, about, form, move |it| Some(get(it)), set)
        }
        Form::Structured { .. } => return None,
    })
}

/// Adapts a setter that takes an `Option` so that it takes a plain value.
fn required<O, T>(set: fn(&mut O, Option<T>)) -> impl Fn(&mut O, T) + Copy {
    move |options, value| set(options, Some(value))
}

/// Returns the description and default of a setting that has not yet been read into `options`.
fn document<O: Clone>(setting: &Setting<O>, options: &O) -> FieldDoc {
    let default = match setting.form {
        Form::Structured { default, .. } => Some(default.to_owned()),
        _ => written(setting, options).as_deref().map(code),
    };
    FieldDoc::of_setting(setting.name, setting.about, default)
}

fn read_one<O: Clone>(value: &Value<'_>, setting: &Setting<O>, plain: &Field<O>, options: &mut O) {
    let (words, set, with) = match setting.form {
        Form::Word {
            words, set, with, ..
        } if !with.is_empty() && !value.is_text() => (words(), set, with),
        _ => return plain.read(value, options),
    };
    if !value.is_table() {
        let words = words.join(", ");
        value.wrong_type(&format!("{words}, or a table with that as its `kind`"));
    } else if let Some(table) = value.table(setting.name) {
        if let Some(place) = table.kind("kind", &indexed(&words)) {
            set(options, Some(place));
        }
        for setting in with {
            table.describe(|| document(setting, options));
            if let (Some(value), Some(field)) = (table.optional(setting.name), field(setting)) {
                if (field.write)(options).is_some() {
                    read_one(&value, setting, &field, options);
                } else {
                    value.out_of_place(setting.about);
                }
            }
        }
        table.finish();
    }
}

/// Writes the settings that differ from `standard`. `structured` formats a structured setting,
/// given its name.
pub(crate) fn write<O: Clone>(
    table: &mut text::Table,
    settings: &'static [Setting<O>],
    (options, standard): (&O, &O),
    structured: impl Fn(&str) -> String,
) {
    for setting in settings {
        if !setting.is_alike(options, standard) {
            let written = written(setting, options).unwrap_or_else(|| structured(setting.name));
            table.plain(setting.name, written);
        }
    }
}

/// Formats a setting's value as TOML, or returns `None` if its family must format it.
fn written<O: Clone>(setting: &Setting<O>, options: &O) -> Option<String> {
    let value = (field(setting)?.write)(options)?;
    let Form::Word { get, set, with, .. } = setting.form else {
        return Some(value);
    };
    // A choice's sub-settings are compared with the defaults that apply when only that choice is
    // given.
    let mut plain = options.clone();
    set(&mut plain, get(options));
    let more = with.iter().filter(|it| !it.is_alike(options, &plain));
    let more = more.filter_map(|it| Some((it.name, written(it, options)?)));
    Some(word_or_table(value, more.collect()))
}
