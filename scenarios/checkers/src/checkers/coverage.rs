//! Determines how much evidence a history gives for a guarantee.
//!
//! A checker finds no violation if it has nothing to examine: a run without reads has no stale
//! read. Each guarantee therefore has a *subject*, the operations that can contradict it. A
//! guarantee whose subject is absent is *untested*, and is never presented as holding. The subject of
//! a check that `subject` does not list is the successful operations.

use seedbed_text::words::{grouped, plural};

use crate::history::{Function, History, Operation};

use super::guarantee::is_in_lattice;
use super::workloads::PROGRAM_ERROR;
use super::{NullRead, isolation};

/// The number of operations in a history that can contradict each kind of guarantee.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    attempted: u64,
    attempted_updates: u64,
    succeeded: u64,
    acknowledged_updates: u64,
    reads: u64,
}

/// The extent to which a run supports a check that found no violation.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Support {
    /// The things that could have violated it, such as `12 effects`.
    Evidence(String),
    /// The reason why the check had nothing to test.
    Gap(String),
    /// The harm that the run showed, although the check cannot tell whether it is a violation.
    Doubt(String),
}

/// The operations that can contradict a guarantee.
#[derive(Clone, Copy)]
enum Subject {
    /// Successful operations whose results depend on the data.
    Reads,
    AcknowledgedUpdates,
    Transactions,
    AttemptedTransactions,
    Successes,
    Attempts,
    AttemptedReads,
    AttemptedUpdates,
    /// The check observes the system itself, so it needs no operations.
    System,
}

fn subject(check: &str) -> Subject {
    match check {
        "liveness" | PROGRAM_ERROR => Subject::System,
        "availability" => Subject::Attempts,
        "availability-of-reads" => Subject::AttemptedReads,
        "availability-of-writes" | "convergence" => Subject::AttemptedUpdates,
        "durability" | "no-discarded-conflict" | super::global_index::NAME => {
            Subject::AcknowledgedUpdates
        }
        "bounded-staleness"
        | "durability-throughout"
        | "no-split-brain"
        | "read-your-writes-in-real-time"
        | "read-your-writes-across-devices"
        | "monotonic-reads-in-real-time" => Subject::Reads,
        // An aborted transaction tests atomicity too, because it must leave nothing behind.
        "atomicity" => Subject::AttemptedTransactions,
        _ if isolation::IsolationLevel::find(check).is_some() => Subject::Transactions,
        _ if is_in_lattice(check) => Subject::Reads,

        _ => Subject::Successes,
    }
}

impl Coverage {
    /// Counts the operations of a history in one pass.
    pub fn of(history: &History, null_read: NullRead) -> Self {
        let mut coverage = Self::default();
        for operation in history.operations() {
            let (is_ok, is_query) = (operation.is_ok(), history.is_query(operation.id));
            let is_update = operation.is_update() && !is_query;
            coverage.attempted += 1;
            coverage.attempted_updates += u64::from(is_update);
            coverage.succeeded += u64::from(is_ok);
            coverage.acknowledged_updates += u64::from(is_ok && is_update);
            coverage.reads += u64::from(if is_ok {
                // The checks of single keys ignore queries.
                !is_query && observes(operation, null_read)
            } else {
                history.is_mismatch(operation.id)
            });
        }
        coverage
    }

    /// Returns the reason why the history does not test the named check, if it does not.
    pub fn untested(&self, check: &str) -> Option<&'static str> {
        let subject = subject(check);
        if self.count(subject)?.0 > 0 {
            return None;
        }
        Some(match subject {
            _ if self.attempted == 0 => "there were no operations",
            Subject::AttemptedReads => "no read was attempted",
            Subject::AttemptedUpdates => "no update was attempted",
            _ if self.succeeded == 0 => "no operation succeeded",
            Subject::AcknowledgedUpdates => "no update was acknowledged",
            _ => "no read returned a value",
        })
    }

    /// Returns whether an operation that would have tested the named check did not succeed.
    pub fn was_refused(&self, check: &str) -> bool {
        let refused_updates = self.attempted_updates - self.acknowledged_updates;
        let refused = self.attempted - self.succeeded;
        match subject(check) {
            Subject::Reads => refused > refused_updates,
            Subject::AcknowledgedUpdates => refused_updates > 0,
            Subject::Transactions | Subject::Successes => refused > 0,
            _ => false,
        }
    }

    /// Describes the operations that test the named check, as in `12 reads`. Returns `None` if the
    /// check does not depend on operations.
    pub fn evidence(&self, check: &str) -> Option<String> {
        let subject = subject(check);
        let (count, noun) = self.count(subject)?;
        let text = plural(count, noun);
        // Bounds on outages can hold although many operations fail.
        Some(match self.attempted - self.succeeded {
            failed @ 1.. if matches!(subject, Subject::Attempts) => {
                format!("{text}, of which {} did not succeed", grouped(failed))
            }
            _ => text,
        })
    }

    fn count(&self, subject: Subject) -> Option<(u64, &'static str)> {
        Some(match subject {
            Subject::Reads => (self.reads, "read"),
            Subject::AcknowledgedUpdates => (self.acknowledged_updates, "acknowledged update"),
            Subject::Transactions => (self.succeeded, "committed transaction"),
            Subject::AttemptedTransactions => (self.attempted, "transaction"),
            Subject::Successes => (self.succeeded, "successful operation"),
            Subject::Attempts => (self.attempted, "operation"),
            Subject::AttemptedReads => (self.attempted - self.attempted_updates, "read"),
            Subject::AttemptedUpdates => (self.attempted_updates, "update"),
            Subject::System => return None,
        })
    }
}

/// Returns whether a successful operation reveals something about the data.
fn observes(operation: &Operation, null_read: NullRead) -> bool {
    match operation.function {
        Function::Read => null_read == NullRead::Initial || operation.returned().is_some(),
        Function::Write(_)
        | Function::Delete
        | Function::Append(_)
        | Function::Add(_)
        | Function::Insert(_)
        | Function::Remove(_)
        | Function::Enqueue(_) => false,
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::sketch::{Sketch, write};

    #[test]
    fn only_checks_of_the_system_are_tested_without_operations() {
        let coverage = Coverage::of(&History::new(), NullRead::Initial);
        let tested = crate::checkers::all().filter(|it| coverage.untested(it.name).is_none());
        let tested = Vec::from_iter(tested.map(|it| it.name));
        assert_eq!(tested, ["liveness", PROGRAM_ERROR]);
    }

    #[test]
    fn writes_test_durability_and_reads_test_the_guarantees_about_reads() {
        let mut sketch = Sketch::new();
        sketch.does(0, write("a"));
        let coverage = Coverage::of(&sketch.history, NullRead::Initial);
        assert_eq!(coverage.untested("durability"), None);
        for check in ["linearizable", "no-split-brain", "bounded-staleness"] {
            assert_eq!(coverage.untested(check), Some("no read returned a value"));
        }
        sketch.reads(0, Some("a"));
        sketch.reads(0, None);
        let evidence = |null_read| Coverage::of(&sketch.history, null_read).evidence("pram");
        assert_eq!(evidence(NullRead::Initial).unwrap(), "2 reads");
        assert_eq!(evidence(NullRead::Any).unwrap(), "1 read");
    }
}
