//! Dotted version vector sets: the concurrent values of a key, with their causal history.

use std::cmp::Ordering;
use std::fmt;

use bytes::Bytes;

use super::encoding::{
    DecodeError, ReadChecked, Reader, push_bytes, push_count, push_sorted_values,
};
use super::vector::compare;
use super::{ActorId, Causality, EncodedVersions, VersionVector};

/// Identifies one event: the `counter`-th of `actor`, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Dot {
    /// The actor.
    pub actor: ActorId,
    /// The number of the event among those of the actor, from 1.
    pub counter: u64,
}

/// Prints as `1:3`: the third event of actor 1.
impl fmt::Display for Dot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.actor, self.counter)
    }
}

/// The current values of one key, also called *siblings*, and the causal history of the key.
///
/// Each value has a [`Dot`]: the write that created it. The history contains the dots of all writes
/// that are known, so a dot in the history without a value belongs to a write that was replaced.
/// That is all [`merge`](Self::merge) needs to know:
///
/// ```text
///   actor   counter   values                  the history is {1:4, 2:1}
///     1        4      4: "x"   3: "y"         writes 1:1 and 1:2 were replaced
///     2        1                              write 2:1 was replaced
///   no dot            "z"
/// ```
///
/// A client reads the [`values`](Self::values) together with the [`context`](Self::context), and
/// sends the context back with its next write. [`put`](Self::put) replaces the values that the
/// context contains, and keeps the others as siblings.
///
/// The representation is that of Almeida, Baquero, Gonçalves, Preguiça and Fonte, "Scalable and
/// Accurate Causality Tracking for Eventually Consistent Stores" (DAIS 2014), with one difference.
/// There, the values of an actor are always its latest writes without a gap, so their dots follow
/// from their positions. Here, [`retain_latest`](Self::retain_latest) can remove a newer write and
/// keep an older one, so each value stores its counter.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DottedVersions<V> {
    /// Sorted by actor.
    entries: Vec<Entry<V>>,
    /// Values without a dot, sorted, without duplicates.
    anonymous: Vec<V>,
}

/// The known writes of one actor.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Entry<V> {
    actor: ActorId,
    /// Writes 1 to `counter` are known. Never zero.
    counter: u64,
    /// The writes that were not replaced, newest first.
    values: Vec<Dotted<V>>,
}

/// A value and the counter of its dot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Dotted<V> {
    counter: u64,
    value: V,
}

impl<V> Default for DottedVersions<V> {
    fn default() -> Self {
        Self {
            entries: Vec::new(),
            anonymous: Vec::new(),
        }
    }
}

impl<V: Clone + Ord> DottedVersions<V> {
    /// The causal history: what a client that has read these values sends with its next write.
    pub fn context(&self) -> VersionVector {
        VersionVector::from_sorted(self.history())
    }

    /// Stores a write that `actor` accepts from a client with this `context`. Values that the
    /// context contains are replaced; the others were written concurrently, and stay as siblings.
    ///
    /// The value gets the next dot of `actor`, which no other write may use. So `actor` must be the
    /// replica that holds this set, and the set must be its current one. The counter of the dot is
    /// `context().get(actor)` afterwards.
    pub fn put(&mut self, context: &VersionVector, value: V, actor: ActorId) {
        self.merge(&Self::replaced(context));
        let entry = self.entry(actor);
        let next = entry.counter.checked_add(1);
        entry.counter = next.expect("an actor has fewer than 2⁶⁴ events");
        let counter = entry.counter;
        entry.values.insert(0, Dotted { counter, value });
    }

    /// Stores a value without a dot: one that comes from outside, such as an import, where no actor
    /// accepts the write.
    ///
    /// Without a dot nobody can tell whether a context contains the value. It stays until the set
    /// is merged with a strictly newer history. So it can survive a write by a client that has read
    /// it (a false sibling), and it can be lost to a newer history that never contained it. Give a
    /// value a dot, with [`put`](Self::put), wherever a replica can.
    pub fn put_anonymous(&mut self, context: &VersionVector, value: V) {
        self.merge(&Self::replaced(context));
        if let Err(at) = self.anonymous.binary_search(&value) {
            self.anonymous.insert(at, value);
        }
    }

    /// Merges what another replica knows of the key. A value stays if both sets have it, or if one
    /// has it and the other does not know its dot yet. The order of merges matters only to values
    /// without a dot.
    pub fn merge(&mut self, other: &Self) {
        // First, since it compares the histories as they are before the merge.
        self.merge_anonymous(other);
        for theirs in &other.entries {
            match self.position(theirs.actor) {
                Ok(at) => self.entries[at].merge(theirs),
                Err(at) => self.entries.insert(at, theirs.clone()),
            }
        }
    }

    /// The values: by actor, the newest of each first, then those without a dot. Equal sets give
    /// the same order.
    pub fn values(&self) -> Vec<&V> {
        self.iter().map(|(_, value)| value).collect()
    }

    /// The values with their dots, in the order of [`values`](Self::values).
    pub fn iter(&self) -> impl Iterator<Item = (Option<Dot>, &V)> + '_ {
        let dotted = self.entries.iter().flat_map(|entry| {
            let actor = entry.actor;
            entry.values.iter().map(move |dotted| {
                let counter = dotted.counter;
                (Some(Dot { actor, counter }), &dotted.value)
            })
        });
        dotted.chain(self.anonymous.iter().map(|value| (None, value)))
    }

    /// The number of values. More than one is a conflict.
    pub fn sibling_count(&self) -> usize {
        let dotted: usize = self.entries.iter().map(|entry| entry.values.len()).sum();
        dotted + self.anonymous.len()
    }

    /// Whether it holds no value.
    pub fn is_empty(&self) -> bool {
        self.sibling_count() == 0
    }

    /// How the history of this set relates to that of `other`. Values play no part in it.
    pub fn compare(&self, other: &Self) -> Causality {
        compare(self.history(), other.history())
    }

    /// Whether the history of `other` contains this one, and more: this set is outdated.
    pub fn is_before(&self, other: &Self) -> bool {
        self.compare(other) == Causality::Before
    }

    /// Whether this history contains that of `other`.
    pub fn covers(&self, other: &Self) -> bool {
        matches!(self.compare(other), Causality::Equal | Causality::After)
    }

    /// Whether each history contains a write that the other one lacks.
    pub fn is_concurrent(&self, other: &Self) -> bool {
        self.compare(other) == Causality::Concurrent
    }

    /// Whether both have the same history and values with the same dots. Values themselves are not
    /// compared, and those without a dot are ignored.
    pub fn has_same_dots(&self, other: &Self) -> bool {
        let dots = |set: &Self| -> Vec<Option<Dot>> {
            let dots = set.iter().map(|(dot, _)| dot);
            dots.filter(Option::is_some).collect()
        };
        self.history().eq(other.history()) && dots(self) == dots(other)
    }

    /// The greatest value by `order`. Equal ones are told apart by their own order and then by
    /// their dots, so that all replicas choose the same.
    pub fn last(&self, order: impl Fn(&V, &V) -> Ordering) -> Option<&V> {
        self.latest(order).map(|(_, value)| value)
    }

    /// Keeps only the [`last`](Self::last) value by `order`, such as that of timestamps: *last
    /// write wins*. The history stays, so the discarded values don't return with the next merge.
    ///
    /// A write must be greater than those that it replaced, as it is by Lamport or hybrid
    /// timestamps. By wall clocks it may not be. Suppose that c replaced a, although a > b > c. One
    /// replica discards b in favour of a, another one discards c in favour of b, and a merge of the
    /// two leaves nothing. So where wall clocks decide, they must decide alone: call
    /// [`put`](Self::put) with an empty context, which replaces nothing.
    pub fn retain_latest(&mut self, order: impl Fn(&V, &V) -> Ordering) {
        let Some((latest, value)) = self.latest(order) else {
            return;
        };
        let value = value.clone();
        for entry in &mut self.entries {
            let actor = entry.actor;
            entry.values.retain(|dotted| {
                let counter = dotted.counter;
                latest == Some(Dot { actor, counter })
            });
        }
        self.anonymous
            .retain(|anonymous| latest.is_none() && *anonymous == value);
    }

    /// Replaces all values by the one that `resolve` makes of them. It has no dot: the client that
    /// resolves a conflict sends the value back to a replica, which gives it one with
    /// [`put`](Self::put). An empty set stays empty.
    pub fn reconcile(&mut self, resolve: impl FnOnce(&[&V]) -> V) {
        if self.is_empty() {
            return;
        }
        let resolved = resolve(&self.values());
        for entry in &mut self.entries {
            entry.values.clear();
        }
        self.anonymous = vec![resolved];
    }

    /// A set that knows the writes of `context`, all of them replaced.
    fn replaced(context: &VersionVector) -> Self {
        let entries = context.iter().map(|(actor, counter)| Entry {
            actor,
            counter,
            values: Vec::new(),
        });
        Self {
            entries: entries.collect(),
            anonymous: Vec::new(),
        }
    }

    fn history(&self) -> impl Iterator<Item = (ActorId, u64)> + '_ {
        self.entries
            .iter()
            .map(|entry| (entry.actor, entry.counter))
    }

    fn latest(&self, order: impl Fn(&V, &V) -> Ordering) -> Option<(Option<Dot>, &V)> {
        self.iter().max_by(|(left_dot, left), (right_dot, right)| {
            order(left, right)
                .then_with(|| left.cmp(right))
                .then_with(|| left_dot.cmp(right_dot))
        })
    }

    fn merge_anonymous(&mut self, other: &Self) {
        if self.anonymous.is_empty() && other.anonymous.is_empty() {
            return;
        }
        match self.compare(other) {
            Causality::After => {}
            Causality::Before => self.anonymous.clone_from(&other.anonymous),
            Causality::Equal | Causality::Concurrent => {
                self.anonymous.extend_from_slice(&other.anonymous);
                self.anonymous.sort();
                self.anonymous.dedup();
            }
        }
    }

    /// The entry of `actor`, which the caller must leave with a counter above zero.
    fn entry(&mut self, actor: ActorId) -> &mut Entry<V> {
        let at = self.position(actor).unwrap_or_else(|at| {
            let unknown = Entry {
                actor,
                counter: 0,
                values: Vec::new(),
            };
            self.entries.insert(at, unknown);
            at
        });
        &mut self.entries[at]
    }

    fn position(&self, actor: ActorId) -> Result<usize, usize> {
        self.entries
            .binary_search_by_key(&actor, |entry| entry.actor)
    }
}

impl<V: Clone> Entry<V> {
    fn merge(&mut self, other: &Self) {
        let is_unknown = |dotted: &&Dotted<V>| dotted.counter > self.counter;
        let new: Vec<Dotted<V>> = other
            .values
            .iter()
            .take_while(is_unknown)
            .cloned()
            .collect();
        self.values
            .retain(|dotted| dotted.counter > other.counter || other.has_value(dotted.counter));
        self.values.splice(..0, new);
        self.counter = self.counter.max(other.counter);
    }

    fn has_value(&self, counter: u64) -> bool {
        // Newest first, so the order is reversed.
        let search = |dotted: &Dotted<V>| counter.cmp(&dotted.counter);
        self.values.binary_search_by(search).is_ok()
    }
}

/// Bytes of an entry in the encoding, without its values.
pub(super) const ENTRY_BYTES: usize = 4 + 8 + 4;

impl DottedVersions<Bytes> {
    /// The length of the encoding.
    pub fn size_bytes(&self) -> usize {
        let dotted = self.entries.iter().flat_map(|entry| &entry.values);
        let dotted_bytes: usize = dotted.map(|dotted| 8 + 4 + dotted.value.len()).sum();
        let anonymous_bytes: usize = self.anonymous.iter().map(|value| 4 + value.len()).sum();
        4 + self.entries.len() * ENTRY_BYTES + dotted_bytes + 4 + anonymous_bytes
    }

    /// Appends the encoding. Integers are little-endian:
    ///
    /// ```text
    ///   u32   number of entries             u32   number of values without a dot
    ///   for each entry:                     for each of them:
    ///     u32   actor                         u32   length of the value
    ///     u64   counter                             the value
    ///     u32   number of values
    ///     for each value, newest first:
    ///       u64   counter
    ///       u32   length of the value
    ///             the value
    /// ```
    pub fn encode(&self, out: &mut Vec<u8>) {
        out.reserve(self.size_bytes());
        push_count(self.entries.len(), out);
        for entry in &self.entries {
            out.extend_from_slice(&entry.actor.0.to_le_bytes());
            out.extend_from_slice(&entry.counter.to_le_bytes());
            push_count(entry.values.len(), out);
            for dotted in &entry.values {
                out.extend_from_slice(&dotted.counter.to_le_bytes());
                push_bytes(&dotted.value, out);
            }
        }
        push_sorted_values(&self.anonymous, out);
    }

    /// Reads what [`encode`](Self::encode) wrote. `bytes` must hold the encoding and nothing else.
    ///
    /// # Errors
    /// If `encode` never writes these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        EncodedVersions::new(bytes).map(Self::from)
    }
}

impl From<EncodedVersions<'_>> for DottedVersions<Bytes> {
    fn from(encoded: EncodedVersions<'_>) -> Self {
        let mut reader = encoded.reader();
        let entries = (0..reader.checked_u32()).map(|_| Entry::read(&mut reader));
        let entries = entries.collect();
        let anonymous =
            (0..reader.checked_u32()).map(|_| Bytes::copy_from_slice(reader.checked_bytes()));
        Self {
            entries,
            anonymous: anonymous.collect(),
        }
    }
}

impl Entry<Bytes> {
    fn read(reader: &mut Reader<'_>) -> Self {
        let (actor, counter) = (ActorId(reader.checked_u32()), reader.checked_u64());
        let values = (0..reader.checked_u32()).map(|_| Dotted {
            counter: reader.checked_u64(),
            value: Bytes::copy_from_slice(reader.checked_bytes()),
        });
        Self {
            actor,
            counter,
            values: values.collect(),
        }
    }
}
