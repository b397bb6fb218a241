//! The node that stands for one copy of the program.
//!
//! It gives each message to the program as a line, sends the lines that come back, and keeps one
//! timer for the program's earliest deadline. Its position is on its disk, so that the program
//! finds its files again after a crash.

use std::collections::VecDeque;
use std::sync::Arc;

use imbl::{OrdSet, Vector};
use seedbed_programs::{Event, Input, Output, Position, Problem, intern};
use seedbed_sim::disk::OpenMode;
use seedbed_sim::{FileHandle, Halt, Kind, Span, TimerHandle};
use seedbed_text::words::list;
use serde_json::{Value as Json, json};

use super::message::{self, Envelope, Message, SETUP_CLIENT, error};
use super::node::{Config, Cx, Note, Timer};
use super::settings::Workload;
use super::{Settings, reply};
use crate::cluster::Abort;
use crate::visible;

/// The time that a program has to answer `init` or `topology`.
const SETUP_SECS_MAX: u32 = 10;
/// The most messages that wait for the setup to end. Further ones are dropped.
const HELD_MAX: usize = 16_384;
/// The most message types that one node can name, and their greatest length. Others are `message`.
const KINDS_MAX: usize = 48;
const KIND_BYTES_MAX: usize = 40;
/// A program that sends more than this many messages within [`STORM_SPAN`] is stopped.
const STORM_MESSAGES: u32 = 100_000;
const STORM_SPAN: Span = Span::from_secs(5);

#[derive(Clone)]
pub(super) struct Server {
    position: Position,
    file: FileHandle,
    /// The timer for the program's deadline, and that deadline.
    wake: Option<(TimerHandle, Span)>,
    setup: Option<Setup>,
    kinds: OrdSet<&'static str>,
    /// The start of the current [`STORM_SPAN`], and the number of messages since then.
    sent_since: Span,
    sent_count: u32,
}

/// The state of a program that has not yet answered `init` or `topology`.
#[derive(Clone)]
struct Setup {
    /// The type of the unanswered request, and its `msg_id`.
    kind: &'static str,
    msg_id: u64,
    timer: TimerHandle,
    /// Time is counted in single seconds, so that a pause does not use it up.
    waited_secs: u32,
    /// Whether the program has sent a message. It then knows its name and may need answers.
    has_sent: bool,
    held: Vector<Message>,
}

impl Server {
    pub(super) fn boot(config: &Config, cx: &mut Cx<'_>) -> Result<Self, Halt> {
        let disk = cx.disk();
        let file = disk.open("position", OpenMode::OpenOrCreate)?;
        disk.sync_dir()?;
        let mut position = Position::ROOT.to_bytes();
        disk.read_at(file, 0, &mut position)?;
        let mut server = Self {
            position: Position::from_bytes(position),
            file,
            wake: None,
            setup: Some(Setup {
                kind: "init",
                msg_id: 1,
                timer: cx.set_timer(Span::from_secs(1), Timer::Setup),
                waited_secs: 0,
                has_sent: false,
                held: Vector::new(),
            }),
            kinds: OrdSet::new(),
            sent_since: Span::ZERO,
            sent_count: 0,
        };
        let name = config.addresses.name(cx.node());
        let start = Event::Start {
            node: name.into(),
            seed: cx.random().next_u64(),
        };
        let nodes = config.addresses.servers();
        let init = json!({"type": "init", "msg_id": 1, "node_id": name, "node_ids": nodes});
        let init = Event::Line(message::line(SETUP_CLIENT, name, &init));
        server.run(config, [start, init].into(), cx)?;
        Ok(server)
    }

    /// Returns the type of the setup request that the program has yet to answer.
    pub(super) fn setup_step(&self) -> Option<&'static str> {
        self.setup.as_ref().map(|it| it.kind)
    }

    pub(super) fn on_message(
        &mut self,
        config: &Config,
        message: Message,
        cx: &mut Cx<'_>,
    ) -> Result<(), Halt> {
        match &mut self.setup {
            Some(setup) if !(setup.has_sent && message.is_internal) => {
                if setup.held.len() < HELD_MAX {
                    setup.held.push_back(message);
                }
                Ok(())
            }
            _ => self.run(config, [Event::Line(message.line)].into(), cx),
        }
    }

    pub(super) fn wake(&mut self, config: &Config, cx: &mut Cx<'_>) -> Result<(), Halt> {
        self.wake = None;
        self.run(config, [Event::Wake].into(), cx)
    }

    pub(super) fn await_setup(&mut self, config: &Config, cx: &mut Cx<'_>) {
        let setup = self.setup.as_mut().expect("the timer ends with the setup");
        setup.waited_secs += 1;
        if setup.waited_secs < SETUP_SECS_MAX {
            setup.timer = cx.set_timer(Span::from_secs(1), Timer::Setup);
            return;
        }
        let kind = setup.kind;
        let what = format!("did not answer `{kind}` within {SETUP_SECS_MAX} s");
        // Most programs flush their output when they exit.
        let output = self.step(config, Event::Close, cx);
        let text = match output.lines.first() {
            Some(line) => error(
                &format!("{what}, and wrote this only when its input was closed"),
                line,
                "Read one line at a time, and flush standard output after each message. In Python, use print(…, flush=True).",
            ),
            None if output.problem == Some(Problem::NotReading) => {
                format!("{what}\nThe program {}", Problem::NotReading)
            }
            None => format!(
                "{what}\nReply with the type `{kind}_ok` and `in_reply_to`, end the line with a newline, and flush standard output."
            ),
        };
        cx.note(Note::error(config.addresses.name(cx.node()), &text));
    }

    /// Gives events to the program, followed by those that its answers release.
    fn run(
        &mut self,
        config: &Config,
        mut events: VecDeque<Event>,
        cx: &mut Cx<'_>,
    ) -> Result<(), Halt> {
        let name = config.addresses.name(cx.node());
        while let Some(event) = events.pop_front() {
            let output = self.step(config, event, cx);
            cx.disk()
                .write_at(self.file, 0, &self.position.to_bytes())?;
            cx.disk().sync(self.file)?;
            cx.spend(output.elapsed);
            for line in &output.log {
                cx.note(Note::Log(Arc::clone(line)));
            }
            if let Some(problem) = output
                .problem
                .as_ref()
                .filter(|it| it.voids_repeatability())
            {
                cx.note(Note::Unrepeatable(problem.to_string()));
            }
            for line in output.lines.iter().filter(|it| !it.trim().is_empty()) {
                if let Err(text) = self.send(config, line, &mut events, cx) {
                    cx.note(Note::error(name, &text));
                    return Ok(());
                }
            }
            if let Some(problem) = output.problem.as_ref().filter(|it| it.is_fatal()) {
                cx.note(Note::Abort(abort(name, problem)));
                return Ok(());
            }
            self.set_wake(output.wake_at, cx);
        }
        Ok(())
    }

    fn step(&mut self, config: &Config, event: Event, cx: &Cx<'_>) -> Arc<Output> {
        let Some(record) = &config.settings.host.record else {
            let reason = "the scenario was read without a program".to_owned();
            return Arc::new(Problem::CannotStart(reason).into());
        };
        let (at, wall) = (now(cx), cx.wall_clock());
        let (position, output) = record.step(self.position, Input { at, wall, event });
        self.position = position;
        output
    }

    fn set_wake(&mut self, due: Option<Span>, cx: &mut Cx<'_>) {
        if due == self.wake.map(|(_, due)| due) {
            return;
        }
        if let Some((timer, _)) = self.wake {
            cx.cancel_timer(timer);
        }
        self.wake = due.map(|due| (cx.set_timer(due.saturating_sub(now(cx)), Timer::Wake), due));
    }

    /// Sends a line of the program's output, or returns the program's error.
    fn send(
        &mut self,
        config: &Config,
        line: &Arc<str>,
        events: &mut VecDeque<Event>,
        cx: &mut Cx<'_>,
    ) -> Result<(), String> {
        let (addresses, envelope) = (&config.addresses, Envelope::parse(line)?);
        let name = addresses.name(cx.node());
        // A program may forward a request unchanged, so that another node answers the client.
        let may_forward = self.setup.is_none() && addresses.find(&envelope.src).is_some();
        if envelope.src != name && !may_forward {
            let advice = format!("Set `src` to the `node_id` of `init`, which is \"{name}\" here.");
            return Err(error("sent a message with a wrong `src`", line, &advice));
        }
        if envelope.dest == SETUP_CLIENT {
            return self.on_setup_reply(config, &envelope, line, events, cx);
        }
        let Some(to) = addresses.find(&envelope.dest) else {
            return Err(unknown_destination(&envelope.dest, line));
        };
        self.count_message(line, cx)?;
        if let Some(setup) = self.setup.as_mut().filter(|it| !it.has_sent) {
            setup.has_sent = true;
            let internal = setup.held.iter().filter(|it| it.is_internal);
            events.extend(internal.map(|it| Event::Line(Arc::clone(&it.line))));
            setup.held.retain(|it| !it.is_internal);
        }
        let message = Message {
            kind: self.kind(envelope.kind()),
            line: Arc::clone(line),
            is_internal: !addresses.is_client(to),
        };
        cx.send(to, message);
        Ok(())
    }

    fn on_setup_reply(
        &mut self,
        config: &Config,
        reply: &Envelope,
        line: &str,
        events: &mut VecDeque<Event>,
        cx: &mut Cx<'_>,
    ) -> Result<(), String> {
        let Some(setup) = &mut self.setup else {
            return Ok(());
        };
        if !reply::answers(reply, setup.msg_id, line)? {
            return Ok(());
        }
        reply::check_type(reply, setup.kind, line)?;
        if setup.kind == "init" && config.settings.workload == Workload::Broadcast {
            (setup.kind, setup.msg_id, setup.waited_secs) = ("topology", 2, 0);
            let body = json!({"type": "topology", "msg_id": 2, "topology": topology(config)});
            events.push_back(Event::Line(message::line(SETUP_CLIENT, &reply.src, &body)));
        } else if let Some(Setup { timer, held, .. }) = self.setup.take() {
            cx.cancel_timer(timer);
            events.extend(held.into_iter().map(|it| Event::Line(it.line)));
        }
        Ok(())
    }

    fn count_message(&mut self, line: &str, cx: &Cx<'_>) -> Result<(), String> {
        if now(cx) > self.sent_since + STORM_SPAN {
            (self.sent_since, self.sent_count) = (now(cx), 0);
        }
        self.sent_count += 1;
        if self.sent_count <= STORM_MESSAGES {
            return Ok(());
        }
        Err(error(
            &format!("sent more than {STORM_MESSAGES} messages within {STORM_SPAN}"),
            line,
            "Look for messages that travel in a circle. A node should forward only what is new to it, and should not reply to replies.",
        ))
    }

    fn kind(&mut self, name: &str) -> Kind {
        if let Some(known) = self.kinds.get(name) {
            return Kind(known);
        }
        let is_word = (1..=KIND_BYTES_MAX).contains(&name.len())
            && name
                .bytes()
                .all(|it| it.is_ascii_alphanumeric() || b"_-".contains(&it));
        if !is_word || self.kinds.len() >= KINDS_MAX {
            return Kind("message");
        }
        let name = intern(name);
        self.kinds.insert(name);
        Kind(name)
    }
}

fn now(cx: &Cx<'_>) -> Span {
    Span::from_nanos(cx.clock().as_nanos())
}

fn abort(name: &str, problem: &Problem) -> Abort {
    let text = visible::text(&format!("{name} {problem}")).into_owned();
    match problem {
        Problem::CannotStart(_) => Abort::CannotRun(text),
        Problem::NotRecorded => {
            Abort::CannotRun(text + " A replay needs the seed of the recording.")
        }
        _ => Abort::ProgramError(text),
    }
}

fn unknown_destination(dest: &str, line: &str) -> String {
    let advice = if Settings::SERVICES.contains(&dest) {
        format!("Add a [[service]] with name = \"{dest}\" and kind = \"outside-store\".")
    } else {
        let services = list(&Settings::SERVICES.map(str::to_owned));
        format!(
            "Send to one of the `node_ids` of `init`, to the `src` of a request, or to a service. The services are {services}."
        )
    };
    error("sent a message to an unknown `dest`", line, &advice)
}

fn topology(config: &Config) -> Json {
    let names = config.addresses.servers();
    let entry = |(index, name): (usize, &String)| {
        let neighbours = config.settings.topology.neighbours(index, names.len());
        (
            name.clone(),
            neighbours.map(|it| &*names[it]).collect::<Json>(),
        )
    };
    names.iter().enumerate().map(entry).collect()
}
