//! Shrinking, which reduces a run that violates a check to a minimal scenario that still violates
//! it, and explains the violation.
//!
//! A run found by a random search is hard to understand. It has thousands of operations, and most
//! of its faults are irrelevant. It also depends on random samples, which change as soon as a
//! client is added. Shrinking turns such a run into a scenario with a few explicit steps:
//!
//! ```text
//!   a scenario and a seed
//!        │  cut             for an outside program, first keep only the likeliest faults
//!        │  write down      generated operations become steps at their invocation times, and each read names the replica
//!        │                  that it used; faults are listed explicitly; random delays become their median or, if that
//!        │                  is not enough, the fates of individual named messages
//!        ▼
//!   a scenario without randomness that violates the same check
//!        │  jump            keep only the witness's operations, or ever larger parts of the run until the check fails
//!        │  reduce          ddmin over steps, faults and messages; remove nodes, links and settings one by one; round and
//!        │                  shorten times; repeat until nothing changes
//!        ▼
//!   the smallest scenario found
//!        │  explain         for each remaining element, test whether the check holds without it
//!        ▼
//!   a file with an expectation, a story and its reasons
//! ```
//!
//! # Invariants
//!
//! 1. Every candidate is tested by running it. The result violates the requested check, and every
//!    reason given was confirmed by a separate run. A candidate must also be a valid file that
//!    reproduces the violation when it is read back.
//! 2. The result is *1-minimal*: no single step, fault, message, link, switchover, timed change,
//!    timed setting, replica or client can be removed from it, unless the search was
//!    [stopped](Watch::is_enough) early.
//! 3. The file carries its seed, so it reproduces the violation by itself. The search prefers
//!    scenarios that also violate the check with a few other seeds, and with an extra client doing
//!    unrelated work ([`Shrunk::is_sturdy`]). That proves nothing about further seeds, so the
//!    result states a [measured share](Shrunk::seeds).
//! 4. The result does not depend on how the candidates are run, or on how many run in parallel. The
//!    first candidate, in order, that preserves the verdict is always chosen.
//! 5. The [`design`] under test is preserved: the settings that determine the cluster's guarantees
//!    are unchanged in the result.
//! 6. The kind of incident is preserved. For example, `durability` can be violated by a lost write,
//!    an undone delete or a duplicated addition, and one of these must not shrink to another.
//!    [`Requirements`] describes the exceptions.
//! 7. The search ends. Its budget counts the steps of the candidates that a single thread would run,
//!    and the traced calls of an outside program, so it stops at the same result on every machine.
//!
//! The delta debugging algorithm is Zeller and Hildebrandt's *ddmin* (Simplifying and Isolating
//! Failure-Inducing Input, IEEE TSE 28(2), 2002). Hypothesis and QuickCheck shrink the input of a
//! generator, whereas this module shrinks a timeline. A scheduled delay or loss must still apply to
//! the same message when an earlier operation is removed. While operations are being removed, each
//! message is therefore identified by counting from an instant shortly before it was sent. Only at
//! the end are messages identified by their number in the whole run.
//!
//! # Limitations
//!
//! Shrinking does not search for the *smallest* scenario, only for one from which nothing can be
//! removed. It preserves the violation of a check rather than a particular witness, so the original
//! sequence of events may be replaced by a shorter one of the same kind.

mod cuts;
mod design;
mod explain;
mod explicit;
mod files;
mod jumps;
mod lab;
mod messages;
mod parts;
mod reduce;
mod regression;
mod settings;
mod tell;
mod times;
mod trial;

use lab::{Goal, Requirements, incident_kinds, is_online};
use regression::{Test, expecting_a_fix};
use seedbed_checkers::checkers::{self, CheckId, Expectation, ExpectedVerdict};
use seedbed_file::Protocols;
use seedbed_file::model::Scenario;
use seedbed_report::{Report, VerdictReport, Violation, with_settings};
use seedbed_session::Keep;
use seedbed_sim::Seed;
use seedbed_text::visible;
use seedbed_view::view::IncidentKind;

pub use explain::{About, Reason};
pub use lab::{Hands, Lab, OneByOne, Open, Watch};

pub use explain::delivered_at_once;
pub use tell::counted;

/// The maximum length, in steps, of a run whose kind of incident is determined. The limit exists
/// because determining the kind requires the whole trace.
const TRACED_STEPS_MAX: u64 = 200_000;

/// The number of seeds, counted from 1, at which the result is run to measure its [`SeedShare`].
const SEEDS_MEASURED: u64 = 100;

/// The size of a scenario, used to report how much it has shrunk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Size {
    /// The number of operations invoked.
    pub operations: u64,
    /// The number of faults.
    pub faults: u64,
    /// The number of replicas and clients.
    pub nodes: u64,
    /// The number of messages whose delay or loss is scheduled individually.
    pub messages: u64,
}

/// The share of seeds at which a scenario violates a check, measured with the seeds 1 to 100.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
#[non_exhaustive]
pub struct SeedShare {
    /// The number of seeds whose runs were completed. It is lower than 100 if the search was
    /// stopped, or if a run was abandoned as too long.
    pub tried: u64,
    /// The number of those runs that violated the check.
    pub violated: u64,
}

/// The result of shrinking a run.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The shrunk scenario. Its steps are explicit, and its first expectation is that the check is
    /// violated or, in a [regression test](Lab::for_regression_test), that it holds.
    pub scenario: Scenario,
    /// The violated check.
    pub check: CheckId,
    /// The check's account of the violation in the shrunk scenario.
    pub violation: Violation,
    /// The elements that the violation requires, and the changes that would make the check hold.
    pub reasons: Vec<Reason>,
    /// The size of the original run.
    pub before: Size,
    /// The size of the shrunk run.
    pub after: Size,
    /// The number of runs that shrinking required.
    pub runs: u64,
    /// The share of seeds at which the scenario violates the check.
    pub seeds: SeedShare,
    /// Whether the scenario violates the check with all of the seeds 1 to 100.
    pub falls_under_any_seed: bool,
    /// Whether the scenario also violates the check when an extra client does unrelated work.
    pub is_sturdy: bool,
    /// Whether the scenario is minimal. This is false if the search was [stopped](Watch::is_enough)
    /// early. In that case the violation may occur only with this seed, and few reasons are known.
    pub is_least: bool,
    /// The first part of the command in the file's header. By default, it starts the program that
    /// defines the scenario's protocol.
    pub program: String,
    /// Whether the search stopped because its work reached the limit.
    has_spent_budget: bool,
    /// The kind of incident in the original run, if the shrunk run has no incident of that kind.
    lost_kind: Option<IncidentKind>,
    /// The cures that make it pass, if it is a regression test.
    cures: Option<Vec<Vec<String>>>,
    /// Whether it is the whole original scenario, because no explicit steps made a regression test.
    is_whole: bool,
    name: String,
    seed: Seed,
}

/// The reason why a run cannot be shrunk.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShrinkError {
    /// No check of this name exists.
    #[error("there is no check {given:?}; expected one of {}{}", names(), did_you_mean(.given))]
    NoSuchCheck {
        /// The name that was requested.
        given: String,
    },
    /// The run violates no check, or does not violate the requested check.
    #[error("nothing to shrink: {0}")]
    Holds(String),
    /// The search was stopped before it found a smaller scenario.
    #[error("nothing smaller was found before the search reached its limit")]
    Ended,
    /// The run no longer violates the check when it is rewritten as explicit steps, because the
    /// violation depends on something that a scenario file cannot express.
    #[error(
        "the run violates {0}, but not when it is written down step by step: it depends on something that a scenario \
         file can't express"
    )]
    NotWrittenDown(Box<CheckId>),
    /// The violation depends on a `[[change]]` that does not apply to the rewritten file, such as
    /// one that edits a workload.
    #[error(
        "the run violates {0}, but not without its `[[change]]` tables, which do not apply once the run is written down step \
         by step; apply settings from the start, and use `[[message]]` for the fates of messages"
    )]
    NeedsTimedChange(Box<CheckId>),
    /// An advised cure does not make a regression test pass.
    #[error("no regression file passes with {options}. With the whole scenario: {reason}")]
    Uncured {
        /// The `--set` options of the cure.
        options: String,
        /// The result of the unshrunk scenario with the cure.
        reason: String,
    },
}

fn names() -> String {
    let names: Vec<&str> = checkers::all().map(|entry| entry.name).collect();
    names.join(", ")
}

fn did_you_mean(given: &str) -> String {
    let names = checkers::all().map(|entry| entry.name);
    let nearest = seedbed_text::near::nearest(given, names);
    nearest.map_or_else(String::new, |name| format!("; did you mean {name}?"))
}

/// Makes a shrunk scenario expect the other violations of its run too, so that its file passes.
fn expecting_its_violations(mut scenario: Scenario, seed: Seed, lab: &Lab<'_>) -> Scenario {
    for check in lab.report(&scenario, seed).unexcused() {
        super::claims::expect_unasked(&mut scenario, check.expecting(ExpectedVerdict::Violated));
    }
    scenario
}

/// Shrinks the run of `scenario` with `seed`, preserving the violation of the check `keep`. If
/// `keep` is `None`, uses the check of the first unmet expectation or, failing that, the first
/// violated check.
///
/// # Errors
/// Returns an error if the check does not exist, if the run does not violate it, or if the run
/// cannot be rewritten as explicit steps.
pub fn shrink(
    name: &str,
    scenario: &Scenario,
    seed: Seed,
    keep: Option<&str>,
    lab: &Lab<'_>,
) -> Result<Shrunk, ShrinkError> {
    let own = scenario.family().guarantees().own_invariants();
    if let Some(given) = keep.filter(|name| checkers::find(name).is_none() && !own.contains(name)) {
        let given = given.to_owned();
        return Err(ShrinkError::NoSuchCheck { given });
    }
    let mut scenario = scenario.clone();
    if let Some(entry) = keep.and_then(checkers::find) {
        // The check to preserve must run even if the scenario does not mention it.
        if scenario
            .expectations
            .iter()
            .all(|it| it.check != entry.name)
        {
            (scenario.expectations)
                .push(CheckId::plain(entry.name).expecting(ExpectedVerdict::Holds));
        }
    }
    let (report, steps, has_online_finding) = {
        let run = lab.run_unless_ended(&scenario, seed, Keep::Digest)?;
        let findings = run.evidence().finding_count();
        (run.outcome(), run.position(), findings > 0)
    };
    let asked = choose(&scenario, &report, keep)?;
    // No other checks or bounds are needed from this point on.
    scenario.bounds.clear();
    scenario.expectations = vec![asked.expecting(ExpectedVerdict::Violated)];
    retitle(&mut scenario, name, seed, asked);
    let kind = if is_online(asked) || steps > TRACED_STEPS_MAX {
        None
    } else {
        let run = lab.run_unless_ended(&scenario, seed, Keep::Everything)?;
        incident_kinds(asked, &run).first().copied()
    };
    let is_file = files::is_expressible(&scenario);
    let mut goal = Goal {
        lab,
        seed,
        asked,
        requirements: Requirements { is_file, kind },
        steps_max: lab::steps_max(steps),
        stops_at_first_finding: is_online(asked) && has_online_finding,
    };
    let test = Test {
        asked,
        cures: lab.cures.unwrap_or_default(),
        run: &|form| Some(lab.report(form, seed)),
    };
    let Found {
        scenario: smallest,
        before,
        is_least,
        is_whole,
    } = match (search_confirmed(&scenario, &mut goal), lab.cures) {
        (Ok(found), Some(_)) => Found {
            scenario: test
                .loosen(&found.scenario)
                .ok_or(ShrinkError::NotWrittenDown(asked.into()))?,
            ..found
        },
        (Err(_), Some([_, ..])) => whole(&scenario, &report, &test)?,
        (found, _) => found?,
    };
    let violation = goal
        .violation(&smallest)
        .ok_or(ShrinkError::NotWrittenDown(asked.into()))?;
    let lost_kind = kind.filter(|kind| {
        goal.requirements.kind.is_none() && {
            let run = lab.run(&smallest, seed, Keep::Everything);
            !incident_kinds(asked, &run).contains(kind)
        }
    });
    // Each of these takes many runs, which only a small scenario can afford.
    let (is_sturdy, reasons, seeds) = if is_whole {
        Default::default()
    } else {
        (
            goal.is_sturdily_violated(&smallest),
            explain::explain(&smallest, &goal, &violation),
            goal.share_of_seeds(&smallest),
        )
    };
    let after = match &smallest.loads[..] {
        _ if is_whole => before,
        [] => size(&smallest),
        _ => size_of_run(&smallest, &lab.report(&smallest, seed)),
    };
    let runs = lab.runs_before_stop();
    Ok(Shrunk {
        after,
        program: Protocols::of(&smallest).program().to_owned(),
        scenario: match lab.cures {
            Some(_) => expecting_a_fix(smallest),
            None => expecting_its_violations(smallest, seed, lab),
        },
        cures: lab.cures.map(<[_]>::to_vec),
        is_whole,
        check: asked,
        violation,
        reasons,
        before,
        runs,
        seeds,
        falls_under_any_seed: seeds.violated == SEEDS_MEASURED,
        is_sturdy,
        is_least,
        has_spent_budget: lab.has_spent_budget(),
        lost_kind,
        name: name.to_owned(),
        seed,
    })
}

/// The result of a search, before it is explained.
struct Found {
    scenario: Scenario,
    /// The size of the original run.
    before: Size,
    is_least: bool,
    is_whole: bool,
}

/// Searches, and confirms that the result still violates the check at the end of its run.
fn search_confirmed(scenario: &Scenario, goal: &mut Goal<'_>) -> Result<Found, ShrinkError> {
    loop {
        let found = search(scenario, goal)?;
        if goal.violation(&found.scenario).is_some() {
            return Ok(found);
        } else if !goal.stops_at_first_finding {
            return Err(goal.failure(ShrinkError::NotWrittenDown(goal.asked.into())));
        }
        // The checker withdrew the finding at which the candidate's run was stopped.
        goal.stops_at_first_finding = false;
    }
}

/// Makes a regression test of the whole scenario, whose run has this `report`. A cure may need a
/// load or a table that explicit steps do not have.
fn whole(scenario: &Scenario, report: &Report, test: &Test<'_>) -> Result<Found, ShrinkError> {
    if let Some((cure, reason)) = test.first_failing_cure(scenario) {
        let options = with_settings(String::new(), cure).trim_start().to_owned();
        return Err(ShrinkError::Uncured { options, reason });
    } else if !test.works(scenario) {
        return Err(ShrinkError::NotWrittenDown(test.asked.into()));
    }
    Ok(Found {
        scenario: scenario.clone(),
        before: size_of_run(scenario, report),
        is_least: false,
        is_whole: true,
    })
}

/// Writes a run down and reduces it, relaxing the goal's requirements if necessary.
fn search(scenario: &Scenario, goal: &mut Goal<'_>) -> Result<Found, ShrinkError> {
    let simpler = cuts::fewer_faults(scenario, goal);
    let (written, mut before) = loop {
        match (
            explicit::write_down(simpler.as_ref().unwrap_or(scenario), goal),
            goal.requirements.relaxed(),
        ) {
            (Err(error), Some(relaxed)) if error != ShrinkError::Ended => {
                goal.requirements = relaxed;
            }
            (Ok(written), _) => break written,
            // Fewer faults are worth keeping, even with the loads.
            (Err(error), _) => {
                return Ok(Found {
                    scenario: simpler.ok_or(error)?,
                    before: size_of_run(scenario, &goal.lab.report(scenario, goal.seed)),
                    is_least: false,
                    is_whole: false,
                });
            }
        }
    };
    if simpler.is_some() {
        before.faults = size(scenario).faults;
    }
    let mut smallest = reduce::minimise(&written, goal);
    let is_least = !goal.is_over();
    if files::is_expressible(scenario) {
        smallest = files::reread(&smallest)
            .ok_or_else(|| goal.failure(ShrinkError::NotWrittenDown(goal.asked.into())))?;
    }
    Ok(Found {
        scenario: smallest,
        before,
        is_least,
        is_whole: false,
    })
}

fn verdict_of(report: &Report, check: CheckId) -> &VerdictReport {
    (report.verdict(check)).expect("a report has a verdict of each check that was asked for")
}

/// Chooses the check whose violation is to be preserved.
fn choose(
    scenario: &Scenario,
    report: &Report,
    keep: Option<&str>,
) -> Result<CheckId, ShrinkError> {
    let standing = checkers::all().filter(|entry| entry.is_standing());
    // A family may run other checks by default, and omit some of the standing ones.
    let unasked = (scenario.family().guarantees().own_invariants().into_iter())
        .chain([checkers::invariants::NO_PANIC])
        .chain(standing.map(|entry| entry.name));
    let all = (unasked.map(CheckId::plain))
        .chain(scenario.expectations.iter().map(Expectation::id))
        .chain(checkers::all().map(|entry| CheckId::plain(entry.name)));
    let is_violated = |check: &CheckId| {
        report
            .verdict(*check)
            .is_some_and(VerdictReport::is_violated)
    };
    let is_wanted = |check: &CheckId| keep.is_none_or(|name| name == check.name);
    let violated = all.filter(is_wanted).filter(is_violated);
    // The first of the checks that the scenario expected to hold is preferred.
    let first = violated
        .min_by_key(|check| scenario.expectation_of(*check) != Some(ExpectedVerdict::Holds));
    first.ok_or_else(|| {
        ShrinkError::Holds(match keep {
            Some(name) => format!("{name} is not violated in this run"),
            None => "no check is violated in this run".to_owned(),
        })
    })
}

fn size(scenario: &Scenario) -> Size {
    Size {
        operations: scenario.steps.len() as u64,
        faults: scenario.faults.len() as u64,
        nodes: scenario.node_count() as u64,
        messages: scenario.messages.len() as u64,
    }
}

/// Returns the size of a scenario whose loads make the operations of this `report`.
fn size_of_run(scenario: &Scenario, report: &Report) -> Size {
    let counts = report.operations;
    Size {
        operations: counts.ok + counts.fail + counts.info,
        ..size(scenario)
    }
}

/// Gives the shrunk scenario a new title. Its expectation has already been set.
fn retitle(scenario: &mut Scenario, name: &str, seed: Seed, asked: CheckId) {
    let name = visible::line(name);
    scenario.title = format!("A test of {asked}, shrunk from {name}, seed {}", seed.0);
    scenario.chapter.clear();
    scenario.teaches.clear();
    scenario.try_next.clear();
    scenario.suggestions.clear();
}
