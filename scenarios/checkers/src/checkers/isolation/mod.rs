//! The checker of transactions, which determines the isolation levels that a history satisfies.
//!
//! The definitions are Adya's (*Weak Consistency*, MIT, 1999). Each committed transaction is a node
//! of a graph, and each dependency between two transactions is an edge:
//!
//! ```text
//!   T1 ──ww──► T2    T2 replaced a version that T1 wrote
//!   T1 ──wr──► T2    T2 read a version that T1 wrote
//!   T1 ──rw──► T2    T2 replaced a version that T1 read
//! ```
//!
//! An [`IsolationLevel`] forbids certain cycles, and certain reads, such as those of aborted writes.
//! The edges depend on each key's *version order*, which clients see only in part. A level **holds**
//! if the checker has found a complete version order without a forbidden cycle. It is **violated**
//! if every order has one, and **undecided** if the budget ends before either is known.
//!
//! ```text
//!   accesses ─► Transactions ─► Observed ─► Graph ─► topological order ─► search ─► IsolationReport
//!                                                    └─► shortest cycle ─────────────┘
//! ```
//!
//! - `access.rs` defines how a history represents a transaction.
//! - `transactions.rs` stores the transactions compactly, with numbers for keys and values.
//! - `observed.rs` finds the version that each read returned, and the anomalies that need no cycle.
//! - `graph.rs` derives the edges that hold in every version order. A read of a list reveals the
//!   order of its appends (Kingsbury and Alvaro, *Elle*, VLDB 2020).
//! - `view.rs` presents the graph so that its cycles are exactly those that one level forbids.
//! - `search.rs` orders the remaining versions, which is NP-complete in general.
//! - `cycles.rs` finds a short cycle, and `anomaly.rs` names and explains it.
//! - `report.rs` combines the results for all levels, and `bank.rs` checks the balances of accounts.
//!
//! A transaction with an unknown outcome counts as committed if a committed transaction saw one of
//! its writes, and otherwise as aborted. Its reads are ignored, and it has no end time. For read
//! uncommitted it always counts as aborted, because that level may show aborted writes.
//!
//! All levels are views of one edge array. The folder does not use petgraph, whose algorithms would
//! need a copy of the graph for each level.

mod access;
mod anomaly;
mod bank;
mod cycles;
mod graph;
mod level;
mod observed;
mod report;
mod search;
mod transactions;
mod view;

use seedbed_text::{Text, text};

pub(crate) use access::untagged;
pub use access::{Access, tagged};
pub use anomaly::{AnomalyKind, Dependency, DependencyKind, IsolationAnomaly, Names};
pub use level::{CATALOG, IsolationLevel};
pub use report::{IsolationReport, LevelVerdict};
pub use transactions::{Outcome, Transactions};

use crate::history::{Completion, Function, History, OperationId, Value, without_padding};

use super::{
    Budget, Finding, InitialState, NullRead, Order, Question, Ruling, Unsupported, Witness, story,
};

/// The absence of a transaction, version or other index.
const NONE: u32 = u32::MAX;

/// Checks a history at all levels. Operations that are still open have an unknown outcome.
///
/// # Errors
/// Returns the reason, as a clause, if an operation is not a transaction.
pub fn check_history(history: &History, budget: Budget) -> Result<IsolationReport, Text> {
    Ok(Transactions::of(history)?.check(IsolationLevel::ALL, Order::RealTime, budget))
}

/// Checks one level on behalf of its entry in the [`CATALOG`].
fn check(question: &Question<'_>, level: IsolationLevel) -> Result<Ruling, Unsupported> {
    let Question {
        history, setting, ..
    } = *question;
    if setting.initial_state == InitialState::Any || setting.null_read == NullRead::Any {
        return Ok(Ruling::undecided(
            "this checker requires known initial values, and nil reads that mean an absent key",
        ));
    }
    let mut transactions = match Transactions::of(history) {
        Ok(transactions) => transactions,
        Err(reason) => return Ok(Ruling::undecided(reason)),
    };
    if let Some(initial) = &setting.initial {
        transactions.set_initial(initial.clone());
    }
    let report = transactions.check(&[level], setting.order, setting.budget);
    let finding = match report.verdict(level) {
        LevelVerdict::Holds => Finding::Holds,
        LevelVerdict::Undecided(reason) => Finding::Undecided(reason.clone().into()),
        &LevelVerdict::Violated(index) => Finding::Violated {
            first: Box::new(witness(history, &report.anomalies[index])),
            count: report.anomalies[index].count,
        },
    };
    Ok(Ruling {
        finding,
        states: report.states(level),
    })
}

/// The most transactions that a summary names. Its story has all.
const NAMED_MAX: usize = 6;

fn witness(history: &History, anomaly: &IsolationAnomaly) -> Witness {
    let name = |id: OperationId| transaction_name(history, id);
    let end = |id: &OperationId| {
        let operation = history.operation(*id);
        let completed = operation.completed.as_ref();
        completed.map_or(operation.invoked_at, |completed| completed.at)
    };
    let mut operations = anomaly.transactions.clone();
    operations.sort_by_key(end);
    let at = end(operations.last().expect("an anomaly has a transaction"));
    let mut names: Vec<String> = operations.iter().map(|&id| name(id)).collect();
    if names.len() > NAMED_MAX {
        let others = names.split_off(NAMED_MAX - 1).len();
        names.push(format!("and {others} others"));
    }
    // A history does not show whether a writer had committed before it was acknowledged.
    let may_be_uncommitted = |edge: &Dependency| {
        edge.kind == DependencyKind::WriteRead && end(&edge.to) < end(&edge.from)
    };
    let (title, common_name) =
        if anomaly.kind == AnomalyKind::GSingle && anomaly.cycle.iter().any(may_be_uncommitted) {
            anomaly.names("dirty read or read skew")
        } else {
            (anomaly.title(), anomaly.common_name())
        };
    let names = names.join(", ");
    let readers = anomaly.evidence().split_off(operations.len());
    operations.splice(0..0, readers);
    let mut by_start = operations.clone();
    by_start.sort_unstable();
    // A transaction that lists its accesses as its function needs no introduction.
    by_start.retain(|&id| history.accesses(id).is_some());
    let introductions = by_start.iter().map(|&id| introduce(history, id));
    let story = introductions.chain(anomaly.explain(&name)).collect();
    Witness {
        headline: Some(text!("{common_name} in {names}")),
        ..Witness::new(history, operations, at, text!("{title} in {names}"), story)
    }
}

/// Returns the name of a transaction in explanations, such as `T3 (alice)`.
pub fn transaction_name(history: &History, id: OperationId) -> String {
    format!("T{} ({})", id.0, story::user(history.operation(id)))
}

/// Describes a transaction by its name, its statements and its outcome.
pub fn describe_transaction(history: &History, id: OperationId) -> Text {
    let operation = history.operation(id);
    let key = story::object(operation);
    let request = match &operation.function {
        Function::Execute(text) => text!("runs `{}`", one_line(text)),
        Function::Write(value) => text!("writes {key} = {}", story::abbreviate(value)),
        other => text!("{}s {key}", other.name()),
    };
    let outcome = match operation
        .completed
        .as_ref()
        .map(|it| (&it.completion, it.at))
    {
        Some((Completion::Ok(Some(result)), at)) => {
            text!("it gets {} and commits at {at}", one_line(result))
        }
        Some((Completion::Ok(None), at)) if !operation.is_update() && !operation.executes() => {
            text!("it gets nothing at {at}")
        }
        Some((Completion::Ok(None), at)) => text!("it commits at {at}"),
        Some((Completion::Fail(reason), at)) if &**reason == "refused" => {
            text!("it rolls back at {at}")
        }
        Some((Completion::Fail(_), at)) => text!("it aborts at {at}"),
        Some((Completion::Info(reason), at)) => {
            text!("its outcome is unknown at {at} ({reason})")
        }
        None => "it gets no answer".into(),
    };
    text!("{} {request}; {outcome}", transaction_name(history, id))
}

/// Returns the line of a witness that introduces a transaction.
pub(super) fn introduce(history: &History, id: OperationId) -> Text {
    let began = Text::date(history.operation(id).invoked_at);
    text!("{began}  {}", describe_transaction(history, id))
}

/// Joins statements or results on one line, without padding, and truncates them if they are long.
fn one_line(text: &Value) -> String {
    const CHARS_MAX: usize = 300;
    let text = text.to_string();
    let statements = text
        .split([';', '\n'])
        .map(str::trim)
        .filter(|it| !it.is_empty());
    let mut line = without_padding(&Vec::from_iter(statements).join("; ")).into_owned();
    if let Some((end, _)) = line.char_indices().nth(CHARS_MAX) {
        line.replace_range(end.., "…");
    }
    line
}

/// Converts a count to 32 bits, which keeps large histories small.
fn number(count: usize) -> u32 {
    u32::try_from(count).expect("a history has fewer than 2^32 accesses")
}
