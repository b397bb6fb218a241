//! The checks that must hold under faults that a scenario's author has not planned.

use seedbed_checkers::checkers::{
    self, CheckId, Expectation, ExpectedVerdict, dataflow, invariants,
};
use seedbed_cluster::NodeType;
use seedbed_file::{Comments, Scenario, write_run};
use seedbed_report::status::is_about_staleness;
use seedbed_report::{Excuse, Report, VerdictReport};
use seedbed_session::{Keep, is_unpromised};
use seedbed_sim::{Seed, Span};

/// The check that some request of each type succeeds. Faults can prevent that in one run, so it need
/// only hold in some run.
pub const PROGRESS: &str = "progress";

/// The least time to settle. A connection that has lost many transmissions waits for half a minute.
const SETTLE_MIN: Span = Span::from_secs(120);

/// A scenario in which a search has found a violation.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Finding {
    /// The scenario, with the search's faults written out. It expects the check to hold.
    pub scenario: Scenario,
    /// The seed at which the scenario violates the check.
    pub seed: Seed,
    /// The name of the violated check.
    pub check: String,
}

impl Finding {
    /// Returns the text of a scenario file that carries the seed.
    pub fn to_toml(&self) -> String {
        write_run(&self.scenario, &Comments::default(), self.seed)
    }
}

/// The checks whose violation is a failure. As in any run, all count except:
///
/// - those that the scenario violates on purpose, even without the search;
/// - stale reads that neither the file nor its design promises to prevent.
///
/// Bounds and checks of time do not count either, because any fault takes time.
#[derive(Clone, Debug)]
pub(super) struct Claims {
    /// The scenario, with only these expectations. It keeps its bounds, which accept some harm.
    pub(super) scenario: Scenario,
    /// The expectations of the original scenario that do not count.
    pub(super) ignored: Vec<String>,
    /// An ignored guarantee, if the scenario expects no other to hold. A pass would then mislead.
    pub(super) untested: Option<CheckId>,
    /// The checks that the original scenario expects to hold.
    pub(super) expected: Vec<CheckId>,
    /// The checks that the scenario violates on purpose.
    pub(super) already_violated: Vec<CheckId>,
}

impl Claims {
    pub(super) fn of(original: &Scenario, seed: Seed) -> Self {
        let mut scenario = original.clone();
        let already_violated = expect_cures_to_hold(&mut scenario, seed);
        let is_excused = |it: &mut Expectation| {
            it.verdict == ExpectedVerdict::Violated
                || is_about_time(it.check)
                || it.terms.time.is_some()
                || it.terms.recovery.is_some()
        };
        let excused = Vec::from_iter(scenario.expectations.extract_if(.., is_excused));
        let ignored = excused
            .iter()
            .map(ToString::to_string)
            .chain(scenario.bounds.iter().map(ToString::to_string))
            .collect();
        let expected = Vec::from_iter(scenario.expectations.iter().map(Expectation::id));
        let untested = (excused.iter().filter(|_| expected.is_empty()))
            .find(|it| it.verdict == ExpectedVerdict::Holds && !is_about_time(it.check))
            .map(Expectation::id);
        let nodes = NodeType::of_scenario(&scenario);
        for check in (nodes.invariants)(original) {
            if original.expectations.iter().all(|it| it.check != check) {
                (scenario.expectations)
                    .push(CheckId::plain(check).expecting(ExpectedVerdict::Holds));
            }
        }
        scenario.settle = scenario.settle.max(SETTLE_MIN);
        scenario.suggestions.clear();
        Self {
            scenario,
            ignored,
            untested,
            expected,
            already_violated,
        }
    }

    /// Returns whether a check counts, whatever a run does.
    pub(super) fn includes(&self, check: CheckId) -> bool {
        let is_allowed = self.knows_promises() && is_unpromised(&self.scenario, check.name);
        self.concerns(check) && (self.expected.contains(&check) || !is_allowed)
    }

    /// Iterates over the checks whose violations in `report` count.
    pub(super) fn broken(&self, report: &Report) -> impl Iterator<Item = CheckId> {
        let counts = |check: CheckId, excuse: Option<Excuse>| {
            if is_about_staleness(check.name) {
                self.includes(check) && excuse != Some(Excuse::SameOperations)
            } else {
                self.concerns(check) && excuse.is_none()
            }
        };
        (report.violations())
            .filter_map(move |(check, violation)| counts(check, violation.excuse).then_some(check))
    }

    /// Returns whether the search is about a check.
    fn concerns(&self, check: CheckId) -> bool {
        let is_shown_on_purpose = self.already_violated.contains(&check);
        check.name != PROGRESS
            && (self.expected.contains(&check)
                || !is_about_time(check.name) && !is_shown_on_purpose)
    }

    /// Returns whether anything says what the design promises. Only its file can say that of a
    /// protocol that is not built in.
    fn knows_promises(&self) -> bool {
        let protocol = &self.scenario.cluster.protocol;
        !self.expected.is_empty() || !protocol.has_foreign_nodes() && !protocol.needs_program()
    }

    /// Returns whether a check that counts may have been violated unnoticed. Other checks without a
    /// verdict had nothing to look at.
    pub(super) fn is_undecided(&self, verdict: &VerdictReport) -> bool {
        let is_needed = self.scenario.cluster.protocol.needs_program()
            && (self.expected.is_empty() || self.expected.contains(&verdict.check));
        verdict.ruling().is_none()
            && self.concerns(verdict.check)
            && (verdict.is_undecided() || is_needed)
    }

    /// Returns the violation in the report of a run of `scenario`, if it has one that counts.
    pub(super) fn finding(&self, report: &Report, mut scenario: Scenario) -> Option<Finding> {
        // An invariant or a check that the file names comes first, as in a report's headline.
        let check = self.broken(report).min_by_key(|check| {
            !invariants::includes(check.name) && !self.expected.contains(check)
        })?;
        scenario.bounds.clear();
        if checkers::find(check.name).is_some() {
            expect_unasked(&mut scenario, check.expecting(ExpectedVerdict::Holds));
        }
        Some(Finding {
            scenario,
            seed: Seed(report.seed),
            check: check.name.to_owned(),
        })
    }
}

/// If an expected violation does not occur, a changed setting has probably cured it. Whether that
/// cure is complete is then the main question.
///
/// If one does occur, returns all checks that its operations violate.
fn expect_cures_to_hold(scenario: &mut Scenario, seed: Seed) -> Vec<CheckId> {
    let expects_violation = |scenario: &Scenario| {
        scenario
            .expectations
            .iter()
            .any(|it| it.verdict == ExpectedVerdict::Violated && !is_about_time(it.check))
    };
    if !expects_violation(scenario) {
        return Vec::new();
    }
    let report = seedbed_session::open("", scenario.clone(), seed, Keep::Digest).outcome();
    let on_purpose = (report.violations())
        .filter(|(_, it)| matches!(it.excuse, Some(Excuse::Expected | Excuse::SameOperations)));
    let mut violated = Vec::from_iter(on_purpose.map(|(check, _)| check));
    for it in scenario
        .expectations
        .iter_mut()
        .filter(|it| !is_about_time(it.check))
    {
        if !violated.contains(&it.id()) {
            it.verdict = ExpectedVerdict::Holds;
        }
    }
    violated.retain(|it| expects_violation(scenario) && !is_about_time(it.name));
    violated
}

/// Adds an expectation, unless the scenario has one of that name, or a file cannot name the check.
pub(super) fn expect_unasked(scenario: &mut Scenario, new: Expectation) {
    let own = scenario.family().guarantees().own_invariants();
    let mut names = checkers::all().map(|entry| entry.name).chain(own);
    if names.any(|name| name == new.check)
        && scenario.expectations.iter().all(|it| it.check != new.check)
    {
        scenario.expectations.push(new);
    }
}

pub fn is_about_time(check: &str) -> bool {
    check.starts_with("availability") || check == dataflow::RECOVERY
}

/// Returns whether a scenario is a script, and a run of it ended before all its steps began.
pub(super) fn skips_steps(scenario: &Scenario, report: &Report) -> bool {
    scenario.loads.is_empty() && report.never_begun > 0
}
