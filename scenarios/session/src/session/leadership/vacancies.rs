//! Tracks the periods in which no leader was appointed, and what the arbiter was waiting for.

use std::sync::Arc;

use seedbed_protocols::inspect::Seeking;
use seedbed_sim::Instant;

use crate::failovers::Vacancy;

/// All periods of a run in which the arbiter could not appoint a leader. A cluster has at most one
/// arbiter.
#[derive(Clone, Debug, Default)]
pub(super) struct Vacancies {
    all: Vec<Vacancy>,
    /// The time since which the arbiter has been seeking a leader.
    seeks_since: Option<Instant>,
}

impl Vacancies {
    /// Returns the vacancies in chronological order.
    pub(super) fn all(&self) -> &[Vacancy] {
        &self.all
    }

    /// Records the state of a running arbiter after an event. Time that the arbiter spends merely
    /// waiting for its first responses does not count as a vacancy, because every failover includes
    /// that wait.
    pub(super) fn observe(&mut self, at: Instant, arbiter: &Arc<str>, seeking: Option<Seeking>) {
        let open = self.all.last_mut().filter(|it| it.to.is_none());
        let Some(seeking) = seeking else {
            if self.seeks_since.take().is_some()
                && let Some(open) = open
            {
                open.to = Some(at);
            }
            return;
        };
        let since = *self.seeks_since.get_or_insert(at);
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
