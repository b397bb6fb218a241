//! What users can do to a value.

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
    /// Gives rights to decrement a bounded counter to another replica.
    Transfer {
        /// The replica that gets them.
        to: ActorId,
        /// How much it can decrement with them.
        amount: u64,
    },
    /// Writes a register.
    Put(Bytes),
    /// Adds an element to a set.
    Add(Bytes),
    /// Removes an element from a set.
    Remove(Bytes),
    /// Updates a field of a map. The update decides which type the field has.
    Field {
        /// The name of the field.
        name: Bytes,
        /// What to do to the field.
        update: Box<Update>,
    },
    /// Removes the fields of a map that have this name, whatever their types.
    RemoveField(Bytes),
}

/// Why an update is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum UpdateError {
    /// The type of the value has no such update.
    #[error("this type does not support that update")]
    WrongType,
    /// The field is in too many maps.
    #[error("a field can be nested in at most {NESTING_MAX} maps")]
    NestedTooDeeply,
    /// The replica may not decrement a bounded counter that far, or has no such rights to give.
    #[error(transparent)]
    InsufficientRights(#[from] InsufficientRights),
}
