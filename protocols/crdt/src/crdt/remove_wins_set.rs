//! A set in which a remove wins over the adds that it has not seen.

use bytes::Bytes;

use super::dot_map::DotMap;
use super::dot_store::Causal;
use super::dots::Dots;
use super::encoding::{DecodeError, Encode, Reader};
use crate::versioning::{ActorId, VersionVector};

/// A set in which a remove also wins over concurrent adds. It suits permissions and memberships,
/// where wrongly keeping a member is worse than having to add the member again.
///
/// The anomaly is a lost add. A user adds an element and sees it in the set, but the element later
/// disappears, even though nobody removed it after seeing that add.
///
/// The set must remember each remove, because adds that the remove overrides may still be in
/// flight. A removed element therefore occupies space until [`collect`](Self::collect) finds that
/// all replicas have seen the remove, or until the element is added again.
///
/// AntidoteDB provides this type as well as an add-wins set.
pub type RemoveWinsSet = Causal<DotMap<Dots<Mark>>>;

/// The effect of an update on an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mark {
    /// The element was added.
    Added,
    /// The element was removed.
    Removed,
}

impl RemoveWinsSet {
    /// Adds `element` at the replica `actor`, cancelling the removes that the replica has seen.
    pub fn add(&mut self, actor: ActorId, element: &Bytes) -> Self {
        self.mark(actor, element, Mark::Added)
    }

    /// Removes `element` at the replica `actor`. The remove is recorded even if the replica does
    /// not have the element, because another replica may be adding it concurrently.
    pub fn remove(&mut self, actor: ActorId, element: &Bytes) -> Self {
        self.mark(actor, element, Mark::Removed)
    }

    /// Returns whether the set contains `element`.
    pub fn contains(&self, element: &[u8]) -> bool {
        self.store.get(element).is_some_and(is_present)
    }

    /// Returns the elements in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &Bytes> {
        let present = self.store.iter().filter(|(_, marks)| is_present(marks));
        present.map(|(element, _)| element)
    }

    /// Returns the number of removed elements that still occupy space.
    pub fn tombstone_count(&self) -> usize {
        let removed = self.store.iter().filter(|(_, marks)| !is_present(marks));
        removed.count()
    }

    /// Discards the tombstones of `stable` removes. A remove is stable once
    /// none of the adds that it must override can still arrive. If `stable` includes a remove too
    /// early, a late add restores the element.
    ///
    /// The collection is recorded as an ordinary update by the replica `actor`, because any replica
    /// that kept the remove would let it override the next add as well. Returns `None` if there is
    /// nothing to discard. This method requires updates to arrive in causal order, as they do when
    /// whole states are merged. Otherwise, an add made after the collection could reach another
    /// replica before the collection does, and the remove would wrongly override the add there.
    pub fn collect(&mut self, actor: ActorId, stable: &VersionVector) -> Option<Self> {
        // Several replicas may have removed the element, and an add may have seen only one of those
        // removes. The other removes must still override that add.
        let is_stable = |marks: &Dots<Mark>| {
            let mut removes = marks.iter().filter(|(_, mark)| *mark == Mark::Removed);
            !is_present(marks) && removes.all(|(dot, _)| stable.contains(*dot))
        };
        let collected = self.store.iter().filter(|(_, marks)| is_stable(marks));
        let collected: Vec<Bytes> = collected.map(|(element, _)| element.clone()).collect();
        if collected.is_empty() {
            return None;
        }
        Some(self.update(actor, |elements, _| elements.remove_all(&collected)))
    }

    fn mark(&mut self, actor: ActorId, element: &Bytes, mark: Mark) -> Self {
        self.update(actor, |elements, dot| {
            elements.update(element, |marks| marks.replace(dot, mark))
        })
    }
}

fn is_present(marks: &Dots<Mark>) -> bool {
    marks.iter().all(|(_, mark)| *mark == Mark::Added)
}

impl Encode for Mark {
    fn size_bytes(&self) -> usize {
        1
    }

    /// Appends 1 for an add and 0 for a remove.
    fn encode(&self, out: &mut Vec<u8>) {
        out.push(u8::from(*self == Self::Added));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let is_add = reader.flag()?;
        Ok(if is_add { Self::Added } else { Self::Removed })
    }
}
