//! The adapter for PostgreSQL, which sends simple queries to a server that trusts it.
//!
//! Each request is one query, whose statements PostgreSQL runs as one transaction. The adapter finds the
//! primary as libpq does with `target_session_attrs=read-write`, and keeps its connections in a pool.

use std::io::{self, Read, Write};
use std::net::Shutdown;

use serde_json::{Value as Json, json};

use super::adapter::{
    Answer, Client, Connection, Failure, Peer, Request, invalid, read_bytes, value,
};
use crate::ServerRole;

/// Version 3.0 of the protocol, and the parameters of a new session.
const GREETING: &[u8] = b"\0\x03\0\0user\0postgres\0database\0postgres\0\0";

/// The parameters that say whether a new session may write. Servers report them from version 14 on.
const READ_ONLY_PARAMETERS: [&str; 2] = ["default_transaction_read_only", "in_hot_standby"];

/// The code for a write in a read-only transaction.
const READ_ONLY: &str = "25006";

/// The codes for a serialization failure and a deadlock.
const CONFLICTS: [&str; 2] = ["40001", "40P01"];

/// The other codes, or their classes, that mean that a transaction had no effect: an unsupported feature,
/// bad data, a violated constraint, a bad statement or a missing right, and a lock that is not available.
const REFUSALS: [&str; 6] = [READ_ONLY, "0A000", "22", "23", "42", "55P03"];

/// The first column of the rows of each statement.
type Rows = Vec<Vec<String>>;

/// The messages up to "ready for query".
#[derive(Default)]
struct Response {
    rows: Rows,
    error: Option<ServerError>,
    /// The names and values of the session's parameters that have changed.
    parameters: Vec<(String, String)>,
}

struct ServerError {
    code: String,
    text: String,
}

pub(super) fn perform(client: &Client<'_>, request: Request) -> Answer {
    match request {
        Request::Read { .. } | Request::ReadSet => {
            read(client, request, client.adapter.reads_locally)
        }
        Request::Write { key, value } => {
            let upsert = format!(
                "INSERT INTO registers VALUES ({key}, {value}) \
                 ON CONFLICT (key) DO UPDATE SET value = {value}"
            );
            at_primary(client, &[upsert]).map(|_| Json::Null)
        }
        Request::Insert { element } => {
            let insert = format!("INSERT INTO elements VALUES ({element})");
            at_primary(client, &[insert]).map(|_| Json::Null)
        }
        Request::Cas { key, from, to } => {
            let update = format!(
                "UPDATE registers SET value = {to} WHERE key = {key} AND value = {from} RETURNING key"
            );
            let rows = at_primary(client, &[select_register(key) + " FOR UPDATE", update])?;
            let (locked, updated) = (&rows[0], &rows[1]);
            if !updated.is_empty() {
                Ok(Json::Null)
            } else if locked.is_empty() {
                Err(Failure::Absent)
            } else {
                Err(Failure::Mismatch)
            }
        }
    }
}

/// Performs a transaction of `txn-list-append`, and returns its accesses with the lists that it read.
pub(super) fn transact(client: &Client<'_>, accesses: &[Json]) -> Answer {
    let statement = |access: &Json| match (&access[1], &access[2]) {
        (key, Json::Null) => select_list(key),
        (key, item) => format!(
            "INSERT INTO lists VALUES ({key}, '{item}') \
             ON CONFLICT (key) DO UPDATE SET items = lists.items || ',{item}'"
        ),
    };
    let results = at_primary(client, &Vec::from_iter(accesses.iter().map(statement)))?;
    let completed = |(access, rows): (&Json, Vec<String>)| {
        let Some(items) = rows.first() else {
            return access.clone();
        };
        json!([access[0], access[1], list(items)])
    };
    Ok(accesses.iter().zip(results).map(completed).collect())
}

/// Reads a register or the set, at the node's own server or else at the primary.
pub(super) fn read(client: &Client<'_>, request: Request, is_local: bool) -> Answer {
    let select = match request {
        Request::Read { key } => select_register(key),
        _ => "SELECT value FROM elements".to_owned(),
    };
    let rows = if is_local {
        at_own_server(client, &select)?
    } else {
        at_primary(client, &[select])?.concat()
    };
    let mut values = rows.iter().map(|text| value(text));
    match request {
        Request::Read { .. } => values.next().ok_or(Failure::Absent),
        _ => Ok(values.collect()),
    }
}

pub(super) fn read_list_locally(client: &Client<'_>, key: i64) -> Answer {
    let rows = at_own_server(client, &select_list(&key.into()))?;
    rows.first().map(|items| list(items)).ok_or(Failure::Absent)
}

pub(super) fn role(client: &Client<'_>) -> Option<ServerRole> {
    let rows = at_own_server(client, "SELECT pg_is_in_recovery()").ok()?;
    Some(ServerRole::among(
        ["primary", "standby"],
        rows.first()? == "f",
    ))
}

fn select_register(key: i64) -> String {
    format!("SELECT value FROM registers WHERE key = {key}")
}

fn select_list(key: &Json) -> String {
    format!("SELECT items FROM lists WHERE key = {key}")
}

fn list(items: &str) -> Json {
    items.split(',').map(value).collect()
}

fn at_own_server(client: &Client<'_>, select: &str) -> Result<Vec<String>, Failure> {
    Ok(query(client, client.server.into(), select)?
        .into_rows()?
        .concat())
}

/// Runs statements on an idle connection to the primary, or else at the first node that takes writes.
fn at_primary(client: &Client<'_>, statements: &[String]) -> Result<Rows, Failure> {
    let level = client.adapter.isolation.as_deref();
    let text = format!(
        "SET TRANSACTION ISOLATION LEVEL {}; {}",
        level.unwrap_or("read committed"),
        statements.join("; ")
    );
    let (mut first_refusal, known) = (None, client.known_primary());
    for address in known.into_iter().chain(client.servers()) {
        let is_primary = true;
        let refusal = match query(
            client,
            Peer {
                address,
                is_primary,
            },
            &text,
        ) {
            // The server has stopped taking writes since the connection was made.
            Ok(Response {
                error: Some(error), ..
            }) if error.code == READ_ONLY => error.text,
            Err(Failure::Refused(text)) => text,
            response => {
                let rows = response?.into_rows()?;
                if rows.len() != 1 + statements.len() {
                    return Err(invalid("a result for each statement").into());
                }
                return Ok(rows[1..].to_vec());
            }
        };
        first_refusal.get_or_insert(refusal);
    }
    Err(Failure::Refused(first_refusal.unwrap_or_default()))
}

fn query(client: &Client<'_>, peer: Peer, text: &str) -> Result<Response, Failure> {
    let greet = |connection: &mut Connection| {
        connection.get_mut().write_all(&framed(GREETING))?;
        let session = read_response(connection)?;
        if peer.is_primary && is_read_only(&session, connection)? {
            return Err(io::Error::other("the session is read-only"));
        }
        Ok(())
    };
    let read = |connection: &mut Connection| {
        let response = read_response(connection)?;
        if response.error.iter().any(|error| error.code == READ_ONLY) {
            let _ = connection.get_ref().shutdown(Shutdown::Both);
        }
        Ok(response)
    };
    client.exchange_after(greet, peer, &query_message(text), read)
}

/// Returns whether a new session cannot write. An old server is asked, as libpq asks it.
fn is_read_only(session: &Response, connection: &mut Connection) -> io::Result<bool> {
    let reported = READ_ONLY_PARAMETERS.map(|wanted| {
        let mut parameters = session.parameters.iter();
        parameters.find_map(|(name, value)| (name == wanted).then_some(value == "on"))
    });
    if let [Some(by_default), Some(is_standby)] = reported {
        return Ok(by_default || is_standby);
    }
    (connection.get_mut()).write_all(&query_message("SHOW transaction_read_only"))?;
    Ok(read_response(connection)?.rows.concat() == ["on"])
}

fn query_message(text: &str) -> Vec<u8> {
    [b"Q".to_vec(), framed(&[text.as_bytes(), &[0]].concat())].concat()
}

/// Prefixes a message with its length, which includes those four bytes.
fn framed(body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

/// Reads messages up to "ready for query". See "Message Formats" in PostgreSQL's manual.
fn read_response(connection: &mut Connection) -> io::Result<Response> {
    let (mut response, mut rows) = (Response::default(), Vec::new());
    loop {
        let mut head = [0; 5];
        if let Err(error) = connection.read_exact(&mut head) {
            // A fatal error ends the session.
            return Err((response.error).map_or(error, |fatal| io::Error::other(fatal.text)));
        }
        let ([kind, length @ ..], mut body) = (head, Vec::new());
        let size = u32::from_be_bytes(length).saturating_sub(4);
        read_bytes(connection, size.into(), &mut body)?;
        match kind {
            b'R' if body != [0; 4] => {
                return Err(io::Error::other(
                    "the server asks for a password; use `trust`",
                ));
            }
            // The number of columns and the size of the only one precede its text.
            b'D' => {
                rows.push(String::from_utf8_lossy(body.get(6..).unwrap_or_default()).into_owned());
            }
            b'C' => response.rows.push(std::mem::take(&mut rows)),
            b'S' => {
                let text = String::from_utf8_lossy(&body);
                let both = text.trim_end_matches('\0').split_once('\0');
                (response.parameters).extend(both.map(|(name, value)| (name.into(), value.into())));
            }
            b'E' => response.error = Some(ServerError::parse(&body)),
            b'Z' => return Ok(response),
            _ => {}
        }
    }
}

impl Response {
    fn into_rows(self) -> Result<Rows, Failure> {
        let Some(ServerError { code, text }) = self.error else {
            return Ok(self.rows);
        };
        Err(if CONFLICTS.contains(&&*code) {
            Failure::Conflict(text)
        } else if REFUSALS.iter().any(|listed| code.starts_with(listed)) {
            Failure::Refused(text)
        } else {
            Failure::Unknown(text)
        })
    }
}

impl ServerError {
    /// Reads fields that each begin with a letter and end with a zero byte.
    fn parse(body: &[u8]) -> Self {
        let body = String::from_utf8_lossy(body);
        let field = |letter| {
            body.split('\0')
                .find_map(|field| field.strip_prefix(letter))
        };
        Self {
            code: field('C').unwrap_or_default().to_owned(),
            text: field('M').unwrap_or_default().to_owned(),
        }
    }
}
