//! Scenario support for the `transactions` protocol.
//!
//! ```toml
//! [cluster]
//! protocol = "transactions"
//! replicas = 2
//! isolation = "snapshot"
//! initial = { counter = 42 }
//! splits = ["m"]                   # the first replica holds the keys before "m"
//!
//! [[step]]
//! do = "execute"                   # one whole transaction
//! statement = "x = get counter; sleep 10ms; put counter x + 1"
//! ```
//!
//! `settings.rs` reads, writes and validates the settings. `nodes.rs` configures the nodes, and
//! translates their replies and notes for the history, the measures and the report.

mod checks;
mod mechanisms;
mod nodes;
mod settings;

use seedbed_base::inspect::Role;
use seedbed_checkers::bounds::TRANSACTION_MEASURES;
use seedbed_checkers::checkers::isolation::IsolationLevel;
use seedbed_layers::Part;
use seedbed_search::Hazard;
use seedbed_sim::{NodeId, Span};
use seedbed_transactions::{Commit, Message, Note, Program, SETTINGS, Timestamps};
use seedbed_view::view::{ClusterShape, IncidentKind, MainPicture, NodeRole};

use super::checks::{Checks, Sentence};
use super::layers::{Outline, copies};
use super::mechanisms::{Circumstances, Sentences};
use super::unused::{UnusedSettings, initial_data_returns};
use super::wiring::Wiring;
use super::{Ability, Descriptor, Family, Protocol, declared};
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::Scenario;

pub(super) use seedbed_transactions::{Node, Settings};

/// The number of initial keys that shrinking tries to remove one at a time.
const SHRUNK_KEYS_MAX: usize = 32;

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::default()
}

impl Family for Settings {
    fn main_picture(&self, _: &Scenario) -> MainPicture {
        MainPicture::Values
    }

    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[Ability::Statements],
            why_not: |ability| match ability {
                Ability::Routing | Ability::Guards => Some(
                    "a transaction runs on the partitions of its keys, or on the `replica` of its \
                     step",
                ),
                Ability::Partitions => Some("with transactions, `splits` divides the keys"),
                Ability::Upstreams => Some("a read replica fetches changes from every partition"),
                Ability::MayLead => Some("with transactions, replicas keep their roles"),
                Ability::LateApply => Some("`fetch_interval` determines the lag of a read replica"),
                Ability::LongReads => Some("use a `sleep` statement in a transaction"),
                Ability::DataTypes => Some("use an `add` statement in a transaction"),
                Ability::CompareAndSet => Some("use a `cas` statement in a transaction"),
                _ => None,
            },
            example_statement: ("x = get counter; put counter x + 1", "run a transaction"),
            main_settings: &["isolation", "conflicts"],
            measures: TRANSACTION_MEASURES,
            message_kinds: Message::KINDS,
            note_kinds: Note::KINDS,
            periodic_kinds: &["fetch", "changes"],
            role_when_down: Some(Role::Replica),
            isolation: IsolationLevel::find(self.guarantee()),
            allows_repeated_values: true,
            is_silent_when_idle: true,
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

    fn transaction_keys(&self, text: &str) -> Result<Vec<String>, String> {
        let program = Program::parse(text)?;
        let firsts = program
            .keys()
            .map(|keys| String::from_utf8_lossy(keys.first()).into_owned());
        Ok(firsts.collect())
    }

    fn mechanism(&self, facts: &Circumstances<'_>) -> Sentences {
        let text = "Each partition commits on its own, so one can commit while another fails.";
        let applies =
            facts.kind == IncidentKind::BrokenAtomicity && self.commit == Commit::Independent;
        Vec::from_iter(applies.then(|| Sentence::reason(None, text.into())))
    }

    fn tolerates(&self, hazard: Hazard) -> bool {
        hazard != Hazard::WrongClocks || self.timestamps != Timestamps::Clock
    }

    fn checks(&self) -> Option<&dyn Checks> {
        Some(self)
    }

    fn caveats(&self, scenario: &Scenario) -> Vec<String> {
        let mut caveats = initial_data_returns(scenario, |node| {
            self.initial
                .iter()
                .any(|(key, _)| self.partition_of(key) == node)
        });
        caveats.extend(mechanisms::delete_of_absent_key(self, scenario));
        caveats
    }

    fn role(&self, replica: NodeId) -> Option<NodeRole> {
        let replica = NodeId(replica.0 % self.replica_count.max(1));
        Some(match replica {
            _ if self.replica_count == 1 => NodeRole::Replica,
            _ if self.is_partition(replica) => NodeRole::Partition,
            _ if self.is_read_replica(replica) => NodeRole::ReadReplica,
            _ => NodeRole::Coordinator,
        })
    }

    fn wiring(&self, _: &Scenario, _: Span) -> Wiring {
        let partitions: Vec<NodeId> = self.partitions().collect();
        let mut wiring = match self.coordinator {
            None if partitions.len() > 1 => Wiring::mesh(&partitions),
            coordinator => {
                let links = partitions.iter().filter_map(|&it| Some((coordinator?, it)));
                Wiring {
                    shape: ClusterShape::Tree,
                    links: links.filter(|(from, to)| from != to).collect(),
                }
            }
        };
        for replica in (0..self.replica_count).map(NodeId) {
            if self.is_read_replica(replica) {
                wiring
                    .links
                    .extend(partitions.iter().map(|&it| (it, replica)));
            }
        }
        wiring
    }

    fn unused_settings(&self, _: &Scenario, unused: &mut UnusedSettings) {
        settings::add_unused(self, unused);
    }

    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        settings::setting_fields(pass, self, members.scope);
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::Transactions(new) = new else {
            return None;
        };
        settings::fixed(self, new)
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        if let Some(setting) = SETTINGS.get(number) {
            return Some(setting.take_over(self, &standard()));
        }
        // The last key goes first, so that the others keep their indexes.
        let index = (SETTINGS.len() + SHRUNK_KEYS_MAX).checked_sub(number + 1)?;
        Some(
            (index < self.initial.len())
                .then(|| self.initial.remove(index))
                .is_some(),
        )
    }

    fn leave_out_sizes(&mut self) {
        declared::reset_sizes(SETTINGS, self, &standard());
    }

    fn forget(&mut self, node: NodeId) {
        self.coordinator.take_if(|it| *it == node);
        // A partition's keys go to its neighbour.
        if self.is_partition(node) && !self.splits.is_empty() {
            self.splits.remove(node.index().saturating_sub(1));
        }
    }
}
