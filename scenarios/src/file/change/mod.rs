//! Reads `[[change]]` tables, which describe what an operator does to the running cluster at a
//! fixed time.
//!
//! ```toml
//! [[change]]
//! at = "20ms"
//! set = ["routing=leader"]
//! ```
//!
//! A change modifies settings, lifts a fault, or intercepts a message in flight. It does not affect
//! the run before `at`.
//!
//! Assignments refer to the file's text, so they are resolved after the rest of the file has been
//! read ([`configuration`]). The scenario model stores the resulting configuration, so a session
//! never has to edit text.

pub(crate) mod configuration;

use std::ops::Range;
use std::sync::Arc;

use seedbed_sim::{Instant, Kind, MessageAction, NodeId, Span};

use super::model::{Protocol, Scenario};
use super::names::Names;
use super::reader::{Table, Value};
use super::script::read_moment;
use super::{CHANGES_MAX, CLIENTS_MAX, REPLICAS_MAX, SERVICES_MAX};

/// A change to the running cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct TimedChange {
    /// The time of the change, measured from the start of the run.
    pub at: Span,
    /// The action that the change performs.
    pub action: ChangeAction,
}

/// The action that a [`TimedChange`] performs.
#[derive(Clone, Debug, PartialEq)]
pub enum ChangeAction {
    /// Assigns new values to settings.
    Set {
        /// The assignments in `PATH=VALUE` form, as written in the file.
        assignments: Vec<String>,
        /// The resulting nodes and network, as a scenario without steps, faults or expectations. It
        /// is `None` only while the file is being read.
        configuration: Option<Arc<Scenario>>,
    },
    /// Ends an active fault, regardless of what started it.
    Lift(FaultSelector),
    /// Holds, drops or delivers a message in flight.
    Message(MessageSelector, MessageAction),
}

/// A selector for the first active fault that matches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultSelector {
    /// The fault's kind, as in a `[[fault]]`.
    pub kind: &'static str,
    /// Nodes that the fault must affect. For a one-way link, the sender comes first.
    pub nodes: Vec<NodeId>,
    /// The time at which the fault began, or `None` to match any time.
    pub since: Option<Span>,
}

/// A selector for a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageSelector {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The protocol's name for the kind of message.
    pub kind: Kind,
    /// The position of the message, starting at 1, among the matching messages in order of arrival.
    pub number: u32,
}

impl Scenario {
    /// Returns the scenario whose cluster, nodes and network are in effect at `at`. Callers should
    /// take everything else from `self`.
    pub fn configuration_at(&self, at: Instant) -> &Self {
        let count = self
            .changes
            .partition_point(|it| Instant::ZERO + it.at <= at);
        self.configuration_after(count)
    }

    /// Returns the configuration that is in effect after the first `count` changes.
    pub(crate) fn configuration_after(&self, count: usize) -> &Self {
        self.changes[..count]
            .iter()
            .rev()
            .find_map(|change| match &change.action {
                ChangeAction::Set { configuration, .. } => configuration.as_deref(),
                _ => None,
            })
            .unwrap_or(self)
    }
}

/// A change, together with the source location of its action.
pub(super) struct LocatedChange {
    change: TimedChange,
    span: Range<usize>,
}

/// Reads the changes, and sorts them by time.
pub(super) fn read_changes(
    root: &Table<'_>,
    duration: Span,
    protocol: Option<&Protocol>,
    names: &Names,
) -> Vec<LocatedChange> {
    let mut all: Vec<LocatedChange> = Vec::new();
    for table in root.tables("change", "a change", CHANGES_MAX) {
        let at = table.required("at", "when it happens, such as \"20ms\"");
        let at = at.and_then(|value| read_moment(&value, duration));
        let fields = ["set", "lift", "message"];
        let expected = "one of `set`, `lift` and `message`";
        let action = match fields.map(|field| table.optional(field)) {
            [Some(value), None, None] => read_set(&value).zip(Some(value.span())),
            [None, Some(value), None] => read_lift(&value, names).zip(Some(value.span())),
            [None, None, Some(value)] => {
                read_message(&value, protocol, names).zip(Some(value.span()))
            }
            [None, None, None] => {
                table.lacks(&fields, "the change does not say what to do", expected);
                None
            }
            _ => {
                table.report(
                    |it| it.expected(expected),
                    "the change has more than one action",
                );
                None
            }
        };
        table.finish();
        if let (Some(at), Some((action, span))) = (at, action) {
            let change = TimedChange { at, action };
            let index = all.partition_point(|it| it.change.at <= at);
            all.insert(index, LocatedChange { change, span });
        }
    }
    all
}

fn read_set(value: &Value<'_>) -> Option<ChangeAction> {
    Some(ChangeAction::Set {
        assignments: super::suggestions::read_assignments(value)?,
        configuration: None,
    })
}

fn read_lift(value: &Value<'_>, names: &Names) -> Option<ChangeAction> {
    let table = value.table("a lifted fault")?;
    let kinds: Vec<_> = super::fault::kinds()
        .iter()
        .map(|(name, _)| (*name, *name))
        .collect();
    let kind = table.word("kind", &kinds);
    let nodes = table.or("nodes", Vec::new(), |value| {
        let items = value.items("nodes", REPLICAS_MAX + SERVICES_MAX + CLIENTS_MAX)?;
        Some(items.iter().filter_map(|it| names.node(it)).collect())
    });
    let since = table.optional("since").and_then(|it| it.duration());
    table.finish();
    Some(ChangeAction::Lift(FaultSelector {
        kind: kind?,
        nodes,
        since,
    }))
}

fn read_message(
    value: &Value<'_>,
    protocol: Option<&Protocol>,
    names: &Names,
) -> Option<ChangeAction> {
    const FATES: &[(&str, MessageAction)] = &[
        ("hold", MessageAction::Hold(Span::ZERO)),
        ("lose", MessageAction::Drop),
        ("deliver", MessageAction::DeliverNow),
    ];
    let table = value.table("a message in flight")?;
    let node = |field| names.node(&table.required(field, "the name of a node")?);
    let (from, to) = (node("from"), node("to"));
    let kind = super::message::read_kind(&table, protocol);
    let number = table.or("number", 1, |value| value.small(1..=u32::MAX));
    let action = match table.kind("fate", FATES)? {
        MessageAction::Hold(_) => table
            .required("by", "a duration such as \"5ms\"")
            .and_then(|it| it.positive_duration())
            .map(MessageAction::Hold),
        other => Some(other),
    };
    table.finish();
    let selector = MessageSelector {
        from: from?,
        to: to?,
        kind: kind?,
        number,
    };
    Some(ChangeAction::Message(selector, action?))
}
