//! Checks latest common ancestors against explicit sets of ancestors.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use seedbed_test_size as size;

use seedbed_crdt::merge::{Counter, VersionGraph};
use seedbed_crdt::versioning::{ActorId, Dot};

const AUTHORS: usize = 4;

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn merge_bases_are_the_latest_common_ancestors(
        steps in prop::collection::vec((0..AUTHORS, 0..AUTHORS), 1..24),
    ) {
        // In each step, an author either commits or receives all of another author's versions.
        let mut graphs = vec![VersionGraph::<Counter>::default(); AUTHORS];
        for (at, (author, other)) in steps.into_iter().enumerate() {
            if author == other {
                graphs[author].commit(ActorId(author as u32), Counter(at as i64));
            } else {
                let known = graphs[author].known().clone();
                for version in graphs[other].versions_after(&known) {
                    prop_assert!(graphs[author].insert(version));
                }
            }
        }
        let mut all = VersionGraph::<Counter>::default();
        for graph in &graphs {
            for version in graph.versions_after(all.known()) {
                prop_assert!(all.insert(version));
            }
        }

        let mut pasts: BTreeMap<Dot, BTreeSet<Dot>> = BTreeMap::new();
        for version in all.versions_after(&Default::default()) {
            let mut past: BTreeSet<Dot> = BTreeSet::new();
            for parent in &version.parents {
                past.extend(&pasts[parent]);
            }
            prop_assert_eq!(past.len() as u64, version.ancestor_count);
            past.insert(version.id);
            pasts.insert(version.id, past);
        }
        let latest = |versions: &BTreeSet<Dot>| {
            let is_latest = |id: &&Dot| {
                !versions.iter().any(|other| other != *id && pasts[other].contains(id))
            };
            versions.iter().filter(is_latest).copied().collect::<Vec<_>>()
        };
        prop_assert_eq!(latest(&pasts.keys().copied().collect()), all.heads());
        for graph in &graphs {
            for other in &graphs {
                let past = |graph: &VersionGraph<Counter>| -> BTreeSet<Dot> {
                    graph.heads().iter().flat_map(|head| &pasts[head]).copied().collect()
                };
                let common = past(graph).intersection(&past(other)).copied().collect();
                prop_assert_eq!(all.merge_bases(graph.heads(), other.heads()), latest(&common));
            }
        }
    }
}
