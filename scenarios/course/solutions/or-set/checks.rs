//! Compares an OR-set with a model that remembers which operations each replica has seen.

mod rng;

use std::collections::BTreeSet;

use exercise::OrSet;
use rng::Rng;

const REPLICAS: [char; 3] = ['A', 'B', 'C'];
const ELEMENTS: [&str; 2] = ["milk", "eggs"];

#[derive(Clone)]
struct Replica {
    name: char,
    set: OrSet,
    /// The adds that the replica has seen, identified by element and step.
    adds: BTreeSet<(&'static str, usize)>,
    /// The adds that the replica knows to be cancelled.
    cancelled: BTreeSet<(&'static str, usize)>,
}

impl Replica {
    fn check(&self, element: &str, story: &str) {
        let name = self.name;
        let live = self
            .adds
            .difference(&self.cancelled)
            .find(|(added, _)| *added == element);
        match (live, self.set.contains(element)) {
            (Some((_, step)), false) => panic!(
                "{story}Now {name} lacks {element}. It has seen the add in step {step}, and no remove that had observed that add. \
                 Can your set tell this add from every other add, on every replica?"
            ),
            (None, true) if self.adds.iter().any(|(added, _)| *added == element) => panic!(
                "{story}Now {name} contains {element}, although every add of it that {name} has seen was removed. \
                 A remove must cancel all the adds that it observed, and merges must carry it along."
            ),
            (None, true) => {
                panic!("{story}Now {name} contains {element} without having seen an add of it.")
            }
            _ => {}
        }
    }
}

fn run_history(step_count: usize, rng: &mut Rng) {
    let mut replicas = REPLICAS.map(|name| Replica {
        name,
        set: OrSet::new(name),
        adds: BTreeSet::new(),
        cancelled: BTreeSet::new(),
    });
    // The state after each step is saved, because it can reach another replica at any later time.
    let mut states: Vec<Replica> = Vec::new();
    let mut story = "All replicas start empty.\n".to_owned();
    for step in 1..=step_count {
        let replica = &mut replicas[rng.below(REPLICAS.len())];
        let element = ELEMENTS[rng.below(ELEMENTS.len())];
        let others: Vec<_> = (1..)
            .zip(&states)
            .filter(|(_, state)| state.name != replica.name)
            .collect();
        let action = if !others.is_empty() && rng.percent(50) {
            let (sent, other) = others[rng.below(others.len())];
            replica.set.merge(&other.set);
            replica.adds.extend(&other.adds);
            replica.cancelled.extend(&other.cancelled);
            format!("merges the state that {} had after step {sent}", other.name)
        } else if rng.percent(55) {
            replica.set.add(element);
            replica.adds.insert((element, step));
            format!("adds {element}")
        } else {
            replica.set.remove(element);
            replica
                .cancelled
                .extend(replica.adds.iter().filter(|(added, _)| *added == element));
            format!("removes {element}")
        };
        story += &format!("  {step}. {} {action}\n", replica.name);
        for element in ELEMENTS {
            replica.check(element, &story);
        }
        states.push(replica.clone());
    }
}

#[test]
fn a_remove_cancels_exactly_the_adds_that_it_observed() {
    let mut rng = Rng::new(1);
    // Short histories come first, so that a failure is easy to follow.
    for step_count in [1, 2, 3, 4, 5, 6, 8, 12, 30] {
        for _ in 0..500 {
            run_history(step_count, &mut rng);
        }
    }
}
