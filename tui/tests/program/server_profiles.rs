//! Gives random settings and failures both to real servers under the tracer and to their profile.
//! `book/src/real-systems.md` defines the comparison, and lists the kinds of disagreement.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fmt::Write;

use seedbed_sim::{Seed, Stream};
use seedbed_test_size::size;
use serde_json::Value;

use crate::bench::{Bench, text};
use crate::server_programs::is_installed;

/// The start of every failure, in milliseconds. Redis has made its first copies by then.
const START: u64 = 8_000;
/// Writes have resumed if one succeeds within this many milliseconds before the failure ends.
const LAST_MOMENTS: u64 = 500;
const SEEDS: u64 = 8;
const NODES: &str = "node = [{ name = 'n1' }, { name = 'n2' }, { name = 'n3' }]";
const LOAD: &str = "kind = 'closed'\nstart = '7s'\nthink = '40ms'";

#[derive(Debug)]
struct Case {
    program: &'static str,
    settings: Vec<(&'static str, String)>,
    heartbeat: u64,
    delay: u64,
    kind: &'static str,
    /// The machines that fail. The first leader is 0, and the watched client is on 2.
    victims: &'static [usize],
    length: u64,
}

/// What the clients saw in one run.
#[derive(Clone, Copy, Debug)]
struct Seen {
    resumes: bool,
    loses: bool,
    outage: u64,
}

impl Case {
    fn draw(program: &'static str, number: u64) -> Self {
        let mut stream = Stream::named(Seed(number), program);
        let mut between = |low: u64, high: u64| low + stream.below(high - low + 1);
        let (heartbeat, settings) = if program == "etcd" {
            let heartbeat = between(50, 200);
            let settings = vec![
                ("heartbeat-interval", heartbeat.to_string()),
                ("election-timeout", (heartbeat * between(5, 12)).to_string()),
                ("pre-vote", (between(0, 1) == 1).to_string()),
            ];
            (heartbeat, settings)
        } else {
            let settings = vec![
                ("down-after-milliseconds", between(500, 3_000).to_string()),
                ("failover-timeout", between(3_000, 10_000).to_string()),
                ("quorum", [1, 2, 2, 3][between(0, 3) as usize].to_string()),
                ("min-replicas-to-write", between(0, 2).to_string()),
                ("min-replicas-max-lag", between(2, 4).to_string()),
                ("repl-diskless-sync-delay", between(0, 3).to_string()),
                ("appendonly", ["no", "yes"][between(0, 1) as usize].into()),
                ("appendfsync", "always".into()),
            ];
            (1_000, settings)
        };
        Self {
            program,
            settings,
            heartbeat,
            delay: between(1, 10),
            kind: ["crash", "pause", "partition"][between(0, 2) as usize],
            victims: [&[0][..], &[0], &[0], &[1], &[0, 1]][between(0, 4) as usize],
            length: between(600, 9_000),
        }
    }

    fn until(&self) -> u64 {
        START + self.length
    }

    /// A returning Redis master goes on leading for about ten seconds.
    fn end(&self) -> u64 {
        self.until()
            + if self.program == "etcd" {
                6_000
            } else {
                15_000
            }
    }

    fn head(&self, end: u64) -> String {
        format!(
            "schema = 1\ntitle = 'case'\nduration = '{end}ms'\nnetwork.delay = '{}ms'\n\
             [cluster]\nreplicas = 3\nclient_timeout = '250ms'\n",
            self.delay
        )
    }

    /// Writes the failure. `machine` lists what runs on a machine, and `crash` is the kind that ends it.
    fn faults(&self, machine: impl Fn(usize) -> Vec<String>, crash: &str) -> String {
        let side = |has_failed| {
            let machines = (0..3).filter(|it| self.victims.contains(it) == has_failed);
            Vec::from_iter(machines.flat_map(&machine))
        };
        let mut servers = side(true);
        servers.retain(|it| !it.starts_with("user"));
        let faults = match self.kind {
            "partition" => vec![format!(
                "kind = 'partition'\nin_flight = 'held'\nsides = {:?}",
                [side(true), side(false)]
            )],
            "crash" if crash == "site-down" => {
                vec![format!("kind = 'site-down'\nnodes = {servers:?}")]
            }
            kind => Vec::from_iter(
                servers
                    .iter()
                    .map(|it| format!("kind = '{kind}'\nnode = '{it}'")),
            ),
        };
        let times = format!("at = '{START}ms'\nuntil = '{}ms'", self.until());
        faults.iter().fold(String::new(), |all, it| {
            format!("{all}[[fault]]\n{times}\n{it}\n")
        })
    }

    /// Writes the real cluster without its failure.
    fn servers(&self, end: u64) -> String {
        let mut file = self.head(end) + "protocol = 'program'\nworkload = 'g-set'\n";
        let (mut flags, mut lines, mut quorum) = (String::new(), String::new(), "");
        for (name, value) in &self.settings {
            match *name {
                "quorum" => quorum = value,
                "down-after-milliseconds" | "failover-timeout" => {
                    writeln!(lines, "sentinel {name} main {value}").unwrap();
                }
                _ if self.program == "etcd" => write!(flags, " --{name}={value}").unwrap(),
                _ => write!(flags, " --{name} {value}").unwrap(),
            }
        }
        file += &if self.program == "etcd" {
            format!(
                "rest = '1s'\nadapter = {{ kind = 'etcd', port = 2379 }}\n[[cluster.process]]\n\
                 ready = 'ready to serve client requests'\ncommand = 'etcd --name {{name}}{flags} \
                 --listen-client-urls http://{{address}}:2379 --advertise-client-urls http://{{address}}:2379 \
                 --listen-peer-urls http://{{address}}:2380 --initial-advertise-peer-urls http://{{address}}:2380 \
                 --initial-cluster n0=http://{{n0}}:2380,n1=http://{{n1}}:2380,n2=http://{{n2}}:2380'\n"
            )
        } else {
            let server = format!("redis-server --bind {{address}} --protected-mode no{flags}");
            format!(
                "rest = '5s'\nadapter = {{ kind = 'redis', port = 26379, master = 'main' }}\n\
                 [[cluster.process]]\non = ['n0']\nready = 6379\ncommand = '{server}'\n\
                 [[cluster.process]]\non = ['n1', 'n2']\nready = 6379\ncommand = '{server} --replicaof {{n0}} 6379'\n\
                 [[cluster.process]]\ncommand = 'redis-server s.conf --sentinel'\nready = '+sentinel sentinel'\n\
                 file = 's.conf'\ntext = '''\nbind {{address}}\nsentinel monitor main {{n0}} 6379 {quorum}\n\
                 sentinel known-replica main {{n1}} 6379\nsentinel known-replica main {{n2}} 6379\n{lines}'''\n"
            )
        };
        format!("{file}[[load]]\nname = 'user'\nclients = 3\n{LOAD}\n")
    }

    /// Returns the member that etcd elects first, from the start of the same run.
    fn first_leader(&self, bench: &Bench) -> usize {
        if self.program != "etcd" {
            return 0;
        }
        bench.put("it.toml", &self.servers(START / 2).replace("'7s'", "'3s'"));
        bench.seedbed("run it.toml --server etcd --trace trace.jsonl");
        let trace = bench.get("trace.jsonl");
        let line = trace.lines().rfind(|it| it.contains("became leader"));
        let event: Value = serde_json::from_str(line.expect("an election")).unwrap();
        event["node"].as_str().unwrap()[1..].parse().unwrap()
    }

    fn real(&self) -> Seen {
        let bench = Bench::new();
        let leader = self.first_leader(&bench);
        let node = |machine| (leader + machine) % 3;
        let faults = self.faults(|it| vec![format!("n{}", node(it))], "crash");
        bench.put("it.toml", &(self.servers(self.end()) + &faults));
        let watched = format!("user-{}", node(2) + 1);
        let options = format!("--server {}", self.program);
        self.run(&bench, &options, &watched, "no-lost-element")
    }

    fn simulated(&self) -> Vec<Seen> {
        let is_etcd = self.program == "etcd";
        let like = if is_etcd { "etcd" } else { "redis-sentinel" };
        let head = self.head(self.end()).replace("replicas = 3\n", "");
        let mut file = format!("{NODES}\n{head}like = '{like}'\n");
        if !is_etcd {
            // The real servers and Sentinels start together, so their timers are still nearly in step
            // at `START`. The profile assumes an older cluster, whose timers have drifted apart.
            file += "random_phases = false\n";
        }
        for (name, value) in &self.settings {
            writeln!(file, "config.{name} = '{value}'").unwrap();
        }
        for machine in 0..3 {
            let pin = is_etcd.then(|| format!("replica = 'n{}'\n", machine + 1));
            writeln!(
                file,
                "[[load]]\nname = 'user{machine}'\nclients = 1\n{LOAD}\nreads_percent = 0\n\
                 keys = {{ count = 1000, prefix = 'key{machine}-', distribution = 'in-turn' }}\n{}",
                pin.unwrap_or_default()
            )
            .unwrap();
        }
        let machine = |it: usize| {
            let mut names = vec![format!("n{}", it + 1), format!("user{it}-1")];
            names.extend((!is_etcd).then(|| format!("sentinel-{}", it + 1)));
            names
        };
        let bench = Bench::new();
        bench.put("it.toml", &(file + &self.faults(machine, "site-down")));
        let run = |seed| self.run(&bench, &format!("--seed {seed}"), "user2-1", "durability");
        (1..=SEEDS).map(run).collect()
    }

    fn run(&self, bench: &Bench, options: &str, watched: &str, check: &str) -> Seen {
        let run = format!("run it.toml --format json --history history.jsonl --force {options}");
        let output = bench.seedbed(&run);
        let report: Value = serde_json::from_slice(&output.stdout)
            .unwrap_or_else(|_| panic!("{self:?}: {}", text(&output.stderr)));
        let verdicts = report["verdicts"].as_array().unwrap();
        let verdict = verdicts.iter().find(|it| it["check"] == check);
        let holds = verdict.and_then(|it| it["holds"].as_bool());

        // An outage lasts from the start of a write, or of a read that does not succeed, until a write
        // succeeds. The real client cannot be told to make only writes.
        let (mut since, mut invoked) = (None, 0);
        let (mut outage, mut resumes) = (0, false);
        for line in bench.get("history.jsonl").lines().skip(1) {
            let event: Value = serde_json::from_str(line).unwrap();
            let at = event["time"].as_u64().unwrap() / 1_000_000;
            if event["user"] != watched {
                continue;
            }
            match (event["type"].as_str(), event["f"] == "read") {
                (Some("invoke"), _) => invoked = at,
                (Some("ok"), is_read) => {
                    let start = if is_read {
                        invoked
                    } else {
                        since.take().unwrap_or(invoked)
                    };
                    outage = outage.max(at - start);
                    resumes |=
                        !is_read && invoked >= self.until() - LAST_MOMENTS && at < self.until();
                }
                _ => since = since.or(Some(invoked)),
            }
        }
        Seen {
            resumes,
            loses: !holds.unwrap_or_else(|| panic!("{self:?}: {check} is {verdict:?}")),
            outage: outage.max(since.map_or(0, |it| self.end().saturating_sub(it))),
        }
    }
}

#[allow(clippy::print_stdout, reason = "it lists the cases")]
fn compare(program: &'static str) {
    if !is_installed(program) {
        return;
    }
    let count = size(8, 100);
    let (mut outcomes, mut possible, mut outages, mut medians) = (0, 0, 0, 0);
    for number in 1..=count {
        let case = Case::draw(program, number);
        let (real, mut simulated) = (case.real(), case.simulated());
        simulated.sort_by_key(|it| it.outage);
        let is_alike = |it: &&Seen| (it.resumes, it.loses) == (real.resumes, real.loses);
        let is_near =
            |it: &Seen| it.outage.abs_diff(real.outage) <= case.heartbeat.max(real.outage / 5);
        let has_outcome = 2 * simulated.iter().filter(is_alike).count() >= simulated.len();
        let has_outage = simulated.iter().any(is_near);
        outcomes += u64::from(has_outcome);
        possible += u64::from(simulated.iter().any(|it| is_alike(&it)));
        outages += u64::from(has_outage);
        medians += u64::from(is_near(&simulated[simulated.len() / 2]));
        let verdict = if has_outcome && has_outage {
            "agrees"
        } else {
            "differs"
        };
        println!("{number} {verdict}: {case:?}\n  real: {real:?}\n  simulated: {simulated:?}");
    }
    println!(
        "{program}: of {count} outcomes, {outcomes} are those of most seeds, and {possible} of some seed; \
         {outages} outages are near that of some seed, and {medians} near the median"
    );
    assert!(outcomes >= count * 95 / 100 && outages >= count * 85 / 100);
}

mod long {
    #[test]
    #[ignore = "a long run"]
    fn redis_agrees_with_its_profile() {
        super::compare("redis-server");
    }

    #[test]
    #[ignore = "a long run"]
    fn etcd_agrees_with_its_profile() {
        super::compare("etcd");
    }
}
