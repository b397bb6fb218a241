//! Faults and requests that happen together, at the moments when the program makes progress.
//!
//! A deep bug needs several things to coincide: a message from an old leader, a restart of the one
//! node that knew better, and a request at that moment. Independent faults supply each of them often,
//! but almost never all at once. Here they share a *cue*: the first note or message of its kind at a
//! node since the partition last moved.
//!
//! ```text
//!   n0  ── leads ──┃ cut off; its messages are held ┃── they arrive late ──
//!   n1  ───────────┃ restarts ──────────────────────┃ cut off
//!   n2  ── cut off ┃──────────────── is elected ────┃ gets requests ───────
//!                 cue                              cue
//! ```

use seedbed_sim::{
    Direction, EventId, Fault, InFlight, Instant, Kind, LinkTarget, NodeId, Record, RecordKind,
    Seed, Span, Stream,
};

use super::{Hazard, Scaled, Strike, logarithmic, storm};

/// The delay of a reaction, and the length of an instant restart.
pub(crate) const MOMENT: Span = Span::from_micros(1);

/// The largest number of cues that a run reacts to.
const CUES_MAX: u32 = 500;

/// The largest number of requests in a burst.
const BURST_MAX: u64 = 8;

/// A reaction to an event, which happens after that event.
#[derive(Clone, Debug)]
pub enum Move {
    /// A fault begins.
    Strike(Strike),
    /// An earlier strike ends sooner than it planned.
    End {
        /// The new end.
        at: Instant,
        /// The strike, as it was made.
        strike: Strike,
    },
    /// A request arrives at this node, or at any client.
    Request(Instant, NodeId),
}

/// Finds the cues of a run, and reacts to them.
#[derive(Clone, Debug)]
pub(super) struct Cues {
    random: Stream,
    /// The kinds of event that each node has had in this scene.
    seen: Vec<(NodeId, RecordKind, Kind)>,
    /// A scene lasts until the partition moves, or until this time.
    scene_ends_at: Instant,
    moved_at: Instant,
    count: u32,
    /// The latest handler that was considered for a restart before its sync.
    handler: EventId,
    /// `None` in a seed that only adds bursts of requests to other faults.
    partition: Option<MovingPartition>,
}

/// A partition that never heals, but cuts off one minority after another.
#[derive(Clone, Debug)]
struct MovingPartition {
    chances: Chances,
    minority: Vec<NodeId>,
    /// The faults that end at the next move.
    strikes: Vec<Strike>,
}

/// The chances of one seed, in percent.
#[derive(Clone, Copy, Debug, Default)]
struct Chances {
    /// A cue that is a note moves the partition.
    move_at_note: u64,
    /// A cue that is a send moves the partition, or restarts the sender.
    act_at_send: u64,
    /// A move restarts a node that is in both majorities.
    restart: u64,
    /// A node of the minority is down until the next move.
    down: u64,
    /// A node restarts after it has sent a message and before its disk has finished.
    interrupt: u64,
    /// A node reaches both sides.
    bridge: u64,
    /// A move pauses a node, and a move sets a clock wrong.
    disturb: u64,
}

impl Chances {
    fn draw(random: &mut Stream) -> Self {
        let move_at_note = logarithmic(random, 35, 70);
        let mut sometimes = |percent| if random.below(4) == 0 { percent } else { 0 };
        let mut chances = Self {
            move_at_note,
            act_at_send: sometimes(15),
            bridge: sometimes(30),
            disturb: sometimes(50),
            ..Self::default()
        };
        // A node that is down forgets the very state that a restart of the others is meant to
        // contradict, so a seed does one or the other.
        if random.below(2) == 0 {
            chances.restart = 70;
        } else {
            (chances.down, chances.interrupt) = (90, 30);
        }
        chances
    }
}

impl Cues {
    pub(super) fn new(seed: Seed, has_partition: bool) -> Self {
        let mut random = Stream::named(seed, "hunt/cues");
        Self {
            partition: has_partition.then(|| MovingPartition {
                chances: Chances::draw(&mut random),
                minority: Vec::new(),
                strikes: Vec::new(),
            }),
            random,
            seen: Vec::new(),
            scene_ends_at: Instant::ZERO,
            moved_at: Instant::ZERO,
            count: 0,
            handler: EventId::OUTSIDE,
        }
    }

    /// Returns whether moves restart a node, instead of keeping the minority down.
    pub(super) fn restarts_at_moves(&self) -> bool {
        (self.partition.as_ref()).is_some_and(|it| it.chances.restart > 0)
    }

    /// Adds the reactions to an event, whose node is busy until `busy_until`.
    pub(super) fn react(
        &mut self,
        target: &Scaled,
        event: (&Record, Kind),
        busy_until: Instant,
        moves: &mut Vec<Move>,
    ) {
        let ((record, kind), node) = (event, event.0.node);
        if record.at < self.moved_at || record.at >= target.end() || self.count >= CUES_MAX {
            return;
        }
        // A program that makes no progress gets another partition.
        if record.at >= self.scene_ends_at {
            return self.begin_scene(target, record.at + MOMENT, moves);
        }
        let at = match record.kind {
            RecordKind::Note => record.at + MOMENT,
            RecordKind::Send => Instant::from_nanos(record.detail) + MOMENT,
            _ => return,
        };
        if !target.servers.contains(&node) {
            return;
        }
        let chances = self
            .partition
            .as_ref()
            .map(|it| it.chances)
            .unwrap_or_default();

        // A message that leaves while its sender still waits for the disk may claim too much.
        if record.kind == RecordKind::Send
            && at < busy_until
            && std::mem::replace(&mut self.handler, record.cause) != record.cause
            && self.happens(chances.interrupt)
        {
            return self.interrupt(target, node, at, moves);
        }

        let key = (node, record.kind, kind);
        if self.seen.contains(&key) {
            return;
        }
        self.seen.push(key);
        if record.kind == RecordKind::Note {
            self.burst(target, node, at, moves);
            if self.happens(chances.move_at_note) {
                self.count += 1;
                self.begin_scene(target, at, moves);
            }
        } else if self.happens(chances.act_at_send) {
            self.count += 1;
            if self.happens(40) {
                self.begin_scene(target, at, moves);
            } else if self.happens(60) {
                self.interrupt(target, node, at, moves);
            }
        }
    }

    fn happens(&mut self, percent: u64) -> bool {
        self.random.below(100) < percent
    }

    fn prolong_scene(&mut self, target: &Scaled, at: Instant) {
        self.scene_ends_at = at + target.span(&mut self.random, 400, 1_200);
    }

    fn begin_scene(&mut self, target: &Scaled, at: Instant, moves: &mut Vec<Move>) {
        if let Some(partition) = &mut self.partition
            && at < target.end()
        {
            partition.shift(target, &mut self.random, at, moves);
        }
        self.seen.clear();
        self.moved_at = at;
        self.prolong_scene(target, at);
    }

    /// Restarts a node at once. What it has just sent is usually lost, except where it is held.
    fn interrupt(&mut self, target: &Scaled, from: NodeId, at: Instant, moves: &mut Vec<Move>) {
        if !target.tolerates(Hazard::Crashes) {
            return;
        }
        self.count += 1;
        let mut faults = vec![Fault::Crash { node: from }];
        let cuts = self.partition.iter().flat_map(|it| &it.strikes);
        for &to in &target.servers {
            let is_open = to != from && cuts.clone().all(|it| it.fault.cuts(from, to).is_none());
            if is_open && target.tolerates(Hazard::Losses) && self.random.below(100) < 80 {
                let direction = Direction::OneWay;
                faults.push(Fault::Cut {
                    link: LinkTarget {
                        from,
                        to,
                        direction,
                    },
                    in_flight: InFlight::Lost,
                });
            }
        }
        for fault in faults {
            moves.extend(target.strike(fault, at, MOMENT).map(Move::Strike));
        }
        self.prolong_scene(target, at);
    }

    /// Sends requests soon after a note, most of them to its node.
    fn burst(&mut self, target: &Scaled, node: NodeId, at: Instant, moves: &mut Vec<Move>) {
        for _ in 0..self.random.below(BURST_MAX + 1) {
            let anyone = *self
                .random
                .pick(&target.servers)
                .expect("there are servers");
            let node = if self.happens(35) { node } else { anyone };
            let at = at + target.span(&mut self.random, 1, 50);
            if at < target.end() {
                moves.push(Move::Request(at, node));
            }
        }
    }
}

impl MovingPartition {
    /// Cuts off another minority, which releases the messages that the old partition has held.
    fn shift(&mut self, target: &Scaled, random: &mut Stream, at: Instant, moves: &mut Vec<Move>) {
        let mut nodes = target.servers.clone();
        let size = (nodes.len() - 1) / 2;
        assert!(size > 0, "{} nodes have no minority", nodes.len());
        random.shuffle(&mut nodes);
        while nodes[..size].iter().all(|it| self.minority.contains(it)) {
            random.shuffle(&mut nodes);
        }
        let (minority, majority) = nodes.split_at(size);
        let chances = self.chances;
        let mut strike = |fault, lasts| {
            let strike = target
                .strike(fault, at, lasts)
                .expect("the faults have not ended");
            moves.push(Move::Strike(strike.clone()));
            strike
        };

        // Only the nodes of both majorities carry the past into the next scene.
        let can_crash = target.tolerates(Hazard::Crashes);
        if random.below(100) < chances.restart && can_crash {
            let mut carriers = majority.iter().filter(|it| !self.minority.contains(it));
            let node = *carriers.next().expect("two majorities overlap");
            strike(Fault::Crash { node }, MOMENT);
        }

        let mut lasting = Vec::new();
        for &node in minority {
            if random.below(100) < chances.down && can_crash {
                lasting.push(strike(Fault::Crash { node }, target.duration));
            }
        }
        let bridges = usize::from(random.below(100) < chances.bridge);
        let mut sides = vec![minority.to_vec(), majority[bridges..].to_vec()];
        sides.iter_mut().for_each(|side| side.sort_unstable());
        let loses = random.below(100) < 20 && target.tolerates(Hazard::Losses);
        let in_flight = if loses {
            InFlight::Lost
        } else {
            InFlight::Held
        };
        lasting.push(strike(
            Fault::Partition { sides, in_flight },
            target.duration,
        ));

        for hazard in [Hazard::Pauses, Hazard::WrongClocks] {
            if random.below(100) < chances.disturb && target.tolerates(hazard) {
                let node = *random.pick(&target.servers).expect("there are servers");
                let fault = match hazard {
                    Hazard::Pauses => Fault::Pause { node },
                    _ => storm::wrong_clock(random, node),
                };
                strike(fault, target.span(random, 200, 1_000));
            }
        }

        // The old faults end after the new ones begin, so a link that stays cut keeps its messages.
        for strike in std::mem::replace(&mut self.strikes, lasting) {
            moves.push(Move::End {
                at: at + MOMENT,
                strike,
            });
        }
        self.minority = minority.to_vec();
    }
}
