//! The optional features of protocols, and the refusal of a file that needs a missing one.

use super::{CATALOG, Family, Protocol};

/// What not every family can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ability {
    /// Clients say where they read.
    Routing,
    /// And may have a [guard](Guard).
    Guards,
    /// Each replica has some of the keys.
    Partitions,
    /// A follower follows another.
    Upstreams,
    /// A replica may be kept from leading.
    MayLead,
    /// Followers apply late, or side by side.
    LateApply,
    /// A read may take a replica long.
    LongReads,
    /// The store gives numbers to keys.
    Numbers,
    /// Operations can be transactions on several keys or tables.
    Statements,
    /// Keys may hold counters, sets and lists.
    DataTypes,
    /// Requests say how many replicas must answer.
    Levels,
    /// A write can depend on what the key holds.
    CompareAndSet,
}

impl Ability {
    const fn default_refusal(self) -> &'static str {
        match self {
            Self::Routing => "the protocol does not support routing",
            Self::Guards => "the protocol does not support guarded reads",
            Self::Partitions => "the protocol does not support partitions",
            Self::Upstreams => "the protocol does not support cascading replication",
            Self::MayLead => "the protocol does not support `may_lead`",
            Self::LateApply => "the protocol does not support delayed or parallel apply",
            Self::LongReads => "the protocol does not support long reads",
            Self::Numbers => "the protocol does not support numbered keys",
            Self::Statements => "the protocol does not support transactions",
            Self::DataTypes => "the protocol does not support counters, sets or lists",
            Self::Levels => "the protocol does not support consistency levels",
            Self::CompareAndSet => "the protocol does not support compare-and-set",
        }
    }
}

impl dyn Family + '_ {
    /// Returns the reason why the family lacks an ability, or `None` if it has the ability.
    pub(crate) fn refuses(&self, ability: Ability) -> Option<&'static str> {
        (!self.abilities().contains(&ability))
            .then(|| self.why_not(ability).unwrap_or(ability.default_refusal()))
    }
}

/// Which protocols can do it, for people: `` `single-leader` ``, `` `a` or `b` ``.
pub(crate) fn who_can(ability: Ability) -> String {
    let can = |standard: &fn() -> Protocol| standard().family().refuses(ability).is_none();
    let able = CATALOG.iter().filter(|(_, standard)| can(standard));
    let names: Vec<String> = able.map(|(name, _)| format!("`{name}`")).collect();
    names.join(" or ")
}
