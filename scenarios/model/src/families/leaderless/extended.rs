//! A leaderless cluster whose file uses [`Extensions`]. See
//! [`families::extended`](crate::families::extended).

use std::borrow::Cow;

use seedbed_base::settings::Setting;
use seedbed_leaderless::{EXTENSIONS, Extensions, SETTINGS, Timestamps};
use seedbed_sim::NodeId;

use super::{Settings, fields};
use crate::families::Protocol;
use crate::families::extended::{self, Extension};
use crate::file::cluster::Members;
use crate::file::fields::Pass;
use crate::file::model::{Replica, Scenario};

pub(super) type Extended = extended::Extended<Extensions>;

/// Returns the settings and extensions of a protocol, if it is leaderless.
pub(super) fn parts(protocol: &Protocol) -> Option<(&Settings, Cow<'_, Extensions>)> {
    Extended::parts(protocol)
}

impl Scenario {
    /// Returns whether the timestamp of a write comes from its client's clock.
    #[doc(hidden)]
    pub fn has_client_timestamps(&self) -> bool {
        parts(&self.cluster.protocol).is_some_and(|(_, it)| it.timestamps == Timestamps::Client)
    }
}

impl Extension for Extensions {
    type Base = Settings;

    const SETTINGS: &'static [Setting<Self>] = EXTENSIONS;
    const BASE_SIMPLIFICATIONS: usize = SETTINGS.len();

    fn standard() -> Protocol {
        Protocol::Leaderless(super::standard())
    }

    fn base(protocol: &Protocol) -> Option<&Settings> {
        match protocol {
            Protocol::Leaderless(settings) => Some(settings),
            _ => None,
        }
    }

    fn fixed_setting(&self, base: &Settings, new: &Protocol) -> Option<&'static str> {
        super::fixed_setting(base, self, new)
    }

    fn fields(&mut self, base: &Settings, pass: &mut Pass<'_>, members: &Members<'_>) {
        fields::extension_fields(pass, self, base, members.scope);
    }

    fn copies_max(&self, base: &Settings, replicas: &[Replica]) -> Option<u32> {
        Some(super::copies_max(base, self, replicas))
    }

    fn forget(&mut self, node: NodeId) {
        self.repairs.retain(|it| it.node != Some(node));
        self.cleanups.retain(|it| it.node != Some(node));
    }
}
