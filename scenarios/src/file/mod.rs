//! Scenario files: what a person asks of a world, in TOML.
//!
//! ```text
//!  text ──► TOML tree with places ──► reader ──► Scenario      (plain data: names resolved, defaults filled in)
//!                                        └─────► ScenarioErrors (file, line, column, what was expected, a near miss)
//! ```
//!
//! A file is checked from the tree itself, by asking each table for its fields, so that every mistake in it is told at
//! once and in its place. What has become a [`Scenario`] makes sense: every name exists, every number is one that the world
//! can work with, and every list and size is bounded (by the constants below), so that no file is read without end.
//! The bounds do not make every run a small one: a thousand replicas under the heaviest load fill a machine.
//!
//! ```toml
//! schema = 1                       # of this format; a file from the future is refused
//! title = "Reading your own writes from a lagging follower"
//! chapter = "DDIA chapter 5, figure 5-3"            # optional, as is whatever is marked so below
//! teaches = "What a user should expect …"           # optional
//! try = "Set routing to leader and run it again."   # optional
//! duration = "2s"                  # then everything heals, and
//! settle = "10s"                   # the cluster has so long to converge (optional: 10 s)
//!
//! [cluster]
//! protocol = "single-leader"       # or tables: see below
//! leader = "leader"                # optional: the first replica
//! routing = "any-follower"         # where clients read: leader (default), or as below
//! client_timeout = "1s"            # optional: 1 s; then a client gives up, and nobody knows whether the operation happened
//! heartbeat = "50ms"               # optional: 50 ms
//! # election = { timeout = "500ms", phi = 8 } # replicas elect their leader, and another when it was silent for so long;
//!                                  # with pre_vote = true they ask first whether they could win
//! acknowledgement = "asynchronous" # optional; or "majority", "all", "any", "first"; or { wait = "any", count = 1,
//!                                  # of = ["follower-1"], level = "durable", commit = "when-confirmed", fall_back_after = "10s" };
//!                                  # when one of `of` leads, it waits for any of the others
//! dependencies = false             # optional; values are stored with what their writers had seen, for readers with a token
//! # retention = { keep = "slots", at_most_bytes = 65536, segment_bytes = 16384 }  # or "entries" or "bytes", with a `count`;
//!                                  # if left out, replicas keep all of their logs
//! # setup = "snapshot"             # how a replica is set up that lacks what no log has any more; or "copy-files", wrongly
//! # rewound = "park"               # what an old leader has that the new one lacks is kept beside its log; or "discard" (default)
//! # protocol = "chain"             # has neither leader nor routing, but
//! # reads = "anywhere"             # who answers reads: tail (default), anywhere, relaxed, { kind = "relaxed", versions = 1 }
//! # reads = "quorum"                # with an election: how the leader makes sure that it leads; or lease, or local (default)
//! sites = ["eu", "us"]             # optional; links and partitions can name them
//! checkpoint_entries = 1024        # optional: 1,024; after so many applied entries a replica makes its engine durable, and
//!                                  # whatever is kept of its log, it keeps what came later
//! engine = "log"                   # optional, as are these; each [[node]] may say otherwise. With settings:
//!                                  # { kind = "lsm", memtable_bytes = 4096, bloom_bits_per_key = 0 }
//! maintenance = { every_entries = 64, slice_bytes = 4096 }  # the engine's own work: a slice with each checkpoint, of 256 KiB
//! apply = { takes = "2ms", workers = 4, order = "log" }  # how long followers take to apply an entry (no time), how many at a
//!                                  # time (1), and how they show (or order = "done"); { delay = "1h" }: late on purpose;
//!                                  # { long_reads = "hold-apply" }: not while somebody reads for long, or
//!                                  # { cancel_after = "1s" }: then the read is cancelled; default: "snapshot"
//! service_time = "20us"            # for each handler, besides the disk: 20 µs
//! inbox = 1024                     # what more arrives at once is dropped: 1,024
//! disk = { read = "80us", write = "2us", sync = "200us" }   # each may be a distribution, as `delay` below;
//!                                  # also read_per_kib, write_per_kib, sync_per_kib;
//!                                  # capacity_bytes; crash = "drop" (or another policy), syncs = "honest" (or lying),
//!                                  # failed_sync = "stays-visible" (or reverts)
//!
//! [[node]]                         # a replica; or, above, replicas = 3 for leader, follower-1 and follower-2
//! name = "leader"
//! site = "eu"                      # optional
//! clock = { offset = "3ms", drift_ppm = 50 }                # optional
//!
//! [[node]]
//! name = "follower-1"
//! site = "us"
//! # may_lead = false               # optional: true; it votes and confirms, and never comes to lead
//! # upstream = "follower-2"        # optional: whom it follows, if not the leader; or { node = "follower-2", leave_after = "500ms" }
//!
//! # [[partition]]                  # without any, all replicas have all keys; else each replica is in one,
//! # name = "m-to-z"                # with a leader of its own (and [cluster] names none)
//! # from = "m"                     # its keys begin here, and go on to the next one's; the first has no `from`
//! # replicas = ["leader-2", "follower-2"]           # the first leads
//!
//! [[service]]                      # optional: a node that is neither a replica nor a client
//! name = "arbiter"
//! kind = "arbiter"                 # watches the leader, and appoints another (in the place of `election`)
//! timeout = "500ms"                # when it was silent for so long,
//! phi = 8                          # and for longer than usual, as seldom as once in 10 to the power of 8 (optional):
//! choose = "furthest"              # optional; or first: whom it appoints, of those that answer: half of the replicas at least,
//!                                  # and as many more as it takes for one of them to have whatever was acknowledged
//!                                  # (not with `fall_back_after`, since then the leader alone may have it)
//! lag_max = "1s"                   # optional: nobody who is further behind
//! site = "eu"                      # optional; clock too
//!
//! # [[service]]                    # a chain needs one:
//! # name = "master"
//! # kind = "master"                # takes out of the chain
//! # timeout = "500ms"              # who was silent for so long
//! # lease = "400ms"                # optional: four fifths of that; for so long a replica answers reads unheard
//!
//! [[client]]                       # a user's session, for scripted steps
//! name = "phone"
//! user = "1234"                    # optional: as its name
//! routing = "leader"               # optional; site and clock too
//!
//! [network]                        # optional: 1 ms, without loss, connections
//! # preset = "five-regions"        # sites and the delays between them; or one-rack, three-zones
//! # matrix = { sites = ["eu", "us"], delays = [["250us", "40ms"], ["42ms", "250us"]] }   # from a row to a column
//! delay = "5ms"                    # or { distribution = "log-normal", median = "5ms", sigma = 0.2, plus = "1ms" }
//! loss_per_million = 1000
//! kind = "fifo"                    # or datagram
//! retransmit_after = "200ms"
//! duplicate_per_million = 0        # of datagrams; these, too, are nothing when left out
//! corrupt_per_million = 0
//! reorder_per_million = 100
//! reorder_by = "10ms"              # how long a message is held back that others overtake: 10 ms
//! correlation_per_million = 250000 # a message meets what the one before met: bursts
//! rate_bytes_per_second = 125000   # or "unlimited" (as if left out); what comes faster waits,
//! queue_bytes = 65536              # so many bytes at most: 65,536
//!
//! [[link]]                         # the last that fits holds; what it leaves out is as in [network]
//! between = ["eu", "us"]           # nodes or sites, both directions; or from = "eu", to = "us" for one
//! delay = "40ms"
//!
//! [[step]]                         # a client has one operation open at a time: a step waits for the one before
//! name = "comment"                 # optional: for others to come after
//! at = "10ms"                      # or: after = "previous" (or a name), delay = "5ms"
//! client = "phone"
//! do = "put"                       # or get, delete; or execute, with tables
//! key = "55555"
//! value = "Sounds good!"           # of a put; unique for the key, so that a read names its write
//!
//! [[step]]
//! after = "comment"
//! client = "phone"
//! do = "get"
//! key = "55555"
//! replica = "follower-1"           # optional: ask this one, whatever the routing
//! takes = "2s"                     # optional, of a get: how long a replica is at it, as with a report
//! times = 24                       # optional: the same again and again,
//! every = "10ms"                   # at this distance
//!
//! [[load]]                         # generated operations
//! name = "readers"                 # its clients are readers-1, readers-2 …
//! kind = "open"                    # at a rate of its own; or closed: each client waits for its answer,
//!                                  # then for `think`, a duration (optional: none)
//! clients = 16                     # optional: 16
//! site = "eu"                      # optional: where they stand, and
//! routing = "leader"               # where they read: as [cluster] says
//! rate_per_second = 200            # open only
//! arrivals = "exponential"         # open only, optional; or even
//! start = "0s"                     # optional, as is all of the rest
//! end = "2s"
//! operations = 500
//! keys = { count = 1000, distribution = "zipf", exponent = 0.99, prefix = "k", spelling = "plain" }
//!                                  # or uniform, scattered, latest, in-turn; spelt ordered or hashed
//! reads_percent = 80               # 50
//! deletes_percent = 0
//! missing_percent = 0              # so many of a hundred reads ask for a key that nobody writes
//! value_bytes = 100
//!
//! [[switchover]]                   # optional: another replica is to lead, as planned,
//! at = "1s"                        # by the clock of whoever leads then
//! to = "follower-1"
//!
//! [[fault]]
//! at = "100ms"
//! until = "600ms"                  # optional: until the scenario ends
//! kind = "crash"                   # with what goes with it, as below
//! node = "follower-1"
//!
//! [[nemesis]]                      # faults that each seed draws anew
//! name = "storm"                   # optional: nemesis-1, nemesis-2 …; its draws are named by it
//! faults = ["crash", "partition"]  # kinds of fault, or "all"
//! rate_per_minute = { from = 6, to = 60 }           # or one number; a range is drawn from once for a seed
//! lasts = { from = "10ms", to = "2s" }              # or one duration; a range is drawn from for each fault
//! targets = ["follower-1", "eu"]   # optional: all replicas
//! at_most = 2                      # optional: 1; how many of its faults hold at a time
//! swarm = true                     # optional: false; each seed draws which of the kinds are on
//! start = "1s"                     # optional, as is `end`
//!
//! [[message]]                      # what becomes of one message, in the place of what its link draws
//! from = "leader"
//! to = "follower-1"
//! kind = "append"                  # what the protocol calls it
//! number = 3                       # optional: 1; how many-th of its kind on this link,
//! after = "350ms"                  # optional: of those that leave then or later
//! fate = "delay"                   # it travels for so long: `by`
//! by = "2s"                        # (or `lose`; `hold` until an instant, `until`; `duplicate`, again after `by`)
//!
//! [[change]]                       # a change to the running cluster
//! at = "700ms"
//! set = ["heartbeat=20ms"]         # or `lift` a fault, or decide the fate of a `message` in flight
//!
//! [[expect]]
//! check = "read-your-writes-in-real-time"       # or any other of the checkers
//! verdict = "violated"             # or holds
//!
//! [[expect]]
//! measure = "write-amplification"  # a number instead: any of the measures in `bounds`
//! node = "leader"                  # of a replica; or `operation` and `load`, both optional, or nothing
//! at_least = 3.0                   # in the measure's unit; one of the two at least
//! at_most = 8.0
//! times_that_of = "follower-1"     # optional: times what is measured at that replica
//!
//! [[suggestion]]                   # optional: a change that the lab offers
//! title = "Read from the leader"
//! set = ["routing=leader"]
//! ```
//!
//! The book's scenario reference lists every field. Its tables come from [`mod@reference`].
//!
//! Parsing takes text and opens no file. The other way, [`write()`] makes the text of a file of a scenario.

mod apply;
mod bound;
mod brackets;
pub(crate) mod change;
pub(crate) mod cluster;
pub(crate) mod diagnostic;
mod disk;
mod disk_faults;
pub(crate) mod duration;
pub mod edit;
pub(crate) mod engine;
mod fault;
mod format;
pub(crate) mod level;
mod load;
mod message;
pub mod model;
pub(crate) mod names;
mod nemesis;
mod network;
mod partition;
mod placement;
mod protocols;
pub(crate) mod reader;
pub mod reference;
mod routing;
mod schema;
pub(crate) mod script;
pub mod settings;
mod sites;
mod suggestions;
mod switchover;
mod timeline;
mod warnings;
pub(crate) mod write;

#[cfg(test)]
mod tests;

pub use diagnostic::{DIAGNOSTICS_MAX, Diagnostic, ScenarioErrors};
pub use model::Scenario;
pub(crate) use near::{alternatives, nearest, quoted};
pub(crate) use network::distribution_of;
pub use protocols::Protocols;
pub use schema::schema;
pub(crate) use seedbed_text::near;
use seedbed_text::synonyms;
pub(crate) use synonyms::meant;
pub use warnings::warnings;
pub(crate) use write::write_without;
pub use write::{Comments, Part, write, write_with};

use crate::checkers::{CatalogEntry, Terms};
use crate::families::{ExternalProtocol, services};
use diagnostic::{Problem, Problems};
use names::Names;
use reader::Table;
use seedbed_sim::Span;
use toml::de::DeTable;

/// The version of the format that this program reads.
pub const SCHEMA: u64 = 1;

/// The longest file, in bytes.
pub const FILE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The most replicas.
pub const REPLICAS_MAX: usize = 1_000;
/// The highest threshold of a phi accrual detector: silences as unlikely as one in 10 to the power of it.
pub const PHI_MAX: u32 = 16;
/// The most planned switchovers.
pub const SWITCHOVERS_MAX: usize = 1_000;
/// The most suggestions: one for each digit key.
pub const SUGGESTIONS_MAX: usize = 9;
/// The most services.
pub const SERVICES_MAX: usize = 100;
/// The most clients, those of loads included.
pub const CLIENTS_MAX: usize = 1_000;
/// The most sites.
pub const SITES_MAX: usize = 1_000;
/// The most `[[link]]` tables.
pub const LINKS_MAX: usize = 1_000;
/// The most scripted steps.
pub const STEPS_MAX: usize = 100_000;
/// The most loads.
pub const LOADS_MAX: usize = 16;
/// The most operations of one load.
pub const LOAD_OPERATIONS_MAX: u64 = 1_000_000;
/// The most bytes that one load may write: its operations times the length of its values.
pub const LOAD_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// The most messages whose fate a file may decide.
pub const MESSAGES_MAX: usize = 100_000;
/// The most timed changes.
pub const CHANGES_MAX: usize = 1_000;
/// The most nemeses.
pub const NEMESES_MAX: usize = 16;
/// The most faults, on the timeline or of one nemesis.
pub const FAULTS_MAX: usize = 10_000;
/// The most links that all cuts, delays and losses of a file may be about together.
pub const FAULT_LINKS_MAX: usize = 100_000;
/// The longest key of a scripted step, in bytes.
pub const KEY_BYTES_MAX: usize = 1_024;
/// The longest text, in bytes: a title, a scripted value.
pub const TEXT_BYTES_MAX: usize = 64 * 1024;

/// Reads a scenario. `file_name` is what messages call the file.
///
/// # Errors
/// Everything that is wrong with it, each with its place.
pub fn parse(file_name: &str, text: &str) -> Result<Scenario, ScenarioErrors> {
    parse_among(Protocols::BUILT_IN, file_name, text)
}

/// Reads a scenario for a protocol of your own. The file must name `P` as its protocol.
///
/// # Errors
/// The same as for [`parse`].
pub fn parse_for<P: ExternalProtocol>(
    file_name: &str,
    text: &str,
) -> Result<Scenario, ScenarioErrors> {
    parse_among(Protocols::only::<P>(), file_name, text)
}

/// Reads a scenario that may name any of `protocols`.
///
/// # Errors
/// The same as for [`parse`].
pub fn parse_among(
    protocols: Protocols,
    file_name: &str,
    text: &str,
) -> Result<Scenario, ScenarioErrors> {
    let problems = Problems::default();
    match read_text(protocols, text, &problems) {
        Some(scenario) if problems.is_empty() => Ok(scenario),
        _ => Err(problems
            .into_errors(file_name, text)
            .with_default_help(&|it| brackets::help(protocols, text, it))),
    }
}

/// Reads the terms of a check as the `[[expect]]` of a scenario has them, from pairs of a name and a value: `versions` and
/// `2`, `time` and `50ms`.
///
/// # Errors
/// Everything that is wrong with them.
pub fn terms_of(check: &CatalogEntry, given: &[(String, String)]) -> Result<Terms, ScenarioErrors> {
    timeline::terms_of(check, given)
}

/// The scenario, if nothing is wrong with it. Where something is, it is among the problems, and what is returned is of
/// no use.
fn read_text(protocols: Protocols, text: &str, problems: &Problems) -> Option<Scenario> {
    if text.len() > FILE_BYTES_MAX {
        problems.report(|| {
            let message = format!("the file is {} bytes long", text.len());
            Problem::new(0..0, message).expected(format!("at most {FILE_BYTES_MAX} bytes"))
        });
        return None;
    }
    let tree = match DeTable::parse(text) {
        Ok(tree) => tree,
        Err(error) => {
            // The first error only: what the parser makes of the rest would be a guess, and each further error of its
            // own holds a copy of the file.
            problems.report(|| syntax_problem(&error));
            return None;
        }
    };
    let root = Table::new("the scenario", 0..0, tree.get_ref(), problems);
    let mut changes = Vec::new();
    let mut scenario = read_root(root, protocols, &mut changes)?;
    if problems.is_empty() {
        change::configuration::resolve(&mut scenario, changes, text, problems);
    }
    Some(scenario)
}

/// Reads another kind of TOML file, with the same diagnostics as a scenario. `what` names the file's root table in messages.
pub(crate) fn parse_with<T>(
    file_name: &str,
    text: &str,
    what: &'static str,
    read: impl FnOnce(Table<'_>) -> Option<T>,
) -> Result<T, ScenarioErrors> {
    let problems = Problems::default();
    let value = match DeTable::parse(text) {
        Ok(tree) => read(Table::new(what, 0..0, tree.get_ref(), &problems)),
        Err(error) => {
            problems.report(|| syntax_problem(&error));
            None
        }
    };
    match value {
        Some(value) if problems.is_empty() => Ok(value),
        _ => Err(problems.into_errors(file_name, text)),
    }
}

fn syntax_problem(error: &toml::de::Error) -> Problem {
    let span = error.span().unwrap_or(0..0);
    let message = error.message().lines().collect::<Vec<_>>().join("; ");
    match message.as_str() {
        "duplicate key" => Problem::new(span, brackets::DUPLICATE).expected("each key once"),
        _ => Problem::new(span, message),
    }
}

fn read_root(
    root: Table<'_>,
    protocols: Protocols,
    changes: &mut Vec<change::LocatedChange>,
) -> Option<Scenario> {
    let schema = root.required("schema", "the version of the format: `schema = 1`");
    if let Some(schema) = schema {
        let version = schema.integer(1..=u64::from(u32::MAX))?;
        if version != SCHEMA {
            let message = format!("is {version}, and this program reads {SCHEMA}");
            schema.wrong(&message, |problem| {
                problem
                    .expected(format!("{SCHEMA}"))
                    .help("the file is for a later version of the program")
            });
            return None;
        }
    }
    let title = root.required("title", "one line of text");
    let title = title.and_then(|value| value.sentence(TEXT_BYTES_MAX));
    let text = |field| root.or(field, "", |value| value.sentence(TEXT_BYTES_MAX));
    let (chapter, teaches, try_next) = (text("chapter"), text("teaches"), text("try"));
    let stated = root.required("duration", "how long it runs, such as \"2s\"");
    let stated = stated.and_then(|value| value.positive_duration());
    // Where nobody knows how long it runs, nothing comes too late.
    let duration = stated.unwrap_or(Span::MAX);
    let settle = root.or("settle", Span::from_secs(10), reader::Value::duration);

    let mut names = Names::default();
    sites::declare(&root, &mut names);
    let (cluster, replicas, defaults) =
        cluster::read(&root, &protocols.catalog(), duration, &mut names);
    let count = replicas.len();
    let services = services::read_services(&root, count, cluster.as_ref(), &mut names);
    let before = count + services.len();
    let mut clients = cluster::read_clients(&root, before, &defaults, &mut names);
    let protocol = cluster.as_ref().map(|cluster| &cluster.protocol);
    let levels = level::LevelRules::new(protocol, &replicas);
    let clients_of = (protocol, &defaults, &mut clients);
    let loads = load::read_loads(&root, duration, before, clients_of, levels, &mut names);
    services::check_stores(&root, &services, &clients);
    let who_decides = (protocol, replicas.as_slice(), services.as_slice());
    let switchovers = switchover::read_switchovers(&root, duration, who_decides, &names);
    let network = network::read(&root, &names);
    let steps = script::read_steps(&root, duration, protocol, levels, &names, &loads);
    let faults = timeline::read_faults(&root, duration, &names, protocol);
    let nemeses = nemesis::read_nemeses(&root, duration, count, &names);
    let messages = message::read_messages(&root, protocol, &names);
    *changes = change::read_changes(&root, duration, protocol, &names);
    let doings = timeline::doings(&steps, &loads);
    let (expectations, bounds) = timeline::read_expectations(&root, &doings, &names, &loads);
    let suggestions = suggestions::read(&root);
    root.finish();
    Some(Scenario {
        title: title?.to_owned(),
        chapter: chapter.to_owned(),
        teaches: teaches.to_owned(),
        try_next: try_next.to_owned(),
        suggestions,
        duration: stated?,
        settle,
        cluster: cluster?,
        replicas,
        services,
        clients,
        network,
        steps,
        loads,
        switchovers,
        faults,
        nemeses,
        messages,
        changes: Vec::new(),
        expectations,
        bounds,
    })
}
