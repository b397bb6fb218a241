//! Finds out what a real server holds at a point of its run, without changing that run.
//!
//! A new instance replays the node's inputs up to that point. Its adapter then asks the server, and
//! the instance is thrown away. No segment from another node arrives in the meantime, so the answer
//! can come only from the server's own state.

use seedbed_sim::{Span, WallTime};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::record::Step;
use crate::{Event, Input, Instance, Position, Record, Tier};

/// The simulated time that a server has to answer.
const TIME_MAX: Span = Span::from_millis(100);

/// An object of a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    /// The register of `lin-kv` with this key.
    Register(i64),
    /// The set of `g-set`.
    Set,
    /// The list of `txn-list-append` with this key.
    List(i64),
}

/// The role and the values that a server reports.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Inspection {
    /// Its role, if it can be asked for one.
    pub role: Option<ServerRole>,
    /// The value of each subject, or `None` if the server did not answer. An absent subject is null.
    pub values: Option<Vec<Json>>,
}

/// A server's role in replication.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServerRole {
    /// The server's own term, such as `standby`.
    pub name: String,
    /// Whether it takes writes.
    pub leads: bool,
}

impl ServerRole {
    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    pub(crate) fn among([leader, follower]: [&str; 2], leads: bool) -> Self {
        let name = if leads { leader } else { follower }.to_owned();
        Self { name, leads }
    }
}

/// The line that asks a built-in adapter to inspect its server.
#[derive(Serialize, Deserialize)]
pub(crate) struct Question {
    pub(crate) inspect: Vec<Subject>,
}

/// A line of the answer. The values come last.
#[derive(Serialize, Deserialize)]
pub(crate) enum Finding {
    Role(ServerRole),
    Values(Option<Vec<Json>>),
}

impl Record {
    /// Returns the [work](Instance::work) that [`inspect`](Self::inspect) takes at a position.
    pub fn replay_work(&self, position: Position) -> u64 {
        self.tree().path_to(position).map(|step| step.work).sum()
    }

    /// Inspects the server of the node at a position. That node must have a built-in adapter. The
    /// result is empty if the record has no program, or if the replay differs from the record.
    pub fn inspect(&self, position: Position, subjects: &[Subject]) -> Inspection {
        let key = (position, subjects.to_vec());
        if let Some(known) = self.tree().inspections.get(&key) {
            return known.clone();
        }
        let inspection = self.replay_and_ask(position, subjects).unwrap_or_default();
        self.tree().inspections.insert(key, inspection.clone());
        inspection
    }

    fn replay_and_ask(&self, position: Position, subjects: &[Subject]) -> Option<Inspection> {
        let program = self.program().filter(|it| it.tier() == Tier::Exact)?;
        let past = Vec::from_iter(self.tree().path_to(position).cloned());
        let mut instance = program.instance();
        if !(past.iter().rev()).all(|step| step.repeats_on(&mut *instance)) {
            return None;
        }
        Some(ask(&mut *instance, past.first()?, subjects))
    }
}

/// Asks an instance whose `last` step is over, and lets time pass until it has answered.
fn ask(instance: &mut dyn Instance, last: &Step, subjects: &[Subject]) -> Inspection {
    let question = Question {
        inspect: subjects.to_vec(),
    };
    let question = serde_json::to_string(&question).expect("it has only numbers and strings");
    let start = last.input.at + last.output.elapsed;
    let (mut at, mut event) = (start, Event::Line(question.into()));
    let mut inspection = Inspection::default();
    while at < start + TIME_MAX {
        let passed = at.saturating_sub(last.input.at).as_nanos();
        let wall = WallTime::from_nanos(last.input.wall.as_nanos() + passed);
        let output = instance.step(&Input { at, wall, event });
        // The other lines answer the requests of the run.
        for finding in output
            .lines
            .iter()
            .flat_map(|line| serde_json::from_str(line))
        {
            match finding {
                Finding::Role(role) => inspection.role = Some(role),
                Finding::Values(values) => {
                    return Inspection {
                        values,
                        ..inspection
                    };
                }
            }
        }
        let Some(wake_at) = output.wake_at else { break };
        (at, event) = (wake_at.max(at + output.elapsed), Event::Wake);
    }
    inspection
}
