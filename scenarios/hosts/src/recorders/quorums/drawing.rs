//! Builds a lesson's picture of a key's replicas, between the quorums of its latest requests.

use bytes::Bytes;
use seedbed_protocols::inspect::{Inspect, StoredValue};
use seedbed_protocols::kv::{Content, Operation};
use seedbed_protocols::replication::leaderless::{Note, QuorumSizes, Record};
use seedbed_sim::{Fault, Instant, NodeId, Span};

use super::cells::{obstacle_text, operation_text, record_text, result_text};
use super::request::{CatchUp, Obstacle, Request, RequestResult};
use super::{QuorumLog, State};
use crate::families::words::{self, VALUE_CHARS_MAX};
use crate::report::text::plural;
use crate::view::drawings::quorums::{Answer, Quorum, QuorumsDrawing, Replica};
use crate::view::marks::{Mark, Sign};
use crate::view::values::Datum;

/// The most nodes that get a box, and the most that get one without having a part in a request.
const NODES_MAX: usize = 9;
const BYSTANDERS_MAX: usize = 5;
const READS_MAX: usize = 2;

/// The latest event at a replica that explains what it stores.
#[derive(Clone)]
pub(super) struct Milestone {
    at: Instant,
    /// The key, unless the event concerns all keys.
    key: Option<Bytes>,
    mark: Mark,
}

impl Milestone {
    pub(super) fn of(note: &Note, at: Instant) -> Option<Self> {
        let (key, mark) = match note {
            Note::Reaped { key } => (Some(key.clone()), Sign::Routine.mark("forgot the delete")),
            Note::Restored { .. } => (None, Sign::Trouble.mark("restored from an old backup")),
            Note::Copies { .. } => (None, Sign::Routine.mark("still copying its new keys")),
            Note::HasCopied { .. } => (None, Sign::Protection.mark("has copied its new keys")),
            _ => return None,
        };
        Some(Self { at, key, mark })
    }
}

/// The requests and nodes that a picture is about.
struct Scene<'a> {
    log: &'a QuorumLog,
    state: &'a State<'a>,
    key: Bytes,
    owners: &'a [NodeId],
    nodes: Vec<NodeId>,
    /// The clients' writes to the key that the log still has, in order.
    writes: Vec<&'a Request>,
    reads: Vec<&'a Request>,
}

/// Returns the picture of `key`, whose replicas are `owners`, unless it has too many nodes.
pub(super) fn drawing(
    log: &QuorumLog,
    key: &str,
    owners: &[NodeId],
    sizes: &QuorumSizes,
    state: &State<'_>,
) -> Option<QuorumsDrawing> {
    let requests = log.requests.values().map(|request| &**request);
    let requests = Vec::from_iter(requests.filter(|request| request.is_from_client(state)));
    let of_key = Vec::from_iter(
        requests
            .iter()
            .copied()
            .filter(|request| request.key == key),
    );
    let writes = Vec::from_iter(of_key.iter().copied().filter(|request| !request.is_read));
    let since_write = of_key.iter().rev().take_while(|request| request.is_read);
    let mut reads = Vec::from_iter(since_write.take(READS_MAX).copied());
    reads.reverse();
    // The write before the latest matters if it has failed, or if it competes with the latest.
    let mut shown = Vec::from_iter(writes.last().copied());
    if let Some(&latest) = writes.last() {
        let all_writes = requests.iter().rev().filter(|request| !request.is_read);
        let mut earlier = all_writes.skip_while(|write| !std::ptr::eq(**write, latest));
        let competes = |write: &Request| write.key == key && write.caller != latest.caller;
        let earlier = earlier
            .nth(1)
            .filter(|write| write.has_failed() || competes(write));
        shown.splice(..0, earlier.copied());
    }
    let takes_part = |node: &NodeId| {
        let mut answers = shown
            .iter()
            .chain(&reads)
            .flat_map(|request| &request.responses);
        state.replicas().count() <= BYSTANDERS_MAX
            || owners.contains(node)
            || answers.any(|response| response.node == *node)
    };
    let nodes = Vec::from_iter(state.replicas().filter(takes_part));
    if nodes.len() > NODES_MAX {
        return None;
    }
    let key = Bytes::copy_from_slice(key.as_bytes());
    #[rustfmt::skip]
    let scene = Scene { log, state, key, owners, nodes, writes, reads };
    // A level such as `local-quorum` counts only the replicas of one site.
    let is_local = |level: &str| {
        if level.starts_with("local") {
            " local"
        } else {
            ""
        }
    };
    let ((w, write_level), (r, read_level)) = (&sizes.write, &sizes.read);
    Some(QuorumsDrawing {
        key: words::plain(&scene.key, VALUE_CHARS_MAX),
        sizes: format!(
            "{}{} · writes wait for {w}{}, reads for {r}{}",
            plural(sizes.replicas.len() as u64, "replica"),
            if super::table::has_cluster_per_site(state) {
                " in each site"
            } else {
                ""
            },
            is_local(write_level),
            is_local(read_level),
        ),
        replicas: Vec::from_iter(scene.nodes.iter().map(|node| scene.replica(*node))),
        writes: Vec::from_iter(shown.iter().map(|write| scene.quorum(write))),
        reads: Vec::from_iter(scene.reads.iter().map(|read| scene.quorum(read))),
    })
}

/// Returns the value that a write stores, without the siblings that it found.
fn written_text(write: &Request) -> String {
    match (&write.operation, &write.record) {
        (Some(Operation::Put { value, .. }), _) => words::quoted(value, VALUE_CHARS_MAX),
        (_, record) => record.as_ref().map(record_text).unwrap_or_default(),
    }
}

impl Scene<'_> {
    fn version_of(&self, value: &str) -> Option<u64> {
        let write = self
            .writes
            .iter()
            .rfind(|write| written_text(write) == value);
        write.map(|write| write.version)
    }

    /// Colours a value by its version, so that it keeps its colour from one moment to the next.
    fn datum(&self, value: &str, text: String) -> Datum {
        let merged = || self.writes.last().map_or(1, |write| write.version + 1);
        let version = self.version_of(value).unwrap_or_else(merged);
        let is_value = !["", "nothing", "deleted"].contains(&value);
        let hue = is_value.then_some(version.wrapping_sub(1) as u8);
        Datum { text, hue }
    }

    fn replica(&self, node: NodeId) -> Replica {
        let stored = self
            .state
            .cluster
            .read_values(node, std::slice::from_ref(&self.key));
        let texts = match stored.as_deref() {
            Some([StoredValue::Present(Content::Siblings(values))]) if values.len() <= 3 => {
                Vec::from_iter(
                    values
                        .iter()
                        .map(|value| words::quoted(value, VALUE_CHARS_MAX)),
                )
            }
            Some([value]) => vec![words::stored(value, VALUE_CHARS_MAX)],
            _ => vec![String::new()],
        };
        let mut values = Vec::from_iter(texts.iter().map(|text| self.datum(text, text.clone())));
        let mut note = self.note(node);
        // A hint is kept apart from the node's own data, and reads do not find it.
        if let Some(write) = self.writes.last()
            && let Some(hint) = write
                .hints
                .iter()
                .find(|hint| hint.holder == node && hint.is_kept)
            && self.keeps_hint(node)
        {
            let (value, owner) = (written_text(write), self.state.name(hint.replica));
            values.retain(|own| own.hue.is_some());
            values.push(self.datum(&value, format!("{value} as a hint for {owner}")));
        }
        let answers = self.reads.iter().flat_map(|read| &read.responses);
        for answer in answers.filter(|answer| answer.node == node) {
            if let (Some((CatchUp::ReadRepair, _)), Some(old)) = (answer.caught_up, &answer.record)
            {
                let old = record_text(old);
                values.insert(0, self.datum(&old, format!("was {old}")));
                note = Some(Sign::Protection.mark("repaired by the read"));
            }
        }
        Replica {
            name: self.state.name(node).to_owned(),
            version: self.version_of(&texts[0]).filter(|_| values.len() == 1),
            values,
            note,
        }
    }

    fn keeps_hint(&self, node: NodeId) -> bool {
        let process = self.state.process(node).into_iter();
        let mut sections = process.flat_map(|process| process.sections(&|_| String::new()));
        let hints = sections.find(|section| section.title == "Hints");
        hints.is_some_and(|hints| hints.facts.iter().any(|hint| hint.name == self.key))
    }

    /// Returns the latest fault or milestone of a node.
    fn note(&self, node: NodeId) -> Option<Mark> {
        if self.state.is_down(node) {
            return Some(Sign::Trouble.mark("down"));
        }
        let mut latest = self.log.milestones.get(&node).cloned();
        latest.take_if(|milestone| milestone.key.as_ref().is_some_and(|key| *key != self.key));
        for timed in &self.state.scenario.faults {
            let at = Instant::ZERO + timed.at;
            let is_over = timed
                .until
                .is_some_and(|end| Instant::ZERO + end <= self.state.now);
            let own = timed.faults.iter().find(|fault| fault.nodes() == [node]);
            let words = match own.filter(|_| at <= self.state.now) {
                Some(Fault::Replace { .. }) => "lost its disk".to_owned(),
                Some(Fault::Crash { .. }) => "crashed, and is back".to_owned(),
                Some(Fault::Pause { .. }) if !is_over => "paused".to_owned(),
                Some(Fault::Slow { factor, .. }) if !is_over => format!("{factor} times as slow"),
                Some(Fault::ClockOffset { nanos, .. }) if !is_over => {
                    let offset = words::delay(Span::from_nanos(nanos.unsigned_abs()));
                    format!(
                        "clock {offset} {}",
                        if *nanos < 0 { "behind" } else { "ahead" }
                    )
                }
                _ => continue,
            };
            if latest.as_ref().is_none_or(|milestone| milestone.at < at) {
                let mark = Sign::Trouble.mark(words);
                latest = Some(Milestone {
                    at,
                    key: None,
                    mark,
                });
            }
        }
        let bystander = || Some(Sign::Routine.mark("not this key's replica"));
        let bystander = bystander().filter(|_| !self.owners.contains(&node));
        latest.map(|milestone| milestone.mark).or(bystander)
    }

    fn quorum(&self, request: &Request) -> Quorum {
        let answers = Vec::from_iter(self.nodes.iter().map(|node| self.answer(request, *node)));
        let counted = answers.iter().filter(|answer| answer.is_counted).count();
        let needed = request.level.as_ref().map_or(0, |(needed, _)| *needed);
        let mut caption = format!(
            "{}: {}",
            self.state.name(request.caller),
            operation_text(request, request.key != self.key, self.state)
        );
        let mut value = written_text(request);
        if request.is_read && request.result == RequestResult::Succeeded {
            caption += &format!(" returns {value}");
        } else if request.is_read || request.key != self.key {
            value.clear();
        }
        let verdict = self.verdict(request);
        let is_harmed = verdict.as_ref().is_some_and(|mark| mark.sign == Sign::Harm);
        let count = format!("{counted} of {needed} needed");
        let outcome = match request.result {
            RequestResult::Succeeded if is_harmed => Sign::Routine.mark(count),
            RequestResult::Succeeded => Sign::Protection.mark(count),
            RequestResult::Waiting => Sign::Routine.mark(format!("not finished: {count}")),
            RequestResult::TimedOut if !request.is_met => {
                Sign::Trouble.mark(format!("timed out: only {count}"))
            }
            _ => Sign::Trouble.mark(result_text(request)),
        };
        Quorum {
            caption: self.datum(&value, caption),
            outcome,
            verdict,
            answers,
        }
    }

    fn answer(&self, request: &Request, node: NodeId) -> Answer {
        let Some(response) = request
            .responses
            .iter()
            .rfind(|response| response.node == node)
        else {
            let mark = Sign::Routine.mark("not asked");
            let is_counted = false;
            return Answer { is_counted, mark };
        };
        let is_counted = response.is_counted;
        let is_in_both = self.writes.last().is_some_and(|write| write.counts(node));
        let value = response
            .record
            .as_ref()
            .map(record_text)
            .unwrap_or_default();
        let mark = match response.obstacle {
            Some(Obstacle::Down) if !is_counted => Sign::Trouble.mark("was down"),
            Some(obstacle) if !is_counted => Sign::Trouble.mark(obstacle_text(obstacle)),
            _ if !is_counted && response.answered_at.is_some() => {
                Sign::Routine.mark("not waited for")
            }
            _ if !is_counted && request.has_failed() => Sign::Trouble.mark("no answer"),
            _ if !is_counted => Sign::Routine.mark("no answer yet"),
            _ if response.replica != node => Sign::Trouble.mark("stands in"),
            _ if response.asked_after > Span::ZERO => Sign::Protection.mark(format!(
                "asked after {}",
                words::delay(response.asked_after)
            )),
            _ if !request.is_read => Sign::Routine.mark("confirms"),
            _ if response.is_stale && is_in_both => Sign::Harm.mark("in both, but stale"),
            _ if response.is_stale => Sign::Trouble.mark(format!("stale: {value}")),
            _ if is_in_both => Sign::Protection.mark("in both quorums"),
            _ => Sign::Routine.mark(format!("has {value}")),
        };
        Answer { is_counted, mark }
    }

    /// Explains a request whose result would surprise its client.
    fn verdict(&self, request: &Request) -> Option<Mark> {
        let record = request
            .record
            .as_ref()
            .filter(|_| request.result == RequestResult::Succeeded)?;
        let supersedes =
            |newer: &Record| newer.includes(record) && newer.content() != record.content();
        if !request.is_read {
            // An earlier write can supersede a later one only by its timestamp.
            let mut earlier = self.writes.iter().filter(|write| write.at < request.at);
            let winner = earlier.rfind(|write| write.record.as_ref().is_some_and(supersedes))?;
            return Some(Sign::Harm.mark(format!(
                "lost: {} gave it an older timestamp than {}",
                self.state.name(request.coordinator?),
                written_text(winner)
            )));
        }
        let write = self.writes.last()?;
        if !request.has_stale_result() {
            let is_failed_write = write.has_failed() && written_text(write) == record_text(record);
            return is_failed_write
                .then(|| Sign::Trouble.mark("the failed write was never undone"));
        }
        let overlaps = self
            .nodes
            .iter()
            .any(|node| write.counts(*node) && request.counts(*node));
        Some(Sign::Harm.mark(match write.result {
            RequestResult::Succeeded if overlaps => {
                "stale: the replica in both quorums lost the write"
            }
            RequestResult::Succeeded => "stale: no replica is in both quorums",
            _ => "older than an earlier read: the write has not reached this quorum",
        }))
    }
}
