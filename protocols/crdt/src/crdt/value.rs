//! The value of a key in a replicated store, which can be of any CRDT type.

use std::fmt;

use super::add_wins_set::AddWinsSet;
use super::bounded_counter::BoundedCounter;
use super::content::Content;
use super::counter::{GrowOnlyCounter, UpDownCounter};
use super::encoding::{DecodeError, Encode, Reader};
use super::map::Map;
use super::mergeable::Mergeable;
use super::register::{LastWriterWinsRegister, MultiValueRegister};
use super::remove_wins_set::RemoveWinsSet;
use super::simple_sets::{GrowOnlySet, TwoPhaseSet};
use super::tombstone_set::TombstoneSet;
use super::update::{Update, UpdateError};
use crate::versioning::{ActorId, HybridTimestamp, VersionVector};

/// Generates [`Value`], [`DataType`] and the methods common to all types from a single list.
macro_rules! data_types {
    ($($(#[$doc:meta])* $variant:ident($state:ty) $name:literal,)*) => {
        /// The value of a key whose type is chosen at run time.
        ///
        /// A replica applies its own users' updates and sends the resulting deltas or,
        /// periodically, the whole value. It merges the deltas and values that other replicas send.
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub enum Value {
            $($(#[$doc])* $variant($state),)*
        }

        /// The type of a [`Value`].
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum DataType {
            $($(#[$doc])* $variant,)*
        }

        impl DataType {
            /// All data types.
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            /// Returns the name of the type, such as `add-wins-set`.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }

        impl Value {
            /// Creates the initial value of the given type.
            pub fn new(data_type: DataType) -> Self {
                match data_type {
                    $(DataType::$variant => Self::$variant(<$state>::default()),)*
                }
            }

            /// Returns the type of the value.
            pub const fn data_type(&self) -> DataType {
                match self {
                    $(Self::$variant(_) => DataType::$variant,)*
                }
            }

            /// Merges `other`, which is either another replica's value or a delta, into this value.
            ///
            /// # Errors
            /// Returns an error if the two values have different types. This value is then left
            /// unchanged.
            pub fn merge(&mut self, other: &Self) -> Result<(), TypeMismatch> {
                match (&mut *self, other) {
                    $((Self::$variant(state), Self::$variant(other)) => state.merge(other),)*
                    _ => {
                        return Err(TypeMismatch {
                            held: self.data_type(),
                            received: other.data_type(),
                        });
                    }
                }
                Ok(())
            }

            /// Returns whether merging `other` would have no effect. Returns `false` if `other` has
            /// a different type.
            pub fn covers(&self, other: &Self) -> bool {
                match (self, other) {
                    $((Self::$variant(state), Self::$variant(other)) => state.covers(other),)*
                    _ => false,
                }
            }
        }

        impl Encode for Value {
            fn size_bytes(&self) -> usize {
                let state = match self {
                    $(Self::$variant(state) => state.size_bytes(),)*
                };
                1 + state
            }

            /// Appends the index of the type in [`DataType::ALL`] (u8), followed by the state.
            fn encode(&self, out: &mut Vec<u8>) {
                out.push(self.data_type() as u8);
                match self {
                    $(Self::$variant(state) => state.encode(out),)*
                }
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
                let tag = reader.u8()?;
                let data_type = DataType::ALL.get(usize::from(tag));
                Ok(match data_type.ok_or(DecodeError::UnknownTag(tag))? {
                    $(DataType::$variant => Self::$variant(Encode::read(reader)?),)*
                })
            }
        }
    };
}

data_types! {
    /// A counter that only grows.
    GrowOnlyCounter(GrowOnlyCounter) "grow-only-counter",
    /// A counter that can be incremented and decremented.
    UpDownCounter(UpDownCounter) "up-down-counter",
    /// A counter that never falls below zero.
    BoundedCounter(BoundedCounter) "bounded-counter",
    /// A register that keeps the latest write. Its timestamps can come from wall clocks or hybrid
    /// clocks.
    LastWriterWinsRegister(LastWriterWinsRegister<HybridTimestamp>) "last-writer-wins-register",
    /// A register that keeps all concurrent writes.
    MultiValueRegister(MultiValueRegister) "multi-value-register",
    /// A set whose elements cannot be removed.
    GrowOnlySet(GrowOnlySet) "grow-only-set",
    /// A set whose removals are permanent.
    TwoPhaseSet(TwoPhaseSet) "two-phase-set",
    /// An add-wins set that uses tombstones.
    TombstoneSet(TombstoneSet) "tombstone-set",
    /// A set in which an add wins over a concurrent remove.
    AddWinsSet(AddWinsSet) "add-wins-set",
    /// A set in which a remove wins over a concurrent add.
    RemoveWinsSet(RemoveWinsSet) "remove-wins-set",
    /// A map of counters, registers, sets and maps.
    Map(Map) "map",
}

impl fmt::Display for DataType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The error returned when two values cannot be merged because replicas disagree on the type of a
/// key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("a value of type {received} can't be merged into one of type {held}")]
pub struct TypeMismatch {
    /// The type of the local value, which is kept.
    pub held: DataType,
    /// The type of the received value.
    pub received: DataType,
}

/// The replica that performs an update, and the time of the update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Origin {
    /// The updating replica, which must hold the value.
    pub actor: ActorId,
    /// The replica's clock reading. Only last-writer-wins registers use it.
    pub time: HybridTimestamp,
}

impl Value {
    /// Applies a local user's update and returns the delta to send to the other replicas.
    ///
    /// # Errors
    /// Returns an error if the type does not support the update or the replica is not allowed to
    /// perform it. The value is then left unchanged.
    pub fn update(&mut self, origin: Origin, update: &Update) -> Result<Self, UpdateError> {
        let Origin { actor, time } = origin;
        use Update::{Add, Decrement, Increment, Put, Remove, Transfer};
        Ok(match (self, update) {
            (Self::GrowOnlyCounter(counter), Increment(amount)) => {
                Self::GrowOnlyCounter(counter.increment(actor, *amount))
            }
            (Self::UpDownCounter(counter), Increment(amount)) => {
                Self::UpDownCounter(counter.increment(actor, *amount))
            }
            (Self::UpDownCounter(counter), Decrement(amount)) => {
                Self::UpDownCounter(counter.decrement(actor, *amount))
            }
            (Self::BoundedCounter(counter), Increment(amount)) => {
                Self::BoundedCounter(counter.increment(actor, *amount))
            }
            (Self::BoundedCounter(counter), Decrement(amount)) => {
                Self::BoundedCounter(counter.decrement(actor, *amount)?)
            }
            (Self::BoundedCounter(counter), Transfer { to, amount }) => {
                Self::BoundedCounter(counter.transfer(actor, *to, *amount)?)
            }
            (Self::LastWriterWinsRegister(register), Put(value)) => {
                Self::LastWriterWinsRegister(register.put(time, value.clone()))
            }
            (Self::MultiValueRegister(register), Put(value)) => {
                Self::MultiValueRegister(register.put(actor, value.clone()))
            }
            (Self::GrowOnlySet(set), Add(element)) => Self::GrowOnlySet(set.add(element.clone())),
            (Self::TwoPhaseSet(set), Add(element)) => Self::TwoPhaseSet(set.add(element.clone())),
            (Self::TwoPhaseSet(set), Remove(element)) => {
                Self::TwoPhaseSet(set.remove(element.clone()))
            }
            (Self::TombstoneSet(set), Add(element)) => Self::TombstoneSet(set.add(actor, element)),
            (Self::TombstoneSet(set), Remove(element)) => {
                Self::TombstoneSet(set.remove(actor, element))
            }
            (Self::AddWinsSet(set), Add(element)) => Self::AddWinsSet(set.add(actor, element)),
            (Self::AddWinsSet(set), Remove(element)) => {
                Self::AddWinsSet(set.remove(actor, element))
            }
            (Self::RemoveWinsSet(set), Add(element)) => {
                Self::RemoveWinsSet(set.add(actor, element))
            }
            (Self::RemoveWinsSet(set), Remove(element)) => {
                Self::RemoveWinsSet(set.remove(actor, element))
            }
            (Self::Map(map), _) => Self::Map(map.apply(actor, update)?),
            _ => return Err(UpdateError::WrongType),
        })
    }

    /// Returns the content that a user sees when reading the value.
    pub fn content(&self) -> Content {
        match self {
            Self::GrowOnlyCounter(counter) => Content::Number(counter.value() as i128),
            Self::UpDownCounter(counter) => Content::Number(counter.value()),
            Self::BoundedCounter(counter) => Content::Number(counter.value() as i128),
            Self::LastWriterWinsRegister(register) => Content::values(register.value()),
            Self::MultiValueRegister(register) => Content::values(register.values()),
            Self::GrowOnlySet(set) => Content::elements(set.iter()),
            Self::TwoPhaseSet(set) => Content::elements(set.iter()),
            Self::TombstoneSet(set) => Content::elements(set.iter()),
            Self::AddWinsSet(set) => Content::elements(set.elements().names()),
            Self::RemoveWinsSet(set) => Content::elements(set.iter()),
            Self::Map(map) => map.fields().content(),
        }
    }

    /// Returns the updates that the replica has seen, up to the first gap in each other replica's
    /// sequence. It shows which removes are stable. Returns `None` for types
    /// without tombstones, which do not need to track stability.
    pub fn known(&self) -> Option<&VersionVector> {
        match self {
            Self::TombstoneSet(set) => Some(set.known()),
            Self::RemoveWinsSet(set) => Some(set.known()),
            _ => None,
        }
    }

    /// Discards the tombstones of stable removes at the replica `actor`. Returns a delta if the
    /// other replicas must be informed.
    pub fn collect(&mut self, actor: ActorId, stable: &VersionVector) -> Option<Self> {
        match self {
            Self::TombstoneSet(set) => {
                set.collect(stable);
                None
            }
            Self::RemoveWinsSet(set) => set.collect(actor, stable).map(Self::RemoveWinsSet),
            _ => None,
        }
    }
}
