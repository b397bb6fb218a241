//! Reads `[[service]]` tables, which define nodes that are neither replicas nor clients.
//!
//! A kind of service has an entry in [`kinds`], and a match arm in each of [`service_fields`],
//! [`conflicts`] and [`simplify`].

use std::mem::discriminant;

use seedbed_sim::Span;
use seedbed_single_leader::{ARBITER, Arbitration, Keep};
use seedbed_storage::settings::Safer;

use super::{Program, Protocol, chain, declared, single_leader};
use crate::file::fields::{Meanings, Pass, Scope, fields, form, meanings};
use crate::file::model::{Client, Cluster, Service, node_id};
use crate::file::names::{Named, Names};
use crate::file::node::{clock, declare_name};
use crate::file::reader::Table;

use crate::file::SERVICES_MAX;

pub use chain::Master;

/// The kind of a service, with its settings.
#[derive(Clone, Debug, PartialEq)]
pub enum ServiceKind {
    /// `arbiter`: monitors the leader, and appoints a new one if it stops responding.
    Arbiter(Arbitration),
    /// `master`: determines which replicas are in a chain.
    Master(Master),
    /// `token-store`: records the latest position that each user's devices have seen.
    TokenStore,
    /// `outside-store`: an external store to which the leader writes.
    OutsideStore {
        /// Whether the store rejects writes from a former leader.
        fencing: bool,
    },
}

impl ServiceKind {
    /// Returns whether the service appoints the leader.
    pub const fn appoints(&self) -> bool {
        matches!(self, Self::Arbiter(_))
    }

    /// Returns whether the service keeps copies of the replicas' values.
    pub const fn stores_values(&self) -> bool {
        matches!(self, Self::OutsideStore { .. })
    }

    /// Returns whether the service refuses messages with an older fencing token.
    pub const fn checks_tokens(&self) -> bool {
        matches!(self, Self::OutsideStore { fencing: true })
    }

    /// Returns the kind's name in scenario files.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Arbiter(_) => "arbiter",
            Self::Master(_) => "master",
            Self::TokenStore => "token-store",
            Self::OutsideStore { .. } => "outside-store",
        }
    }
}

/// Returns the kinds of service, with placeholders in their settings.
fn kinds() -> [ServiceKind; 4] {
    let (timeout, lease) = (Span::MAX, Span::ZERO);
    [
        ServiceKind::Arbiter(Arbitration::after(timeout)),
        ServiceKind::Master(Master { timeout, lease }),
        ServiceKind::TokenStore,
        ServiceKind::OutsideStore { fencing: false },
    ]
}

const MEANINGS: Meanings = meanings! {
    /// Watches the leader, and promotes another replica when it falls silent. It replaces an
    /// `election`. Several need an `arbiter_quorum`.
    "arbiter"
    /// Decides which replicas form a chain. It removes silent replicas and adds those that have
    /// caught up. In a partitioned cluster, it distributes the map and chooses moves.
    "master"
    /// Records how far each user's devices have seen, for `token` routing with `shared = true`.
    "token-store"
    /// A cache, an index or another database. The leader copies each write to it before answering
    /// the client. A step can name it as its `replica`. At most one, in a `single-leader` cluster
    /// that has no partitions and keeps its whole log.
    "outside-store"
};

/// Reads the services, whose node IDs directly follow those of the replicas.
pub(crate) fn read_services(
    root: &Table<'_>,
    scope: Scope<'_>,
    cluster: Option<&Cluster>,
    names: &mut Names,
) -> Vec<Service> {
    let mut services: Vec<Service> = Vec::new();
    for table in root.tables("service", "a service", SERVICES_MAX) {
        // An unreadable service keeps a placeholder, so that later nodes keep their IDs.
        let ((name, site, clock), [kind, ..]) = (Default::default(), kinds());
        let (pass, mut it) = (
            &mut Pass::reading(&table),
            Service {
                name,
                site,
                clock,
                kind,
            },
        );
        service_fields(pass, &mut it, scope.with(names));
        let id = node_id(scope.replicas.len() + services.len());
        let named = match it.kind {
            ServiceKind::OutsideStore { .. } => Named::OutsideStore(id),
            _ => Named::Service(id),
        };
        declare_name(pass, &it.name, named, names);
        names.settle(id, &it.site);
        let is_second = services
            .iter()
            .any(|other| discriminant(&other.kind) == discriminant(&it.kind));
        if let Some(cluster) = cluster {
            conflicts(&it, is_second, cluster, &|what, expected| {
                pass.fail("kind", &format!("declares {what}"), expected);
            });
        }
        pass.finish();
        services.push(it);
    }
    chain::check_master(root, cluster, &services);
    if let Some((value, cluster)) = root.declared("cluster").zip(cluster)
        && let Protocol::SingleLeader(settings) = &cluster.protocol
    {
        let numbered = (scope.replicas.len()..).map(node_id).zip(&services);
        let arbiters = numbered.filter_map(|(id, service)| service.kind.appoints().then_some(id));
        single_leader::check_needs(&value, settings, arbiters.collect());
    }
    services
}

pub(crate) fn service_fields(pass: &mut Pass<'_>, it: &mut Service, scope: Scope<'_>) {
    let kinds = form::variant(&kinds().map(|it| (it.name(), it)));
    fields!(pass, "service" {
        /// A unique name, which faults and links can refer to.
        name: form::name() => it.name, required: "a unique name";
        /// What the service does.
        kind: kinds.explained(MEANINGS).selector() => it.kind, safer: Safer::Never;
    });
    match &mut it.kind {
        _ if !pass.is_valid("kind") || scope.protocol.is_some_and(Protocol::needs_program) => {}
        ServiceKind::Arbiter(arbiter) => arbiter_fields(pass, arbiter, scope.protocol),
        ServiceKind::Master(master) => chain::master_fields(pass, master, scope.protocol),
        ServiceKind::TokenStore => {}
        ServiceKind::OutsideStore { fencing } => {
            fields!(pass, "service" {
                /// For an `outside-store`: whether it refuses writes from a former leader.
                fencing: form::flag().or(false) => *fencing, safer: Safer::Higher;
            });
        }
    }
    fields!(pass, "service" {
        /// The site that it is in.
        site: scope.site() => it.site;
        /// The error of its clocks.
        clock: clock() => it.clock, safer: Safer::Lower;
    });
}

fn arbiter_fields(pass: &mut Pass<'_>, it: &mut Arbitration, protocol: Option<&Protocol>) {
    declared::plain(pass, ARBITER, it, &Arbitration::after(Span::ZERO));
    if let Some(table) = pass.table() {
        table.required("timeout", "a duration, such as \"500ms\"");
    }
    let Some(Protocol::SingleLeader(settings)) = protocol else {
        return;
    };
    if settings.arbiter_quorum.is_some() {
        // These arbiters count from an unanswered ping, so any timeout is valid.
        for value in ARBITER[1..].iter().filter_map(|it| pass.given(it.name)) {
            value.out_of_place("arbiters with a quorum have only a `timeout`");
        }
        return;
    }
    if let Some(period) = settings.report_every {
        for (field, span) in [("lag_max", it.lag_max), ("timeout", Some(it.timeout))] {
            if span.is_some_and(|it| it <= period) {
                pass.fail(
                    field,
                    "is not longer than `report_every`",
                    "the time of several reports",
                );
            }
        }
        return;
    }
    for (field, span, reason) in [
        (
            "lag_max",
            it.lag_max,
            "because the leader reports its position once per heartbeat",
        ),
        (
            "timeout",
            Some(it.timeout),
            "so that one late heartbeat does not depose the leader",
        ),
    ] {
        if span.is_some_and(|it| it <= settings.heartbeat) {
            let expected = format!("several heartbeats, {reason}");
            pass.fail(field, "is not longer than a heartbeat", &expected);
        }
    }
}

/// Passes each way in which a service conflicts with its cluster to `refuse`, with the remedy.
fn conflicts(service: &Service, is_second: bool, cluster: &Cluster, refuse: &dyn Fn(&str, &str)) {
    use ServiceKind::{Arbiter, Master, OutsideStore, TokenStore};
    let (protocol, kind) = (&cluster.protocol, &service.kind);
    let settings = single_leader::settings_of(protocol);
    let has_quorum = settings.is_some_and(|settings| settings.arbiter_quorum.is_some());
    let votes = settings.is_some_and(|settings| settings.arbiters_vote);
    let unused = match (protocol, protocol.name()) {
        (_, name @ "leaderless") => Some(("there is no leader", name)),
        (_, name @ "multi-leader") => Some(("leaders never change", name)),
        (Protocol::Services(_), _) => {
            Some(("the system's own go under [cluster.services]", "`services`"))
        }
        (Protocol::External(_), name) => Some(("only built-in protocols use services", name)),
        _ => None,
    };
    if let Some((why, name)) = unused {
        let expected = format!("no [[service]] in a {name} cluster");
        return refuse(&format!("a service that is not used: {why}"), &expected);
    }
    if protocol.needs_program() {
        // The name of a program's store selects its behaviour.
        if !matches!(kind, OutsideStore { .. }) || !Program::SERVICES.contains(&&*service.name) {
            let names = crate::file::alternatives(Program::SERVICES);
            let expected = format!("an `outside-store` with the name {names}");
            refuse("a service that a program cannot use", &expected);
        }
        return;
    }
    match kind {
        _ if !is_second => {}
        Arbiter(_) if has_quorum || votes => {}
        Arbiter(_) => refuse(
            "a second arbiter",
            "only one arbiter, because two could disagree, or an `arbiter_quorum` in [cluster]",
        ),
        Master(_) => refuse(
            "a second master",
            "only one master, because two would form two chains",
        ),
        TokenStore => refuse(
            "a second token store",
            "only one, so that a user's clients find each other's tokens",
        ),
        OutsideStore { .. } => refuse("a second outside store", "only one outside store"),
    }
    match kind {
        _ if cluster.partitions.is_empty() => {}
        Arbiter(_) => refuse(
            "an arbiter, which appoints one leader for all replicas",
            "no [[partition]], or no arbiter: each partition has its own leader",
        ),
        OutsideStore { .. } => refuse(
            "an outside store, which supports only one leader",
            "no [[partition]], because each has its own leader",
        ),
        _ => {}
    }
    match (kind, protocol) {
        (Arbiter(_), Protocol::Partitioned(_)) => refuse(
            "an arbiter, but partitions have no leader to appoint",
            "a `master`",
        ),
        (Arbiter(_), Protocol::Chain(_)) => refuse(
            "an arbiter, but a chain has no leader to appoint",
            "a `master`",
        ),
        (Arbiter(_), Protocol::Tables(_)) => refuse(
            "an arbiter, which this protocol does not support",
            "`protocol = \"single-leader\"`, because with tables the leader never changes",
        ),
        (Arbiter(_), Protocol::SingleLeader(it)) if it.election.is_some() && !votes => refuse(
            "an arbiter, but the replicas elect their leader",
            "no `election` in [cluster], `arbiters_vote`, or no arbiter",
        ),
        (Arbiter(_), Protocol::SingleLeader(it)) if !it.upstreams.is_empty() => refuse(
            "an arbiter, but some replicas have a fixed upstream",
            "no `upstream` at a [[node]], or no arbiter",
        ),
        (Master(_), Protocol::SingleLeader(_)) => refuse(
            "a master, but the cluster is not a chain",
            "an `arbiter`, or `protocol = \"chain\"`",
        ),
        (OutsideStore { .. }, Protocol::SingleLeader(it))
            if it.retention.keep != Keep::Everything =>
        {
            refuse(
                "an outside store, which may need any entry of the log",
                "no `retention` in [cluster]",
            );
        }
        (Arbiter(_) | Master(_), _) | (_, Protocol::SingleLeader(_)) => {}
        (OutsideStore { .. }, _) => refuse(
            "an outside store, which this protocol does not write to",
            "the protocol `single-leader`",
        ),
        (TokenStore, _) => refuse(
            "a token store, but this protocol has no tokens",
            "the protocol `single-leader`",
        ),
    }
}

/// Checks that there is a token store if any client shares its tokens.
pub(crate) fn check_stores(root: &Table<'_>, services: &[Service], clients: &[Client]) {
    let shares = clients.iter().any(|client| client.routing.is_shared());
    if shares && !services.iter().any(|it| it.kind == ServiceKind::TokenStore) {
        root.report(
            |problem| problem.expected("a [[service]] of the kind `token-store`"),
            "clients share their tokens, but there is no token store",
        );
    }
}

/// Applies simplification `number` to a service. Larger simplifications have lower numbers. Returns
/// whether anything changed, or `None` if `number` is out of range.
pub fn simplify(kind: &mut ServiceKind, number: usize) -> Option<bool> {
    match kind {
        ServiceKind::Arbiter(arbiter) => {
            // Skip the timeout, which is essential and is not simplified.
            let setting = ARBITER.get(number + 1)?;
            Some(setting.take_over(arbiter, &Arbitration::after(arbiter.timeout)))
        }
        ServiceKind::Master(Master { timeout, lease }) if number == 0 => {
            let before = std::mem::replace(lease, Master::standard_lease(*timeout));
            Some(before != *lease)
        }
        _ => None,
    }
}
