//! Gives random settings and failures both to real PostgreSQL servers under the tracer and to their
//! profile. `book/src/real-systems.md` defines the comparison.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fmt::Write;

use seedbed_sim::{Seed, Stream};
use seedbed_test_size::size;
use serde_json::Value;

use crate::bench::{Bench, text};
use crate::postgresql_programs::{SERVERS, has_postgresql};

/// The start of every failure, in milliseconds.
const START: u64 = 3_000;
/// The milliseconds after which a write counts as blocked.
const TIMEOUT: u64 = 300;

const STANDBY_NAMES: [&str; 7] = [
    "",
    "n1",
    "FIRST 1 (n1, n2)",
    "FIRST 1 (n2, n1)",
    "ANY 1 (n1, n2)",
    "ANY 2 (n1, n2)",
    "FIRST 2 (n1, n2)",
];
const COMMITS: [&str; 6] = ["off", "local", "remote_write", "on", "on", "remote_apply"];

#[derive(Debug)]
struct Case {
    settings: [(&'static str, String); 3],
    /// The delays between the primary and each standby, in milliseconds.
    delays: [u64; 2],
    kind: &'static str,
    victims: &'static [&'static str],
    until: u64,
}

/// What the clients saw in one run.
#[derive(Debug, PartialEq)]
struct Outcome {
    /// Whether a read at each standby missed the write just before it, while nothing had failed.
    is_stale: [bool; 2],
    /// Whether a write was not acknowledged at the start of the failure, and at its end.
    is_blocked: [bool; 2],
}

impl Case {
    fn draw(number: u64) -> Self {
        let mut stream = Stream::named(Seed(number), "postgresql");
        let mut below = |count: usize| stream.below(count as u64) as usize;
        Self {
            settings: [
                ("synchronous_standby_names", STANDBY_NAMES[below(7)].into()),
                ("synchronous_commit", COMMITS[below(6)].into()),
                ("wal_sender_timeout", (1_000 + below(2_000)).to_string()),
            ],
            delays: [(); 2].map(|()| 1 + below(60) as u64),
            kind: ["crash", "pause", "partition"][below(3)],
            victims: [&["n1"][..], &["n2"], &["n1", "n2"]][below(3)],
            until: START + 1_000 + below(4_000) as u64,
        }
    }

    /// Writes what both files share. `write` and `read` give the fields of a step for a key.
    fn script(&self, crash: &str, write: fn(u64) -> String, read: fn(u64) -> String) -> String {
        let mut file = format!(
            "schema = 1\ntitle = 'case'\nduration = '{}ms'\nnetwork.delay = '1ms'\n",
            self.until + 1
        );
        let mut step = |client: &str, when: &str, fields: String, node: &str| {
            writeln!(
                file,
                "[[step]]\nclient = '{client}'\n{when}\n{fields}\nreplica = '{node}'"
            )
            .unwrap();
        };
        let at = |millis: u64| format!("at = '{millis}ms'");
        for (key, standby) in (1..).zip(["n1", "n2"]) {
            let client = format!("reader-{standby}");
            step(&client, &at(1_500 + 500 * key), write(key), "n0");
            step(&client, "after = 'previous'", read(key), standby);
        }
        step("early", &at(START + 100), write(3), "n0");
        step("late", &at(self.until - TIMEOUT - 100), write(4), "n0");
        for client in ["reader-n1", "reader-n2", "early", "late"] {
            writeln!(file, "[[client]]\nname = '{client}'").unwrap();
        }
        for (standby, delay) in ["n1", "n2"].iter().zip(self.delays) {
            writeln!(
                file,
                "[[link]]\nbetween = ['n0', '{standby}']\ndelay = '{delay}ms'"
            )
            .unwrap();
        }
        let victims = self.victims;
        let faults = match self.kind {
            "partition" => vec![format!("kind = 'partition'\nsides = [['n0'], {victims:?}]")],
            // A crash under the tracer stops the whole machine, which closes no connection.
            "crash" if crash == "site-down" => {
                vec![format!("kind = '{crash}'\nnodes = {victims:?}")]
            }
            kind => Vec::from_iter(
                victims
                    .iter()
                    .map(|node| format!("kind = '{kind}'\nnode = '{node}'")),
            ),
        };
        for fault in faults {
            writeln!(
                file,
                "[[fault]]\n{}\nuntil = '{}ms'\n{fault}",
                at(START),
                self.until
            )
            .unwrap();
        }
        file
    }

    fn real(&self) -> Outcome {
        let mut file = self.script(
            "crash",
            |key| format!("do = 'execute'\nstatement = 'write {key} 7'"),
            |key| format!("do = 'execute'\nstatement = 'read {key}'"),
        );
        let bench = Bench::new();
        let starter = text(&bench.ends("new postgres-servers", 0).stdout);
        let (_, processes) = starter.split_once("[[cluster.process]]").unwrap();
        let settings = self.settings.iter();
        let settings =
            String::from_iter(settings.map(|(name, value)| format!("{name} = '{value}'\n")));
        let (before, after) = processes.split_once("synchronous_commit = on").unwrap();
        let (_, after) = after.split_once("\"\"\"").unwrap();
        write!(
            file,
            "[cluster]\nprotocol = 'program'\nreplicas = 3\nclient_timeout = '{TIMEOUT}ms'\n\
             unprivileged = true\nadapter = {{ kind = 'postgresql', port = 5432, reads = 'local' }}\n\
             [[cluster.process]]{before}{settings}\"\"\"{after}"
        )
        .unwrap();
        self.run(&bench, &file, SERVERS)
    }

    fn simulated(&self) -> Outcome {
        let mut file = self.script(
            "site-down",
            |key| format!("do = 'put'\nkey = 'k{key}'\nvalue = '7'"),
            |key| format!("do = 'get'\nkey = 'k{key}'"),
        );
        for node in ["n0", "n1", "n2"] {
            writeln!(file, "[[node]]\nname = '{node}'").unwrap();
        }
        writeln!(
            file,
            "[cluster]\nlike = 'postgresql'\nclient_timeout = '{TIMEOUT}ms'"
        )
        .unwrap();
        for (name, value) in &self.settings {
            writeln!(file, "config.{name} = '{value}'").unwrap();
        }
        self.run(&Bench::new(), &file, "")
    }

    fn run(&self, bench: &Bench, file: &str, options: &str) -> Outcome {
        bench.put("it.toml", file);
        let output = bench.seedbed(&*format!("run it.toml --history history.jsonl {options}"));
        assert!(
            output.stderr.is_empty(),
            "{self:?}: {}",
            text(&output.stderr)
        );
        let history = bench.get("history.jsonl");
        let events = history
            .lines()
            .map(|line| serde_json::from_str(line).unwrap());
        let events: Vec<Value> = events.collect();
        let last = |client: &str| {
            events
                .iter()
                .rfind(|event| event["user"] == client)
                .unwrap()
        };
        Outcome {
            is_stale: ["reader-n1", "reader-n2"].map(last).map(|read| {
                assert!(
                    read["f"] == "read" && read["type"] == "ok",
                    "{self:?}: {read}"
                );
                read["value"].is_null()
            }),
            is_blocked: ["early", "late"].map(|client| last(client)["type"] != "ok"),
        }
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "a long run"]
    #[allow(clippy::print_stdout, reason = "it lists the cases")]
    fn postgresql_agrees_with_its_profile() {
        if !has_postgresql() {
            return;
        }
        let (count, mut agreeing) = (size(4, 50), 0);
        for number in 1..=count {
            let case = Case::draw(number);
            let (real, simulated) = (case.real(), case.simulated());
            agreeing += u64::from(real == simulated);
            let verdict = if real == simulated {
                "agrees"
            } else {
                "differs"
            };
            println!("{number} {verdict}: {case:?}\n  real: {real:?}\n  simulated: {simulated:?}");
        }
        println!("{agreeing} of {count} cases agree");
        assert!(agreeing >= count * 47 / 50);
    }
}
