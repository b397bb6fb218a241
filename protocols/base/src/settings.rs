//! Declarations of protocol settings. Each setting is declared once, next to its protocol, with its
//! name, unit, bounds and a one-line description.
//!
//! Settings are used in many places. They are read from and written to scenario files, overridden
//! on the command line, reset to their defaults by the shrinker, and listed in the documentation.
//! None of these keeps its own list. Instead, a protocol declares a table of [`Setting`]s for its
//! options, and each entry specifies how to access its value:
//!
//! ```text
//!   SETTINGS ──► reader of files ──► options ──► writer of files, shrinking
//!        └─────► JSON Schema, reference tables of the book
//! ```
//!
//! The bounds exclude only values that no replica can work with. They deliberately allow some poor
//! choices, because those are instructive. The protocol's reader checks constraints that involve
//! several settings. Storage engines have [their own tables](seedbed_storage::Setting), which
//! standalone stores also use.

use seedbed_sim::Span;

use crate::kv::Level;

/// A named setting that is stored in an options value of type `O`.
#[derive(Debug)]
pub struct Setting<O: 'static> {
    /// The name used in scenario files. The name ends with the unit, unless the unit is part of the
    /// value's type.
    pub name: &'static str,
    /// The description shown in the book and the JSON Schema. It does not mention the default.
    pub about: &'static str,
    /// The setting's type and accessors.
    pub form: Form<O>,
}

/// The type of a setting, with the functions that access its value. A value is `None` if the
/// setting is disabled or does not apply given the other settings.
#[derive(Debug)]
pub enum Form<O: 'static> {
    /// An integer.
    Number {
        /// The minimum value.
        min: u64,
        /// The maximum value.
        max: u64,
        /// Returns the current value.
        get: fn(&O) -> Option<u64>,
        /// Sets the value.
        set: fn(&mut O, Option<u64>),
    },
    /// A positive duration.
    Duration {
        /// Returns the current value.
        get: fn(&O) -> Option<Span>,
        /// Sets the value.
        set: fn(&mut O, Option<Span>),
    },
    /// A boolean.
    Flag {
        /// Returns the current value.
        get: fn(&O) -> bool,
        /// Sets the value.
        set: fn(&mut O, bool),
    },
    /// A choice from a fixed list of words.
    Word {
        /// Returns the allowed words.
        words: fn() -> Vec<&'static str>,
        /// Returns the index of the selected word.
        get: fn(&O) -> Option<usize>,
        /// Selects the word at the given index.
        set: fn(&mut O, Option<usize>),
        /// Additional settings that apply only when certain words are selected. To specify any of
        /// these settings, a file uses a table whose `kind` is the selected word.
        with: &'static [Setting<O>],
    },
    /// A consistency level, which is the number of replicas that must respond to a request.
    Level {
        /// Returns the current level.
        get: fn(&O) -> Level,
        /// Sets the level.
        set: fn(&mut O, Level),
    },
    /// A compound setting, such as the replicas that a leader waits for. The protocol's reader
    /// parses it.
    Structured {
        /// The default as shown in the documentation, either a TOML value in backticks or a phrase.
        default: &'static str,
        /// Returns whether the setting has the same value in two sets of options.
        is_alike: fn(&O, &O) -> bool,
        /// Copies the setting's value from the second set of options to the first.
        take_over: fn(&mut O, &O),
    },
}

impl<O> Setting<O> {
    /// Copies this setting's value from `standard` to `options`, and returns whether the value
    /// changed.
    pub fn take_over(&self, options: &mut O, standard: &O) -> bool {
        if self.is_alike(options, standard) {
            return false;
        }
        match self.form {
            Form::Number { get, set, .. } => set(options, get(standard)),
            Form::Duration { get, set } => set(options, get(standard)),
            Form::Flag { get, set } => set(options, get(standard)),
            Form::Word { get, set, with, .. } => {
                set(options, get(standard));
                for setting in with {
                    setting.take_over(options, standard);
                }
            }
            Form::Level { get, set } => set(options, get(standard)),
            Form::Structured { take_over, .. } => take_over(options, standard),
        }
        true
    }

    /// Returns whether this setting has the same value in `one` and `other`.
    pub fn is_alike(&self, one: &O, other: &O) -> bool {
        match self.form {
            Form::Number { get, .. } => get(one) == get(other),
            Form::Duration { get, .. } => get(one) == get(other),
            Form::Flag { get, .. } => get(one) == get(other),
            Form::Word { get, with, .. } => {
                get(one) == get(other) && with.iter().all(|it| it.is_alike(one, other))
            }
            Form::Level { get, .. } => get(one) == get(other),
            Form::Structured { is_alike, .. } => is_alike(one, other),
        }
    }
}

/// Declares the settings of a built-in protocol.
///
/// An entry is `name: form(arguments);`, and its doc comment is its description. The value is stored
/// in the field of the same name, or in the one that follows `=>`.
#[doc(hidden)]
#[macro_export]
macro_rules! __settings {
    ($($(#[doc = $about:literal])+ $name:ident: $form:ident $with:tt $(=> $field:ident)?;)+) => {
        &[$($crate::settings::Setting {
            name: stringify!($name),
            about: concat!($($about),+).trim_ascii_start(),
            form: $crate::__settings!(@$form $with $($field)? $name),
        }),+]
    };
    (@$form:ident $with:tt $field:ident $name:ident) => { $crate::__settings!(@$form $with $field) };
    (@custom($form:expr) $field:ident) => { $form };
    (@number($range:expr) $field:ident) => {
        $crate::settings::Form::Number {
            min: *$range.start(),
            max: *$range.end(),
            get: |it| Some(u64::from(it.$field)),
            set: |it, new| it.$field = new.expect("a value").try_into().expect("within bounds"),
        }
    };
    (@optional_number($range:expr) $field:ident) => {
        $crate::settings::Form::Number {
            min: *$range.start(),
            max: *$range.end(),
            get: |it| it.$field.map(u64::from),
            set: |it, new| it.$field = new.map(|new| new.try_into().expect("within bounds")),
        }
    };
    (@duration() $field:ident) => {
        $crate::settings::Form::Duration {
            get: |it| Some(it.$field),
            set: |it, new| it.$field = new.expect("a value"),
        }
    };
    (@optional_duration() $field:ident) => { $crate::__settings!(@plain(Duration) $field) };
    (@flag() $field:ident) => { $crate::__settings!(@plain(Flag) $field) };
    (@level() $field:ident) => { $crate::__settings!(@plain(Level) $field) };
    (@plain($form:ident) $field:ident) => {
        $crate::settings::Form::$form {
            get: |it| it.$field,
            set: |it, new| it.$field = new,
        }
    };
    (@word($catalog:expr) $field:ident) => {
        $crate::settings::Form::Word {
            words: || $catalog.iter().map(|(word, _)| *word).collect(),
            get: |it| $catalog.iter().position(|(_, value)| *value == it.$field),
            set: |it, place| it.$field = $catalog[place.expect("a value")].1,
            with: &[],
        }
    };
    (@structured($default:literal) $field:ident) => {
        $crate::settings::Form::Structured {
            default: $default,
            is_alike: |one, other| one.$field == other.$field,
            take_over: |it, standard| it.$field = standard.$field.clone(),
        }
    };
}

#[doc(hidden)]
pub use __settings as settings;
