//! Checks that discarding history known to every replica never changes the text.

use proptest::prelude::*;
use seedbed_test_size as size;

use super::execution::{Execution, REPLICAS, Step, encoding, orders, steps};
use super::{ActorId, Document, Dot, InsertionOrder, SequenceError};

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(128)) })]

    #[test]
    fn collecting_stable_history_changes_no_text(
        order in orders(),
        steps in prop::collection::vec((steps(), 0..REPLICAS), 1..4),
    ) {
        let mut complete = Execution::new(order);
        let mut collecting = Execution::new(order);
        for (steps, collector) in &steps {
            for step in steps {
                complete.step(step);
                collecting.step(step);
            }
            let stable = collecting.stability[*collector].stable();
            collecting.replicas[*collector].collect(&stable);
            for (left, right) in complete.replicas.iter().zip(&collecting.replicas) {
                prop_assert_eq!(left.text(), right.text());
            }
        }
        complete.synchronize();
        collecting.synchronize();
        let text = complete.replicas[0].text();
        let stable = complete.replicas[0].version();
        for replica in &mut collecting.replicas {
            prop_assert_eq!(replica.text(), text.as_str());
            replica.collect(&stable);
            prop_assert_eq!(replica.text(), text.as_str());
        }
        // Collecting in several steps gives the same result as collecting all at once.
        complete.replicas[0].collect(&stable);
        for replica in &collecting.replicas {
            prop_assert_eq!(replica, &complete.replicas[0]);
            prop_assert_eq!(encoding(replica), encoding(&complete.replicas[0]));
        }
    }
}

#[test]
fn collected_text_leaves_no_trace() {
    let actor = ActorId(1);
    let mut document = Document::new(InsertionOrder::Fugue);
    document.edit(actor, 0, 0, "secret").expect("an empty text");
    document
        .edit(actor, 0, 6, "public")
        .expect("six characters");
    let contains = |document: &Document, text: &str| {
        let bytes = encoding(document);
        bytes
            .windows(text.len())
            .any(|part| part == text.as_bytes())
    };
    assert!(contains(&document, "secret"));
    document.collect(&document.version());
    assert!(!contains(&document, "secret"));
    assert!(contains(&document, "public"));
}

#[test]
fn replicas_that_were_not_counted_are_refused() {
    let mut execution = Execution::new(InsertionOrder::Fugue);
    let edit = |replica, inserted: &str| Step::Edit {
        replica,
        position: 0,
        deleted: 0,
        inserted: inserted.to_owned(),
    };
    execution.step(&edit(0, "a"));
    execution.step(&Step::Send { from: 0, to: 1 });
    execution.step(&edit(1, "b"));
    execution.step(&edit(0, "c"));

    let [collected, offline, ..] = execution.replicas.as_mut_slice() else {
        unreachable!("there are four replicas");
    };
    collected.collect(&collected.version());
    let operation = &execution.operations[1];
    assert_eq!(collected.apply(operation), Err(SequenceError::Collected));
    assert_eq!(collected.merge(offline), Err(SequenceError::Collected));
    assert_eq!(offline.merge(collected), Err(SequenceError::Collected));
    assert_eq!(collected.text(), "ca");

    // A replica with no local edits can adopt the whole document.
    let mut new = Document::new(InsertionOrder::Fugue);
    assert_eq!(
        collected.operations_since(&new.version()),
        Err(SequenceError::Collected)
    );
    assert_eq!(new.merge(collected), Ok(()));
    assert_eq!(new, *collected);
}

#[test]
fn an_operation_names_what_it_needs() {
    let mut author = Document::new(InsertionOrder::Rga);
    let first = author.edit(ActorId(1), 0, 0, "ab").expect("an empty text");
    let second = author.edit(ActorId(2), 1, 1, "c").expect("two characters");
    let third = author.edit(ActorId(2), 2, 0, "d").expect("two characters");
    let mut replica = Document::new(InsertionOrder::Rga);
    let missing = |actor, counter| {
        let actor = ActorId(actor);
        Err(SequenceError::Missing(Dot { actor, counter }))
    };
    assert_eq!(replica.apply(&second), missing(1, 2));
    assert_eq!(replica.apply(&third), missing(2, 2));
    for operation in [&first, &second, &third] {
        assert_eq!(replica.apply(operation), Ok(()));
    }
    assert_eq!(replica.text(), "acd");
    let beyond = replica.edit(ActorId(3), 3, 1, "");
    let (needed, length) = (4, 3);
    assert_eq!(beyond, Err(SequenceError::OutOfRange { needed, length }));
}
