//! Checks the version graph against explicit sets of ancestors.

use std::collections::BTreeSet;

use proptest::prelude::*;
use seedbed_test_size as size;

use seedbed_crdt::versioning::{HistoryGraph, VersionId};

/// Generates, for each version, the list of earlier versions that it replaces.
fn replaced() -> impl Strategy<Value = Vec<Vec<usize>>> {
    let version = prop::collection::vec(any::<prop::sample::Index>(), 0..3);
    prop::collection::vec(version, 0..12).prop_map(|versions| {
        let replaced = |(version, picks): (usize, Vec<prop::sample::Index>)| match version {
            0 => Vec::new(),
            _ => picks.iter().map(|pick| pick.index(version)).collect(),
        };
        versions.into_iter().enumerate().map(replaced).collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn ancestors_roots_and_heads_are_as_defined(replaced in replaced()) {
        let mut graph = HistoryGraph::default();
        let mut ids: Vec<VersionId> = Vec::new();
        let mut ancestors: Vec<BTreeSet<usize>> = Vec::new();
        for (version, old) in replaced.iter().enumerate() {
            let old_ids: Vec<VersionId> = old.iter().map(|old| ids[*old]).collect();
            ids.push(graph.add(format!("v{version}"), &old_ids));
            let further = old.iter().flat_map(|old| ancestors[*old].iter().copied());
            let all = further.chain(old.iter().copied()).collect();
            ancestors.push(all);
        }
        for (descendant, id) in ids.iter().enumerate() {
            for (ancestor, ancestor_id) in ids.iter().enumerate() {
                let expected = ancestors[descendant].contains(&ancestor);
                prop_assert_eq!(graph.is_ancestor(*ancestor_id, *id), expected);
            }
            let is_root = ancestors[descendant].is_empty();
            prop_assert_eq!(graph.roots().contains(id), is_root);
            let is_head = !ancestors.iter().any(|ancestors| ancestors.contains(&descendant));
            prop_assert_eq!(graph.heads().contains(id), is_head);
        }
        let order = graph.topological_order();
        prop_assert_eq!(order.iter().copied().collect::<BTreeSet<_>>(), ids.into_iter().collect());
        for (at, version) in order.iter().enumerate() {
            for old in graph.replaced(*version) {
                prop_assert!(order[..at].contains(&old), "{}", graph);
            }
        }
    }
}

#[test]
fn the_text_does_not_depend_on_the_order_of_insertion() {
    let mut one = HistoryGraph::default();
    let (a, b) = (one.add("a", &[]), one.add("b", &[]));
    one.add("c", &[a]);
    one.add("d", &[a, b, b]);
    let mut other = HistoryGraph::default();
    let (b, a) = (other.add("b", &[]), other.add("a", &[]));
    other.add("d", &[b, a]);
    other.add("c", &[a]);
    assert_eq!(one.to_string(), other.to_string());
    assert_eq!(
        one.to_string(),
        "  1 a\n  2 b\n* 3 c (replaced 1)\n* 4 d (replaced 1, 2)\n"
    );
}
