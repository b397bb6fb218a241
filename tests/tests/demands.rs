//! Every demand that a page makes names tests that exist.

use std::collections::BTreeSet;

use seedbed_tests::sources::{quoted, read, table, test_names};

/// Pages with sections whose tables say what is demanded, and which tests force it.
const PAGES: &[&str] = &[
    "book/src/contributing/storage-engines.md",
    "book/src/contributing/replication.md",
];

/// What such a table begins with.
const HEAD: &str = "| demand | tests |\n";

/// Where tests are.
const FOLDERS: &[&str] = &[
    "sim/src",
    "sim/tests",
    "protocols",
    "scenarios",
    "tests/src",
    "tests/tests",
    "tui/src",
    "tui/tests",
    "book/preprocessor",
];

#[test]
fn every_demand_names_tests_that_exist() {
    let tests = test_names(FOLDERS);
    for path in PAGES {
        let page = read(path);
        let sections = page.split("\n## ").skip(1).filter(|it| it.contains(HEAD));
        let sections: Vec<&str> = sections.filter_map(|it| it.lines().next()).collect();
        assert!(sections.len() > 3, "{path}: {sections:?} demand little");
        for section in sections {
            let rows = table(&page, section);
            assert!(!rows.is_empty(), "{path}: {section} has no rows");
            let mut demands = BTreeSet::new();
            for row in rows {
                let [demand, named] = row[..] else {
                    panic!("{path}: a row of two cells: {row:?}");
                };
                assert!(
                    demands.insert(demand),
                    "{path}: {demand} stands there twice"
                );
                assert!(
                    quoted(named).count() > 0,
                    "{path}: nothing tests that {demand}"
                );
                for name in quoted(named) {
                    assert!(tests.contains(name), "{path}: there is no test {name}");
                }
            }
        }
    }
}
