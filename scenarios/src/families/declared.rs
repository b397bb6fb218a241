//! Settings that a protocol has [declared](seedbed_protocols::settings): read from files, written to them, and made simpler.

use seedbed_protocols::settings::{Form, Setting};

use crate::file::fields::{
    self, Field, flag, indexed, integer, positive_duration, word, word_or_table,
};
use crate::file::reader::{Table, Value};
use crate::file::reference::code;
use crate::file::reference::descriptions::FieldDoc;
use crate::file::write::text;

/// Reads all that a table says of them. What takes more than a value to say is for the family to read.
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

/// The setting as a plain field, without the settings that go with it. A structured one is none.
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

/// Adapts a setter that also accepts the absence of a value.
fn required<O, T>(set: fn(&mut O, Option<T>)) -> impl Fn(&mut O, T) + Copy {
    move |options, value| set(options, Some(value))
}

/// The description and default of a setting that has not been read into `options` yet.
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

/// Writes those that are not as in `standard`. `structured` writes what takes more than a value to say, by its name.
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

/// The value in TOML; `None` where its family has to write it.
fn written<O: Clone>(setting: &Setting<O>, options: &O) -> Option<String> {
    let value = (field(setting)?.write)(options)?;
    let Form::Word { get, set, with, .. } = setting.form else {
        return Some(value);
    };
    // What goes with a word is compared with what it is where that word is chosen and nothing else is said.
    let mut plain = options.clone();
    set(&mut plain, get(options));
    let more = with.iter().filter(|it| !it.is_alike(options, &plain));
    let more = more.filter_map(|it| Some((it.name, written(it, options)?)));
    Some(word_or_table(value, more.collect()))
}
