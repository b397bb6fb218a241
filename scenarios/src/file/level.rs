//! Reads request levels, which specify how many replicas must respond to a request.

use super::model::{Protocol, Replica, RequestLevel};
use super::reader::{Table, Value};
use crate::families::Ability;

/// The rules for which request levels a cluster's steps and workloads may use.
#[derive(Clone, Copy)]
pub(super) struct LevelRules {
    /// The reason why request levels are unsupported, or `None` if the protocol supports them.
    refusal: Option<&'static str>,
    /// The maximum number of replicas of a key.
    copies: Option<u32>,
}

impl LevelRules {
    pub(super) fn new(protocol: Option<&Protocol>, replicas: &[Replica]) -> Self {
        let family = protocol.map(Protocol::family);
        Self {
            refusal: family.and_then(|it| it.refuses(Ability::Levels)),
            copies: family.and_then(|it| it.copies_max(replicas)),
        }
    }

    /// Reads the `level` of a step or a workload.
    pub(super) fn read(self, table: &Table<'_>) -> Option<RequestLevel> {
        let value = table.optional("level")?;
        if let Some(why) = self.refusal {
            value.out_of_place(why);
        }
        let level = value.level()?;
        check_level(&value, level, self.copies.unwrap_or(0));
        Some(level)
    }
}

/// Reports a level that needs more replicas than a key has. A cluster with zero copies is skipped,
/// because that error has already been reported.
pub(crate) fn check_level(value: &Value<'_>, level: RequestLevel, copies: u32) {
    if let Some(needed) = level.fixed_count().filter(|it| copies > 0 && *it > copies) {
        let message = format!("needs {needed} replicas, but a key has only {copies}");
        value.wrong(&message, |problem| {
            problem
                .expected(format!(
                    "a level of at most n = {copies}, such as `quorum` or `all`"
                ))
                .help("n is the number of `copies`, or the number of replicas if that is smaller")
        });
    }
}
