//! A replica's `disk` settings, which specify the disk's latencies, its capacity and which data
//! survives a crash.

use seedbed_sim::{
    CrashPolicy, DiskConfig, DiskTimes, Distribution, FailedSync, Shape, Span, Syncs,
};

use super::fields::{Fields, Form, duration, fields, integer, word};
use super::model::Replica;
use super::network::read_distribution;
use super::reader::Value;
use super::write::{distribution, text};

const SYNCS: &[(&str, Syncs)] = &[("honest", Syncs::Honest), ("lying", Syncs::Lying)];

const FAILED_SYNCS: &[(&str, FailedSync)] = &[
    ("stays-visible", FailedSync::StaysVisible),
    ("reverts", FailedSync::Reverts),
];

/// The minimum disk size. A replica cannot create its files on a smaller disk.
const BYTES_MIN: u64 = 4_096;

/// A disk configuration, with the distributions of any latencies that vary.
#[derive(Clone, PartialEq)]
pub(super) struct Disk {
    pub(super) config: DiskConfig,
    pub(super) times: DiskTimes,
}

impl Disk {
    pub(super) fn of(replica: &Replica) -> Self {
        Self {
            config: replica.disk,
            times: replica.disk_times.clone(),
        }
    }
}

pub(super) fn disk_fields() -> Fields<Disk> {
    const LATENCY: &str = "duration or distribution";
    let usual = DiskConfig::default();
    fields!(Disk {
        /// The latency of a read.
        read: latency(usual.read_latency) => (
            |disk| Some((disk.config.read_latency, disk.times.read.clone())),
            |disk, latency| (disk.config.read_latency, disk.times.read) = latency
        ), values: LATENCY;
        /// The latency of a write.
        write: latency(usual.write_latency) => (
            |disk| Some((disk.config.write_latency, disk.times.write.clone())),
            |disk, latency| (disk.config.write_latency, disk.times.write) = latency
        ), values: LATENCY;
        /// The latency of a sync.
        sync: latency(usual.sync_latency) => (
            |disk| Some((disk.config.sync_latency, disk.times.sync.clone())),
            |disk, latency| (disk.config.sync_latency, disk.times.sync) = latency
        ), values: LATENCY;
        /// The extra time for each KiB read.
        read_per_kib: duration() => config.read_per_kib;
        /// The extra time for each KiB written.
        write_per_kib: duration() => config.write_per_kib;
        /// The extra time for each KiB synced.
        sync_per_kib: duration() => config.sync_per_kib;
        /// Which unsynced data survives a crash.
        crash: word(CrashPolicy::CATALOG) => config.crash;
        /// Whether syncs can be trusted. `honest`: a completed sync makes the data durable.
        /// `lying`: syncs take their usual time and succeed, but make nothing durable.
        syncs: word(SYNCS) => config.syncs;
        /// What reads return after a failed sync. `stays-visible`: the new data, which will never
        /// be durable, as on ext4 and XFS. `reverts`: the last durable data, as on Btrfs.
        failed_sync: word(FAILED_SYNCS) => config.failed_sync;
        /// The size of the disk.
        capacity_bytes: integer(BYTES_MIN..=u64::MAX).optional() => config.capacity_bytes,
            default: "unlimited";
    }, written_first: read write sync read_per_kib write_per_kib sync_per_kib capacity_bytes)
}

/// Returns the form for the latency of one kind of operation, which is either a duration or a
/// distribution. If it is a distribution, the accompanying duration is set to `usual` and is not
/// used.
fn latency(usual: Span) -> Form<(Span, Option<Distribution>)> {
    let read = move |value: &Value<'_>| {
        if !value.is_table() {
            return value.duration().map(|span| (span, None));
        }
        let distribution = read_distribution(value)?;
        Some(match distribution.shape() {
            Shape::Fixed(_) => (distribution.mean(), None),
            _ => (usual, Some(distribution)),
        })
    };
    Form::new(read, |latency| match latency {
        (_, Some(varies)) => distribution(varies),
        (span, None) => text::duration(*span),
    })
}
