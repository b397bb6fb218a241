//! Faults of nodes, links, clocks and disks, represented as data.
//!
//! Scenario files, key presses and generators all use the same fault type. An injected fault stays
//! active until it is lifted: a crash ends when the node restarts, a cut ends when the link heals,
//! and so on ([`World::inject`](crate::World::inject), [`World::lift`](crate::World::lift)). Faults
//! may overlap. A node is up when it has no active crash, and a link carries messages when it has
//! no active cut.
//!
//! ```text
//!   a file       a key press       a generator
//!        └────────────┼────────────────┘
//!                     ▼
//!                   Fault ── inject ──► holds ── lift ──► over
//! ```
//!
//! The [`CATALOG`] names and summarises every fault. Each family has a file that describes what its
//! faults model and contains their supporting code: [`links`], [`partition`], [`nodes`], [`clocks`]
//! and [`disk`]. To add a fault, add a variant at the **end** of [`Fault`], a line in the catalog,
//! and a sentence in its family's module documentation. The variant must go last because its
//! position is part of the digest of runs that inject it.

mod catalog;
mod clocks;
mod disk;
mod links;
pub(crate) mod nodes;
mod partition;

pub use catalog::{About, CATALOG, Group};
pub use clocks::Strobe;
pub use disk::{Chance, DiskFault, DiskFaultKind, FilePattern, SlowOperations};
pub use links::{Direction, InFlight, LinkTarget};
pub use partition::{Barrier, PartitionShape};

use crate::network::{Impairments, Rate};
use crate::passage::LinkEffect;
use crate::{Distribution, Kind, NodeId, Span};

/// A fault and its target.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Fault {
    /// The node stops immediately, losing its memory and any disk data that is not durable. Lifting
    /// the fault boots the node.
    Crash {
        /// The node that crashes.
        node: NodeId,
    },
    /// The node crashes during disk operation number `operation` of the next handler that performs
    /// at least that many operations. The node stays down until the fault is lifted.
    CrashAtDiskOperation {
        /// The node that crashes.
        node: NodeId,
        /// The number of the disk operation within the handler, starting at 1.
        operation: u32,
    },
    /// The node is suspended without being aware of it. Incoming events wait, and timers fire late.
    /// The pause takes effect between handlers.
    Pause {
        /// The node that is paused.
        node: NodeId,
    },
    /// The link carries no messages.
    Cut {
        /// The affected link.
        link: LinkTarget,
        /// The treatment of messages in flight on the link.
        in_flight: InFlight,
    },
    /// Nodes on different sides cannot reach each other. A node that is not on any side can reach
    /// all nodes.
    Partition {
        /// The nodes on each side.
        sides: Vec<Vec<NodeId>>,
        /// The fate of messages in flight between the sides.
        in_flight: InFlight,
    },
    /// Every message on the link is delayed by a fixed amount.
    Delay {
        /// The affected link.
        link: LinkTarget,
        /// The additional delay.
        extra: Span,
    },
    /// Transmissions on the link are lost with the given probability, in addition to the link's own
    /// loss.
    Loss {
        /// The affected link.
        link: LinkTarget,
        /// The probability, in parts per million.
        per_million: u32,
    },
    /// The node's wall clock is off by a fixed amount while the fault is active.
    ClockOffset {
        /// The affected node.
        node: NodeId,
        /// The offset in nanoseconds. A negative offset puts the clock behind.
        nanos: i64,
    },
    /// The node's clocks run at a different rate while the fault is active, in addition to their
    /// own drift.
    ClockDrift {
        /// The affected node.
        node: NodeId,
        /// The change in rate, in parts per million. A negative value slows the clocks, and must be
        /// above -1,000,000.
        ppm: i32,
    },
    /// A node's disk is faulty.
    Disk(DiskFault),
    /// Each message on the link is delayed by a separately sampled amount.
    Jitter {
        /// The affected link.
        link: LinkTarget,
        /// The distribution of the additional delay.
        extra: Distribution,
    },
    /// Datagrams on the link are duplicated with the given probability, in addition to the link's
    /// own duplication.
    Duplicate {
        /// The affected link.
        link: LinkTarget,
        /// The probability, in parts per million.
        per_million: u32,
    },
    /// Messages on the link are held back with the given probability, in addition to the link's own
    /// reordering.
    Reorder {
        /// The affected link.
        link: LinkTarget,
        /// The probability, in parts per million.
        per_million: u32,
        /// The additional delay of a message that is held back. The longest delay among the active
        /// faults and the link's own setting applies.
        by: Span,
    },
    /// Transmissions on the link are corrupted with the given probability, in addition to the
    /// link's own corruption.
    Corrupt {
        /// The affected link.
        link: LinkTarget,
        /// The probability, in parts per million.
        per_million: u32,
    },
    /// The link's bandwidth is limited. If there are several limits, the lowest applies.
    RateLimit {
        /// The affected link.
        link: LinkTarget,
        /// The bandwidth and the queue size.
        rate: Rate,
    },
    /// With the given probability, a message on the link experiences the same conditions as the
    /// previous message, so that random effects come in bursts. If several such faults are active,
    /// the strongest correlation applies.
    Bursts {
        /// The affected link.
        link: LinkTarget,
        /// The correlation, as a probability in parts per million.
        correlation_per_million: u32,
    },
    /// The node crashes immediately after sending the `number`-th message of this kind, counting
    /// from when the fault is injected. The node stays down until the fault is lifted.
    CrashAfterSend {
        /// The node that crashes.
        node: NodeId,
        /// The kind of message, or `None` for any kind.
        message: Option<Kind>,
        /// The number of the message that triggers the crash, starting at 1.
        number: u32,
    },
    /// The node crashes immediately after recording the `number`-th note of this kind, counting
    /// from when the fault is injected. The node stays down until the fault is lifted.
    CrashAfterNote {
        /// The node that crashes.
        node: NodeId,
        /// The kind of note, or `None` for any kind.
        note: Option<Kind>,
        /// The number of the message that triggers the crash, starting at 1.
        number: u32,
    },
    /// All nodes of a site crash at the same instant. Lifting the fault boots them.
    SiteDown {
        /// The nodes of the site.
        nodes: Vec<NodeId>,
    },
    /// The service time of every handler on the node is multiplied by a factor. If several such
    /// faults are active, their factors are multiplied together.
    Slow {
        /// The affected node.
        node: NodeId,
        /// The factor, which must be at least 1.
        factor: u32,
    },
    /// The node crashes and loses its disk. Lifting the fault boots a replacement with an empty
    /// disk.
    Replace {
        /// The node that is replaced.
        node: NodeId,
    },
    /// The node is not part of the cluster, because it has left or has not joined yet. Lifting the
    /// fault lets it join.
    Leave {
        /// The absent node.
        node: NodeId,
    },
    /// The node's wall clock steps once. Lifting the fault does not undo the step.
    ClockJump {
        /// The affected node.
        node: NodeId,
        /// The size of the step in nanoseconds. A negative value steps the clock back.
        nanos: i64,
    },
    /// The node's wall clock repeatedly jumps by a fixed amount and then jumps back. If there are
    /// several such faults, the latest applies.
    ClockStrobe {
        /// The affected node.
        node: NodeId,
        /// The size of the jump in nanoseconds. A negative value jumps backwards.
        nanos: i64,
        /// The time between jumps, which must be greater than zero.
        every: Span,
    },
    /// The node's wall clock stops.
    ClockFreeze {
        /// The affected node.
        node: NodeId,
    },
    /// Some nodes cannot reach some other nodes.
    Unreachable {
        /// The barriers that specify which nodes cannot reach which.
        barriers: Vec<Barrier>,
        /// The fate of messages in flight across the barriers.
        in_flight: InFlight,
    },
    /// A partition specified by its shape. [`resolve`](Fault::resolve) converts it into the fault
    /// that takes effect.
    PartitionShape {
        /// The shape of the partition.
        shape: PartitionShape,
        /// The nodes to partition, in order. All other nodes can reach every node.
        nodes: Vec<NodeId>,
        /// Whether the order of the nodes is randomised.
        shuffled: bool,
        /// The treatment of messages in flight across the partition.
        in_flight: InFlight,
    },
}

/// Expands to a pattern that matches every fault that targets a link.
macro_rules! on_link {
    ($link:ident) => {
        Self::Cut { $link, .. }
            | Self::Delay { $link, .. }
            | Self::Loss { $link, .. }
            | Self::Jitter { $link, .. }
            | Self::Duplicate { $link, .. }
            | Self::Reorder { $link, .. }
            | Self::Corrupt { $link, .. }
            | Self::RateLimit { $link, .. }
            | Self::Bursts { $link, .. }
    };
}

impl Fault {
    /// Returns the nodes that the fault involves.
    pub fn nodes(&self) -> Vec<NodeId> {
        match self {
            Self::Crash { node }
            | Self::CrashAtDiskOperation { node, .. }
            | Self::Pause { node }
            | Self::ClockOffset { node, .. }
            | Self::ClockDrift { node, .. }
            | Self::CrashAfterSend { node, .. }
            | Self::CrashAfterNote { node, .. }
            | Self::Slow { node, .. }
            | Self::Replace { node }
            | Self::Leave { node }
            | Self::ClockJump { node, .. }
            | Self::ClockStrobe { node, .. }
            | Self::ClockFreeze { node }
            | Self::Disk(DiskFault { node, .. }) => vec![*node],
            on_link!(link) => vec![link.from, link.to],
            Self::Partition { sides, .. } => sides.iter().flatten().copied().collect(),
            Self::SiteDown { nodes } | Self::PartitionShape { nodes, .. } => nodes.clone(),
            Self::Unreachable { barriers, .. } => {
                let nodes = barriers.iter().flat_map(|it| it.from.iter().chain(&it.to));
                let nodes: std::collections::BTreeSet<NodeId> = nodes.copied().collect();
                nodes.into_iter().collect()
            }
        }
    }

    /// Returns the link that the fault targets, if it targets one.
    pub const fn link(&self) -> Option<&LinkTarget> {
        match self {
            on_link!(link) => Some(link),
            _ => None,
        }
    }

    /// Returns a mutable reference to the link that the fault targets, so that the fault can be
    /// retargeted.
    pub const fn link_mut(&mut self) -> Option<&mut LinkTarget> {
        match self {
            on_link!(link) => Some(link),
            _ => None,
        }
    }

    /// Returns the fault's probability, if it has one.
    pub(crate) const fn chance_per_million(&self) -> Option<u32> {
        match self {
            Self::Loss { per_million, .. }
            | Self::Duplicate { per_million, .. }
            | Self::Reorder { per_million, .. }
            | Self::Corrupt { per_million, .. }
            | Self::Bursts {
                correlation_per_million: per_million,
                ..
            } => Some(*per_million),
            _ => None,
        }
    }

    /// Returns whether the fault affects communication between nodes.
    pub fn touches_links(&self) -> bool {
        self.about().group == Group::Links
    }

    /// Returns how in-flight messages are treated if the fault cuts the path from `from` to `to`,
    /// and `None` otherwise.
    pub fn cuts(&self, from: NodeId, to: NodeId) -> Option<InFlight> {
        match self {
            Self::Cut { link, in_flight } => link.covers(from, to).then_some(*in_flight),
            Self::Partition { sides, in_flight } => {
                partition::are_on_different_sides(sides, from, to).then_some(*in_flight)
            }
            Self::Unreachable {
                barriers,
                in_flight,
            } => partition::is_barred(barriers, from, to).then_some(*in_flight),
            _ => None,
        }
    }

    /// Updates `effect` with this fault's effect on messages sent from `from` to `to`. Jitter is
    /// not included, because it is sampled as each message is sent.
    #[inline]
    pub(crate) fn add_to(&self, from: NodeId, to: NodeId, effect: &mut LinkEffect) {
        // A cut between two sites is a fault for each pair of nodes, so most faults end here.
        if self.link().is_some_and(|link| !link.covers(from, to)) {
            return;
        }
        match self.cuts(from, to) {
            // If one cut drops messages and another holds them, the messages are dropped.
            Some(InFlight::Lost) => effect.cut = Some(InFlight::Lost),
            Some(InFlight::Held) => effect.cut = effect.cut.or(Some(InFlight::Held)),
            None => {}
        }
        if self.link().is_none() {
            return;
        }
        let mut more = Impairments::default();
        match *self {
            Self::Delay { extra, .. } => effect.extra_delay += extra,
            Self::Loss { per_million, .. } => {
                effect.loss_per_million = effect.loss_per_million.saturating_add(per_million);
            }
            Self::Duplicate { per_million, .. } => more.duplicate_per_million = per_million,
            Self::Reorder {
                per_million, by, ..
            } => (more.reorder_per_million, more.reorder_by) = (per_million, by),
            Self::Corrupt { per_million, .. } => more.corrupt_per_million = per_million,
            Self::RateLimit { rate, .. } => more.rate = Some(rate),
            Self::Bursts {
                correlation_per_million,
                ..
            } => more.correlation_per_million = correlation_per_million,
            _ => {}
        }
        effect.impairments = effect.impairments.and(more);
    }
}
