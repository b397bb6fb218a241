//! The faults that are drawn before a run: its lasting conditions, and many short faults.

use seedbed_sim::{
    Chance, CrashPolicy, Direction, DiskFault, DiskFaultKind, Distribution, Fault, FilePattern,
    InFlight, Instant, LinkTarget, NodeId, Seed, SlowOperations, Span, Stream,
};

use super::{Hazard, Scaled, Strike, logarithmic};

/// The largest number of links, and of disks, that have lasting conditions. Every message is
/// matched against every active fault.
const CONDITIONS_MAX: usize = 10;

/// The largest number of a storm's faults that are active at once. More would stop all progress.
const ACTIVE_MAX: usize = 8;

/// Returns the faults that last for the whole run.
pub(super) fn conditions(seed: Seed, target: &Scaled) -> Vec<Strike> {
    let random = &mut Stream::named(seed, "hunt/conditions");
    let links = links(random, target);
    let mut disks = target.disks.clone();
    random.shuffle(&mut disks);
    disks.truncate(CONDITIONS_MAX);

    let mut faults = Vec::new();
    let extra = Distribution::uniform(
        Span::ZERO,
        target.span(random, 2, 200).min(Distribution::MAX),
    )
    .expect("it is within the limit");
    faults.extend(links.iter().map(|&link| Fault::Jitter {
        link,
        extra: extra.clone(),
    }));
    if random.below(2) == 0 {
        let (per_million, by) = (share(random), target.span(random, 10, 1_000));
        faults.extend(links.iter().map(|&link| Fault::Reorder {
            link,
            per_million,
            by,
        }));
    }
    if random.below(2) == 0 && target.tolerates(Hazard::Losses) {
        let per_million = share(random);
        faults.extend(links.iter().map(|&link| Fault::Loss { link, per_million }));
    }
    if random.below(2) == 0 && target.tolerates(Hazard::Duplicates) {
        let per_million = share(random);
        faults.extend(
            links
                .iter()
                .map(|&link| Fault::Duplicate { link, per_million }),
        );
    }
    if target.tolerates(Hazard::SlowDisks) {
        let kind = DiskFaultKind::Slow {
            operations: SlowOperations::Syncs,
            percent: logarithmic(random, 110, 15_000) as u32,
        };
        faults.extend(disks.iter().map(|&node| on_disk(node, kind)));
    }
    if random.below(2) == 0 && target.tolerates(Hazard::TornWrites) {
        faults.extend(
            disks
                .iter()
                .map(|&node| on_disk(node, DiskFaultKind::Crashes(CrashPolicy::Drawn))),
        );
    }
    faults
        .into_iter()
        .filter_map(|it| target.strike(it, Instant::ZERO, target.duration))
        .collect()
}

/// Returns lossy links for half of the seeds. A burst of requests then leaves gaps, and the next
/// move of a partition comes before they are repaired.
pub(super) fn losses(seed: Seed, target: &Scaled) -> Vec<Strike> {
    let random = &mut Stream::named(seed, "hunt/losses");
    if random.below(2) == 0 || !target.tolerates(Hazard::Losses) {
        return Vec::new();
    }
    let per_million = logarithmic(random, 150_000, 400_000) as u32;
    let lossy = |link| Fault::Loss { link, per_million };
    (links(random, target).into_iter())
        .filter_map(|link| target.strike(lossy(link), Instant::ZERO, target.duration))
        .collect()
}

/// Chooses the links that have lasting conditions.
fn links(random: &mut Stream, target: &Scaled) -> Vec<LinkTarget> {
    let mut links = Vec::new();
    for (index, &from) in target.servers.iter().enumerate() {
        links.extend(target.servers[index + 1..].iter().map(|&to| LinkTarget {
            from,
            to,
            direction: Direction::Both,
        }));
    }
    random.shuffle(&mut links);
    links.truncate(CONDITIONS_MAX);
    links
}

/// Returns short faults at random times.
pub(super) fn faults(seed: Seed, target: &Scaled) -> Vec<Strike> {
    let random = &mut Stream::named(seed, "hunt/storm");
    let gap_max = target.span(random, 30, 200);
    let mut strikes = Vec::new();
    let mut ends = Vec::new();
    let mut at = Instant::ZERO;
    while at < target.end() {
        at += Span::from_micros(1 + random.below(gap_max.as_nanos() / 1_000));
        ends.retain(|it| *it > at);
        let lasts = target.span(random, 1, 500);
        if ends.len() < ACTIVE_MAX
            && let Some(fault) = fault(random, target)
        {
            ends.push(at + lasts);
            strikes.extend(target.strike(fault, at, lasts));
        }
    }
    strikes
}

/// Isolates one node after another, with no gap in which all could catch up.
pub(super) fn rotation(seed: Seed, target: &Scaled) -> Vec<Strike> {
    let random = &mut Stream::named(seed, "hunt/rotation");
    let (mut nodes, mut strikes) = (target.servers.clone(), Vec::new());
    let (longest, in_flight) = (
        target.span(random, 200, 1_000).as_nanos() / 1_000,
        in_flight(random, target),
    );
    let mut at = Instant::ZERO;
    while at < target.end() && nodes.len() > 1 {
        let next = 1 + random.below(nodes.len() as u64 - 1) as usize;
        nodes.swap(0, next);
        let lasts = Span::from_micros(longest - random.below(longest / 2));
        strikes.extend(target.strike(
            Fault::isolate(nodes[0], target.servers.iter().copied(), in_flight),
            at,
            lasts,
        ));
        at += lasts;
    }
    strikes
}

/// Overloads one node after another: it receives messages later and later, and then stops sending.
///
/// An isolated node times out when the others do. This one still hears from them after they have
/// given up on it, so it goes on acting on old information.
pub(super) fn overloads(seed: Seed, target: &Scaled) -> Vec<Strike> {
    let random = &mut Stream::named(seed, "hunt/overloads");
    let in_flight = in_flight(random, target);
    let (mut nodes, mut strikes) = (target.servers.clone(), Vec::new());
    let one_way = |from, to| LinkTarget {
        from,
        to,
        direction: Direction::OneWay,
    };
    let mut start = Instant::ZERO;
    while start < target.end() {
        random.shuffle(&mut nodes);
        // The delay grows in steps, because a single long gap would look like a failure.
        let (extra, steps) = (target.span(random, 10, 60), 3 + random.below(6));
        let step_at = |step: u64| start + extra.saturating_mul(step);
        let end = step_at(steps) + target.span(random, 200, 1_000);
        for &other in nodes[1..].iter().take(CONDITIONS_MAX) {
            for step in 0..=steps {
                let fault = if step < steps {
                    Fault::Delay {
                        link: one_way(other, nodes[0]),
                        extra,
                    }
                } else {
                    Fault::Cut {
                        link: one_way(nodes[0], other),
                        in_flight,
                    }
                };
                strikes.extend(target.strike(fault, step_at(step), end.since(step_at(step))));
            }
        }
        start = end;
    }
    strikes.sort_by_key(|it| it.at);
    strikes
}

/// Draws one fault. Returns `None` if the target does not tolerate it or lacks the link or disk
/// that it needs.
fn fault(random: &mut Stream, target: &Scaled) -> Option<Fault> {
    let mut nodes = target.servers.clone();
    random.shuffle(&mut nodes);
    let node = nodes[0];
    let disk = random.pick(&target.disks).copied();
    let client = random
        .pick(&target.clients)
        .filter(|_| random.below(4) == 0);
    let direction = *random.pick(&[Direction::Both, Direction::OneWay])?;
    let link = client.or(nodes.get(1)).map(|&to| match direction {
        // Files give the ends of such a link in this order, and the digest depends on it.
        Direction::Both => LinkTarget {
            from: node.min(to),
            to: node.max(to),
            direction,
        },
        Direction::OneWay => LinkTarget {
            from: node,
            to,
            direction,
        },
    });
    let in_flight = in_flight(random, target);
    let number = logarithmic(random, 1, 8) as u32;
    let (hazard, fault) = match random.below(12) {
        0 => {
            return Some(Fault::Cut {
                link: link?,
                in_flight,
            });
        }
        1 => {
            return Some(Fault::Delay {
                link: link?,
                extra: target.span(random, 1, 500),
            });
        }
        2 | 3 => {
            let others =
                nodes.split_off(1 + random.below((nodes.len() as u64 / 2).max(1)) as usize);
            return (!others.is_empty()).then(|| Fault::Partition {
                sides: vec![nodes, others],
                in_flight,
            });
        }
        4 => (Hazard::Pauses, Fault::Pause { node }),
        5 => (Hazard::Crashes, Fault::Crash { node }),
        6 => (
            Hazard::Crashes,
            Fault::CrashAtDiskOperation {
                node: disk?,
                operation: number,
            },
        ),
        7 => (
            Hazard::Crashes,
            Fault::CrashAfterSend {
                node: disk?,
                message: None,
                number,
            },
        ),
        8 => (
            Hazard::Crashes,
            Fault::CrashAfterNote {
                node: disk?,
                note: None,
                number,
            },
        ),
        9 => {
            nodes.truncate(1 + random.below(nodes.len() as u64) as usize);
            (Hazard::Crashes, Fault::SiteDown { nodes })
        }
        10 => (Hazard::WrongClocks, wrong_clock(random, node)),
        _ => {
            let kinds = [
                DiskFaultKind::ReadErrors,
                DiskFaultKind::WriteErrors,
                DiskFaultKind::SyncErrors,
            ];
            let kind = *random.pick(&kinds)?;
            (
                Hazard::DiskErrors,
                on_disk(
                    disk?,
                    kind(Chance {
                        per_million: share(random),
                        count_max: None,
                    }),
                ),
            )
        }
    };
    target.tolerates(hazard).then_some(fault)
}

pub(super) fn wrong_clock(random: &mut Stream, node: NodeId) -> Fault {
    let millis = logarithmic(random, 1, 10_000) as i64;
    let unit = random
        .pick(&[-1_000_000, 1_000_000])
        .expect("there are two");
    let nanos = millis * unit;
    Fault::ClockOffset { node, nanos }
}

/// Draws whether a partition loses messages or only delays them.
pub(super) fn in_flight(random: &mut Stream, target: &Scaled) -> InFlight {
    if random.below(2) == 0 && target.tolerates(Hazard::Losses) {
        InFlight::Lost
    } else {
        InFlight::Held
    }
}

fn on_disk(node: NodeId, kind: DiskFaultKind) -> Fault {
    Fault::Disk(DiskFault {
        node,
        files: FilePattern::any(),
        kind,
    })
}

/// Draws a probability from 1% to 50%, in parts per million.
fn share(random: &mut Stream) -> u32 {
    logarithmic(random, 10_000, 500_000) as u32
}
