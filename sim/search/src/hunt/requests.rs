//! Draws the requests of a run, and tries a refused one at the next node.
//!
//! Only one node of a cluster may be able to serve a request. A real client looks for that node, and
//! a hunt that did not would spend most of its requests on the code that refuses them.

use std::collections::BTreeMap;

use seedbed_sim::{Distribution, Instant, NodeId, Process, RequestId, Span, Stream};

use super::Hunt;
use super::run::{EVENTS_MAX, Input, Setup};
use crate::strategy::Version;

/// The name of the random stream from which all requests of a run are generated.
pub(super) const REQUESTS: &str = "hunt/requests";

/// The time that a client takes to learn of a refusal and to reach the next node.
pub(super) const RETRY_AFTER: Span = Span::from_millis(2);

/// The source of one run's requests.
#[derive(Clone)]
pub(super) struct Load {
    /// The nodes that get requests: the clients if there are any, or else all nodes.
    receivers: Vec<NodeId>,
    random: Stream,
    count: u64,
    /// The number of further nodes at which a refused request is tried.
    retries: usize,
    /// The requests that may be tried again, by their numbers, and the numbers of those submitted.
    attempts: BTreeMap<u64, Attempt>,
    numbers: BTreeMap<RequestId, u64>,
}

#[derive(Clone)]
struct Attempt {
    node: NodeId,
    /// The random stream as it was before the request was generated.
    random: Stream,
    retries_left: usize,
}

impl Load {
    pub(super) fn new(setup: Setup, receivers: Vec<NodeId>) -> Self {
        // Retries cost events and make the nodes' logs differ, which hides other bugs.
        let does_retry = setup.version == Version::CURRENT
            && Stream::named(setup.seed, "hunt/retries").below(4) == 0;
        Self {
            retries: if does_retry { receivers.len() - 1 } else { 0 },
            receivers,
            random: Stream::named(setup.seed, REQUESTS),
            count: 0,
            attempts: BTreeMap::new(),
            numbers: BTreeMap::new(),
        }
    }

    /// Returns requests at random times before `end`, which are `gap` apart on average.
    pub(super) fn planned<P: Process>(
        &mut self,
        hunt: &Hunt<P>,
        gap: Span,
        end: Instant,
    ) -> Vec<Input<P>> {
        let gaps =
            Distribution::exponential(gap.min(Distribution::MAX)).expect("it is within the limit");
        // A gap that is longer than a distribution allows is a multiple of one that it does.
        let factor = (gap.as_nanos() / Distribution::MAX.as_nanos()).max(1);
        let (mut at, mut requests) = (Instant::ZERO, Vec::new());
        while hunt.requests.is_some() && self.count < EVENTS_MAX {
            let micros = 1 + self.random.sample(&gaps).as_nanos() / 1_000;
            at += Span::from_micros(micros).saturating_mul(factor);
            if at >= end {
                break;
            }
            let node = *self.random.pick(&self.receivers).expect("a hunt has nodes");
            requests.extend(self.fresh(hunt, at, node));
        }
        requests
    }

    /// Returns a request for `node`, or for any client if there are clients.
    pub(super) fn cued<P: Process>(
        &mut self,
        hunt: &Hunt<P>,
        at: Instant,
        node: NodeId,
    ) -> Option<Input<P>> {
        let client = self.random.pick(&hunt.clients).copied();
        self.fresh(hunt, at, client.unwrap_or(node))
    }

    fn fresh<P: Process>(&mut self, hunt: &Hunt<P>, at: Instant, node: NodeId) -> Option<Input<P>> {
        let attempt = Attempt {
            node,
            random: self.random.clone(),
            retries_left: self.retries,
        };
        let (input, after) = self.generate(hunt, at, attempt)?;
        self.random = after;
        Some(input)
    }

    pub(super) fn submitted(&mut self, id: RequestId, number: u64) {
        if self.attempts.contains_key(&number) {
            self.numbers.insert(id, number);
        }
    }

    /// Returns the next attempt at a refused request, unless every node has had one. It has the same
    /// random numbers but a new number, because an invariant may rely on unique values.
    pub(super) fn retry<P: Process>(
        &mut self,
        hunt: &Hunt<P>,
        at: Instant,
        refused: RequestId,
    ) -> Option<Input<P>> {
        let mut attempt = self.attempts.remove(&self.numbers.remove(&refused)?)?;
        let last = self.receivers.iter().position(|node| *node == attempt.node);
        let next = last.expect("only receivers get requests") + 1;
        attempt.node = self.receivers[next % self.receivers.len()];
        attempt.retries_left -= 1;
        let (input, _) = self.generate(hunt, at, attempt)?;
        Some(input)
    }

    /// Returns the request of an attempt, and the random stream after its draws.
    fn generate<P: Process>(
        &mut self,
        hunt: &Hunt<P>,
        at: Instant,
        attempt: Attempt,
    ) -> Option<(Input<P>, Stream)> {
        let generate = hunt.requests.as_ref()?;
        self.count += 1;
        let mut random = attempt.random.clone();
        let input = Input::Request {
            at,
            node: attempt.node,
            number: self.count,
            draw: random.drawn(),
            request: generate(&mut random, self.count),
        };
        if attempt.retries_left > 0 {
            self.attempts.insert(self.count, attempt);
        }
        Some((input, random))
    }
}
