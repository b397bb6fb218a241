//! The measures of services, stores and brokers.
//!
//! A sample that is named after a check counts its violations.

use super::catalog::millionths;
use super::samples::{commits, commits_per_second, count, share, time};
use super::{ProtocolMeasure, Samples, Unit};
use crate::measures::dataflow::{
    DECODING_ERROR, DERIVED_DATA, LOST_EFFECT, LOST_FIELD, LOST_MESSAGE, LOST_RECORD, LOST_UPDATE,
    REPEATED_EFFECT, STALE_CACHE,
};

/// The measures of a system of services.
pub const DATAFLOW_MEASURES: &[ProtocolMeasure] = &[
    count(
        "goodput",
        "acknowledged requests per second, in a run with a load",
        |it, history| commits_per_second(history).filter(|_| it.sum("load") > 0),
    )
    .counts("requests per second")
    .more_is_better()
    .ranked(),
    share(
        "error-rate",
        "the share of requests that were not acknowledged",
        |_, history| {
            let all = history.operation_count() as u64;
            millionths(all - commits(history), all)
        },
    )
    .of_any_protocol(|run| {
        let (served, begun) = run.begun_operations();
        millionths(begun - served, begun)
    })
    .hidden_at(0),
    share(
        "slo-attainment",
        "the share of requests that were acknowledged within the latency of the `slo`",
        |it, _| {
            let all = it.sum("slo-request");
            millionths(all - it.sum("slo-miss"), all)
        },
    )
    .more_is_better(),
    share(
        "error-budget-used",
        "requests that missed the `slo`, relative to the number that it allows",
        |it, _| millionths(it.sum("slo-miss") * 1_000_000, it.sum("slo-millionths")),
    ),
    time(
        "recovery-time",
        "the time from the end of the last fault or other trigger until goodput was normal, if it ever was",
        |it, _| it.sum_if_any("recovery-time"),
    )
    .showing_zero()
    .ranked(),
    ProtocolMeasure::new(
        Unit::Ratio,
        "load-amplification",
        "attempts per call, including retries and hedges",
        |it, _| {
            let (all, extra) = (it.sum("attempt"), it.sum("retry") + it.sum("hedge"));
            millionths(all, all.saturating_sub(extra))
        },
    )
    .counts("attempts per call")
    .hidden_at(1000),
    count("retries", "attempts that followed a failed one", |it, _| {
        Some(it.sum("retry"))
    })
    .without_direction()
    .hidden_at(0),
    count("hedges", "second copies of slow requests", |it, _| {
        Some(it.sum("hedge"))
    })
    .without_direction()
    .hidden_at(0),
    count(
        "rejected",
        "requests that a node refused without doing their work",
        |it, _| Some(it.sum("rejection")),
    )
    .hidden_at(0),
    share(
        "wasted-work",
        "the highest share of an instance's work that went to requests whose callers had given up, if all clocks are right",
        // An instance compares the deadline of its caller with its own clock.
        |it, _| {
            it.highest_share("late-work", "work")
                .filter(|_| it.sum("wrong-clock") == 0)
        },
    )
    .hidden_at(0),
    time(
        "mean-wait",
        "the mean time that a request waited for a worker",
        |it, _| it.sum("wait").checked_div(it.sum("handled")),
    )
    .hidden_at(0),
    share(
        "wait-probability",
        "the share of requests that had to wait for a worker",
        |it, _| millionths(it.sum("waited"), it.sum("handled")),
    )
    .hidden_at(0),
    count(
        "handled-requests",
        "requests and messages that instances ran",
        |it, _| Some(it.sum("handled")),
    )
    .without_direction(),
    count(
        "lost-fields",
        "times that a record lost a field or was misread",
        |it, _| it.sum_if_any(LOST_FIELD),
    )
    .hidden_at(0),
    count(
        "decoding-errors",
        "times that a record could not be decoded",
        |it, _| it.sum_if_any(DECODING_ERROR),
    )
    .hidden_at(0),
    count(
        "effects",
        "times that a store applied an effect",
        |it, _| Some(it.sum("effect")),
    )
    .without_direction()
    .hidden_at(0),
    count(
        "repeated-effects",
        "effects that were applied more than once",
        |it, _| it.sum_if_any(REPEATED_EFFECT),
    )
    .hidden_at(0),
    count(
        "surplus-effects",
        "times that a store applied an effect that it had already applied",
        |it, _| Some(it.sum("surplus-effect")),
    )
    .without_direction()
    .hidden_at(0),
    count(
        "lost-effects",
        "effects that acknowledged requests promised, and that are lost",
        |it, _| it.sum_if_any(LOST_EFFECT),
    )
    .hidden_at(0),
    count(
        "lost-records",
        "writes of acknowledged requests that a store or an instance lost",
        |it, _| it.sum_if_any(LOST_RECORD),
    )
    .hidden_at(0),
    count(
        "lost-messages",
        "messages of acknowledged requests that were never handled",
        |it, _| it.sum_if_any(LOST_MESSAGE),
    )
    .hidden_at(0),
    count(
        "unfinished-requests",
        "requests whose work was dropped, skipped, half done or left at a broker",
        |it, _| it.sum_if_any("unfinished"),
    )
    .hidden_at(0),
    count(
        "overwritten-updates",
        "acknowledged updates that a request overwrote without having read them",
        |it, _| it.sum_if_any(LOST_UPDATE),
    )
    .hidden_at(0),
    count(
        "stale-cache-entries",
        "records that a cache kept after they had been replaced",
        |it, _| it.sum_if_any(STALE_CACHE),
    )
    .hidden_at(0),
    time(
        "cache-staleness",
        "the longest time after an update at which a cache served the record that it replaced",
        |it, _| it.sum_if_any("staleness").map(|_| it.max("staleness")),
    )
    .hidden_at(0),
    count(
        "deduplicated",
        "effects that a store skipped because it knew their idempotency keys",
        |it, _| Some(it.sum("duplicate")),
    )
    .without_direction()
    .hidden_at(0),
    count(
        "redeliveries",
        "messages that a broker took back from an instance, or went back over in a rebalance",
        |it, _| Some(it.sum("redelivery")),
    )
    .without_direction()
    .hidden_at(0),
    count(
        "dead-letters",
        "messages that a broker gave up on",
        |it, _| Some(it.sum("dead-letter")),
    )
    .hidden_at(0),
    count(
        "max-lag",
        "the most messages by which a consumer was behind",
        |it, _| Some(it.max("lag")),
    )
    .counts("messages")
    .hidden_at(0),
    time(
        "max-delivery-delay",
        "the longest time from publishing a message until a consumer finished it",
        |it, _| it.sum_if_any("delivery").map(|_| it.max("delivery")),
    ),
    count(
        "rebalances",
        "times that a log divided its partitions among a group",
        |it, _| Some(it.sum("rebalance")),
    )
    .without_direction()
    .hidden_at(0),
    time(
        "instance-time",
        "the total time for which the instances behind balancers were switched on",
        |it, _| instance_time(it),
    ),
    count(
        "peak-instances",
        "the most instances that one balancer had switched on",
        |it, _| Some(it.max("instances")).filter(|it| *it > 0),
    ),
    share(
        "cache-hit-rate",
        "the share of the reads of caches that found a record",
        |it, _| millionths(it.sum("cache-hit"), it.sum("cache-read")),
    )
    .more_is_better(),
    count(
        "disagreements",
        "records and totals that end up different from their source",
        |it, _| it.sum_if_any(DERIVED_DATA),
    )
    .hidden_at(0),
];

fn instance_time(samples: &Samples) -> Option<u64> {
    // A balancer reports neither its own downtime nor the time after its last probe.
    let fleets = samples.last_with_sum("fleet-size", "fleet-time");
    let rest = fleets.map(|(size, reported)| {
        size.saturating_mul(samples.max("run-time").saturating_sub(reported))
    });
    Some(rest.fold(samples.sum_if_any("instance-time")?, u64::saturating_add))
}
