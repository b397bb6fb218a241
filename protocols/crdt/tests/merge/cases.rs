//! Tests of individual merges, including some that a simpler algorithm gets wrong.

use bytes::Bytes;
use imbl::OrdMap;
use ropey::Rope;

use super::replica::{NoCommonHistoryError, Replica};
use seedbed_crdt::merge::{Counter, MapConflict, TextConflict, ThreeWayMerge};
use seedbed_crdt::ot::TextEdit;
use seedbed_crdt::versioning::ActorId;

const ANN: ActorId = ActorId(1);
const BOB: ActorId = ActorId(2);

fn replicas<V: ThreeWayMerge>() -> [Replica<V>; 2] {
    [ANN, BOB].map(|id| Replica::new(id, [ANN, BOB]))
}

/// Exchanges updates between two replicas. Both send before either receives.
fn exchange<V: ThreeWayMerge>([ann, bob]: &mut [Replica<V>; 2]) {
    let (from_ann, from_bob) = (ann.update_for(BOB), bob.update_for(ANN));
    assert_eq!(ann.receive(from_bob), Ok(()));
    assert_eq!(bob.receive(from_ann), Ok(()));
}

fn merged(base: &str, left: &str, right: &str) -> String {
    let [base, left, right] = [base, left, right].map(Rope::from);
    Rope::merge(&base, &left, &right).value.to_string()
}

#[test]
fn only_a_common_ancestor_tells_a_deletion_from_an_addition() {
    let (ann, bob) = ("milk\n", "milk\neggs\n");
    assert_eq!(
        merged("milk\neggs\n", ann, bob),
        "milk\n",
        "Ann deleted the eggs"
    );
    assert_eq!(
        merged("milk\n", ann, bob),
        "milk\neggs\n",
        "Bob added the eggs"
    );
    // A two-way merge uses no ancestor. This is equivalent to using an empty ancestor, so the merge
    // never deletes anything.
    assert_eq!(merged("", ann, bob), "milk\neggs\n");
}

/// ```text
///   0 ──► 1 (Ann adds 1) ──┬──► 13  (Ann merges, and adds 10)
///     ╲                    ╳
///      ► 2 (Bob adds 2) ───┴──► 103 (Bob merges, and adds 100)
/// ```
#[test]
fn after_a_criss_cross_merge_one_arbitrary_ancestor_is_not_enough() {
    let mut replicas = replicas::<Counter>();
    let add = |replica: &mut Replica<Counter>, added| {
        replica.update(|counter| counter.0 += added);
        replica.commit();
        replica.graph().heads().to_vec()
    };
    let ancestors = [add(&mut replicas[0], 1), add(&mut replicas[1], 2)].concat();
    exchange(&mut replicas);
    let left = add(&mut replicas[0], 10);
    let right = add(&mut replicas[1], 100);
    exchange(&mut replicas);

    let graph = replicas[0].graph();
    assert_eq!(graph.merge_bases(&left, &right), ancestors);
    let value = |id| graph.get(id).expect("it is kept").value;
    let with_one = ancestors.iter().map(|ancestor| {
        let merged = Counter::merge(&value(*ancestor), &value(left[0]), &value(right[0]));
        merged.value.0
    });
    assert_eq!(
        with_one.collect::<Vec<_>>(),
        [115, 114],
        "counts Bob's 2 or Ann's 1 twice"
    );
    assert_eq!(replicas.map(|replica| replica.value().0), [113, 113]);
}

#[test]
fn merging_a_descendant_takes_its_value() {
    let mut replicas = replicas::<Rope>();
    replicas[0].update(|text| text.insert(0, "milk"));
    exchange(&mut replicas);
    replicas[1].update(|text| text.insert(4, ", eggs"));
    exchange(&mut replicas);
    let [ann, bob] = &replicas;
    assert_eq!(ann.value(), "milk, eggs");
    assert_eq!(ann.graph().heads(), bob.graph().heads());
    assert_eq!(ann.graph().heads().len(), 1);
    assert!(ann.conflicts().is_empty());
}

#[test]
fn changes_in_one_line_merge_where_they_do_not_touch() {
    let base = "two eggs and some milk\n";
    let left = "three eggs and some milk\n";
    let right = "two eggs and some oat milk\n";
    assert_eq!(merged(base, left, right), "three eggs and some oat milk\n");
}

#[test]
fn a_conflict_in_a_text_has_both_versions_until_an_edit_resolves_it() {
    let mut replicas = replicas::<Rope>();
    replicas[0].update(|text| text.insert(0, "buy tea today"));
    exchange(&mut replicas);
    for (replica, drink) in replicas.iter_mut().zip(["milk", "cola"]) {
        let edit = TextEdit {
            position: 4,
            delete_count: 3,
            insert: drink.to_owned(),
        };
        assert_eq!(replica.edit(edit), Ok(()));
    }
    exchange(&mut replicas);
    let conflict = TextConflict {
        position: 4,
        base: "tea".to_owned(),
        sides: ["cola".to_owned(), "milk".to_owned()],
    };
    for replica in &replicas {
        assert_eq!(replica.value(), "buy colamilk today");
        assert_eq!(replica.conflicts(), std::slice::from_ref(&conflict));
    }
    assert_eq!(replicas[1].edit(conflict.resolve("milk")), Ok(()));
    exchange(&mut replicas);
    for replica in &replicas {
        assert_eq!(replica.value(), "buy milk today");
        assert!(replica.conflicts().is_empty());
    }
}

/// If both copies of the shared text were kept, each enclosing conflict would double that text.
#[test]
fn what_both_versions_in_a_conflict_begin_and_end_with_is_there_once() {
    assert_eq!(
        merged("", "buy milk today", "buy cola today"),
        "buy colamilk today"
    );
}

#[test]
fn a_conflict_between_two_stays_in_place_when_a_third_version_is_merged() {
    let ids = [ANN, BOB, ActorId(3)];
    let mut replicas = ids.map(|id| Replica::<Rope>::new(id, ids));
    let edits = [(4, 3, "milk"), (4, 3, "cola"), (0, 0, "please ")];
    replicas[0].update(|text| text.insert(0, "buy tea today"));
    for peer in 1..3 {
        let update = replicas[0].update_for(ids[peer]);
        assert_eq!(replicas[peer].receive(update), Ok(()));
    }
    for (replica, (position, delete_count, insert)) in replicas.iter_mut().zip(edits) {
        let insert = insert.to_owned();
        let edit = TextEdit {
            position,
            delete_count,
            insert,
        };
        assert_eq!(replica.edit(edit), Ok(()));
    }
    for peer in 1..3 {
        let update = replicas[peer].update_for(ANN);
        assert_eq!(replicas[0].receive(update), Ok(()));
    }
    assert_eq!(replicas[0].value(), "please buy colamilk today");
    let [conflict] = replicas[0].conflicts() else {
        panic!("there is one conflict");
    };
    assert_eq!(conflict.position, 11);
}

#[test]
fn a_key_that_one_side_removed_and_the_other_changed_stays() {
    let key = Bytes::from("eggs");
    let map = |count| OrdMap::unit(key.clone(), Counter(count));
    let merged = OrdMap::merge(&map(2), &map(3), &OrdMap::new());
    assert_eq!(merged.value, map(3));
    assert_eq!(
        merged.conflicts,
        [MapConflict::Removed { key: key.clone() }]
    );
    assert!(
        OrdMap::merge(&map(2), &map(2), &OrdMap::new())
            .value
            .is_empty()
    );
}

#[test]
fn a_replica_that_says_nothing_holds_back_collection_until_it_is_forgotten() {
    let mut replicas = replicas::<Counter>();
    exchange(&mut replicas);
    for _ in 0..5 {
        replicas[0].update(|counter| counter.0 += 1);
        replicas[0].commit();
    }
    assert_eq!(replicas[0].collect(), 0);
    let mut late = replicas[1].clone();
    late.update(|counter| counter.0 += 100);
    replicas[0].forget(BOB);
    assert_eq!(replicas[0].collect(), 5);

    // The forgotten replica can restart from the baseline only if it has no local changes.
    let update = replicas[0].update_for(BOB);
    assert_eq!(late.receive(update.clone()), Err(NoCommonHistoryError));
    assert_eq!(replicas[1].receive(update), Ok(()));
    assert_eq!(replicas[1].value(), &Counter(5));
    exchange(&mut replicas);
    replicas[1].update(|counter| counter.0 += 1);
    exchange(&mut replicas);
    assert_eq!(replicas[0].value(), &Counter(6));
}

#[test]
fn a_change_that_was_made_without_collected_versions_is_refused() {
    let mut replicas = replicas::<Counter>();
    let mut stranger = Replica::<Counter>::new(ActorId(3), [ANN]);
    stranger.update(|counter| counter.0 += 100);
    replicas[0].update(|counter| counter.0 += 1);
    exchange(&mut replicas);
    exchange(&mut replicas);
    assert_eq!(replicas[0].collect(), 1);
    let update = stranger.update_for(ANN);
    assert_eq!(replicas[0].receive(update), Err(NoCommonHistoryError));
    assert_eq!(replicas[0].value(), &Counter(1));
}

#[test]
fn a_conflict_outlives_the_versions_that_made_it() {
    let mut replicas = replicas::<Rope>();
    for (replica, drink) in replicas.iter_mut().zip(["milk", "cola"]) {
        replica.update(|text| text.insert(0, drink));
    }
    exchange(&mut replicas);
    exchange(&mut replicas);
    assert_eq!(replicas[0].collect(), 2);
    exchange(&mut replicas);
    assert_eq!(replicas[0].conflicts().len(), 1);
    assert_eq!(replicas[0].conflicts(), replicas[1].conflicts());
}
