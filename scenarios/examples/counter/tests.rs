//! Tests what the book says about this example, and through it the support for external protocols.

use seedbed_scenarios::file::{self, Scenario};
use seedbed_scenarios::session::{self, Keep, determinism};
use seedbed_scenarios::sweep::Summary;
use seedbed_sim::Seed;

use crate::counter::Node;
use crate::{describe, run_sweep};

const NAME: &str = "counter.toml";
const UNSYNCED: &str = include_str!("counter.toml");
const CHAPTER: &str = include_str!("../../../book/src/your-protocol.md");

fn synced() -> String {
    UNSYNCED.replace("sync = false", "sync = true")
}

fn parse(text: &str) -> Scenario {
    file::parse_for::<Node>(NAME, text).unwrap_or_else(|errors| panic!("{errors}"))
}

fn sweep(text: &str) -> Summary {
    run_sweep(NAME, text, &parse(text))
}

fn violations(summary: &Summary, check: &str) -> u64 {
    let row = summary.verdicts.iter().find(|row| row.check == check);
    row.expect("the check has run").violated.count
}

fn assert_chapter_shows(summary: &Summary) {
    let shown = format!("$ cargo run -q -- {NAME}\n{}```", describe(summary));
    assert!(
        CHAPTER.replace('\r', "").contains(&shown),
        "the chapter should show:\n{shown}"
    );
}

#[test]
fn the_checkers_catch_the_missing_sync() {
    let summary = sweep(UNSYNCED);
    assert!(violations(&summary, "linearizable (model counter)") > 0);
    assert!(violations(&summary, "no-lost-update") > 0);
    assert_eq!(violations(&summary, "convergence"), 0);
    assert_chapter_shows(&summary);

    let seed = summary.shortest_failing.expect("a failing seed").seed;
    assert!(CHAPTER.contains(&format!("cargo run -q -- {NAME} {seed}")));
    let open = || session::open(NAME, parse(UNSYNCED), Seed(seed), Keep::Digest);
    let report = determinism::check(open(), open()).expect("the same run twice");
    assert_eq!(report.exit_status(), 1);
}

#[test]
fn syncing_repairs_it() {
    let summary = sweep(&synced());
    assert_eq!(summary.first_failing, None);
    for row in &summary.verdicts {
        assert_eq!(row.violated.count, 0, "{}", row.check);
    }
    assert_chapter_shows(&summary);
}

#[test]
fn the_backup_makes_up_for_a_lost_disk() {
    let fault =
        "[[fault]]\nkind = \"replace\"\nnode = \"primary\"\nat = \"500ms\"\nuntil = \"550ms\"";
    assert_eq!(sweep(&(synced() + fault)).first_failing, None);
}

#[test]
fn a_lying_disk_undoes_the_repair() {
    let text = synced().replace("[cluster]", "[cluster]\ndisk = { syncs = \"lying\" }");
    assert!(violations(&sweep(&text), "no-lost-update") > 0);
}

#[test]
fn a_duplicated_request_counts_twice() {
    let network = "[network]\nkind = \"datagram\"\nduplicate_per_million = 100000";
    let summary = sweep(&synced().replace("[network]", network));
    assert!(violations(&summary, "linearizable (model counter)") > 0);
}

#[test]
fn settings_survive_writing_and_reading() {
    let scenario = parse(&synced());
    assert_eq!(parse(&file::write(&scenario)), scenario);
    assert_ne!(parse(UNSYNCED), scenario);
}

#[test]
fn mistakes_in_the_file_are_reported_with_their_place() {
    let with = |table: &str| format!("{UNSYNCED}{table}");
    let message =
        "[[message]]\nfrom = \"backup\"\nto = \"primary\"\nfate = \"lose\"\nkind = \"stord\"";
    for (text, expected) in [
        (UNSYNCED.replace("sync =", "synk ="), "`sync`"),
        (
            UNSYNCED.replacen("\"counter\"", "\"chain\"", 1),
            "`counter`",
        ),
        (
            UNSYNCED.replace("sync = false", "routing = \"leader\""),
            "only built-in protocols",
        ),
        (
            with("[[service]]\nname = \"a\"\nkind = \"arbiter\"\ntimeout = \"1s\""),
            "only built-in protocols",
        ),
        (with("[[node]]\nname = \"third\""), "exactly 2"),
        (with(message), "`stored`"),
    ] {
        let errors = file::parse_for::<Node>(NAME, &text)
            .expect_err(expected)
            .to_string();
        assert!(errors.contains(expected), "{errors}");
        assert!(errors.contains("counter.toml:"), "{errors}");
    }
    assert!(file::parse(NAME, UNSYNCED).is_err());
}
