//! The injected bugs that course exercises can refer to by name. A scenario file cannot request
//! one.

use std::any::Any;

use seedbed_chain as chain;
use seedbed_layers as layers;
use seedbed_leaderless as leaderless;
use seedbed_multi_leader as multi_leader;
use seedbed_partitioning as partitioning;
use seedbed_services as services;
use seedbed_single_leader as single_leader;
use seedbed_storage as storage;
use seedbed_tables as tables;
use seedbed_transactions as transactions;

/// A deliberately injected bug.
#[derive(Clone, Copy, Debug)]
pub enum Bug {
    /// A bug in a replication protocol, given as a value of that protocol's `Planted` type.
    Replication(&'static (dyn Any + Send + Sync)),
    /// A bug in the storage engine of every replica.
    Storage(storage::Planted),
}

/// The bugs and their names.
#[rustfmt::skip]
pub const CATALOG: &[(&str, Bug)] = &[
    ("ack-before-sync", Bug::Replication(&single_leader::Planted::AckBeforeSync)),
    ("serve-before-replay", Bug::Replication(&single_leader::Planted::ServeBeforeReplay)),
    ("skip-entry-after-reconnect", Bug::Replication(&single_leader::Planted::SkipEntryAfterReconnect)),
    ("vote-for-anybody", Bug::Replication(&single_leader::Planted::VoteForAnybody)),
    ("trust-every-statement", Bug::Replication(&tables::Planted::TrustEveryStatement)),
    ("dirty-as-clean", Bug::Replication(&chain::Planted::DirtyAsClean)),
    ("ignore-causes", Bug::Replication(&multi_leader::Planted::IgnoreCauses)),
    ("forget-deletes", Bug::Replication(&multi_leader::Planted::ForgetDeletes)),
    ("half-is-quorum", Bug::Replication(&leaderless::Planted::HalfIsQuorum)),
    ("reap-at-once", Bug::Replication(&leaderless::Planted::ReapAtOnce)),
    ("skip-catch-up", Bug::Replication(&partitioning::Planted::SkipCatchUp)),
    ("snapshot-per-statement", Bug::Replication(&transactions::Planted::SnapshotPerStatement)),
    ("ssi-checks-only-pivot", Bug::Replication(&transactions::Planted::SsiChecksOnlyPivot)),
    ("unlogged-decision", Bug::Replication(&transactions::Planted::UnloggedDecision)),
    ("confirm-before-sync", Bug::Replication(&services::Planted::ConfirmBeforeSync)),
    ("commit-in-flight", Bug::Replication(&services::Planted::CommitInFlight)),
    ("fresh-key-per-delivery", Bug::Replication(&services::Planted::FreshKeyPerDelivery)),
    ("answer-before-commit", Bug::Replication(&layers::Planted::AnswerBeforeCommit)),
    ("serve-when-deposed", Bug::Replication(&layers::Planted::ServeWhenDeposed)),
    ("lsm-drops-tombstones-early", Bug::Storage(storage::Planted::LsmDropsTombstonesEarly)),
];
