//! Checks that replicas with the same edits have the same text, and that each edit appears where
//! the user made it.

use proptest::prelude::*;
use seedbed_test_size as size;

use super::execution::{Execution, Step, encoding, orders, spliced, steps};
use super::{Document, InsertionOrder, Operation, SequenceError};

/// Delivers all operations in the order given by `priorities`, as far as causality allows. An
/// operation that arrives too early is rejected, and is retried after the next operation.
fn deliver(
    order: InsertionOrder,
    operations: &[Operation],
    priorities: &[u32],
) -> Result<Document, TestCaseError> {
    let mut document = Document::new(order);
    let mut waiting: Vec<usize> = (0..operations.len()).collect();
    waiting.sort_by_key(|index| priorities[index % priorities.len()].rotate_left(*index as u32));
    while !waiting.is_empty() {
        let before = waiting.len();
        let mut refused = Vec::new();
        for index in waiting {
            let unchanged = document.clone();
            match document.apply(&operations[index]) {
                Ok(()) => {}
                Err(SequenceError::Missing(event)) => {
                    prop_assert!(!document.version().contains(event));
                    prop_assert_eq!(&document, &unchanged);
                    refused.push(index);
                }
                Err(other) => prop_assert!(false, "{}", other),
            }
        }
        prop_assert!(refused.len() < before);
        waiting = refused;
    }
    Ok(document)
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(128)) })]

    #[test]
    fn every_causal_order_of_delivery_converges(
        order in orders(),
        steps in steps(),
        priorities in prop::collection::vec(any::<u32>(), 1..8),
    ) {
        let mut execution = Execution::run(order, &steps);
        execution.synchronize();
        let delivered = deliver(order, &execution.operations, &priorities)?;
        for replica in &execution.replicas {
            prop_assert_eq!(replica.text(), delivered.text());
            prop_assert_eq!(replica, &delivered);
            prop_assert_eq!(encoding(replica), encoding(&delivered));
        }
    }

    #[test]
    fn duplicates_change_nothing(order in orders(), steps in steps()) {
        let mut execution = Execution::run(order, &steps);
        execution.synchronize();
        let replica = &execution.replicas[0];
        let mut again = replica.clone();
        for operation in &execution.operations {
            prop_assert_eq!(again.apply(operation), Ok(()));
        }
        prop_assert_eq!(again.text(), replica.text());
        prop_assert_eq!(&again, replica);
    }

    #[test]
    fn an_edit_is_where_its_user_made_it(order in orders(), steps in steps()) {
        let mut execution = Execution::new(order);
        for step in &steps {
            let before = execution.replicas.clone();
            execution.step(step);
            if let Step::Edit { replica, .. } = step {
                let edit = execution.operations.last().expect("an edit");
                let text = before[*replica].text();
                let expected = spliced(&text, edit.position(), edit.deleted(), edit.inserted());
                prop_assert_eq!(execution.replicas[*replica].text(), expected);
            }
        }
    }

    #[test]
    fn merging_documents_is_exchanging_their_operations(
        order in orders(),
        steps in steps(),
        merges in prop::collection::vec((0..4_usize, 0..4_usize), 0..8),
    ) {
        let execution = Execution::run(order, &steps);
        let mut merged = execution.replicas.clone();
        let mut exchanged = execution;
        for (from, to) in merges {
            let other = merged[from].clone();
            prop_assert_eq!(merged[to].merge(&other), Ok(()));
            exchanged.step(&Step::Send { from, to });
            prop_assert_eq!(&merged[to], &exchanged.replicas[to]);
            prop_assert_eq!(merged[to].text(), exchanged.replicas[to].text());
        }
    }

    #[test]
    fn a_clone_goes_its_own_way(order in orders(), steps in steps(), others in steps()) {
        let mut execution = Execution::run(order, &steps);
        let texts: Vec<String> = execution.replicas.iter().map(Document::text).collect();
        let originals = execution.replicas.clone();
        others.iter().for_each(|step| execution.step(step));
        let unchanged: Vec<String> = originals.iter().map(Document::text).collect();
        prop_assert_eq!(unchanged, texts);
    }
}
