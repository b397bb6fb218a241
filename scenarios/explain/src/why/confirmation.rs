//! Corrects the cause in a report by reruns.
//!
//! A fault is named only if the incident needs it, and a [cure](super::cures) only if it prevents
//! the incident. Whatever no rerun confirms is called unconfirmed.

use std::cell::OnceCell;

use seedbed_file::family::checks::LOSS_CHECKS;
use seedbed_file::model::Scenario;
use seedbed_ordered::SortSlice;
use seedbed_report::{Diagnosis, OtherCure, Report, StoryLine};
use seedbed_sim::{Instant, Seed};
use seedbed_text::{Piece, Text, text};
use seedbed_view::view::IncidentKind;

use super::advice::Cures;
use super::candidates::{self, Candidate, FaultRemoval};
use super::effect::Effect;
use super::logs;
use super::narrative::{Narrative, time};
use super::reruns::Reruns;

/// The cause of one incident, while reruns correct it.
pub(super) struct Confirmation<'a> {
    narrative: &'a Narrative<'a>,
    /// The narrative's sentences in their original positions, followed by those that reruns add.
    /// A refuted sentence is `None`.
    sentences: Vec<Option<Text>>,
    /// The positions of the sentences about faults that no rerun has confirmed.
    doubtful: Vec<usize>,
    is_confirmed: bool,
    /// Whether the reruns stopped before all suspects were tested.
    is_incomplete: bool,
    /// The faults and other events without which the incident does not occur.
    triggers: Vec<(Instant, Text)>,
    diagnosis: Diagnosis,
    /// A seed at which the violation needs no fault. It is searched for when it is first needed.
    faultless_seed: OnceCell<Option<Seed>>,
}

impl<'a> Confirmation<'a> {
    /// Tests the faults and events that the narrative blames.
    pub(super) fn new(
        narrative: &'a Narrative<'a>,
        report: &Report,
        reruns: &mut Reruns<'_>,
    ) -> Self {
        let mut confirmation = Self {
            narrative,
            sentences: narrative.sentences().into_iter().map(Some).collect(),
            doubtful: Vec::new(),
            is_confirmed: false,
            is_incomplete: false,
            triggers: Vec::new(),
            diagnosis: narrative.diagnosis(),
            faultless_seed: OnceCell::new(),
        };
        confirmation.quote_logs(reruns);
        confirmation.test_faults(reruns);
        if confirmation.is_confirmed {
            // An operator's step may be needed as well as a fault, as in a failover.
            if narrative.run.scenario.cluster.protocol.needs_program() {
                confirmation.test_events(candidates::without_timed_settings(narrative), reruns);
            }
            confirmation.weigh_design(report, reruns);
        } else {
            confirmation.test_events(candidates::without_events(narrative), reruns);
        }
        confirmation.is_incomplete = reruns.budget.has_stopped();
        confirmation.triggers.order();
        let triggers = Vec::from_iter(confirmation.triggers.iter().map(|it| &it.1));
        if !triggers.is_empty() {
            confirmation.diagnosis.cause +=
                &text!(" Reruns show that it needs {}.", Text::list(&triggers));
        }
        confirmation
    }

    /// Returns the cause in brief, unless a cure may still have to confirm it.
    pub(super) fn settled(&self) -> Option<&Diagnosis> {
        self.is_confirmed.then_some(&self.diagnosis)
    }

    fn quote_logs(&mut self, reruns: &mut Reruns<'_>) {
        let Some(quotes) = logs::new_lines(self.narrative, reruns) else {
            return;
        };
        let sentence = Text::from(logs::sentence(&quotes));
        self.diagnosis.cause = if self.narrative.sentences().is_empty() {
            sentence.clone()
        } else {
            text!("{} {sentence}", self.diagnosis.cause)
        };
        self.sentences.push(Some(sentence));
        let step = |quote: logs::Quote| StoryLine::event(quote.event.at, "", quote.text.into());
        self.diagnosis.steps.extend(quotes.into_iter().map(step));
    }

    fn test_faults(&mut self, reruns: &mut Reruns<'_>) {
        let narrative = self.narrative;
        let mut explicit = candidates::with_explicit_faults(narrative.run.scenario, reruns.seed);
        let mut refuted = self.remove_each_fault(&explicit, "Without that fault", reruns);
        if self.is_confirmed {
            return self.drop_sentences(&refuted);
        }
        // Later faults can violate the same guarantee, and so hide the effect of an earlier one.
        let count = explicit.faults.len();
        let mut earlier = explicit.clone();
        earlier
            .faults
            .retain(|it| Instant::ZERO + it.at <= narrative.incident.at);
        if (1..count).contains(&earlier.faults.len())
            && let Some(Effect::Persists(_)) = reruns.effect(narrative, &earlier)
        {
            refuted = self.remove_each_fault(
                &earlier,
                "Without that fault and those after the incident",
                reruns,
            );
        }
        if self.is_confirmed || count < 2 {
            return self.drop_sentences(&refuted);
        }
        // If each of several faults is enough, removing one shows nothing.
        explicit.faults.clear();
        match reruns.effect(narrative, &explicit) {
            Some(Effect::Prevented(_)) if self.faultless_seed(reruns).is_some() => {
                self.drop_sentences(&refuted);
            }
            Some(Effect::Prevented(result)) => self.add("Without any of the faults", &result),
            Some(Effect::Persists(_)) => self.drop_sentences(&self.doubtful.clone()),
            None => self.drop_sentences(&refuted),
        }
    }

    /// Names the faults that the incident needs. Returns the sentences about faults that it does
    /// not need.
    fn remove_each_fault(
        &mut self,
        scenario: &Scenario,
        condition: &str,
        reruns: &mut Reruns<'_>,
    ) -> Vec<usize> {
        let mut refuted = Vec::new();
        // The faults come latest first, and are listed in the order of time.
        let end = self.sentences.len();
        for removal in candidates::without_faults(self.narrative, scenario) {
            let FaultRemoval {
                fault,
                candidate,
                statement,
            } = removal;
            self.doubtful.extend(statement);
            let effect = match statement {
                Some(_) => reruns.effect(self.narrative, &candidate.scenario),
                None => reruns
                    .prevention(self.narrative, &candidate.scenario)
                    // A fault that the trace does not involve may only have shifted the timing.
                    .filter(|_| self.faultless_seed(reruns).is_none())
                    .map(Effect::Prevented),
            };
            match effect {
                Some(Effect::Prevented(result)) => {
                    let text = text!(
                        "{} {}",
                        self.narrative.fault_statement(fault),
                        shown(condition, &result)
                    );
                    match statement {
                        Some(index) => self.sentences[index] = Some(text),
                        None => self.sentences.insert(end, Some(text)),
                    }
                    self.triggers.push((
                        fault.from,
                        text!(
                            "\"{}\" at {}",
                            self.narrative.fault_name(fault),
                            time(fault.from)
                        ),
                    ));
                    self.doubtful.retain(|it| Some(*it) != statement);
                    self.is_confirmed = true;
                }
                Some(Effect::Persists(_)) => refuted.extend(statement),
                None => {}
            }
        }
        refuted
    }

    fn faultless_seed(&mut self, reruns: &mut Reruns<'_>) -> Option<Seed> {
        *self.faultless_seed.get_or_init(|| {
            let mut scenario = self.narrative.run.scenario.clone();
            scenario.faults.clear();
            scenario.nemeses.clear();
            reruns.other_violating_seed(self.narrative.incident, &scenario)
        })
    }

    /// Corrects the design's share of the blame, once a fault has been confirmed.
    fn weigh_design(&mut self, original: &Report, reruns: &mut Reruns<'_>) {
        if let Some(Seed(seed)) = self.faultless_seed(reruns) {
            let text = text!("At seed {seed}, the guarantee is violated even without faults.");
            self.sentences.push(Some(text));
        } else if loses_data(original) {
            self.drop_sentences(self.narrative.permission.as_slice());
        }
    }

    fn drop_sentences(&mut self, refuted: &[usize]) {
        for index in refuted {
            self.sentences[*index] = None;
        }
    }

    /// Names the first event other than a fault without which the incident does not occur.
    fn test_events(&mut self, candidates: Vec<Candidate>, reruns: &mut Reruns<'_>) {
        for candidate in candidates {
            if let Some(result) = reruns.prevention(self.narrative, &candidate.scenario) {
                let trigger = candidate.removed.map(|event| (Instant::NEVER, event));
                self.triggers.extend(trigger);
                return self.add(&candidate.condition, &result);
            }
        }
    }

    /// Names the run's cures, if they prevent this incident.
    fn add_cures(&mut self, cures: &Cures, reruns: &mut Reruns<'_>) {
        let Some((first, others)) = cures.found.split_first() else {
            return;
        };
        let Some(result) = reruns.prevention(self.narrative, &first.scenario) else {
            return;
        };
        let (incident, scenario) = (self.narrative.incident, self.narrative.run.scenario);
        // The whole run is a better test of a cure than a few seeds of its excerpt.
        let is_common = incident.guarantees.is_empty()
            || reruns.is_costly()
            || reruns.is_cut()
            || (reruns.other_violating_seed(incident, scenario)).is_some();
        let mut remarks = first.remarks();
        if !is_common && !reruns.budget.has_stopped() {
            remarks +=
                " This may be chance, because the violation is rare; a sweep can confirm it.";
        }
        if cures.is_incomplete {
            remarks += " The search ended early, so a cheaper cure may exist.";
        }
        let title = first.design.title.iter().map(|title| format!("{title}. "));
        let title = String::from_iter(title);
        self.diagnosis.cure_effect = text!("{title}In a rerun, {result}. {remarks}");
        self.diagnosis.cure.clone_from(&first.design.set);
        self.diagnosis.reservations = first.reservations();
        let others = others.iter();
        let others = others.map(|cure| OtherCure {
            cure: cure.design.set.clone(),
            cost: cure.remarks(),
            reservations: cure.reservations(),
        });
        self.diagnosis.other_cures = others.collect();
        let sentence = shown(first.design.condition(), &result);
        self.sentences.push(Some(text!("{sentence} {remarks}")));
        self.is_confirmed = true;
    }

    fn add(&mut self, condition: impl Piece, result: &Text) {
        self.sentences.push(Some(shown(condition, result)));
        self.is_confirmed = true;
    }

    /// Adds the cures, and returns the sentences of the cause with the same in brief.
    pub(super) fn finish(
        mut self,
        cures: &Cures,
        reruns: &mut Reruns<'_>,
    ) -> (Vec<Text>, Diagnosis) {
        self.add_cures(cures, reruns);
        let ending = if reruns.may_continue() {
            "reached its limit"
        } else {
            "was interrupted"
        };
        // Any fault is a plausible cause of an outage, so only a rerun can name one.
        if matches!(
            self.narrative.incident.kind,
            IncidentKind::Outage | IncidentKind::NoRecovery
        ) && !self.is_incomplete
            && self.is_confirmed
        {
            self.drop_sentences(&self.doubtful.clone());
        }
        if self.is_confirmed {
            self.doubtful.order();
            self.doubtful.dedup();
            for index in self.doubtful {
                if let Some(sentence) = &mut self.sentences[index] {
                    *sentence += " No rerun confirmed that it mattered.";
                }
            }
        }
        let mut sentences: Vec<Text> = self.sentences.into_iter().flatten().collect();
        if !self.is_confirmed {
            let reason = if self.is_incomplete || cures.is_incomplete {
                format!("the search {ending}")
            } else {
                "no rerun with one change prevented it".to_owned()
            };
            sentences.push(unconfirmed(&sentences, &reason));
            self.diagnosis.cause += " No rerun confirmed this.";
        }
        if cures.is_incomplete && cures.found.is_empty() {
            self.diagnosis.cure_effect = text!("None was found before the search {ending}.");
        } else if cures.found.is_empty()
            && !self.narrative.run.scenario.cluster.protocol.needs_program()
        {
            self.diagnosis.cure_effect = "No change of settings that was tried cures this.".into();
        }
        (sentences, self.diagnosis)
    }
}

pub(super) fn loses_data(report: &Report) -> bool {
    (report.violations()).any(|(check, _)| LOSS_CHECKS.contains(&check.name))
}

fn shown(condition: impl Piece, result: &Text) -> Text {
    text!("{condition}, a rerun shows that {result}.")
}

/// Returns the sentence that ends a cause that no rerun has confirmed.
pub(super) fn unconfirmed(cause: &[Text], reason: &str) -> Text {
    if cause.is_empty() {
        text!("No cause was found in the trace, and {reason}.")
    } else {
        text!("This cause is unconfirmed: {reason}.")
    }
}
