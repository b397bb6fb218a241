//! The protocol families and the single list of all families. A family holds everything that
//! scenarios need to know about one protocol.
//!
//! A cluster runs one protocol. Scenario files, sessions, the second host, shrinking and warnings
//! treat all protocols alike. Where protocols differ, they query the [`Family`] for its settings,
//! the replica that accepts writes, and the features that it does not support. A new family
//! gets a line in the list below; `book/src/contributing/extending.md` has the steps.
//!
//! A family that only tests need has a `cfg` attribute in its line. `tui/tests/program/families.rs`
//! uses it to test the features that all families share.
//!
//! ```text
//!   #[family("chain", Chain)] mod chain;
//!        ├─► Protocol         its settings, as a scenario holds them
//!        ├─► Family           what files, shrinking and warnings ask of it
//!        └─► OnNodes          code that is generic over its nodes: other hosts
//! ```
//!
//! - **Facts** that follow from the settings alone are data, in a [`Descriptor`].
//! - **Settings** are declared [once](mod@seedbed_storage::settings), next to the protocol. Those
//!   declarations are used to read and write the settings and to reset them to their defaults
//!   ([`declared`]). A setting that consists of more than a single value has its form in the
//!   family's folder.
//! - **Components** ([`Component`]): a family divides its replicas into parts, each with its own
//!   descriptor.
//! - **Layers** ([`layers`]): some families can run their parts on the replication protocols.
//! - **Abilities** ([`Ability`]): a family lists the abilities that it has. A file that needs any
//!   other ability is rejected, with a reason.
//! - **Unused settings** ([`unused`]): a setting that is valid but has no effect gets a warning,
//!   and the file still runs.
//! - **Auxiliary nodes** ([`auxiliary`]): arbiters, masters and other nodes that are neither
//!   replicas nor clients belong to a family too.
//! - **External protocols** ([`ExternalProtocol`]) are defined in other crates, and need no line in
//!   the list.

mod ability;
pub mod auxiliary;
pub mod bugs;
pub mod checks;
mod component;
pub(crate) mod declared;
mod descriptor;
mod external;
mod groups;
mod harness;
pub mod hunting;
mod invariants;
pub mod layers;
mod marks;
pub mod mechanisms;
mod milestones;
pub(crate) mod starters;
pub mod statements;
pub mod timers;
pub(crate) mod unused;
mod wiring;
pub mod words;

mod logged;
pub use logged::logged_writes;

use seedbed_checkers::checkers::Support;
use seedbed_checkers::history::History;
use seedbed_search::Hazard;
use seedbed_sim::{NodeId, Seed, Span};
use seedbed_text::diagnostic::Problem;
use seedbed_view::view::{MainPicture, NodeRole};

use self::checks::{Checks, Promise};
use self::mechanisms::{Circumstances, Sentences};
use self::unused::UnusedSettings;
use self::wiring::Wiring;
use crate::cluster::Hosted;
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::{Client, Replica, Scenario};
use crate::file::write::text;
use crate::file::{Protocols, reader};

pub use ability::Ability;
pub(crate) use ability::who_can;
pub use component::Component;
pub use descriptor::Descriptor;
#[cfg(feature = "echo")]
pub use echo::Node as EchoNode;
pub use external::{External, ExternalProtocol};
pub(crate) use groups::{BalancerKinds, NodeGroup};
pub use harness::FileFact;
pub use harness::Harness;
pub use harness::STOPPED_READING;
pub use harness::UNREPEATABLE;
pub use leaderless::quorums_alone;
pub use program::{
    FinalRequest, FinalRequests, Node as ProgramNode, Settings as Program, Transcript,
};
// The types of a scenario's fields, for code that may name no protocol.
pub use seedbed_single_leader::apply::{Apply, Order};
pub use seedbed_single_leader::{Choice, Guard, Guarded, LongReads, Routing, Switchover, Upstream};
pub use services::upgrade_scenario;
pub use services::{client_version, policy_fields};

/// The protocols that a file may name, each with its default settings.
pub(crate) type Catalog = [(&'static str, fn() -> Protocol)];

/// Declares each family's module, its variant of [`Protocol`] and its entry in [`CATALOG`].
macro_rules! families {
    (if #[cfg(true)] {$(
        $(#[doc = $about:literal])*
        #[family($name:literal, $variant:ident)] $(#[cfg($cfg:meta)])? mod $module:ident;
    )+}) => {
        $($(#[cfg($cfg)])? mod $module;)+

        /// A replication protocol and its settings.
        #[derive(Clone, Debug, PartialEq)]
        #[allow(clippy::large_enum_variant, reason = "a scenario has one value")]
        pub enum Protocol {
            $($(#[doc = $about])* $(#[cfg($cfg)])? $variant($module::Settings),)+
            /// A protocol defined in another crate.
            External(External),
        }

        /// The protocols and their default settings, keyed by the names used in scenario files.
        pub(crate) const CATALOG: &Catalog =
            &[$($(#[cfg($cfg)])? ($name, || Protocol::$variant($module::standard()))),+];

        impl Protocol {
            /// Returns the protocol's name in scenario files.
            pub const fn name(&self) -> &'static str {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(_) => $name,)+
                    Self::External(external) => external.name,
                }
            }

            /// Returns the protocol's family.
            pub fn family(&self) -> &dyn Family {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(settings) => settings,)+
                    Self::External(external) => &*external.family,
                }
            }

            /// Returns a mutable reference to the protocol's family.
            pub fn family_mut(&mut self) -> &mut dyn Family {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(settings) => settings,)+
                    Self::External(external) => &mut *external.family,
                }
            }

            /// Returns the names that scenario files use for the protocol's message kinds.
            pub fn message_kinds(&self) -> &'static [&'static str] {
                self.descriptor().message_kinds
            }

            /// Returns the names that faults use for the protocol's note kinds.
            pub fn note_kinds(&self) -> &'static [&'static str] {
                self.descriptor().note_kinds
            }

            /// Invokes `caller` with this protocol's node type.
            pub fn on_nodes<C: OnNodes>(&self, caller: C) -> C::Output {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(_) => caller.call::<$module::Node>(),)+
                    Self::External(_) => caller.call_external(),
                }
            }
        }
    };
}

// rustfmt follows `mod` items inside a macro call only if it looks like `cfg_if! { if #[…] { … } }`.
// The list has that name and shape so that `cargo fmt` finds the families' files.
use families as cfg_if;

cfg_if! { if #[cfg(true)] {
    /// `single-leader`: one replica accepts writes, and the others follow it.
    #[family("single-leader", SingleLeader)] mod single_leader;
    /// `chain`: writes pass from each replica to the next.
    #[family("chain", Chain)] mod chain;
    /// `tables`: a single leader ships rows or statements, depending on its log format.
    #[family("tables", Tables)] mod tables;
    /// `leaderless`: every replica accepts writes, and requests are answered by quorums.
    #[family("leaderless", Leaderless)] mod leaderless;
    /// `multi-leader`: several replicas accept writes, and exchange them afterwards.
    #[family("multi-leader", MultiLeader)] mod multi_leader;
    /// `transactions`: transactions on one or several partitions, at a chosen isolation level.
    #[family("transactions", Transactions)] mod transactions;
    /// `partitioned`: each range of keys has one owner, and ranges split and move.
    #[family("partitioned", Partitioned)] mod partitioned;
    /// `services`: services, stores, brokers and actors exchange encoded records.
    #[family("services", Services)] mod services;
    /// `program`: the replicas are an outside program, which the reader of the file supplies.
    #[family("program", Program)] mod program;
    /// `echo`: a minimal protocol for tests.
    #[family("echo", Echo)] #[cfg(feature = "echo")] mod echo;
}}

/// An operation that is generic over a protocol's node type.
pub trait OnNodes {
    /// The result of the operation.
    type Output;

    /// Performs the operation for the node type `P`.
    fn call<P: Hosted>(self) -> Self::Output;

    /// Performs the operation for a protocol whose node type this crate cannot name.
    fn call_external(self) -> Self::Output;
}

/// Returns the default name of a replica in a cluster that starts with a leader and followers.
fn leader_or_follower(index: usize) -> String {
    match index {
        0 => "leader".to_owned(),
        _ => format!("follower-{index}"),
    }
}

/// The interface between a protocol family and scenarios. The family's settings type implements it.
pub trait Family {
    fn descriptor(&self) -> Descriptor;

    /// Declares the settings of `[cluster]`.
    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>);

    /// Returns the maximum number of replicas of a key, which is the upper limit for consistency
    /// levels. Returns `None` if the protocol has no consistency levels.
    fn copies_max(&self, _: &[Replica]) -> Option<u32> {
        None
    }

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

    /// Returns the checks that runs make instead of those of single keys.
    fn checks(&self) -> Option<&dyn Checks> {
        None
    }

    /// Returns the guarantees that runs check in addition to the default ones, because the settings
    /// and the clients of `scenario` promise them.
    fn promises(&self, _scenario: &Scenario) -> &'static [Promise] {
        &[]
    }

    /// Returns the names of the invariants that a protocol from another crate declares.
    fn own_invariants(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Returns whether the protocol claims to keep its guarantees under a class of faults.
    fn tolerates(&self, _: Hazard) -> bool {
        true
    }

    /// Returns the support for the checks of single keys, where the history alone misjudges it.
    fn support(&self, _scenario: &Scenario, _history: &History) -> Vec<(&'static str, Support)> {
        Vec::new()
    }

    /// Returns warnings about settings that do less in `scenario` than their names suggest.
    fn caveats(&self, _scenario: &Scenario) -> Vec<String> {
        Vec::new()
    }

    /// Returns a warning if the seed leaves something fixed that a sweep seems to vary.
    fn sweep_caveat(&self, _scenario: &Scenario) -> Option<String> {
        None
    }

    /// Returns the family's own workload, if its nodes are an outside program.
    fn harness(&self) -> Option<&dyn Harness> {
        None
    }

    /// Receives the protocols with which the file was read, which include any outside program.
    fn attach(&mut self, _: &Protocols) {}

    /// Prepares these settings for one run.
    fn begin_run(&mut self, _: Seed) {}

    /// Parses a transaction, for families with [`Ability::Statements`]. Returns the keys or tables
    /// that the transaction accesses. The history records the operation under the first of them.
    ///
    /// # Errors
    /// Returns a noun phrase that describes the syntax error.
    fn transaction_keys(&self, _text: &str) -> Result<Vec<String>, String> {
        Ok(Vec::new())
    }

    /// Checks a statement of the client or load `sender` more closely than
    /// [`transaction_keys`](Self::transaction_keys) does. The problem's span is a range of `text`.
    fn statement_problem(&self, _text: &str, _sender: &str) -> Option<Problem> {
        None
    }

    /// Returns the names of the replicas, if they follow from the settings instead of being listed.
    fn derived_replicas(&self) -> Option<Vec<String>> {
        None
    }

    /// Returns the sets of derived replicas that have a name of their own.
    fn node_groups(&self) -> Vec<NodeGroup> {
        Vec::new()
    }

    /// Returns a replica with the default properties.
    fn standard_replica(&self) -> Replica {
        Replica::standard()
    }

    /// Returns the sentences that name the protocol's own mechanism behind an incident.
    fn mechanism(&self, _: &Circumstances<'_>) -> Sentences {
        Vec::new()
    }

    /// Returns the time that periodic repair takes to compare each replica with its peers, or
    /// `None` if there is no periodic repair.
    fn repair_round(&self, _: &Scenario) -> Option<Span> {
        None
    }

    /// Returns the picture that shows what a scenario is about, unless its measures suggest another.
    fn main_picture(&self, _: &Scenario) -> MainPicture {
        MainPicture::Messages
    }

    /// Returns the word that views show for a replica's role, if it differs from the usual one.
    fn role(&self, _replica: NodeId) -> Option<NodeRole> {
        None
    }

    /// Returns the configured replication topology at a given time since the start.
    fn wiring(&self, scenario: &Scenario, _at: Span) -> Wiring {
        Wiring::tree(scenario)
    }

    /// Tells the family that the file states the default value of `settle`.
    fn state_settle(&mut self) {}

    /// Describes the replicas that a write waits for under `leader`, such as `a majority`.
    fn awaited(&self, _: &Scenario, _leader: NodeId, _names: &[String]) -> Option<String> {
        None
    }

    /// Returns the parts of the cluster. By default, each partition is one.
    fn components(&self, scenario: &Scenario) -> Vec<Component> {
        Component::of_partitions(scenario, self.descriptor())
    }

    /// Returns the parts that run on replication protocols.
    fn replicated_parts(&self, _: &Scenario) -> Vec<seedbed_layers::Part> {
        Vec::new()
    }

    /// Returns the boxes in which views show a system that combines layers.
    fn outline(&self, _: &Scenario) -> Vec<layers::Outline> {
        Vec::new()
    }

    /// Returns the followers that replicate from other followers.
    fn upstreams(&self) -> &[Upstream] {
        &[]
    }

    /// Adds the settings that have no effect in `scenario`, whether or not the scenario file
    /// specifies them.
    fn unused_settings(&self, _scenario: &Scenario, _unused: &mut UnusedSettings) {}

    /// Returns the reason why a replica keeps its data even if its engine never syncs, if it does.
    fn why_engine_need_not_sync(&self, _replica: NodeId) -> Option<&'static str> {
        if self.harness().is_some() {
            Some("an outside program has its own storage")
        } else {
            self.descriptor()
                .is_layered
                .then_some("a group recovers from its replication log, which is always synced")
        }
    }

    /// Reads the settings from which [replicas are derived](Self::derived_replicas), before all
    /// others. Returns `false` if a replica may be missing because of an error.
    fn read_parts(&mut self, _: &mut Pass<'_>, _: &Protocols) -> bool {
        true
    }

    /// Writes the settings that [`read_parts`](Self::read_parts) reads.
    fn write_parts(&self, _: &mut text::Table, _: &Scenario) {}

    /// Reports the settings that name a client that does not exist. `root` is the whole file.
    fn check_clients(&self, _root: &reader::Table<'_>, _: &[Client]) {}

    /// Adds the contents of other files to the scenario `text` that these settings were read from.
    /// Returns `None` if it refers to no files.
    fn inline_files(&self, _text: &str) -> Option<String> {
        None
    }
}

impl Protocol {
    pub(crate) fn descriptor(&self) -> Descriptor {
        self.family().descriptor()
    }
}

impl Scenario {
    pub fn family(&self) -> &dyn Family {
        self.cluster.protocol.family()
    }

    pub fn descriptor(&self) -> Descriptor {
        self.family().descriptor()
    }
}
