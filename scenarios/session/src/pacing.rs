//! Holds back the faults of a hunt while real servers serve too few requests.
//!
//! Real servers take seconds to recover, and each of their runs is slow. A run in which nearly all
//! requests fail gives the checks little to find.

use std::collections::VecDeque;

use seedbed_checkers::history::History;
use seedbed_report::is_right_refusal;
use seedbed_search::strategy::Strike;
use seedbed_sim::{Fault, Instant, Span};

/// The share of requests that must have succeeded for a further fault to begin.
const SERVED_PERCENT_MIN: usize = 70;

/// The fewest requests for which that share is meaningful.
const REQUESTS_MIN: usize = 8;

// The following times are fractions of the scenario's duration, given by their divisors.
/// A fault that is longer than this counts as lasting.
const LASTING: u64 = 2;
/// Lasting faults are first reviewed after this time.
const FIRST_REVIEW: u64 = 5;
const REVIEW_INTERVAL: u64 = 20;
/// After this time without a fault, the next is admitted even if requests fail.
const LONG_CALM: u64 = 6;
/// A request that has waited for this long counts as failed.
const REQUEST_OVERDUE: u64 = 20;

/// Decides which of a hunt's faults begin, and whether lasting ones end early.
pub(super) struct Pacer {
    duration: Span,
    /// The faults that were drawn before the run, in the order of their starts.
    waiting: VecDeque<Strike>,
    /// The admitted faults that were meant to last for the whole run.
    lasting: Vec<Strike>,
    /// The time at which the last of the other admitted faults ends.
    calm_from: Instant,
    /// The time of the next review of the lasting faults.
    next_review: Instant,
}

impl Pacer {
    /// Takes over the `planned` faults that can keep a cluster from serving. They begin at `begin` or later.
    pub(super) fn new(planned: &mut Vec<Strike>, begin: Instant, duration: Span) -> Self {
        let is_paced = |strike: &mut Strike| {
            use Fault::{ClockDrift, ClockOffset, Replace};
            strike.until < Instant::NEVER
                && !matches!(
                    strike.fault,
                    ClockDrift { .. } | ClockOffset { .. } | Replace { .. }
                )
        };
        let mut waiting = Vec::from_iter(planned.extract_if(.., is_paced));
        waiting.sort_by_key(|strike| strike.at);
        Self {
            duration,
            waiting: waiting.into(),
            lasting: Vec::new(),
            calm_from: begin,
            next_review: begin + part(duration, FIRST_REVIEW),
        }
    }

    /// Returns the next planned fault whose time has come. It begins just after `now`.
    pub(super) fn take_due(&mut self, now: Instant) -> Option<Strike> {
        self.waiting.front().filter(|strike| strike.at <= now)?;
        let at = now + Span::from_micros(1);
        self.waiting
            .pop_front()
            .map(|strike| Strike { at, ..strike })
    }

    /// Returns whether a fault may begin. It always may after a long calm, because no fault explains the failures then.
    pub(super) fn admits(&mut self, strike: &Strike, history: &History, now: Instant) -> bool {
        let is_admitted = strike.at < strike.until
            && (now >= self.calm_from + part(self.duration, LONG_CALM)
                || self.is_served(history, now));
        if is_admitted && strike.until.since(strike.at) > part(self.duration, LASTING) {
            self.lasting.push(strike.clone());
        } else if is_admitted {
            self.calm_from = self.calm_from.max(strike.until);
        }
        is_admitted
    }

    /// Returns the lasting faults if too few requests succeed, so that they can be ended. This happens at most once.
    pub(super) fn review(&mut self, history: &History, now: Instant) -> Option<Vec<Strike>> {
        if now < self.next_review {
            return None;
        }
        self.next_review = now + part(self.duration, REVIEW_INTERVAL);
        if self.is_served(history, now) {
            return None;
        }
        self.next_review = Instant::NEVER;
        Some(std::mem::take(&mut self.lasting))
    }

    fn is_served(&self, history: &History, now: Instant) -> bool {
        let (mut count, mut served) = (0, 0);
        for operation in history.operations() {
            if operation.completed.is_some()
                || now > operation.invoked_at + part(self.duration, REQUEST_OVERDUE)
            {
                count += 1;
                served += usize::from(operation.is_ok() || is_right_refusal(operation));
            }
        }
        count < REQUESTS_MIN || 100 * served >= SERVED_PERCENT_MIN * count
    }
}

fn part(duration: Span, divisor: u64) -> Span {
    Span::from_nanos(duration.as_nanos() / divisor)
}
