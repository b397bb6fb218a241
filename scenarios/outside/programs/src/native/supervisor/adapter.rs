//! What the built-in adapters share: Maelstrom's messages, and connections to servers.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use rustix::net::{RecvFlags, recv};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::{etcd, postgresql, redis, templates};
use crate::inspection::{Finding, Question};
use crate::{Adapter, AdapterKind, Network, Servers, Subject};

/// The most times that a request follows a server's directions to another.
pub(super) const REDIRECTS_MAX: usize = 4;

/// A request of a workload.
#[derive(Clone, Copy)]
pub(super) enum Request {
    Read { key: i64 },
    Write { key: i64, value: i64 },
    Cas { key: i64, from: i64, to: i64 },
    Insert { element: i64 },
    ReadSet,
}

/// The reason why a request did not succeed. Only the last leaves its effect open.
pub(super) enum Failure {
    Absent,
    Mismatch,
    /// The server has aborted a transaction because of another one.
    Conflict(String),
    /// The request was not sent, or the server promises that it had no effect.
    Refused(String),
    Unknown(String),
}

impl Failure {
    fn into_reply(self) -> Json {
        let (code, text) = match self {
            Self::Absent => (20, "the key does not exist".to_owned()),
            Self::Mismatch => (22, "the key has another value".to_owned()),
            Self::Conflict(text) => (30, text),
            Self::Refused(text) => (11, text),
            Self::Unknown(text) => (13, text),
        };
        json!({"type": "error", "code": code, "text": text})
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Unknown(match error.kind() {
            io::ErrorKind::WouldBlock => "the server did not answer in time".to_owned(),
            _ => error.to_string(),
        })
    }
}

/// The value that a read returns, which is null for other requests.
pub(super) type Answer = Result<Json, Failure>;

pub(super) type Connection = BufReader<TcpStream>;

pub(super) struct Client<'a> {
    pub(super) adapter: &'a Adapter,
    /// The adapter's port on its own node.
    pub(super) server: SocketAddr,
    network: Network,
    timeout: Duration,
    idle: Mutex<Vec<(Peer, Connection)>>,
}

/// The other end of a connection.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Peer {
    pub(super) address: SocketAddr,
    /// Whether each new connection first checks that the server accepts writes.
    pub(super) is_primary: bool,
}

impl From<SocketAddr> for Peer {
    fn from(address: SocketAddr) -> Self {
        Self {
            address,
            is_primary: false,
        }
    }
}

/// Answers requests until standard input ends. Each has its own thread, so that none waits for another.
pub(super) fn serve(servers: &Servers, network: Network) {
    let client = &Client {
        adapter: &servers.adapter,
        server: (Network::address(network.index), servers.adapter.port).into(),
        network,
        timeout: Duration::from_millis(servers.timeout_millis.max(1)),
        idle: Mutex::default(),
    };
    thread::scope(|scope| {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            let message: Json = serde_json::from_str(&line).expect("Seedbed wrote it");
            if let Ok(question) = Question::deserialize(&message) {
                scope.spawn(move || client.inspect(&question.inspect));
                continue;
            }
            scope.spawn(move || {
                let mut body = client.reply_to(&message["body"]);
                body["in_reply_to"] = message["body"]["msg_id"].clone();
                let reply = json!({"src": message["dest"], "dest": message["src"], "body": body});
                let _ = io::stdout().write_all(format!("{reply}\n").as_bytes());
            });
        }
    });
}

impl Client<'_> {
    fn reply_to(&self, body: &Json) -> Json {
        let kind = body["type"].as_str().unwrap_or_default();
        let field = |name: &str| body[name].as_i64().expect("the workload's request has it");
        let request = match kind {
            "read" if body["key"].is_null() => Request::ReadSet,
            "read" => Request::Read { key: field("key") },
            "write" => Request::Write {
                key: field("key"),
                value: field("value"),
            },
            "cas" => Request::Cas {
                key: field("key"),
                from: field("from"),
                to: field("to"),
            },
            "add" => Request::Insert {
                element: field("element"),
            },
            "txn" => {
                let accesses = body["txn"]
                    .as_array()
                    .expect("the workload's request has it");
                let done = postgresql::transact(self, accesses);
                return done.map_or_else(
                    Failure::into_reply,
                    |txn| json!({"type": "txn_ok", "txn": txn}),
                );
            }
            _ => return json!({"type": format!("{kind}_ok")}),
        };
        let answer = match self.adapter.kind {
            AdapterKind::Redis => redis::perform(self, request),
            AdapterKind::Etcd => etcd::perform(self, request, self.adapter.serializable),
            AdapterKind::Postgresql => postgresql::perform(self, request),
            _ => templates::perform(self, request),
        };
        match answer {
            Ok(Json::Null) => json!({"type": format!("{kind}_ok")}),
            Ok(value) if matches!(request, Request::ReadSet) && !value.is_array() => {
                json!({"type": "read_ok", "value": [value]})
            }
            Ok(value) => json!({"type": "read_ok", "value": value}),
            Err(failure) => failure.into_reply(),
        }
    }

    /// Asks the node's own server for its role and its values, and writes each as a line.
    fn inspect(&self, subjects: &[Subject]) {
        let tell = |finding: Finding| {
            let line = serde_json::to_string(&finding).expect("it is JSON") + "\n";
            let _ = io::stdout().write_all(line.as_bytes());
        };
        let role = match self.adapter.kind {
            AdapterKind::Redis => redis::role(self),
            AdapterKind::Etcd => etcd::role(self),
            AdapterKind::Postgresql => postgresql::role(self),
            _ => templates::role(self),
        };
        role.into_iter().for_each(|role| tell(Finding::Role(role)));
        let values = subjects
            .iter()
            .map(|subject| match self.read_locally(*subject) {
                Ok(value) => Some(value),
                Err(Failure::Absent) => Some(Json::Null),
                Err(_) => None,
            });
        tell(Finding::Values(values.collect()));
    }

    fn read_locally(&self, subject: Subject) -> Answer {
        let request = match subject {
            Subject::Register(key) => Request::Read { key },
            Subject::Set => Request::ReadSet,
            Subject::List(key) => return postgresql::read_list_locally(self, key),
        };
        match self.adapter.kind {
            AdapterKind::Redis => redis::read_locally(self, request),
            AdapterKind::Etcd => etcd::perform(self, request, true),
            AdapterKind::Postgresql => postgresql::read(self, request, true),
            _ => templates::read_locally(self, request),
        }
    }

    /// Lists the adapter's port on every node.
    pub(super) fn servers(&self) -> impl Iterator<Item = SocketAddr> {
        (0..self.network.count).map(|node| (Network::address(node), self.adapter.port).into())
    }

    /// Asks the node's own server and then the others, until one is reached that does not refuse.
    pub(super) fn ask_in_turn<T>(
        &self,
        ask: impl Fn(SocketAddr) -> Result<T, Failure>,
        is_refusal: impl Fn(&T) -> bool,
    ) -> Result<T, Failure> {
        let others = self.servers().filter(|server| *server != self.server);
        for server in [self.server].into_iter().chain(others) {
            match ask(server) {
                Ok(answer) if is_refusal(&answer) => {}
                Err(Failure::Refused(_)) => {}
                result => return result,
            }
        }
        Err(Failure::Refused("no server takes the request".to_owned()))
    }

    /// Returns the address of the most recently used connection to a primary that is still open.
    pub(super) fn known_primary(&self) -> Option<SocketAddr> {
        let idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let mut open = idle.iter().filter(|(_, connection)| is_open(connection));
        open.rfind(|(peer, _)| peer.is_primary)
            .map(|(peer, _)| peer.address)
    }

    /// Sends bytes, and reads the answer with `read`. It never sends them twice.
    pub(super) fn exchange<T>(
        &self,
        server: SocketAddr,
        bytes: &[u8],
        read: impl FnOnce(&mut Connection) -> io::Result<T>,
    ) -> Result<T, Failure> {
        self.exchange_after(|_| Ok(()), server.into(), bytes, read)
    }

    /// Works like [`exchange`](Self::exchange), and first lets `greet` prepare a new connection.
    pub(super) fn exchange_after<T>(
        &self,
        greet: impl FnOnce(&mut Connection) -> io::Result<()>,
        peer: Peer,
        bytes: &[u8],
        read: impl FnOnce(&mut Connection) -> io::Result<T>,
    ) -> Result<T, Failure> {
        let server = peer.address;
        let connect = || {
            let mut connection = self.connect(server)?;
            greet(&mut connection).map(|()| connection)
        };
        let connection = self.idle_connection(peer).map_or_else(connect, Ok);
        let mut connection = connection
            .map_err(|it| Failure::Refused(format!("cannot connect to {server}: {it}")))?;
        connection.get_mut().write_all(bytes)?;
        let answer = read(&mut connection)?;
        if connection.buffer().is_empty() {
            let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
            idle.push((peer, connection));
        }
        Ok(answer)
    }

    /// Returns a connection that the server has not closed, as far as is known.
    fn idle_connection(&self, peer: Peer) -> Option<Connection> {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        loop {
            let index = idle.iter().rposition(|(other, _)| *other == peer)?;
            let (_, connection) = idle.remove(index);
            if is_open(&connection) {
                return Some(connection);
            }
        }
    }

    fn connect(&self, server: SocketAddr) -> io::Result<Connection> {
        let stream = TcpStream::connect_timeout(&server, self.timeout)?;
        stream.set_read_timeout(Some(self.timeout))?;
        Ok(BufReader::new(stream))
    }
}

fn is_open(idle: &Connection) -> bool {
    let flags = RecvFlags::PEEK | RecvFlags::DONTWAIT;
    recv(idle.get_ref(), &mut [0], flags) == Err(rustix::io::Errno::AGAIN)
}

/// Reads a value that a server has returned as text. Clients write only integers, so the checks
/// reject any other text as a value that nobody wrote.
pub(super) fn value(text: &str) -> Json {
    let number = text.trim().parse::<i64>();
    number.map_or_else(|_| excerpt(text).into(), Json::from)
}

/// Describes an answer that says nothing certain about its request.
pub(super) fn unexpected(answer: &str) -> Failure {
    Failure::Unknown(format!("the server answered: {}", excerpt(answer)))
}

pub(super) fn excerpt(text: &str) -> String {
    String::from_iter(text.trim().chars().take(200))
}

pub(super) fn invalid(what: &str) -> io::Error {
    io::Error::other(format!("the server's answer is not {what}"))
}

/// Reads a line, and returns it without its ending.
pub(super) fn read_line(connection: &mut Connection) -> io::Result<String> {
    let mut line = String::new();
    connection.read_line(&mut line)?;
    if !line.ends_with('\n') {
        return Err(io::Error::other("the server closed the connection"));
    }
    Ok(line.trim_end_matches(['\r', '\n']).to_owned())
}

/// Appends exactly `size` bytes, without trusting that number with an allocation.
pub(super) fn read_bytes(
    connection: &mut Connection,
    size: u64,
    to: &mut Vec<u8>,
) -> io::Result<()> {
    if io::copy(&mut io::Read::take(connection, size), to)? < size {
        return Err(io::Error::other("the server closed the connection"));
    }
    Ok(())
}
