//! The listings on the crates' front pages.

pub(super) fn scenarios() -> Result<(), seedbed_scenarios::file::ScenarioErrors> {
    use seedbed_scenarios::file;
    use seedbed_scenarios::session::{self, Keep};

    let text = r#"
    schema = 1
    title = "Reads at a follower"
    duration = "1s"
    cluster = { protocol = "single-leader", replicas = 3, routing = "any-follower" }
    network = { delay = "5ms" }
    link = [{ between = ["leader", "follower-2"], delay = "80ms" }]
    load = [{ name = "user", kind = "open", rate_per_second = 100, clients = 2, keys.count = 3 }]
    expect = [{ check = "linearizable", verdict = "violated" }]
"#;
    let scenario = file::parse("lag.toml", text)?;
    let report = session::open("lag.toml", scenario, file::seed_of(text), Keep::Digest).report();
    assert!(report.expectations_hold(), "{}", report.to_text());
    Ok::<(), file::ScenarioErrors>(())
}

pub(super) fn profiles() {
    use seedbed_profiles::{Config, Profile};

    let mut config = Config::new(Profile::find("etcd").unwrap());
    config
        .add_file("etcd.env", "ETCD_HEARTBEAT_INTERVAL=50")
        .unwrap();
    let expansion = config.expand(&["a", "b", "c"]).unwrap();
    assert!(expansion.settings.contains(r#"heartbeat = "50ms""#));
}
