//! Further settings of a cluster: copies for each site, planned maintenance, and the source of timestamps.

use seedbed_sim::{NodeId, Span};

/// Settings that complement [`Settings`](super::Settings). The default changes nothing.
///
/// ```
/// use seedbed_protocols::replication::leaderless::{Extensions, Replication, Settings};
///
/// let mut settings = Settings::new(5);
/// settings.sites = vec![0, 0, 0, 1, 1];
/// let mut extensions = Extensions::default();
/// extensions.replication = vec![Replication::new(Some(0), 3), Replication::new(Some(1), 1)];
/// assert_eq!(settings.clusters_with(&extensions).replicas_of(b"x").len(), 4);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Extensions {
    /// The number of copies in each site, and changes to the number of copies. Default: [`copies`](super::Settings::copies) throughout.
    pub replication: Vec<Replication>,
    /// Repairs at chosen times, in addition to periodic anti-entropy.
    pub repairs: Vec<Maintenance>,
    /// Times at which replicas remove the keys that they no longer replicate.
    pub cleanups: Vec<Maintenance>,
    /// The clock that stamps writes, with last-write-wins.
    pub timestamps: Timestamps,
}

/// A replication factor.
///
/// Once one entry has a site, sites without an entry have no copies. Entries with the same time take effect together. A change moves no data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Replication {
    /// When it takes effect, counted from the start of the run; zero for the initial factor.
    pub at: Span,
    /// The site; `None` for the total over all sites.
    pub site: Option<u32>,
    /// How many replicas hold each key.
    pub copies: u32,
}

impl Replication {
    /// A factor that applies from the start.
    pub const fn new(site: Option<u32>, copies: u32) -> Self {
        Self {
            at: Span::ZERO,
            site,
            copies,
        }
    }

    /// The same factor from a later time on.
    #[must_use]
    pub const fn starting_at(self, at: Span) -> Self {
        Self { at, ..self }
    }
}

/// A command that an operator runs at a chosen time. A replica that is down at that time skips it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Maintenance {
    /// When, counted from the start of the run.
    pub at: Span,
    /// The replica that runs it; `None` for every replica.
    pub node: Option<NodeId>,
}

impl Maintenance {
    /// A command for one replica, or for all.
    pub const fn new(at: Span, node: Option<NodeId>) -> Self {
        Self { at, node }
    }
}

/// The clock that gives a write its timestamp.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Timestamps {
    /// That of the node that coordinates the write.
    #[default]
    Coordinator,
    /// That of the client. A retry keeps its timestamp.
    Client,
}

impl Timestamps {
    /// All values, by their names in files.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("coordinator", Self::Coordinator), ("client", Self::Client)];
}
