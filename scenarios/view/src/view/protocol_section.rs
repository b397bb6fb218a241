//! Sections with a general kind: a table, a graph or a chart.
//!
//! The lab (`tui/src/panels/sections.rs`), the report (`report/sections.rs`) and pictures (`draw/sections/`) draw each kind, and know no
//! section by name. `session/sections/` explains where sections come from.

use seedbed_sim::{EventId, Instant};

use super::{GraphView, SectionView, TableCell, TableView};

/// Something that only some families of protocols have, such as quorums, conflicts or a ring.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProtocolSection {
    /// What it is, in a word or two: `Quorums`.
    pub title: String,
    /// The main facts, the most important first, separated by ` · `. May be empty.
    pub summary: String,
    /// Its contents.
    pub kind: SectionKind,
    /// The marks that the contents may use, each with its meaning.
    pub legend: &'static [(&'static str, &'static str)],
    /// Remarks, such as what the contents leave out.
    pub notes: Vec<String>,
    /// Whether it lists events of the run, rather than the state at one moment.
    pub is_history: bool,
    /// Whether a report includes it.
    pub is_reported: bool,
}

/// The contents of a section.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SectionKind {
    /// Rows and columns of text.
    Table(TableView),
    /// Items, and which came from which.
    Graph(GraphView),
    /// Rows of boxes along one axis, with facts below them.
    Chart(SectionView),
}

/// A moment that is worth a look although it is no anomaly, such as a stale answer or a repair.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct HighlightView {
    /// When it happened.
    pub at: Instant,
    /// The last event of the step in which it happened.
    pub event: EventId,
    /// What it is: `stale answer`.
    pub title: &'static str,
    /// What happened, in one line.
    pub summary: String,
}

impl HighlightView {
    /// Creates a highlight for the step that ended with `event`.
    pub fn new(at: Instant, event: EventId, title: &'static str, summary: String) -> Self {
        Self {
            at,
            event,
            title,
            summary,
        }
    }
}

impl ProtocolSection {
    /// A section that shows the state at one moment, and that reports leave out.
    pub fn new(title: impl Into<String>, summary: impl Into<String>, kind: SectionKind) -> Self {
        Self {
            title: title.into(),
            summary: summary.into(),
            kind,
            legend: &[],
            notes: Vec::new(),
            is_history: false,
            is_reported: false,
        }
    }

    /// Sets the marks that the contents may use, each with its meaning.
    pub fn with_legend(self, legend: &'static [(&'static str, &'static str)]) -> Self {
        Self { legend, ..self }
    }

    /// Sets the remarks below the contents.
    pub fn with_notes(self, notes: Vec<String>) -> Self {
        Self { notes, ..self }
    }

    /// Sets whether the section lists events of the run.
    pub fn with_history(self, is_history: bool) -> Self {
        Self { is_history, ..self }
    }

    /// Sets whether a report includes the section.
    pub fn with_reported(self, is_reported: bool) -> Self {
        Self {
            is_reported,
            ..self
        }
    }

    /// The meanings of the marks that occur in `shown`, and then the notes.
    pub fn footnotes<'a>(&self, shown: impl Iterator<Item = &'a TableCell>) -> Vec<String> {
        let shown: Vec<&TableCell> = shown.collect();
        let is_shown = |mark: &str| shown.iter().any(|it| it.text.contains(mark));
        let legend = self.legend.iter().filter(|it| is_shown(it.0));
        let legend = legend.map(|(mark, meaning)| {
            let colon = if mark.ends_with(char::is_alphabetic) {
                ":"
            } else {
                ""
            };
            format!("{mark}{colon} {meaning}")
        });
        legend.chain(self.notes.iter().cloned()).collect()
    }

    /// The contents as a table for text; `None` for a chart.
    pub fn to_table(&self) -> Option<TableView> {
        match &self.kind {
            SectionKind::Table(table) => Some(table.clone()),
            SectionKind::Graph(graph) => Some(graph.to_table()),
            SectionKind::Chart(_) => None,
        }
    }
}

impl From<SectionView> for ProtocolSection {
    fn from(chart: SectionView) -> Self {
        Self {
            is_reported: chart.is_reported,
            ..Self::new(
                chart.title.clone(),
                chart.aside.clone(),
                SectionKind::Chart(chart),
            )
        }
    }
}
