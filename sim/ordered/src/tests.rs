//! Compares the map, the set and the sort with the standard ones, under random operations.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Bound;

use seedbed_test_size::size;

use crate::{SortSlice, SortedMap, SortedSet};

struct Random(u64);

impl Random {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (self.0 >> 33) % limit
    }

    fn bound(&mut self, key: u64) -> Bound<u64> {
        [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded][self.below(3) as usize]
    }
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Takes items from random ends of both iterators.
fn assert_same<T: PartialEq + std::fmt::Debug>(
    mut ours: impl DoubleEndedIterator<Item = T>,
    standard: impl DoubleEndedIterator<Item = T>,
    random: &mut Random,
) {
    let mut standard = Vec::from_iter(standard).into_iter();
    loop {
        let (least, most) = ours.size_hint();
        assert!(least <= standard.len() && Some(standard.len()) <= most);
        let (found, expected) = match random.below(2) {
            0 => (ours.next(), standard.next()),
            _ => (ours.next_back(), standard.next_back()),
        };
        assert_eq!(found, expected);
        if expected.is_none() {
            return;
        }
    }
}

fn assert_alike(ours: &SortedMap<u64, u64>, standard: &BTreeMap<u64, u64>, random: &mut Random) {
    assert_eq!(ours.iter().len(), standard.len());
    assert_same(ours.iter(), standard.iter(), random);
    assert_same(
        ours.clone().into_iter(),
        standard.clone().into_iter(),
        random,
    );
    assert_eq!(format!("{ours:?}"), format!("{standard:?}"));
    assert_eq!(hash(ours), hash(standard));
    // A collected map is split into different chunks, but must still be equal.
    assert_eq!(*ours, SortedMap::from_iter(standard.clone()));
}

#[test]
fn the_map_does_what_the_standard_one_does() {
    let random = &mut Random(1);
    for keys in [3, 100, 2_000] {
        let (mut ours, mut standard) = (SortedMap::new(), BTreeMap::new());
        for step in 0..size(6_000, 1_000_000) {
            let key = random.below(keys);
            // The map grows and shrinks in turns, so that chunks are split and merged.
            let inserts = if step / 1_500 % 2 == 0 { 800 } else { 100 };
            match random.below(1_000) {
                0 => {
                    let keep = |it: &u64, value: &mut u64| {
                        *value += 1;
                        !(key..key + 100).contains(it)
                    };
                    ours.retain(keep);
                    standard.retain(keep);
                }
                1..=5 => {
                    let (mut upper, mut expected) =
                        (ours.split_off(&key), standard.split_off(&key));
                    assert_alike(&ours, &standard, random);
                    assert_alike(&upper, &expected, random);
                    ours.append(&mut upper);
                    standard.append(&mut expected);
                    assert!(upper.is_empty());
                }
                6..=20 => {
                    let end = key + 1 + random.below(100);
                    let range = (random.bound(key), random.bound(end));
                    assert_same(ours.range(range), standard.range(range), random);
                }
                21..=40 => assert_eq!(ours.pop_first(), standard.pop_first()),
                41..=60 => assert_eq!(ours.pop_last(), standard.pop_last()),
                61..=90 => {
                    let found = ours.entry(key).and_modify(|it| *it += 1).or_insert(step);
                    let expected = standard
                        .entry(key)
                        .and_modify(|it| *it += 1)
                        .or_insert(step);
                    assert_eq!(found, expected);
                }
                draw if draw < inserts => {
                    assert_eq!(ours.insert(key, step), standard.insert(key, step));
                }
                _ => {
                    let key = standard.range(key..).next().map_or(key, |it| *it.0);
                    assert_eq!(ours.remove(&key), standard.remove(&key));
                }
            }
            assert_eq!(ours.len(), standard.len());
            assert_eq!(ours.get(&key), standard.get(&key));
            assert_eq!(ours.first_key_value(), standard.first_key_value());
            assert_eq!(ours.last_key_value(), standard.last_key_value());
        }
        assert_alike(&ours, &standard, random);
    }
}

#[test]
fn collecting_keeps_the_last_of_equal_keys() {
    let map = SortedMap::from([(2, 'a'), (1, 'b'), (2, 'c'), (1, 'd')]);
    assert_eq!(Vec::from_iter(map), [(1, 'd'), (2, 'c')]);
}

#[test]
fn sets_compare_and_combine_like_the_standard_ones() {
    let random = &mut Random(2);
    for _ in 0..size(500, 100_000) {
        let mut draw = || Vec::from_iter((0..random.below(6)).map(|_| random.below(6)));
        let elements = [draw(), draw()];
        let [one, other] = elements.clone().map(SortedSet::from_iter);
        let [first, second] = elements.map(BTreeSet::from_iter);
        assert_eq!(one.cmp(&other), first.cmp(&second));
        assert_eq!(one == other, first == second);
        assert_eq!(one.is_subset(&other), first.is_subset(&second));
        assert_eq!(one.is_disjoint(&other), first.is_disjoint(&second));
        assert!(one.difference(&other).eq(first.difference(&second)));
        assert!(one.intersection(&other).eq(first.intersection(&second)));
        assert_eq!(format!("{one:?}"), format!("{first:?}"));
        assert_eq!(hash(one), hash(first));
    }
}

#[test]
fn the_sort_keeps_ties_in_their_order() {
    let random = &mut Random(3);
    for len in (0..40).chain([1_000]) {
        for keys in [1, 4, 1_000] {
            let mut ours = Vec::from_iter((0..len).map(|place| (random.below(keys), place)));
            let mut standard = ours.clone();
            ours.order_by_key(|it| it.0);
            standard.sort_by_key(|it| it.0);
            assert_eq!(ours, standard);
        }
    }
}
