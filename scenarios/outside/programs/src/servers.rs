//! The description of a node that consists of real servers, and of the adapter that is their client.

use std::ops::Not;

use serde::{Deserialize, Serialize};

/// The processes of one node. All placeholders have been filled in, except those of requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Servers {
    /// The processes, in the order in which they start.
    pub processes: Vec<ServerProcess>,
    /// The path and the text of each file that the node's folder has at first.
    pub files: Vec<(String, String)>,
    /// The client.
    pub adapter: Adapter,
    /// The milliseconds in which the processes must become ready. It is `None` once they have been ready:
    /// a restarted node takes requests at once, and skips the processes that run `once`.
    pub ready_millis: Option<u64>,
    /// The milliseconds for which the adapter waits for a server.
    pub timeout_millis: u64,
    /// Whether the processes are told that they and their files belong to the user `nobody`.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_unprivileged: bool,
    /// Whether a process of some node waits until other nodes are ready.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_awaited: bool,
    /// The commands that run once for all runs, with their files. A new node gets a copy of their folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub setup: Option<Box<Self>>,
    /// Whether these are such commands, which need no adapter.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub(crate) is_setup: bool,
}

impl Servers {
    /// The path of a node's folder, which is the same for all nodes and in all runs.
    pub const FOLDER: &str = "/proc/self/fd/1000";
}

/// A command of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServerProcess {
    /// The name of a program that the user has supplied, followed by its arguments.
    pub words: Vec<String>,
    /// The names and values of its own variables.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub variables: Vec<(String, String)>,
    /// The names and indexes of the nodes that must be ready before its first start.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub after: Vec<(String, u32)>,
    /// The exit statuses after which it starts again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restart: Vec<u8>,
    /// The sign that it is ready: a port that accepts connections, or a text in its output.
    pub ready: Option<Sign>,
    /// Whether it prepares the node, and then exits.
    pub once: bool,
    /// Whether one that runs `once` is repeated until it succeeds.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub retry: bool,
    /// Whether it runs only when an [`Event::Step`](crate::Event::Step) asks for it. Such processes come last.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub is_step: bool,
    /// The text on its standard input.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub input: String,
}

/// A number or a text by which a state or an answer is recognized.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Sign {
    /// A port, or the status of an HTTP response.
    Number(u16),
    /// A part of a line of output, or of the body of a response.
    Text(String),
}

/// The client that turns a workload's requests into the protocol of its own node's server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Adapter {
    /// The protocol.
    pub kind: AdapterKind,
    /// The server's port, or else the Sentinel's.
    pub port: u16,
    /// The name by which a Sentinel knows the Redis master. Without it, there is no Sentinel.
    pub master: Option<String>,
    /// Whether each new connection to that master first checks that it is one.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub confirms_role: bool,
    /// The start of a further error with which a server of Redis's protocol refuses a command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// Whether etcd may answer reads without asking a majority.
    pub serializable: bool,
    /// Whether PostgreSQL's reads go to the adapter's own node instead of the primary.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub reads_locally: bool,
    /// The isolation level of PostgreSQL's transactions, in the words of SQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub isolation: Option<String>,
    /// The HTTP request for `read`.
    pub read: Option<HttpRequest>,
    /// The HTTP request for `write` or `add`.
    pub write: Option<HttpRequest>,
    /// The HTTP request for `cas`.
    pub cas: Option<HttpRequest>,
    /// The HTTP request for a read that a server answers by itself. Only inspections use it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub local_read: Option<HttpRequest>,
    /// The HTTP request that succeeds only at a leader. Only inspections use it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leads: Option<HttpRequest>,
}

/// The protocol of an [`Adapter`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum AdapterKind {
    /// The user supplies the adapter, which is an ordinary node.
    #[default]
    Program,
    /// Redis's protocol.
    Redis,
    /// Version 3 of etcd's API, as JSON.
    Etcd,
    /// Any API over HTTP/1.1.
    Http,
    /// PostgreSQL's protocol.
    Postgresql,
}

/// The template of an HTTP request, in which a field of the workload's request stands in braces.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HttpRequest {
    /// The method and the path, such as `GET /keys/{key}`.
    pub request: String,
    /// The body.
    pub body: String,
    /// A JSON pointer to the value in the response, which is empty for the whole body.
    pub value: String,
    /// The sign of a success, if a status from 200 to 299 is not enough.
    pub success: Option<Sign>,
    /// The sign that the key does not exist.
    pub absent: Option<Sign>,
    /// The sign that a `cas` found another value.
    pub mismatch: Option<Sign>,
    /// The sign that the server has not performed the request, so that another node may be asked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<Sign>,
}
