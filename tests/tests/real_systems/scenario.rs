//! Writes a recorded experiment as a scenario, with only a profile, the network, the load and the
//! fault.

use serde_json::Value;

use super::{list, number, text};

/// The time at which the load begins, in seconds. The recorder also waits for a working cluster.
pub(super) const START_S: f64 = 10.0;

pub(super) fn write(system: &str, experiment: &Value) -> String {
    let sessions = list(&experiment["sessions"]);
    let end_s = START_S + number(&experiment["duration_s"]);
    // In a multi-leader cluster, only the first replica of a site leads.
    let sites = if system == "couchdb-replication" {
        ["one", "two", "three"]
    } else {
        ["servers"; 3]
    };
    let mut distinct = sites.to_vec();
    distinct.dedup();
    let mut file = format!(
        r#"schema = 1
title = {}
duration = "{}s"
node = [{{ name = "n1", site = "{}" }}, {{ name = "n2", site = "{}" }}, {{ name = "n3", site = "{}" }}]
expect = [{{ check = "linearizable", verdict = "holds" }}]

[cluster]
like = "{system}"
sites = {:?}
client_timeout = "500ms"
config = {{ {} }}

[network]
{}

"#,
        experiment["name"],
        end_s + aftermath_s(experiment),
        sites[0],
        sites[1],
        sites[2],
        Vec::from_iter(distinct.iter().chain(&["apps"])),
        config(experiment),
        delay(&experiment["delay_ms"]),
    );
    for site in distinct {
        file += &format!(
            "[[link]]\nbetween = [\"apps\", \"{site}\"]\n\
             delay = {{ distribution = \"uniform\", low = \"100us\", high = \"300us\" }}\n"
        );
    }
    if let Some(near) = experiment.get("delay_n1_n3_ms") {
        file += &format!("[[link]]\nbetween = [\"n1\", \"n3\"]\n{}\n", delay(near));
    }
    file.extend(sessions.iter().map(|it| match it["count"].as_u64() {
        Some(count) => steps(it, count),
        None => load(it, end_s),
    }));
    file + &fault(system, &experiment["fault"], sessions)
}

/// Returns how long the run continues after the load. A run ends by restarting a killed server,
/// which the recorder never does. An empty Redis master must not return before the Sentinels have
/// had time to repeat a split vote.
fn aftermath_s(experiment: &Value) -> f64 {
    let stays_down =
        experiment["fault"]["kind"] == "kill" && experiment["fault"]["until_s"].is_null();
    let timeout_ms = experiment["config"]["failover-timeout"]
        .as_f64()
        .filter(|_| stays_down);
    timeout_ms.map_or(0.0, |it| 2.0 * it / 1e3 + 5.0)
}

/// Returns the servers' settings and the clients' choices.
fn config(experiment: &Value) -> String {
    let mut config = experiment["config"].as_object().expect("an object").clone();
    for session in list(&experiment["sessions"]) {
        for (option, setting) in [("wait", "WAIT"), ("w", "w"), ("r", "r")] {
            config.extend(
                session
                    .get(option)
                    .map(|it| (setting.to_owned(), it.clone())),
            );
        }
        if session["serializable"] == true {
            config.insert("consistency".to_owned(), "s".into());
        }
    }
    Vec::from_iter(
        config
            .iter()
            .map(|(name, value)| format!("\"{name}\" = {value}")),
    )
    .join(", ")
}

/// The recorder's timers have a resolution of one millisecond, and never fire early.
fn delay(millis: &Value) -> String {
    let low = number(millis);
    format!(
        r#"delay = {{ distribution = "uniform", low = "{low}ms", high = "{}ms" }}"#,
        low + 1.0
    )
}

/// Writes a session that has a fixed number of operations as a client with a step for each. Real
/// sessions drift apart, so those at different nodes are a little out of step.
fn steps(session: &Value, count: u64) -> String {
    let (name, keys) = (
        text(&session["name"]),
        session["keys"].as_u64().expect("a number"),
    );
    let step = |index: u64| {
        let at_ms = 1e3 * (START_S + number(&session["start_s"]))
            + index as f64 * number(&session["think_ms"])
            + 5.0 * number(&session["node"]);
        let action = match text(&session["f"]) {
            "delete" => "do = \"delete\"".to_owned(),
            _ => format!("do = \"put\"\nvalue = \"{name}-{index}\""),
        };
        format!(
            "[[step]]\nat = \"{at_ms}ms\"\nclient = \"{name}\"\nreplica = \"n{}\"\nkey = \"{}{}\"\n{action}\n",
            session["node"],
            text(&session["key"]),
            index % keys
        )
    };
    format!("[[client]]\nname = \"{name}\"\nsite = \"apps\"\n")
        + &String::from_iter((0..count).map(step))
}

fn load(session: &Value, end_s: f64) -> String {
    let keys = match text(&session["key"]) {
        "x0" => r#"count = 1, prefix = "x""#.to_owned(),
        prefix => format!(r#"count = 10000, prefix = "{prefix}", distribution = "in-turn""#),
    };
    let mut load = format!(
        r#"[[load]]
name = {}
kind = "closed"
clients = 1
site = "apps"
start = "{START_S}s"
end = "{end_s}s"
think = "{}ms"
reads_percent = {}
keys = {{ {keys} }}
"#,
        session["name"],
        session["think_ms"],
        if session["f"] == "read" { 100 } else { 0 },
    );
    if session["pinned"] == true {
        load += &format!("replica = \"n{}\"\n", session["node"].as_u64().unwrap_or(1));
    }
    load
}

fn fault(system: &str, fault: &Value, sessions: &[Value]) -> String {
    let site = &fault["site"];
    let target = match fault["kind"].as_str() {
        None => return String::new(),
        Some("kill") => format!("kind = \"crash\"\nnode = \"n{site}\""),
        Some("stop") => format!("kind = \"pause\"\nnode = \"n{site}\""),
        Some("isolate") => {
            let mut sides = [Vec::new(), Vec::new()];
            for node in 1..=3 {
                sides[usize::from(*site != node)].push(format!("n{node}"));
            }
            for session in sessions.iter().filter(|it| !it["side"].is_null()) {
                sides[usize::from(*site != session["side"])]
                    .push(format!("{}-1", text(&session["name"])));
            }
            sides[1].extend((system == "patroni").then(|| "dcs".to_owned()));
            format!("kind = \"partition\"\nsides = {sides:?}\nin_flight = \"held\"")
        }
        Some(other) => panic!("{other} is not a kind of fault"),
    };
    let time = |field: &str| {
        Some(format!(
            "{field} = \"{}s\"\n",
            START_S + fault[format!("{field}_s")].as_f64()?
        ))
    };
    format!(
        "[[fault]]\n{target}\n{}",
        String::from_iter(["at", "until"].into_iter().filter_map(time))
    )
}
