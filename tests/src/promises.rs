//! Random clusters of a mode of replication, and everything that may strike them: inside the mode's budget, or one step beyond.
//!
//! ```text
//!   0 s              2 s     2.2 s      2.4 s        2.6 s                    2.7 s   heal, settle
//!   ├─ faults begin ──┤ and end ┤          │            │ what if the leader burned now? ──► the judges
//!   ├─ clients are busy ───────────────────┤            └─ a fork: all crash, and the others come back
//! ```

use seedbed_protocols::replication::single_leader::Planted;
use seedbed_scenarios::file::model::{Expectation, ExpectedVerdict, TimedFault};
use seedbed_scenarios::file::{self, Scenario};
use seedbed_scenarios::history::{Completion, Operation};
use seedbed_scenarios::nemesis;
use seedbed_scenarios::promises::{Copies, Mode, Step};
use seedbed_scenarios::report::Report;
use seedbed_scenarios::session::{self, Injection, Keep, Session};
use seedbed_scenarios::view::NodeView;
use seedbed_sim::{Fault, Instant, Seed, Span, Stream};

use crate::runs::{everything, parse};

/// When all faults are over.
const FAULTS_END: Span = Span::from_millis(2_200);
/// When it is asked what would be left without the leader.
const LEADER_BURNS: Instant = Instant::from_millis(2_600);
/// How long the others then have to come back.
const COMING_BACK: Span = Span::from_secs(1);

/// What came of a run.
pub struct Outcome {
    /// What was run, for saving it.
    pub scenario: Scenario,
    /// What the judges say.
    pub report: Report,
    /// Who else had what was acknowledged.
    pub copies: Copies,
    /// Two updates that were acknowledged in one place of the log: two leaders have led in one epoch.
    pub split: Option<[Operation; 2]>,
}

/// A cluster of the mode, drawn from the seed, with the faults that strike it.
///
/// # Panics
/// When the mode's settings are wrong.
pub fn draw(mode: &Mode, seed: u64, beyond: Option<&Step>) -> Scenario {
    let mut scenario = parse(&text(mode, seed, beyond));
    let leader = scenario.leader();
    let kinds_beyond: &[&str] = match beyond {
        Some(Step::Fault(kind)) => std::slice::from_ref(kind),
        _ => &[],
    };
    let is_meant =
        |fault: &Fault| mode.budget.allows(fault, leader) || kinds_beyond.contains(&fault.name());
    let mut drawn = nemesis::draw(&scenario, Seed(seed));
    for timed in drawn.iter_mut().flat_map(|drawn| &mut drawn.faults) {
        timed.faults.retain(is_meant);
        timed.until = Some(timed.until.unwrap_or(FAULTS_END).min(FAULTS_END));
    }
    for drawn in &mut drawn {
        drawn.faults.retain(|timed| !timed.faults.is_empty());
    }
    scenario = nemesis::made_explicit(scenario, &drawn);
    if let Some(Step::Clock(ppm)) = beyond {
        scenario.faults.push(TimedFault {
            keep_draws: false,
            at: Span::ZERO,
            until: Some(FAULTS_END),
            faults: vec![Fault::ClockDrift {
                node: leader,
                ppm: *ppm,
            }],
        });
    }
    let judges = mode.promises.iter().chain(beyond.map(|_| &"durability"));
    let mut expected: Vec<&'static str> = judges.copied().collect();
    expected.extend(mode.beyond.iter().map(|beyond| beyond.falls));
    expected.sort_unstable();
    expected.dedup();
    let expect = |check| Expectation {
        check,
        terms: Default::default(),
        verdict: ExpectedVerdict::Holds,
    };
    scenario.expectations = expected.into_iter().map(expect).collect();
    scenario
}

fn text(mode: &Mode, seed: u64, beyond: Option<&Step>) -> String {
    let mut draw = Stream::named(Seed(seed), "promises");
    let mut one_of = |of: &[&'static str]| *draw.pick(of).expect("there is something to draw from");
    let replicas = one_of(&["3", "3", "5"]);
    let engine = one_of(&["log", "memory", "lsm"]);
    let kind = one_of(&["fifo", "fifo", "datagram"]);
    let delay = one_of(&["300us", "1ms", "5ms"]);
    let loss = one_of(&["0", "0", "5000"]);
    let sync = one_of(&["100us", "1ms", "5ms"]);
    let crash = one_of(&["drop", "drawn"]);
    let heartbeat = one_of(&["20ms", "50ms"]);
    let checkpoint = one_of(&["5", "1024"]);
    let keys = one_of(&["2", "10"]);
    let think = one_of(&["10ms", "20ms"]);
    let told = |text: &str| match beyond {
        Some(Step::Setting { instead_of, is }) => text.replace(instead_of, is),
        _ => text.to_owned(),
    };
    let (cluster, service) = (told(mode.cluster), told(&service(mode)));
    // What a log has, and what an engine without one must have.
    let (engine, log) = match (mode.protocol, engine) {
        ("leaderless" | "multi-leader", "memory") => ("btree", String::new()),
        ("leaderless" | "multi-leader", engine) => (engine, String::new()),
        _ => {
            let log = format!("checkpoint_entries = {checkpoint}\nheartbeat = \"{heartbeat}\"");
            (engine, log)
        }
    };
    let load = |name: &str, clients: u32, prefix: &str, reads: u32| {
        format!(
            r#"[[load]]
name = "{name}"
kind = "closed"
clients = {clients}
think = "{think}"
keys = {{ count = {keys}, distribution = "uniform"{prefix} }}
reads_percent = {reads}
end = "2400ms"

"#
        )
    };
    let loads = match mode.single_writers {
        false => load("client", 4, "", 50),
        true => ["a", "b"]
            .map(|name| {
                let prefix = format!(", prefix = \"{name}-\"");
                let writer = load(&format!("writer-{name}"), 1, &prefix, 20);
                writer + &load(&format!("reader-{name}"), 2, &prefix, 100)
            })
            .concat(),
    };
    let kinds = match beyond {
        Some(Step::Fault(kind)) => format!("[\"{kind}\", \"partition\"]"),
        Some(_) => "[\"crash\", \"pause\", \"partition\", \"cut\"]".to_owned(),
        None => "\"all\"".to_owned(),
    };
    let swarm = beyond.is_none();
    format!(
        r#"schema = 1
title = "{name} at seed {seed}"
duration = "2700ms"
settle = "20s"

[cluster]
protocol = "{protocol}"
replicas = {replicas}
engine = "{engine}"
client_timeout = "400ms"
{log}
disk = {{ read = "10us", write = "2us", sync = "{sync}", crash = "{crash}" }}
{cluster}

{service}
[network]
delay = {{ distribution = "exponential", mean = "{delay}", plus = "100us" }}
loss_per_million = {loss}
kind = "{kind}"
retransmit_after = "50ms"

{loads}[[nemesis]]
name = "storm"
faults = {kinds}
rate_per_minute = {{ from = 60, to = 1200 }}
lasts = {{ from = "5ms", to = "1s" }}
at_most = 2
swarm = {swarm}
end = "2s"
"#,
        name = mode.name,
        protocol = mode.protocol,
    )
}

/// Calls `test`, which counts acknowledged operations, with ten thousand seeds on two threads. `FROM=6000` resumes an interrupted run.
///
/// # Panics
/// When `test` does.
#[allow(clippy::print_stdout, reason = "long runs say how far they are")]
pub fn ten_thousand(name: &str, test: impl Fn(u64) -> u64 + Sync) {
    let from = std::env::var("FROM").ok();
    let from: u64 = from.map_or(0, |it| it.parse().expect("a number"));
    let half = |first: u64| (from + first..10_000).step_by(2).map(&test).sum::<u64>();
    let acknowledged: u64 = std::thread::scope(|scope| {
        let halves = [0, 1].map(|first| scope.spawn(move || half(first)));
        let halves = halves.map(|half| half.join().expect("no promise was broken"));
        halves.iter().sum()
    });
    println!("{name}: seeds {from}..10000, {acknowledged} operations acknowledged");
}

/// The `[[service]]` that a mode needs; empty where it needs none.
pub fn service(mode: &Mode) -> String {
    match mode.service {
        "" => String::new(),
        service => format!("[[service]]\nname = \"service\"\n{service}\n"),
    }
}

/// Runs a scenario that was [drawn](draw).
pub fn run(scenario: &Scenario, seed: u64, planted: Planted) -> Outcome {
    let of_it = scenario.clone();
    let mut session =
        session::open_planted("promise.toml", of_it, Seed(seed), Keep::Digest, planted);
    session.run_until(LEADER_BURNS);
    let copies = copies_without_leader(&*session);
    session.run_to_end();
    Outcome {
        scenario: scenario.clone(),
        report: session.outcome(),
        copies,
        split: split(&session.operations()),
    }
}

impl Outcome {
    /// What the mode has promised and was not kept, by name.
    pub fn broken(&self, mode: &Mode) -> Vec<String> {
        let mut broken: Vec<String> = Vec::new();
        for promise in mode.promises {
            if self.holds(promise) != Some(true) {
                broken.push((*promise).to_owned());
            }
        }
        if self.copies < mode.copies {
            broken.push(format!("copies: {:?}", self.copies));
        }
        if let Some(split) = &self.split
            && mode.promises.contains(&"durability")
        {
            broken.push(format!("two leaders in one epoch: {split:?}"));
        }
        broken
    }

    /// What a judge says.
    ///
    /// # Panics
    /// When it was not asked.
    pub fn holds(&self, check: &str) -> Option<bool> {
        let mut verdicts = self.report.verdicts.iter();
        let verdict = verdicts.find(|verdict| verdict.check == check);
        verdict
            .unwrap_or_else(|| panic!("{check} was not asked"))
            .holds
    }

    /// How to see it again.
    pub fn told(&self, seed: u64) -> String {
        format!(
            "save the file below as promise.toml and run\n\
             cargo run -p seedbed -- explore ./promise.toml --seed {seed}\n{}\n{}",
            file::write(&self.scenario),
            self.report.to_text()
        )
    }
}

fn replicas(session: &dyn Session) -> Vec<NodeView> {
    let nodes = session.view(everything(session)).nodes;
    nodes.into_iter().filter(|node| node.is_replica).collect()
}

/// All replicas crash, and the leader never comes back: how many of the others have everything that was acknowledged by then?
fn copies_without_leader(session: &dyn Session) -> Copies {
    let operations = session.operations();
    let last = acknowledged(&operations)
        .map(|(position, _)| position)
        .max();
    let nodes = replicas(session);
    let leads = nodes.iter().find(|node| node.role == "leader");
    let leader = leads.map_or(nodes[0].id, |node| node.id);
    let mut fork = session.fork();
    let crash = |node: &NodeView| {
        let crash = Injection::Inject(Fault::Crash { node: node.id });
        (node.id, fork.inject(crash).expect("it is a node"))
    };
    let crashes: Vec<_> = nodes.iter().map(crash).collect();
    for (node, crash) in crashes {
        if node != leader {
            fork.inject(Injection::Lift(crash)).expect("it holds");
        }
    }
    fork.run_until(fork.now() + COMING_BACK);
    let others = replicas(&*fork).into_iter().filter(|it| it.id != leader);
    let has_all: Vec<bool> = others
        .map(|node| node.durable >= last.unwrap_or_default())
        .collect();
    match has_all.iter().filter(|has| **has).count() {
        0 => Copies::None,
        count if count == has_all.len() => Copies::All,
        _ => Copies::One,
    }
}

/// The updates that were acknowledged, with their places in the log.
fn acknowledged(operations: &[Operation]) -> impl Iterator<Item = (u64, &Operation)> {
    let updates = operations.iter().filter(|it| it.is_update());
    updates.filter_map(|it| {
        let completed = it.completed.as_ref()?;
        // Without a log there are no places.
        let counts = matches!(completed.completion, Completion::Ok(_)) && completed.position > 0;
        counts.then_some((completed.position, it))
    })
}

fn split(operations: &[Operation]) -> Option<[Operation; 2]> {
    let mut all: Vec<(u64, &Operation)> = acknowledged(operations).collect();
    all.sort_by_key(|(position, _)| *position);
    let twice = all.windows(2).find(|pair| pair[0].0 == pair[1].0)?;
    Some([twice[0].1.clone(), twice[1].1.clone()])
}
