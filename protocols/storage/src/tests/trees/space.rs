//! Tests of file sizes and write volumes, covering the space that compaction and maintenance
//! reclaim and the cost of a commit.

use seedbed_sim::Seed;
use seedbed_test_size::size;

use super::cases::Tree;
use super::*;
use crate::pages::PAGE_BYTES;

#[test]
fn the_copy_on_write_file_gets_shorter_when_its_end_is_free() {
    let mut tree = Tree::new(EngineKind::Cow, options(30, 0));
    for number in 0..500 {
        tree.put(key(number), bytes(500, 1));
    }
    tree.engine.sync(&mut tree.disk).unwrap();
    let most = tree.disk.counters().stored_bytes;
    tree.write(&[Change::DeleteRange {
        from: key(10),
        to: None,
    }]);
    for round in 0..4 {
        for number in 0..10 {
            tree.put(key(number), bytes(400, round));
        }
        tree.engine.sync(&mut tree.disk).unwrap();
        tree.engine.maintain(&mut tree.disk, 0).unwrap();
    }
    tree.check();
    let least = tree.disk.counters().stored_bytes;
    assert!(least < most / 4, "{most} bytes, then {least}");
}

#[test]
fn compaction_moves_pages_of_the_copy_on_write_tree_to_the_beginning() {
    let mut tree = Tree::new(EngineKind::Cow, options(30, 1 << 20));
    let mut random = Stream::named(Seed(7), "compaction");
    let mut batches = |tree: &mut Tree, count: usize| {
        for _ in 0..count {
            tree.write(&random_batch(&mut random, 400, 9000));
            tree.engine.sync(&mut tree.disk).unwrap();
        }
    };
    batches(&mut tree, 300);
    let snapshot = tree.engine.snapshot();
    let frozen = tree.model.clone();
    batches(&mut tree, 100);
    // Compaction does not move pages that a snapshot holds.
    tree.engine.compact(&mut tree.disk).unwrap();
    let found = content(&mut *tree.engine, &mut tree.disk, Some(snapshot)).unwrap();
    assert_eq!(found, frozen);
    tree.engine.release(snapshot);
    tree.delete(key(1));
    let before = tree.shape();
    tree.engine.compact(&mut tree.disk).unwrap();
    let after = tree.shape();
    let not_used = after.free_pages * 10;
    assert!(not_used < after.page_count, "{after:?}");
    assert!(
        after.page_count * 3 < before.page_count * 2,
        "{before:?}, {after:?}"
    );
    tree.check();
    // Compaction can reclaim only free pages, and commits need a few of them.
    tree.engine.compact(&mut tree.disk).unwrap();
    assert!(tree.shape().page_count * 4 < after.page_count * 5);
    tree.check();
}

/// Checks that compaction moves every page away from the end of the file. Moving a page requires
/// free pages for a copy of the path to it, so a single round of moves would leave some pages
/// behind and would not shorten the file.
#[test]
fn compaction_of_a_tree_of_many_pages_leaves_none_of_them_at_the_end() {
    let mut tree = Tree::new(EngineKind::Cow, EngineOptions::default());
    let row = |number: u64| Change::Put(key(number), bytes(100, number as u8));
    for round in 0..2 {
        for batch in 0..10 {
            let numbers = (0..1000).map(|n| (n * 10 + batch) * 7919 % 10_007 + round);
            tree.write(&numbers.map(row).collect::<Vec<_>>());
        }
        tree.engine.sync(&mut tree.disk).unwrap();
    }
    for number in 0..1000 {
        tree.write(&[row(number * 7919 % 10_007)]);
    }
    let used = |shape: &TreeShape| shape.page_count - shape.free_pages;
    let before = tree.shape();
    assert!(before.free_pages > used(&before), "{before:?}");
    tree.engine.compact(&mut tree.disk).unwrap();
    let after = tree.shape();
    assert!(after.free_pages * 10 < used(&after), "{after:?}");
    tree.check();
}

#[test]
fn compaction_of_the_page_tree_makes_its_log_short() {
    let mut tree = Tree::new(EngineKind::BTree, options(30, 1 << 20));
    for number in 0..300 {
        tree.put(key(number), bytes(500, number as u8));
    }
    let log_bytes = |tree: &Tree| tree.shape().log.expect("a log").bytes;
    assert!(log_bytes(&tree) > 100_000);
    tree.engine.compact(&mut tree.disk).unwrap();
    assert!(log_bytes(&tree) < 100, "{}", log_bytes(&tree));
    tree.check();
}

/// Checks compaction after random writes, which scatter the pages over a file twice the necessary
/// size. Copying the paths to the moved pages takes more free pages than are available. If even a
/// few pages are not moved, one of them will be near the end of the file.
#[test]
fn compaction_after_random_writes_leaves_no_page_at_the_end() {
    let mut tree = Tree::new(EngineKind::Cow, options(64, 1 << 20));
    let row = |number: u64, round: u8| Change::Put(key(number), bytes(100, round));
    let mut order: Vec<u64> = (0..size(3_000, 10_000)).collect();
    let mut random = Stream::named(Seed(11), "order");
    for round in 0..2 {
        random.shuffle(&mut order);
        for numbers in order.chunks(1000) {
            let batch: Vec<_> = numbers.iter().map(|number| row(*number, round)).collect();
            tree.write(&batch);
        }
        tree.engine.sync(&mut tree.disk).unwrap();
    }
    for number in &order[..size(600, 2000)] {
        tree.write(&[row(*number, 2)]);
    }
    for number in &order[..10] {
        tree.engine.sync(&mut tree.disk).unwrap();
        tree.write(&[row(*number, 3)]);
    }
    let used = |shape: &TreeShape| shape.page_count - shape.free_pages;
    let before = tree.shape();
    assert!(before.free_pages > used(&before), "{before:?}");
    tree.engine.compact(&mut tree.disk).unwrap();
    let after = tree.shape();
    assert!(after.free_pages * 10 < used(&after), "{after:?}");
    let stored = tree.disk.counters().stored_bytes;
    assert_eq!(stored, u64::from(after.page_count) * PAGE_BYTES as u64);
    tree.check();
}

/// Checks that a commit writes only the changed part of the free list, which is long when free
/// pages are scattered.
#[test]
fn a_sync_of_one_row_writes_a_few_pages_though_thousands_are_free() {
    let mut tree = Tree::new(EngineKind::Cow, options(500, 1 << 20));
    // Each value occupies its own page.
    let row = |number: u64, round: u64| Change::Put(key(number), bytes(4000, round as u8));
    for from in 0..60 {
        let batch: Vec<_> = (0..100).map(|n| row(100 * from + n, 0)).collect();
        tree.write(&batch);
    }
    tree.engine.sync(&mut tree.disk).unwrap();
    for from in 0..60 {
        let batch: Vec<_> = (0..50).map(|n| row(100 * from + 2 * n, 1)).collect();
        tree.write(&batch);
    }
    (0..3).for_each(|round| {
        tree.put(key(1), bytes(10, round));
        tree.engine.sync(&mut tree.disk).unwrap();
    });
    let mut random = Stream::named(Seed(12), "rows");
    let before = tree.engine.stats().written_bytes;
    let count = size(100, 600);
    for round in 0..count {
        tree.write(&[row(random.below(6000), round)]);
        tree.engine.sync(&mut tree.disk).unwrap();
        if round % 100 == 0 {
            tree.engine.verify(&mut tree.disk).unwrap();
        }
    }
    let pages = (tree.engine.stats().written_bytes - before) / count / PAGE_BYTES as u64;
    let free_pages = tree.shape().free_pages;
    assert!(free_pages > 2500, "{free_pages} pages are free");
    // The commit writes the value, the leaf, the root, the meta page, and one or two of the free
    // list's six or more pages.
    assert!(pages <= 6, "a commit writes {pages} pages");
    tree.check();
}
