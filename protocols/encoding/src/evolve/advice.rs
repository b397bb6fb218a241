//! The kinds of findings, with the explanation and the fix of each.

use super::Direction;
use crate::schema::{Definition, Field, Language, Location, Symbol, Typed};

/// The change behind a doubt. [`Context::describe`] gives each its stable name.
#[derive(Clone, Copy)]
pub(super) enum Cause<'a> {
    /// The reader needs a field that the writer does not have.
    FieldMissing,
    /// The reader requires a field that the writer can leave unset.
    RequiredChanged,
    /// Old code does not write back a field that it does not know.
    FieldDropped,
    /// An Avro field has another name, and the reader has no alias for it.
    FieldRenamed,
    FieldRenumbered,
    /// The type changed. The sentence describes the effect, with `{reader}` for the reading code.
    TypeChanged(&'static str),
    RepeatedChanged,
    PresenceChanged,
    DefaultChanged,
    /// The reader's oneof with this name has members that the writer can set together.
    OneofChanged(&'a str),
    /// A record that is a key lost a field, or a field's default changed.
    KeyChanged,
    /// The reader's union has no branch for one of the writer's.
    BranchMissing(Typed<'a>),
    /// The writer's definition and the reader's have different names in Avro.
    TypeRenamed([&'a Definition; 2]),
    /// The reader's enum lacks one of the writer's symbols.
    SymbolMissing(&'a Symbol, &'a Definition),
    /// The number of the writer's symbol means something else in the reader's enum.
    SymbolRenumbered(&'a Symbol, &'a Location),
}

pub(super) const SKIPPED: Cause<'_> =
    Cause::TypeChanged("The wire types differ, so {reader} skips the field.");
pub(super) const NARROWED: Cause<'_> =
    Cause::TypeChanged("Some values do not fit the type that {reader} has.");
pub(super) const MISREAD: Cause<'_> =
    Cause::TypeChanged("The same bytes mean something else to {reader}.");
pub(super) const UNPARSED: Cause<'_> =
    Cause::TypeChanged("The bytes are not always valid for the type that {reader} has.");
pub(super) const NOT_TEXT: Cause<'_> =
    Cause::TypeChanged("A string must be UTF-8, so {reader} rejects other bytes.");

/// The place of a doubt, in the order `[old, new]`.
pub(super) struct Context<'a> {
    pub(super) direction: Direction,
    /// The records, or the roots.
    pub(super) types: [Typed<'a>; 2],
    pub(super) fields: [Option<&'a Field>; 2],
}

impl Cause<'_> {
    /// Returns the writer's and the reader's declaration, if the cause is in a named type. All
    /// fields of that type then share one finding.
    pub(super) fn locations(self) -> Option<[Location; 2]> {
        let locations = match self {
            Self::TypeRenamed(definitions) => definitions.map(|it| &it.location),
            Self::SymbolMissing(symbol, reader) => [&symbol.location, &reader.location],
            Self::SymbolRenumbered(symbol, reader) => [&symbol.location, reader],
            _ => return None,
        };
        Some(locations.map(Location::clone))
    }
}

impl Context<'_> {
    /// Returns the kind, the explanation and the fix.
    pub(super) fn describe(&self, cause: Cause<'_>) -> (&'static str, String, String) {
        let (kind, explanation, fix) = self.templates(cause);
        let [writer, reader] = self.direction.orient(["old code", "new code"]);
        let [old_name, new_name] =
            [0, 1].map(|side| match self.fields[side].or(self.fields[1 - side]) {
                Some(field) => format!("`{}`", field.name),
                None => "the top value".to_owned(),
            });
        let [old_type, new_type] = [0, 1].map(|side| {
            let ty = self.fields[side].map_or(self.types[side].ty, |field| &field.ty);
            format!("`{}`", self.types[side].schema.type_name(ty))
        });
        let numbers = self.fields.map(|field| field.and_then(|it| it.number));
        let [old_number, new_number] = numbers.map(|it| it.unwrap_or_default().to_string());
        let replacement = match self.types[0].schema.language {
            Language::Avro => "a new name and a default",
            _ => "a new name and a new number",
        };
        let words = [
            ("{writer}", writer),
            ("{reader}", reader),
            ("{old}", &old_name),
            ("{new}", &new_name),
            ("{old type}", &old_type),
            ("{new type}", &new_type),
            ("{old number}", &old_number),
            ("{new number}", &new_number),
            ("{replacement}", replacement),
        ];
        let fill =
            |text| (words.iter()).fold(text, |text: String, (hole, word)| text.replace(hole, word));
        (kind, fill(explanation), fill(fix))
    }

    /// Returns the kind, and two texts with holes for the names, types and numbers of the fields.
    fn templates(&self, cause: Cause<'_>) -> (&'static str, String, String) {
        const ADD_FIELD: &str =
            "Keep {old} as {old type}, and add a field with {replacement} for {new type}.";
        let language = self.types[0].schema.language;
        let is_backward = self.direction == Direction::Backward;
        let is_reused = matches!(self.fields, [Some(old), Some(new)] if old.name != new.name && old.number.is_some());
        let (kind, explanation, fix): (_, &str, &str) = match cause {
            Cause::TypeChanged(effect) if is_reused => (
                "number-reused",
                &format!(
                    "The number {{old number}} passed from {{old}} ({{old type}}) to {{new}} ({{new type}}). {effect}"
                ),
                "Give {new} a number that was never used, and leave {old number} unused.",
            ),
            Cause::TypeChanged(effect) => (
                "type-changed",
                &format!("The type of {{new}} changed from {{old type}} to {{new type}}. {effect}"),
                ADD_FIELD,
            ),
            Cause::FieldMissing => match (language, is_backward) {
                (Language::Avro, true) => (
                    "field-missing",
                    "{new} was added without a default, so new code cannot read old data.",
                    "Give {new} a default. If the field was renamed, give it its old name as an alias.",
                ),
                (Language::Avro, false) => (
                    "field-missing",
                    "{old} was removed, but old code has no default for it.",
                    "Keep {old} and give it a default. Remove it once all code has that default.",
                ),
                (_, true) => (
                    "field-missing",
                    "{new} was added as a required field, which old data does not have.",
                    "Make {new} optional.",
                ),
                (_, false) => (
                    "field-missing",
                    "{old} was removed, but old code requires it.",
                    "Keep {old} as a required field until no old code is left.",
                ),
            },
            Cause::RequiredChanged if is_backward => (
                "required-changed",
                "{new} became required, but old code can leave it unset.",
                "Keep {new} optional, and check it in the application.",
            ),
            Cause::RequiredChanged => (
                "required-changed",
                "{new} can be unset, but old code still requires it.",
                "Keep {new} required until no old code is left.",
            ),
            Cause::FieldDropped => (
                "field-dropped",
                "Old code does not know {new}, so it drops the field when it writes the record back.",
                match language {
                    Language::Protobuf => {
                        "Make old code keep unknown fields, or upgrade it before any code sets {new}."
                    }
                    _ => "Upgrade all code that writes records back before any code sets {new}.",
                },
            ),
            Cause::FieldRenamed => (
                "field-renamed",
                "{old} was renamed to {new}. Only a reader's aliases count, so {reader} does not find the field.",
                "Keep the name {old}, and give it the alias {new}. Swap the two once all code has both.",
            ),
            Cause::FieldRenumbered => (
                "field-renumbered",
                "The number of {new} changed from {old number} to {new number}. The bytes hold numbers and not names, so {reader} does not find the value.",
                "Keep the number {old number} for {new}.",
            ),
            Cause::RepeatedChanged => (
                "repeated-changed",
                "{new} changed from {old type} to {new type}. A single field keeps only the last of several values, merges several messages, and skips packed numbers.",
                ADD_FIELD,
            ),
            Cause::PresenceChanged => (
                "presence-changed",
                "Old code cannot tell an empty or zero {new} from an unset one, so it does not write that value back.",
                "Keep {new} as it was, or let new code treat an unset {new} like an empty or zero one.",
            ),
            Cause::DefaultChanged => (
                "default-changed",
                "The default of {new} changed, so the versions see different values if the field is unset.",
                "Keep the old default of {new}, and set the new value in the application.",
            ),
            Cause::OneofChanged(name) => (
                "oneof-changed",
                &format!(
                    "{{new}} is in the oneof `{name}` only for {{reader}}, which keeps just the last of the members that {{writer}} sets."
                ),
                "Keep {new} where it was. A oneof can safely gain only fields with new numbers.",
            ),
            Cause::KeyChanged => (
                "key-changed",
                "{new} changed in a record that is a key, so keys that differ for {writer} may be equal for {reader}.",
                "Keep the fields of a record that is the key of a map or the item of a set.",
            ),
            Cause::BranchMissing(branch) => (
                "branch-missing",
                &format!(
                    "The type of {{new}} changed from {{old type}} to {{new type}}, so {{reader}} has no branch for `{}`.",
                    branch.schema.type_name(branch.ty)
                ),
                if is_backward {
                    "Keep every branch of {old type} in {new}."
                } else {
                    "Upgrade all readers before any code writes the new branch."
                },
            ),
            Cause::TypeRenamed(definitions) => {
                let [old, new] = self.direction.orient(definitions).map(|it| &it.name);
                (
                    "type-renamed",
                    &format!(
                        "`{old}` was replaced by `{new}`. Avro matches types by name, and {{reader}} has no alias for the other one."
                    ),
                    &if is_backward {
                        format!("Give `{new}` the alias `{old}`, or keep the old name.")
                    } else {
                        format!(
                            "Keep the name `{old}`, and give it the alias `{new}`. Swap the two once all code has both."
                        )
                    },
                )
            }
            Cause::SymbolMissing(Symbol { name, .. }, Definition { name: owner, .. }) => (
                "symbol-missing",
                &format!(
                    "The enum `{owner}` of {{reader}} has no symbol `{name}`, which {{writer}} can write."
                ),
                &if is_backward {
                    format!("Keep the symbol `{name}`.")
                } else {
                    format!("Upgrade all readers before any code writes `{name}`.")
                },
            ),
            Cause::SymbolRenumbered(Symbol { name, number, .. }, _) => (
                "symbol-renumbered",
                &format!(
                    "The number {number} stands for `{name}` in {{writer}}, but not in {{reader}}."
                ),
                "Keep the number of every existing symbol, and give new symbols unused numbers.",
            ),
        };
        (kind, explanation.to_owned(), fix.to_owned())
    }
}
