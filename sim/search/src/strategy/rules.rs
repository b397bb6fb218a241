//! Faults that events trigger.
//!
//! Random times mostly hit a protocol while it is idle. A rule instead belongs to a kind of event,
//! so a rare event, such as a vote, is attacked as often as a common one. Each rule is drawn from
//! the seed and the kind's name, so the kinds need not be known in advance. All rules are drawn
//! again for each phase of a run, because some stop all progress and others never fire.

use std::sync::Arc;

use seedbed_sim::{
    FateChooser, Fault, Instant, Kind, MessageFate, MessageName, Record, RecordKind, Seed, Span,
    Stream, stable_hash,
};

use super::{Hazard, Scaled, Strike, logarithmic, storm};

/// The largest number of triggered faults that are active or pending at once.
const ACTIVE_MAX: usize = 3;

/// The largest number of faults that rules trigger in a run, so that a file can hold them.
const FAULTS_MAX: u32 = 3_000;

/// After this many events in a phase, a rule fires ever more rarely. Otherwise heartbeats would leave
/// no room for faults at other events.
const FREQUENT_EVENTS: u64 = 3;

/// The same, for the messages of one kind on one link in the whole run.
const FREQUENT_MESSAGES: u64 = 150;

/// The rules that crash, pause or isolate the node at which an event happens.
#[derive(Clone, Debug)]
pub(super) struct NodeRules {
    seed: Seed,
    random: Stream,
    /// Each kind of event in this phase, with its rule if it has one.
    rules: Vec<((RecordKind, Kind), Option<Rule>)>,
    ends: Vec<Instant>,
    phase: u64,
    faults: u32,
}

#[derive(Clone, Debug)]
struct Rule {
    action: Action,
    percent: u64,
    wait_max: Span,
    lasts_max: Span,
    occurrences: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    Reboot,
    Crash,
    Isolate,
    Pause,
}

impl NodeRules {
    pub(super) fn new(seed: Seed) -> Self {
        Self {
            seed,
            random: Stream::named(seed, "hunt/rules"),
            rules: Vec::new(),
            ends: Vec::new(),
            phase: 0,
            faults: 0,
        }
    }

    pub(super) fn react(&mut self, target: &Scaled, record: &Record, kind: Kind) -> Option<Strike> {
        let (node, trigger) = (record.node, (record.kind, kind));
        let happens_at = match record.kind {
            RecordKind::Send => Instant::from_nanos(record.detail),
            RecordKind::Note | RecordKind::Deliver | RecordKind::Synced | RecordKind::Reply => {
                record.at
            }
            _ => return None,
        };
        let phase = target.phase(record.at);
        if std::mem::replace(&mut self.phase, phase) != phase {
            self.rules.clear();
        }
        let seed = Seed(stable_hash(&(self.seed, phase)));
        let index = self
            .rules
            .iter()
            .position(|it| it.0 == trigger)
            .unwrap_or_else(|| {
                self.rules
                    .push((trigger, Rule::draw(seed, target, record.kind, kind)));
                self.rules.len() - 1
            });
        let (rule, random) = (self.rules[index].1.as_mut()?, &mut self.random);
        self.ends.retain(|it| *it > record.at);
        rule.occurrences += 1;
        let has_room = self.ends.len() < ACTIVE_MAX && self.faults < FAULTS_MAX;
        let fires =
            random.below(100) < rule.percent && random.below(rule.occurrences) < FREQUENT_EVENTS;
        if !(has_room && fires && target.servers.contains(&node)) {
            return None;
        }
        let fault = match rule.action {
            Action::Reboot | Action::Crash => Fault::Crash { node },
            Action::Pause => Fault::Pause { node },
            Action::Isolate => Fault::isolate(
                node,
                target.servers.iter().copied(),
                storm::in_flight(random, target),
            ),
        };
        let strike = target.strike(
            fault,
            happens_at + up_to(random, rule.wait_max),
            up_to(random, rule.lasts_max),
        )?;
        self.faults += 1;
        self.ends.push(strike.until);
        Some(strike)
    }
}

impl Rule {
    fn draw(seed: Seed, target: &Scaled, event: RecordKind, kind: Kind) -> Option<Self> {
        let random = &mut Stream::named(seed, &format!("hunt/rule/{}/{}", event.name(), kind.0));
        // The program's author has marked notes as significant, so they get a rule most often.
        // A crash does most harm just after a node has sent a message, and isolation just before.
        let percent_with_rule = match (event, target.tolerates(Hazard::Crashes)) {
            (RecordKind::Note, _) => 75,
            (RecordKind::Send, true) => 45,
            (RecordKind::Send, false) => 20,
            (_, true) => 10,
            (_, false) => 50,
        };
        if random.below(100) >= percent_with_rule {
            return None;
        }
        let mut actions = vec![
            Action::Reboot,
            Action::Reboot,
            Action::Crash,
            Action::Isolate,
            Action::Isolate,
            Action::Pause,
        ];
        actions.retain(|it| match it {
            Action::Reboot | Action::Crash => target.tolerates(Hazard::Crashes),
            Action::Isolate => target.servers.len() > 1,
            Action::Pause => target.tolerates(Hazard::Pauses),
        });
        let action = *random.pick(&actions)?;
        Some(Self {
            action,
            percent: logarithmic(random, 25, 100),
            wait_max: if random.below(2) == 0 {
                Span::ZERO
            } else {
                target.span(random, 1, 100)
            },
            lasts_max: if action == Action::Reboot {
                Span::from_millis(1)
            } else {
                target.span(random, 200, 1_000)
            },
            occurrences: 0,
        })
    }
}

/// The rules that delay, lose or repeat single messages.
#[derive(Debug)]
pub struct MessageRules {
    seed: Seed,
    target: Arc<Scaled>,
    start: Instant,
}

impl MessageRules {
    pub(super) fn new(seed: Seed, target: Arc<Scaled>) -> Self {
        Self {
            seed,
            target,
            start: Instant::ZERO,
        }
    }

    /// Leaves the messages before `start` alone.
    #[must_use]
    pub fn starting_at(self, start: Instant) -> Self {
        Self { start, ..self }
    }
}

impl FateChooser for MessageRules {
    fn choose(&self, message: &MessageName, left_at: Instant) -> Option<MessageFate> {
        let target = &*self.target;
        // Hashes decide for most messages, because starting a stream takes longer than an event.
        let rule = stable_hash(&(self.seed, target.phase(left_at), message.kind));
        let own = stable_hash(&(rule, message));
        let percent = [10, 20, 40, 80][(rule >> 32) as usize % 4];
        let is_spent = (own >> 32) % u64::from(message.number) >= FREQUENT_MESSAGES;
        if rule % 100 >= 70 || own % 100 >= percent || is_spent || message.from == message.to {
            return None;
        }
        let ends = [message.from, message.to];
        let joins_servers = ends.iter().all(|it| target.servers.contains(it));
        let is_exposed = (joins_servers || ends.iter().any(|it| target.clients.contains(it)))
            && target
                .message_kinds
                .is_none_or(|it| it.contains(&message.kind.0));
        let random = &mut Stream::named(Seed(rule), "hunt/message-rule");
        let delay = up_to(
            &mut Stream::named(Seed(own), "hunt/message"),
            target.span(random, 100, 2_000),
        );
        (is_exposed && left_at >= self.start && left_at + delay < target.end()).then(
            || match random.below(3) {
                0 if target.tolerates(Hazard::Losses) => MessageFate::Lose,
                1 if target.tolerates(Hazard::Duplicates) && joins_servers => {
                    MessageFate::Duplicate(delay)
                }
                _ => MessageFate::Delay(delay),
            },
        )
    }
}

/// Draws a whole, positive number of microseconds.
fn up_to(random: &mut Stream, most: Span) -> Span {
    Span::from_micros(1 + random.below((most.as_nanos() / 1_000).max(1)))
}
