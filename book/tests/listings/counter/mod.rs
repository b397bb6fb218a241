//! Crashes the counter's replicas at random times, and checks the total afterwards.

mod api;
mod counter;

use std::process::ExitCode;

use api::{Reply, Request};
use counter::{BACKUP, Command, Config, Node, PRIMARY};
use seedbed_sim::*;

const CLIENT: NodeId = NodeId(2);
const INCREMENTS: u64 = 20;
const SEEDS: u64 = 100;

/// The outcomes that the client received, in order.
struct Outcomes(Vec<Outcome<Reply>>);

impl Observer<Node> for Outcomes {
    fn on_reply(&mut self, _: EventId, _: Instant, _: RequestId, outcome: Outcome<Reply>) {
        self.0.push(outcome);
    }
}

/// Increments the counter every 30 ms, crashes each victim for about 90 ms, and finally reads the
/// total.
fn run(seed: Seed, config: Config, victims: &[NodeId]) -> Outcomes {
    let delay = Distribution::uniform(Span::from_millis(1), Span::from_millis(5)).unwrap();
    let nodes = ["primary", "backup", "client"].map(|name| NodeSpec::new(name, config));
    let spec = WorldSpec {
        nodes: nodes.into(),
        network: NetworkSpec::uniform(LinkSpec::fifo(delay)),
        trace: TraceLevel::Digest,
    };
    let mut world = World::new(seed, spec);
    let mut outcomes = Outcomes(Vec::new());
    let mut random = Stream::named(seed, "crashes");
    let crash_ticks: Vec<_> = victims.iter().map(|_| random.below(15)).collect();
    let mut restarts = Vec::new();

    for tick in 0..INCREMENTS {
        let path = PathKey::of_name("increment", tick);
        world.invoke(CLIENT, Request(Command::Increment), path, &mut outcomes);
        // Stop at a random point in this tick, so that a crash can interrupt a request.
        let pause = random.uniform(Span::ZERO, Span::from_millis(29));
        world.run_until(world.now() + pause, &mut outcomes);
        for (&node, &crash_tick) in victims.iter().zip(&crash_ticks) {
            if tick == crash_tick {
                let crash = world.inject(Fault::Crash { node }, &mut outcomes).unwrap();
                restarts.push((tick + 3, crash));
            }
        }
        for (_, crash) in restarts.iter().filter(|(due, _)| *due == tick) {
            world.lift(*crash, &mut outcomes).unwrap();
        }
        world.run_until(Instant::from_millis(30 * (tick + 1)), &mut outcomes);
    }

    world.run_until(world.now() + config.client_timeout, &mut outcomes);
    let path = PathKey::of_name("read", 0);
    world.invoke(CLIENT, Request(Command::Read), path, &mut outcomes);
    world.run_until(world.now() + config.client_timeout, &mut outcomes);
    outcomes
}

/// Checks that the total includes every acknowledged increment. An increment that timed out may or
/// may not be included.
fn check(Outcomes(outcomes): Outcomes) -> Result<(), String> {
    let [increments @ .., Outcome::Ok(Reply(total))] = &outcomes[..] else {
        return Err("the final read got no answer".to_owned());
    };
    let acknowledged = increments
        .iter()
        .filter(|outcome| matches!(outcome, Outcome::Ok(_)))
        .count() as u64;
    if (acknowledged..=INCREMENTS).contains(total) {
        return Ok(());
    }
    Err(format!(
        "{acknowledged} of {INCREMENTS} increments were acknowledged, but the total is {total}"
    ))
}

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let config = Config {
        sync: arguments == ["--sync"],
        client_timeout: Span::from_millis(50),
    };
    if !config.sync && !arguments.is_empty() {
        eprintln!("usage: counter [--sync]");
        return ExitCode::from(2);
    }
    let mut status = ExitCode::SUCCESS;
    for (name, victims) in [
        ("the primary crashes", vec![PRIMARY]),
        ("the backup crashes", vec![BACKUP]),
        ("both crash", vec![PRIMARY, BACKUP]),
    ] {
        let failures: Vec<_> = (1..=SEEDS)
            .filter_map(|seed| Some((seed, check(run(Seed(seed), config, &victims)).err()?)))
            .collect();
        println!("{name}: {} of {SEEDS} seeds fail", failures.len());
        if let Some((seed, failure)) = failures.first() {
            println!("  seed {seed}: {failure}");
            status = ExitCode::FAILURE;
        }
    }
    status
}
