//! The events that nodes record in the trace.

use std::fmt;

use seedbed_sim::NodeId;

use super::members::Role;
use crate::replication::log::{Epoch, LogIndex};
use crate::replication::notes::notes;
use crate::replication::vocabulary::{self, counted};

notes!(
    /// An event. It prints as a sentence without its subject, which is the node: `is the tail in epoch 2`.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub enum Note {
        /// A replica came up, and recovered. It serves once it has heard who is in the chain.
        #[kind = "recovered"]
        Recovered {
            /// The last entry of its log.
            last: LogIndex,
        },
        DroppedTornTail,
        /// A replica has another part, or the same in another chain.
        #[kind = "took-place"]
        TookPlace {
            /// Which.
            role: Role,
            /// In which chain.
            epoch: Epoch,
        },
        AskedForMissing,
        /// A replica sends the one that comes after it what that lacks.
        #[kind = "resends"]
        Resends {
            /// To whom.
            to: NodeId,
            /// After this entry.
            after: LogIndex,
            /// How many.
            entries: u64,
        },
        Rewound,
        /// A replica passed over what somebody says in a chain that is past.
        #[kind = "ignored-past"]
        IgnoredPast {
            /// Who.
            from: NodeId,
            /// In which.
            epoch: Epoch,
        },
        /// A replica did not answer a read, since its lease is over: it may have been taken out of the chain.
        #[kind = "lease-is-over"]
        LeaseIsOver {
            /// Who asked.
            client: NodeId,
        },
        /// A replica asked the tail which version of a key is acknowledged, since another is on its way.
        #[kind = "asked-tail"]
        AskedTail {
            /// Whose read it is.
            client: NodeId,
        },
        RecognisedRetry,
        IgnoredStaleWrite,
        RefusedWriteInWait,
        /// The master has heard of all replicas, or of those that there are, and made the first chain.
        #[kind = "founded"]
        Founded {
            /// Of so many.
            members: u64,
        },
        /// The master has heard nothing of a replica for too long, and took it out.
        #[kind = "took-out"]
        TookOut {
            /// Whom.
            replica: NodeId,
            /// The chain without it.
            epoch: Epoch,
        },
        /// The master has put a replica behind the tail.
        #[kind = "added"]
        Added {
            /// Whom.
            replica: NodeId,
            /// The chain with it.
            epoch: Epoch,
        },
        Retried,
        GaveUp,
        LateAnswer,
    }
);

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
