//! **PRAM** with a single arbitration order. Every session sees each session's writes in order and
//! without gaps, continues to see what it has seen, and sees its own writes. Updates are arbitrated
//! in session order. See the [parent module](super).
//!
//! The smallest visibility that satisfies this is a prefix of each chain, so it can be stored as
//! one clock per read. The clock covers everything visible to the session's earlier operations, the
//! session's own operations, and the session predecessors of the update that the read returned. For
//! each chain, the clock forces the key's last visible update to be arbitrated before the returned
//! one. The chain's earlier updates precede that update by session order. `vis` includes `so` and
//! the reads-from relation, and must be acyclic, so a cycle in those two is also a violation.

use crate::checkers::acts::{ActId, Acts, Clocks, Graph, Judged, Objects, Source, Why, settle};
use crate::checkers::causal::order::cycle_witness;
use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::History;

use super::forced::{Forced, in_order};
use super::{shown, source};

const GUARANTEE: &str = "pram";

/// See the [module](self).
///
/// # Errors
/// Currently never returns an error. Unsupported input gives an undecided result.
pub(crate) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let bytes = question.setting.budget.bytes;
    settle(question, Objects::RegistersAndLists, |history, acts, _| {
        judge(history, acts, bytes)
    })
}

fn judge(history: &History, acts: &Acts, bytes: u64) -> Judged {
    let states = acts.all.len() as u64;
    let mut clocks = match Clocks::new(acts, bytes) {
        Ok(clocks) => clocks,
        Err(reason) => return (Err(reason.into()), states),
    };
    let mut causes = Graph::new(acts, |_| true);
    let mut forced = Forced::new(history, acts, GUARANTEE);
    for (id, act) in acts.all.iter().enumerate() {
        for &before in &act.after {
            clocks.join(id, before);
            forced.edge(before, id, Why::Session);
        }
        for &update in shown(acts, id) {
            clocks.see(acts, id, update);
            for &before in &acts.all[update].after {
                clocks.see(acts, id, before);
            }
            if matches!(source(act), Some(Source::List(_))) {
                causes.add(update, id, Why::Read);
            }
        }
        forced.list(id);
        look_at(acts, id, clocks.of(id), &mut forced);
    }
    if let Err(cycle) = causes.order() {
        let circle = "causality forms a cycle";
        let witness = cycle_witness(history, acts, &cycle, circle, GUARANTEE);
        return (Ok(vec![witness]), states);
    }
    let (found, edges) = forced.judge();
    (Ok(found), states + edges)
}

/// Adds the edges that a read forces.
fn look_at(acts: &Acts, read: ActId, clock: &[u32], forced: &mut Forced<'_>) {
    let act = &acts.all[read];
    if !act.is_read() {
        return;
    }
    let list = in_order(shown(acts, read));
    for chain in &acts.writes[act.key.0 as usize] {
        let Some(last) = chain.last_within(clock[chain.chain]) else {
            continue;
        };
        match source(act) {
            Some(Source::Initial) => forced.missed(last, last, read),
            Some(Source::Write(returned)) if last != returned => {
                forced.edge(last, returned, Why::Known(read));
            }
            Some(Source::List(_)) => {
                let visible = chain.writes.iter();
                let mut visible = visible.take_while(|(number, _)| *number <= clock[chain.chain]);
                if let Some((_, missing)) = visible.find(|(_, it)| list.binary_search(it).is_err())
                {
                    forced.missed(*missing, *missing, read);
                }
            }
            _ => {}
        }
    }
}
