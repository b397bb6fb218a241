//! Scenario support for the `tables` protocol, and for statements in steps and workloads.
//!
//! ```toml
//! [cluster]
//! protocol = "tables"              # a leader and followers with tables of rows, and statements about them
//! log = "rows"                     # what the log holds: statements, statements-with-values, mixed, rows (default), engine,
//!                                  # triggers; `leader` and `heartbeat` as in single-leader
//!
//! [[step]]
//! do = "execute"                   # one transaction; it needs no key
//! statement = "UPDATE orders SET state = 'late' WHERE due < NOW()"
//!
//! [[load]]                         # instead of reads, writes and deletes of keys: each of these in turn
//! statements = ["INSERT INTO orders (item) VALUES ('{value}')", "DELETE FROM orders WHERE id = {key}"]
//! ```
//!
//! In a workload's statements, `{key}` is replaced by a key number chosen according to `keys`, and
//! `{value}` by a string that is unique to the operation.

use seedbed_checkers::checkers::Support;
use seedbed_checkers::history::{History, Operation};
use seedbed_sim::{NodeId, stable_hash};
use seedbed_tables::statement::{Statement, parse};
use seedbed_tables::{Config, LogKind, Message, Note, Planted, Routing, SETTINGS};
use seedbed_text::words::plural;

use super::mechanisms::{self, Circumstances, Sentences};
use super::{Ability, Descriptor, Family, Protocol, declared};
use crate::cluster::Hosted;
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::{self, Scenario};

pub(super) use seedbed_tables::{Node, Settings};

/// Returns the default settings.
pub(super) fn standard() -> Settings {
    Settings::new(0, LogKind::default())
}

impl Family for Settings {
    fn descriptor(&self) -> Descriptor {
        Descriptor {
            abilities: &[Ability::Routing, Ability::Statements],
            why_not: |ability| match ability {
                Ability::Guards => Some(
                    "with `protocol = \"tables\"`, clients read from the leader, from any follower or from a sticky one",
                ),
                Ability::Partitions => Some("tables have no partitions"),
                Ability::Upstreams => Some("with tables, every follower follows the leader"),
                Ability::MayLead => Some("with tables, the leader never changes"),
                Ability::LateApply => Some("replicas with tables apply transactions immediately"),
                Ability::LongReads => Some("replicas with tables answer reads immediately"),
                Ability::Numbers => Some("with tables, use an AUTO_INCREMENT column"),
                Ability::DataTypes | Ability::CompareAndSet => {
                    Some("with tables, use an UPDATE statement")
                }
                Ability::Levels => Some("with tables, one replica answers"),
                _ => None,
            },
            main_settings: &["log"],
            message_kinds: Message::KINDS,
            note_kinds: Note::KINDS,
            periodic_kinds: &["heartbeat", "applied"],
            numbered_name: super::leader_or_follower,
            leader: self.leader,
            discards_updates: false,
            has_one_log: true,
            ..Descriptor::DEFAULT
        }
    }

    fn transaction_keys(&self, text: &str) -> Result<Vec<String>, String> {
        let statements = parse(text).map_err(|error| error.to_string())?;
        let tables = statements.iter().filter_map(Statement::table);
        Ok(tables.map(ToString::to_string).collect())
    }

    /// Durability is checked by the leader's log, which has neither queries nor a follower's changes.
    fn support(&self, scenario: &Scenario, history: &History) -> Vec<(&'static str, Support)> {
        let is_change = |it: &&Operation| {
            it.is_ok()
                && it.is_update()
                && !(it.executes() && mechanisms::statements(it).iter().all(Statement::only_reads))
        };
        let changes = Vec::from_iter(history.operations().filter(is_change));
        let mut replicas = changes
            .iter()
            .filter_map(|it| it.completed.as_ref()?.replica.as_deref());
        let evidence = Support::Evidence(plural(changes.len() as u64, "acknowledged update"));
        let durability = match replicas.find(|it| *it != scenario.name(self.leader)) {
            Some(follower) => Support::Doubt(format!(
                "{follower} acknowledged a change that is not in the leader's log"
            )),
            None if changes.is_empty() => Support::Gap("no update was acknowledged".to_owned()),
            None => evidence.clone(),
        };
        vec![("durability", durability), ("convergence", evidence)]
    }

    fn mechanism(&self, facts: &Circumstances<'_>) -> Sentences {
        mechanisms::of_tables(self, facts)
    }

    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        let standard = Self {
            leader: members.first,
            ..standard()
        };
        // The leader is the only structured setting.
        declared::all(pass, SETTINGS, self, &standard, &|pass, field, it| {
            pass.field(field, members.leader(), &mut it.leader);
        });
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::Tables(new) = new else {
            return None;
        };
        declared::fixed(SETTINGS, self, new)
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let setting = SETTINGS.get(number)?;
        let standard = Self {
            leader: self.leader,
            ..standard()
        };
        Some(setting.take_over(self, &standard))
    }

    fn leave_out_sizes(&mut self) {
        declared::reset_sizes(SETTINGS, self, &standard());
    }
}

impl Hosted for Node {
    type Planted = Planted;

    fn configs(scenario: &Scenario, planted: Planted) -> Vec<Config> {
        let Protocol::Tables(model) = &scenario.cluster.protocol else {
            unreachable!("sessions are opened by their protocol");
        };
        let replicas: Vec<NodeId> = scenario.node_ids().take(scenario.replicas.len()).collect();
        let settings = Settings {
            replicas: replicas.clone(),
            client_timeout: scenario.cluster.client_timeout,
            planted,
            ..model.clone()
        };
        let replica = |(id, replica): (NodeId, &model::Replica)| {
            settings.replica(id, replica.storage.clone())
        };
        let client = |client: &model::Client| {
            let routing = match client.routing {
                crate::families::Routing::Leader => Routing::Leader,
                crate::families::Routing::AnyFollower => Routing::AnyFollower,
                crate::families::Routing::StickyFollower => Routing::StickyFollower,
                crate::families::Routing::Guarded(_) => {
                    unreachable!("files with tables have no guards")
                }
            };
            settings.client(routing, stable_hash(&client.user))
        };
        let replicas = replicas.into_iter().zip(&scenario.replicas).map(replica);
        replicas
            .chain(scenario.clients.iter().map(client))
            .collect()
    }

    fn is_same_config(a: &Config, b: &Config) -> bool {
        a == b
    }

    fn milestone(note: &Note, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        crate::families::milestones::of_tables(note, name)
    }

    fn note_mark(note: &Note) -> Option<crate::cluster::NoteMark> {
        crate::families::marks::of_tables(note)
    }

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}
