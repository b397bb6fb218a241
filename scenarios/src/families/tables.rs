//! The protocol `tables`, and statements in steps and loads.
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
//! In a load's statements `{key}` is the number of a key, chosen as `keys` says, and `{value}` a text that no other operation
//! has.

use seedbed_protocols::replication::tables::statement::{Statement, parse};
use seedbed_protocols::replication::tables::{
    Config, LogKind, Message, Note, Planted, Routing, SETTINGS,
};
use seedbed_sim::{NodeId, Span, stable_hash};

use super::{Ability, Family, Protocol, declared, who_can};
use crate::file::TEXT_BYTES_MAX;
use crate::file::cluster::Members;
use crate::file::model::{self, Scenario};
use crate::file::reader::{Table, Value};
use crate::file::write::text;
use crate::session::host::Hosted;

pub use seedbed_protocols::replication::tables::Settings;
pub(super) use seedbed_protocols::replication::tables::Node;

/// The most statements of a load.
const LOAD_STATEMENTS_MAX: usize = 100;

/// What stands in a load's statement for the number of a key.
const KEY: &str = "{key}";
/// And for a text that no other operation has.
const VALUE: &str = "{value}";

/// As it is where a file says nothing.
pub(super) fn standard() -> Settings {
    Settings::new(0, LogKind::default())
}

impl Family for Settings {
    fn refuses(&self, ability: Ability) -> Option<&'static str> {
        match ability {
            Ability::Routing | Ability::Statements => None,
            Ability::Guards => Some(
                "with `protocol = \"tables\"`, clients read from the leader, from any follower or from a sticky one",
            ),
            Ability::Partitions => Some("tables have no partitions"),
            Ability::Upstreams => Some("with tables, every follower follows the leader"),
            Ability::MayLead => Some("with tables, the leader never changes"),
            Ability::LateApply => Some("replicas with tables apply transactions immediately"),
            Ability::LongReads => Some("replicas with tables answer reads immediately"),
            Ability::Numbers => Some("with tables, use an AUTO_INCREMENT column"),
            Ability::DataTypes | Ability::CompareAndSet => Some("with tables, use an UPDATE statement"),
            Ability::Levels => Some("with tables, one replica answers"),
        }
    }

    fn message_kinds(&self) -> &'static [&'static str] {
        Message::KINDS
    }

    fn periodic_kinds(&self) -> &'static [&'static str] {
        &["heartbeat", "applied"]
    }

    fn note_kinds(&self) -> &'static [&'static str] {
        Note::KINDS
    }

    fn leader(&self) -> NodeId {
        self.leader
    }

    fn read(&mut self, table: &Table<'_>, members: &Members<'_, '_>) {
        self.leader = members.read_leader(table, NodeId(0));
        declared::read(table, SETTINGS, self);
    }

    fn write(&self, table: &mut text::Table, scenario: &Scenario, first: NodeId) {
        let standard = Self {
            leader: first,
            ..standard()
        };
        // The leader is all that takes more than a value to say.
        let leader = |_: &str| text::quoted(scenario.name(self.leader));
        declared::write(table, SETTINGS, (self, &standard), leader);
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let setting = SETTINGS.get(number)?;
        let standard = Self {
            leader: self.leader,
            ..standard()
        };
        Some(setting.take_over(self, &standard))
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        let Protocol::Tables(new) = new else {
            return None;
        };
        if self.log != new.log {
            Some("its kind of log, because the log holds entries of the old kind")
        } else {
            None
        }
    }

    fn leave_out_sizes(&mut self) {
        self.heartbeat = Span::ZERO;
    }
}

/// Reads the statement of a step.
pub(crate) fn read_statement(table: &Table<'_>, protocol: Option<&Protocol>) -> Option<String> {
    let value = table.required("statement", "a statement, such as \"DELETE FROM orders\"")?;
    check_protocol(&value, protocol);
    let text = value.text(TEXT_BYTES_MAX)?;
    is_sound(&value, text).then(|| text.to_owned())
}

/// Reads the statements of a load.
pub(crate) fn read_statements(
    value: &Value<'_>,
    protocol: Option<&Protocol>,
) -> Option<Vec<String>> {
    check_protocol(value, protocol);
    let items = value.items("statements", LOAD_STATEMENTS_MAX)?;
    if items.is_empty() {
        value.wrong("is empty", |problem| {
            problem.expected("at least one statement")
        });
    }
    let mut all = Vec::new();
    for item in items {
        let text = item.text(TEXT_BYTES_MAX)?;
        if is_sound(&item, &filled_in(text, 0, "x")) {
            all.push(text.to_owned());
        }
    }
    Some(all)
}

/// A statement of a load for one operation.
pub(crate) fn filled_in(text: &str, key: u64, value: &str) -> String {
    text.replace(KEY, &key.to_string()).replace(VALUE, value)
}

/// The table that a transaction is about: that of its first statement that has one.
///
/// # Errors
/// What is wrong with the text.
fn read_table(text: &str) -> Result<String, String> {
    let statements = parse(text).map_err(|error| error.to_string())?;
    let table = statements.iter().find_map(Statement::table);
    Ok(table.map_or(String::new(), ToString::to_string))
}

/// The same of a transaction that has been read before.
pub(crate) fn table_of(text: &str) -> String {
    read_table(text).unwrap_or_default()
}

/// Whether a text is a transaction. Where it is none, that is told.
fn is_sound(value: &Value<'_>, text: &str) -> bool {
    let read = read_table(text);
    if let Err(error) = &read {
        value.wrong(&format!("has {error}"), |problem| problem);
    }
    read.is_ok()
}

/// Statements are about tables, and only one protocol has them.
fn check_protocol(value: &Value<'_>, protocol: Option<&Protocol>) {
    if protocol.is_some_and(|it| it.family().refuses(Ability::Statements).is_some()) {
        let able = who_can(Ability::Statements).replace('`', "\"");
        value.out_of_place(&format!("statements require `protocol = {able}`"));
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
                model::Routing::Leader => Routing::Leader,
                model::Routing::AnyFollower => Routing::AnyFollower,
                model::Routing::StickyFollower => Routing::StickyFollower,
                model::Routing::Guarded(_) => unreachable!("files with tables have no guards"),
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

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}
