//! Scenario support for the `services` protocol.
//!
//! ```toml
//! [cluster]
//! protocol = "services"
//!
//! [cluster.services.profile]
//! instances = 2                    # the nodes are profile, profile-1 and profile-2
//! handlers.rename = ["read db", "merge", "write db"]
//!
//! [cluster.stores.db]
//!
//! [[step]]
//! do = "execute"
//! statement = 'profile.rename alice {"name": "Alicia"}'
//! ```
//!
//! The file lists parts instead of replicas, and the replicas follow from them. `fields.rs`
//! declares the plain fields of each part. `read.rs`, `write.rs` and `schemas.rs` handle the rest,
//! and `problems.rs` locates errors inside strings. `nodes.rs` configures the nodes, and
//! `layers/` their replicas.
//! `checks.rs` feeds the checks and the measures, `triggers.rs` lists what disturbs a run, `audit/` accounts for everything that was
//! acknowledged, and `causes/` explains violations.

mod audit;
mod causes;
mod checks;
mod cures;
mod fields;
mod layers;
mod milestones;
mod nodes;
mod problems;
mod read;
mod schemas;
mod simplify;
#[cfg(test)]
mod tests;
mod triggers;
mod unused;
mod upgrade;
mod write;

pub use upgrade::upgrade_scenario;

use seedbed_base::inspect::Role;
use seedbed_checkers::bounds::DATAFLOW_MEASURES;
use seedbed_layers::Part;
use seedbed_services::{Message, Note, Statement, Target};
use seedbed_sim::{NodeId, Span};
use seedbed_storage::EngineKind;
use seedbed_text::diagnostic::Problem;
use seedbed_view::view::{MainPicture, NodeRole};

use super::checks::Checks;
use super::layers::Outline;
use super::mechanisms::{Circumstances, Sentences};
use super::unused::{UnusedSettings, initial_data_returns};
use super::wiring::Wiring;
use super::{Ability, Descriptor, Family, NodeGroup, Protocol};
use crate::file::Protocols;
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::{Client, Replica, Scenario};
use crate::file::node::INBOX_MAX;
use crate::file::reader::Table;
use crate::file::write::text;

pub use fields::policy as policy_fields;
pub use nodes::client_version;
pub(super) use seedbed_services::{Node, Settings};

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::default()
}

impl Family for Settings {
    fn main_picture(&self, scenario: &Scenario) -> MainPicture {
        let has_rollouts = self.services.iter().any(|it| !it.rollouts.is_empty());
        let has_versions = self.schemas.iter().any(|it| it.versions.len() > 1);
        if scenario.loads.is_empty() {
            MainPicture::Messages
        } else if has_rollouts || has_versions || layers::combines(self) {
            MainPicture::Protocol
        } else if self.brokers.iter().any(|it| it.is_log) {
            MainPicture::Logs
        } else if self.consumers.is_empty() {
            MainPicture::Load
        } else {
            MainPicture::Protocol
        }
    }

    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[Ability::Statements],
            why_not: |ability| match ability {
                Ability::Routing | Ability::Guards => {
                    Some("a service's `balance` chooses the instance")
                }
                Ability::Partitions => {
                    Some("a store's `shards` or a log's `partitions` divide the keys")
                }
                Ability::Upstreams | Ability::MayLead | Ability::LateApply => Some(
                    "only the table of a replicated store has settings for leaders and followers",
                ),
                Ability::LongReads => Some("use a `compute` step in a handler"),
                _ => None,
            },
            example_statement: (
                "SERVICE.HANDLER KEY",
                "send a request, with a record in JSON after the key",
            ),
            measures: DATAFLOW_MEASURES,
            message_kinds: Message::KINDS,
            // The last kind is that of facts, which no fault can wait for.
            note_kinds: &Note::KINDS[..Note::KINDS.len() - 1],
            periodic_kinds: &["probe", "report", "heartbeat", "capture", "changes"],
            role_when_down: Some(Role::Replica),
            replicates_keys: false,
            is_silent_when_idle: true,
            states_settle: self.states_settle,
            ..Descriptor::DEFAULT
        }
        .layered::<Node>(layers::is_layered(self))
    }

    fn replicated_parts(&self, _: &Scenario) -> Vec<Part> {
        layers::parts(self)
    }

    fn outline(&self, _: &Scenario) -> Vec<Outline> {
        layers::outline(self)
    }

    fn transaction_keys(&self, text: &str) -> Result<Vec<String>, String> {
        let statement = Statement::parse_head(text, self);
        let (statement, _) =
            statement.map_err(|it| format!("a mistake; expected {}", it.expected))?;
        Ok(vec![statement.key])
    }

    fn statement_problem(&self, text: &str, sender: &str) -> Option<Problem> {
        problems::statement(self, text, sender).err()
    }

    fn checks(&self) -> Option<&dyn Checks> {
        Some(self)
    }

    fn mechanism(&self, facts: &Circumstances<'_>) -> Sentences {
        causes::of_outage(self, facts).unwrap_or_default()
    }

    fn caveats(&self, scenario: &Scenario) -> Vec<String> {
        let places = self.nodes();
        let mut caveats = initial_data_returns(scenario, |node| {
            let place = places.get(node.index()).map(|it| it.1.part());
            matches!(place, Some(Target::Store(it)) if !self.stores[it].initial.is_empty() && !self.stores[it].is_cache)
        });
        for store in &self.stores {
            let own = store.cluster.iter().flat_map(|it| &it.caveats);
            caveats.extend(own.map(|it| format!("{}: {it}", store.name)));
        }
        caveats
    }

    fn state_settle(&mut self) {
        self.states_settle = true;
    }

    fn derived_replicas(&self) -> Option<Vec<String>> {
        Some(self.nodes().into_iter().map(|(name, _)| name).collect())
    }

    fn node_groups(&self) -> Vec<NodeGroup> {
        nodes::groups(self)
    }

    /// Only workers and queues limit a service, so that queueing theory applies to it.
    fn standard_replica(&self) -> Replica {
        Replica {
            // The `log` engine would read its whole file for each new effect.
            storage: EngineKind::Hash.into(),
            service_time: Span::ZERO,
            inbox: INBOX_MAX,
            ..Replica::standard()
        }
    }

    fn role(&self, replica: NodeId) -> Option<NodeRole> {
        nodes::role(self, replica)
    }

    fn wiring(&self, _: &Scenario, _: Span) -> Wiring {
        nodes::wiring(self)
    }

    fn why_engine_need_not_sync(&self, replica: NodeId) -> Option<&'static str> {
        let (_, place) = self.nodes().into_iter().nth(replica.index())?;
        self.is_replicated(place.part()).then_some(
            "its part is replicated, and the replication protocol decides what is durable",
        )
    }

    fn unused_settings(&self, scenario: &Scenario, unused: &mut UnusedSettings) {
        unused::add(self, scenario, unused);
    }

    fn read_parts(&mut self, pass: &mut Pass<'_>, protocols: &Protocols) -> bool {
        read::read(self, pass, protocols)
    }

    fn write_parts(&self, table: &mut text::Table, scenario: &Scenario) {
        write::write(self, table, &scenario.clients);
    }

    fn check_clients(&self, root: &Table<'_>, clients: &[Client]) {
        read::check_clients(self, root, clients);
    }

    fn inline_files(&self, text: &str) -> Option<String> {
        self.stores.iter().fold(
            schemas::inline_files(&self.schemas, text),
            |inlined, store| {
                let (text, cluster) = (inlined.as_deref().unwrap_or(text), store.cluster.as_ref());
                cluster
                    .and_then(|it| crate::file::nested::inline_files(text, &store.name, &it.fields))
                    .or(inlined)
            },
        )
    }

    fn fields(&mut self, _: &mut Pass<'_>, _: &Members<'_>) {}

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::Services(new) = new else {
            return None;
        };
        nodes::fixed(self, new)
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        simplify::simplify(self, number)
    }

    fn leave_out_sizes(&mut self) {
        simplify::leave_out_sizes(self);
    }

    fn forget(&mut self, node: NodeId) {
        simplify::forget(self, node);
    }
}
