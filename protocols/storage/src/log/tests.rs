//! Checks that a simulated scan has the same results and simulated cost as a real scan, at a
//! fraction of the real cost.

use seedbed_sim::{
    Chance, DiskConfig, DiskFault, DiskFaultKind, FaultId, FilePattern, NodeId, Seed, SimDisk,
    SlowOperations, Span, Stream,
};
use seedbed_test_size::size;

use super::*;
use crate::tests::failing::FailingDisk;

/// An engine with a disk that counts the bytes that the host copies.
struct Store {
    engine: LogEngine,
    disk: FailingDisk,
}

impl Store {
    fn new(seed: u64, allows_peeking: bool) -> Self {
        let mut disk = FailingDisk {
            allows_peeking,
            ..FailingDisk::sound(SimDisk::named(DiskConfig::default(), Seed(seed), "n1"))
        };
        let (engine, _) = LogEngine::open(&mut disk, &EngineOptions::default()).expect("empty");
        Self { engine, disk }
    }

    /// Performs random operations, injecting a fault partway through. Returns each result with the
    /// simulated cost up to that point.
    fn exercise(&mut self, seed: u64, fault: Option<DiskFaultKind>) -> Vec<String> {
        let Self { engine, disk } = self;
        let mut random = Stream::named(Seed(seed), "operations");
        let key = |random: &mut Stream| Bytes::from(format!("k{:02}", random.below(90)));
        let mut snapshot = None;
        let mut results = Vec::new();
        for step in 0..400 {
            match (step, fault) {
                (250, Some(kind)) => {
                    let (node, files) = (NodeId(0), FilePattern::any());
                    let (fault, now) = (DiskFault { node, files, kind }, disk.disk.now());
                    disk.disk.begin_fault(FaultId(1), &fault, now);
                }
                (320, _) => disk.disk.end_fault(FaultId(1)),
                (380, _) => disk.disk.arm_crash(disk.spent().operations + 30),
                _ => {}
            }
            let result = match random.below(24) {
                0 => format!("{:?}", engine.sync(disk)),
                1 => format!("{:?}", engine.delete(disk, key(&mut random))),
                2 => {
                    let from = key(&mut random);
                    let to = Some([&from[..2], b"9"].concat().into());
                    let range = Change::DeleteRange { from, to };
                    format!("{:?}", engine.write(disk, &[range]))
                }
                3 => format!("{:?}", snapshot.insert(engine.snapshot())),
                4..11 => {
                    // Some frames must be longer than the longest single read.
                    let most = if random.below(25) == 0 { 90_000 } else { 900 };
                    let value = vec![step as u8; random.below(most) as usize];
                    format!("{:?}", engine.put(disk, key(&mut random), value.into()))
                }
                20.. => {
                    let [from, to] =
                        [(); 2].map(|()| (random.below(4) > 0).then(|| key(&mut random)));
                    let bounds = Bounds {
                        from: from.as_deref(),
                        to: to.as_deref(),
                    };
                    let direction = [ScanDirection::Forward, ScanDirection::Backward][step % 2];
                    let limit = [0, 1, 7, usize::MAX][random.below(4) as usize];
                    let (at, mut rows) = (snapshot.filter(|_| step % 5 == 0), Vec::new());
                    let resume = engine.scan(disk, at, bounds, direction, limit, &mut rows);
                    let rows = rows
                        .iter()
                        .map(|row| (&row.key, crc32fast::hash(&row.value)));
                    format!("{resume:?} {:?}", rows.collect::<Vec<_>>())
                }
                choice => {
                    let at = snapshot.filter(|_| choice < 14);
                    let value = engine.get(disk, &key(&mut random), at);
                    format!("{:?}", value.map(|it| it.as_deref().map(crc32fast::hash)))
                }
            };
            let cost = (disk.spent(), disk.counters(), engine.stats());
            results.push(format!("{result} {cost:?}"));
        }
        results
    }
}

#[test]
fn a_simulated_scan_cannot_be_told_from_a_real_one_under_any_fault() {
    let chance = Chance {
        per_million: 50_000,
        count_max: None,
    };
    let faults = [
        DiskFaultKind::BitRot {
            bits: 1,
            offset: None,
        },
        DiskFaultKind::Truncation { bytes: 30 },
        DiskFaultKind::MisdirectedWrites(chance),
        DiskFaultKind::LostWrites(chance),
        DiskFaultKind::StaleReads(chance),
        DiskFaultKind::ReadErrors(chance),
        DiskFaultKind::WriteErrors(chance),
        DiskFaultKind::SyncErrors(Chance::ALWAYS),
        DiskFaultKind::Full { free_bytes: 2_000 },
        DiskFaultKind::Stall {
            span: Span::from_millis(5),
        },
        DiskFaultKind::Slow {
            operations: SlowOperations::All,
            percent: 300,
        },
    ];
    let faults = faults.into_iter().map(Some).chain([None]);
    for (seed, fault) in (0..size(12, 36)).zip(faults.cycle()) {
        let (mut real, mut simulated) = (Store::new(seed, false), Store::new(seed, true));
        let expected = real.exercise(seed, fault);
        for (step, result) in simulated.exercise(seed, fault).iter().enumerate() {
            assert_eq!(
                *result, expected[step],
                "{fault:?}, seed {seed}, step {step}"
            );
        }
        assert!(simulated.disk.copied_bytes() < real.disk.copied_bytes());
    }
}

#[test]
fn reads_of_many_keys_pay_for_scans_that_the_host_does_not_perform() {
    let Store { engine, disk } = &mut Store::new(1, true);
    for number in 0..3_000 {
        let key = Bytes::from(format!("key-{number}"));
        assert_eq!(engine.get(disk, &key, None), Ok(None));
        engine
            .put(disk, key.clone(), vec![7; 200].into())
            .expect("room");
        let (from, mut rows) = (Some(&key[..]), Vec::new());
        let bounds = Bounds { from, to: None };
        let scanned = engine.scan(disk, None, bounds, ScanDirection::Forward, 1, &mut rows);
        assert!(scanned.is_ok() && rows[0].key == key);
    }
    let stats = engine.stats();
    assert!(stats.read_bytes > 1_000 * stats.stored_bytes, "{stats:?}");
    assert!(disk.copied_bytes() < 10 * stats.stored_bytes);
}
