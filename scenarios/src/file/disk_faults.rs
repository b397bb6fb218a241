//! Reads a `[[fault]]` table that describes a disk fault.

use seedbed_sim::{
    Chance, CrashPolicy, DiskFault, DiskFaultKind, Fault, FilePattern, NodeId, SlowOperations,
};

use super::reader::{Table, Value};

/// The maximum length of a file name pattern, which is also the maximum length of a file name.
const PATTERN_BYTES_MAX: usize = 255;
const ROTTEN_BITS_MAX: u32 = 10_000;
const PERCENT_MAX: u32 = 10_000_000;

/// A function that reads the fields of one kind of disk fault, other than its node and its files.
pub(super) type ReadDiskFault = fn(&Table<'_>) -> Option<DiskFaultKind>;

/// The kinds of disk fault, by their names in scenario files.
pub(super) const DISK_FAULTS: &[(&str, ReadDiskFault)] = &[
    ("disk-crash-state", |it| {
        let policy = it.word("crash", CrashPolicy::CATALOG);
        policy.map(DiskFaultKind::Crashes)
    }),
    ("bit-rot", |it| {
        let bits = it.or("bits", 1, |value| value.small(1..=ROTTEN_BITS_MAX));
        let offset = it.optional("offset");
        let offset = offset.and_then(|value| value.integer(0..=u64::MAX));
        Some(DiskFaultKind::BitRot { bits, offset })
    }),
    ("truncated-file", |it| {
        let bytes = it.required("bytes", "how many bytes are removed from the end")?;
        let bytes = bytes.integer(1..=u64::MAX)?;
        Some(DiskFaultKind::Truncation { bytes })
    }),
    ("misdirected-write", |it| {
        by_chance(it, DiskFaultKind::MisdirectedWrites)
    }),
    ("lost-write", |it| by_chance(it, DiskFaultKind::LostWrites)),
    ("stale-read", |it| by_chance(it, DiskFaultKind::StaleReads)),
    ("disk-full", |it| {
        let free_bytes = it.or("free_bytes", 0, |value| value.integer(0..=u64::MAX));
        Some(DiskFaultKind::Full { free_bytes })
    }),
    ("read-error", |it| by_chance(it, DiskFaultKind::ReadErrors)),
    ("write-error", |it| {
        by_chance(it, DiskFaultKind::WriteErrors)
    }),
    ("sync-error", |it| by_chance(it, DiskFaultKind::SyncErrors)),
    ("lying-sync", |it| by_chance(it, DiskFaultKind::LyingSyncs)),
    ("slow-disk", |it| slow(it, SlowOperations::All)),
    ("slow-sync", |it| slow(it, SlowOperations::Syncs)),
    ("stalled-disk", |it| {
        let span = it.required("for", "how long the disk stalls")?;
        let span = span.positive_duration()?;
        Some(DiskFaultKind::Stall { span })
    }),
];

/// Reads a fault that affects each operation with some probability.
fn by_chance(table: &Table<'_>, kind: fn(Chance) -> DiskFaultKind) -> Option<DiskFaultKind> {
    let count = |value: &Value<'_>| value.small(1..=u32::MAX);
    Some(kind(Chance {
        per_million: table.or("per_million", 1_000_000, |value| value.small(1..=1_000_000)),
        count_max: table.optional("count").as_ref().and_then(count),
    }))
}

fn slow(table: &Table<'_>, operations: SlowOperations) -> Option<DiskFaultKind> {
    let percent = table.required("percent", "how long it takes: 1000 is ten times as long")?;
    let percent = percent.small(1..=PERCENT_MAX)?;
    Some(DiskFaultKind::Slow {
        operations,
        percent,
    })
}

/// Reads a disk fault for a node that has already been read.
pub(super) fn read_disk_fault(
    table: &Table<'_>,
    read: ReadDiskFault,
    node: Option<NodeId>,
) -> Option<Fault> {
    let kind = read(table);
    let mut files = FilePattern::any();
    if kind.is_none_or(|kind| kind.is_about_files()) {
        files = table.or("files", files, read_pattern);
    }
    let (node, kind) = node.zip(kind)?;
    Some(Fault::Disk(DiskFault { node, files, kind }))
}

fn read_pattern(value: &Value<'_>) -> Option<FilePattern> {
    value.sentence(PATTERN_BYTES_MAX).map(FilePattern::new)
}

#[cfg(test)]
mod tests {
    use seedbed_sim::fault::{CATALOG, Group};

    use super::*;

    #[test]
    fn every_fault_of_a_disk_can_be_written_in_a_file() {
        let of_disks = CATALOG.iter().filter(|about| about.group == Group::Disks);
        let known: Vec<&str> = of_disks.map(|about| about.name).collect();
        let here: Vec<&str> = DISK_FAULTS.iter().map(|(name, _)| *name).collect();
        assert_eq!(known, here);
    }
}
