//! Corrects the cause in a report by reruns.
//!
//! A fault is named only if the incident needs it, and a [cure](super::cures) only if it prevents
//! the incident. Whatever no rerun confirms is called unconfirmed.

use std::cell::OnceCell;

use seedbed_model::families::checks::LOSS_CHECKS;
use seedbed_model::file::model::Scenario;
use seedbed_ordered::SortSlice;
use seedbed_report::{Diagnosis, OtherCure, Report, StoryLine};
use seedbed_sim::{Instant, Seed};
use seedbed_text::{Piece, Text, text};
use seedbed_view::view::IncidentKind;

use super::candidates::{self, FaultRemoval};
use super::cures::Cures;
use super::effect::Effect;
use super::logs;
use super::narrative::{Narrative, time};
use super::reruns::Reruns;

/// The cause of one incident, while reruns correct it.
struct Confirmation<'a, 'b> {
    narrative: &'a Narrative<'a>,
    reruns: &'a mut Reruns<'b>,
    /// The narrative's sentences in their original positions, followed by those that reruns add.
    /// A refuted sentence is `None`.
    sentences: Vec<Option<Text>>,
    /// The positions of the sentences about faults that no rerun has confirmed.
    doubtful: Vec<usize>,
    is_confirmed: bool,
    /// The faults and other events without which the incident does not occur.
    triggers: Vec<(Instant, Text)>,
    diagnosis: Diagnosis,
    /// A seed at which the violation needs no fault. It is searched for when it is first needed.
    faultless_seed: OnceCell<Option<Seed>>,
}

/// Returns the sentences of an incident's cause, with the results of reruns, and the same in brief.
pub(super) fn confirmed_cause(
    narrative: &Narrative<'_>,
    report: &Report,
    cures: &Cures,
    reruns: &mut Reruns<'_>,
) -> (Vec<Text>, Diagnosis) {
    let mut confirmation = Confirmation {
        narrative,
        reruns,
        sentences: narrative.sentences().into_iter().map(Some).collect(),
        doubtful: Vec::new(),
        is_confirmed: false,
        triggers: Vec::new(),
        diagnosis: narrative.diagnosis(),
        faultless_seed: OnceCell::new(),
    };
    confirmation.quote_logs();
    confirmation.test_faults();
    if confirmation.is_confirmed {
        confirmation.weigh_design(report);
    } else {
        confirmation.test_events();
    }
    confirmation.add_cures(cures);
    confirmation.finish(cures)
}

impl Confirmation<'_, '_> {
    fn quote_logs(&mut self) {
        let Some(quotes) = logs::new_lines(self.narrative, self.reruns) else {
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

    fn test_faults(&mut self) {
        let narrative = self.narrative;
        let mut explicit =
            candidates::with_explicit_faults(narrative.run.scenario, self.reruns.seed);
        let mut refuted = self.remove_each_fault(&explicit, "Without that fault");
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
            && let Some(Effect::Persists(_)) = self.reruns.effect(narrative, &earlier)
        {
            refuted =
                self.remove_each_fault(&earlier, "Without that fault and those after the incident");
        }
        if self.is_confirmed || count < 2 {
            return self.drop_sentences(&refuted);
        }
        // If each of several faults is enough, removing one shows nothing.
        explicit.faults.clear();
        match self.reruns.effect(narrative, &explicit) {
            Some(Effect::Prevented(_)) if self.faultless_seed().is_some() => {
                self.drop_sentences(&refuted);
            }
            Some(Effect::Prevented(result)) => self.add("Without any of the faults", &result),
            Some(Effect::Persists(_)) => self.drop_sentences(&self.doubtful.clone()),
            None => self.drop_sentences(&refuted),
        }
    }

    /// Names the faults that the incident needs. Returns the sentences about faults that it does
    /// not need.
    fn remove_each_fault(&mut self, scenario: &Scenario, condition: &str) -> Vec<usize> {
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
                Some(_) => self.reruns.effect(self.narrative, &candidate.scenario),
                None => self
                    .reruns
                    .prevention(self.narrative, &candidate.scenario)
                    // A fault that the trace does not involve may only have shifted the timing.
                    .filter(|_| self.faultless_seed().is_none())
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

    fn faultless_seed(&mut self) -> Option<Seed> {
        *self.faultless_seed.get_or_init(|| {
            let mut scenario = self.narrative.run.scenario.clone();
            scenario.faults.clear();
            scenario.nemeses.clear();
            self.reruns
                .other_violating_seed(self.narrative.incident, &scenario)
        })
    }

    /// Corrects the design's share of the blame, once a fault has been confirmed.
    fn weigh_design(&mut self, original: &Report) {
        if let Some(Seed(seed)) = self.faultless_seed() {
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
    fn test_events(&mut self) {
        for candidate in candidates::without_events(self.narrative) {
            if let Some(result) = self.reruns.prevention(self.narrative, &candidate.scenario) {
                let trigger = candidate.removed.map(|event| (Instant::ZERO, event));
                self.triggers.extend(trigger);
                return self.add(&candidate.condition, &result);
            }
        }
    }

    /// Names the run's cures, if they prevent this incident.
    fn add_cures(&mut self, cures: &Cures) {
        let Some((first, others)) = cures.found.split_first() else {
            return;
        };
        let Some(result) = self.reruns.prevention(self.narrative, &first.scenario) else {
            return;
        };
        let (incident, scenario) = (self.narrative.incident, self.narrative.run.scenario);
        let is_common = incident.guarantees.is_empty()
            || (self.reruns.other_violating_seed(incident, scenario)).is_some();
        let mut remarks = first.cost.clone();
        if !is_common && !self.reruns.has_stopped {
            remarks +=
                " This may be chance, because the violation is rare; a sweep can confirm it.";
        }
        if cures.is_incomplete {
            remarks += " The search reached its limit, so a cheaper cure may exist.";
        }
        let title = first.design.title.iter().map(|title| format!("{title}. "));
        let title = String::from_iter(title);
        self.diagnosis.cure_effect = text!("{title}In a rerun, {result}. {remarks}");
        self.diagnosis.cure.clone_from(&first.design.set);
        let others = others.iter();
        let others = others.map(|cure| OtherCure {
            cure: cure.design.set.clone(),
            cost: cure.cost.clone(),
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

    fn finish(mut self, cures: &Cures) -> (Vec<Text>, Diagnosis) {
        // Any fault is a plausible cause of an outage, so only a rerun can name one.
        if matches!(
            self.narrative.incident.kind,
            IncidentKind::Outage | IncidentKind::NoRecovery
        ) && !self.reruns.has_stopped
            && self.is_confirmed
        {
            self.drop_sentences(&self.doubtful.clone());
        }
        if !self.triggers.is_empty() {
            self.triggers.order();
            let triggers = Vec::from_iter(self.triggers.iter().map(|it| &it.1));
            self.diagnosis.cause += &text!(" Reruns show that it needs {}.", Text::list(&triggers));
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
            let reason = if self.reruns.has_stopped || cures.is_incomplete {
                "the reruns reached their limit"
            } else {
                "no rerun with one change prevented it"
            };
            sentences.push(unconfirmed(&sentences, reason));
            self.diagnosis.cause += " No rerun confirmed this.";
        }
        if cures.is_incomplete && cures.found.is_empty() {
            self.diagnosis.cause += " The search for a cure reached its limit.";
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
