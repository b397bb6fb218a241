//! Checks that no output takes a user's name for a time, a transaction or a generated value.
//!
//! A scenario runs once with such names, and once with plain names of the same lengths. Every output
//! must be the same but for the names, and so must the outcome, the cause and the cure.

use seedbed_test_size as size;

use crate::bench::{Bench, text};

/// The placeholders of the scenarios, each with its plain name.
const PLAIN: [(&str, &str); 7] = [
    ("KEY", "kkkkk kkkkkkkk kk"),
    ("OTHER", "kkkkkk"),
    ("OLD", "vvvvvv"),
    ("NEW", "vvvvvvvv vv"),
    ("USER", "u uu uu"),
    ("CLIENT", "ccccccc"),
    ("NODE", "xxxxxxxx"),
];

/// Names that look like Seedbed's own words, in the same order. A node's name has no spaces.
const LOOKALIKES: [[&str; 7]; 2] = [
    [
        "limit 2500.125 ms",
        "shop-7",
        "shop-1",
        "2500.125 ms",
        "a in T1",
        "fault-1",
        "2500.125",
    ],
    [
        "until 1200.000 ms",
        "value7",
        "shop-2",
        "1205.000 ms",
        "a at T0",
        "shop-77",
        "1500.5ms",
    ],
];

const STALE_READ: &str = r#"
cluster = { protocol = "single-leader", routing = "any-follower" }
node = [{ name = "leader" }, { name = "NODE" }]
link = [{ between = ["leader", "NODE"], delay = "120ms" }]
client = [{ name = "CLIENT", user = "USER" }]
step = [
    { at = "100ms", client = "CLIENT", do = "put", key = "KEY", value = "OLD" },
    { at = "1200ms", client = "CLIENT", do = "put", key = "KEY", value = "NEW" },
    { at = "1250ms", client = "CLIENT", do = "get", key = "KEY" },
]
expect = [{ check = "read-your-writes-in-real-time", verdict = "holds" }]
"#;

/// The same with a workload that writes `shop-1`, `shop-2` and so on.
const WORKLOAD: &str = r#"
cluster = { protocol = "single-leader", routing = "any-follower" }
node = [{ name = "leader" }, { name = "NODE" }]
link = [{ between = ["leader", "NODE"], delay = "120ms" }]
client = [{ name = "CLIENT", user = "USER" }]
load = [{ name = "shop", kind = "closed", clients = 1, think = "900ms", reads_percent = 0 }]
step = [
    { at = "100ms", client = "CLIENT", do = "put", key = "OTHER", value = "NEW" },
    { at = "150ms", client = "CLIENT", do = "get", key = "OTHER" },
]
expect = [{ check = "linearizable", verdict = "holds" }]
"#;

const LOST_UPDATE: &str = r#"
cluster = { protocol = "transactions", isolation = "repeatable-read", initial = { stock = 10 } }
node = [{ name = "NODE" }]
client = [{ name = "CLIENT", user = "USER" }, { name = "bob" }]
step = [
    { at = "1200ms", client = "CLIENT", do = "execute", statement = "n = get stock; sleep 9ms; put stock n - 3" },
    { at = "1204ms", client = "bob", do = "execute", statement = "n = get stock; sleep 9ms; put stock n - 3" },
]
expect = [{ check = "serializable", verdict = "holds" }]
"#;

/// The commands, quickest first. The last one prints the shrunk file.
const COMMANDS: [&str; 10] = [
    "run t.toml",
    "run t.toml --details",
    "run t.toml --format json",
    "draw t.toml",
    "explore t.toml --plain",
    "picture t.toml --size 160x48",
    "picture t.toml --size 160x48 --keys nw",
    "picture t.toml --size 160x48 --keys v4",
    "picture t.toml --size 80x24",
    "shrink t.toml --jobs 1",
];

/// Returns a command's status, and what a reader sees of its output.
fn output(scenario: &str, names: [&str; 7], command: &str) -> (Option<i32>, String) {
    let head = "schema = 1\ntitle = \"Names\"\nduration = \"2s\"\nnetwork = { delay = \"2ms\" }";
    let mut file = format!("{head}{scenario}");
    for ((placeholder, _), name) in PLAIN.iter().zip(names) {
        file = file.replace(placeholder, name);
    }
    let bench = Bench::new();
    bench.put("t.toml", &file);
    let output = bench.seedbed(command);
    assert_ne!(output.status.code(), Some(2), "{}", text(&output.stderr));
    let mut shown = text(&output.stdout);
    if shown.contains("<svg") {
        let contents = shown.split('<').filter_map(|tag| tag.split_once('>'));
        shown = Vec::from_iter(contents.map(|(_, content)| content)).join(" ");
    }
    // A digest depends on the keys, and a line may break elsewhere.
    let words = shown.split(|letter: char| letter.is_whitespace() || letter == '"');
    let is_digest = |word: &str| {
        let word = word.trim_end_matches('.');
        word.len() == 16 && u64::from_str_radix(word, 16).is_ok()
    };
    let words = words.filter(|word| !word.is_empty() && !is_digest(word));
    (output.status.code(), Vec::from_iter(words).join(" "))
}

fn assert_only_names_differ(scenario: &str, commands: &[&str]) {
    let plain_names = PLAIN.map(|(_, name)| name);
    for command in commands {
        let (status, plain) = output(scenario, plain_names, command);
        let has_name = plain_names.iter().any(|name| plain.contains(name));
        assert!(has_name, "{command} shows no name: {plain}");
        for names in &LOOKALIKES[..size::size(1, LOOKALIKES.len())] {
            let (odd_status, odd) = output(scenario, *names, command);
            assert_eq!(odd_status, status, "{command}");
            // Letters are compared, because a narrow column shows only the start of a name.
            let (from, to) = (plain_names.concat(), names.concat());
            let renamed = Vec::from_iter(from.chars().zip(to.chars()));
            let mut letters = plain.chars().zip(odd.chars());
            let wrong = letters.position(|pair| pair.0 != pair.1 && !renamed.contains(&pair));
            if let Some(place) = wrong {
                let [plain, odd] = [&plain, &odd].map(|output| {
                    String::from_iter(output.chars().skip(place.saturating_sub(60)).take(120))
                });
                panic!("{command} differs:\n{plain}\n{odd}");
            }
            assert_eq!(odd.chars().count(), plain.chars().count(), "{command}");
        }
    }
}

#[test]
fn a_key_that_looks_like_a_time_is_intact() {
    assert_only_names_differ(STALE_READ, &COMMANDS[..size::size(6, COMMANDS.len())]);
}

#[test]
fn a_key_that_looks_like_a_generated_value_is_intact() {
    assert_only_names_differ(WORKLOAD, &COMMANDS[..size::size(1, COMMANDS.len())]);
}

#[test]
fn a_user_who_looks_like_a_transaction_is_intact() {
    assert_only_names_differ(LOST_UPDATE, &COMMANDS[..size::size(1, COMMANDS.len())]);
}
