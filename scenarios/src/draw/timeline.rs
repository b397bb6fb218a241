//! Timelines of histories, in which each process is a lane and each operation is a bar.
//!
//! [`seedbed_view::draw::timeline`] explains and draws them. This module adds the timeline of a run.

use seedbed_sim::Instant;
pub use seedbed_view::draw::timeline::{FaultMark, Moment, Timeline, svg};
use seedbed_view::draw::timeline::{first_at, picture};

use super::{DrawError, Picture, Theme};
use crate::checkers::{Clock, Witness};
use crate::session::Session;
use crate::view::Window;

/// The timeline of a run's history, as an SVG document: around its anomaly of this number, from 1, or else around the first
/// one that has operations, if there is any.
///
/// # Errors
/// When there are not so many anomalies.
pub fn of_run(
    session: &dyn Session,
    title: &str,
    wanted: Option<usize>,
    theme: Theme,
) -> Result<String, DrawError> {
    Ok(picture_of_run(session, title, wanted)?.svg(theme))
}

/// The same as a [`Picture`].
///
/// # Errors
/// When there are not so many anomalies.
pub fn picture_of_run(
    session: &dyn Session,
    title: &str,
    wanted: Option<usize>,
) -> Result<Picture, DrawError> {
    let findings = session.findings();
    let found = match wanted {
        None => findings
            .iter()
            .find(|finding| !finding.operations.is_empty()),
        Some(wanted) => {
            let finding = wanted.checked_sub(1).and_then(|index| findings.get(index));
            let found = findings.len();
            Some(finding.ok_or(DrawError::NoSuchAnomaly { wanted, found })?)
        }
    };
    let witness = found.map(|finding| Witness {
        operations: finding.operations.clone(),
        events: Vec::new(),
        at: finding.at,
        summary: finding.summary.clone(),
        story: finding.story.clone(),
    });
    let guarantee = found.map(|finding| finding.guarantee.as_str());
    let timeline = Timeline {
        history: &session.history(),
        title,
        fallen: guarantee.zip(witness.as_ref()),
        clock: Clock::Times,
        faults: &faults_of_run(session),
    };
    Ok(picture(&timeline))
}

/// The faults of a run as marks on its history.
fn faults_of_run(session: &dyn Session) -> Vec<FaultMark> {
    let window = Window::plain(session.now(), session.now());
    let history = session.history();
    let moment = |at: Instant| Moment {
        place: first_at(&history, at),
        at,
    };
    let faults = session.view(window).faults.into_iter();
    faults
        .filter(|fault| fault.id.is_some())
        .map(|fault| FaultMark {
            what: fault.what.clone(),
            from: moment(fault.from),
            to: fault.to.filter(|_| !fault.active).map(moment),
        })
        .collect()
}
