//! Holds, drops or delivers a message in flight.

use seedbed_sim::{Instant, Kind, LinkKind, MessageAction};

use super::{Applied, BranchPoint};
use crate::file::model::{ChangeAction, MessageSelector};
use crate::session::changes::describe_interception;
use crate::view::MessageView;

impl BranchPoint<'_> {
    /// `seen` lists the messages as the user saw them, which may have been before the last events of this instant.
    pub(super) fn intercept(
        self,
        seen: &[MessageView],
        index: usize,
        action: MessageAction,
    ) -> Result<Applied, String> {
        let message = seen
            .get(index)
            .ok_or("there is no such message in flight")?;
        let (from, to) = (message.from, message.to);
        let in_flight = &self.view.in_flight;
        let twins_ahead = seen[..index].iter().filter(|it| *it == message).count();
        let position = (0..in_flight.len())
            .filter(|it| in_flight[*it] == *message)
            .nth(twins_ahead)
            .ok_or("the message arrives or is lost at this instant; go back to an earlier time")?;
        let ahead = || {
            in_flight[..position]
                .iter()
                .filter(|it| (it.from, it.to) == (from, to))
        };

        let scenario = self.variant.scenario();
        let network = &scenario.configuration_at(self.view.now).network;
        let is_connection = from == to || network.between(from, to).kind == LinkKind::Fifo;
        if message.arrives_at == Instant::NEVER && action != MessageAction::Drop {
            return Err(
                "a cut link holds the message; lift the cut, or drop the message".to_owned(),
            );
        }
        let is_delivery = action == MessageAction::DeliverNow;
        if is_delivery
            && is_connection
            && let Some(first) = ahead().next()
        {
            return Err(format!(
                "a connection delivers in order; first deliver or drop the {} that left at {}",
                first.kind,
                first.left_at.since(Instant::ZERO)
            ));
        }

        let mut kinds = scenario.cluster.protocol.message_kinds().iter();
        let kind = kinds.find(|it| **it == message.kind);
        let selector = MessageSelector {
            from,
            to,
            kind: Kind(kind.ok_or("a scenario file cannot name this kind of message")?),
            number: 1 + ahead().filter(|it| it.kind == message.kind).count() as u32,
        };
        let table = self.change_table(ChangeAction::Message(selector, action));
        let variant = self.variant.append("change", vec![table])?;
        let is_unsent = is_delivery && message.left_at > self.instant();
        let remark = is_unsent.then(|| "as soon as it leaves".to_owned());
        let mut applied = self.applied(
            variant,
            &describe_interception(scenario, &selector, action),
            remark,
        );
        if is_unsent {
            applied.at = Some(message.left_at);
        }
        Ok(applied)
    }
}
