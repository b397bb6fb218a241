//! The trait shared by all data types in this folder.

use super::encoding::Encode;

/// A replicated value whose states can be merged in any order, any number of times.
///
/// States are partially ordered, and a greater state includes more updates. Each update makes the
/// state greater, and [`merge`](Self::merge) produces the least state that includes the updates of
/// both inputs. Replicas that have seen the same updates therefore have equal states and equal
/// encodings.
///
/// An update returns a *delta*, a small state that contains only that update. A replica applies the
/// update by merging the delta. Deltas can also be merged with each other before they are sent.
pub trait Mergeable: Default + Encode {
    /// Merges `other`, which is another replica's state or a delta, into this state.
    fn merge(&mut self, other: &Self);

    /// Returns whether this state already includes everything in `other`, so that merging would
    /// have no effect.
    fn covers(&self, other: &Self) -> bool {
        let mut merged = self.clone();
        merged.merge(other);
        merged == *self
    }
}
