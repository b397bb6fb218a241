//! Jepsen's operations, in EDN: `{:process 0, :type :invoke, :f :read, :value nil, :time 12, :index 0}`.
//!
//! One after the other or in one vector, as records (`#jepsen.history.Op{…}`) or plain maps; or as rows of a `history.txt`,
//! `0  :invoke  :read  nil`: process, type, function, value and error between tabs, or between blanks where somebody pasted
//! them. The error of a row may take several lines, of which the first is kept.
//!
//! What differs from the native format:
//! - **Independent keys.** Jepsen's `independent` puts the key into the value, `[k v]`, and a cas may be `[k old new]`.
//!   [How operations begin](super::tuples) says whether a file does so; where nothing does, a vector of two is a tuple. A `:key`
//!   of its own names the key too.
//! - **The nemesis** is kept as [marks](super::FaultMark) and is no part of the history.
//! - **Times** are stamped beside the order of events by older versions of Jepsen, so that one may be a little earlier than
//!   the one before: where events have an `:index`, that is their order, and an earlier time counts as the one before. A time
//!   of -1 is none.
//! - **A read of nil** says nothing, as in Knossos's models.
//! - What an end's `:value` repeats of an update is not looked at: tests put all kinds of things there.

use std::borrow::Cow;

use seedbed_checkers::history::Value;
use seedbed_text::diagnostic::{Origin, Problem};
use seedbed_text::near::{nearest, quoted};

use super::builder::Ends;
use super::edn::{self, Data, Node};
use super::event::{Event, Kind, Name, Part, Wrong};
use super::ignored::IgnoredFields;
use super::json::VALUES;
use super::native::unknown_kind;
use super::timeline::Timeline;
use super::tuples::{Sign, Tuples, sign};
use super::{Conventions, Format, Hints, Imported, Mistake, detect, functions};

/// The fields that mean something here.
const FIELDS: [&str; 9] = [
    ":process", ":type", ":f", ":value", ":time", ":index", ":error", ":node", ":key",
];

/// A row has the first four, and then the error.
const ROW: usize = 4;

/// The fields of an operation, in the order of [`FIELDS`].
type Fields<'n, 'a> = [Option<&'n Node<'a>>; FIELDS.len()];

/// Reads operations.
#[derive(Debug)]
pub(super) struct Reader {
    timeline: Timeline,
    tuples: Tuples,
    ignored: IgnoredFields,
    /// Whether the last row had an error, which the next lines may continue.
    is_in_error: bool,
}

impl Reader {
    pub(super) fn new(hints: Hints) -> Self {
        Self {
            timeline: Timeline::new(hints.add, Ends::SayAnything),
            tuples: Tuples::new("`[key value]`"),
            ignored: IgnoredFields::default(),
            is_in_error: false,
        }
    }

    /// Takes an operation, a row, or a further line of a row's error.
    pub(super) fn take(&mut self, text: &str, origin: Origin) -> Result<(), Box<Mistake>> {
        if self.is_in_error && !resembles_operation(text) {
            return Ok(());
        }
        self.is_in_error = has_error(text);
        self.take_operation(text, origin)
    }

    fn take_operation(&mut self, text: &str, origin: Origin) -> Result<(), Box<Mistake>> {
        let wrong = |problem| Mistake::new(problem, text, origin);
        if !text.trim_start().starts_with(['{', '#']) {
            let (nodes, error) = row(text).map_err(wrong)?;
            let mut fields: Fields<'_, '_> = Default::default();
            for (field, node) in fields.iter_mut().zip(&nodes) {
                *field = Some(node);
            }
            fields[6] = error.as_ref();
            let whole = 0..text.len();
            return self.take_fields(&Spans { whole, fields }, &[], text, origin);
        }
        let operation = edn::parse(text).map_err(wrong)?;
        let Data::Map(pairs) = &operation.data else {
            let problem = Problem::new(operation.span, "this is not an operation");
            return Err(wrong(problem.expected("a map")));
        };
        let spans = Spans {
            whole: operation.span.clone(),
            fields: fields_of(pairs).map_err(wrong)?,
        };
        self.take_fields(&spans, pairs, text, origin)
    }

    fn take_fields(
        &mut self,
        spans: &Spans<'_, '_>,
        pairs: &[(Node<'_>, Node<'_>)],
        text: &str,
        origin: Origin,
    ) -> Result<(), Box<Mistake>> {
        let mistake = |wrong| Mistake::new(spans.place(wrong, pairs), text, origin);
        let fields = &spans.fields;
        let is_nemesis =
            fields[0].is_some_and(|process| matches!(process.data, Data::Keyword("nemesis")));
        if is_nemesis && self.tuples.are_held() {
            self.tuples.hold(text, origin);
            return Ok(());
        }
        if is_nemesis {
            self.take_fault(fields, text, origin.line);
            return Ok(());
        }
        for (key, _) in pairs {
            if let Data::Keyword(name) = key.data
                && !FIELDS.iter().any(|field| field[1..] == *name)
            {
                self.ignored.note(":", name, origin.line);
            }
        }
        let mut event = self.event(fields).map_err(mistake)?;
        // A set is no tuple.
        let is_list = fields[3].is_some_and(|value| matches!(value.data, Data::List(_)));
        let list = event.value.as_ref().and_then(Value::as_list);
        let sign = sign(&event, list.filter(|_| is_list));
        if self.tuples.is_unknown() {
            if sign != Sign::Nothing {
                self.settle(sign == Sign::Tuples, origin.line)?;
            } else if self.tuples.hold_event(&event, text, origin) {
                return Ok(());
            }
        }
        self.tuples.take_apart(&mut event).map_err(mistake)?;
        self.timeline.take(event, origin.line, mistake)
    }

    /// It is known whether values hold keys: what was held is read.
    fn settle(&mut self, are_tuples: bool, line: usize) -> Result<(), Box<Mistake>> {
        for (text, origin) in self.tuples.settle(are_tuples, line) {
            self.take_operation(&text, origin)?;
        }
        Ok(())
    }

    pub(super) fn first_mistake(&mut self, next: Box<Mistake>) -> Box<Mistake> {
        self.timeline.first_mistake(next)
    }

    pub(super) fn finish(mut self, end: Origin) -> Result<Imported, Box<Mistake>> {
        if self.tuples.are_held() {
            let first = self.tuples.ambiguous().map(|(_, first)| first.line);
            self.settle(first.is_some(), first.unwrap_or(end.line))?;
        }
        let builder = self.timeline.finish()?;
        if builder.len() == 0 {
            return Err(Mistake::new(detect::empty(), "", end));
        }
        let conventions = Conventions {
            null_read_says_nothing: true,
            ..Conventions::default()
        };
        Ok(builder.into_imported(Format::Jepsen, conventions, self.ignored))
    }

    fn take_fault(&mut self, fields: &Fields<'_, '_>, text: &str, line: usize) {
        let [_, _, function, value, time, ..] = fields;
        let shown = |node: &Option<&Node<'_>>| node.map(|node| text[node.span.clone()].to_owned());
        let mut what = shown(function).map_or_else(
            || "fault".to_owned(),
            |f| f.trim_start_matches(':').to_owned(),
        );
        if let Some(value) = shown(value).filter(|value| value != "nil") {
            what = format!("{what} {value}");
        }
        let time = time.and_then(|time| match time.data {
            Data::Int(time) => u64::try_from(time).ok(),
            _ => None,
        });
        self.timeline.fault(line, time, what);
    }

    fn event<'a>(&self, fields: &Fields<'_, 'a>) -> Result<Event<'a>, Wrong> {
        let [
            process,
            kind,
            function,
            value,
            time,
            index,
            error,
            node,
            key,
        ] = fields;
        let process = match process.map(|process| &process.data) {
            Some(Data::Int(number)) if *number >= 0 => *number,
            None => return Err(missing(":process")),
            Some(other) => {
                let message = format!(
                    "a process must be a non-negative number, but this is {}",
                    other.kind()
                );
                return Err(
                    Wrong::new(Part::Process, message).expected("a whole number, or `:nemesis`")
                );
            }
        };
        let kind = match kind.map(|kind| &kind.data) {
            Some(Data::Keyword(name)) => Kind::find(name).ok_or_else(|| unknown_kind(name))?,
            None => return Err(missing(":type")),
            Some(other) => {
                let message = format!("a type must be a keyword, but this is {}", other.kind());
                return Err(Wrong::new(Part::Kind, message)
                    .expected("`:invoke`, `:ok`, `:fail` or `:info`"));
            }
        };
        let function = match function.map(|function| &function.data) {
            Some(Data::Keyword(name) | Data::Symbol(name)) => *name,
            None => return Err(missing(":f")),
            Some(other) => {
                let message = format!("a function must be a keyword, but this is {}", other.kind());
                return Err(
                    Wrong::new(Part::Function, message).expected("a keyword, such as `:read`")
                );
            }
        };
        let index = number(*index, Part::Index)?.and_then(|index| u64::try_from(index).ok());
        let is_looked_at = kind == Kind::Invoke || (kind == Kind::Ok && functions::asks(function));
        Ok(Event {
            process,
            kind,
            function: Some(Cow::Borrowed(function)),
            key: key
                .filter(|key| key.data != Data::Nil)
                .map(of_key)
                .transpose()?,
            value: if is_looked_at {
                of_value(*value)?
            } else {
                value.and_then(|value| value.data.to_value())
            },
            has_value: value.is_some(),
            time: number(*time, Part::Time)?
                .filter(|&time| time != -1)
                .map(|time| self.time(time, index)),
            index,
            node: node
                .and_then(|node| node.data.to_value())
                .map(|node| Cow::Owned(node.to_string())),
            session: None,
            user: None,
            error: error.and_then(|error| match error.data.to_value() {
                Some(Value::Null) => None,
                Some(value) => Some(Cow::Owned(value.to_string())),
                None => Some(Cow::Borrowed("an error")),
            }),
        })
    }

    /// What is stamped a little too early counts as the event before, where the index says that it came later.
    fn time(&self, time: i64, index: Option<u64>) -> u64 {
        let time = u64::try_from(time).unwrap_or(0);
        match index {
            Some(_) => time.max(self.timeline.latest()),
            None => time,
        }
    }
}

/// The fields of a map that mean something here.
fn fields_of<'n, 'a>(pairs: &'n [(Node<'a>, Node<'a>)]) -> Result<Fields<'n, 'a>, Problem> {
    let mut fields: Fields<'n, 'a> = Default::default();
    for (key, value) in pairs {
        let Data::Keyword(name) = key.data else {
            continue;
        };
        let known = FIELDS.iter().position(|field| field[1..] == *name);
        let Some(known) = known else { continue };
        if fields[known].replace(value).is_some() {
            return Err(Problem::new(
                key.span.clone(),
                format!("`:{name}` is given twice"),
            ));
        }
    }
    Ok(fields)
}

/// Whether a line after an error is the next operation. A damaged row counts, so that it is reported and not skipped.
fn resembles_operation(text: &str) -> bool {
    let is_operation = |node: Node<'_>| match &node.data {
        Data::Map(pairs) => fields_of(pairs).is_ok_and(|it| it[..2].iter().all(Option::is_some)),
        _ => false,
    };
    detect::resembles_row(text)
        || detect::holds_row(text)
        || edn::parse(text).is_ok_and(is_operation)
}

/// Whether a line is a row with an error. If the error begins with a line break, the row ends with a tab.
fn has_error(text: &str) -> bool {
    detect::resembles_row(text)
        && matches!(
            text.split_ascii_whitespace().nth(1),
            Some(":fail" | ":info")
        )
        && (text.ends_with('\t') || row(text).is_ok_and(|(_, error)| error.is_some()))
}

/// The fields of a row, and its error, which may be any text.
fn row(text: &str) -> Result<(Vec<Node<'_>>, Option<Node<'_>>), Problem> {
    let (nodes, rest) = edn::parse_some(text, ROW)?;
    let is_row = nodes.len() >= 3 && matches!(nodes[1].data, Data::Keyword(_));
    if !is_row {
        let start = text.len() - text.trim_start().len();
        return Err(
            Problem::new(start..text.trim_end().len(), "this is not an operation")
                .expected("`{:process …}`, or a row such as `0 :invoke :read nil`"),
        );
    }
    let error = text[rest..].trim();
    let has_failed = matches!(nodes[1].data, Data::Keyword("fail" | "info"));
    if !error.is_empty() && (!has_failed || detect::holds_row(error)) {
        let start = text.len() - text[rest..].trim_start().len();
        return Err(Problem::new(
            start..text.trim_end().len(),
            "there is unexpected text after the value",
        )
        .expected("one operation on each line"));
    }
    let node = (!error.is_empty()).then(|| match edn::parse(error) {
        Ok(node) => node,
        Err(_) => Node {
            span: 0..error.len(),
            data: Data::Text(Cow::Borrowed(error)),
        },
    });
    Ok((nodes, node))
}

fn missing(field: &str) -> Wrong {
    Wrong::new(Part::Whole, format!("the operation has no `{field}`"))
        .expected(format!("`{field}`"))
}

fn number(node: Option<&Node<'_>>, part: Part) -> Result<Option<i64>, Wrong> {
    match node.map(|node| &node.data) {
        None | Some(Data::Nil) => Ok(None),
        Some(Data::Int(number)) => Ok(Some(*number)),
        Some(other) => {
            let message = format!("this is {}", other.kind());
            Err(Wrong::new(part, message).expected("a whole number"))
        }
    }
}

fn of_key<'a>(node: &Node<'a>) -> Result<Name<'a>, Wrong> {
    match &node.data {
        Data::Int(number) => Ok(Name::Number(*number)),
        Data::Text(text) => Ok(Name::Text(text.clone())),
        Data::Keyword(name) | Data::Symbol(name) => Ok(Name::Text(Cow::Borrowed(name))),
        other => {
            let message = format!("a key must be a name, but this is {}", other.kind());
            Err(Wrong::new(Part::Key, message).expected("a number, a string or a keyword"))
        }
    }
}

fn of_value(node: Option<&Node<'_>>) -> Result<Option<Value>, Wrong> {
    let Some(node) = node else { return Ok(None) };
    match node.data.to_value() {
        Some(Value::Null) => Ok(None),
        Some(value) => Ok(Some(value)),
        None => {
            let message = format!(
                "{} is not a value, or contains something that is not",
                node.data.kind()
            );
            Err(Wrong::new(Part::Value, message).expected(VALUES))
        }
    }
}

/// Where the parts of an operation stand.
struct Spans<'n, 'a> {
    whole: std::ops::Range<usize>,
    fields: Fields<'n, 'a>,
}

impl Spans<'_, '_> {
    fn place(&self, wrong: Wrong, pairs: &[(Node<'_>, Node<'_>)]) -> Problem {
        let field = match wrong.part {
            Part::Process => Some(0),
            Part::Kind => Some(1),
            Part::Function => Some(2),
            Part::Key if self.fields[8].is_some() => Some(8),
            Part::Value | Part::Key => Some(3),
            Part::Time => Some(4),
            Part::Index => Some(5),
            Part::Session | Part::Whole => None,
        };
        let node = field.and_then(|field| self.fields[field]);
        let span = node.map_or_else(|| self.whole.clone(), |node| node.span.clone());
        let near = near_miss(wrong.part, &self.fields, pairs);
        match near.filter(|_| wrong.help.is_none()) {
            Some(near) => wrong.help(near).at(span),
            None => wrong.at(span),
        }
    }
}

/// A field that may be the missing one.
fn near_miss(
    part: Part,
    fields: &Fields<'_, '_>,
    pairs: &[(Node<'_>, Node<'_>)],
) -> Option<String> {
    if part != Part::Whole {
        return None;
    }
    let missing = || {
        FIELDS
            .iter()
            .zip(fields)
            .filter(|(_, field)| field.is_none())
            .map(|(name, _)| &name[1..])
    };
    let names = pairs.iter().filter_map(|(key, _)| match key.data {
        Data::Keyword(name) if !FIELDS.iter().any(|field| field[1..] == *name) => Some(name),
        _ => None,
    });
    let mut near = names.filter_map(|name| Some((name, nearest(name, missing())?)));
    near.next().map(|(name, near)| {
        format!(
            "did you mean `:{near}` instead of {}?",
            quoted(&format!(":{name}"))
        )
    })
}
