//! Rows as text: JSON Lines of `{"key":…,"value":…}`, or a table (CSV or TSV) with the columns `key` and `value`.
//!
//! Keys and values are text, or bytes in hexadecimal digits where that is asked for. Only the first mistake in a file is told, with its
//! line and column. Whoever loads a file reads it to its end before anything is made of it: a store that has half of a file is worse than one
//! that has nothing of it.

mod reader;
mod table;

use std::borrow::Cow;

use bytes::Bytes;
use seedbed_storage::KEY_BYTES_MAX;
use seedbed_text::diagnostic::{Diagnostic, Problem};
use seedbed_text::json::{find_field, syntax_problem};
use seedbed_text::near::{nearest, quoted};
use serde::Deserialize;

pub use reader::Reader;
pub use seedbed_storage::VALUE_BYTES_MAX;

/// What a line of JSON should be.
const OBJECT: &str = "`{\"key\": \"…\", \"value\": \"…\"}`";

/// The longest line, or row of CSV, in bytes. It holds the longest key and value even if JSON escapes each of their bytes as `\u0000`.
pub const LINE_BYTES_MAX: usize = 100 * 1024 * 1024;
const _: () = assert!(6 * (KEY_BYTES_MAX + VALUE_BYTES_MAX) + 1024 < LINE_BYTES_MAX);

/// A row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyValue {
    /// The key.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
}

/// How bytes are written as text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Spelling {
    /// As they are: they must be UTF-8.
    #[default]
    Text,
    /// As hexadecimal digits.
    Hex,
}

/// The form of a file of rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// A JSON object on each line.
    JsonLines,
    /// A table under a header. The header decides whether commas, semicolons or tabs separate its cells.
    Csv,
}

/// A form of table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Table {
    /// Commas between cells, and quotes around those that need them.
    Csv,
    /// Tabs between cells. A tab, a line's end and a backslash within one are written as `\\t`, `\\n`, `\\r` and `\\\\`.
    Tsv,
}

impl Table {
    const fn separator(self) -> char {
        match self {
            Self::Csv => ',',
            Self::Tsv => '\t',
        }
    }

    /// Its first line.
    pub fn header(self) -> String {
        format!("key{}value", self.separator())
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Line<'a> {
    #[serde(borrow)]
    key: Cow<'a, str>,
    #[serde(borrow)]
    value: Cow<'a, str>,
}

/// The same, where bytes that are no text have a field of their own.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BytesLine<'a> {
    #[serde(borrow, default)]
    key: Option<Cow<'a, str>>,
    #[serde(borrow, default)]
    key_hex: Option<Cow<'a, str>>,
    #[serde(borrow, default)]
    value: Option<Cow<'a, str>>,
    #[serde(borrow, default)]
    value_hex: Option<Cow<'a, str>>,
}

impl BytesLine<'_> {
    /// The row, if it makes sense.
    fn row(&self, spelling: Spelling) -> Option<KeyValue> {
        let bytes = |text: &Option<Cow<'_, str>>, hex: &Option<Cow<'_, str>>, max: usize| {
            let bytes = match (text, hex) {
                (Some(text), None) => unspell(text, spelling).ok()?,
                (None, Some(hex)) => unspell(hex, Spelling::Hex).ok()?,
                _ => return None,
            };
            (bytes.len() <= max).then(|| Bytes::from(bytes))
        };
        Some(KeyValue {
            key: bytes(&self.key, &self.key_hex, KEY_BYTES_MAX)?,
            value: bytes(&self.value, &self.value_hex, VALUE_BYTES_MAX)?,
        })
    }
}

/// Reads all rows. `file` is what messages call it.
///
/// # Errors
/// What is wrong with the first row that is bad, and where.
pub fn read(
    file: &str,
    bytes: &[u8],
    form: Form,
    spelling: Spelling,
) -> Result<Vec<KeyValue>, Box<Diagnostic>> {
    let mut whole = bytes.to_vec();
    let source = || Ok(std::mem::take(&mut whole));
    Reader::new(file, source, Some(form), spelling).collect()
}

/// A row as a line of JSON, without its end. What is no text stands there in hexadecimal digits: `{"key_hex":"ff","value":"1"}`.
pub fn line(key: &[u8], value: &[u8], spelling: Spelling) -> String {
    let mut line = Vec::new();
    push_line(key, value, spelling, &mut line);
    String::from_utf8(line).expect("JSON is text")
}

/// Pushes such a line to `out`.
pub fn push_line(key: &[u8], value: &[u8], spelling: Spelling, out: &mut Vec<u8>) {
    let fields = [
        (key, r#"{"key":"#, r#"{"key_hex":"#),
        (value, r#","value":"#, r#","value_hex":"#),
    ];
    for (bytes, as_text, as_hex) in fields {
        if spelling == Spelling::Text && is_plain_ascii(bytes) {
            out.extend_from_slice(as_text.as_bytes());
            out.push(b'"');
            out.extend_from_slice(bytes);
            out.push(b'"');
            continue;
        }
        match std::str::from_utf8(bytes) {
            Ok(text) if spelling == Spelling::Text => {
                out.extend_from_slice(as_text.as_bytes());
                push_quoted(text, out);
            }
            _ => {
                let name = match spelling {
                    Spelling::Text => as_hex,
                    Spelling::Hex => as_text,
                };
                out.extend_from_slice(name.as_bytes());
                push_quoted(&digits(bytes), out);
            }
        }
    }
    out.push(b'}');
}

/// Whether these bytes can stand between JSON's quotes as they are, and need no check for UTF-8.
fn is_plain_ascii(bytes: &[u8]) -> bool {
    let is_plain = |byte: &u8| (b' '..0x80).contains(byte) & (*byte != b'"') & (*byte != b'\\');
    // A block without branches is checked with a few vector instructions. The last block overlaps the one before it.
    let block = |block: &[u8; 16]| block.iter().fold(true, |all, byte| all & is_plain(byte));
    match bytes.last_chunk() {
        Some(last) => block(last) && bytes.as_chunks().0.iter().all(block),
        None => bytes.iter().all(is_plain),
    }
}

/// Pushes a text as a JSON string.
fn push_quoted(text: &str, out: &mut Vec<u8>) {
    serde_json::to_writer(out, text).expect("a vector takes any text");
}

/// A row of a table, without the end of its line.
///
/// # Errors
/// The key or the value is no text: which, and what helps.
pub fn cells(key: &[u8], value: &[u8], table: Table, spelling: Spelling) -> Result<String, String> {
    let cell = |bytes, what| {
        let text = spell(bytes, spelling).ok_or_else(|| {
            let shown = key.escape_ascii();
            format!("the {what} of the row \"{shown}\" is not text; --hex prints bytes as digits")
        })?;
        Ok::<_, String>(match table {
            // Without quotes, a row of two empty cells would be skipped when it is read.
            Table::Csv
                if text.contains([',', '"', '\n', '\r'])
                    || (key.is_empty() && value.is_empty()) =>
            {
                format!("\"{}\"", text.replace('"', "\"\""))
            }
            Table::Csv => text,
            Table::Tsv => text
                .replace('\\', "\\\\")
                .replace('\t', "\\t")
                .replace('\n', "\\n")
                .replace('\r', "\\r"),
        })
    };
    let separator = table.separator();
    Ok(format!(
        "{}{separator}{}",
        cell(key, "key")?,
        cell(value, "value")?
    ))
}

/// Bytes as text; `None` when they are none.
pub fn spell(bytes: &[u8], spelling: Spelling) -> Option<String> {
    match spelling {
        Spelling::Text => String::from_utf8(bytes.to_vec()).ok(),
        Spelling::Hex => Some(digits(bytes)),
    }
}

fn digits(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Text as bytes.
///
/// # Errors
/// What is wrong with it.
pub fn unspell(text: &str, spelling: Spelling) -> Result<Vec<u8>, String> {
    if spelling == Spelling::Text {
        return Ok(text.as_bytes().to_vec());
    }
    let digit = |byte: u8| (byte as char).to_digit(16);
    let byte = |pair: &[u8]| match pair {
        [high, low] => u8::try_from(digit(*high)? * 16 + digit(*low)?).ok(),
        _ => None,
    };
    let bytes: Option<Vec<u8>> = text.as_bytes().chunks(2).map(byte).collect();
    bytes.ok_or_else(|| {
        format!(
            "{} is not made of pairs of hexadecimal digits",
            quoted(text)
        )
    })
}

/// Makes a row, or says which of both is wrong: `false` for the key.
fn row(key: &str, value: &str, spelling: Spelling) -> Result<KeyValue, (bool, String)> {
    let bytes = |text, what: &str, max: usize| {
        let bytes = unspell(text, spelling)?;
        match bytes.len() {
            len if len > max => Err(format!(
                "the {what} has {len} bytes, but the limit is {max}"
            )),
            _ => Ok(Bytes::from(bytes)),
        }
    };
    Ok(KeyValue {
        key: bytes(key, "key", KEY_BYTES_MAX).map_err(|what| (false, what))?,
        value: bytes(value, "value", VALUE_BYTES_MAX).map_err(|what| (true, what))?,
    })
}

fn read_json_line(text: &str, spelling: Spelling) -> Result<KeyValue, Problem> {
    let line: Line<'_> = match serde_json::from_str(text) {
        Ok(line) => line,
        Err(error) => {
            let bytes: Result<BytesLine<'_>, _> = serde_json::from_str(text);
            let bytes = bytes.ok().and_then(|it| it.row(spelling));
            return bytes.ok_or_else(|| shape_problem(&error, text));
        }
    };
    row(&line.key, &line.value, spelling).map_err(|(is_value, what)| {
        let name = if is_value { "value" } else { "key" };
        let field = find_field(text, 0, |found| found == name);
        Problem::new(field.map_or(0..0, |field| field.value), what)
    })
}

/// What serde says, with what was expected and the field that is probably meant.
fn shape_problem(error: &serde_json::Error, text: &str) -> Problem {
    let message = error.to_string();
    let mut names = message.split('`').skip(1).step_by(2);
    let given = names.next().unwrap_or_default();
    if message.starts_with("unknown field") {
        let field = find_field(text, 0, |name| name == given);
        let near = nearest(given, ["key", "value"]);
        let what = format!("a row has no field {}", quoted(given));
        return Problem::new(field.map_or(0..0, |field| field.name), what)
            .expected(OBJECT)
            .did_you_mean(near);
    }
    if error.is_eof() {
        let end = text.trim_ascii_end().len();
        return Problem::new(end..end, "the line ends in the middle of a row").expected(OBJECT);
    }
    syntax_problem(error, text).expected(OBJECT)
}
