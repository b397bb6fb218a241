//! Chooses the chart that stands for the lag, a time series or a distribution in a lesson.

use ratatui::layout::Rect;
use seedbed_view::view::{ProtocolSection, SectionKind};

use super::{PanelId, sections};
use crate::canvas::Canvas;
use crate::figures::charts::TimeChart;
use crate::figures::charts::latency::LatencyChart;
use crate::model::Lab;

/// A picture that is drawn as a chart.
pub(super) enum Chart<'a> {
    Time(TimeChart<'a>),
    Latency(LatencyChart<'a>),
}

impl<'a> Chart<'a> {
    /// Returns the chart for a lesson's panel. There is none until the whole run is known.
    pub(super) fn of(panel: PanelId, lab: &'a Lab) -> Option<Self> {
        let chronicle = lab
            .lesson
            .chronicle
            .as_ref()
            .filter(|_| lab.lesson.is_shown)?;
        let over_time = |series, lanes| {
            Some(Self::Time(TimeChart {
                series,
                lanes,
                callouts: &chronicle.callouts,
                now: lab.view.now,
            }))
        };
        if panel == PanelId::Lag {
            return over_time(&chronicle.backlogs, &chronicle.lag_lanes);
        }
        let section = sections::first(lab).filter(|section| section.drawing.is_none())?;
        let is_same =
            |last: &&ProtocolSection| panel == PanelId::Sections && last.title == section.title;
        match (
            &section.kind,
            &lab.lesson.last_sections.iter().find(is_same)?.kind,
        ) {
            (_, SectionKind::Series(series)) => over_time(series, &chronicle.lanes),
            (SectionKind::Distribution(so_far), SectionKind::Distribution(whole)) => {
                Some(Self::Latency(LatencyChart {
                    so_far,
                    whole,
                    lanes: &chronicle.lanes,
                    now: lab.view.now,
                }))
            }
            _ => None,
        }
    }

    pub(super) fn draw(&self, area: Rect, canvas: &mut Canvas<'_>) {
        match self {
            Self::Time(chart) => chart.draw(canvas.theme, area, canvas.buffer),
            Self::Latency(chart) => chart.draw(canvas.theme, area, canvas.buffer),
        }
    }
}

/// Returns whether the lesson's chart or drawing marks harm where it happens.
pub(crate) fn marks_harm(lab: &Lab) -> bool {
    let is_drawn = sections::first(lab).is_some_and(|section| section.drawing.is_some());
    matches!(Chart::of(lab.focus, lab), Some(Chart::Time(_)))
        || is_drawn && lab.focus == PanelId::Sections
}
