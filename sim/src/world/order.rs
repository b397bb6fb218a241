//! Puts messages in order, with a sort that is compiled once for all protocols.
//!
//! The standard sort is large, and is compiled anew for each type of message and each call.

use crate::{EventId, Instant};

/// Sorts messages by the events that sent them. The sort is stable.
pub(super) fn by_sending<T>(messages: &mut [T], sent_by: fn(&T) -> EventId) {
    by_arrival(messages, |it| (Instant::ZERO, sent_by(it)));
}

/// Sorts messages by their time of arrival, and then like [`by_sending`].
pub(super) fn by_arrival<T>(messages: &mut [T], key: impl Fn(&T) -> (Instant, EventId)) {
    let mut keys = Vec::with_capacity(messages.len());
    for message in &*messages {
        keys.push((key(message), keys.len()));
    }
    for (one, other) in swaps(keys) {
        messages.swap(one, other);
    }
}

/// Returns the swaps that sort a list, given the key and the index of each item.
fn swaps(mut sources: Vec<((Instant, EventId), usize)>) -> Vec<(usize, usize)> {
    sources.sort_unstable();
    let mut swaps = Vec::new();
    for start in 0..sources.len() {
        // Follow one cycle of the permutation, and mark each of its places as done.
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut sources[place].1, place);
            if source == start {
                break;
            }
            swaps.push((place, source));
            place = source;
        }
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn the_order_is_that_of_a_stable_sort(events in proptest::collection::vec(0..9_u64, 0..40)) {
            let mut messages = Vec::from_iter(events.into_iter().map(EventId).enumerate());
            let mut expected = messages.clone();
            expected.sort_by_key(|it| it.1);
            by_sending(&mut messages, |it| it.1);
            assert_eq!(messages, expected);
        }
    }
}
