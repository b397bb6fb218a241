//! The adapter for Redis, which speaks version 2 of its protocol.

use std::io::{self, Write};
use std::net::SocketAddr;

use serde_json::Value as Json;

use super::adapter::{
    Answer, Client, Connection, Failure, Peer, REDIRECTS_MAX, Request, invalid, read_bytes,
    read_line, unexpected, value,
};
use crate::ServerRole;

const SET: &str = "set";

const ROLE: &[u8] = b"ROLE\r\n";

const CAS: &str = "local old = redis.call('GET', KEYS[1]) \
    if old == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end return old";

/// The errors with which Redis rejects a command before it has any effect.
const REFUSALS: [&str; 7] = [
    "ERR unknown command",
    "READONLY",
    "LOADING",
    "NOREPLICAS",
    "MASTERDOWN",
    "MISCONF",
    MOVED,
];

/// The error with which a member of a cluster names a key's slot, and the address of its owner.
const MOVED: &str = "MOVED";

#[derive(Debug)]
enum Reply {
    Nil,
    Text(String),
    List(Vec<Reply>),
    Error(String),
}

pub(super) fn perform(client: &Client<'_>, request: Request) -> Answer {
    let server = match &client.adapter.master {
        Some(name) => master(client, name)?,
        None => client.server,
    };
    let command = command(request);
    let peer = |address| Peer {
        address,
        is_primary: client.adapter.confirms_role,
    };
    let ask = |server| call(client, peer(server), &command);
    let mut reply = match &client.adapter.refused {
        Some(start) => client.ask_in_turn(
            ask,
            |reply| matches!(reply, Reply::Error(text) if text.starts_with(start)),
        )?,
        None => ask(server)?,
    };
    for _ in 0..REDIRECTS_MAX {
        let Some(owner) = reply.new_owner() else {
            break;
        };
        reply = ask(owner)?;
    }
    answer(request, reply)
}

/// Performs a read at the node's own server, even if that is a replica.
pub(super) fn read_locally(client: &Client<'_>, read: Request) -> Answer {
    let server = own_server(client)?.into();
    // Without this, a replica in a cluster sends the client to its master. Other servers refuse it.
    call(client, server, &["READONLY".to_owned()])?;
    answer(read, call(client, server, &command(read))?)
}

pub(super) fn role(client: &Client<'_>) -> Option<ServerRole> {
    let leads = client
        .exchange(own_server(client).ok()?, ROLE, read_role)
        .ok()?;
    Some(ServerRole::among(["master", "replica"], leads))
}

/// Returns the server beside the adapter. With a Sentinel, it is assumed to use the same port as the master.
fn own_server(client: &Client<'_>) -> Result<SocketAddr, Failure> {
    match &client.adapter.master {
        Some(name) => Ok((client.server.ip(), master(client, name)?.port()).into()),
        None => Ok(client.server),
    }
}

fn command(request: Request) -> Vec<String> {
    let words = |text: String| Vec::from_iter(text.split(' ').map(str::to_owned));
    match request {
        Request::Read { key } => words(format!("GET {key}")),
        Request::Write { key, value } => words(format!("SET {key} {value}")),
        Request::Cas { key, from, to } => [
            vec!["EVAL".to_owned(), CAS.to_owned()],
            words(format!("1 {key} {from} {to}")),
        ]
        .concat(),
        Request::Insert { element } => words(format!("SADD {SET} {element}")),
        Request::ReadSet => words(format!("SMEMBERS {SET}")),
    }
}

fn answer(request: Request, reply: Reply) -> Answer {
    match (request, reply) {
        (_, Reply::Error(text)) if REFUSALS.iter().any(|it| text.starts_with(it)) => {
            Err(Failure::Refused(text))
        }
        (_, Reply::Error(text)) => Err(unexpected(&text)),
        (Request::Read { .. } | Request::Cas { .. }, Reply::Nil) => Err(Failure::Absent),
        (Request::Read { .. }, Reply::Text(text)) => Ok(value(&text)),
        (Request::Cas { from, .. }, Reply::Text(old)) if old != from.to_string() => {
            Err(Failure::Mismatch)
        }
        (Request::ReadSet, Reply::List(items)) => {
            Ok(items.iter().map(|item| value(item.text())).collect())
        }
        (Request::Write { .. } | Request::Cas { .. } | Request::Insert { .. }, Reply::Text(_)) => {
            Ok(Json::Null)
        }
        (Request::Read { .. } | Request::ReadSet, reply) => Ok(value(&format!("{reply:?}"))),
        (_, reply) => Err(unexpected(&format!("{reply:?}"))),
    }
}

/// Asks the node's Sentinel for the master.
fn master(client: &Client<'_>, name: &str) -> Result<SocketAddr, Failure> {
    let command = ["SENTINEL", "get-master-addr-by-name", name].map(str::to_owned);
    let address = match call(client, client.server.into(), &command) {
        Ok(Reply::List(parts)) => Vec::from_iter(parts.iter().map(Reply::text)).join(":"),
        Err(Failure::Refused(text) | Failure::Unknown(text)) | Ok(Reply::Error(text)) => {
            return Err(Failure::Refused(text));
        }
        _ => String::new(),
    };
    (address.parse())
        .map_err(|_| Failure::Refused(format!("the Sentinel knows no master `{name}`")))
}

fn call(client: &Client<'_>, peer: Peer, command: &[String]) -> Result<Reply, Failure> {
    let words = command
        .iter()
        .map(|it| format!("${}\r\n{it}\r\n", it.len()));
    let bytes = format!("*{}\r\n{}", command.len(), String::from_iter(words));
    // A Sentinel's news may be old, so Redis asks its clients to check each new connection.
    let greet = |connection: &mut Connection| {
        if peer.is_primary {
            connection.get_mut().write_all(ROLE)?;
            if !read_role(connection)? {
                return Err(io::Error::other("it is not the master"));
            }
        }
        Ok(())
    };
    client.exchange_after(greet, peer, bytes.as_bytes(), |it| read_reply(it, 1))
}

/// Reads the reply to `ROLE`, and returns whether the server is a master.
fn read_role(connection: &mut Connection) -> io::Result<bool> {
    // A master lists its replicas, and each of those is a list too.
    match read_reply(connection, 3)? {
        Reply::List(parts) => Ok(parts.first().is_some_and(|role| role.text() == "master")),
        Reply::Error(text) => Err(io::Error::other(text)),
        _ => Ok(false),
    }
}

/// Reads a reply in which lists nest at most `depth` times.
fn read_reply(connection: &mut Connection, depth: u32) -> io::Result<Reply> {
    let line = read_line(connection)?;
    let (kind, rest) = line.split_at_checked(1).unwrap_or_default();
    Ok(match (kind, rest.parse::<u64>()) {
        ("$" | "*", _) if rest == "-1" => Reply::Nil,
        ("+" | ":", _) => Reply::Text(rest.to_owned()),
        ("-", _) => Reply::Error(rest.to_owned()),
        ("$", Ok(size)) => {
            let mut bytes = Vec::new();
            read_bytes(connection, size, &mut bytes)?;
            read_line(connection)?;
            Reply::Text(String::from_utf8_lossy(&bytes).into_owned())
        }
        ("*", Ok(count)) if depth > 0 => Reply::List(io::Result::from_iter(
            (0..count).map(|_| read_reply(connection, depth - 1)),
        )?),
        _ => return Err(invalid("in Redis's protocol")),
    })
}

impl Reply {
    fn new_owner(&self) -> Option<SocketAddr> {
        let Self::Error(text) = self else { return None };
        let (_, address) = text.strip_prefix(MOVED)?.rsplit_once(' ')?;
        address.parse().ok()
    }

    fn text(&self) -> &str {
        match self {
            Self::Text(text) => text,
            _ => "",
        }
    }
}
