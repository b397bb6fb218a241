//! The recorder that keeps the messages and the standard error of a run.

use std::sync::Arc;

use imbl::Vector;
use seedbed_cluster::recorder::{
    Contents, Observed, Reading, ReadingScope, Recorder, RunState, Step, columns,
};
use seedbed_file::family::Harness;
use seedbed_file::words;
use seedbed_sim::{DropReason, EventId, Instant, NodeId, RecordKind};
use seedbed_view::draw::scene::{Annotations, Period};
use seedbed_view::view::ColumnStyle::{Number, Optional, Text};
use seedbed_view::view::{ProtocolSection, SectionKind, TableCell, TableRow, TableView, Tone};

use super::contents::shortened;
use super::message::Message;
use super::node::{Node, Note};
use super::readings::{self, Bursts};

/// The most messages, and the most lines of standard error. The oldest are discarded.
const KEPT_MAX: usize = 1_000_000;
/// The most rows of a section. The trace has all the others.
const ROWS_MAX: usize = 100;
const CELL_CHARS_MAX: usize = 120;
/// A message with longer fields is labelled only with its type.
const LABEL_CHARS_MAX: usize = 24;

type State<'a> = RunState<'a, Node>;

#[derive(Clone, Default)]
pub(super) struct Transcript {
    /// The messages, in the order of their send events.
    messages: Vector<Sent>,
    lost_count: u64,
    log: Vector<Logged>,
    /// The steps of each replica, if those are real servers.
    bursts: Vec<Bursts>,
}

#[derive(Clone)]
struct Sent {
    send: EventId,
    at: Instant,
    from: NodeId,
    to: NodeId,
    message: Message,
    loss: Option<DropReason>,
}

/// A line of standard error.
#[derive(Clone)]
struct Logged {
    at: Instant,
    node: NodeId,
    line: Arc<str>,
    event: EventId,
}

impl Recorder<Node> for Transcript {
    fn record(&mut self, step: &Step<'_, Node>, state: &State<'_>) -> Vec<(&'static str, String)> {
        let at = state.now;
        for event in step.events {
            match *event {
                Observed::Sent {
                    send,
                    from,
                    to,
                    ref message,
                } => {
                    let (message, loss) = (message.clone(), None);
                    push(
                        &mut self.messages,
                        Sent {
                            send,
                            at,
                            from,
                            to,
                            message,
                            loss,
                        },
                    );
                }
                Observed::Lost { send, reason } => {
                    self.lost_count += 1;
                    if let Some(index) = self.index_of(send) {
                        self.messages[index].loss = Some(reason);
                    }
                }
                Observed::Noted {
                    event,
                    node,
                    note: Note::Log(ref line),
                } => {
                    let line = Arc::clone(line);
                    push(
                        &mut self.log,
                        Logged {
                            at,
                            node,
                            line,
                            event,
                        },
                    );
                }
                _ => {}
            }
        }
        if state.config.settings.has_servers() {
            self.add_to_bursts(step, state);
        }
        Vec::new()
    }

    fn readings(&self, state: &State<'_>, scope: &ReadingScope<'_>) -> Vec<Reading> {
        readings::of_servers(&state.config.settings, &self.bursts, scope)
    }

    fn sections(&self, state: &State<'_>, _: &str) -> Vec<ProtocolSection> {
        vec![self.message_section(state), self.log_section(state)]
    }

    fn contents(&self, send: EventId) -> Option<&dyn Contents> {
        Some(&self.messages[self.index_of(send)?].message)
    }

    fn annotations(&self, _: &State<'_>) -> Option<Annotations> {
        let message = |it: &Sent| {
            let text = Some(label(&it.message, LABEL_CHARS_MAX)).filter(|it| !it.ends_with('…'));
            (it.send, (None, text))
        };
        let note = |it: &Logged| Period {
            operation: None,
            node: it.node,
            from: it.at,
            to: Some(it.at),
            text: shortened(&it.line, CELL_CHARS_MAX),
        };
        Some(Annotations {
            messages: self.messages.iter().map(message).collect(),
            periods: self.log.iter().map(note).collect(),
            ..Annotations::default()
        })
    }

    fn fork(&self) -> Box<dyn Recorder<Node>> {
        Box::new(self.clone())
    }
}

impl Transcript {
    fn add_to_bursts(&mut self, step: &Step<'_, Node>, state: &State<'_>) {
        (self.bursts).resize_with(state.scenario.replicas.len(), Bursts::default);
        let event = EventId(state.cluster.trace().count());
        for &node in step.nodes {
            let is_message = |event: &Observed<Node>| matches!(event, Observed::Delivered { to, .. } if *to == node);
            if let Some(position) = state.process(node).and_then(Node::position) {
                let is_message = step.events.iter().any(is_message);
                self.bursts[node.index()].add(event, state.now, position, is_message);
            }
        }
    }

    fn index_of(&self, send: EventId) -> Option<usize> {
        self.messages.binary_search_by_key(&send, |it| it.send).ok()
    }

    fn message_section(&self, state: &State<'_>) -> ProtocolSection {
        let row = |it: &Sent| {
            let route = format!("{}→{}", state.name(it.from), state.name(it.to));
            let text = label(&it.message, CELL_CHARS_MAX);
            let (text, tone) = match it.loss {
                Some(DropReason::Loss) => (format!("✗ {text}"), Tone::Bad),
                Some(reason) => (format!("✗ {text} ({})", reason.name()), Tone::Bad),
                None => (text, Tone::Plain),
            };
            table_row(it.at, route, [TableCell::new(text, tone)])
        };
        let columns = columns(&[("at", Number), ("route", Number), ("message", Text)]);
        let summary = format!("{} lost", self.lost_count);
        section(
            "Messages",
            summary,
            TableView::new(columns, latest(&self.messages, &row)),
        )
        .with_legend(&[("✗", "lost")])
    }

    fn log_section(&self, state: &State<'_>) -> ProtocolSection {
        let row = |it: &Logged| {
            let cause = cause(it.event, state).unwrap_or_default();
            let line = TableCell::new(shortened(&it.line, CELL_CHARS_MAX), Tone::Plain);
            table_row(
                it.at,
                state.name(it.node).to_owned(),
                [line, TableCell::new(cause, Tone::Quiet)],
            )
        };
        let columns = columns(&[
            ("at", Number),
            ("node", Number),
            ("line", Text),
            ("after", Optional),
        ]);
        let summary = seedbed_text::words::counted(self.log.len(), "line");
        section(
            "Standard error",
            summary,
            TableView::new(columns, latest(&self.log, &row)),
        )
    }
}

/// Describes the event that a node was handling when it wrote a line, if the trace is kept.
fn cause(note: EventId, state: &State<'_>) -> Option<String> {
    let trace = state.cluster.trace();
    let handler = trace.get(trace.get(note)?.cause)?;
    Some(match handler.kind {
        RecordKind::Deliver => format!(
            "{} from {}",
            trace.kind_of(handler).0,
            state.name(handler.peer)
        ),
        RecordKind::Boot => "its start".to_owned(),
        _ => "a timer".to_owned(),
    })
}

fn push<T: Clone>(list: &mut Vector<T>, item: T) {
    if list.len() == KEPT_MAX {
        list.pop_front();
    }
    list.push_back(item);
}

fn latest<T: Clone>(list: &Vector<T>, row: &dyn Fn(&T) -> TableRow) -> Vec<TableRow> {
    let indexes = list.len().saturating_sub(ROWS_MAX)..list.len();
    indexes.map(|index| row(&list[index])).collect()
}

fn table_row(at: Instant, who: String, rest: impl IntoIterator<Item = TableCell>) -> TableRow {
    let first = [
        TableCell::new(words::moment(at), Tone::Quiet),
        TableCell::new(who, Tone::Plain),
    ];
    TableRow::new(first.into_iter().chain(rest).collect())
}

fn section(title: &str, summary: String, table: TableView) -> ProtocolSection {
    let is_full = table.rows.len() == ROWS_MAX;
    let note = is_full.then(|| format!("These are the latest {ROWS_MAX}. The trace has all."));
    ProtocolSection::new(title, summary, SectionKind::Table(table))
        .with_history(true)
        .with_notes(Vec::from_iter(note))
}

fn label(message: &Message, chars_max: usize) -> String {
    let text = format!("{} {}", message.kind.0, message.fields(chars_max));
    text.trim_end().to_owned()
}
