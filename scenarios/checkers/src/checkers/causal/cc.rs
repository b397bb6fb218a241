//! **`cc`, causal consistency**, requires that an operation that sees an effect also sees its
//! causes. See the [parent module](super).

use seedbed_text::text;

use crate::checkers::{Question, Ruling, Unsupported, Witness};
use crate::history::History;

use super::order::{CausalOrder, NoOrder, links, pattern_witness};
use crate::checkers::acts::{Acts, Judged, Objects, Role, Source, describe, settle};

/// Checks causal consistency. See the [module](self) documentation.
///
/// # Errors
/// Returns an error if the history has an operation that registers do not support.
pub(crate) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let bytes = question.setting.budget.bytes;
    settle(question, Objects::Registers, |history, acts, states| {
        judge(history, acts, states, bytes)
    })
}

fn judge(history: &History, acts: &Acts, _: u64, bytes: u64) -> Judged {
    let states = acts.all.len() as u64;
    match CausalOrder::new(history, acts, bytes, "causal consistency") {
        Ok(order) => (Ok(bad_reads(&order, "causal consistency")), states),
        Err(NoOrder::Violated(witness)) => (Ok(vec![*witness]), states),
        Err(NoOrder::TooBig(reason)) => (Err(reason), states),
    }
}

/// Finds the patterns *WriteCOInitRead* and *WriteCORead*. The first witness includes the
/// operations that put the write in the read's causal past.
pub(super) fn bad_reads(order: &CausalOrder<'_>, guarantee: &str) -> Vec<Witness> {
    let CausalOrder { history, acts, .. } = *order;
    let mut found = Vec::new();
    for (read, act) in acts.all.iter().enumerate() {
        let mut known = order.known_writes(read, order.clocks.of(read));
        match act.role {
            Role::Read(Source::Initial) => {
                if let Some(write) = known.next() {
                    let why = text!(
                        "the read causally depends on {}, but returned the initial value",
                        describe(history, &acts.all[write]),
                    );
                    let mut shown = vec![write];
                    if found.is_empty() {
                        shown.extend(links(acts, write, read));
                    }
                    shown.push(read);
                    found.push(pattern_witness(history, acts, &shown, &why, guarantee));
                }
            }
            Role::Read(Source::Write(older)) => {
                let newer = known.find(|&it| it != older && order.has_behind(it, older));
                if let Some(newer) = newer {
                    let why = text!(
                        "the read causally depends on {}, which overwrote the value that it returned",
                        describe(history, &acts.all[newer]),
                    );
                    let mut shown = vec![older, newer];
                    if found.is_empty() {
                        shown.extend(links(acts, older, newer));
                        shown.extend(links(acts, newer, read));
                    }
                    shown.push(read);
                    found.push(pattern_witness(history, acts, &shown, &why, guarantee));
                }
            }
            _ => {}
        }
    }
    found
}
