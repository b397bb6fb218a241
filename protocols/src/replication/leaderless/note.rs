//! Events that nodes report to their audience.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::NodeId;

use super::outcome::Outcome;
use crate::replication::log::Call;
use crate::replication::vocabulary::{self, amount, kinds};

// The texts in `Note::Steps` and `Note::Refused` are part of a trace's digest. To reword one, change `step_sentence` or `refusal_reason`.
pub(super) const COPYING: &str = "its new replicas copy their keys, and get all writes";
pub(super) const MOVED: &str = "reads go to the new replicas";
pub(super) const SETTLED: &str = "done";
pub(super) const NEW_FACTOR: &str = "changed the replication factor, without copying any data";
pub(super) const REPAIR: &str = "started a repair of all its keys";
pub(super) const CLEANUP: &str = "removed the keys that it no longer replicates";
pub(super) const TOO_FEW_REPLICAS: &str = "too few replicas are up";
pub(super) const TOO_MANY_SIBLINGS: &str = "it has too many siblings";
pub(super) const OTHER_VALUE: &str = "it has another value";

/// An event. It prints as a sentence without its subject, which is the node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Note {
    /// A replica has started and serves requests.
    Recovered {
        /// How many keys it has.
        keys: u64,
    },
    /// A coordinator has finished a request.
    Coordinated(Arc<Outcome>),
    /// A coordinator has sent the newest record to a replica that had returned an older one.
    Repaired {
        /// The replica.
        replica: NodeId,
        /// The key.
        key: Bytes,
    },
    /// A node keeps a write for an unreachable replica.
    Hinted {
        /// The replica.
        replica: NodeId,
        /// The key.
        key: Bytes,
    },
    /// A node has handed over what it had kept for a replica.
    HandedOver {
        /// The replica.
        replica: NodeId,
        /// The key.
        key: Bytes,
    },
    /// Anti-entropy has found records that another replica lacks.
    SentRecords {
        /// The replica.
        replica: NodeId,
        /// How many.
        records: u64,
    },
    /// A replica has removed an old tombstone.
    Reaped {
        /// Its key.
        key: Bytes,
    },
    /// A replica has begun to copy the segments that a change gives to it.
    Copies {
        /// How many.
        segments: u64,
    },
    /// A replica has copied them.
    HasCopied {
        /// How many records it was sent.
        records: u64,
    },
    /// A replica has taken a step of a planned operation: a change of the ring, a repair or a cleanup.
    Steps(&'static str),
    /// A client has sent a call again.
    Retried {
        /// The call.
        call: Call,
        /// To this coordinator.
        to: NodeId,
    },
    /// A client has stopped waiting.
    GaveUp {
        /// For this call.
        call: Call,
    },
    /// A client has ignored an answer to a call that is over.
    LateAnswer {
        /// The call.
        call: Call,
        /// The node that answered.
        by: NodeId,
    },
    /// A node has refused or discarded a hint.
    RefusedHint {
        /// The replica.
        replica: NodeId,
        /// The key.
        key: Bytes,
    },
    /// A replica has marked another as down.
    Suspects(NodeId),
    /// A replica has marked another as up again.
    HearsAgain(NodeId),
    /// A replica was restored from a backup.
    Restored {
        /// How many records it had.
        records: u64,
    },
    /// A coordinator has refused a request.
    Refused {
        /// Its key.
        key: Bytes,
        /// Why.
        why: &'static str,
    },
    /// A key has more siblings than it should.
    ManySiblings {
        /// The key.
        key: Bytes,
        /// How many.
        siblings: u64,
    },
}

kinds! {
    Note:
    "recovered" => Self::Recovered { .. },
    "coordinated" => Self::Coordinated(_),
    "repaired" => Self::Repaired { .. },
    "hinted" => Self::Hinted { .. },
    "handed-over" => Self::HandedOver { .. },
    "sent-records" => Self::SentRecords { .. },
    "reaped" => Self::Reaped { .. },
    "retried" => Self::Retried { .. },
    "gave-up" => Self::GaveUp { .. },
    "late-answer" => Self::LateAnswer { .. },
    "copies" => Self::Copies { .. },
    "copied" => Self::HasCopied { .. },
    "ring-step" => Self::Steps(_),
    "refused-hint" => Self::RefusedHint { .. },
    "suspects" => Self::Suspects(_),
    "hears-again" => Self::HearsAgain(_),
    "restored" => Self::Restored { .. },
    "refused" => Self::Refused { .. },
    "many-siblings" => Self::ManySiblings { .. },
}

impl Note {
    /// The sentence, with nodes called as `name` says.
    pub fn sentence<N: fmt::Display>(&self, name: impl Fn(NodeId) -> N) -> String {
        let text = |key: &Bytes| String::from_utf8_lossy(key).into_owned();
        match self {
            Self::Recovered { keys } => format!("started with {}", amount(*keys, "key")),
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
            Self::Steps(step) => step_sentence(step).to_owned(),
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
}

fn step_sentence(step: &str) -> &str {
    match step {
        COPYING => "started a ring change: the new replicas copy their keys and receive all writes",
        MOVED => "switched reads to the new replicas",
        SETTLED => "finished the ring change",
        other => other,
    }
}

fn refusal_reason(why: &str) -> &str {
    match why {
        TOO_MANY_SIBLINGS => "the key has too many siblings",
        OTHER_VALUE => "the key does not have the expected value",
        other => other,
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.sentence(|node| node))
    }
}
