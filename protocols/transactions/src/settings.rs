//! The declarations of the protocol's settings. See [`settings`](seedbed_base::settings).

use super::config::{Commit, Conflicts, Deadlocks, Isolation, Retry, Settings, Timestamps};
use seedbed_base::settings::{Setting, settings};

const ISOLATION: [(&str, Isolation); 8] = [
    ("read-uncommitted", Isolation::ReadUncommitted),
    ("read-committed", Isolation::ReadCommitted),
    ("repeatable-read", Isolation::RepeatableRead),
    ("repeatable-read-checked", Isolation::RepeatableReadChecked),
    ("snapshot", Isolation::Snapshot),
    ("ssi", Isolation::SerializableSnapshot),
    ("two-phase-locking", Isolation::TwoPhaseLocking),
    ("serial", Isolation::Serial),
];

const CONFLICTS: [(&str, Conflicts); 2] = [
    ("first-updater-wins", Conflicts::FirstUpdaterWins),
    ("first-committer-wins", Conflicts::FirstCommitterWins),
];

const DEADLOCKS: [(&str, Deadlocks); 4] = [
    ("detect", Deadlocks::Detect),
    ("timeout", Deadlocks::Timeout),
    ("wound-wait", Deadlocks::WoundWait),
    ("wait-die", Deadlocks::WaitDie),
];

const RETRY: [(&str, Retry); 2] = [
    ("transaction", Retry::Transaction),
    ("writes", Retry::Writes),
];

const COMMIT: [(&str, Commit); 3] = [
    ("two-phase", Commit::TwoPhase),
    ("percolator", Commit::Percolator),
    ("independent", Commit::Independent),
];

const TIMESTAMPS: [(&str, Timestamps); 3] = [
    ("per-partition", Timestamps::PerPartition),
    ("oracle", Timestamps::Oracle),
    ("clock", Timestamps::Clock),
];

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = settings! {
    /// the concurrency control. `read-uncommitted`: reads see uncommitted writes. `read-committed`:
    /// each statement sees the latest commits. `repeatable-read`: reads see a snapshot and writes
    /// see the latest commits, as in InnoDB. `repeatable-read-checked`: the same, with MariaDB's
    /// detection of lost updates. `snapshot`: snapshot isolation. `ssi`: serializable snapshot
    /// isolation. `two-phase-locking`: reads also take locks, until the commit. `serial`: a
    /// partition runs one transaction at a time
    isolation: word(ISOLATION);
    /// the keys that exist at the start, such as `{ counter = 42 }`
    initial: structured("no keys");
    /// which of two concurrent writers of a key succeeds under `snapshot` and `ssi`.
    /// `first-updater-wins`: the second waits for a lock, and aborts if the first commits.
    /// `first-committer-wins`: neither waits, and the second to commit aborts
    conflicts: word(CONFLICTS);
    /// how a partition handles deadlocks. `detect`: it finds cycles among its own waits, but not
    /// across partitions. `timeout`: it relies on the lock timeout. `wound-wait`: an older
    /// transaction aborts a younger one instead of waiting. `wait-die`: a younger transaction
    /// aborts instead of waiting for an older one
    deadlocks: word(DEADLOCKS);
    /// how long a statement may wait before its transaction aborts
    lock_timeout: duration();
    /// whether a client sends the whole transaction to its first partition, instead of one
    /// statement at a time
    stored_procedures: flag();
    /// how many times a transaction is retried after a conflict, with exponential backoff, within
    /// the client's timeout
    retries: number(0..=1_000);
    /// what a retry repeats. `transaction`: every statement. `writes`: only the writes, with the
    /// results of the earlier reads, which loses updates
    retry: word(RETRY);
    /// how often a replica removes versions that no snapshot needs
    vacuum_interval: duration();
    /// the first key of each partition after the first, such as `["m"]`. The first replicas hold
    /// one partition each
    splits: structured("one partition");
    /// how a transaction commits on several partitions. `two-phase`: a coordinator collects votes
    /// and logs its decision. `percolator`: the commit of the first written partition is the
    /// decision. `independent`: each partition commits on its own, which is not atomic
    commit: word(COMMIT);
    /// the replica that coordinates two-phase commits and is the timestamp oracle; it need not hold
    /// a partition
    coordinator: structured("the transaction's first partition, or the first replica if there is an oracle");
    /// the source of timestamps with two-phase commit. `per-partition`: each partition has its own
    /// counter, and so its own snapshots. `oracle`: one node issues all timestamps, so snapshots
    /// are global. `clock`: nodes read clocks with a known error, so snapshots are global
    timestamps: word(TIMESTAMPS);
    /// the maximum error that nodes assume their clocks to have
    clock_uncertainty: duration();
    /// whether the coordinator announces a commit only when its timestamp is certainly in the past
    commit_wait: flag();
    /// how long the coordinator waits for votes before it aborts
    vote_timeout: duration();
    /// how often a partition that has voted yes asks for the outcome. With `percolator`, the
    /// lifetime of a lock
    in_doubt_timeout: duration();
    /// how long a partition stays in doubt before it aborts on its own, which can break atomicity
    heuristic_abort: optional_duration();
    /// how often a read replica asks each partition for changes
    fetch_interval: duration();
    /// how many nodes form each Raft group. With 9 nodes and 3 copies, the first three nodes have
    /// the usual roles, and the next two sets of three are their copies
    copies: number(1..=seedbed_layers::COPIES_MAX as u64);
    /// with `copies`: how long a group's leader may be silent before an election
    failover_timeout: duration();
};
