//! What all data types of this folder have in common.

use super::encoding::Encode;

/// A replicated value whose states can be merged in any order, any number of times.
///
/// States are partially ordered: the greater one knows more. Each update makes the state greater,
/// and [`merge`](Self::merge) gives the least state that knows all that both knew. So replicas that
/// know the same updates have equal states, and equal encodings.
///
/// An update returns a *delta*: a small state that holds the update alone. Whoever merges the delta
/// learns of the update, and deltas can be merged with each other before they are sent.
pub trait Mergeable: Default + Encode {
    /// Learns all that `other` knows: the state of another replica, or a delta.
    fn merge(&mut self, other: &Self);

    /// Whether merging `other` would change nothing, because everything in it is known.
    fn covers(&self, other: &Self) -> bool {
        let mut merged = self.clone();
        merged.merge(other);
        merged == *self
    }
}
