//! Reads the start and end times of faults, and the `[[expect]]` tables that state a scenario's
//! expected results.

use seedbed_sim::Span;
use toml::de::DeTable;

use super::bound::{read_access, read_bound};
use super::diagnostic::Problems;
use super::fault::{kinds, read_fault};
use super::model::{Expectation, ExpectedVerdict, Load, Protocol, Step, TimedFault, Writes};
use super::names::Names;
use super::near::{alternatives, quoted};
use super::reader::{Table, Value};
use super::script::read_moment;
use super::synonyms::meant;
use super::write::basic_string;
use super::{FAULT_LINKS_MAX, FAULTS_MAX, ScenarioErrors, syntax_problem};
use crate::bounds::Bound;
use crate::checkers::models::{self, ModelEntry};
use crate::checkers::{self, CatalogEntry, Level, Model, Term, Terms};
use crate::measures::Access;

/// The maximum number of expectations.
const EXPECTATIONS_MAX: usize = 1_000;

/// The maximum count in the parameters of a check. It is small enough for TOML to represent and for
/// readers to distinguish.
const COUNTS_MAX: u64 = 1_000_000_000_000;

const VERDICTS: &[(&str, ExpectedVerdict)] = &[
    ("holds", ExpectedVerdict::Holds),
    ("violated", ExpectedVerdict::Violated),
];

/// Reads the `[[fault]]` tables.
pub(super) fn read_faults(
    root: &Table<'_>,
    duration: Span,
    names: &Names,
    protocol: Option<&Protocol>,
) -> Vec<TimedFault> {
    let mut all = Vec::new();
    let mut links_left = FAULT_LINKS_MAX;
    let kinds = kinds();
    for table in root.tables("fault", "a fault", FAULTS_MAX) {
        let at = table.required("at", "when it begins, such as \"100ms\"");
        let at = at.and_then(|value| read_moment(&value, duration));
        let at = at.unwrap_or(Span::ZERO);
        let until = table.optional("until");
        let until = until.and_then(|value| read_until(&value, at, duration));
        let Some(kind) = table.kind("kind", &kinds) else {
            // Without the kind, it is unknown which other fields are valid.
            continue;
        };
        let faults = read_fault(&table, kind, (names, protocol), &mut links_left);
        let keep_draws = table.or("keep_draws", false, Value::boolean);
        let whole = faults.map(|faults| (faults, joins_at(&table, at, until)));
        table.finish();
        if let Some((faults, (at, until))) = whole {
            all.push(TimedFault {
                at,
                until,
                faults,
                keep_draws,
            });
        }
    }
    all
}

/// Returns the period in which a fault is active. A `join` fault is modelled as the node's absence
/// until the time at which it joins.
fn joins_at(table: &Table<'_>, at: Span, until: Option<Span>) -> (Span, Option<Span>) {
    if !table.says("kind", "join") {
        return (at, until);
    }
    if until.is_some() {
        table.report(
            |problem| problem.expected("`at` alone, and another fault to `leave`"),
            "a node joins at one instant",
        );
    }
    if at == Span::ZERO && table.has("at") {
        table.report(
            |problem| problem.expected("`at`, later than the beginning"),
            "nodes are present from the start unless they join later",
        );
    }
    (Span::ZERO, Some(at))
}

fn read_until(value: &Value<'_>, at: Span, duration: Span) -> Option<Span> {
    let until = value.duration()?;
    if until <= at {
        value.wrong(
            &format!("is {until}, but the fault begins at {at}"),
            |problem| problem.expected("a later time"),
        );
    } else if until > duration {
        let message = format!("is {until}, after the scenario has ended");
        value.wrong(&message, |problem| {
            problem
                .expected(format!("at most the scenario's duration, {duration}"))
                .help("leave it out: faults that are still active at the end are lifted")
        });
    }
    Some(until)
}

/// Reads the scenario's expectations.
pub(super) fn read_expectations(
    root: &Table<'_>,
    doings: &[FunctionUse],
    names: &Names,
    loads: &[Load],
) -> (Vec<Expectation>, Vec<Bound>) {
    let mut all: Vec<Expectation> = Vec::new();
    let mut bounds = Vec::new();
    for table in root.tables("expect", "an expectation", EXPECTATIONS_MAX) {
        if let Some(measure) = table.optional("measure") {
            let (bound, is_known) = read_bound(&table, &measure, names, loads);
            bounds.extend(bound);
            // If the measure is unknown, so are the valid fields.
            if is_known {
                table.finish();
            }
            continue;
        }
        let check = table.optional("check");
        if check.is_none() && (table.has("at_least") || table.has("at_most")) {
            table.required("measure", "the name of a measure, such as \"lag-time\"");
            continue;
        }
        if check.is_none() {
            table.lacks(
                &["check", "measure"],
                "an expectation lacks the field `check`",
                "`check = \"durability\"`, or another check; or a `measure` with its bounds",
            );
        }
        let entry = check.as_ref().and_then(read_check);
        let verdict = table.word("verdict", VERDICTS);
        let (Some(check), Some(entry)) = (check, entry) else {
            // Without the fault's kind, it is unknown which other fields are valid.
            continue;
        };
        table.depends_on("check");
        let terms = read_terms(&table, entry, doings);
        let entry = read_restriction(&table, entry).unwrap_or(entry);
        table.finish();
        let is_same = |other: &&Expectation| other.check == entry.name && other.terms == terms;
        if all.iter().any(|other| is_same(&other)) {
            let label = terms.label(entry.name);
            check.wrong(
                &format!("is `{label}`, which already has an expectation"),
                |problem| problem.expected("each check once on the same terms"),
            );
        }
        if let Some(verdict) = verdict {
            all.push(Expectation {
                check: entry.name,
                terms,
                verdict,
            });
        }
    }
    (all, bounds)
}

/// Returns the variant of a check that the `operation` field selects, if the check has variants.
fn read_restriction(table: &Table<'_>, entry: &CatalogEntry) -> Option<&'static CatalogEntry> {
    entry.restricted_to(Access::Reads)?;
    entry.restricted_to(read_access(table)?)
}

/// Looks up a check by name. There are many checks, so the error lists them all only if none has a
/// similar name.
fn read_check(value: &Value<'_>) -> Option<&'static CatalogEntry> {
    let name = value.name()?;
    let found = checkers::find(name);
    if found.is_none() {
        let names = || checkers::all().map(|entry| entry.name);
        let message = format!("is {}, which is unknown", quoted(name));
        value.wrong(&message, |problem| match meant(name, names()) {
            Some(near) => problem
                .expected("the name of a check")
                .did_you_mean(Some(near)),
            None => problem.expected(format!("a check: {}", alternatives(names()))),
        });
    }
    found
}

/// Reads the parameters of a check from name-value pairs rather than from a scenario. Each value is
/// a number or a string.
pub(super) fn terms_of(
    entry: &CatalogEntry,
    given: &[(String, String)],
) -> Result<Terms, ScenarioErrors> {
    let lines = given
        .iter()
        .map(|(name, value)| match value.parse::<i64>() {
            Ok(number) => format!("{} = {number}\n", key(name)),
            Err(_) => format!("{} = {}\n", key(name), basic_string(value)),
        });
    let text: String = lines.collect();
    let problems = Problems::default();
    let mut terms = Terms::default();
    match DeTable::parse(&text) {
        Ok(tree) => {
            let table = Table::new("the guarantee", 0..0, tree.get_ref(), &problems);
            terms = read_terms(&table, entry, &[]);
            table.finish();
        }
        Err(error) => problems.report(|| syntax_problem(&error)),
    }
    if problems.is_empty() {
        Ok(terms)
    } else {
        Err(problems.into_errors("the terms", &text))
    }
}

/// Formats a name as a TOML key, quoting it only if necessary.
fn key(name: &str) -> String {
    let is_bare = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if !name.is_empty() && name.chars().all(is_bare) {
        name.to_owned()
    } else {
        basic_string(name)
    }
}

/// Reads the parameters that a check supports.
fn read_terms(table: &Table<'_>, entry: &CatalogEntry, doings: &[FunctionUse]) -> Terms {
    let mut terms = Terms::default();
    for term in entry.terms {
        let Some(value) = table.optional(term.name()) else {
            continue;
        };
        match term {
            Term::Versions => terms.versions = value.integer(0..=COUNTS_MAX),
            Term::Failures => terms.failures = value.integer(0..=COUNTS_MAX),
            Term::Siblings => terms.siblings = value.integer(1..=COUNTS_MAX),
            Term::Budget => terms.budget = value.integer(1..=COUNTS_MAX),
            Term::Time => terms.time = value.duration(),
            Term::Outage => terms.outage = value.duration(),
            Term::Recovery => terms.recovery = value.duration(),
            Term::Level => terms.level = value.one_of(Level::CATALOG),
            Term::Model => terms.model = read_model(&value, doings),
        }
    }
    terms
}

/// A function that the scenario's clients perform, and the first step or workload that performs it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FunctionUse {
    /// The function's name in histories, such as `read`, `write` or `delete`.
    pub(super) function: &'static str,
    /// A description of the step or workload, such as `a step` or ``the load `shoppers` ``.
    pub(super) who: String,
}

/// Returns the distinct functions that clients perform in scripts and workloads.
pub(super) fn function_uses(steps: &[Step], loads: &[Load]) -> Vec<FunctionUse> {
    let mut all: Vec<FunctionUse> = Vec::new();
    let mut add = |function: &'static str, who: &dyn Fn() -> String| {
        if !all.iter().any(|doing| doing.function == function) {
            let who = who();
            all.push(FunctionUse { function, who });
        }
    };
    for step in steps {
        add(step.function.name(), &|| "a step".to_owned());
    }
    for load in loads {
        if !load.statements.is_empty() {
            add("execute", &|| format!("the load {}", quoted(&load.name)));
            continue;
        }
        let deletes = if load.writes == Writes::Add {
            "remove"
        } else {
            "delete"
        };
        let writes = 100_u32.saturating_sub(load.reads_percent + load.deletes_percent);
        for (function, share) in [
            ("read", load.reads_percent),
            (load.writes.function(), writes),
            (deletes, load.deletes_percent),
        ] {
            if share > 0 {
                add(function, &|| format!("the load {}", quoted(&load.name)));
            }
        }
    }
    all
}

/// Reads a model, and checks that it supports every function that the clients perform.
fn read_model(value: &Value<'_>, doings: &[FunctionUse]) -> Option<Model> {
    let catalog: Vec<(&'static str, &ModelEntry)> = models::CATALOG
        .iter()
        .map(|entry| (entry.name, entry))
        .collect();
    let entry = value.one_of(&catalog)?;
    let knows = |entry: &ModelEntry, doing: &FunctionUse| entry.functions.contains(&doing.function);
    if let Some(doing) = doings.iter().find(|doing| !knows(entry, doing)) {
        let fits = |entry: &&ModelEntry| doings.iter().all(|doing| knows(entry, doing));
        let fitting = models::CATALOG.iter().filter(fits).map(|entry| entry.name);
        let expected = match fitting.clone().next() {
            Some(_) => format!("a model that fits: {}", alternatives(fitting)),
            None => "another check, because no model supports all of these operations".to_owned(),
        };
        let message = format!(
            "is {}, which has no {}, but {} uses that operation",
            quoted(entry.name),
            doing.function,
            doing.who
        );
        value.wrong(&message, |problem| problem.expected(expected));
        return None;
    }
    Some(entry.model)
}
