//! A primary-backup counter. The primary responds once both replicas have stored the total.

use std::collections::BTreeMap;

use seedbed_sim::{
    Context, Datum, FileHandle, Halt, Kind, NodeId, OpenMode, Outcome, Payload, Process, Reason,
    RequestId, Span, SyncTicket,
};

use super::api;

pub(crate) const PRIMARY: NodeId = NodeId(0);
pub(crate) const BACKUP: NodeId = NodeId(1);
const HEARTBEAT: Span = Span::from_millis(20);
/// The maximum number of requests that can wait for the backup. At this limit, the primary drops
/// new requests.
const PENDING_MAX: usize = 64;

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
pub(crate) enum Command {
    Increment,
    Read,
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Message {
    Request(RequestId, Command),
    Replicate { total: u64 },
    Stored { total: u64 },
    Response { id: RequestId, total: u64 },
}

impl Datum for Message {
    fn kind(&self) -> Kind {
        Kind(match self {
            Self::Request(..) => "request",
            Self::Replicate { .. } => "replicate",
            Self::Stored { .. } => "stored",
            Self::Response { .. } => "response",
        })
    }
}

impl Payload for Message {
    fn size_bytes(&self) -> u32 {
        16
    }
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Timer {
    Heartbeat,
    Timeout(RequestId),
}

impl Datum for Timer {
    fn kind(&self) -> Kind {
        Kind(match self {
            Self::Heartbeat => "heartbeat",
            Self::Timeout(_) => "timeout",
        })
    }
}

/// A replica's total, and the file that holds it.
#[derive(Clone)]
pub(crate) struct Store {
    pub(crate) total: u64,
    file: FileHandle,
    sync: bool,
}

impl Store {
    fn open(config: &Config, cx: &mut Context<Node>) -> Result<Self, Halt> {
        let file = cx.disk().open("total", OpenMode::OpenOrCreate)?;
        // A new file survives a crash only if its directory is synced.
        cx.disk().sync_dir()?;
        let mut bytes = [0; 8];
        cx.disk().read_at(file, 0, &mut bytes)?;
        Ok(Self {
            total: u64::from_le_bytes(bytes),
            file,
            sync: config.sync,
        })
    }

    fn raise_to(&mut self, total: u64, cx: &mut Context<Node>) -> Result<(), Halt> {
        // The counter only grows, so a lower total is out of date.
        if total <= self.total {
            return Ok(());
        }
        cx.disk().write_at(self.file, 0, &total.to_le_bytes())?;
        if self.sync {
            cx.disk().sync(self.file)?;
        }
        self.total = total;
        Ok(())
    }
}

#[derive(Clone)]
pub(crate) struct Primary {
    pub(crate) store: Store,
    /// Whether the primary has booted and is still waiting for the backup to report its total,
    /// which may be higher than the primary's.
    is_recovering: bool,
    pending: Vec<Pending>,
}

/// A response that waits for the backup to store `total`.
#[derive(Clone)]
struct Pending {
    client: NodeId,
    id: RequestId,
    total: u64,
}

impl Primary {
    fn execute(
        &mut self,
        client: NodeId,
        id: RequestId,
        command: Command,
        cx: &mut Context<Node>,
    ) -> Result<(), Halt> {
        if self.is_recovering || self.pending.len() == PENDING_MAX {
            return Ok(());
        }
        if command == Command::Increment {
            self.store.raise_to(self.store.total + 1, cx)?;
        }
        // Reads wait too, or they could return a total that only one disk has.
        let total = self.store.total;
        self.pending.push(Pending { client, id, total });
        cx.send(BACKUP, Message::Replicate { total });
        Ok(())
    }

    fn on_stored(&mut self, stored: u64, cx: &mut Context<Node>) -> Result<(), Halt> {
        self.store.raise_to(stored, cx)?;
        self.is_recovering = false;
        let done = self.pending.partition_point(|it| it.total <= stored);
        for Pending { client, id, total } in self.pending.drain(..done) {
            cx.send(client, Message::Response { id, total });
        }
        Ok(())
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Config {
    /// Whether replicas sync the total after writing it.
    pub(crate) sync: bool,
    pub(crate) client_timeout: Span,
}

#[derive(Clone)]
pub(crate) enum Node {
    Primary(Primary),
    Backup(Store),
    Client {
        timeout: Span,
        open: BTreeMap<RequestId, Command>,
    },
}

impl Process for Node {
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Request = api::Request;
    type Reply = api::Reply;
    type Note = ();

    fn boot(config: &Config, cx: &mut Context<Self>) -> Result<Self, Halt> {
        Ok(match cx.node() {
            PRIMARY => {
                cx.set_timer(Span::ZERO, Timer::Heartbeat);
                Self::Primary(Primary {
                    store: Store::open(config, cx)?,
                    is_recovering: true,
                    pending: Vec::new(),
                })
            }
            BACKUP => Self::Backup(Store::open(config, cx)?),
            _ => Self::Client {
                timeout: config.client_timeout,
                open: BTreeMap::new(),
            },
        })
    }

    fn on_request(
        &mut self,
        id: RequestId,
        request: api::Request,
        cx: &mut Context<Self>,
    ) -> Result<(), Halt> {
        match (self, api::command(&request)) {
            (Self::Client { timeout, open }, Some(command)) => {
                open.insert(id, command);
                cx.send(PRIMARY, Message::Request(id, command));
                cx.set_timer(*timeout, Timer::Timeout(id));
            }
            _ => cx.reply(id, Outcome::Fail(Reason::Refused)),
        }
        Ok(())
    }

    fn on_message(
        &mut self,
        from: NodeId,
        message: Message,
        cx: &mut Context<Self>,
    ) -> Result<(), Halt> {
        match (self, message) {
            (Self::Primary(primary), Message::Request(id, command)) => {
                primary.execute(from, id, command, cx)?;
            }
            (Self::Backup(store), Message::Replicate { total }) => {
                store.raise_to(total, cx)?;
                cx.send(PRIMARY, Message::Stored { total: store.total });
            }
            (Self::Primary(primary), Message::Stored { total }) => {
                primary.on_stored(total, cx)?;
            }
            (Self::Client { open, .. }, Message::Response { id, total }) => {
                if let Some(command) = open.remove(&id) {
                    cx.reply(id, Outcome::Ok(api::reply(command, total)));
                }
            }
            (_, message) => unreachable!("{message:?} went to the wrong node"),
        }
        Ok(())
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<Self>) -> Result<(), Halt> {
        match (self, timer) {
            (Self::Primary(Primary { store, .. }), Timer::Heartbeat) => {
                cx.send(BACKUP, Message::Replicate { total: store.total });
                cx.set_timer(HEARTBEAT, Timer::Heartbeat);
            }
            (Self::Client { open, .. }, Timer::Timeout(id)) => {
                if open.remove(&id).is_some() {
                    cx.reply(id, Outcome::Info(Reason::Timeout));
                }
            }
            (_, timer) => unreachable!("{timer:?} was set on the wrong node"),
        }
        Ok(())
    }

    fn on_synced(&mut self, _: SyncTicket, _: &mut Context<Self>) -> Result<(), Halt> {
        unreachable!("the counter never calls `sync_later`")
    }
}
