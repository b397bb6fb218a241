//! The settings of protocols by name, each said once: beside the protocol, with its unit, its bounds and one line on it.
//!
//! People meet a setting in many places: they read and write it in scenario files, change it from a command line, let a shrinker
//! put it back to its default, and look it up. None of these has a list of its own. A protocol declares a table of [`Setting`]s
//! over its options, and each of them says how to get at its value:
//!
//! ```text
//!   SETTINGS ──► reader of files ──► options ──► writer of files, shrinking
//!        └─────► JSON Schema, reference tables of the book
//! ```
//!
//! Bounds keep out what no replica can work with; within them some choices are bad ones, which is what there is to learn. What
//! depends on several settings at once is for the protocol's reader to check. Storage engines have [tables of their
//! own](crate::storage::Setting), which stores by themselves use as well.

use seedbed_sim::Span;

use crate::kv::Level;

/// A setting, over options of the type `O`.
#[derive(Debug)]
pub struct Setting<O: 'static> {
    /// Its name in files, the unit last where it has no type of its own.
    pub name: &'static str,
    /// Its description in the book and the JSON Schema, without its default.
    pub about: &'static str,
    /// What it can be, and where it is.
    pub form: Form<O>,
}

/// What a setting can be. A value is `None` where the options have none: it is switched off, or has no meaning beside the others.
#[derive(Debug)]
pub enum Form<O: 'static> {
    /// A whole number.
    Number {
        /// The least.
        min: u64,
        /// The most.
        max: u64,
        /// What it is.
        get: fn(&O) -> Option<u64>,
        /// Changes it.
        set: fn(&mut O, Option<u64>),
    },
    /// A duration above zero.
    Duration {
        /// What it is.
        get: fn(&O) -> Option<Span>,
        /// Changes it.
        set: fn(&mut O, Option<Span>),
    },
    /// Yes or no.
    Flag {
        /// What it is.
        get: fn(&O) -> bool,
        /// Changes it.
        set: fn(&mut O, bool),
    },
    /// One of some words.
    Word {
        /// The words.
        words: fn() -> Vec<&'static str>,
        /// Which of them it is, by its place.
        get: fn(&O) -> Option<usize>,
        /// Changes it to the word in this place.
        set: fn(&mut O, Option<usize>),
        /// Settings that go with some of the words. Where one is given, a file has a table with the word as its `kind`.
        with: &'static [Setting<O>],
    },
    /// How many replicas must answer a request.
    Level {
        /// What it is.
        get: fn(&O) -> Level,
        /// Changes it.
        set: fn(&mut O, Level),
    },
    /// Something that takes more than a value to say, such as whom a leader waits for: its protocol's reader knows how.
    Structured {
        /// The default, for the documentation: a TOML value in backticks, or a phrase.
        default: &'static str,
        /// Whether two options have the same.
        is_alike: fn(&O, &O) -> bool,
        /// Makes it what it is in the second.
        take_over: fn(&mut O, &O),
    },
}

impl<O> Setting<O> {
    /// Makes it what it is in other options; whether it was anything else.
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

    /// Whether it is the same in two options.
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

/// A number that is a field of the options.
macro_rules! number {
    ($name:literal, $about:literal, $range:expr, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Number {
                min: *$range.start(),
                max: *$range.end(),
                get: |options| Some(u64::from(options.$field)),
                set: |options, value| {
                    options.$field = value
                        .expect("it has a value")
                        .try_into()
                        .expect("within bounds");
                },
            },
        }
    };
}

/// A number that is a field of the options and can be absent.
macro_rules! optional_number {
    ($name:literal, $about:literal, $range:expr, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Number {
                min: *$range.start(),
                max: *$range.end(),
                get: |options| options.$field.map(u64::from),
                set: |options, value| {
                    options.$field = value.map(|it| it.try_into().expect("within bounds"));
                },
            },
        }
    };
}

/// A duration that is a field of the options.
macro_rules! duration {
    ($name:literal, $about:literal, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Duration {
                get: |options| Some(options.$field),
                set: |options, value| options.$field = value.expect("it has a value"),
            },
        }
    };
}

/// A duration that is a field of the options and can be absent.
macro_rules! optional_duration {
    ($name:literal, $about:literal, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Duration {
                get: |options| options.$field,
                set: |options, value| options.$field = value,
            },
        }
    };
}

/// Yes or no, a field of the options.
macro_rules! flag {
    ($name:literal, $about:literal, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Flag {
                get: |options| options.$field,
                set: |options, value| options.$field = value,
            },
        }
    };
}

/// One of the words of a catalog, a field of the options.
macro_rules! word {
    ($name:literal, $about:literal, $catalog:expr, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Word {
                words: || $catalog.iter().map(|(word, _)| *word).collect(),
                get: |options| $catalog.iter().position(|(_, it)| *it == options.$field),
                set: |options, place| options.$field = $catalog[place.expect("it has a value")].1,
                with: &[],
            },
        }
    };
}

/// How many replicas must answer, a field of the options.
macro_rules! level {
    ($name:literal, $about:literal, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Level {
                get: |options| options.$field,
                set: |options, value| options.$field = value,
            },
        }
    };
}

/// A field of the options that takes more than a value to say.
macro_rules! structured {
    ($name:literal, $about:literal, $default:literal, $field:ident) => {
        Setting {
            name: $name,
            about: $about,
            form: Form::Structured {
                default: $default,
                is_alike: |one, other| one.$field == other.$field,
                take_over: |options, standard| options.$field = standard.$field.clone(),
            },
        }
    };
}

pub(crate) use {
    duration, flag, level, number, optional_duration, optional_number, structured, word,
};
