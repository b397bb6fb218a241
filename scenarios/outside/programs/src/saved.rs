//! A record as JSON Lines: a header, and then one line for each step.
//!
//! ```text
//! {"seedbed_record":1,"tier":"exact","edition":5}
//! {"from":0,"at":0,"wall":1489622400000000000,"event":{"start":{"node":"n0","seed":7}}}
//! {"from":1,"at":5,"wall":1489622400000000005,"event":{"line":"ping"},"lines":["pong"]}
//! ```
//!
//! Steps are numbered from 1, and `from` is the number of the preceding step, or 0. Times are in
//! nanoseconds.

use std::borrow::Cow;
use std::convert::Infallible;
use std::sync::Arc;

use seedbed_sim::{Span, WallTime};
use serde::{Deserialize, Serialize};

use crate::record::Step;
use crate::{Boot, Event, Input, Output, Position, Problem, Record, Remark, Segment, Tier};

const VERSION: u32 = 1;
const PIECE_BYTES: usize = 1 << 18;

/// The reason why a text is not a saved record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {message}")]
#[non_exhaustive]
pub struct LoadError {
    /// The line, counted from 1.
    pub line: usize,
    /// The column, counted from 1.
    pub column: usize,
    /// A description of what was expected.
    pub message: String,
}

#[derive(Serialize, Deserialize)]
struct Header {
    seedbed_record: u32,
    tier: Tier,
    /// Records of the first four editions lack it, and show theirs in their first step.
    edition: Option<u8>,
}

#[derive(Serialize, Deserialize)]
struct Row<'a> {
    from: usize,
    at: u64,
    wall: u64,
    event: SavedEvent<'a>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    lines: Vec<Cow<'a, str>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    log: Vec<Cow<'a, str>>,
    #[serde(default)]
    elapsed: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    wake_at: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<Problem>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<Remark>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum SavedEvent<'a> {
    Start { node: String, seed: u64 },
    Boot(Boot),
    Line(Cow<'a, str>),
    Wake,
    Close,
    Segment(Segment),
    Step(u8),
}

impl Record {
    /// Returns all known steps as JSON Lines.
    pub fn save(&self) -> String {
        let mut bytes = Vec::new();
        let Ok(()) = self.save_to::<Infallible>(&mut |piece| {
            bytes.extend_from_slice(piece);
            Ok(())
        });
        String::from_utf8(bytes).expect("JSON is text")
    }

    /// Passes the text of [`save`](Self::save) to `write`, piece by piece.
    pub fn save_to<E>(&self, write: &mut dyn FnMut(&[u8]) -> Result<(), E>) -> Result<(), E> {
        let mut piece = Vec::new();
        push_line(
            &mut piece,
            &Header {
                seedbed_record: VERSION,
                tier: self.tier(),
                edition: Some(self.edition),
            },
        );
        for step in &self.tree().steps {
            push_step(&mut piece, step);
            if piece.len() >= PIECE_BYTES {
                write(&piece)?;
                piece.clear();
            }
        }
        write(&piece)
    }

    /// Reads the text of [`Self::save`]. The record has no program, so it only replays.
    pub fn load(text: &str) -> Result<Self, LoadError> {
        let mut lines = text.lines();
        let header: Header = parse(1, lines.next().unwrap_or_default())?;
        if header.seedbed_record != VERSION {
            let found = header.seedbed_record;
            return Err(error(
                1,
                format!("expected a record of version {VERSION}, found version {found}"),
            ));
        }
        if let Some(found) = header
            .edition
            .filter(|edition| !(1..=Self::EDITION).contains(edition))
        {
            let latest = Self::EDITION;
            return Err(error(
                1,
                format!("expected an edition from 1 to {latest}, found {found}"),
            ));
        }
        let mut record = Self::without_program(header.tier);
        let mut positions = vec![Position::ROOT];
        for (number, line) in (2..).zip(lines) {
            let row: Row<'_> = parse(number, line)?;
            let from = positions.get(row.from).ok_or_else(|| {
                let message = format!("expected an earlier step in `from`, found {}", row.from);
                error(number, message)
            })?;
            let step = row.into_step(*from);
            let to = from.after(&step.input);
            record.tree().insert(to, step);
            positions.push(to);
        }
        let shown = (record.tree().steps.first()).map(|step| edition_of(&step.input.event));
        record.edition = header.edition.or(shown).unwrap_or(Self::EDITION);
        Ok(record)
    }
}

/// Returns the edition of a record that states none, given the event that starts its first node.
fn edition_of(start: &Event) -> u8 {
    match start {
        Event::Boot(boot) if boot.edition.is_some() => 4,
        Event::Boot(boot) if boot.network.is_some() => 3,
        Event::Boot(_) => 2,
        _ => 1,
    }
}

fn push_step(text: &mut Vec<u8>, step: &Step) {
    push_line(text, &Row::new(step.parent.map_or(0, |it| it + 1), step));
}

fn push_line(text: &mut Vec<u8>, value: &impl Serialize) {
    serde_json::to_writer(&mut *text, value).expect("it has only numbers and strings");
    text.push(b'\n');
}

fn parse<'a, T: Deserialize<'a>>(line: usize, text: &'a str) -> Result<T, LoadError> {
    serde_json::from_str(text).map_err(|cause| {
        let message = cause.to_string();
        let message = message
            .rsplit_once(" at line ")
            .map_or(&*message, |it| it.0);
        LoadError {
            column: cause.column().max(1),
            ..error(line, message.to_owned())
        }
    })
}

fn error(line: usize, message: String) -> LoadError {
    LoadError {
        line,
        column: 1,
        message,
    }
}

impl<'a> Row<'a> {
    fn new(
        from: usize,
        Step {
            input,
            output,
            remarks,
            ..
        }: &'a Step,
    ) -> Self {
        let strings = |lines: &'a [Arc<str>]| lines.iter().map(|it| Cow::from(&**it)).collect();
        Self {
            from,
            at: input.at.as_nanos(),
            wall: input.wall.as_nanos(),
            event: match &input.event {
                Event::Start { node, seed } => SavedEvent::Start {
                    node: node.to_string(),
                    seed: *seed,
                },
                Event::Line(line) => SavedEvent::Line(Cow::from(&**line)),
                Event::Boot(boot) => SavedEvent::Boot(boot.clone()),
                Event::Wake => SavedEvent::Wake,
                Event::Close => SavedEvent::Close,
                Event::Step(index) => SavedEvent::Step(*index),
                Event::Segment(it) => SavedEvent::Segment(it.clone()),
            },
            lines: strings(&output.lines),
            log: strings(&output.log),
            elapsed: output.elapsed.as_nanos(),
            wake_at: output.wake_at.map(Span::as_nanos),
            problem: output.problem.clone(),
            remarks: remarks.clone(),
        }
    }

    fn into_step(self, from: Position) -> Step {
        let shared = |lines: Vec<Cow<'_, str>>| lines.into_iter().map(Arc::from).collect();
        let input = Input {
            at: Span::from_nanos(self.at),
            wall: WallTime::from_nanos(self.wall),
            event: match self.event {
                SavedEvent::Start { node, seed } => Event::Start {
                    node: node.into(),
                    seed,
                },
                SavedEvent::Line(line) => Event::Line(line.into()),
                SavedEvent::Boot(boot) => Event::Boot(boot),
                SavedEvent::Wake => Event::Wake,
                SavedEvent::Close => Event::Close,
                SavedEvent::Step(index) => Event::Step(index),
                SavedEvent::Segment(it) => Event::Segment(it),
            },
        };
        let output = Output {
            lines: shared(self.lines),
            log: shared(self.log),
            elapsed: Span::from_nanos(self.elapsed),
            wake_at: self.wake_at.map(Span::from_nanos),
            problem: self.problem,
        };
        Step {
            from,
            parent: None,
            input,
            output: Arc::new(output),
            remarks: self.remarks,
            work: 0,
        }
    }
}
