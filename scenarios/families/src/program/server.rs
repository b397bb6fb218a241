//! The node that stands for one copy of the program.
//!
//! It gives each message to the program as a line, sends the lines that come back, and keeps one
//! timer for the program's earliest deadline. Its position is on its disk, so that the program
//! finds its files again after a crash.

use std::collections::VecDeque;
use std::sync::Arc;

use imbl::OrdSet;
use seedbed_file::family::{Abort, Harness};
use seedbed_programs::{
    Boot, Event, Input, Network, Output, Position, Problem, Remark, Servers, intern,
};
use seedbed_sim::disk::OpenMode;
use seedbed_sim::{FileHandle, Halt, Kind, NodeId, Span, TimerHandle, WallTime};
use seedbed_text::visible;
use seedbed_text::words::list;

use super::contents::shortened;
use super::loops::{Chain, Traffic};
use super::message::{EXCERPT_CHARS_MAX, Envelope, Header, Message, Outbox, SETUP_CLIENT, error};
use super::node::{Config, Cx, Note, Timer};
use super::settings::Crashes;
use super::setup::{self, Setup};
use super::{Settings, reply, servers};

/// The most message types that one node can name, and their greatest length. Others are `message`.
const KINDS_MAX: usize = 48;
const KIND_BYTES_MAX: usize = 40;

/// Each node starts within its own period of this length, and as much lies between two periods.
/// Otherwise random generators that are seeded from the clock would agree.
const START_PERIOD: Span = Span::from_millis(1);

/// The reading of a program's clock when a run begins, 2035-01-01 00:00:00 UTC. Programs count time
/// from epochs that their authors chose, and may wait or fail if the clock is earlier than those.
const START_DATE: WallTime = WallTime::from_nanos(2_051_222_400_000_000_000);

/// The delay of a message in a loop from which the report mentions that loop.
const NOTICEABLE_DELAY: Span = Span::from_millis(1);

#[derive(Clone)]
pub(super) struct Server {
    pub(super) position: Position,
    file: FileHandle,
    /// The events that the program has yet to get. Unless it is empty, a timer takes the next.
    queue: VecDeque<(Event, Chain)>,
    /// The timer for the program's deadline, and that deadline.
    wake: Option<(TimerHandle, Span)>,
    setup: Option<Setup>,
    kinds: OrdSet<&'static str>,
    outbox: Outbox,
    traffic: Traffic,
    /// Whether it has reported that it slows down a loop.
    has_warned: bool,
    /// Whether its real servers have yet to be ready for the first time.
    is_new: bool,
}

/// The offset of the byte after the position, which is there once real servers have been ready.
const READY_OFFSET: u64 = 16;

impl Server {
    pub(super) fn boot(config: &Config, cx: &mut Cx<'_>) -> Result<Self, Halt> {
        let disk = cx.disk();
        let file = disk.open("position", OpenMode::OpenOrCreate)?;
        disk.sync_dir()?;
        let mut position = Position::ROOT.to_bytes();
        disk.read_at(file, 0, &mut position)?;
        let is_new = config.settings.has_servers() && disk.len(file)? <= READY_OFFSET;
        let servers = servers::of_node(config, is_new, cx);
        let ready_millis = servers.as_ref().and_then(|it| it.ready_millis);
        let mut server = Self {
            position: Position::from_bytes(position),
            file,
            queue: [(start(config, servers, cx), Chain::default())].into(),
            wake: None,
            setup: Some(Setup::new(ready_millis.unwrap_or(0) / 1_000, cx)),
            kinds: OrdSet::new(),
            outbox: Outbox::new(cx),
            traffic: Traffic::default(),
            has_warned: false,
            is_new,
        };
        // Only a crash that is injected by hand meets a run that has not followed the files.
        if server.position != Position::ROOT && config.settings.crashes == Crashes::Unstated {
            let text = "restarts with its unsynced data, because the scenario has no crash of its own; set `crashes = \"power\"` to lose it";
            cx.note(Note::Warning(text.to_owned()));
        }
        server.queue_setup_request(config, cx);
        for (index, step) in config.settings.steps_on(config.addresses.name(cx.node())) {
            if step.at >= now(cx) {
                cx.set_timer(step.at.saturating_sub(now(cx)), Timer::Step(index));
            }
        }
        if config.settings.is_first_edition() {
            server.run(config, cx)?;
        } else {
            let period = START_PERIOD.as_nanos();
            let delay = 2 * period * u64::from(cx.node().0) + cx.random().below(period);
            cx.set_timer(Span::from_nanos(delay), Timer::Next);
        }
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
        let message = match &mut self.setup {
            Some(setup) if message.segment.is_none() => setup.hold(message),
            _ => Some(message),
        };
        message.map_or(Ok(()), |it| self.give(config, queued(it), cx))
    }

    pub(super) fn wake(&mut self, config: &Config, cx: &mut Cx<'_>) -> Result<(), Halt> {
        self.wake = None;
        // Any step runs the threads that are due. A program that polls would otherwise add a wake
        // to the queue for each that it takes, and every message would make the queue longer.
        if !self.queue.is_empty() && !config.settings.is_first_edition() {
            return Ok(());
        }
        self.give(config, (Event::Wake, Chain::default()), cx)
    }

    pub(super) fn run_step(
        &mut self,
        config: &Config,
        index: u8,
        cx: &mut Cx<'_>,
    ) -> Result<(), Halt> {
        cx.note(Note::Step(format!(
            "runs {}",
            quoted_step(config, index, cx)
        )));
        self.give(config, (Event::Step(index), Chain::default()), cx)
    }

    pub(super) fn await_setup(&mut self, config: &Config, cx: &mut Cx<'_>) {
        let setup = self.setup.as_mut().expect("the timer ends with the setup");
        if !setup.tick(cx) {
            // Most programs flush their output when they exit.
            let kind = setup.kind;
            let (output, _) = self.step(config, input(config, Event::Close, cx));
            let text = setup::timeout_error(kind, &output);
            cx.note(Note::error(config.addresses.name(cx.node()), &text));
        }
    }

    fn give(
        &mut self,
        config: &Config,
        event: (Event, Chain),
        cx: &mut Cx<'_>,
    ) -> Result<(), Halt> {
        self.queue.push_back(event);
        if self.queue.len() == 1 {
            self.run(config, cx)
        } else {
            Ok(())
        }
    }

    /// Gives the queued events to the program, followed by those that its answers release.
    pub(super) fn run(&mut self, config: &Config, cx: &mut Cx<'_>) -> Result<(), Halt> {
        while let Some((event, chain)) = self.queue.pop_front() {
            // A crash at one of these operations must come before the step. Otherwise the program
            // would be ahead of its position, and only a replay of its whole past could undo that.
            let input = input(config, event, cx);
            let next = self.position.after(&input);
            cx.disk().write_at(self.file, 0, &next.to_bytes())?;
            cx.disk().sync(self.file)?;
            let (output, remarks) = self.step(config, input);
            cx.spend(output.elapsed);
            if let Err(note) = self.publish(config, (&output, remarks), chain, cx) {
                cx.note(match output.problem {
                    Some(Problem::StoppedReading { .. }) => Note::StoppedReading(note),
                    _ => Note::Abort(note),
                });
                break;
            }
            if self.is_new && self.setup.is_none() {
                self.is_new = false;
                cx.disk().write_at(self.file, READY_OFFSET, &[1])?;
                cx.disk().sync(self.file)?;
            }
            self.set_wake(output.wake_at, cx);
            // A crash within a handler would undo its later steps, which only a replay can do.
            if !self.queue.is_empty() && !config.settings.is_first_edition() {
                cx.set_timer(Span::ZERO, Timer::Next);
                break;
            }
        }
        Ok(())
    }

    /// Turns the results of a step into notes and messages, or returns why the run must end.
    fn publish(
        &mut self,
        config: &Config,
        (output, remarks): (&Output, Vec<Remark>),
        chain: Chain,
        cx: &mut Cx<'_>,
    ) -> Result<(), Abort> {
        let (name, is_first) = (
            config.addresses.name(cx.node()),
            config.settings.is_first_edition(),
        );
        let undecided =
            |text: &str| Abort::CannotRun(visible::line(&format!("{name} {text}")).into_owned());
        for line in &output.log {
            cx.note(Note::Log(Arc::clone(line)));
        }
        if let Some(problem) = output
            .problem
            .as_ref()
            .filter(|it| it.voids_repeatability())
        {
            cx.note(Note::Unrepeatable(problem.to_string()));
            // A real machine would run the other threads beside one that only waits in a busy loop.
            if matches!(problem, Problem::EndlessLoop | Problem::Busy) && !is_first {
                return Err(undecided(&format!(
                    "{problem} If it waits in a busy loop on purpose, run it with --tier recorded."
                )));
            }
            if let (Problem::Nondeterministic { call }, false) = (problem, is_first) {
                let other_way = if config.settings.has_servers() {
                    ""
                } else {
                    ", or run the program with --tier recorded"
                };
                return Err(undecided(&format!(
                    "relies on the system call {call}, which is not simulated. Avoid that call{other_way}."
                )));
            }
        }
        // On a real machine, the time that the output takes would slow the program down.
        if let (Some(problem @ Problem::Volume), false) = (&output.problem, is_first) {
            return Err(undecided(&format!("{problem} Or lower --rate.")));
        }
        for remark in remarks.into_iter().filter(|_| !is_first) {
            cx.note(match remark {
                Remark::Unsimulated(text) => return Err(undecided(&text)),
                Remark::Sent(segment) => {
                    cx.send(NodeId(segment.to), Message::of_segment(segment));
                    continue;
                }
                Remark::Slowed(percent) => Note::Warning(format!(
                    "has spent {percent}% of its time in loops that poll, which Seedbed slows down"
                )),
                Remark::StepFailed(index) => Note::Warning(format!(
                    "ran {}, which failed; its log says why",
                    quoted_step(config, index, cx)
                )),
                Remark::OutsideFile(path) => Note::Unrepeatable(format!(
                    "wrote to `{}` outside its folder, so the next run may differ.",
                    shortened(&path, EXCERPT_CHARS_MAX)
                )),
                _ => Note::File(Arc::new(remark)),
            });
        }
        for line in output.lines.iter().filter(|it| !it.trim().is_empty()) {
            self.send(config, line, chain, cx)
                .map_err(|text| Abort::ProgramError(format!("{name} {text}")))?;
        }
        let fatal = output.problem.as_ref().filter(|it| it.is_fatal());
        fatal.map_or(Ok(()), |problem| {
            Err(match abort(name, problem) {
                // A server that has never been ready has probably been given a wrong command.
                Abort::ProgramError(text) if self.is_new => {
                    Abort::CannotRun(text + "\n    (`run --trace FILE` writes the whole log.)")
                }
                abort => abort,
            })
        })
    }

    fn step(&mut self, config: &Config, input: Input) -> (Arc<Output>, Vec<Remark>) {
        let Some(record) = &config.settings.host.record else {
            let reason = "the scenario was read without a program".to_owned();
            return (Arc::new(Problem::CannotStart(reason).into()), Vec::new());
        };
        let (position, output, remarks) = record.step(self.position, input);
        self.position = position;
        config.settings.host.work.add(record.work(position));
        (output, remarks)
    }

    /// Sends a line of the program's output, or returns the program's error.
    fn send(
        &mut self,
        config: &Config,
        line: &Arc<str>,
        chain: Chain,
        cx: &mut Cx<'_>,
    ) -> Result<(), String> {
        let (addresses, header) = (&config.addresses, Header::parse(line)?);
        let (name, is_first) = (
            addresses.name(cx.node()),
            config.settings.is_first_edition(),
        );
        // A program may forward a request unchanged, so that another node answers the client.
        if header.src != name && !(self.setup.is_none() && addresses.find(&header.src).is_some()) {
            let advice = format!("Set `src` to the `node_id` of `init`, which is \"{name}\" here.");
            return Err(error("sent a message with a wrong `src`", line, &advice));
        }
        if let Some(field) = header.unknown_field.as_ref().filter(|_| !is_first) {
            let advice = format!("Move `{}` into the body.", shortened(field, KIND_BYTES_MAX));
            return Err(error(
                "sent a message with a field besides `src`, `dest` and `body`",
                line,
                &advice,
            ));
        }
        if header.dest == SETUP_CLIENT {
            return self.on_setup_reply(config, line, cx);
        }
        let Some(to) = addresses.find(&header.dest) else {
            return Err(unknown_destination(&header.dest, line));
        };
        let chain = if is_first {
            chain
        } else {
            chain.extended(&header, now(cx))
        };
        let delay = self.traffic.count(line, &chain, now(cx), &config.faults)?;
        if let Some(setup) = &mut self.setup {
            self.queue.extend(setup.on_send().into_iter().map(queued));
        }
        let kind = self.kind(&header.kind);
        let mut message = Message::of_line(kind, Arc::clone(line), !addresses.is_client(to));
        message.chain = chain;
        if !is_first {
            message.line = self
                .outbox
                .line(config, [&header.src, &header.dest], header.body, cx);
        }
        if delay >= NOTICEABLE_DELAY && !std::mem::replace(&mut self.has_warned, true) {
            cx.note(Note::Warning(format!(
                "repeats `{}` in a loop with other nodes, which Seedbed slows down",
                message.kind.0
            )));
        }
        if delay == Span::ZERO {
            cx.send(to, message);
        } else {
            cx.set_timer(delay, Timer::Send(to, message));
        }
        Ok(())
    }

    fn on_setup_reply(
        &mut self,
        config: &Config,
        line: &str,
        cx: &mut Cx<'_>,
    ) -> Result<(), String> {
        let (Some(setup), reply) = (&mut self.setup, Envelope::parse(line)?) else {
            return Ok(());
        };
        if !reply::answers(&reply, setup.msg_id, line)? {
            return Ok(());
        }
        reply::check_type(&reply, setup.kind, line)?;
        if setup.advance(config) {
            self.queue_setup_request(config, cx);
        } else if let Some(setup) = self.setup.take() {
            self.queue.extend(setup.finish(cx).into_iter().map(queued));
        }
        Ok(())
    }

    fn queue_setup_request(&mut self, config: &Config, cx: &Cx<'_>) {
        let name = config.addresses.name(cx.node());
        let body = self
            .setup
            .as_ref()
            .expect("it is starting")
            .request(config, name);
        let line = self
            .outbox
            .line(config, [SETUP_CLIENT, name], &body.to_string(), cx);
        self.queue.push_back((Event::Line(line), Chain::default()));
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

/// Adds the readings of the node's clocks to an event.
fn input(config: &Config, event: Event, cx: &Cx<'_>) -> Input {
    let (at, mut wall) = (now(cx), cx.wall_clock());
    if !config.settings.is_first_edition() {
        let shift = START_DATE.as_nanos() - WallTime::AT_WORLD_START.as_nanos();
        wall = WallTime::from_nanos(wall.as_nanos().saturating_add(shift));
    }
    Input { at, wall, event }
}

fn start(config: &Config, servers: Option<Box<Servers>>, cx: &mut Cx<'_>) -> Event {
    let (name, seed) = (config.addresses.name(cx.node()), cx.random().next_u64());
    if config.settings.is_first_edition() {
        return Event::Start {
            node: name.into(),
            seed,
        };
    }
    let mut boot = Boot::default();
    (boot.node, boot.seed) = (name.to_owned(), seed);
    boot.disk = config
        .settings
        .crashes
        .rules(&config.disks[cx.node().index()], cx.random());
    // Other nodes send their messages as lines, so each is alone in its network.
    let mut network = Network::default();
    (network.index, network.count) = match servers {
        Some(_) => (cx.node().0, config.addresses.server_count as u32),
        None => (0, 1),
    };
    (boot.network, boot.servers) = ((config.settings.edition() >= 3).then_some(network), servers);
    boot.edition = Some(config.settings.edition()).filter(|edition| *edition == 4);
    Event::Boot(boot)
}

fn quoted_step(config: &Config, index: u8, cx: &Cx<'_>) -> String {
    let mut steps = config.settings.steps_on(config.addresses.name(cx.node()));
    let found = steps.find(|(other, _)| *other == index);
    let command = found.map_or("", |(_, step)| &step.command);
    format!("`{}`", shortened(command, EXCERPT_CHARS_MAX))
}

fn queued(message: Message) -> (Event, Chain) {
    let segment = message.segment.map(|it| Event::Segment((*it).clone()));
    (segment.unwrap_or(Event::Line(message.line)), message.chain)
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
