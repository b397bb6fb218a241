//! How witnesses are told: operations as sentences in virtual time.

use std::collections::BTreeMap;

use seedbed_sim::{Instant, Span};

use super::{fingerprint, long_lists};
use crate::history::{
    Completion, Function, History, Operation, OperationId, Place, Value, without_padding,
};

/// Longer names and values are cut, so that a story keeps to its lines.
const TEXT_CHARS_MAX: usize = 28;

/// So much is told before the place where two long values differ.
const CHARS_BEFORE_DIFFERENCE: usize = 10;

/// By what stories say when something happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clock<'a> {
    /// By virtual time, or by the times that a file gives.
    Times,
    /// By lines of the file that the history stands in, since it gives no times: the line, from 1, for each place.
    Lines(&'a [u64]),
}

impl Clock<'_> {
    /// `12.300 ms`, or `line 12`: what happened at `at`, in the history's order at `place`.
    pub fn name(self, at: Instant, place: Place) -> String {
        match self {
            Self::Times => at.to_string(),
            Self::Lines(lines) => match lines.get(place.0 as usize) {
                Some(line) => format!("line {line}"),
                None => format!("event {}", place.0),
            },
        }
    }
}

/// How one story is told: by which clock, and how long values are cut.
#[derive(Clone, Debug)]
pub(super) struct StoryFormat<'a> {
    pub(super) clock: Clock<'a>,
    /// Long values that would look alike if only their beginnings were told, as they are written; and from which character on
    /// each of them differs from the one that is most like it.
    differs_from: BTreeMap<String, usize>,
    /// The same for long lists, by the index of the first element that differs.
    list_differs_from: BTreeMap<Value, usize>,
}

impl<'a> StoryFormat<'a> {
    /// For a story in which these values are told.
    pub(super) fn new<'v>(clock: Clock<'a>, values: impl IntoIterator<Item = &'v Value>) -> Self {
        let (lists, others): (Vec<&Value>, Vec<&Value>) =
            values.into_iter().partition(|it| it.as_list().is_some());
        let texts = others
            .into_iter()
            .map(|value| without_padding(&value.to_string()).into_owned());
        let mut texts: Vec<String> = texts.filter(|it| is_long(it)).collect();
        texts.sort_unstable();
        texts.dedup();
        let mut differs_from = BTreeMap::new();
        // What is most like a text stands beside it.
        for pair in texts.windows(2) {
            if shorten(&pair[0]) != shorten(&pair[1]) {
                continue;
            }
            let both = pair[0].chars().zip(pair[1].chars());
            let alike = both.take_while(|(one, other)| one == other).count();
            for text in pair {
                let from = differs_from.entry(text.clone()).or_insert(alike);
                *from = alike.max(*from);
            }
        }
        Self {
            clock,
            differs_from,
            list_differs_from: long_lists::first_differences(lists),
        }
    }

    /// What happened at `at`, in the history's order at `place`: see [`Clock::name`].
    pub(super) fn name(&self, at: Instant, place: Place) -> String {
        self.clock.name(at, place)
    }

    /// A value as JSON shows it, cut where it is long: around the place where it differs from another one of the story, if
    /// its beginning does not tell it from that.
    pub(super) fn quote(&self, value: &Value) -> String {
        if let Some((list, &from)) = value.as_list().zip(self.list_differs_from.get(value)) {
            let part = long_lists::abbreviate(list, from.saturating_sub(1));
            return fingerprint::append(&part, &value.to_string());
        }
        if self.differs_from.is_empty() || value.as_text().is_none() {
            return quote(value);
        }
        let text = without_padding(&value.to_string()).into_owned();
        let Some(&from) = self.differs_from.get(&text) else {
            return quote(value);
        };
        let start = from.saturating_sub(CHARS_BEFORE_DIFFERENCE);
        let rest = text.chars().skip(start);
        let mut rest = rest.skip_while(|it| it.is_whitespace());
        let mut part = String::from("…");
        part.extend(rest.by_ref().take(TEXT_CHARS_MAX - 2));
        if rest.next().is_some() {
            part.push('…');
        }
        format!("{part:?}")
    }

    /// A value in quotes, or `nothing`.
    pub(super) fn quote_or_nothing(&self, value: Option<&Value>) -> String {
        value.map_or_else(|| "nothing".to_owned(), |value| self.quote(value))
    }
}

/// The values that an operation carries and returned.
pub(super) fn values(operation: &Operation) -> impl Iterator<Item = &Value> {
    let expected = match &operation.function {
        Function::CompareAndSet { expected, .. } => expected.as_ref(),
        _ => None,
    };
    let carried = match &operation.function {
        Function::Append(value)
        | Function::Insert(value)
        | Function::Remove(value)
        | Function::Contains(value)
        | Function::Enqueue(value) => Some(value),
        function => function.written(),
    };
    [expected, carried, operation.returned()]
        .into_iter()
        .flatten()
}

/// `12.300 ms  user 1234 writes 55555 = "Sounds good!"; l1 acknowledges at 13.100 ms`.
pub(super) fn tell(history: &History, id: OperationId) -> String {
    tell_by(history, id, Clock::Times)
}

/// The same, by another clock: `line 12  process 3 reads x and gets 2 at line 13`.
pub(super) fn tell_by(history: &History, id: OperationId, clock: Clock<'_>) -> String {
    tell_in(history, id, &StoryFormat::new(clock, []))
}

/// The same as part of a story.
pub(super) fn tell_in(history: &History, id: OperationId, format: &StoryFormat<'_>) -> String {
    let operation = history.operation(id);
    let began = format.name(operation.invoked_at, history.invoked(id));
    let ended = operation.completed.as_ref().map(|completed| {
        let place = history.completed(id).expect("it has ended");
        format.name(completed.at, place)
    });
    format!(
        "{began:>14}  {} {}{}",
        user(operation),
        asks(operation, format),
        ends(operation, &ended.unwrap_or_default(), format)
    )
}

/// Instants stand below each other: `     12.300 ms`.
pub(super) fn clock(at: Instant) -> String {
    format!("{at:>14}")
}

/// Who invoked an operation: a name such as `ann`, `user 1234` if the name is a number, or `process 3` if there is none.
///
/// Names keep their case, so a sentence should not begin with one.
pub fn user(operation: &Operation) -> String {
    let name = shorten(&operation.user);
    if name.is_empty() {
        format!("process {}", operation.process.0)
    } else if name.starts_with(|first: char| first.is_ascii_digit()) {
        format!("user {name}")
    } else {
        name
    }
}

/// What a sentence calls an operation: `read`, `compare-and-set`.
pub(super) fn noun(operation: &Operation) -> &'static str {
    match &operation.function {
        Function::CompareAndSet { .. } => "compare-and-set",
        Function::Contains(_) => "membership test",
        Function::Add(_) => "addition",
        Function::Insert(_) => "insertion",
        Function::Remove(_) => "removal",
        other => other.name(),
    }
}

/// `1 addition`, `2 additions`.
pub(super) fn counted(count: usize, noun: &str) -> String {
    let plural = if count == 1 { "" } else { "s" };
    format!("{count} {noun}{plural}")
}

/// The line that follows a story's operations if it omits some: `(48 earlier additions are not shown.)`.
pub(super) fn omitted(count: usize, noun: &str) -> Option<String> {
    let verb = if count == 1 { "is" } else { "are" };
    (count > 0).then(|| format!("({} {verb} not shown.)", counted(count, noun)))
}

/// A name or value, cut where it is long.
pub fn shorten(text: &str) -> String {
    if !is_long(text) {
        return text.to_owned();
    }
    let start: String = text.chars().take(TEXT_CHARS_MAX - 1).collect();
    start + "…"
}

pub(super) fn is_long(text: &str) -> bool {
    text.chars().count() > TEXT_CHARS_MAX
}

/// What an operation is about: its key, or `the object` where the history has no keys.
pub fn object(operation: &Operation) -> String {
    match &*operation.key {
        "" => "the object".to_owned(),
        key => shorten(key),
    }
}

/// A value as JSON shows it, without padding, and cut if it is long.
pub(super) fn abbreviate(value: &Value) -> String {
    match value {
        Value::Text(text) => format!("{:?}", shorten(&without_padding(text))),
        Value::List(list) => long_lists::abbreviate(list, 0),
        other => other.to_string(),
    }
}

/// A value in a witness: abbreviated, and with a [`fingerprint`] if that leaves anything out.
pub(super) fn quote(value: &Value) -> String {
    let (text, abbreviation) = (value.to_string(), abbreviate(value));
    let is_complete = match value {
        Value::Text(_) => !is_long(&text) && without_padding(&text) == text,
        _ => abbreviation == text,
    };
    if is_complete {
        abbreviation
    } else {
        fingerprint::append(&abbreviation, &text)
    }
}

/// A value in a witness, or `nothing`.
pub(super) fn quote_option(value: Option<&Value>) -> String {
    value.map_or_else(|| "nothing".to_owned(), quote)
}

/// A value in quotes, without padding and cut if it is long, or `nothing`.
pub fn quote_or_nothing(value: Option<&Value>) -> String {
    value.map_or_else(|| "nothing".to_owned(), abbreviate)
}

/// What an update left behind: a value in quotes, or `nothing` for a delete.
pub(super) fn left_behind(operation: &Operation) -> String {
    quote_option(operation.written())
}

/// `the write of "a"`, `the delete`.
pub fn the_update(operation: &Operation) -> String {
    format!("the {}", update_noun(operation))
}

/// Names an update without an article: `write of "a"`, `delete`.
pub fn update_noun(operation: &Operation) -> String {
    describe_update(operation, &abbreviate)
}

/// The same in a witness.
pub(super) fn quote_update(operation: &Operation) -> String {
    quote_update_in(operation, &StoryFormat::new(Clock::Times, []))
}

/// `their own write of "a"`.
pub(super) fn their_own(update: &Operation) -> String {
    let format = StoryFormat::new(Clock::Times, []);
    format!(
        "their own {}",
        describe_update(update, &|value| format.quote(value))
    )
}

/// [`quote_update`] as part of a story.
pub(super) fn quote_update_in(operation: &Operation, format: &StoryFormat<'_>) -> String {
    format!(
        "the {}",
        describe_update(operation, &|value| format.quote(value))
    )
}

fn describe_update(operation: &Operation, quote: &dyn Fn(&Value) -> String) -> String {
    match &operation.function {
        Function::Write(value) => format!("write of {}", quote(value)),
        Function::CompareAndSet { new, .. } => format!("compare-and-set to {}", quote(new)),
        Function::Append(value) => format!("append of {}", quote(value)),
        Function::Add(amount) => format!("addition of {amount}"),
        Function::Insert(element) => format!("insertion of {}", quote(element)),
        Function::Remove(element) => format!("removal of {}", quote(element)),
        Function::Enqueue(element) => format!("enqueueing of {}", quote(element)),
        Function::Create(value) => format!("creation of {}", quote(value)),
        Function::Execute(text) => format!("execution of {}", quote(text)),
        Function::Delete
        | Function::Read
        | Function::Contains(_)
        | Function::Dequeue
        | Function::Acquire
        | Function::Release => operation.function.name().to_owned(),
    }
}

/// The time between two instants, rounded to what a person compares: `6.9 ms`.
pub(super) fn between(earlier: Instant, later: Instant) -> String {
    let nanos = later.since(earlier).as_nanos();
    let grain = match nanos {
        0..10_000 => 1,
        10_000..10_000_000 => 1_000,
        10_000_000..10_000_000_000 => 100_000,
        _ => 100_000_000,
    };
    Span::from_nanos(nanos / grain * grain).to_string()
}

fn asks(operation: &Operation, format: &StoryFormat<'_>) -> String {
    let quote = |value: &Value| format.quote(value);
    let key = object(operation);
    match &operation.function {
        Function::Read => format!("reads {key}"),
        Function::Write(value) if operation.key.is_empty() => format!("writes {}", quote(value)),
        Function::Write(value) => format!("writes {key} = {}", quote(value)),
        Function::Delete => format!("deletes {key}"),
        Function::CompareAndSet { expected, new } => format!(
            "sets {key} from {} to {}",
            format.quote_or_nothing(expected.as_ref()),
            quote(new)
        ),
        Function::Append(value) => format!("appends {} to {key}", quote(value)),
        Function::Add(amount) => format!("adds {amount} to {key}"),
        Function::Insert(element) => format!("inserts {} into {key}", quote(element)),
        Function::Remove(element) => format!("removes {} from {key}", quote(element)),
        Function::Contains(element) => format!("asks whether {key} contains {}", quote(element)),
        Function::Enqueue(element) => format!("enqueues {} in {key}", quote(element)),
        Function::Dequeue => format!("dequeues from {key}"),
        Function::Acquire => format!("acquires {key}"),
        Function::Release => format!("releases {key}"),
        Function::Create(value) => format!("creates {} in {key}", quote(value)),
        Function::Execute(text) => format!("executes {}", quote(text)),
    }
}

/// How it ended, at the time `at`.
fn ends(operation: &Operation, at: &str, format: &StoryFormat<'_>) -> String {
    let Some(completed) = &operation.completed else {
        return "; no answer yet".to_owned();
    };
    let replica = completed.replica.as_deref();
    match (&completed.completion, &operation.function) {
        (Completion::Ok(value), Function::Read | Function::Contains(_) | Function::Dequeue) => {
            format!(
                "{} and gets {} at {at}",
                replica.map_or_else(String::new, |r| format!(" at {}", shorten(r))),
                format.quote_or_nothing(value.as_ref()),
            )
        }
        (Completion::Ok(number), Function::Create(_)) => format!(
            " as number {}; {} acknowledges at {at}",
            quote_or_nothing(number.as_ref()),
            replica.map_or_else(|| "the store".to_owned(), shorten),
        ),
        (Completion::Ok(_), _) => format!(
            "; {} acknowledges at {at}",
            replica.map_or_else(|| "the store".to_owned(), shorten),
        ),
        (Completion::Fail(reason), _) => format!("; fails at {at}: {reason}"),
        (Completion::Info(reason), _) => format!("; outcome unknown at {at}: {reason}"),
    }
}

/// With its first letter large.
pub(super) fn capital(text: &str) -> String {
    let mut chars = text.chars();
    chars
        .next()
        .map_or_else(String::new, |c| c.to_uppercase().chain(chars).collect())
}
