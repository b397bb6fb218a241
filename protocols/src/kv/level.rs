//! Consistency levels.

use std::fmt;

/// How many replicas must answer a request before it succeeds. The names are those of Cassandra.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Level {
    /// One replica. A write also succeeds if the only answer comes from a node that keeps it as a hint.
    Any,
    /// One replica.
    One,
    /// Two replicas.
    Two,
    /// Three replicas.
    Three,
    /// A majority of the key's replicas.
    #[default]
    Quorum,
    /// Every replica of the key.
    All,
    /// A majority of the replicas in the site of the node that coordinates the request.
    LocalQuorum,
    /// A majority of the replicas in each site.
    EachQuorum,
    /// So many replicas, or all if there are fewer. See [`Level::replicas`]. A count of 0 is [`Level::LOCAL_ONE`].
    Count(u32),
}

impl Level {
    /// One replica in the site of the node that coordinates the request. It is a constant so that exhaustive matches on `Level` keep compiling.
    pub const LOCAL_ONE: Self = Self::Count(0);

    /// All levels by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("any", Self::Any),
        ("one", Self::One),
        ("two", Self::Two),
        ("three", Self::Three),
        ("quorum", Self::Quorum),
        ("all", Self::All),
        ("local-quorum", Self::LocalQuorum),
        ("each-quorum", Self::EachQuorum),
        ("local-one", Self::LOCAL_ONE),
    ];

    /// So many replicas, by the name of the level where there is one.
    pub const fn replicas(count: u32) -> Self {
        match count {
            0 | 1 => Self::One,
            2 => Self::Two,
            3 => Self::Three,
            _ => Self::Count(count),
        }
    }

    /// The number of replicas that it needs, unless that depends on how many the key has.
    pub const fn fixed_count(self) -> Option<u32> {
        match self {
            Self::Any | Self::One | Self::LOCAL_ONE => Some(1),
            Self::Two => Some(2),
            Self::Three => Some(3),
            Self::Count(count) => Some(count),
            Self::Quorum | Self::All | Self::LocalQuorum | Self::EachQuorum => None,
        }
    }
}

/// Prints as files have it: `quorum`, `4`.
impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match Self::CATALOG.iter().find(|(_, it)| it == self) {
            Some((name, _)) => f.write_str(name),
            None => match self {
                Self::Count(count) => count.fmt(f),
                _ => unreachable!("the others have names"),
            },
        }
    }
}
