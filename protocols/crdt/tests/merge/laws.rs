//! Checks that each type's three-way merge is symmetric and preserves changes made by only one
//! side.

use bytes::Bytes;
use imbl::{OrdMap, OrdSet};
use proptest::prelude::*;
use ropey::Rope;
use seedbed_test_size as size;

use seedbed_crdt::merge::{Counter, ThreeWayMerge};

fn text() -> impl Strategy<Value = Rope> {
    let character = prop::sample::select(vec!['a', 'b', 'ß', ' ', '\n']);
    prop::collection::vec(character, 0..=20).prop_map(|text| Rope::from(String::from_iter(text)))
}

fn set() -> impl Strategy<Value = OrdSet<Bytes>> {
    let element = (0..6_u8).prop_map(|element| Bytes::copy_from_slice(&[element]));
    prop::collection::vec(element, 0..6).prop_map(OrdSet::from_iter)
}

fn map<V: ThreeWayMerge>(
    value: impl Strategy<Value = V>,
) -> impl Strategy<Value = OrdMap<Bytes, V>> {
    let entry = (
        (0..4_u8).prop_map(|key| Bytes::copy_from_slice(&[key])),
        value,
    );
    prop::collection::vec(entry, 0..4).prop_map(OrdMap::from_iter)
}

fn check<V: ThreeWayMerge>([base, left, right]: &[V; 3]) -> Result<(), TestCaseError> {
    prop_assert_eq!(V::merge(base, left, right), V::merge(base, right, left));
    for changed in [left, right] {
        let merged = V::merge(base, base, changed);
        prop_assert_eq!(&merged.value, changed);
        prop_assert_eq!(merged.conflicts, Vec::new());
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(512)) })]

    #[test]
    fn texts_merge_symmetrically(texts in [text(), text(), text()]) {
        check(&texts)?;
        let [base, changed, _] = texts;
        prop_assert_eq!(Rope::merge(&base, &changed, &changed).value, changed);
    }

    #[test]
    fn conflicts_are_where_they_say(texts in [text(), text(), text()]) {
        let merged = Rope::merge(&texts[0], &texts[1], &texts[2]);
        for conflict in &merged.conflicts {
            prop_assert_ne!(&conflict.sides[0], &conflict.sides[1]);
            let both = conflict.sides.concat();
            let end = conflict.position + both.chars().count();
            prop_assert_eq!(merged.value.slice(conflict.position..end), both);
        }
    }

    #[test]
    fn counters_merge_symmetrically(numbers in any::<[i64; 3]>()) {
        check(&numbers.map(Counter))?;
    }

    #[test]
    fn sets_merge_element_by_element(sets in [set(), set(), set()]) {
        check(&sets)?;
        let [base, left, right] = &sets;
        let merged = OrdSet::merge(base, left, right).value;
        for element in (0..6).map(|element| Bytes::copy_from_slice(&[element])) {
            let [base, left, right] = [base, left, right].map(|set| set.contains(&element));
            let expected = if base { left && right } else { left || right };
            prop_assert_eq!(merged.contains(&element), expected);
        }
    }

    #[test]
    fn maps_merge_symmetrically(
        texts in [map(text()), map(text()), map(text())],
        maps in [map(map(set())), map(map(set())), map(map(set()))],
    ) {
        check(&texts)?;
        check(&maps)?;
    }
}
