//! A store of tokens: what the devices of each user have seen, for [all of them](super::sharing).
//!
//! It keeps them in memory, and a crash forgets them. So when it starts, it knows nothing, and asks the leaders how far they
//! are: no device can have been told of more than that. Until they have answered it says that it does not know, and readers go to
//! the leader; from then on nobody is told less. (Where real systems have such a store it is a cache beside the application, or
//! a row in its database, whose loss nobody has thought of.)

use std::collections::BTreeMap;

use bytes::Bytes;
use seedbed_sim::{Halt, NodeId};

use super::config::TokenStoreConfig;
use super::message::{Message, ShareTokens, Timer};
use super::node::{Cx, Handled, Node};
use super::planted::Planted;
use super::routing::Tokens;
use crate::inspect::{Inspect, Status};
use crate::replication::log::LogIndex;
use crate::replication::node_role::NodeRole;

/// A store of tokens.
#[derive(Clone, Debug)]
pub struct TokenStore {
    config: TokenStoreConfig,
    /// How far each group's leader was when this life began; `None`: it has not said.
    floors: Vec<Option<LogIndex>>,
    users: BTreeMap<Bytes, Tokens>,
}

impl NodeRole<Node> for TokenStore {
    type Config = TokenStoreConfig;

    fn boot(config: &TokenStoreConfig, cx: &mut Cx<'_>) -> Result<Self, Halt> {
        let mut store = Self {
            config: config.clone(),
            floors: vec![None; config.groups.len()],
            users: BTreeMap::new(),
        };
        store.ask_leaders(cx);
        Ok(store)
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) -> Handled {
        match message {
            Message::ShareTokens(share) => self.on_share(from, &share, cx),
            Message::SoFar {
                applied,
                leads: true,
                ..
            } => {
                let groups = self.config.groups.iter().zip(&mut self.floors);
                let mut own = groups.filter(|(group, _)| group.replicas().any(|it| it == from));
                let (_, floor) = own.next().expect("only replicas are asked");
                floor.get_or_insert(applied);
            }
            Message::SoFar { .. } => {}
            other => unreachable!("{from} sends a store of tokens {other:?}"),
        }
        Ok(())
    }

    /// It is time to ask again.
    fn on_timer(&mut self, _: Timer, cx: &mut Cx<'_>) -> Handled {
        self.ask_leaders(cx);
        Ok(())
    }
}

impl Inspect for TokenStore {
    fn status(&self) -> Status {
        Status::service(match self.floors.iter().all(Option::is_some) {
            true => format!("keeps the tokens of {} users", self.users.len()),
            false => "asks the leaders for their positions".to_owned(),
        })
    }
}

impl TokenStore {
    /// Asks the groups whose leaders have not said how far they are.
    fn ask_leaders(&mut self, cx: &mut Cx<'_>) {
        let asked_at = cx.clock();
        let groups = self.config.groups.iter().zip(&self.floors);
        let mut is_complete = true;
        for (group, _) in groups.filter(|(_, floor)| floor.is_none()) {
            is_complete = false;
            for replica in group.replicas() {
                cx.send(replica, Message::HowFar { asked_at });
            }
        }
        if !is_complete {
            cx.set_timer(self.config.ask_again_after, Timer::HowFar);
        }
    }

    /// A device says how far it has seen, and hears how far all of its user's have.
    fn on_share(&mut self, device: NodeId, share: &ShareTokens, cx: &mut Cx<'_>) {
        let known = self.users.entry(share.user.clone()).or_default();
        match self.config.planted {
            Planted::KeepLatestToken => *known = share.seen.clone(),
            _ => known.join(&share.seen),
        }
        let mut seen = known.clone();
        for (group, floor) in self.floors.iter().enumerate() {
            seen.see(group, floor.unwrap_or_default());
        }
        let knows = self.floors.iter().all(Option::is_some);
        let answer = Message::TokensShared {
            call: share.call,
            seen: knows.then_some(seen),
        };
        cx.send(device, answer);
    }
}
