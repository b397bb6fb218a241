//! The scenario settings for chain replication. `[cluster]` specifies which replicas serve reads,
//! with `reads = "tail"` or `{ kind = "relaxed", versions = 1 }`. The master's `[[service]]`
//! specifies its timeout.

use seedbed_base::inspect::Role;
use seedbed_chain::{Config, Message, Note, Planted, Reads, SETTINGS};
use seedbed_sim::{Invariant, NodeId, Span};
use seedbed_storage::settings::Safer;

use super::auxiliary::ServiceKind;
use super::checks::Promise;
use super::unused::UnusedSettings;
use super::wiring::Wiring;
use super::{Ability, Descriptor, Family, Protocol, declared};
use crate::cluster::Hosted;
use crate::file::cluster::Members;
use crate::file::fields::{Pass, fields, form};
use crate::file::model::{Cluster, Scenario, Service};
use crate::file::reader::Table;

pub(super) use seedbed_chain::{Node, Settings};

/// The settings of the master, which determines the members of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Master {
    /// The time for which a replica must be silent before it is removed from the chain.
    pub timeout: Span,
    /// How long after a report a replica may continue to serve reads. The lease is shorter than the
    /// timeout.
    pub lease: Span,
}

impl Master {
    /// Returns the default lease for a timeout, which is four fifths of the timeout.
    pub(crate) fn standard_lease(timeout: Span) -> Span {
        Span::from_nanos(timeout.as_nanos() / 5 * 4)
    }
}

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::new(0)
}

impl Family for Settings {
    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[],
            why_not: |ability| match ability {
                Ability::Routing | Ability::Guards => {
                    Some("in a chain, `reads` selects the replica that answers")
                }
                Ability::Partitions => Some("a chain holds all keys"),
                Ability::Upstreams => Some("each replica of a chain follows the one before it"),
                Ability::MayLead => Some("a chain has no leader"),
                Ability::LateApply => Some("replicas of a chain apply entries immediately"),
                Ability::LongReads => Some("replicas of a chain answer reads immediately"),
                Ability::Numbers => Some("a chain does not assign numbers"),
                Ability::Statements => Some("a chain has no tables"),
                Ability::DataTypes => Some("a chain stores only whole values"),
                Ability::CompareAndSet => Some("a chain has no conditional writes"),
                Ability::Levels => Some("a chain has no quorums"),
            },
            main_settings: &["reads"],
            message_kinds: Message::KINDS,
            note_kinds: Note::KINDS,
            periodic_kinds: &["heartbeat", "report", "chain", "append-ok", "acknowledged"],
            role_when_down: Some(Role::Spare),
            discards_updates: false,
            ..Descriptor::DEFAULT
        }
    }

    fn promises(&self, _: &Scenario) -> &'static [Promise] {
        match self.reads {
            Reads::Tail | Reads::Anywhere => &[Promise::Linearizable],
            Reads::Relaxed { .. } => &[],
        }
    }

    fn wiring(&self, scenario: &Scenario, _: Span) -> Wiring {
        Wiring::chain(scenario)
    }

    fn why_engine_need_not_sync(&self, _: NodeId) -> Option<&'static str> {
        Some("a replica recovers from its replication log, which is always synced")
    }

    fn unused_settings(&self, scenario: &Scenario, unused: &mut UnusedSettings) {
        // A relaxed read can show a version that even the tail has not acknowledged yet.
        if scenario.replicas.len() == 1 && !matches!(self.reads, Reads::Relaxed { .. }) {
            unused.add("reads", "the only replica is the tail");
        }
    }

    fn fields(&mut self, pass: &mut Pass<'_>, _: &Members<'_>) {
        declared::plain(pass, SETTINGS, self, &standard());
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let setting = SETTINGS.get(number)?;
        Some(setting.take_over(self, &standard()))
    }

    fn leave_out_sizes(&mut self) {
        declared::reset_sizes(SETTINGS, self, &standard());
    }
}

/// Declares the settings of a master, in its `[[service]]`.
pub(super) fn master_fields(pass: &mut Pass<'_>, it: &mut Master, protocol: Option<&Protocol>) {
    fields!(pass, "service" {
        /// Required for a `master` and an `arbiter`: how long a replica may be silent before it is
        /// presumed dead. Use several heartbeats.
        timeout: form::positive_duration() => it.timeout, required: "a duration, such as \"500ms\"",
            safer: Safer::Either;
        /// For a `master`: how long after its last report a replica may answer reads.
        lease: form::positive_duration().or(Master::standard_lease(it.timeout)) => it.lease,
            default: "four fifths of `timeout`",
            safer: Safer::Either;
    });
    let heartbeat = match protocol {
        Some(Protocol::Chain(settings)) => settings.heartbeat,
        Some(Protocol::Partitioned(settings)) => settings.heartbeat,
        _ => Span::ZERO,
    };
    if it.timeout <= heartbeat {
        let expected = "several heartbeats, so that one late heartbeat does not remove a replica";
        pass.fail("timeout", "is not longer than a heartbeat", expected);
    }
    if it.lease >= it.timeout {
        let expected = "a lease that expires before its replica can be removed";
        pass.fail("lease", "is not shorter than the timeout", expected);
    }
}

fn is_master(service: &Service) -> bool {
    matches!(service.kind, ServiceKind::Master(_))
}

/// Checks that a chain or a partitioned cluster has a master.
pub(super) fn check_master(root: &Table<'_>, cluster: Option<&Cluster>, services: &[Service]) {
    let message = match cluster.map(|it| &it.protocol) {
        Some(Protocol::Chain(_)) => "the chain has no master",
        Some(Protocol::Partitioned(_)) => "the partitioned cluster has no master",
        _ => return,
    };
    if !services.iter().any(is_master) {
        let expected = "a [[service]] of `kind = \"master\"`, with a `timeout`";
        root.report(|it| it.expected(expected), message);
    }
}

/// Returns the node ID and settings of the master.
pub(super) fn master(scenario: &Scenario) -> (NodeId, Master) {
    let masters = |id| match scenario.service(id)?.kind {
        ServiceKind::Master(master) => Some((id, master)),
        _ => None,
    };
    let master = scenario.node_ids().find_map(masters);
    master.expect("a file without a master is refused")
}

impl Hosted for Node {
    type Planted = Planted;

    fn optional_invariants(scenario: &Scenario) -> Vec<Invariant<Self>> {
        crate::families::invariants::chain(scenario)
    }

    fn configs(scenario: &Scenario, planted: Planted) -> Vec<Config> {
        let Protocol::Chain(model) = &scenario.cluster.protocol else {
            unreachable!("this scenario has another protocol");
        };
        let (node, master) = master(scenario);
        let replica_count = u32::try_from(scenario.replicas.len()).expect("it is bounded");
        let settings = Settings {
            replicas: (0..replica_count).map(NodeId).collect(),
            master: node,
            timeout: master.timeout,
            lease: master.lease,
            client_timeout: scenario.cluster.client_timeout,
            planted,
            ..model.clone()
        };
        let replicas = scenario.replicas.iter();
        let replicas = replicas.map(|replica| settings.replica(replica.storage.clone()));
        let services = scenario.services.iter().map(|_| settings.master());
        let clients = scenario.clients.iter().map(|_| settings.client());
        replicas.chain(services).chain(clients).collect()
    }

    fn is_same_config(a: &Config, b: &Config) -> bool {
        a == b
    }

    fn milestone(note: &Note, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        crate::families::milestones::of_chain(note, name)
    }

    fn note_mark(note: &Note) -> Option<crate::cluster::NoteMark> {
        crate::families::marks::of_chain(note)
    }

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}
