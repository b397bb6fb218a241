//! The observed-remove set without tombstones.

use bytes::Bytes;

use super::dot_map::DotMap;
use super::dot_store::{Causal, Change};
use super::dots::Dots;
use crate::versioning::{ActorId, Dot};

/// An observed-remove set (OR-set), in which a remove cancels the adds that it has seen. It suits
/// shopping carts, tags and group membership.
///
/// If one replica removes an element while another adds it, the element stays (*add wins*). This
/// rule is also the type's anomaly. A member that was deliberately removed can reappear because
/// another user added it concurrently.
///
/// The set has no tombstones. A dot that is in the context but belongs to no element has been
/// removed (Bieniusa et al., "An optimized conflict-free replicated set", 2012). The set's size
/// therefore depends on its current elements, regardless of how many were removed.
/// [`TombstoneSet`](super::TombstoneSet) is the older design.
///
/// The sets of Riak and Redis Enterprise and Akka's `ORSet` are of this type.
pub type AddWinsSet = Causal<AddWinsElements>;

/// The elements of an [`AddWinsSet`]. Each element is stored with the dots of its adds that have
/// not been cancelled by a remove.
pub type AddWinsElements = DotMap<Dots<()>>;

impl AddWinsSet {
    /// Adds `element` at the replica `actor`.
    pub fn add(&mut self, actor: ActorId, element: &Bytes) -> Self {
        self.update(actor, |elements, dot| elements.add(element, dot))
    }

    /// Removes `element` at the replica `actor`, cancelling all adds of the element that the
    /// replica has seen.
    pub fn remove(&mut self, actor: ActorId, element: &[u8]) -> Self {
        self.update(actor, |elements, _| elements.remove_all(&[element]))
    }

    /// Returns the elements of the set.
    pub fn elements(&self) -> &AddWinsElements {
        &self.store
    }
}

impl AddWinsElements {
    /// Returns whether the set contains `element`.
    pub fn contains(&self, element: &[u8]) -> bool {
        self.get(element).is_some()
    }

    pub(super) fn add(&mut self, element: &Bytes, dot: Dot) -> Change<Self> {
        self.update(element, |adds| adds.replace(dot, ()))
    }
}
