//! The catalogue of named measures.

use super::{
    Filters, LogSeen, LsmSeen, MeasureEntry, ReplicaSeen, RunSeen, StartSeen, StorageSeen,
    TreeSeen, Unit,
};
use crate::failovers::Failover;
use crate::measures::{self, Availability, Selection, Staleness};
use seedbed_sim::Span;

use Measured::{Operations, Replica, Run};

/// The kind of subject that a measure applies to, with the function that computes it. The function
/// gives a ratio in millionths, and returns `None` if the measure is not meaningful.
#[derive(Clone, Copy, Debug)]
pub enum Measured {
    /// A measure of the whole run.
    Run(fn(&RunSeen<'_>) -> Option<u64>),
    /// A measure of one replica.
    Replica(fn(&ReplicaSeen) -> Option<u64>),
    /// A measure of operations, computed from their latencies in nanoseconds, in ascending order.
    Operations(fn(&[u64]) -> Option<u64>),
}

/// Iterates over the measures of the [`CATALOG`], and then those that only some protocols have.
pub fn all() -> impl Iterator<Item = &'static MeasureEntry> + Clone {
    let of_protocols = super::protocol_measures().map(|it| &it.entry);
    CATALOG.iter().chain(of_protocols)
}

/// Returns the measure with the given name.
pub fn find(name: &str) -> Option<&'static MeasureEntry> {
    all().find(|entry| entry.name == name)
}

const fn measure(
    unit: Unit,
    name: &'static str,
    about: &'static str,
    of: Measured,
) -> MeasureEntry {
    MeasureEntry {
        name,
        about,
        unit,
        of,
        filters: match of {
            Operations(_) => Filters::GroupAndOperation,
            Run(_) | Replica(_) => Filters::None,
        },
    }
}

const fn count(name: &'static str, about: &'static str, of: Measured) -> MeasureEntry {
    measure(Unit::Count, name, about, of)
}

const fn time(name: &'static str, about: &'static str, of: Measured) -> MeasureEntry {
    measure(Unit::Time, name, about, of)
}

const fn bytes(name: &'static str, about: &'static str, of: Measured) -> MeasureEntry {
    measure(Unit::Bytes, name, about, of)
}

const fn ratio(name: &'static str, about: &'static str, of: Measured) -> MeasureEntry {
    measure(Unit::Ratio, name, about, of)
}

/// All measures. To add a measure, add an entry here.
#[expect(
    clippy::redundant_closure_for_method_calls,
    reason = "a method is not generic over the lifetime of its type"
)]
pub const CATALOG: &[MeasureEntry] = &[
    count(
        "acknowledged-writes-lost",
        "acknowledged writes and deletes that no replica reflects at the end",
        Run(|run| run.lost_count()),
    ).with(Filters::Group),
    count(
        "differing-keys",
        "keys, or table rows, on which replicas differ at the end",
        Run(|run| run.differing),
    ),
    ratio(
        "words-kept",
        "the share of typed words that appear exactly once in the final text",
        Run(|run| run.typing.and_then(|it| millionths(it.kept, it.words))),
    ),
    ratio(
        "words-together",
        "the share of a client's consecutive words that are still adjacent",
        Run(|run| run.typing.and_then(|it| millionths(it.together, it.pairs))),
    ),
    time(
        "longest-time-apart",
        "the longest period in which the replicas that accept writes differed",
        Run(|run| run.apart.map(|it| it.longest.as_nanos())),
    ),
    time(
        "time-apart",
        "the total length of those periods",
        Run(|run| run.apart.map(|it| it.total.as_nanos())),
    ),
    time(
        "longest-outage",
        "the longest period in which clients tried and none was served, or all their reads or all their writes failed",
        Run(|run| of_worst_group(run, |outages| outages.longest_outage_ns)),
    ).with(Filters::GroupAndOperation),
    count(
        "outages",
        "the number of such periods",
        Run(|run| of_worst_group(run, |outages| outages.outages)),
    ).with(Filters::GroupAndOperation),
    time(
        "unavailable-time",
        "the total length of all outages",
        Run(|run| of_worst_group(run, |outages| outages.unavailable_ns)),
    ).with(Filters::GroupAndOperation),
    count(
        "unserved-operations",
        "operations that were refused, have an unknown outcome, or never began",
        Run(|run| Some(run.operations().1)),
    ).with(Filters::Group),
    count(
        "operations-never-begun",
        "operations still waiting for a free client when the run ended",
        Run(|run| Some(run.never_begun.count(run.history, run.selection))),
    ).with(Filters::Group),
    ratio(
        "stale-reads",
        "the share of stale reads, among the reads whose write is known",
        Run(|run| staleness(run).and_then(|it| millionths(it.stale, it.reads))),
    ).with(Filters::Group),
    count(
        "stalest-read-versions",
        "how many newer updates the stalest read missed",
        Run(|run| stalest(run, |it| it.versions.max)),
    ).with(Filters::Group),
    time(
        "stalest-read-time",
        "how long the stalest read had been out of date",
        Run(|run| stalest(run, |it| it.time_us.max * 1_000)),
    ).with(Filters::Group),
    ratio(
        "messages-per-operation",
        "messages sent by all nodes, including clients, per acknowledged operation",
        Run(|run| millionths(run.sent?.messages, run.operations().0)),
    ),
    bytes(
        "sent-bytes-per-operation",
        "bytes sent by all nodes per acknowledged operation",
        Run(|run| run.sent?.bytes.checked_div(run.operations().0)),
    ),
    count(
        "failovers",
        "how often a leader took over, even from itself",
        Run(|run| run.failovers.map(|all| all.len() as u64)),
    ),
    time(
        "failover-outage",
        "the longest period around a failover in which no write could be acknowledged",
        Run(|run| {
            let outages = run.failovers?.iter().filter_map(Failover::outage_length);
            outages.max().map(Span::as_nanos)
        }),
    ),
    count(
        "failover-writes-lost",
        "acknowledged writes and deletes that a new leader lacked, even if they were overwritten later",
        Run(|run| run.failovers.map(|all| all.iter().map(|it| it.lost).sum())),
    ),
    count(
        "failover-writes-parked",
        "lost writes that a replica saved for an operator to recover",
        Run(|run| {
            let parked = run.failovers?.iter().map(|it| it.parked.len() as u64);
            Some(parked.sum())
        }),
    ),
    time(
        "failover-loss-window",
        "the longest stretch of acknowledged writes before a failover that lost some of them",
        Run(|run| {
            let windows = run.failovers?.iter().filter_map(Failover::loss_window);
            Some(windows.max().unwrap_or_default().as_nanos())
        }),
    ),
    time(
        "two-leaders",
        "the longest time for which a deposed leader kept leading",
        Run(|run| {
            let overlaps = run.failovers?.iter().map(|it| it.two_led);
            Some(overlaps.max().unwrap_or_default().as_nanos())
        }),
    ),
    count(
        "operations",
        "the number of acknowledged operations",
        Operations(|all| Some(all.len() as u64)),
    ),
    time(
        "latency-mean",
        "the mean latency",
        Operations(|all| {
            let sum: u128 = all.iter().copied().map(u128::from).sum();
            u64::try_from(sum.checked_div(all.len() as u128)?).ok()
        }),
    ),
    time(
        "latency-p50",
        "the median latency",
        Operations(|all| quantile(all, 500)),
    ),
    time(
        "latency-p95",
        "the 95th percentile of latency",
        Operations(|all| quantile(all, 950)),
    ),
    time(
        "latency-p99",
        "the 99th percentile of latency",
        Operations(|all| quantile(all, 990)),
    ),
    time(
        "latency-p999",
        "the 99.9th percentile of latency",
        Operations(|all| quantile(all, 999)),
    ),
    time(
        "latency-max",
        "the highest latency",
        Operations(|all| all.last().copied()),
    ),
    count(
        "lag-entries",
        "its greatest lag, in log entries",
        Replica(|it| it.lag.map(|lag| lag.entries)),
    ),
    bytes(
        "lag-bytes",
        "its greatest lag, in bytes of log",
        Replica(|it| it.lag.map(|lag| lag.bytes)),
    ),
    time(
        "lag-time",
        "its greatest lag, in time",
        Replica(|it| it.lag.map(|lag| lag.time.as_nanos())),
    ),
    count(
        "restarts",
        "how often it was restarted",
        Replica(|it| Some(it.restarts)),
    ),
    bytes(
        "sent-bytes",
        "the size of all messages that it sent, including answers to clients",
        Replica(|it| Some(it.sent_bytes).filter(|bytes| *bytes > 0)),
    ),
    count(
        "disk-reads",
        "reads from its disk, for any purpose",
        Replica(|it| Some(it.disk.reads)),
    ),
    bytes(
        "disk-written-bytes",
        "bytes written to its disk, the replicated log included",
        Replica(|it| Some(it.disk.written_bytes)),
    ),
    count(
        "disk-syncs",
        "syncs of its disk, including those of the replicated log",
        Replica(|it| Some(it.disk.syncs)),
    ),
    bytes(
        "log-bytes",
        "the peak size of its replicated log since it last started",
        Replica(|it| log(it, |it| it.bytes_most)),
    ),
    count(
        "log-slots-lost",
        "followers whose log slot it gave up since it last started",
        Replica(|it| log(it, |it| it.slots_lost)),
    ),
    count(
        "copies-taken",
        "copies of another replica's state that it took since it last started, because the log was gone",
        Replica(|it| log(it, |it| it.copies_taken)),
    ),
    ratio(
        "write-amplification",
        "bytes that the engine wrote per byte that it was given",
        Replica(|it| storage(it, |it| millionths(it.written_bytes, it.user_bytes))),
    ),
    ratio(
        "read-amplification",
        "bytes that the engine read per byte that it returned",
        Replica(|it| storage(it, |it| millionths(it.read_bytes, it.answered_bytes))),
    ),
    ratio(
        "space-amplification",
        "bytes of files per byte of live data, if the engine knows",
        Replica(|it| storage(it, |it| millionths(it.stored_bytes, it.live_bytes?))),
    ),
    bytes(
        "written-bytes",
        "bytes that the engine wrote, background work included",
        Replica(|it| storage(it, |it| Some(it.written_bytes))),
    ),
    bytes(
        "stored-bytes",
        "bytes of the engine's files",
        Replica(|it| storage(it, |it| Some(it.stored_bytes))),
    ),
    bytes(
        "read-bytes",
        "bytes that the engine read to answer reads",
        Replica(|it| storage(it, |it| Some(it.read_bytes))),
    ),
    bytes(
        "read-bytes-per-get",
        "bytes that the engine read per answered read",
        Replica(|it| storage(it, |engine| engine.read_bytes.checked_div(it.reads))),
    ),
    bytes(
        "memory-bytes",
        "memory of the engine: indexes, caches, memtables",
        Replica(|it| storage(it, |it| Some(it.memory_bytes))),
    ),
    count(
        "stalls",
        "times that a writer waited for background work (LSM tree)",
        Replica(|it| lsm(it, |it| it.stalls)),
    ),
    bytes(
        "stalled-bytes",
        "bytes that background work read and wrote during stalls",
        Replica(|it| lsm(it, |it| it.stalled_bytes)),
    ),
    count(
        "sorted-runs",
        "sorted runs that a read must search (LSM tree)",
        Replica(|it| lsm(it, |it| it.runs)),
    ),
    count(
        "tables",
        "tables (LSM tree)",
        Replica(|it| lsm(it, |it| it.tables)),
    ),
    count(
        "flushes",
        "memtables flushed to tables (LSM tree)",
        Replica(|it| lsm(it, |it| it.flushes)),
    ),
    count(
        "merges",
        "merges of tables (LSM tree)",
        Replica(|it| lsm(it, |it| it.merges)),
    ),
    count(
        "block-reads",
        "blocks of tables that reads had to fetch (LSM tree)",
        Replica(|it| lsm(it, |it| it.block_reads)),
    ),
    ratio(
        "block-reads-per-get",
        "blocks fetched per answered read (LSM tree)",
        Replica(|it| millionths(lsm(it, |it| it.block_reads)?, it.reads)),
    ),
    count(
        "bloom-useful",
        "table lookups that a Bloom filter avoided (LSM tree)",
        Replica(|it| lsm(it, |it| it.filter_denied)),
    ),
    ratio(
        "bloom-false-positives",
        "the share of absent keys that pass a table's Bloom filter",
        Replica(|it| {
            let (denied, misled) = (
                lsm(it, |it| it.filter_denied)?,
                lsm(it, |it| it.filter_misled)?,
            );
            millionths(misled, denied + misled)
        }),
    ),
    ratio(
        "fill",
        "how full the pages in use are (B-trees)",
        Replica(|it| tree(it, |it| Some(it.fill_per_mille * 1_000))),
    ),
    count(
        "pages",
        "pages of the file (B-trees)",
        Replica(|it| tree(it, |it| Some(it.pages))),
    ),
    count(
        "height",
        "levels (B-trees)",
        Replica(|it| tree(it, |it| Some(it.height))),
    ),
    count(
        "page-reads",
        "pages that were not in the pool (B-trees)",
        Replica(|it| tree(it, |it| Some(it.page_reads))),
    ),
    count(
        "checkpoints",
        "completed checkpoints (B-tree with a redo log)",
        Replica(|it| tree(it, |it| it.checkpoints)),
    ),
    time(
        "start-time",
        "how long its last start took, until it could serve",
        Replica(|it| start(it, |it| it.took.as_nanos())),
    ),
    bytes(
        "start-read-bytes",
        "bytes that the engine read during the last start",
        Replica(|it| start(it, |it| it.read_bytes)),
    ),
    bytes(
        "start-torn-bytes",
        "bytes of a torn write that the engine truncated during the last start",
        Replica(|it| start(it, |it| it.torn_bytes)),
    ),
    count(
        "start-replayed-entries",
        "log entries replayed into the engine during the last start",
        Replica(|it| start(it, |it| it.replayed)),
    ),
];

/// Returns the highest value of an outage measure for the selected clients, or any group among them.
fn of_worst_group(run: &RunSeen<'_>, take: fn(Availability) -> u64) -> Option<u64> {
    let of_group = |group: Selection<'_>| {
        let outages = measures::selected_outages(run.history, group).into_iter();
        take(Availability::of(&Vec::from_iter(
            outages.map(|(outage, _)| outage),
        )))
    };
    run.selection
        .and_groups(run.history)
        .into_iter()
        .map(of_group)
        .max()
}

/// Returns the ratio of `number` to `of`, in millionths. It is zero only if `number` is.
pub(super) fn millionths(number: u64, of: u64) -> Option<u64> {
    let millionths = (u128::from(number) * 1_000_000).checked_div(u128::from(of))?;
    Some(
        u64::try_from(millionths)
            .unwrap_or(u64::MAX)
            .max(number.min(1)),
    )
}

/// Returns the latency quantile at `per_mille` thousandths, by the nearest-rank method.
fn quantile(ascending: &[u64], per_mille: usize) -> Option<u64> {
    let rank = (ascending.len() * per_mille).div_ceil(1000);
    ascending.get(rank.checked_sub(1)?).copied()
}

fn staleness(run: &RunSeen<'_>) -> Option<Staleness> {
    measures::staleness_of(run.history, run.selection)
}

/// Computes a staleness measure, if the run has any reads whose staleness can be measured.
fn stalest(run: &RunSeen<'_>, take: fn(&Staleness) -> u64) -> Option<u64> {
    let staleness = staleness(run)?;
    (staleness.reads > 0).then(|| take(&staleness))
}

fn storage(replica: &ReplicaSeen, take: impl Fn(&StorageSeen) -> Option<u64>) -> Option<u64> {
    replica.storage.as_ref().and_then(take)
}

fn log(replica: &ReplicaSeen, take: impl Fn(&LogSeen) -> u64) -> Option<u64> {
    replica.log.as_ref().map(take)
}

fn lsm(replica: &ReplicaSeen, take: impl Fn(&LsmSeen) -> u64) -> Option<u64> {
    storage(replica, |it| it.lsm.as_ref().map(&take))
}

fn tree(replica: &ReplicaSeen, take: impl Fn(&TreeSeen) -> Option<u64>) -> Option<u64> {
    storage(replica, |it| it.tree.as_ref().and_then(&take))
}

fn start(replica: &ReplicaSeen, take: impl Fn(&StartSeen) -> u64) -> Option<u64> {
    storage(replica, |it| Some(take(&it.start)))
}
