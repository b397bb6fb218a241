//! Marks harm where it happens, and the protections and routine work that the protocol notes.

use std::sync::Arc;

use seedbed_checkers::history::Completion;
use seedbed_model::trace::What;
use seedbed_view::view::marks::{Mark, Sign};
use seedbed_view::view::values::{Disagreement, Remark, When};
use seedbed_view::view::{IncidentKind, IncidentView};

use super::{Builder, when};
use crate::evidence::{includes, shows, stored_key};

/// The number of times that one remark is made in a picture.
const REPEATS_MAX: usize = 2;

/// Returns the mark of an operation that did not succeed.
pub(super) fn failure(completion: Option<&Completion>) -> Mark {
    let words = match completion {
        Some(Completion::Fail(reason) | Completion::Info(reason)) => reason.replace('-', " "),
        _ => "no answer".to_owned(),
    };
    Sign::Trouble.mark(words)
}

/// Returns the words for an incident at the end of its operation.
fn harm(incident: &IncidentView) -> &'static str {
    let violates = |start: &str| {
        incident
            .guarantees
            .iter()
            .any(|guarantee| guarantee.name.starts_with(start))
    };
    match incident.kind {
        IncidentKind::StaleRead if violates("read-your-writes") => "stale: misses own write",
        IncidentKind::StaleRead if violates("monotonic-reads") => "older than before",
        IncidentKind::StaleRead if violates("consistent-prefix") || violates("cc") => {
            "cause is missing"
        }
        IncidentKind::StaleRead => "stale",
        IncidentKind::LostWrite => "saved, then lost",
        IncidentKind::UndoneDelete => "undone later",
        IncidentKind::ConflictingWrites => "both succeed",
        IncidentKind::Outage => "not served",
        kind => kind.title(),
    }
}

impl Builder<'_> {
    /// Adds the marks of the notes that concern the story.
    pub(super) fn add_notes(&mut self) {
        let start = self
            .view
            .requests
            .first()
            .map_or(When::START, |request| request.begun);
        for (event, note) in self.core.marks.iter() {
            if !(start.event..=self.scope.last).contains(event) {
                continue;
            }
            let (event, origin) = (self.run.event(*event), self.run.evidence.origin(*event));
            let lane = match &note.key {
                Some(key) => self.band_of(event.node, &String::from_utf8_lossy(key)),
                // A note without a key may belong to an operation that is not in the picture.
                None => {
                    let is_request = matches!(self.run.event(origin).what, What::Invoke { .. });
                    let is_drawn = self
                        .scope
                        .operations
                        .iter()
                        .any(|operation| operation.invoked_by == origin);
                    self.lanes_of(event.node)
                        .next()
                        .filter(|_| is_drawn || !is_request)
                }
            };
            if let Some(lane) = lane
                && self.add_remark(lane, when(event), note.mark.clone())
                && note.is_refusal
            {
                self.add_refused(lane, event);
            }
        }
    }

    pub(super) fn add_harm(&mut self, incidents: &[Arc<IncidentView>]) {
        let last = self.scope.last;
        for incident in incidents.iter().filter(|incident| incident.event <= last) {
            let event = self.run.event(incident.event);
            let mark = Sign::Harm.mark(harm(incident));
            let mut operations = self.scope.operations.iter();
            let request = operations.position(|operation| Some(operation.id) == incident.operation);
            match (incident.kind, request) {
                (IncidentKind::Divergence, _) => self.add_disagreement(when(event)),
                (IncidentKind::SplitBrain, _) | (_, None) => {
                    let lane = self.lanes_of(event.node).next();
                    let is_about_story = request.is_some() || incident.operation.is_none();
                    if let Some(lane) = lane
                        .filter(|_| is_about_story && incident.kind != IncidentKind::MissedBound)
                    {
                        self.add_remark(lane, when(event), mark);
                    }
                }
                (kind, Some(index)) => {
                    let request = &mut self.view.requests[index];
                    request
                        .verdict
                        .get_or_insert((when(event).max(request.ended), mark));
                    match kind {
                        IncidentKind::LostWrite => self.mark_removal(index, "lost"),
                        IncidentKind::UndoneDelete => self.mark_removal(index, "comes back"),
                        _ => {}
                    }
                }
            }
        }
    }

    /// Marks the change at which the last copy of an update disappeared.
    fn mark_removal(&mut self, request: usize, words: &str) {
        let update = self.scope.operations[request];
        let (key, mut last) = (stored_key(update), None);
        for (lane, band) in self
            .bands
            .iter()
            .enumerate()
            .filter(|(_, band)| band.key == key)
        {
            for pair in band.states.windows(2) {
                let had_it =
                    shows(pair[0].value.as_ref(), update) && pair[0].when.event > update.invoked_by;
                if had_it && !includes(&self.run.history, pair[1].value.as_ref(), update) {
                    last = last.max(Some((pair[1].when, lane)));
                }
            }
        }
        if let Some((when, lane)) = last {
            self.add_remark(lane, when, Sign::Harm.mark(words));
        }
    }

    /// Joins the first two bands of one key that settle on different values. A band whose value
    /// changes again after the story has not settled.
    fn add_disagreement(&mut self, parting: When) {
        let settled = |lane: usize| {
            let band = &self.bands[lane];
            let at_end = self.run.evidence.stored(band.node, &band.key)?;
            band.states.last().filter(|last| last.stored == at_end)
        };
        let mut candidates = Vec::new();
        for second in 1..self.bands.len() {
            for first in (0..second).rev() {
                if let (Some(one), Some(other)) = (settled(first), settled(second))
                    && self.bands[first].key == self.bands[second].key
                    && one.value != other.value
                {
                    let when = parting.min(one.when.max(other.when));
                    let lanes = [first, second];
                    candidates.push(Disagreement { lanes, when });
                }
            }
        }
        self.view.disagreement = candidates.into_iter().min_by_key(|pair| pair.when);
    }

    /// Adds a remark, unless it has been made often enough. Returns whether it was added.
    fn add_remark(&mut self, lane: usize, when: When, mark: Mark) -> bool {
        let previous = self.view.remarks.iter().rfind(|remark| remark.lane == lane);
        let repeats = self
            .view
            .remarks
            .iter()
            .filter(|remark| remark.mark == mark)
            .count();
        let is_new = previous.is_none_or(|remark| remark.mark != mark) && repeats < REPEATS_MAX;
        if is_new {
            self.view.remarks.push(Remark { lane, when, mark });
        }
        is_new
    }
}
