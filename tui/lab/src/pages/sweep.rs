//! The page that shows a running sweep of the current branch.

use seedbed_view::view::{GuaranteeCountView, HistogramView, SweepView, bars};

use super::Document;
use crate::model::{Command, Lab, Model, Work};
use crate::text;
use crate::theme::Tint;

pub(super) fn write(model: &Model, lab: &Lab, filter: &str, document: &mut Document) {
    document.title = format!("Sweep · {}", lab.branches.current().name);
    let Some(sweep) = &lab.sweep else {
        return;
    };
    let state = match model.progress_of(Work::Sweep) {
        Some(_) => "running",
        None if sweep.finished < sweep.seeds => "stopped",
        None => "done",
    };
    document.line(&[
        (
            &meter(sweep.finished, sweep.seeds, document.width / 3),
            Tint::Accent,
        ),
        (
            &format!(" {} of {} seeds, {state}", sweep.finished, sweep.seeds),
            Tint::Strong,
        ),
    ]);
    // The page lists only a few seeds, but the user can search for any seed.
    if let Ok(seed) = filter.trim_start_matches("seed").trim().parse() {
        document.link(
            "",
            &format!("Open seed {seed}"),
            Tint::Plain,
            Command::Seed(seed),
        );
    }
    if sweep.finished == 0 {
        return;
    }
    write_failures(sweep, document);
    if !sweep.histograms.is_empty() {
        document.heading("Seeds by value, from lowest to highest");
    }
    let (constant, varying): (Vec<_>, Vec<_>) =
        sweep.histograms.iter().partition(|it| it.min == it.max);
    for histogram in varying.into_iter().chain(constant) {
        write_histogram(histogram, document);
    }
    let (held, unchecked): (Vec<_>, Vec<_>) = (sweep.guarantees.iter())
        .filter(|it| it.violated == 0)
        .partition(|it| it.judged == sweep.finished);
    if !held.is_empty() {
        let names = Vec::from_iter(held.iter().map(|it| &*it.name));
        document.heading("Never violated");
        document.hanging(("✓  ", Tint::Good), &names.join(", "), Tint::Plain);
    }
    if !unchecked.is_empty() {
        document.heading("Not checked at every seed");
    }
    for it in unchecked {
        let text = format!(
            "{}, checked at {} of {}",
            it.name, it.judged, sweep.finished
        );
        document.hanging(("?  ", Tint::Doubtful), &text, Tint::Plain);
    }
}

fn write_failures(sweep: &SweepView, document: &mut Document) {
    if sweep.failing == 0 {
        let mut counts = sweep.guarantees.iter().map(|it| it.judged);
        let (text, tint) = if counts.clone().all(|it| it == 0) {
            ("? Nothing was checked.", Tint::Doubtful)
        } else if counts.any(|it| it < sweep.finished) {
            (
                "? No seed has violated a guarantee, but not all were checked.",
                Tint::Doubtful,
            )
        } else {
            ("✓ No seed has violated a guarantee.", Tint::Good)
        };
        document.paragraph(text, tint);
        return;
    }
    document.heading(&format!(
        "Violations, at {} of {} seeds",
        sweep.failing, sweep.finished
    ));
    for guarantee in &sweep.guarantees {
        write_guarantee(guarantee, document);
    }
    document.heading("The shortest failing seeds");
    for (number, run) in (1_u8..).zip(&sweep.shortest) {
        document.line(&[
            (&format!("{number:<3}"), Tint::Accent),
            (
                &format!("seed {:<6} {} events  ", run.seed, run.events),
                Tint::Plain,
            ),
            (&run.violated.join(", "), Tint::Dim),
        ]);
        document.link_from(
            document.lines.len() - 1,
            &number.to_string(),
            Command::Seed(run.seed),
        );
    }
}

fn write_guarantee(guarantee: &GuaranteeCountView, document: &mut Document) {
    let Some(seed) = guarantee.shortest_seed else {
        return;
    };
    document.line(&[
        ("!  ", Tint::Bad),
        (&text::left(&guarantee.name, 33), Tint::Plain),
        (
            &meter(guarantee.violated, guarantee.judged, document.width / 6),
            Tint::Bad,
        ),
        (
            &format!(" {:>4} of {}", guarantee.violated, guarantee.judged),
            Tint::Plain,
        ),
        (&format!("  seed {seed}"), Tint::Dim),
    ]);
    document.link_from(document.lines.len() - 1, "", Command::Seed(seed));
}

fn write_histogram(histogram: &HistogramView, document: &mut Document) {
    let label = format!(
        "{}{} ",
        text::left(&histogram.measure, 22),
        text::right(&histogram.min, 13)
    );
    if histogram.min == histogram.max {
        document.line(&[(&label, Tint::Plain), ("at every seed", Tint::Dim)]);
        return;
    }
    let most = histogram.bins.iter().copied().max().unwrap_or(0);
    let bin_width = (document.width.saturating_sub(50) / histogram.bins.len()).clamp(1, 3);
    let bar = |count: &u64| match count {
        0 => "·".repeat(bin_width),
        _ => bars::stacked_cell(*count, most, 0, 1).repeat(bin_width),
    };
    document.line(&[
        (&label, Tint::Plain),
        (
            &histogram.bins.iter().map(bar).collect::<String>(),
            Tint::Accent,
        ),
        (&format!(" {}", histogram.max), Tint::Plain),
    ]);
}

fn meter(part: u64, whole: u64, columns: usize) -> String {
    let filled = (part * columns as u64).div_ceil(whole.max(1)) as usize;
    "■".repeat(filled) + &"·".repeat(columns.saturating_sub(filled))
}
