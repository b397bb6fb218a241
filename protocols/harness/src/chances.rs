//! The random events that can affect any test cluster, independently of its clients' requests.

use proptest::prelude::*;
use seedbed_sim::{NodeId, Process, Span};

use crate::test_cluster::TestCluster;
use seedbed_base::inspect::Inspect;
use seedbed_base::kv::{Reply, Request};

/// A random event in a test run. Each number selects a target, such as a message or a node, modulo
/// the number of candidates.
#[derive(Clone, Debug)]
pub enum Chance {
    Deliver(u8),
    Repeat(u8),
    Drop(u8),
    Sync(u8),
    Timer(u8),
    Pass(u8),
    Crash(u8),
    /// A crash in the middle of a handler.
    Arm {
        node: u8,
        operation: u8,
    },
    Boot,
}

pub fn chance() -> impl Strategy<Value = Chance> {
    let any = any::<u8>;
    prop_oneof![
        26 => any().prop_map(Chance::Deliver),
        1 => any().prop_map(Chance::Repeat),
        3 => any().prop_map(Chance::Drop),
        11 => any().prop_map(Chance::Sync),
        2 => any().prop_map(Chance::Timer),
        6 => any().prop_map(Chance::Pass),
        2 => any().prop_map(Chance::Crash),
        1 => (any(), 1..12_u8).prop_map(|(node, operation)| Chance::Arm { node, operation }),
        4 => Just(Chance::Boot),
    ]
}

impl<P: Process<Request = Request, Reply = Reply> + Inspect> TestCluster<P> {
    /// Applies the event to the cluster. `is_never_repeated` identifies messages that must not be
    /// duplicated, because the protocol does not prevent them from taking effect twice.
    pub fn take(&mut self, chance: &Chance, is_never_repeated: impl Fn(&P::Message) -> bool) {
        let host = &mut self.host;
        let in_flight = host.in_flight.len();
        let message = |draw: u8| usize::from(draw) % in_flight.max(1);
        let all = host.nodes.len() as u32;
        let node = |draw: u8| NodeId(u32::from(draw) % all);
        match *chance {
            Chance::Deliver(draw) if in_flight > 0 => host.deliver(message(draw)),
            Chance::Repeat(draw) if in_flight > 0 => {
                let copy = host.in_flight[message(draw)].clone();
                if !is_never_repeated(&copy.message) {
                    host.in_flight.push(copy);
                }
            }
            Chance::Drop(draw) if in_flight > 0 => {
                host.in_flight.remove(message(draw));
            }
            Chance::Deliver(_) | Chance::Repeat(_) | Chance::Drop(_) => {}
            Chance::Sync(draw) => {
                if host.is_up(node(draw)) {
                    host.complete_sync(node(draw));
                }
            }
            Chance::Timer(draw) => {
                if host.is_up(node(draw)) {
                    host.fire(node(draw), |_| true);
                }
            }
            Chance::Pass(draw) => self.pass(Span::from_millis(u64::from(draw))),
            Chance::Crash(draw) => host.crash(node(draw)),
            Chance::Arm {
                node: id,
                operation,
            } => host.node_mut(node(id)).disk.arm_crash(u32::from(operation)),
            Chance::Boot => {
                if let Some(id) = host.ids().find(|id| !host.is_up(*id)) {
                    host.boot(id);
                }
            }
        }
    }
}
