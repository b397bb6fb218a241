//! The scenario settings for a partitioned cluster. `[cluster]` specifies the placement, the
//! rebalancing, the routing and the index. The master is a `[[service]]`.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_base::inspect::Role;
use seedbed_checkers::bounds::PARTITION_MEASURES;
use seedbed_checkers::checkers::dataflow::{Damage, DamageKind};
use seedbed_layers::Part;
use seedbed_partitioning::{
    Config, Index, Message, Note, PARTITIONS_MAX, Placement, Planted, Query, Routing, SETTINGS,
};
use seedbed_sim::{Fault, Invariant, NodeId, Span};
use seedbed_view::view::{ClusterShape, MainPicture};

use super::checks::Promise;
use super::layers::{Outline, copies};
use super::mechanisms::{self, Circumstances, Sentences};
use super::unused::UnusedSettings;
use super::wiring::Wiring;
use super::{Ability, Descriptor, Family, Protocol, chain, declared};
use crate::cluster::Hosted;
use crate::file::cluster::Members;
use crate::file::fields::{Pass, form};
use crate::file::model::Scenario;
use crate::file::reader::Value;
use crate::file::{REPLICAS_MAX, TEXT_BYTES_MAX};

pub(super) use seedbed_partitioning::{Node, Settings};

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::default()
}

impl Family for Settings {
    fn main_picture(&self, _: &Scenario) -> MainPicture {
        MainPicture::Protocol
    }

    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[Ability::Statements],
            why_not: |ability| match ability {
                Ability::Routing | Ability::Guards => {
                    Some("a key has one owner, and `request_routing` selects the path to it")
                }
                Ability::Partitions => Some("`placement` and `split_at` define the partitions"),
                Ability::Upstreams | Ability::MayLead | Ability::LateApply | Ability::Levels => {
                    Some("each partition has one owner and no followers")
                }
                _ => None,
            },
            example_statement: ("scan a z", "run a query"),
            main_settings: &["placement"],
            measures: PARTITION_MEASURES,
            message_kinds: Message::KINDS,
            note_kinds: Note::KINDS,
            periodic_kinds: &["report"],
            numbered_name: |index| format!("node-{}", index + 1),
            role_when_down: Some(Role::Replica),
            statements_only_read: true,
            moves_keys: true,
            ..Descriptor::DEFAULT
        }
        .layered::<Node>(self.copies > 1)
    }

    fn replicated_parts(&self, scenario: &Scenario) -> Vec<Part> {
        copies::parts(scenario, self.copies, self.failover_timeout)
    }

    fn outline(&self, scenario: &Scenario) -> Vec<Outline> {
        copies::outline(scenario, self.copies)
    }

    fn promises(&self, _: &Scenario) -> &'static [Promise] {
        match self.index {
            Index::Global => &[
                Promise::Linearizable,
                Promise::OneOwner,
                Promise::NoStaleIndex,
            ],
            _ => &[Promise::Linearizable, Promise::OneOwner],
        }
    }

    fn transaction_keys(&self, text: &str) -> Result<Vec<String>, String> {
        let query = Query::parse(text)?;
        let operands = query.operands().into_iter();
        Ok(operands.map(|it| lossy(it)).collect())
    }

    fn mechanism(&self, facts: &Circumstances<'_>) -> Sentences {
        mechanisms::of_partitions(self, facts)
    }

    fn wiring(&self, _: &Scenario, _: Span) -> Wiring {
        Wiring {
            shape: ClusterShape::Ring,
            links: Vec::new(),
        }
    }

    fn unused_settings(&self, _: &Scenario, unused: &mut UnusedSettings) {
        let mut add = |names: &[&'static str], reason| {
            names.iter().for_each(|name| unused.add(name, reason));
        };
        if self.placement == Placement::KeyRange {
            add(&["partitions", "compound_keys"], "keys are not hashed");
        } else {
            add(&["split_at"], "`placement` is not \"key-range\"");
        }
        if !self.placement.is_dynamic() {
            let names = ["split_keys", "split_rate", "merge_keys"];
            add(&names, "the number of partitions is fixed");
        }
        if self.copies == 1 {
            add(&["failover_timeout"], "`copies` is 1");
        }
        if self.index != Index::Global {
            add(&["index_delay", "recheck"], "`index` is not \"global\"");
        }
        unused.add_at(
            NodeId(self.node_count * self.copies),
            "lease",
            "ownership does not expire",
        );
    }

    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        let scope = members.scope;

        let keys = || form::bytes(TEXT_BYTES_MAX).array("keys", PARTITIONS_MAX - 1);
        let nodes = || scope.replica().array("nodes", REPLICAS_MAX);
        declared::all(
            pass,
            SETTINGS,
            self,
            &standard(),
            &|pass, field, it| match field.name {
                "split_at" => pass.field(field, keys().read_by(read_split_at), &mut it.split_at),
                "joining" => pass.field(field, nodes(), &mut it.joining),
                "routers" => pass.field(field, nodes(), &mut it.routers),
                name => unreachable!("{name} has no form"),
            },
        );
        let named = [("routers", &self.routers[..]), ("joining", &self.joining)];
        self.node_count = copies::check(
            pass,
            scope.replicas.len(),
            (self.copies, self.failover_timeout),
            &named,
        );
        check_nodes(pass, self);
        if self.routing == Routing::Tier && self.routers.is_empty() {
            pass.fail(
                "request_routing",
                "needs a routing tier",
                "at least one node in `routers`",
            );
        }
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::Partitioned(new) = new else {
            return None;
        };
        declared::fixed(SETTINGS, self, new)
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        Some(SETTINGS.get(number)?.take_over(self, &standard()))
    }

    fn leave_out_sizes(&mut self) {
        declared::reset_sizes(SETTINGS, self, &standard());
    }

    fn forget(&mut self, node: NodeId) {
        self.routers.retain(|it| *it != node);
        self.joining.retain(|it| *it != node);
    }
}

fn lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn read_split_at(value: &Value<'_>) -> Option<Vec<Bytes>> {
    let mut keys: Vec<Bytes> = Vec::new();
    for item in value.items("keys", PARTITIONS_MAX - 1)? {
        let key = Bytes::from(item.text(TEXT_BYTES_MAX)?.to_owned());
        if key <= keys.last().cloned().unwrap_or_default() {
            item.fail(
                "is out of order",
                "keys that are not empty, in ascending order",
            );
        }
        keys.push(key);
    }
    Some(keys)
}

/// Checks the nodes that own no initial partition.
fn check_nodes(pass: &Pass<'_>, settings: &Settings) {
    let nodes = [&settings.routers[..], &settings.joining].concat();
    let lists = ["routers", "joining"]
        .into_iter()
        .filter_map(|it| pass.given(it));
    for (index, item) in lists.flat_map(|it| it.elements()).enumerate() {
        if nodes[..index].contains(&nodes[index]) {
            item.fail(
                "is listed twice",
                "each node once, in either `routers` or `joining`",
            );
        } else if index + 1 == settings.node_count as usize {
            item.fail(
                "leaves no node for the initial partitions",
                "a node that is in neither `routers` nor `joining`",
            );
        }
    }
}

/// Returns the nodes that are absent at the start, with the times at which they join.
fn join_times(scenario: &Scenario) -> Vec<(NodeId, Span)> {
    let from_start = scenario.faults.iter().filter(|it| it.at == Span::ZERO);
    let joins = from_start.flat_map(|timed| {
        timed.faults.iter().filter_map(|fault| match fault {
            Fault::Leave { node } => Some((*node, timed.until.unwrap_or(Span::MAX))),
            _ => None,
        })
    });
    joins.collect()
}

impl Hosted for Node {
    type Planted = Planted;

    fn optional_invariants(_: &Scenario) -> Vec<Invariant<Self>> {
        crate::families::invariants::partitioned()
    }

    fn configs(scenario: &Scenario, planted: Planted) -> Vec<Config> {
        let Protocol::Partitioned(settings) = &scenario.cluster.protocol else {
            unreachable!("this scenario has another protocol");
        };
        let mut settings = settings.clone();
        settings.node_count = scenario.replicas.len() as u32 / settings.copies;
        settings.timeout = chain::master(scenario).1.timeout;
        settings.client_timeout = scenario.cluster.client_timeout;
        settings.planted = planted;
        let mut of_clients = settings.clone();
        if settings.routing == Routing::AnyNode {
            of_clients.join_times = join_times(scenario);
        }
        let settings = Arc::new(settings);
        let replicas = scenario.replicas.iter();
        let nodes =
            replicas.map(|it| Config::DataNode((settings.clone(), it.storage.clone().into())));
        let clients = vec![Config::Client(Arc::new(of_clients)); scenario.clients.len()];
        nodes
            .chain([Config::Master(settings.clone())])
            .chain(clients)
            .collect()
    }

    fn is_same_config(a: &Config, b: &Config) -> bool {
        a == b
    }

    fn samples(note: &Note, add: &mut dyn FnMut(&'static str, u64)) {
        match *note {
            Note::Served { .. } => add("request", 1),
            Note::Forwarded { .. } => add("forward", 1),
            Note::Redirected { .. } => add("redirect", 1),
            Note::Split { .. } => add("split", 1),
            Note::Merged { .. } => add("merge", 1),
            Note::HandedOver { keys, .. } => add("moved-key", keys),
            Note::Deleted { frozen_for, .. } => {
                add("move", 1);
                add("freeze", frozen_for.as_nanos());
            }
            Note::Thawed { frozen_for } => add("freeze", frozen_for.as_nanos()),
            Note::Fenced { .. } => add("fence", 1),
            Note::Gathered {
                answers,
                is_partial,
            } => {
                add("query", 1);
                add("answer", answers);
                add("partial", is_partial.into());
            }
            _ => {}
        }
    }

    fn is_evidence(note: &Note) -> bool {
        matches!(
            note,
            Note::TookOver { .. } | Note::Resumed { .. } | Note::Deleted { .. }
        )
    }

    fn damage(note: &Note) -> Option<Damage> {
        let Note::Fenced { range, .. } = note else {
            return None;
        };
        let mut damage = Damage::default();
        (damage.kind, damage.key) = (DamageKind::TwoOwners, range.to_string());
        Some(damage)
    }

    fn milestone(note: &Note, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        match note {
            Note::Served { .. }
            | Note::Forwarded { .. }
            | Note::Stored { .. }
            | Note::CatchingUp { .. }
            | Note::Thawed { .. }
            | Note::Gathered { .. }
            | Note::Retried { .. }
            | Note::GaveUp { .. } => None,
            _ => Some(note.sentence(name)),
        }
    }

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}
