//! Tracks the periods in which no leader was appointed, and what the arbiter was waiting for.

use std::sync::Arc;

use seedbed_base::inspect::Seeking;
use seedbed_checkers::failovers::Vacancy;
use seedbed_sim::Instant;

/// All periods of a run in which the arbiter could not appoint a leader. Of several arbiters, the
/// first to seek a leader speaks for all.
#[derive(Clone, Debug, Default)]
pub(super) struct Vacancies {
    all: Vec<Vacancy>,
    /// The arbiter that is seeking a leader, and the time at which it began.
    seeker: Option<(Arc<str>, Instant)>,
}

impl Vacancies {
    /// Returns the vacancies in chronological order.
    pub(super) fn all(&self) -> &[Vacancy] {
        &self.all
    }

    /// Records that a leader has been appointed.
    pub(super) fn end(&mut self, at: Instant) {
        if self.seeker.take().is_some()
            && let Some(last) = self.all.last_mut()
        {
            last.to.get_or_insert(at);
        }
    }

    /// Records the state of a running arbiter after an event. Time that the arbiter spends merely
    /// waiting for its first responses does not count as a vacancy, because every failover includes
    /// that wait.
    pub(super) fn observe(&mut self, at: Instant, arbiter: &Arc<str>, seeking: Option<Seeking>) {
        if self.seeker.as_ref().is_some_and(|it| it.0 != *arbiter) {
            return;
        }
        let Some(seeking) = seeking else {
            return self.end(at);
        };
        let open = self.all.last_mut().filter(|it| it.to.is_none());
        let since = self
            .seeker
            .get_or_insert_with(|| (Arc::clone(arbiter), at))
            .1;
        let Some(waits_for) = seeking.waits_for else {
            return;
        };
        let from = match open {
            Some(open) if open.waits_for == waits_for => return,
            Some(open) => {
                open.to = Some(at);
                at
            }
            None => since,
        };
        self.all.push(Vacancy {
            arbiter: Arc::clone(arbiter),
            epoch: seeking.epoch,
            from,
            to: None,
            waits_for,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seeking(waits_for: Option<&str>) -> Option<Seeking> {
        Some(Seeking {
            epoch: 2,
            waits_for: waits_for.map(str::to_owned),
        })
    }

    /// Returns the start, end and reason of each vacancy, given observations of the arbiter one
    /// millisecond apart.
    fn vacancies(seen: &[Option<Seeking>]) -> Vec<(u64, Option<u64>, String)> {
        let mut vacancies = Vacancies::default();
        for (millis, seeking) in (0..).zip(seen) {
            let at = Instant::from_millis(millis);
            vacancies.observe(at, &"judge".into(), seeking.clone());
        }
        let millis = |at: Instant| at.as_nanos() / 1_000_000;
        let all = vacancies.all().iter();
        all.map(|it| (millis(it.from), it.to.map(millis), it.waits_for.clone()))
            .collect()
    }

    #[test]
    fn who_asks_and_appoints_somebody_leaves_no_vacancy() {
        assert_eq!(vacancies(&[None, seeking(None), seeking(None), None]), []);
    }

    #[test]
    fn a_vacancy_lasts_from_the_first_question_to_the_appointment() {
        let seen = [
            None,
            seeking(None),
            seeking(Some("one answered")),
            seeking(Some("one answered")),
            None,
            None,
        ];
        assert_eq!(vacancies(&seen), [(1, Some(4), "one answered".to_owned())]);
    }

    #[test]
    fn each_reason_has_its_time_and_the_last_may_not_be_over() {
        let seen = [
            seeking(None),
            seeking(Some("one answered")),
            seeking(Some("two answered")),
        ];
        let expected = [
            (0, Some(2), "one answered".to_owned()),
            (2, None, "two answered".to_owned()),
        ];
        assert_eq!(vacancies(&seen), expected);
    }
}
