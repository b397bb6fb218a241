//! The observed-remove set without tombstones.

use bytes::Bytes;

use super::dot_map::DotMap;
use super::dot_store::{Causal, Change};
use super::dots::Dots;
use crate::versioning::{ActorId, Dot};

/// A set whose removes take away the adds that they have seen (OR-set): for shopping carts, tags or
/// the members of a group.
///
/// If one replica removes an element while another one adds it, the element stays: *add wins*. That
/// is also its anomaly. Who removes a member for good reason can find it back, because somebody
/// added it again at the same time.
///
/// It has no tombstones: a dot that the context contains, and that no element has, was removed
/// (Bieniusa and others, "An optimized conflict-free replicated set", 2012). Its size is that of its
/// elements, whatever was removed. [`TombstoneSet`](super::TombstoneSet) is the older design.
///
/// The sets of Riak and Redis Enterprise and Akka's `ORSet` are of this type.
pub type AddWinsSet = Causal<AddWinsElements>;

/// The elements of an [`AddWinsSet`], each with the dots of the adds that no remove has seen.
pub type AddWinsElements = DotMap<Dots<()>>;

impl AddWinsSet {
    /// Adds `element` at the replica `actor`.
    pub fn add(&mut self, actor: ActorId, element: &Bytes) -> Self {
        self.update(actor, |elements, dot| elements.add(element, dot))
    }

    /// Removes `element` at the replica `actor`, with all adds that the replica knows.
    pub fn remove(&mut self, actor: ActorId, element: &[u8]) -> Self {
        self.update(actor, |elements, _| elements.remove_all(&[element]))
    }

    /// The elements.
    pub fn elements(&self) -> &AddWinsElements {
        &self.store
    }
}

impl AddWinsElements {
    /// Whether it has the element.
    pub fn contains(&self, element: &[u8]) -> bool {
        self.get(element).is_some()
    }

    pub(super) fn add(&mut self, element: &Bytes, dot: Dot) -> Change<Self> {
        self.update(element, |adds| adds.replace(dot, ()))
    }
}
