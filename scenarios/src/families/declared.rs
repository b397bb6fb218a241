//! Settings that a protocol has [declared](seedbed_protocols::settings): read from files, written to them, and made simpler.

use seedbed_protocols::settings::{Form, Setting};

use crate::file::reader::{Table, Value};
use crate::file::reference::code;
use crate::file::reference::descriptions::FieldDoc;
use crate::file::write::{inline, text};

/// Reads all that a table says of them. What takes more than a value to say is for the family to read.
pub(crate) fn read<O: Clone>(table: &Table<'_>, settings: &'static [Setting<O>], options: &mut O) {
    for setting in settings {
        table.describe(|| document(setting, options));
        if !matches!(setting.form, Form::Structured { .. })
            && let Some(value) = table.optional(setting.name)
        {
            read_one(&value, setting, options);
        }
    }
}

/// The description and default of a setting that has not been read into `options` yet.
fn document<O: Clone>(setting: &Setting<O>, options: &O) -> FieldDoc {
    let default = match setting.form {
        Form::Structured { default, .. } => Some(default.to_owned()),
        _ => written(setting, options).as_deref().map(code),
    };
    FieldDoc::of_setting(setting.name, setting.about, default)
}

fn read_one<O: Clone>(value: &Value<'_>, setting: &'static Setting<O>, options: &mut O) {
    match setting.form {
        Form::Number { min, max, set, .. } => {
            if let Some(number) = value.integer(min..=max) {
                set(options, Some(number));
            }
        }
        Form::Duration { set, .. } => {
            if let Some(span) = value.positive_duration() {
                set(options, Some(span));
            }
        }
        Form::Flag { set, .. } => {
            if let Some(flag) = value.boolean() {
                set(options, flag);
            }
        }
        Form::Word {
            words, set, with, ..
        } => {
            let words: Vec<(&str, usize)> = words().into_iter().zip(0..).collect();
            if with.is_empty() || value.is_text() {
                if let Some(place) = value.one_of(&words) {
                    set(options, Some(place));
                }
            } else if !value.is_table() {
                let all: Vec<&str> = words.iter().map(|(word, _)| *word).collect();
                let expected = format!("{}, or a table with that as its `kind`", all.join(", "));
                value.wrong_type(&expected);
            } else if let Some(table) = value.table(setting.name) {
                if let Some(place) = table.kind("kind", &words) {
                    set(options, Some(place));
                }
                for setting in with {
                    table.describe(|| document(setting, options));
                    if let Some(value) = table.optional(setting.name) {
                        match has_meaning(setting, options) {
                            true => read_one(&value, setting, options),
                            false => value.out_of_place(setting.about),
                        }
                    }
                }
                table.finish();
            }
        }
        Form::Level { set, .. } => {
            if let Some(level) = value.level() {
                set(options, level);
            }
        }
        Form::Structured { .. } => {}
    }
}

/// Whether a setting has a meaning beside the others.
fn has_meaning<O>(setting: &Setting<O>, options: &O) -> bool {
    match setting.form {
        Form::Number { get, .. } => get(options).is_some(),
        Form::Duration { get, .. } => get(options).is_some(),
        Form::Word { get, .. } => get(options).is_some(),
        Form::Flag { .. } | Form::Level { .. } | Form::Structured { .. } => true,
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
    Some(match setting.form {
        Form::Number { get, .. } => get(options)?.to_string(),
        Form::Duration { get, .. } => text::duration(get(options)?),
        Form::Flag { get, .. } => get(options).to_string(),
        Form::Word {
            words,
            get,
            set,
            with,
        } => {
            let word = text::quoted(words()[get(options)?]);
            // What goes with a word is compared with what it is where that word is chosen and nothing else is said.
            let mut plain = options.clone();
            set(&mut plain, get(options));
            let more = with.iter().filter(|it| !it.is_alike(options, &plain));
            let more = more.filter_map(|it| Some((it.name, written(it, options)?)));
            let more: Vec<(&str, String)> = more.collect();
            match more.is_empty() {
                true => word,
                false => inline(&[vec![("kind", word)], more].concat()),
            }
        }
        Form::Level { get, .. } => text::level(get(options)),
        Form::Structured { .. } => return None,
    })
}
