//! The exercises that are compiled into the program.

use std::borrow::Cow;

use super::exercise::{Exercise, Kind};
use super::{DiagnosisExercise, ProgramExercise};

macro_rules! embed {
    ($folder:literal, $slug:literal, $file:literal) => {
        include_str!(concat!("../", $folder, "/", $slug, "/", $file))
    };
}

/// Creates an exercise from the files in its folder, and the texts that its kind keeps elsewhere.
macro_rules! embedded {
    ($number:literal, $kind:ident, $topic:literal, $slug:literal, $given:literal, $rules:expr, $solution:expr, $explanation:expr) => {
        Exercise {
            slug: Cow::Borrowed($slug),
            topic: Cow::Borrowed($topic),
            kind: Kind::$kind,
            solution: Cow::Borrowed($solution),
            explanation: Cow::Borrowed($explanation),
            task: Cow::Borrowed(embed!("exercises", $slug, "task.md")),
            hints: Cow::Borrowed(embed!("exercises", $slug, "hints.md")),
            given: Cow::Borrowed(embed!("exercises", $slug, $given)),
            rules: Cow::Borrowed($rules),
            number: $number,
            rules_file: Cow::Borrowed($slug),
            key: None,
        }
    };
}

macro_rules! exercise {
    ($number:literal, Build, $topic:literal, $slug:literal) => {
        embedded!(
            $number,
            Build,
            $topic,
            $slug,
            "skeleton.rs",
            embed!("solutions", $slug, "checks.rs"),
            embed!("solutions", $slug, "solution.rs"),
            embed!("solutions", $slug, "explanation.md")
        )
    };
    ($number:literal, $kind:ident, $topic:literal, $slug:literal) => {
        embedded!(
            $number,
            $kind,
            $topic,
            $slug,
            "scenario.toml",
            embed!("exercises", $slug, "rules.toml"),
            embed!("solutions", $slug, "solution.toml"),
            embed!("solutions", $slug, "explanation.md")
        )
    };
}

/// All exercises. An exercise's [number](Exercise::number) follows from its position in this list,
/// and is part of the name of the learner's folder.
pub static EXERCISES: &[Exercise] = &[
    exercise!(1, Predict, "faults", "lost-reply"),
    exercise!(2, Configure, "faults", "client-timeout"),
    exercise!(3, Find, "faults", "early-acknowledgement"),
    exercise!(4, Predict, "load", "open-and-closed"),
    exercise!(5, Configure, "load", "enough-followers"),
    exercise!(6, Configure, "load", "hedged-reads"),
    exercise!(7, Predict, "storage", "write-amplification"),
    exercise!(8, Configure, "storage", "recovery-time"),
    exercise!(9, Predict, "hash-index", "index-memory"),
    exercise!(10, Configure, "hash-index", "merge-threshold"),
    exercise!(11, Configure, "lsm-tree", "filter-bits"),
    exercise!(12, Configure, "lsm-tree", "compaction-slices"),
    exercise!(13, Find, "lsm-tree", "dropped-tombstone"),
    exercise!(14, Build, "lsm-tree", "bloom-filter"),
    exercise!(15, Build, "lsm-tree", "compaction-policy"),
    exercise!(16, Predict, "b-tree", "page-fill"),
    exercise!(17, Configure, "b-tree", "checkpoint-interval"),
    exercise!(18, Predict, "lag", "missing-comment"),
    exercise!(19, Configure, "lag", "session-guarantees"),
    exercise!(20, Find, "lag", "restarted-follower"),
    exercise!(21, Build, "lag", "checker"),
    exercise!(22, Predict, "followers", "catching-up"),
    exercise!(23, Configure, "followers", "log-retention"),
    exercise!(24, Find, "followers", "skipped-entry"),
    exercise!(25, Predict, "replication-log", "statement-log"),
    exercise!(26, Find, "replication-log", "mixed-log"),
    exercise!(27, Predict, "failover", "lost-order"),
    exercise!(28, Configure, "failover", "keep-every-write"),
    exercise!(29, Configure, "failover", "failure-detector"),
    exercise!(30, Find, "failover", "careless-vote"),
    exercise!(31, Build, "failover", "sync-rule"),
    exercise!(32, Build, "failover", "promotion-rule"),
    exercise!(33, Predict, "chains", "chain-latency"),
    exercise!(34, Configure, "chains", "chain-lease"),
    exercise!(35, Find, "chains", "dirty-read"),
    exercise!(36, Predict, "multi-leader", "broken-ring"),
    exercise!(37, Configure, "multi-leader", "skewed-clock"),
    exercise!(38, Find, "multi-leader", "overtaken-write"),
    exercise!(39, Find, "multi-leader", "forgotten-delete"),
    exercise!(40, Build, "multi-leader", "version-vector"),
    exercise!(41, Build, "multi-leader", "or-set"),
    exercise!(42, Predict, "editing", "same-edit"),
    exercise!(43, Configure, "editing", "keep-every-word"),
    exercise!(44, Predict, "leaderless", "sloppy-quorum"),
    exercise!(45, Configure, "leaderless", "quorum-sizes"),
    exercise!(46, Configure, "leaderless", "break-the-quorum"),
    exercise!(47, Find, "leaderless", "half-quorum"),
    exercise!(48, Find, "leaderless", "zombie-key"),
    exercise!(49, Build, "leaderless", "read-repair"),
    exercise!(67, Predict, "partitioning", "fourth-node"),
    exercise!(68, Configure, "partitioning", "sensor-keys"),
    exercise!(69, Find, "partitioning", "skipped-catch-up"),
    exercise!(70, Predict, "partitioning", "repainted-cars"),
    exercise!(71, Predict, "isolation", "five-levels"),
    exercise!(72, Find, "isolation", "moving-snapshot"),
    exercise!(73, Configure, "serializability", "joint-accounts"),
    exercise!(74, Configure, "serializability", "ticket-numbers"),
    exercise!(75, Find, "serializability", "late-auditor"),
    exercise!(76, Predict, "atomic-commit", "in-doubt"),
    exercise!(77, Find, "atomic-commit", "forgotten-decision"),
    exercise!(78, Configure, "global-snapshots", "drifting-clocks"),
    exercise!(85, Configure, "human-error", "canary-release"),
    exercise!(86, Configure, "scaling", "worker-pool"),
    exercise!(87, Configure, "overload", "after-the-outage"),
    exercise!(88, Predict, "upgrades", "widened-field"),
    exercise!(89, Configure, "upgrades", "replaced-column"),
    exercise!(90, Predict, "rpc", "two-timeouts"),
    exercise!(91, Configure, "rpc", "safe-retries"),
    exercise!(92, Configure, "brokers", "slow-encoder"),
    exercise!(93, Find, "brokers", "early-commit"),
    exercise!(94, Configure, "brokers", "dead-letters"),
    exercise!(104, Predict, "layers", "slow-refill"),
    exercise!(105, Configure, "layers", "index-follows"),
    exercise!(106, Configure, "layers", "lease-length"),
    exercise!(107, Configure, "layers", "in-sync-replicas"),
    exercise!(108, Find, "layers", "hasty-leader"),
];

macro_rules! program {
    ($number:literal, $topic:literal, $slug:literal, $solution:literal) => {
        ProgramExercise(embedded!(
            $number,
            Configure,
            $topic,
            $slug,
            "scenario.toml",
            embed!("exercises", $slug, "rules.toml"),
            embed!("solutions", "nodes", $solution),
            embed!("solutions", $slug, "explanation.md")
        ))
    };
}

/// The exercises whose answers are outside programs.
pub static PROGRAM_EXERCISES: &[ProgramExercise] = &[
    program!(79, "first-node", "echo-node", "echo.py"),
    program!(80, "first-node", "unique-ids", "unique_ids.py"),
    program!(81, "gossip", "reliable-broadcast", "broadcast.py"),
    program!(82, "gossip", "efficient-broadcast", "broadcast_batched.py"),
    program!(83, "gossip", "replicated-counter", "counter.py"),
    program!(84, "consensus", "raft", "raft.py"),
    program!(103, "consensus", "power-cuts", "raft_durable.py"),
];

macro_rules! diagnosis {
    ($number:literal, $topic:literal, $slug:literal) => {
        DiagnosisExercise(embedded!(
            $number,
            Predict,
            $topic,
            $slug,
            "scenario.toml",
            embed!("exercises", $slug, "rules.toml"),
            "",
            ""
        ))
    };
}

/// The exercises in which the learner finds a hidden cause.
pub static DIAGNOSIS_EXERCISES: &[DiagnosisExercise] = &[
    diagnosis!(109, "faults", "silent-server"),
    diagnosis!(110, "rpc", "slow-request"),
    diagnosis!(111, "rpc", "double-charge"),
    diagnosis!(112, "lag", "vanished-comment"),
    diagnosis!(113, "lag", "slow-writes"),
    diagnosis!(114, "failover", "needless-failover"),
    diagnosis!(115, "failover", "missing-order"),
    diagnosis!(116, "chains", "stalled-chain"),
    diagnosis!(117, "multi-leader", "missing-edit"),
    diagnosis!(118, "leaderless", "stale-quorum"),
    diagnosis!(119, "isolation", "anomalous-transaction"),
    diagnosis!(120, "atomic-commit", "stuck-transfer"),
];

/// Finds one of the [`EXERCISES`] by its number or its slug.
pub fn lookup(name: &str) -> Option<&'static Exercise> {
    (EXERCISES.iter()).find(|exercise| name.parse() == Ok(exercise.number) || name == exercise.slug)
}
