//! Implements the traits that scenario files and sessions need in order to run the counter.

use std::ops::RangeInclusive;

use bytes::Bytes;
use seedbed_protocols::inspect::{Held, Inspect, Rest, Role, Status};
use seedbed_protocols::kv::Operation;
use seedbed_protocols::settings::{Form, Setting};
use seedbed_scenarios::families::ExternalProtocol;
use seedbed_scenarios::file::Scenario;
use seedbed_scenarios::session::host::Hosted;
use seedbed_sim::Disk;

use super::api;
use super::counter::{Config, Node};

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Settings {
    sync: bool,
}

impl ExternalProtocol for Node {
    type Settings = Settings;

    const NAME: &str = "counter";
    const REPLICAS: RangeInclusive<usize> = 2..=2;
    const MESSAGE_KINDS: &[&str] = &["request", "replicate", "stored", "response"];
    const SETTINGS: &[Setting<Settings>] = &[Setting {
        name: "sync",
        about: "whether replicas sync the total after writing it",
        form: Form::Flag {
            get: |settings| settings.sync,
            set: |settings, sync| settings.sync = sync,
        },
    }];
}

impl Hosted for Node {
    type Planted = ();

    fn configs(scenario: &Scenario, _: ()) -> Vec<Config> {
        let config = Config {
            sync: Self::settings(scenario).sync,
            client_timeout: scenario.cluster.client_timeout,
        };
        vec![config; scenario.node_count()]
    }

    /// By default the `liveness` check tries a `put`, which the counter refuses.
    fn liveness_write(_: Bytes) -> Operation {
        let key = api::KEY.into();
        Operation::Increment { key, by: 1 }
    }

    /// Describes a note. The counter emits no notes.
    fn tell(_: &(), _: &[String]) -> String {
        String::new()
    }
}

impl Inspect for Node {
    fn status(&self) -> Status {
        let role = match self {
            Self::Primary(_) => Role::Leader,
            Self::Backup(_) => Role::Follower,
            Self::Client { open, .. } => return Status::client(open.len()),
        };
        Status {
            role,
            keys: Some(1),
            doing: String::new(),
        }
    }

    /// A run has settled when all replicas are idle and have the same fingerprint.
    fn rest(&self) -> Rest {
        match total(self).map(u128::from) {
            Some(fingerprint) => Rest::Quiet(vec![Held {
                share: 0,
                fingerprint,
            }]),
            None => Rest::IDLE,
        }
    }

    fn contents(&mut self, _: &mut dyn Disk) -> Option<Vec<(Bytes, Bytes)>> {
        Some(vec![(api::KEY.into(), api::encode(total(self)?))])
    }
}

fn total(node: &Node) -> Option<u64> {
    match node {
        Node::Primary(primary) => Some(primary.store.total),
        Node::Backup(store) => Some(store.total),
        Node::Client { .. } => None,
    }
}
