//! Reads and writes the log retention setting, as in `{ keep = "slots", at_most_bytes = 65536,
//! segment_bytes = 16384 }`.

use seedbed_protocols::replication::single_leader::{Keep, Retention};

use crate::file::engine::ENTRIES_MAX;
use crate::file::reader::{Table, Value};
use crate::file::write::{inline, text};

/// The minimum size of a log segment. A smaller segment has no room for an entry.
const SEGMENT_BYTES_MIN: u64 = 256;

/// The maximum configurable size of a log or a log segment, in bytes.
const BYTES_MAX: u64 = 1 << 40;

#[derive(Clone, Copy, PartialEq, Eq)]
enum KeepName {
    Everything,
    Slots,
    Entries,
    Bytes,
}

const KEEPS: &[(&str, KeepName)] = &[
    ("everything", KeepName::Everything),
    ("slots", KeepName::Slots),
    ("entries", KeepName::Entries),
    ("bytes", KeepName::Bytes),
];

/// Returns the name that scenario files use for a retention rule.
fn keep_name(keep: Keep) -> &'static str {
    match keep {
        Keep::Everything => "everything",
        Keep::Slots { .. } => "slots",
        Keep::Entries(_) => "entries",
        Keep::Bytes(_) => "bytes",
    }
}

/// Reads a retention setting.
pub(super) fn read(value: &Value<'_>) -> Option<Retention> {
    let table = value.table("a retention")?;
    let name = table.kind("keep", KEEPS)?;
    let keep = read_keep(&table, name);
    let standard = Retention::default().segment_bytes;
    let segment_bytes = match name {
        KeepName::Everything => standard,
        _ => table.or("segment_bytes", standard, |value| {
            value.integer(SEGMENT_BYTES_MIN..=BYTES_MAX)
        }),
    };
    table.finish();
    Some(Retention {
        keep: keep?,
        segment_bytes,
    })
}

fn read_keep(table: &Table<'_>, name: KeepName) -> Option<Keep> {
    let count = |shape, max| {
        let count = table.required("count", shape);
        count.and_then(|value| value.integer(0..=max))
    };
    Some(match name {
        KeepName::Everything => Keep::Everything,
        KeepName::Slots => Keep::Slots {
            at_most_bytes: table.or("at_most_bytes", None, |value| {
                value.integer(1..=BYTES_MAX).map(Some)
            }),
        },
        KeepName::Entries => Keep::Entries(count("how many of the latest entries", ENTRIES_MAX)?),
        KeepName::Bytes => Keep::Bytes(count("how many of the latest bytes", BYTES_MAX)?),
    })
}

/// Formats a retention setting for a scenario file.
pub(super) fn written(retention: &Retention) -> String {
    let Retention {
        keep,
        segment_bytes,
    } = retention;
    let mut fields = vec![("keep", text::quoted(keep_name(*keep)))];
    match keep {
        Keep::Everything
        | Keep::Slots {
            at_most_bytes: None,
        } => {}
        Keep::Slots {
            at_most_bytes: Some(most),
        } => fields.push(("at_most_bytes", most.to_string())),
        Keep::Entries(count) | Keep::Bytes(count) => fields.push(("count", count.to_string())),
    }
    if *segment_bytes != Retention::default().segment_bytes {
        fields.push(("segment_bytes", segment_bytes.to_string()));
    }
    inline(&fields)
}
