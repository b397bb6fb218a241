//! The checkers of the workloads that outside programs serve, apart from those that linearizability
//! and the isolation levels cover.
//!
//! A set or a counter that is replicated by gossip promises nothing about any single read. It
//! promises that reads are right in the end. After its faults have healed and the cluster has
//! rested, a run therefore asks every node once more. Those operations belong to the load [`FINAL`].
//!
//! - `set.rs` checks that no element is lost, and measures how long elements take to spread.
//! - `counter.rs` checks the final values of a counter.
//! - `log.rs` checks append-only logs.
//! - `errors.rs` checks what the errors of a register claim.
//! - `progress.rs` checks that requests get answers at all.

mod counter;
mod errors;
mod log;
mod progress;
mod set;

use seedbed_ordered::SortedMap;
use seedbed_sim::Instant;
use seedbed_text::{Text, text};

pub(crate) use set::stable_latencies;

use super::story::{abbreviate, shorten, tell, user};
use super::{CatalogEntry, Check, JudgeKind, Question, Ruling, Unsupported, Witness};
use crate::history::{Completion, Function, History, Operation};

/// The load of the requests that follow healing. No scenario can give a load this name.
pub const FINAL: &str = "final requests";

/// The load of the write and the read that follow those, once they have all succeeded.
pub const FRESH: &str = "fresh requests";

/// The name of the check that fails if a program exits or breaks the protocol.
pub const PROGRAM_ERROR: &str = "no-program-error";

/// The reason of a failure which claims that its key does not exist.
pub const ABSENT_KEY: &str = "key-does-not-exist";

/// The reason of a failure which claims that its key holds another value.
pub const OTHER_VALUE: &str = "precondition-failed";

const fn entry(name: &'static str, promise: &'static str, check: Check) -> CatalogEntry {
    CatalogEntry {
        name,
        promise,
        kind: JudgeKind::History(check),
        terms: &[],
        incident: None,
    }
}

/// The checkers of this module.
pub static CATALOG: &[CatalogEntry] = &[
    entry(
        PROGRAM_ERROR,
        "An outside program keeps running, and its messages follow the protocol.",
        // A history does not show these errors, so the run supplies the verdict.
        |_| Ok(Ruling::undecided("no outside program ran")),
    ),
    entry(
        "progress",
        "Some request succeeds, no type of request always fails, and the nodes keep answering.",
        progress::check,
    ),
    entry(
        "echo",
        "Each request gets a reply that repeats its text, unless a fault prevents that.",
        echo,
    ),
    entry("unique-ids", "No ID is generated twice.", unique_ids),
    entry(
        "no-lost-element",
        "In the end, every node has every acknowledged element, and none that nobody added.",
        set::check,
    ),
    entry(
        "counter-sum",
        "In the end, every node returns the sum of the additions, and no read returns what they cannot add up to.",
        counter::check,
    ),
    entry(
        "ordered-log",
        "Each offset holds one message, and polls neither lose, skip nor reorder messages.",
        log::check,
    ),
    entry(
        "true-errors",
        "A compare-and-set is not refused for an absent key that exists, or for another value while the key holds the expected one.",
        errors::check,
    ),
];

fn echo(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let requests = history
        .operations()
        .filter(|it| words(it).next() == Some("echo"));
    let wrong = requests.filter(|it| {
        it.returned() != text(it) && (it.is_ok() || !progress::is_disturbed(question, it))
    });
    Ok(first_of(wrong, |operation| {
        if !operation.is_ok() {
            return witness(
                history,
                &[operation],
                "a request got no echo".into(),
                progress::advice(operation),
            );
        }
        let summary = "a reply differs from its request".into();
        let conclusion = "The `echo` of a reply must equal the `echo` of its request.";
        witness(history, &[operation], summary, conclusion)
    }))
}

fn unique_ids(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let mut firsts = SortedMap::new();
    let repeats = succeeded(history, "generate").filter_map(|operation| {
        let id = operation.returned()?;
        let first = *firsts.entry(id).or_insert(operation);
        (first.id != operation.id).then_some((id, [first, operation]))
    });
    Ok(first_of(repeats, |(id, both)| {
        let summary = text!("the ID {} was generated twice", abbreviate(id));
        let conclusion = "IDs must be unique across all nodes, and across their restarts.";
        witness(history, &both, summary, conclusion)
    }))
}

/// Counts the violations, and explains only the first.
fn first_of<T>(mut found: impl Iterator<Item = T>, explain: impl FnOnce(T) -> Witness) -> Ruling {
    let mut ruling = Ruling::from_witnesses(Vec::from_iter(found.next().map(explain)), 0);
    ruling.count(1 + found.count() as u64);
    ruling
}

/// Returns the text of a request that the history records as a statement.
pub(super) fn text(operation: &Operation) -> Option<&crate::history::Value> {
    match &operation.function {
        Function::Execute(text) => Some(text),
        _ => None,
    }
}

fn words(operation: &Operation) -> impl Iterator<Item = &str> {
    let text = text(operation).and_then(|it| it.as_text());
    text.unwrap_or_default().split_whitespace()
}

/// Iterates over the successful statements that begin with `verb`.
fn succeeded<'a>(history: &'a History, verb: &'a str) -> impl Iterator<Item = &'a Operation> {
    let operations = history.operations();
    operations.filter(move |it| it.is_ok() && words(it).next() == Some(verb))
}

fn finals(history: &History) -> impl Iterator<Item = &Operation> {
    history.operations().filter(|it| &*it.load == FINAL)
}

/// Returns whether an operation is one of those with which Seedbed ends a run.
pub fn is_final(operation: &Operation) -> bool {
    [FINAL, FRESH].contains(&&*operation.load)
}

/// Iterates over the operations that the final reads can show, and over those reads.
fn up_to_finals(history: &History) -> impl Iterator<Item = &Operation> {
    (history.operations()).filter(|operation| &*operation.load != FRESH)
}

/// Turns "holds" into "undecided" unless every node answered its final request.
fn requiring_finals(history: &History, ruling: Ruling) -> Ruling {
    // Any final read that failed was then repeated with success.
    if history
        .operations()
        .any(|operation| &*operation.load == FRESH)
    {
        return ruling;
    }
    let (count, answered) = finals(history).fold((0, 0), |(count, answered), it| {
        (count + 1, answered + usize::from(it.is_ok()))
    });
    match ruling.finding {
        super::Finding::Holds if count == 0 => Ruling::undecided("there were no final reads"),
        super::Finding::Holds if answered < count => Ruling::undecided(text!(
            "only {answered} of the {count} final reads succeeded"
        )),
        _ => ruling,
    }
}

/// Returns the name of the node that answered an operation.
fn node(operation: &Operation) -> &str {
    let completed = operation.completed.as_ref();
    completed
        .and_then(|it| it.replica.as_deref())
        .unwrap_or("a node")
}

/// Creates a witness whose story lists the operations in order, and ends with `conclusion`.
pub fn witness(
    history: &History,
    shown: &[&Operation],
    summary: Text,
    conclusion: &str,
) -> Witness {
    let mut shown = shown.to_vec();
    shown.sort_unstable_by_key(|it| it.id);
    shown.dedup_by_key(|it| it.id);
    let end = |it: &&Operation| it.completed.as_ref().map_or(it.invoked_at, |end| end.at);
    let at = shown.iter().map(end).max().unwrap_or_default();
    let lines = shown.iter().map(|it| line(history, it));
    let story = lines.chain([conclusion.into()]).collect();
    let operations = shown.iter().map(|it| it.id).collect();
    Witness::new(history, operations, at, summary, story)
}

fn line(history: &History, operation: &Operation) -> Text {
    let Some(text) = text(operation) else {
        return tell(history, operation.id);
    };
    let outcome = match operation.completion() {
        Some(Completion::Ok(Some(value))) => {
            text!("{} returns {}", node(operation), abbreviate(value))
        }
        Some(Completion::Ok(None)) => text!("{} acknowledges", node(operation)),
        Some(Completion::Fail(reason)) => text!("it fails ({reason})"),
        Some(Completion::Info(reason)) => text!("the outcome is unknown ({reason})"),
        None => "there is no answer".into(),
    };
    let (at, request) = (Text::date(operation.invoked_at), shorten(&text.to_string()));
    text!("{at}  {} requests `{request}`; {outcome}", user(operation))
}

/// Returns the time at which an operation ended.
fn end(operation: &Operation) -> Instant {
    let completed = operation.completed.as_ref();
    completed.map_or(Instant::NEVER, |it| it.at)
}

/// Returns the reason of an operation that failed.
fn failure(operation: &Operation) -> Option<&str> {
    match operation.completion()? {
        Completion::Fail(reason) => Some(reason),
        _ => None,
    }
}
