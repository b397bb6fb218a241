//! The design that is asked about: what decides what a cluster promises.
//!
//! Whoever shrinks a run of a cluster that waits for a majority wants to know how a majority can fail them. With
//! `acknowledgement` back at its default the same check may fall sooner, but that is another cluster's story. So these settings
//! stay as they are, unless somebody [says otherwise](super::Lab::with_any_design):
//!
//! | design: it stays | incidental: it goes back to its default where the check falls all the same |
//! |---|---|
//! | when a write is acknowledged, and shown | |
//! | where clients read, and who may answer | how long they wait for an answer |
//! | whether there are elections, and what an arbiter or master does | after how long of silence |
//! | by what rule logs are kept, and what becomes of writes that a new leader has not | how much is kept, and how often replicas checkpoint |
//! | partitions; what a log of tables holds | sites, users, clocks |
//! | in which order followers apply, and how long they wait on purpose | how quick disks and replicas are, and which engine they have |
//! | when an engine makes writes durable | its sizes |
//!
//! The left side is all that is not named on the right, so that a new setting of a protocol is design until somebody says that
//! it is not.
//!
//! That the design matters is seen by changing it: [`others`] makes the same scenario with another value of each setting.

use std::iter;

use seedbed_sim::Span;

use crate::file::cluster::node_fields;
use crate::file::model::{Apply, Partition, Protocol, Replica, Routing, Scenario, ServiceKind};
use crate::file::settings::{Settings, change};
use crate::file::{Protocols, parse_among, write};

/// What decides what a cluster promises.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Design {
    protocol: Protocol,
    partitions: Vec<Partition>,
    routing: Vec<Routing>,
    services: Vec<ServiceKind>,
    replicas: Vec<Replica>,
}

impl Design {
    pub(super) fn of(scenario: &Scenario) -> Self {
        let mut protocol = scenario.cluster.protocol.clone();
        protocol.family_mut().leave_out_sizes();
        Self {
            protocol,
            partitions: scenario.cluster.partitions.clone(),
            routing: scenario.clients.iter().map(|it| it.routing).collect(),
            services: scenario.services.iter().map(|it| it.kind.clone()).collect(),
            replicas: scenario.replicas.iter().map(replica_design).collect(),
        }
    }
}

/// The replica with everything incidental at its default.
fn replica_design(replica: &Replica) -> Replica {
    let mut design = Replica::standard();
    for field in node_fields().list {
        (field.copy)(replica, &mut design);
    }
    design.apply = Apply {
        takes: Span::ZERO,
        workers: 1,
        ..replica.apply
    };
    design.storage.options.durability = replica.storage.options.durability;
    design.storage.options.on_corruption = replica.storage.options.on_corruption;
    design
}

/// Other values of settings of the cluster, each a name and its value in a file. Of those that stand together, the first one that makes the check
/// hold is told. A new setting whose other value is worth telling is one more line here.
const OTHERS: &[&[(&str, &str)]] = &[
    &[("acknowledgement.commit", "\"when-confirmed\"")],
    &[
        ("acknowledgement.level", "\"durable\""),
        ("acknowledgement.level", "\"applied\""),
    ],
    &[
        ("acknowledgement.wait", "\"majority\""),
        ("acknowledgement.wait", "\"all\""),
        ("acknowledgement", "\"majority\""),
        ("acknowledgement", "\"all\""),
    ],
    &[("reads", "\"quorum\""), ("reads", "\"tail\"")],
    &[("election.pre_vote", "true")],
    &[("dependencies", "true")],
    &[("log", "\"rows\"")],
    &[("setup", "\"snapshot\"")],
];

/// The same of each service.
const OTHERS_OF_SERVICES: &[&[(&str, &str)]] = &[
    &[("choose", "\"furthest\"")],
    &[("stonith", "\"off\"")],
    &[("fencing", "true")],
];

/// A scenario with another value of one setting.
pub(crate) struct Other {
    /// The setting: `acknowledgement.commit`.
    pub(crate) setting: String,
    /// And its value, in TOML.
    pub(crate) value: &'static str,
    pub(crate) scenario: Scenario,
}

/// The scenario with other values of what decides what it promises: for each setting those that can be had, in the order in
/// which they are worth telling.
pub(crate) fn others(scenario: &Scenario) -> Vec<Vec<Other>> {
    let text = write(scenario);
    let protocols = Protocols::of(scenario);
    let known = Settings::among(protocols, &text);
    let other = |name: String, value: &'static str| {
        let place = known.find(&name).ok()?;
        let changed = change(&text, [(&place, value)]);
        // A value that does not go with the others makes no scenario.
        let changed = parse_among(protocols, "shrunk.toml", &changed).ok()?;
        (changed != *scenario).then(|| Other {
            setting: name.trim_start_matches("cluster.").to_owned(),
            value,
            scenario: changed,
        })
    };
    let services = scenario.services.iter();
    let services = services.map(|it| (format!("service.{}", it.name), OTHERS_OF_SERVICES));
    let mut all: Vec<Vec<Other>> = Vec::new();
    for (table, settings) in iter::once(("cluster".to_owned(), OTHERS)).chain(services) {
        for values in settings {
            let values = values.iter();
            let others =
                values.filter_map(|(field, value)| other(format!("{table}.{field}"), value));
            let mut others: Vec<Other> = others.collect();
            // The same may be said in two ways: `commit = "when-confirmed"`, or the whole `acknowledgement` without it.
            let is_said = |it: &Other| {
                all.iter()
                    .flatten()
                    .any(|other| other.scenario == it.scenario)
            };
            others.retain(|it| !is_said(it));
            if !others.is_empty() {
                all.push(others);
            }
        }
    }
    all
}
