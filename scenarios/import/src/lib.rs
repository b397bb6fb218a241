#![doc = include_str!("../README.md")]
//!
//! Histories that other programs wrote, as [`History`]: what `seedbed check` reads.
//!
//! ```text
//!  bytes ──► encoding ──► lines ─┬─► native ────┐
//!                         forms ─┤              ├─► timeline ──► Builder ──► Imported: the history, and the line of each event
//!                         {…} {…}├─► jepsen ────┘                   ▲
//!                                └─► porcupine ─────────────────────┘   (all operations first: they are ordered by their times)
//! ```
//!
//! Three [formats](Format) are read: the native one, an event each in JSON; the operations of Jepsen, in EDN or as its
//! `history.txt` has them; and those of Porcupine, in JSON. Which one it is shows in how the file begins. The book's page on
//! histories is the specification; what is decided there and enforced here:
//!
//! - **Nothing is guessed.** Two open operations of one process, an end without a beginning, a process that goes on after
//!   an outcome that nobody knows, a function that no model knows, a value of the wrong shape, a file that ends half-way:
//!   each is a [`Diagnostic`] with line, column and what was expected, and never a verdict. Only the first mistake is told:
//!   what follows a missing line is mostly its echo.
//! - **Unknown fields are skipped and remembered**, so that `check` can name them beside a violation.
//! - **Unknown outcomes stay possible.** What never ends stays open in the history.
//! - **Order is that of the lines**, as long as their times agree. [Else](timeline) events are sorted by time.
//! - **Keys may stand in values**, as in Jepsen's independent tests. [How operations begin](tuples) says whether they do.
//! - **Streaming.** The reader takes bytes in pieces of any length and holds one line or one operation at a time, besides
//!   the history itself; it never sees a file. A line or operation is at most [`PIECE_BYTES_MAX`] long.
//!
//! What real tools do and this does not: Jepsen's transactions are refused, and Knossos's tagged logs are not read.

mod builder;
mod detect;
mod edn;
mod event;
mod finals;
mod forms;
mod functions;
mod ignored;
mod jepsen;
mod json;
mod lines;
mod native;
mod porcupine;
#[cfg(test)]
mod tests;
mod timeline;
mod tuples;

use std::sync::Arc;

use seedbed_checkers::checkers::NullRead;
use seedbed_checkers::history::{Function, History, Place, Value};
use seedbed_sim::Instant;
use seedbed_text::diagnostic::{Diagnostic, Origin, Problem};
use seedbed_text::encoding::Decoder;

pub use finals::read_finals;
#[doc(hidden)]
pub use ignored::IgnoredField;
pub use json::read_value;

use detect::{Cut, End, Shape};
use forms::{Dialect, Forms};
use ignored::IgnoredFields;
use lines::Lines;

/// The version of the native format that this program reads.
pub const SCHEMA: u64 = seedbed_checkers::history::SCHEMA;

/// The longest line or operation, in bytes.
pub const PIECE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// What is wrong with a file, and where. Boxed, since it is large and rare.
pub type ImportError = Box<Diagnostic>;

/// The format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// JSON Lines, an event each: the native one.
    Native,
    /// The operations of Jepsen, in EDN.
    Jepsen,
    /// Operations as Porcupine has them, in JSON: `{client, input, output, call, return}`.
    Porcupine,
}

impl Format {
    /// Its name, as the command line has it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Native => "native",
            Self::Jepsen => "jepsen",
            Self::Porcupine => "porcupine",
        }
    }
}

/// What `add` means: other systems say it of numbers and of sets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Add {
    /// Adding to a number, as `add` of the native format does.
    #[default]
    Amount,
    /// Inserting into a set, as `:add` of Jepsen's set tests does.
    Element,
}

/// What is known of a file besides its content.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Hints {
    /// Its format; found out unless given.
    pub format: Option<Format>,
    /// What `add` means in it.
    pub add: Add,
}

/// A line about the system's faults and not about a client: Jepsen's nemesis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultMark {
    /// Its line, from 1.
    pub line: usize,
    /// The place of the event that comes next in the history.
    pub before: Place,
    /// When.
    pub at: Instant,
    /// What the line says: `start-partition {"n1" #{"n2"}}`.
    pub what: String,
}

/// A history that was read.
#[derive(Clone, Debug)]
pub struct Imported {
    /// The history. An event's [`EventId`](seedbed_sim::EventId) is the number of its line. Where the file has no times,
    /// the line of an event is its time, in milliseconds.
    pub history: History,
    /// The format that it had.
    pub format: Format,
    /// Whether the file says when things happened, and not only in which order.
    pub has_times: bool,
    /// The faults that it tells of, in order.
    pub faults: Vec<FaultMark>,
    lines: Vec<u64>,
    conventions: Conventions,
    ignored: IgnoredFields,
}

/// What answers mean in a file, where that depends on who wrote it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Conventions {
    /// Reads of nothing say nothing, as in Knossos's models.
    null_read_says_nothing: bool,
    /// An absent key and the empty text are the same, as in Porcupine's key-value model: both are nothing here.
    empty_text_is_nothing: bool,
}

impl Imported {
    /// The line of the event at a place, from 1. Both ends of an operation of Porcupine's stand on one line.
    ///
    /// # Panics
    /// When there is no such event.
    pub fn line(&self, place: Place) -> usize {
        self.lines[place.0 as usize] as usize
    }

    /// The line of each event, by its place.
    pub fn lines(&self) -> &[u64] {
        &self.lines
    }

    /// The fields of clients' events that were not read, in the order of their first appearance.
    #[doc(hidden)]
    pub fn ignored_fields(&self) -> &[IgnoredField] {
        &self.ignored.0
    }

    /// What a read says that returned nothing, by the rules of whoever wrote the file. In Jepsen's histories it says nothing at
    /// all: Knossos's models take a read of nil for one whose result nobody knows. A dequeue of nothing found an empty queue
    /// there too.
    pub fn null_read(&self) -> NullRead {
        let mut operations = self.history.operations();
        if self.conventions.null_read_says_nothing
            && !operations.any(|it| it.function == Function::Dequeue)
        {
            NullRead::Any
        } else {
            NullRead::Initial
        }
    }

    /// A value as this history has it: where the empty text means that a key is absent, it is `None`.
    pub fn normal(&self, value: Option<Value>) -> Option<Value> {
        let is_nothing = |value: &Value| value.as_text() == Some("");
        value.filter(|value| !(self.conventions.empty_text_is_nothing && is_nothing(value)))
    }
}

/// Reads a history from pieces of a file.
#[derive(Debug)]
pub struct Reader {
    file: Arc<str>,
    hints: Hints,
    decoder: Decoder,
    stage: Stage,
}

#[derive(Debug)]
enum Stage {
    /// Nobody knows the format yet: what came so far.
    Detecting(Vec<u8>),
    Reading(Pieces, Events),
}

/// A file that is being cut into events or operations.
#[derive(Debug)]
enum Pieces {
    Lines(Lines),
    Forms(Forms),
}

/// What the pieces of a file become.
#[derive(Debug)]
enum Events {
    Native(Box<native::Reader>),
    Jepsen(Box<jepsen::Reader>),
    Porcupine(Box<porcupine::Reader>),
}

/// Reads a whole file that is in memory. `file` is what messages call it; its ending helps to find the format.
///
/// # Errors
/// With the first thing that is wrong with it.
pub fn read(file: &str, hints: Hints, bytes: &[u8]) -> Result<Imported, ImportError> {
    let mut reader = Reader::new(file, hints);
    reader.feed(bytes)?;
    reader.finish()
}

impl Reader {
    /// Begins with a file. `file` is what messages call it; its ending helps to find the format.
    pub fn new(file: &str, hints: Hints) -> Self {
        let ending = || file.ends_with(".edn").then_some(Format::Jepsen);
        Self {
            file: file.into(),
            hints: Hints {
                format: hints.format.or_else(ending),
                ..hints
            },
            decoder: Decoder::default(),
            stage: Stage::Detecting(Vec::new()),
        }
    }

    /// Takes the next bytes, however many.
    ///
    /// # Errors
    /// With the first thing that is wrong. There is no going on after it.
    pub fn feed(&mut self, bytes: &[u8]) -> Result<(), ImportError> {
        let text = self.decoder.feed(bytes);
        let text = text.map_err(|error| Box::new(error.in_file(&self.file)))?;
        self.feed_text(&text)
            .map_err(|mistake| mistake.told(&self.file))
    }

    fn feed_text(&mut self, text: &[u8]) -> Result<(), Box<Mistake>> {
        match &mut self.stage {
            Stage::Detecting(seen) => {
                seen.extend_from_slice(text);
                match detect::shape(seen, self.hints.format, End::NotYet)? {
                    Some(shape) => self.begin(shape),
                    None => Ok(()),
                }
            }
            Stage::Reading(pieces, events) => pieces
                .feed(text, |piece, origin| events.take(piece, origin))
                .map_err(|mistake| events.first_mistake(mistake)),
        }
    }

    /// The format is known: reads what came so far.
    fn begin(&mut self, (format, cut): Shape) -> Result<(), Box<Mistake>> {
        let reading = Stage::Reading(Pieces::new(format, cut), Events::new(format, self.hints));
        match std::mem::replace(&mut self.stage, reading) {
            Stage::Detecting(seen) => self.feed_text(&seen),
            Stage::Reading(..) => unreachable!("the format is found once"),
        }
    }

    /// The file is at its end.
    ///
    /// # Errors
    /// When it ends too early, holds nothing, or its operations do not fit each other.
    pub fn finish(mut self) -> Result<Imported, ImportError> {
        let rest = std::mem::take(&mut self.decoder).finish();
        let rest = rest.map_err(|error| Box::new(error.in_file(&self.file)))?;
        let file = self.file.clone();
        self.finish_text(&rest)
            .map_err(|mistake| mistake.told(&file))
    }

    fn finish_text(mut self, rest: &[u8]) -> Result<Imported, Box<Mistake>> {
        self.feed_text(rest)?;
        if let Stage::Detecting(seen) = &self.stage {
            let shape = detect::shape(seen, self.hints.format, End::Here)?;
            self.begin(shape.unwrap_or((Format::Native, Cut::Lines)))?;
        }
        let Stage::Reading(pieces, mut events) = self.stage else {
            unreachable!("the format was just decided");
        };
        let end = pieces
            .finish(|piece, origin| events.take(piece, origin))
            .map_err(|mistake| events.first_mistake(mistake))?;
        events.finish(end)
    }
}

impl Pieces {
    fn new(format: Format, cut: Cut) -> Self {
        match (cut, format) {
            (Cut::Lines, _) => Self::Lines(Lines::default()),
            (Cut::Forms, Format::Jepsen) => Self::Forms(Forms::new(Dialect::Edn)),
            (Cut::Forms, _) => Self::Forms(Forms::new(Dialect::Json)),
        }
    }

    fn feed(
        &mut self,
        text: &[u8],
        take: impl FnMut(&str, Origin) -> Result<(), Box<Mistake>>,
    ) -> Result<(), Box<Mistake>> {
        match self {
            Self::Lines(lines) => lines.feed(text, take),
            Self::Forms(forms) => forms.feed(text, take),
        }
    }

    /// Returns where the text ends.
    fn finish(
        self,
        take: impl FnMut(&str, Origin) -> Result<(), Box<Mistake>>,
    ) -> Result<Origin, Box<Mistake>> {
        match self {
            Self::Lines(lines) => lines.finish(take),
            Self::Forms(forms) => forms.finish(),
        }
    }
}

impl Events {
    fn new(format: Format, hints: Hints) -> Self {
        match format {
            Format::Native => Self::Native(Box::new(native::Reader::new(hints))),
            Format::Jepsen => Self::Jepsen(Box::new(jepsen::Reader::new(hints))),
            Format::Porcupine => Self::Porcupine(Box::new(porcupine::Reader::new(hints))),
        }
    }

    fn take(&mut self, piece: &str, origin: Origin) -> Result<(), Box<Mistake>> {
        match self {
            Self::Native(reader) => reader.take(piece, origin),
            Self::Jepsen(reader) => reader.take(piece, origin),
            Self::Porcupine(reader) => reader
                .take(piece, origin)
                .map_err(|problem| Mistake::new(problem, piece, origin)),
        }
    }

    /// Which mistake is told: an earlier one may have waited for lines that did not come.
    fn first_mistake(&mut self, next: Box<Mistake>) -> Box<Mistake> {
        match self {
            Self::Native(reader) => reader.first_mistake(next),
            Self::Jepsen(reader) => reader.first_mistake(next),
            Self::Porcupine(_) => next,
        }
    }

    fn finish(self, end: Origin) -> Result<Imported, Box<Mistake>> {
        match self {
            Self::Native(reader) => reader.finish(end),
            Self::Jepsen(reader) => reader.finish(end),
            Self::Porcupine(reader) => reader.finish(end),
        }
    }
}

/// A problem with the piece of the file that it is in.
#[derive(Debug)]
struct Mistake {
    problem: Problem,
    piece: String,
    origin: Origin,
}

impl Mistake {
    fn new(problem: Problem, piece: &str, origin: Origin) -> Box<Self> {
        Box::new(Self {
            problem,
            piece: piece.to_owned(),
            origin,
        })
    }

    fn told(self, file: &str) -> ImportError {
        Box::new(self.problem.locate_in(file, &self.piece, self.origin))
    }
}
