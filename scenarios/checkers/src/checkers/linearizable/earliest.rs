//! The search for the earliest violation among many keys.
//!
//! Each key is checked separately, and one key may cost more than all the others together. Two
//! rules prevent such a key from blocking a verdict that the other keys would give immediately.
//!
//! **Shares.** Each key starts with a small share of the state budget, which is enough for most
//! keys. In each further round, undecided keys get [`GROWTH`] times as many states, until their
//! shares use up the whole budget. A search that exhausts its share is not charged to the budget
//! and is restarted in the next round. Any history that could be decided within the budget in a
//! single pass is therefore still decided.
//!
//! **Prefixes.** Linearizability is prefix-closed (Herlihy and Wing 1990, section 2), so a
//! violation in a prefix of a history is a violation of the whole history. Once one key has a
//! violation, operations on other keys that ended later cannot be the first violation. The other
//! keys are therefore searched only up to that point.
//!
//! ```text
//!   a   ├─┤ ├──┤ ├──✗                      is violated here …
//!   b   ├──┤   ├──┤ ├─┤ ├───┤ ├──┤         decided in the first round: holds
//!   c   ├───┤ ├──┤  ┊ ├────┤ ├─────┤       … so the hard part of c is never searched
//! ```

use seedbed_text::Text;

use crate::history::{OperationId, Place};

use super::explain::{CulpritLimits, find_culprit};
use super::judge::{Decision, Judge, Kept, Precedence};

/// The minimum number of states that each key gets in the first round. A key gets two states per
/// operation if that is more, because easy keys need about one per operation.
const FIRST_STATES: u64 = 4_096;
/// The factor by which each key's share of the budget grows per round. The repeated work costs less
/// than a tenth of the last share.
const GROWTH: u64 = 16;

/// The violations found among the keys of a history.
#[derive(Debug, Default)]
pub(super) struct KeyViolations {
    /// The key with the earliest violation, and the operation whose completion caused it.
    pub(super) first: Option<(usize, OperationId)>,
    /// The number of keys that are known to have a violation. Keys that were not searched beyond
    /// the earliest violation are not counted.
    pub(super) count: u64,
    /// The reason, if any, why a violation or an earlier violation could not be ruled out for some
    /// key.
    pub(super) unclear: Option<Text>,
}

/// Checks each key as far as is needed to find the earliest violation.
pub(super) fn find(judge: &mut Judge<'_>, keys: &[&Kept]) -> KeyViolations {
    let mut search = KeySearch {
        judge,
        keys,
        falls: KeyViolations::default(),
    };
    let mut pending = search.first_round();
    let mut share = FIRST_STATES;
    while !pending.is_empty() {
        let left = search.judge.budget.states;
        let equal_share = left / pending.len() as u64;
        share = match pending.len() {
            1 => left,
            _ => share.saturating_mul(GROWTH).min(equal_share),
        };
        pending = search.round(pending, share);
        if share >= equal_share {
            // No share can grow without shrinking the others, so offer the whole remaining budget
            // to each key in turn.
            if share < left {
                pending = search.round(pending, left);
            }
            break;
        }
    }
    if pending.is_empty() {
        search.falls.unclear = None;
    }
    search.falls
}

/// The state of a search over several keys that share one budget.
struct KeySearch<'j, 'a> {
    judge: &'j mut Judge<'a>,
    keys: &'j [&'j Kept],
    falls: KeyViolations,
}

impl KeySearch<'_, '_> {
    /// Checks each key in full with a small share of the budget, so that violations in easy keys
    /// are counted. Returns the keys for which that share was too small.
    fn first_round(&mut self) -> Vec<usize> {
        let keys = 0..self.keys.len();
        keys.filter(|&key| {
            let share = FIRST_STATES.max(2 * self.keys[key].len() as u64);
            self.is_undecided(key, Place(u32::MAX), share)
        })
        .collect()
    }

    /// Checks each pending key up to the earliest known violation, using at most `share` states.
    /// Returns the keys that needed more states.
    fn round(&mut self, mut pending: Vec<usize>, share: u64) -> Vec<usize> {
        pending.retain(|&key| self.is_undecided(key, self.before_first_violation(), share));
        pending
    }

    fn is_undecided(&mut self, key: usize, until: Place, share: u64) -> bool {
        let kept = self.keys[key];
        let by = Precedence::RealTime;
        match self.judge.judge_within(kept, by, until, share) {
            Decision::Holds => {}
            Decision::Violated => self.record_violation(key, share.saturating_mul(GROWTH)),
            Decision::Undecided(reason) => {
                self.falls.unclear.get_or_insert(reason.into());
                return true;
            }
        }
        false
    }

    /// Records that `key` has a violation, which may be the earliest so far. Each check of a prefix
    /// may use up to `states_max` states.
    fn record_violation(&mut self, key: usize, states_max: u64) {
        self.falls.count += 1;
        let kept = self.keys[key];
        let until = self.before_first_violation();
        let by = Precedence::RealTime;
        let is_first = self.falls.first.is_none()
            || self.judge.judge_within(kept, by, until, states_max) == Decision::Violated;
        if is_first {
            let looks = CulpritLimits { until, states_max };
            let culprit = find_culprit(self.judge, kept, by, looks);
            self.falls.first = Some((key, culprit));
        }
    }

    /// Returns the last position at which another violation would precede the earliest known
    /// violation.
    fn before_first_violation(&self) -> Place {
        let Some((_, culprit)) = self.falls.first else {
            return Place(u32::MAX);
        };
        let end = self.judge.history.completed(culprit);
        Place(end.expect("a culprit that ended").0 - 1)
    }
}
