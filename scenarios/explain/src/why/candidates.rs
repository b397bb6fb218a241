//! The changes that test a cause: the scenario without one fault or other suspected event.

use seedbed_file::model::{ChangeAction, Replica, Scenario};
use seedbed_file::nemesis;
use seedbed_file::trace::{TraceEvent, What};
use seedbed_session::changes::{describe_assignments, describe_interception};
use seedbed_sim::{
    ClockConfig, EventId, Fault, Instant, Kind, LinkSpec, MessageFate, MessageName, Seed, Syncs,
};
use seedbed_text::{Text, text};
use seedbed_view::view::FaultView;

use super::narrative::{Narrative, time};
use seedbed_experiments::shrink::delivered_at_once;
use seedbed_experiments::timed::{self, TimedSetting};

/// The maximum number of events of one kind that are each removed.
const EVENTS_MAX: usize = 3;
const FAULTS_MAX: usize = 5;

/// A version of the scenario with one change.
pub(super) struct Candidate {
    /// The change, phrased as the start of a sentence, such as `With routing = leader`.
    pub(super) condition: Text,
    pub(super) scenario: Scenario,
    /// The name of the event that the change removes, if it removes one.
    pub(super) removed: Option<Text>,
}

/// A version of the scenario without one of its faults.
pub(super) struct FaultRemoval<'a> {
    pub(super) fault: &'a FaultView,
    pub(super) candidate: Candidate,
    /// The index of the statement that mentions the fault, within the explanation's cause.
    pub(super) statement: Option<usize>,
}

impl Candidate {
    pub(super) fn new(condition: Text, scenario: Scenario) -> Self {
        Self {
            condition,
            scenario,
            removed: None,
        }
    }

    fn without(event: Text, scenario: Scenario) -> Self {
        let mut candidate = Self::new(text!("Without {event}"), scenario);
        candidate.removed = Some(event);
        candidate
    }
}

/// Returns the changes that each remove a possible cause other than a fault, most relevant first.
pub(super) fn without_events(narrative: &Narrative<'_>) -> Vec<Candidate> {
    let late = narrative
        .late_message
        .and_then(|it| without_delay(narrative, it));
    let mut all = Vec::from_iter(late);
    all.extend(without_changes(narrative));
    all.extend(without_timed_settings(narrative));
    all.extend(without_planned_events(narrative));
    all.extend(without_lost_messages(narrative.run.scenario));
    all.extend(with_correct_clocks(narrative.run.scenario));
    all.extend(with_honest_disks(narrative.run.scenario));
    all.extend(with_reliable_links(narrative.run.scenario));
    all.extend(with_unlimited_links(narrative.run.scenario));
    all.extend(without_late_apply(narrative.run.scenario));
    all
}

/// Returns the scenario with the faults that its nemeses draw written out.
pub(super) fn with_explicit_faults(scenario: &Scenario, seed: Seed) -> Scenario {
    nemesis::made_explicit(scenario.clone(), &nemesis::draw(scenario, seed))
}

/// Returns versions of `explicit` that each lack one fault. The faults that the explanation
/// mentions come first, and those after the incident last. These may have prevented its repair.
pub(super) fn without_faults<'a>(
    narrative: &Narrative<'a>,
    explicit: &Scenario,
) -> Vec<FaultRemoval<'a>> {
    let (faults, incident) = (&narrative.run.faults, narrative.incident);
    let earlier = faults.iter().rev().filter(|it| it.from <= incident.at);
    let later = faults.iter().filter(|it| incident.at < it.from);
    let mentioned = narrative.suspects.iter().map(|it| it.fault);
    let mut removed = Vec::new();
    let mut removals = Vec::new();
    for fault in mentioned.chain(earlier).chain(later) {
        // The run records a partition as a list of its sides, whereas the scenario may specify only
        // its shape.
        let is_source = |it: &Fault| {
            *it == fault.fault
                || matches!(it, Fault::PartitionShape { .. })
                    && fault.fault.touches_links()
                    && fault.fault.link().is_none()
        };
        let index = explicit
            .faults
            .iter()
            .position(|it| Instant::ZERO + it.at == fault.from && it.faults.iter().any(is_source));
        let Some(index) = index.filter(|it| !removed.contains(it) && removed.len() < FAULTS_MAX)
        else {
            continue;
        };
        removed.push(index);
        let mut scenario = explicit.clone();
        let others = if scenario.faults.remove(index).faults.len() > 1 {
            " and the rest of that fault"
        } else {
            ""
        };
        let name = narrative.fault_name(fault);
        let event = text!("\"{name}\"{others} at {}", time(fault.from));
        let suspect = narrative.suspects.iter().find(|it| it.fault == fault);
        removals.push(FaultRemoval {
            fault,
            candidate: Candidate::without(event, scenario),
            statement: suspect.map(|it| it.statement),
        });
    }
    removals
}

/// Returns candidates that each remove one event that only the family knows, such as a rollout.
fn without_planned_events(narrative: &Narrative<'_>) -> Vec<Candidate> {
    let original = narrative.run.scenario;
    let seen = narrative.seen_at();
    let checks = original.family().checks();
    let events = checks.map_or_else(Vec::new, |it| {
        it.without_events(&original.cluster.protocol, seen)
    });
    let candidate = |(name, protocol)| {
        let mut scenario = original.clone();
        scenario.cluster.protocol = protocol;
        Candidate::without(Text::from(name), scenario)
    };
    events.into_iter().take(EVENTS_MAX).map(candidate).collect()
}

/// Returns candidates that each deliver one message that the scenario loses on purpose.
fn without_lost_messages(original: &Scenario) -> impl Iterator<Item = Candidate> {
    let rules = original.messages.iter().enumerate();
    let losses = rules.filter(|(_, it)| it.fate == MessageFate::Lose);
    losses.take(EVENTS_MAX).map(|(index, rule)| {
        let MessageName { from, to, kind, .. } = rule.message;
        let (from, to) = (original.name(from), original.name(to));
        let mut scenario = original.clone();
        scenario.messages.remove(index);
        let condition = text!(
            "If the `{}` message from {from} to {to} is not lost",
            kind.0
        );
        Candidate::new(condition, scenario)
    })
}

fn without_late_apply(original: &Scenario) -> Option<Candidate> {
    let mut scenario = original.clone();
    for replica in &mut scenario.replicas {
        replica.apply = Replica::standard().apply;
    }
    let condition = "If replicas apply their logs at once and in order";
    (scenario != *original).then(|| Candidate::new(condition.into(), scenario))
}

fn with_honest_disks(original: &Scenario) -> Option<Candidate> {
    let mut scenario = original.clone();
    for replica in &mut scenario.replicas {
        replica.disk.syncs = Syncs::Honest;
    }
    let condition = "With disks that do not lie about syncs";
    (scenario != *original).then(|| Candidate::new(condition.into(), scenario))
}

fn with_reliable_links(original: &Scenario) -> Option<Candidate> {
    let mut scenario = original.clone();
    for link in links(&mut scenario) {
        let rate = link.impairments.rate;
        (link.loss_per_million, link.impairments) = Default::default();
        link.impairments.rate = rate;
    }
    let event = "the links' lost, duplicated or damaged messages";
    (scenario != *original).then(|| Candidate::without(event.into(), scenario))
}

fn with_unlimited_links(original: &Scenario) -> Option<Candidate> {
    let mut scenario = original.clone();
    for link in links(&mut scenario) {
        link.impairments.rate = None;
    }
    let event = "the links' limited bandwidth";
    (scenario != *original).then(|| Candidate::without(event.into(), scenario))
}

fn links(scenario: &mut Scenario) -> impl Iterator<Item = &mut LinkSpec> {
    let rules = scenario.network.rules.iter_mut().map(|rule| &mut rule.spec);
    rules.chain([&mut scenario.network.default])
}

fn with_correct_clocks(original: &Scenario) -> Option<Candidate> {
    let mut scenario = original.clone();
    let replicas = scenario.replicas.iter_mut().map(|it| &mut it.clock);
    let services = scenario.services.iter_mut().map(|it| &mut it.clock);
    let clients = scenario.clients.iter_mut().map(|it| &mut it.clock);
    for clock in replicas.chain(services).chain(clients) {
        *clock = ClockConfig::default();
    }
    (scenario != *original).then(|| Candidate::new("With correct clocks".into(), scenario))
}

/// Returns a change that delivers a message immediately. The messages ahead of it on its link are
/// delivered too, because messages on a connection cannot overtake each other.
fn without_delay(narrative: &Narrative<'_>, send: TraceEvent) -> Option<Candidate> {
    let What::Send { to, .. } = send.what else {
        return None;
    };
    let mut in_flight: Vec<(EventId, MessageName)> = Vec::new();
    for event in narrative.run.between(EventId(1), send.event) {
        match event.what {
            What::Send {
                to: receiver,
                leaves_at,
            } if (event.node, receiver) == (send.node, to) => {
                let kind = Kind(event.about);
                let twins = in_flight
                    .iter()
                    .rev()
                    .take_while(|(_, it)| it.after == leaves_at)
                    .filter(|(_, it)| it.kind == kind)
                    .count();
                in_flight.push((
                    event.event,
                    MessageName {
                        from: send.node,
                        to,
                        kind,
                        after: leaves_at,
                        number: twins as u32 + 1,
                    },
                ));
            }
            What::Deliver { from, .. } | What::Drop { from, .. }
                if (from, event.node) == (send.node, to) =>
            {
                in_flight.retain(|(sent, _)| *sent != event.cause);
            }
            _ => {}
        }
    }
    let arrive = if in_flight.len() > 1 {
        "and those ahead of it arrive"
    } else {
        "arrives"
    };
    let names: Vec<MessageName> = in_flight.iter().map(|(_, name)| *name).collect();
    Some(Candidate::new(
        text!("If that message to {} {arrive} at once", narrative.name(to)),
        delivered_at_once(narrative.run.scenario, &names),
    ))
}

/// Returns candidates that each remove one timed change, starting with the last change before the
/// incident.
fn without_changes(narrative: &Narrative<'_>) -> Vec<Candidate> {
    let original = narrative.run.scenario;
    let mut candidates = Vec::new();
    let mut has_later_setting = false;
    for (index, change) in original.changes.iter().enumerate().rev() {
        let what = match &change.action {
            ChangeAction::Message(message, action) => {
                describe_interception(original, message, *action)
            }
            // A later configuration includes the earlier settings, so only the last one can be
            // removed on its own.
            ChangeAction::Set { assignments, .. } if !has_later_setting => {
                has_later_setting = true;
                describe_assignments(assignments)
            }
            _ => continue,
        };
        let at = Instant::ZERO + change.at;
        if at <= narrative.incident.at && candidates.len() < EVENTS_MAX {
            let mut scenario = original.clone();
            scenario.changes.remove(index);
            candidates.push(Candidate::without(
                text!("\"{what}\" at {}", time(at)),
                scenario,
            ));
        }
    }
    candidates
}

/// Returns candidates that each remove one timed setting, such as a join. Settings after the
/// incident are included, because they may determine which replicas hold a key at the end.
pub(super) fn without_timed_settings(narrative: &Narrative<'_>) -> Vec<Candidate> {
    let original = narrative.run.scenario;
    let mut settings: Vec<_> = TimedSetting::all(original)
        .into_iter()
        .enumerate()
        .collect();
    settings.reverse();
    let (earlier, later): (Vec<_>, Vec<_>) = settings
        .into_iter()
        .partition(|(_, it)| Instant::ZERO + it.at() <= narrative.incident.at);
    earlier
        .into_iter()
        .chain(later)
        .filter_map(|(index, setting)| {
            Some(Candidate::without(
                text!("{setting}"),
                timed::without(original, index)?,
            ))
        })
        .take(EVENTS_MAX)
        .collect()
}
