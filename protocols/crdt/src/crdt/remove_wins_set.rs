//! The set in which a remove beats the adds that it has not seen.

use bytes::Bytes;

use super::dot_map::DotMap;
use super::dot_store::Causal;
use super::dots::Dots;
use super::encoding::{DecodeError, Encode, Reader};
use crate::versioning::{ActorId, VersionVector};

/// A set in which a remove also beats concurrent adds: for permissions and memberships, where it is
/// worse to keep somebody than to have to add them again.
///
/// Its anomaly is a lost add: a user adds an element, sees it, and it disappears without anybody
/// having seen and removed it.
///
/// A remove must be remembered, since adds that it beats can still be on their way. So a removed
/// element takes space until [`collect`](Self::collect) finds that all replicas know of the remove,
/// or until somebody adds it again.
///
/// AntidoteDB has it, beside a set in which adds win.
pub type RemoveWinsSet = Causal<DotMap<Dots<Mark>>>;

/// What an update said of an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mark {
    /// The element was added.
    Added,
    /// The element was removed.
    Removed,
}

impl RemoveWinsSet {
    /// Adds `element` at the replica `actor`. It cancels the removes that the replica knows.
    pub fn add(&mut self, actor: ActorId, element: &Bytes) -> Self {
        self.mark(actor, element, Mark::Added)
    }

    /// Removes `element` at the replica `actor`, even if the replica doesn't have it: another one
    /// may be adding it.
    pub fn remove(&mut self, actor: ActorId, element: &Bytes) -> Self {
        self.mark(actor, element, Mark::Removed)
    }

    /// Whether it has the element.
    pub fn contains(&self, element: &[u8]) -> bool {
        self.store.get(element).is_some_and(is_present)
    }

    /// The elements, sorted.
    pub fn iter(&self) -> impl Iterator<Item = &Bytes> {
        let present = self.store.iter().filter(|(_, marks)| is_present(marks));
        present.map(|(element, _)| element)
    }

    /// The number of removed elements that take space.
    pub fn tombstone_count(&self) -> usize {
        let removed = self.store.iter().filter(|(_, marks)| !is_present(marks));
        removed.count()
    }

    /// Forgets removed elements whose remove is [`stable`](super::Stability): no add that it must
    /// beat can still arrive. If `stable` claims more than that, such an add brings the element
    /// back.
    ///
    /// That is an update like any other, by the replica `actor`: replicas that still had the remove
    /// would let it beat the next add, too. Returns `None` if there is nothing to forget. Updates
    /// must arrive in causal order where this is used, as they do in whole states. Otherwise an add
    /// that follows the collection at one replica can come before it at another one, which then
    /// takes it for one that the remove beats.
    pub fn collect(&mut self, actor: ActorId, stable: &VersionVector) -> Option<Self> {
        // Several replicas may have removed the element, and an add can know of one of the removes
        // alone. The others must still beat it.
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
