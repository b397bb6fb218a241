//! Short, commented scenarios to start from.

use seedbed_profiles::Profile;

use super::program::starters::STARTERS as SERVERS;
use crate::file::write::text::quoted;

/// The column at which comments begin.
const COMMENT_COLUMN: usize = 36;
const KEYS: &str = "keys = { count = 10 }\nreads_percent = 50";
const MASTER: &str =
    "\n\n[[service]] # notices failures\nname = \"master\"\nkind = \"master\"\ntimeout = \"500ms\"";

/// The parts in which the scenarios differ.
#[derive(Clone, Copy)]
struct Starter<'a> {
    cluster: &'a [&'a str],
    work: &'a str,
    victim: &'a str,
    check: &'a str,
}

const USUAL: Starter<'_> = Starter {
    cluster: &[],
    work: KEYS,
    victim: "replica-1",
    check: "durability",
};

const PROTOCOLS: [(&str, Starter<'_>); 8] = [
    (
        "single-leader",
        Starter {
            victim: "leader",
            cluster: &[r#"replicas = 3 # leader, follower-1 and follower-2
acknowledgement = "majority" # try "asynchronous"
election = { timeout = "300ms" } # without this, no follower takes over
routing = "leader" # try "any-follower""#],
            ..USUAL
        },
    ),
    (
        "chain",
        Starter {
            cluster: &["replicas = 3 # replica-1 is the head", MASTER],
            ..USUAL
        },
    ),
    (
        "tables",
        Starter {
            victim: "follower-1",
            check: "convergence",
            cluster: &[r#"replicas = 2 # leader and follower-1
log = "rows" # try "statements"

[[client]]
name = "admin"

[[step]] # one scripted request
at = "0s"
client = "admin"
do = "execute"
statement = "CREATE TABLE draws (id INT PRIMARY KEY, prize INT)""#],
            work: r#"start = "100ms"
statements = ["INSERT INTO draws (id, prize) VALUES ({number}, RAND())"]"#,
        },
    ),
    (
        "multi-leader",
        Starter {
            victim: "leader-1",
            check: "convergence",
            cluster: &[r#"replicas = 3 # leader-1 to leader-3
conflicts = "last-write-wins" # try "siblings""#],
            ..USUAL
        },
    ),
    (
        "leaderless",
        Starter {
            cluster: &["replicas = 3 # replica-1 to replica-3
write = 2 # the replicas that must confirm a write
read = 2 # try 1"],
            ..USUAL
        },
    ),
    (
        "partitioned",
        Starter {
            victim: "node-1",
            cluster: &[
                r#"replicas = 3 # node-1 to node-3
placement = "fixed" # keys are hashed into partitions
partitions = 6"#,
                MASTER,
            ],
            ..USUAL
        },
    ),
    (
        "transactions",
        Starter {
            check: "serializable",
            cluster: &[r#"replicas = 1
isolation = "ssi" # try "read-committed"
initial = { counter = 0 }"#],
            work: r#"statements = ["x = get counter; put counter x + 1"]"#,
            ..USUAL
        },
    ),
    (
        "services",
        Starter {
            victim: "mailer-1",
            check: "no-repeated-effect",
            cluster: &[r#"
[cluster.services] # each handler is a list of steps
shop.handlers.order = ["write db", "publish orders"]
mailer.handlers.send = ["effect email in db"]

[cluster.stores.db]
idempotency_keys = "24h" # try it without

[cluster.brokers.orders]
kind = "log"

[cluster.consumers.mail]
topic = "orders"
handler = "mailer.send""#],
            work: r#"statements = ['shop.order order-{number} {"item": "tea"}']"#,
        },
    ),
];

/// Returns the protocols and the real systems that have a [`starter`].
pub fn starter_names() -> Vec<&'static str> {
    PROTOCOLS
        .iter()
        .map(|it| it.0)
        .chain(Profile::names())
        .collect()
}

/// Returns the names of the [starters](starter) that need real servers.
pub fn server_starter_names() -> Vec<&'static str> {
    SERVERS.iter().map(|it| it.0).collect()
}

/// The values that starters give to settings whose defaults would leave a run undecided.
const MODELLED_VALUES: &[(&str, &str)] = &[("commitlog_sync", "batch")];

/// Returns the text of a scenario for a protocol, a real system or real servers.
pub fn starter(name: &str) -> Option<String> {
    if let Some((_, text)) = SERVERS.iter().find(|it| it.0 == name) {
        return Some((*text).to_owned());
    }
    let of = |protocol: &str| Some(PROTOCOLS.iter().find(|it| it.0 == protocol)?.1);
    let Some(profile) = Profile::find(name) else {
        return Some(text("protocol", name, of(name)?, 5));
    };
    let mut cluster = "replicas = 3\n# config_files = [\"my.conf\"]\n\n[cluster.config] # the system's own settings, with their defaults".to_owned();
    for setting in profile.settings() {
        let (key, default) = (
            toml_edit::Key::new(setting.name),
            quoted(&setting.default_value()),
        );
        cluster += &match MODELLED_VALUES.iter().find(|it| it.0 == setting.name) {
            Some((_, value)) => {
                let value = quoted(value);
                format!("\n{key} = {value} # the default, {default}, is not modelled")
            }
            None => format!("\n# {key} = {default}"),
        };
    }
    // A real system's failover can take half a minute.
    Some(text(
        "like",
        name,
        Starter {
            cluster: &[&cluster],
            check: "convergence",
            ..of(profile.protocol())?
        },
        60,
    ))
}

fn text(selector: &str, name: &str, it: Starter<'_>, seconds: u32) -> String {
    let Starter {
        cluster,
        work,
        victim,
        check,
    } = it;
    let text = format!(
        r#"# Run this file with `seedbed run FILE`, or watch it with `seedbed explore FILE`.
schema = 1
title = "A crash under load"
duration = "{seconds}s" # in virtual time

[cluster]
{selector} = "{name}"
{}

[network]
delay = {{ distribution = "uniform", low = "1ms", high = "5ms" }}

[[load]] # generated requests
name = "user"
kind = "open" # they arrive even if earlier ones are waiting
rate_per_second = 10
{work}

[[fault]]
kind = "crash" # try "pause"
node = "{victim}"
at = "1s"
until = "{}s"

[[expect]] # the run fails if this is not met, or if it loses data
check = "{check}"
verdict = "holds""#,
        cluster.concat(),
        seconds * 2 / 3
    );
    let aligned = text.lines().map(|line| match line.split_once(" # ") {
        Some((code, comment)) => format!("{code:COMMENT_COLUMN$}# {comment}\n"),
        None => format!("{line}\n"),
    });
    aligned.collect()
}
