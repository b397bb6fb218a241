//! A cache for the parts of a view that are expensive to build and rarely change between frames.
//!
//! The cache describes the past of one run, so it stays valid when the session seeks. An injection
//! changes the run and clears it. A view is the same with or without the cache.

use seedbed_base::inspect::LogStatus;
use seedbed_checkers::checkers::isolation::IsolationAnomaly;
use seedbed_sim::{Instant, NodeId, Span};
use seedbed_view::view::{LagSeries, Window};

use super::leadership::Lags;

#[derive(Clone, Default)]
pub(super) struct ViewCache {
    /// The edges of the columns in `lag`.
    edges: Vec<Instant>,
    /// The chart columns that the run has already passed, for each replica.
    lag: Vec<LagColumns>,
    /// The logs that were read from the disks of replicas that are down.
    disk_logs: Vec<(DiskVersion, Option<LogStatus>)>,
    /// The cycle of dependencies in the finished run, once a section has needed it.
    pub(super) final_anomaly: Option<Option<IsolationAnomaly>>,
}

/// Identifies the contents of a disk whose node is down. Only a restart or a fault can change them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct DiskVersion {
    pub(super) node: NodeId,
    pub(super) incarnation: u32,
    pub(super) written_bytes: u64,
    /// The number of times that a fault has begun or ended.
    pub(super) fault_changes: usize,
}

#[derive(Clone, Default)]
struct LagColumns {
    entries: Vec<Option<u64>>,
    bytes: Vec<Option<u64>>,
    time: Vec<Option<Span>>,
}

impl ViewCache {
    /// Returns the worst lag of each follower in each column of the window, up to `now`.
    pub(super) fn lag_series(
        &mut self,
        lags: &Lags,
        followers: &[NodeId],
        names: &[String],
        window: Window,
        now: Instant,
    ) -> Vec<LagSeries> {
        // A view without a chart must not evict the cached chart.
        if window.columns <= 1 && !self.edges.is_empty() {
            return Self::default().lag_series(lags, followers, names, window, now);
        }
        let edges = column_edges(window);
        if edges != self.edges {
            self.edges.clone_from(&edges);
            self.lag = names.iter().map(|_| LagColumns::default()).collect();
        }
        let count = edges.len() - 1;
        // A column that ends now may still change, because more steps can follow at this instant.
        let passed = edges[1..].partition_point(|end| *end < now);
        let begun = edges[..count].partition_point(|start| *start <= now);
        let series = |&node: &NodeId| {
            let worst =
                |column: usize| lags.worst(node.index(), edges[column], edges[column + 1].min(now));
            let known = &mut self.lag[node.index()];
            for lag in (known.entries.len()..passed).map(worst) {
                known.entries.push(lag.map(|lag| lag.entries));
                known.bytes.push(lag.map(|lag| lag.bytes));
                known.time.push(lag.map(|lag| lag.time));
            }
            let mut series = LagSeries {
                node,
                name: names[node.index()].clone(),
                entries: padded(&known.entries[..passed], count),
                bytes: padded(&known.bytes[..passed], count),
                time: padded(&known.time[..passed], count),
            };
            for column in passed..begun {
                let lag = worst(column);
                series.entries[column] = lag.map(|lag| lag.entries);
                series.bytes[column] = lag.map(|lag| lag.bytes);
                series.time[column] = lag.map(|lag| lag.time);
            }
            series
        };
        followers.iter().map(series).collect()
    }

    /// Returns the status of the log on a disk. `read` is called only once for each `DiskVersion`.
    pub(super) fn disk_log(
        &mut self,
        version: DiskVersion,
        read: &dyn Fn() -> Option<LogStatus>,
    ) -> Option<LogStatus> {
        if let Some((_, log)) = self.disk_logs.iter().find(|(known, _)| *known == version) {
            return log.clone();
        }
        let log = read();
        self.disk_logs
            .retain(|(known, _)| known.node != version.node);
        self.disk_logs.push((version, log.clone()));
        log
    }
}

fn column_edges(window: Window) -> Vec<Instant> {
    let columns = u128::from(window.columns.max(1));
    let width = u128::from(window.to.since(window.from).as_nanos());
    (0..=columns)
        .map(|column| window.from + Span::from_nanos((width * column / columns) as u64))
        .collect()
}

fn padded<T: Copy>(values: &[Option<T>], len: usize) -> Vec<Option<T>> {
    let mut all = Vec::with_capacity(len);
    all.extend_from_slice(values);
    all.resize(len, None);
    all
}
