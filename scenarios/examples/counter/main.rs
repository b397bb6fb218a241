//! Runs the counter of `sim/examples/counter` under a scenario file: one seed, or a sweep.

#![allow(clippy::print_stdout, clippy::print_stderr)]

#[cfg(test)]
mod tests;

#[path = "../../../sim/examples/counter/counter.rs"]
// ANCHOR: program
mod counter;

mod api;
mod hosted;

use std::error::Error;
use std::process::ExitCode;

use seedbed_scenarios::encoding;
use seedbed_scenarios::file::{self, Scenario};
use seedbed_scenarios::session::{self, Keep};
use seedbed_scenarios::sweep::{self, Header, Repeat, Seeds, Summary, Tally, Until};
use seedbed_sim::Seed;

fn main() -> ExitCode {
    run().unwrap_or_else(|error| {
        eprintln!("{error}");
        ExitCode::from(2)
    })
}

fn run() -> Result<ExitCode, Box<dyn Error>> {
    const USAGE: &str = "usage: counter FILE [SEED]";
    let mut arguments = std::env::args().skip(1);
    let name = arguments.next().ok_or(USAGE)?;
    let bytes = std::fs::read(&name).map_err(|error| format!("{name}: {error}"))?;
    let text = encoding::decode(&name, &bytes)?;
    let scenario = file::parse_for::<counter::Node>(&name, &text)?;

    if let Some(seed) = arguments.next() {
        let seed = Seed(seed.parse().map_err(|_| USAGE)?);
        let report = session::open(&name, scenario, seed, Keep::Digest).report();
        print!("{}", report.to_short_text(100));
        return Ok(report.exit_status().into());
    }
    let summary = run_sweep(&name, &text, &scenario);
    print!("{}", describe(&summary));
    Ok(u8::from(summary.first_failing.is_some()).into())
}

fn run_sweep(name: &str, text: &str, scenario: &Scenario) -> Summary {
    let seeds = Seeds { from: 1, to: 101 };
    let open = |seed| session::open(name, scenario.clone(), Seed(seed), Keep::Digest);
    let mut tally = Tally::new(Header::new(name, text, scenario, seeds, Until::All));
    for seed in seeds.from..seeds.to {
        tally.add(&sweep::run(seed, &open, Repeat::Once).line);
    }
    tally.summary()
}

fn describe(summary: &Summary) -> String {
    let mut text = format!("{} of {} seeds fail\n", summary.failing.count, summary.runs);
    for row in &summary.expectations {
        if let Some(shortest) = row.shortest {
            text += &format!(
                "  \"{}\" fails on {}; the shortest run is seed {}\n",
                row.expect, row.unmet.count, shortest.seed
            );
        }
    }
    text
}
// ANCHOR_END: program
