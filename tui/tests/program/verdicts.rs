//! Tests that harm never gets the outcome OK, and that a file can say what it intends.

use serde_json::Value;

use crate::bench::{Bench, text};
use crate::wording::says;

/// Returns a folder with `s.toml`. `top` holds top-level fields, and `parts` continues `[cluster]`.
fn services(top: &str, parts: &str) -> Bench {
    let bench = Bench::new();
    let head = "schema = 1\ntitle = 'Test'\nduration = '3s'";
    bench.put(
        "s.toml",
        &format!("{head}\n{top}\n[cluster]\nprotocol = 'services'\n{parts}"),
    );
    bench
}

/// Returns the fields of a script in which each request has its own client.
fn script(requests: &[(u32, &str)]) -> String {
    let clients = Vec::from_iter((0..requests.len()).map(|it| format!("{{ name = 'c{it}' }}")));
    let steps = Vec::from_iter(requests.iter().enumerate().map(|(client, (at, statement))| {
        format!("{{ at = '{at}ms', client = 'c{client}', do = 'execute', statement = '{statement}' }}")
    }));
    format!(
        "client = [{}]\nstep = [{}]\n",
        clients.join(", "),
        steps.join(", ")
    )
}

fn load(statement: &str) -> String {
    format!(
        "load = [{{ name = 'u', kind = 'open', arrivals = 'even', rate_per_second = 30, keys = {{ count = 20, distribution = 'in-turn' }}, statements = ['{statement}'] }}]\n"
    )
}

fn report(bench: &Bench, settings: &[&str]) -> Value {
    let options = settings.iter().flat_map(|it| ["--set", it]);
    bench
        .answer(&Vec::from_iter(
            ["run", "s.toml"].into_iter().chain(options),
        ))
        .0
}

fn outcome(bench: &Bench, settings: &[&str]) -> String {
    report(bench, settings)["outcome"]
        .as_str()
        .expect("an outcome")
        .to_owned()
}

fn expect(check: &str) -> String {
    format!("expect=[{{ check = '{check}', verdict = 'holds' }}]")
}

const DUAL_WRITE: &str = "services.api.handlers.buy = ['effect charge in bank', 'write db']
stores = { bank = {}, db = { read_only_at = '500ms' } }";

#[test]
fn a_half_finished_request_is_undecided_until_the_file_states_its_intent() {
    let bench = services(&script(&[(100, "api a"), (900, "api b")]), DUAL_WRITE);
    let short = text(&bench.ends("run s.toml", 3).stdout);
    says(
        &short,
        &[
            "UNDECIDED 1 of 2 requests did only part of their work",
            "`intended.loss`",
        ],
    );
    assert_eq!(outcome(&bench, &["intended.loss=['db']"]), "ok");
    assert_eq!(
        outcome(&bench, &["together=[['charge', 'db']]"]),
        "violated"
    );
    assert_eq!(
        outcome(&bench, &[&expect("no-unfinished-work")]),
        "violated"
    );
    bench.ends(
        &["run", "s.toml", "--set", "together=[['charge', 'db']]"],
        1,
    );
    let error = bench.refuses(&["run", "s.toml", "--set", "intended.loss=['bd']"]);
    assert!(error.contains("`bd`") && error.contains("`db`"), "{error}");
}

#[test]
fn a_sweep_and_its_shards_have_the_worst_outcome_of_their_runs() {
    let bench = services(&script(&[(100, "api a"), (900, "api b")]), DUAL_WRITE);
    let summary = bench.reports("sweep s.toml --seeds 1..3 --out s.jsonl", 3);
    says(
        &summary,
        &[
            "UNDECIDED 1 of 2 requests did only part",
            "seeds 1 to 2",
            "Cause",
        ],
    );
    bench.ends("merge s.jsonl", 3);
    bench.prints("sweep s.toml --seeds 1..3 --strict --set stores.db.read_only_at=");
}

#[test]
fn an_enumeration_does_not_pass_work_that_a_try_drops() {
    let parts = "services.api.handlers.order = ['write db', 'try publish q']
        services.packer.handlers.run = ['compute']
        stores.db = {}
        brokers.q = { timeout = '100ms' }
        consumers.g = { topic = 'q', handler = 'packer' }";
    let bench = services(&script(&[(100, "api a")]), parts);
    let search = ["sweep", "s.toml", "--every-fault=1", "--shrink-seconds=0"];
    bench.ends(&search, 3);
    bench.ends(
        &[&search[..], &["--set", &expect("no-lost-message")]].concat(),
        1,
    );
}

#[test]
fn a_warm_cache_is_checked_unless_its_record_expires_unread() {
    let parts = r#"services.api.handlers = { put = ['write db'], get = ['read cache', 'if found: reply', 'read db', 'reply'] }
        stores.db = { initial = { k = '{"n": 1}' } }
        stores.cache = { cache = true, initial = { k = '{"n": 1}' } }"#;
    let bench = services(
        &script(&[(100, r#"api.put k {"n": 2}"#), (900, "api.get k")]),
        parts,
    );
    assert_eq!(outcome(&bench, &[]), "violated");
    assert_eq!(outcome(&bench, &["intended.difference=['cache']"]), "ok");
    assert_eq!(outcome(&bench, &["step.2=", "stores.cache.ttl=4s"]), "ok");
}

#[test]
fn an_addition_can_repeat_but_two_changes_are_no_repeat() {
    let lost = "message = [{ from = 'db', to = 'api-1', kind = 'response', fate = 'lose' }]";
    let parts =
        "services.api.handlers.pay = ['add to db']\nstores.db = { timeout = '100ms', retries = 1 }";
    let bench = services(&(script(&[(100, r#"api k {"amount": 10}"#)]) + lost), parts);
    assert_eq!(outcome(&bench, &[]), "violated");
    assert_eq!(outcome(&bench, &["stores.db.idempotency_keys=1h"]), "ok");

    let parts = "services.api.handlers.put = ['write db', 'set done true', 'write db']
        services.audit.handlers.run = ['effect entry in trail']
        stores = { db = { changes = 'q' }, trail = {} }
        brokers.q = { kind = 'log' }
        consumers.g = { topic = 'q', handler = 'audit' }";
    assert_eq!(
        outcome(&services(&script(&[(100, "api k")]), parts), &[]),
        "ok"
    );
}

#[test]
fn a_lock_with_two_holders_is_undecided() {
    let parts = "services.api.handlers.run = ['lock locks', 'compute 500ms', 'effect print in db', 'unlock locks']
        stores = { db = {}, locks = { lease = '200ms' } }";
    let bench = services(&script(&[(100, "api k"), (400, "api k")]), parts);
    says(
        &bench.reports("run s.toml", 3),
        &["UNDECIDED", "both held the lock of k"],
    );
    assert_eq!(outcome(&bench, &["stores.locks.lease=2s"]), "ok");
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn the_twin_blames_a_rollout_but_not_a_shop_that_sells_out() {
    let parts = "services.api = { instances = 2, boot_time = '100ms', health_interval = '100ms', \
        rollouts = [{ at = '300ms', batch = 2 }], handlers.put = ['if v2: fail', 'write db'] }\nstores.db = {}";
    let bad_release = report(&services(&load("api k{number}"), parts), &[]);
    assert_eq!(bad_release["diagnoses"][0]["checks"][0], "recovery");

    let pause = "fault = [{ kind = 'pause', node = 'db', at = '300ms', until = '310ms' }]";
    let parts = "services.api.handlers.claim = ['read db', 'if found: fail', 'compare-and-set db']\nstores.db = {}";
    assert_eq!(
        outcome(&services(&(load("api k{key}") + pause), parts), &[]),
        "ok"
    );
}

#[test]
fn a_cure_must_hold_whichever_instance_has_the_fault() {
    let requests = script(&[(100, r#"job k {"a": 1}"#), (6_000, r#"job k {"b": 1}"#)]);
    let pause = "fault = [{ kind = 'pause', node = 'job-1', at = '150ms', until = '7s' }]";
    let parts = "client_timeout = '10s'\nservices.job = { instances = 2, handlers.edit = ['read db', 'merge', 'compute 100ms', 'write db'] }\nstores.db = {}";
    let actors = "\nsuggestion = [{ title = 'Use actors', set = ['services.job.actors=true'] }]";
    let bench = services(&(requests + pause + actors), parts);
    bench.put("s.toml", &bench.get("s.toml").replace("'3s'", "'10s'"));
    let found = report(&bench, &[]);
    let cure = found["diagnoses"][0]["cure"][0].as_str().expect("a cure");
    assert!(cure.contains("compare-and-set"), "{cure}");
    assert_eq!(outcome(&bench, &[cure, "fault.1.node=job-2"]), "ok");
}

#[test]
fn a_setting_can_repair_a_file() {
    let bench = services(
        &load("api k").replace("= 30", "= 0"),
        "services.api.handlers.run = ['compute']",
    );
    assert!(
        bench
            .refuses("run s.toml --set title=Other")
            .contains("s.toml:4")
    );
    for command in ["run s.toml", "show s.toml", "sweep s.toml --seeds 1..2"] {
        bench.prints(&format!("{command} --set load.u.rate_per_second=5"));
    }
}

#[test]
fn a_write_that_was_moved_is_lost_at_the_wipe_and_not_at_the_move() {
    let bench = Bench::new();
    bench.put("s.toml", "schema = 1\ntitle = 'Test'\nduration = '300ms'
        service = [{ name = 'master', kind = 'master', timeout = '200ms' }]
        load = [{ name = 'u', kind = 'open', rate_per_second = 400, keys = { count = 100 } }]
        fault = [{ kind = 'replace', node = 'node-2', at = '150ms', until = '200ms' }]
        cluster = { protocol = 'partitioned', replicas = 2, placement = 'fixed', partitions = 2, joining = ['node-2'] }");
    let cause = report(&bench, &[])["cause"].to_string();
    assert!(
        cause.contains("Lost write at 150 ms") && !cause.contains("unconfirmed"),
        "{cause}"
    );
}

#[test]
fn a_delete_of_an_absent_key_under_snapshots_gets_a_warning() {
    let bench = Bench::new();
    let requests = script(&[(10, "sleep 20ms; put child 1"), (15, "delete child")]);
    let cluster = "cluster = { protocol = 'transactions', replicas = 1, isolation = 'snapshot' }";
    bench.put(
        "s.toml",
        &format!("schema = 1\ntitle = 'Test'\nduration = '1s'\n{requests}{cluster}"),
    );
    says(
        &bench.prints("run s.toml"),
        &["in PostgreSQL, both would commit"],
    );
    assert_eq!(
        report(&bench, &["initial={ child = 0 }"])["warnings"],
        Value::Array(Vec::new())
    );
}

#[test]
fn two_requests_that_both_consume_one_record_lose_an_update() {
    let parts = "services.api.handlers.redeem = ['read db', 'if missing: fail', 'compute 20ms', 'delete db']
stores.db.initial = { v = '{}' }";
    for (second, expected) in [(15, "violated"), (100, "ok")] {
        let bench = services(&script(&[(10, "api v"), (second, "api v")]), parts);
        assert_eq!(outcome(&bench, &[]), expected, "at {second} ms");
    }
}

#[test]
fn a_call_that_outlives_its_compensation_is_undecided() {
    let parts = "services.trip.handlers.buy = ['try call hotel.book', 'if failed: call hotel.cancel', 'if failed: fail']
services.hotel.timeout = '200ms'
services.hotel.handlers = { book = ['compute 500ms', 'write rooms'], cancel = ['delete rooms'] }
stores.rooms = {}";
    let bench = services(
        &script(&[(10, "trip.buy t"), (900, "hotel.cancel u")]),
        parts,
    );
    says(
        &bench.reports("run s.toml", 3),
        &["UNDECIDED", "had given up on still wrote t"],
    );
    assert_eq!(outcome(&bench, &["intended.loss=['rooms']"]), "ok");
    let barrier = "services.hotel.handlers={ book = ['compute 500ms', 'compare-and-set rooms'], \
        cancel = ['set cancelled true', 'write rooms'] }";
    assert_eq!(outcome(&bench, &[barrier]), "ok");
}

#[test]
fn a_leaderless_store_that_replaces_an_unseen_write_has_not_kept_both() {
    let bench = Bench::new();
    let file = |reads_at: &str| {
        format!(
            "schema = 1\ntitle = 'Test'\nduration = '1s'\nclient = [{{ name = 'a' }}, {{ name = 'b' }}]
step = [{{ at = '{reads_at}', client = 'b', do = 'get', key = 'k' }},
  {{ at = '100ms', client = 'a', do = 'put', key = 'k', value = 'x' }},
  {{ at = '300ms', client = 'b', do = 'put', key = 'k', value = 'y' }}]
expect = [{{ check = 'no-discarded-conflict', verdict = 'holds' }}]
cluster = {{ protocol = 'leaderless', replicas = 3, conflicts = 'last-write-wins' }}"
        )
    };
    bench.put("s.toml", &file("50ms"));
    assert_eq!(outcome(&bench, &[]), "undecided");
    assert_eq!(outcome(&bench, &["conflicts=siblings"]), "ok");
    bench.put("s.toml", &file("200ms"));
    assert_eq!(outcome(&bench, &[]), "ok");
}

#[test]
fn a_write_that_a_conflict_discards_is_undecided_although_no_requests_overlap() {
    let bench = Bench::new();
    bench.put(
        "s.toml",
        "schema = 1\ntitle = 'Test'\nduration = '1s'\nclient = [{ name = 'a' }, { name = 'b' }]
step = [{ at = '100ms', client = 'a', do = 'put', key = 'k', value = 'x' }, { at = '150ms', client = 'b', do = 'put', key = 'k', value = 'y' }]
fault = [{ kind = 'cut', at = '50ms', until = '500ms', between = ['leader-1', 'leader-2'] }]
cluster = { protocol = 'multi-leader', replicas = 2, conflicts = 'last-write-wins' }",
    );
    assert_eq!(outcome(&bench, &[]), "undecided");
    assert_eq!(
        outcome(&bench, &[&expect("no-discarded-conflict")]),
        "undecided"
    );
    assert_eq!(
        outcome(
            &bench,
            &["expect=[{ measure = 'discarded-writes', at_most = 1 }]"]
        ),
        "ok"
    );
    assert_eq!(outcome(&bench, &["conflicts=siblings"]), "ok");
}

#[test]
fn a_twin_that_does_not_recover_either_starts_no_twin_of_its_own() {
    let bench = Bench::new();
    bench.put(
        "my.toml",
        "schema = 1
        title = 'A service that is overloaded even without its burst'
        duration = '2s'
        settle = '1ms'
        load = [
          { name = 'usual', kind = 'open', rate_per_second = 60, clients = 40, statements = ['web.page'] },
          { name = 'burst', kind = 'open', rate_per_second = 20, clients = 4, start = '500ms', end = '700ms', statements = ['web.page'] },
        ]
        [cluster]
        protocol = 'services'
        client_timeout = '300ms'
        services.web = { workers = 1, work = '50ms', handlers = { page = ['compute'] } }",
    );
    bench.ends("sweep my.toml --seeds 1..2", 3);
}
