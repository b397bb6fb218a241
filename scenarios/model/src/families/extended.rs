//! A built-in protocol with extra settings that do not fit in its usual settings type.
//!
//! [`Protocol`] and the protocols' settings are public types that callers match on and construct,
//! so they cannot be extended. A cluster whose file uses additional settings is therefore stored in
//! the opaque variant [`Protocol::External`]. It runs the same nodes as any other cluster of its
//! protocol, on every host.

use std::any::Any;
use std::borrow::Cow;
use std::fmt::Debug;
use std::panic::{RefUnwindSafe, UnwindSafe};

use seedbed_base::settings::Setting;
use seedbed_sim::NodeId;

use super::additions::Additions;
use super::external::ErasedFamily;
use super::{Configuration, External, Family, Protocol};
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::Replica;

/// Plain data that a scenario can hold.
pub(super) trait Data: Clone + Debug + PartialEq + Send + Sync + 'static {}

impl<T: Clone + Debug + PartialEq + Send + Sync + 'static> Data for T {}

/// The additional settings of a protocol. The default value means that the file specifies none.
pub(super) trait Extension: Data + Default {
    /// The protocol's own settings.
    type Base: Family + Configuration + Data;

    /// The declarations of the additional settings.
    const SETTINGS: &'static [Setting<Self>];
    /// The number of simplifications that [`Configuration::simplify`] offers for the base settings.
    const BASE_SIMPLIFICATIONS: usize;

    /// Returns the protocol with its default settings.
    fn standard() -> Protocol;

    /// Returns the settings stored in the protocol's own variant of [`Protocol`].
    fn base(protocol: &Protocol) -> Option<&Self::Base>;

    /// See [`Configuration::fixed_setting`]. This method also covers the base settings.
    fn fixed_setting(&self, base: &Self::Base, new: &Protocol) -> Option<&'static str>;

    /// Declares the additional settings.
    fn fields(&mut self, base: &Self::Base, pass: &mut Pass<'_>, members: &Members<'_>);

    /// See [`Configuration::copies_max`].
    fn copies_max(&self, base: &Self::Base, replicas: &[Replica]) -> Option<u32> {
        base.copies_max(replicas)
    }

    /// See [`Configuration::forget`].
    fn forget(&mut self, _: NodeId) {}
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Extended<E: Extension> {
    pub(super) settings: E::Base,
    pub(super) extensions: E,
    additions: Additions,
}

// Settings are never modified through a shared reference. The compiler cannot verify this only
// because a conflict handler can be a closure.
impl<E: Extension> UnwindSafe for Extended<E> {}
impl<E: Extension> RefUnwindSafe for Extended<E> {}

impl<E: Extension> Extended<E> {
    fn of(external: &External) -> Option<&Self> {
        let family: &dyn Any = &*external.family;
        family.downcast_ref()
    }

    /// Reads the additional settings. If the file has any, returns the extended protocol.
    pub(super) fn read(
        base: &E::Base,
        pass: &mut Pass<'_>,
        members: &Members<'_>,
    ) -> Option<Protocol> {
        let mut it = Self::new(base);
        it.extensions.fields(base, pass, members);
        it.additions.fields(pass);
        (it.extensions != E::default() || it.additions != Additions::default())
            .then(|| it.into_protocol())
    }

    /// Returns `base` with no additional settings yet.
    pub(super) fn new(base: &E::Base) -> Self {
        Self {
            settings: base.clone(),
            extensions: E::default(),
            additions: Additions::default(),
        }
    }

    pub(super) fn into_protocol(self) -> Protocol {
        Protocol::External(External {
            name: E::standard().name(),
            family: Box::new(self),
        })
    }

    /// Returns the settings and extensions of a protocol, if it is the protocol that `E` extends.
    pub(super) fn parts(protocol: &Protocol) -> Option<(&E::Base, Cow<'_, E>)> {
        match protocol {
            Protocol::External(external) => {
                let extended = Self::of(external)?;
                Some((&extended.settings, Cow::Borrowed(&extended.extensions)))
            }
            _ => Some((E::base(protocol)?, Cow::Owned(E::default()))),
        }
    }
}

impl<E: Extension> ErasedFamily for Extended<E> {
    fn base(&self) -> &dyn Family {
        &self.settings
    }

    fn base_mut(&mut self) -> &mut dyn Family {
        &mut self.settings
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

    fn additions(&self) -> Option<&Additions> {
        Some(&self.additions)
    }

    fn additions_mut(&mut self) -> Option<&mut Additions> {
        Some(&mut self.additions)
    }

    fn built_in(&self) -> Option<Protocol> {
        Some(E::standard())
    }
}

impl<E: Extension> Configuration for Extended<E> {
    fn fields(&mut self, pass: &mut Pass<'_>, members: &Members<'_>) {
        self.settings.fields(pass, members);
        self.extensions.fields(&self.settings, pass, members);
        self.additions.fields(pass);
    }

    fn copies_max(&self, replicas: &[Replica]) -> Option<u32> {
        self.extensions.copies_max(&self.settings, replicas)
    }

    fn fixed_setting(&self, new: &Protocol) -> Option<&'static str> {
        self.extensions.fixed_setting(&self.settings, new)
    }

    fn simplify(&mut self, number: usize) -> Option<bool> {
        let Some(number) = number.checked_sub(E::BASE_SIMPLIFICATIONS) else {
            return self.settings.simplify(number);
        };
        Some(
            E::SETTINGS
                .get(number)?
                .take_over(&mut self.extensions, &E::default()),
        )
    }

    fn leave_out_sizes(&mut self) {
        self.settings.leave_out_sizes();
    }

    fn forget(&mut self, node: NodeId) {
        self.settings.forget(node);
        self.extensions.forget(node);
        self.additions.forget(node);
    }
}
