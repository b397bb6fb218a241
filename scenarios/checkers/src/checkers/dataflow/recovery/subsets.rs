//! Finds a handler, a key or a load whose requests keep failing, although most other requests succeed.
//!
//! Frequent reads can hide that all writes fail, and healthy keys can hide a lock that is never
//! freed. A subset is suspect if chance does not explain its failures. Without enough evidence for
//! a violation, the check gives no verdict.

use seedbed_ordered::SortedMap;

use super::super::{System, excerpt, statement};
use super::{Aftermath, Outcomes, Period};
use crate::checkers::Judgement;
use crate::history::{Completion, Operation};
use crate::measures::grouped;

/// The number of requests that a subset needs for a violation.
const REQUESTS_MIN: u64 = 10;

/// The number of requests before the trigger that give a subset a failure rate of its own.
const BASELINE_MIN: u64 = 3;

/// The probability below which a series of equal outcomes is not attributed to chance.
const CHANCE_MAX: f64 = 0.01;

/// The number of standard errors by which a failure rate must rise to be suspect.
const RISE_MIN: f64 = 2.5;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Scope<'a> {
    Handler(&'a str),
    Key { handler: &'a str, key: &'a str },
    Load(&'a str),
    All,
}

#[derive(Default)]
struct Subset<'a> {
    before: Outcomes,
    after: Outcomes,
    second_half: Outcomes,
    has_succeeded: bool,
    /// The number of consecutive failures at the end of `after`.
    final_failures: u64,
    /// The number of consecutive successes at the end of `after`.
    final_successes: u64,
    last_failed: Option<&'a Operation>,
}

/// Returns `None` if no subset is suspect.
pub(super) fn check(whole: &Aftermath<'_>, system: &System) -> Option<Judgement> {
    if whole.after.acknowledged == whole.after.all {
        return None;
    }
    let subsets = split(whole);
    let is_key = |it: &Scope<'_>| matches!(it, Scope::Key { .. });
    let group_count = subsets.keys().filter(|it| !is_key(it)).count();
    let mut doubt = None;
    for (scope, subset) in &subsets {
        let Some(last) = subset.last_failed else {
            continue;
        };
        let (is_stuck, has_worsened) = match *scope {
            Scope::Key { handler, .. } => (
                subset.is_stuck(subsets[&Scope::Handler(handler)].after, subsets.len()),
                false,
            ),
            _ => (
                subset.is_stuck(whole.after, group_count),
                subset.has_worsened(),
            ),
        };
        if !is_stuck && !has_worsened {
            continue;
        }
        let is_proven =
            is_stuck && subset.has_stopped_working() || has_worsened && subset.is_below_normal();
        let obstacle = if may_be_intended(last, system) {
            "a `fail` step may have refused them on purpose"
        } else if is_proven && Some(last.invoked_at) > whole.recovered_at {
            return Some(whole.violation(
                &scope.describe(),
                subset.before,
                subset.after,
                Some(last),
            ));
        } else if subset.has_succeeded {
            "that suggests a lasting failure, but is not enough for a violation"
        } else {
            "none ever succeeded, so the fault may not be the cause"
        };
        doubt.get_or_insert_with(|| {
            let [before, after] = [subset.before, subset.after].map(|it| {
                format!(
                    "{} of {}",
                    grouped(it.all - it.acknowledged),
                    grouped(it.all)
                )
            });
            format!(
                "{after} requests{} failed after the last fault or burst of load, against {before} \
                 before the first; {obstacle}",
                scope.describe()
            )
        });
    }
    doubt.map(Judgement::NotJudged)
}

fn split<'a>(whole: &Aftermath<'a>) -> SortedMap<Scope<'a>, Subset<'a>> {
    let mut subsets = SortedMap::<Scope<'a>, Subset<'a>>::new();
    for operation in whole.history.operations() {
        let mut words = statement(operation).split_ascii_whitespace();
        let handler = words.next().unwrap_or_default();
        let key = words.next().filter(|it| !it.starts_with('{'));
        let scopes = [
            Scope::Handler(handler),
            Scope::Load(&operation.load),
            Scope::All,
        ];
        let period = whole.period(operation);
        for scope in scopes
            .into_iter()
            .chain(key.map(|key| Scope::Key { handler, key }))
        {
            subsets.entry(scope).or_default().add(operation, period);
        }
    }
    subsets
}

/// Returns whether a `fail` step can explain a request's failure.
fn may_be_intended(operation: &Operation, system: &System) -> bool {
    let handler = statement(operation).split_ascii_whitespace().next();
    handler.is_some_and(|it| system.refusable.contains(it))
        && matches!(
            operation.completion(),
            Some(Completion::Fail(reason) | Completion::Info(reason)) if &**reason == "refused"
        )
}

impl Scope<'_> {
    /// Returns the words that follow "requests".
    fn describe(self) -> String {
        match self {
            Self::Handler(handler) => format!(" to {handler}"),
            Self::Key { handler, key } => format!(" to {handler} for the key `{}`", excerpt(key)),
            Self::Load(load) => format!(" of the load {load}"),
            Self::All => String::new(),
        }
    }
}

impl<'a> Subset<'a> {
    fn add(&mut self, operation: &'a Operation, period: Option<Period>) {
        self.has_succeeded |= operation.is_ok();
        match period {
            None => return,
            Some(Period::Before) => return self.before.add(operation),
            Some(Period::FirstHalf) => {}
            Some(Period::SecondHalf) => self.second_half.add(operation),
        }
        self.after.add(operation);
        if operation.is_ok() {
            self.final_successes += 1;
            self.final_failures = 0;
        } else {
            self.final_successes = 0;
            self.final_failures += 1;
            self.last_failed = Some(operation);
        }
    }

    /// Returns whether failures are significantly more frequent than before the trigger, by a z-test
    /// for two proportions, and do not stop at the end.
    fn has_worsened(&self) -> bool {
        let (before, late) = (self.before, self.second_half);
        if before.all == 0 || late.all == 0 {
            return false;
        }
        let pooled =
            (before.acknowledged + late.acknowledged) as f64 / (before.all + late.all) as f64;
        let variance = pooled * (1.0 - pooled) * (1.0 / before.all as f64 + 1.0 / late.all as f64);
        before.share() - late.share() > RISE_MIN * variance.sqrt()
            && power(late.share(), self.final_successes) >= CHANCE_MAX
    }

    fn is_below_normal(&self) -> bool {
        self.second_half.all >= REQUESTS_MIN
            && self.second_half.interval().1 < self.before.normal_share_min()
    }

    /// Returns whether the final failures are improbable for any of `count` subsets of `parent`.
    fn is_stuck(&self, parent: Outcomes, count: usize) -> bool {
        // A few early failures do not show that a subset always fails.
        let own = Some(self.before)
            .filter(|it| it.all >= BASELINE_MIN)
            .unwrap_or_default();
        let failure_rate = parent.failure_rate().max(own.failure_rate());
        count as f64 * power(failure_rate, self.final_failures) < CHANCE_MAX
    }

    fn has_stopped_working(&self) -> bool {
        self.has_succeeded
            && self.second_half.acknowledged == 0
            && self.final_failures >= REQUESTS_MIN
    }
}

/// Unlike `f64::powi`, this rounds in the same way on every platform.
fn power(base: f64, exponent: u64) -> f64 {
    (0..exponent).map(|_| base).product()
}
