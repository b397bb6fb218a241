//! Measures that only some protocols have, because they are derived from the protocol's notes.
//!
//! A protocol reports *samples*, such as one lock wait and its length. A run keeps only their
//! totals, from which a [`ProtocolMeasure`] computes its value.

use seedbed_ordered::SortedMap;
use seedbed_sim::Span;

use super::catalog::millionths;
use super::{DATAFLOW_MEASURES, Filters, MeasureEntry, Measured, RunSeen, Unit};
use crate::history::History;
use crate::measures::dataflow::{Damage, DamageLog};
use crate::measures::searches::wrong_results;
use crate::measures::stable_latencies;

/// The totals of the samples that the nodes of a run have reported.
#[derive(Clone, Debug, Default)]
pub struct Samples {
    /// The measures that the samples support. The list is empty if the host collects no notes.
    measures: &'static [ProtocolMeasure],
    totals: SortedMap<(&'static str, u32), Total>,
    damage: DamageLog,
    /// The measures that exceed every limit, each with the reason.
    unbounded: Vec<(&'static str, &'static str)>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Total {
    sum: u64,
    max: u64,
    last: u64,
}

/// A measure of a whole run that is computed from [`Samples`].
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct ProtocolMeasure {
    /// The measure's name, description and unit.
    pub entry: MeasureEntry,
    /// Whether the measure is a fraction of a whole, and so is shown as a percentage.
    pub is_share: bool,
    /// Whether higher values are better.
    pub more_is_better: bool,
    /// Whether higher or lower values are better at all. A count of work done or of a mechanism's
    /// steps has no direction.
    pub has_direction: bool,
    /// Whether a comparison lists its designs in the order of this measure.
    pub is_ranked: bool,
    /// The words that follow a value, such as `per second`, if the name does not imply them.
    pub counts: &'static str,
    /// The value that means that nothing happened, at which reports omit the measure.
    pub hidden_at: Option<u64>,
    /// Whether a report's text shows a value of zero, because that differs from having no value.
    pub shows_zero: bool,
    take: Take,
}

type Take = fn(&Samples, &History) -> Option<u64>;

/// The measures of all protocols. Each protocol family chooses one of these lists.
const ALL: &[&[ProtocolMeasure]] = &[
    TRANSACTION_MEASURES,
    PARTITION_MEASURES,
    PROGRAM_MEASURES,
    DATAFLOW_MEASURES,
    CONFLICT_MEASURES,
];

/// The measures of a store whose leaders resolve conflicts.
pub const CONFLICT_MEASURES: &[ProtocolMeasure] = &[count(
    "discarded-writes",
    "the most writes that one replica discarded in conflicts, unless a handler decided",
    |it, _| Some(it.by_node("discard").map(|it| it.sum).max().unwrap_or(0)),
)
.hidden_at(0)];

/// The measures of a store that runs transactions.
pub const TRANSACTION_MEASURES: &[ProtocolMeasure] = &[
    ProtocolMeasure::new(
        Unit::Count,
        "commits-per-second",
        "acknowledged transactions per second, from the first invocation to the last completion",
        |_, history| commits_per_second(history),
    )
    .more_is_better(),
    count("aborts", "attempts that the store aborted", |it, _| {
        Some(it.sum("abort"))
    }),
    share(
        "abort-rate",
        "aborts as a share of aborts and acknowledged transactions",
        |it, history| millionths(it.sum("abort"), it.sum("abort") + commits(history)),
    ),
    count(
        "write-conflicts",
        "aborts because a concurrent transaction wrote the same key",
        |it, _| Some(it.sum("write-conflict")),
    ),
    count(
        "serialization-failures",
        "aborts by serializable snapshot isolation",
        |it, _| Some(it.sum("serialization-failure")),
    ),
    count(
        "deadlock-aborts",
        "aborts that resolved or prevented a deadlock",
        |it, _| Some(it.sum("deadlock")),
    ),
    count(
        "lock-timeouts",
        "aborts after too long a wait for a lock",
        |it, _| Some(it.sum("lock-timeout")),
    ),
    count(
        "other-aborts",
        "aborts for any other cause, such as a restart or a missing vote",
        |it, _| Some(it.sum("other-abort")),
    ),
    count(
        "rollbacks",
        "transactions that ended with `abort` or an unmet condition, which do not count as aborts",
        |it, _| Some(it.sum("rollback")),
    )
    .without_direction(),
    count("retries", "attempts that followed an abort", |it, _| {
        Some(it.sum("retry"))
    })
    .without_direction(),
    time(
        "lock-wait-time",
        "the total time that transactions waited for locks",
        |it, _| Some(it.sum("lock-wait")),
    ),
    time(
        "longest-lock-wait",
        "the longest single wait for a lock",
        |it, _| Some(it.max("lock-wait")),
    ),
    count(
        "blocked-vacuums",
        "vacuum passes that had to keep old versions for an open snapshot",
        |it, _| Some(it.sum("blocked-vacuum")),
    ),
    time(
        "commit-wait-time",
        "the total time that commits waited for their timestamps to pass",
        |it, _| Some(it.sum("commit-wait")),
    ),
];

/// The measures of a partitioned store.
pub const PARTITION_MEASURES: &[ProtocolMeasure] = &[
    share(
        "busiest-node-share",
        "the share of all requests that the busiest node served",
        |it, _| {
            millionths(
                it.by_node("request").map(|it| it.sum).max()?,
                it.sum("request"),
            )
        },
    ),
    share(
        "hot-spot-share",
        "the share of every 50 consecutive operations that their busiest node answered",
        |_, history| hot_spot_share(history),
    ),
    count("moves", "completed moves of a partition", |it, _| {
        Some(it.sum("move"))
    })
    .without_direction(),
    count(
        "moved-keys",
        "keys that were handed over to another node",
        |it, _| Some(it.sum("moved-key")),
    ),
    time(
        "longest-freeze",
        "the longest time for which a move held back writes",
        |it, _| Some(it.max("freeze")),
    ),
    count("splits", "splits of a partition", |it, _| {
        Some(it.sum("split"))
    })
    .without_direction(),
    count("merges", "merges of two partitions", |it, _| {
        Some(it.sum("merge"))
    })
    .without_direction(),
    count(
        "ownership-conflicts",
        "times that an owner found that another node also owned its range",
        |it, _| Some(it.sum("fence")),
    )
    .without_direction(),
    count(
        "forwards",
        "requests that a node passed on to an owner",
        |it, _| Some(it.sum("forward")),
    ),
    count(
        "redirects",
        "requests that a stale map sent to the wrong node",
        |it, _| Some(it.sum("redirect")),
    ),
    ProtocolMeasure::new(
        Unit::Ratio,
        "query-fan-out",
        "the mean number of answers from partitions that a query combined",
        |it, _| millionths(it.sum("answer"), it.sum("query")),
    )
    .counts("partitions per query"),
    count(
        "partial-results",
        "queries that returned before all partitions had answered",
        |it, _| (it.sum("query") > 0).then(|| it.sum("partial")),
    ),
    count(
        "ghost-entries",
        "keys that a scan or search listed although they matched at no time while it ran",
        |_, history| Some(wrong_results(history)?.ghosts),
    ),
    count(
        "missing-entries",
        "keys that a scan or search omitted although they matched the whole time",
        |_, history| Some(wrong_results(history)?.missing),
    ),
];

/// The measures of an outside program, as Maelstrom defines them.
pub const PROGRAM_MEASURES: &[ProtocolMeasure] = &[
    share(
        "availability",
        "successful requests as a share of all requests",
        |_, history| millionths(commits(history), history.operation_count() as u64),
    )
    .of_any_protocol(|run| {
        let (served, begun) = run.begun_operations();
        millionths(served, begun)
    })
    .more_is_better(),
    ProtocolMeasure::new(
        Unit::Ratio,
        "msgs-per-op",
        "messages between servers, including services, per request",
        |it, history| millionths(it.sum("server-message"), history.operation_count() as u64),
    ),
    ProtocolMeasure::new(
        Unit::Ratio,
        "all-msgs-per-op",
        "all messages, including those of clients, per request",
        |it, history| {
            let all = it.sum("server-message") + it.sum("client-message");
            millionths(all, history.operation_count() as u64)
        },
    ),
    time(
        "stable-latency-p50",
        "the median time from when an element is known to exist until the last read that lacks it",
        |_, history| stable_latency(history, 50),
    ),
    time(
        "stable-latency-p95",
        "the 95th percentile of stable latencies",
        |_, history| stable_latency(history, 95),
    ),
    time(
        "stable-latency-p99",
        "the 99th percentile of stable latencies",
        |_, history| stable_latency(history, 99),
    ),
    time(
        "stable-latency-max",
        "the highest stable latency",
        |_, history| stable_latency(history, 100),
    ),
];

fn stable_latency(history: &History, percent: usize) -> Option<u64> {
    let latencies = stable_latencies(history);
    let latency = latencies.get(latencies.len() * percent / 100);
    Some(latency.or(latencies.last())?.as_nanos())
}

/// Iterates over the measures of all protocols.
pub fn protocol_measures() -> impl Iterator<Item = &'static ProtocolMeasure> + Clone {
    ALL.iter().copied().flatten()
}

impl ProtocolMeasure {
    /// Returns the measure with the given name.
    pub fn find(name: &str) -> Option<&'static Self> {
        protocol_measures().find(|it| it.entry.name == name)
    }

    pub(super) const fn new(
        unit: Unit,
        name: &'static str,
        about: &'static str,
        take: Take,
    ) -> Self {
        Self {
            entry: MeasureEntry {
                name,
                about,
                unit,
                // The facts of a run do not include its samples.
                of: Measured::Run(|_| None),
                filters: Filters::None,
            },
            is_share: false,
            more_is_better: false,
            has_direction: true,
            is_ranked: false,
            counts: "",
            hidden_at: None,
            shows_zero: false,
            take,
        }
    }

    /// Lets a scenario of any protocol bound the measure, for any selection of operations.
    pub(super) const fn of_any_protocol(mut self, take: fn(&RunSeen<'_>) -> Option<u64>) -> Self {
        self.entry.of = Measured::Run(take);
        self.entry.filters = Filters::GroupAndOperation;
        self
    }

    pub(super) const fn more_is_better(mut self) -> Self {
        self.more_is_better = true;
        self
    }

    pub(super) const fn without_direction(mut self) -> Self {
        self.has_direction = false;
        self
    }

    pub(super) const fn counts(mut self, words: &'static str) -> Self {
        self.counts = words;
        self
    }

    pub(super) const fn ranked(mut self) -> Self {
        self.is_ranked = true;
        self
    }

    pub(super) const fn showing_zero(mut self) -> Self {
        self.shows_zero = true;
        self
    }

    pub(super) const fn hidden_at(mut self, value: u64) -> Self {
        self.hidden_at = Some(value);
        self
    }
}

pub(super) const fn count(name: &'static str, about: &'static str, take: Take) -> ProtocolMeasure {
    ProtocolMeasure::new(Unit::Count, name, about, take)
}

pub(super) const fn time(name: &'static str, about: &'static str, take: Take) -> ProtocolMeasure {
    ProtocolMeasure::new(Unit::Time, name, about, take)
}

pub(super) const fn share(name: &'static str, about: &'static str, take: Take) -> ProtocolMeasure {
    ProtocolMeasure {
        is_share: true,
        ..ProtocolMeasure::new(Unit::Ratio, name, about, take)
    }
}

impl Samples {
    /// Creates empty totals for a protocol with the given measures.
    pub fn new(measures: &'static [ProtocolMeasure]) -> Self {
        Self {
            measures,
            ..Self::default()
        }
    }

    /// Adds a sample that the node with the number `node` reported. Durations are in nanoseconds.
    pub fn add(&mut self, name: &'static str, node: u32, amount: u64) {
        let total = self.totals.entry((name, node)).or_default();
        total.sum = total.sum.saturating_add(amount);
        total.max = total.max.max(amount);
        total.last = amount;
    }

    /// Records that a measure exceeds every limit, as does the time until an event that never came.
    pub fn add_unbounded(&mut self, measure: &'static str, reason: &'static str) {
        self.unbounded.push((measure, reason));
    }

    /// Returns the reason why a measure exceeds every limit, if it does.
    pub(super) fn why_unbounded(&self, measure: &str) -> Option<&'static str> {
        Some(self.unbounded.iter().find(|it| it.0 == measure)?.1)
    }

    /// Adds a node's report of a damaged record.
    pub fn add_damage(&mut self, damage: Damage) {
        self.damage.add(damage);
    }

    /// Returns the reports of damaged records, or `None` if the host collects no notes.
    pub fn damage(&self) -> Option<&DamageLog> {
        (!self.measures.is_empty()).then_some(&self.damage)
    }

    /// Iterates over the protocol's measures that have a value to report in a run with this history.
    pub fn values<'a>(
        &'a self,
        history: &'a History,
    ) -> impl Iterator<Item = (&'static ProtocolMeasure, u64)> + 'a {
        let value = |it: &'static ProtocolMeasure| {
            Some((it, it.entry.unit.round((it.take)(self, history)?)))
        };
        let values = self.measures.iter().filter_map(value);
        values.filter(|(measure, value)| measure.hidden_at != Some(*value))
    }

    /// Returns the value of the named measure, if the protocol has that measure. A ratio is in
    /// millionths.
    pub fn value(&self, name: &str, history: &History) -> Option<u64> {
        let measure = self.measures.iter().find(|it| it.entry.name == name)?;
        (measure.take)(self, history)
    }

    /// Iterates over the totals of the nodes that reported a sample with this name.
    fn by_node(&self, name: &'static str) -> impl Iterator<Item = &Total> {
        let totals = self.totals.range((name, 0)..=(name, u32::MAX));
        totals.map(|(_, total)| total)
    }

    pub(super) fn sum(&self, name: &'static str) -> u64 {
        let sums = self.by_node(name).map(|it| it.sum);
        sums.fold(0, u64::saturating_add)
    }

    /// Returns the highest ratio of two sums at one node, in millionths.
    pub(super) fn highest_share(&self, part: &'static str, whole: &'static str) -> Option<u64> {
        let wholes = self.totals.range((whole, 0)..=(whole, u32::MAX));
        let shares = wholes.filter_map(|((_, node), total)| {
            let part = self.totals.get(&(part, *node)).map_or(0, |it| it.sum);
            millionths(part, total.sum)
        });
        shares.max()
    }

    /// Returns, for each node, the latest value of the sample `last` and the total of the sample `sum`.
    pub(super) fn last_with_sum(
        &self,
        last: &'static str,
        sum: &'static str,
    ) -> impl Iterator<Item = (u64, u64)> {
        let totals = self.totals.range((last, 0)..=(last, u32::MAX));
        totals.map(move |((_, node), total)| {
            (
                total.last,
                self.totals.get(&(sum, *node)).map_or(0, |it| it.sum),
            )
        })
    }

    pub(super) fn sum_if_any(&self, name: &'static str) -> Option<u64> {
        self.by_node(name).next().map(|_| self.sum(name))
    }

    pub(super) fn max(&self, name: &'static str) -> u64 {
        self.by_node(name).map(|it| it.max).max().unwrap_or(0)
    }
}

fn hot_spot_share(history: &History) -> Option<u64> {
    let ends = history.operations().filter_map(|it| it.completed.as_ref());
    let nodes: Vec<&str> = ends.filter_map(|it| it.replica.as_deref()).collect();
    let busiest = |window: &[&str]| {
        let count = |node| window.iter().filter(|it| *it == node).count() as u64;
        window.iter().map(count).max()
    };
    let windows = nodes.chunks_exact(50);
    let total = windows.len() as u64 * 50;
    millionths(windows.filter_map(busiest).sum(), total)
}

pub(super) fn commits(history: &History) -> u64 {
    history.operations().filter(|it| it.is_ok()).count() as u64
}

pub(super) fn commits_per_second(history: &History) -> Option<u64> {
    Some(commit_rate_thousandths(history)? / 1_000)
}

/// Returns the acknowledged operations per second, in thousandths.
pub fn commit_rate_thousandths(history: &History) -> Option<u64> {
    let first = history.operations().next()?.invoked_at;
    let ends = history.operations().filter_map(|it| it.completed.as_ref());
    let nanos = ends.map(|it| it.at).max()?.since(first).as_nanos();
    let second = Span::from_millis(1_000).as_nanos();
    let scaled = u128::from(commits(history)) * 1_000 * u128::from(second);
    Some(u64::try_from(scaled.checked_div(nanos.into())?).unwrap_or(u64::MAX))
}
