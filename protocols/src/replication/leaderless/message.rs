//! What nodes send to each other, and the timers that they set.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{NodeId, Payload, Reason};

use super::membership::Lacking;
use super::record::Record;
use super::ring::Segment;
use super::rings::RingEpoch;
use crate::kv::{CausalContext, Level, Operation};
use crate::replication::log::Call;
use crate::replication::vocabulary::{CALL_BYTES, ENVELOPE_BYTES, kinds, value_bytes};

/// A request of a client that a replica coordinates.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Coordinate {
    /// Who gets the answer.
    pub client: NodeId,
    /// Its call.
    pub call: Call,
    /// What to do.
    pub operation: Operation,
    /// What the client has read.
    pub context: CausalContext,
    /// How many replicas must answer.
    pub level: Level,
    /// The ring that the client knows.
    pub epoch: RingEpoch,
}

/// What nodes send to each other.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// To a coordinator: do this.
    Coordinate(Arc<Coordinate>),
    /// To a client: the result of a call.
    Done {
        /// The call.
        call: Call,
        /// What was read.
        value: Option<Bytes>,
        /// What the next write of the key should carry.
        context: CausalContext,
    },
    /// To a client: the call did not succeed, but may have had an effect.
    Failed {
        /// The call.
        call: Call,
        /// Why.
        reason: Reason,
    },
    /// To a replica: return the record of a key.
    Fetch {
        /// Names the request for its coordinator.
        request: u64,
        /// The ring by which the coordinator has chosen the replica.
        epoch: RingEpoch,
        /// The key.
        key: Bytes,
    },
    /// To a coordinator: the record.
    Fetched {
        /// See [`Message::Fetch`].
        request: u64,
        /// The record.
        record: Record,
    },
    /// To a replica: merge this record.
    Store {
        /// Names the request for its coordinator; 0: nobody waits for an answer.
        request: u64,
        /// See [`Message::Fetch`].
        epoch: RingEpoch,
        /// The key.
        key: Bytes,
        /// The record.
        record: Record,
        /// The unreachable replica that should get it later.
        hint_for: Option<NodeId>,
    },
    /// To a coordinator: the record is durable.
    Stored {
        /// See [`Message::Store`].
        request: u64,
    },
    /// To a replica that was unreachable: what others have kept for it.
    HandOver {
        /// The key.
        key: Bytes,
        /// The record.
        record: Record,
    },
    /// The hint is no longer needed.
    HandedOver {
        /// Its key.
        key: Bytes,
    },
    /// Anti-entropy: the roots of the hash trees of common segments.
    Roots(Arc<[(Segment, u64)]>),
    /// Anti-entropy: a segment differs, and these are the hashes of its buckets.
    Buckets {
        /// The segment.
        segment: Segment,
        /// By bucket.
        hashes: Arc<[u64]>,
    },
    /// Anti-entropy: a bucket differs, and these are its keys with the hashes of their records.
    Keys {
        /// The segment.
        segment: Segment,
        /// The bucket.
        bucket: u8,
        /// In order.
        keys: Arc<[(Bytes, u64)]>,
    },
    /// Anti-entropy: records that the receiver lacks.
    Records {
        /// By key.
        records: Arc<[(Bytes, Record)]>,
        /// Keys whose records the sender lacks.
        wanted: Arc<[Bytes]>,
    },
    /// To a coordinator or a client: the ring has changed.
    Moved(RingEpoch),
    /// To a replica: take this step of a change.
    Adopt(RingEpoch),
    /// To the leader of the change: it is durable.
    Adopted(RingEpoch),
    /// To an old replica of segments: send the records that differ.
    Pull {
        /// The ring of the new replica.
        epoch: RingEpoch,
        /// The segments, and the hashes of what the new replica has of them.
        segments: Lacking,
    },
    /// To a new replica of segments: their records.
    Range {
        /// See [`Message::Pull`].
        epoch: RingEpoch,
        /// The segments.
        segments: Arc<[Segment]>,
        /// By key.
        records: Arc<[(Bytes, Record)]>,
    },
    /// To the leader of the change: a new replica has copied its segments.
    Copied(RingEpoch),
    /// To a replica: return the digest of the record of a key.
    FetchDigest {
        /// See [`Message::Fetch`].
        request: u64,
        /// See [`Message::Fetch`].
        epoch: RingEpoch,
        /// The key.
        key: Bytes,
    },
    /// To a coordinator: the digest.
    Digest {
        /// See [`Message::Fetch`].
        request: u64,
        /// The digest.
        digest: u64,
    },
    /// To a replica: the highest heartbeat that was heard of each replica.
    Gossip(Arc<[(NodeId, u64)]>),
    /// To a replica of another cluster: coordinate this write. It answers like a coordinator.
    Forward {
        /// Names the write for its sender.
        call: Call,
        /// The key.
        key: Bytes,
        /// The record.
        record: Record,
    },
}

kinds! {
    Message:
    "get" => Self::Coordinate(request) if request.operation.is_read(),
    "put" => Self::Coordinate(request) if matches!(request.operation, Operation::Put { .. }),
    "delete" => Self::Coordinate(request) if matches!(request.operation, Operation::Delete { .. }),
    "update" => Self::Coordinate(_),
    "done" => Self::Done { .. },
    "failed" => Self::Failed { .. },
    "fetch" => Self::Fetch { .. },
    "fetched" => Self::Fetched { .. },
    "store" => Self::Store { hint_for: None, .. },
    "hint" => Self::Store { .. },
    "stored" => Self::Stored { .. },
    "hand-over" => Self::HandOver { .. },
    "handed-over" => Self::HandedOver { .. },
    "roots" => Self::Roots(_),
    "buckets" => Self::Buckets { .. },
    "keys" => Self::Keys { .. },
    "records" => Self::Records { .. },
    "moved" => Self::Moved(_),
    "adopt" => Self::Adopt(_),
    "adopted" => Self::Adopted(_),
    "pull" => Self::Pull { .. },
    "range" => Self::Range { .. },
    "copied" => Self::Copied(_),
    "fetch-digest" => Self::FetchDigest { .. },
    "digest" => Self::Digest { .. },
    "gossip" => Self::Gossip(_),
    "forward" => Self::Forward { .. },
}

impl Payload for Message {
    /// The length of a plain binary encoding. The epoch of the ring is a part of the envelope.
    fn size_bytes(&self) -> u32 {
        let record = |(key, record): (&Bytes, &Record)| key.len() as u32 + record.size_bytes();
        let content = match self {
            Self::Coordinate(request) => {
                let value = match &request.operation {
                    Operation::Put { value, .. } => value.len(),
                    _ => 8,
                };
                let key = request.operation.key().len();
                CALL_BYTES + (key + value + request.context.0.len()) as u32
            }
            Self::Done { value, context, .. } => {
                CALL_BYTES + value_bytes(value.as_ref()) + context.0.len() as u32
            }
            Self::Failed { .. } => CALL_BYTES + 1,
            Self::Fetch { key, .. } | Self::FetchDigest { key, .. } => 8 + key.len() as u32,
            Self::Digest { .. } => 16,
            Self::Gossip(heartbeats) => heartbeats.len() as u32 * 12,
            Self::Fetched { record, .. } => 8 + record.size_bytes(),
            Self::Store {
                key, record: it, ..
            } => 12 + record((key, it)),
            Self::Stored { .. } => 8,
            Self::HandOver { key, record: it } => record((key, it)),
            Self::Forward {
                key, record: it, ..
            } => CALL_BYTES + record((key, it)),
            Self::HandedOver { key } => key.len() as u32,
            Self::Roots(roots) => roots.len() as u32 * 12,
            Self::Buckets { hashes, .. } => 4 + hashes.len() as u32 * 8,
            Self::Keys { keys, .. } => {
                5 + keys
                    .iter()
                    .map(|(key, _)| key.len() as u32 + 8)
                    .sum::<u32>()
            }
            Self::Records { records, wanted } => {
                let records = records.iter().map(|(key, it)| record((key, it)));
                records
                    .chain(wanted.iter().map(|key| key.len() as u32))
                    .sum()
            }
            Self::Moved(_) | Self::Adopt(_) | Self::Adopted(_) | Self::Copied(_) => 0,
            Self::Pull { segments, .. } => {
                let hashes = segments.iter().map(|(_, hashes)| hashes.len() as u32);
                hashes.map(|count| 4 + count * 8).sum()
            }
            Self::Range {
                segments, records, ..
            } => {
                let records = records.iter().map(|(key, it)| record((key, it)));
                segments.len() as u32 * 4 + records.sum::<u32>()
            }
        };
        ENVELOPE_BYTES + content
    }
}

/// Timers.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Client: the call has taken too long.
    GiveUp(Call),
    /// Client: another coordinator may answer sooner.
    Retry(Call),
    /// Coordinator: replicas that have not answered may be unreachable.
    Fallback(u64),
    /// Coordinator: the request is over.
    Expire(u64),
    /// Replica: try to hand hints over.
    HandOver,
    /// Replica: compare hash trees with other replicas.
    AntiEntropy,
    /// Replica: the tombstone of this key may be old enough to go.
    Reap(Bytes),
    /// Replica: the planned operation with this number is due: a change of the ring, a repair or a cleanup.
    Change(u32),
    /// Replica: tell those again who have not taken the latest step.
    Announce,
    /// Replica: ask again for the segments that it lacks.
    Copy,
    /// Coordinator: another replica may answer a read sooner.
    Speculate(u64),
    /// Replica: tell another who is up.
    Gossip,
    /// Replica: take the backup of this number.
    BackUp(u32),
    /// Replica: restore the backup of this number.
    Restore(u32),
    /// Replica: send writes again that other clusters have not confirmed.
    Forward,
}

kinds! {
    Timer:
    "timeout" => Self::GiveUp(_),
    "retry-due" => Self::Retry(_),
    "fallback-due" => Self::Fallback(_),
    "request-timeout" => Self::Expire(_),
    "hand-over-due" => Self::HandOver,
    "anti-entropy-due" => Self::AntiEntropy,
    "reap-due" => Self::Reap(_),
    "change-due" => Self::Change(_),
    "announce-due" => Self::Announce,
    "copy-due" => Self::Copy,
    "speculative-retry-due" => Self::Speculate(_),
    "gossip-due" => Self::Gossip,
    "backup-due" => Self::BackUp(_),
    "restore-due" => Self::Restore(_),
    "forward-due" => Self::Forward,
}
