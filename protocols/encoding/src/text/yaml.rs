//! Reads YAML as the JSON that it stands for, with the position of every value.

use seedbed_ordered::{SortedMap, SortedSet};
use yaml_rust2::Yaml;
use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::{Marker, TScalarStyle};

use super::tree::{Content, Member, Node};
use crate::error::{Error, Result};
use crate::input::{DEPTH_MAX, too_deep};
use crate::value::Value;

/// The most bytes that anchors and aliases may copy, with each value counted as 16.
const COPIED_BYTES_MAX: usize = 64 << 20;

/// Parses a file with one document.
pub(crate) fn parse(text: &str) -> Result<Node> {
    let mut reader = Reader {
        text,
        parser: Parser::new_from_str(text),
        cursor: (1, 0, 0),
        anchors: SortedMap::new(),
        copied: 0,
    };
    let mut document: Option<Node> = None;
    loop {
        match reader.next()? {
            (Event::StreamEnd, _) => break,
            (Event::StreamStart | Event::DocumentStart | Event::DocumentEnd, _) => {}
            first => match reader.node(first, 0)? {
                node if matches!(node.content, Content::Scalar(Value::Null)) => {}
                node if document.is_none() => document = Some(node),
                node => {
                    let error = Error::new("this is a second document").at(node.span);
                    return Err(error.expected("one document in each file"));
                }
            },
        }
    }
    document.ok_or_else(|| Error::new("the file is empty").at(0..0).expected("YAML"))
}

struct Reader<'a> {
    text: &'a str,
    parser: Parser<std::str::Chars<'a>>,
    /// The line, the column and the offset of the last marker.
    cursor: (usize, usize, usize),
    anchors: SortedMap<usize, Node>,
    copied: usize,
}

impl Reader<'_> {
    fn next(&mut self) -> Result<(Event, usize)> {
        match self.parser.next_token() {
            Ok((event, marker)) => Ok((event, self.offset(marker))),
            Err(error) => {
                let at = self.offset(*error.marker());
                Err(Error::new(error.info()).at(at..at).expected("YAML"))
            }
        }
    }

    /// Converts a line and a column to an offset, by moving from the last marker.
    fn offset(&mut self, marker: Marker) -> usize {
        let (line, column, offset) = &mut self.cursor;
        while (*line, *column) > (marker.line(), marker.col()) && *offset > 0 {
            let before = &self.text[..*offset];
            if *column > 0 {
                *offset -= before.chars().next_back().map_or(0, char::len_utf8);
                *column -= 1;
            } else {
                let before = before
                    .strip_suffix("\r\n")
                    .unwrap_or(&before[..*offset - 1]);
                *offset = before.rfind(['\n', '\r']).map_or(0, |it| it + 1);
                *line -= 1;
            }
        }
        while (*line, *column) < (marker.line(), marker.col()) {
            let rest = &self.text[*offset..];
            let Some(next) = rest.chars().next() else {
                break;
            };
            *offset += next.len_utf8() + usize::from(rest.starts_with("\r\n"));
            (*line, *column) = match next {
                '\n' | '\r' => (*line + 1, 0),
                _ => (*line, *column + 1),
            };
        }
        *offset
    }

    fn node(&mut self, (event, mut start): (Event, usize), depth: usize) -> Result<Node> {
        if depth == DEPTH_MAX {
            return Err(too_deep().at(start..start));
        }
        let (content, anchor) = match event {
            Event::Alias(anchor) => {
                let node = self.anchors.get(&anchor).cloned();
                let error = || Error::new("this alias is inside its anchor").at(start..start);
                let node = node.ok_or_else(error)?;
                return self.count_copy(&node, depth, start).map(|()| node);
            }
            Event::Scalar(text, TScalarStyle::Plain, anchor, tag)
                if tag.as_ref().is_none_or(|it| it.suffix != "str") =>
            {
                (Content::Scalar(plain(text)), anchor)
            }
            Event::Scalar(text, _, anchor, _) => (Content::Scalar(Value::String(text)), anchor),
            Event::SequenceStart(anchor, _) => (Content::Array(self.items(depth)?), anchor),
            Event::MappingStart(anchor, _) => {
                (Content::Object(self.members(depth, &mut start)?), anchor)
            }
            _ => return Err(Error::new("a value is missing").at(start..start)),
        };
        let node = Node {
            span: self.word(start),
            content,
        };
        if anchor != 0 {
            self.count_copy(&node, depth, start)?;
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn items(&mut self, depth: usize) -> Result<Vec<Node>> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd, _) => return Ok(items),
                first => items.push(self.node(first, depth + 1)?),
            }
        }
    }

    /// Reads a mapping. The parser puts its `start` after the first key, and this corrects that.
    fn members(&mut self, depth: usize, start: &mut usize) -> Result<Vec<Member>> {
        let (mut members, mut merged, mut names) = (Vec::new(), Vec::new(), SortedSet::new());
        loop {
            let (name, name_span) = match self.next()? {
                (Event::MappingEnd, _) => break,
                (Event::Scalar(name, ..), at) => (name, self.word(at)),
                (_, at) => {
                    let error = Error::new("this key is not a name").at(self.word(at));
                    return Err(error.expected("a string"));
                }
            };
            *start = name_span.start.min(*start);
            let first = self.next()?;
            let value = self.node(first, depth + 1)?;
            if name == "<<" {
                for source in value.array().unwrap_or(std::slice::from_ref(&value)) {
                    merged.extend_from_slice(source.object()?);
                }
            } else if names.insert(name.clone()) {
                members.push(Member {
                    name,
                    name_span,
                    value,
                });
            } else {
                let error = Error::new(format!("the name `{name}` is repeated"));
                return Err(error.at(name_span).expected("each name once"));
            }
        }
        members.extend(
            merged
                .into_iter()
                .filter(|it| names.insert(it.name.clone())),
        );
        Ok(members)
    }

    fn count_copy(&mut self, node: &Node, depth: usize, at: usize) -> Result<()> {
        self.copied += 16;
        if depth == DEPTH_MAX {
            return Err(too_deep().at(at..at));
        } else if self.copied > COPIED_BYTES_MAX {
            let error = Error::new("the aliases make the document too large").at(at..at);
            return Err(error.expected("at most 64 MiB of copies"));
        }
        match &node.content {
            Content::Scalar(value) => self.copied += value.as_str().map_or(0, str::len),
            Content::Array(items) => {
                (items.iter()).try_for_each(|it| self.count_copy(it, depth + 1, at))?;
            }
            Content::Object(members) => members.iter().try_for_each(|it| {
                self.copied += it.name.len();
                self.count_copy(&it.value, depth + 1, at)
            })?,
        }
        Ok(())
    }

    /// Returns the range of the word at an offset. The parser does not say where a value ends.
    fn word(&self, start: usize) -> std::ops::Range<usize> {
        let rest = self.text[start..].chars();
        let word = rest.take_while(|it| !it.is_whitespace() && !",:".contains(*it));
        start..start + word.take(80).map(char::len_utf8).sum::<usize>()
    }
}

/// Finds the type of a scalar without quotes, as in the core schema of YAML 1.2.
fn plain(text: String) -> Value {
    match Yaml::from_str(&text) {
        _ if ["Null", "NULL"].contains(&&*text) => Value::Null,
        Yaml::Null => Value::Null,
        Yaml::Boolean(flag) => Value::Bool(flag),
        Yaml::Integer(number) => Value::Int(number.into()),
        real => match (text.parse(), real.as_f64()) {
            (Ok(large), _) => Value::Int(large),
            (_, Some(number)) if number.is_finite() => Value::Float(number),
            _ => Value::String(text),
        },
    }
}
