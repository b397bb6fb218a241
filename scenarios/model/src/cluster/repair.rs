//! Interprets a protocol's notes about hints and tombstones, for use in explanations.

use bytes::Bytes;
use seedbed_sim::NodeId;

/// A note about a hint or a tombstone, in a form that does not depend on the protocol.
#[derive(Clone, Debug)]
pub struct RepairNote {
    pub key: Bytes,
    pub action: RepairAction,
}

/// The action that a node took. The [`NodeId`] identifies the replica that a hint is intended for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepairAction {
    RemovedTombstone,
    KeptHint(NodeId),
    /// The node rejected a hint, or discarded one that it had stored.
    DroppedHint(NodeId),
    DeliveredHint(NodeId),
}
