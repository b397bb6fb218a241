//! Seedbed's notation for values: JSON with exact integers and comments.
//!
//! Bytes are `{"$hex":"ff"}`, a map is a list of `[key, value]` pairs, and a float that is not
//! finite is `"NaN"`, `"Infinity"` or `"-Infinity"`. A record's unknown Protobuf fields are the
//! bytes in its member `$unknown`.

use std::ops::Range;

use super::json::quote;
use super::tree::{Content, Node};
use crate::error::{Error, Result};
use crate::value::{Path, Record, Step, Value};

const HEX: &str = "$hex";
const UNKNOWN: &str = "$unknown";

/// Reads a value. Maps and floats that are not finite need
/// [`Schema::conform`](crate::Schema::conform).
pub fn parse(text: &str) -> Result<Value> {
    from_node(&Node::parse(text)?)
}

/// Finds the value at `path` in a text that [`parse`] accepts, or the nearest value around it.
pub fn locate(text: &str, path: &Path) -> Range<usize> {
    let Ok(root) = Node::parse(text) else {
        return 0..0;
    };
    let mut node = &root;
    for step in &path.0 {
        let child = match (step, &node.content) {
            (Step::Field(name), _) => node.get(name),
            (Step::Index(index), Content::Array(items)) => items.get(*index),
            (Step::Index(index), Content::Object(all)) => all.get(*index).map(|it| &it.value),
            (Step::Index(_), Content::Scalar(_)) => None,
        };
        // A step with no counterpart may be a union's branch that the user left out.
        node = child.unwrap_or(node);
    }
    node.span.clone()
}

/// Writes a value on one line.
pub fn write(value: &Value) -> String {
    let mut text = String::new();
    Layout::of(value).write_flat(&mut text);
    text
}

/// Writes a value with indentation. Parts that fit in `width` columns stay on one line.
pub fn write_indented(value: &Value, width: usize) -> String {
    let mut text = String::new();
    Layout::of(value).write_indented(0, width, &mut text);
    text
}

/// Writes bytes as lower-case hexadecimal digits.
pub fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
    (digits.map(|it| char::from(b"0123456789abcdef"[usize::from(it)]))).collect()
}

/// Reads hexadecimal digits. White space, commas, colons, `0x` and `\x` may separate the bytes.
pub fn parse_hex(text: &str) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut rest = text;
    loop {
        rest = rest.trim_start_matches(|it: char| it.is_whitespace() || matches!(it, ',' | ':'));
        let prefixes = ["0x", "0X", "\\x"];
        rest = (prefixes.iter().find_map(|it| rest.strip_prefix(it))).unwrap_or(rest);
        let Some(first) = rest.chars().next() else {
            return Ok(bytes);
        };
        let pair = (rest.get(..2)).filter(|it| it.bytes().all(|it| it.is_ascii_hexdigit()));
        let Some(byte) = pair.and_then(|it| u8::from_str_radix(it, 16).ok()) else {
            let start = text.len() - rest.len();
            let error = Error::new("this is not a byte in hexadecimal");
            return Err((error.at(start..start + first.len_utf8()))
                .expected("two digits for each byte, such as `0a 06`"));
        };
        bytes.push(byte);
        rest = &rest[2..];
    }
}

fn from_node(node: &Node) -> Result<Value> {
    let members = match &node.content {
        Content::Scalar(value) => return Ok(value.clone()),
        Content::Array(items) => {
            return Ok(Value::List(
                items.iter().map(from_node).collect::<Result<_>>()?,
            ));
        }
        Content::Object(members) => members,
    };
    if let [only] = &members[..]
        && only.name == HEX
    {
        let bytes = parse_hex(only.value.string()?);
        return Ok(Value::Bytes(
            bytes.map_err(|it| it.at(only.value.span.clone()))?,
        ));
    }
    let mut record = Record::default();
    for member in members {
        match from_node(&member.value)? {
            Value::Bytes(bytes) if member.name == UNKNOWN => record.unknown = bytes,
            value => record.fields.push((member.name.clone(), value)),
        }
    }
    Ok(Value::Record(record))
}

/// The text of a value, before line breaks are chosen.
struct Layout {
    /// The text before the children: a member's name, and then a scalar or an opening bracket.
    head: String,
    children: Vec<Layout>,
    /// The closing bracket, if there is one.
    tail: &'static str,
    /// The number of characters that the value takes on one line.
    width: usize,
}

impl Layout {
    fn of(value: &Value) -> Self {
        let scalar = |text| Self::new(text, Vec::new(), "");
        let list = |items| Self::new("[".into(), items, "]");
        let bytes = |bytes| scalar(format!("{{\"{HEX}\": \"{}\"}}", hex(bytes)));
        match value {
            Value::Bytes(content) => bytes(content),
            Value::List(items) => list(items.iter().map(Self::of).collect()),
            Value::Map(entries) => {
                let pair = |(key, value): &(_, _)| list(vec![Self::of(key), Self::of(value)]);
                list(entries.iter().map(pair).collect())
            }
            Value::Record(record) => {
                let known = (record.fields.iter()).map(|(name, it)| Self::of(it).named(name));
                let unknown =
                    (!record.unknown.is_empty()).then(|| bytes(&record.unknown).named(UNKNOWN));
                Self::new("{".into(), known.chain(unknown).collect(), "}")
            }
            other => scalar(super::json::to_text(other).expect("JSON has every scalar")),
        }
    }

    fn new(head: String, children: Vec<Self>, tail: &'static str) -> Self {
        let inner: usize = children.iter().map(|it| it.width + ", ".len()).sum();
        Self {
            width: head.chars().count() + inner.saturating_sub(", ".len()) + tail.len(),
            head,
            children,
            tail,
        }
    }

    fn named(self, name: &str) -> Self {
        let mut head = String::new();
        quote(name, &mut head);
        Self::new(format!("{head}: {}", self.head), self.children, self.tail)
    }

    fn write_flat(&self, out: &mut String) {
        out.push_str(&self.head);
        for (index, child) in self.children.iter().enumerate() {
            out.push_str(if index == 0 { "" } else { ", " });
            child.write_flat(out);
        }
        out.push_str(self.tail);
    }

    fn write_indented(&self, indent: usize, width: usize, out: &mut String) {
        if self.children.is_empty() || indent + self.width < width {
            return self.write_flat(out);
        }
        out.push_str(&self.head);
        for (index, child) in self.children.iter().enumerate() {
            out.push_str(if index == 0 { "\n" } else { ",\n" });
            out.push_str(&" ".repeat(indent + 2));
            child.write_indented(indent + 2, width, out);
        }
        out.push_str(&format!("\n{}{}", " ".repeat(indent), self.tail));
    }
}
