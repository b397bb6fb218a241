//! The changes that may make a check hold. Reruns decide which of them do.

use seedbed_ordered::SortSlice;
use seedbed_protocols::services::Settings;
use seedbed_sim::Instant;

use super::audit::CONVERGENCE;
use crate::checkers::dataflow::{
    DECODING_ERROR, DERIVED_DATA, LOST_EFFECT, LOST_FIELD, LOST_MESSAGE, LOST_RECORD, LOST_UPDATE,
    RECOVERY, REPEATED_EFFECT, REUSED_OFFSET, STALE_CACHE, STALE_READ, STUCK_CONSUMER,
};
use crate::families::Protocol;

/// A field of a part, and a TOML value.
type Cure = (&'static str, &'static str);

const OVERLOAD: [Cure; 4] = [
    ("drop_expired", "true"),
    ("queue_order", "\"lifo\""),
    ("retries", "0"),
    ("breaker_open", "\"1s\""),
];

/// See [`Checks::cures`](crate::families::checks::Checks::cures). Only the parts that a change would
/// affect are listed.
pub(super) fn for_check(settings: &Settings, check: &str) -> Vec<Vec<(String, &'static str)>> {
    // Applies a cure to each part of a kind that meets a condition.
    macro_rules! each {
        ($table:ident, $cure:expr, $is_affected:expr) => {{
            let (field, value): Cure = $cure;
            let path = |name| format!("{}.{name}.{field}", stringify!($table));
            let parts = settings.$table.iter().filter($is_affected);
            Vec::from_iter(parts.map(|it| (path(&it.name), value)))
        }};
    }
    let rolls_out = settings.services.iter().any(|it| !it.rollouts.is_empty());
    let mut cures = match check {
        LOST_FIELD | DECODING_ERROR => vec![
            each!(services, ("unknown_fields", "\"keep\""), |it| {
                check == LOST_FIELD && it.schema.is_some()
            }),
            each!(schemas, ("strict", "false"), |it| it.is_strict),
            each!(schemas, ("registry", "\"full-transitive\""), |_| rolls_out),
        ],
        LOST_EFFECT | LOST_MESSAGE => vec![
            each!(consumers, ("acknowledge", "\"after\""), |it| it
                .acknowledges_early),
            each!(brokers, ("durable", "true"), |it| !it.is_durable),
            each!(brokers, ("retention", "\"30d\""), |_| true),
        ],
        REPEATED_EFFECT => vec![each!(stores, ("idempotency_keys", "\"24h\""), |_| true)],
        LOST_UPDATE | STALE_CACHE | CONVERGENCE => {
            vec![each!(services, ("actors", "true"), |it| it
                .mailbox
                .is_none())]
        }
        STUCK_CONSUMER => vec![each!(consumers, ("max_deliveries", "3"), |it| {
            it.max_deliveries.is_none()
        })],
        RECOVERY => Vec::from(OVERLOAD.map(|cure| each!(services, cure, |_| true))),
        _ => Vec::new(),
    };
    if matches!(
        check,
        LOST_EFFECT | LOST_MESSAGE | REUSED_OFFSET | DERIVED_DATA
    ) {
        cures.push(each!(brokers, ("acks", "\"all\""), |it| it
            .in_sync
            .confirms_early));
        cures.push(each!(brokers, ("unclean_election", "false"), |it| it
            .in_sync
            .is_unclean));
    }
    if matches!(
        check,
        LOST_RECORD | LOST_MESSAGE | LOST_UPDATE | STALE_CACHE | STALE_READ | DERIVED_DATA
    ) {
        for cure in [
            ("routing", "\"leader\""),
            ("acknowledgement", "\"majority\""),
        ] {
            cures.push(each!(stores, cure, |it| it
                .cluster
                .as_ref()
                .is_some_and(|it| it.has_log)));
        }
        cures.push(each!(stores, ("idempotency_keys", "\"24h\""), |it| it
            .total
            .is_some()
            && it.cluster.is_none()));
    }
    if check == LOST_UPDATE && settings.stores.iter().any(|it| it.lease.is_some()) {
        cures.insert(
            0,
            each!(stores, ("fencing", "true"), |it| it.cluster.is_none()
                && it.lease.is_none()),
        );
    }
    if check == RECOVERY {
        let stores = settings.stores.iter().enumerate();
        let unleased =
            stores.filter(|(index, it)| settings.has_locks(*index) && it.lease.is_none());
        let leases = unleased.map(|(_, it)| (format!("stores.{}.lease", it.name), "\"1s\""));
        cures.insert(0, leases.collect());
    }
    cures.retain(|it| !it.is_empty());
    cures
}

/// See [`Checks::without_events`](crate::families::checks::Checks::without_events).
pub(super) fn without_rollouts(settings: &Settings, time: Instant) -> Vec<(String, Protocol)> {
    let mut all = Vec::new();
    for (index, service) in settings.services.iter().enumerate() {
        let rollouts = service.rollouts.iter().enumerate();
        for (number, rollout) in rollouts.filter(|(_, it)| Instant::ZERO + it.at <= time) {
            // Removing the last rollout could remove the balancer and renumber the nodes.
            let mut without = settings.clone();
            without.services[index].rollouts[number].instances = Some(0);
            let name = format!("the rollout of {} at {}", service.name, rollout.at);
            all.push((rollout.at, name, Protocol::Services(without)));
        }
    }
    all.order_by_key(|(at, ..)| std::cmp::Reverse(*at));
    Vec::from_iter(all.into_iter().map(|(_, name, without)| (name, without)))
}
