//! The stored form of the catalog. A record is a row of values that starts with the version of the
//! format, and a list is its length followed by its items. The version also covers everything else
//! that the store writes.

use super::{index, row};
use crate::catalog::{
    Column, Definition, Field, ForeignKey, Index, IndexKind, KeyPart, Materialised, Table, View,
};
use crate::{Error, Layout, Result, TableEngine, Type, Value};

const FORMAT_VERSION: usize = 1;

const TYPES: [Type; 6] = [
    Type::Integer,
    Type::Real,
    Type::Text,
    Type::Boolean,
    Type::Json,
    Type::Any,
];

struct Writer(Vec<u8>);

struct Reader<'a>(&'a [u8]);

pub(super) fn encode_table(table: &Table) -> Vec<u8> {
    let mut out = Writer::new();
    out.text(&table.name);
    out.text(table.layout.name());
    out.list(&table.columns, |out, column| {
        out.text(&column.name);
        out.text(column.kind.name());
        out.flag(column.is_nullable);
        out.value(&column.default);
        out.flag(column.is_hidden);
    });
    out.numbers(&table.primary_key);
    out.numbers(&table.sort_key);
    out.list(&table.foreign_keys, |out, key| {
        out.numbers(&key.columns);
        out.text(&key.parent);
        out.numbers(&key.parent_columns);
    });
    out.list(&table.indexes, Writer::index);
    out.list(table.materialised.as_slice(), |out, view| {
        out.definition(&view.definition);
        out.flag(view.is_kept_on_write);
    });
    out.0
}

pub(super) fn decode_table(engine: TableEngine, id: u32, bytes: &[u8]) -> Result<Table> {
    let mut from = Reader::new(bytes)?;
    let name = from.text()?;
    let layout = from.named(Layout::ALL, Layout::name)?;
    let columns = from.list(|from| {
        Ok(Column {
            name: from.text()?,
            kind: from.named(&TYPES, Type::name)?,
            is_nullable: from.flag()?,
            default: from.value()?,
            is_hidden: from.flag()?,
        })
    })?;
    let width = columns.len();
    let table = Table {
        name,
        columns,
        primary_key: from.numbers(width)?,
        sort_key: from.numbers(width)?,
        foreign_keys: from.list(|from| {
            Ok(ForeignKey {
                columns: from.numbers(width)?,
                parent: from.text()?,
                parent_columns: from.numbers(usize::MAX)?,
            })
        })?,
        layout,
        engine,
        indexes: from.list(|from| from.index(width))?,
        materialised: from
            .list(|from| {
                Ok(Materialised {
                    definition: from.definition()?,
                    is_kept_on_write: from.flag()?,
                })
            })?
            .pop(),
        id,
    };
    let is_paired =
        |key: &ForeignKey| !key.columns.is_empty() && key.columns.len() == key.parent_columns.len();
    let is_valid = |it: &Index| it.id != 0 && index::validate(&table, it).is_ok();
    if table.foreign_keys.iter().all(is_paired) && table.indexes.iter().all(is_valid) {
        Ok(table)
    } else {
        Err(corrupt())
    }
}

pub(super) fn encode_view(view: &View) -> Vec<u8> {
    let mut out = Writer::new();
    out.text(&view.name);
    out.definition(&view.definition);
    out.0
}

pub(super) fn decode_view(bytes: &[u8]) -> Result<View> {
    let mut from = Reader::new(bytes)?;
    Ok(View {
        name: from.text()?,
        definition: from.definition()?,
    })
}

impl Writer {
    fn new() -> Self {
        let mut writer = Self(Vec::new());
        writer.number(FORMAT_VERSION);
        writer
    }

    fn value(&mut self, value: &Value) {
        row::push(&mut self.0, value);
    }

    fn text(&mut self, text: &str) {
        self.value(&text.into());
    }

    fn flag(&mut self, flag: bool) {
        self.value(&Value::Boolean(flag));
    }

    fn number(&mut self, number: usize) {
        self.value(&Value::Integer(number as i64));
    }

    fn list<T>(&mut self, items: &[T], write: impl Fn(&mut Self, &T)) {
        self.number(items.len());
        for item in items {
            write(self, item);
        }
    }

    fn numbers(&mut self, numbers: &[usize]) {
        self.list(numbers, |out, &number| out.number(number));
    }

    fn index(&mut self, index: &Index) {
        self.text(&index.name);
        self.text(index.kind.name());
        self.list(&index.parts, |out, part| {
            out.number(part.field.column);
            out.list(&part.field.path, Self::value);
            out.flag(part.is_descending);
        });
        self.numbers(&index.included);
        self.flag(index.is_unique);
        self.number(index.id as usize);
    }

    fn definition(&mut self, definition: &Definition) {
        self.text(&definition.query);
        self.list(&definition.columns, |out, name| out.text(name));
        self.list(&definition.sources, |out, name| out.text(name));
        self.numbers(&definition.source_widths);
    }
}

impl<'a> Reader<'a> {
    fn new(bytes: &'a [u8]) -> Result<Self> {
        let mut reader = Self(bytes);
        match reader.number(usize::MAX)? {
            FORMAT_VERSION => Ok(reader),
            version => Err(
                Error::new(format!("the tables are stored in format {version}"))
                    .expected(format!("format {FORMAT_VERSION}"))
                    .help("Open them with the version of Seedbed that wrote them."),
            ),
        }
    }

    fn value(&mut self) -> Result<Value> {
        row::read(&mut self.0).map_err(|_| corrupt())
    }

    fn text(&mut self) -> Result<String> {
        self.value()?
            .as_text()
            .map(str::to_owned)
            .ok_or_else(corrupt)
    }

    fn flag(&mut self) -> Result<bool> {
        Ok(self.number(2)? == 1)
    }

    /// Reads a number that must be below `end`.
    fn number(&mut self, end: usize) -> Result<usize> {
        let number = self.value()?.as_integer().and_then(|it| it.try_into().ok());
        number.filter(|&number| number < end).ok_or_else(corrupt)
    }

    fn named<T: Copy>(&mut self, all: &[T], name: fn(T) -> &'static str) -> Result<T> {
        let text = self.text()?;
        all.iter()
            .copied()
            .find(|&it| name(it) == text)
            .ok_or_else(corrupt)
    }

    fn list<T>(&mut self, read: impl Fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        (0..self.number(self.0.len())?)
            .map(|_| read(self))
            .collect()
    }

    fn numbers(&mut self, end: usize) -> Result<Vec<usize>> {
        self.list(|from| from.number(end))
    }

    fn index(&mut self, width: usize) -> Result<Index> {
        Ok(Index {
            name: self.text()?,
            kind: self.named(IndexKind::ALL, IndexKind::name)?,
            parts: self.list(|from| {
                Ok(KeyPart {
                    field: Field {
                        column: from.number(width)?,
                        path: from.list(Self::value)?,
                    },
                    is_descending: from.flag()?,
                })
            })?,
            included: self.numbers(width)?,
            is_unique: self.flag()?,
            id: self.number(u32::MAX as usize)? as u32,
        })
    }

    fn definition(&mut self) -> Result<Definition> {
        Ok(Definition {
            query: self.text()?,
            columns: self.list(Self::text)?,
            sources: self.list(Self::text)?,
            source_widths: self.numbers(usize::MAX)?,
        })
    }
}

fn corrupt() -> Error {
    Error::corrupt("the catalog")
}
