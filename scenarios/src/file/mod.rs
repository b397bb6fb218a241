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
//! schema = 1
//! title = "Reading your own writes from a lagging follower"
//! duration = "2s"
//!
//! [cluster]
//! protocol = "single-leader"
//! replicas = 3
//! routing = "any-follower"
//!
//! [[client]]
//! name = "phone"
//!
//! [[step]]
//! at = "10ms"
//! client = "phone"
//! do = "put"
//! key = "55555"
//! value = "Sounds good!"
//!
//! [[step]]
//! after = "previous"
//! client = "phone"
//! do = "get"
//! key = "55555"
//! times = 24
//! every = "10ms"
//!
//! [[load]]
//! name = "readers"
//! kind = "open"
//! rate_per_second = 200
//!
//! [[expect]]
//! check = "read-your-writes-in-real-time"
//! verdict = "violated"
//! ```
//!
//! The book's scenario reference lists every field. Its tables come from [`mod@reference`].
//! [`mod@fields`] explains how to add one.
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
pub(crate) mod fields;
mod format;
pub(crate) mod level;
mod link;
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
            let message = format!("is {version}, but this program reads {SCHEMA}");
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
