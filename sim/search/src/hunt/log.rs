//! The events of a run up to its failure, with their contents, and their text.

use std::collections::BTreeMap;

use seedbed_sim::invariant::Observation;
use seedbed_sim::lockstep::Heard;
use seedbed_sim::{
    EventId, Instant, Kind, NodeId, Outcome, Process, Record, RecordKind, RequestId, Span, World,
    describe,
};

#[derive(Clone)]
pub(super) struct Log<P: Process> {
    pub(super) events: Vec<Logged>,
    /// What the invariants were shown, with the position of its event.
    pub(super) observed: Vec<(usize, Observed<P>)>,
    /// The positions of the crashes whose nodes are still down.
    open_crashes: BTreeMap<NodeId, usize>,
    /// Whether the current step has logged a crash or another fault.
    has_new_fault: bool,
}

#[derive(Clone)]
pub(super) struct Logged {
    pub(super) heard: Heard,
    /// The `Debug` text of a message, timer, note, request or reply, the description of a fault, or
    /// the data that a crash loses.
    pub(super) contents: String,
    /// The nodes of a fault.
    pub(super) nodes: Vec<NodeId>,
    /// The duration of the handler that the event starts.
    pub(super) took: Span,
    /// The time at which the message of a send began to wait for its busy receiver.
    pub(super) queued_at: Option<Instant>,
    /// For a send, whether its message has arrived. For a delivery, whether it had arrived before.
    pub(super) has_arrived: bool,
    pub(super) is_poll: bool,
    /// For a crash, the position of the event whose handler it has cut short.
    pub(super) interrupted: Option<usize>,
}

/// An owned [`Observation`] of an event.
#[derive(Clone)]
pub(super) enum Observed<P: Process> {
    Note(NodeId, P::Note),
    Message(NodeId, NodeId, P::Message),
    Request(RequestId, P::Request),
    Reply(RequestId, Outcome<P::Reply>),
}

impl<P: Process> Log<P> {
    pub(super) fn new() -> Self {
        Self {
            events: Vec::new(),
            observed: Vec::new(),
            open_crashes: BTreeMap::new(),
            has_new_fault: false,
        }
    }

    pub(super) fn push(&mut self, event: EventId, record: &Record, kind: Kind) {
        let (mut has_arrived, mut interrupted) = (false, None);
        match record.kind {
            RecordKind::Crash => {
                self.open_crashes.insert(record.node, self.events.len());
                let is_handler =
                    |it: &Logged| it.record().node == record.node && it.took > Span::ZERO;
                interrupted = self.events.iter().rposition(is_handler).filter(|it| {
                    let handler = &self.events[*it];
                    handler.record().at + handler.took > record.at
                });
            }
            RecordKind::Boot => _ = self.open_crashes.remove(&record.node),
            RecordKind::Deliver => {
                if let Some(send) = self.get_mut(record.cause)
                    && send.record().kind == RecordKind::Send
                {
                    has_arrived = std::mem::replace(&mut send.has_arrived, true);
                }
            }
            _ => {}
        }
        self.has_new_fault |= matches!(record.kind, RecordKind::Crash | RecordKind::Fault);
        self.events.push(Logged {
            heard: Heard {
                event,
                record: *record,
                kind,
                hash: 0,
            },
            contents: String::new(),
            nodes: Vec::new(),
            took: Span::ZERO,
            queued_at: None,
            has_arrived,
            is_poll: false,
            interrupted,
        });
    }

    pub(super) fn last(&mut self) -> &mut Logged {
        self.events.last_mut().expect("an event was just logged")
    }

    pub(super) fn get_mut(&mut self, event: EventId) -> Option<&mut Logged> {
        self.events.get_mut(position(event)?)
    }

    pub(super) fn observe(&mut self, observed: Option<Observed<P>>) {
        self.observed
            .extend(observed.map(|it| (self.events.len() - 1, it)));
    }

    /// Logs the data lost in each crash. Until the node restarts, another fault can change the loss.
    pub(super) fn update_crashes(&mut self, world: &World<P>) {
        if std::mem::take(&mut self.has_new_fault) {
            self.open_crashes.retain(|node, index| {
                let losses = world.disk(*node).crash_losses();
                losses
                    .map(|it| self.events[*index].contents = it.join(", "))
                    .is_some()
            });
        }
    }
}

impl<P: Process> Observed<P> {
    pub(super) fn of(observation: &Observation<'_, P>) -> Option<Self> {
        Some(match *observation {
            Observation::Note(node, note) => Self::Note(node, note.clone()),
            Observation::Message(from, to, message) => Self::Message(from, to, message.clone()),
            Observation::Request(id, request) => Self::Request(id, request.clone()),
            Observation::Reply(id, outcome) => Self::Reply(id, outcome.clone()),
            _ => return None,
        })
    }

    pub(super) fn borrow(&self) -> Observation<'_, P> {
        match self {
            Self::Note(node, note) => Observation::Note(*node, note),
            Self::Message(from, to, message) => Observation::Message(*from, *to, message),
            Self::Request(id, request) => Observation::Request(*id, request),
            Self::Reply(id, outcome) => Observation::Reply(*id, outcome),
        }
    }
}

impl Logged {
    pub(super) fn record(&self) -> &Record {
        &self.heard.record
    }

    /// Returns the position of the event's cause in the log.
    pub(super) fn cause(&self) -> Option<usize> {
        position(self.record().cause)
    }

    /// Describes the event, without its time.
    pub(super) fn text(&self, names: &[String]) -> String {
        let (record, contents) = (self.record(), &self.contents);
        let (node, peer, detail) = (record.node, record.peer, record.detail);
        match record.kind {
            RecordKind::Send => {
                let left_at = Instant::from_nanos(detail).as_millis_f64();
                format!("{node} sends to {peer}: {contents} (leaves at {left_at:.3} ms)")
            }
            RecordKind::Deliver if self.has_arrived => {
                format!("{node} gets from {peer}: {contents} (a repeat)")
            }
            RecordKind::Deliver => format!("{node} gets from {peer}: {contents}"),
            RecordKind::Invoke => format!("{node} gets request r{detail}: {contents}"),
            RecordKind::Request => format!("{node} handles r{detail}"),
            RecordKind::Reply => format!("{node} answers r{detail}: {contents}"),
            RecordKind::Timer if self.is_poll || contents == "()" => format!("{node}: timer"),
            RecordKind::Timer => format!("{node}: timer {contents}"),
            RecordKind::Crash if !contents.is_empty() => {
                format!("{node} crashes, and loses {contents}")
            }
            RecordKind::Crash if self.interrupted.is_some() => {
                format!("{node} crashes in the middle of a handler")
            }
            RecordKind::Note => format!("{node} notes: {contents}"),
            RecordKind::Fault => format!("fault begins: {contents}"),
            RecordKind::Lift => format!("fault ends: {contents}"),
            _ => describe::event(record, self.heard.kind, &|it| &names[it.index()]),
        }
    }

    pub(super) fn line(&self, names: &[String]) -> String {
        timed_line(self.record().at, &self.text(names))
    }
}

/// Returns the events without the polls that found nothing to do.
pub(super) fn without_idle_polls(log: &[Logged]) -> Vec<&Logged> {
    // A panic in a poll makes it the last event.
    let mut has_effect = Vec::from_iter((1..=log.len()).map(|it| it == log.len()));
    for logged in log.iter().filter(|it| !it.is_poll) {
        if let Some(cause) = logged.cause() {
            has_effect[cause] = true;
        }
    }
    let kept = log
        .iter()
        .zip(has_effect)
        .filter(|(it, has_effect)| !it.is_poll || *has_effect);
    kept.map(|(logged, _)| logged).collect()
}

pub(super) fn position(event: EventId) -> Option<usize> {
    (event.0 as usize).checked_sub(1)
}

pub(super) fn timed_line(at: Instant, text: &str) -> String {
    format!("{:>9.3} ms  {text}", at.as_millis_f64())
}
