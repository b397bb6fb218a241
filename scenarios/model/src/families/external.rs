//! Protocols that are defined in other crates.
//!
//! The list of families is closed, so one entry stands for all external protocols. That entry hides
//! a protocol's types behind a trait object, which reads the protocol's settings and starts its
//! clusters.

use std::any::Any;
use std::fmt::Debug;
use std::ops::RangeInclusive;
use std::panic::{RefUnwindSafe, UnwindSafe};

use seedbed_search::{Hazard, Invariant};
use seedbed_sim::Span;
use seedbed_storage::settings::Setting;

use super::wiring::Wiring;
use super::{Ability, Descriptor, Family, Protocol, declared};
use crate::cluster::{Hosted, NodeType};
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::Scenario;
use crate::file::{Protocols, REPLICAS_MAX};

/// The trait that lets scenario files use a protocol of your own.
///
/// Call `seedbed::cli::main_with` from your `main` to get the whole `seedbed` program for it. To
/// use it as a library, read a file with [`parse_among`](crate::file::parse_among) and run it like any
/// other scenario. The book's chapter "A protocol of your own" has a complete example.
pub trait ExternalProtocol: Hosted {
    /// The protocol's settings, or `()` if it has none.
    type Settings: Clone + Debug + Default + PartialEq + Send + Sync + UnwindSafe + RefUnwindSafe;

    /// The value of `protocol` in `[cluster]`.
    const NAME: &'static str;
    /// The shell command that starts your program. Printed commands begin with it.
    const PROGRAM: &'static str = "cargo run -q --";
    /// The range of replica counts that a file may specify.
    const REPLICAS: RangeInclusive<usize> = 1..=REPLICAS_MAX;
    /// The fields that the protocol adds to `[cluster]`. `Form::Structured` is not supported.
    const SETTINGS: &'static [Setting<Self::Settings>] = &[];
    /// The kinds of message that `[[message]]` and `crash-after-send` may name.
    const MESSAGE_KINDS: &'static [&'static str] = &[];
    /// The kinds of note that `crash-after-note` may name.
    const NOTE_KINDS: &'static [&'static str] = &[];

    /// The classes of faults that the protocol does not claim to tolerate, and that a hunt omits.
    const UNTOLERATED: &'static [Hazard] = &[];

    /// Returns the protocol's settings in `scenario`, for use in [`Hosted::configs`].
    ///
    /// # Panics
    /// Panics if the scenario was read for another protocol.
    fn settings(scenario: &Scenario) -> &Self::Settings {
        let settings = match &scenario.cluster.protocol {
            Protocol::External(external) => external.settings::<Self>(),
            _ => None,
        };
        settings.unwrap_or_else(|| panic!("the scenario was not read for `{}`", Self::NAME))
    }
}

/// An [`ExternalProtocol`] and its settings, as stored in a scenario.
pub struct External {
    pub(super) name: &'static str,
    pub(super) family: Box<dyn ErasedFamily>,
}

impl External {
    /// Returns the protocol `P` with its default settings.
    pub(crate) fn standard<P: ExternalProtocol>() -> Protocol {
        Protocol::External(Self {
            name: P::NAME,
            family: Box::new(FamilyOf::<P>(P::Settings::default())),
        })
    }

    fn settings<P: ExternalProtocol>(&self) -> Option<&P::Settings> {
        let family: &dyn Any = &*self.family;
        Some(&family.downcast_ref::<FamilyOf<P>>()?.0)
    }
}

impl Protocol {
    /// Returns the set of protocols with which a file that names this one can be read.
    pub(crate) fn protocols(&self) -> Protocols {
        match self {
            Self::External(external) => external.family.protocols(),
            Self::Program(settings) => settings.host.protocols.clone(),
            Self::Services(settings) => {
                Protocols::BUILT_IN.or_codecs(settings.schemas.first().and_then(|it| it.codecs))
            }
            _ => Protocols::BUILT_IN,
        }
    }

    /// Returns whether the nodes are Rust code from another crate.
    #[doc(hidden)]
    pub fn has_foreign_nodes(&self) -> bool {
        self.foreign_nodes().is_some()
    }

    /// Returns the nodes, if they are Rust code from another crate.
    #[doc(hidden)]
    pub fn foreign_nodes(&self) -> Option<NodeType> {
        match self {
            Self::External(external) => Some(external.family.node_type()),
            _ => None,
        }
    }

    /// Returns whether some of the protocol's parts run on replication protocols.
    #[doc(hidden)]
    pub fn is_layered(&self) -> bool {
        self.descriptor().is_layered
    }

    /// Returns whether a run needs an outside program. See [`Protocols::with_records`].
    pub fn needs_program(&self) -> bool {
        self.family().harness().is_some()
    }

    /// Returns the names of the programs that its real servers' commands begin with.
    pub fn server_programs(&self) -> Vec<String> {
        match self {
            Self::Program(settings) => settings.server_programs(),
            _ => Vec::new(),
        }
    }

    /// Lets crashes that a search adds to the run of an outside program act like those of a file.
    #[doc(hidden)]
    pub fn prepare_for_crashes(&mut self) {
        if let Self::Program(settings) = self {
            settings.prepare_for_crashes();
        }
    }

    /// Replaces the processes and the adapter of its real servers by those of `other`.
    #[doc(hidden)]
    pub fn copy_servers_from(&mut self, other: &Self) {
        if let (Self::Program(own), Self::Program(other)) = (self, other) {
            own.copy_servers_from(other);
        }
    }

    /// Returns the checks that every run of an outside program makes, or none for other protocols.
    pub fn program_checks(&self) -> Vec<&'static str> {
        self.family()
            .harness()
            .map_or(Vec::new(), super::Harness::check_names)
    }
}

impl Clone for External {
    fn clone(&self) -> Self {
        Self {
            name: self.name,
            family: self.family.boxed_clone(),
        }
    }
}

impl PartialEq for External {
    fn eq(&self, other: &Self) -> bool {
        self.family.equals(other)
    }
}

impl Debug for External {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple(self.name)
            .field(self.family.as_debug())
            .finish()
    }
}

/// The operations that depend on the protocol's types. The marker traits are the ones that a
/// [`Scenario`] implements when it uses any other protocol.
pub(super) trait ErasedFamily:
    Family + Any + Send + Sync + UnwindSafe + RefUnwindSafe
{
    fn node_type(&self) -> NodeType;
    fn protocols(&self) -> Protocols;
    fn boxed_clone(&self) -> Box<dyn ErasedFamily>;
    fn equals(&self, other: &External) -> bool;
    fn as_debug(&self) -> &dyn Debug;
}

struct FamilyOf<P: ExternalProtocol>(P::Settings);

impl<P: ExternalProtocol> ErasedFamily for FamilyOf<P> {
    fn node_type(&self) -> NodeType {
        NodeType::of::<P>()
    }

    fn protocols(&self) -> Protocols {
        Protocols::with::<P>()
    }

    fn boxed_clone(&self) -> Box<dyn ErasedFamily> {
        Box::new(Self(self.0.clone()))
    }

    fn equals(&self, other: &External) -> bool {
        other.settings::<P>() == Some(&self.0)
    }

    fn as_debug(&self) -> &dyn Debug {
        &self.0
    }
}

impl<P: ExternalProtocol> Family for FamilyOf<P> {
    fn descriptor(&self) -> Descriptor {
        Descriptor {
            // These features are used in requests, which the process can reject itself.
            abilities: &[Ability::DataTypes, Ability::CompareAndSet],
            why_not: |_| Some("only built-in protocols support it"),
            message_kinds: P::MESSAGE_KINDS,
            note_kinds: P::NOTE_KINDS,
            ..Descriptor::DEFAULT
        }
    }

    fn own_invariants(&self) -> Vec<&'static str> {
        let names = Vec::from_iter(P::invariants().iter().map(Invariant::name));
        for name in &names {
            let is_word = !name.is_empty()
                && name
                    .chars()
                    .all(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
            assert!(
                is_word && seedbed_checkers::checkers::invariants::includes(name),
                "the invariant {name:?} needs a name of letters, digits and hyphens that no guarantee has"
            );
        }
        names
    }

    fn tolerates(&self, hazard: Hazard) -> bool {
        !P::UNTOLERATED.contains(&hazard)
    }

    fn wiring(&self, scenario: &Scenario, _: Span) -> Wiring {
        Wiring::mesh(&scenario.groups().concat())
    }

    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        declared::plain(pass, P::SETTINGS, &mut self.0, &P::Settings::default());
        let count = members.scope.replicas.len();
        // A cluster without replicas has already been reported as an error.
        if count > 0 && !P::REPLICAS.contains(&count) {
            let expected = match P::REPLICAS.into_inner() {
                (min, max) if min == max => format!("exactly {min}"),
                (min, max) => format!("from {min} to {max}"),
            };
            let message = format!("`{}` does not support a replica count of {count}", P::NAME);
            pass.fail_table(&message, &expected);
        }
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let setting = P::SETTINGS.get(number)?;
        Some(setting.take_over(&mut self.0, &P::Settings::default()))
    }

    fn leave_out_sizes(&mut self) {}
}
