//! The events that nodes record in the trace.

use std::fmt;

use seedbed_sim::NodeId;

use super::members::Role;
use crate::replication::log::{Call, Epoch, LogIndex};
use crate::replication::vocabulary::{self, counted, kinds};

/// An event. It prints as a sentence without its subject, which is the node: `is the tail in epoch 2`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Note {
    /// A replica came up, and recovered. It serves once it has heard who is in the chain.
    Recovered {
        /// The last entry of its log.
        last: LogIndex,
    },
    /// A replica found its log's tail torn by a crash, and cut it off.
    DroppedTornTail {
        /// How many bytes.
        bytes: u64,
    },
    /// A replica has another part, or the same in another chain.
    TookPlace {
        /// Which.
        role: Role,
        /// In which chain.
        epoch: Epoch,
    },
    /// A replica has missed entries, and asks for them.
    AskedForMissing {
        /// After this one.
        after: LogIndex,
    },
    /// A replica sends the one that comes after it what that lacks.
    Resends {
        /// To whom.
        to: NodeId,
        /// After this entry.
        after: LogIndex,
        /// How many.
        entries: u64,
    },
    /// A replica that joins has cut off what the chain does not have.
    Rewound {
        /// After this entry.
        to: LogIndex,
        /// How many.
        entries: u64,
    },
    /// A replica passed over what somebody says in a chain that is past.
    IgnoredPast {
        /// Who.
        from: NodeId,
        /// In which.
        epoch: Epoch,
    },
    /// A replica did not answer a read, since its lease is over: it may have been taken out of the chain.
    LeaseIsOver {
        /// Who asked.
        client: NodeId,
    },
    /// A replica asked the tail which version of a key is acknowledged, since another is on its way.
    AskedTail {
        /// Whose read it is.
        client: NodeId,
    },
    /// The head answered a write that is in its log already, without doing it again.
    RecognisedRetry {
        /// The client.
        client: NodeId,
        /// Where the write stands.
        index: LogIndex,
    },
    /// The head passed over a write whose client has gone on to a later one.
    IgnoredStaleWrite {
        /// The client.
        client: NodeId,
        /// Its call.
        call: Call,
    },
    /// The head refused a write, since too many are on their way down the chain.
    RefusedWriteInWait {
        /// The client.
        client: NodeId,
    },
    /// The master has heard of all replicas, or of those that there are, and made the first chain.
    Founded {
        /// Of so many.
        members: u64,
    },
    /// The master has heard nothing of a replica for too long, and took it out.
    TookOut {
        /// Whom.
        replica: NodeId,
        /// The chain without it.
        epoch: Epoch,
    },
    /// The master has put a replica behind the tail.
    Added {
        /// Whom.
        replica: NodeId,
        /// The chain with it.
        epoch: Epoch,
    },
    /// A client sent a call once more.
    Retried {
        /// The call.
        call: Call,
        /// Where it went.
        to: NodeId,
    },
    /// A client has had no answer in time, and waits no longer.
    GaveUp {
        /// The call.
        call: Call,
    },
    /// A client passed over an answer to a call that it has given up, or that was answered already.
    LateAnswer {
        /// The call.
        call: Call,
        /// Who answered.
        by: NodeId,
    },
}

kinds! {
    Note:
    "recovered" => Self::Recovered { .. },
    "dropped-torn-tail" => Self::DroppedTornTail { .. },
    "took-place" => Self::TookPlace { .. },
    "asked-for-missing" => Self::AskedForMissing { .. },
    "resends" => Self::Resends { .. },
    "rewound" => Self::Rewound { .. },
    "ignored-past" => Self::IgnoredPast { .. },
    "lease-is-over" => Self::LeaseIsOver { .. },
    "asked-tail" => Self::AskedTail { .. },
    "recognised-retry" => Self::RecognisedRetry { .. },
    "ignored-stale-write" => Self::IgnoredStaleWrite { .. },
    "refused-write-in-wait" => Self::RefusedWriteInWait { .. },
    "founded" => Self::Founded { .. },
    "took-out" => Self::TookOut { .. },
    "added" => Self::Added { .. },
    "retried" => Self::Retried { .. },
    "gave-up" => Self::GaveUp { .. },
    "late-answer" => Self::LateAnswer { .. },
}

impl Note {
    /// The sentence, with nodes called as `name` says.
    pub fn sentence<N: fmt::Display>(&self, name: impl Fn(NodeId) -> N) -> String {
        match *self {
            Self::Recovered { last } => vocabulary::recovered(last),
            Self::DroppedTornTail { bytes } => vocabulary::dropped_torn_tail(bytes),
            Self::TookPlace {
                role: Role::Outside,
                epoch,
            } => format!("is not in the chain of epoch {epoch}"),
            Self::TookPlace { role, epoch } => format!("is {role} in epoch {epoch}"),
            Self::AskedForMissing { after } => vocabulary::asked_for_missing(after),
            Self::Resends { to, after, entries } => {
                format!(
                    "resends {1} after entry {after} to {0}",
                    name(to),
                    counted(entries)
                )
            }
            Self::Rewound { to, entries } => format!(
                "truncated {} after entry {to}, which the chain does not have",
                counted(entries)
            ),
            Self::IgnoredPast { from, epoch } => {
                format!(
                    "ignored a message from {} with the old epoch {epoch}",
                    name(from)
                )
            }
            Self::LeaseIsOver { client } => {
                format!("did not answer {}: its lease has expired", name(client))
            }
            Self::AskedTail { client } => format!(
                "consulted the tail for a read by {}: the key has a write in progress",
                name(client)
            ),
            Self::RecognisedRetry { client, index } => {
                vocabulary::recognised_retry(name(client), index)
            }
            Self::IgnoredStaleWrite { client, call } => {
                vocabulary::ignored_stale_write(name(client), call)
            }
            Self::RefusedWriteInWait { client } => format!(
                "refused a write from {}: too many writes are in progress",
                name(client)
            ),
            Self::Founded { members } => format!(
                "formed a chain of {}",
                vocabulary::amount(members, "replica")
            ),
            Self::TookOut { replica, epoch } => format!(
                "removed the unresponsive {} from the chain: epoch {epoch} begins",
                name(replica)
            ),
            Self::Added { replica, epoch } => {
                format!("made {} the tail: epoch {epoch} begins", name(replica))
            }
            Self::Retried { call, to } => vocabulary::retried(call, name(to)),
            Self::GaveUp { call } => vocabulary::gave_up(call),
            Self::LateAnswer { call, by } => vocabulary::late_answer(name(by), call),
        }
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.sentence(|node| node))
    }
}
