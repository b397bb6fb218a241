//! Determines how much a history actually tests. If no operation succeeded, every guarantee holds
//! trivially.

use std::fmt;

use serde::Serialize;

use crate::checkers::NullRead;
use crate::checkers::guarantee::is_in_lattice;
use crate::history::{Function, History, Operation};

use super::{Case, Rung, Verdict};

/// The number of operations in a history with each outcome.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Outcomes {
    pub(super) ok: usize,
    pub(super) failed: usize,
    /// The number of operations with an unknown outcome, including those that never completed.
    pub(super) unknown: usize,
}

impl Outcomes {
    pub(super) fn of(history: &History) -> Self {
        let ok = history.operations().filter(|it| it.is_ok()).count();
        let failed = history.operations().filter(|it| it.is_fail()).count();
        Self {
            ok,
            failed,
            unknown: history.operation_count() - ok - failed,
        }
    }
}

impl fmt::Display for Outcomes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} ok, {} failed, {} unknown",
            self.ok, self.failed, self.unknown
        )
    }
}

/// Returns the reason why the satisfied guarantees were not really tested, or `None` if they were.
pub(super) fn untested(case: &Case<'_>, rungs: &[Rung]) -> Option<&'static str> {
    let history = &case.imported.history;
    let is_violated = rungs.iter().any(|it| it.verdict == Verdict::Violated);
    let mut holding = rungs.iter().filter(|it| it.verdict == Verdict::Holds);
    if is_violated || holding.clone().next().is_none() || history.has_mismatches() {
        return None;
    }
    if !history.operations().any(Operation::is_ok) {
        return Some("no operation succeeded");
    }
    let has_result = |it: &Operation| match it.function {
        Function::Read => it.returned().is_some() || case.setting.null_read == NullRead::Initial,
        Function::Write(_)
        | Function::Delete
        | Function::Append(_)
        | Function::Add(_)
        | Function::Insert(_)
        | Function::Remove(_)
        | Function::Enqueue(_) => false,
        _ => true,
    };
    // Guarantees outside the lattice concern final contents or responses in general, rather than
    // returned values.
    let is_about_results = holding.all(|it| is_in_lattice(it.guarantee));
    (is_about_results && !history.operations().any(|it| it.is_ok() && has_result(it)))
        .then_some("no read returned a value")
}
