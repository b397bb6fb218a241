//! A multi-leader cluster whose file uses [`Extensions`]. See
//! [`families::extended`](crate::families::extended).

use seedbed_base::settings::Setting;
use seedbed_multi_leader::{Conflicts, EXTENSIONS, Extensions, SETTINGS, Settings};

use crate::families::extended::{self, Extension};
use crate::families::{Protocol, declared};
use crate::file::cluster::Members;
use crate::file::fields::Pass;

pub(super) type Extended = extended::Extended<Extensions>;

impl Extension for Extensions {
    type Base = Settings;

    const SETTINGS: &'static [Setting<Self>] = EXTENSIONS;
    const BASE_SIMPLIFICATIONS: usize = SETTINGS.len();

    fn standard() -> Protocol {
        Protocol::MultiLeader(super::standard())
    }

    fn base(protocol: &Protocol) -> Option<&Settings> {
        match protocol {
            Protocol::MultiLeader(settings) => Some(settings),
            _ => None,
        }
    }

    fn fixed_setting(&self, old: &Settings, new: &Protocol) -> Option<&'static str> {
        let (new, new_extensions) = Extended::parts(new)?;
        if old.follows != new.follows {
            Some("which replicas lead, because each leader numbers its own writes")
        } else if old.conflicts != new.conflicts
            || self.revision_trees != new_extensions.revision_trees
            || old.clock != new.clock
            || old.texts != new.texts
            || old.counters != new.counters
            || old.sets != new.sets
        {
            Some("how it resolves conflicts, because stored versions follow the old rule")
        } else if self.evicts(old) != new_extensions.evicts(new) {
            Some("whether it evicts leaders, because only such a cluster stores its grants")
        } else {
            None
        }
    }

    fn fields(&mut self, base: &Settings, pass: &mut Pass<'_>, _: &Members<'_>) {
        declared::plain(pass, EXTENSIONS, self, &Self::default());
        if let Some(value) = pass.given("revision_trees")
            && self.revision_trees
            && base.conflicts != Conflicts::Siblings
        {
            value.out_of_place("it needs `conflicts = \"siblings\"`");
        }
    }
}
