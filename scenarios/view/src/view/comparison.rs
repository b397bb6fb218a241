//! Two finished runs, side by side.

use seedbed_sim::{EventId, Instant};

/// How two runs differ.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ComparisonView {
    /// Where the traces part; `None` if they are the same.
    pub first_difference: Option<DifferenceView>,
    /// The verdicts, those that differ first.
    pub guarantees: Vec<PairView>,
    /// Counts, latencies and outages.
    pub measures: Vec<PairView>,
    /// The events around the first difference, labelled with their time. A side is empty where its run has no such event.
    pub events: Vec<PairView>,
    /// The operations around the first one whose result differs. A side is empty where its run has no such operation.
    pub operations: Vec<PairView>,
}

/// The first difference between two traces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DifferenceView {
    /// The time of the earlier of the two events that differ.
    pub at: Instant,
    /// The event in the right run, or its last event if it ends there.
    pub event: EventId,
}

/// One row of a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PairView {
    /// What is compared.
    pub label: String,
    /// Its value in the left run.
    pub left: String,
    /// Its value in the right run.
    pub right: String,
    /// The right value against the left.
    pub trend: Trend,
}

/// How the right run compares with the left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trend {
    /// There is no difference.
    Same,
    /// It differs, and is not clearly better or worse.
    Different,
    /// It is better.
    Better,
    /// It is worse.
    Worse,
}
