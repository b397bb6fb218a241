//! **`ccv`, causal convergence**, requires causal consistency and a single order in which all
//! sessions resolve concurrent writes.
//!
//! The bad pattern is a cycle in `co ∪ cf`, where `a cf b` holds if a read with write `a` in its
//! causal past returned write `b` of the same key. Only the last such `a` in each chain is
//! considered, because the earlier ones precede it in `co`. See the [parent module](super).

use crate::checkers::{Question, Ruling, Unsupported};
use crate::history::History;

use super::cc::bad_reads;
use super::order::{CausalOrder, NoOrder, cycle_witness};
use crate::checkers::acts::{Acts, Graph, Judged, Objects, Why, settle};

const GUARANTEE: &str = "causal convergence";
/// The description of the pattern *CyclicCF*.
const NO_COMMON_ORDER: &str = "no single order of the writes fits all reads";

/// Checks causal convergence. See the [module](self) documentation.
///
/// # Errors
/// Returns an error if the history has an operation that registers do not support.
pub(crate) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let budget = question.setting.budget;
    settle(question, Objects::Registers, |history, acts, states| {
        judge(history, acts, states, budget.bytes)
    })
}

fn judge(history: &History, acts: &Acts, budget_states: u64, bytes: u64) -> Judged {
    let mut states = acts.all.len() as u64;
    let order = match CausalOrder::new(history, acts, bytes, GUARANTEE) {
        Ok(order) => order,
        Err(NoOrder::Violated(witness)) => return (Ok(vec![*witness]), states),
        Err(NoOrder::TooBig(reason)) => return (Err(reason), states),
    };
    let bad = bad_reads(&order, GUARANTEE);
    if !bad.is_empty() {
        return (Ok(bad), states);
    }
    let mut graph = Graph::new(acts, |_| true);
    for (read, act) in acts.all.iter().enumerate() {
        let Some(returned) = act.source() else {
            continue;
        };
        for known in order.known_writes(read, order.clocks.of(read)) {
            if known != returned && !order.has_behind(returned, known) {
                graph.add(known, returned, Why::Known(read));
                states += 1;
            }
        }
        if states > budget_states {
            return (Err("the budget of states ran out".into()), states);
        }
    }
    match graph.order() {
        Ok(_) => (Ok(Vec::new()), states),
        Err(cycle) => {
            let witness = cycle_witness(history, acts, &cycle, NO_COMMON_ORDER, GUARANTEE);
            (Ok(vec![witness]), states)
        }
    }
}
