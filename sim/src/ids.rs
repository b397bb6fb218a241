//! Identifiers. Each is a newtype, so that a node's identifier cannot be confused with a request's.

use std::fmt;

macro_rules! identifier {
    ($(#[$doc:meta])* $name:ident($inner:ty), $prefix:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(&format!(concat!($prefix, "{}"), self.0))
            }
        }
    };
}

identifier! {
    /// The identifier of a node, which is its zero-based index in the order in which the nodes were
    /// defined.
    NodeId(u32), "n"
}
identifier! {
    /// The identifier of one invocation by a client. Retries by the client's process keep the same
    /// identifier.
    RequestId(u64), "r"
}
identifier! {
    /// The number of an event in the trace, starting at 1. The value 0 ([`EventId::OUTSIDE`])
    /// stands for a cause outside the run, such as the user, the schedule or the workload.
    EventId(u64), "#"
}
identifier! {
    /// A node's incarnation number, which starts at 0 and increases with every restart.
    Incarnation(u32), "life "
}
identifier! {
    /// The identifier of an injected fault, used to remove the fault later.
    FaultId(u32), "fault "
}
identifier! {
    /// A handle to an open file on one disk. It becomes invalid when the node's incarnation ends.
    FileHandle(u32), "file "
}
identifier! {
    /// The identifier of an asynchronous sync. The same ticket is returned when the sync completes.
    SyncTicket(u64), "sync "
}

impl EventId {
    /// The cause of events that originate outside the run.
    pub const OUTSIDE: Self = Self(0);
}

impl NodeId {
    /// Returns the node's index, for use with slices.
    #[inline]
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}
