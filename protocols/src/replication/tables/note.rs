//! The events that nodes record in the trace.

use std::fmt;
use std::sync::Arc;

use seedbed_sim::NodeId;

use super::kind::Unsafe;
use super::record::Record;
use super::statement::Name;
use crate::replication::log::{Call, LogIndex};
use crate::replication::notes::notes;
use crate::replication::vocabulary;

/// The longest record that a note quotes whole, in characters.
const QUOTED_CHARS_MAX: usize = 160;

notes!(
    /// An event. It prints as a sentence without its subject, which is the node.
    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    pub enum Note {
        /// A replica came up, recovered, and serves.
        #[kind = "recovered"]
        Recovered {
            /// The last transaction that it has.
            position: LogIndex,
        },
        /// The leader has logged a transaction.
        #[kind = "logged"]
        Logged {
            /// Its place.
            position: LogIndex,
            /// What the log holds of it.
            record: Arc<Record>,
            /// How many bytes that takes.
            bytes: u64,
        },
        /// The leader has logged rows, since statements would not do.
        #[kind = "logged-rows"]
        LoggedRows {
            /// Why.
            unsafe_for: Unsafe,
        },
        /// A replica refused a transaction.
        #[kind = "refused"]
        Refused {
            /// Whose.
            client: NodeId,
            /// Why.
            why: Arc<str>,
        },
        /// The leader passed over a transaction that it has seen, or whose client has gone on.
        #[kind = "ignored-copy"]
        IgnoredCopy {
            /// The client.
            client: NodeId,
            /// Its call.
            call: Call,
        },
        /// A follower has executed a transaction of its own, of which nobody else will hear.
        #[kind = "wrote-for-itself"]
        WroteForItself {
            /// Whose.
            client: NodeId,
        },
        /// A follower's row was not what the leader's was.
        #[kind = "conflict"]
        Conflict {
            /// In this table.
            table: Name,
            /// Whether it gave way to the leader's.
            gave_way: bool,
        },
        AskedForMissing,
        /// The leader no longer has what a follower lacks.
        #[kind = "lost-follower"]
        LostFollower {
            /// The follower.
            follower: NodeId,
            /// The log begins after this transaction.
            oldest: LogIndex,
        },
        GaveUp,
        LateAnswer,
    }
);

impl Note {
    /// The sentence, with nodes called as `name` says.
    pub fn sentence<N: fmt::Display>(&self, name: impl Fn(NodeId) -> N) -> String {
        match self {
            Self::Recovered {
                position: LogIndex::ZERO,
            } => "started with no transactions".to_owned(),
            Self::Recovered { position } => {
                format!("started with everything up to transaction {position}")
            }
            Self::Logged {
                position,
                record,
                bytes,
            } => format!(
                "logged transaction {position} in {bytes} bytes: {}",
                shorten(&record.to_string())
            ),
            Self::LoggedRows { unsafe_for } => {
                format!("logged rows instead of statements: {unsafe_for}")
            }
            Self::Refused { client, why } => {
                format!("refused a transaction from {}: {why}", name(*client))
            }
            Self::IgnoredCopy { client, call } => {
                format!(
                    "ignored call {call} from {}: it is a duplicate or out of date",
                    name(*client)
                )
            }
            Self::WroteForItself { client } => {
                format!(
                    "executed a write from {} locally, without replicating it",
                    name(*client)
                )
            }
            Self::Conflict { table, gave_way } => {
                let kept = if *gave_way { "the leader's" } else { "its own" };
                format!("found a row in {table} that differs from the leader's, and kept {kept}")
            }
            Self::AskedForMissing { after } => {
                format!("requested the missing transactions after transaction {after}")
            }
            Self::LostFollower { follower, oldest } => format!(
                "cannot bring {} up to date: the log begins after transaction {oldest}",
                name(*follower)
            ),
            Self::GaveUp { call } => vocabulary::gave_up(*call),
            Self::LateAnswer { call, by } => vocabulary::late_answer(name(*by), *call),
        }
    }
}

fn shorten(text: &str) -> String {
    match text.char_indices().nth(QUOTED_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
