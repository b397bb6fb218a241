//! The isolation levels, their implications, and their entries in the catalogue of checkers.

use crate::checkers::{CatalogEntry, IncidentKind, JudgeKind, Term};

use super::DependencyKind;

/// Declares each level's variant, its name and promise, and the levels directly below it.
macro_rules! levels {
    ($($level:ident $name:literal > [$($weaker:ident),*] $promise:literal;)*) => {
        /// An isolation level.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum IsolationLevel {
            $(#[doc = $promise] $level,)*
        }

        /// The checker of each level, in the order of [`IsolationLevel::ALL`].
        pub static CATALOG: &[CatalogEntry] = &[$(CatalogEntry {
            name: $name,
            promise: $promise,
            kind: JudgeKind::History(|question| super::check(question, IsolationLevel::$level)),
            terms: &[Term::Budget],
            incident: Some(IncidentKind::IsolationAnomaly),
        },)*];

        impl IsolationLevel {
            /// All levels. Each comes after the levels that it implies.
            pub const ALL: &'static [Self] = &[$(Self::$level,)*];

            /// Returns the level's name, such as `snapshot-isolation`.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$level => $name,)*
                }
            }

            /// Returns the levels that this level implies directly.
            pub const fn weaker(self) -> &'static [Self] {
                match self {
                    $(Self::$level => &[$(Self::$weaker),*],)*
                }
            }
        }
    };
}

levels! {
    ReadUncommitted "read-uncommitted" > []
        "Transactions write all keys in one order: there are no dirty writes (G0).";
    ReadCommitted "read-committed" > [ReadUncommitted]
        "Transactions read only the final writes of committed transactions (no G0 or G1).";
    RepeatableRead "repeatable-read" > [ReadCommitted]
        "Transactions are serializable, except that scans may see phantoms (no G2-item).";
    SnapshotIsolation "snapshot-isolation" > [ReadCommitted]
        "Each transaction reads one snapshot, and concurrent transactions write different keys.";
    StrongSessionSnapshotIsolation "strong-session-snapshot-isolation" > [SnapshotIsolation]
        "Snapshot isolation, in which a snapshot includes the session's earlier transactions.";
    StrongSnapshotIsolation "strong-snapshot-isolation" > [StrongSessionSnapshotIsolation]
        "Snapshot isolation, in which a snapshot includes every transaction that has ended.";
    Serializable "serializable" > [RepeatableRead, SnapshotIsolation]
        "Some serial order of the committed transactions explains every read.";
    StrongSessionSerializable "strong-session-serializable"
        > [Serializable, StrongSessionSnapshotIsolation]
        "A serial order that respects each session's order explains every read.";
    StrictSerializable "strict-serializable" > [StrongSessionSerializable, StrongSnapshotIsolation]
        "A serial order that respects real time explains every read.";
}

impl IsolationLevel {
    /// Returns the level with the given name.
    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|level| level.name() == name)
    }

    /// Returns whether every history that satisfies this level also satisfies `other`.
    pub fn implies(self, other: Self) -> bool {
        self == other || self.weaker().iter().any(|weaker| weaker.implies(other))
    }

    /// Returns whether dependencies of this kind can be part of a cycle that the level forbids.
    pub(super) fn considers(self, kind: DependencyKind) -> bool {
        self.implies(match kind {
            DependencyKind::WriteWrite => Self::ReadUncommitted,
            DependencyKind::WriteRead => Self::ReadCommitted,
            DependencyKind::ReadWrite => return self > Self::ReadCommitted,
            DependencyKind::Phantom => Self::SnapshotIsolation,
            DependencyKind::Session => Self::StrongSessionSnapshotIsolation,
            DependencyKind::RealTime => Self::StrongSnapshotIsolation,
        })
    }

    /// Returns whether the level permits cycles with two consecutive rw edges.
    pub(super) fn is_snapshot(self) -> bool {
        self.implies(Self::SnapshotIsolation) && !self.implies(Self::Serializable)
    }
}
