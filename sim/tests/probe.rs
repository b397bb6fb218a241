//! A test process that does whatever its requests specify, so that tests can exercise every rule of
//! the world.

use seedbed_sim::*;

#[derive(Clone, Debug, Hash, PartialEq)]
pub(crate) enum Ask {
    /// Sends `count` numbered messages to a node, and replies immediately.
    Send { to: NodeId, count: u32 },
    /// Appends a KiB, optionally syncs, sends a message to a node, and replies.
    Write { sync: bool, tell: NodeId },
    /// Appends a KiB, starts a sync, and replies when it completes.
    WriteLater,
    /// Works for `span`, sends a message to a node, and replies.
    Work { span: Span, tell: NodeId },
    /// Sets timers with the given delays, and cancels those at the given indices.
    Timers {
        delays: Vec<Span>,
        cancel: Vec<usize>,
    },
    /// Never replies.
    Ignore,
    /// Halts the process.
    Halt,
    /// Replies with the monotonic clock's reading, and records the wall clock's reading in a note.
    Clock,
    /// Appends a KiB, syncs and sends a message, then appends another KiB, sends another message
    /// and replies.
    WriteTwice {
        tell_between: NodeId,
        tell_after: NodeId,
    },
    /// Sends a numbered message without checksum protection, and replies immediately.
    SendUnchecked { to: NodeId },
    /// Switches a node's power, sends a message to a node, and replies.
    Switch {
        node: NodeId,
        power: Power,
        tell: NodeId,
    },
}

#[derive(Clone, Debug, Hash, PartialEq)]
pub(crate) struct ProbeMessage(pub u32);

#[derive(Clone, Debug, Hash, PartialEq)]
pub(crate) struct Tick(pub usize);

#[derive(Clone, Debug, Hash, PartialEq)]
pub(crate) enum ProbeEvent {
    Booted { kib_found: u64 },
    Message { from: NodeId, number: u32 },
    Ticked(usize),
    Wall(WallTime),
}

#[derive(Clone, Debug, Hash, PartialEq)]
pub(crate) struct Done(pub u64);

macro_rules! datum {
    ($type:ty, $kind:literal) => {
        impl Datum for $type {
            fn kind(&self) -> Kind {
                Kind($kind)
            }
        }
    };
}
datum!(Ask, "ask");
datum!(ProbeMessage, "told");
datum!(Tick, "tick");
datum!(ProbeEvent, "heard");
datum!(Done, "done");

/// The first message number that is not protected by a checksum.
pub(crate) const UNCHECKED: u32 = 1_000_000;

impl Payload for ProbeMessage {
    fn size_bytes(&self) -> u32 {
        4
    }

    fn corrupt(&mut self, draw: u64) -> bool {
        if self.0 >= UNCHECKED {
            self.0 ^= 1 << (draw % 16);
        }
        self.0 >= UNCHECKED
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Probe {
    file: FileHandle,
    waiting: Vec<(SyncTicket, RequestId)>,
    told: u32,
}

impl Process for Probe {
    type Config = ();
    type Message = ProbeMessage;
    type Timer = Tick;
    type Request = Ask;
    type Reply = Done;
    type Note = ProbeEvent;

    fn boot((): &(), cx: &mut Context<'_, Self>) -> Result<Self, Halt> {
        let file = cx.disk().open("journal", OpenMode::OpenOrCreate)?;
        cx.disk().sync_dir()?;
        let kib_found = cx.disk().len(file)? / 1024;
        cx.note(ProbeEvent::Booted { kib_found });
        Ok(Self {
            file,
            waiting: Vec::new(),
            told: 0,
        })
    }

    fn on_message(
        &mut self,
        from: NodeId,
        ProbeMessage(number): ProbeMessage,
        cx: &mut Context<'_, Self>,
    ) -> Result<(), Halt> {
        cx.note(ProbeEvent::Message { from, number });
        Ok(())
    }

    fn on_timer(&mut self, Tick(index): Tick, cx: &mut Context<'_, Self>) -> Result<(), Halt> {
        cx.note(ProbeEvent::Ticked(index));
        Ok(())
    }

    fn on_synced(&mut self, ticket: SyncTicket, cx: &mut Context<'_, Self>) -> Result<(), Halt> {
        if let Some(index) = self
            .waiting
            .iter()
            .position(|(waiting, _)| *waiting == ticket)
        {
            let (_, id) = self.waiting.remove(index);
            cx.reply(id, Outcome::Ok(Done(0)));
        }
        Ok(())
    }

    fn on_request(
        &mut self,
        id: RequestId,
        request: Ask,
        cx: &mut Context<'_, Self>,
    ) -> Result<(), Halt> {
        match request {
            Ask::Send { to, count } => {
                for _ in 0..count {
                    self.told += 1;
                    cx.send(to, ProbeMessage(self.told));
                }
            }
            Ask::SendUnchecked { to } => {
                self.told += 1;
                cx.send(to, ProbeMessage(UNCHECKED + self.told));
            }
            Ask::Write { sync, tell } => {
                cx.disk().append(self.file, &[b'x'; 1024])?;
                if sync {
                    cx.disk().sync(self.file)?;
                }
                cx.send(tell, ProbeMessage(0));
            }
            Ask::WriteTwice {
                tell_between,
                tell_after,
            } => {
                cx.disk().append(self.file, &[b'x'; 1024])?;
                cx.disk().sync(self.file)?;
                cx.send(tell_between, ProbeMessage(1));
                cx.disk().append(self.file, &[b'x'; 1024])?;
                cx.send(tell_after, ProbeMessage(2));
            }
            Ask::WriteLater => {
                cx.disk().append(self.file, &[b'x'; 1024])?;
                self.waiting.push((cx.sync_later(self.file)?, id));
                return Ok(());
            }
            Ask::Work { span, tell } => {
                cx.spend(span);
                cx.send(tell, ProbeMessage(1));
            }
            Ask::Timers { delays, cancel } => {
                let handles: Vec<_> = delays
                    .into_iter()
                    .enumerate()
                    .map(|(index, after)| cx.set_timer(after, Tick(index)))
                    .collect();
                cancel
                    .into_iter()
                    .for_each(|index| cx.cancel_timer(handles[index]));
            }
            Ask::Switch { node, power, tell } => {
                cx.switch_power(node, power);
                self.told += 1;
                cx.send(tell, ProbeMessage(self.told));
            }
            Ask::Ignore => return Ok(()),
            Ask::Halt => return Err(Halt::Stopped("asked to".into())),
            Ask::Clock => {
                cx.note(ProbeEvent::Wall(cx.wall_clock()));
                let clock = cx.clock().as_nanos();
                cx.reply(id, Outcome::Ok(Done(clock)));
                return Ok(());
            }
        }
        cx.reply(id, Outcome::Ok(Done(0)));
        Ok(())
    }
}

/// An observer that collects notes, replies and records.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recorder {
    pub notes: Vec<(Instant, NodeId, ProbeEvent)>,
    pub replies: Vec<(Instant, RequestId, Outcome<Done>)>,
    pub records: Vec<Record>,
}

impl Observer<Probe> for Recorder {
    fn on_record(&mut self, _: EventId, record: &Record, _: Kind) {
        self.records.push(*record);
    }
    fn on_reply(&mut self, _: EventId, at: Instant, request: RequestId, outcome: Outcome<Done>) {
        self.replies.push((at, request, outcome));
    }
    fn on_note(&mut self, _: EventId, at: Instant, node: NodeId, note: &ProbeEvent) {
        self.notes.push((at, node, note.clone()));
    }
}

impl Recorder {
    /// Returns the numbers of the messages that reached `node`, in order.
    pub(crate) fn numbers_at(&self, node: NodeId) -> Vec<u32> {
        let heard = self.notes.iter().filter(|(_, at, _)| *at == node);
        heard
            .filter_map(|(_, _, note)| {
                if let ProbeEvent::Message { number, .. } = note {
                    Some(*number)
                } else {
                    None
                }
            })
            .collect()
    }

    /// Returns the time at which `node` received its first message.
    pub(crate) fn first_message_at(&self, node: NodeId) -> Option<Instant> {
        let is_message = |note: &ProbeEvent| matches!(note, ProbeEvent::Message { .. });
        self.notes
            .iter()
            .find(|(_, at, note)| *at == node && is_message(note))
            .map(|(at, ..)| *at)
    }

    /// Returns the timers that fired, with their times.
    pub(crate) fn ticks(&self) -> Vec<(Instant, usize)> {
        let tick = |(at, _, note): &(Instant, NodeId, ProbeEvent)| {
            if let ProbeEvent::Ticked(index) = note {
                Some((*at, *index))
            } else {
                None
            }
        };
        self.notes.iter().filter_map(tick).collect()
    }

    /// Returns the number of KiB that each boot found on the disk.
    pub(crate) fn boots(&self) -> Vec<u64> {
        let boot = |(_, _, note): &(Instant, NodeId, ProbeEvent)| {
            if let ProbeEvent::Booted { kib_found } = note {
                Some(*kib_found)
            } else {
                None
            }
        };
        self.notes.iter().filter_map(boot).collect()
    }

    /// Returns the reason for each dropped message.
    pub(crate) fn drops(&self) -> Vec<DropReason> {
        let dropped = self
            .records
            .iter()
            .filter(|record| record.kind == RecordKind::Drop);
        dropped
            .map(|record| DropReason::from_detail(record.detail).unwrap())
            .collect()
    }
}
