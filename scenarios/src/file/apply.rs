//! Reads the settings for how followers apply durable log entries, as in
//! `apply = { takes = "2ms", workers = 4 }` or `{ delay = "1h" }`. The settings also control what
//! happens during a long read, as in `{ long_reads = "hold-apply" }` or
//! `{ long_reads = { cancel_after = "1s" } }`.

use seedbed_sim::Span;

use super::fields::{Fields, Form, duration, fields, integer, word};
use super::model::{Apply, LongReads, Order};
use super::reader::Value;
use super::write::{inline, text};

/// The maximum number of apply workers.
const WORKERS_MAX: u32 = 1_024;

/// The apply orders, by their names in scenario files.
const ORDERS: &[(&str, Order)] = &[("log", Order::Log), ("done", Order::Done)];

/// The long-read policies that are written as a single word, by their names in scenario files.
const LONG_READS: &[(&str, LongReads)] = &[
    ("snapshot", LongReads::Snapshot),
    ("hold-apply", LongReads::HoldApply),
];

pub(super) fn apply_fields() -> Fields<Apply> {
    fields!(Apply {
        /// A deliberate delay before each change is applied. Not allowed with elections.
        delay: duration() => delay;
        /// The mean time to apply one change.
        takes: duration() => takes;
        /// How many changes are applied in parallel.
        workers: integer(1..=WORKERS_MAX) => workers;
        /// When applied changes become visible. `log`: in the order of the log. `done`: as each is
        /// done, so that a reader can see a change but not the one before it. `done` is not allowed
        /// with elections.
        order: word(ORDERS) => order;
        /// What the follower does during a long read. `snapshot`: keeps old versions for the
        /// reader. `hold-apply`: applies nothing.
        long_reads: Form::new(read_long_reads, write_long_reads) => long_reads;
    })
}

/// Reads an `apply` table, taking any omitted fields from `standard`.
pub(super) fn read(value: &Value<'_>, standard: Apply) -> Option<Apply> {
    let table = value.table("how entries are applied")?;
    let mut apply = standard;
    apply_fields().read(&table, &mut apply);
    if apply.delay > Span::ZERO && apply.long_reads != LongReads::Snapshot {
        table.report(
            |problem| problem.expected("no `delay`, or `long_reads = \"snapshot\"`"),
            "a follower with a `delay` cannot also pause for long reads",
        );
    }
    table.finish();
    Some(apply)
}

fn read_long_reads(value: &Value<'_>) -> Option<LongReads> {
    if !value.is_table() {
        return value.one_of(LONG_READS);
    }
    let table = value.table("what becomes of long reads")?;
    let patience = table.required("cancel_after", "how long the log waits, such as \"1s\"");
    let patience = patience.and_then(|value| value.duration());
    table.finish();
    patience.map(LongReads::CancelAfter)
}

fn write_long_reads(long_reads: &LongReads) -> String {
    match long_reads {
        LongReads::CancelAfter(patience) => inline(&[("cancel_after", text::duration(*patience))]),
        word => text::quoted(text::word_for(LONG_READS, *word)),
    }
}
