//! The bands, lines and roles of real servers, whose state and messages Seedbed cannot decode.
//!
//! The family reads each server in replays of its own. Where that is impossible, a band shows what
//! its node has told clients, and is marked as inferred.

use seedbed_base::inspect::StoredValue;
use seedbed_base::kv::Content;
use seedbed_checkers::history::{Function, Operation, Value};
use seedbed_cluster::recorder::{Reading, ReadingScope, RunContext, keep_elements};
use seedbed_file::family::{Access, Harness, ServerRole};
use seedbed_file::trace::{TraceEvent, What};
use seedbed_ordered::SortSlice;
use seedbed_sim::{EventId, NodeId};
use seedbed_view::view::marks::Sign;
use seedbed_view::view::values::{Datum, Landing, Line, Period, PeriodKind, Remark, When};

use super::bands::{Band, Knowledge, State};
use super::scope::Scope;
use super::{Builder, when};
use crate::core::Core;
use crate::evidence::Recording;

/// The servers of a finished run.
pub(super) struct Servers<'a> {
    run: &'a Recording<'a>,
    harness: &'a dyn Harness,
    /// The elements of a set that the story is about.
    elements: Vec<Value>,
    readings: Vec<Reading>,
    start: When,
}

/// Returns the harness of a run, if its nodes are real servers.
pub(super) fn harness<'a>(run: &Recording<'a>) -> Option<&'a dyn Harness> {
    (run.scenario.family().harness()).filter(|harness| harness.has_servers())
}

impl<'a> Servers<'a> {
    /// Reads the servers before the story, after each of its replies, and at its end.
    pub(super) fn read(
        run: &'a Recording<'a>,
        (core, context): (&Core, RunContext<'_>),
        scope: &Scope<'_>,
    ) -> Option<Self> {
        let (harness, first) = (harness(run)?, scope.operations.first()?.invoked_by);
        let element = |operation: &&Operation| match &operation.function {
            Function::Insert(element) => Some(element.clone()),
            _ => None,
        };
        let elements = Vec::from_iter(scope.operations.iter().filter_map(element));
        let replies = scope
            .operations
            .iter()
            .map(|operation| run.reply(operation).event);
        let mut moments = Vec::from_iter(replies.chain([first, scope.last]));
        moments.order();
        let wanted = ReadingScope {
            keys: &scope.keys,
            elements: &elements,
            moments: &moments,
        };
        Some(Self {
            run,
            harness,
            readings: core.cluster.readings(context, &wanted),
            elements,
            start: match scope.first {
                EventId(1) => When::START,
                _ => when(run.event(EventId(first.0 - 1))),
            },
        })
    }

    /// Returns a band for each key on each server.
    pub(super) fn bands(&self, scope: &Scope<'_>) -> Vec<Band> {
        let mut nodes = Vec::from_iter(self.run.scenario.node_ids());
        nodes.retain(|node| self.run.is_replica(*node));
        // Transactions go only to a primary, so the other servers have no part in their story.
        let has_led = |node: &NodeId| {
            (self.of(*node)).any(|reading| reading.role.iter().any(|role| role.leads))
        };
        if scope.operations.iter().all(|it| it.executes()) && nodes.iter().any(has_led) {
            nodes.retain(has_led);
        }
        let mut bands = Vec::new();
        for node in nodes {
            let has_answered = self.of(node).any(|reading| reading.values.is_some());
            for (index, key) in scope.keys.iter().enumerate() {
                let mut states = if has_answered {
                    self.read_states(node, index)
                } else {
                    self.inferred_states(node, key, scope)
                };
                states.dedup_by(|later, earlier| {
                    (&later.value, later.knowledge) == (&earlier.value, earlier.knowledge)
                });
                states[0].when = self.start;
                bands.push(Band::of_states(node, key.clone(), states));
            }
        }
        bands
    }

    fn of(&self, node: NodeId) -> impl Iterator<Item = &Reading> {
        self.readings
            .iter()
            .filter(move |reading| reading.node == node)
    }

    /// Returns the first event of the handler after which a reading was taken.
    fn handler(&self, reading: &Reading) -> TraceEvent {
        let mut earlier = self.run.between(EventId(1), reading.event);
        let handler = earlier.rfind(|event| event.node == reading.node && event.took().is_some());
        handler.expect("a server has started")
    }

    fn read_states(&self, node: NodeId, key_index: usize) -> Vec<State> {
        let state_of = |reading: &Reading| {
            let when = when(self.handler(reading));
            match &reading.values {
                Some(values) => state(when, values[key_index].clone(), Knowledge::Read),
                None => state(when, None, Knowledge::Unknown),
            }
        };
        self.of(node).map(state_of).collect()
    }

    /// Returns what a node's answers to clients suggest about a key.
    fn inferred_states(&self, node: NodeId, key: &str, scope: &Scope<'_>) -> Vec<State> {
        let mut answers = Vec::new();
        for operation in self.run.history.operations() {
            if let Some(answer) = self.run.answer(operation)
                && answer.node == node
                && answer.event <= scope.last
            {
                let accesses = self.harness.accesses(operation).into_iter();
                let own = accesses.filter(|access| access.key == key);
                answers.extend(own.map(|access| (when(answer), &operation.function, access)));
            }
        }
        answers.order_by_key(|(when, ..)| *when);
        let mut states = vec![state(self.start, None, Knowledge::Unknown)];
        for (when, function, access) in answers {
            let previous = states.last().and_then(|state| state.value.as_ref());
            let value = match (function, access.value) {
                (Function::Insert(_) | Function::Execute(_), Some(added)) if access.is_write => {
                    let before = previous.and_then(Value::as_list).unwrap_or_default();
                    Some(Value::List([before, &[added]].concat().into()))
                }
                (_, value) => value,
            };
            // The answers before the story give only its first value.
            if when <= self.start {
                states.clear();
            }
            let value = value.map(|value| self.in_story(value));
            states.push(state(when, value, Knowledge::Inferred));
        }
        states
    }

    /// Leaves out the elements of a set that the story is not about.
    pub(super) fn in_story(&self, value: Value) -> Value {
        keep_elements(value, &self.elements)
    }

    fn leads(&self, node: NodeId, event: EventId) -> bool {
        let earlier = self.of(node).take_while(|reading| reading.event <= event);
        let role = earlier.filter_map(|reading| reading.role.as_ref()).last();
        role.is_some_and(|role| role.leads)
    }

    /// Returns the label of a transaction, which has the results of its reads.
    pub(super) fn transaction_words(&self, transaction: &Operation) -> String {
        let words = |Access {
                         key,
                         is_write,
                         value,
                     }| match value {
            Some(value) if is_write => format!("adds {value} to {key}"),
            Some(value) => format!("reads {key} = {value}"),
            None if transaction.is_ok() => format!("finds {key} empty"),
            None => format!("reads {key}"),
        };
        Vec::from_iter(self.harness.accesses(transaction).into_iter().map(words)).join(", ")
    }
}

fn state(when: When, value: Option<Value>, knowledge: Knowledge) -> State {
    let bytes = |value: &Value| value.to_string().into();
    let stored = match &value {
        Some(Value::List(all)) => {
            StoredValue::Present(Content::Elements(all.iter().map(bytes).collect()))
        }
        Some(value) => StoredValue::Present(Content::Value(bytes(value))),
        None => StoredValue::Absent,
    };
    State {
        when,
        origin: EventId::OUTSIDE,
        stored,
        value,
        knowledge,
    }
}

/// Returns whether a state has a value, or has it as an element.
fn holds(state: &State, wanted: &Value) -> bool {
    let has =
        |value: &Value| value == wanted || value.as_list().is_some_and(|all| all.contains(wanted));
    state.value.as_ref().is_some_and(has)
}

impl Builder<'_> {
    /// Adds the roles of real servers, and the lines that their values and answers prove.
    pub(super) fn add_servers(&mut self, servers: &Servers<'_>) {
        for operation in self.scope.operations.clone() {
            for access in servers.harness.accesses(operation) {
                if access.is_write {
                    self.add_server_write(operation, &access);
                } else {
                    self.add_server_read(servers, operation, &access);
                }
            }
        }
        for lane in 0..self.bands.len() {
            for index in 1..self.bands[lane].states.len() {
                self.add_copy(lane, index);
            }
            if lane == 0 || self.bands[lane - 1].node != self.bands[lane].node {
                self.add_roles(servers, lane);
            }
        }
    }

    /// Draws a write to the band that showed it first, if one did before its reply.
    fn add_server_write(&mut self, write: &Operation, access: &Access) -> Option<()> {
        let (value, period) = (
            access.value.as_ref()?,
            write.invoked_by..self.run.reply(write).event,
        );
        let first_change = |(lane, band): (usize, &Band)| {
            let mut pairs = band.states.windows(2).filter(|_| band.key == access.key);
            let brings = |pair: &&[State]| {
                period.contains(&pair[1].when.event)
                    && !holds(&pair[0], value)
                    && holds(&pair[1], value)
            };
            Some((pairs.find(brings)?[1].when, lane))
        };
        let acknowledged = || {
            let answer = self.run.answer(write)?;
            Some((when(answer), self.band_of(answer.node, &access.key)?))
        };
        let changes = self.bands.iter().enumerate().filter_map(first_change);
        let (arrived, to) = changes.min().or_else(acknowledged)?;
        let after = self.bands[to].at(arrived.event);
        let mut carries = Datum::colourless(value.to_string());
        if holds(after, value) {
            carries.hue = self.data_of(&after.stored.clone())[0].hue;
        }
        self.add_request_line(write, (to, arrived), carries, Landing::Written);
        Some(())
    }

    /// Draws a read to the server that was asked. An adapter may have passed it on to a leader.
    fn add_server_read(
        &mut self,
        servers: &Servers<'_>,
        read: &Operation,
        access: &Access,
    ) -> Option<()> {
        let answer = self.run.answer(read)?;
        let own = self.band_of(answer.node, &access.key)?;
        let result = access.value.clone().map(|value| servers.in_story(value));
        // A band may have changed while the read was under way.
        let moment_with_result = |lane: usize| {
            let band = &self.bands[lane];
            let later = band.states.iter().find(|state| {
                (read.invoked_by..=answer.event).contains(&state.when.event)
                    && state.value != result
            });
            let had_it = band.at(read.invoked_by).value == result;
            // A transaction may read long before it commits.
            if had_it && read.executes() {
                return Some(when(self.run.event(read.invoked_by)));
            }
            let before_change = later
                .filter(|_| had_it)
                .map(|state| self.just_before(state.when));
            (band.at(answer.event).value == result)
                .then_some(when(answer))
                .or(before_change)
        };
        let leaders = (0..self.bands.len()).filter(|lane| {
            self.bands[*lane].key == access.key
                && servers.leads(self.bands[*lane].node, answer.event)
        });
        let mut candidates = [own].into_iter().chain(leaders);
        let found = candidates.find_map(|lane| Some((lane, moment_with_result(lane)?)));
        let hue = self.datum_of(result.as_ref()).hue;
        let carries = Datum {
            text: String::new(),
            hue,
        };
        self.add_request_line(
            read,
            found.unwrap_or((own, when(answer))),
            carries,
            Landing::Read,
        );
        Some(())
    }

    fn just_before(&self, change: When) -> When {
        when(self.run.event(EventId(change.event.0 - 1)))
    }

    fn add_request_line(
        &mut self,
        request: &Operation,
        (to, arrived): (usize, When),
        carries: Datum,
        landing: Landing,
    ) {
        let invocation = self.run.event(request.invoked_by);
        let from = self.actor(invocation.node);
        // A transaction's delay is spent at the server, so its line must not show a journey.
        let left = if request.executes() {
            arrived
        } else {
            when(invocation)
        };
        self.view.lines.push(Line {
            from,
            to,
            left,
            arrived,
            carries,
            landing,
        });
    }

    /// Draws the segment at which a band changed, if its sender had the new value.
    fn add_copy(&mut self, to: usize, index: usize) -> Option<()> {
        let (band, state) = (&self.bands[to], &self.bands[to].states[index]);
        let delivery = self.run.event(state.when.event);
        let (What::Deliver { from, .. }, Knowledge::Read) = (delivery.what, state.knowledge) else {
            return None;
        };
        let (send, from) = (
            self.run.event(delivery.cause),
            self.band_of(from, &band.key)?,
        );
        let sent = self.bands[from].at(send.event);
        let (arrived, stored) = (state.when, state.stored.clone());
        ((&sent.value, sent.knowledge) == (&state.value, Knowledge::Read)).then_some(())?;
        let carries = self.data_of(&stored).swap_remove(0);
        self.view.lines.push(Line {
            from,
            to,
            left: when(send),
            arrived,
            carries,
            landing: Landing::Written,
        });
        Some(())
    }

    /// Names a server's lanes after its first role, and writes each change along the first of them.
    fn add_roles(&mut self, servers: &Servers<'_>, lane: usize) {
        let node = self.bands[lane].node;
        let mut roles = Vec::new();
        for reading in servers.of(node) {
            let when = when(servers.handler(reading));
            roles.extend(reading.role.as_ref().map(|role| (when, role)));
            if !reading.is_start {
                let mark = Sign::Routine.mark("changed by now");
                self.view.remarks.push(Remark { lane, when, mark });
            }
        }
        roles.dedup_by_key(|(_, role)| *role);
        for (index, &(when, ServerRole { name, leads, .. })) in roles.iter().enumerate() {
            let words = format!("becomes {name}");
            if index == 0 {
                for own in Vec::from_iter(self.lanes_of(node)) {
                    self.view.lanes[own].name += &format!(" {name}");
                }
            } else if *leads {
                self.view.periods.push(Period {
                    lane,
                    from: when,
                    to: roles.get(index + 1).map(|(end, _)| *end),
                    kind: PeriodKind::Leads,
                    words,
                });
            } else {
                let mark = Sign::Routine.mark(words);
                self.view.remarks.push(Remark { lane, when, mark });
            }
        }
    }
}
