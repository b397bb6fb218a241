//! The page that lists the branches and compares the current branch with its baseline.

use seedbed_view::view::{ComparisonView, PairView, Trend};

use super::Document;
use crate::model::{Branches, Command, Lab, Model, Work};
use crate::text;
use crate::theme::Tint;

/// Writes the page. Its first links are the branches, in order.
pub(super) fn write(model: &Model, lab: &Lab, document: &mut Document) {
    let branches = &lab.branches;
    document.title = format!(
        "Branches at seed {} · ● current, ○ compared with",
        lab.view.seed
    );
    for index in 0..branches.all.len() {
        write_branch(branches, index, document);
    }
    let changes = branches.changes(branches.current);
    if changes.len() > 1
        || changes
            .iter()
            .any(|it| it.description != branches.current().name)
    {
        document.heading("Changes in this branch");
        for change in changes {
            document.hanging(("·  ", Tint::Dim), &change.description, Tint::Plain);
        }
    }
    for warning in lab.outcome.iter().flat_map(|it| &it.warnings) {
        document.hanging(("×  ", Tint::Doubtful), warning, Tint::Doubtful);
    }
    match (branches.baseline, &lab.comparison) {
        (Some(baseline), Some(comparison)) => {
            let names = [
                format!("○ {}", branches.all[baseline].name),
                format!("● {}", branches.current().name),
            ];
            write_comparison(comparison, &names, document);
        }
        (Some(_), None) => {
            document.heading(model.progress_of(Work::Comparison).unwrap_or_default());
        }
        (None, _) => document.heading("Change a setting or inject a fault to make a branch."),
    }
}

fn write_branch(branches: &Branches, index: usize, document: &mut Document) {
    let branch = &branches.all[index];
    let mark = match Some(index) {
        _ if index == branches.current => "● ",
        it if it == branches.baseline => "○ ",
        _ => "  ",
    };
    let name = match branch.parent() {
        Some(parent) if parent > 0 => format!("as {}, then {}", parent + 1, branch.name),
        _ => branch.name.clone(),
    };
    let (verdict, tint) = branch
        .anomalies
        .map_or((String::new(), Tint::Plain), |count| branch.verdict(count));
    let saved = branch
        .saved_as
        .as_ref()
        .map_or_else(String::new, |file| format!("  {file}"));
    let number = (index + 1).to_string();
    let name_width = document
        .width
        .saturating_sub(text::width(&verdict).max(18) + 6);
    document.line(&[
        (&format!("{number:3}"), Tint::Accent),
        (mark, Tint::Accent),
        (&text::left(&name, name_width.min(52)), Tint::Plain),
        (&format!(" {verdict}"), tint),
        (&saved, Tint::Dim),
    ]);
    document.link_from(document.lines.len() - 1, &number, Command::Switch(index));
}

fn write_comparison(comparison: &ComparisonView, names: &[String; 2], document: &mut Document) {
    let Some(difference) = &comparison.first_difference else {
        document.heading("The two runs have the same events.");
        return;
    };
    let (same, changed): (Vec<_>, Vec<_>) = comparison
        .guarantees
        .iter()
        .chain(&comparison.measures)
        .cloned()
        .partition(|pair| pair.trend == Trend::Same);
    write_table("Results", &changed, names, document);
    let caption = format!("First difference, at {}", difference.at);
    document.heading(&caption);
    document.link_from(
        document.lines.len() - 1,
        "",
        Command::ShowEvent(difference.event, caption),
    );
    write_table("", &comparison.events, names, document);
    write_table("Operations", &comparison.operations, names, document);
    write_table("Unchanged", &same, names, document);
}

/// Writes a two-column table. A table without a title lists events, and marks only the first event
/// that differs.
fn write_table(title: &str, pairs: &[PairView], names: &[String; 2], document: &mut Document) {
    let Some(label_width) = pairs.iter().map(|it| text::width(&it.label)).max() else {
        return;
    };
    let label_width = label_width.max(title.len()).min(document.width * 2 / 5 - 1) + 2;
    // Align the dividers of all tables.
    let right_side = document.width * 2 / 5;
    let side = document.width - right_side - 3 - label_width;
    if !title.is_empty() {
        document.line(&[]);
    }
    let header = format!(
        "{}{} │ {}",
        text::left(title, label_width),
        text::left(&names[0], side),
        names[1]
    );
    document.begin_section();
    document.line(&[(&header, Tint::Strong)]);
    let first_difference = pairs.iter().position(|it| it.trend != Trend::Same);
    for (index, pair) in pairs.iter().enumerate() {
        let (glyph, tint) = match pair.trend {
            Trend::Same => (" │ ", Tint::Dim),
            Trend::Different if title.is_empty() && Some(index) != first_difference => {
                (" │ ", Tint::Plain)
            }
            Trend::Different => (" ≠ ", Tint::Doubtful),
            Trend::Better => (" ✓ ", Tint::Good),
            Trend::Worse => (" ! ", Tint::Bad),
        };
        let left_tint = if matches!(pair.trend, Trend::Better | Trend::Worse) {
            Tint::Plain
        } else {
            tint
        };
        let columns = [
            (&pair.label, label_width - 2),
            (&pair.left, side),
            (&pair.right, right_side),
        ]
        .map(|(cell, width)| text::wrap(cell, width));
        let start = document.lines.len();
        for row in 0..columns.iter().map(Vec::len).max().unwrap_or(0) {
            let [label, left, right] = columns
                .each_ref()
                .map(|lines| lines.get(row).map_or("", String::as_str));
            document.line(&[
                (&text::left(label, label_width), left_tint),
                (&text::left(left, side), left_tint),
                (if row == 0 { glyph } else { " │ " }, tint),
                (right, tint),
            ]);
        }
        document.join_from(start);
    }
}
