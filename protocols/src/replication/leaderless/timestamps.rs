//! Timestamps that clients give to their writes.
//!
//! With last-write-wins, a request has no use for a causal context. A client's timestamp travels in its place, as the counter of a reserved actor.
//! The write of a compare-and-set has none, so its coordinator stamps it.

use seedbed_sim::WallTime;

use super::config::{Conflicts, Settings};
use super::extensions::{Extensions, Timestamps};
use crate::kv::CausalContext;
use crate::versioning::{ActorId, VersionVector};

const CLIENT_CLOCK: ActorId = ActorId(u32::MAX);

/// Whether clients stamp the writes that replicas coordinate.
pub(super) fn come_from_clients(settings: &Settings, extensions: &Extensions) -> bool {
    extensions.timestamps == Timestamps::Client && settings.conflicts == Conflicts::LastWriteWins
}

/// A context that carries a timestamp.
pub(super) fn encode(timestamp: WallTime) -> CausalContext {
    let mut vector = VersionVector::default();
    vector.set(CLIENT_CLOCK, timestamp.as_nanos());
    let mut bytes = Vec::new();
    vector.encode(&mut bytes);
    CausalContext(bytes.into())
}

/// The timestamp in a context, if it has one.
pub(super) fn decode(context: &CausalContext) -> Option<WallTime> {
    let nanos = VersionVector::decode(&context.0).ok()?.get(CLIENT_CLOCK);
    (nanos > 0).then(|| WallTime::from_nanos(nanos))
}
