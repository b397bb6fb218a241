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
//!   [`Protocols::with_records`]. The settings keep it, so edited and shrunk scenarios have it too.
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
//! | `settings.rs`, `topology.rs` | the settings, and the neighbours for `broadcast` |
//! | `request.rs`, `generator.rs`, `workload.rs` | the syntax of statements, their generation, and their form in histories |
//! | `finals.rs` | the requests that end every run, and the check `liveness` |
//! | `message.rs`, `reply.rs` | the validation of a program's lines, and of its replies to clients |
//! | `node.rs` | the process, which is a `server.rs`, a `client.rs` or a `service.rs` |
//! | `setup.rs`, `loops.rs`, `consumer.rs` | a server's start, its limits on messages, and a client's offsets in `kafka` |
//! | `servers.rs`, `starters.rs` | the settings of real servers, whose nodes also exchange TCP segments, and files to start from |
//! | `crashes.rs` | the aim of crashes, and the words for what they did to files |
//! | `transcript.rs`, `contents.rs` | the messages and standard error that views and explanations use |
//!
//! Maelstrom sends `init` and `topology` over its network before the workload starts. Here each
//! server gives them to its program directly, and holds other messages until it has answered.

mod checks;
mod client;
mod consumer;
mod contents;
mod crashes;
mod finals;
mod generator;
mod loops;
mod message;
mod node;
mod reply;
mod request;
mod server;
mod servers;
mod service;
mod settings;
mod setup;
pub(super) mod starters;
mod topology;
mod transcript;
mod workload;

use seedbed_base::inspect::Role;
use seedbed_checkers::bounds::PROGRAM_MEASURES;
use seedbed_sim::{LinkKind, Seed, Span};

use super::checks::Checks;
use super::unused::UnusedSettings;
use super::wiring::Wiring;
use super::{
    Ability, Descriptor, Family, Harness, Protocol, STOPPED_READING, UNREPEATABLE, declared,
};
use crate::file::Protocols;
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::Scenario;
use settings::{SETTINGS, Workload};

pub use finals::{FinalRequest, FinalRequests};
pub use node::Node;
pub use transcript::Transcript;

pub use settings::Settings;

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::default()
}

impl Family for Settings {
    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[Ability::Statements],
            why_not: |_| Some("an outside program gets only the requests of its workload"),
            main_settings: &["workload", "topology"],
            measures: PROGRAM_MEASURES,
            message_kinds: &[],
            note_kinds: &[
                "log",
                "rejected",
                "warning",
                "error",
                STOPPED_READING,
                UNREPEATABLE,
                crashes::FILE,
                crashes::LOSS,
                "failure",
            ],
            periodic_kinds: &[],
            numbered_name: |index| format!("n{index}"),
            role_when_down: Some(Role::Replica),
            isolation: self.workload.has_transactions().then_some(self.isolation),
            is_silent_when_idle: true,
            ..Descriptor::DEFAULT
        }
    }

    fn harness(&self) -> Option<&dyn Harness> {
        Some(self)
    }

    fn attach(&mut self, protocols: &Protocols) {
        self.host.protocols = protocols.clone();
    }

    fn begin_run(&mut self, seed: Seed) {
        self.host.record = self.host.protocols.records().map(|it| it.for_seed(seed.0));
    }

    fn transaction_keys(&self, text: &str) -> Result<Vec<String>, String> {
        request::parse(self.workload, text)?;
        Ok(vec![self.to_history(text).0])
    }

    fn checks(&self) -> Option<&dyn Checks> {
        Some(self)
    }

    fn caveats(&self, scenario: &Scenario) -> Vec<String> {
        let rules = scenario.network.rules.iter().map(|it| &it.spec);
        let mut links = rules.chain([&scenario.network.default]);
        let is_unordered = self.has_servers() && links.any(|it| it.kind == LinkKind::Datagram);
        let text = "on a `datagram` link, each lost or late segment breaks its TCP connection";
        Vec::from_iter(is_unordered.then(|| text.to_owned()))
    }

    fn wiring(&self, scenario: &Scenario, _: Span) -> Wiring {
        Wiring::mesh(&scenario.groups().concat())
    }

    fn unused_settings(&self, _: &Scenario, unused: &mut UnusedSettings) {
        let workload = self.workload;
        let has_logs = workload.has_transactions() || workload == Workload::Kafka;
        for (name, is_used) in [
            ("topology", workload == Workload::Broadcast),
            ("isolation", workload.has_transactions()),
            ("transaction_length_max", workload.has_transactions()),
            ("key_count", has_logs || workload == Workload::LinKv),
            (
                "writes_per_key_max",
                has_logs || workload == Workload::LinKv,
            ),
        ] {
            if !is_used {
                unused.add(name, "it does not apply to this `workload`");
            }
        }
    }

    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        declared::plain(pass, SETTINGS, self, &standard());
        self.server_fields(pass, members);
        // Stored files have this field. Only a record decides the rules of its run.
        if let Some(table) = pass.table() {
            table.optional("edition");
        }
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let is_same = matches!(new, Protocol::Program(new) if new == self);
        (!is_same).then_some("its workload, because a run is checked as a whole")
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        // The other settings define the test.
        let setting = SETTINGS
            .iter()
            .filter(|setting| setting.traits().is_size)
            .nth(number)?;
        Some(setting.take_over(self, &standard()))
    }

    fn leave_out_sizes(&mut self) {
        declared::reset_sizes(SETTINGS, self, &standard());
    }
}
