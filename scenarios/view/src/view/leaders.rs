//! Who leads, where the leader can change.

use seedbed_sim::{Instant, NodeId};

/// A replica that led, where the leader can change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReignView {
    /// Which one.
    pub node: NodeId,
    /// Its name.
    pub name: String,
    /// The number of the reign: later ones have greater ones.
    pub epoch: u64,
    /// When it began to lead.
    pub from: Instant,
    /// When it led no more; `None`: it leads.
    pub to: Option<Instant>,
    /// From when on it only believed that it leads: another led in a later epoch; `None`: that did not come to pass.
    pub deposed_at: Option<Instant>,
}

impl ReignView {
    /// Whether it leads now and another does in a later epoch.
    pub fn is_deposed(&self) -> bool {
        self.to.is_none() && self.deposed_at.is_some()
    }
}
