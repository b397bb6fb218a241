//! Reads a trace file, and rejects any line that does not fit the schema or the lines before it.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::{FORMAT, Header, Line, SCHEMA};

/// The fields that every event has.
const COMMON_FIELDS: [&str; 7] = ["event", "at_ns", "cause", "node", "kind", "about", "text"];

/// The contents of a trace file.
#[deprecated(note = "read traces with a JSON library; `trace.schema.json` describes them")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TraceFile {
    /// The description of the run.
    pub header: Header,
    /// The events, in order.
    pub events: Vec<Line>,
}

/// A mistake in a trace file, with its position.
#[deprecated(note = "read traces with a JSON library; `trace.schema.json` describes them")]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{file}:{line}:{column}: {message}")]
pub struct TraceFileError {
    /// The file's name.
    pub file: String,
    /// The line, from 1.
    pub line: usize,
    /// The column, from 1.
    pub column: usize,
    /// A description of the error and of what was expected.
    pub message: String,
}

/// Reads a trace file. Error messages call it `name`.
///
/// # Errors
/// Returns the first line that is malformed or contradicts an earlier line.
#[deprecated(note = "read traces with a JSON library; `trace.schema.json` describes them")]
pub fn read(name: &str, text: &str) -> Result<TraceFile, TraceFileError> {
    let mut lines = text.lines();
    let mut source = SourceLine {
        file: name,
        number: 1,
        text: lines.next().unwrap_or_default(),
    };
    let header = source.header()?;
    let mut events: Vec<Line> = Vec::new();
    for text in lines {
        source.number += 1;
        source.text = text;
        let event = source.parse()?;
        source.check_order(&event, events.last())?;
        source.check_fields(&event)?;
        source.check_nodes(&event, &header)?;
        events.push(event);
    }
    if events.len() as u64 != header.events {
        let (found, expected) = (events.len(), header.events);
        let message = format!("the file ends after {found} events; expected {expected}");
        return Err(source.error(1, message));
    }
    Ok(TraceFile { header, events })
}

struct SourceLine<'a> {
    file: &'a str,
    number: usize,
    text: &'a str,
}

impl SourceLine<'_> {
    /// Checks the format and its version first, because another version may have other fields.
    fn header(&self) -> Result<Header, TraceFileError> {
        let json: Value = self.parse()?;
        self.require(json["format"] == FORMAT, "format", || {
            format!("expected a header with `\"format\":\"{FORMAT}\"`")
        })?;
        self.require(json["schema"] == SCHEMA, "schema", || {
            format!("expected version {SCHEMA} of the schema")
        })?;
        self.parse()
    }

    fn parse<T: DeserializeOwned>(&self) -> Result<T, TraceFileError> {
        serde_json::from_str(self.text).map_err(|error| {
            let mut message = error.to_string();
            message.truncate(message.rfind(" at line ").unwrap_or(message.len()));
            self.error(error.column().max(1), message)
        })
    }

    fn check_order(&self, event: &Line, previous: Option<&Line>) -> Result<(), TraceFileError> {
        let (number, earliest) = previous.map_or((1, 0), |it| (it.event + 1, it.at_ns));
        self.require(event.event == number, "event", || {
            format!("expected event {number}")
        })?;
        self.require(event.at_ns >= earliest, "at_ns", || {
            format!("expected a time of at least {earliest} ns")
        })?;
        self.require(event.cause < number, "cause", || {
            format!("expected a cause before event {number}")
        })
    }

    fn check_fields(&self, event: &Line) -> Result<(), TraceFileError> {
        let json = serde_json::to_value(event).expect("a line holds only numbers and strings");
        let (kind, expected) = (&json["kind"], event.kind.fields());
        for field in expected {
            self.require(json.get(field).is_some(), "kind", || {
                format!("a line of kind {kind} needs the field `{field}`")
            })?;
        }
        for field in json.as_object().expect("a line is an object").keys() {
            let field = field.as_str();
            let is_known = expected.contains(&field) || COMMON_FIELDS.contains(&field);
            self.require(is_known, field, || {
                format!("a line of kind {kind} has no field `{field}`")
            })?;
        }
        Ok(())
    }

    fn check_nodes(&self, event: &Line, header: &Header) -> Result<(), TraceFileError> {
        let is_consistent = event.node.is_none() == event.kind.is_of_the_world();
        self.require(is_consistent, "node", || {
            "expected null for the start or end of a fault, and a name otherwise".to_owned()
        })?;
        for (field, name) in [("node", &event.node), ("peer", &event.peer)] {
            let Some(name) = name else { continue };
            let is_known = header.nodes.iter().any(|node| node.name == *name);
            self.require(is_known, field, || {
                format!("expected a node from the header, found {name:?}")
            })?;
        }
        Ok(())
    }

    /// Returns an error at the column of `field` unless `condition` holds.
    fn require(
        &self,
        condition: bool,
        field: &str,
        message: impl FnOnce() -> String,
    ) -> Result<(), TraceFileError> {
        if condition {
            return Ok(());
        }
        let offset = self.text.find(&format!("\"{field}\":")).unwrap_or(0);
        Err(self.error(self.text[..offset].chars().count() + 1, message()))
    }

    fn error(&self, column: usize, message: String) -> TraceFileError {
        TraceFileError {
            file: self.file.to_owned(),
            line: self.number,
            column,
            message,
        }
    }
}
