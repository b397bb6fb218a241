//! Enumerates crash states exhaustively if there are few, and samples them if there are many.

use std::collections::BTreeMap;

use super::draw;
use super::state::{ChangeState, CrashState, FileState, Fill};
use super::{CrashImages, CrashPolicy, OpenFile};
use crate::Stream;
use crate::disk::inode::RedoChange;

/// The garbage used in enumerated states. The exact bytes do not matter, as long as they differ
/// from the data that was written.
const GARBAGE: Fill = Fill::Garbage(0x5EED);

/// The granularity at which a file's changes survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Grain {
    /// Each change either survives whole or is lost. If a change extended the file, the new length
    /// may also survive without the data.
    Changes,
    /// Each sector may hold any of its versions, and each length change survives independently.
    Sectors,
}

/// The number of options for each successive choice that defines a state.
struct Radixes(Vec<u64>);

/// The option selected for each choice, in the same order as the radixes.
struct Digits<'a>(std::slice::Iter<'a, u64>);

impl CrashImages {
    /// Returns the total number of states at change and sector granularity, or `None` if it exceeds
    /// 2⁶⁴.
    pub fn state_count(&self) -> Option<u64> {
        let changes = self.radixes(Grain::Changes).product()?;
        changes.checked_add(self.radixes(Grain::Sectors).product()?)
    }

    /// Iterates over the states that the crash may leave. If there are at most `limit` states,
    /// yields all of them, first at the granularity of whole changes and then at that of sectors.
    /// Otherwise, samples `limit` states by cycling through the policies, starting with the
    /// simplest ones, in which nothing or everything survives. Both garbage and zeros are used
    /// wherever a file may have been extended.
    pub fn states<'a>(
        &'a self,
        limit: u64,
        random: &'a mut Stream,
    ) -> Box<dyn Iterator<Item = CrashState> + 'a> {
        if self.state_count().is_some_and(|count| count <= limit) {
            let of = |grain| self.enumerate(grain);
            return Box::new(of(Grain::Changes).chain(of(Grain::Sectors)));
        }
        let policies = CrashPolicy::CATALOG.iter().map(|(_, policy)| *policy);
        let drawn = policies.cycle().map(|policy| self.draw(policy, random));
        Box::new(drawn.take(usize::try_from(limit).unwrap_or(usize::MAX)))
    }

    fn enumerate(&self, grain: Grain) -> impl Iterator<Item = CrashState> + '_ {
        let radixes = self.radixes(grain);
        let mut next = Some(vec![0; radixes.0.len()]);
        std::iter::from_fn(move || {
            let digits = next.take()?;
            let state = self.decide(grain, &mut Digits(digits.iter()));
            next = radixes.after(digits);
            Some(state)
        })
    }

    fn radixes(&self, grain: Grain) -> Radixes {
        let mut radixes = Vec::new();
        for file in &self.files {
            file.radixes(grain, &mut radixes);
        }
        radixes.extend(self.names.iter().map(|_| 2));
        Radixes(radixes)
    }

    fn decide(&self, grain: Grain, digits: &mut Digits<'_>) -> CrashState {
        let files = self.files.iter();
        CrashState {
            files: files.map(|file| file.decide(grain, digits)).collect(),
            names: self.names.iter().map(|_| digits.next() == 1).collect(),
        }
    }
}

impl OpenFile {
    fn radixes(&self, grain: Grain, radixes: &mut Vec<u64>) {
        match grain {
            Grain::Changes => {
                let ways = |change| if extends(change) { 3 } else { 2 };
                radixes.extend(self.choices().map(ways));
            }
            Grain::Sectors => {
                let versions = draw::writes_by_sector(self).into_values();
                radixes.extend(versions.map(|writes| writes + 1));
                radixes.extend(
                    self.choices()
                        .filter(|change| has_length(change))
                        .map(|_| 2),
                );
            }
        }
        if self.choices().any(extends) {
            radixes.push(2);
        }
    }

    fn decide(&self, grain: Grain, digits: &mut Digits<'_>) -> FileState {
        let changes = match grain {
            Grain::Changes => self
                .choices()
                .map(|change| match digits.next() {
                    0 => ChangeState::lost(),
                    1 => draw::whole(change),
                    _ => ChangeState::length_only(),
                })
                .collect(),
            Grain::Sectors => {
                let versions: BTreeMap<u64, u64> = draw::writes_by_sector(self)
                    .into_keys()
                    .map(|sector| (sector, digits.next()))
                    .collect();
                draw::at_versions(self, &versions, |change| {
                    has_length(change) && digits.next() == 1
                })
            }
        };
        let garbage = self.choices().any(extends) && digits.next() == 1;
        let fill = if garbage { GARBAGE } else { Fill::Zeros };
        FileState { changes, fill }
    }
}

/// Returns whether a change is a write that extended the file.
fn extends(change: &RedoChange) -> bool {
    match change {
        RedoChange::Write {
            len_before,
            offset,
            bytes,
        } => offset + bytes.len() as u64 > *len_before,
        RedoChange::SetLen { .. } | RedoChange::Damage(_) => false,
    }
}

/// Returns whether a change altered the length of the file.
fn has_length(change: &RedoChange) -> bool {
    extends(change) || matches!(change, RedoChange::SetLen { .. })
}

impl Radixes {
    fn product(&self) -> Option<u64> {
        let mut radixes = self.0.iter();
        radixes.try_fold(1, |product: u64, radix| product.checked_mul(*radix))
    }

    /// Returns the next combination of digits, or `None` after the last.
    fn after(&self, mut digits: Vec<u64>) -> Option<Vec<u64>> {
        for (digit, radix) in digits.iter_mut().zip(&self.0) {
            *digit += 1;
            if *digit < *radix {
                return Some(digits);
            }
            *digit = 0;
        }
        None
    }
}

impl Digits<'_> {
    fn next(&mut self) -> u64 {
        *self.0.next().expect("a digit for each decision")
    }
}
