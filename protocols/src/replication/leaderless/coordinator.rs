//! Coordinating requests: sending them to the replicas of a key, and waiting for as many answers as the level asks for.
//!
//! ```text
//!   begin ──► every replica of the key ──► answers ──► level met: the caller is answered
//!                │ no answer in a while: fallbacks, with sloppy quorums          │
//!                └───────────────────────────────────────────────────► all answered, or timeout: repair, outcome
//! ```
//!
//! Clients and replicas both coordinate. What a node sends to itself does not pass the network: its role takes it from
//! [`Coordinator::to_self`]. Whom reads ask, and for what, is told in `reads.rs`.

use std::borrow::Cow;
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{LocalInstant, NodeId, Reason, Span, TimerHandle};

use super::Cx;
use super::config::{Conflicts, Hints, Planted, ReadRepair, Settings};
use super::message::{Coordinate, Message, Timer};
use super::note::Note;
use super::outcome::{Outcome, ReplicaAnswer};
use super::record::Record;
use super::ring::{Ring, Segment};
use super::rings::{RingEpoch, Rings, replicas_on};
use crate::kv::{CausalContext, Content, Level};
use crate::replication::log::Call;

/// The most requests that one handler finishes: the read and the write of a compare-and-set.
const FINISHED_MAX: usize = 2;

/// Who waits for a request.
#[derive(Clone, Debug)]
pub(super) struct Caller {
    pub(super) client: NodeId,
    pub(super) call: Call,
    /// The update that depends on what this read returns.
    pub(super) then: Option<Arc<Coordinate>>,
}

/// What a caller is told.
#[derive(Clone, Debug)]
pub(super) struct Answer {
    pub(super) caller: Caller,
    pub(super) result: Result<(Option<Bytes>, CausalContext), Reason>,
}

/// What a request is about.
#[derive(Clone, Debug)]
pub(super) struct Task {
    pub(super) caller: Caller,
    pub(super) key: Bytes,
    pub(super) level: Level,
    /// The record to store; `None`: it is a read.
    pub(super) write: Option<Record>,
}

/// What a node has answered.
#[derive(Clone, Debug)]
pub(super) enum Response {
    /// It has stored the record.
    Stored,
    /// It has this record.
    Record(Record),
    /// The record that it has is the one with this digest.
    Digest(u64),
}

/// A node that was asked.
#[derive(Clone, Debug)]
pub(super) struct Asked {
    pub(super) node: NodeId,
    /// The replica that it stands in for: itself, if it is one.
    pub(super) replica: NodeId,
    pub(super) answered_at: Option<LocalInstant>,
    pub(super) record: Option<Record>,
    /// Of a record that has not been compared yet.
    pub(super) digest: Option<u64>,
    /// Whether it is asked for its record, and not for a digest.
    pub(super) sends_record: bool,
    /// Whether it is known to have the record that the caller gets.
    pub(super) is_current: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Too few have answered.
    Waiting,
    /// A blocking repair is under way.
    Repairing,
    /// The caller has its answer.
    Answered,
}

#[derive(Clone, Debug)]
pub(super) struct Request {
    pub(super) number: u64,
    /// Of its key.
    segment: Segment,
    pub(super) task: Task,
    pub(super) asked: Vec<Asked>,
    began_at: LocalInstant,
    met_at: Option<LocalInstant>,
    pub(super) stage: Stage,
    /// What a blocking repair stores, and the caller then gets. A newer record that arrives meanwhile may be on one
    /// replica only, so it must not take its place.
    pub(super) repaired: Option<Record>,
    /// Whether one more replica is asked because others are slow.
    pub(super) is_late: bool,
    expires: TimerHandle,
    /// The others that may still fire.
    pub(super) timers: Vec<TimerHandle>,
}

impl Request {
    /// What a read sends to replicas with an older record than this one.
    fn repair(&self, newest: &Record, settings: &Settings) -> Record {
        let mut records = self.asked.iter().filter_map(|it| it.record.as_ref());
        match (settings.planted, records.next()) {
            (Planted::RepairWithFirstAnswer, Some(first)) => first.clone(),
            _ => newest.clone(),
        }
    }

    /// What the answers to a read add up to.
    pub(super) fn merged(&self, conflicts: Conflicts) -> Record {
        let mut records = self.asked.iter().filter_map(|it| it.record.as_ref());
        let mut merged = records.next().cloned().unwrap_or_default();
        // Most are equal.
        for record in records {
            if *record != merged {
                merged.merge(record, conflicts);
            }
        }
        merged
    }
}

/// What a node coordinates.
#[derive(Clone, Debug)]
pub(super) struct Coordinator {
    pub(super) settings: Arc<Settings>,
    pub(super) rings: Arc<Rings>,
    /// The step that the ring has taken, as far as this node knows.
    pub(super) epoch: RingEpoch,
    pub(super) id: NodeId,
    pub(super) site: u32,
    pub(super) requests: Vec<Request>,
    last_number: u64,
    /// Replicas that seem to be down: nobody waits for them.
    pub(super) down: BTreeSet<NodeId>,
    /// How long the latest reads took, newest first, if that matters.
    pub(super) latencies: VecDeque<Span>,
    /// Messages to this node itself.
    pub(super) to_self: VecDeque<Message>,
    /// The latest requests that are over, oldest first. Only [observers](super::progress) read them.
    pub(super) finished: VecDeque<Request>,
}

/// A request that is over.
#[derive(Clone, Debug, Default)]
pub(super) struct Finished {
    /// The answer, if the caller has none yet.
    pub(super) answer: Option<Answer>,
    /// Replicas that have not acknowledged a write, with its key and record.
    pub(super) missed: Vec<(NodeId, Bytes, Record)>,
}

impl Coordinator {
    pub(super) fn new(
        settings: &Arc<Settings>,
        (rings, epoch): (&Arc<Rings>, RingEpoch),
        site: u32,
        cx: &mut Cx<'_>,
    ) -> Self {
        Self {
            settings: Arc::clone(settings),
            rings: Arc::clone(rings),
            epoch,
            id: cx.node(),
            site,
            requests: Vec::new(),
            // Answers to an earlier life of this node must not match a request of this one.
            last_number: cx.random().next_u64() >> 1,
            down: BTreeSet::new(),
            latencies: VecDeque::new(),
            to_self: VecDeque::new(),
            finished: VecDeque::new(),
        }
    }

    pub(super) fn open_count(&self) -> usize {
        self.requests.len()
    }

    fn send(&mut self, to: NodeId, message: Message, cx: &mut Cx<'_>) {
        match to == self.id {
            true => self.to_self.push_back(message),
            false => cx.send(to, message),
        }
    }

    /// Whether enough replicas seem to be up for a request.
    pub(super) fn can_be_met(&self, request: &Coordinate) -> bool {
        let (is_read, level) = (request.operation.is_read(), request.level);
        // Other nodes can stand in for the replicas of a write.
        if self.down.is_empty() || !is_read && self.settings.counts_hints(level) {
            return true;
        }
        let segment = self.rings.segment_of(request.operation.key());
        self.rings_of(is_read).iter().all(|ring| {
            let is_up = |replica| !self.down.contains(&replica);
            self.settings
                .is_enough(level, self.site, ring.replicas(segment), is_up)
        })
    }

    /// Sends a request to the replicas of its key.
    pub(super) fn begin(&mut self, task: Task, cx: &mut Cx<'_>) {
        self.last_number += 1;
        let number = self.last_number;
        let expires = cx.set_timer(self.settings.request_timeout, Timer::Expire(number));
        let mut timers = Vec::new();
        let has_stand_ins = match task.write {
            Some(_) => self.settings.counts_hints(task.level),
            None => self.settings.hints == Hints::Sloppy,
        };
        if has_stand_ins {
            timers.push(cx.set_timer(self.settings.fallback_after, Timer::Fallback(number)));
        }
        self.requests.push(Request {
            number,
            segment: self.rings.segment_of(&task.key),
            task,
            asked: Vec::new(),
            began_at: cx.clock(),
            met_at: None,
            stage: Stage::Waiting,
            repaired: None,
            is_late: false,
            expires,
            timers,
        });
        let index = self.requests.len() - 1;
        self.ask_others(index, cx);
        self.speculate(index, cx);
        if has_stand_ins {
            let down = self.down.clone();
            self.stand_in(index, |it| down.contains(&it.replica), cx);
        }
    }

    /// The rings on which a request needs enough answers.
    fn request_rings(&self, index: usize) -> &[Ring] {
        let request = &self.requests[index];
        self.rings_of(request.task.write.is_none() && request.stage != Stage::Repairing)
    }

    /// The rings of reads, or those of writes.
    fn rings_of(&self, is_read: bool) -> &[Ring] {
        match is_read {
            true => std::slice::from_ref(self.rings.of_reads(self.epoch)),
            false => self.rings.of_writes(self.epoch),
        }
    }

    /// The replicas on these rings.
    pub(super) fn replicas(&self, index: usize) -> Cow<'_, [NodeId]> {
        replicas_on(self.request_rings(index), self.requests[index].segment)
    }

    /// Asks the replicas that were not asked yet.
    fn ask_others(&mut self, index: usize, cx: &mut Cx<'_>) {
        let targets = self.targets(index).into_owned();
        self.requests[index].asked.reserve(targets.len());
        for replica in targets {
            let asked = &self.requests[index].asked;
            if !asked.iter().any(|it| it.replica == replica) {
                self.ask(index, (replica, replica), cx);
            }
        }
    }

    /// The ring has taken a step. Replicas refuse what was sent by an earlier ring, so all that has no answer yet is sent again.
    pub(super) fn learn(&mut self, epoch: RingEpoch, cx: &mut Cx<'_>) {
        if epoch <= self.epoch {
            return;
        }
        self.epoch = epoch;
        for index in 0..self.requests.len() {
            let replicas = self.replicas(index).into_owned();
            let request = &mut self.requests[index];
            let is_repairing = request.stage == Stage::Repairing;
            let is_open = |it: &Asked| match is_repairing {
                true => !it.is_current,
                false => it.answered_at.is_none(),
            };
            let asked = &mut request.asked;
            asked.retain(|it| it.answered_at.is_some() || replicas.contains(&it.replica));
            let open = asked.iter().filter(|it| is_open(it));
            let open: Vec<(NodeId, NodeId)> = open.map(|it| (it.node, it.replica)).collect();
            for asked in open {
                self.send_task(index, asked, cx);
            }
            self.ask_others(index, cx);
        }
    }

    pub(super) fn ask(&mut self, index: usize, (node, replica): (NodeId, NodeId), cx: &mut Cx<'_>) {
        let request = &mut self.requests[index];
        let is_late = request.is_late;
        let asked = &mut request.asked;
        asked.push(Asked {
            node,
            replica,
            answered_at: None,
            record: None,
            digest: None,
            // One replica sends the record, and so does whoever is asked because others are slow.
            sends_record: !self.settings.digests || asked.is_empty() || is_late,
            is_current: false,
        });
        // Who seems to be down is not waited for. It may have come back, though.
        self.send_task(index, (node, replica), cx);
    }

    /// Sends a node what it is to do for a request.
    pub(super) fn send_task(
        &mut self,
        index: usize,
        (node, replica): (NodeId, NodeId),
        cx: &mut Cx<'_>,
    ) {
        let task = &self.requests[index];
        let (epoch, key, request) = (self.epoch, task.task.key.clone(), task.number);
        let repaired = task.repaired.as_ref();
        let repaired = repaired.filter(|_| task.stage == Stage::Repairing);
        let repair = || repaired.map(|it| task.repair(it, &self.settings));
        let sends_record = |it: &Asked| it.node == node && it.sends_record;
        let message = match task.task.write.clone().or_else(repair) {
            Some(record) => Message::Store {
                request,
                epoch,
                key,
                record,
                hint_for: (node != replica).then_some(replica),
            },
            None if task.asked.iter().any(sends_record) => Message::Fetch {
                request,
                epoch,
                key,
            },
            None => Message::FetchDigest {
                request,
                epoch,
                key,
            },
        };
        self.send(node, message, cx);
    }

    /// Replicas that have not answered may be unreachable: the next nodes of the ring stand in for them.
    pub(super) fn on_fallback(&mut self, number: u64, cx: &mut Cx<'_>) {
        if let Some(index) = self.position(number) {
            self.stand_in(index, |it| it.answered_at.is_none(), cx);
        }
    }

    /// Asks a fallback for each replica for which `is_silent` holds, unless one was asked already.
    fn stand_in(&mut self, index: usize, is_silent: impl Fn(&Asked) -> bool, cx: &mut Cx<'_>) {
        let request = &self.requests[index];
        let asked = || request.asked.iter();
        let has_fallback = |replica| asked().any(|it| it.replica == replica && it.node != replica);
        let silent = asked().filter(|it| is_silent(it) && !has_fallback(it.replica));
        let silent: Vec<NodeId> = silent.map(|it| it.replica).collect();
        if silent.is_empty() {
            return;
        }
        let is_free =
            |node: &NodeId| !self.down.contains(node) && asked().all(|it| it.node != *node);
        // One hint is enough for level `any`, and a coordinator that has a disk knows that it is up itself.
        let keeps_hint = request.task.level == Level::Any
            && request.task.write.is_some()
            && request.stage == Stage::Waiting
            && self.rings.nodes.contains(&self.id);
        let itself = keeps_hint.then_some(self.id);
        let others = self.rings.of_reads(self.epoch).stand_ins(request.segment);
        let others =
            others.filter(|it| self.settings.hints == Hints::Sloppy && Some(*it) != itself);
        let fallbacks = itself.into_iter().chain(others).filter(is_free);
        let fallbacks: Vec<NodeId> = fallbacks.take(silent.len()).collect();
        for (replica, node) in silent.into_iter().zip(fallbacks) {
            self.ask(index, (node, replica), cx);
        }
    }

    pub(super) fn position(&self, number: u64) -> Option<usize> {
        self.requests.iter().position(|it| it.number == number)
    }

    /// A node has answered.
    pub(super) fn on_answer(
        &mut self,
        number: u64,
        (from, response): (NodeId, Response),
        cx: &mut Cx<'_>,
    ) -> Finished {
        // An answer to a request that is over, or to an earlier life of this node.
        let Some(index) = self.position(number) else {
            return Finished::default();
        };
        let request = &mut self.requests[index];
        let mut asked = request.asked.iter_mut();
        let Some(asked) = asked.find(|it| it.node == from) else {
            return Finished::default();
        };
        match response {
            Response::Stored => asked.is_current = true,
            Response::Record(record) => asked.record = Some(record),
            // It has been asked for its record meanwhile.
            Response::Digest(_) if asked.sends_record => return Finished::default(),
            Response::Digest(digest) => asked.digest = Some(digest),
        }
        asked.answered_at.get_or_insert(cx.clock());
        let stage = request.stage;
        let answer = match stage {
            Stage::Waiting
                if self.is_met(index, |it| it.answered_at.is_some())
                    && self.knows_records(index, cx) =>
            {
                let now = cx.clock();
                let request = &mut self.requests[index];
                request.met_at = Some(now);
                let (is_read, began_at) = (request.task.write.is_none(), request.began_at);
                if is_read {
                    self.note_latency(now.since(began_at));
                }
                self.meet(index, cx)
            }
            Stage::Repairing if self.is_met(index, |it| it.is_current) => Some(self.answer(index)),
            _ => None,
        };
        let request = &self.requests[index];
        let is_over = request.stage == Stage::Answered
            && request.asked.iter().all(|it| it.answered_at.is_some());
        let mut finished = match is_over {
            true => self.finish(index, cx),
            false => Finished::default(),
        };
        finished.answer = answer;
        finished
    }

    /// Whether the nodes for which `counts` holds are enough for the level of a request.
    pub(super) fn is_met(&self, index: usize, counts: impl Fn(&Asked) -> bool) -> bool {
        let asked = &self.requests[index].asked;
        let counts = |replica| asked.iter().any(|it| it.replica == replica && counts(it));
        self.are_enough(index, counts)
    }

    /// Whether the replicas for which `has_answered` holds are enough for the level of a request.
    pub(super) fn are_enough(&self, index: usize, has_answered: impl Fn(NodeId) -> bool) -> bool {
        let request = &self.requests[index];
        let mut rings = self.request_rings(index).iter();
        rings.all(|ring| {
            let replicas = ring.replicas(request.segment);
            let settings = &self.settings;
            settings.is_enough(request.task.level, self.site, replicas, &has_answered)
        })
    }

    /// Enough nodes have answered.
    fn meet(&mut self, index: usize, cx: &mut Cx<'_>) -> Option<Answer> {
        let is_read = self.requests[index].task.write.is_none();
        let is_blocking = self.settings.read_repair == ReadRepair::Blocking;
        if !is_read || !is_blocking || !self.settings.can_repair() {
            return Some(self.answer(index));
        }
        // A later read must not return an older value, so a quorum stores this one before the client learns of it.
        let merged = self.requests[index].merged(self.settings.conflicts);
        let request = &mut self.requests[index];
        request.stage = Stage::Repairing;
        let mut stale = Vec::new();
        for asked in &mut request.asked {
            asked.is_current = asked.record.as_ref() == Some(&merged);
            if !asked.is_current {
                stale.push((asked.node, asked.replica));
            }
        }
        request.repaired = Some(merged);
        if self.is_met(index, |it| it.is_current) {
            return Some(self.answer(index));
        }
        for asked in stale {
            self.send_task(index, asked, cx);
        }
        // While the ring changes, the replicas that are not read yet must have it too.
        self.ask_others(index, cx);
        let is_hasty = self.settings.planted == Planted::AnswerBeforeRepaired;
        is_hasty.then(|| self.answer(index))
    }

    fn answer(&mut self, index: usize) -> Answer {
        let request = &self.requests[index];
        let record = request.task.write.clone().or(request.repaired.clone());
        let record = record.unwrap_or_else(|| request.merged(self.settings.conflicts));
        let request = &mut self.requests[index];
        request.stage = Stage::Answered;
        let is_read = request.task.write.is_none();
        // The client has not seen what was there beside its write, so its next write must not replace that.
        let context = match is_read || record.is_one_value() {
            true => record.context(&self.settings),
            false => CausalContext::default(),
        };
        let content = match is_read {
            true => record.content().map(Content::into_bytes),
            false => None,
        };
        Answer {
            caller: request.task.caller.clone(),
            result: Ok((content, context)),
        }
    }

    /// Time is up for a request.
    pub(super) fn on_expired(&mut self, number: u64, cx: &mut Cx<'_>) -> Finished {
        let Some(index) = self.position(number) else {
            return Finished::default();
        };
        let request = &self.requests[index];
        let is_answered = request.stage == Stage::Answered;
        let answer = (!is_answered).then(|| Answer {
            caller: request.task.caller.clone(),
            result: Err(Reason::Timeout),
        });
        let finished = self.finish(index, cx);
        Finished { answer, ..finished }
    }

    /// A request is over: repairs replicas that returned an older record, and tells how it went.
    fn finish(&mut self, index: usize, cx: &mut Cx<'_>) -> Finished {
        let request = self.requests.swap_remove(index);
        let settings = Arc::clone(&self.settings);
        let merged = request.merged(settings.conflicts);
        for timer in [request.expires].iter().chain(&request.timers) {
            cx.cancel_timer(*timer);
        }
        let task = &request.task;
        let is_read = task.write.is_none();
        let is_other = |it: &Asked| match (&it.record, it.digest) {
            (Some(record), _) => *record != merged,
            (None, Some(digest)) => digest != settings.digest(&merged),
            (None, None) => false,
        };
        let is_stale = |it: &Asked| is_read && is_other(it);
        let repairs = settings.read_repair != ReadRepair::Off && settings.can_repair();
        let forgets =
            settings.planted == Planted::ForgetTombstones && merged.deleted_at().is_some();
        if repairs && !forgets {
            let is_newest = request.repaired.as_ref().is_none_or(|it| *it == merged);
            let has_it = |it: &Asked| it.is_current && is_newest;
            for asked in request
                .asked
                .iter()
                .filter(|it| is_stale(it) && !has_it(it))
            {
                let (replica, key) = (asked.node, task.key.clone());
                cx.note(Note::Repaired { replica, key });
                let store = Message::Store {
                    request: 0,
                    epoch: self.epoch,
                    key: task.key.clone(),
                    record: request.repair(&merged, &settings),
                    hint_for: None,
                };
                self.send(replica, store, cx);
            }
        }
        let since = |at: LocalInstant| at.since(request.began_at);
        let answer = |it: &Asked| ReplicaAnswer {
            node: it.node,
            stands_for: (it.node != it.replica).then_some(it.replica),
            after: it.answered_at.map(since),
            is_stale: is_stale(it),
        };
        let outcome = Arc::new(Outcome {
            key: task.key.clone(),
            is_read,
            level: task.level,
            met_after: request.met_at.map(since),
            answers: request.asked.iter().map(answer).collect(),
        });
        cx.note(Note::Coordinated(outcome));
        let is_covered = |replica| {
            let mut asked = request.asked.iter();
            asked.any(|it| it.replica == replica && it.answered_at.is_some())
        };
        let missed = request
            .asked
            .iter()
            .filter(|it| it.node == it.replica && !is_covered(it.replica));
        let missed =
            missed.filter_map(|it| Some((it.replica, task.key.clone(), task.write.clone()?)));
        let missed = missed.collect();
        if self.finished.len() == FINISHED_MAX {
            self.finished.pop_front();
        }
        self.finished.push_back(request);
        Finished {
            answer: None,
            missed,
        }
    }
}
