//! Configures the nodes of the `transactions` protocol, and interprets their replies and notes.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_base::kv;
use seedbed_checkers::checkers::isolation::{Access, tagged};
use seedbed_checkers::history::Value;
use seedbed_sim::{Invariant, NodeId, Reason, RequestId, Span};
use seedbed_text::words::{list, plural};
use seedbed_transactions::{
    self as transactions, Cause, Config, Keys, Node, Note, Planted, Row, TransactionId,
};

use crate::cluster::{Hosted, ListAccesses};
use crate::families::Protocol;
use crate::file::model::Scenario;

impl Hosted for Node {
    type Planted = Planted;

    const ACCESSES: Option<ListAccesses> = Some(list_accesses);

    fn optional_invariants(_: &Scenario) -> Vec<Invariant<Self>> {
        crate::families::invariants::transactions()
    }

    fn configs(scenario: &Scenario, planted: Planted) -> Vec<Config> {
        let Protocol::Transactions(settings) = &scenario.cluster.protocol else {
            unreachable!("this scenario has another protocol");
        };
        let mut settings = settings.clone();
        settings.replica_count =
            u32::try_from(scenario.replicas.len()).expect("it is bounded") / settings.copies;
        settings.client_timeout = scenario.cluster.client_timeout;
        settings.planted = planted;
        let settings = Arc::new(settings);
        let config = |id| match scenario.replica(id) {
            Some(replica) => {
                Config::Replica((Arc::clone(&settings), replica.storage.clone().into()))
            }
            None => Config::Client(Arc::clone(&settings)),
        };
        scenario.node_ids().map(config).collect()
    }

    fn is_same_config(a: &Config, b: &Config) -> bool {
        a == b
    }

    fn places_keys(config: &Config) -> bool {
        !config.settings().splits.is_empty() || config.settings().copies > 1
    }

    fn replicas_of(config: &Config, key: &str, _: Span) -> Vec<NodeId> {
        let settings = config.settings();
        let owner = settings.partition_of(key.as_bytes());
        let replicas = (0..settings.replica_count).map(NodeId);
        replicas
            .filter(|&it| it == owner || settings.is_read_replica(it))
            .collect()
    }

    fn samples(note: &Note, add: &mut dyn FnMut(&'static str, u64)) {
        match *note {
            Note::Began { id } if id.attempt > 0 => add("retry", 1),
            Note::Waited { span, .. } => add("lock-wait", span.as_nanos()),
            Note::Vacuumed {
                held_back_by: Some(_),
                ..
            } => add("blocked-vacuum", 1),
            Note::CommitWait { span, .. } => add("commit-wait", span.as_nanos()),
            Note::Ended {
                outcome: Some(Err(cause)),
                ..
            } if cause.reason() == Reason::Refused => add("rollback", 1),
            Note::Ended {
                outcome: Some(Err(cause)),
                ..
            } => {
                add("abort", 1);
                let group = match cause {
                    Cause::WriteConflict => "write-conflict",
                    Cause::Serialization => "serialization-failure",
                    Cause::Deadlock | Cause::Wounded | Cause::Died => "deadlock",
                    Cause::LockTimeout => "lock-timeout",
                    _ => "other-abort",
                };
                add(group, 1);
            }
            _ => {}
        }
    }

    fn milestone(note: &Note, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        let of = |id: &TransactionId| format!("{id} ({})", name(id.client));
        let clients = |ids: &[TransactionId]| list(&Vec::from_iter(ids.iter().map(of)));
        Some(match note {
            Note::Began { id } if id.attempt > 0 => {
                format!("begins retry {} of {}", id.attempt, of(id))
            }
            Note::Waits { id, lock, blockers } => {
                let goal = lock
                    .as_ref()
                    .map_or("read its snapshot".to_owned(), |it| format!("take {it}"));
                format!(
                    "makes {} wait for {} before it can {goal}",
                    of(id),
                    clients(blockers)
                )
            }
            Note::Deadlock { cycle } => format!("finds a deadlock between {}", clients(cycle)),
            Note::Aborted { id, cause } if cause.reason() != Reason::Refused => {
                format!("aborts {}, because {}", of(id), cause.description())
            }
            Note::Decided { id, decision } => {
                let verb = if decision.is_ok() { "commit" } else { "abort" };
                format!("decides to {verb} {}", of(id))
            }
            Note::InDoubt { id, decider } => {
                format!(
                    "is in doubt about {}, and keeps its locks until it has the decision of {}",
                    of(id),
                    name(*decider)
                )
            }
            Note::CommitWait { id, span } => {
                format!("waits {span} before it announces the commit of {}", of(id))
            }
            Note::Recovered { in_doubt } if *in_doubt > 0 => {
                format!(
                    "restarts with {} in doubt",
                    plural(*in_doubt, "transaction")
                )
            }
            _ => return None,
        })
    }

    fn is_evidence(note: &Note) -> bool {
        super::mechanisms::is_evidence(note)
    }

    fn tell(note: &Note, names: &[String]) -> String {
        note.sentence(|node| &names[node.index()])
    }
}

fn list_accesses(
    operation: &kv::Operation,
    request: RequestId,
    reply: Option<&kv::Reply>,
) -> Value {
    let accesses = reply.map_or_else(
        || transactions::planned(operation, request),
        transactions::performed,
    );
    Access::encode(&Vec::from_iter(accesses.iter().map(access)))
}

fn access(access: &transactions::Access) -> Access {
    match access {
        transactions::Access::Read(Keys::One(key), rows) => Access::Read {
            key: text(key),
            value: rows.first().map_or(Value::Null, version),
        },
        transactions::Access::Read(Keys::Range(from, to), rows) => Access::Scan {
            from: text(from),
            to: to.as_ref().map_or(Value::Null, text),
            rows: rows
                .iter()
                .map(|row| (text(&row.key), version(row)))
                .collect(),
        },
        transactions::Access::Write(row, position) => Access::Write {
            key: text(&row.key),
            value: version(row),
            position: position.map(|it| it.0.cast_signed()),
        },
    }
}

fn version(row: &Row) -> Value {
    let value = |bytes| integer(bytes).map_or_else(|| text(bytes), Value::Int);
    tagged(
        row.value.as_ref().map_or(Value::Null, value),
        row.tag.0.cast_signed(),
    )
}

fn text(bytes: &Bytes) -> Value {
    Value::from(&*String::from_utf8_lossy(bytes))
}

/// Returns the integer that a value spells, unless formatting the integer gives different text.
pub(super) fn integer(value: &Bytes) -> Option<i64> {
    let number: i64 = str::from_utf8(value).ok()?.parse().ok()?;
    (number.to_string() == *value).then_some(number)
}
