//! The tests of servers in "Choose a test" and "Test real servers".

use seedbed_servers::ServerHunt;

fn the_store_is_linearizable() {
    ServerHunt::new("tests/store.toml", "store")
        .seeds(1..11)
        .run();
}

use seedbed_scenarios::file::{self, Protocols};
use seedbed_scenarios::programs::{Records, native};
use seedbed_scenarios::session::{self, Keep};

fn one_run_meets_its_expectations() -> Result<(), Box<dyn std::error::Error>> {
    let launcher = Some(seedbed_servers::launcher());
    let servers = ["store".to_owned()];
    let program = native::open_servers_with_launcher(launcher, &servers, None, Vec::new());
    let records = Box::leak(Box::new(Records::running(program.unwrap())));
    let protocols = Protocols::BUILT_IN.with_records(records);
    let text = std::fs::read_to_string("tests/store.toml")?;
    let scenario = file::parse_among(protocols, "store.toml", &text)?;
    let report = session::open("store.toml", scenario, file::seed_of(&text), Keep::Digest).report();
    assert!(report.expectations_hold(), "{}", report.to_text());
    Ok(())
}
