//! Builds the report of a finished run.

use seedbed_checkers::checkers::Verdict;
use seedbed_checkers::checkers::workloads::PROGRAM_ERROR;
use seedbed_model::file::model::Expectation;
use seedbed_ordered::SortSlice;
use seedbed_report::{
    ApartReport, BETTER_THAN_THE_BOUND, CommitFacts, ExpectationFact, FaultFact, LagReport,
    NemesisReport, RUNS_TO_ITS_END, Report, RunFacts,
};
use seedbed_sim::Instant;

use super::core::Core;
use super::judgement::{BoundResult, FinalJudgement, answers, is_faulty_script, told, verdicts};
use super::lifecycle::Lifecycle;
use super::plan::Plan;
use super::sections::{charts, recorded_warnings};
use super::storage::replicas_seen;
use super::view_cache::ViewCache;
use super::warnings::of_scenario;
use super::{effects, leadership};

/// The level of detail at which a report explains violations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProofDetail {
    /// Shows the few operations that prove a violation, and the results that would have been legal.
    Explained,
    /// Shows the checkers' raw findings, which requires no extra work.
    AsFound,
}

/// The final digest, event count and time of a run, as reported by its host.
pub(super) struct End {
    pub(super) digest: u64,
    pub(super) events: u64,
    pub(super) at: Instant,
}

/// Collects the facts about a run that every host can report.
pub(super) fn facts(
    plan: &Plan,
    lifecycle: &Lifecycle,
    judged: FinalJudgement,
    bounds: &[BoundResult],
    end: &End,
) -> RunFacts {
    let begun = lifecycle
        .faults
        .iter()
        .filter(|entry| entry.id.is_some() && !lifecycle.omits_details);
    let fault = begun.map(|entry| FaultFact {
        what: entry.what(&plan.names)
            + if entry.had_no_effect {
                " (no effect)"
            } else {
                ""
            },
        from: entry.from,
        to: entry.to.filter(|_| !entry.active),
    });
    let mut faults: Vec<_> = fault.collect();
    faults.order_by_key(|fault| fault.from);
    let nemesis = |drawn: &seedbed_model::nemesis::Drawn| NemesisReport {
        name: drawn.name.clone(),
        kinds: drawn.kinds.iter().map(|kind| kind.name).collect(),
        per_minute: drawn.per_minute,
        faults: drawn.faults.len(),
    };
    let mut warnings = lifecycle.driver.never_begun(&plan.scenario);
    warnings.extend(of_scenario(plan, &lifecycle.faults));
    warnings.extend(
        lifecycle
            .broke_off()
            .filter(|_| !lifecycle.has_program_error() && !lifecycle.is_over_limit()),
    );
    RunFacts {
        scenario: plan.name.clone(),
        title: plan.scenario.title.clone(),
        chapter: plan.scenario.chapter.clone(),
        teaches: plan.scenario.teaches.clone(),
        seed: plan.seed.0,
        digest: end.digest,
        events: end.events,
        ended_at: end.at,
        ended: match lifecycle.ending() {
            Some(ending) => ending.to_string(),
            None => "it is not over".to_owned(),
        },
        history: lifecycle.history.clone(),
        expectations: expectation_facts(plan, lifecycle, &judged, bounds),
        verdicts: judged.verdicts,
        excuses: judged.excuses,
        is_faulty_script: is_faulty_script(&plan.scenario),
        nemeses: plan.nemeses.iter().map(nemesis).collect(),
        faults,
        lag: Vec::new(),
        commits: CommitFacts::default(),
        failovers: Vec::new(),
        loss: judged.loss,
        divergence: judged.divergence,
        storage: Vec::new(),
        warnings,
    }
}

/// Builds the report of a run hosted in the world.
pub(super) fn report(plan: &Plan, core: &Core, telling: ProofDetail) -> Report {
    let judged = FinalJudgement {
        met: core.met.clone(),
        excuses: core.excuses.clone(),
        support: Vec::new(),
        clues: None,
        verdicts: match telling {
            ProofDetail::Explained => told(plan, core),
            ProofDetail::AsFound => verdicts(plan, core),
        },
        loss: core.loss,
        lost: Vec::new(),
        typing: core.typing,
        divergence: core.divergence.as_deref().cloned(),
    };
    let mut storage = replicas_seen(plan, core);
    if !plan.descriptor.replicates_keys || plan.scenario.cluster.protocol.needs_program() {
        // The other nodes have no engine, which a report would take to mean that they are down.
        storage.retain(|it| it.storage.is_some());
    }
    let lag = storage.iter().filter_map(|replica| {
        let worst = replica.lag.as_ref()?;
        Some(LagReport {
            node: replica.name.clone(),
            entries_max: worst.entries,
            bytes_max: worst.bytes,
            ms_max: worst.time.as_millis_f64(),
        })
    });
    let trace = core.cluster.trace();
    let end = End {
        digest: trace.digest().expect("sessions digest their traces"),
        events: trace.count(),
        at: core.cluster.now(),
    };
    let lag = lag.collect();
    if core.lifecycle.omits_storage {
        storage.clear();
    }
    let facts = RunFacts {
        lag,
        storage,
        ..facts(plan, &core.lifecycle, judged, &core.bounds, &end)
    };
    let mut report = leadership::report(plan, core, facts);
    report.never_begun = core.lifecycle.driver.never_begun_count(&plan.scenario);
    report.mark_gaps(&core.support);
    report.warnings.extend_from_slice(&core.changes.warnings);
    if let Some(inputs) = core
        .input_effects
        .as_ref()
        .filter(|_| !core.lifecycle.omits_details)
    {
        report.warnings.extend(effects::warnings(plan, inputs));
    }
    report.apart = core
        .apart
        .measured(core.cluster.now())
        .map(ApartReport::new);
    match telling {
        ProofDetail::Explained => {
            report.warnings.extend(recorded_warnings(plan, core));
            report.with_sections(&charts(plan, core, &mut ViewCache::default()))
        }
        ProofDetail::AsFound => report,
    }
}

/// Returns the scenario's expectations with their results. Every scenario is also expected to run
/// to completion.
fn expectation_facts(
    plan: &Plan,
    lifecycle: &Lifecycle,
    judged: &FinalJudgement,
    bounds: &[BoundResult],
) -> Vec<ExpectationFact> {
    let expectations = plan.scenario.expectations.iter().zip(&judged.met);
    let mut facts: Vec<_> = expectations
        .map(|(one, met)| expectation_fact(one, *met, &judged.verdicts))
        .collect();
    let bounds = plan.scenario.bounds.iter().zip(bounds);
    facts.extend(
        bounds.map(|(bound, BoundResult { fact, is_better })| ExpectationFact {
            text: bound.to_string(),
            met: fact.met,
            found: match fact.met {
                Some(_) if *is_better => BETTER_THAN_THE_BOUND.to_owned(),
                Some(_) => String::new(),
                None => fact.found.clone(),
            },
            measured: fact.met.map(|_| fact.found.clone()),
        }),
    );
    let expects = |check| {
        plan.scenario
            .expectations
            .iter()
            .any(|it| it.check == check)
    };
    let is_covered = lifecycle.has_program_error() && expects(PROGRAM_ERROR)
        || lifecycle.has_panicked() && expects(seedbed_checkers::checkers::invariants::NO_PANIC);
    if let Some(found) = lifecycle.broke_off().filter(|_| !is_covered) {
        facts.push(ExpectationFact {
            text: RUNS_TO_ITS_END.to_owned(),
            met: Some(false),
            found,
            measured: None,
        });
    }
    facts
}

fn expectation_fact(
    expectation: &Expectation,
    met: Option<bool>,
    verdicts: &[Verdict],
) -> ExpectationFact {
    let verdict = verdicts
        .iter()
        .find(|verdict| answers(verdict, expectation));
    let found = match verdict.map(Verdict::holds) {
        _ if met == Some(true) => "",
        Some(Some(true)) if met.is_none() => "it was not tested",
        Some(Some(true)) => "it holds",
        Some(Some(false)) => "it is violated",
        Some(None) | None => "it can't be checked",
    };
    ExpectationFact {
        text: expectation.to_string(),
        met,
        found: found.to_owned(),
        measured: None,
    }
}
