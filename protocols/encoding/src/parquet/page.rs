//! Reads the pages of a column chunk.
//!
//! A data page has a level for each row that says whether it is null, and then the other values.
//! Version 1 compresses both, and version 2 only the values.

use super::column::Column;
use super::read::{number, skip, symbol, unsupported};
use super::{runs, structs};
use crate::codec::Format;
use crate::error::{Error, Result};
use crate::input::{Input, Role};
use crate::schema::Schema;
use crate::thrift;
use crate::value::Value;

/// The memory limit for the rows. Run-length encoding lets a small file expand to any size.
const MEMORY_BYTES_MAX: usize = 512 << 20;

pub(super) struct Reader {
    structs: Schema,
    spent_bytes: usize,
    /// The dictionary of the current chunk.
    pub(super) dictionary: Vec<Value>,
}

impl Reader {
    pub(super) fn new() -> Self {
        Self {
            structs: structs(),
            spent_bytes: 0,
            dictionary: Vec::new(),
        }
    }

    /// Reads a page, which may have at most `missing` values. A dictionary page is stored instead.
    pub(super) fn page(
        &mut self,
        column: &Column,
        codec: &str,
        missing: usize,
        input: &mut Input<'_, '_>,
    ) -> Result<Vec<Value>> {
        let mut ahead = Input::new(input.rest(), None);
        let header = self.read_struct("Page", &mut ahead);
        input.take(ahead.offset() as u64, "a header")?;
        let header = header
            .map_err(|it| input.error(format!("a page's header is invalid: {}", it.message)))?;
        let kind = symbol(&header, "type");
        let (name, contents) = match &*kind {
            "DATA_PAGE" => ("data", header.get("data")),
            "DATA_PAGE_V2" => ("data", header.get("data_v2")),
            "DICTIONARY_PAGE" => ("dictionary", header.get("dictionary")),
            _ => ("", None),
        };
        let contents = contents.ok_or_else(|| {
            unsupported(&format!("this page of type {kind}"), "data or a dictionary")
        })?;
        let (count, size) = (number(contents, "count")?, number(&header, "size")?);
        if name == "data" && count > missing {
            return Err(input.error("a page has more values than its row group"));
        }
        input.note(Role::Tag, || {
            format!("header of a {name} page, whose {count} values take the next {size} bytes")
        });
        let span = input.offset()..input.offset() + input.require(size as u64, "a page")?;
        let crc = Value::Int(crc32fast::hash(&input.rest()[..size]).cast_signed().into());
        if header.get("crc").is_some_and(|it| *it != crc) {
            return Err(Error::new("a page fails its checksum").at(span));
        }
        let encoding = symbol(contents, "encoding");
        input.delimited(size as u64, "a page", |input| match &*kind {
            "DICTIONARY_PAGE" if encoding.starts_with("PLAIN") => {
                self.spend(count, size_of::<Value>())?;
                self.dictionary =
                    self.inflated(codec, input, &mut |_, it| column.read_plain(it, count))?;
                Ok(Vec::new())
            }
            "DATA_PAGE" if !column.is_optional || symbol(contents, "levels") == "RLE" => self
                .inflated(codec, input, &mut |reader, input| {
                    let length = if column.is_optional {
                        read_length(input, "say which rows are null")?
                    } else {
                        0
                    };
                    let levels = read_levels(column, length, count, input)?;
                    reader.values(column, &encoding, &levels, input)
                }),
            "DATA_PAGE_V2" => {
                let levels = read_levels(
                    column,
                    number(contents, "levels_size")? as u64,
                    count,
                    input,
                )?;
                let is_plain = contents.get("is_compressed") == Some(&Value::Bool(false))
                    || input.rest().is_empty();
                let codec = if is_plain { "UNCOMPRESSED" } else { codec };
                self.inflated(codec, input, &mut |reader, it| {
                    reader.values(column, &encoding, &levels, it)
                })
            }
            _ => Err(unsupported(
                &format!("this encoding of a {name} page"),
                "a plain dictionary, and RLE for nulls",
            )),
        })
    }

    /// Decompresses the rest of a page and passes it to `read`. Compressed data gets a single annotation.
    fn inflated(
        &mut self,
        codec: &str,
        input: &mut Input<'_, '_>,
        read: &mut dyn FnMut(&mut Self, &mut Input<'_, '_>) -> Result<Vec<Value>>,
    ) -> Result<Vec<Value>> {
        match codec {
            "UNCOMPRESSED" => read(self, input),
            "SNAPPY" => {
                let data = input.take(input.rest().len() as u64, "a page")?;
                let span = input.offset() - data.len()..input.offset();
                let damaged = |_| Error::new("a page is not valid Snappy data").at(span.clone());
                self.spend(snap::raw::decompress_len(data).map_err(damaged)?, 1)?;
                let data = snap::raw::Decoder::new()
                    .decompress_vec(data)
                    .map_err(damaged)?;
                let (values, inner) = Input::explain(&data, |it| read(self, it));
                let values = values.map_err(|it| it.at(span))?;
                let inner = Vec::from_iter(inner.iter().take(6).map(|it| &*it.meaning));
                input.note(Role::Data, || {
                    format!("compressed with Snappy: {}", inner.join("; "))
                });
                Ok(values)
            }
            other => Err(unsupported(&format!("the codec {other}"), "SNAPPY or none")),
        }
    }

    /// Reads the values of the rows whose level is 1, and gives the other rows null.
    fn values(
        &mut self,
        column: &Column,
        encoding: &str,
        levels: &[u32],
        input: &mut Input<'_, '_>,
    ) -> Result<Vec<Value>> {
        let count = levels.iter().filter(|it| **it == 1).count();
        let values = match encoding {
            _ if count == 0 => Vec::new(),
            "PLAIN" => column.read_plain(input, count)?,
            "PLAIN_DICTIONARY" | "RLE_DICTIONARY" => self.look_up(input, count)?,
            "RLE" => {
                let length = read_length(input, "hold booleans")?;
                let bits = input.delimited(length, "the booleans", |it| {
                    runs::read(it, 1, count, &|it| (it == 1).to_string())
                })?;
                bits.into_iter()
                    .map(|it| column.value(&[it as u8]))
                    .collect::<Result<_>>()?
            }
            _ => {
                return Err(unsupported(
                    &format!("the encoding {encoding}"),
                    "PLAIN, RLE or a dictionary",
                ));
            }
        };
        skip(input, input.rest().len())?;
        let mut values = values.into_iter();
        Ok(Vec::from_iter(levels.iter().filter_map(|it| {
            if *it == 1 {
                values.next()
            } else {
                Some(Value::Null)
            }
        })))
    }

    /// Reads positions in the dictionary, and returns their values.
    fn look_up(&mut self, input: &mut Input<'_, '_>, count: usize) -> Result<Vec<Value>> {
        let (start, mut values) = (input.offset(), Vec::new());
        let describe = |it: u32| {
            self.dictionary
                .get(it as usize)
                .map(Value::to_string)
                .unwrap_or_default()
        };
        for position in runs::read_with_width(input, count, &describe)? {
            let error = || {
                Error::new(format!("the dictionary has no position {position}"))
                    .at(start..input.offset())
            };
            let value = self
                .dictionary
                .get(position as usize)
                .ok_or_else(error)?
                .clone();
            self.spend(
                1,
                match &value {
                    Value::String(it) => it.len(),
                    Value::Bytes(it) => it.len(),
                    _ => 0,
                },
            )?;
            values.push(value);
        }
        Ok(values)
    }

    pub(super) fn read_struct(&self, name: &str, input: &mut Input<'_, '_>) -> Result<Value> {
        thrift::read_struct(
            Format::ThriftCompact,
            Some(self.structs.root(Some(name))?),
            input,
        )
    }

    pub(super) fn spend(&mut self, count: usize, bytes: usize) -> Result<()> {
        self.spent_bytes = self.spent_bytes.saturating_add(count.saturating_mul(bytes));
        if self.spent_bytes > MEMORY_BYTES_MAX {
            return Err(
                Error::new("the table is too large").expected("rows that fit in 512 MiB of memory")
            );
        }
        Ok(())
    }
}

fn read_length(input: &mut Input<'_, '_>, purpose: &str) -> Result<u64> {
    let length = u32::from_le_bytes(input.array("a length")?);
    input.note(Role::Length, || format!("{length} bytes {purpose}"));
    Ok(length.into())
}

fn read_levels(
    column: &Column,
    length: u64,
    count: usize,
    input: &mut Input<'_, '_>,
) -> Result<Vec<u32>> {
    let describe = |it| if it == 0 { "null" } else { "present" }.to_owned();
    input.delimited(length, "the nulls", |it| {
        if column.is_optional {
            runs::read(it, 1, count, &describe)
        } else {
            Ok(vec![1; count])
        }
    })
}
