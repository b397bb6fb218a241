//! The figure of a section, which lessons and panels share.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_sim::Instant;
use seedbed_view::view::chronicle::Chronicle;
use seedbed_view::view::drawings::logs::LogsView;
use seedbed_view::view::drawings::partitions::PartitionsView;
use seedbed_view::view::drawings::quorums::QuorumsView;
use seedbed_view::view::drawings::versions::VersionsView;
use seedbed_view::view::{ProtocolSection, SectionKind};

use super::Detail;
use super::canvas::Canvas;
use super::charts::TimeChart;
use super::charts::latency::LatencyChart;
use super::drawings::{logs, partitions, quorums, versions};
use crate::theme::Theme;

/// The most logs that get rows of boxes.
const LOGS_MAX: usize = 7;

/// The contents of a section that is more than a table or rows of boxes.
pub(crate) enum Figure<'a> {
    Logs(&'a LogsView),
    Quorums(&'a QuorumsView),
    Versions(&'a VersionsView),
    Partitions(&'a PartitionsView),
    Series(TimeChart<'a>),
    Distribution(LatencyChart<'a>),
}

/// The moment at which charts are drawn, and what is known about the whole run.
#[derive(Clone, Copy, Default)]
pub(crate) struct Run<'a> {
    pub(crate) now: Instant,
    /// The sections at the end of the run, which give the charts their scales.
    pub(crate) last_sections: &'a [ProtocolSection],
    pub(crate) chronicle: Option<&'a Chronicle>,
}

impl<'a> Figure<'a> {
    pub(crate) fn of(section: &'a ProtocolSection, run: Run<'a>, detail: Detail) -> Option<Self> {
        let mut last_sections = run.last_sections.iter();
        let whole = last_sections.find(|last| last.title == section.title);
        let (lanes, callouts) =
            (run.chronicle).map_or((&[][..], &[][..]), |all| (&all.lanes, &all.callouts));
        Some(match (&section.kind, &whole.unwrap_or(section).kind) {
            (SectionKind::Logs(view), _) if view.logs.len() <= LOGS_MAX => Self::Logs(view),
            (SectionKind::Quorums(view), _) => Self::Quorums(view),
            (SectionKind::Versions(view), _) => Self::Versions(view),
            (SectionKind::Partitions(view), _) => Self::Partitions(view),
            (_, SectionKind::Series(view)) => {
                Self::Series(TimeChart::of_series(view, lanes, callouts, run.now, detail))
            }
            (SectionKind::Distribution(so_far), SectionKind::Distribution(whole))
                if !so_far.groups.is_empty() =>
            {
                let now = run.now;
                Self::Distribution(LatencyChart {
                    so_far,
                    whole,
                    lanes,
                    now,
                })
            }
            _ => return None,
        })
    }

    /// Returns the height below which a panel cannot show the figure.
    pub(crate) fn lines_min(&self) -> usize {
        match self {
            Self::Logs(view) => 3 + 2 * view.logs.len(),
            Self::Quorums(_) => 13,
            Self::Versions(_) => 15,
            Self::Partitions(_) => 10,
            Self::Series(chart) => chart.lines_min(),
            Self::Distribution(chart) => chart.lines_min(),
        }
    }

    /// Returns the words that replace the section's summary, if that is about its text form.
    pub(crate) fn caption(&self) -> Option<String> {
        match self {
            Self::Logs(view) => Some(view.agreement()),
            Self::Partitions(view) => Some(view.caption.clone()),
            _ => None,
        }
    }

    /// Returns whether the figure marks harm where it happens.
    pub(crate) fn marks_harm(&self) -> bool {
        match self {
            Self::Logs(view) => view.story.is_some(),
            Self::Distribution(_) => false,
            _ => true,
        }
    }

    /// Draws the figure so that it fills `area`.
    pub(crate) fn draw(&self, theme: Theme, detail: Detail, area: Rect, buffer: &mut Buffer) {
        let canvas = &mut Canvas::new(theme, area, buffer);
        match self {
            Self::Logs(view) => logs::draw(canvas, view, detail),
            Self::Quorums(view) => quorums::draw(canvas, view, detail),
            Self::Versions(view) => versions::draw(canvas, view, detail),
            Self::Partitions(view) => partitions::draw(canvas, view),
            Self::Series(chart) => chart.paint(canvas),
            Self::Distribution(chart) => chart.draw(canvas, detail),
        }
    }
}
