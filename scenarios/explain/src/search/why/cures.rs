//! Searches for the changes of settings that cure a run.
//!
//! ```text
//!   suggestions ─► proposals ─► safer settings ─► pairs of those ─► guesses     until one is OK
//!        each:  rerun ─► better outcome? ─► cheapest first ─► survives other timings?
//! ```
//!
//! A cure concerns the whole run, not one incident. The checks that failed are added to each rerun
//! as expectations, so that a design cannot pass by promising less. See [`robustness`] for the tests
//! against luck.

use seedbed_checkers::checkers;
use seedbed_checkers::checkers::{CheckId, Expectation, ExpectedVerdict};
use seedbed_checkers::history::History;
use seedbed_model::catalog;
use seedbed_model::file::model::Scenario;
use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_report::{Conclusion, Report};
use seedbed_session::Session;
use seedbed_view::view::Trend;

use super::narrative::Narrative;
use super::reruns::{Rerun, Reruns, Screened};
use super::robustness;
use crate::lesson::{Effects, Figures};
use crate::search::designs::{self, Design};

const CURES_MAX: usize = 3;
const PAIRS_MAX: usize = 150;
/// The number of costs that are named for each cure.
const COSTS_MAX: usize = 2;
/// The number of successful operations from which a run's amount of work is compared.
const COMPARED_OPERATIONS_MIN: u64 = 10;

/// The file of the run that is to be cured.
pub(super) struct Subject<'a> {
    /// The scenario as the file has it. The explained run may expect more.
    pub(super) scenario: &'a Scenario,
    pub(super) text: &'a str,
    pub(super) suggestions: Vec<Design>,
    /// The outcome that a cure must improve on.
    pub(super) conclusion: Conclusion,
    /// Whether the bounds are requirements. Those of the catalog only guard its own figures.
    pub(super) has_own_bounds: bool,
}

impl<'a> Subject<'a> {
    /// Describes the file `name`, whose run has this `report`.
    pub(super) fn new(name: &str, scenario: &'a Scenario, text: &'a str, report: &Report) -> Self {
        Self {
            scenario,
            text,
            suggestions: designs::suggested(scenario),
            conclusion: report.conclusion(),
            has_own_bounds: !scenario.bounds.is_empty() && !catalog::has_bounds_of(name, scenario),
        }
    }
}

/// The result of a search.
#[derive(Default)]
pub(super) struct Cures {
    /// The cures, cheapest first.
    pub(super) found: Vec<Cure>,
    /// Whether the budget ran out.
    pub(super) is_incomplete: bool,
}

pub(super) struct Cure {
    pub(super) design: Design,
    /// The changed scenario, which expects the failed checks to hold.
    pub(super) scenario: Scenario,
    /// The sentences that say what it costs, and what it leaves open.
    pub(super) cost: String,
    price: Price,
}

/// The fields by which cures are ordered, most important first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Price {
    conclusion: Conclusion,
    is_amount: bool,
    /// The share of successful operations that is given up, in twentieths.
    unserved: u64,
    /// The growth of the mean latency and of the number of events, in quarters.
    slowdown: u64,
}

/// What a single change achieved, if it is no cure. An earlier variant is a better part of a pair.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Progress {
    /// It cured this run, but not at other timings.
    Fragile,
    FewerViolations,
    OtherEvents,
    /// It changed no event, or is invalid by itself.
    None,
}

struct Search<'a, 'b> {
    narrative: &'a Narrative<'a>,
    subject: &'a Subject<'a>,
    reruns: &'a mut Reruns<'b>,
    original: Report,
    figures: Figures,
    /// The checks that failed and might not run in another design, as expectations that they hold.
    failed: Vec<Expectation>,
    tried: Vec<Scenario>,
    /// The checks that the designs so far have violated.
    side_effects: SortedSet<String>,
    cures: Cures,
}

/// Returns the cures of the run whose first incident is the subject of `narrative`.
pub(super) fn search(
    narrative: &Narrative<'_>,
    subject: &Subject<'_>,
    reruns: &mut Reruns<'_>,
) -> Cures {
    let (run, Subject { scenario, text, .. }) = (narrative.run, subject);
    let violated = run.evidence.verdicts().iter();
    let violated = violated.filter(|verdict| verdict.holds() == Some(false));
    let failed = violated
        .filter(|verdict| checkers::find(verdict.check).is_some_and(|it| !it.is_standing()))
        .map(|verdict| verdict.id().expecting(ExpectedVerdict::Holds));
    let mut search = Search {
        narrative,
        subject,
        reruns,
        original: run.session.outcome(),
        figures: Figures::of(run.session, scenario),
        failed: failed.collect(),
        tried: Vec::new(),
        side_effects: SortedSet::new(),
        cures: Cures::default(),
    };
    search.try_all(subject.suggestions.clone());
    if search.goes_on() {
        let check = narrative
            .incident
            .guarantees
            .first()
            .map(CheckId::to_string);
        let proposed = designs::proposed(text, scenario, check.as_deref().unwrap_or_default());
        search.try_all(proposed.clone());
        // A proposal can trade one harm for another, as a redelivery does a loss for a duplicate.
        for harm in std::mem::take(&mut search.side_effects) {
            let remedies = designs::proposed(text, scenario, &harm);
            let both = (proposed.iter()).flat_map(|one| remedies.iter().map(|it| one.and(it)));
            if search.goes_on() && Some(&harm) != check.as_ref() {
                search.try_all(both.take(PAIRS_MAX).collect());
            }
        }
    }
    if search.goes_on() {
        let declared = designs::declared(text, scenario).into_iter();
        let (guesses, safer) = declared.partition(|design| design.is_guess);
        let singles = search.try_all(safer);
        for later in [pairs(singles), guesses] {
            if search.goes_on() {
                search.try_all(later);
            }
        }
    }
    let found = &mut search.cures.found;
    found.order_by_key(|cure| cure.price);
    // A cure that leaves harm behind is worth showing only if there is no better one.
    let best = found.first().map(|cure| cure.price.conclusion);
    found.retain(|cure| Some(cure.price.conclusion) == best);
    found.truncate(CURES_MAX);
    search.cures
}

/// Combines changes of different settings. At least one of each pair has an effect by itself.
fn pairs(mut singles: Vec<(Design, Progress)>) -> Vec<Design> {
    singles.order_by_key(|(design, progress)| (*progress, design.is_amount));
    let mut ranked = Vec::new();
    for (first_rank, (first, progress)) in singles.iter().enumerate() {
        for (second_rank, (second, _)) in singles.iter().enumerate().skip(first_rank + 1) {
            if *progress != Progress::None && first.setting != second.setting {
                // The best changes get the most partners.
                ranked.push(((first_rank + 1) * second_rank, first, second));
            }
        }
    }
    ranked.order_by_key(|(rank, ..)| *rank);
    let best = ranked.into_iter().take(PAIRS_MAX);
    best.map(|(_, first, second)| first.and(second)).collect()
}

impl Search<'_, '_> {
    /// Returns whether there is budget left, and no cure makes the run OK yet.
    fn goes_on(&self) -> bool {
        let is_full = |cure: &Cure| cure.price.conclusion == Conclusion::Ok;
        !self.cures.is_incomplete && !self.cures.found.iter().any(is_full)
    }

    /// Adds the cures among `designs`. Returns the others, unless they do new harm.
    fn try_all(&mut self, designs: Vec<Design>) -> Vec<(Design, Progress)> {
        // One rerun each shows which designs are worth the many runs of a confirmation.
        let (mut promising, mut others) = (Vec::new(), Vec::new());
        self.reruns.renew_budget();
        for design in designs {
            if self.reruns.has_stopped {
                break;
            }
            match self.screen(&design) {
                Ok(cure) => promising.push(cure),
                Err(progress) => others.extend(progress.map(|progress| (design, progress))),
            }
        }
        self.cures.is_incomplete |= self.reruns.has_stopped;

        // Another setting tells the user more than a second value of the same one.
        promising.order_by_key(|cure| cure.price);
        self.reruns.renew_budget();
        let (mut confirmed, mut repeats): (Vec<Cure>, Vec<Cure>) = Default::default();
        for cure in promising {
            let is_repeat = |known: &Cure| known.design.setting == cure.design.setting;
            if confirmed.iter().any(is_repeat) {
                repeats.push(cure);
            } else if confirmed.len() < CURES_MAX && self.is_robust(&cure) {
                confirmed.push(cure);
            } else {
                others.push((cure.design, Progress::Fragile));
            }
        }
        for cure in repeats {
            if confirmed.len() < CURES_MAX && self.is_robust(&cure) {
                confirmed.push(cure);
            }
        }
        self.cures.is_incomplete |= self.reruns.has_stopped && confirmed.is_empty();
        self.cures.found.extend(confirmed);
        others
    }

    /// Reruns a design. If it is no cure, returns its progress, or `None` if it is worse.
    fn screen(&mut self, design: &Design) -> Result<Cure, Option<Progress>> {
        let Subject { scenario, text, .. } = self.subject;
        let changed = (!design.is_unused).then(|| {
            self.reruns.spend_on_parsing(text);
            design.apply(text, scenario)
        });
        let mut changed = changed.flatten().ok_or(Some(Progress::None))?;
        // A new caveat means that the simulated design may be safer than the real one.
        if self.tried.contains(&changed) || changed.caveats().len() > scenario.caveats().len() {
            return Err(None);
        }
        self.tried.push(changed.clone());
        let is_failed = |own: &Expectation| self.failed.iter().any(|it| it.id() == own.id());
        changed.expectations.retain(|own| !is_failed(own));
        changed.expectations.extend(&self.failed);

        let run = match self.reruns.screen(&changed) {
            Screened::Finished(run) => *run,
            Screened::Violated => return Err(Some(Progress::OtherEvents)),
            Screened::Abandoned => return Err(None),
        };
        let mut report = run.outcome();
        if !self.subject.has_own_bounds {
            report.set_bounds_aside();
        }
        if report.conclusion() >= self.subject.conclusion {
            self.note_side_effects(&report);
            return Err(self.progress(&report));
        }
        let rerun = self.reruns.remember(&changed, &run);
        let effects = Effects::between(&self.figures, &Figures::of(&run, scenario));
        let (before, after) = (self.original.operations.ok, report.operations.ok);
        let stalls = before >= COMPARED_OPERATIONS_MIN && after * 10 < before;
        if stalls || effects.is_harmful || effects.is_shorter || !self.is_shown_by(&rerun) {
            return Err(None);
        }
        Ok(Cure {
            design: design.clone(),
            scenario: changed,
            cost: cost(design, &effects, &report),
            price: self.price(design, &run, &report),
        })
    }

    /// Returns whether a rerun has tested a check that failed, and leaves none of them in doubt.
    fn is_shown_by(&self, rerun: &Rerun) -> bool {
        let failed = Vec::from_iter(self.original.violations().map(|(check, _)| check));
        let mut doubts = rerun.outcome.verdicts.iter().filter(|it| it.is_undecided());
        !doubts.any(|doubt| failed.contains(&doubt.check))
            && (failed.is_empty() || failed.iter().any(|check| rerun.keeps_check(*check)))
    }

    fn progress(&self, report: &Report) -> Option<Progress> {
        let violations = |report: &Report| {
            let counts = report.violations().map(|(_, violation)| violation.count);
            (report.check_counts().violated, counts.sum::<u64>())
        };
        let (before, after) = (violations(&self.original), violations(report));
        if report.digest == self.original.digest {
            Some(Progress::None)
        } else if after < before {
            Some(Progress::FewerViolations)
        } else {
            (report.check_counts().violated <= self.original.check_counts().violated)
                .then_some(Progress::OtherEvents)
        }
    }

    fn price(&self, design: &Design, run: &Session, report: &Report) -> Price {
        let quarters = |before: u64, after: u64| after.saturating_sub(before) * 4 / before.max(1);
        let served = self.original.operations.ok;
        let latencies = [&self.narrative.run.history, &run.history()].map(mean_latency_nanos);
        Price {
            conclusion: report.conclusion(),
            unserved: served.saturating_sub(report.operations.ok) * 20 / served.max(1),
            is_amount: design.is_amount,
            slowdown: quarters(latencies[0], latencies[1])
                + quarters(self.original.events, report.events),
        }
    }

    fn is_robust(&mut self, cure: &Cure) -> bool {
        let prevention = self.reruns.prevention(self.narrative, &cure.scenario);
        if prevention.is_none()
            || robustness::dodges_loss(self.narrative, &self.original, &cure.scenario)
            || cure.design.is_amount && !self.serves_without_faults(&cure.scenario)
        {
            return false;
        }
        let failure = robustness::first_failure(self.narrative, &cure.scenario, self.reruns);
        failure
            .iter()
            .for_each(|report| self.note_side_effects(report));
        failure.is_none() && !self.reruns.has_stopped
    }

    fn note_side_effects(&mut self, report: &Report) {
        (self.side_effects).extend(report.violations().map(|(check, _)| check.to_string()));
    }

    /// Returns whether a design does its work when nothing fails. A limit can be so tight that it
    /// avoids all harm by refusing requests.
    fn serves_without_faults(&mut self, design: &Scenario) -> bool {
        let mut calm = design.clone();
        calm.faults.clear();
        calm.nemeses.clear();
        let rerun = self.reruns.result(&calm);
        rerun.is_some_and(|it| it.outcome.operations.ok * 10 >= self.original.operations.ok * 9)
    }
}

/// Describes what a cure costs, in the terms of `run --set`.
fn cost(design: &Design, effects: &Effects, report: &Report) -> String {
    let costs = effects.differences().filter(|it| it.trend == Trend::Worse);
    let costs = costs.map(|row| format!("{} {} → {}", row.label, row.left, row.right));
    let mut text = match Vec::from_iter(costs.take(COSTS_MAX)).join("; ") {
        costs if costs.is_empty() => "That run shows no cost.".to_owned(),
        costs => format!("Cost: {costs}."),
    };
    if design.is_amount {
        text += " Another amount may only make this rarer.";
    } else if design.is_guess {
        text += " The setting may only have changed the timing.";
    }
    if report.conclusion() == Conclusion::Undecided {
        text += &format!(" It is undecided. {}.", report.headline());
    }
    text
}

fn mean_latency_nanos(history: &History) -> u64 {
    let (mut sum, mut count) = (0_u64, 0);
    for operation in history.operations().filter(|operation| operation.is_ok()) {
        let end = operation.completed.as_ref().map(|completed| completed.at);
        let latency = end.map_or(0, |end| end.since(operation.intended_at).as_nanos());
        (sum, count) = (sum.saturating_add(latency), count + 1);
    }
    sum / count.max(1)
}
