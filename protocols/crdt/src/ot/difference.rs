//! Computes an operation that turns one text into another when the actual edits are unknown.

use std::hash::Hash;

use imara_diff::{Algorithm, Diff, Hunk, InternedInput};
use ropey::Rope;

use super::TextOperation;
use super::parts::ComponentSlice;

/// The block size for comparing texts. Comparing blocks first is much faster than comparing byte by
/// byte.
const BLOCK_BYTES: usize = 128;

impl TextOperation {
    /// Returns an operation that changes `old` into `new`. Lines that differ are compared word by
    /// word, and words that differ are compared letter by letter.
    ///
    /// The result is only a guess. For example, if "aa" became "aaa", it is impossible to determine
    /// where the third letter was typed.
    pub fn difference(old: &Rope, new: &Rope) -> Self {
        Self::text_difference(&old.to_string(), &new.to_string())
    }

    /// Returns the [`difference`](Self::difference) of two strings.
    pub fn text_difference(old: &str, new: &str) -> Self {
        // Most of the text is usually unchanged, so only the part between the common prefix and
        // suffix is split into lines.
        let differing = Differing::of(old, new, |it| it == '\n');
        let mut operation = Self::default();
        retain(&[differing.before], &mut operation);
        push_changed_lines(differing.old, differing.new, &mut operation);
        operation.trim();
        operation
    }
}

/// Two texts, each split at line or word boundaries into the common prefix, a differing middle part
/// and the common suffix.
struct Differing<'a> {
    before: &'a str,
    old: &'a str,
    new: &'a str,
    after: &'a str,
}

impl<'a> Differing<'a> {
    /// Splits `old` and `new`, using `is_end` to recognise the last character of a line or word.
    fn of(old: &'a str, new: &'a str, is_end: impl Fn(char) -> bool) -> Self {
        let mut prefix = common_prefix_bytes(old.as_bytes(), new.as_bytes());
        while !old.is_char_boundary(prefix) {
            prefix -= 1;
        }
        let before = old[..prefix].trim_end_matches(|it| !is_end(it));
        let (old, new) = (&old[before.len()..], &new[before.len()..]);
        let mut start = old.len() - common_suffix_bytes(old.as_bytes(), new.as_bytes());
        while !old.is_char_boundary(start) {
            start += 1;
        }
        // The common suffix may start in the middle of a line or word that differs between the two
        // texts, so skip to the end of that line or word.
        let after = old[start..].split_once(is_end).map_or("", |it| it.1);
        Self {
            before,
            old: &old[..old.len() - after.len()],
            new: &new[..new.len() - after.len()],
            after,
        }
    }
}

fn common_prefix_bytes(left: &[u8], right: &[u8]) -> usize {
    let blocks = left.chunks(BLOCK_BYTES).zip(right.chunks(BLOCK_BYTES));
    let equal = blocks.take_while(|(left, right)| left == right).count();
    let start = (equal * BLOCK_BYTES).min(left.len()).min(right.len());
    let bytes = left[start..].iter().zip(&right[start..]);
    start + bytes.take_while(|(left, right)| left == right).count()
}

fn common_suffix_bytes(left: &[u8], right: &[u8]) -> usize {
    let blocks = left.rchunks(BLOCK_BYTES).zip(right.rchunks(BLOCK_BYTES));
    let equal = blocks.take_while(|(left, right)| left == right).count();
    let len = (equal * BLOCK_BYTES).min(left.len()).min(right.len());
    let bytes = left[..left.len() - len].iter().rev();
    let bytes = bytes.zip(right[..right.len() - len].iter().rev());
    len + bytes.take_while(|(left, right)| left == right).count()
}

fn push_changed_lines(old: &str, new: &str, operation: &mut TextOperation) {
    let old: Vec<&str> = old.split_inclusive('\n').collect();
    let new: Vec<&str> = new.split_inclusive('\n').collect();
    push_changes(&old, &new, push_changed_words, operation);
}

fn push_changed_words(old: &str, new: &str, operation: &mut TextOperation) {
    // A single line can be as long as a whole document, so its common prefix and suffix are skipped
    // too.
    let differing = Differing::of(old, new, char::is_whitespace);
    let old: Vec<&str> = differing.old.split_inclusive(char::is_whitespace).collect();
    let new: Vec<&str> = differing.new.split_inclusive(char::is_whitespace).collect();
    retain(&[differing.before], operation);
    push_changes(&old, &new, push_changed_letters, operation);
    retain(&[differing.after], operation);
}

/// Appends the components that turn the lines or words in `old` into those in `new`. `push_changed`
/// is called to compare the ranges that differ.
fn push_changes(
    old: &[&str],
    new: &[&str],
    push_changed: fn(&str, &str, &mut TextOperation),
    operation: &mut TextOperation,
) {
    // Most edits change a single line, or only add words.
    if old.is_empty() != new.is_empty() || matches!((old, new), ([old], [new]) if old != new) {
        return push_changed(&old.concat(), &new.concat(), operation);
    }
    let mut position = 0;
    for hunk in hunks(old, new, Algorithm::Histogram) {
        let start = hunk.before.start as usize;
        retain(&old[position..start], operation);
        position = hunk.before.end as usize;
        let new = &new[hunk.after.start as usize..hunk.after.end as usize];
        push_changed(&old[start..position].concat(), &new.concat(), operation);
    }
    retain(&old[position..], operation);
}

fn push_changed_letters(old: &str, new: &str, operation: &mut TextOperation) {
    if old.is_empty() || new.is_empty() {
        operation.push(ComponentSlice::Insert(new));
        operation.push(ComponentSlice::Delete(old.chars().count()));
        return;
    }
    let old: Vec<char> = old.chars().collect();
    let new: Vec<char> = new.chars().collect();
    let mut position = 0;
    for hunk in joined(hunks(&old, &new, Algorithm::Myers)) {
        operation.push(ComponentSlice::Retain(
            (hunk.before.start - position) as usize,
        ));
        let inserted = &new[hunk.after.start as usize..hunk.after.end as usize];
        operation.push(ComponentSlice::Insert(&String::from_iter(inserted)));
        operation.push(ComponentSlice::Delete(hunk.before.len()));
        position = hunk.before.end;
    }
    operation.push(ComponentSlice::Retain(old.len() - position as usize));
}

fn hunks<T: Copy + Default + Eq + Hash>(old: &[T], new: &[T], algorithm: Algorithm) -> Vec<Hunk> {
    let mut input = InternedInput::default();
    input.reserve(old.len() as u32, new.len() as u32);
    input.update_before(old.iter().copied());
    input.update_after(new.iter().copied());
    Diff::compute(algorithm, &input).hunks().collect()
}

/// Merges neighbouring changes if the gap between them is shorter than both changes. Such short
/// matches are usually letters that different words share by coincidence.
fn joined(hunks: Vec<Hunk>) -> Vec<Hunk> {
    let len = |hunk: &Hunk| hunk.before.len().max(hunk.after.len());
    let mut joined: Vec<Hunk> = Vec::with_capacity(hunks.len());
    for hunk in hunks {
        match joined.last_mut() {
            Some(last)
                if (last.before.end..hunk.before.start).len() < len(last).min(len(&hunk)) =>
            {
                last.before.end = hunk.before.end;
                last.after.end = hunk.after.end;
            }
            _ => joined.push(hunk),
        }
    }
    joined
}

fn retain(kept: &[&str], operation: &mut TextOperation) {
    let count = kept.iter().map(|text| text.chars().count()).sum();
    operation.push(ComponentSlice::Retain(count));
}
