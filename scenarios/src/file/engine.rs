//! Reads on what a replica keeps its data, and how: `engine` and `maintenance`.
//!
//! Engines say themselves which settings they have, with their bounds; see [`Setting`].

use seedbed_protocols::storage::{
    self, EngineKind, EngineOptions, EngineSetup, Maintenance, Setting, SettingForm,
};

use super::reader::{Table, Value};
use super::reference::code;
use super::reference::descriptions::FieldDoc;

/// The most entries between two slices of background work, or two checkpoints.
pub(crate) const ENTRIES_MAX: u64 = 1_000_000_000;

/// The most bytes of a slice.
const SLICE_BYTES_MAX: u64 = 1 << 40;

/// Reads the storage of a replica, or takes over that of `template`, each field as a whole.
pub(super) fn read_storage(table: &Table<'_>, template: &EngineSetup) -> EngineSetup {
    let standard = (template.engine, template.options.clone());
    let (engine, options) = table.or("engine", standard, read_engine);
    EngineSetup {
        engine,
        options,
        maintenance: table.or("maintenance", template.maintenance, read_maintenance),
    }
}

/// Reads the name of an engine, or a table with its kind and settings.
fn read_engine(value: &Value<'_>) -> Option<(EngineKind, EngineOptions)> {
    if value.is_text() {
        return Some((value.one_of(&engines())?, EngineOptions::default()));
    }
    if !value.is_table() {
        value.wrong_type("the name of an engine, or a table with its `kind` and settings");
        return None;
    }
    let table = value.table("an engine")?;
    let kind = table.kind("kind", &engines())?;
    let mut options = EngineOptions::default();
    for setting in kind.entry().settings {
        table.describe(|| document(setting, kind.entry().settings));
        if let Some(value) = table.optional(setting.name) {
            read_setting(&value, setting, &mut options);
        }
    }
    table.finish();
    Some((kind, options))
}

/// The engines, by the names that files use.
fn engines() -> Vec<(&'static str, EngineKind)> {
    let all = storage::CATALOG.iter();
    all.map(|entry| (entry.name, entry.kind)).collect()
}

/// The description and default of a setting. `all` are the settings of its engine.
fn document(setting: &Setting, all: &[Setting]) -> FieldDoc {
    let mut options = EngineOptions::default();
    let mut about = setting.about.to_owned();
    if let Some((other, word)) = setting.goes_with
        && let Some(selector) = all.iter().find(|it| it.name == other)
        && let SettingForm::Word { words, set, .. } = selector.form
        && let Some(place) = words.iter().position(|it| *it == word)
    {
        set(&mut options, place);
        about += &format!(". Only with `{other} = {}`", quoted_word(word));
    }
    let default = match setting.form {
        SettingForm::Number { get, .. } => get(&options).map(|it| it.to_string()),
        SettingForm::Flag { get, .. } => Some(get(&options).to_string()),
        SettingForm::Word { words, get, .. } => Some(quoted_word(words[get(&options)])),
    };
    FieldDoc::of_setting(setting.name, &about, default.as_deref().map(code))
}

fn read_setting(value: &Value<'_>, setting: &Setting, options: &mut EngineOptions) {
    match setting.form {
        SettingForm::Number { min, max, get, set } => {
            if get(options).is_none()
                && let Some((other, word)) = setting.goes_with
            {
                value.out_of_place(&format!("it goes with `{other} = {}`", quoted_word(word)));
            } else if let Some(number) = value.integer(min..=max) {
                set(options, number);
            }
        }
        SettingForm::Flag { set, .. } => {
            if let Some(flag) = value.boolean() {
                set(options, flag);
            }
        }
        SettingForm::Word { words, set, .. } => {
            let places: Vec<(&str, usize)> = words.iter().copied().zip(0..).collect();
            if let Some(place) = value.one_of(&places) {
                set(options, place);
            }
        }
    }
}

fn quoted_word(word: &str) -> String {
    format!("\"{word}\"")
}

fn read_maintenance(value: &Value<'_>) -> Option<Maintenance> {
    let table = value.table("the maintenance")?;
    let standard = Maintenance::default();
    let maintenance = Maintenance {
        every_entries: table.or("every_entries", standard.every_entries, |value| {
            value.integer(1..=ENTRIES_MAX).map(Some)
        }),
        slice_bytes: table.or("slice_bytes", standard.slice_bytes, |value| {
            value.integer(1..=SLICE_BYTES_MAX)
        }),
    };
    table.finish();
    Some(maintenance)
}
