//! The settings of protocols and storage engines. Each is declared once, next to its protocol or
//! engine, with its name, bounds, description and [traits](Traits).
//!
//! Settings are used in many places. They are read from and written to scenario files, overridden
//! on the command line, reset to their defaults by the shrinker, varied in the search for a cure,
//! and listed in the documentation. None of these keeps its own list:
//!
//! ```text
//!   settings! ──► SETTINGS ──► reader of files ──► options ──► writer of files, shrinking
//!                      └─────► JSON Schema, reference tables of the book, cures
//! ```
//!
//! The bounds exclude only values that nothing can work with. They deliberately allow some poor
//! choices, because those are instructive.

mod declare;
pub(crate) mod engines;
mod traits;

use seedbed_sim::Span;

pub use traits::{Need, Safer, Traits};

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
    /// One of the other forms, with the setting's traits.
    WithTraits(&'static Form<O>, Traits<O>),
}

impl<O> Setting<O> {
    /// Returns the form without its traits.
    pub fn plain_form(&self) -> &Form<O> {
        match &self.form {
            Form::WithTraits(form, _) => form,
            form => form,
        }
    }

    /// Returns the setting's traits.
    pub fn traits(&self) -> &Traits<O> {
        match &self.form {
            Form::WithTraits(_, traits) => traits,
            _ => &Traits::NONE,
        }
    }

    /// Copies this setting's value from `standard` to `options`, and returns whether the value
    /// changed.
    pub fn take_over(&self, options: &mut O, standard: &O) -> bool {
        if self.is_alike(options, standard) {
            return false;
        }
        match *self.plain_form() {
            Form::Number { get, set, .. } => set(options, get(standard)),
            Form::Duration { get, set } => set(options, get(standard)),
            Form::Flag { get, set } => set(options, get(standard)),
            Form::Word { get, set, with, .. } => {
                set(options, get(standard));
                for setting in with {
                    setting.take_over(options, standard);
                }
            }
            Form::Structured { take_over, .. } => take_over(options, standard),
            Form::WithTraits(..) => unreachable!("{} has traits twice", self.name),
        }
        true
    }

    /// Returns whether this setting has the same value in `one` and `other`.
    pub fn is_alike(&self, one: &O, other: &O) -> bool {
        match *self.plain_form() {
            Form::Number { get, .. } => get(one) == get(other),
            Form::Duration { get, .. } => get(one) == get(other),
            Form::Flag { get, .. } => get(one) == get(other),
            Form::Word { get, with, .. } => {
                get(one) == get(other) && with.iter().all(|inner| inner.is_alike(one, other))
            }
            Form::Structured { is_alike, .. } => is_alike(one, other),
            Form::WithTraits(..) => unreachable!("{} has traits twice", self.name),
        }
    }
}
