//! Explains the incidents of an outside program from its messages, since its state is unknown.
//!
//! Sends, deliveries, losses and crashes are facts. Their meaning to the program is inferred, and
//! each explanation says so.

use seedbed_checkers::checkers::story::shorten;
use seedbed_checkers::checkers::workloads::PROGRAM_ERROR;
use seedbed_checkers::history::{Function, Operation, Value};
use seedbed_experiments::PROGRESS;
use seedbed_file::family::Harness;
use seedbed_file::trace::{TraceEvent, What};
use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_session::evidence::missed_update;
use seedbed_sim::{EventId, Instant, NodeId, Span};
use seedbed_text::words::counted;
use seedbed_text::{Piece, Text, text};

use super::carriers::Carriers;
use super::narrative::{Narrative, time};

/// A timer that fires this soon after it was set continues the work of the handler that set it.
pub(super) const CONTINUATION_MAX: Span = Span::from_millis(5);

/// The most nodes whose logs an explanation quotes, apart from the node that answered.
const QUOTES_MAX: usize = 3;

/// The most timed steps that an explanation mentions.
const STEPS_MAX: usize = 2;

impl<'a> Narrative<'a> {
    pub(super) fn explain_program(&mut self, harness: &dyn Harness) {
        if self.violates(PROGRAM_ERROR) {
            self.fatal_input(harness);
            self.mention_steps(harness);
        } else if harness.has_servers() {
            // Their messages can have any encoding, so only reruns can tell which faults mattered.
            self.recent_losses(harness, None);
            // A lack of progress is placed at the first request, but it lasts for the whole run.
            let until = if self.violates(PROGRESS) {
                self.run.last.at
            } else {
                self.incident.at
            };
            let has_faults = self.mention_faults(Instant::ZERO, until, &|_| true);
            if !self.mention_steps(harness) && !has_faults {
                let text =
                    "No fault came before it, so the servers allow this in normal operation.";
                self.because(None, text.to_owned());
            }
        } else if self.follow_messages(harness) != Some(true) {
            self.recent_losses(harness, None);
        }
    }

    /// Returns whether the incident violates a check.
    pub(super) fn violates(&self, check: &str) -> bool {
        (self.incident.guarantees.iter()).any(|violated| *violated == check)
    }

    /// Mentions the last commands of timed steps before the incident. Returns whether there were any.
    fn mention_steps(&mut self, harness: &dyn Harness) -> bool {
        let notes = self.run.notes().into_iter();
        let earlier = notes.filter(|(event, _)| event.at <= self.incident.at);
        let steps = Vec::from_iter(
            earlier.filter_map(|(event, note)| Some((event, harness.step_words(note)?))),
        );
        for (event, words) in &steps[steps.len().saturating_sub(STEPS_MAX)..] {
            let name = self.name(event.node);
            self.because(
                Some(*event),
                text!("At {}, {name} {words}.", time(event.at)),
            );
            self.step_from_trace(*event);
        }
        !steps.is_empty()
    }

    /// Returns whether it has found a crash that spoiled a change to a file.
    fn follow_messages(&mut self, harness: &dyn Harness) -> Option<bool> {
        let (run, reader) = (self.run, self.subject()?);
        if run
            .history
            .operations()
            .any(|it| matches!(it.function, Function::Add(_)))
        {
            return self.wrong_sum(reader).map(|()| false);
        }
        let (update, reader) = self.missed_by(harness, reader)?;
        let value = harness.written_number(update)?;
        let answer = self.original_answer(reader)?;
        let carriers = Carriers::of(run, harness, update, answer)?;
        let accepted = *carriers.arrivals.values().min_by_key(|it| it.event)?;
        let (first, node) = (self.name(accepted.node), self.name(answer.node));
        let [request, question] = [update, reader].map(|it| shorten(&harness.to_statement(it)));
        let acknowledgement = self.original_answer(update);
        let acknowledged = acknowledgement.map_or(Text::new(), |it| {
            let who = if it.node == accepted.node {
                "it"
            } else {
                self.name(it.node)
            };
            text!(", which {who} acknowledged at {}", time(it.at))
        });
        let reached = Vec::from_iter(carriers.arrivals.keys().copied());
        let only = if reached.contains(&answer.node) {
            ""
        } else {
            "only "
        };
        self.because(
            Some(accepted),
            text!("{first} received `{request}`{acknowledged}."),
        );
        if let Some(send) = acknowledgement.filter(|it| it.node != accepted.node) {
            self.early_acknowledgement(send, &carriers, value);
        }
        self.because(
            None,
            text!(
                "When {node} answered `{question}` at {}, {value} had reached {only}{}.",
                time(answer.at),
                self.names(&reached)
            ),
        );
        self.step_from_trace(answer);
        self.step_from_trace(accepted);
        self.step_reply(reader);
        let is_statement = matches!(update.function, Function::Execute(_));
        if is_statement
            && self
                .overwrite(accepted.event, answer.event, Some(value))
                .is_some()
        {
            return Some(false);
        }
        let was_unsaved = self.as_mechanism(|this| {
            let mut was_unsaved = this.unsaved(harness, &carriers, acknowledgement, answer);
            if was_unsaved {
                this.step_invocation(update);
            } else if let Some(crash) = carriers.crashes.get(&answer.node) {
                was_unsaved = this.recent_losses(harness, Some(*crash));
                if !was_unsaved {
                    this.forgot(*crash, value);
                }
            } else if let Some(arrival) = carriers.arrivals.get(&answer.node) {
                this.ignored(*arrival, (acknowledgement, answer), value);
            } else {
                this.never_arrived(&carriers, answer.node, value);
                this.quote_holders(&carriers, run.reply(update), answer, value);
            }
            was_unsaved
        });
        self.step_reply(update);
        self.because(
            None,
            text!(
                "This is inferred from where the number {value} appears in messages. It may be \
                 wrong if the program encodes values, or uses that number for something else."
            ),
        );
        Some(was_unsaved)
    }

    /// Returns an update of the witness, and the operation that should have reflected it.
    fn missed_by(
        &self,
        harness: &dyn Harness,
        last: &'a Operation,
    ) -> Option<(&'a Operation, &'a Operation)> {
        let history = &self.run.history;
        let witness = || self.witness().iter().map(|id| history.operation(*id));
        let writes = |it: &&Operation| it.is_ok() && harness.written_number(it).is_some();
        if let Some(update) = missed_update(history, last, self.witness()) {
            return Some((update, last));
        }
        match &last.function {
            Function::CompareAndSet { expected, .. } => {
                let is_missed = |it: &&Operation| {
                    it.id != last.id
                        && harness.written_number(it) != expected.as_ref().and_then(Value::as_int)
                };
                Some((witness().filter(writes).rfind(is_missed)?, last))
            }
            Function::Execute(_) => {
                let update = witness().find(writes)?;
                Some((update, witness().find(|it| it.id != update.id)?))
            }
            _ => None,
        }
    }

    fn never_arrived(&mut self, carriers: &Carriers, node: NodeId, value: i64) {
        let name = self.name(node);
        let direct = Vec::from_iter(carriers.losses.iter().filter(|it| it.node == node));
        if let Some(first) = direct.first() {
            let subject = match direct.len() {
                1 => text!("The only message that carried {value} to {name} by then"),
                count => text!(
                    "All {count} messages that carried {value} to {name} by then were lost. The \
                     first"
                ),
            };
            let is_in_flight = carriers.late.is_some();
            self.lost(
                **first,
                &if is_in_flight {
                    text!("A message that carried {value} to {name}")
                } else {
                    subject
                },
            );
        } else if let Some(send) = carriers.first_sent.filter(|_| carriers.late.is_none()) {
            self.because(
                Some(send),
                text!(
                    "The first message that carried {value} to {name}, `{}` from {}, was sent \
                     only at {}. It had not arrived by the end of the run.",
                    send.about,
                    self.name(send.node),
                    time(send.at)
                ),
            );
            self.step_from_trace(send);
        } else if carriers.late.is_none() {
            self.because(
                None,
                text!("No node had sent {value} to {name}, and no later message brought it there."),
            );
            if let Some(loss) = carriers
                .losses
                .iter()
                .find(|it| !carriers.arrivals.contains_key(&it.node))
            {
                let relay = self.name(loss.node);
                self.lost(
                    *loss,
                    &text!(
                        "{relay} might have passed it on, but the message that carried it there"
                    ),
                );
            }
        }
        match carriers.late {
            Some(late) => {
                let send = self.run.event(late.cause);
                self.because(
                    Some(late),
                    text!(
                        "{value} reached {name} only at {}, in `{}` that {} sent at {}.",
                        time(late.at),
                        late.about,
                        self.name(send.node),
                        time(send.at)
                    ),
                );
                self.step_from_trace(late);
            }
            None if direct.is_empty() => {}
            None => self.because(None, text!("No later message brought {value} to {name}.")),
        }
        if let Some(crash) = carriers
            .crashes
            .values()
            .next()
            .filter(|_| carriers.late.is_none())
        {
            self.forgot(*crash, value);
        }
    }

    /// Completes a sentence about a lost message, and names the fault.
    fn lost(&mut self, drop: TraceEvent, subject: &Text) {
        let send = self.run.event(drop.cause);
        let text = text!(
            "{subject}, `{}` from {}, was lost at {}",
            send.about,
            self.name(send.node),
            time(drop.at)
        );
        self.explain_drop(drop, text);
    }

    fn forgot(&mut self, crash: TraceEvent, value: i64) {
        let name = self.name(crash.node);
        self.because(
            Some(crash),
            text!(
                "{name} crashed at {} after receiving {value}, and did not receive it again. It \
                 probably kept {value} only in memory.",
                time(crash.at)
            ),
        );
        self.step_from_trace(crash);
        self.mention_faults(crash.at, crash.at, &|it| it.from == crash.at);
    }

    fn ignored(
        &mut self,
        arrival: TraceEvent,
        (acknowledgement, answer): (Option<TraceEvent>, TraceEvent),
        value: i64,
    ) {
        let (run, from) = (self.run, self.run.event(arrival.cause).node);
        let (name, sender) = (self.name(arrival.node), self.name(from));
        let is_response = |it: &TraceEvent| {
            it.cause == arrival.event && matches!(it.what, What::Send { to, .. } if to == from)
        };
        let response = run.between(arrival.event, answer.event).find(is_response);
        let reaction = match response.filter(|_| run.scenario.client(from).is_none()) {
            Some(it) => text!(
                ", and answered `{}`. It had refused {value}, or had not applied it yet",
                it.about
            ),
            None => ". It had probably not applied it yet, or had discarded it".into(),
        };
        self.because(
            Some(arrival),
            text!(
                "{name} had received {value} at {}, in `{}` from {sender}{reaction}.",
                time(arrival.at),
                arrival.about
            ),
        );
        if acknowledgement.is_some_and(|it| it.event < arrival.event) {
            self.because(None, "The acknowledgement came before that copy arrived.");
        }
        self.step_from_trace(arrival);
        self.quote_log(
            arrival,
            answer,
            "Afterwards,",
            &|_| true,
            &mut SortedSet::new(),
        );
    }

    /// Quotes the first log line of the answering node after the acknowledgement, and of each node
    /// that had the value when it then heard from the answering node.
    fn quote_holders(
        &mut self,
        carriers: &Carriers,
        acknowledged: TraceEvent,
        answer: TraceEvent,
        value: i64,
    ) {
        let holders = carriers
            .arrivals
            .values()
            .filter(|it| carriers.has(it.node));
        let mut quoted = SortedSet::new();
        for arrival in holders.take(QUOTES_MAX) {
            let opening = text!("After it had received {value},");
            let is_from_answerer = |it: TraceEvent| matches!(it.what, What::Deliver { from, .. } if from == answer.node);
            self.quote_log(*arrival, answer, &opening, &is_from_answerer, &mut quoted);
        }
        if !quoted.is_empty() {
            let since = TraceEvent {
                node: answer.node,
                ..acknowledged
            };
            let opening = text!("While it lacked {value},");
            self.quote_log(since, answer, &opening, &|_| true, &mut quoted);
        }
    }

    /// Quotes the first line that the node of `since` logged in a matching handler before `until`.
    /// A line that is among those already `quoted` is not repeated.
    fn quote_log(
        &mut self,
        since: TraceEvent,
        until: TraceEvent,
        opening: impl Piece,
        matches: &dyn Fn(TraceEvent) -> bool,
        quoted: &mut SortedSet<String>,
    ) {
        let run = self.run;
        // Many libraries log each message, which explains nothing.
        let says_something = |text: &str| !text.contains(r#""type""#) && !text.ends_with(": ");
        let is_quotable = |it: &TraceEvent| {
            (it.node, it.what) == (since.node, What::Note)
                && it.cause > since.event
                && matches(run.event(it.cause))
                && says_something(&self.trace_text(*it))
        };
        let Some(note) = run.between(since.event, until.event).find(is_quotable) else {
            return;
        };
        let (handler, text) = (run.event(note.cause), self.trace_text(note));
        let line = text.splitn(3, ": ").last().unwrap_or_default();
        let trigger = match handler.what {
            What::Deliver { from, .. } => {
                text!(", on `{}` from {}", handler.about, self.name(from))
            }
            _ => Text::new(),
        };
        let (name, at) = (self.name(note.node), time(note.at));
        if !quoted.insert(line.to_owned()) {
            return;
        }
        self.because(
            Some(note),
            text!("{opening} {name} logged \"{line}\" at {at}{trigger}."),
        );
    }

    /// Looks for a group of additions whose sum is the error of a counter.
    fn wrong_sum(&mut self, read: &Operation) -> Option<()> {
        let (run, answer) = (self.run, self.run.answer(read)?);
        let amount = |it: &Operation| match it.function {
            Function::Add(amount) if it.is_ok() && it.invoked_at <= answer.at => i128::from(amount),
            _ => 0,
        };
        let additions = Vec::from_iter(run.history.operations().filter(|it| amount(it) != 0));
        let sum = |all: &[&Operation]| all.iter().map(|it| amount(it)).sum::<i128>();
        let (name, missing) = (
            self.name(answer.node),
            sum(&additions) - i128::from(read.returned()?.as_int()?),
        );
        let direction = if missing > 0 { "less" } else { "more" };
        self.because(
            Some(answer),
            text!(
                "{name} returned {} {direction} than the sum of the acknowledged additions.",
                missing.abs()
            ),
        );
        self.step_from_trace(answer);
        self.step_reply(read);
        let fates = self.deliveries_to(answer, &additions);
        let is_delivered = |it: &Operation| {
            fates
                .get(&it.invoked_by)
                .is_some_and(|it| it.took().is_some())
        };
        let unheard = Vec::from_iter(additions.iter().copied().filter(|it| !is_delivered(it)));
        let crash = run.last_stop(answer.node, answer.event);
        let before_crash = |it: &&Operation| crash.is_some_and(|crash| it.invoked_by < crash.event);
        let forgotten = Vec::from_iter(additions.iter().copied().filter(before_crash));
        if self.overwrite(EventId(1), answer.event, None).is_some() {
            self.because(None, "That probably lost an addition.");
        } else if self.old_value(read.invoked_by, answer).is_some() {
            self.step_invocation(read);
        } else if let Some(crash) = crash.filter(|_| sum(&forgotten) == missing) {
            self.because(
                Some(crash),
                text!(
                    "That matches the {} before {name} crashed at {}, so it probably kept the \
                     counter only in memory.",
                    counted(forgotten.len(), "addition"),
                    time(crash.at)
                ),
            );
            self.step_from_trace(crash);
            self.mention_faults(crash.at, crash.at, &|it| it.from == crash.at);
        } else if sum(&unheard) == missing {
            self.because(
                None,
                text!(
                    "That matches the {} for which no message reached {name}, which is the \
                     probable cause.",
                    counted(unheard.len(), "addition")
                ),
            );
            if let Some((addition, drop)) = unheard
                .iter()
                .find_map(|it| Some((it, fates.get(&it.invoked_by)?)))
            {
                self.lost(
                    *drop,
                    &text!(
                        "The message that followed the addition of {}",
                        amount(addition)
                    ),
                );
            }
            self.step_invocation(unheard.first()?);
        } else {
            self.because(
                None,
                "No lost message or crash matches that amount, so the cause is unknown. Check how \
                 a node merges a message that is old, repeated or out of order.",
            );
            self.mention_faults(Instant::ZERO, answer.at, &|_| true);
        }
        Some(())
    }

    /// Returns, by invocation, a delivery to the answering node that each operation caused or,
    /// failing that, a loss.
    fn deliveries_to(
        &self,
        answer: TraceEvent,
        operations: &[&Operation],
    ) -> SortedMap<EventId, TraceEvent> {
        let mut origins =
            SortedMap::from_iter(operations.iter().map(|it| (it.invoked_by, it.invoked_by)));
        let mut fates = SortedMap::new();
        for event in self.run.between(EventId(1), answer.event) {
            let is_periodic = || {
                matches!(event.what, What::Timer { .. })
                    && event.at > self.run.event(event.cause).at + CONTINUATION_MAX
            };
            let Some(&origin) = origins.get(&event.cause).filter(|_| !is_periodic()) else {
                continue;
            };
            let origin = *origins.entry(event.event).or_insert(origin);
            match event.what {
                What::Deliver { .. } if event.node == answer.node => {
                    fates.insert(origin, event);
                }
                What::Drop { .. } if event.node == answer.node => {
                    fates.entry(origin).or_insert(event);
                }
                _ => {}
            }
        }
        fates
    }
}
