//! Checks that a program does its work at all, because one that does nothing breaks no other rule.

use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_sim::Span;
use seedbed_text::{Text, text};

use super::log::offsets;
use super::{ABSENT_KEY, FINAL, OTHER_VALUE, end, failure, node, up_to_finals, witness, words};
use crate::checkers::story::noun;
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::{Completion, Function, Operation, Value};

/// The number of requests of one type, of which one must succeed even under faults.
const ATTEMPTS_MIN: usize = 10;

/// The number of reads or lists that follow a write or a commit of their keys, of which one must find something.
const CHANCES_MIN: usize = 50;

/// The time for which clients must have asked in vain before the nodes count as hung.
const SILENCE_MIN: Span = Span::from_secs(5);

pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let violated = |example: &Operation, summary: Text| {
        Ok(Ruling::from_witnesses(
            vec![witness(history, &[example], summary, advice(example))],
            0,
        ))
    };
    let requests = Vec::from_iter(up_to_finals(history).filter(|it| was_sent(it)));
    let mut by_type: SortedMap<&str, Vec<&Operation>> = SortedMap::new();
    for operation in &requests {
        by_type
            .entry(words(operation).next().unwrap_or(noun(operation)))
            .or_default()
            .push(operation);
    }
    let mut doubt = None;
    for (name, all) in by_type
        .iter()
        .filter(|(_, all)| !all.iter().any(|it| is_served(it)))
    {
        let summary = match all.len() {
            1 => text!("the only {name} request did not succeed"),
            count => text!("none of the {count} {name} requests succeeded"),
        };
        // A cluster may be unavailable while it elects a leader.
        let is_excused =
            |it: &Operation| is_disturbed(question, it) || failure(it) == Some("unavailable");
        match all
            .iter()
            .find(|it| all.len() >= ATTEMPTS_MIN || !is_excused(it))
        {
            Some(example) => return violated(example, summary),
            None => doubt = Some(summary + "; make more requests"),
        }
    }
    let own = Vec::from_iter(requests.iter().copied().filter(|it| &*it.load != FINAL));
    match own.first() {
        None if history.operations().next().is_none() => {
            return Ok(Ruling::undecided("the run made no requests"));
        }
        None => return Ok(Ruling::undecided("the run made only final requests")),
        Some(first) if !own.iter().any(|it| is_served(it)) => {
            return violated(first, "no request succeeded".into());
        }
        Some(_) => {}
    }
    let accesses = accesses(&own).unwrap_or_default();
    if let Some(pair) = never_stored(&accesses) {
        let summary = "no transaction ever read what another one had written".into();
        let advice = "Weak isolation allows old values, but this node seems to store nothing. Check that reads and writes use the same keys.";
        return Ok(Ruling::from_witnesses(
            vec![witness(history, &pair, summary, advice)],
            0,
        ));
    }
    if let Some(pair) = never_listed(&own) {
        let summary = "no committed offset was ever listed".into();
        let advice = "A node may list an old offset, but this one seems to keep no commits. Check that both requests use the same keys.";
        return Ok(Ruling::from_witnesses(
            vec![witness(history, &pair, summary, advice)],
            0,
        ));
    }
    let answered = requests.iter().rposition(|it| it.is_ok() || it.is_fail());
    if let [first, .., last] = requests[answered.map_or(0, |it| it + 1)..]
        && question.setting.faults.is_empty()
        && last.invoked_at >= first.invoked_at + SILENCE_MIN
    {
        return violated(
            first,
            text!("no request succeeded from {} on", first.invoked_at),
        );
    }
    if question.setting.faults.is_empty() && mostly_waited_in_vain(&own) {
        let reason = "the clients spent nine tenths of their time on requests that got no answer";
        doubt = Some(reason.into());
    }
    if never_shared(&accesses) {
        doubt = Some("no node ever read a value that was written at another node".into());
    }
    Ok(doubt.map_or_else(|| Ruling::from_witnesses(Vec::new(), 0), Ruling::undecided))
}

/// A read or a write within a transaction that succeeded.
struct Access<'a> {
    transaction: &'a Operation,
    is_read: bool,
    key: &'a Value,
    value: &'a Value,
}

/// Lists the accesses in order, or returns `None` if the requests are not transactions.
fn accesses<'a>(requests: &[&'a Operation]) -> Option<Vec<Access<'a>>> {
    let mut accesses = Vec::new();
    for &transaction in requests.iter().filter(|it| it.is_ok()) {
        for access in transaction.returned()?.as_list()? {
            let [Value::Text(verb), key, value] = access.as_list()? else {
                return None;
            };
            accesses.push(Access {
                transaction,
                is_read: &**verb == "r",
                key,
                value,
            });
        }
    }
    Some(accesses)
}

/// Returns a write and its client's later read, if no read found anything but its own transaction's
/// writes.
fn never_stored<'a>(accesses: &[Access<'a>]) -> Option<[&'a Operation; 2]> {
    let (mut writers, mut misses) = (SortedMap::new(), Vec::new());
    for access in accesses {
        let transaction = access.transaction;
        let slot = (&transaction.user, access.key);
        let writer: Option<&Operation> = writers.get(&slot).copied();
        if !access.is_read {
            writers.insert(slot, transaction);
        } else if writer.is_none_or(|it| it.id != transaction.id) {
            if *access.value != Value::Null && access.value.as_list() != Some(&[]) {
                return None;
            }
            misses.extend(writer.map(|it| [it, transaction]));
        }
    }
    (misses.len() >= CHANCES_MIN).then(|| misses[0])
}

/// Returns whether many transactions read keys that other nodes had written, but none saw such a
/// write. Weak isolation allows that, but the run then says nothing about replication.
fn never_shared(accesses: &[Access<'_>]) -> bool {
    let (mut writers, mut reads) = (SortedMap::new(), Vec::new());
    let mut nodes_by_key: SortedMap<&Value, SortedSet<&str>> = SortedMap::new();
    let mut chances = 0;
    for access in accesses {
        let (key, value, here) = (access.key, access.value, node(access.transaction));
        let nodes = nodes_by_key.entry(key).or_default();
        if access.is_read {
            chances += usize::from(nodes.iter().any(|it| *it != here));
            let values = value.as_list().unwrap_or(std::slice::from_ref(value));
            reads.extend(values.iter().map(|it| ((key, it), here)));
        } else {
            nodes.insert(here);
            writers.insert((key, value), here);
        }
    }
    let is_local = |(read, here): &(_, &str)| writers.get(read).is_none_or(|it| it == here);
    chances >= CHANCES_MIN && reads.iter().all(is_local)
}

/// Returns a commit and a later list at the same node, if no list had an offset above 0.
fn never_listed<'a>(requests: &[&'a Operation]) -> Option<[&'a Operation; 2]> {
    let (mut commits, mut misses) = (SortedMap::new(), Vec::new());
    for &request in requests.iter().filter(|it| it.is_ok()) {
        let above_zero = || offsets(request).into_iter().flatten().filter(|it| it.1 > 0);
        let mut words = words(request);
        match words.next() {
            Some("commit_offsets") => {
                for (key, _) in above_zero() {
                    commits.entry((node(request), key)).or_insert(request);
                }
            }
            Some("list_committed_offsets") if above_zero().next().is_some() => return None,
            Some("list_committed_offsets") => {
                let commit = words
                    .filter_map(|key| commits.get(&(node(request), key.parse().ok()?)))
                    .find(|it| end(it) < request.invoked_at);
                misses.extend(commit.map(|it| [*it, request]));
            }
            _ => {}
        }
    }
    (misses.len() >= CHANCES_MIN).then(|| misses[0])
}

/// A client waits for each answer, so a few ignored requests can leave almost nothing to check.
fn mostly_waited_in_vain(requests: &[&Operation]) -> bool {
    let ended = || requests.iter().filter(|it| it.completed.is_some());
    let since =
        |start: &Operation, it| u128::from(end(it).as_nanos() - start.invoked_at.as_nanos());
    let clients = SortedSet::from_iter(ended().map(|it| &it.user));
    let length = ended().map(|it| since(requests[0], it)).max().unwrap_or(0);
    let wasted: u128 = ended()
        .filter(|it| !it.is_ok() && !it.is_fail())
        .map(|it| since(it, it))
        .sum();
    10 * wasted > 9 * length * clients.len() as u128
}

/// Returns false for a commit that had no offsets, and therefore needed no message.
fn was_sent(operation: &Operation) -> bool {
    words(operation).next() != Some("commit_offsets")
        || operation.returned().and_then(Value::as_list) != Some(&[])
}

/// A compare-and-set that finds another value fails by design, and `errors.rs` checks that claim.
fn is_served(operation: &Operation) -> bool {
    let by_design = [ABSENT_KEY, OTHER_VALUE, "refused"];
    operation.is_ok()
        || matches!(operation.function, Function::CompareAndSet { .. })
            && failure(operation).is_some_and(|it| by_design.contains(&it))
}

/// Returns whether a fault was active during an operation.
pub(super) fn is_disturbed(question: &Question<'_>, operation: &Operation) -> bool {
    let mut faults = question.setting.faults.iter();
    faults.any(|it| it.from <= end(operation) && it.to.is_none_or(|to| operation.invoked_at <= to))
}

pub(super) fn advice(unserved: &Operation) -> &'static str {
    if unserved.is_fail() {
        "The node answered with an error. Check that it handles this type of request."
    } else if matches!(unserved.completion(), Some(Completion::Info(it)) if **it != *"timeout") {
        "The node answered with an error that leaves the outcome open, such as 13. Its text is in the trace."
    } else {
        "No reply came before the timeout. Check that the node replies to this type of request in time, and flushes standard output after each message and its newline."
    }
}
