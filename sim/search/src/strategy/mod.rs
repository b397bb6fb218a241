//! The strategy of a hunt, which turns a seed into faults. It knows nothing about any protocol.
//! `seedbed sweep --hunt` and [`Hunt`](crate::Hunt) both use it.
//!
//! ```text
//!   seed ─┬─► a partition that moves at cues, with restarts, on a network that is otherwise fast
//!         ├─► or slow, lossy or duplicating links and slow syncs for the whole run, and
//!         │      a storm of faults at random times,
//!         │      or the isolation or overload of one node after another,
//!         │      or rules such as "crash a node soon after it sends a `vote`"
//!         ├─► and bursts of requests at cues
//!         └─► and clients on each side of a partition, and clocks that are wrong throughout
//! ```
//!
//! Every quantity is drawn on a logarithmic scale, and anew for each seed, because each bug needs
//! its own mixture and no single setting suits all (Groce et al., *Swarm Testing*, ISSTA 2012).
//!
//! Everything that the strategy does is an ordinary fault with a start and an end, or the fate of a
//! numbered message. A run can therefore be written down, repeated without the strategy, and shrunk.

mod aim;
mod cues;
mod optional;
mod rules;
mod storm;

use std::sync::Arc;

use seedbed_sim::{
    DiskFaultKind, Fault, InFlight, Instant, Kind, NodeId, Record, Seed, Span, Stream,
};

use self::cues::Cues;
pub(crate) use self::cues::MOMENT;
pub use self::cues::Move;
pub use self::rules::MessageRules;
use self::rules::NodeRules;

/// The length of a phase, in a run of up to ten seconds.
const PHASE_MS: u64 = 2_000;

/// The version of the strategy under which a seed gives its run. Every new seed has the current one.
/// The others exist only for the seeds that users have stored, and can be obtained only from a
/// file's name for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version(&'static str);

impl Version {
    /// Each fault is drawn by itself.
    pub(crate) const INDEPENDENT: Self = Self("independent");
    /// Half of the seeds instead combine partitions, restarts and requests at the moments when the
    /// program makes progress.
    const COORDINATED: Self = Self("coordinated");
    /// Faults and requests are also aimed at the nodes where they matter.
    pub const CURRENT: Self = Self("aimed");

    /// The same, but most seeds hold faults back while few requests succeed. This is the current
    /// version for real servers.
    pub const PACED: Self = Self("paced");

    pub(crate) const ALL: [Self; 3] = [Self::INDEPENDENT, Self::COORDINATED, Self::CURRENT];

    /// Returns the version that a file calls `name`. The oldest files name none.
    pub fn stored(name: Option<&str>) -> Option<Self> {
        (Self::ALL.into_iter().chain([Self::PACED]))
            .find(|version| version.0 == name.unwrap_or(Self::INDEPENDENT.0))
    }

    /// Returns the name that [`stored`](Self::stored) reads.
    pub fn stored_name(self) -> Option<&'static str> {
        (self != Self::INDEPENDENT).then_some(self.0)
    }

    /// Returns whether new seeds of some system have this version.
    pub fn is_current(self) -> bool {
        self == Self::CURRENT || self == Self::PACED
    }

    pub(crate) fn name(self) -> &'static str {
        self.0
    }

    fn moves_partition(self, seed: Seed) -> bool {
        self != Self::INDEPENDENT && Stream::named(seed, "hunt/moves").below(2) == 0
    }

    /// Returns the share of its duration for which a run of the test runner has faults. Among
    /// independent faults, the later ones often repair what the earlier ones broke.
    pub(crate) fn duration_percent(self, seed: Seed) -> u64 {
        let random = &mut Stream::named(seed, "hunt/length");
        if self == Self::INDEPENDENT || self.moves_partition(seed) || random.below(4) == 0 {
            100
        } else {
            logarithmic(random, 20, 50)
        }
    }
}

/// A class of faults that a program may claim to tolerate. Messages can always be delayed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Hazard {
    /// Nodes lose power, alone or together, and restart with what they had synced.
    Crashes,
    /// Nodes freeze for a while.
    Pauses,
    /// Messages are lost, and the network is partitioned.
    Losses,
    /// Datagrams arrive twice.
    Duplicates,
    /// Syncs take longer.
    SlowDisks,
    /// Wall clocks are wrong by up to ten seconds.
    WrongClocks,
    /// A crash leaves any part of the data that was not synced, or garbage in its place.
    TornWrites,
    /// Reads, writes and syncs report errors.
    DiskErrors,
    /// Clocks run up to 5% fast or slow.
    DriftingClocks,
    /// One node restarts with an empty disk.
    LostDisks,
    /// A minority of the nodes crashes, and is still down at the end of the run.
    MinorityDown,
}

impl Hazard {
    /// All hazards.
    pub const ALL: &[Self] = &[
        Self::Crashes,
        Self::Pauses,
        Self::Losses,
        Self::Duplicates,
        Self::SlowDisks,
        Self::WrongClocks,
        Self::TornWrites,
        Self::DiskErrors,
        Self::DriftingClocks,
        Self::LostDisks,
        Self::MinorityDown,
    ];

    /// The hazards that no hunt has unless they are switched on.
    pub const OPTIONAL: &[Self] = &[Self::DriftingClocks, Self::LostDisks, Self::MinorityDown];

    /// Returns the hazard's name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Crashes => "crashes",
            Self::Pauses => "pauses",
            Self::Losses => "lost messages and partitions",
            Self::Duplicates => "duplicate messages",
            Self::SlowDisks => "slow disks",
            Self::WrongClocks => "wrong clocks",
            Self::TornWrites => "torn or reordered writes",
            Self::DiskErrors => "disk errors",
            Self::DriftingClocks => "drifting clocks",
            Self::LostDisks => "lost disks",
            Self::MinorityDown => "a minority that stays down",
        }
    }

    /// Returns the hazard that a fault of a hunt belongs to, or `None` if it only delays messages.
    pub(crate) fn of(fault: &Fault) -> Option<Self> {
        Some(match fault {
            Fault::Cut { in_flight, .. } | Fault::Partition { in_flight, .. } => {
                return (*in_flight == InFlight::Lost).then_some(Self::Losses);
            }
            Fault::Delay { .. } | Fault::Jitter { .. } | Fault::Reorder { .. } => return None,
            Fault::Loss { .. } => Self::Losses,
            Fault::Duplicate { .. } => Self::Duplicates,
            Fault::Pause { .. } => Self::Pauses,
            Fault::ClockOffset { .. } => Self::WrongClocks,
            Fault::ClockDrift { .. } => Self::DriftingClocks,
            Fault::Replace { .. } => Self::LostDisks,
            Fault::Disk(fault) => match fault.kind {
                DiskFaultKind::Slow { .. } => Self::SlowDisks,
                DiskFaultKind::Crashes(_) => Self::TornWrites,
                _ => Self::DiskErrors,
            },
            _ => Self::Crashes,
        })
    }
}

/// A set of hazards.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Hazards(u16);

impl Hazards {
    pub(crate) const ALL: Self = Self(u16::MAX);

    pub(crate) fn contains(self, hazard: Hazard) -> bool {
        self.0 & (1 << hazard as u16) != 0
    }
}

impl FromIterator<Hazard> for Hazards {
    fn from_iter<T: IntoIterator<Item = Hazard>>(hazards: T) -> Self {
        let bits = hazards.into_iter().map(|hazard| 1 << hazard as u16);
        Self(bits.fold(0, |set, bit| set | bit))
    }
}

/// The system under test, as far as the strategy knows it.
#[derive(Clone, Debug)]
pub struct Target {
    /// The nodes that faults aim at. Never empty.
    pub servers: Vec<NodeId>,
    /// The servers whose disks can have faults.
    pub disks: Vec<NodeId>,
    /// Other nodes whose messages may be delayed or lost, but are never duplicated.
    pub clients: Vec<NodeId>,
    /// The time by which all faults have ended.
    pub duration: Span,
    /// The faults that the system claims to tolerate.
    pub hazards: Vec<Hazard>,
    /// The kinds of message that can be given a fate, or `None` for all.
    pub message_kinds: Option<&'static [&'static str]>,
}

/// A target, with the time scale of one seed.
#[derive(Debug)]
struct Scaled {
    target: Target,
    micros_per_ms: u64,
}

/// A fault with its period.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Strike {
    /// The start of the fault.
    pub at: Instant,
    /// The end of the fault, which is after its start and within the target's duration. It is
    /// [`Instant::NEVER`] for [`Hazard::MinorityDown`].
    pub until: Instant,
    /// The fault.
    pub fault: Fault,
}

/// The opponent of one run.
#[derive(Clone, Debug)]
pub struct Adversary {
    seed: Seed,
    target: Arc<Scaled>,
    style: Style,
    cues: Option<Cues>,
    is_aimed: bool,
    is_fully_aimed: bool,
    is_paced: bool,
}

#[derive(Clone, Debug)]
enum Style {
    Rules(NodeRules),
    Storm,
    Rotation,
    Overload,
    SlowLink,
    MovingPartition,
}

impl Adversary {
    /// Draws the adversary of a seed. Its host must call both [`react`](Self::react) and
    /// [`cue`](Self::cue) for every event.
    pub fn new(seed: Seed, target: Target, version: Version) -> Self {
        assert!(!target.servers.is_empty(), "a hunt needs a node to aim at");
        let has_partition = version.moves_partition(seed) && target.servers.len() > 2;
        // Requests make the nodes' logs differ, which hides the bugs that need them to be equal.
        let has_bursts = has_partition
            || version != Version::INDEPENDENT && Stream::named(seed, "hunt/bursts").below(2) == 0;
        let random = &mut Stream::named(seed, "hunt/style");
        // Without crashes, partitions must do the work of deposing one leader after another.
        let style = match random.below(100) {
            _ if has_partition => Style::MovingPartition,
            ..30 if !target.hazards.contains(&Hazard::Crashes) => Style::Rotation,
            93.. if target.servers.len() > 1 => Style::Overload,
            85.. => Style::Storm,
            75.. if target.hazards.contains(&Hazard::Crashes) => Style::Storm,
            _ => Style::Rules(NodeRules::new(seed)),
        };
        // A long run may mean long timeouts, or many short ones. It has room for 10 to 100 of the
        // strategy's seconds.
        let [low, high] =
            [100_000_000, 10_000_000].map(|it| (target.duration.as_nanos() / it).max(1_000));
        let micros_per_ms = if low == high || random.below(2) == 0 {
            low
        } else {
            logarithmic(random, low, high)
        };
        // Some seeds must outlast a timeout that is a large part of the run.
        let micros_per_ms = if random.below(8) == 0 {
            high * 4
        } else {
            micros_per_ms
        };
        let target = Scaled {
            target,
            micros_per_ms,
        };
        Self {
            seed,
            target: target.into(),
            style,
            cues: has_bursts.then(|| Cues::new(seed, has_partition)),
            is_aimed: version.is_current(),
            is_fully_aimed: false,
            // One seed in five is not paced, because some bugs need faults in quick succession.
            is_paced: version == Version::PACED && Stream::named(seed, "hunt/pace").below(5) > 0,
        }
    }

    /// Switches on the aimed faults that only hunts of scenarios use. Older versions have none.
    ///
    /// - Clocks can be wrong for the whole run. This includes those of clients, which otherwise
    ///   suffer only faults of messages.
    /// - If there are clients, more seeds overload one server after another, and some have only one
    ///   slow link between two servers.
    #[must_use]
    pub fn fully_aimed(mut self) -> Self {
        self.is_fully_aimed = self.is_aimed;
        if let Some(style) = aim::other_style(self.seed, &self.target).filter(|_| self.is_aimed) {
            self.style = style;
            self.cues = self.cues.map(|_| Cues::new(self.seed, false));
        }
        self
    }

    /// Returns whether the host is to hold this seed's faults back while few requests succeed.
    pub fn is_paced(&self) -> bool {
        self.is_paced
    }

    /// Returns the faults that are known before the run.
    pub fn planned_faults(&self) -> Vec<Strike> {
        let (seed, target) = (self.seed, &*self.target);
        let conditions = || storm::conditions(seed, target);
        let mut strikes = match self.style {
            Style::Rules(_) => conditions(),
            Style::Storm => [conditions(), storm::faults(seed, target)].concat(),
            Style::Rotation => [conditions(), storm::rotation(seed, target)].concat(),
            // The other nodes must be healthy to get ahead of the overloaded one.
            Style::Overload => storm::overloads(seed, target),
            Style::SlowLink => Vec::from_iter(aim::slow_link(seed, target)),
            Style::MovingPartition if self.cues.as_ref().is_some_and(Cues::restarts_at_moves) => {
                storm::losses(seed, target)
            }
            Style::MovingPartition => Vec::new(),
        };
        strikes.extend(optional::faults(seed, target));
        if self.is_fully_aimed {
            strikes.extend(aim::clock_skew(seed, target));
        }
        strikes.iter_mut().for_each(|strike| self.aim(strike));
        strikes
    }

    /// Returns the rules for single messages, if this seed has any.
    pub fn message_rules(&self) -> Option<MessageRules> {
        matches!(self.style, Style::Rules(_))
            .then(|| MessageRules::new(self.seed, Arc::clone(&self.target)))
    }

    /// Returns the fault that an event triggers, which begins after the event.
    #[inline]
    pub fn react(&mut self, record: &Record, kind: Kind) -> Option<Strike> {
        let Style::Rules(rules) = &mut self.style else {
            return None;
        };
        let mut strike = rules.react(&self.target, record, kind)?;
        self.aim(&mut strike);
        Some(strike)
    }

    /// Adds the moves that an event cues. The event's node is busy until `busy_until`.
    #[inline]
    pub fn cue(&mut self, record: &Record, kind: Kind, busy_until: Instant, moves: &mut Vec<Move>) {
        let Some(cues) = &mut self.cues else {
            return;
        };
        let first = moves.len();
        cues.react(&self.target, (record, kind), busy_until, moves);
        for added in &mut moves[first..] {
            if let Move::Strike(strike) | Move::End { strike, .. } = added {
                self.aim(strike);
            }
        }
    }

    fn aim(&self, strike: &mut Strike) {
        if self.is_aimed {
            aim::place_clients(self.seed, &self.target, strike);
        }
    }

    /// Makes the run, and every time that is drawn for it, longer by a factor.
    pub(crate) fn stretched(mut self, factor: u64) -> Self {
        let mut target = self.target.target.clone();
        target.duration = target.duration.saturating_mul(factor);
        self.target = Arc::new(Scaled {
            target,
            micros_per_ms: self.target.micros_per_ms * factor,
        });
        self
    }

    /// Returns this seed's rate of requests, as a percentage of the usual rate. A light load suits
    /// only a host that adds bursts of requests.
    pub fn load_percent(&self, has_bursts: bool) -> u64 {
        match self.style {
            // Bursts supply the requests that matter. Others would only bring every node up to date.
            Style::MovingPartition if has_bursts => 20,
            _ => logarithmic(&mut Stream::named(self.seed, "hunt/load"), 20, 500),
        }
    }
}

impl std::ops::Deref for Scaled {
    type Target = Target;

    fn deref(&self) -> &Target {
        &self.target
    }
}

impl Scaled {
    fn tolerates(&self, hazard: Hazard) -> bool {
        self.hazards.contains(&hazard)
    }

    /// Returns the number of the period in which one set of rules applies.
    fn phase(&self, at: Instant) -> u64 {
        at.as_nanos() / (PHASE_MS * self.micros_per_ms * 1_000)
    }

    fn end(&self) -> Instant {
        Instant::ZERO + self.duration
    }

    /// Draws a span, given its range in milliseconds for a run of up to ten seconds.
    fn span(&self, random: &mut Stream, low_ms: u64, high_ms: u64) -> Span {
        let micros_per_ms = self.micros_per_ms;
        Span::from_micros(logarithmic(
            random,
            low_ms * micros_per_ms,
            high_ms * micros_per_ms,
        ))
    }

    fn strike(&self, fault: Fault, at: Instant, lasts: Span) -> Option<Strike> {
        (at < self.end()).then(|| Strike {
            at,
            until: (at + lasts).min(self.end()),
            fault,
        })
    }
}

/// Draws a number from `low` to `high` with a density of 1/x, and keeps two significant digits.
fn logarithmic(random: &mut Stream, low: u64, high: u64) -> u64 {
    assert!(
        (1..=high).contains(&low),
        "no logarithmic scale leads from {low} to {high}"
    );
    loop {
        // A uniform draw within a random doubling is accepted in proportion to 1/x.
        let start = low << random.below(u64::from((high / low).ilog2()) + 1);
        let value = start + random.below(start);
        if value <= high && random.below(value) < start {
            let unit = 10_u64.pow(value.ilog10().saturating_sub(1));
            return (value - value % unit).max(low);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The standard deviation of each count is at most 50.
    #[test]
    fn half_of_the_draws_are_below_the_geometric_mean() {
        let mut random = Stream::named(Seed(1), "test");
        for (low, mean, high) in [(100, 140, 196), (100, 150, 225), (1_000, 30_000, 900_000)] {
            let draws = Vec::from_iter((0..10_000).map(|_| logarithmic(&mut random, low, high)));
            assert!(draws.iter().all(|it| (low..=high).contains(it)));
            let below = draws.iter().filter(|it| **it < mean).count();
            assert!(below.abs_diff(5_000) < 250, "{below} are below {mean}");
        }
    }
}
