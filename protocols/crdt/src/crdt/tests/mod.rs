//! What mergeable data types promise, and what each of them gives up.
//!
//! - `execution`: runs replicas that exchange states and deltas, which get lost, late and repeated.
//! - `model`: what a replica must hold, told from the updates that it knows and from who knew what.
//! - `laws`: random executions of all types agree with the model, and merging is a least upper
//!   bound.
//! - `anomalies`: what is surprising about each type, as a short story.
//! - `tombstones`: what they cost, how stability ends them, and what happens too early.
//! - `operations`: replication by operations, and what it needs.
//! - `encoding`: round trips, and bytes that are no encoding.

mod anomalies;
mod encoding;
mod execution;
mod laws;
mod model;
mod operations;
mod tombstones;

use bytes::Bytes;

use crate::versioning::{ActorId, HybridTimestamp};

const A: ActorId = ActorId(1);
const B: ActorId = ActorId(2);

fn bytes(text: &'static str) -> Bytes {
    Bytes::from_static(text.as_bytes())
}

/// A wall time without a logical part.
fn at(nanos: u64) -> HybridTimestamp {
    HybridTimestamp {
        wall: seedbed_sim::WallTime::from_nanos(nanos),
        logical: 0,
    }
}
