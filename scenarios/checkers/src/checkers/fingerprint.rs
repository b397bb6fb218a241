//! Fingerprints, which distinguish abbreviated values in a proof.
//!
//! Violation reports omit padding and truncate long values, so two different values could look
//! equal. An abbreviated value is therefore quoted with a fingerprint, as in
//! `"shop-17" (16 bytes, #3fa2c01d77e0)`. Once a witness is complete, [`Fingerprints`] removes the
//! fingerprints that the reader does not need, which is nearly always all of them.
//!
//! The first four digits identify the abbreviation, and the other eight the value.

use std::ops::Range;

use seedbed_text::visible;
use xxhash_rust::xxh3::xxh3_64;

use super::story::{abbreviate, is_long, quote, values};
use crate::history::{History, OperationId, Value};

const BEFORE_DIGITS: &str = " bytes, #";
const DIGITS: usize = 12;
const ABBREVIATION_DIGITS: usize = 4;

/// Returns `abbreviation` followed by the fingerprint of the full `text`.
pub(super) fn append(abbreviation: &str, text: &str) -> String {
    let digits = digits(abbreviation, text);
    format!("{abbreviation} ({}{BEFORE_DIGITS}{digits})", text.len())
}

fn digits(abbreviation: &str, text: &str) -> String {
    let hash = xxh3_64(text.as_bytes()) as u32;
    format!("{}{hash:08x}", abbreviation_id(abbreviation))
}

fn abbreviation_id(abbreviation: &str) -> String {
    format!("{:04x}", xxh3_64(abbreviation.as_bytes()) as u16)
}

/// The set of fingerprints that one witness needs.
#[derive(Default)]
pub(super) struct Fingerprints {
    /// The identifying digits of each abbreviation that stands for more than one value.
    ambiguous: Vec<String>,
    /// The quoted values in which dots typed by a user were mistaken for padding, each paired with
    /// its corrected form.
    restored: Vec<(String, String)>,
}

impl Fingerprints {
    /// Returns whether a line may contain a fingerprint. This cheap test rules out most lines.
    pub(super) fn may_be_in(line: &str) -> bool {
        line.contains('#')
    }

    pub(super) fn of(history: &History, operations: &[OperationId], lines: &[String]) -> Self {
        let mut this = Self::default();
        let mut seen: Vec<String> = lines
            .iter()
            .flat_map(|line| find(line))
            .map(|(_, digits)| digits.to_owned())
            .collect();
        if seen.is_empty() {
            return this;
        }
        for operation in operations.iter().map(|&id| history.operation(id)) {
            for value in values(operation) {
                let (quoted, abbreviation) = (quote(value), abbreviate(value));
                if quoted == abbreviation {
                    seen.push(digits(&abbreviation, &value.to_string()));
                } else if let Value::Text(text) = value
                    && !is_long(text)
                    && operation.show(value) == **text
                {
                    this.restored.push((quoted, visible::quoted(text)));
                }
            }
        }
        seen.sort_unstable();
        seen.dedup();
        seen.iter_mut()
            .for_each(|digits| digits.truncate(ABBREVIATION_DIGITS));
        this.ambiguous = seen
            .windows(2)
            .filter(|pair| pair[0] == pair[1])
            .map(|pair| pair[0].clone())
            .collect();
        this
    }

    pub(super) fn remove_unneeded(&self, line: &str) -> String {
        let line = self
            .restored
            .iter()
            .fold(line.to_owned(), |line, (quoted, whole)| {
                line.replace(quoted, whole)
            });
        let (mut shown, mut copied) = (String::new(), 0);
        for (range, digits) in find(&line) {
            if !self.ambiguous.iter().any(|id| digits.starts_with(id)) {
                shown.push_str(&line[copied..range.start]);
                copied = range.end;
            }
        }
        shown + &line[copied..]
    }
}

/// Iterates over the fingerprints in a line, yielding the range and the digits of each.
fn find(line: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    line.match_indices('#').filter_map(|(hash, _)| {
        let before = line[..=hash]
            .strip_suffix(BEFORE_DIGITS)?
            .trim_end_matches(|c: char| c.is_ascii_digit())
            .strip_suffix(" (")?;
        let end = hash + DIGITS + "#)".len();
        let digits = line.get(hash + 1..end)?.strip_suffix(')')?;
        // Text that only looks like a fingerprint does not follow the abbreviation that it names.
        let mut starts = before.rmatch_indices(['"', '[']);
        starts
            .any(|(at, _)| digits.starts_with(&abbreviation_id(&before[at..])))
            .then_some((before.len()..end, digits))
    })
}
