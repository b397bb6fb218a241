//! A sweep while it runs.

/// What a sweep has found so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SweepView {
    /// How many seeds it will run.
    pub seeds: u64,
    /// How many have finished.
    pub finished: u64,
    /// How many of those violated a guarantee.
    pub failing: u64,
    /// The failing seeds with the fewest events, the shortest first.
    pub shortest: Vec<FailingSeedView>,
    /// The guarantees that were judged, those that were violated first.
    pub guarantees: Vec<GuaranteeCountView>,
    /// The measures that were not always zero.
    pub histograms: Vec<HistogramView>,
}

/// A seed that violated a guarantee.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FailingSeedView {
    /// The length of its trace.
    pub events: u64,
    /// The seed.
    pub seed: u64,
    /// The guarantees that it violated, and why it broke off if it did.
    pub violated: Vec<String>,
}

/// How often a guarantee was violated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GuaranteeCountView {
    /// The name of its checker.
    pub name: String,
    /// The runs that violated it.
    pub violated: u64,
    /// The runs in which it could be judged.
    pub judged: u64,
    /// The seed of the shortest violation.
    pub shortest_seed: Option<u64>,
}

/// How a measure is distributed over seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistogramView {
    /// What was measured.
    pub measure: String,
    /// The smallest value, with its unit.
    pub min: String,
    /// The largest value, with its unit.
    pub max: String,
    /// The number of runs in each of some equally wide bins between the two.
    pub bins: Vec<u64>,
}
