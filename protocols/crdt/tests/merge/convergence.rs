//! Randomised tests in which replicas exchange versions over a network that delays, reorders,
//! duplicates and drops updates. The tests run with and without garbage collection to show that
//! collection does not affect the result.

use bytes::Bytes;
use imbl::OrdMap;
use proptest::prelude::*;
use proptest::sample::Index;
use ropey::Rope;
use seedbed_test_size as size;

use super::replica::{Replica, Update};
use seedbed_crdt::merge::{Counter, ThreeWayMerge};
use seedbed_crdt::ot::TextEdit;
use seedbed_crdt::versioning::ActorId;

const REPLICAS: usize = 3;

#[derive(Clone, Debug)]
enum Step {
    Change(usize, Index),
    Send { from: usize, to: usize },
    Deliver { update: Index, is_doubled: bool },
    Lose(Index),
    Collect(usize),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let replica = 0..REPLICAS;
    let step = prop_oneof![
        6 => (replica.clone(), any::<Index>()).prop_map(|(replica, at)| Step::Change(replica, at)),
        6 => (replica.clone(), replica.clone()).prop_map(|(from, to)| Step::Send { from, to }),
        6 => (any::<Index>(), prop::bool::weighted(0.2))
            .prop_map(|(update, is_doubled)| Step::Deliver { update, is_doubled }),
        1 => any::<Index>().prop_map(Step::Lose),
        3 => replica.prop_map(Step::Collect),
    ];
    prop::collection::vec(step, 0..80)
}

fn id(replica: usize) -> ActorId {
    ActorId(replica as u32)
}

/// Runs the steps, delivers every version to every replica, and checks that the replicas converge.
fn run<V: ThreeWayMerge>(
    steps: &[Step],
    is_collecting: bool,
    mut change: impl FnMut(&mut Replica<V>, &Index),
) -> Result<V, TestCaseError> {
    let new = |replica| Replica::new(id(replica), (0..REPLICAS).map(id));
    let mut replicas: Vec<Replica<V>> = (0..REPLICAS).map(new).collect();
    let mut updates: Vec<(usize, Update<V>)> = Vec::new();
    for step in steps {
        match step {
            Step::Change(replica, at) => change(&mut replicas[*replica], at),
            Step::Send { from, to } if from != to => {
                updates.push((*to, replicas[*from].update_for(id(*to))));
            }
            Step::Deliver { update, is_doubled } if !updates.is_empty() => {
                let at = update.index(updates.len());
                let (to, update) = updates[at].clone();
                if !is_doubled {
                    updates.swap_remove(at);
                }
                prop_assert_eq!(replicas[to].receive(update), Ok(()));
            }
            Step::Lose(update) if !updates.is_empty() => {
                updates.swap_remove(update.index(updates.len()));
            }
            Step::Collect(replica) if is_collecting => {
                replicas[*replica].collect();
            }
            _ => {}
        }
    }
    for _ in 0..3 {
        for from in 0..REPLICAS {
            for to in (0..REPLICAS).filter(|to| *to != from) {
                let update = replicas[from].update_for(id(to));
                prop_assert_eq!(replicas[to].receive(update), Ok(()));
            }
        }
    }
    let value = replicas[0].value().clone();
    for replica in &mut replicas {
        prop_assert_eq!(replica.value(), &value);
        replica.collect();
        prop_assert_eq!(
            replica.graph().len(),
            0,
            "when all have everything, nothing is kept"
        );
        prop_assert_eq!(replica.value(), &value);
    }
    Ok(value)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(128)) })]

    /// Counts must stay exact even when replicas merge each other's merges, and so have several
    /// latest common ancestors.
    #[test]
    fn nothing_that_is_counted_is_lost_or_counted_twice(steps in steps()) {
        let mut total = 0;
        let mut added = 1;
        let value = run::<OrdMap<Bytes, Counter>>(&steps, true, |replica, _| {
            total += added;
            replica.update(|counters| counters.entry(Bytes::new()).or_default().0 += added);
            added = added * 3 % 1_000_003;
        })?;
        prop_assert_eq!(value.get(&Bytes::new()).map_or(0, |counter| counter.0), total);
    }

    #[test]
    fn texts_converge_and_keep_what_nobody_deleted(steps in steps()) {
        let mut deleted = String::new();
        let mut typed = String::new();
        let mut write = |is_collecting| {
            deleted.clear();
            typed.clear();
            run::<Rope>(&steps, is_collecting, |replica, at| {
                let text = replica.value();
                let position = at.index(text.len_chars() + 1);
                let delete_count = (text.len_chars() - position).min(position % 3);
                deleted.extend(text.slice(position..position + delete_count).chars());
                let next = '一' as u32 + typed.chars().count() as u32;
                let insert = String::from_iter(char::from_u32(next));
                typed.push_str(&insert);
                let edit = TextEdit { position, delete_count, insert };
                assert_eq!(replica.edit(edit), Ok(()));
            })
        };
        let text = write(true)?;
        prop_assert_eq!(&text, &write(false)?);
        for character in typed.chars().filter(|character| !deleted.contains(*character)) {
            prop_assert!(text.chars().any(|kept| kept == character), "{} in {}", character, text);
        }
    }
}
