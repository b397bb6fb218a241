//! Events that nodes report to their audience.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::NodeId;

use super::outcome::Outcome;
use crate::replication::notes::notes;
use crate::replication::vocabulary::{self, amount};

// The texts in `Note::Steps` and `Note::Refused` are part of a trace's digest. To reword one, change `step_text` or `refusal_reason`.
pub(super) const COPYING: &str = "its new replicas copy their keys, and get all writes";
pub(super) const MOVED: &str = "reads go to the new replicas";
pub(super) const SETTLED: &str = "done";
pub(super) const NEW_FACTOR: &str = "changed the replication factor, without copying any data";
pub(super) const REPAIR: &str = "started a repair of all its keys";
pub(super) const CLEANUP: &str = "removed the keys that it no longer replicates";
pub(super) const TOO_FEW_REPLICAS: &str = "too few replicas are up";
pub(super) const TOO_MANY_SIBLINGS: &str = "it has too many siblings";
pub(super) const OTHER_VALUE: &str = "it has another value";

notes!(
    /// An event. It prints as a sentence without its subject, which is the node.
    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    pub enum Note {
        /// A replica has started and serves requests.
        #[kind = "recovered"]
        Recovered {
            /// How many keys it has.
            keys: u64,
        },
        /// A coordinator has finished a request.
        #[kind = "coordinated"]
        Coordinated(Arc<Outcome>),
        /// A coordinator has sent the newest record to a replica that had returned an older one.
        #[kind = "repaired"]
        Repaired {
            /// The replica.
            replica: NodeId,
            /// The key.
            key: Bytes,
        },
        /// A node keeps a write for an unreachable replica.
        #[kind = "hinted"]
        Hinted {
            /// The replica.
            replica: NodeId,
            /// The key.
            key: Bytes,
        },
        /// A node has handed over what it had kept for a replica.
        #[kind = "handed-over"]
        HandedOver {
            /// The replica.
            replica: NodeId,
            /// The key.
            key: Bytes,
        },
        /// Anti-entropy has found records that another replica lacks.
        #[kind = "sent-records"]
        SentRecords {
            /// The replica.
            replica: NodeId,
            /// How many.
            records: u64,
        },
        /// A replica has removed an old tombstone.
        #[kind = "reaped"]
        Reaped {
            /// Its key.
            key: Bytes,
        },
        /// A replica has begun to copy the segments that a change gives to it.
        #[kind = "copies"]
        Copies {
            /// How many.
            segments: u64,
        },
        /// A replica has copied them.
        #[kind = "copied"]
        HasCopied {
            /// How many records it was sent.
            records: u64,
        },
        /// A replica has taken a step of a planned operation: a change of the ring, a repair or a cleanup.
        #[kind = "ring-step"]
        Steps(&'static str),
        Retried,
        GaveUp,
        LateAnswer,
        /// A node has refused or discarded a hint.
        #[kind = "refused-hint"]
        RefusedHint {
            /// The replica.
            replica: NodeId,
            /// The key.
            key: Bytes,
        },
        /// A replica has marked another as down.
        #[kind = "suspects"]
        Suspects(NodeId),
        /// A replica has marked another as up again.
        #[kind = "hears-again"]
        HearsAgain(NodeId),
        /// A replica was restored from a backup.
        #[kind = "restored"]
        Restored {
            /// How many records it had.
            records: u64,
        },
        /// A coordinator has refused a request.
        #[kind = "refused"]
        Refused {
            /// Its key.
            key: Bytes,
            /// Why.
            why: &'static str,
        },
        /// A key has more siblings than it should.
        #[kind = "many-siblings"]
        ManySiblings {
            /// The key.
            key: Bytes,
            /// How many.
            siblings: u64,
        },
    }
);

impl Note {
    /// The sentence, with nodes called as `name` says.
    pub fn sentence<N: fmt::Display>(&self, name: impl Fn(NodeId) -> N) -> String {
        let text = |key: &Bytes| String::from_utf8_lossy(key).into_owned();
        match self {
            Self::Recovered { keys } => vocabulary::recovered_keys(*keys),
            Self::Coordinated(outcome) => {
                format!("{}: {}", outcome.request(), outcome.in_words(name))
            }
            Self::Repaired { replica, key } => {
                format!("repaired {} on {}", text(key), name(*replica))
            }
            Self::Hinted { replica, key } => {
                format!(
                    "stored a hint for {}, which missed a write of {}",
                    name(*replica),
                    text(key)
                )
            }
            Self::HandedOver { replica, key } => {
                format!(
                    "delivered the hinted write of {} to {}",
                    text(key),
                    name(*replica)
                )
            }
            Self::SentRecords { replica, records } => {
                let records = amount(*records, "record");
                format!("sent {records} to {}", name(*replica))
            }
            Self::Reaped { key } => format!("removed the tombstone of {}", text(key)),
            Self::Copies { segments } => {
                format!(
                    "started to copy {} of the ring",
                    amount(*segments, "segment")
                )
            }
            Self::HasCopied { records } => {
                format!(
                    "finished copying its segments, after receiving {}",
                    amount(*records, "record")
                )
            }
            Self::Steps(step) => step_text(step, Tense::Past),
            Self::RefusedHint { replica, key } => {
                format!(
                    "dropped the hint for {}, which missed a write of {}",
                    name(*replica),
                    text(key)
                )
            }
            Self::Suspects(replica) => format!("marked {} as down", name(*replica)),
            Self::HearsAgain(replica) => format!("marked {} as up again", name(*replica)),
            Self::Restored { records } => {
                format!(
                    "was restored from a backup with {}",
                    amount(*records, "record")
                )
            }
            Self::Refused { key, why } => format!(
                "refused a request for {}: {}",
                text(key),
                refusal_reason(why)
            ),
            Self::ManySiblings { key, siblings } => {
                format!(
                    "warned that {} has {}",
                    text(key),
                    amount(*siblings, "sibling")
                )
            }
            Self::Retried { call, to } => vocabulary::retried(*call, name(*to)),
            Self::GaveUp { call } => vocabulary::gave_up(*call),
            Self::LateAnswer { call, by } => vocabulary::late_answer(name(*by), *call),
        }
    }

    /// Describes a [`Steps`](Self::Steps) note in the present tense, or returns `None` for other notes.
    pub fn current_step(&self) -> Option<String> {
        match self {
            Self::Steps(step) => Some(step_text(step, Tense::Present)),
            _ => None,
        }
    }

    /// Returns the reason of a [`Refused`](Self::Refused) note as users see it, or `None` for other notes.
    pub fn refusal(&self) -> Option<&'static str> {
        match self {
            Self::Refused { why, .. } => Some(refusal_reason(why)),
            _ => None,
        }
    }
}

#[derive(Clone, Copy)]
enum Tense {
    Past,
    Present,
}

fn step_text(step: &str, tense: Tense) -> String {
    let (past, present, object) = match step {
        COPYING => (
            "started",
            "starts",
            "a ring change: the new replicas copy their keys and receive all writes",
        ),
        MOVED => ("switched", "switches", "reads to the new replicas"),
        SETTLED => ("finished", "finishes", "the ring change"),
        NEW_FACTOR => (
            "changed",
            "changes",
            "the replication factor, without copying any data",
        ),
        REPAIR => ("started", "starts", "a repair of all its keys"),
        CLEANUP => (
            "removed",
            "removes",
            "the keys that it no longer replicates",
        ),
        other => return other.to_owned(),
    };
    match tense {
        Tense::Past => format!("{past} {object}"),
        Tense::Present => format!("{present} {object}"),
    }
}

fn refusal_reason(why: &str) -> &str {
    match why {
        TOO_MANY_SIBLINGS => "the key has too many siblings",
        OTHER_VALUE => "the key does not have the expected value",
        other => other,
    }
}
