//! Fingerprints, which distinguish abbreviated values in a proof.
//!
//! Violation reports omit padding and truncate long values, so two different values could look
//! equal. An abbreviated value is therefore quoted with a fingerprint, as in
//! `"shop-17" (16 bytes, #3fa2c01d77e0)`. Once a witness is complete, [`Fingerprints`] removes the
//! fingerprints that the reader does not need, which is nearly always all of them.
//!
//! The first four digits identify the abbreviation, and the other eight the value.

use seedbed_text::{Part, Text};
use xxhash_rust::xxh3::xxh3_64;

use super::story::{abbreviate, is_long, quote, values};
use crate::history::{History, OperationId, Value};

/// The hashes of an abbreviation and of its value.
type Hashes = (u16, u32);

/// Returns `abbreviation` followed by the fingerprint of the full `text`.
pub(super) fn append(abbreviation: Text, text: &str) -> Text {
    let (short, full) = hashes(&abbreviation, text);
    let exact = format!(" ({} bytes, #{short:04x}{full:08x})", text.len());
    abbreviation + Text::part(Part::Fingerprint(short, full), exact)
}

fn hashes(abbreviation: &str, text: &str) -> Hashes {
    let [short, full] = [abbreviation, text].map(|text| xxh3_64(text.as_bytes()));
    (short as u16, full as u32)
}

/// The set of fingerprints that one witness needs.
#[derive(Default)]
pub(super) struct Fingerprints {
    /// The hash of each abbreviation that stands for more than one value.
    ambiguous: Vec<u16>,
    /// The values in which dots typed by a user were mistaken for padding, each in its whole form.
    restored: Vec<(Hashes, Text)>,
}

impl Fingerprints {
    /// Returns the fingerprints that the lines need, or `None` if they have none at all.
    pub(super) fn of(
        history: &History,
        operations: &[OperationId],
        lines: &[Text],
    ) -> Option<Self> {
        let pieces = lines.iter().flat_map(Text::pieces);
        let mut seen = Vec::from_iter(pieces.filter_map(|(part, _)| hashes_in(part?)));
        if seen.is_empty() {
            return None;
        }
        let mut this = Self::default();
        for operation in operations.iter().map(|&id| history.operation(id)) {
            for value in values(operation) {
                let abbreviation = abbreviate(value);
                let own = hashes(&abbreviation, &value.to_string());
                if quote(value) == abbreviation {
                    seen.push(own);
                } else if let Value::Text(text) = value
                    && !is_long(text)
                    && operation.show(value) == **text
                {
                    this.restored.push((own, Text::value(text)));
                }
            }
        }
        seen.sort_unstable();
        seen.dedup();
        let shared = seen.windows(2).filter(|pair| pair[0].0 == pair[1].0);
        this.ambiguous = shared.map(|pair| pair[0].0).collect();
        Some(this)
    }

    pub(super) fn remove_unneeded(&self, line: &Text) -> Text {
        let mut pieces = Vec::new();
        for (part, exact) in line.pieces() {
            let Some(own) = part.and_then(hashes_in) else {
                pieces.push((part, exact));
                continue;
            };
            if let Some((_, whole)) = self.restored.iter().find(|(hashes, _)| *hashes == own) {
                // The abbreviation is the value in front of its fingerprint.
                pieces.pop();
                pieces.extend(whole.pieces());
            } else if self.ambiguous.contains(&own.0) {
                pieces.push((part, exact));
            }
        }
        Text::from_iter(pieces)
    }
}

fn hashes_in(part: Part) -> Option<Hashes> {
    match part {
        Part::Fingerprint(short, full) => Some((short, full)),
        _ => None,
    }
}
