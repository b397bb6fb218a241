//! Remembers the hashes of long messages that a node sends repeatedly, so that the digest hashes
//! each only once.

use crate::trace::stable_hash;
use crate::{NodeId, Payload};

/// For each receiver, the last message that had a [`Payload::shared_address`], with its hash.
/// Keeping the message keeps its address from being reused.
#[derive(Clone, Debug)]
pub(super) struct Resent<M>(Vec<(NodeId, M, u64)>);

impl<M: Payload> Resent<M> {
    pub(super) fn new() -> Self {
        Self(Vec::new())
    }

    /// Returns the stable hash of a message that is being sent to `to`.
    #[inline]
    pub(super) fn hash(&mut self, to: NodeId, message: &M) -> u64 {
        match message.shared_address() {
            None => stable_hash(message),
            address => self.hash_shared(to, message, address),
        }
    }

    fn hash_shared(&mut self, to: NodeId, message: &M, address: Option<usize>) -> u64 {
        if let Some((.., hash)) = self.0.iter().find(|it| it.1.shared_address() == address) {
            return *hash;
        }
        let hash = stable_hash(message);
        self.0.retain(|it| it.0 != to);
        self.0.push((to, message.clone(), hash));
        hash
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{Datum, Kind};

    #[derive(Clone, Debug, Hash)]
    struct Shared(Arc<u64>);

    impl Datum for Shared {
        fn kind(&self) -> Kind {
            Kind("shared")
        }
    }

    impl Payload for Shared {
        fn size_bytes(&self) -> u32 {
            8
        }

        fn shared_address(&self) -> Option<usize> {
            Some(Arc::as_ptr(&self.0).addr())
        }
    }

    #[test]
    fn hashes_stay_right_when_messages_are_freed_and_one_is_kept_per_receiver() {
        let mut resent = Resent::new();
        for number in 0..100 {
            let message = Shared(Arc::new(number));
            for to in [number % 3, 0, 1] {
                let hash = resent.hash(NodeId(to as u32), &message);
                assert_eq!(hash, stable_hash(&message));
            }
        }
        assert_eq!(resent.0.len(), 3);
    }
}
