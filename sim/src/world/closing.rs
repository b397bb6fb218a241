//! The messages that a machine sends on behalf of a dead process. See
//! [`Process::closing_message`].

use super::World;
use super::handler::Handler;
use crate::random::PathKey;
use crate::{EventId, Fault, Instant, NodeId, Observer, Process, Span};

impl<P: Process> World<P> {
    /// Notifies all other nodes that the process on `node` died at `at`.
    pub(super) fn close_connections(
        &mut self,
        node: NodeId,
        at: Instant,
        event: EventId,
        observer: &mut impl Observer<P>,
    ) {
        let Some(message) = self.closing_message(node, None) else {
            return;
        };
        let state = &mut self.nodes[node.index()];
        state.disk.mark_machine_survived();
        // The boot of this incarnation has the path with the plain number.
        let path = PathKey::of_name(&state.spec.name, !u64::from(state.incarnation.0));
        let (handler, after) = (Handler { node, event, path }, at.since(self.now));
        for to in (0..self.nodes.len() as u32)
            .map(NodeId)
            .filter(|it| *it != node)
        {
            self.transmit(&handler, to, message.clone(), after, observer);
        }
    }

    /// Responds to a message that no process received.
    #[cold]
    pub(super) fn refuse_connection(
        &mut self,
        handler: &Handler,
        sender: NodeId,
        refused: &P::Message,
        observer: &mut impl Observer<P>,
    ) {
        if let Some(message) = self.closing_message(handler.node, Some(refused)) {
            self.transmit(handler, sender, message, Span::ZERO, observer);
        }
    }

    fn closing_message(&self, id: NodeId, refused: Option<&P::Message>) -> Option<P::Message> {
        let message = P::closing_message(&self.nodes[id.index()].spec.config, refused)?;
        let is_off = self.faults.iter().any(|active| match &active.fault {
            Fault::SiteDown { nodes } => nodes.contains(&id),
            Fault::Leave { node } => *node == id,
            Fault::Crash { node } => *node == id && active.switched.is_some(),
            _ => false,
        });
        (!is_off).then_some(message)
    }
}
