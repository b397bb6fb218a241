//! Measures a text that several clients typed into, counting how many of their words survive and
//! whether consecutive words stay together.
//!
//! Every word is unique, so it can be found in the final text. A word *counts* if a write that
//! contained it was acknowledged. It is *kept* if the final text contains it exactly once and
//! intact. Two words that a client typed consecutively are meant to stay adjacent, and such a pair
//! is *together* if nothing has come between them. A merge strategy is assessed both on the words
//! kept and on the pairs that stay together, because keeping every word is easy if words may be
//! placed anywhere.

use seedbed_ordered::{SortedMap, SortedSet};
use xxhash_rust::xxh3::xxh3_64;

use crate::checkers::FinalState;
use crate::history::{Function, History, Operation, Value};

/// Statistics on how well typed words survived.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Typing {
    /// The number of words that were typed and acknowledged.
    pub words: u64,
    /// The number of acknowledged words that occur exactly once in the final text.
    pub kept: u64,
    /// The number of pairs of words that one client typed consecutively.
    pub pairs: u64,
    /// The number of pairs whose words are still adjacent.
    pub together: u64,
}

/// Measures the texts written by the typing workloads named in `loads`. Returns `None` if there is
/// no such workload, if the replicas did not settle, or if the replicas disagree on a text.
pub fn typing(history: &History, state: &FinalState, loads: &[&str]) -> Option<Typing> {
    let mut typing = Typing::default();
    for word in typed_words(history, state, loads)? {
        typing.words += 1;
        typing.kept += u64::from(word.copies == 1);
        typing.pairs += u64::from(word.follows_previous.is_some());
        typing.together += u64::from(word.follows_previous == Some(true));
    }
    Some(typing)
}

/// Returns the number of acknowledged words that are missing at the end, or `None` whenever
/// [`typing`] returns `None`. Each missing word is an update that a client overwrote without having
/// seen it. Texts that are also updated from outside these workloads are not counted, because their
/// words may have been removed deliberately.
pub fn lost_words(history: &History, state: &FinalState, loads: &[&str]) -> Option<u64> {
    let words = typed_words(history, state, loads)?;
    let updated_otherwise: SortedSet<&str> = history
        .operations()
        .filter(|it| it.is_update() && typed(it, loads).is_none())
        .map(|it| &*it.key)
        .collect();
    let is_lost = |word: &&TypedWord<'_>| word.copies == 0 && !updated_otherwise.contains(word.key);
    Some(words.iter().filter(is_lost).count() as u64)
}

/// The final state of an acknowledged word.
struct TypedWord<'a> {
    key: &'a str,
    /// The number of times that the word occurs in the final text.
    copies: u64,
    /// Whether the word still follows its predecessor, or `None` if the predecessor was not typed
    /// by the same client.
    follows_previous: Option<bool>,
}

/// A word after its hash, which decides most comparisons.
type Word<'a> = (u64, &'a str);

fn words_of(text: &str) -> impl Iterator<Item = Word<'_>> + Clone {
    text.split_whitespace()
        .map(|it| (xxh3_64(it.as_bytes()), it))
}

/// The words in the final value of a key. If there are siblings, each word is counted in the
/// sibling that has the most copies of it.
#[derive(Default)]
struct FinalText<'a> {
    copies: SortedMap<Word<'a>, u64>,
    neighbours: SortedSet<(Word<'a>, Word<'a>)>,
}

impl<'a> FinalText<'a> {
    /// Collects the final words of `key`, or returns `None` if its replicas disagree.
    fn of(state: &'a FinalState, key: &'a str) -> Option<Self> {
        let mut held = state.values_of(key);
        let value = held.next()?;
        if held.any(|other| other != value) {
            return None;
        }
        let siblings = value.map_or(&[][..], |it| {
            it.as_list().unwrap_or(std::slice::from_ref(it))
        });
        let mut this = Self::default();
        for text in siblings.iter().filter_map(Value::as_text) {
            let mut copies: SortedMap<Word<'_>, u64> = SortedMap::new();
            for word in words_of(text) {
                *copies.entry(word).or_default() += 1;
            }
            for (word, count) in copies {
                let most = this.copies.entry(word).or_default();
                *most = count.max(*most);
            }
            let words = words_of(text);
            this.neighbours.extend(words.clone().zip(words.skip(1)));
        }
        Some(this)
    }
}

fn typed_words<'a>(
    history: &'a History,
    state: &'a FinalState,
    loads: &[&str],
) -> Option<Vec<TypedWord<'a>>> {
    if loads.is_empty() || state.unsettled.is_some() || state.replicas.is_empty() {
        return None;
    }
    let mut finals: SortedMap<&str, FinalText<'_>> = SortedMap::new();
    // The session that typed each word, and whether the word has been counted.
    let mut authors: SortedMap<Word<'_>, (u32, bool)> = SortedMap::new();
    // The last acknowledged text for each session and key. All of its words have already been
    // processed.
    let mut acknowledged: SortedMap<(u32, &str), &str> = SortedMap::new();
    let mut words = Vec::new();
    for (operation, text) in history.operations().filter_map(|it| typed(it, loads)) {
        let (key, session) = (&*operation.key, operation.session.0);
        if !finals.contains_key(key) {
            let text = FinalText::of(state, key)?;
            finals.insert(key, text);
        }
        let found = &finals[key];
        let earlier = acknowledged.entry((session, key)).or_default();
        let changed = changed_part(earlier, text);
        if operation.is_ok() {
            *earlier = text;
        }
        let mut own_previous = None;
        for word in words_of(changed) {
            let (author, is_counted) = authors.entry(word).or_insert((session, false));
            let is_own = *author == session;
            if is_own && operation.is_ok() && !*is_counted {
                *is_counted = true;
                words.push(TypedWord {
                    key,
                    copies: found.copies.get(&word).copied().unwrap_or(0),
                    follows_previous: own_previous
                        .map(|previous| found.neighbours.contains(&(previous, word))),
                });
            }
            own_previous = is_own.then_some(word);
        }
    }
    Some(words)
}

/// Returns the part of `text` that contains all the words that are not in `earlier`, plus the word
/// just before them.
fn changed_part<'a>(earlier: &str, text: &'a str) -> &'a str {
    let is_same = |(one, other): &(u8, u8)| one == other;
    let prefix = earlier.bytes().zip(text.bytes()).take_while(is_same);
    let suffix = earlier.bytes().rev().zip(text.bytes().rev());
    let (prefix, suffix) = (prefix.count(), suffix.take_while(is_same).count());
    let word_start = |end: usize| {
        let space = text.as_bytes()[..end].iter().rposition(|it| *it == b' ');
        space.map_or(0, |at| at + 1)
    };
    let start = word_start(text[..word_start(prefix)].trim_end().len());
    let rest = &text.as_bytes()[text.len() - suffix..];
    let space = rest.iter().position(|it| *it == b' ');
    let end = text.len() - space.map_or(0, |at| suffix - at);
    &text[start..end.max(start)]
}

/// Returns the operation and the text that it writes, if the operation is a write from one of the
/// workloads in `loads`.
fn typed<'a>(operation: &'a Operation, loads: &[&str]) -> Option<(&'a Operation, &'a str)> {
    let Function::Write(text) = &operation.function else {
        return None;
    };
    let text = text.as_text().filter(|_| loads.contains(&&*operation.load));
    Some((operation, text?))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::checkers::ReplicaContents;
    use crate::history::sketch::{Sketch, write};

    #[test]
    fn only_the_words_around_a_change_are_examined() {
        let many: String = (0..1_000).map(|number| format!("w-{number} ")).collect();
        let typed = many.replace("w-500 ", "w-500 new ");
        assert_eq!(changed_part(&many, &typed), "w-500 new");
        assert_eq!(changed_part(&many, &many), "");
        assert_eq!(changed_part("", "a b "), "a b ");
        assert_eq!(changed_part("a b c", "a b cd"), "b cd");
        assert_eq!(changed_part("b c", "ab c"), "ab");
        assert_eq!(changed_part("x  é y", "x  è y"), "x  è");
    }

    #[test]
    fn words_are_kept_if_they_are_there_once_and_together_if_nothing_comes_between() {
        let mut sketch = Sketch::new();
        for (client, text) in [
            (0, "a-1"),
            (0, "a-1 a-2"),
            (1, "a-1 b-1 a-2"),
            (1, "a-1 b-1 b-2 a-2"),
            (0, "a-1 a-2 a-3"),
        ] {
            sketch.does(client, write(text));
        }
        let load = &*sketch.history.operations().next().expect("a write").load;
        let in_the_end = |text: &str| {
            let replica = ReplicaContents {
                contents: Arc::new([(Arc::from("x"), text.into())].into()),
                ..ReplicaContents::default()
            };
            let state = FinalState {
                replicas: vec![replica.clone(), replica],
                ..FinalState::default()
            };
            let typing = typing(&sketch.history, &state, &[load]).expect("a load types");
            assert_eq!((typing.words, typing.pairs), (5, 3));
            (typing.kept, typing.together)
        };
        assert_eq!(in_the_end("a-1 a-2 a-3 b-1 b-2"), (5, 3));
        assert_eq!(in_the_end("a-1 b-1 b-2 a-2 a-3"), (5, 2));
        assert_eq!(in_the_end("a-1 a-2 a-3 a-2"), (2, 2));
        assert_eq!(in_the_end(""), (0, 0));
        assert_eq!(typing(&sketch.history, &FinalState::default(), &[]), None);
    }
}
