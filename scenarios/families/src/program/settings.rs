//! The settings of the `program` family.

use std::sync::Arc;

use seedbed_checkers::checkers::isolation::IsolationLevel;
use seedbed_file::Protocols;
use seedbed_programs::{Adapter, Record, Records};
use seedbed_sim::Span;
use seedbed_storage::setting_table;
use seedbed_storage::settings::{Form, Safer, Setting};

use super::meter::Meter;
use super::servers::{CommandStep, Process};
use super::topology::Topology;

/// The workload with which an outside program is tested.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    pub(super) workload: Workload,
    pub(super) topology: Topology,
    pub(super) isolation: IsolationLevel,
    pub(super) rest: Option<Span>,
    pub(super) crashes: Crashes,
    pub(super) key_count: u64,
    pub(super) transaction_length_max: u64,
    pub(super) writes_per_key_max: u64,
    pub(super) processes: Vec<Process>,
    pub(super) steps: Vec<CommandStep>,
    pub(super) adapter: Box<Adapter>,
    pub(super) is_unprivileged: bool,
    pub(super) host: Host,
}

impl Settings {
    /// The value of `protocol` in scenario files.
    pub const NAME: &str = "program";

    /// The names of the services that a program can use.
    pub const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

    /// Returns the [edition](Record::edition) of the rules. Only a stored record has an earlier one.
    pub(super) fn edition(&self) -> u8 {
        (self.host.protocols.records()).map_or(Record::EDITION, Records::edition)
    }

    /// Returns whether the run replays a record of the first edition.
    pub(super) fn is_first_edition(&self) -> bool {
        self.edition() == 1
    }

    /// Returns whether the run ends with fresh requests, and a crash is a power cut by default.
    pub(super) fn is_fifth_edition_or_later(&self) -> bool {
        self.edition() >= 5
    }

    /// Returns what a crash does in a run that has crashes.
    pub(super) fn crashes(&self) -> Crashes {
        match self.crashes {
            Crashes::Unstated if self.is_fifth_edition_or_later() => Crashes::Power,
            Crashes::Unstated => Crashes::Simple,
            stated => stated,
        }
    }

    /// Returns the words that a setting accepts, such as the names of the workloads.
    pub fn words(setting: &str) -> Vec<&'static str> {
        match SETTINGS
            .iter()
            .find(|it| it.name == setting)
            .map(Setting::plain_form)
        {
            Some(Form::Word { words, .. }) => words(),
            _ => Vec::new(),
        }
    }
}

/// The program, which comes from the reader of the file and does not affect equality.
#[derive(Clone, Debug)]
pub(super) struct Host {
    pub(super) protocols: Protocols,
    /// The record, once a run has begun.
    pub(super) record: Option<Arc<Record>>,
    /// The work of the program in that run and its forks.
    pub(super) work: Meter,
}

impl PartialEq for Host {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Workload {
    Echo,
    UniqueIds,
    Broadcast,
    GSet,
    GCounter,
    PnCounter,
    LinKv,
    Kafka,
    ListAppend,
    RwRegister,
}

/// The meaning of a crash for a node's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Crashes {
    /// The file does not say. Following a program's files takes time and rules out some programs, so
    /// only a run with crashes does that.
    Unstated,
    Simple,
    Kill,
    Power,
    Mixed,
}

const CRASHES: &[(&str, Crashes)] = &[
    ("simple", Crashes::Simple),
    ("kill", Crashes::Kill),
    ("power", Crashes::Power),
    ("mixed", Crashes::Mixed),
];

const WORKLOADS: &[(&str, Workload)] = &[
    ("echo", Workload::Echo),
    ("unique-ids", Workload::UniqueIds),
    ("broadcast", Workload::Broadcast),
    ("g-set", Workload::GSet),
    ("g-counter", Workload::GCounter),
    ("pn-counter", Workload::PnCounter),
    ("lin-kv", Workload::LinKv),
    ("kafka", Workload::Kafka),
    ("txn-list-append", Workload::ListAppend),
    ("txn-rw-register", Workload::RwRegister),
];

impl Workload {
    pub(super) const fn has_transactions(self) -> bool {
        matches!(self, Self::ListAppend | Self::RwRegister)
    }

    /// Returns whether its check needs the final contents of every node.
    pub(super) const fn converges(self) -> bool {
        matches!(
            self,
            Self::Broadcast | Self::GSet | Self::GCounter | Self::PnCounter | Self::Kafka
        )
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            workload: Workload::LinKv,
            topology: Topology::Grid,
            isolation: IsolationLevel::StrictSerializable,
            rest: None,
            crashes: Crashes::Unstated,
            key_count: 4,
            transaction_length_max: 4,
            writes_per_key_max: 16,
            processes: Vec::new(),
            steps: Vec::new(),
            adapter: Box::default(),
            is_unprivileged: false,
            host: Host {
                protocols: Protocols::new(&[]),
                record: None,
                work: Meter::default(),
            },
        }
    }
}

pub(super) const SETTINGS: &[Setting<Settings>] = setting_table! {
    /// the requests that the program serves, and the guarantee that is checked
    workload: word(WORKLOADS);
    /// the neighbours that `broadcast` suggests to each node
    topology: word(Topology::ALL).safer(Safer::Never);
    /// the level against which transactions are checked
    isolation: word(Vec::from_iter(IsolationLevel::ALL.iter().map(|it| (it.name(), *it))))
        .safer(Safer::Ranked(&["read-committed", "repeatable-read"]));
    /// the time from the end of the faults until the final requests. Without it, that is 10 s for sets,
    /// counters and `kafka`, and 1 s for other workloads
    rest: optional_duration();
    /// what a crash does to a node. Without it, a crash is `power`. `power`: can come before any file
    /// operation, and loses unsynced changes, as the `crash` of its `disk` says. `kill`: keeps those
    /// changes. `mixed`: `kill` or `power`, at random. `simple`: like `kill`, but only while the node waits
    crashes: word(CRASHES);
    /// how many keys a load uses at a time
    key_count: number(1..=10_000).size();
    /// the most reads and writes in a generated transaction
    transaction_length_max: number(1..=100).size();
    /// the number of writes after which a load replaces a key
    writes_per_key_max: number(1..=1_000_000_000).size();
};
