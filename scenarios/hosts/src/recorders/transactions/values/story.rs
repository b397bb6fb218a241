//! Turns the notes of transactions into the requests, lines and periods of the values picture.
//!
//! A statement is one point, at which its partition executed it. Only a wait makes it longer.

use bytes::Bytes;
use seedbed_ordered::SortedMap;
use seedbed_protocols::transactions::{Cause, Command, Keys, Note, Row};

use super::super::log::{Fact, Log};
use super::super::{State, TransactionLogs, plain, words};
use super::Lanes;
use crate::history::OperationId;
use crate::view::marks::{Mark, Sign};
use crate::view::values::{
    Change, Datum, Landing, Line, Palette, Period, PeriodKind, Remark, Request, ValuesView, When,
};
use crate::view::{IncidentKind, IncidentView};

pub(super) struct Story<'a> {
    lanes: &'a Lanes,
    logs: &'a TransactionLogs,
    state: &'a State<'a>,
    view: ValuesView,
    palette: Palette,
    /// The start of the first transaction that is shown.
    first: When,
    /// The number of the transaction that wrote each row's committed value.
    writers: Vec<Option<u64>>,
    progress: SortedMap<OperationId, Progress>,
}

/// What a transaction has done so far. The numbers are indexes into the view's lists.
#[derive(Default)]
struct Progress {
    /// The client's lane, if the transaction is shown.
    actor: Option<usize>,
    /// The rows that it has locked, and not yet committed or given up.
    locks: Vec<Lock>,
    /// Its latest request.
    latest: Option<usize>,
    /// The request that is waiting.
    waiting: Option<usize>,
    /// The request that ends the attempt.
    ending: Option<usize>,
    has_voted: bool,
}

struct Lock {
    lane: usize,
    /// The uncommitted value, unless the row was only read.
    value: Option<Datum>,
    period: Option<usize>,
}

impl<'a> Story<'a> {
    pub(super) fn new(
        lanes: &'a Lanes,
        logs: &'a TransactionLogs,
        state: &'a State<'a>,
        first: When,
    ) -> Self {
        let mut story = Self {
            lanes,
            logs,
            state,
            view: ValuesView::default(),
            palette: Palette::default(),
            first,
            writers: vec![None; lanes.keys.len()],
            progress: SortedMap::new(),
        };
        for lane in 0..lanes.band_count() {
            let mut initial = state.config.settings().initial.iter();
            let row = initial.find(|(key, _)| lanes.keys.get(lane) == Some(key));
            let mut value = story.datum(row.map(|(_, value)| value));
            if Some(lane) == lanes.of_coordinator() {
                value.text = "undecided".to_owned();
            }
            story.view.changes.push(Change {
                lane,
                when: When::START,
                values: vec![value],
            });
        }
        story
    }

    pub(super) fn follow(&mut self, fact: &Fact, log: &Log, is_shown: bool) {
        let mut own = self.progress.remove(&log.id).unwrap_or_default();
        own.actor = self.lanes.of_client(log.client).filter(|_| is_shown);
        let when = fact.when;
        match &fact.note {
            Note::Began { .. } => (own.ending, own.has_voted) = (None, false),
            Note::Executed {
                command, result, ..
            } if command.writes() => {
                self.write(&mut own, when, command, result.as_ref());
            }
            Note::Executed { .. } => self.read(&mut own, fact, log),
            Note::Waits { lock, blockers, .. } if own.waiting.is_none() => {
                let holders = blockers.iter().map(|id| self.state.name(id.client));
                let verb = format!("waits for {}", words::list(holders));
                own.waiting = self.request(&mut own, when, verb, Datum::default());
                let keys = lock.as_ref().map(|lock| &lock.keys);
                let row = keys.filter(|keys| matches!(keys, Keys::One(_)));
                for lane in row.map_or(Vec::new(), |keys| self.lanes.of_keys(keys)) {
                    self.line(own.actor, lane, when, Datum::default(), Landing::Refused);
                }
            }
            Note::Prepared { .. } => self.vote(&mut own, fact),
            Note::Decided { decision, .. } if is_shown && own.has_voted => {
                let text = if decision.is_ok() { "commit" } else { "abort" };
                let values = vec![self.palette.datum(text.to_owned())];
                let lane = self.lanes.of_coordinator();
                (self.view.changes).extend(lane.map(|lane| Change { lane, when, values }));
            }
            Note::CommitWait { span, .. } => {
                let words = format!("waits {} for the clocks", words::delay(*span));
                self.remark(own.actor, when, Sign::Routine.mark(words));
            }
            Note::Committed { id, .. } => self.commit(&mut own, fact, id.number()),
            Note::Aborted { cause, .. } if own.has_voted => {
                for lock in self.release(&mut own, fact) {
                    let mark = Sign::Trouble.mark(cause.name());
                    self.remark(own.actor.and(Some(lock.lane)), when, mark);
                }
            }
            Note::Aborted { cause, .. } => self.fail(&mut own, when, abort(*cause)),
            Note::Ended {
                outcome: Some(Err(cause)),
                ..
            } => self.fail(&mut own, when, abort(*cause)),
            Note::Ended { outcome: None, .. } => {
                self.fail(&mut own, when, Sign::Trouble.mark("no reply"));
            }
            Note::Vacuumed { .. } => {
                let mark = Sign::Trouble.mark("its snapshot blocks vacuum");
                if let Some(request) = own.latest.map(|index| &mut self.view.requests[index]) {
                    request.verdict = Some((when, mark));
                }
            }
            _ => {}
        }
        self.progress.insert(log.id, own);
    }

    /// Marks harm at the last request of the transaction that completes an incident.
    pub(super) fn blame(&mut self, incident: &IncidentView, mark: Mark) {
        let own = incident.operation.and_then(|id| self.progress.get(&id));
        let Some(request) = own.and_then(|own| self.view.requests.get_mut(own.latest?)) else {
            return;
        };
        let mut when = request.ended;
        if incident.kind == IncidentKind::BrokenAtomicity {
            when = when.max(When {
                event: incident.event,
                at: incident.at,
            });
        }
        request.verdict = Some((when, mark));
    }

    pub(super) fn finish(mut self) -> ValuesView {
        self.view
            .periods
            .retain(|period| Some(period.from) != period.to);
        self.view
    }

    fn write(&mut self, own: &mut Progress, when: When, command: &Command, value: Option<&Bytes>) {
        for lane in self.lanes.of_keys(&command.keys()) {
            let value = self.datum(value);
            self.request(own, when, "writes".to_owned(), value.clone());
            self.line(own.actor, lane, when, unlabelled(&value), Landing::Written);
            let words = format!("{} uncommitted", value.text);
            self.lock(own, lane, when, Some(value), words);
        }
    }

    fn read(&mut self, own: &mut Progress, fact: &Fact, log: &Log) {
        let Note::Executed {
            id,
            statement,
            command,
            rows,
            result,
        } = &fact.note
        else {
            return;
        };
        let lanes = self.lanes.of_keys(&command.keys());
        if own.actor.is_none() || lanes.is_empty() {
            return;
        }
        let mut object = self.datum(result.as_ref());
        let verb = log.read_verb(*statement);
        if let ([row], "scans") = (&rows[..], verb) {
            object = self.datum(row.value.as_ref());
        }
        let index = self.request(own, fact.when, verb.to_owned(), object);
        let request = index.expect("the transaction has an actor");
        self.view.requests[request].is_result = true;
        for lane in lanes {
            let row = rows.iter().find(|row| row.key == self.lanes.keys[lane]);
            let found = self.datum(row.and_then(|row| row.value.as_ref()));
            self.line(
                own.actor,
                lane,
                fact.when,
                unlabelled(&found),
                Landing::Read,
            );
            if row.and_then(|row| row.tag.writer()) != Some(id.number())
                && let Some(mark) = self.source(lane, row, fact)
            {
                self.view.requests[request].verdict = Some((fact.when, mark));
            }
            if matches!(
                command,
                Command::Read {
                    for_update: true,
                    ..
                }
            ) {
                self.lock(own, lane, fact.when, None, "locked".to_owned());
            }
        }
    }

    /// Explains a read that did not return a row's committed value.
    fn source(&self, lane: usize, row: Option<&Row>, fact: &Fact) -> Option<Mark> {
        let writer = row.and_then(|row| row.tag.writer());
        let holder = writer.and_then(|number| self.progress.get(&OperationId(number as u32)));
        if writer == self.writers[lane] {
            None
        } else if holder.is_some_and(|own| own.locks.iter().any(|lock| lock.lane == lane)) {
            Some(Sign::Trouble.mark("dirty read"))
        } else if self.state.config.settings().is_read_replica(fact.node) {
            Some(Sign::Trouble.mark(format!("{} lags", self.state.name(fact.node))))
        } else {
            Some(Sign::Routine.mark("from its snapshot"))
        }
    }

    /// Shows a partition's promise to commit, after which it is in doubt.
    fn vote(&mut self, own: &mut Progress, fact: &Fact) {
        own.has_voted = true;
        self.end(own, fact.when);
        for Lock { lane, value, .. } in self.release(own, fact) {
            if let Some(coordinator) = self.lanes.of_coordinator() {
                let (from, vote) = (own.actor.and(Some(lane)), Datum::colourless("yes"));
                self.line(from, coordinator, fact.when, vote, Landing::Written);
            }
            self.lock(own, lane, fact.when, value, "in doubt, locked".to_owned());
        }
    }

    fn commit(&mut self, own: &mut Progress, fact: &Fact, writer: u64) {
        for lock in self.release(own, fact) {
            let (lane, Some(value)) = (lock.lane, lock.value) else {
                continue;
            };
            // A write that commits before anything else happens is one step of the story.
            let requests = &mut self.view.requests;
            let is_last = own.latest.is_some() && own.latest == requests.len().checked_sub(1);
            let write = requests
                .last_mut()
                .filter(|last| is_last && last.object == value);
            let write = write.filter(|last| last.verb.ends_with("writes") && !own.has_voted);
            let line = self.view.lines.last_mut().filter(|line| line.to == lane);
            if let (Some(write), Some(line), Some(period)) = (write, line, lock.period) {
                write.verb = write.verb.replace("writes", "commits");
                if write.begun == write.ended {
                    write.begun = fact.when;
                }
                (write.ended, line.left, line.arrived) = (fact.when, fact.when, fact.when);
                self.view.periods[period].from = fact.when;
                own.ending = own.latest;
            } else if own.has_voted {
                let from = own.actor.and(self.lanes.of_coordinator());
                self.line(from, lane, fact.when, unlabelled(&value), Landing::Written);
            } else {
                self.end(own, fact.when);
            }
            self.writers[lane] = Some(writer);
            if fact.when < self.first {
                self.view.changes[lane].values = vec![value];
            } else {
                let (when, values) = (fact.when, vec![value]);
                self.view.changes.push(Change { lane, when, values });
            }
        }
    }

    /// Ends the request that is waiting, or else the commit, with a failure.
    fn fail(&mut self, own: &mut Progress, when: When, mark: Mark) {
        let waiting = own.waiting.take();
        own.ending = own.ending.or(waiting);
        self.end(own, when);
        let request = own.ending.map(|index| &mut self.view.requests[index]);
        if let Some(request) = request.filter(|request| request.failure.is_none()) {
            (request.ended, request.failure) = (when, Some(mark));
        }
        // A partition that has voted keeps its locks, whatever the client thinks.
        if !own.has_voted {
            for lock in std::mem::take(&mut own.locks) {
                self.unlock(&lock, when);
            }
        }
    }

    /// Adds the request that ends an attempt, unless it has one.
    fn end(&mut self, own: &mut Progress, when: When) {
        if own.ending.is_none() {
            let verb = if own.locks.is_empty() {
                "ends"
            } else {
                "commits"
            };
            own.ending = self.request(own, when, verb.to_owned(), Datum::default());
        }
    }

    fn lock(
        &mut self,
        own: &mut Progress,
        lane: usize,
        from: When,
        value: Option<Datum>,
        words: String,
    ) {
        let earlier = own.locks.iter().position(|lock| lock.lane == lane);
        let earlier = earlier.map(|index| own.locks.remove(index));
        earlier.iter().for_each(|lock| self.unlock(lock, from));
        let value = value.or(earlier.and_then(|lock| lock.value));
        let period = own.actor.map(|_| self.view.periods.len());
        own.locks.push(Lock {
            lane,
            value,
            period,
        });
        let (to, kind) = (None, PeriodKind::Held);
        (self.view.periods).extend(period.map(|_| Period {
            lane,
            from,
            to,
            kind,
            words,
        }));
    }

    /// Takes a transaction's locks at the partition of a note.
    fn release(&mut self, own: &mut Progress, fact: &Fact) -> Vec<Lock> {
        let is_here = |lock: &mut Lock| self.lanes.node(lock.lane, self.state) == fact.node;
        let locks = Vec::from_iter(own.locks.extract_if(.., is_here));
        locks.iter().for_each(|lock| self.unlock(lock, fact.when));
        locks
    }

    fn unlock(&mut self, lock: &Lock, when: When) {
        let Some(period) = lock.period.map(|index| &mut self.view.periods[index]) else {
            return;
        };
        // A crash interrupts the period, and the picture shows the crash instead.
        let node = self.lanes.node(lock.lane, self.state);
        let crashes = self
            .logs
            .downtimes
            .iter()
            .filter(|outage| outage.node == node);
        let crash = crashes
            .map(|outage| outage.from)
            .find(|from| period.from < *from);
        period.to = Some(crash.map_or(when, |crash| crash.min(when)));
    }

    /// Adds a request, or completes the one that was waiting. Returns its index.
    fn request(
        &mut self,
        own: &mut Progress,
        when: When,
        verb: String,
        object: Datum,
    ) -> Option<usize> {
        if let Some(index) = own.waiting.take() {
            let request = &mut self.view.requests[index];
            let wait = words::delay(when.at.since(request.begun.at));
            request.verb = format!("waits {wait}, {verb}");
            (request.ended, request.object) = (when, object);
            return Some(index);
        }
        self.view.requests.push(Request {
            lane: own.actor?,
            begun: when,
            ended: when,
            verb,
            object,
            is_result: false,
            failure: None,
            verdict: None,
        });
        own.latest = Some(self.view.requests.len() - 1);
        own.latest
    }

    fn line(
        &mut self,
        from: Option<usize>,
        to: usize,
        when: When,
        carries: Datum,
        landing: Landing,
    ) {
        let (left, arrived) = (when, when);
        (self.view.lines).extend(from.map(|from| Line {
            from,
            to,
            left,
            arrived,
            carries,
            landing,
        }));
    }

    fn remark(&mut self, lane: Option<usize>, when: When, mark: Mark) {
        (self.view.remarks).extend(lane.map(|lane| Remark { lane, when, mark }));
    }

    fn datum(&mut self, value: Option<&Bytes>) -> Datum {
        value.map_or(Datum::colourless("nothing"), |value| {
            self.palette.datum(plain(value))
        })
    }
}

/// Returns a value's colour without its text, which the request's label already has.
fn unlabelled(value: &Datum) -> Datum {
    let (text, hue) = (String::new(), value.hue);
    Datum { text, hue }
}

/// Marks an abort as a protection if it prevents an anomaly or ends a deadlock.
fn abort(cause: Cause) -> Mark {
    let (sign, reason) = match cause {
        Cause::Serialization => (Sign::Protection, "outdated read"),
        Cause::WriteConflict | Cause::Deadlock | Cause::Wounded | Cause::Died => {
            (Sign::Protection, cause.name())
        }
        Cause::Requested | Cause::Condition => return Sign::Routine.mark("rolls back"),
        _ => (Sign::Trouble, cause.name()),
    };
    sign.mark(format!("aborted: {reason}"))
}
