//! The updates that users can apply to a value.

use bytes::Bytes;

use super::bounded_counter::InsufficientRights;
use super::map::NESTING_MAX;
use crate::versioning::ActorId;

/// An update of a [`Value`](super::Value) or of a field of a [`Map`](super::Map).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Update {
    /// Adds to a counter.
    Increment(u64),
    /// Subtracts from a counter.
    Decrement(u64),
    /// Transfers decrement rights on a bounded counter to another replica.
    Transfer {
        /// The replica that receives the rights.
        to: ActorId,
        /// The number of rights to transfer. Each right allows the counter to be decremented by
        /// one.
        amount: u64,
    },
    /// Writes a value to a register.
    Put(Bytes),
    /// Adds an element to a set.
    Add(Bytes),
    /// Removes an element from a set.
    Remove(Bytes),
    /// Updates a field of a map. The update determines the field's type.
    Field {
        /// The name of the field.
        name: Bytes,
        /// The update to apply to the field.
        update: Box<Update>,
    },
    /// Removes all fields with this name from a map, regardless of their types.
    RemoveField(Bytes),
}

/// The reason why an update was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum UpdateError {
    /// The value's type does not support this update.
    #[error("this type does not support that update")]
    WrongType,
    /// The field is nested in too many maps.
    #[error("a field can be nested in at most {NESTING_MAX} maps")]
    NestedTooDeeply,
    /// The replica has insufficient rights for this decrement or transfer on a bounded counter.
    #[error(transparent)]
    InsufficientRights(#[from] InsufficientRights),
}
