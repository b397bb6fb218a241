//! Quotes the lines that real servers logged before an incident, and do not log without the faults.
//!
//! Only the servers know what a fault made them do. A failover can take fifty lines, so this picks the
//! first new line of all, and the last new line of the nodes that answered the incident's operations.
//! Lines that repeat often are retries, and are left out.

use seedbed_checkers::checkers::workloads::PROGRAM_ERROR;
use seedbed_file::family::Harness;
use seedbed_file::trace::TraceEvent;
use seedbed_ordered::{SortSlice, SortedMap, SortedSet};
use seedbed_session::evidence::Recording;
use seedbed_text::visible;

use super::narrative::{Narrative, time};
use super::reruns::{Detail, Reruns};
use seedbed_experiments::timed;

/// The most times that a node may have logged a line that is quoted.
const REPEATS_MAX: usize = 2;

const QUOTE_CHARS_MAX: usize = 100;

pub(super) struct Quote {
    pub(super) event: TraceEvent,
    /// The node's name and what it logged, without a full stop.
    pub(super) text: String,
}

/// Returns the quotes in the order of time. There are none unless the nodes are real servers.
pub(super) fn new_lines(narrative: &Narrative<'_>, reruns: &mut Reruns<'_>) -> Option<Vec<Quote>> {
    let run = narrative.run;
    let harness = (run.scenario.family().harness()).filter(|harness| harness.has_servers())?;
    let mut calm = run.scenario.clone();
    calm.faults.clear();
    calm.nemeses.clear();
    calm.messages.clear();
    timed::replace(&mut calm, &[]);
    // The report of a server that has exited already shows the end of its log.
    if narrative.violates(PROGRAM_ERROR) || calm == *run.scenario {
        return None;
    }
    let rerun = reruns.run(&reruns.excerpt(&calm), reruns.seed, Detail::Trace)?;
    let usual = lines(&Recording::new(&calm, &rerun)?, harness);
    let usual = SortedSet::from_iter(usual.iter().map(|(event, line)| (event.node, shape(line))));
    let mut new = lines(run, harness);
    new.retain(|(event, line)| {
        event.at <= narrative.incident.at && !usual.contains(&(event.node, shape(line)))
    });

    let mut counts: SortedMap<_, usize> = SortedMap::new();
    for (event, line) in &new {
        *counts.entry((event.node, shape(line))).or_default() += 1;
    }
    new.retain(|(event, line)| counts[&(event.node, shape(line))] <= REPEATS_MAX);

    let mut chosen = vec![new.first()?];
    let witness = narrative.witness();
    for id in witness.first().into_iter().chain(witness.last()) {
        let node = run
            .answer(run.history.operation(*id))
            .map(|answer| answer.node);
        chosen.extend(new.iter().rfind(|(event, _)| Some(event.node) == node));
    }
    chosen.order_by_key(|(event, _)| event.event);
    chosen.dedup_by_key(|(event, _)| event.event);
    let quote = |(event, line): &(TraceEvent, &str)| Quote {
        event: *event,
        text: format!(
            "{} logged \"{}\"",
            narrative.name(event.node),
            excerpt(line)
        ),
    };
    Some(chosen.into_iter().map(quote).collect())
}

/// Returns the sentence that introduces the quotes.
pub(super) fn sentence(quotes: &[Quote]) -> String {
    let timed = |quote: &Quote| format!("{} at {}", quote.text, time(quote.event.at));
    let quotes = Vec::from_iter(quotes.iter().map(timed));
    format!(
        "Unlike in a run without faults, {}.",
        quotes.join(", then ")
    )
}

fn lines<'a>(run: &Recording<'a>, harness: &dyn Harness) -> Vec<(TraceEvent, &'a str)> {
    let notes = run.notes().into_iter();
    notes
        .filter_map(|(event, note)| Some((event, harness.log_line(note)?)))
        .collect()
}

/// Returns a line's words without those that have digits, such as times, addresses and IDs.
fn shape(line: &str) -> String {
    let words = message(line).split(|it: char| !it.is_alphanumeric());
    let words = words.filter(|word| !word.is_empty() && !word.contains(char::is_numeric));
    Vec::from_iter(words).join(" ").to_lowercase()
}

/// Returns a line without the date, the time and the IDs with which it begins.
fn message(line: &str) -> &str {
    if let Some((_, text)) = line.split_once("\"msg\":\"") {
        return text.split('"').next().unwrap_or(text);
    }
    let is_time = |word: &str| word.matches(':').count() >= 2 && word.contains(char::is_numeric);
    let time = line.split(' ').take(8).find(|word| is_time(word));
    let mut rest = time
        .and_then(|time| line.split_once(time))
        .map_or(line, |(_, rest)| rest);
    let is_label = |word: &str| {
        ["UTC", "GMT"].contains(&word) || word.matches(char::is_alphabetic).count() < 2
    };
    while let Some((_, after)) = rest.split_once(' ').filter(|(word, _)| is_label(word)) {
        rest = after;
    }
    rest
}

fn excerpt(line: &str) -> String {
    let text = Vec::from_iter(message(line).split_whitespace()).join(" ");
    let start = String::from_iter(text.chars().take(QUOTE_CHARS_MAX));
    let ending = if start.len() < text.len() { "…" } else { "" };
    format!("{}{ending}", visible::line(&start))
}
