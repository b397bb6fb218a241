//! Defines the trait that a protocol must implement to run in a session, and builds the protocol's
//! `World` from a scenario.

use std::any::Any;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_base::inspect::{Inspect, LogStatus, StoredValue};
use seedbed_base::kv;
use seedbed_checkers::checkers::dataflow::Damage;
use seedbed_checkers::history::Value;
use seedbed_services::{self as services, Codecs};
use seedbed_sim::{
    DiskConfig, DiskTimes, Invariant, NodeId, NodeSpec, Process, RequestId, SimDisk, Span,
};

use super::RepairNote;
use crate::file::model::Scenario;

/// A function that returns the [encoded accesses](seedbed_checkers::history::History::set_accesses) of an
/// operation: the planned ones if there is no reply yet, and otherwise the actual ones.
pub(crate) type ListAccesses = fn(&kv::Operation, RequestId, Option<&kv::Reply>) -> Value;

/// A function that converts the value of a reply to the result that the history records.
pub(crate) type DecodeResult = fn(&Bytes) -> Value;

/// The reason why a node ends its run at once. The text begins with the node's name, and its first
/// line is a summary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Abort {
    /// An outside program exited or broke the protocol.
    ProgramError(String),
    /// An outside program is not available.
    CannotRun(String),
}

impl Abort {
    /// Returns the first sentence, without its full stop.
    pub fn summary(&self) -> &str {
        let (Self::ProgramError(text) | Self::CannotRun(text)) = self;
        let line = text.lines().next().unwrap_or_default();
        line.split_once(". ").map_or(line, |(first, _)| first)
    }
}

/// A protocol that sessions can run. It must be a replicated key-value store whose clients are
/// processes and whose state can be inspected.
pub trait Hosted: Process<Request = kv::Request, Reply = kv::Reply> + Inspect {
    /// A bug that can be planted in the replicas to test the checkers. The default value means no
    /// bug.
    type Planted: Copy + Default + Send + Sync + 'static;

    /// The function that lists an operation's reads and writes for the isolation checker, if
    /// operations are transactions.
    #[doc(hidden)]
    const ACCESSES: Option<ListAccesses> = None;

    /// The codecs, if scenarios have schemas.
    #[doc(hidden)]
    const CODECS: Option<&'static Codecs> = None;

    /// The function that decodes results, if they are not the contents of a key.
    #[doc(hidden)]
    const RESULT: Option<DecodeResult> = None;

    /// Changes a node's machine from what the scenario specifies.
    #[doc(hidden)]
    fn adjust(_: &mut NodeSpec<Self>) {}

    /// Returns the name of the [sample](Self::samples) that counts a sent message.
    #[doc(hidden)]
    fn message_sample(_sender: NodeId, _: &Self::Message) -> Option<&'static str> {
        None
    }

    /// Returns the reason why a note ends the run, if it does.
    #[doc(hidden)]
    fn abort(_: &Self::Note) -> Option<Abort> {
        None
    }

    /// Returns the reason that the history gives for the failure that follows this note.
    #[doc(hidden)]
    fn failure_reason(_: &Self::Note) -> Option<&'static str> {
        None
    }

    /// Returns the configuration that each node receives when it boots, ordered by node ID.
    fn configs(scenario: &Scenario, planted: Self::Planted) -> Vec<Self::Config>;

    /// Returns the invariants that every run checks. Reports, expectations and shrinking know each
    /// by its name, which consists of letters, digits and hyphens.
    fn invariants() -> Vec<Invariant<Self>> {
        Vec::new()
    }

    /// Returns the invariants that a run checks only if it has an expectation for them.
    #[doc(hidden)]
    fn optional_invariants(_: &Scenario) -> Vec<Invariant<Self>> {
        Vec::new()
    }

    /// Returns whether two configurations are known to be equal. A scheduled configuration change
    /// restarts every node for which this returns `false`.
    fn is_same_config(_: &Self::Config, _: &Self::Config) -> bool {
        false
    }

    /// If a note from node `by` reports that a leader is suspected of having failed, returns a
    /// replica in that leader's partition. Such a note marks the start of a failover.
    fn suspects(_by: NodeId, _: &Self::Note) -> Option<NodeId> {
        None
    }

    /// Reads a key without changing the node. `disk` is a copy of its disk. A protocol whose
    /// updates are audited at every write should copy less than the whole node.
    fn peek(&self, disk: &mut SimDisk, key: &Bytes) -> Option<StoredValue> {
        self.clone().value(disk, key)
    }

    /// Reads the log status from the disk of a replica that is down. Returns `None` if it cannot be
    /// determined.
    fn log_on_disk(_: &mut SimDisk) -> Option<LogStatus> {
        None
    }

    /// Describes when the leader acknowledges a write. The result is a phrase such as
    /// `waits for a majority`, which completes a sentence about the leader. `names` holds the
    /// nodes' names.
    fn acknowledges(_: &Scenario, _names: &[String]) -> String {
        String::new()
    }

    /// Describes when a particular leader acknowledges a write. Different leaders may wait for
    /// different replicas.
    fn acknowledges_under(scenario: &Scenario, _leader: NodeId, names: &[String]) -> String {
        Self::acknowledges(scenario, names)
    }

    /// Returns whether each key has its own replicas, which [`replicas_of`](Self::replicas_of)
    /// lists. By default, all replicas of a key's partition hold the key. `config` is the first
    /// replica's current configuration.
    fn places_keys(_config: &Self::Config) -> bool {
        false
    }

    /// Returns the replicas that must hold `key` at time `at`, measured from the start of the run.
    /// [`Span::MAX`] means the end of the run. It is called only if
    /// [`places_keys`](Self::places_keys) returns `true` for `config`.
    fn replicas_of(_config: &Self::Config, _key: &str, _at: Span) -> Vec<NodeId> {
        unreachable!("a protocol that places keys must implement `replicas_of`")
    }

    /// Returns the write that the `liveness` check uses to test that the cluster has become
    /// responsive again. The check then reads the key that was written. No other client uses `key`.
    fn liveness_write(key: Bytes) -> kv::Operation {
        kv::Operation::Put {
            value: key.clone(),
            key,
        }
    }

    /// Formats a note for a report's narrative. The result is a present-tense phrase that follows
    /// the node's name, such as `removes the tombstone of x`. Returns `None` for routine notes,
    /// which the narrative omits.
    fn milestone(_: &Self::Note, _name: &dyn Fn(NodeId) -> String) -> Option<String> {
        None
    }

    /// Returns a text that is equal for the milestones of one kind that a story may count together.
    #[doc(hidden)]
    fn milestone_reason(_: &Self::Note) -> String {
        String::new()
    }

    /// Returns a sample of the node's state, which is taken after each event that gave samples.
    #[doc(hidden)]
    fn state_sample(&self) -> Option<(&'static str, u64)> {
        None
    }

    /// Passes the name and amount of each sample in a note to `add`. The family's measures are
    /// computed from the totals.
    #[doc(hidden)]
    fn samples(_: &Self::Note, _add: &mut dyn FnMut(&'static str, u64)) {}

    /// Returns the damaged record that a note reports, without its time and node.
    #[doc(hidden)]
    fn damage(_: &Self::Note) -> Option<Damage> {
        None
    }

    /// Returns the note, if every run keeps it for the family's checks.
    #[doc(hidden)]
    fn journal_entry(_: &Self::Note) -> Option<services::Note> {
        None
    }

    /// Returns whether a fully traced run keeps a note, so that its family can explain violations.
    #[doc(hidden)]
    fn is_evidence(_: &Self::Note) -> bool {
        false
    }

    /// Returns the form in which such a note is kept.
    #[doc(hidden)]
    fn evidence(note: Self::Note) -> Arc<dyn Any + Send + Sync> {
        Arc::new(note)
    }

    /// Returns the node that has the data of `node`, which differs after a group's failover. Returns
    /// `None` while that group has no leader.
    #[doc(hidden)]
    fn acting<'a>(
        _: &Self::Config,
        _process: &dyn Fn(NodeId) -> Option<&'a Self>,
        node: NodeId,
    ) -> Option<NodeId> {
        Some(node)
    }

    /// Interprets a note about a hint or a tombstone. Returns `None` for all other notes.
    #[doc(hidden)]
    fn repair_note(_: &Self::Note) -> Option<RepairNote> {
        None
    }

    /// Returns the mark with which the values picture shows a note, or `None` for most notes.
    #[doc(hidden)]
    fn note_mark(_: &Self::Note) -> Option<super::NoteMark> {
        None
    }

    /// Formats a note as one human-readable line. `names` holds the nodes' names.
    fn tell(note: &Self::Note, names: &[String]) -> String;
}

/// Returns, for each node, whether two scenarios are known to give it the same configuration.
pub(super) fn same_configs<P: Hosted>(old: &Scenario, new: &Scenario) -> Vec<bool> {
    let [old, new] = [old, new].map(|scenario| P::configs(scenario, P::Planted::default()));
    old.iter()
        .zip(&new)
        .map(|(old, new)| P::is_same_config(old, new))
        .collect()
}

/// Returns the replicas whose disks have random latencies.
pub fn disk_times(scenario: &Scenario) -> impl Iterator<Item = (NodeId, &DiskTimes)> {
    let times = scenario.replicas.iter().map(|it| &it.disk_times);
    scenario.node_ids().zip(times).filter(|(_, it)| it.vary())
}

/// Returns the specifications of a scenario's nodes, ordered by ID.
pub fn node_specs<P: Hosted>(scenario: &Scenario, planted: P::Planted) -> Vec<NodeSpec<P>> {
    let configs = P::configs(scenario, planted);
    assert_eq!(
        configs.len(),
        scenario.node_count(),
        "a protocol configures every node"
    );
    let nodes = scenario.node_ids().zip(configs);
    let mut specs = Vec::from_iter(nodes.map(|(id, config)| node_spec(scenario, id, config)));
    specs.iter_mut().for_each(P::adjust);
    specs
}

/// The time that a service's handler takes, excluding disk time.
const SERVICE_TIME: Span = Span::from_micros(20);

/// The capacity of a service's inbox.
const SERVICE_INBOX: u32 = 1024;

/// The capacity of a client's inbox. Scenarios do not study client machines, so clients handle
/// events instantly and have a large inbox.
const CLIENT_INBOX: u32 = 4096;

fn node_spec<P: Hosted>(scenario: &Scenario, id: NodeId, config: P::Config) -> NodeSpec<P> {
    let name = scenario.name(id).to_owned();
    let clock = scenario.clock(id);
    match scenario.replica(id) {
        Some(replica) => NodeSpec {
            name,
            config,
            service_time: replica.service_time,
            inbox_capacity: replica.inbox,
            clock,
            disk: replica.disk,
        },
        // A service's machine uses the same default settings as a replica's.
        None if scenario.service(id).is_some() => NodeSpec {
            name,
            config,
            service_time: SERVICE_TIME,
            inbox_capacity: SERVICE_INBOX,
            clock,
            disk: DiskConfig::default(),
        },
        None => NodeSpec {
            name,
            config,
            service_time: Span::ZERO,
            inbox_capacity: CLIENT_INBOX,
            clock,
            disk: DiskConfig::instant(),
        },
    }
}
