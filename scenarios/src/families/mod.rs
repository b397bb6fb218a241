//! The families of protocols: all that scenarios know of each, and the one list of them.
//!
//! A cluster runs one protocol. Scenario files, sessions, the second host, shrinking and warnings do the same for all of them, and
//! where protocols differ they ask the [`Family`]: what its settings are, which replica takes the writes, what it does not know. So
//! a new protocol is its folder here and one line of the list below; outside of this folder nobody names one.
//!
//! What only tests need has its condition behind its line. A family is proved by the tests that all families go through
//! (`tui/tests/program/families.rs`).
//!
//! ```text
//!   families! { single_leader, chain, tables, leaderless, multi_leader }
//!        ├─► Protocol         its settings, as a scenario holds them
//!        ├─► Family           what files, shrinking and warnings ask of it
//!        ├─► OnNodes          code that is generic over its nodes: other hosts
//!        └─► Nodes            how a session starts its cluster
//! ```
//!
//! - **Settings** are declared beside the protocol, [once](seedbed_protocols::settings), and read, written and put back to their
//!   defaults from there ([`declared`]). What takes more than a value to say has a reader and a writer in the family's folder.
//! - **Abilities** ([`Ability`]): a family lists the abilities that it has. A file that needs any other is refused, with a reason.
//! - **Unused settings** ([`unused`]): a setting that is valid but has no effect gets a warning, and the file still runs.
//! - **Services** ([`services`]): nodes that are neither replicas nor clients belong to a family too.
//! - **External protocols** ([`ExternalProtocol`]) are defined in other crates, and need no line in the list.

// The families are declared here and not by `families!`, because rustfmt does not look into macros.
mod chain;
#[cfg(feature = "echo")]
mod echo;
mod leaderless;
mod multi_leader;
mod single_leader;
mod tables;

mod ability;
pub(crate) mod bugs;
pub(crate) mod declared;
mod extended;
mod external;
mod milestones;
mod nodes;
pub(crate) mod recorders;
pub(crate) mod services;
pub(crate) mod statements;
pub(crate) mod unused;
mod wiring;

use seedbed_protocols::inspect::Role;
use seedbed_sim::{NodeId, Span};

use self::unused::UnusedSettings;
use self::wiring::Wiring;
use crate::cluster::{Hosted, NodeType};
use crate::file::cluster::Members;
use crate::file::model::{Replica, Scenario};
use crate::file::reader;
use crate::file::write::text;
use crate::history::SetMerge;

pub(crate) use ability::{Ability, who_can};
pub use chain::Settings as Chain;
pub use external::{External, ExternalProtocol};
pub use leaderless::Settings as Leaderless;
pub(crate) use leaderless::quorums_alone;
pub use multi_leader::Settings as MultiLeader;
pub use nodes::Nodes;
pub use seedbed_protocols::replication::single_leader::apply::{Apply, Order};
pub use seedbed_protocols::replication::single_leader::{
    Acknowledgement, Arbitration, Choice, Choose, CommitPoint, Guard, Guarded, Keep, Level,
    LongReads, Planted, Reads, Retention, Rewound, Routing, Setup, Switchover, Upstream, Wait,
};
pub use seedbed_protocols::replication::tables::LogKind;
pub use services::{Master, ServiceKind};
pub use single_leader::Settings as SingleLeader;
pub(crate) use statements::read_statements;
pub use tables::Settings as Tables;

/// The protocols that a file may name, each with its default settings.
pub(crate) type Catalog = [(&'static str, fn() -> Protocol)];

macro_rules! families {
    ($($(#[$about:meta])* $name:literal $variant:ident $module:ident $(if $cfg:meta)?,)+) => {
        /// A replication protocol and its settings.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Protocol {
            $($(#[$about])* $(#[cfg($cfg)])? $variant($module::Settings),)+
            /// A protocol that another crate defines, or a built-in one with settings that its own variant cannot hold.
            External(External),
        }

        /// The protocols as they are by default, by the names that files use.
        pub(crate) const CATALOG: &Catalog =
            &[$($(#[cfg($cfg)])? ($name, || Protocol::$variant($module::standard()))),+];

        const NODES: &[Nodes] = &[$($(#[cfg($cfg)])? Nodes {
            protocol: $name,
            node_type: NodeType::of::<$module::Node>(),
        }),+];

        impl Protocol {
            /// Its name in files.
            pub const fn name(&self) -> &'static str {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(_) => $name,)+
                    Self::External(external) => external.name,
                }
            }

            /// What there is to ask of it.
            pub(crate) fn family(&self) -> &dyn Family {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(settings) => settings,)+
                    Self::External(external) => &*external.family,
                }
            }

            /// The same, to be changed.
            pub(crate) fn family_mut(&mut self) -> &mut dyn Family {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(settings) => settings,)+
                    Self::External(external) => &mut *external.family,
                }
            }

            /// The kinds of its messages, by which files name them.
            pub fn message_kinds(&self) -> &'static [&'static str] {
                self.family().message_kinds()
            }

            /// The kinds of its notes, by which faults name them.
            pub fn note_kinds(&self) -> &'static [&'static str] {
                self.family().note_kinds()
            }

            /// Calls whoever is generic over nodes with those of this protocol.
            pub(crate) fn on_nodes<C: OnNodes>(&self, caller: C) -> C::Output {
                match self {
                    $($(#[cfg($cfg)])? Self::$variant(_) => caller.call::<$module::Node>(),)+
                    Self::External(external) => match external.family.built_in() {
                        Some(protocol) => protocol.on_nodes(caller),
                        None => caller.call_external(),
                    },
                }
            }
        }
    };
}

families! {
    /// `single-leader`: one replica takes the writes, and the others follow it.
    "single-leader" SingleLeader single_leader,
    /// `chain`: writes go from one replica to the next.
    "chain" Chain chain,
    /// `tables`: rows and statements, shipped from one leader as its log holds them.
    "tables" Tables tables,
    /// `leaderless`: every replica accepts writes, and quorums answer.
    "leaderless" Leaderless leaderless,
    /// `multi-leader`: several replicas accept writes, and send them to each other afterwards.
    "multi-leader" MultiLeader multi_leader,
    /// `echo`: for tests.
    "echo" Echo echo if feature = "echo",
}

/// Something that is generic over the nodes of a protocol.
pub(crate) trait OnNodes {
    /// What comes of it.
    type Output;

    /// Does it.
    fn call<P: Hosted>(self) -> Self::Output;

    /// Does it for a protocol whose node type this crate cannot name.
    fn call_external(self) -> Self::Output;
}

/// Returns the default name of a replica in a cluster that starts with a leader and followers.
fn leader_or_follower(index: usize) -> String {
    match index {
        0 => "leader".to_owned(),
        _ => format!("follower-{index}"),
    }
}

/// What a family of protocols brings to scenarios. It is implemented by its settings.
pub(crate) trait Family {
    /// The optional features that the protocol supports.
    fn abilities(&self) -> &'static [Ability];

    /// Explains why the protocol lacks an ability. By default, the refusal only names the ability.
    fn why_not(&self, _: Ability) -> Option<&'static str> {
        None
    }

    /// Parses a transaction, for families with [`Ability::Statements`]. Returns the keys or tables
    /// that it accesses; the history files the operation under the first.
    ///
    /// # Errors
    /// A noun phrase that describes the syntax error.
    fn transaction_keys(&self, _text: &str) -> Result<Vec<String>, String> {
        Ok(Vec::new())
    }

    /// The kinds of its messages, by which files name them.
    fn message_kinds(&self) -> &'static [&'static str];

    /// The kinds of its notes, by which faults name them.
    fn note_kinds(&self) -> &'static [&'static str];

    /// What replicas are called of which a file only says how many there are.
    fn numbered_name(&self, index: usize) -> String {
        format!("replica-{}", index + 1)
    }

    /// The replica that takes the writes at first.
    fn leader(&self) -> NodeId {
        NodeId(0)
    }

    /// The most replicas that a key has, which bounds the levels of requests; `None` without levels.
    fn copies_max(&self, _: &[Replica]) -> Option<u32> {
        None
    }

    /// Whether every replica of a key is meant to get each acknowledged write in the end. If not, a write is durable while some replica has it.
    fn promises_every_replica(&self) -> bool {
        true
    }

    /// How long periodic repair takes to compare each replica with its peers; `None` if there is no such repair.
    fn repair_round(&self, _: &Scenario) -> Option<Span> {
        None
    }

    /// Whether replicas choose another leader by themselves.
    fn elects(&self) -> bool {
        false
    }

    /// How replicas merge a concurrent insertion and removal in a set; `None` if updates take effect in real-time order.
    fn set_merge(&self) -> Option<SetMerge> {
        None
    }

    /// Why replicas can hold values that nobody wrote; `None`: they can't.
    fn makes_values(&self) -> Option<&'static str> {
        None
    }

    /// Whether two steps may write the same value to one key. Checks that need unique values then reach no verdict.
    fn allows_repeated_values(&self) -> bool {
        false
    }

    /// Whether anything waits for a majority of the replicas, or for all.
    fn counts_replicas(&self) -> bool {
        false
    }

    /// The part of a replica that is down and can't be asked; `None`: what it is as the scenario begins.
    fn role_when_down(&self) -> Option<Role> {
        None
    }

    /// Which replicas are configured to send writes to which, at a time since the start.
    fn wiring(&self, scenario: &Scenario, _at: Span) -> Wiring {
        Wiring::tree(scenario)
    }

    /// The kinds of messages that an idle cluster keeps sending. The live diagram hides them unless an operation caused them.
    fn periodic_kinds(&self) -> &'static [&'static str] {
        &["heartbeat"]
    }

    /// Which followers follow others.
    fn upstreams(&self) -> &[Upstream] {
        &[]
    }

    /// A setting that differs in `new` and that a running cluster cannot change, with the reason: `its …, because …`.
    fn fixed_setting(&self, _new: &Protocol) -> Option<&'static str> {
        None
    }

    /// Adds the settings that have no effect in `scenario`, whether or not its file gives them.
    fn unused_settings(&self, _scenario: &Scenario, _unused: &mut UnusedSettings) {}

    /// Reads the settings from `[cluster]`.
    fn read(&mut self, table: &reader::Table<'_>, members: &Members<'_, '_>);

    /// Reads the settings that this type cannot hold, after the others. If the file uses any, returns the protocol that replaces this one.
    fn read_extended(&self, _: &reader::Table<'_>, _: &Members<'_, '_>) -> Option<Protocol> {
        None
    }

    /// Writes those that are not as by default. `first` is the first replica that the file has.
    fn write(&self, table: &mut text::Table, scenario: &Scenario, first: NodeId);

    /// Makes something simpler, the greatest first: whether that changed anything; `None`: there are not so many things.
    fn simplify(&mut self, number: usize) -> Option<bool>;

    /// Leaves out of the settings what does not decide what the cluster promises: sizes, and how long things take.
    fn leave_out_sizes(&mut self);

    /// Forgets what it says of a replica that is to go.
    fn forget(&mut self, _: NodeId) {}
}
