//! What there is to see of a leaderless cluster: quorums, versions, hints, and the ring.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Disk, NodeId, Span};

use super::config::Coordination;
use super::coordinator::Coordinator;
use super::outcome::{Outcome, ReplicaAnswer};
use super::record::Record;
use super::replica::Replica;
use crate::inspect::{
    Extent, Fact, Held, Inspect, Places, Rest, Role, Section, State, Status, StorageStatus,
};
use crate::kv::Content;
use crate::replication::vocabulary::amount;
use crate::storage::Milestones;

impl Replica {
    fn ring_section(&self) -> Section {
        let ring = self.rings.of_reads(self.coordinator.epoch);
        let extents = ring.segments_of(self.id).flat_map(|segment| {
            let is_first = ring.replicas(segment)[0] == self.id;
            let (state, words) = match is_first {
                true => (State::Settled, "first replica"),
                false => (State::Pending, "further replica"),
            };
            let extent = move |(from, to)| Extent {
                from,
                to,
                state,
                label: String::new(),
                words: words.to_owned(),
            };
            ring.extents(segment).into_iter().map(extent)
        });
        let mut extents: Vec<Extent> = extents.filter(|it| it.from < it.to).collect();
        extents.sort_by_key(|it| it.from);
        let share: u64 = extents.iter().map(|it| it.to - it.from).sum();
        Section {
            title: "Ring",
            places: Places::Thousandths,
            legend: vec![
                (State::Settled, "first replica"),
                (State::Pending, "further replica"),
            ],
            summary: format!("{} % of the ring", share / 10),
            extents,
            facts: Vec::new(),
            is_reported: false,
        }
    }
}

/// What a node has coordinated.
pub(super) fn quorum_section(
    coordinator: &Coordinator,
    name: &dyn Fn(NodeId) -> String,
) -> Section {
    let fact = |outcome: &Arc<Outcome>| Fact {
        name: outcome.request(),
        value: outcome.in_words(name),
    };
    let latest = coordinator.outcomes.front();
    Section {
        places: Places::Counted("answer"),
        legend: vec![
            (State::Settled, "counted"),
            (State::Conflicting, "stale"),
            (State::Pending, "too late to count"),
            (State::Obsolete, "none"),
        ],
        extents: latest.map_or(Vec::new(), |it| answers(it, name)),
        summary: match coordinator.open_count() {
            0 => coordinator.tally.to_string(),
            open => format!("{}, {open} open", coordinator.tally),
        },
        is_reported: !coordinator.outcomes.is_empty(),
        ..words_section("Quorums", coordinator.outcomes.iter().map(fact).collect())
    }
}

/// The answers to a request in the order in which they came, each with the last letter of its node.
fn answers(outcome: &Outcome, name: &dyn Fn(NodeId) -> String) -> Vec<Extent> {
    let mut answers: Vec<&ReplicaAnswer> = outcome.answers.iter().collect();
    answers.sort_by_key(|it| it.after.unwrap_or(Span::MAX));
    let extent = |(place, it): (u64, &ReplicaAnswer)| {
        let node = name(it.node);
        let (state, when) = match it.after {
            None => (State::Obsolete, "has not answered".to_owned()),
            Some(after) if it.is_stale => (State::Conflicting, format!("stale, after {after}")),
            Some(after) if Some(after) <= outcome.met_after => {
                (State::Settled, format!("after {after}"))
            }
            Some(after) => (State::Pending, format!("too late, after {after}")),
        };
        Extent {
            from: place,
            to: place + 1,
            state,
            label: node.chars().next_back().into_iter().collect(),
            words: format!("{node}: {when}"),
        }
    };
    (1..).zip(answers).map(extent).collect()
}

fn words_section(title: &'static str, facts: Vec<Fact>) -> Section {
    Section {
        title,
        places: Places::Thousandths,
        legend: Vec::new(),
        extents: Vec::new(),
        summary: String::new(),
        facts,
        is_reported: false,
    }
}

impl Inspect for Replica {
    fn status(&self) -> Status {
        let hints = self.store.hints.len() as u64;
        let doing = match self.coordinator.open_count() as u64 {
            _ if self.transfer.is_some() => "copies its keys".to_owned(),
            0 if hints > 0 => format!("keeps {}", amount(hints, "hint")),
            0 if !self.is_member() => "not on the ring".to_owned(),
            0 => String::new(),
            requests => format!("coordinates {}", amount(requests, "request")),
        };
        Status {
            role: Role::Replica,
            keys: Some(self.store.tree.key_count()),
            doing,
        }
    }

    fn rest(&self) -> Rest {
        if self.coordinator.open_count() > 0 {
            return Rest::Busy("coordinates requests");
        }
        if !self.store.hints.is_empty() {
            return Rest::Busy("keeps hints");
        }
        if self.store.is_busy() {
            return Rest::Busy("waits for its disk");
        }
        if self.transfer.is_some() || self.leads.is_some() {
            return Rest::Busy("changes the ring");
        }
        if !self.forwards.open.is_empty() {
            return Rest::Busy("sends writes to other clusters");
        }
        let segments = self.rings.segments_of(self.coordinator.epoch, self.id);
        let held = segments.map(|segment| Held {
            share: segment.0,
            fingerprint: self.store.tree.root(segment).into(),
        });
        Rest::Quiet(held.collect())
    }

    fn sections(&self, name: &dyn Fn(NodeId) -> String) -> Vec<Section> {
        let versions = self.store.latest.iter().map(|(key, record)| Fact {
            name: String::from_utf8_lossy(key).into_owned(),
            value: in_words(record),
        });
        let hints = self.store.hints.iter().map(|(key, replicas)| Fact {
            name: String::from_utf8_lossy(key).into_owned(),
            value: format!(
                "for {}",
                replicas
                    .iter()
                    .map(|it| name(*it))
                    .collect::<Vec<_>>()
                    .join(", ")
            ),
        });
        let hints: Vec<Fact> = hints.collect();
        let mut sections = Vec::new();
        if self.coordinator.is_in_use(Coordination::Replica) {
            sections.push(quorum_section(&self.coordinator, name));
        }
        let mut latest = self.store.latest.iter();
        let has_siblings = |record: &Record| matches!(record.content(), Some(Content::Siblings(_)));
        sections.push(Section {
            summary: amount(self.store.tree.key_count(), "key"),
            is_reported: latest.any(|(_, record)| has_siblings(record)),
            ..words_section("Versions", versions.collect())
        });
        if !hints.is_empty() {
            sections.push(Section {
                is_reported: true,
                ..words_section("Hints", hints)
            });
        }
        let forwards = self.forwards.open.iter().map(|((_, key), it)| Fact {
            name: String::from_utf8_lossy(key).into_owned(),
            value: format!("sent to {}", name(it.to)),
        });
        let forwards: Vec<Fact> = forwards.collect();
        if !forwards.is_empty() {
            sections.push(Section {
                is_reported: true,
                ..words_section("Not confirmed by other clusters", forwards)
            });
        }
        sections.push(self.ring_section());
        sections
    }

    fn storage(&self) -> Option<StorageStatus> {
        Some(self.store.status())
    }

    fn milestones(&self) -> Option<Milestones> {
        Some(self.store.milestones())
    }

    fn contents(&mut self, disk: &mut dyn Disk) -> Option<Vec<(Bytes, Bytes)>> {
        self.store.contents(disk)
    }
}

/// What a client would read of a record.
fn in_words(record: &Record) -> String {
    let text = |bytes: &Bytes| format!("{:?}", String::from_utf8_lossy(bytes));
    let list = |all: &[Bytes]| all.iter().map(text).collect::<Vec<_>>().join(", ");
    match record.content() {
        None => "deleted".to_owned(),
        Some(Content::Value(value)) => text(&value),
        Some(Content::Siblings(values)) => format!("siblings {}", list(&values)),
        Some(Content::Number(number)) => number.to_string(),
        Some(Content::Elements(elements)) => format!("[{}]", list(&elements)),
    }
}
