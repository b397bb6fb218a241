//! The effect of [power switches](crate::power) on nodes.

use super::{Pending, World};
use crate::power::{Power, Switched};
use crate::{EventId, Fault, NodeId, Observer, Process};

/// A node's request to operate a power switch.
#[derive(Clone, Copy, Debug)]
pub(super) struct PowerOrder {
    pub(super) by: NodeId,
    pub(super) node: NodeId,
    pub(super) power: Power,
    /// The event whose handler made the request.
    pub(super) cause: EventId,
}

impl<P: Process> World<P> {
    /// Carries out a request to operate a power switch.
    ///
    /// # Panics
    /// Panics if the target node does not exist.
    #[cold]
    pub(super) fn switch_power(&mut self, order: PowerOrder, observer: &mut impl Observer<P>) {
        let PowerOrder {
            by,
            node,
            power,
            cause,
        } = order;
        assert!(
            node.index() < self.nodes.len(),
            "{by} has the power of {node} switched, which does not exist"
        );
        let back_at = power.back_at(self.now);
        let switched = Switched { by, back_at };
        if let Some(at) = back_at {
            self.queue.push(at, Pending::PowerReturns { node, cause });
        }
        let crash = Fault::Crash { node };
        let mut active = self.faults.iter_mut();
        match active.find(|it| it.switched.is_some() && it.fault == crash) {
            // The node is already off. The most recent request determines whether it is powered on
            // again.
            Some(off) => off.switched = Some(switched),
            None => {
                self.begin_fault(crash, Some((switched, cause)), observer);
            }
        }
    }

    /// Restores power at the end of a power cycle, unless a later request has superseded the cycle
    /// or the node has already been switched on.
    #[cold]
    pub(super) fn power_returns(
        &mut self,
        node: NodeId,
        cause: EventId,
        observer: &mut impl Observer<P>,
    ) {
        let now = Some(self.now);
        let crash = Fault::Crash { node };
        let mut active = self.faults.iter();
        let is_due = |off: Switched| off.back_at == now;
        let due = active.find(|it| it.switched.is_some_and(is_due) && it.fault == crash);
        if let Some(id) = due.map(|it| it.id) {
            self.end_fault(id, cause, observer)
                .expect("it was found among those that hold");
        }
    }
}
