//! What Protobuf and Thrift share: numbered fields, numbered enums, and files that import others.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use crate::error::{Error, Result};
use crate::schema::{
    EnumType, Field, IntType, Location, Presence, RecordType, Schema, SourceFile, Sources, Type,
    join,
};
use crate::value::{Record, Value};

/// The files of a schema. Each is read once, however many files import it.
pub(crate) struct FileSet<'a> {
    sources: &'a Sources,
    pub(crate) files: Vec<SourceFile>,
    /// The number of files that were asked for. They come before those that are only imported.
    pub(crate) requested: usize,
    /// Every path that was tried, with its position in `files` if it exists.
    positions: BTreeMap<String, Option<usize>>,
}

impl<'a> FileSet<'a> {
    pub(crate) fn open(sources: &'a Sources, paths: &[String]) -> Result<Self> {
        let mut files = Vec::new();
        let mut positions = BTreeMap::new();
        for path in paths {
            if let Entry::Vacant(entry) = positions.entry(join("", path)) {
                entry.insert(Some(files.len()));
                files.push(sources.open(path)?);
            }
        }
        Ok(Self {
            sources,
            requested: files.len(),
            files,
            positions,
        })
    }

    /// Returns the position of the file `name` in the first of `folders` that has it.
    pub(crate) fn find(&mut self, folders: &[&str], name: &str) -> Result<Option<usize>> {
        for folder in folders {
            let path = join(folder, name);
            if !self.positions.contains_key(&path) {
                let text = self.sources.files.read(&path)?;
                let position = text.is_some().then_some(self.files.len());
                (self.files).extend(text.map(|text| SourceFile::new(&path, &text)));
                self.positions.insert(path.clone(), position);
            }
            if let Some(position) = self.positions[&path] {
                return Ok(Some(position));
            }
        }
        Ok(None)
    }
}

pub(crate) fn import_not_found(name: &str) -> Error {
    Error::new(format!("cannot find the imported file `{name}`"))
        .expected("a path relative to this file or to an include path")
}

/// Places an error at a declaration.
pub(crate) fn locate(error: Error, files: &[SourceFile], location: &Location) -> Error {
    (error.at(location.span.clone())).in_file(&files[location.file])
}

/// Checks that no two fields have the same name or number.
pub(crate) fn check_fields(record: &RecordType, files: &[SourceFile]) -> Result<()> {
    let mut names = BTreeSet::new();
    let mut numbers = BTreeMap::new();
    for field in &record.fields {
        let (name, number) = (&field.name, number(field));
        let error = if !names.insert(name) {
            defined_twice(name)
        } else if let Some(other) = numbers.insert(number, name) {
            Error::new(format!("`{name}` has the number {number}, like `{other}`"))
                .expected("a different number for each field")
        } else {
            continue;
        };
        return Err(locate(error, files, &field.location));
    }
    Ok(())
}

/// Checks that no two symbols have the same name.
pub(crate) fn check_symbols(enumeration: &EnumType, files: &[SourceFile]) -> Result<()> {
    let mut names = BTreeSet::new();
    match (enumeration.symbols.iter()).find(|symbol| !names.insert(&symbol.name)) {
        Some(symbol) => Err(locate(defined_twice(&symbol.name), files, &symbol.location)),
        None => Ok(()),
    }
}

pub(crate) fn defined_twice(name: &str) -> Error {
    Error::new(format!("`{name}` is defined twice")).expected("a name that is not in use")
}

pub(crate) fn number(field: &Field) -> i32 {
    field.number.expect("tagged fields have numbers")
}

/// Pairs a record's values with their fields, in the order of the fields' numbers.
pub(crate) fn fields_by_number<'a>(
    ty: &'a RecordType,
    record: &'a Record,
) -> Result<Vec<(&'a Field, &'a Value)>> {
    let mut values = BTreeMap::new();
    for (name, value) in &record.fields {
        let known = ty.fields.iter().map(|field| field.name.as_str());
        let position = (ty.named(name)).ok_or_else(|| Error::unknown("field", name, known))?;
        values.insert(position, value);
    }
    check_required(ty, &|position| values.contains_key(&position))?;
    let mut fields: Vec<_> = (values.into_iter())
        .map(|(position, value)| (&ty.fields[position], value))
        .collect();
    fields.sort_by_key(|(field, _)| field.number);
    Ok(fields)
}

/// Checks that every required field is set. `is_set` takes a field's position.
pub(crate) fn check_required(ty: &RecordType, is_set: &dyn Fn(usize) -> bool) -> Result<()> {
    for &position in ty.required_or_defaulted() {
        let field = &ty.fields[position];
        if field.presence == Presence::Required && !is_set(position) {
            let error = Error::new(format!("the required field `{}` is missing", field.name));
            return Err(error.expected(format!("field {}", number(field))));
        }
    }
    Ok(())
}

/// Creates the error for a value that is not of its type.
pub(crate) fn mismatch(schema: &Schema, ty: &Type, value: &Value) -> Error {
    value.mismatch(format!("a value of the type `{}`", schema.type_name(ty)))
}

/// Returns an integer that fits its type, in two's complement.
pub(crate) fn in_range(int: IntType, number: i128) -> Result<i64> {
    let range = int.range();
    if range.contains(&number) {
        return Ok(number as i64);
    }
    let expected = format!("an integer from {} to {}", range.start(), range.end());
    Err(Error::new(format!("{number} is out of range")).expected(expected))
}

/// Returns the number of an enum's value, which is a symbol or a number.
pub(crate) fn enum_number(enumeration: &EnumType, value: &Value) -> Result<i32> {
    let number = match value {
        Value::String(name) => {
            let known = enumeration.symbols.iter().map(|it| it.name.as_str());
            let symbol = enumeration.named(name);
            return Ok(symbol
                .ok_or_else(|| Error::unknown("symbol", name, known))?
                .number);
        }
        Value::Int(number) => i32::try_from(*number).ok(),
        _ => None,
    };
    (number.filter(|&number| enumeration.open || enumeration.numbered(number).is_some()))
        .ok_or_else(|| Error::new(format!("found {value}")).expected("a symbol of the enum"))
}

/// Returns the symbol with this number, or else the number.
pub(crate) fn enum_value(enumeration: &EnumType, number: i32) -> Value {
    let symbol = enumeration.numbered(number);
    symbol.map_or(Value::Int(number.into()), |it| it.name.as_str().into())
}

/// Returns a string if the bytes are UTF-8, and otherwise a binary string.
pub(crate) fn text_or_bytes(bytes: &[u8]) -> Value {
    str::from_utf8(bytes).map_or_else(|_| Value::Bytes(bytes.to_vec()), Value::from)
}

/// Keeps one entry for each key, at its first position and with its last value.
pub(crate) fn distinct(entries: Vec<(Value, Value)>) -> Vec<(Value, Value)> {
    let mut positions = BTreeMap::new();
    let mut kept: Vec<(Value, Value)> = Vec::new();
    for (key, value) in entries {
        // Values have no order, but their descriptions have.
        let position = *positions.entry(format!("{key:?}")).or_insert(kept.len());
        match kept.get_mut(position) {
            Some(entry) => entry.1 = value,
            None => kept.push((key, value)),
        }
    }
    kept
}

/// Keeps the first of equal items.
pub(crate) fn distinct_items(mut items: Vec<Value>) -> Vec<Value> {
    let mut seen = BTreeSet::new();
    items.retain(|item| seen.insert(format!("{item:?}")));
    items
}

/// Describes a varint, and shows the groups of seven bits of one that takes two bytes.
pub(crate) fn describe_varint(number: u64) -> String {
    match number {
        0x80..0x4000 => format!("{number} = {} + {} × 128", number & 0x7f, number >> 7),
        _ => number.to_string(),
    }
}
