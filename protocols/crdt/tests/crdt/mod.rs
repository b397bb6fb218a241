//! Tests of the guarantees and trade-offs of the mergeable data types.
//!
//! - `execution`: runs replicas that exchange states and deltas, which may be lost, delayed or
//!   duplicated.
//! - `model`: computes a replica's expected value from the updates that it has seen and their
//!   causal history.
//! - `laws`: checks that random executions of every type match the model, and that merging gives
//!   the least upper bound.
//! - `anomalies`: short examples of each type's surprising behaviour.
//! - `tombstones`: the cost of tombstones, their removal once stable, and the effect of removing
//!   them too early.
//! - `operations`: operation-based replication, as a reference for states and deltas.
//! - `encoding`: round trips and invalid input.

mod anomalies;
mod encoding;
mod execution;
mod laws;
mod model;
mod operations;
mod tombstones;

use bytes::Bytes;

use seedbed_crdt::versioning::{ActorId, HybridTimestamp};

const A: ActorId = ActorId(1);
const B: ActorId = ActorId(2);

fn bytes(text: &'static str) -> Bytes {
    Bytes::from_static(text.as_bytes())
}

/// Returns a timestamp with the given wall time and a logical part of zero.
fn at(nanos: u64) -> HybridTimestamp {
    HybridTimestamp {
        wall: seedbed_sim::WallTime::from_nanos(nanos),
        logical: 0,
    }
}
