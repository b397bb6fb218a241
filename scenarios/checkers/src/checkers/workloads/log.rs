//! Append-only logs, one for each key, whose offsets may have gaps.
//!
//! `send KEY MESSAGE` returns an offset. `poll` returns a list of `[key, from, [[offset, message],
//! …]]`, where `from` is the offset that it asked for. `drain` has the same result, but polls from
//! offset 0 until nothing more arrives, and `drain_to` until it has every acknowledged message.
//! `commit_offsets` and `list_committed_offsets` return a list of `[key, offset]`.

use seedbed_ordered::SortedMap;
use seedbed_sim::Instant;
use seedbed_text::{Text, text};

use super::{end, first_of, node, requiring_finals, succeeded, witness, words};
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::{History, Operation, Value};

/// The part of a poll that concerns one key.
struct Poll<'a> {
    operation: &'a Operation,
    key: i64,
    from: i64,
    /// The offsets and their messages, in the order of the reply.
    entries: Vec<(i64, i64)>,
}

struct Violation<'a> {
    operations: Vec<&'a Operation>,
    summary: Text,
    rule: &'static str,
}

/// The contents of the logs, with the first operation that showed each entry.
#[derive(Default)]
struct Logs<'a> {
    /// The message at each key and offset.
    messages: SortedMap<(i64, i64), (i64, &'a Operation)>,
    /// The offset of each key and message.
    offsets: SortedMap<(i64, i64), (i64, &'a Operation)>,
    violations: Vec<Violation<'a>>,
}

pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let mut logs = Logs::default();
    let mut sends = SortedMap::new();
    let mut latest_sends = SortedMap::new();
    for operation in history.operations().filter(|it| !it.is_fail()) {
        let Some((key, message)) = sent(operation) else {
            continue;
        };
        if sends.insert((key, message), operation).is_some() {
            return Ok(Ruling::undecided("a message was sent twice to one key"));
        }
        if let Some(offset) = operation.returned().and_then(Value::as_int) {
            logs.add(operation, key, (offset, message));
            if let Some((before, earlier)) =
                latest_sends.insert((operation.process, key), (offset, operation))
                && offset < before
            {
                let summary =
                    text!("a send to key {key} got offset {offset} after offset {before}");
                logs.report(
                    &[earlier, operation],
                    summary,
                    "The messages of one client must get ascending offsets.",
                );
            }
        }
    }
    let polls = Vec::from_iter(
        ["poll", "drain", "drain_to"]
            .into_iter()
            .flat_map(|it| polls(history, it)),
    );
    for poll in &polls {
        for &(offset, message) in &poll.entries {
            logs.add(poll.operation, poll.key, (offset, message));
            if sends
                .get(&(poll.key, message))
                .is_none_or(|it| it.invoked_at > end(poll.operation))
            {
                let summary = text!("key {} holds {message}, which was never sent", poll.key);
                let rule = "No client had sent this message to this key, or its request failed.";
                logs.report(&[poll.operation], summary, rule);
            }
        }
    }
    polls.iter().for_each(|poll| logs.check_order(poll));
    logs.check_commits(history, &polls);
    let ruling = first_of(logs.violations.into_iter(), |it| {
        witness(history, &it.operations, it.summary, it.rule)
    });
    let is_empty = sends.is_empty() && ruling.finding == crate::checkers::Finding::Holds;
    Ok(if is_empty {
        ruling
    } else {
        requiring_finals(history, ruling)
    })
}

impl<'a> Logs<'a> {
    fn report(&mut self, operations: &[&'a Operation], summary: Text, rule: &'static str) {
        self.violations.push(Violation {
            operations: operations.to_vec(),
            summary,
            rule,
        });
    }

    fn add(&mut self, by: &'a Operation, key: i64, (offset, message): (i64, i64)) {
        let (held, holder) = *self.messages.entry((key, offset)).or_insert((message, by));
        let (place, placer) = *self.offsets.entry((key, message)).or_insert((offset, by));
        if held != message {
            let summary = text!("offset {offset} of key {key} holds both {held} and {message}");
            let rule = "All nodes must agree on the message at each offset.";
            self.report(&[holder, by], summary, rule);
        } else if place != offset {
            let summary = text!("{message} is at offsets {place} and {offset} of key {key}");
            self.report(&[placer, by], summary, "A message must have one offset.");
        }
    }

    /// Checks that a poll returned a prefix of the log from the offset that it asked for.
    fn check_order(&mut self, poll: &Poll<'a>) {
        let Poll { operation, key, .. } = *poll;
        let (node, mut next) = (node(operation), poll.from);
        for &(offset, _) in &poll.entries {
            if offset < next {
                let summary = text!(
                    "{node} returned offset {offset} of key {key} where at least {next} was due"
                );
                let rule = "A poll must return ascending offsets, starting at the requested one.";
                return self.report(&[operation], summary, rule);
            }
            if let Some((skipped, by)) = self.first_entry(key, next).filter(|it| it.0 < offset) {
                let summary = text!(
                    "{node} returned offset {offset} of key {key}, but skipped offset {skipped}"
                );
                let rule = "The consumer continues after the gap, so it never gets that message.";
                return self.report(&[by, operation], summary, rule);
            }
            next = offset.saturating_add(1);
        }
        if let Some(verb @ ("drain" | "drain_to")) = words(operation).next()
            && let Some((&(_, lost), &(_, by))) = self
                .messages
                .range((key, next)..=(key, i64::MAX))
                .find(|(_, it)| verb == "drain" || sent(it.1).is_some())
        {
            let summary = text!("offset {lost} of key {key} is missing from {node} at the end");
            let rule = "The final polls continued until nothing more arrived, but never got it.";
            self.report(&[by, operation], summary, rule);
        }
    }

    /// Checks that no listed offset would make a consumer skip a message that nobody has committed.
    /// An older offset only repeats messages, and so does 0 for a key without commits.
    fn check_commits(&mut self, history: &'a History, polls: &[Poll<'a>]) {
        // The highest offset of each key that a commit may have named, and since when.
        let mut limits: SortedMap<i64, Vec<(Instant, i64)>> = SortedMap::new();
        let mut received: SortedMap<_, Vec<(i64, i64)>> = SortedMap::new();
        let mut polls = polls.iter().peekable();
        for operation in history.operations() {
            let own = received.entry(operation.session).or_default();
            while let Some(poll) = polls.next_if(|it| it.operation.id == operation.id) {
                own.extend(poll.entries.last().map(|it| (poll.key, it.0)));
            }
            if words(operation).next() == Some("commit_offsets") {
                // Without a result, it may have named anything that its client had received.
                for (key, offset) in offsets(operation).unwrap_or_else(|| std::mem::take(own)) {
                    let steps = limits.entry(key).or_default();
                    steps.push((
                        operation.invoked_at,
                        steps.last().map_or(offset, |it| it.1.max(offset)),
                    ));
                }
            }
        }
        for list in succeeded(history, "list_committed_offsets") {
            for (key, offset) in offsets(list).unwrap_or_default() {
                let steps = limits.get(&key).map_or(&[][..], Vec::as_slice);
                let limit = steps[..steps.partition_point(|it| it.0 <= end(list))].last();
                let skipped = self.first_entry(key, limit.map_or(0, |it| it.1.saturating_add(1)));
                if let Some((skipped, by)) = skipped.filter(|it| it.0 < offset) {
                    let summary = text!(
                        "{} lists offset {offset} of key {key} as committed, but no client had committed offset {skipped}",
                        node(list)
                    );
                    self.report(
                        &[by, list],
                        summary,
                        "A consumer that resumes there never gets that message.",
                    );
                }
            }
        }
    }

    /// Returns the first offset of a key from `from` on, and the operation that showed it.
    fn first_entry(&self, key: i64, from: i64) -> Option<(i64, &'a Operation)> {
        let ((_, offset), (_, by)) = self.messages.range((key, from)..=(key, i64::MAX)).next()?;
        Some((*offset, by))
    }
}

/// Returns the keys and offsets in an operation's result.
pub(super) fn offsets(operation: &Operation) -> Option<Vec<(i64, i64)>> {
    Some(
        operation
            .returned()?
            .as_list()?
            .iter()
            .filter_map(pair)
            .collect(),
    )
}

fn pair(value: &Value) -> Option<(i64, i64)> {
    match value.as_list()? {
        [first, second] => first.as_int().zip(second.as_int()),
        _ => None,
    }
}

/// Returns the key and the message of a send.
fn sent(operation: &Operation) -> Option<(i64, i64)> {
    let mut words = words(operation);
    words.next().filter(|it| *it == "send")?;
    Some((words.next()?.parse().ok()?, words.next()?.parse().ok()?))
}

fn polls<'a>(history: &'a History, verb: &'a str) -> impl Iterator<Item = Poll<'a>> {
    succeeded(history, verb).flat_map(|operation| {
        let keys = operation.returned().and_then(Value::as_list);
        keys.unwrap_or_default().iter().filter_map(move |of_key| {
            let [key, from, entries] = of_key.as_list()? else {
                return None;
            };
            Some(Poll {
                operation,
                key: key.as_int()?,
                from: from.as_int()?,
                entries: entries.as_list()?.iter().filter_map(pair).collect(),
            })
        })
    })
}
