//! The `engine` and `maintenance` settings, which select a replica's storage engine and schedule
//! its background work.
//!
//! Each engine declares its own settings and their bounds. See [`Setting`].

use seedbed_storage::{EngineKind, EngineOptions, EngineSetup, Maintenance, Setting, SettingForm};

use super::fields::{self, Field, Form, Meanings, Pass, fields, form, meanings};
use super::write::inline;

/// The maximum number of entries between two slices of background work or between two checkpoints.
pub(crate) const ENTRIES_MAX: u64 = 1_000_000_000;

/// The maximum size of a slice of background work, in bytes.
const SLICE_BYTES_MAX: u64 = 1 << 40;

const ENGINES: Meanings = meanings! {
    /// A sorted map, which loses everything in a crash. It has no settings.
    "memory"
    /// An append-only log without an index.
    "log"
    /// A log in segments, with an index of all keys in memory.
    "hash"
    /// A log-structured merge-tree.
    "lsm"
    /// A B-tree whose pages are updated in place, with a redo log.
    "btree"
    /// A copy-on-write B-tree.
    "cow"
};

type Engine = (EngineKind, EngineOptions);

/// Declares a replica's storage settings. Neither table inherits single fields from the cluster.
pub(super) fn storage_fields(pass: &mut Pass<'_>, it: &mut EngineSetup) {
    let mut chosen = (it.engine, it.options.clone());
    let standard = Maintenance::default();
    let maintenance =
        form::table("the maintenance", standard, maintenance_fields).written_by(move |it| {
            Some(if *it == standard {
                form::whole(it, maintenance_fields)
            } else {
                inline(&fields::changes(it, &standard, &maintenance_fields))
            })
        });
    fields!(pass, "node" {
        /// The storage engine.
        engine: engine() => chosen;
        /// When the engine does background work.
        maintenance: maintenance => it.maintenance;
    });
    (it.engine, it.options) = chosen;
}

/// Returns the form of an engine's name, or of a table with its kind and settings.
fn engine() -> Form<'static, Engine> {
    let standard = |kind| (kind, EngineOptions::default());
    let changes = move |it: &Engine| fields::changes(it, &standard(it.0), &engine_fields);
    let table = form::table("an engine", standard(EngineKind::Log), engine_fields);
    kinds()
        .map(standard, |it| it.0)
        .expecting("the name of an engine, or a table with its `kind` and settings")
        .written_by(move |it| form::shorthand(changes(it)))
        .or_table(table.written_by(move |it| Some(inline(&changes(it)))))
}

fn kinds() -> Form<'static, EngineKind> {
    form::word(&Vec::from_iter(EngineKind::all().map(|it| (it.name(), it)))).explained(ENGINES)
}

fn engine_fields(pass: &mut Pass<'_>, (kind, options): &mut Engine) {
    fields!(pass, "engine" {
        /// The storage engine.
        kind: kinds().selector() => *kind;
    });
    if pass.is_valid("kind") {
        for setting in kind.settings() {
            setting_field(pass, setting, kind.settings(), options);
        }
    }
}

/// Declares one of `all` the settings of an engine.
fn setting_field(
    pass: &mut Pass<'_>,
    setting: &Setting,
    all: &[Setting],
    options: &mut EngineOptions,
) {
    // A setting that goes with a choice has a default only once that choice is made.
    let mut standard = EngineOptions::default();
    let (mut about, mut refusal) = (setting.about.to_owned(), None);
    if let Some((other, word)) = setting.goes_with
        && let Some(selector) = all.iter().find(|it| it.name == other)
        && let SettingForm::Word { words, set, .. } = selector.form
        && let Some(place) = words.iter().position(|it| *it == word)
    {
        set(&mut standard, place);
        about += &format!(". Only with `{other} = \"{word}\"`");
        refusal = Some(format!("it applies only with `{other} = \"{word}\"`"));
    }
    let mut field = Field::new(setting.name, &about);
    match setting.form {
        SettingForm::Number { min, max, get, set } => {
            let mut value = get(options);
            field.refusal = refusal.as_deref().filter(|_| value.is_none());
            let form = form::integer(min..=max).optional().or(get(&standard));
            pass.field(field, form, &mut value);
            pass.given(field.name).and(value).map(|it| set(options, it))
        }
        SettingForm::Flag { get, set } => pass
            .value(field, form::flag(), Some(get(options)))
            .map(|it| set(options, it)),
        SettingForm::Word { words, get, set } => pass
            .value(field, form::index(words.to_vec()), Some(get(options)))
            .map(|it| set(options, it)),
    };
}

pub(super) fn maintenance_fields(pass: &mut Pass<'_>, it: &mut Maintenance) {
    fields!(pass, "maintenance" {
        /// How many entries pass between two slices of background work.
        every_entries: form::integer(1..=ENTRIES_MAX).optional() => it.every_entries,
            default: "depends on the protocol";
        /// Roughly how many bytes a slice of background work moves.
        slice_bytes: form::integer(1..=SLICE_BYTES_MAX) => it.slice_bytes;
    });
}
