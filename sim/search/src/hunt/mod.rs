//! The test runner, which hunts for bugs at one seed after another.
//!
//! ```text
//!   saved failures, then seeds 1, 2, … ─► run ─► passes ─► … until the events are spent ─► Summary
//!                                          └───► fails ─► run again ─► shrink ─► save ───► Failure
//! ```

mod causes;
mod determinism;
mod harness;
mod log;
mod real_time;
mod renames;
mod replay;
mod report;
mod requests;
mod run;
mod saved;
mod script;
mod search;
mod shrink;
mod timers;
mod trace_file;
mod watcher;

use seedbed_sim::{
    Distribution, Invariant, Kind, LinkKind, LinkSpec, NodeId, Process, Span, Stream,
};

pub use self::report::{Failure, Summary};
use self::search::Seeds;
use crate::Hazard;

type Requests<P> = dyn Fn(&mut Stream, u64) -> <P as Process>::Request;
type Tuning<P> = dyn Fn(&mut Stream, &mut Vec<<P as Process>::Config>);

/// A random search for bugs. Describe the system, and call [`run`](Self::run) in a `#[test]`.
///
/// Each seed has its own faults, network, disks and load. A run fails if an invariant is violated,
/// if a node panics or halts, or if messages flood the network.
///
/// Its strategy is that of `seedbed sweep --hunt`.
#[must_use = "a hunt does nothing until it is run"]
pub struct Hunt<P: Process> {
    configs: Vec<P::Config>,
    clients: Vec<NodeId>,
    requests: Option<Box<Requests<P>>>,
    tuning: Option<Box<Tuning<P>>>,
    invariants: Vec<Invariant<P>>,
    hazards: Vec<Hazard>,
    /// The hazards that the test asks for by name.
    named_hazards: Vec<Hazard>,
    link: LinkSpec,
    duration: Span,
    settle: Option<Span>,
    events: u64,
    first_seed: u64,
    shrinking_events: u64,
    expected_kinds: Vec<&'static str>,
    ignored_timers: Vec<&'static str>,
    real_time: Span,
    can_clone: bool,
    poll: Option<Kind>,
}

impl<P: Process> Hunt<P> {
    /// Prepares a hunt on nodes with these configurations. The nodes are named `n0`, `n1` and so on.
    pub fn new(configs: impl IntoIterator<Item = P::Config>) -> Self {
        let delay = Distribution::uniform(Span::from_millis(1), Span::from_millis(2));
        Self {
            configs: configs.into_iter().collect(),
            clients: Vec::new(),
            requests: None,
            tuning: None,
            invariants: Vec::new(),
            hazards: Vec::from_iter(
                Hazard::ALL
                    .iter()
                    .copied()
                    .filter(|it| !Hazard::OPTIONAL.contains(it)),
            ),
            named_hazards: Vec::new(),
            link: LinkSpec::datagram(delay.expect("it is a valid range")),
            duration: Span::from_secs(10),
            settle: None,
            events: 1_000_000,
            first_seed: 1,
            shrinking_events: 3_000_000,
            expected_kinds: Vec::new(),
            ignored_timers: Vec::new(),
            real_time: Span::ZERO,
            can_clone: true,
            poll: None,
        }
    }

    /// Submits requests to random nodes, between 20 and 500 in a run, and bursts of them after notes. `generate` gets the request's
    /// number, from 1, which can serve as a unique value.
    ///
    /// In a quarter of the seeds, a request that [fails](seedbed_sim::Outcome::Fail)
    /// is generated again for the next node, with the same random numbers and a new number.
    pub fn requests<R: Into<P::Request>>(
        mut self,
        generate: impl Fn(&mut Stream, u64) -> R + 'static,
    ) -> Self {
        self.requests = Some(Box::new(move |random, number| {
            generate(random, number).into()
        }));
        self
    }

    /// Marks nodes as clients. Only they get requests, and only their messages have faults.
    pub fn clients(mut self, clients: impl IntoIterator<Item = NodeId>) -> Self {
        self.clients.extend(clients);
        self
    }

    /// Adds an invariant.
    pub fn invariant(mut self, invariant: Invariant<P>) -> Self {
        self.invariants.push(invariant);
        self
    }

    /// Changes the configurations for each seed. Vary batch sizes, timeouts and the number of nodes,
    /// because many bugs need an unusual value.
    pub fn vary(mut self, tune: impl Fn(&mut Stream, &mut Vec<P::Config>) + 'static) -> Self {
        self.tuning = Some(Box::new(tune));
        self
    }

    /// Adds a class of faults. All are on by default, except the [optional](Hazard::OPTIONAL) ones.
    pub fn with(mut self, hazard: Hazard) -> Self {
        self.hazards.push(hazard);
        self.named_hazards.push(hazard);
        self
    }

    /// Removes a class of faults that the program does not claim to tolerate.
    pub fn without(mut self, hazard: Hazard) -> Self {
        self.hazards.retain(|it| *it != hazard);
        self
    }

    /// Uses connections instead of datagrams. Messages then keep their order and never arrive twice,
    /// but can still be lost.
    pub fn connections(mut self) -> Self {
        self.link.kind = LinkKind::Fifo;
        self.without(Hazard::Duplicates)
    }

    /// Sets the time for which each run has faults. The default of 10 s suits timeouts of a few
    /// hundred milliseconds. A longer run also has longer faults. Some
    /// seeds get a further, longer run if the program sets longer timers.
    ///
    /// # Panics
    /// Panics if the duration is less than a millisecond.
    #[track_caller]
    pub fn duration(mut self, duration: Span) -> Self {
        assert!(
            duration >= Span::from_millis(1),
            "expected a duration of at least 1 ms, but found {duration}"
        );
        self.duration = duration;
        self
    }

    /// Sets the time without faults at the end of each run. Requests go on for the first half of
    /// it. The default is a tenth of the duration, or as long as the duration if an invariant is
    /// checked [at the end](Invariant::at_end). Most runs then stop as soon as such checks hold.
    pub fn settle(mut self, settle: Span) -> Self {
        self.settle = Some(settle);
        self
    }

    /// Sets the number of events after which no further seed starts. The default is a million.
    pub fn events(mut self, events: u64) -> Self {
        self.events = events;
        self
    }

    /// Sets the first seed. The default is 1.
    pub fn first_seed(mut self, seed: u64) -> Self {
        self.first_seed = seed;
        self
    }

    /// Sets the number of events that shrinking may use. The default is three million. Before that, a
    /// third as many go into looking for a seed that fails sooner. Here the polls of an async node
    /// count as events.
    pub fn shrinking_events(mut self, events: u64) -> Self {
        self.shrinking_events = events;
        self
    }

    /// Names kinds of message or note that must occur, or else the hunt is undecided.
    pub fn must_reach(mut self, kinds: &[&'static str]) -> Self {
        self.expected_kinds.extend(kinds);
        self
    }

    /// Names kinds of timer that need not fire. Otherwise runs are lengthened to fit each kind, and
    /// the hunt is undecided if one is out of reach.
    pub fn ignore_timers(mut self, kinds: &[&'static str]) -> Self {
        self.ignored_timers.extend(kinds);
        self
    }

    /// Repeats the first `span` of a few runs in real time, which reveals a node that reads a real
    /// clock. A hunt that passes then takes up to that long, however few events it has. The default
    /// is 10 s for async nodes, and zero for others.
    pub fn real_time(mut self, span: Span) -> Self {
        self.real_time = span;
        self
    }

    /// Names a kind of timer that only polls. It does not count towards [`events`](Self::events), and
    /// reports omit it unless it has an effect.
    #[doc(hidden)]
    pub fn polling(mut self, kind: Kind) -> Self {
        self.poll = Some(kind);
        self
    }

    /// Says that the nodes cannot be cloned.
    #[doc(hidden)]
    pub fn without_clones(mut self) -> Self {
        self.can_clone = false;
        self
    }

    /// Hunts like [`run`](Self::run), but prints nothing and uses no file or environment variable.
    /// A summary with [`gaps`](Summary::gaps) is not a pass.
    ///
    /// # Errors
    /// Returns the first failure.
    pub fn find(&self) -> Result<Summary, Box<Failure>> {
        let seeds = Seeds {
            first: self.first_seed,
            step: 1,
            may_go_on: &|events| events < self.events,
            announce: &|_, _| (),
        };
        self.search(&[], &seeds)
    }
}
