//! Finds the work of acknowledged requests that no store or broker was ever given.
//!
//! - An attempt can change a record and then fail. If a retry finds that record and skips the
//!   remaining steps, their work is lost.
//! - A step with `try` promises nothing, so its failure violates no check. But the client was not
//!   told, so the check that would have covered the work does not count as holding either.
//! - A message can overtake its own request's write. Its handler then decides on an old record, and
//!   nothing shows what it would have done with the new one.

use std::cell::LazyCell;

use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_protocols::services::{Activity, Endpoint, Operation, Receiver, Target};
use seedbed_sim::RequestId;

use super::copies::Copies;
use super::keys::KeyHistory;
use super::messages::{is_applied, owed, unfinished_or_dead};
use super::{CheckResult, Clue, Facts, Reported};
use crate::checkers::dataflow::{LOST_EFFECT, LOST_MESSAGE, LOST_RECORD};
use crate::measures::plural;

/// Work that a request can ask for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Work {
    /// A store changes a record, or a broker adds a message.
    Stored(Target),
    Effect(String),
    Handled(Endpoint),
}

/// The work that took place, whether or not its caller learnt of it.
struct Done<'a> {
    facts: &'a Facts<'a>,
    copies: &'a Copies<'a>,
    work: SortedSet<(RequestId, Work, &'a [u8])>,
}

/// Work that a step should have led to.
struct Missing {
    check: &'static str,
    /// The work, unless it depends on the conditions of another handler.
    certain: Option<Work>,
}

/// Adds the skipped work to the results of the checks that it concerns.
pub(super) fn check(
    facts: &Facts<'_>,
    keys: &[KeyHistory<'_>],
    copies: &Copies<'_>,
    results: &mut [CheckResult],
) {
    let done = LazyCell::new(|| Done::new(facts, copies));
    let retries = LazyCell::new(|| retries(facts, keys));
    let mut dropped: SortedMap<_, SortedSet<RequestId>> = SortedMap::new();
    let mut reported = SortedSet::new();
    for &step in &facts.of_messages {
        let request = step.fact.request;
        match &step.fact.activity {
            Activity::Unconfirmed(target, operation) if facts.is_acknowledged(request) => {
                for missing in done.missing(step, *target, operation, request) {
                    dropped.entry(missing.check).or_default().insert(request);
                }
            }
            Activity::Intended(target, operation) => {
                let Some(&(key, read)) = retries.get(&request) else {
                    continue;
                };
                let retry = key.reads[read].by.fact.request;
                for Missing { check, certain } in done.missing(step, *target, operation, retry) {
                    let result = result_of(check, results);
                    match certain {
                        Some(work) if reported.insert((retry, work.clone())) => {
                            add_loss(result, &work, key, read, facts);
                        }
                        Some(_) => {}
                        None => result.add_gap(format!(
                            "a retry of {request} skipped a step that might have led to more work"
                        )),
                    }
                }
            }
            _ => {}
        }
    }
    if let Some((reason, receiver)) = overtaken_write(facts, keys) {
        if facts.settings.may_have_effects(receiver) {
            result_of(LOST_EFFECT, results).add_gap(reason.clone());
        }
        result_of(LOST_MESSAGE, results).add_gap(reason);
    }
    for (check, requests) in dropped {
        let requests = plural(requests.len() as u64, "acknowledged request");
        result_of(check, results).add_gap(format!(
            "a step with `try` dropped work of {requests}, which may be intended; remove `try` if \
             that work is required"
        ));
    }
}

/// Describes the first message whose receiver last read a key before the same request wrote it.
fn overtaken_write(facts: &Facts<'_>, keys: &[KeyHistory<'_>]) -> Option<(String, Endpoint)> {
    let settings = facts.settings;
    let messages = LazyCell::new(|| {
        let mut all: SortedMap<_, Vec<_>> = SortedMap::new();
        for message in owed(facts) {
            all.entry(message.sent.fact.request)
                .or_default()
                .push(message);
        }
        all
    });
    keys.iter().find_map(|key| {
        key.writes.iter().find_map(|write| {
            let (request, node) = (write.request(), write.by.node);
            let reads = key.flows[&request].reads.iter().map(|it| key.reads[*it].by);
            let read = reads
                .rev()
                .find(|it| it.node == node)
                .filter(|it| it.index < write.by.index)?;
            let Target::Store(store) = facts.places[node.index()].part() else {
                return None;
            };
            let earlier = messages
                .get(&request)?
                .iter()
                .filter(|it| it.sent.index < read.index);
            let receiver = earlier
                .map(|it| it.endpoint(facts))
                .find(|it| settings.may_read(*it, store) && !settings.may_write(*it, store))?;
            let (name, key) = (settings.endpoint_name(receiver), key.name());
            Some((
                format!(
                    "{name} handled {request}'s message before {request} had written {key}, so it \
                     may have skipped work; write before sending"
                ),
                receiver,
            ))
        })
    })
}

fn result_of<'a>(check: &str, results: &'a mut [CheckResult]) -> &'a mut CheckResult {
    let result = results.iter_mut().find(|it| it.check == check);
    result.expect("each check has a result")
}

/// Returns, for each request, the read in which a finished retry of it found the request's own write.
/// A client retries a request that was not acknowledged by sending the same statement again.
fn retries<'a>(
    facts: &Facts<'_>,
    keys: &'a [KeyHistory<'a>],
) -> SortedMap<RequestId, (&'a KeyHistory<'a>, usize)> {
    let (mut retries, unfinished) = (SortedMap::new(), unfinished_or_dead(facts));
    let statement = |request| facts.operation(request).map(|it| &it.function);
    for key in keys {
        for (index, read) in key.reads.iter().enumerate() {
            let Some(write) = read.write else { continue };
            let (first, retry) = (key.writes[write].request(), read.by.fact.request);
            let is_retry = first == retry
                || !facts.is_acknowledged(first) && statement(first) == statement(retry);
            if is_retry
                && facts.is_acknowledged(retry)
                && !unfinished.contains(&retry)
                && !unfinished.contains(&first)
            {
                retries.entry(first).or_insert((key, index));
            }
        }
    }
    retries
}

fn add_loss(
    result: &mut CheckResult,
    work: &Work,
    key: &KeyHistory<'_>,
    read: usize,
    facts: &Facts<'_>,
) {
    let (by, write) = (key.reads[read].by, key.reads[read].write);
    let request = by.fact.request;
    result.add(request, by.at, |finding| {
        let loss = match *work {
            Work::Effect(ref name) => format!("`{name}` was never applied"),
            Work::Stored(Target::Store(it)) => {
                format!("{} never got its write", facts.settings.stores[it].name)
            }
            _ => "its message was never sent".to_owned(),
        };
        finding.summary = format!("{request} was acknowledged, but {loss}");
        finding
            .steps
            .extend(write.map(|it| key.write_step(it, facts)));
        finding.steps.push(key.read_step(read, facts));
        "A retry must finish the work that an interrupted attempt has begun."
            .clone_into(&mut finding.rule);
        Clue::Race {
            decisive: (by.at, by.node),
            reason:
                "A second attempt found that change, and skipped the remaining steps. The first \
                     attempt never finished them."
                    .to_owned(),
        }
    });
}

impl<'a> Done<'a> {
    fn new(facts: &'a Facts<'a>, copies: &'a Copies<'a>) -> Self {
        let all = facts.of_records.iter().chain(&facts.of_messages);
        let work = all.filter_map(|it| {
            let work = match &it.fact.activity {
                Activity::Wrote(_) | Activity::Added(_) => {
                    Work::Stored(facts.places[it.node.index()].part())
                }
                Activity::Confirmed(_, Operation::Effect(name, _)) => {
                    Work::Effect(name.to_string())
                }
                Activity::Told(endpoint)
                | Activity::Handled {
                    receiver: Receiver::Handler(endpoint),
                    is_ok: true,
                } => Work::Handled(*endpoint),
                _ => return None,
            };
            Some((it.fact.request, work, &it.fact.key[..]))
        });
        Self {
            facts,
            copies,
            work: work.collect(),
        }
    }

    /// Returns whether work was done for a step's key, or for a part of it in a fan-out.
    fn has(&self, work: &Work, step: Reported<'a>, request: RequestId) -> bool {
        let key = &step.fact.key[..];
        let is_part = |other: &[u8]| {
            other
                .strip_prefix(key)
                .is_some_and(|it| matches!(it, [] | [b'/', ..]))
        };
        let next = self.work.range((request, work.clone(), key)..).next();
        next.is_some_and(|it| (it.0, &it.1) == (request, work) && is_part(it.2))
            || match work {
                Work::Stored(part) => self.copies.is_cache_part(*part),
                Work::Effect(name) => is_applied(self.facts, name, step, None),
                Work::Handled(_) => false,
            }
    }

    /// Returns the work of a step that was done neither for its own request nor for `retry`.
    fn missing(
        &self,
        step: Reported<'a>,
        target: Target,
        operation: &Operation,
        retry: RequestId,
    ) -> Vec<Missing> {
        let settings = self.facts.settings;
        let lacks =
            |work: &Work| !self.has(work, step, step.fact.request) && !self.has(work, step, retry);
        let (check, work, receivers) = match (target, operation) {
            (_, Operation::Write(_) | Operation::Delete) => {
                (Some(LOST_RECORD), Work::Stored(target), Vec::new())
            }
            (_, Operation::Effect(name, _)) => (
                Some(LOST_EFFECT),
                Work::Effect(name.to_string()),
                Vec::new(),
            ),
            (Target::Broker(broker), Operation::Publish(topic) | Operation::Ask(topic)) => {
                let consumers = settings.consumers_of(broker, *topic);
                let receivers = consumers.map(|it| settings.consumers[it].endpoint);
                (
                    Some(LOST_MESSAGE),
                    Work::Stored(target),
                    receivers.collect(),
                )
            }
            (Target::Service(service), &Operation::Handle(handler)) => {
                let endpoint = Endpoint { service, handler };
                (None, Work::Handled(endpoint), vec![endpoint])
            }
            _ => return Vec::new(),
        };
        if !lacks(&work) {
            return Vec::new();
        }
        let mut missing = Vec::from_iter(check.map(|check| (check, Some(work))));
        for endpoint in receivers {
            let effects = settings.promised_effects(endpoint);
            if effects.is_empty() && settings.may_have_effects(endpoint) {
                missing.push((LOST_EFFECT, None));
            }
            let effects = effects.iter().map(|it| Work::Effect(it.to_string()));
            missing.extend(effects.filter(lacks).map(|it| (LOST_EFFECT, Some(it))));
            let mut stores =
                (0..settings.stores.len()).filter(|it| settings.may_write(endpoint, *it));
            if stores.any(|it| lacks(&Work::Stored(Target::Store(it)))) {
                missing.push((LOST_RECORD, None));
            }
        }
        Vec::from_iter(
            missing
                .into_iter()
                .map(|(check, certain)| Missing { check, certain }),
        )
    }
}
