//! What a protocol must bring to be run by a session, and how a scenario becomes a world of it.

use bytes::Bytes;
use seedbed_protocols::inspect::{Inspect, LogStatus};
use seedbed_protocols::kv;
use seedbed_sim::{DiskConfig, DiskTimes, NodeId, NodeSpec, Process, SimDisk, Span};

use super::RepairNote;
use super::recorder::Recorder;
use crate::file::model::Scenario;

/// A protocol that sessions can run: a replicated key-value store whose clients are processes, and which lets itself
/// be seen.
pub trait Hosted: Process<Request = kv::Request, Reply = kv::Reply> + Inspect {
    /// A mistake that its replicas can be made to make, to check the checkers. The default is none.
    type Planted: Copy + Default + Send + Sync + 'static;

    /// What each node is told at its boots, in the order of the scenario's node ids.
    fn configs(scenario: &Scenario, planted: Self::Planted) -> Vec<Self::Config>;

    /// Whether two configurations are known to be equal. A timed change restarts the nodes for which they are not.
    fn is_same_config(_: &Self::Config, _: &Self::Config) -> bool {
        false
    }

    /// Where a note of the node `by` says that a leader is taken for gone, with which a failover begins: a replica of that
    /// leader's partition.
    fn suspects(_by: NodeId, _: &Self::Note) -> Option<NodeId> {
        None
    }

    /// What the log on the disk of a replica is made of that is down; `None` where that can't be told.
    fn log_on_disk(_: &mut SimDisk) -> Option<LogStatus> {
        None
    }

    /// When its leader acknowledges, as the rest of a sentence that begins with it: `waits for a majority`. `names` are the
    /// nodes'.
    fn acknowledges(_: &Scenario, _names: &[String]) -> String {
        String::new()
    }

    /// The same while this replica leads: another may wait for others.
    fn acknowledges_under(scenario: &Scenario, _leader: NodeId, names: &[String]) -> String {
        Self::acknowledges(scenario, names)
    }

    /// Returns the replicas that must hold `key` at the time `at` since the start, if each key has
    /// its own replicas. [`Span::MAX`] stands for the end of the run. The default, `None`, means
    /// that all replicas of the key's partition hold it.
    ///
    /// `config` is the first replica's current configuration. `node` returns a running node; it
    /// returns `None` for a node that is down, and on hosts other than the world.
    fn replicas_of<'a>(
        _config: &Self::Config,
        _node: &dyn Fn(NodeId) -> Option<&'a Self>,
        _key: &str,
        _at: Span,
    ) -> Option<Vec<NodeId>> {
        None
    }

    /// The write with which the `liveness` check tests that the cluster answers again. The check then
    /// reads the key of this write. `key` is a key that no other client uses.
    fn liveness_write(key: Bytes) -> kv::Operation {
        kv::Operation::Put {
            value: key.clone(),
            key,
        }
    }

    /// A note as a line of a report's story: the rest of a sentence in the present tense that begins with the node's name, such as
    /// `removes the tombstone of x`. Returns `None` for routine notes, which the story omits.
    fn milestone(_: &Self::Note, _name: &dyn Fn(NodeId) -> String) -> Option<String> {
        None
    }

    /// The meaning of a note about a hint or a tombstone. Returns `None` for all other notes.
    #[doc(hidden)]
    fn repair_note(_: &Self::Note) -> Option<RepairNote> {
        None
    }

    /// The observer that builds its sections about past events, if it has any.
    #[doc(hidden)]
    fn recorder() -> Option<Box<dyn Recorder<Self>>> {
        None
    }

    /// A note as one line for people; `names` are the nodes'.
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

/// The replicas whose disks take what is drawn.
pub(crate) fn disk_times(scenario: &Scenario) -> impl Iterator<Item = (NodeId, &DiskTimes)> {
    let times = scenario.replicas.iter().map(|it| &it.disk_times);
    scenario.node_ids().zip(times).filter(|(_, it)| it.vary())
}

/// The nodes of a scenario, in the order of their ids.
pub(crate) fn node_specs<P: Hosted>(scenario: &Scenario, planted: P::Planted) -> Vec<NodeSpec<P>> {
    let configs = P::configs(scenario, planted);
    assert_eq!(
        configs.len(),
        scenario.node_count(),
        "a protocol configures every node"
    );
    let nodes = scenario.node_ids().zip(configs);
    nodes
        .map(|(id, config)| node_spec(scenario, id, config))
        .collect()
}

/// How long a handler of a service takes, besides its disk.
const SERVICE_TIME: Span = Span::from_micros(20);

/// How much may wait at a service.
const SERVICE_INBOX: u32 = 1024;

/// A client's machine is not what scenarios study: it handles what comes at once and has room for it.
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
        // A machine as a replica has it by default.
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
