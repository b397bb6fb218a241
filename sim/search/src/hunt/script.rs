//! A shrunk failure in a form that survives changes to the program.
//!
//! A seed means another run after one more send or draw, and so do faults at fixed times: the crash
//! that came just after a vote now comes before it. A script therefore ties each fault and request to
//! a *landmark*, the event that it followed.
//!
//! ```text
//!   saved     ── n1 notes Elected ─ 1 µs ─► crash n0 ─ 40 ms ─► request ── n1 sends Accept ─► …
//!   replayed  ─────────── n1 notes Elected ─ 1 µs ─► crash n0 ─ 40 ms ─► request ─ …
//! ```
//!
//! The program's own random numbers decide whether n1 is elected at all. A replay is therefore tried
//! with many seeds for the nodes and with nearby timings, and an attempt ends at the first landmark
//! that does not come. One that passes every landmark has reached the situation that failed.

use std::collections::BTreeMap;

use seedbed_sim::{
    Fault, Instant, Kind, MessageFate, MessageName, NodeId, Process, Record, RecordKind,
    ScheduledMessage, Seed, Span, Stream,
};

use super::Hunt;
use super::log::Logged;
use super::requests::REQUESTS;
use super::run::{Input, Run, Setup};
use super::saved::request_text;
use super::timers::stretch_max;
use crate::Hazard;
use crate::strategy::{MOMENT, Strike, Version};

/// The largest number of attempts in a replay.
const ATTEMPTS_MAX: u64 = 10_000;

/// The number of draws that look for a saved request after its generator has changed.
const DRAWS_MAX: u64 = 2_000;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Script {
    /// The two seeds of a [`Setup`], and its stretch.
    pub(super) seed: Seed,
    pub(super) world: Seed,
    pub(super) stretch: u64,
    pub(super) odds: Odds,
    /// The steps in chronological order, with their times in the run that failed.
    pub(super) steps: Vec<(Instant, Step)>,
}

/// The results of a script's attempts with other random numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Odds {
    pub(super) failed: u32,
    /// The attempts that failed or reached the situation.
    pub(super) reached: u32,
    pub(super) attempts: u32,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    /// Waits for the nth such event since the step before.
    Await(Landmark, u32),
    /// Begins the fault with this number.
    Begin(u32, Fault),
    End(u32),
    /// Decides the fate of a message, which is counted from the step before.
    Message(ScheduledMessage),
    Request {
        node: NodeId,
        number: u64,
        draw: u64,
        text: String,
    },
    /// The run failed here. A check at the end and a flood need the whole run.
    Failure {
        is_at_end: bool,
    },
}

/// A kind of event at one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Landmark {
    pub(super) node: NodeId,
    pub(super) event: RecordKind,
    pub(super) kind: Kind,
    /// The other end of a message, or the node itself.
    pub(super) peer: NodeId,
}

/// The progress of a wait for a landmark.
#[derive(Clone, Copy)]
pub(super) struct Awaited {
    landmark: Landmark,
    from: Instant,
    left: u32,
    found_at: Option<Instant>,
}

impl Landmark {
    /// Returns the landmark of an event, and the time at which the event takes effect.
    fn of(record: &Record, kind: Kind) -> Option<(Self, Instant)> {
        let (peer, at) = match record.kind {
            RecordKind::Send => (record.peer, Instant::from_nanos(record.detail)),
            RecordKind::Deliver => (record.peer, record.at),
            RecordKind::Note => (record.node, record.at),
            _ => return None,
        };
        let (node, event) = (record.node, record.kind);
        Some((
            Self {
                node,
                event,
                kind,
                peer,
            },
            at,
        ))
    }
}

impl Awaited {
    pub(super) fn see(&mut self, record: &Record, kind: Kind) {
        if let Some((landmark, at)) = Landmark::of(record, kind)
            && landmark == self.landmark
            && record.at >= self.from
            && self.left > 0
        {
            self.left -= 1;
            self.found_at = (self.left == 0).then_some(at);
        }
    }
}

impl Script {
    /// Writes down a run that has kept its log, and has failed.
    pub(super) fn of<P: Process>(run: &Run<'_, P>) -> Self {
        let (mut actions, mut fates) = (Vec::new(), Vec::new());
        let mut faults = 0;
        for input in run.past_inputs() {
            match input {
                Input::Fault(Strike { at, until, fault }) => {
                    faults += 1;
                    actions.push((at, Step::Begin(faults, fault)));
                    actions.extend((until < Instant::NEVER).then_some((until, Step::End(faults))));
                }
                Input::Request {
                    at,
                    node,
                    number,
                    draw,
                    request,
                } => {
                    let text = request_text(&request);
                    actions.push((
                        at,
                        Step::Request {
                            node,
                            number,
                            draw,
                            text,
                        },
                    ));
                }
                Input::Fate(sent_at, fate) => fates.push((sent_at, fate)),
            }
        }
        let failed_at = run.world.now();
        actions.push((
            failed_at,
            Step::Failure {
                is_at_end: run.has_ended() || run.is_cut_short(),
            },
        ));
        actions.sort_by_key(|(at, step)| (*at, matches!(step, Step::End(_))));

        let (mut steps, mut rest) = (Vec::new(), run.log());
        let mut previous = Instant::ZERO;
        for (at, action) in actions {
            // The events since the previous action contain this one's landmark.
            let is_last = matches!(action, Step::Failure { .. });
            let events;
            (events, rest) =
                rest.split_at(rest.partition_point(|it| is_last || it.record().at < at));
            for (_, fate) in fates.extract_if(.., |(sent_at, _)| is_last || *sent_at < at) {
                steps.push((previous, Step::Message(counted_from(previous, fate, run))));
            }
            steps.extend(landmark_before(
                at + Span::from_nanos(is_last.into()),
                events,
            ));
            steps.push((at, action));
            previous = at;
        }
        Self {
            seed: run.setup.seed,
            world: run.setup.world,
            stretch: run.setup.stretch,
            odds: Odds::default(),
            steps,
        }
    }

    /// Returns the script without its first steps, except for the faults that outlast them.
    pub(super) fn without_first(&self, count: usize) -> Self {
        let is_failure = |(_, step): &(Instant, Step)| matches!(step, Step::Failure { .. });
        let count = count.min(
            self.steps
                .iter()
                .position(is_failure)
                .expect("a script has a failure"),
        );
        let (first, rest) = self.steps.split_at(count);
        let has_ended = |number| first.iter().any(|(_, step)| *step == Step::End(number));
        let lasting = first
            .iter()
            .filter(|(_, step)| matches!(step, Step::Begin(number, _) if !has_ended(*number)));
        let mut steps = Vec::from_iter(lasting.map(|(_, step)| (Instant::ZERO, step.clone())));
        let start = first.last().map_or(Instant::ZERO, |(at, _)| *at);
        steps.extend(
            rest.iter()
                .map(|(at, step)| (Instant::ZERO + at.since(start), step.clone())),
        );
        Self { steps, ..*self }
    }

    /// Returns one attempt after another, each with the number of steps that it got through. The first
    /// has the saved times, and the first two have the saved random numbers.
    pub(super) fn attempts<'a, P: Process>(
        &self,
        hunt: &'a Hunt<P>,
    ) -> impl Iterator<Item = (Run<'a, P>, usize)> {
        let (requests, _) = self.requests(hunt);
        let mut random = Stream::named(self.seed, "hunt/replay");
        (0..ATTEMPTS_MAX).map(move |attempt| {
            let setup = Setup {
                world: if attempt < 2 {
                    self.world
                } else {
                    Seed(random.next_u64())
                },
                stretch: self.stretch,
                ..Setup::whole(self.seed, Version::CURRENT)
            };
            let timing = match attempt {
                0 => Timing::Exact,
                _ => Timing::Landmarks {
                    spread_percent: [30, 0, 0, 10][attempt as usize % 4],
                },
            };
            let mut run = Run::replaying(hunt, setup, Vec::new());
            let reached = self.follow(&mut run, &requests, timing, &mut random);
            (run, reached)
        })
    }

    /// Returns the reason why a hunt cannot have the script's faults, which would be false alarms.
    pub(super) fn misfit<P: Process>(&self, hunt: &Hunt<P>) -> Option<String> {
        if self.stretch > stretch_max(hunt.duration) {
            return Some("its run would last too long".to_owned());
        }
        let count = hunt.configs_at(self.seed).len();
        self.steps.iter().find_map(|(_, step)| {
            let (nodes, hazard) = match step {
                Step::Begin(number, fault) if !self.ends(*number) => {
                    (fault.nodes(), Some(Hazard::MinorityDown))
                }
                Step::Begin(_, fault) => (fault.nodes(), Hazard::of(fault)),
                Step::Message(ScheduledMessage { message, fate }) => {
                    let hazard = match fate {
                        MessageFate::Lose => Some(Hazard::Losses),
                        MessageFate::Duplicate(_) => Some(Hazard::Duplicates),
                        _ => None,
                    };
                    (vec![message.from, message.to], hazard)
                }
                Step::Request { node, .. } => (vec![*node], None),
                _ => return None,
            };
            if let Some(node) = nodes.iter().find(|it| it.index() >= count) {
                return Some(format!("the hunt has no node {node}"));
            }
            let hazard = hazard.filter(|it| !hunt.hazards.contains(it))?;
            Some(format!("the hunt does not try {}", hazard.name()))
        })
    }

    fn ends(&self, fault: u32) -> bool {
        self.steps.iter().any(|(_, step)| *step == Step::End(fault))
    }

    pub(super) fn has_its_requests<P: Process>(&self, hunt: &Hunt<P>) -> bool {
        let (_, are_all_generated) = self.requests(hunt);
        are_all_generated
    }

    /// Generates the requests again, since only their text could be saved. Returns them by their
    /// numbers, and whether all have the saved text.
    fn requests<P: Process>(&self, hunt: &Hunt<P>) -> (BTreeMap<u64, P::Request>, bool) {
        let (mut requests, mut are_all_generated) = (BTreeMap::new(), true);
        for (_, step) in &self.steps {
            let Step::Request {
                number, draw, text, ..
            } = step
            else {
                continue;
            };
            let Some(generate) = &hunt.requests else {
                return (requests, false);
            };
            let random = &mut Stream::named(self.seed, REQUESTS);
            (0..*draw).for_each(|_| _ = random.next_u64());
            let first = generate(&mut random.clone(), *number);
            let mut candidates = (0..DRAWS_MAX).map(|_| generate(random, *number));
            let same = candidates.find(|it| request_text(it) == *text);
            are_all_generated &= same.is_some();
            requests.insert(*number, same.unwrap_or(first));
        }
        (requests, are_all_generated)
    }

    /// Performs the steps in `run`, and returns how many of them it got through.
    fn follow<P: Process>(
        &self,
        run: &mut Run<'_, P>,
        requests: &BTreeMap<u64, P::Request>,
        timing: Timing,
        random: &mut Stream,
    ) -> usize {
        let healed_at = run.healed_at();
        let patience = Span::from_nanos(healed_at.as_nanos() / 10);
        let mut faults = BTreeMap::new();
        // The time of the previous step, in the saved run and in this one.
        let (mut saved, mut now) = (Instant::ZERO, Instant::ZERO);
        let mut failed_at = Instant::NEVER;
        for (done, (at, step)) in self.steps.iter().enumerate() {
            let gap = at.since(std::mem::replace(&mut saved, *at));
            let from = now;
            now += timing.vary(gap, random);
            match step {
                Step::Await(..) if timing == Timing::Exact => {}
                &Step::Await(landmark, left) => {
                    run.watcher.awaited = Some(Awaited {
                        landmark,
                        from,
                        left,
                        found_at: None,
                    });
                    let found_at = |run: &Run<'_, P>| run.watcher.awaited?.found_at;
                    let deadline = now + patience;
                    run.advance_while(|run| found_at(run).is_none() && run.world.now() < deadline);
                    match found_at(run) {
                        Some(at) => now = at,
                        None => return done,
                    }
                }
                // Later faults or requests would leave a correct program no time to recover.
                Step::Begin(..) if now >= healed_at => return done,
                Step::Request { .. } if now >= run.requests_end() => return done,
                Step::Begin(number, fault) => {
                    let until = if self.ends(*number) {
                        healed_at
                    } else {
                        Instant::NEVER
                    };
                    let strike = Strike {
                        at: now,
                        until,
                        fault: fault.clone(),
                    };
                    faults.insert(*number, run.add(Input::Fault(strike)));
                }
                Step::End(number) => run.shorten(faults[number], now),
                &Step::Message(mut fate) => {
                    fate.message.after = now;
                    run.add(Input::Fate(now, fate));
                }
                &Step::Request {
                    node, number, draw, ..
                } => {
                    if let Some(request) = requests.get(&number).cloned() {
                        run.add(Input::Request {
                            at: now,
                            node,
                            number,
                            draw,
                            request,
                        });
                    }
                }
                Step::Failure { is_at_end: true } => {}
                Step::Failure { .. } => failed_at = now,
            }
        }
        run.advance_while(|run| run.world.now().since(failed_at) < patience);
        self.steps.len()
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Timing {
    /// Each step has its saved time.
    Exact,
    /// Each step follows the one before by its saved gap, give or take a random share.
    Landmarks { spread_percent: u64 },
}

impl Timing {
    fn vary(self, gap: Span, random: &mut Stream) -> Span {
        match self {
            Self::Landmarks { spread_percent } if gap > MOMENT => {
                let spread = Span::from_nanos(gap.as_nanos() / 100 * spread_percent);
                random.uniform(gap.saturating_sub(spread), gap + spread)
            }
            _ => gap,
        }
    }
}

/// Chooses the landmark of an action at `at`, among the events since the previous action.
fn landmark_before(at: Instant, events: &[Logged]) -> Option<(Instant, Step)> {
    let (mut counts, mut chosen) = (BTreeMap::new(), None);
    for logged in events {
        let Some((landmark, event_at)) = Landmark::of(logged.record(), logged.heard.kind) else {
            continue;
        };
        let count: &mut u32 = counts.entry(landmark).or_default();
        *count += 1;
        // The first event of a kind shows progress, whereas later ones are mostly heartbeats. The
        // exception is an event that the action was aimed at.
        if event_at < at && (*count == 1 || at.since(event_at) <= MOMENT) {
            chosen = Some((event_at, Step::Await(landmark, *count)));
        }
    }
    chosen
}

/// Renames a message, which is counted from the start of the run, so that it is counted from `from`.
fn counted_from<P: Process>(
    from: Instant,
    mut fate: ScheduledMessage,
    run: &Run<'_, P>,
) -> ScheduledMessage {
    let name = fate.message;
    let sent = run.world.messages().expect("the run keeps its log");
    // A message is listed again when its link changes, so the highest number is the count.
    let earlier = sent.iter().filter(|it| {
        it.left_at < from
            && MessageName {
                number: name.number,
                ..it.name
            } == name
    });
    let count = earlier.map(|it| it.name.number).max().unwrap_or(0);
    fate.message.number = name.number.saturating_sub(count).max(1);
    fate
}
