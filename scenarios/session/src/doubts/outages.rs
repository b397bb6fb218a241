//! Doubts the requests that keep failing although no fault accounts for it.

use seedbed_checkers::bounds::Bound;
use seedbed_checkers::checkers::{self, CatalogEntry, Expectation};
use seedbed_checkers::history::Operation;
use seedbed_checkers::measures::{Access, Selection, is_answered};
use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_sim::{Instant, Span};
use seedbed_text::words::{grouped, plural};
use seedbed_text::{Text, text};
use seedbed_view::view::ticks;

use super::steady::Period;
use super::{Doubts, OF_UNAVAILABILITY};

/// The fewest failed requests that need a fault or a bound to account for them, if they are also a
/// third of all.
const FAILURES_MIN: u64 = 10;

/// The fewest failures in a row that are not bad luck.
const STREAK_MIN: usize = 3;

/// The measures that show the failures of some clients or keys while others are served.
const OF_FAILURES: &[&str] = &["unserved-operations", "error-rate", "availability"];

/// Whether an outage affects a whole group of clients, or only some of its clients or keys.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Victim {
    Group,
    Part,
}

impl Doubts<'_> {
    /// Doubts a run without faults in which many requests of a group fail, whichever other checks
    /// hold.
    pub(super) fn doubt_failures(&mut self) {
        let has_fault = self.lifecycle.faults.iter().any(|entry| entry.id.is_some());
        let expects = |check: &str| check.starts_with("availability") || check == "recovery";
        if has_fault || (self.scenario.expectations.iter()).any(|it| expects(it.check)) {
            return;
        }
        let history = &self.lifecycle.history;
        let never_begun = self.lifecycle.never_begun(self.scenario);
        for group in Selection::default().and_groups(history) {
            let mut all = never_begun.count(history, group);
            let (mut failed, mut accepted) = (all, 0);
            for operation in history
                .operations()
                .filter(|one| group.includes(history, one))
            {
                all += 1;
                if !operation.is_ok() && !history.is_mismatch(operation.id) {
                    failed += 1;
                    accepted += u64::from(self.is_bounded(operation, OF_UNAVAILABILITY));
                }
            }
            // A bound on a load also accepts its operations that never began.
            for (session, count) in &never_begun.by_load {
                let origin = history.origin(*session).expect("it is a client");
                let covers = |bound: &Bound| {
                    OF_UNAVAILABILITY.contains(&bound.measure)
                        && bound.subject.selection().includes_client(origin)
                };
                if group.includes_client(origin) && self.scenario.bounds.iter().any(covers) {
                    accepted += count;
                }
            }
            if failed.saturating_sub(accepted) >= FAILURES_MIN.max(all.div_ceil(3)) {
                let (failed, all) = (grouped(failed), plural(all, "operation"));
                let harm =
                    text!("{failed} of {all}{group} failed or got no answer, without any fault");
                return self.ask_for_bound("availability", OF_UNAVAILABILITY, &harm);
            }
        }
    }

    /// Doubts an outage that is still open at the end, although a majority of the replicas could
    /// serve its clients.
    pub(super) fn doubt_open_outage(&mut self) {
        let (history, end) = (&self.lifecycle.history, self.conditions().end());
        let is_prompt = |one: &Operation| one.is_ok() && ended_at(one) <= end;
        if history.operations().all(is_prompt) {
            return;
        }
        let harm = |what: Text, length: Span| {
            text!(
                "{what} in the last {}, although a majority of the replicas was running and connected",
                ticks::short(length)
            )
        };
        // A load with a long timeout sends few requests, but waits all the time.
        let hangs = |one: &&Operation| {
            self.scenario.clients[one.session.0 as usize].load.is_some()
                && one.invoked_at + self.conditions().patience() <= end
                && ended_at(one) > end
        };
        let mut of_groups = SortedSet::new();
        for group in Selection::default().and_groups(history) {
            for selection in
                [None, Some(Access::Writes), Some(Access::Reads)].map(|access| group.with(access))
            {
                let operations = history
                    .operations()
                    .filter(|one| selection.includes(history, one));
                let Some((outage, mut streak)) = self.open_outage(&Vec::from_iter(operations))
                else {
                    continue;
                };
                of_groups.extend(streak.iter().map(|one| one.id));
                streak.retain(|one| !self.accepts_failure(one, Victim::Group));
                if streak.len() >= STREAK_MIN || streak.iter().any(hangs) {
                    let harm = harm(
                        text!("No {}{group} was served", selection.noun()),
                        outage.length(),
                    );
                    return self.ask_for_bound("availability", OF_UNAVAILABILITY, &harm);
                }
            }
        }
        // Some clients can be stuck with a replica that the others do not use, and so can some keys.
        let others = history
            .operations()
            .filter(|one| !of_groups.contains(&one.id));
        let others = Vec::from_iter(others);
        let parts = [
            ("clients", self.stuck_part(&others, |one| one.session)),
            ("keys", self.stuck_part(&others, |one| &one.key)),
        ];
        if let Some((noun, (stuck, since))) =
            (parts.into_iter()).find_map(|(noun, part)| Some((noun, part?)))
        {
            let harm = harm(
                text!("Some {noun} had {stuck} failures and no success"),
                end.since(since),
            );
            self.ask_for_bound("availability", OF_FAILURES, &harm);
        }
    }

    /// Splits `operations` into parts, and returns the number and the start of the failures with
    /// which some parts end. These must be most of the failures, because random failures are followed
    /// by successes.
    fn stuck_part<'a, Part: Ord>(
        &self,
        operations: &[&'a Operation],
        part_of: impl Fn(&'a Operation) -> Part,
    ) -> Option<(usize, Instant)> {
        let mut parts: SortedMap<_, Vec<&Operation>> = SortedMap::new();
        for &operation in operations {
            parts
                .entry((part_of(operation), operation.is_update()))
                .or_default()
                .push(operation);
        }
        let (mut since, mut stuck) = (self.conditions().end(), 0);
        for (outage, mut streak) in parts.values().filter_map(|own| self.open_outage(own)) {
            streak.retain(|one| !self.accepts_failure(one, Victim::Part));
            if streak.len() > 1 {
                (since, stuck) = (since.min(outage.from), stuck + streak.len());
            }
        }
        let has_failed =
            |one: &&&Operation| ended_at(one) > since && !is_answered(&self.lifecycle.history, one);
        let failed = operations.iter().filter(has_failed).count();
        (stuck >= 2 * STREAK_MIN && 3 * stuck >= 2 * failed).then_some((stuck, since))
    }

    /// Returns the lasting outage with which `operations` end, and those of its requests that a
    /// majority could have served.
    fn open_outage<'a>(
        &self,
        operations: &[&'a Operation],
    ) -> Option<(Period, Vec<&'a Operation>)> {
        let (history, conditions) = (&self.lifecycle.history, self.conditions());
        let (end, were_healed) = (conditions.end(), conditions.were_healed());
        // An answer that had to wait for the final healing does not end an outage.
        let is_served =
            |one: &&Operation| is_answered(history, one) && !(were_healed && ended_at(one) > end);
        let operations = operations.iter().copied();
        let last_served = operations
            .clone()
            .filter(is_served)
            .map(ended_at)
            .max()
            .unwrap_or(Instant::ZERO);
        let mut streak = Vec::from_iter(
            operations.filter(|one| ended_at(one) > last_served && one.invoked_at < end),
        );
        let outage = Period {
            from: streak.first()?.invoked_at.max(last_served),
            to: streak.iter().map(|one| ended_at(one)).max()?.min(end),
        };
        conditions.steady_periods(outage).first()?;
        let mut reaches = SortedMap::new();
        streak.retain(|one| {
            let client = self.scenario.client_id(one.session.0 as usize);
            *reaches
                .entry(client)
                .or_insert_with(|| conditions.has_majority(client, end - Span::from_nanos(1)))
        });
        Some((outage, streak))
    }

    /// Returns whether the file limits a figure that counts an operation's failure.
    fn accepts_failure(&self, operation: &Operation, victim: Victim) -> bool {
        let is_group = victim == Victim::Group;
        let limits = |Expectation { check, terms, .. }: &Expectation| {
            let restriction = checkers::find(check).and_then(CatalogEntry::restriction);
            (terms.outage.is_some() && is_group || terms.failures.is_some())
                && restriction.is_none_or(|(_, access)| access.includes(operation))
        };
        self.is_bounded(
            operation,
            if is_group {
                OF_UNAVAILABILITY
            } else {
                OF_FAILURES
            },
        ) || self.scenario.expectations.iter().any(limits)
    }
}

fn ended_at(operation: &Operation) -> Instant {
    operation
        .completed
        .as_ref()
        .map_or(Instant::NEVER, |end| end.at)
}
