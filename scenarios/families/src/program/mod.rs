//! The `program` family, whose replicas are an outside program that speaks Maelstrom's protocol.
//!
//! The program reads one JSON message per line from standard input, and writes its own messages to
//! standard output. Everything around it is an ordinary simulation, so faults, checkers, shrinking
//! and the lab work as they do for a built-in protocol.
//!
//! ```text
//!   step or load ── "cas 0 3 7" ──► Client ── {"type":"cas",…} ──► Server ◄──► Server ◄──► Service
//!                                     │                              │                    (lin-kv, …)
//!   history ◄── cas k0 from 3 to 7 ───┘                     Record: input → output
//!                                                                    │ only for a new step
//!                                                               the program
//! ```
//!
//! - **A scenario never names the program.** Whoever reads the file supplies it, through
//!   `Protocols::with_records`. The settings keep it, so edited and shrunk scenarios have it too.
//! - **A server holds only a position** in the [`Record`](seedbed_programs::Record) of its run.
//!   Cloning it at a checkpoint copies no process.
//! - **Requests are statements**, such as `write 0 7`. The history records them as reads, writes and
//!   transactions wherever it can, so that the existing checkers apply.
//! - **A recording fixes every input of its program.** Whatever changes an input therefore needs a
//!   new [edition](seedbed_programs::Record::edition), and a replay follows the edition of its record.
//! - **A program error ends the run**, and violates `no-program-error`. Its message says what to fix.
//!
//! | file | job |
//! |---|---|
//! | `settings.rs`, `family.rs`, `topology.rs` | the settings, their place in files, and the neighbours for `broadcast` |
//! | `request.rs`, `generator.rs`, `workload.rs` | the syntax of statements, their generation, and their form in histories |
//! | `finals.rs` | the requests that end every run, and the check `liveness` |
//! | `message.rs`, `reply.rs` | the validation of a program's lines, and of its replies to clients |
//! | `node.rs` | the process, which is a `server.rs`, a `client.rs` or a `service.rs` |
//! | `setup.rs`, `loops.rs`, `consumer.rs` | a server's start, its limits on messages, and a client's offsets in `kafka` |
//! | `servers.rs`, `starters.rs` | the settings of real servers, whose nodes also exchange TCP segments, and files to start from |
//! | `crashes.rs` | the aim of crashes, and the words for what they did to files |
//! | `transcript.rs`, `contents.rs` | the messages and standard error that views and explanations use |
//! | `readings.rs` | the values and roles of real servers over time |
//!
//! Maelstrom sends `init` and `topology` over its network before the workload starts. Here each
//! server gives them to its program directly, and holds other messages until it has answered.

mod checks;
mod client;
mod consumer;
mod contents;
mod crashes;
mod explain;
mod family;
mod finals;
mod generator;
mod loops;
mod message;
mod meter;
mod node;
mod pictures;
mod readings;
mod reply;
mod request;
mod server;
mod servers;
mod service;
mod settings;
mod setup;
pub(crate) mod starters;
mod topology;
mod transcript;
mod workload;

pub(crate) use self::node::Node;
pub use self::settings::Settings;

use seedbed_cluster::NodeType;
use seedbed_file::model::Scenario;

use self::transcript::Transcript;
use crate::listing::Listing;
use crate::shared::{BuiltIn, Configured, settings_of};

pub(crate) const LISTING: Listing = Listing::new(
    "program",
    || Box::new(Configured(standard())),
    &NodeType::recorded::<Node, BuiltIn, Transcript>(),
);

/// Returns the default settings.
fn standard() -> Settings {
    Settings::default()
}

/// Returns the settings of a scenario that has this protocol.
fn settings(scenario: &Scenario) -> &Settings {
    settings_of(&scenario.cluster.protocol).expect("the scenario has this protocol")
}
