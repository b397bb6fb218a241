//! Forced edges, which record that one update must have been arbitrated before another.

use seedbed_ordered::{SortSlice, SortedMap};
use seedbed_text::text;

use crate::checkers::Witness;
use crate::checkers::acts::{ActId, Acts, Graph, Source, Why};
use crate::checkers::causal::order::{cycle_witness, pattern_witness, thin_air_read};
use crate::checkers::story::{object, quote, quote_option, quote_update, their_own, user};
use crate::history::History;

use super::{shown, source};

/// A collector for the edges that reads force.
pub(super) struct Forced<'a> {
    history: &'a History,
    acts: &'a Acts,
    guarantee: &'static str,
    graph: Graph,
    /// The violations that were found without needing a cycle.
    found: Vec<Witness>,
    /// The number of forced edges.
    edges: u64,
}

/// A sequence of updates, any prefix of which can be referred to as a single node.
#[derive(Clone, Debug)]
pub(super) struct Prefix {
    of: PrefixOrigin,
    updates: Vec<ActId>,
    /// For each update, the operation that makes it visible. This is either the update itself or
    /// the read that returned it.
    by: Vec<ActId>,
    /// The auxiliary nodes created so far. The node at each index stands for all updates up to that
    /// index.
    knots: Vec<ActId>,
    /// Maps an update in the sequence to the length of the prefix that has already been ordered
    /// before that update.
    covered: SortedMap<ActId, usize>,
}

/// The origin of the updates in a prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PrefixOrigin {
    /// The updates that a session wrote, each listed once, in order of invocation.
    Written,
    /// The updates that a session read. Reading one update, then another, and then the first again
    /// implies a cycle.
    Read,
}

impl Prefix {
    /// Creates an empty prefix.
    pub(super) const fn new(of: PrefixOrigin) -> Self {
        Self {
            of,
            updates: Vec::new(),
            by: Vec::new(),
            knots: Vec::new(),
            covered: SortedMap::new(),
        }
    }

    /// Returns the position of an update among the first `len` updates that the session wrote.
    fn place_of(&self, len: usize, update: ActId) -> Option<usize> {
        let place = self.updates[..len].partition_point(|&it| it < update);
        let is_there =
            self.of == PrefixOrigin::Written && self.updates[..len].get(place) == Some(&update);
        is_there.then_some(place)
    }

    /// Adds an update that the operation `by` makes visible. `by` is either the update itself or a
    /// read that returned it.
    pub(super) fn push(&mut self, update: ActId, by: ActId) {
        if self.updates.last() != Some(&update) {
            self.updates.push(update);
            self.by.push(by);
        }
    }

    /// Returns the number of updates.
    pub(super) fn len(&self) -> usize {
        self.updates.len()
    }

    /// Returns the last of the first `len` updates.
    pub(super) fn last(&self, len: usize) -> Option<ActId> {
        self.updates[..len].last().copied()
    }
}

/// Returns a list's elements, sorted for binary search.
pub(super) fn in_order(list: &[ActId]) -> Vec<ActId> {
    let mut list = list.to_vec();
    list.sort_unstable();
    list
}

impl<'a> Forced<'a> {
    pub(super) fn new(history: &'a History, acts: &'a Acts, guarantee: &'static str) -> Self {
        let mut forced = Self {
            history,
            acts,
            guarantee,
            graph: Graph::new(&Acts::default(), |_| true),
            found: Vec::new(),
            edges: 0,
        };
        for _ in &acts.all {
            forced.graph.knot();
        }
        forced.found.extend(thin_air_read(history, acts, guarantee));
        forced
    }

    /// Records that `earlier` precedes `later`, with the reason.
    pub(super) fn edge(&mut self, earlier: ActId, later: ActId, why: Why) {
        self.graph.add(earlier, later, why);
        self.edges += 1;
    }

    /// Adds the edges that a read of a list reveals directly, between its consecutive elements.
    pub(super) fn list(&mut self, read: ActId) {
        let acts = self.acts;
        if let Some(Source::List(list)) = source(&acts.all[read]) {
            for pair in acts.lists[list].windows(2) {
                self.edge(pair[0], pair[1], Why::Known(read));
            }
        }
    }

    /// Records that the first `len` updates of a prefix were visible to a read of their key. Each
    /// of these updates must equal or precede the update that the read returned, or must appear in
    /// the list that the read returned.
    pub(super) fn visible(&mut self, prefix: &mut Prefix, len: usize, read: ActId) {
        let Some(last) = prefix.last(len) else {
            return;
        };
        match source(&self.acts.all[read]) {
            Some(Source::Initial) => self.missed(last, prefix.by[len - 1], read),
            Some(Source::Write(returned)) if last == returned => {
                self.tie(prefix, len - 1, returned, read);
            }
            Some(Source::Write(returned)) => self.raise(prefix, len, returned, read),
            Some(Source::List(_)) => {
                let list = in_order(shown(self.acts, read));
                let is_missing = |it: &ActId| list.binary_search(it).is_err();
                let missing = prefix.updates[..len].iter().position(is_missing);
                if let Some(missing) = missing {
                    self.missed(prefix.updates[missing], prefix.by[missing], read);
                }
            }
            Some(Source::Nobody | Source::Open) | None => {}
        }
    }

    /// Records that the first `len` updates of a prefix all precede `later`.
    pub(super) fn all_before(&mut self, prefix: &mut Prefix, len: usize, later: ActId, why: Why) {
        if len > 0 {
            let knot = self.knot(prefix, len - 1);
            self.edge(knot, later, why);
        }
    }

    /// Returns the witnesses, including one for a cycle if there is one, and the number of states
    /// examined.
    pub(super) fn judge(self) -> (Vec<Witness>, u64) {
        let Self {
            history,
            acts,
            guarantee,
            graph,
            mut found,
            edges,
        } = self;
        if let Err(cycle) = graph.order() {
            let circle = "no single order of the updates fits";
            found.push(cycle_witness(history, acts, &cycle, circle, guarantee));
        }
        found.order_by_key(|witness| witness.operations.last().copied());
        (found, acts.all.len() as u64 + edges)
    }

    /// Orders the first `len` updates before `returned`, which is at position `len` or later in the
    /// prefix.
    fn tie(&mut self, prefix: &mut Prefix, len: usize, returned: ActId, read: ActId) {
        let covered = prefix.covered.entry(returned).or_insert(0);
        if len > *covered {
            *covered = len;
            self.all_before(prefix, len, returned, Why::Known(read));
        }
    }

    fn raise(&mut self, prefix: &mut Prefix, len: usize, returned: ActId, read: ActId) {
        let place = prefix.place_of(len, returned);
        let Some(place) = place else {
            self.tie(prefix, len, returned, read);
            return;
        };
        self.tie(prefix, place, returned, read);
        let covered = prefix.covered.get(&returned).copied().unwrap_or(0);
        for index in covered.max(place + 1)..len {
            self.edge(prefix.updates[index], returned, Why::Known(read));
        }
        prefix.covered.insert(returned, covered.max(len));
    }

    /// Records that a read missed an update that should have been visible because of `by`, an
    /// operation in the same session.
    pub(super) fn missed(&mut self, update: ActId, by: ActId, read: ActId) {
        let (history, acts) = (self.history, self.acts);
        let operation = |act: ActId| history.operation(acts.all[act].operation);
        let (reader, writer) = (operation(read), operation(update));
        let what = match writer.written() {
            _ if matches!(source(&acts.all[read]), Some(Source::List(_))) => quote_update(writer),
            Some(value) => quote(value),
            None => quote_update(writer),
        };
        let (summary, reason) = if by != update {
            (
                text!(" after seeing {what}"),
                text!("the session had already seen {what}, so it had to stay visible"),
            )
        } else if writer.session == reader.session {
            (
                text!(", despite {}", their_own(writer)),
                text!(
                    "{} came from the same session and ended before the read began, so it had to be visible",
                    quote_update(writer)
                ),
            )
        } else {
            (
                text!(", missing {}", quote_update(writer)),
                text!("{} had to be visible by then", quote_update(writer)),
            )
        };
        let got = text!(
            "{} read {} and got {}",
            user(reader),
            object(reader),
            quote_option(reader.returned())
        );
        let why = text!("{reason}, but the read shows neither it nor anything newer");
        let pattern = pattern_witness(history, acts, &[update, by, read], &why, self.guarantee);
        let summary = text!("{got}{summary}");
        self.found.push(Witness::new(
            history,
            pattern.operations,
            pattern.at,
            summary,
            pattern.story,
        ));
    }

    /// Returns the auxiliary node that stands for all updates up to `index`, creating it if
    /// necessary.
    fn knot(&mut self, prefix: &mut Prefix, index: usize) -> ActId {
        for next in prefix.knots.len()..=index {
            let knot = self.graph.knot();
            self.graph.add(prefix.updates[next], knot, Why::Knot);
            if let Some(&before) = prefix.knots.last() {
                self.graph.add(before, knot, Why::Knot);
            }
            prefix.knots.push(knot);
        }
        prefix.knots[index]
    }
}
