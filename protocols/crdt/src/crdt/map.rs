//! Maps whose fields are themselves mergeable values.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use super::add_wins_set::AddWinsElements;
use super::content::Content;
use super::context::CausalContext;
use super::dot_map::DotMap;
use super::dot_store::{Causal, Change, DotStore};
use super::dots::Dots;
use super::encoding::{DecodeError, Encode, Reader};
use super::update::{Update, UpdateError};
use crate::versioning::{ActorId, Dot};

/// A map with observed removes, for profiles, documents and settings.
///
/// The fields are counters, multi-value registers, add-wins sets and maps. A field is created by
/// its first update, and removing it cancels the updates that the remove has seen. If another
/// replica updates the field concurrently, the field remains and contains only that update. The
/// remove then *resets* the field instead of deleting it.
///
/// | field | what remains after a remove and a concurrent update |
/// |---|---|
/// | register | the value that was written |
/// | set | the elements that were added |
/// | counter | the updating replica's entire count, while other replicas' counts are reset to zero |
/// | map | the fields that were updated, each following the same rules |
///
/// The counter's behaviour is an anomaly. It occurs because each replica has a single total, which
/// every increment rewrites. Counters in Riak's maps behave the same way. Another anomaly is that a
/// remove leaves part of a value behind if a user updates that part concurrently.
///
/// As in Riak, a field is identified by its name and type, so two replicas that use the same name
/// with different types create two fields. However, the registers in Riak's maps differ from those
/// here in keeping only the last write. Hashes in Redis Enterprise and Akka's `ORMap` are also maps
/// with observed removes.
pub type Map = Causal<Fields>;

/// The maximum number of maps that can enclose a field.
pub const NESTING_MAX: usize = 16;

/// The fields of a [`Map`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Fields {
    counters: DotMap<Dots<Tally>>,
    registers: DotMap<Dots<Bytes>>,
    sets: DotMap<AddWinsElements>,
    maps: DotMap<Fields>,
}

/// One replica's increment and decrement totals for a counter field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Tally {
    up: u64,
    down: u64,
}

impl Map {
    /// Applies an [`Update::Field`] or an [`Update::RemoveField`] at the replica `actor`.
    ///
    /// # Errors
    /// Returns an error if the update is of another kind or refers to a field that a map cannot
    /// hold. The map is then unchanged.
    pub fn apply(&mut self, actor: ActorId, update: &Update) -> Result<Self, UpdateError> {
        check(update, 0)?;
        Ok(self.update(actor, |fields, dot| fields.apply(update, dot)))
    }

    /// Returns the fields of the map.
    pub fn fields(&self) -> &Fields {
        &self.store
    }
}

/// Checks that `update` is valid for a map that is nested inside `depth` other maps.
fn check(update: &Update, depth: usize) -> Result<(), UpdateError> {
    if depth == NESTING_MAX {
        return Err(UpdateError::NestedTooDeeply);
    }
    match update {
        Update::RemoveField(_) => Ok(()),
        Update::Field { update, .. } => match &**update {
            Update::Field { .. } | Update::RemoveField(_) => check(update, depth + 1),
            Update::Transfer { .. } => Err(UpdateError::WrongType),
            _ => Ok(()),
        },
        _ => Err(UpdateError::WrongType),
    }
}

impl Fields {
    /// Returns the value of the counter called `name`.
    pub fn counter(&self, name: &[u8]) -> Option<i128> {
        self.counters.get(name).map(Dots::total)
    }

    /// Returns the values of the register called `name`. There are several if writes were
    /// concurrent.
    pub fn register(&self, name: &[u8]) -> Option<Vec<&Bytes>> {
        self.registers.get(name).map(Dots::values)
    }

    /// Returns the elements of the set called `name`. An empty set is treated as absent.
    pub fn set(&self, name: &[u8]) -> Option<&AddWinsElements> {
        self.sets.get(name)
    }

    /// Returns the fields of the nested map called `name`. An empty map is treated as absent.
    pub fn map(&self, name: &[u8]) -> Option<&Self> {
        self.maps.get(name)
    }

    /// Returns the field names in sorted order. A name that is used with several types appears only
    /// once.
    pub fn names(&self) -> BTreeSet<&Bytes> {
        let simple = self.counters.names().chain(self.registers.names());
        let nested = self.sets.names().chain(self.maps.names());
        simple.chain(nested).collect()
    }

    pub(super) fn content(&self) -> Content {
        let counters = self.counters.iter();
        let counters = counters.map(|(name, counter)| (name, Content::Number(counter.total())));
        let registers = self.registers.iter();
        let registers = registers.map(|(name, values)| (name, Content::values(values.values())));
        let sets = self.sets.iter();
        let sets = sets.map(|(name, set)| (name, Content::elements(set.names())));
        let maps = self.maps.iter().map(|(name, map)| (name, map.content()));
        let fields = counters.chain(registers).chain(sets).chain(maps);
        let mut fields: Vec<(Bytes, Content)> = fields
            .map(|(name, content)| (name.clone(), content))
            .collect();
        fields.sort_by(|(left, _), (right, _)| left.cmp(right));
        Content::Fields(fields)
    }

    /// Applies an update that [`check`] has accepted.
    fn apply(&mut self, update: &Update, dot: Dot) -> Change<Self> {
        match update {
            Update::Field { name, update } => self.apply_to_field(name, update, dot),
            Update::RemoveField(name) => self.remove(name),
            _ => unreachable!("{update:?} is no update of a map"),
        }
    }

    fn apply_to_field(&mut self, name: &Bytes, update: &Update, dot: Dot) -> Change<Self> {
        let none = Self::default();
        match update {
            Update::Increment(_) | Update::Decrement(_) => {
                let change = self
                    .counters
                    .update(name, |counter| counter.count(update, dot));
                change.map(|counters| Self { counters, ..none })
            }
            Update::Put(value) => {
                let value = value.clone();
                let change = self
                    .registers
                    .update(name, |values| values.replace(dot, value));
                change.map(|registers| Self { registers, ..none })
            }
            Update::Add(element) => {
                let change = self.sets.update(name, |set| set.add(element, dot));
                change.map(|sets| Self { sets, ..none })
            }
            Update::Remove(element) => {
                let change = self.sets.update(name, |set| set.remove_all(&[element]));
                change.map(|sets| Self { sets, ..none })
            }
            Update::Field { .. } | Update::RemoveField(_) => {
                let change = self.maps.update(name, |map| map.apply(update, dot));
                change.map(|maps| Self { maps, ..none })
            }
            Update::Transfer { .. } => unreachable!("no field is a bounded counter"),
        }
    }

    fn remove(&mut self, name: &Bytes) -> Change<Self> {
        let removed = [
            self.counters.remove_all(&[name]).replaced,
            self.registers.remove_all(&[name]).replaced,
            self.sets.remove_all(&[name]).replaced,
            self.maps.remove_all(&[name]).replaced,
        ];
        Change {
            store: Self::default(),
            replaced: removed.concat(),
        }
    }
}

impl DotStore for Fields {
    fn is_empty(&self) -> bool {
        self.counters.is_empty()
            && self.registers.is_empty()
            && self.sets.is_empty()
            && self.maps.is_empty()
    }

    fn join(&mut self, context: &CausalContext, other: &Self, other_context: &CausalContext) {
        self.counters.join(context, &other.counters, other_context);
        self.registers
            .join(context, &other.registers, other_context);
        self.sets.join(context, &other.sets, other_context);
        self.maps.join(context, &other.maps, other_context);
    }

    fn visit_dots(&self, visit: &mut dyn FnMut(Dot)) {
        self.counters.visit_dots(visit);
        self.registers.visit_dots(visit);
        self.sets.visit_dots(visit);
        self.maps.visit_dots(visit);
    }
}

impl Encode for Fields {
    fn size_bytes(&self) -> usize {
        let simple = self.counters.size_bytes() + self.registers.size_bytes();
        simple + self.sets.size_bytes() + self.maps.size_bytes()
    }

    /// Appends the counters, the registers, the sets and the maps.
    fn encode(&self, out: &mut Vec<u8>) {
        self.counters.encode(out);
        self.registers.encode(out);
        self.sets.encode(out);
        self.maps.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        reader.nested(|reader| {
            Ok(Self {
                counters: DotMap::read(reader)?,
                registers: DotMap::read(reader)?,
                sets: DotMap::read(reader)?,
                maps: DotMap::read(reader)?,
            })
        })
    }
}

impl Dots<Tally> {
    /// Adds an increment or a decrement to the total of the actor that made it.
    fn count(&mut self, update: &Update, dot: Dot) -> Change<Self> {
        let own = self.iter().rfind(|(other, _)| other.actor == dot.actor);
        let mut tally = own.map(|(_, tally)| *tally).unwrap_or_default();
        match update {
            Update::Increment(amount) => tally.up = tally.up.saturating_add(*amount),
            Update::Decrement(amount) => tally.down = tally.down.saturating_add(*amount),
            _ => unreachable!("{update:?} is no update of a counter"),
        }
        self.replace_own(dot, tally)
    }

    fn total(&self) -> i128 {
        let mut totals = BTreeMap::new();
        // If deltas arrived out of order, an older total from the same actor may still be present.
        // Only the latest total counts.
        for (dot, Tally { up, down }) in self.iter() {
            totals.insert(dot.actor, i128::from(*up) - i128::from(*down));
        }
        totals.values().sum()
    }
}

impl Encode for Tally {
    fn size_bytes(&self) -> usize {
        8 + 8
    }

    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.up.to_le_bytes());
        out.extend_from_slice(&self.down.to_le_bytes());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (up, down) = (reader.u64()?, reader.u64()?);
        Ok(Self { up, down })
    }
}
