//! The interface between scenarios and a protocol.
//!
//! Files, sessions and searches treat all protocols alike. Where protocols differ, they ask the
//! scenario's [`Family`], which holds the settings of `[cluster]`. `seedbed-families` has the
//! built-in ones.
//!
//! ```text
//!   FamilyEntry ── standard ──► Family ─┬─► Descriptor   facts that follow from the settings, as data
//!        │                              └─► Extensions   rules, guarantees, pictures, and optional abilities
//!        └─ nodes ──► seedbed-cluster
//! ```
//!
//! - **Settings** are declared [once](mod@seedbed_storage::settings), next to the protocol. Those
//!   declarations are used to read and write the settings and to reset them ([`declared`]).
//! - **Abilities** ([`Ability`]): a file that needs one that its protocol lacks is rejected, with a
//!   reason.
//! - **Unused settings** ([`unused`]): a setting that is valid but has no effect gets a warning,
//!   and the file still runs.

mod ability;
pub mod checks;
mod component;
pub mod declared;
mod descriptor;
pub mod guarantees;
mod harness;
pub mod hunting;
mod journal;
pub mod layers;
pub mod parts;
pub mod pictures;
mod protocol;
pub mod rules;
pub mod statements;
pub mod unused;

pub use seedbed_programs::ServerRole;

pub use self::ability::Ability;
pub use self::component::Component;
pub use self::descriptor::{Descriptor, leader_or_follower};
pub use self::harness::{
    Access, FileFact, FinalRequest, FinalRequests, Harness, STOPPED_READING, UNREPEATABLE,
};
pub use self::journal::{Abort, Journal, JournalEntry, JournalNote};
pub use self::parts::{BalancerKinds, NodeGroup};
pub use self::protocol::{Code, Erased, FamilyEntry, Protocol};

use seedbed_sim::NodeId;

use self::checks::Checks;
use self::guarantees::Guarantees;
use self::layers::Layers;
use self::parts::Parts;
use self::pictures::Pictures;
use self::rules::Rules;
use self::statements::Statements;
use self::unused::UnusedSettings;
use crate::cluster::Members;
use crate::fields::Pass;
use crate::model::{Replica, Scenario};

/// A protocol with the settings of one scenario.
pub trait Family: Erased {
    fn descriptor(&self) -> Descriptor;

    fn extensions(&self) -> Extensions<'_> {
        Extensions::NONE
    }

    /// Declares the settings of `[cluster]`.
    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>);

    /// Adds the settings that have no effect in `scenario`, whether or not the scenario file
    /// specifies them.
    fn unused_settings(&self, _scenario: &Scenario, _unused: &mut UnusedSettings) {}

    /// If `new` changes a setting that cannot change in a running cluster, describes that setting
    /// in the form `its …, because …`.
    fn fixed_setting(&self, _new: &Protocol) -> Option<&'static str> {
        None
    }

    /// Applies simplification `number`. Larger simplifications have lower numbers. Returns whether
    /// anything changed, or `None` if `number` is out of range.
    fn simplify(&mut self, number: usize) -> Option<bool>;

    /// Resets the settings that do not affect the cluster's guarantees, namely sizes and durations.
    fn leave_out_sizes(&mut self);

    /// Removes all references to a replica that is about to be removed.
    fn forget(&mut self, _: NodeId) {}

    /// Returns the same object as [`Extensions::parts`].
    fn parts_mut(&mut self) -> Option<&mut dyn Parts> {
        None
    }

    /// Returns the same object as [`Extensions::harness`].
    fn harness_mut(&mut self) -> Option<&mut dyn Harness> {
        None
    }
}

/// The objects that answer all other questions about a family.
#[derive(Clone, Copy)]
pub struct Extensions<'a> {
    pub rules: &'a dyn Rules,
    pub guarantees: &'a dyn Guarantees,
    pub pictures: &'a dyn Pictures,
    /// The checks that runs make instead of those of single keys.
    pub checks: Option<&'a dyn Checks>,
    /// The language of operations, for families with [`Ability::Statements`].
    pub statements: Option<&'a dyn Statements>,
    /// The parts from which the replicas follow, if the file does not list them.
    pub parts: Option<&'a dyn Parts>,
    /// The parts that can run on replication protocols.
    pub layers: Option<&'a dyn Layers>,
    /// The family's own workload, if its nodes are an outside program.
    pub harness: Option<&'a dyn Harness>,
}

/// Gives the default answers.
struct Plain;

impl Extensions<'_> {
    pub const NONE: Self = Self {
        rules: &Plain,
        guarantees: &Plain,
        pictures: &Plain,
        checks: None,
        statements: None,
        parts: None,
        layers: None,
        harness: None,
    };
}

impl dyn Family {
    pub fn guarantees(&self) -> &dyn Guarantees {
        self.extensions().guarantees
    }

    pub fn checks(&self) -> Option<&dyn Checks> {
        self.extensions().checks
    }

    pub fn harness(&self) -> Option<&dyn Harness> {
        self.extensions().harness
    }

    /// See [`Statements::keys`].
    pub fn transaction_keys(&self, text: &str) -> Result<Vec<String>, String> {
        let statements = self.extensions().statements;
        statements.map_or(Ok(Vec::new()), |statements| statements.keys(text))
    }

    /// See [`Parts::node_groups`].
    pub fn node_groups(&self) -> Vec<NodeGroup> {
        self.extensions()
            .parts
            .map_or(Vec::new(), Parts::node_groups)
    }

    /// Returns a replica with the default properties.
    pub fn standard_replica(&self) -> Replica {
        let parts = self.extensions().parts;
        parts.map_or_else(Replica::standard, Parts::standard_replica)
    }
}
