//! **Recovery**: once its trigger has ended, a failure ends too. A failure that sustains itself is
//! called *metastable* (Bronson et al., HotOS 2021).
//!
//! Harm is measured against a *twin*: the same seed without the triggers. A request that is sent
//! after the last trigger is *harmed* if it fails and its twin succeeds, and *helped* in the
//! opposite case. Random errors harm and help equally often, and a shop that sells out refuses both
//! twins, so only the trigger leaves an excess of harm.
//!
//! All requests are examined together, and then those of each handler, because frequent reads can
//! hide that all writes fail.

use seedbed_ordered::SortedMap;
use seedbed_sim::{Instant, Span};
use seedbed_text::words::grouped;
use seedbed_text::{Text, text};

use super::{Account, System, request_line, statement, violation};
use crate::checkers::story::between;
use crate::checkers::{Disturbance, Judgement, Question};
use crate::history::{Completion, History, Operation};

/// The number of requests that can show a share of errors.
const REQUESTS_MIN: usize = 20;

/// The number of harmed requests that chance does not explain, if no request is helped. If that many
/// are expected in a period, it has none with a probability below 1%.
const HARMED_MIN: usize = 5;

/// The highest share of requests whose random errors do not prolong a failure.
const NOISE_PER_MILLE_MAX: usize = 100;

/// A request that was sent after the last trigger.
#[derive(Clone, Copy)]
struct Pair<'a> {
    request: &'a Operation,
    twin_succeeded: bool,
}

/// The course of a group of requests after the last trigger.
struct Course<'a> {
    /// The words that follow "requests", which are empty for all requests.
    scope: Text,
    /// The request up to which the harm is greatest.
    last_harmed: Option<&'a Operation>,
    /// Whether enough requests follow `last_harmed` to show that the harm has stopped.
    has_ended: bool,
    /// Whether some twins failed.
    is_noisy: bool,
    /// The second half of the requests, by which the lasting harm is measured.
    late: Counts,
}

#[derive(Clone, Copy, Default)]
struct Counts {
    all: usize,
    failed: usize,
    twins_failed: usize,
    helped: usize,
}

/// Returns whether a request failed after the last trigger, so that the check needs
/// [`System::twin`].
pub fn needs_twin(question: &Question<'_>) -> bool {
    last_trigger(question).is_some_and(|(_, end)| sent_from(question.history, end).any(has_failed))
}

/// Returns the verdict on recovery, and the time from the end of the last trigger until goodput was
/// normal, or until the load ended if it never was. The requests before the first trigger take the
/// place of a twin.
pub fn check_recovery(question: &Question<'_>, system: &System) -> (Judgement, Option<Span>) {
    let history = question.history;
    let Some((trigger, from)) = last_trigger(question) else {
        let doubt = failing_anyway(history, Instant::ZERO, system);
        return (doubt.unwrap_or(Judgement::Holds), None);
    };
    let to = history
        .operations()
        .next_back()
        .map_or(from, |it| it.invoked_at);
    let has_enough = sent_from(history, from).count() >= 2 * REQUESTS_MIN;
    let courses = if needs_twin(question) {
        courses(&pairs(question, system, from, to))
    } else {
        Vec::new()
    };

    // Working off the backlog of a long fault takes some time even in a sound system.
    let is_early = to.since(from).saturating_mul(2) < from.since(trigger.from);
    let mut lasting = courses.iter().filter(|it| !it.has_ended);
    let proven = lasting.clone().find(|it| it.is_proven());
    if let Some(course) = proven.filter(|_| has_enough && !is_early) {
        let judgement = course.violation(history, trigger, from, to);
        return (judgement, Some(to.since(from)));
    }
    if let Some(course) = lasting.find(|it| it.is_suspect()) {
        let reason = text!(
            "{}; a longer run would show whether the system recovers",
            course.comparison()
        );
        return (Judgement::Undecided(reason), None);
    }
    if let Some(doubt) = failing_anyway(history, from, system) {
        return (doubt, None);
    }
    if !has_enough {
        let reason = "too few requests came after the last fault or other trigger";
        return (Judgement::NotJudged(reason.into()), None);
    }
    let last_harmed = courses.first().and_then(|it| it.last_harmed);
    let time = last_harmed.map_or(Span::ZERO, |it| it.invoked_at.since(from));
    (Judgement::Holds, Some(time))
}

/// Returns the trigger that ends last, and its end.
fn last_trigger<'a>(question: &Question<'a>) -> Option<(&'a Disturbance, Instant)> {
    let triggers = question.setting.faults.iter();
    let with_ends = triggers.map(|it| (it, it.to.unwrap_or(question.at)));
    with_ends.max_by_key(|(_, end)| *end)
}

/// Iterates over the requests that were sent at or after a time, latest first.
fn sent_from(history: &History, from: Instant) -> impl Iterator<Item = &Operation> {
    let latest_first = history.operations().rev();
    latest_first.take_while(move |it| it.invoked_at >= from)
}

fn has_failed(request: &Operation) -> bool {
    !request.is_ok()
}

fn handler(request: &Operation) -> &str {
    let mut words = statement(request).split_ascii_whitespace();
    words.next().unwrap_or_default()
}

/// Pairs each request that was sent from the time `from` with its twin. The load ended at `to`.
fn pairs<'a>(
    question: &Question<'a>,
    system: &System,
    from: Instant,
    to: Instant,
) -> Vec<Pair<'a>> {
    // A load draws the same statements in both runs, so the nth copy of one has the same twin.
    let mut twins: SortedMap<(&str, &str), Vec<bool>> = SortedMap::new();
    let mut last_of_handler = SortedMap::new();
    for twin in system.twin.iter().flat_map(|it| it.operations().rev()) {
        let copies = twins.entry((&twin.load, statement(twin))).or_default();
        copies.push(twin.is_ok());
        last_of_handler.entry(handler(twin)).or_insert(twin.is_ok());
    }
    let first_trigger = question.setting.faults.iter().map(|it| it.from).min();
    let ended_at = |it: &Operation| it.completed.as_ref().map_or(Instant::NEVER, |end| end.at);
    let requests = question.history.operations();
    let undisturbed = (requests.clone()).take_while(|it| Some(ended_at(it)) < first_trigger);
    let mut stand_ins = undisturbed.map(Operation::is_ok).cycle();

    let mut pairs = Vec::new();
    for request in requests {
        let twin_succeeded = match system.twin {
            // A closed load makes more requests if they fail quickly, and those have no twin.
            Some(_) => (twins.get_mut(&(&request.load, statement(request))))
                .and_then(Vec::pop)
                .or_else(|| last_of_handler.get(handler(request)).copied()),
            None => stand_ins.next(),
        };
        // Any system recovers without load, so a success after its end shows nothing.
        if request.invoked_at >= from && (has_failed(request) || ended_at(request) <= to) {
            pairs.push(Pair {
                request,
                twin_succeeded: twin_succeeded.unwrap_or(true),
            });
        }
    }
    pairs
}

/// Returns the course of all requests, followed by that of each handler.
fn courses<'a>(pairs: &[Pair<'a>]) -> Vec<Course<'a>> {
    let mut by_handler: SortedMap<&str, Vec<Pair<'a>>> = SortedMap::new();
    for pair in pairs {
        let own = by_handler.entry(handler(pair.request)).or_default();
        own.push(*pair);
    }
    let mut courses = vec![Course::of(Text::new(), pairs)];
    for (handler, own) in &by_handler {
        if own.len() < pairs.len() {
            courses.push(Course::of(text!(" to {handler}"), own));
        }
    }
    courses
}

/// Withholds the verdict if most of a handler's last requests fail, although no trigger explains it.
/// A `fail` step refuses requests on purpose.
fn failing_anyway(history: &History, from: Instant, system: &System) -> Option<Judgement> {
    sent_from(history, from).find(|it| has_failed(it))?;
    let mut by_handler: SortedMap<&str, Counts> = SortedMap::new();
    for request in sent_from(history, from) {
        let counts = by_handler.entry(handler(request)).or_default();
        if counts.all < REQUESTS_MIN {
            let is_refused = matches!(
                request.completion(),
                Some(Completion::Fail(reason) | Completion::Info(reason)) if &**reason == "refused"
            );
            let is_intended = is_refused && system.refusable.contains(handler(request));
            counts.all += 1;
            counts.failed += usize::from(has_failed(request) && !is_intended);
        }
    }
    let mut all = by_handler.iter();
    let (handler, counts) =
        all.find(|(_, it)| it.failed >= HARMED_MIN && 2 * it.failed > it.all)?;
    Some(Judgement::Undecided(text!(
        "{} of the last {} requests to {handler} failed, and no fault or other trigger explains that",
        counts.failed,
        counts.all
    )))
}

impl Counts {
    fn of(pairs: &[Pair<'_>]) -> Self {
        let mut counts = Self::default();
        for pair in pairs {
            counts.all += 1;
            counts.failed += usize::from(has_failed(pair.request));
            counts.twins_failed += usize::from(!pair.twin_succeeded);
            counts.helped += usize::from(pair.request.is_ok() && !pair.twin_succeeded);
        }
        counts
    }

    /// Returns the number by which harmed requests outnumber helped ones.
    fn excess(self) -> usize {
        self.failed.saturating_sub(self.twins_failed)
    }

    /// Returns the standard deviation of the excess, if chance alone causes it.
    fn deviation(self) -> usize {
        (2 * self.helped).isqrt()
    }

    fn exceeds_chance(self) -> bool {
        self.excess() >= HARMED_MIN + 2 * self.deviation()
    }
}

impl<'a> Course<'a> {
    fn of(scope: Text, pairs: &[Pair<'a>]) -> Self {
        // The failure ends where the sum of harm, less an allowance for random errors, is highest.
        let twins_failed = Counts::of(pairs).twins_failed;
        let allowance = (1000 * twins_failed / pairs.len().max(1)).min(NOISE_PER_MILLE_MAX) as i64;
        let (mut sum, mut highest, mut end) = (0, 0, 0);
        for (index, pair) in pairs.iter().enumerate() {
            let harm = i64::from(pair.twin_succeeded) - i64::from(pair.request.is_ok());
            sum += 1000 * harm - allowance;
            if sum > highest {
                (highest, end) = (sum, index + 1);
            }
        }
        // If the harm had continued at its last rate, the remaining requests would have shown it.
        let (recent, remaining) = (Counts::of(&pairs[end / 2..end]), pairs.len() - end);
        Self {
            scope,
            last_harmed: end.checked_sub(1).map(|it| pairs[it].request),
            has_ended: recent.excess() * remaining >= HARMED_MIN * recent.all
                && !Counts::of(&pairs[end..]).exceeds_chance(),
            is_noisy: twins_failed > 0,
            late: Counts::of(&pairs[pairs.len() / 2..]),
        }
    }

    /// Returns whether the trigger causes most of the late failures, beyond doubt.
    fn is_proven(&self) -> bool {
        let late = self.late;
        late.excess() >= (HARMED_MIN + 3 * late.deviation()).max(late.twins_failed)
    }

    fn is_suspect(&self) -> bool {
        self.late.excess() > 0 && (!self.is_noisy || self.late.exceeds_chance())
    }

    fn comparison(&self) -> Text {
        let Counts {
            all,
            failed,
            twins_failed,
            ..
        } = self.late;
        let [all, failed, twins] = [all, failed, twins_failed].map(|it| grouped(it as u64));
        text!(
            "{failed} of the last {all} requests{} failed, against {twins} without the trigger",
            self.scope
        )
    }

    /// Describes a failure that lasts from the end of its trigger to the end of the load.
    fn violation(
        &self,
        history: &History,
        trigger: &Disturbance,
        from: Instant,
        to: Instant,
    ) -> Judgement {
        let (begins, what) = (Text::date(trigger.from), &trigger.what);
        let mut lines = vec![text!("{begins}  the last trigger begins: {what}")];
        lines
            .extend((from > trigger.from).then(|| text!("{}  the trigger ends", Text::date(from))));
        lines.extend(self.last_harmed.map(request_line));
        lines.push(text!(
            "{}  the load ends, {} after the trigger",
            Text::date(to),
            between(from, to)
        ));
        let account = Account {
            at: to,
            summary: self.comparison(),
            lines,
        };
        let mut judgement = violation(history, None, account, 1);
        if let Judgement::Violated { first, .. } = &mut judgement {
            first.operations.extend(self.last_harmed.map(|it| it.id));
        }
        judgement
    }
}
