//! A leaderless cluster whose file uses [`Extensions`].
//!
//! [`Protocol`] and [`Settings`] are public types that callers match and construct, so neither can grow. A scenario therefore holds such a
//! cluster in the opaque variant [`Protocol::External`]. It runs the same nodes as any other leaderless cluster, on every host.

use std::any::Any;
use std::borrow::Cow;
use std::fmt::Debug;

use seedbed_protocols::inspect::Role;
use seedbed_protocols::replication::leaderless::{EXTENSIONS, Extensions, SETTINGS};
use seedbed_sim::{NodeId, Span};

use super::{Node, Settings, extensions};
use crate::families::external::ErasedFamily;
use crate::families::unused::UnusedSettings;
use crate::families::wiring::Wiring;
use crate::families::{Ability, External, Family, OnNodes, Placement, Protocol, Upstream};
use crate::file::cluster::Members;
use crate::file::model::{Replica, Scenario};
use crate::file::reader::Table;
use crate::file::write::text;
use crate::session::{Opening, Session};

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Extended {
    pub(super) settings: Settings,
    pub(super) extensions: Extensions,
}

impl Extended {
    fn of(external: &External) -> Option<&Self> {
        let family: &dyn Any = &*external.family;
        family.downcast_ref()
    }

    pub(super) fn into_protocol(self) -> Protocol {
        Protocol::External(External {
            name: "leaderless",
            family: Box::new(self),
        })
    }
}

/// The settings and extensions of a protocol, if it is leaderless.
pub(super) fn parts(protocol: &Protocol) -> Option<(&Settings, Cow<'_, Extensions>)> {
    match protocol {
        Protocol::Leaderless(settings) => Some((settings, Cow::Owned(Extensions::default()))),
        Protocol::External(external) => {
            let extended = Extended::of(external)?;
            Some((&extended.settings, Cow::Borrowed(&extended.extensions)))
        }
        _ => None,
    }
}

impl ErasedFamily for Extended {
    fn open(&self, opening: Opening<'_>) -> Box<dyn Session> {
        opening.call::<Node>()
    }

    fn boxed_clone(&self) -> Box<dyn ErasedFamily> {
        Box::new(self.clone())
    }

    fn equals(&self, other: &External) -> bool {
        Self::of(other) == Some(self)
    }

    fn as_debug(&self) -> &dyn Debug {
        self
    }

    fn built_in(&self) -> Option<Protocol> {
        Some(Protocol::Leaderless(super::standard()))
    }
}

/// Implements methods of [`Family`] by those of the settings. Where these get a scenario, they find the extensions in it.
macro_rules! delegate {
    ($(fn $name:ident($($argument:ident: $type:ty),*) $(-> $result:ty)?;)*) => {
        $(fn $name(&self, $($argument: $type),*) $(-> $result)? {
            Family::$name(&self.settings, $($argument),*)
        })*
    };
}

// A new method of `Family` must be delegated too, even if it has a default.
#[warn(clippy::missing_trait_methods)]
impl Family for Extended {
    delegate! {
        fn refuses(ability: Ability) -> Option<&'static str>;
        fn message_kinds() -> &'static [&'static str];
        fn note_kinds() -> &'static [&'static str];
        fn numbered_name(index: usize) -> String;
        fn leader() -> NodeId;
        fn placement(scenario: &Scenario) -> Option<Placement>;
        fn placement_at(scenario: &Scenario, at: Span) -> Option<Placement>;
        fn repair_round(scenario: &Scenario) -> Option<Span>;
        fn promises_every_replica() -> bool;
        fn elects() -> bool;
        fn makes_values() -> Option<&'static str>;
        fn allows_repeated_values() -> bool;
        fn unused_settings(scenario: &Scenario, unused: &mut UnusedSettings);
        fn counts_replicas() -> bool;
        fn role_when_down() -> Option<Role>;
        fn wiring(scenario: &Scenario, at: Span) -> Wiring;
        fn periodic_kinds() -> &'static [&'static str];
        fn upstreams() -> &[Upstream];
        fn read_extended(table: &Table<'_>, members: &Members<'_, '_>) -> Option<Protocol>;
    }

    fn copies_max(&self, replicas: &[Replica]) -> Option<u32> {
        Some(super::copies_max(&self.settings, &self.extensions, replicas))
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        super::fixed_setting(&self.settings, &self.extensions, new)
    }

    fn read(&mut self, table: &Table<'_>, members: &Members<'_, '_>) {
        self.settings.read(table, members);
    }

    fn write(&self, table: &mut text::Table, scenario: &Scenario, first: NodeId) {
        self.settings.write(table, scenario, first);
        extensions::write(&self.extensions, table, scenario);
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let Some(number) = number.checked_sub(SETTINGS.len()) else {
            return self.settings.simplify(number);
        };
        Some(EXTENSIONS.get(number)?.take_over(&mut self.extensions, &Extensions::default()))
    }

    fn leave_out_sizes(&mut self) {
        self.settings.leave_out_sizes();
    }

    fn forget(&mut self, node: NodeId) {
        self.settings.forget(node);
        self.extensions.repairs.retain(|it| it.node != Some(node));
        self.extensions.cleanups.retain(|it| it.node != Some(node));
    }
}
