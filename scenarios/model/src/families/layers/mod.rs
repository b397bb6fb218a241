//! Scenario support for families whose parts run on [replication protocols](seedbed_layers).
//!
//! Each part's cluster is configured by a scenario of its own, which is never run (`clusters.rs`).
//! `nodes.rs` hosts the combined nodes, and `recorder.rs` shows the upper family's recorder a run without
//! replication. `copies.rs` has what the families with the setting `copies` share.

pub(super) mod clusters;
pub(super) mod copies;
mod nodes;
mod recorder;

use seedbed_layers::Upper;
use seedbed_sim::NodeId;

pub(super) use self::nodes::LayerNote;
pub use self::recorder::UpperRecorder;
use super::Descriptor;

/// A component of a system, which views show as one box.
#[derive(Default)]
pub struct Outline {
    pub name: String,
    /// What it is, such as `cache of db`.
    pub kind: String,
    pub nodes: Vec<NodeId>,
    /// The nodes that share one log.
    pub logs: Vec<NodeId>,
    /// The copies whose records its picture compares, each with its name and its shards.
    pub holders: Vec<(String, Vec<NodeId>)>,
    /// The number of `holders` that belong to the first store. The rest are compared with that store.
    pub source_copies: usize,
    /// A key that the picture shows although no request names it.
    pub key: Option<&'static str>,
    /// The box with the highest rank is open at first.
    pub rank: u8,
}

impl Descriptor {
    /// Adds the vocabulary of the lower layer, if there is one.
    pub(super) fn layered<P: Upper>(self, is_layered: bool) -> Self {
        if !is_layered {
            return self;
        }
        Self {
            is_layered,
            message_kinds: P::MESSAGE_KINDS,
            note_kinds: P::NOTE_KINDS,
            periodic_kinds: &[
                "probe",
                "report",
                "heartbeat",
                "fetch",
                "capture",
                "changes",
                "append-ok",
                "still-leader",
                "still-follower",
                "alive",
                "how-far",
                "so-far",
                "ping",
                "pong",
                "hello",
                "chain",
                "acknowledged",
                "gossip",
                "roots",
                "applied",
            ],
            is_silent_when_idle: false,
            ..self
        }
    }
}
