//! Compares one cost of several engines on one scale. Each bar is divided by what the cost is spent
//! on, and the line below it gives the reason.

use seedbed_text::words::plural;
use seedbed_view::view::engine_run::Aspect;
use seedbed_view::view::{InsideView, LsmWork, PartKind, ShapeView, TreeWork, Work, bytes};

use super::{Engines, quotient, times};
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// One engine's cost.
struct Cost {
    shares: Vec<Share>,
    /// The number by which the shares are divided, so that they fit the scale of the other engines.
    per: u64,
    total: String,
    reason: String,
}

/// A part of a bar.
#[derive(Clone, Copy)]
struct Share {
    words: &'static str,
    hue: Option<u8>,
    amount: u64,
}

const fn share(words: &'static str, hue: Option<u8>, amount: u64) -> Share {
    Share { words, hue, amount }
}

impl Cost {
    fn length(&self) -> f64 {
        self.shares.iter().map(|share| share.amount).sum::<u64>() as f64 / self.per.max(1) as f64
    }
}

/// Draws the comparison at the top of the canvas, and returns the first line that it left free.
pub(super) fn draw(canvas: &mut Canvas<'_>, engines: &Engines<'_>) -> i32 {
    let (heading, costs) = costs(engines);
    if costs.iter().all(Option::is_none) {
        return 0;
    }
    canvas.text(point(0, 0), heading, Tint::Dim);
    let names = engines.stores.iter().map(|store| width(&store.name) + 2);
    let left = names.max().unwrap_or(0).min(canvas.width / 3);
    let totals = costs.iter().flatten().map(|cost| width(&cost.total) + 1);
    let columns = (canvas.width - left - totals.max().unwrap_or(0)).max(0);
    let longest = costs.iter().flatten().map(Cost::length).fold(0.0, f64::max);
    // A gap separates the bars, if that leaves room for the structures of one or two engines.
    let count = costs.len() as i32;
    let below = if count > 2 { 0 } else { 12 };
    let pitch = ((canvas.height - below) / count).clamp(2, 3);

    let (mut y, mut named, mut unnamed) = (1, vec![""], Vec::new());
    for (store, cost) in engines.stores.iter().zip(&costs) {
        canvas.text(
            point(0, y),
            &text::fit(&store.name, left as usize),
            Tint::Strong,
        );
        let Some(cost) = cost else {
            let words = match store.inside {
                Some(_) => "nothing to measure yet".to_owned(),
                None => engines.absence(store),
            };
            canvas.text(point(left, y), &words, Tint::Dim);
            y += pitch;
            continue;
        };
        let scale = f64::from(columns) / (longest * cost.per.max(1) as f64);
        let (mut x, mut sum) = (left, 0);
        for share in cost.shares.iter().filter(|share| share.amount > 0) {
            sum += share.amount;
            let end = (left + (sum as f64 * scale).round() as i32).max(left + 1);
            canvas.band(point(x, y), end - x, share.hue);
            if end - x >= width(share.words) + 2 {
                canvas.text(point(x + 1, y), share.words, Ink::OnBand(share.hue));
                named.push(share.words);
            } else if end > x {
                unnamed.push(*share);
            }
            x = end;
        }
        canvas.text(point(x + 1, y), &cost.total, Tint::Strong);
        canvas.text(point(left, y + 1), &cost.reason, Tint::Plain);
        y += pitch;
    }
    // The legend names the shares that are too short for their words.
    let (mut x, y) = (left, y - pitch + 2);
    for share in unnamed {
        if !named.contains(&share.words) {
            canvas.band(point(x, y), 2, share.hue);
            x += canvas.text(point(x + 3, y), share.words, Tint::Dim) + 5;
            named.push(share.words);
        }
    }
    y + 1 + i32::from(x > left)
}

/// Returns the heading and each engine's cost. If no engine has the aspect yet, they compare their writes.
fn costs(engines: &Engines<'_>) -> (&'static str, Vec<Option<Cost>>) {
    let insides = || engines.stores.iter().map(|store| store.inside.as_ref());
    let all = |cost: &dyn Fn(&InsideView) -> Option<Cost>| {
        Vec::from_iter(insides().map(|inside| cost(inside?)))
    };
    let (heading, costs) = match engines.aspect {
        Aspect::Space => ("Bytes kept on disk", all(&space)),
        Aspect::Reads => (
            "What an average read does with the sorted runs",
            all(&reads),
        ),
        Aspect::Runs => (
            "Sorted runs, each of which a read may have to check",
            all(&runs),
        ),
        Aspect::Restart => ("Time to restart after the crash", all(&restart)),
        // The structures show the fill themselves.
        Aspect::Fill => return ("", Vec::new()),
        Aspect::Writes | Aspect::Waits | Aspect::TornPages => ("", Vec::new()),
    };
    if costs.iter().any(Option::is_some) {
        return (heading, costs);
    }
    let are_all_lsm = insides()
        .flatten()
        .all(|inside| matches!(inside.work, Work::Lsm(_)));
    let costs = all(&|inside| writes(inside, are_all_lsm));
    ("Bytes written to disk for each byte of rows", costs)
}

/// Returns the write amplification. LSM trees differ from each other in their merges, and from other
/// engines in their flushes.
fn writes(inside: &InsideView, are_all_lsm: bool) -> Option<Cost> {
    let written = inside.write.bytes;
    let (shares, reason) = match inside.work {
        Work::Memory => (Vec::new(), "has no files".to_owned()),
        Work::Log | Work::Segments { .. } => (
            vec![share("log", None, written)],
            "appends each write".to_owned(),
        ),
        Work::Lsm(lsm) => {
            let logged = written.saturating_sub(lsm.flushed_bytes + lsm.merged_bytes);
            let shares = vec![
                share("log", None, logged),
                share("flushes", Some(3), lsm.flushed_bytes),
                share("rewritten by merges", Some(1), lsm.merged_bytes),
            ];
            (shares, lsm_writes(lsm, are_all_lsm))
        }
        Work::Tree(tree) => {
            let logged = tree.logged_bytes.unwrap_or(0);
            let log = if tree.has_images {
                share("log, with page images", Some(2), logged)
            } else {
                share("log", None, logged)
            };
            let (page, row) = (bytes(tree.page_bytes), bytes(tree.row_bytes));
            let reason = format!("writes whole pages of {page} to change rows of {row}");
            (
                vec![log, share("whole pages", Some(0), written - logged)],
                reason,
            )
        }
    };
    Some(Cost {
        shares,
        per: inside.write.per_bytes.filter(|per| *per > 0)?,
        total: times(inside.write),
        reason,
    })
}

fn lsm_writes(lsm: LsmWork, are_all_lsm: bool) -> String {
    let merges = plural(lsm.merges, "merge");
    match lsm.flushed_bytes.checked_div(lsm.flushes) {
        None => "collects rows in memory".to_owned(),
        Some(size) if lsm.merges == 0 || !are_all_lsm => {
            format!(
                "collects rows in memory, and writes {} of them at once",
                bytes(size)
            )
        }
        _ if lsm.is_levelled => {
            format!("{merges}: it keeps merging small pieces into the next level")
        }
        _ => format!("{merges}: it waits for whole runs of similar size"),
    }
}

fn space(inside: &InsideView) -> Option<Cost> {
    let (stored, written) = (inside.space.bytes, bytes(inside.write.bytes));
    let (mut shares, mut reason) = (
        vec![share("files", Some(0), stored)],
        format!("wrote {written}"),
    );
    if let (Work::Segments { has_merged }, ShapeView::Bars(bars)) = (inside.work, &inside.shape) {
        let parts = || bars.rows.iter().flat_map(|row| &row.parts);
        let records: u64 = parts().map(|part| part.size).sum();
        let dead = parts().filter(|part| part.kind == PartKind::Dead);
        let dead = dead.map(|part| part.size).sum();
        shares = vec![
            share("live records", Some(0), records - dead),
            share("overwritten or deleted records", None, dead),
            share("headers", Some(3), stored.saturating_sub(records)),
        ];
        reason += if has_merged {
            "; merges copy live records, and drop the rest"
        } else {
            "; without a merge, every old record stays"
        };
    }
    Some(Cost {
        shares,
        per: 1,
        total: bytes(stored),
        reason,
    })
}

fn reads(inside: &InsideView) -> Option<Cost> {
    let Work::Lsm(lsm @ LsmWork { reads: 1.., .. }) = inside.work else {
        return None;
    };
    let reason = if lsm.has_filters {
        "asks each run's Bloom filter first, which is in memory"
    } else {
        "has no filters, so only a block shows that a key is absent"
    };
    Some(Cost {
        shares: vec![
            share("reads a block from disk", Some(1), lsm.block_reads),
            share(
                "skips the run: its filter says no",
                None,
                lsm.skipped_tables,
            ),
        ],
        per: lsm.reads,
        total: format!("{} blocks", quotient(lsm.block_reads, lsm.reads)),
        reason: reason.to_owned(),
    })
}

fn runs(inside: &InsideView) -> Option<Cost> {
    let Work::Lsm(lsm) = inside.work else {
        return None;
    };
    let reason = match (lsm.merges, lsm.stalls) {
        (0, _) => "has not merged, and each flush adds a run".to_owned(),
        (_, 0) => "merges in the background, and no write waits".to_owned(),
        // A limit that the flushes cannot have reached explains nothing.
        _ if lsm.runs_limit > lsm.flushes => "merges, and makes writes wait for flushes".to_owned(),
        _ => format!(
            "makes writes wait for merges, to stay within {}",
            plural(lsm.runs_limit, "run")
        ),
    };
    // Alternating colours show the single runs.
    let run = |number: u64| share("", Some([0, 3][number as usize % 2]), 1);
    Some(Cost {
        shares: (0..lsm.runs).map(run).collect(),
        per: 1,
        total: plural(lsm.runs, "run"),
        reason,
    })
}

fn restart(inside: &InsideView) -> Option<Cost> {
    let restart = inside.restart?;
    let read = bytes(restart.read_bytes);
    let reason = match inside.work {
        Work::Memory => format!(
            "replays {} from the replication log",
            plural(restart.replayed, "entry")
        ),
        Work::Log => format!("reads {read}: its whole log"),
        Work::Segments { .. } => format!("reads {read}: its segments or their hints"),
        Work::Lsm(_) => format!("reads {read}: its list of tables, and the memtable's log"),
        Work::Tree(TreeWork {
            logged_bytes: None, ..
        }) => format!("reads {read}: the pointer to its last root"),
        Work::Tree(tree) if tree.has_images => {
            format!("reads {read}: its redo log, with images of whole pages")
        }
        Work::Tree(_) => format!("reads {read}: its redo log, and the pages that it changes"),
    };
    Some(Cost {
        shares: vec![share("", Some(0), restart.took.as_nanos())],
        per: 1,
        total: text::short(restart.took),
        reason,
    })
}
