//! **Consistent prefix**: a session that sees a write also sees everything that the write depends
//! on, both in that read and in later reads.
//!
//! *DDIA, chapter 5: if a sequence of writes happens in a certain order, then anyone reading those
//! writes sees them appear in the same order. Terry, Replicated Data Consistency Explained Through
//! Baseball, 2013: a reader sees an ordered sequence of writes, starting with the first.* In a
//! store with a single log, this means a prefix of the log. With several partitions or leaders
//! there is no single log, and the only order that readers can observe is dependency order. A write
//! depends on the earlier reads and writes of its session, and transitively on their dependencies
//! (`co` in [causal consistency](super::causal)). In terms of Viotti and Vukolić's `vis`, any write
//! that `co` orders before a write visible to a read is also visible to that read, and to all later
//! reads in its session:
//!
//! ```text
//!   Mr Poons     writes question                 vis ; so|rd→rd ⊆ vis     co|wr→wr ; vis ⊆ vis
//!   Mrs Cake     reads question, writes answer
//!   the observer reads answer, reads question: nothing        (DDIA, figure 5-5)
//! ```
//!
//! A read violates the guarantee if it returns the initial value of a key although a write to that
//! key had to be visible. A read also violates it by returning a write that precedes, in dependency
//! order, another write to the key that had to be visible. This is causal consistency applied only
//! to *other* sessions' writes, so a session need not see its own. The check takes O(n · chains)
//! time. It stores two clocks per operation, and this memory counts against the budget.

use seedbed_text::text;

use super::acts::{Acts, Judged, Objects, Role, Source, describe, settle};
use super::causal::order::{CausalOrder, NoOrder, links, pattern_witness};
use super::story::object;
use super::{Question, Ruling, Unsupported};
use crate::history::History;

const GUARANTEE: &str = "consistent-prefix";

/// See the [module](self).
///
/// # Errors
/// Currently never returns an error. Unsupported input gives an undecided result.
pub(crate) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let bytes = question.setting.budget.bytes;
    settle(question, Objects::Registers, |history, acts, _| {
        judge(history, acts, bytes)
    })
}

fn judge(history: &History, acts: &Acts, bytes: u64) -> Judged {
    let states = acts.all.len() as u64;
    let order = match CausalOrder::new(history, acts, bytes / 2, GUARANTEE) {
        Ok(order) => order,
        Err(NoOrder::Violated(witness)) => return (Ok(vec![*witness]), states),
        Err(NoOrder::TooBig(reason)) => return (Err(reason), states),
    };
    // For each read, track the writes that it has seen, which are the writes that it read from and
    // all their dependencies.
    let mut seen = order.clocks.forgetting();
    let mut found = Vec::new();
    for (read, act) in acts.all.iter().enumerate() {
        for &before in &act.after {
            seen.join(read, before);
        }
        if let Some(write) = act.source() {
            seen.join_from(read, &order.clocks, write);
        }
        let mut known = order.known_writes(read, seen.of(read));
        let (newer, older) = match act.role {
            Role::Read(Source::Initial) => (known.next(), None),
            Role::Read(Source::Write(older)) => {
                let newer = known.find(|&it| it != older && order.has_behind(it, older));
                (newer, Some(older))
            }
            _ => continue,
        };
        let Some(newer) = newer else {
            continue;
        };
        // Find the session's first read to which the write was visible. This search is needed for
        // only one proof, even if there are thousands of violations.
        let is_before = |earlier: &usize| {
            let other = &acts.all[*earlier];
            let mut source = other.source().into_iter();
            other.session == act.session && source.any(|it| order.has_behind(it, newer))
        };
        let earlier = if found.is_empty() { 0..read } else { 0..0 };
        let shown_by = earlier.into_iter().find(is_before);
        let effect = shown_by.and_then(|shown| acts.all[shown].source());
        let missed = describe(history, &acts.all[newer]);
        let key = object(history.operation(act.operation));
        let known = match effect {
            Some(effect) if effect == newer => missed,
            Some(effect) => text!(
                "{}, which depends on {missed}",
                describe(history, &acts.all[effect])
            ),
            None => text!("{missed} or one of its effects"),
        };
        let why =
            text!("the session had seen {known}, but its later read of {key} returned older data");
        let causes = effect.map_or_else(Vec::new, |effect| links(acts, newer, effect));
        let shown: Vec<usize> = older
            .into_iter()
            .chain([newer])
            .chain(causes)
            .chain(effect)
            .chain(shown_by)
            .chain([read])
            .collect();
        found.push(pattern_witness(history, acts, &shown, &why, GUARANTEE));
    }
    (Ok(found), states)
}
