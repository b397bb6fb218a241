//! Online checkers for the visibility-based guarantees. They find the event at which each guarantee
//! is violated.
//!
//! The other checkers in this folder examine a whole history. This module gives a verdict on each
//! prefix, event by event. It uses the same forced edges, and maintains an [order](super::order)
//! incrementally as they arrive:
//!
//! ```text
//!   event          r: session s reads x and gets w
//!   forced         every update of x that the formula makes visible to r  ──ar──►  w
//!   violated       when an edge closes a cycle, or when nothing was returned although an update was visible
//! ```
//!
//! Online checking raises two questions.
//!
//! **Is a verdict final?** These guarantees ignore real time, so a later event may explain an
//! earlier one. A read that found nothing may have seen a delete that is issued only later, and a
//! read of a value that was never written may have seen a later write. The verdict on the shorter
//! history is then *withdrawn*. A cycle is permanent, since edges are never removed. Conversely,
//! the completion of another operation can create a violation, because a delete or a write that
//! fails no longer explains anything.
//!
//! **Which histories can be checked online?** Each read must identify a single update. This holds
//! for histories of registers in which each session performs one operation at a time and no value
//! is written twice. For these, the verdict on every prefix is exactly that of the whole-history
//! checker, and a test compares the two event by event. If a key with deletes was found empty, it
//! is unknown which delete was seen, so the checker still reports violations but cannot confirm
//! that the guarantee holds. For lists, compare-and-set, repeated values and concurrent operations
//! within a session, there is no verdict until the whole-history checker runs at the end. An online
//! verdict therefore never contradicts the final one.
//!
//! In such histories, only reads of values that were never written can violate `monotonic-writes`
//! and `writes-follow-reads`. See [the parent module](super).
//!
//! Each event costs one lookup, and each read also adds an edge. With `pram`, a read costs a lookup
//! and an edge per session. An edge that contradicts the current order requires a search between
//! its endpoints, which is abandoned if it grows too long. When a guarantee is violated, the
//! whole-history checker runs once to produce the proof.

use seedbed_text::{Text, text};

use crate::checkers::per_session::PerSession;
use crate::checkers::story::{object, user};
use crate::checkers::{
    Check, Finding, OnlineChecker, Question, Setting, Terms, Unclear, Witness, repeated,
};
use crate::history::pages::Pages;
use crate::history::{
    Function, History, HistoryEvent, KeyId, Operation, OperationId, Place, SessionId, Source,
};

use super::order::{Node, Order, Refused};
use super::writes_follow_reads as wfr;
use super::{monotonic_reads as mr, monotonic_writes as mw, pram as all, read_your_writes as ryw};

/// The maximum number of withdrawn violations, after which the online checker gives up.
const WITHDRAWN_MAX: u32 = 8;

/// The sentinel for a missing node.
const NONE: Node = Node::MAX;

pub(crate) fn read_your_writes(terms: &Terms) -> Option<Box<dyn OnlineChecker>> {
    Live::on(terms, "read-your-writes", ryw::check, Rule::Own)
}

pub(crate) fn monotonic_reads(terms: &Terms) -> Option<Box<dyn OnlineChecker>> {
    Live::on(terms, "monotonic-reads", mr::check, Rule::Seen)
}

pub(crate) fn monotonic_writes(terms: &Terms) -> Option<Box<dyn OnlineChecker>> {
    Live::on(terms, "monotonic-writes", mw::check, Rule::Nothing)
}

pub(crate) fn writes_follow_reads(terms: &Terms) -> Option<Box<dyn OnlineChecker>> {
    Live::on(terms, "writes-follow-reads", wfr::check, Rule::Nothing)
}

pub(crate) fn pram(terms: &Terms) -> Option<Box<dyn OnlineChecker>> {
    Live::on(terms, "pram", all::check, Rule::Prefixes)
}

/// The rule that determines which updates are visible to a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rule {
    /// The updates that the session wrote.
    Own,
    /// The updates that the session read.
    Seen,
    /// A prefix of each session's writes. This includes all of the reader's own writes, and other
    /// sessions' writes up to those that it has read.
    Prefixes,
    /// None of the visible updates matter for registers.
    Nothing,
}

/// The state of one online checker at one position in a history.
#[derive(Clone, Debug)]
struct Live {
    name: &'static str,
    check: Check,
    rule: Rule,
    /// The reason, if any, why no verdict can be given until the end of the run.
    unclear: Option<Text>,
    has_circle: bool,
    /// The reads that returned a value that was never written.
    from_nowhere: Vec<OperationId>,
    /// Whether a read returned the value of a rejected write.
    from_refused: bool,
    keys: Pages<Key>,
    /// The number of keys that have no deletes but were found empty by a read that had to see an
    /// update.
    missed: u32,
    /// The number of keys that have deletes and were found empty.
    ambiguous: u32,
    sessions: Pages<Session>,
    seen: PerSession<SessionKeyState>,
    /// The state of each update, indexed by operation number. Entries for other operations are
    /// unused.
    updates: Pages<Update>,
    order: Order,
    /// Whether a violation is currently reported.
    is_told: bool,
    has_withdrawn: bool,
    withdrawn: u32,
}

#[derive(Clone, Copy, Debug, Default)]
struct Key {
    /// The number of deletes that have not failed.
    deletes: u32,
    /// Whether a read found nothing.
    is_absent: bool,
    /// Whether a read found nothing although it had to see an update.
    is_missed: bool,
}

#[derive(Clone, Debug)]
struct Session {
    is_busy: bool,
    /// The session's last acknowledged update. The number of acknowledged updates is stored
    /// alongside it.
    last: Node,
    acknowledged: u32,
    /// The number of visible updates from each session. This is used only with the prefix rule.
    clock: std::sync::Arc<Vec<u32>>,
}

/// An update and its node in the order.
#[derive(Clone, Copy, Debug)]
struct Update {
    node: Node,
    /// The number of updates in the same session that were acknowledged before this one. `last` is
    /// the latest of them.
    before: u32,
    last: Node,
    /// The update's position among its session's acknowledged updates, starting at 1, or 0 while it
    /// is unacknowledged.
    number: u32,
    /// The same session's previous update to the key.
    earlier: Option<OperationId>,
    /// A node that stands for all of the same session's earlier updates to the key.
    knot: Node,
}

/// A session's reads and updates of one key.
#[derive(Clone, Debug)]
struct SessionKeyState {
    /// The session's last acknowledged update to the key. `knot` is a node that stands for all such
    /// updates.
    own: Option<OperationId>,
    knot: Node,
    /// The update that the session's last read of the key returned.
    read: Option<OperationId>,
    /// The updates that the session read before they were acknowledged.
    early: Vec<OperationId>,
}

impl Default for SessionKeyState {
    fn default() -> Self {
        Self {
            own: None,
            knot: NONE,
            read: None,
            early: Vec::new(),
        }
    }
}

impl OnlineChecker for Live {
    fn name(&self) -> &'static str {
        self.name
    }

    fn observe(&mut self, history: &History, place: Place, found: &mut Vec<Witness>) {
        self.has_withdrawn = false;
        if self.unclear.is_none() {
            self.look(history, place);
        }
        let has_fallen = self.unclear.is_none() && self.has_fallen();
        if has_fallen == self.is_told {
            return;
        }
        self.is_told = has_fallen;
        if has_fallen {
            match self.proof(history, place) {
                Some(witness) => found.push(witness),
                None => {
                    self.is_told = false;
                    self.give_up("only the whole history shows it");
                }
            }
            return;
        }
        self.has_withdrawn = true;
        self.withdrawn += 1;
        if self.withdrawn >= WITHDRAWN_MAX {
            self.give_up("too many apparent violations turned out to be legal");
        }
    }

    fn has_withdrawn(&self) -> bool {
        self.has_withdrawn
    }

    fn unclear(&self, _: &History) -> Option<Unclear> {
        if let Some(reason) = &self.unclear {
            return Some(Unclear::Altogether(text!(
                "{reason}; it is checked at the end"
            )));
        }
        (self.ambiguous > 0).then(|| {
            let reason = "a read that found nothing may have seen any delete; the end will tell";
            Unclear::WhetherItHolds(reason.into())
        })
    }

    fn clone_box(&self) -> Box<dyn OnlineChecker> {
        Box::new(self.clone())
    }
}

impl Live {
    /// Creates an online checker. Budgets apply only to the whole-history checker.
    fn on(
        terms: &Terms,
        name: &'static str,
        check: Check,
        rule: Rule,
    ) -> Option<Box<dyn OnlineChecker>> {
        let new = Self {
            name,
            check,
            rule,
            unclear: None,
            has_circle: false,
            from_nowhere: Vec::new(),
            from_refused: false,
            keys: Pages::default(),
            missed: 0,
            ambiguous: 0,
            sessions: Pages::default(),
            seen: PerSession::default(),
            updates: Pages::default(),
            order: Order::default(),
            is_told: false,
            has_withdrawn: false,
            withdrawn: 0,
        };
        terms
            .are_plain()
            .then(|| Box::new(new) as Box<dyn OnlineChecker>)
    }

    fn has_fallen(&self) -> bool {
        self.has_circle || self.from_refused || !self.from_nowhere.is_empty() || self.missed > 0
    }

    fn give_up(&mut self, reason: impl Into<Text>) {
        self.unclear = Some(reason.into());
    }

    /// Runs the whole-history checker on the history up to `place`, and returns its witness.
    fn proof(&self, history: &History, place: Place) -> Option<Witness> {
        let mut until = history.clone();
        until.cut(place.0 as usize + 1);
        let setting = Setting::default();
        let question = Question {
            history: &until,
            setting: &setting,
            finals: None,
            at: seedbed_sim::Instant::ZERO,
        };
        match (self.check)(&question).ok()?.finding {
            Finding::Violated { first, .. } => Some(*first),
            Finding::Holds | Finding::Undecided(_) => None,
        }
    }

    fn look(&mut self, history: &History, place: Place) {
        match history.event(place) {
            Some(HistoryEvent::Invoke(id)) => self.on_invoke(history, history.operation(id)),
            Some(HistoryEvent::Complete(id)) => self.on_complete(history, history.operation(id)),
            None => {}
        }
    }

    fn on_invoke(&mut self, history: &History, operation: &Operation) {
        let has_circle = self.has_circle;
        let session = self.session(operation.session);
        // A cycle is permanent, so there is no need to give up once one has been found.
        if session.is_busy && !has_circle {
            self.give_up(text!("{} does several things at once", user(operation)));
            return;
        }
        session.is_busy = true;
        let (before, last) = (session.acknowledged, session.last);
        match &operation.function {
            Function::Read => return,
            Function::Write(value) => {
                let is_late = |read: &OperationId| {
                    history.key_id(*read) == history.key_id(operation.id)
                        && history.operation(*read).returned() == Some(value)
                };
                // The history may already extend beyond this event, so give up only once the
                // repeated write has been reached.
                let repeated_write = history.first_repeated_write();
                if let Some(write) = repeated_write.filter(|&write| write <= operation.id) {
                    self.give_up(repeated(history, write));
                } else if self.from_nowhere.iter().any(is_late) {
                    self.give_up(text!(
                        "{} was read before anybody wrote it",
                        object(operation)
                    ));
                }
            }
            Function::Delete => self.on_key(history.key_id(operation.id), |key| key.deletes += 1),
            other => self.give_up(text!("{} is not a register operation", other.name())),
        }
        *self.update(operation.id) = Update {
            before,
            last,
            ..Update::NEW
        };
    }

    fn on_complete(&mut self, history: &History, operation: &Operation) {
        self.session(operation.session).is_busy = false;
        let key = history.key_id(operation.id);
        match (&operation.function, operation.is_ok()) {
            (Function::Read, true) => self.on_read(history, operation, key),
            (Function::Read, false) => {}
            (_, true) => self.on_acknowledged(operation, key),
            (Function::Delete, false) if operation.is_fail() => {
                self.on_key(key, |key| key.deletes -= 1);
            }
            (_, false) if operation.is_fail() => {
                self.from_refused |= self.update(operation.id).node != NONE;
            }
            (_, false) => {}
        }
    }

    fn on_read(&mut self, history: &History, operation: &Operation, key: KeyId) {
        match history.source(operation.id) {
            Some(Source::Absent) => {
                let is_missed = self.sees_something(operation.session, key);
                self.on_key(key, |key| {
                    key.is_absent = true;
                    key.is_missed |= is_missed;
                });
            }
            Some(Source::Write(write)) => {
                let had_ended = history.completed(write) < history.completed(operation.id);
                self.from_refused |= had_ended && history.operation(write).is_fail();
                self.make_node(write);
                self.force(operation.session, key, history.operation(write));
            }
            Some(Source::Nobody) => self.from_nowhere.push(operation.id),
            None => {}
        }
    }

    /// Creates the node for an update, once it has been acknowledged or read.
    fn make_node(&mut self, id: OperationId) -> Node {
        let Update { node, last, .. } = *self.update(id);
        if node != NONE {
            return node;
        }
        let node = self.order.node();
        self.update(id).node = node;
        if self.rule == Rule::Prefixes && last != NONE {
            self.edge(last, node);
        }
        node
    }

    fn on_acknowledged(&mut self, operation: &Operation, key: KeyId) {
        let node = self.make_node(operation.id);
        let session = self.session(operation.session);
        session.last = node;
        session.acknowledged += 1;
        let number = session.acknowledged;
        if !matches!(self.rule, Rule::Own | Rule::Prefixes) {
            return;
        }
        let seen = self.seen.entry(operation.session, key);
        let (earlier, before) = (seen.own.replace(operation.id), seen.knot);
        let update = self.update(operation.id);
        (update.number, update.earlier, update.knot) = (number, earlier, before);
        if self.rule == Rule::Own {
            let knot = self.order.node();
            self.edge(node, knot);
            if before != NONE {
                self.edge(before, knot);
            }
            self.seen.entry(operation.session, key).knot = knot;
        }
    }

    /// Returns whether any update to a key is visible to the session's next read.
    fn sees_something(&mut self, session: SessionId, key: KeyId) -> bool {
        match self.rule {
            Rule::Own => self
                .seen
                .get(session, key)
                .is_some_and(|it| it.own.is_some()),
            Rule::Seen => self
                .seen
                .get(session, key)
                .is_some_and(|it| it.read.is_some()),
            Rule::Prefixes => !self.visible(session, key).is_empty(),
            Rule::Nothing => false,
        }
    }

    /// Adds the edges forced by a read that returned `found`.
    fn force(&mut self, session: SessionId, key: KeyId, found: &Operation) {
        let node = self.update(found.id).node;
        match self.rule {
            Rule::Own => self.force_own(session, key, found),
            Rule::Seen => {
                let before = self.seen.entry(session, key).read.replace(found.id);
                if let Some(before) = before.filter(|&before| before != found.id) {
                    let before = self.update(before).node;
                    self.edge(before, node);
                }
            }
            Rule::Prefixes => {
                self.take_into_view(session, key, found);
                for visible in self.visible(session, key) {
                    if visible != node {
                        self.edge(visible, node);
                    }
                }
            }
            Rule::Nothing => {}
        }
    }

    /// Orders all of a session's updates to a key, other than `found` itself, before `found`.
    fn force_own(&mut self, session: SessionId, key: KeyId, found: &Operation) {
        let Some(SessionKeyState { own, knot, .. }) = self.seen.get(session, key).cloned() else {
            return;
        };
        let Update { node, number, .. } = *self.update(found.id);
        if found.session != session || number == 0 {
            if knot != NONE {
                self.edge(knot, node);
            }
            return;
        }
        // The read found the session's own update. Handle the earlier updates first, and then the
        // later ones.
        let before = self.update(found.id).knot;
        if before != NONE {
            self.edge(before, node);
        }
        let mut next = own;
        while let Some(id) = next.filter(|&id| id != found.id && !self.has_circle) {
            let Update {
                node: later,
                earlier,
                ..
            } = *self.update(id);
            self.edge(later, node);
            next = earlier;
        }
    }

    /// Makes `found` visible to the session, along with all earlier writes from the same writer.
    fn take_into_view(&mut self, session: SessionId, key: KeyId, found: &Operation) {
        let Update { before, number, .. } = *self.update(found.id);
        let of = found.session.0 as usize;
        let clock = std::sync::Arc::make_mut(&mut self.session(session).clock);
        if clock.len() <= of {
            clock.resize(of + 1, 0);
        }
        clock[of] = clock[of].max(before).max(number);
        if number == 0 {
            let early = &mut self.seen.entry(session, key).early;
            if !early.contains(&found.id) {
                early.push(found.id);
            }
        }
    }

    /// Returns each session's last visible update to a key, together with the updates that were
    /// read before they were acknowledged.
    fn visible(&mut self, session: SessionId, key: KeyId) -> Vec<Node> {
        let clock = std::sync::Arc::clone(&self.session(session).clock);
        let mut visible: Vec<Node> = Vec::new();
        let sessions = self
            .sessions
            .len()
            .min(clock.len().max(session.0 as usize + 1));
        for of in 0..sessions {
            let count = if of == session.0 as usize {
                u32::MAX
            } else {
                clock.get(of).copied().unwrap_or(0)
            };
            if count == 0 {
                continue;
            }
            let own = self.seen.get(SessionId(of as u32), key);
            let mut next = own.and_then(|seen| seen.own);
            while let Some(id) = next {
                let Update {
                    node,
                    number,
                    earlier,
                    ..
                } = *self.update(id);
                if number <= count {
                    visible.push(node);
                    break;
                }
                next = earlier;
            }
        }
        let early = self.seen.get(session, key).map(|seen| seen.early.clone());
        for id in early.unwrap_or_default() {
            visible.push(self.update(id).node);
        }
        visible
    }

    fn edge(&mut self, from: Node, to: Node) {
        if self.has_circle || self.unclear.is_some() {
            return;
        }
        match self.order.add(from, to) {
            Ok(()) => {}
            Err(Refused::Circle) => self.has_circle = true,
            Err(Refused::TooFar) => self.give_up("checking during the run would cost too much"),
        }
    }

    /// Updates the state of a key, keeping the counts of missed and ambiguous keys consistent.
    fn on_key(&mut self, key: KeyId, change: impl FnOnce(&mut Key)) {
        let index = key.0 as usize;
        self.keys.grow_to(index + 1, &Key::default());
        let key = self.keys.get_mut(index).expect("just grown to it");
        let before = *key;
        change(key);
        let now = *key;
        let count = |key: Key| {
            (
                u32::from(key.deletes == 0 && key.is_missed),
                u32::from(key.deletes > 0 && key.is_absent),
            )
        };
        let ((missed, ambiguous), (was_missed, was_ambiguous)) = (count(now), count(before));
        self.missed = self.missed + missed - was_missed;
        self.ambiguous = self.ambiguous + ambiguous - was_ambiguous;
    }

    fn session(&mut self, session: SessionId) -> &mut Session {
        let index = session.0 as usize;
        let new = Session {
            is_busy: false,
            last: NONE,
            acknowledged: 0,
            clock: std::sync::Arc::default(),
        };
        self.sessions.grow_to(index + 1, &new);
        self.sessions.get_mut(index).expect("just grown to it")
    }

    fn update(&mut self, id: OperationId) -> &mut Update {
        self.updates.grow_to(id.index() + 1, &Update::NEW);
        self.updates.get_mut(id.index()).expect("just grown to it")
    }
}

impl Update {
    const NEW: Self = Self {
        node: NONE,
        before: 0,
        last: NONE,
        number: 0,
        earlier: None,
        knot: NONE,
    };
}
