//! Formats witnesses as stories, in which each operation is a sentence with its virtual time.

use seedbed_ordered::SortedMap;
use seedbed_sim::{Instant, Span};
use seedbed_text::words::counted;
use seedbed_text::{Text, text};

use super::{fingerprint, long_lists};
use crate::history::{
    Completion, Function, History, Operation, OperationId, Place, Value, without_padding,
};

/// The length in characters above which names and values are truncated, so that a story's lines
/// stay short.
const TEXT_CHARS_MAX: usize = 28;

/// The number of characters shown before the position at which two long values differ.
const CHARS_BEFORE_DIFFERENCE: usize = 10;

/// The way in which a story indicates when an event happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clock<'a> {
    /// By virtual time, or by the times given in a file.
    Times,
    /// By line number, for a history file that has no times. The slice gives the line of each
    /// event, starting at 1.
    Lines(&'a [u64]),
}

impl Clock<'_> {
    /// Describes when an event happened, such as `12.300 ms` or `line 12`, given its time `at` and
    /// its position `place` in the history.
    pub fn name(self, at: Instant, place: Place) -> Text {
        match self {
            Self::Times => text!("{at}"),
            Self::Lines(lines) => match lines.get(place.0 as usize) {
                Some(line) => text!("line {line}"),
                None => text!("event {}", place.0),
            },
        }
    }
}

/// The format of one story. It determines the clock to use and the way in which long values are
/// truncated.
#[derive(Clone, Debug)]
pub(super) struct StoryFormat<'a> {
    pub(super) clock: Clock<'a>,
    /// The long values that would look identical if truncated. Each maps to the index of the first
    /// character at which it differs from the most similar value.
    differs_from: SortedMap<String, usize>,
    /// The long lists that would look identical if truncated, each with the index of its first
    /// differing element.
    list_differs_from: SortedMap<Value, usize>,
}

impl<'a> StoryFormat<'a> {
    /// Creates the format for a story that contains these values.
    pub(super) fn new<'v>(clock: Clock<'a>, values: impl IntoIterator<Item = &'v Value>) -> Self {
        let (lists, others): (Vec<&Value>, Vec<&Value>) =
            values.into_iter().partition(|it| it.as_list().is_some());
        let texts = others
            .into_iter()
            .map(|value| without_padding(&value.to_string()).into_owned());
        let mut texts: Vec<String> = texts.filter(|it| is_long(it)).collect();
        texts.sort_unstable();
        texts.dedup();
        let mut differs_from = SortedMap::new();
        // After sorting, the most similar text is a neighbour.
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

    /// Describes when an event happened. See [`Clock::name`].
    pub(super) fn name(&self, at: Instant, place: Place) -> Text {
        self.clock.name(at, place)
    }

    /// Formats a value as JSON, truncating it if it is long. If the start of the value is the same
    /// as that of another value in the story, the part around the difference is shown instead.
    pub(super) fn quote(&self, value: &Value) -> Text {
        if let Some((list, &from)) = value.as_list().zip(self.list_differs_from.get(value)) {
            let part = long_lists::abbreviate(list, from.saturating_sub(1));
            return fingerprint::append(part, &value.to_string());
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
        Text::value(&part)
    }

    /// Returns a value in quotes, or `nothing`.
    pub(super) fn quote_or_nothing(&self, value: Option<&Value>) -> Text {
        value.map_or_else(|| "nothing".into(), |value| self.quote(value))
    }
}

/// Iterates over an operation's argument values and its returned value.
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

/// Describes an operation, as in `12.300 ms user 1234 writes 55555 = "Sounds good!"; l1
/// acknowledges at 13.100 ms`.
pub(super) fn tell(history: &History, id: OperationId) -> Text {
    describe_with_clock(history, id, Clock::Times)
}

/// Describes an operation using the given clock, as in
/// `line 12  process 3 reads x and gets 2 at line 13`.
pub(super) fn describe_with_clock(history: &History, id: OperationId, clock: Clock<'_>) -> Text {
    describe_in_story(history, id, &StoryFormat::new(clock, []))
}

/// Describes an operation using the format of a story.
pub(super) fn describe_in_story(
    history: &History,
    id: OperationId,
    format: &StoryFormat<'_>,
) -> Text {
    if history.omits_stories() {
        return Text::new();
    }
    let operation = history.operation(id);
    let began = match format.clock {
        Clock::Times => Text::date(operation.invoked_at),
        lines => text!(
            "{:>14}",
            lines.name(operation.invoked_at, history.invoked(id))
        ),
    };
    let ended = operation.completed.as_ref().map(|completed| {
        let place = history.completed(id).expect("it has ended");
        format.name(completed.at, place)
    });
    text!(
        "{began}  {} {}{}",
        user(operation),
        asks(operation, format),
        ends(history, operation, &ended.unwrap_or_default(), format)
    )
}

/// Returns the name of the user who invoked an operation. This is a name such as `ann`, `user 1234`
/// if the name is a number, or `process 3` if there is no name.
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

/// Returns the noun for an operation, such as `read` or `compare-and-set`.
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

/// Returns the line that follows a story's operations if some are omitted, such as
/// `(48 earlier additions are not shown.)`.
pub(super) fn omitted(count: usize, noun: &str) -> Option<Text> {
    let verb = if count == 1 { "is" } else { "are" };
    (count > 0).then(|| text!("({} {verb} not shown.)", counted(count, noun)))
}

/// Returns a name or value, truncated if it is long.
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

/// Returns an operation's key, or `the object` if the history has no keys.
pub fn object(operation: &Operation) -> String {
    match &*operation.key {
        "" => "the object".to_owned(),
        key => shorten(key),
    }
}

/// Formats a value as JSON without its padding, truncating it if it is long.
pub(super) fn abbreviate(value: &Value) -> Text {
    match value {
        Value::Text(text) => Text::value(&shorten(&without_padding(text))),
        Value::List(list) => long_lists::abbreviate(list, 0),
        other => text!("{other}"),
    }
}

/// Formats an abbreviated value for a witness, adding a [`fingerprint`] if anything is omitted.
pub(super) fn quote(value: &Value) -> Text {
    let (text, abbreviation) = (value.to_string(), abbreviate(value));
    let is_complete = match value {
        Value::Text(_) => !is_long(&text) && without_padding(&text) == text,
        _ => abbreviation == text,
    };
    if is_complete {
        abbreviation
    } else {
        fingerprint::append(abbreviation, &text)
    }
}

/// Formats a value for a witness, or returns `nothing`.
pub(super) fn quote_option(value: Option<&Value>) -> Text {
    value.map_or_else(|| "nothing".into(), quote)
}

/// Returns a value in quotes, without padding and truncated if it is long, or `nothing` if there is
/// no value.
pub fn quote_or_nothing(value: Option<&Value>) -> Text {
    value.map_or_else(|| "nothing".into(), abbreviate)
}

/// Returns the value that an update wrote, in quotes, or `nothing` for a delete.
pub(super) fn left_behind(operation: &Operation) -> Text {
    quote_option(operation.written())
}

/// Describes an update as a noun phrase, such as `the write of "a"` or `the delete`.
pub fn the_update(operation: &Operation) -> Text {
    text!("the {}", update_noun(operation))
}

/// Describes an update as a noun phrase without an article, such as `write of "a"` or `delete`.
pub fn update_noun(operation: &Operation) -> Text {
    describe_update(operation, &abbreviate)
}

/// Describes an update as a noun phrase for a witness.
pub(super) fn quote_update(operation: &Operation) -> Text {
    quote_update_in(operation, &StoryFormat::new(Clock::Times, []))
}

/// Describes an update as the reader's own, as in `their own write of "a"`.
pub(super) fn their_own(update: &Operation) -> Text {
    let format = StoryFormat::new(Clock::Times, []);
    text!(
        "their own {}",
        describe_update(update, &|value| format.quote(value))
    )
}

/// Like [`quote_update`], but uses the format of a story.
pub(super) fn quote_update_in(operation: &Operation, format: &StoryFormat<'_>) -> Text {
    text!(
        "the {}",
        describe_update(operation, &|value| format.quote(value))
    )
}

fn describe_update(operation: &Operation, quote: &dyn Fn(&Value) -> Text) -> Text {
    match &operation.function {
        Function::Write(value) => text!("write of {}", quote(value)),
        Function::CompareAndSet { new, .. } => text!("compare-and-set to {}", quote(new)),
        Function::Append(value) => text!("append of {}", quote(value)),
        Function::Add(amount) => text!("addition of {amount}"),
        Function::Insert(element) => text!("insertion of {}", quote(element)),
        Function::Remove(element) => text!("removal of {}", quote(element)),
        Function::Enqueue(element) => text!("enqueueing of {}", quote(element)),
        Function::Create(value) => text!("creation of {}", quote(value)),
        Function::Execute(text) => text!("request {}", quote(text)),
        Function::Delete
        | Function::Read
        | Function::Contains(_)
        | Function::Dequeue
        | Function::Acquire
        | Function::Release => operation.function.name().into(),
    }
}

/// Formats the time between two instants, rounded to a readable precision, such as `6.9 ms`.
pub(super) fn between(earlier: Instant, later: Instant) -> Text {
    let nanos = later.since(earlier).as_nanos();
    let grain = match nanos {
        0..10_000 => 1,
        10_000..10_000_000 => 1_000,
        10_000_000..10_000_000_000 => 100_000,
        _ => 100_000_000,
    };
    text!("{}", Span::from_nanos(nanos / grain * grain))
}

fn asks(operation: &Operation, format: &StoryFormat<'_>) -> Text {
    let quote = |value: &Value| format.quote(value);
    let key = object(operation);
    match &operation.function {
        Function::Read => text!("reads {key}"),
        Function::Write(value) if operation.key.is_empty() => text!("writes {}", quote(value)),
        Function::Write(value) => text!("writes {key} = {}", quote(value)),
        Function::Delete => text!("deletes {key}"),
        Function::CompareAndSet { expected, new } => text!(
            "sets {key} from {} to {}",
            format.quote_or_nothing(expected.as_ref()),
            quote(new)
        ),
        Function::Append(value) => text!("appends {} to {key}", quote(value)),
        Function::Add(amount) => text!("adds {amount} to {key}"),
        Function::Insert(element) => text!("inserts {} into {key}", quote(element)),
        Function::Remove(element) => text!("removes {} from {key}", quote(element)),
        Function::Contains(element) => text!("asks whether {key} contains {}", quote(element)),
        Function::Enqueue(element) => text!("enqueues {} in {key}", quote(element)),
        Function::Dequeue => text!("dequeues from {key}"),
        Function::Acquire => text!("acquires {key}"),
        Function::Release => text!("releases {key}"),
        Function::Create(value) => text!("creates {} in {key}", quote(value)),
        Function::Execute(text) => text!("executes {}", quote(text)),
    }
}

/// Describes the outcome of an operation that ended at the time `at`.
fn ends(history: &History, operation: &Operation, at: &Text, format: &StoryFormat<'_>) -> Text {
    let Some(completed) = &operation.completed else {
        return "; no answer yet".into();
    };
    let replica = answerer(history, operation);
    match (&completed.completion, &operation.function) {
        (Completion::Ok(value), Function::Read | Function::Contains(_) | Function::Dequeue) => {
            text!(
                "{} and gets {} at {at}",
                replica.map_or_else(Text::new, |r| text!(" at {r}")),
                format.quote_or_nothing(value.as_ref()),
            )
        }
        (Completion::Ok(number), Function::Create(_)) => text!(
            " as number {}; {} acknowledges at {at}",
            quote_or_nothing(number.as_ref()),
            replica.as_deref().unwrap_or("the store"),
        ),
        (Completion::Ok(_), _) => text!(
            "; {} acknowledges at {at}",
            replica.as_deref().unwrap_or("the store"),
        ),
        (Completion::Fail(reason), _) => text!("; fails at {at}: {reason}"),
        (Completion::Info(reason), _) => text!("; outcome unknown at {at}: {reason}"),
    }
}

/// Names the replica that answered an operation.
pub(super) fn answerer(history: &History, operation: &Operation) -> Option<String> {
    let name = operation.completed.as_ref()?.replica.as_deref()?;
    Some(labelled(name, history.labels().answered_by(operation)?))
}

/// Returns a replica's label, unless its name alone is too long.
pub(super) fn labelled(name: &str, label: &str) -> String {
    if is_long(name) {
        shorten(name)
    } else {
        label.to_owned()
    }
}
