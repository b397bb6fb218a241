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
    let header: Header = source.header()?;
    let mut events: Vec<Line> = Vec::new();
    for text in lines {
        source.number += 1;
        source.text = text;
        let event: Line = source.parse()?;
        let previous = events.last().map(|it| (it.event, it.at_ns));
        source.check_order((event.event, event.at_ns), event.cause, previous)?;
        source.check_fields(&event)?;
        source.check_nodes(&event, &header)?;
        events.push(event);
    }
    source.check_count(events.len(), header.events)?;
    Ok(TraceFile { header, events })
}

/// A line of a trace file, and the checks that every reader applies.
pub(crate) struct SourceLine<'a> {
    pub(crate) file: &'a str,
    pub(crate) number: usize,
    pub(crate) text: &'a str,
}

impl SourceLine<'_> {
    /// Checks the format and its version first, because another version may have other fields.
    pub(crate) fn header<H: DeserializeOwned>(&self) -> Result<H, TraceFileError> {
        let json: Value = self.parse()?;
        self.require(json["format"] == FORMAT, "format", || {
            format!("expected a header with `\"format\":\"{FORMAT}\"`")
        })?;
        self.require(json["schema"] == SCHEMA, "schema", || {
            format!("expected version {SCHEMA} of the schema")
        })?;
        self.parse()
    }

    pub(crate) fn parse<T: DeserializeOwned>(&self) -> Result<T, TraceFileError> {
        serde_json::from_str(self.text).map_err(|error| {
            let mut message = error.to_string();
            message.truncate(message.rfind(" at line ").unwrap_or(message.len()));
            self.error(error.column().max(1), message)
        })
    }

    /// Checks an event's number and time against those of the previous event, and its cause.
    pub(crate) fn check_order(
        &self,
        (event, at_ns): (u64, u64),
        cause: u64,
        previous: Option<(u64, u64)>,
    ) -> Result<(), TraceFileError> {
        let (number, earliest) = previous.map_or((1, 0), |(event, at_ns)| (event + 1, at_ns));
        self.require(event == number, "event", || {
            format!("expected event {number}")
        })?;
        self.require(at_ns >= earliest, "at_ns", || {
            format!("expected a time of at least {earliest} ns")
        })?;
        self.require(cause < number, "cause", || {
            format!("expected a cause before event {number}")
        })
    }

    /// Checks the number of events, after the last line.
    pub(crate) fn check_count(&self, found: usize, expected: u64) -> Result<(), TraceFileError> {
        if found as u64 == expected {
            return Ok(());
        }
        Err(self.error(
            1,
            format!("the file ends after {found} events; expected {expected}"),
        ))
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
        self.check_names([&event.node, &event.peer], &|name| {
            header.nodes.iter().any(|it| it.name == name)
        })
    }

    /// Checks an event's node and its peer.
    pub(crate) fn check_names(
        &self,
        names: [&Option<String>; 2],
        is_known: &dyn Fn(&str) -> bool,
    ) -> Result<(), TraceFileError> {
        for (field, name) in ["node", "peer"].into_iter().zip(names) {
            let Some(name) = name else { continue };
            self.require(is_known(name), field, || {
                format!("expected a node from the header, found {name:?}")
            })?;
        }
        Ok(())
    }

    /// Returns an error at the column of `field` unless `condition` holds.
    pub(crate) fn require(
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
