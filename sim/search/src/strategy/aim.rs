//! The faults that are aimed at the nodes where they matter, in addition to the others of a seed.
//!
//! Each addition has a random stream of its own, so it shifts no other draw. A target without
//! clients gets none of them, unless its host asks for one.

use seedbed_sim::{Direction, Fault, Instant, LinkTarget, NodeId, Seed, Stream, stable_hash};

use super::{Hazard, Scaled, Strike, Style, optional, storm};

/// The largest number of clients in a partition, and of clients and of servers with a skewed clock.
/// A load can have a thousand clients, and a file must be able to list their faults.
const NODES_MAX: usize = 10;

/// Adds clients to both sides of a partition, in half of the seeds. Other faults stay as they are.
///
/// A client that reaches every server soon leaves one that is cut off. A client on that server's
/// side keeps coming back to it, while the clients on the other side move on.
///
/// The result depends only on the arguments, so the end of a strike names the same sides as its start.
pub(super) fn place_clients(seed: Seed, target: &Scaled, strike: &mut Strike) {
    let Fault::Partition { sides, .. } = &mut strike.fault else {
        return;
    };
    if target.clients.is_empty() || Stream::named(seed, "hunt/sides").below(2) == 0 {
        return;
    }
    assert_eq!(sides.len(), 2, "a hunt's partition has two sides");
    let own_seed = Seed(stable_hash(&(seed, strike.at, &*sides)));
    let random = &mut Stream::named(own_seed, "hunt/sides/clients");
    let first_side = random.below(2) as usize;
    for (index, client) in sample(random, &target.clients).into_iter().enumerate() {
        sides[(first_side + index) % 2].push(client);
    }
}

/// Returns the style that replaces this seed's own, in a quarter of the seeds.
pub(super) fn other_style(seed: Seed, target: &Scaled) -> Option<Style> {
    match Stream::named(seed, "hunt/more-overloads").below(8) {
        _ if target.clients.is_empty() => None,
        // A leader that is cut off steps down before its successor is elected, whichever side its
        // clients are on. An overloaded one notices too late, and goes on answering them.
        0 if target.servers.len() > 1 => Some(Style::Overload),
        // News that travels through a third server then overtakes the news on which it depends.
        1 if target.servers.len() > 2 => Some(Style::SlowLink),
        _ => None,
    }
}

/// Returns a delay of the messages from one server to one other, for the whole run.
pub(super) fn slow_link(seed: Seed, target: &Scaled) -> Option<Strike> {
    let random = &mut Stream::named(seed, "hunt/slow-link");
    let ends = sample(random, &target.servers);
    let link = LinkTarget {
        from: ends[0],
        to: ends[1],
        direction: Direction::OneWay,
    };
    let extra = target.span(random, 100, 1_000);
    target.strike(Fault::Delay { link, extra }, Instant::ZERO, target.duration)
}

/// Returns errors of clocks that last for the whole run.
///
/// Only a run shows which nodes read their clocks, and some do so only after a fault. All kinds of
/// node therefore get the errors, which have no effect on a node that never looks.
pub(super) fn clock_skew(seed: Seed, target: &Scaled) -> Vec<Strike> {
    let random = &mut Stream::named(seed, "hunt/skew");
    let clients = sample(random, &target.clients);
    let mut faults = optional::drifts(seed, target, &clients);
    if random.below(2) == 0 && target.tolerates(Hazard::WrongClocks) {
        for node in [sample(random, &target.servers), clients].concat() {
            if random.below(2) == 0 {
                faults.push(storm::wrong_clock(random, node));
            }
        }
    }
    let for_whole_run = |fault| target.strike(fault, Instant::ZERO, target.duration);
    faults.into_iter().filter_map(for_whole_run).collect()
}

/// Returns up to [`NODES_MAX`] of the nodes, in a random order.
fn sample(random: &mut Stream, nodes: &[NodeId]) -> Vec<NodeId> {
    let mut nodes = nodes.to_vec();
    random.shuffle(&mut nodes);
    nodes.truncate(NODES_MAX);
    nodes
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use seedbed_sim::Span;

    use super::super::{Adversary, Target, Version};
    use super::*;

    fn target(clients: u32, hazards: &[Hazard]) -> Target {
        let servers = Vec::from_iter((0..3).map(NodeId));
        Target {
            disks: servers.clone(),
            servers,
            clients: (3..3 + clients).map(NodeId).collect(),
            duration: Span::from_secs(3),
            hazards: hazards.to_vec(),
            message_kinds: None,
        }
    }

    fn adversaries(target: &Target, version: Version) -> impl Iterator<Item = Adversary> {
        (1..=300).map(move |seed| Adversary::new(Seed(seed), target.clone(), version))
    }

    fn planned(adversaries: impl Iterator<Item = Adversary>) -> Vec<Strike> {
        let strikes = adversaries.flat_map(|adversary| adversary.planned_faults());
        strikes.collect()
    }

    fn fully_aimed(target: &Target) -> Vec<Strike> {
        planned(adversaries(target, Version::CURRENT).map(Adversary::fully_aimed))
    }

    #[test]
    fn only_a_host_with_clients_or_one_that_asks_gets_other_faults() {
        let alone = target(0, Hazard::ALL);
        assert_eq!(
            planned(adversaries(&alone, Version::CURRENT)),
            planned(adversaries(&alone, Version::COORDINATED))
        );
        let target = target(2, Hazard::ALL);
        for version in [Version::INDEPENDENT, Version::COORDINATED] {
            assert_eq!(
                planned(adversaries(&target, version).map(Adversary::fully_aimed)),
                planned(adversaries(&target, version))
            );
        }
    }

    #[test]
    fn a_partition_has_clients_on_both_sides_or_on_neither() {
        let target = target(2, Hazard::ALL);
        let mut counts = BTreeSet::new();
        for strike in planned(adversaries(&target, Version::CURRENT)) {
            if let Fault::Partition { sides, .. } = strike.fault {
                let count = |side: &Vec<NodeId>| side.iter().filter(|node| node.0 >= 3).count();
                counts.insert(Vec::from_iter(sides.iter().map(count)));
            }
        }
        assert_eq!(counts, BTreeSet::from([vec![0, 0], vec![1, 1]]));
    }

    #[test]
    fn the_clocks_of_clients_are_wrong_only_on_request() {
        let target = target(2, Hazard::ALL);
        let at_clients = |strikes: Vec<Strike>| {
            let at_client = |strike: Strike| match strike.fault {
                Fault::ClockOffset { node, .. } | Fault::ClockDrift { node, .. } if node.0 >= 3 => {
                    Hazard::of(&strike.fault)
                }
                _ => None,
            };
            BTreeSet::from_iter(strikes.into_iter().filter_map(at_client))
        };
        assert!(at_clients(planned(adversaries(&target, Version::CURRENT))).is_empty());
        assert_eq!(
            at_clients(fully_aimed(&target)),
            BTreeSet::from([Hazard::WrongClocks, Hazard::DriftingClocks])
        );
    }

    /// Reports list the target's hazards as drawn, and the others as not tried.
    #[test]
    fn exactly_the_tolerated_hazards_are_drawn() {
        let usual = Hazard::ALL.iter().copied();
        let usual = BTreeSet::from_iter(usual.filter(|hazard| !Hazard::OPTIONAL.contains(hazard)));
        for left_out in &usual {
            let tolerated = Vec::from_iter(usual.iter().copied().filter(|other| other != left_out));
            let strikes = fully_aimed(&target(2, &tolerated));
            let drawn = strikes
                .iter()
                .filter_map(|strike| Hazard::of(&strike.fault));
            assert_eq!(Vec::from_iter(BTreeSet::from_iter(drawn)), tolerated);
        }
    }
}
