//! The macros that declare settings.

/// Declares a protocol's settings: the struct, its `Default`, and the table `SETTINGS`.
///
/// The braces hold the fields that a scenario file cannot set. Each entry after them is a setting,
/// written as for [`setting_table!`](crate::setting_table) with its type and its default. Settings
/// are written to files in this order, on which stored hashes depend, so add a new one at the end.
///
/// ```
/// # use seedbed_sim::Span;
/// # use seedbed_storage::settings::Safer;
/// seedbed_storage::settings! {
///     /// The settings of a cluster.
///     pub struct Settings {
///         /// The number of replicas.
///         replicas: u32 = 1;
///     }
///     /// how often the leader reports
///     heartbeat: Span = Span::from_millis(50), duration().size();
///     /// whether a write waits for a sync
///     sync: bool = true, flag().safer(Safer::Higher);
/// }
/// assert_eq!(SETTINGS[1].name, "sync");
/// ```
#[macro_export]
macro_rules! settings {
    (
        $(#[$attribute:meta])*
        pub struct $type:ident {
            $($(#[doc = $doc:literal])+ $plain:ident: $plain_type:ty = $plain_default:expr;)*
        }
        $(
            $(#[doc = $about:literal])+
            $field:ident $(as $name:ident)?: $field_type:ty = $default:expr,
                $form:ident $with:tt $(.$trait:ident $arguments:tt)*;
        )+
    ) => {
        $(#[$attribute])*
        pub struct $type {
            $($(#[doc = $doc])+ pub $plain: $plain_type,)*
            $($(#[doc = $about])+ pub $field: $field_type,)+
        }

        impl Default for $type {
            fn default() -> Self {
                Self { $($plain: $plain_default,)* $($field: $default,)+ }
            }
        }

        /// All settings, in the order in which they are written to a file.
        pub const SETTINGS: &[$crate::settings::Setting<$type>] = $crate::setting_table! {
            $($(#[doc = $about])+ $field $(as $name)?: $form $with $(.$trait $arguments)*;)+
        };
    };
}

/// Declares a table of settings for the fields of an existing type.
///
/// An entry is `field: form(arguments)`, followed by methods of [`Traits`](crate::settings::Traits).
/// Its doc comment is its description. It has the field's name, unless `as NAME` follows the field.
///
/// | form | type of the field |
/// |---|---|
/// | `flag()` | `bool` |
/// | `number(RANGE)`, `optional_number(RANGE)` | an unsigned integer, or an `Option` of one |
/// | `duration()`, `optional_duration()` | `Span`, or `Option<Span>` |
/// | `word(CATALOG)` | an enum, whose catalog pairs each word with a value |
/// | `structured(DEFAULT)` | any; the protocol's family reads it |
/// | `custom(FORM)` | any; the [`Form`](crate::settings::Form) has the accessors |
#[macro_export]
macro_rules! setting_table {
    ($(
        $(#[doc = $about:literal])+
        $($field:ident).+ $(as $name:ident)?: $form:ident $with:tt $(.$trait:ident $arguments:tt)*;
    )+) => {
        &[$($crate::settings::Setting {
            name: *[$(stringify!($field)),+ $(, stringify!($name))?].last().expect("a field"),
            about: concat!($($about),+).trim_ascii_start(),
            form: $crate::settings::Form::WithTraits(
                &$crate::setting_table!(@$form $with $($field).+),
                $crate::settings::Traits::NONE $(.$trait $arguments)*,
            ),
        }),+]
    };
    (@custom($form:expr) $($field:ident).+) => { $form };
    (@flag() $($field:ident).+) => {
        $crate::settings::Form::Flag {
            get: |options| options.$($field).+,
            set: |options, new| options.$($field).+ = new,
        }
    };
    (@number($range:expr) $($field:ident).+) => {
        $crate::settings::Form::Number {
            min: *$range.start(),
            max: *$range.end(),
            get: |options| Some(options.$($field).+ as u64),
            set: |options, new| options.$($field).+ = new.expect("a value") as _,
        }
    };
    (@optional_number($range:expr) $($field:ident).+) => {
        $crate::settings::Form::Number {
            min: *$range.start(),
            max: *$range.end(),
            get: |options| options.$($field).+.map(u64::from),
            set: |options, new| options.$($field).+ = new.map(|new| new as _),
        }
    };
    (@duration() $($field:ident).+) => {
        $crate::settings::Form::Duration {
            get: |options| Some(options.$($field).+),
            set: |options, new| options.$($field).+ = new.expect("a value"),
        }
    };
    (@optional_duration() $($field:ident).+) => {
        $crate::settings::Form::Duration {
            get: |options| options.$($field).+,
            set: |options, new| options.$($field).+ = new,
        }
    };
    (@word($catalog:expr) $($field:ident).+) => {
        $crate::settings::Form::Word {
            words: || $catalog.iter().map(|(word, _)| *word).collect(),
            get: |options| $catalog.iter().position(|(_, value)| *value == options.$($field).+),
            set: |options, place| options.$($field).+ = $catalog[place.expect("a value")].1,
            with: &[],
        }
    };
    (@structured($default:literal) $($field:ident).+) => {
        $crate::settings::Form::Structured {
            default: $default,
            is_alike: |one, other| one.$($field).+ == other.$($field).+,
            take_over: |options, standard| options.$($field).+.clone_from(&standard.$($field).+),
        }
    };
}
