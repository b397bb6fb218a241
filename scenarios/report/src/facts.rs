//! The facts that a session supplies for its report.

use seedbed_checkers::bounds::ReplicaSeen;
use seedbed_checkers::checkers::Verdict;
use seedbed_checkers::failovers::Failover;
use seedbed_checkers::history::History;
use seedbed_checkers::measures::{Divergence, Loss};
use seedbed_sim::{Instant, Span};

use super::{Excuse, LagReport, NemesisReport};

/// All the data from which a report is built.
#[derive(Clone, Debug)]
pub struct RunFacts {
    /// The scenario's catalog name or file name.
    pub scenario: String,
    /// The scenario's title.
    pub title: String,
    /// The course chapter that the scenario belongs to. May be empty.
    pub chapter: String,
    /// A few sentences on what the scenario teaches. May be empty.
    pub teaches: String,
    /// The seed of the run.
    pub seed: u64,
    /// The digest of the whole trace.
    pub digest: u64,
    /// The number of events in the trace.
    pub events: u64,
    /// The virtual time at the end of the run, after healing and settling.
    pub ended_at: Instant,
    /// The reason why the run ended, such as `the duration was over`.
    pub ended: String,
    /// The closed history of the clients' operations.
    pub history: History,
    /// The checkers' verdicts, in catalog order.
    pub verdicts: Vec<Verdict>,
    /// The excuse of each verdict that is a violation. Empty until the run is over.
    pub excuses: Vec<Option<Excuse>>,
    /// Whether the scenario is a script with a fault.
    pub is_faulty_script: bool,
    /// The scenario's expectations and their results.
    pub expectations: Vec<ExpectationFact>,
    /// The faults that each nemesis (fault generator) injected.
    pub nemeses: Vec<NemesisReport>,
    /// The faults, in the order in which they began.
    pub faults: Vec<FaultFact>,
    /// The maximum lag of each follower.
    pub lag: Vec<LagReport>,
    /// The time that writes spent waiting at their leader.
    pub commits: CommitFacts,
    /// The cost of each leader change.
    pub failovers: Vec<Failover>,
    /// The number of acknowledged updates that are missing at the end, or `None` if it cannot be
    /// measured.
    pub loss: Option<Loss>,
    /// The differences between the replicas at the end, or `None` if they cannot be determined.
    pub divergence: Option<Divergence>,
    /// The observed state of each replica at the end. Empty if replicas cannot be inspected.
    pub storage: Vec<ReplicaSeen>,
    /// Warnings about the reliability of the reported numbers, such as
    /// `12 messages were dropped at full inboxes`.
    pub warnings: Vec<String>,
}

/// An expectation of the scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectationFact {
    /// The text of the expectation, such as `read-your-writes-in-real-time is violated`.
    pub text: String,
    /// Whether the expectation is met, or `None` if it cannot be checked, which counts as not met.
    pub met: Option<bool>,
    /// The actual result, as a sentence fragment. May be empty if the expectation is met.
    pub found: String,
    /// The measured value, if the expectation is numeric.
    pub measured: Option<String>,
}

/// A fault and the period in which it was active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultFact {
    /// A description of the fault, such as `crash f2`.
    pub what: String,
    /// The time at which the fault began.
    pub from: Instant,
    /// The time at which the fault was lifted, or `None` if it lasted until the end of the run.
    pub to: Option<Instant>,
}

/// The time that acknowledged writes spent waiting at their leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommitFacts {
    /// The leader's acknowledgement rule, as a phrase that follows "the leader", such as
    /// `waits for a majority`.
    pub mode: String,
    /// The waiting times of each write. Empty if leaders cannot be inspected.
    pub waits: Vec<WriteWait>,
}

/// The time that one write spent waiting at its leader after being appended to the leader's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteWait {
    /// The time spent waiting for the leader's own disk.
    pub disk: Span,
    /// The additional time spent waiting for followers.
    pub followers: Span,
}
