//! The meaning of a protocol's notes about hints and tombstones, for explanations.

use bytes::Bytes;
use seedbed_sim::NodeId;

/// A note about a hint or a tombstone, in a form that does not depend on the protocol.
#[derive(Clone, Debug)]
pub struct RepairNote {
    pub(crate) key: Bytes,
    pub(crate) action: RepairAction,
}

/// What a node did. The [`NodeId`] is the replica that a hint is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RepairAction {
    RemovedTombstone,
    KeptHint(NodeId),
    /// The node refused a hint, or discarded one that it had kept.
    DroppedHint(NodeId),
    DeliveredHint(NodeId),
}
