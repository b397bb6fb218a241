//! Probabilistically bounded staleness: how likely a read from some of the replicas returns the
//! latest write, and how soon after it.
//!
//! With `n` replicas, where a write waits for `w` of them and a read for `r`, a read is certain to
//! return the latest write only if `r + w > n`. Many systems wait for fewer, since that is faster,
//! and most of their reads are fresh nevertheless. How many are depends on how long messages take.
//! The model is **WARS**, of Bailis et al., *Probabilistically Bounded Staleness for Practical
//! Partial Quorums*, PVLDB 5(8), 2012, named after its four messages:
//!
//! ```text
//!                 writer                  replica i                  reader
//!   write begins    ├────────── W ──────────►│
//!                   │◄───────── A ───────────┤
//!   acknowledged    ┤ after w answers        │
//!                   :   t                    │◄────────── R ───────────┤  read begins
//!                                            ├─────────── S ──────────►│
//!                                                      after r answers ├  read returns
//! ```
//!
//! The writer and the reader each ask all `n` replicas, and each message takes a time drawn from
//! the [distribution](Latencies) of its kind. Of the first `r` replicas that answer the read, one
//! must have had the write when the read arrived: `W ≤ commit + t + R`. If none had, the read is
//! stale. So one simulated pair of operations gives the least `t` from which the read is fresh, for
//! every `r` and `w` at once, and a million pairs give its distribution. The same draws serve all
//! quorums: one that waits for more replicas is never more often stale.
//!
//! [`Model::simulate`] draws one batch of operations from streams of its own, and what batches find
//! can be added up in any order, so that any number of threads gives the same [`Report`].
//!
//! # How exact it is
//!
//! Probabilities have a 95 % interval (Wilson's), and so have percentiles (by their ranks in the
//! sample). Times have three digits.
//!
//! # What the model leaves out
//!
//! - **Read repair, hinted handoff and anti-entropy**, which spread a write further while the model
//!   waits for its first message.
//! - **Failures**: every message arrives and every replica answers.
//! - **Queues**: a replica under load answers everything late at the same time; here each message
//!   is drawn by itself, and a slow replica is no slower the next time.
//! - **Reads that ask only `r` replicas**, as Cassandra's do. They can't choose the fastest
//!   answers.
//! - **Writes at the same time** as the one that is read.
//!
//! An [`Experiment`] asks the replicas of a real protocol on the same assumptions, so that the model can be checked.
//! [Scenarios](crate::file) run protocols with faults and queues.

mod cumulative;
mod experiment;
mod latency;
mod measured;
mod picture;
mod quorum;
mod report;
mod sampler;
mod simulation;
mod sites;
mod text;

pub use experiment::{Batch, Experiment, Measurement, WRITES_MAX};
pub use latency::{Latencies, Latency};
pub use measured::{LatencyFile, MEASURED_BYTES_MAX};
pub use quorum::{Quorum, QuorumError, REPLICAS_MAX};
pub use report::{Level, Percentile, Prediction, Probability, Report, SCHEMA};
pub use simulation::{Model, Quorums, SAMPLES_MAX, SamplesError, Tally};
pub use sites::{Sites, SitesError};
