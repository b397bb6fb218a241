//! Tests the cures that reports find without a file's suggestions.

use seedbed_explain::experiment::Variant;
use seedbed_explain::search::why;
use seedbed_model::catalog::{self, CATALOG};
use seedbed_report::{Conclusion, Report};
use seedbed_session::Keep;
use seedbed_sim::Seed;
use seedbed_test_size as size;

const FOLLOWER_READS: &str = r#"
schema = 1
title = "Reads from any follower"
duration = "400ms"
load = [{ name = "u", kind = "closed", clients = 1, think = "10ms", keys = { count = 2 }, routing = "any-follower" }]
link = [{ between = ["leader", "follower-2"], delay = "100ms" }]
cluster = { protocol = "single-leader", replicas = 3 }
"#;

const DUAL_WRITE: &str = r#"
schema = 1
title = "An order is saved and then published"
duration = "1s"
client = [{ name = "u" }]
step = [{ at = "100ms", client = "u", do = "execute", statement = 'shop.order o1 {"n": 1}' }]
fault = [{ kind = "crash", node = "shop-1", at = "120ms", until = "200ms" }]
[cluster]
protocol = "services"
services.shop.handlers.order = ["write db", "compute 50ms", "publish q"]
services.packer.handlers.run = ["effect ship in depot"]
stores = { db = {}, depot = { idempotency_keys = "24h" } }
brokers.q = {}
consumers.g = { topic = "q", handler = "packer" }
"#;

/// Returns a text, or the scenario of the catalog with that name, as a file of a user.
pub(crate) fn variant(text: &str, assignments: &[&str]) -> Variant {
    let text = catalog::find(text).map_or(text, |entry| entry.text);
    let variant = Variant::parse("my.toml", text).unwrap_or_else(|error| panic!("{error}"));
    let mut assignments = Vec::from_iter(assignments.iter().map(ToString::to_string));
    if !variant.scenario().suggestions.is_empty() {
        assignments.push("suggestion=".to_owned());
    }
    (variant.with_settings(&assignments)).unwrap_or_else(|error| panic!("{error}"))
}

pub(crate) fn explained(variant: &Variant) -> Report {
    let mut report = variant.open(Seed(1), Keep::Digest).report();
    let open = || variant.open(Seed(1), Keep::Everything);
    why::explain(
        &mut report,
        variant.scenario(),
        Some(variant.text()),
        &open,
        "",
    );
    report
}

/// Returns a run's cures in order, and asserts that each gives it a better outcome.
fn cures(variant: &Variant) -> Vec<String> {
    let report = explained(variant);
    let Some(diagnosis) = report.diagnoses.iter().find(|it| !it.cure.is_empty()) else {
        return Vec::new();
    };
    let others = diagnosis.other_cures.iter().map(|other| &other.cure[..]);
    let all = Vec::from_iter([&diagnosis.cure[..]].into_iter().chain(others));
    for settings in &all {
        let cured = variant.with_settings(settings).expect("a valid cure");
        let outcome = cured.open(Seed(1), Keep::Digest).outcome();
        assert!(
            outcome.conclusion() < report.conclusion(),
            "{settings:?}: {}",
            outcome.headline()
        );
    }
    all.iter().map(|settings| settings.join(" ")).collect()
}

#[test]
fn a_cure_changes_the_place_that_overrides_a_setting() {
    assert_eq!(
        cures(&variant(FOLLOWER_READS, &[]))[0],
        "load.u.routing=leader"
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn quorums_hints_repair_and_clocks_are_tried() {
    for (name, cure) in [
        ("quorum/new-site", "read=quorum"),
        ("quorum/lost-hint", "hints=strict"),
        ("ddia/9-6", "read_repair=blocking"),
        ("leaders/clock-skew", "clock=hybrid"),
        ("failover/slow-clock", "node.leader.clock="),
    ] {
        let cures = cures(&variant(name, &[]));
        assert!(cures.iter().any(|it| it == cure), "{name}: {cures:?}");
    }
}

#[test]
fn two_settings_are_changed_if_neither_is_enough() {
    let text = r#"
schema = 1
title = "Small quorums"
duration = "1s"
client = [{ name = "a" }]
step = [
  { at = "10ms", client = "a", do = "put", key = "x", value = "1", replica = "replica-1" },
  { after = "previous", client = "a", do = "get", key = "x", replica = "replica-3" },
]
link = [{ between = ["replica-1", "replica-3"], delay = "600ms" }, { between = ["replica-1", "replica-2"], delay = "80ms" }]
expect = [{ measure = "latency-max", at_most = "400ms" }, { measure = "unserved-operations", at_most = 0 }]
cluster = { protocol = "leaderless", replicas = 3, read = "one", write = "one", hints = "off", anti_entropy_every = "never" }
"#;
    assert_eq!(cures(&variant(text, &[]))[0], "read=quorum write=quorum");
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn an_order_of_steps_that_only_dodges_the_crash_is_no_cure() {
    let original = variant(DUAL_WRITE, &[]);
    let reordered = r#"services.shop.handlers.order=["compute 50ms", "publish q", "write db"]"#;
    let dodges = variant(DUAL_WRITE, &[reordered]).open(Seed(1), Keep::Digest);
    assert!(
        (dodges.outcome().verdicts.iter())
            .all(|it| it.ruling() != Some(false) && !it.is_undecided())
    );
    assert!(!explained(&original).diagnoses.is_empty());
    assert!(
        cures(&original)
            .iter()
            .all(|cure| !cure.contains("handlers"))
    );
}

#[test]
fn a_cure_must_meet_the_bounds_of_a_users_file() {
    assert_eq!(cures(&variant("ddia/5-6", &[])), [""; 0]);
    assert!(!cures(&variant("ddia/5-6", &["expect.1="])).is_empty());
}

#[test]
#[ignore = "a long run"]
fn most_violations_of_the_catalog_have_a_cure_without_their_suggestions() {
    let violated = CATALOG
        .iter()
        .map(|entry| variant(entry.name, &[]))
        .filter(|variant| {
            variant.open(Seed(1), Keep::Digest).outcome().conclusion() == Conclusion::Violated
        });
    let cured = violated
        .filter(|variant| !cures(variant).is_empty())
        .count();
    assert!(cured >= 90, "only {cured} have a cure");
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn awkward_values_change_no_outcome_cause_or_cure() {
    let mut compared = 0;
    let is_small = |name| ["ddia/5-3", "race/lost-update", "quorum/clock-skew"].contains(&name);
    for entry in size::chosen(CATALOG, |entry| is_small(entry.name)) {
        // Both prefixes have one length, so that messages have the same sizes and the same times.
        let with_prefix = |prefix: &str| {
            let mut text = entry.text.to_owned();
            for field in ["value", "expected"] {
                text = text.replace(
                    &format!("\n{field} = \""),
                    &format!("\n{field} = \"{prefix}"),
                );
            }
            let variant = Variant::parse(entry.name, &text)
                .ok()
                .filter(|_| text != entry.text)?;
            let report = explained(&variant);
            let diagnoses = report.diagnoses.iter();
            let texts =
                diagnoses.map(|it| format!("{} {:?} {:?}", it.cause, it.cure, it.other_cures));
            Some((
                report.conclusion(),
                String::from_iter(texts).replace(prefix, ""),
            ))
        };
        for (awkward, plain) in [("a ─ b: c", "a_€_b__c"), ("At 1, It ", "Bt_1__Jt_")] {
            assert_eq!(with_prefix(awkward), with_prefix(plain), "{}", entry.name);
        }
        compared += usize::from(entry.text.contains("\nvalue = \""));
    }
    assert!(
        compared >= size::size(3, 80),
        "only {compared} scenarios have text values"
    );
}
