//! The measures that an answer quotes, grouped so that those on one scale can be compared.

use seedbed_checkers::bounds::{MeasureEntry, Subject};
use seedbed_session::directions::amount_text;

/// Quoted figures that share a scale.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FigureGroup {
    /// The name of the first figure's measure.
    pub measure: &'static str,
    /// What the figures measure, in plain words. It can be cut at a comma.
    pub about: &'static str,
    /// The figures, in the order of the answer.
    pub figures: Vec<QuotedFigure>,
}

/// A measure of the whole run that an answer quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuotedFigure {
    /// What tells it from the other figures of its group, such as a replica's name. May be empty.
    pub label: String,
    /// The value, in the measure's unit.
    pub number: u64,
    /// The value as the answer writes it.
    pub text: String,
}

/// Adds a figure to the group of its measure. All percentiles of latency form one group.
pub(super) fn add(groups: &mut Vec<FigureGroup>, entry: &MeasureEntry, of: &Subject, number: u64) {
    let mut label = match of {
        Subject::Run => String::new(),
        Subject::Replica(name) => name.clone(),
        Subject::Operations {
            function,
            load,
            site,
        } => {
            let function = function.map(|function| format!("{function}s"));
            load.clone()
                .or(site.clone())
                .or(function)
                .unwrap_or_default()
        }
    };
    // A remark in parentheses says which engines have the measure.
    let about = entry.about.split(" (").next().unwrap_or_default();
    let mut about = about.trim_start_matches("its ");
    if let Some(statistic) = entry.name.strip_prefix("latency-") {
        let statistic = match statistic {
            "p50" => "median",
            "max" => "slowest",
            _ => about
                .trim_start_matches("the ")
                .trim_end_matches(" latency")
                .trim_end_matches(" of"),
        };
        let colon = if label.is_empty() { "" } else { ", " };
        (label, about) = (format!("{label}{colon}{statistic}"), "response time");
    }
    let figure = QuotedFigure {
        label,
        number,
        text: amount_text(entry, number),
    };
    match groups.iter_mut().find(|group| group.about == about) {
        Some(group) if group.figures.contains(&figure) => {}
        Some(group) => group.figures.push(figure),
        None => groups.push(FigureGroup {
            measure: entry.name,
            about,
            figures: vec![figure],
        }),
    }
}
