//! The process of the `program` family, and its connection to sessions.

use std::any::Any;
use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_base::inspect::{Inspect, Rest, Role, Status};
use seedbed_base::kv;
use seedbed_checkers::history::Value;
use seedbed_cluster::{DecodeResult, Hosted, NoteEffects, NoteInfo, NoteMark};
use seedbed_file::family::{Abort, Harness, STOPPED_READING, UNREPEATABLE};
use seedbed_file::model::{Scenario, TimedFault};
use seedbed_programs::{Position, Remark};
use seedbed_sim::{
    Context, Datum, DiskConfig, Halt, Kind, NodeId, NodeSpec, Outcome, Process, Reason, RequestId,
    Span, SyncTicket,
};
use seedbed_view::view::marks::Sign;
use serde_json::Value as Json;

use super::client::Client;
use super::contents::shortened;
use super::message::{Addresses, Message, Outbox};
use super::server::Server;
use super::service::Service;
use super::{Settings, crashes};
use crate::shared::BuiltIn;

/// The most characters of a line of standard error that the trace keeps.
const LOG_CHARS_MAX: usize = 2_000;

/// The most characters of a step in a picture. Longer words would slide away from their time.
const MARK_CHARS_MAX: usize = 20;

/// The configuration that all nodes share.
#[derive(Debug)]
pub(crate) struct Config {
    pub(super) settings: Settings,
    pub(super) addresses: Addresses,
    pub(super) client_timeout: Span,
    pub(super) duration: Span,
    /// The disks that the servers' programs see.
    pub(super) disks: Vec<DiskConfig>,
    /// The periods in which faults are active.
    pub(super) faults: Vec<Range<Span>>,
}

#[derive(Clone)]
pub(crate) struct Node {
    config: Arc<Config>,
    role: NodeRole,
}

#[derive(Clone)]
enum NodeRole {
    Server(Server),
    Service(Service, Outbox),
    Client(Client),
}

impl Node {
    /// Returns the position of a replica's program, once that takes requests.
    pub(super) fn position(&self) -> Option<Position> {
        match &self.role {
            NodeRole::Server(server) if server.setup_step().is_none() => Some(server.position),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Timer {
    /// The program's earliest deadline has come.
    Wake,
    /// A server has waited another second for its program to answer `init` or `topology`.
    Setup,
    /// A client's request has timed out.
    Timeout,
    /// A server has another event for its program, or a client polls again.
    Next,
    /// A message that is part of a loop has waited long enough.
    Send(NodeId, Message),
    /// The time has come for the command with this index among the node's processes.
    Step(u8),
}

impl Datum for Timer {
    fn kind(&self) -> Kind {
        Kind(match self {
            Self::Wake => "wake",
            Self::Setup => "setup-due",
            Self::Timeout => "timeout",
            Self::Next => "next",
            Self::Send(..) => "delayed-send",
            Self::Step(_) => "step",
        })
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Note {
    /// A line of the program's standard error.
    Log(Arc<str>),
    /// The program did something that the seed does not determine.
    Unrepeatable(String),
    /// A client was told that its request is unsupported or malformed, or got a dubious reply.
    Rejected(String),
    /// The program does something doubtful, but the run goes on.
    Warning(String),
    /// The node runs the command of a timed step.
    Step(String),
    /// A file operation was completed, or spoiled by a crash.
    File(Arc<Remark>),
    /// The client's request is about to fail with the error of this name.
    Failure(&'static str),
    /// A client got an error with a text from a real server's adapter.
    ErrorText(String),
    /// The run cannot continue.
    Abort(Abort),
    /// The run cannot continue, because the program has ignored its input for a long time.
    StoppedReading(Abort),
}

impl Note {
    /// Returns the note that ends the run because the program at `node` made an error.
    pub(super) fn error(node: &str, text: &str) -> Self {
        Self::Abort(Abort::ProgramError(format!("{node} {text}")))
    }
}

/// The text does not affect the digest, because logs may contain paths and process IDs.
impl Hash for Note {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.kind().0.hash(state);
    }
}

impl Datum for Note {
    fn kind(&self) -> Kind {
        Kind(match self {
            Self::Log(_) => "log",
            Self::Unrepeatable(_) => UNREPEATABLE,
            Self::Rejected(_) => "rejected",
            Self::Warning(_) => "warning",
            Self::Step(_) => "step",
            Self::File(it) if matches!(**it, Remark::Done(_)) => crashes::FILE,
            Self::File(_) => crashes::LOSS,
            Self::Failure(_) => "failure",
            Self::ErrorText(_) => Kind::UNTRACED.0,
            Self::Abort(_) => "error",
            Self::StoppedReading(_) => STOPPED_READING,
        })
    }
}

pub(super) type Cx<'a> = Context<'a, Node>;

impl Process for Node {
    type Config = Arc<Config>;
    type Message = Message;
    type Timer = Timer;
    type Request = kv::Request;
    type Reply = kv::Reply;
    type Note = Note;

    fn boot(config: &Arc<Config>, cx: &mut Cx<'_>) -> Result<Self, Halt> {
        let (addresses, id) = (&config.addresses, cx.node());
        let role = if addresses.is_client(id) {
            NodeRole::Client(Client::new(cx))
        } else if id.index() >= addresses.server_count {
            NodeRole::Service(Service::new(addresses.name(id)), Outbox::new(cx))
        } else {
            NodeRole::Server(Server::boot(config, cx)?)
        };
        let config = Arc::clone(config);
        Ok(Self { config, role })
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) -> Result<(), Halt> {
        let config = &*self.config;
        match &mut self.role {
            NodeRole::Server(server) => server.on_message(config, message, cx)?,
            NodeRole::Service(service, outbox) => {
                service.on_message(config, outbox, from, &message, cx);
            }
            NodeRole::Client(client) => client.on_message(config, from, &message, cx),
        }
        Ok(())
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<'_>) -> Result<(), Halt> {
        match (&mut self.role, timer) {
            (NodeRole::Server(server), Timer::Wake) => server.wake(&self.config, cx)?,
            (NodeRole::Server(server), Timer::Setup) => server.await_setup(&self.config, cx),
            (NodeRole::Server(server), Timer::Next) => server.run(&self.config, cx)?,
            (NodeRole::Server(server), Timer::Step(index)) => {
                server.run_step(&self.config, index, cx)?;
            }
            (NodeRole::Server(_), Timer::Send(to, message)) => cx.send(to, message),
            (NodeRole::Client(client), Timer::Next) => client.send(&self.config, cx),
            (NodeRole::Client(client), Timer::Timeout) => client.time_out(cx),
            (_, timer) => unreachable!("this node sets no {timer:?} timer"),
        }
        Ok(())
    }

    fn on_synced(&mut self, _: SyncTicket, _: &mut Cx<'_>) -> Result<(), Halt> {
        Ok(())
    }

    fn on_request(&mut self, id: RequestId, it: kv::Request, cx: &mut Cx<'_>) -> Result<(), Halt> {
        match &mut self.role {
            NodeRole::Client(client) => client.on_request(&self.config, id, &it, cx),
            _ => cx.reply(id, Outcome::Fail(Reason::Refused)),
        }
        Ok(())
    }
}

impl Inspect for Node {
    fn status(&self) -> Status {
        match &self.role {
            NodeRole::Server(server) => Status {
                role: Role::Replica,
                keys: None,
                doing: server
                    .setup_step()
                    .map_or(String::new(), |it| format!("handling {it}")),
            },
            NodeRole::Service(..) => Status::service(String::new()),
            NodeRole::Client(client) => Status::client(usize::from(client.is_waiting())),
        }
    }

    fn rest(&self) -> Rest {
        match &self.role {
            NodeRole::Server(server) if server.setup_step().is_some() => Rest::Busy("starts"),
            _ => Rest::IDLE,
        }
    }
}

impl Hosted<BuiltIn> for Node {
    type Planted = ();

    const RESULT: Option<DecodeResult> = Some(decode_result);

    fn configs(scenario: &Scenario, (): ()) -> Vec<Arc<Config>> {
        let settings = super::settings(scenario);
        let period = |it: &TimedFault| it.at..it.until.unwrap_or(scenario.duration);
        let mut settings = settings.clone();
        let mut faults = scenario.faults.iter().flat_map(|timed| &timed.faults);
        if faults.any(crashes::is_crash) {
            settings.prepare_for_crashes();
        }
        let config = Config {
            settings,
            addresses: Addresses::new(scenario),
            client_timeout: scenario.cluster.client_timeout,
            duration: scenario.duration,
            disks: scenario.replicas.iter().map(|it| it.disk).collect(),
            faults: Vec::from_iter(scenario.faults.iter().map(period)),
        };
        let config = Arc::new(config);
        vec![config; scenario.node_count()]
    }

    fn adjust(spec: &mut NodeSpec<Self>) {
        // The disk holds only the server's position, so using it must take no time.
        spec.disk = DiskConfig::instant();
    }

    fn is_same_config(a: &Arc<Config>, b: &Arc<Config>) -> bool {
        a.client_timeout == b.client_timeout
    }

    fn message_sample(_: NodeId, message: &Message) -> Option<&'static str> {
        Some(if message.is_internal {
            "server-message"
        } else {
            "client-message"
        })
    }

    fn effects(_: NodeId, note: &Note, _: &mut dyn FnMut(&'static str, u64)) -> NoteEffects {
        let mut effects = NoteEffects::default();
        match note {
            Note::Abort(abort) | Note::StoppedReading(abort) => effects.abort = Some(abort.clone()),
            Note::Failure(name) => effects.failure_reason = Some(name),
            _ => {}
        }
        effects
    }

    fn evidence(note: &Note) -> Option<Arc<dyn Any + Send + Sync>> {
        let is_evidence =
            matches!(note, Note::Log(_) | Note::Step(_)) || note.kind().0 == crashes::LOSS;
        is_evidence.then(|| Arc::new(note.clone()) as _)
    }

    fn describe(note: &Note) -> NoteInfo {
        let reason = match note {
            Note::Rejected(text) | Note::ErrorText(text) => {
                text.replace(|it: char| it.is_ascii_digit(), "")
            }
            _ => String::new(),
        };
        let mark = match note {
            Note::Step(text) => {
                let words = shortened(&text.replace('`', ""), MARK_CHARS_MAX);
                Some(NoteMark::on_node(Sign::Trouble, &words))
            }
            _ => None,
        };
        NoteInfo {
            reason,
            mark,
            ..NoteInfo::default()
        }
    }

    fn milestone(note: &Note, _: &dyn Fn(NodeId) -> String) -> Option<String> {
        match note {
            Note::Unrepeatable(text)
            | Note::Rejected(text)
            | Note::Warning(text)
            | Note::Step(text)
            | Note::ErrorText(text) => Some(text.trim_end_matches('.').to_owned()),
            Note::File(it) if matches!(&**it, Remark::Lost(it) if it.next_line.is_some()) => {
                Some(crashes::describe(it))
            }
            _ => None,
        }
    }

    fn tell(note: &Note, _: &[String]) -> String {
        match note {
            Note::Log(line) => format!("logs: {}", shortened(line, LOG_CHARS_MAX)),
            Note::Unrepeatable(text)
            | Note::Rejected(text)
            | Note::Warning(text)
            | Note::Step(text)
            | Note::ErrorText(text) => text.clone(),
            Note::File(it) => crashes::describe(it),
            Note::Failure(name) => format!("gets the error {name}"),
            Note::Abort(abort) | Note::StoppedReading(abort) => {
                format!("ends the run: {}", abort.summary())
            }
        }
    }
}

fn decode_result(json: &Bytes) -> Value {
    serde_json::from_slice(json).map_or(Value::Null, value_of)
}

pub(super) fn value_of(json: Json) -> Value {
    match json {
        Json::Null => Value::Null,
        Json::Bool(truth) => Value::Bool(truth),
        Json::String(text) => text.into(),
        Json::Array(items) => Value::List(items.into_iter().map(value_of).collect()),
        other => other
            .as_i64()
            .map_or_else(|| other.to_string().into(), Value::Int),
    }
}
