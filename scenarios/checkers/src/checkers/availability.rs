//! **Availability**: every request is served, within given limits.
//!
//! The guarantee has three numeric limits, each of which is checked only if it is given:
//! - `outage` is the maximum length of any [outage](crate::measures::availability), regardless of
//!   the faults. It applies to all clients together, and to each load and each site alone.
//! - `recovery` is the time allowed for recovery after the last fault is lifted, which operators
//!   call the RTO. Every operation that is sent after this time, and ends before the next fault
//!   begins, must succeed. An operation that has been queued since the fault is checked according
//!   to when it was sent, so having waited does not excuse a failure.
//! - `failures` is the maximum number of operations that are rejected or have an unknown outcome
//!   while a fault is active. If the history does not record when faults were active, the limit
//!   applies to the whole history.
//!
//! Successful reads do not compensate for failed writes, or vice versa, so `outage` covers
//! [both](crate::measures::outages_by_group). The check can also be [restricted](CatalogEntry::restricted_to) to reads or
//! to writes, in which case it ignores all other operations.
//!
//! The check uses the history and the [times of faults](super::Disturbance). Like the operations
//! themselves, faults are inputs to the run, so no replica is consulted. `recovery` is not checked
//! if the times of faults were not recorded. The check takes O(n log n) time.

use seedbed_ordered::SortSlice;
use seedbed_sim::{Instant, Span};
use seedbed_text::{Part, Text, text};

use crate::history::{Operation, OperationId};
use crate::measures::{Access, Outage, Selection, outages_by_group};

use super::story::{object, tell, user};
use super::{
    CatalogEntry, Disturbance, IncidentKind, JudgeKind, Question, Ruling, Term, Unsupported,
    Witness,
};

/// The maximum number of operations described for one outage.
const DESCRIBED_OPERATIONS_MAX: usize = 4;

/// The checks for reads only and for writes only. They are variants of a single guarantee, so the
/// catalogue does not list them.
pub(super) const RESTRICTED: &[CatalogEntry] = &[
    CatalogEntry {
        name: "availability-of-reads",
        promise: "Reads are served: outages and recovery after faults stay within given limits.",
        kind: JudgeKind::History(|question| check_only(question, Some(Access::Reads))),
        terms: &[Term::Outage, Term::Recovery, Term::Failures],
        incident: Some(IncidentKind::Outage),
    },
    CatalogEntry {
        name: "availability-of-writes",
        promise: "Writes are served: outages and recovery after faults stay within given limits.",
        kind: JudgeKind::History(|question| check_only(question, Some(Access::Writes))),
        terms: &[Term::Outage, Term::Recovery, Term::Failures],
        incident: Some(IncidentKind::Outage),
    },
];

impl CatalogEntry {
    /// Returns the variant of this check for reads only or writes only, or `None` if there is no
    /// such variant.
    pub fn restricted_to(&self, access: Access) -> Option<&'static Self> {
        RESTRICTED
            .iter()
            .find(|it| it.restriction() == Some((self.name, access)))
    }

    /// Returns the name of the unrestricted check and the operations to which this variant is
    /// restricted, or `None` if it is not restricted.
    pub fn restriction(&self) -> Option<(&'static str, Access)> {
        let (name, nouns) = self.name.split_once("-of-")?;
        Some((name, Access::from_noun(nouns.strip_suffix('s')?)?))
    }
}

/// See the [module](self).
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    check_only(question, None)
}

fn check_only(question: &Question<'_>, access: Option<Access>) -> Result<Ruling, Unsupported> {
    let terms = question.setting.terms;
    let mut failed: Vec<&Operation> = question
        .history
        .operations()
        .filter(|it| includes(access, it) && !it.is_ok() && it.completed.is_some())
        .collect();
    failed.order_by_key(|it| (it.completed.as_ref().map(|it| it.at), it.id));
    let judge = Judge {
        question,
        access,
        failed,
    };
    if !question.history.operations().any(|it| includes(access, it)) {
        return Ok(Ruling::undecided(text!("there were no {}s", noun(access))));
    }
    if terms.outage.is_none() && terms.recovery.is_none() && terms.failures.is_none() {
        let longest = outages_by_group(question.history, access, Span::ZERO)
            .iter()
            .map(|(outage, _)| outage.length())
            .max()
            .unwrap_or_default();
        return Ok(Ruling::undecided(text!(
            "no bound was given; the longest client outage took {longest}, and {} operations were not served",
            judge.failed.len()
        )));
    }
    let mut witnesses = Vec::new();
    witnesses.extend(
        terms
            .outage
            .into_iter()
            .flat_map(|most| judge.outages(most)),
    );
    witnesses.extend(terms.failures.and_then(|most| judge.failures(most)));
    if let Some(most) = terms.recovery {
        match judge.recovery(most) {
            Ok(found) => witnesses.extend(found),
            Err(reason) if witnesses.is_empty() => return Ok(Ruling::undecided(reason)),
            Err(_) => {}
        }
    }
    witnesses.order_by_key(|witness| witness.at);
    Ok(Ruling::from_witnesses(witnesses, 0))
}

struct Judge<'a> {
    question: &'a Question<'a>,
    /// The kind of operation to check, or `None` for all operations.
    access: Option<Access>,
    /// The operations that ended without being served, in order of completion.
    failed: Vec<&'a Operation>,
}

impl<'a> Judge<'a> {
    fn faults(&self) -> &'a [Disturbance] {
        &self.question.setting.faults
    }

    fn outages(&self, most: Span) -> Vec<Witness> {
        outages_by_group(self.question.history, self.access, most)
            .into_iter()
            .filter(|(outage, _)| outage.length() > most)
            .map(|(outage, selection)| self.too_long(outage, selection, most))
            .collect()
    }

    fn too_long(&self, outage: Outage, selection: Selection<'_>, most: Span) -> Witness {
        let history = self.question.history;
        // Some of the outage's operations may have timed out only after service had resumed.
        let within = self.failed.iter().filter(|it| {
            selection.includes(history, it)
                && ended(it) >= outage.from
                && it.intended_at <= outage.to
        });
        let mut within: Vec<OperationId> = within.map(|it| it.id).collect();
        if within.is_empty() {
            // No operation failed, so the clients waited until the outage ended.
            let hung = history.operations().filter(|it| {
                selection.includes(history, it)
                    && it.is_ok()
                    && it.invoked_at < outage.to
                    && ended(it) > outage.from
            });
            within.extend(hung.map(|it| it.id));
        }
        let reason = text!(
            "From {} to {} no {}{selection} was served, an outage of {}; the limit is {most}: availability is violated.",
            outage.from,
            outage.to,
            selection.noun(),
            outage.length()
        );
        let summary = text!(
            "{} was served for {}, with {} {} tried",
            if selection == Selection::default() {
                "nobody".into()
            } else {
                text!("no {}{selection}", selection.noun())
            },
            outage.length(),
            within.len(),
            if within.len() == 1 {
                "operation"
            } else {
                "operations"
            }
        );
        self.told(&within, outage.from, outage.to, summary, reason)
    }

    fn failures(&self, most: u64) -> Option<Witness> {
        let under_faults = |it: &&&Operation| {
            let overlaps = |fault: &Disturbance| {
                fault.from <= ended(it) && fault.to.is_none_or(|to| it.invoked_at < to)
            };
            self.faults().is_empty() || self.faults().iter().any(overlaps)
        };
        let failed: Vec<OperationId> = self
            .failed
            .iter()
            .filter(under_faults)
            .map(|it| it.id)
            .collect();
        let count = failed.len() as u64;
        if count <= most {
            return None;
        }
        let one_too_many = &failed[..=usize::try_from(most).expect("it is below the count")];
        let when = if self.faults().is_empty() {
            ""
        } else {
            " while a fault was active"
        };
        let reason = text!(
            "{count} operations were not served{when}; the limit is {most}: availability is violated."
        );
        let summary = text!("{count} operations were not served{when}");
        let operation = self.question.history.operation(*one_too_many.last()?);
        let (from, to) = (operation.invoked_at, ended(operation));
        Some(self.told(one_too_many, from, to, summary, reason))
    }

    /// Returns a witness for each operation that failed even though it started after the recovery
    /// period of every earlier fault had ended.
    fn recovery(&self, most: Span) -> Result<Vec<Witness>, Text> {
        let clear = clear_stretches(self.faults());
        if self.faults().is_empty() || clear.is_empty() {
            return Err("no fault is known to have ended".into());
        }
        let unserved = self.failed.iter().filter_map(|it| {
            let stretch = clear.iter().rev().find(|(from, _)| *from <= it.invoked_at);
            let (from, to) = *stretch?;
            let late = it.invoked_at >= from + most && to.is_none_or(|to| ended(it) < to);
            late.then_some((*it, from))
        });
        let told = unserved.map(|(it, from)| {
            let reason = text!(
                "The last fault ended at {from}, {} before this request; the recovery limit is {most}: availability is violated.",
                it.invoked_at.since(from)
            );
            let summary = text!(
                "{} asked for {} and was not served, {} after the last fault was lifted",
                user(it),
                object(it),
                it.invoked_at.since(from)
            );
            self.told(&[it.id], from, ended(it), summary, reason)
        });
        Ok(told.collect())
    }

    /// Builds a witness from the first and last few of `operations`, and the faults that were
    /// active at the time.
    fn told(
        &self,
        operations: &[OperationId],
        from: Instant,
        to: Instant,
        summary: Text,
        reason: Text,
    ) -> Witness {
        let history = self.question.history;
        let split = operations
            .len()
            .saturating_sub(DESCRIBED_OPERATIONS_MAX / 2);
        let first = &operations[..split.min(DESCRIBED_OPERATIONS_MAX / 2)];
        let last = &operations[split..];
        let held = self
            .faults()
            .iter()
            .filter(|it| it.from <= to && it.to.is_none_or(|lifted| lifted >= from));
        let mut story: Vec<Text> = held
            .map(|it| {
                let until = it
                    .to
                    .map_or_else(|| "to the end".into(), |lifted| text!("until {lifted}"));
                let what = Text::part(Part::Fault, &it.what);
                text!("{}  fault, {until}: {what}", Text::date(it.from))
            })
            .collect();
        story.extend(first.iter().map(|&id| tell(history, id)));
        let between = operations.len() - first.len() - last.len();
        if between > 0 {
            story.push(text!("And {between} more."));
        }
        story.extend(last.iter().map(|&id| tell(history, id)));
        story.push(reason);
        let operations = [first, last].concat();
        Witness::new(history, operations, to, summary, story)
    }
}

fn includes(access: Option<Access>, operation: &Operation) -> bool {
    access.is_none_or(|access| access.includes(operation))
}

fn noun(access: Option<Access>) -> &'static str {
    access.map_or("request", Access::noun)
}

fn ended(operation: &Operation) -> Instant {
    let completed = operation.completed.as_ref();
    completed.expect("only what has ended is looked at").at
}

/// Returns the fault-free periods after the first fault. An end of `None` means that the period
/// lasts until the end of the run.
fn clear_stretches(faults: &[Disturbance]) -> Vec<(Instant, Option<Instant>)> {
    let mut faults: Vec<&Disturbance> = faults.iter().collect();
    faults.order_by_key(|it| it.from);
    let mut clear = Vec::new();
    // This is the time at which the last of the faults seen so far ends.
    let mut held_to = Some(Instant::ZERO);
    for (index, fault) in faults.iter().enumerate() {
        if index > 0 && held_to.is_some_and(|to| to < fault.from) {
            clear.extend(held_to.map(|to| (to, Some(fault.from))));
        }
        held_to = held_to.zip(fault.to).map(|(a, b)| a.max(b));
    }
    clear.extend(held_to.map(|to| (to, None)));
    clear
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn between_faults_and_after_the_last_it_is_clear() {
        let fault = |from, to: Option<u64>| Disturbance {
            what: "crash l".to_owned(),
            from: Instant::from_millis(from),
            to: to.map(Instant::from_millis),
        };
        let told = |faults: &[Disturbance]| -> Vec<(u64, Option<u64>)> {
            let ms = |at: Instant| at.as_nanos() / 1_000_000;
            clear_stretches(faults)
                .into_iter()
                .map(|(from, to)| (ms(from), to.map(ms)))
                .collect()
        };
        let two = [fault(10, Some(20)), fault(30, Some(40))];
        assert_eq!(told(&two), [(20, Some(30)), (40, None)]);
        let nested = [fault(30, Some(35)), fault(10, Some(50))];
        assert_eq!(told(&nested), [(50, None)]);
        assert_eq!(told(&[fault(10, None), fault(20, Some(30))]), []);
    }
}
