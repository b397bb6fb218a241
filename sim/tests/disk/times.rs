//! Tests of disks whose operation times are sampled from distributions.

use seedbed_sim::{
    Disk, DiskConfig, DiskFault, DiskFaultKind, DiskTimes, Distribution, FaultId, FilePattern,
    Instant, NodeId, OpenMode, Seed, SimDisk, SlowOperations, Span,
};

/// Returns a distribution with a median of 1 ms, in which one sync in ten takes at least 40 ms.
fn tail() -> Distribution {
    let points = vec![
        (0, Span::from_micros(300)),
        (500_000, Span::from_millis(1)),
        (900_000, Span::from_millis(40)),
        (1_000_000, Span::from_millis(300)),
    ];
    Distribution::table(points).expect("the points rise")
}

fn disk(times: DiskTimes) -> SimDisk {
    let mut disk = SimDisk::named(DiskConfig::instant(), Seed(1), "n1");
    disk.set_times(times);
    disk
}

/// Performs `count` syncs, each preceded by `reads` reads, and returns the duration of each sync.
fn syncs(disk: &mut SimDisk, count: usize, reads: usize) -> Vec<Span> {
    let file = disk.open("log", OpenMode::OpenOrCreate).expect("it opens");
    let mut took = Vec::new();
    for _ in 0..count {
        for _ in 0..reads {
            disk.read_at(file, 0, &mut [0]).expect("it reads");
        }
        let before = disk.now();
        disk.sync(file).expect("it syncs");
        took.push(disk.now().since(before));
    }
    took
}

#[test]
fn syncs_have_the_tail_of_their_distribution_and_others_no_share_in_it() {
    let times = DiskTimes {
        sync: Some(tail()),
        ..DiskTimes::default()
    };
    let mut disk = disk(times);
    let mut took = syncs(&mut disk, 10_000, 1);
    let all: Span = took.iter().fold(Span::ZERO, |sum, it| sum + *it);
    assert_eq!(disk.now(), Instant::ZERO + all, "reads take no time");
    took.sort_unstable();
    let near = |found: Span, wanted: Span| {
        let (found, wanted) = (found.as_nanos(), wanted.as_nanos());
        assert!(
            found.abs_diff(wanted) * 10 < wanted,
            "{found} is not {wanted}"
        );
    };
    near(took[5_000], Span::from_millis(1));
    near(took[9_000], Span::from_millis(40));
}

#[test]
fn what_is_drawn_for_syncs_is_shifted_by_no_read_and_goes_on_in_a_fork() {
    let times = DiskTimes {
        read: Some(tail()),
        write: None,
        sync: Some(tail()),
    };
    let alone = syncs(&mut disk(times.clone()), 20, 0);
    let mut read = disk(times);
    assert_eq!(syncs(&mut read, 10, 3), alone[..10]);
    let mut fork = read.clone();
    assert_eq!(syncs(&mut read, 10, 0), alone[10..]);
    assert_eq!(syncs(&mut fork, 10, 5), alone[10..]);
}

#[test]
fn a_slow_disk_takes_longer_for_each_sample() {
    let times = DiskTimes {
        sync: Some(tail()),
        ..DiskTimes::default()
    };
    let usual = syncs(&mut disk(times.clone()), 10, 0);
    let mut slow = disk(times);
    let fault = DiskFault {
        node: NodeId(0),
        files: FilePattern::new("*"),
        kind: DiskFaultKind::Slow {
            operations: SlowOperations::Syncs,
            percent: 300,
        },
    };
    slow.begin_fault(FaultId(1), &fault, Instant::ZERO);
    let thrice: Vec<Span> = usual.iter().map(|it| *it + *it + *it).collect();
    assert_eq!(syncs(&mut slow, 10, 0), thrice);
}
