//! Tests that random edits converge to one text, with every character where it was inserted.

use std::collections::BTreeMap;

use proptest::prelude::*;
use seedbed_test_size as size;

use super::network::{CLIENTS, Network, Step, steps};

/// Finds two characters that appear in opposite orders in two of the texts. All characters are
/// assumed to be distinct.
fn reordered(views: &[String]) -> Option<(char, char)> {
    let mut is_before = BTreeMap::new();
    for view in views {
        let chars: Vec<char> = view.chars().collect();
        for (at, left) in chars.iter().enumerate() {
            for right in &chars[at + 1..] {
                let pair = (*left.min(right), *left.max(right));
                if *is_before.entry(pair).or_insert(left < right) != (left < right) {
                    return Some(pair);
                }
            }
        }
    }
    None
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(128)) })]

    /// Checks that once a user has seen text between two characters, the text stays between them
    /// for all users and at all times. This is the weak list specification of Attiya et al.,
    /// "Specification and Complexity of Collaborative Text Editing" (PODC 2016).
    #[test]
    fn all_clients_converge_and_no_two_characters_ever_trade_places(steps in steps(120)) {
        let mut network = Network::new(usize::MAX);
        for step in &steps {
            network.step(step);
        }
        network.settle();
        let text = network.server.text();
        for client in &network.clients {
            prop_assert_eq!(client.text(), text);
            prop_assert_eq!(client.revision(), network.server.revision());
            prop_assert!(client.is_confirmed());
        }
        let mut characters: Vec<char> = text.chars().collect();
        characters.sort_unstable();
        prop_assert_eq!(characters, network.kept().collect::<Vec<_>>());
        prop_assert_eq!(reordered(&network.views), None);
    }

    /// Uses a history of only a few operations, so that clients frequently receive snapshots.
    #[test]
    fn clients_that_are_older_than_the_history_converge_and_lose_no_typed_text(
        steps in steps(120),
        history_len_max in 0..4_usize,
    ) {
        let mut network = Network::new(history_len_max);
        for step in &steps {
            network.step(step);
        }
        network.settle();
        let text = network.server.text().to_string();
        for client in 0..CLIENTS {
            prop_assert_eq!(network.clients[client].text(), &text);
        }
        for character in network.kept() {
            prop_assert_eq!(text.matches(character).count(), 1, "{} in {}", character, text);
        }
    }

    /// Each user types a word one letter at a time, and all users start at the same position.
    #[test]
    fn words_that_are_typed_at_the_same_place_do_not_mix(steps in steps(120)) {
        let mut network = Network::new(usize::MAX);
        let mut words = vec![String::new(); CLIENTS];
        for step in &steps {
            let Step::Edit { client, .. } = step else {
                network.step(step);
                continue;
            };
            let text = network.clients[*client].text().to_string();
            let position = words[*client].chars().last().map_or(0, |last| {
                let at = text.chars().position(|character| character == last);
                at.expect("nobody deletes") + 1
            });
            network.edit(*client, position, 0, 1);
            let typed = network.clients[*client].text().char(position);
            words[*client].push(typed);
        }
        network.settle();
        let text = network.server.text().to_string();
        for word in &words {
            prop_assert!(text.contains(word), "{} in {}", word, text);
        }
    }
}
