//! Two designs that track siblings with plain version vectors, as systems did before dotted version
//! vectors were introduced. Both designs have known flaws.

use bytes::Bytes;

use super::encoding::{
    DecodeError, Reader, push_bytes, push_count, push_sorted_values, read_sorted_values,
};
use super::{ActorId, Causality, VersionVector};

/// The current values of one key, each with its own version vector, as in Dynamo.
///
/// The accuracy of the vectors depends on the choice of actors:
///
/// - *Clients.* The vectors are exact, provided that the context of each write includes the same
///   client's earlier writes. However, they have an entry for every client that has ever written
///   the key, and removing old entries ([`VersionVector::prune`]) creates false siblings.
/// - *Replicas.* The vectors stay short, but one entry represents all of a replica's clients. A
///   write always gets a greater vector than the earlier writes on the same replica. It therefore
///   overwrites them, even those that its client had not read.
///
/// [`DottedVersions`](super::DottedVersions) has neither problem.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct VectorVersions<V> {
    /// The versions, sorted by value and then by vector. No vector dominates another.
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
    /// Returns the context that a client sends with its next write after reading these values. This
    /// is the join of all the vectors.
    pub fn context(&self) -> VersionVector {
        let mut context = VersionVector::default();
        for (vector, _) in &self.versions {
            context.join(vector);
        }
        context
    }

    /// Stores a write by `actor` with the given `context`. The write's vector is the context plus
    /// the actor's next event. The write replaces any values with smaller vectors.
    pub fn put(&mut self, context: &VersionVector, value: V, actor: ActorId) {
        let mut vector = context.clone();
        let known = self.context().get(actor).max(context.get(actor));
        vector.set(actor, known);
        vector.increment(actor);
        self.insert(vector, value);
    }

    /// Merges in the values of another replica. A value is dropped if its vector is smaller than
    /// another value's.
    ///
    /// Two different values with equal vectors count as the same version, and the greater value is
    /// kept. This happens if an actor reuses a counter, for example when a client writes to two
    /// replicas without having read its own first write.
    pub fn merge(&mut self, other: &Self) {
        for (vector, value) in &other.versions {
            self.insert(vector.clone(), value.clone());
        }
    }

    /// Returns the values, sorted.
    pub fn values(&self) -> Vec<&V> {
        self.versions.iter().map(|(_, value)| value).collect()
    }

    /// Returns whether there are no values.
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
    /// Appends the encoding, which is the number of values (u32) followed by each value's
    /// [vector](VersionVector::encode), length (u32) and bytes.
    pub fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.versions.len(), out);
        for (vector, value) in &self.versions {
            vector.encode(out);
            push_bytes(value, out);
        }
    }

    /// Decodes the output of [`encode`](Self::encode). `bytes` must contain exactly one encoding.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let count = reader.count(4 + 4)?;
        let mut merged = Self::default();
        for index in 0..count {
            let vector = VersionVector::read(&mut reader)?;
            let value = Bytes::copy_from_slice(reader.bytes()?);
            merged.insert(vector.clone(), value.clone());
            // The new value must end up last and replace nothing. Otherwise, the input is unsorted
            // or contains an outdated value.
            let is_last = merged.versions.last() == Some(&(vector, value));
            if merged.versions.len() != index + 1 || !is_last {
                return Err(DecodeError::ValueOutOfOrder);
            }
        }
        reader.finish()?;
        Ok(merged)
    }
}

/// The current values of one key, with a single shared version vector whose actors are replicas.
/// Riak used this design from version 1.0 until it adopted dotted version vectors.
///
/// No concurrent write is lost. However, the vector does not record which write created which
/// value, so a write replaces either all values or none. A client that has read some values but not
/// the latest cannot replace any of them, and they remain as false siblings of its write. If two
/// clients keep writing in this way, siblings accumulate without bound (*sibling explosion*).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SharedVectorVersions<V> {
    vector: VersionVector,
    /// The values, sorted and without duplicates.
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
    /// Returns the context that a client sends with its next write after reading these values.
    pub fn context(&self) -> VersionVector {
        self.vector.clone()
    }

    /// Stores a write that the replica `actor` accepts from a client with the given `context`. The
    /// write replaces all values if the context covers the key's whole history, and none otherwise.
    pub fn put(&mut self, context: &VersionVector, value: V, actor: ActorId) {
        if context.dominates(&self.vector) {
            self.values.clear();
        }
        self.vector.join(context);
        self.vector.increment(actor);
        self.add(value);
    }

    /// Merges in the values of another replica. The values with the newer vector are kept, or all
    /// values if the vectors are concurrent.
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

    /// Returns the values, sorted.
    pub fn values(&self) -> Vec<&V> {
        self.values.iter().collect()
    }

    /// Returns the number of values. More than one value indicates a conflict, which may be real or
    /// only apparent.
    pub fn sibling_count(&self) -> usize {
        self.values.len()
    }

    /// Returns whether there are no values.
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
    /// Appends the encoding, which is the [vector](VersionVector::encode) and the number of values
    /// (u32), followed by each value's length (u32) and bytes.
    pub fn encode(&self, out: &mut Vec<u8>) {
        self.vector.encode(out);
        push_sorted_values(&self.values, out);
    }

    /// Decodes the output of [`encode`](Self::encode). `bytes` must contain exactly one encoding.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let vector = VersionVector::read(&mut reader)?;
        let values = read_sorted_values(&mut reader)?;
        reader.finish()?;
        Ok(Self { vector, values })
    }
}
