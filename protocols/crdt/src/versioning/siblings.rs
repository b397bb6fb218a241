//! Siblings tracked by plain version vectors, as systems did before dotted ones. Both designs fail
//! in a known way.

use bytes::Bytes;

use super::encoding::{
    DecodeError, Reader, push_bytes, push_count, push_sorted_values, read_sorted_values,
};
use super::{ActorId, Causality, VersionVector};

/// The current values of one key, each with a version vector of its own: the design of Dynamo.
///
/// What the vectors can tell depends on who the actors are:
///
/// - *Clients.* The vectors are exact, as long as the context of each write contains the earlier
///   writes of the same client. But they have an entry for each client that ever wrote the key.
///   Removing old entries ([`VersionVector::prune`]) makes false siblings.
/// - *Replicas.* The vectors stay short, but one entry stands for all clients of the replica. A
///   write that a replica accepts always gets a greater vector than the earlier writes there. So it
///   overwrites them, even those that its client had not read.
///
/// [`DottedVersions`](super::DottedVersions) has neither problem.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct VectorVersions<V> {
    /// Sorted by value and then by vector. No vector dominates another.
    versions: Vec<(VersionVector, V)>,
}

impl<V> Default for VectorVersions<V> {
    fn default() -> Self {
        Self {
            versions: Vec::new(),
        }
    }
}

impl<V: Clone + Ord> VectorVersions<V> {
    /// What a client that has read these values sends with its next write: the join of all vectors.
    pub fn context(&self) -> VersionVector {
        let mut context = VersionVector::default();
        for (vector, _) in &self.versions {
            context.join(vector);
        }
        context
    }

    /// Stores a write by `actor` with this `context`. Its vector is the context with the next event
    /// of the actor, and values with smaller vectors are replaced.
    pub fn put(&mut self, context: &VersionVector, value: V, actor: ActorId) {
        let mut vector = context.clone();
        let known = self.context().get(actor).max(context.get(actor));
        vector.set(actor, known);
        vector.increment(actor);
        self.insert(vector, value);
    }

    /// Merges the values of another replica. Values whose vector is smaller than that of another
    /// one are dropped.
    ///
    /// Two different values with equal vectors count as the same version, and the greater value
    /// stays. That happens if an actor uses a counter twice, such as a client that writes to two
    /// replicas and has not read its own first write.
    pub fn merge(&mut self, other: &Self) {
        for (vector, value) in &other.versions {
            self.insert(vector.clone(), value.clone());
        }
    }

    /// The values, sorted.
    pub fn values(&self) -> Vec<&V> {
        self.versions.iter().map(|(_, value)| value).collect()
    }

    /// The number of values. More than one is a conflict.
    pub fn sibling_count(&self) -> usize {
        self.versions.len()
    }

    /// Whether it holds no value.
    pub fn is_empty(&self) -> bool {
        self.versions.is_empty()
    }

    fn insert(&mut self, vector: VersionVector, value: V) {
        let is_outdated = self
            .versions
            .iter()
            .any(|(known, kept)| match known.compare(&vector) {
                Causality::After => true,
                Causality::Equal => *kept >= value,
                Causality::Before | Causality::Concurrent => false,
            });
        if is_outdated {
            return;
        }
        self.versions.retain(|(known, _)| !vector.dominates(known));
        let at = self.versions.partition_point(|(known, kept)| {
            let order = kept
                .cmp(&value)
                .then_with(|| known.iter().cmp(vector.iter()));
            order.is_lt()
        });
        self.versions.insert(at, (vector, value));
    }
}

impl VectorVersions<Bytes> {
    /// Appends the encoding: the number of values (u32), then the [vector](VersionVector::encode),
    /// the length (u32) and the bytes of each.
    pub fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.versions.len(), out);
        for (vector, value) in &self.versions {
            vector.encode(out);
            push_bytes(value, out);
        }
    }

    /// Reads what [`encode`](Self::encode) wrote. `bytes` must hold the encoding and nothing else.
    ///
    /// # Errors
    /// If `encode` never writes these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let count = reader.count(4 + 4)?;
        let mut merged = Self::default();
        for index in 0..count {
            let vector = VersionVector::read(&mut reader)?;
            let value = Bytes::copy_from_slice(reader.bytes()?);
            merged.insert(vector.clone(), value.clone());
            // Otherwise the value or an earlier one is outdated, or they are not sorted.
            let is_last = merged.versions.last() == Some(&(vector, value));
            if merged.versions.len() != index + 1 || !is_last {
                return Err(DecodeError::ValueOutOfOrder);
            }
        }
        reader.finish()?;
        Ok(merged)
    }
}

/// The current values of one key with one version vector for all of them, whose actors are
/// replicas: the design of Riak from 1.0 until it got dotted version vectors.
///
/// No concurrent write is lost. But the vector does not tell which write created which value, so a
/// write replaces either all values or none. A client that has read some of the values, and not the
/// latest, can't replace those: they stay as false siblings of its own write. If two clients keep
/// writing like that, siblings pile up without bound (*sibling explosion*).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SharedVectorVersions<V> {
    vector: VersionVector,
    /// Sorted, without duplicates.
    values: Vec<V>,
}

impl<V> Default for SharedVectorVersions<V> {
    fn default() -> Self {
        Self {
            vector: VersionVector::default(),
            values: Vec::new(),
        }
    }
}

impl<V: Clone + Ord> SharedVectorVersions<V> {
    /// What a client that has read these values sends with its next write.
    pub fn context(&self) -> VersionVector {
        self.vector.clone()
    }

    /// Stores a write that the replica `actor` accepts from a client with this `context`. It
    /// replaces all values if the context contains the whole history of the key, and otherwise
    /// none.
    pub fn put(&mut self, context: &VersionVector, value: V, actor: ActorId) {
        if context.dominates(&self.vector) {
            self.values.clear();
        }
        self.vector.join(context);
        self.vector.increment(actor);
        self.add(value);
    }

    /// Merges the values of another replica: those of the newer vector, or all of them if the
    /// vectors are concurrent.
    pub fn merge(&mut self, other: &Self) {
        match self.vector.compare(&other.vector) {
            Causality::After => {}
            Causality::Before => self.clone_from(other),
            Causality::Equal | Causality::Concurrent => {
                self.vector.join(&other.vector);
                for value in &other.values {
                    self.add(value.clone());
                }
            }
        }
    }

    /// The values, sorted.
    pub fn values(&self) -> Vec<&V> {
        self.values.iter().collect()
    }

    /// The number of values. More than one is a conflict, or looks like one.
    pub fn sibling_count(&self) -> usize {
        self.values.len()
    }

    /// Whether it holds no value.
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    fn add(&mut self, value: V) {
        if let Err(at) = self.values.binary_search(&value) {
            self.values.insert(at, value);
        }
    }
}

impl SharedVectorVersions<Bytes> {
    /// Appends the encoding: the [vector](VersionVector::encode), the number of values (u32), then
    /// the length (u32) and the bytes of each.
    pub fn encode(&self, out: &mut Vec<u8>) {
        self.vector.encode(out);
        push_sorted_values(&self.values, out);
    }

    /// Reads what [`encode`](Self::encode) wrote. `bytes` must hold the encoding and nothing else.
    ///
    /// # Errors
    /// If `encode` never writes these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let vector = VersionVector::read(&mut reader)?;
        let values = read_sorted_values(&mut reader)?;
        reader.finish()?;
        Ok(Self { vector, values })
    }
}
