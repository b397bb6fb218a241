//! The kinds of log, and how a transaction becomes a record of each.

use std::fmt;
use std::sync::Arc;

use super::config::Planted;
use super::execute::known_by;
use super::record::{Event, Given, Old, Record};
use super::statement::{Asks, Comparison, Expression, Schema, Selection, Statement};
use super::store::{Failure, Transaction};
use super::triggers::{self, Fired};

/// What a leader's log holds, and what its followers are sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum LogKind {
    /// The statements as users wrote them. Each replica executes them with what it has itself. (Replication by a proxy that
    /// sends each statement to every server, such as pgpool-II's.)
    Statements,
    /// The statements, and what their calls got at the leader, but for `UUID()`. (MySQL's `binlog_format = STATEMENT`, which logs
    /// the time, the seeds of `RAND()` and the first number of a counting column beside each statement.)
    StatementsWithValues,
    /// The same, but rows where [that is not enough](Unsafe). (MySQL's `MIXED`, which logs rows for each `RAND()`, too.)
    Mixed,
    /// Rows. (MySQL's `ROW`, PostgreSQL's logical decoding, MongoDB's oplog.)
    #[default]
    Rows,
    /// The bytes of the storage engine's own log. (PostgreSQL's streaming replication, Oracle Data Guard.)
    Engine,
    /// Rows that triggers have written to a table of changes, by rules of the user. (Bucardo, Londiste and Slony for PostgreSQL,
    /// Databus for Oracle. Oracle GoldenGate reads the database's log instead, by rules as well.)
    Triggers,
}

impl LogKind {
    /// The kinds by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("statements", Self::Statements),
        ("statements-with-values", Self::StatementsWithValues),
        ("mixed", Self::Mixed),
        ("rows", Self::Rows),
        ("engine", Self::Engine),
        ("triggers", Self::Triggers),
    ];

    /// Its name in files.
    pub fn name(self) -> &'static str {
        let mut catalog = Self::CATALOG.iter();
        let entry = catalog.find(|(_, kind)| *kind == self);
        entry.expect("the catalog has all kinds").0
    }
}

/// Why a statement may do something else on a replica that holds the same rows, though it is told what its calls got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Unsafe {
    /// `UUID()` makes another identifier on each replica, and nobody is told which.
    NewIdentifier,
    /// `LIMIT` takes the first rows, and nothing says which come first.
    AnyRows,
    /// Each row draws or counts for itself, and nothing says which comes first.
    DrawsForEachRow,
    /// Unique values move from row to row, which works in one order and not in another.
    MovesUniqueValues,
}

impl fmt::Display for Unsafe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NewIdentifier => "UUID() differs on each replica",
            Self::AnyRows => "LIMIT selects rows in an undefined order",
            Self::DrawsForEachRow => "rows get their generated values in an undefined order",
            Self::MovesUniqueValues => "unique values change in an undefined order",
        })
    }
}

/// What becomes of a transaction in the log.
#[derive(Debug, Default)]
pub(super) struct Logged {
    /// Its record; `None` where there is nothing to tell followers, or where the engine's log says it.
    pub(super) record: Option<Record>,
    /// Why it is logged in rows, where statements would do otherwise.
    pub(super) unsafe_for: Option<Unsafe>,
    /// What triggers did.
    pub(super) fired: Fired,
}

/// What the log gets of a transaction that was executed, and is about to commit.
pub(super) fn log(
    kind: LogKind,
    planted: Planted,
    transaction: &mut Transaction<'_>,
    (text, statements): (&Arc<str>, &[Statement]),
    given: Given,
) -> Result<Logged, Failure> {
    let in_words = |given| {
        let text = text.clone();
        Some(Record::Statements { text, given })
    };
    let mut logged = Logged::default();
    match kind {
        LogKind::Engine => {}
        // Who goes by the statement takes a SELECT at its word.
        LogKind::Statements if statements.iter().all(Statement::is_select) => {}
        LogKind::Statements => logged.record = in_words(Given::default()),
        LogKind::StatementsWithValues => logged.record = in_words(given),
        LogKind::Mixed => {
            logged.unsafe_for = match planted {
                Planted::TrustEveryStatement => None,
                _ => why_unsafe(transaction, statements)?,
            };
            logged.record = match logged.unsafe_for {
                None => in_words(given),
                Some(_) => in_rows(transaction)?,
            };
        }
        LogKind::Rows => logged.record = in_rows(transaction)?,
        LogKind::Triggers => {
            let (events, fired) = triggers::fire(transaction)?;
            logged.record = (!events.is_empty()).then_some(Record::Events(events));
            logged.fired = fired;
        }
    }
    Ok(logged)
}

/// What has changed, with old rows named by their keys, where they have one. Nothing, if nothing has.
fn in_rows(transaction: &mut Transaction<'_>) -> Result<Option<Record>, Failure> {
    let mut events = transaction.events.clone();
    for event in &mut events {
        if let Event::Updated { table, old, .. } | Event::Deleted { table, old } = event
            && let Some(key) = transaction.schema(table)?.key()
            && let Old::Row(row) = &old
        {
            *old = Old::Key(row[key].clone());
        }
    }
    Ok((!events.is_empty()).then_some(Record::Events(events)))
}

/// Why some statement may do something else elsewhere, if one may.
fn why_unsafe(
    transaction: &mut Transaction<'_>,
    statements: &[Statement],
) -> Result<Option<Unsafe>, Failure> {
    for statement in statements {
        if statement.calls(&|it| matches!(it, Expression::Uuid)) {
            return Ok(Some(Unsafe::NewIdentifier));
        }
        let Some(rows) = statement.selection() else {
            continue;
        };
        let schema = transaction.schema(&rows.table)?;
        if let Some(why) = judge(&schema, rows, statement) {
            return Ok(Some(why));
        }
    }
    Ok(None)
}

fn judge(schema: &Schema, rows: &Selection, statement: &Statement) -> Option<Unsafe> {
    // One row at the most has no order.
    if known_by(schema, rows).is_some() {
        return None;
    }
    let is_unique = |name: &str| schema.column(name).is_some_and(|it| schema.is_unique(it));
    let is_ordered = rows.order.iter().any(|(column, _)| is_unique(column));
    let draws = |it: &Expression| matches!(it, Expression::Random | Expression::NextValue(_));
    // Conditions are looked at before rows are put in order.
    let selects_by_luck = |it: &Comparison| it.left.has(&draws) || it.right.has(&draws);
    if rows.conditions.iter().any(selects_by_luck) {
        return Some(Unsafe::DrawsForEachRow);
    }
    if is_ordered {
        return None;
    }
    if rows.limit.is_some() {
        return Some(Unsafe::AnyRows);
    }
    if statement.calls(&draws) {
        return Some(Unsafe::DrawsForEachRow);
    }
    match &statement.asks {
        Asks::Update { sets, .. } if sets.iter().any(|(column, _)| is_unique(column)) => {
            Some(Unsafe::MovesUniqueValues)
        }
        _ => None,
    }
}
