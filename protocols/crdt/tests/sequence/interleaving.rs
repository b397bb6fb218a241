//! Tests of how text is interleaved when two users type at the same position concurrently.

use proptest::prelude::*;
use seedbed_test_size as size;

use super::{ActorId, Document, InsertionOrder};

/// Simulates two users typing between the same pair of brackets, then merges their edits. Each
/// user's input is a list of positions and characters.
fn write_concurrently(order: InsertionOrder, texts: [&[(usize, char)]; 2]) -> String {
    let mut start = Document::new(order);
    start.edit(ActorId(0), 0, 0, "[]").expect("an empty text");
    let [first, second] = [1, 2].map(|actor| {
        let mut document = start.clone();
        for (position, character) in texts[actor as usize - 1] {
            let text = character.to_string();
            let edited = document.edit(ActorId(actor), position + 1, 0, &text);
            edited.expect("the position exists");
        }
        document
    });
    let (mut one, mut other) = (first.clone(), second.clone());
    one.merge(&second).expect("nothing was collected");
    other.merge(&first).expect("nothing was collected");
    assert_eq!(one, other);
    assert_eq!(one.text(), other.text());
    one.text()
}

fn forward(text: &str) -> Vec<(usize, char)> {
    text.chars().enumerate().collect()
}

/// Returns the insertions that type `text` backwards, by prepending each character.
fn backward(text: &str) -> Vec<(usize, char)> {
    text.chars().rev().map(|character| (0, character)).collect()
}

#[test]
fn rga_interleaves_texts_that_are_written_backward() {
    let (first, second) = (backward("milk"), backward("eggs"));
    let text = write_concurrently(InsertionOrder::Rga, [&first, &second]);
    assert_eq!(text, "[emgiglsk]");
    let (first, second) = (forward("milk"), forward("eggs"));
    let text = write_concurrently(InsertionOrder::Rga, [&first, &second]);
    assert_eq!(text, "[eggsmilk]");
}

#[test]
fn fugue_keeps_texts_together_that_are_written_backward() {
    for write in [forward, backward] {
        let (first, second) = (write("milk"), write("eggs"));
        let text = write_concurrently(InsertionOrder::Fugue, [&first, &second]);
        assert_eq!(text, "[milkeggs]");
    }
}

/// Generates insertions that put each character at a random position among the earlier ones.
fn writing(characters: &'static str) -> impl Strategy<Value = Vec<(usize, char)>> {
    let positions = prop::collection::vec(any::<prop::sample::Index>(), 1..characters.len());
    positions.prop_map(|positions| {
        let characters = characters.chars().enumerate();
        let written = characters.zip(positions);
        let written = written.map(|((count, character), at)| (at.index(count + 1), character));
        written.collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(128)) })]

    #[test]
    fn fugue_never_interleaves_what_two_users_write(
        first in writing("abcdefgh"),
        second in writing("ABCDEFGH"),
    ) {
        let text = write_concurrently(InsertionOrder::Fugue, [&first, &second]);
        let is_first = |character: char| character.is_ascii_lowercase();
        let written: Vec<char> = text.trim_matches(['[', ']']).chars().collect();
        let changes = written.windows(2).filter(|pair| is_first(pair[0]) != is_first(pair[1]));
        prop_assert_eq!(changes.count(), 1, "{}", text);
    }
}
