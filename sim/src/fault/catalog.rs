//! The catalog of all faults.

use super::{DiskFaultKind, Fault, SlowOperations};

/// The part of the system that a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Group {
    /// Communication between nodes.
    Links,
    /// The nodes' programs and machines.
    Nodes,
    /// The nodes' clocks.
    Clocks,
    /// The nodes' storage.
    Disks,
    /// The membership of the cluster.
    Membership,
}

/// An entry in the [`CATALOG`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct About {
    /// The fault's name in files and traces.
    pub name: &'static str,
    /// The part of the system that the fault affects.
    pub group: Group,
    /// A one-sentence description of the fault.
    pub summary: &'static str,
}

/// Generates the [`CATALOG`] and the functions that look up a fault's entry, from a single table.
macro_rules! catalog {
    ($($type:ident {
        $($group:ident { $($variant:ident $fields:tt $name:literal $summary:literal)* })*
        $(| $others:pat => $theirs:expr)?
    })*) => {
        /// The entries for all faults.
        pub const CATALOG: &[About] = &[$($($(
            About { name: $name, group: Group::$group, summary: $summary },
        )*)*)*];

        $(impl $type {
            /// Returns the fault's entry in the [`CATALOG`].
            pub const fn about(&self) -> About {
                match self {
                    $($($type::$variant $fields => About { name: $name, group: Group::$group, summary: $summary },)*)*
                    $($others => $theirs,)?
                }
            }

            /// Returns the fault's name in files and traces.
            pub const fn name(&self) -> &'static str {
                self.about().name
            }
        })*
    };
}

catalog! {
    Fault {
        Links {
            Cut {..} "cut" "The link carries nothing, in one or both directions. Messages in flight are lost or held."
            Partition {..} "partition" "Nodes on different sides can't reach each other."
            PartitionShape {..} "partition-shape" "A partition with a named shape. Its sides are chosen when it begins."
            Unreachable {..} "unreachable" "The listed senders can't reach the listed receivers."
            Delay {..} "delay" "Every message is delayed by a fixed time."
            Jitter {..} "jitter" "Every message is delayed by a random time, drawn from a distribution."
            Loss {..} "loss" "Transmissions are lost with a given probability."
            Duplicate {..} "duplicate" "Datagrams arrive twice with a given probability."
            Reorder {..} "reorder" "Messages are held back with a given probability, so that later datagrams overtake them."
            Corrupt {..} "corrupt" "Transmissions are damaged with a given probability. They either fail a checksum or arrive corrupted."
            RateLimit {..} "rate-limit" "The link has a limited bandwidth, and messages wait for it in a bounded queue."
            Bursts {..} "bursts" "A message shares the fate of the previous one with a given probability, which causes bursts."
        }
        Nodes {
            Crash {..} "crash"
                "The node stops immediately and loses its memory and unsynced data. Lifting the fault restarts it."
            CrashAtDiskOperation {..} "crash-at-disk-operation"
                "The node crashes during the k-th disk operation of the first handler that performs that many."
            CrashAfterSend {..} "crash-after-send"
                "The node crashes right after it sends its k-th matching message."
            CrashAfterNote {..} "crash-after-note"
                "The node crashes right after it records its k-th matching note."
            SiteDown {..} "site-down" "All nodes of a site crash at the same instant. Lifting the fault restarts them."
            Pause {..} "pause" "The node is frozen without knowing it. Incoming messages wait, and timers fire late."
            Slow {..} "slow" "The node's service time is multiplied by a factor."
        }
        Membership {
            Replace {..} "replace" "The node and its disk are destroyed. Lifting the fault starts a new node with an empty disk."
            Leave {..} "leave" "The node stops and leaves the cluster. Lifting the fault lets it join with its existing disk."
        }
        Clocks {
            ClockOffset {..} "clock-offset" "The wall clock is off by a given amount while the fault is active."
            ClockDrift {..} "clock-drift" "Both clocks run faster or slower, and so do timers."
            ClockJump {..} "clock-jump" "The wall clock jumps once, permanently, by a given amount."
            ClockStrobe {..} "clock-strobe" "The wall clock repeatedly jumps ahead and back."
            ClockFreeze {..} "clock-freeze" "The wall clock stands still while the fault is active."
        }
        | Fault::Disk(fault) => fault.kind.about()
    }
    DiskFaultKind {
        Disks {
            Crashes(_) "disk-crash-state" "A different policy decides which unsynced data survives a crash."
            BitRot {..} "bit-rot" "Bits flip in files, once."
            Truncation {..} "truncated-file" "Files are truncated, once."
            MisdirectedWrites(_) "misdirected-write" "Writes go to the wrong place but report success."
            LostWrites(_) "lost-write" "Writes report success but are not stored."
            StaleReads(_) "stale-read" "Reads return blocks as they were when the fault began."
            Full {..} "disk-full" "The disk has only a given amount of free space."
            ReadErrors(_) "read-error" "Reads fail with a given probability."
            WriteErrors(_) "write-error" "Writes fail with a given probability, and may leave a prefix of their data."
            SyncErrors(_) "sync-error" "Syncs fail with a given probability, and the unsynced data never becomes durable."
            LyingSyncs(_) "lying-sync" "Syncs succeed but make nothing durable."
            Slow { operations: SlowOperations::All, .. } "slow-disk" "Operations take longer."
            Slow { operations: SlowOperations::Syncs, .. } "slow-sync" "Syncs take longer."
            Stall {..} "stalled-disk" "Reads and syncs wait until the stall is over."
        }
    }
}
