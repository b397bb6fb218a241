//! Tests of histories with deletes, which make every read of an absent value ambiguous. An early
//! violation must still be cheap to find and explain.

use seedbed_sim::Instant;
use seedbed_test_size::{chosen, size};

use crate::checkers::models::table::mix;
use crate::checkers::witness::search::CoreSearch;
use crate::checkers::{Finding, Question, Setting, guarantee, sequential};
use crate::history::sketch::{Sketch, write};
use crate::history::{Function, History};

/// Returns a history of twelve sessions that share one log. One operation in fifty is a delete, and
/// reads lag by up to 40 updates.
fn lagging_reads(seed: u64, operations: u64, keys: u64) -> History {
    let mut sketch = Sketch::new();
    let mut log: Vec<(u64, Option<String>)> = Vec::new();
    for step in 0..operations {
        let draw = |purpose: u64, bound: u64| mix(4 * step + purpose, seed) % bound;
        let (session, key) = (draw(0, 12) as u32, draw(1, keys).min(draw(2, keys)));
        let name = format!("k{key}");
        let kind = draw(3, 50);
        if kind < 25 {
            let read = sketch.begin_at(&name, session, Function::Read);
            let applied = log.len().saturating_sub(if kind < 8 { 40 } else { 0 });
            let entry = log[..applied].iter().rfind(|(of, _)| *of == key);
            sketch.got(read, entry.and_then(|(_, value)| value.as_deref()));
            continue;
        }
        let value = (kind > 25).then(|| format!("v{step}"));
        let function = value.as_deref().map_or(Function::Delete, write);
        let update = sketch.begin_at(&name, session, function);
        sketch.ok(update);
        log.push((key, value));
    }
    sketch.history
}

fn question<'a>(history: &'a History, setting: &'a Setting) -> Question<'a> {
    Question {
        history,
        setting,
        finals: None,
        at: Instant::ZERO,
    }
}

#[test]
fn sequential_consistency_does_not_search_beyond_an_early_violation() {
    for (seed, keys) in [(1, 20), (2, 100), (3, 5)] {
        for operations in chosen([1_000, 4_000], |&it| it == 1_000) {
            let (history, mut setting) =
                (lagging_reads(seed, operations, keys), Setting::default());
            setting.budget.states = 300_000;
            let ruling = sequential::check(&question(&history, &setting)).expect("registers");
            assert!(matches!(ruling.finding, Finding::Violated { .. }));
            assert!(ruling.states < 100_000, "{seed}: {} states", ruling.states);
        }
    }
}

#[test]
fn the_ladder_and_its_stories_cost_a_few_passes_over_a_history_with_deletes() {
    for (seed, keys) in [(1, 20), (2, 100)] {
        let (history, setting) = (
            lagging_reads(seed, size(500, 1_500), keys),
            Setting::default(),
        );
        let question = question(&history, &setting);
        for standing in guarantee::ladder(&question).expect("registers") {
            let Finding::Violated { first, .. } = &standing.finding else {
                continue;
            };
            let entry = standing.guarantee;
            if !guarantee::is_in_lattice(entry.name) {
                continue;
            }
            let mut bench = CoreSearch::for_guarantee(&question, entry.name, entry.check());
            assert!(bench.core(&first.operations).is_some(), "{}", entry.name);
            let cost = standing.states + bench.cost;
            assert!(
                cost < size(70_000, 200_000),
                "{seed}: {} cost {cost}",
                entry.name
            );
        }
    }
}
