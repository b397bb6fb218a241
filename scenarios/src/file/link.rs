//! The properties of a link, which `[network]` and each `[[link]]` can set.

use seedbed_sim::{Distribution, LinkKind, LinkSpec, Rate, Span};

use super::fields::{Fields, Form, fields, integer, positive_duration, word};
use super::network::{BYTES_MAX, QUEUE_BYTES, read_distribution, read_rate};
use super::reader::Table;
use super::reference::code;
use super::write::{distribution, text};

const KINDS: &[(&str, LinkKind)] = &[("fifo", LinkKind::Fifo), ("datagram", LinkKind::Datagram)];

/// The default time for which a reordered message is held back.
const REORDER_BY: Span = Span::from_millis(10);

/// Returns the default link, which is used if a file has no `[network]` table.
pub(super) fn standard() -> LinkSpec {
    LinkSpec::fifo(Distribution::fixed(Span::from_millis(1)).expect("within what is allowed"))
}

pub(super) fn link_fields() -> Fields<LinkSpec> {
    let chance = || integer(0..=1_000_000);
    fields!(LinkSpec {
        /// The one-way delay.
        delay: Form::new(read_distribution, distribution) => delay,
            values: "duration or distribution";
        /// The probability that a transmission is lost.
        loss_per_million: chance() => loss_per_million;
        /// How messages travel. `fifo`: a connection, which keeps messages in order and retransmits
        /// lost ones. `datagram`: independent messages.
        kind: word(KINDS) => kind;
        /// How long a connection waits before its first retransmission.
        retransmit_after: positive_duration() => retransmit_after;
        /// The probability that a message is held back.
        reorder_per_million: chance()
            => (|link| Some(link.impairments.reorder_per_million), set_reordering);
        /// How long a reordered message is held back.
        reorder_by: positive_duration()
            => (reorder_by, |link, by| link.impairments.reorder_by = by),
            default: code(&text::duration(REORDER_BY));
        /// The bandwidth. `unlimited`: a message never waits for the link.
        rate_bytes_per_second: bandwidth()
            => (|link| Some(link.impairments.rate.map(|it| it.bytes_per_second)), set_bandwidth),
            values: "integer or `unlimited`";
        /// How many bytes may wait for a link of limited bandwidth.
        queue_bytes: integer(0..=BYTES_MAX)
            => (|link| Some(link.impairments.rate?.queue_bytes), set_queue_bytes),
            default: code(&QUEUE_BYTES.to_string());
        /// The probability that a datagram arrives twice.
        duplicate_per_million: chance() => impairments.duplicate_per_million;
        /// The probability that a transmission is damaged.
        corrupt_per_million: chance() => impairments.corrupt_per_million;
        /// The probability that a message shares the fate of the previous one. Values such as
        /// 250000 and 750000 produce bursts.
        correlation_per_million: chance() => impairments.correlation_per_million;
    }, written_first: delay loss_per_million kind retransmit_after duplicate_per_million
        corrupt_per_million reorder_per_million correlation_per_million)
}

/// Reads a link that inherits from `base`.
pub(super) fn read(table: &Table<'_>, base: &LinkSpec) -> LinkSpec {
    let mut link = base.clone();
    link_fields().read(table, &mut link);
    if link.impairments.reorder_per_million == 0 {
        link.impairments.reorder_by = Span::ZERO;
        if let Some(value) = table.optional("reorder_by") {
            value.out_of_place("no message is held back: `reorder_per_million` is 0");
        }
    }
    if let (Some(value), None) = (table.optional("queue_bytes"), link.impairments.rate) {
        value.out_of_place("nothing waits: there is no `rate_bytes_per_second`");
    }
    link
}

fn reorder_by(link: &LinkSpec) -> Option<Span> {
    (link.impairments.reorder_per_million > 0).then_some(link.impairments.reorder_by)
}

fn set_reordering(link: &mut LinkSpec, per_million: u32) {
    link.impairments.reorder_by = reorder_by(link).unwrap_or(REORDER_BY);
    link.impairments.reorder_per_million = per_million;
}

/// Returns the form for a bandwidth in bytes per second, where `None` means `unlimited`.
fn bandwidth() -> Form<Option<u64>> {
    Form::new(
        |value| {
            if value.is_text() {
                return value.one_of(&[("unlimited", None)]);
            }
            read_rate(value).map(Some)
        },
        |rate| rate.map_or_else(|| text::quoted("unlimited"), |it| it.to_string()),
    )
}

fn set_bandwidth(link: &mut LinkSpec, bytes_per_second: Option<u64>) {
    let rate = &mut link.impairments.rate;
    let queue_bytes = rate.map_or(QUEUE_BYTES, |it| it.queue_bytes);
    *rate = bytes_per_second.map(|bytes_per_second| Rate {
        bytes_per_second,
        queue_bytes,
    });
}

fn set_queue_bytes(link: &mut LinkSpec, queue_bytes: u64) {
    if let Some(rate) = &mut link.impairments.rate {
        rate.queue_bytes = queue_bytes;
    }
}
