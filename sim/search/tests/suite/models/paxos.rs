//! Multi-Paxos with leader leases, and bugs behind a switch.
//!
//! A write is answered with its position in the log. The leader answers a read locally, with the
//! length of the chosen log, while a majority has granted it a lease.

use std::collections::{BTreeMap, BTreeSet};

use seedbed_search::*;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Bug {
    /// An acceptor writes its promise, but answers without syncing it.
    PromiseNotSynced,
    /// Accepting a value does not raise the promise, as in a literal reading of "Paxos Made Simple".
    AcceptKeepsPromise,
    /// A restarted acceptor does not wait for the lease that it may have granted.
    LeaseForgotten,
    /// A new leader does not fill the gaps in the log with no-ops, so the log stalls.
    HoleNotFilled,
}

pub(crate) const BUGS: [Bug; 4] = [
    Bug::PromiseNotSynced,
    Bug::AcceptKeepsPromise,
    Bug::LeaseForgotten,
    Bug::HoleNotFilled,
];

/// A change to the program that neither causes nor fixes a bug, but gives every seed another run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Edit {
    AddedNote,
    AddedDraw,
    LongerTick,
}

const MS: u64 = 1_000_000;
const LEASE: u64 = 300 * MS;
/// The margin for clocks that run at different rates.
const MARGIN: u64 = 30 * MS;
const NO_OP: u64 = 0;
/// The slot number that marks a promise in the file.
const PROMISE: u64 = u64::MAX;

/// Ten times the round, plus the node.
type Ballot = u64;
type Slot = u64;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Config {
    nodes: u16,
    bug: Option<Bug>,
    edit: Option<Edit>,
    /// The factor by which the tick and the lease are longer than usual.
    slowdown: u64,
}

#[derive(Clone, Debug)]
pub(crate) enum Message {
    Prepare {
        ballot: Ballot,
        first: Slot,
    },
    Promise {
        ballot: Ballot,
        accepted: Vec<(Slot, Ballot, u64)>,
    },
    Accept {
        ballot: Ballot,
        entries: Vec<(Slot, u64)>,
    },
    Accepted {
        ballot: Ballot,
        slots: Vec<Slot>,
    },
    Reject {
        promised: Ballot,
    },
    Heartbeat {
        ballot: Ballot,
        sent: u64,
    },
    Grant {
        ballot: Ballot,
        sent: u64,
        known: Slot,
    },
    Learn {
        first: Slot,
        values: Vec<u64>,
    },
}

#[derive(Clone, Debug)]
pub(crate) enum Request {
    Write(u64),
    Read,
}

#[derive(Clone, Debug)]
pub(crate) enum Note {
    Booted,
    Elected,
    Chosen(Vec<(Slot, u64)>),
}

enum Role {
    Follower,
    Candidate {
        voters: BTreeSet<NodeId>,
        found: BTreeMap<Slot, (Ballot, u64)>,
    },
    Leader(Leader),
}

struct Leader {
    next: Slot,
    /// Reads wait until the log is chosen up to here.
    recovered: Slot,
    open: BTreeMap<Slot, (u64, BTreeSet<NodeId>)>,
    waiting: BTreeMap<Slot, (RequestId, u64)>,
    /// The start of the latest lease from each other node.
    grants: BTreeMap<NodeId, u64>,
}

pub(crate) struct Paxos {
    config: Config,
    file: FileHandle,
    promised: Ballot,
    accepted: BTreeMap<Slot, (Ballot, u64)>,
    /// This node's own latest ballot, and the highest that it has heard of.
    ballot: Ballot,
    highest: Ballot,
    role: Role,
    log: Vec<u64>,
    ahead: BTreeMap<Slot, u64>,
    granted_until: u64,
    election_at: LocalInstant,
}

impl Paxos {
    fn has(&self, bug: Bug) -> bool {
        self.config.bug == Some(bug)
    }

    fn tick(&self) -> Span {
        let is_longer = self.config.edit == Some(Edit::LongerTick);
        Span::from_millis(if is_longer { 53 } else { 50 } * self.config.slowdown)
    }

    fn lease(&self) -> u64 {
        LEASE * self.config.slowdown
    }

    fn majority(&self) -> usize {
        usize::from(self.config.nodes) / 2 + 1
    }

    fn lease_clock(&self, cx: &Cx<Self>) -> u64 {
        cx.clock().as_nanos()
    }

    fn broadcast(&self, message: &Message, cx: &mut Cx<Self>) {
        for to in (0..self.config.nodes).map(|it| NodeId(it as _)) {
            if to != cx.node() {
                cx.send(to, message.clone());
            }
        }
    }

    fn postpone_election(&mut self, cx: &mut Cx<Self>) {
        let lease = Span::from_nanos(self.lease());
        let wait = cx.random().uniform(lease, lease + lease);
        self.election_at = cx.clock() + wait;
    }

    fn write(&self, record: [u64; 3], cx: &mut Cx<Self>) -> Handled {
        cx.disk()
            .append(self.file, record.map(u64::to_le_bytes).as_flattened())?;
        Ok(())
    }

    fn hear_of(&mut self, ballot: Ballot, cx: &mut Cx<Self>) {
        self.highest = self.highest.max(ballot);
        if ballot > self.ballot && !matches!(self.role, Role::Follower) {
            self.role = Role::Follower;
            self.postpone_election(cx);
        }
    }

    fn promise(&mut self, ballot: Ballot, first: Slot, cx: &mut Cx<Self>) -> Result<Message, Halt> {
        if ballot > self.promised {
            self.promised = ballot;
            self.write([PROMISE, ballot, 0], cx)?;
            // A proposer always syncs its own ballot, so that it never uses one twice.
            if !self.has(Bug::PromiseNotSynced) || ballot == self.ballot {
                cx.disk().sync(self.file)?;
            }
        }
        let accepted = self
            .accepted
            .range(first..)
            .map(|(s, (b, v))| (*s, *b, *v))
            .collect();
        Ok(Message::Promise { ballot, accepted })
    }

    fn accept(&mut self, ballot: Ballot, entries: &[(Slot, u64)], cx: &mut Cx<Self>) -> Handled {
        let mut is_dirty = false;
        if ballot > self.promised && !self.has(Bug::AcceptKeepsPromise) {
            self.promised = ballot;
            self.write([PROMISE, ballot, 0], cx)?;
            is_dirty = true;
        }
        for &(slot, value) in entries {
            if self.accepted.insert(slot, (ballot, value)) != Some((ballot, value)) {
                self.write([slot, ballot, value], cx)?;
                is_dirty = true;
            }
        }
        if is_dirty {
            cx.disk().sync(self.file)?;
        }
        Ok(())
    }

    fn propose(&mut self, entries: Vec<(Slot, u64)>, cx: &mut Cx<Self>) -> Handled {
        if entries.is_empty() {
            return Ok(());
        }
        self.broadcast(
            &Message::Accept {
                ballot: self.ballot,
                entries: entries.clone(),
            },
            cx,
        );
        self.accept(self.ballot, &entries, cx)?;
        let Role::Leader(leader) = &mut self.role else {
            unreachable!()
        };
        for (slot, value) in entries {
            leader
                .open
                .insert(slot, (value, BTreeSet::from([cx.node()])));
        }
        Ok(())
    }

    fn learn(&mut self, entries: impl IntoIterator<Item = (Slot, u64)>, cx: &mut Cx<Self>) {
        let known = self.log.len() as Slot;
        self.ahead
            .extend(entries.into_iter().filter(|it| it.0 >= known));
        while let Some(value) = self.ahead.remove(&(self.log.len() as Slot)) {
            let slot = self.log.len() as Slot;
            self.log.push(value);
            if let Role::Leader(leader) = &mut self.role
                && let Some((id, wanted)) = leader.waiting.remove(&slot)
                && wanted == value
            {
                cx.reply(id, Outcome::Ok(slot + 1));
            }
        }
    }

    fn lead(&mut self, found: &BTreeMap<Slot, (Ballot, u64)>, cx: &mut Cx<Self>) -> Handled {
        let known = self.log.len() as Slot;
        let next = found.last_key_value().map_or(0, |it| it.0 + 1).max(known);
        let filler = (!self.has(Bug::HoleNotFilled)).then_some(NO_OP);
        let entries = (known..next)
            .filter_map(|slot| Some((slot, found.get(&slot).map(|it| it.1).or(filler)?)))
            .collect();
        let (open, waiting, grants) = Default::default();
        self.role = Role::Leader(Leader {
            next,
            recovered: next,
            open,
            waiting,
            grants,
        });
        cx.note(Note::Elected);
        self.broadcast(
            &Message::Heartbeat {
                ballot: self.ballot,
                sent: self.lease_clock(cx),
            },
            cx,
        );
        self.propose(entries, cx)
    }
}

impl Node for Paxos {
    type Config = Config;
    type Message = Message;
    type Timer = ();
    type Request = Request;
    type Reply = u64;
    type Note = Note;

    fn boot(config: &Config, cx: &mut Cx<Self>) -> Result<Self, Halt> {
        match config.edit {
            Some(Edit::AddedNote) => cx.note(Note::Booted),
            Some(Edit::AddedDraw) => _ = cx.random().next_u64(),
            _ => {}
        }
        let file = cx.disk().open("acceptor", OpenMode::OpenOrCreate)?;
        cx.disk().sync_dir()?;
        let mut bytes = vec![0; cx.disk().len(file)? as usize];
        cx.disk().read_at(file, 0, &mut bytes)?;
        let mut node = Self {
            config: *config,
            file,
            promised: 0,
            accepted: BTreeMap::new(),
            ballot: 0,
            highest: 0,
            role: Role::Follower,
            log: Vec::new(),
            ahead: BTreeMap::new(),
            granted_until: 0,
            election_at: LocalInstant::ZERO,
        };
        for record in bytes.chunks_exact(24) {
            let word = |at: usize| u64::from_le_bytes(record[8 * at..][..8].try_into().unwrap());
            match word(0) {
                PROMISE => node.promised = word(1),
                slot => drop(node.accepted.insert(slot, (word(1), word(2)))),
            }
            node.highest = node.highest.max(word(1));
        }
        if !node.has(Bug::LeaseForgotten) {
            node.granted_until = node.lease_clock(cx) + node.lease();
        }
        node.postpone_election(cx);
        let phase = cx.random().uniform(Span::ZERO, node.tick());
        cx.set_timer(phase, ());
        Ok(node)
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<Self>) -> Handled {
        cx.set_timer(self.tick(), ());
        let ballot = self.ballot;
        if let Role::Leader(leader) = &self.role {
            self.broadcast(
                &Message::Heartbeat {
                    ballot,
                    sent: self.lease_clock(cx),
                },
                cx,
            );
            let entries = Vec::from_iter(leader.open.iter().map(|(slot, it)| (*slot, it.0)));
            if !entries.is_empty() {
                self.broadcast(&Message::Accept { ballot, entries }, cx);
            }
        } else if cx.clock() >= self.election_at && self.lease_clock(cx) >= self.granted_until {
            let ballot = (self.highest / 10 + 1) * 10 + cx.node().0 as u64;
            (self.ballot, self.highest) = (ballot, ballot);
            self.role = Role::Candidate {
                voters: BTreeSet::new(),
                found: BTreeMap::new(),
            };
            let first = self.log.len() as Slot;
            let own = self.promise(ballot, first, cx)?;
            self.on_message(cx.node(), own, cx)?;
            self.broadcast(&Message::Prepare { ballot, first }, cx);
            self.postpone_election(cx);
        }
        Ok(())
    }

    fn on_request(&mut self, id: RequestId, request: Request, cx: &mut Cx<Self>) -> Handled {
        let (now, majority) = (self.lease_clock(cx), self.majority());
        let Role::Leader(leader) = &mut self.role else {
            cx.reply(id, Outcome::Fail(Reason::WrongNode));
            return Ok(());
        };
        match request {
            Request::Write(value) => {
                let slot = leader.next;
                leader.next += 1;
                leader.waiting.insert(slot, (id, value));
                self.propose(vec![(slot, value)], cx)?;
            }
            Request::Read => {
                let grants = leader
                    .grants
                    .values()
                    .filter(|start| now < **start + (LEASE - MARGIN) * self.config.slowdown)
                    .count();
                let known = self.log.len() as Slot;
                let may_read = grants + 1 >= majority && known >= leader.recovered;
                cx.reply(
                    id,
                    if may_read {
                        Outcome::Ok(known)
                    } else {
                        Outcome::Fail(Reason::Unavailable)
                    },
                );
            }
        }
        Ok(())
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<Self>) -> Handled {
        let (now, majority) = (self.lease_clock(cx), self.majority());
        match message {
            Message::Prepare { ballot, .. }
            | Message::Accept { ballot, .. }
            | Message::Heartbeat { ballot, .. }
                if ballot < self.promised =>
            {
                cx.send(
                    from,
                    Message::Reject {
                        promised: self.promised,
                    },
                );
            }
            Message::Prepare { .. } if now < self.granted_until => {}
            Message::Prepare { ballot, first } => {
                self.hear_of(ballot, cx);
                let promise = self.promise(ballot, first, cx)?;
                cx.send(from, promise);
                self.postpone_election(cx);
            }
            Message::Promise { ballot, accepted } => {
                if let Role::Candidate { voters, found } = &mut self.role
                    && ballot == self.ballot
                {
                    voters.insert(from);
                    for (slot, ballot, value) in accepted {
                        let best = found.entry(slot).or_default();
                        *best = (*best).max((ballot, value));
                    }
                    if voters.len() >= majority {
                        let found = std::mem::take(found);
                        self.lead(&found, cx)?;
                    }
                }
            }
            Message::Accept { ballot, entries } => {
                self.hear_of(ballot, cx);
                self.accept(ballot, &entries, cx)?;
                cx.send(
                    from,
                    Message::Accepted {
                        ballot,
                        slots: entries.iter().map(|it| it.0).collect(),
                    },
                );
            }
            Message::Accepted { ballot, slots } => {
                if let Role::Leader(leader) = &mut self.role
                    && ballot == self.ballot
                {
                    let mut chosen = Vec::new();
                    for slot in slots {
                        if let Some((value, acceptors)) = leader.open.get_mut(&slot)
                            && acceptors.insert(from)
                            && acceptors.len() >= majority
                        {
                            chosen.push((slot, *value));
                            leader.open.remove(&slot);
                        }
                    }
                    if !chosen.is_empty() {
                        cx.note(Note::Chosen(chosen.clone()));
                        self.learn(chosen, cx);
                    }
                }
            }
            Message::Reject { promised } => self.hear_of(promised, cx),
            Message::Heartbeat { ballot, sent } => {
                self.hear_of(ballot, cx);
                self.granted_until = self.granted_until.max(now + self.lease());
                self.postpone_election(cx);
                cx.send(
                    from,
                    Message::Grant {
                        ballot,
                        sent,
                        known: self.log.len() as Slot,
                    },
                );
            }
            Message::Grant {
                ballot,
                sent,
                known,
            } => {
                if let Role::Leader(leader) = &mut self.role
                    && ballot == self.ballot
                {
                    let start = leader.grants.entry(from).or_default();
                    *start = (*start).max(sent);
                    if let Some(values @ [_, ..]) = self.log.get(known as usize..) {
                        cx.send(
                            from,
                            Message::Learn {
                                first: known,
                                values: values.to_vec(),
                            },
                        );
                    }
                }
            }
            Message::Learn { first, values } => self.learn((first..).zip(values), cx),
        }
        Ok(())
    }
}

/// The hunt with its defaults: three nodes, half reads and half writes, and three invariants.
pub(crate) fn hunt(bug: Option<Bug>) -> Hunt<Adapter<Paxos>> {
    edited_hunt(bug, None)
}

pub(crate) fn edited_hunt(bug: Option<Bug>, edit: Option<Edit>) -> Hunt<Adapter<Paxos>> {
    slowed_hunt(bug, edit, 1)
}

pub(crate) fn slowed_hunt(
    bug: Option<Bug>,
    edit: Option<Edit>,
    slowdown: u64,
) -> Hunt<Adapter<Paxos>> {
    safety_hunt(Config {
        slowdown,
        nodes: 3,
        bug,
        edit,
    })
    .invariant(Invariant::at_end(
        "catches-up",
        |nodes: &[Option<&Paxos>]| {
            let nodes = Vec::from_iter(nodes.iter().flatten());
            let leaders = nodes.iter().filter_map(|it| match &it.role {
                Role::Leader(leader) => Some(leader.next),
                _ => None,
            });
            let next = leaders.max().ok_or("there is no leader")?;
            match nodes.iter().find(|it| it.log.len() as Slot != next) {
                Some(node) => Err(format!(
                    "the leader has used {next} slots, but a node knows {}",
                    node.log.len()
                )),
                None => Ok(()),
            }
        },
    ))
}

fn safety_hunt(config: Config) -> Hunt<Adapter<Paxos>> {
    let agreement = Invariant::on_note("agreement", BTreeMap::new(), |log, _, note: &Note| {
        let Note::Chosen(entries) = note else {
            return Ok(());
        };
        for (slot, value) in entries {
            let first = *log.entry(*slot).or_insert(*value);
            if first != *value {
                return Err(format!(
                    "slot {slot} was chosen as {first}, and then as {value}"
                ));
            }
        }
        Ok(())
    });
    let fresh = Invariant::on_reply(
        "linearizable",
        0,
        |seen, before, request: &Request, position: &u64| {
            *seen = *position.max(seen);
            if *position < before + u64::from(matches!(request, Request::Write(_))) {
                return Err(format!(
                    "{request:?} got position {position}, after another reply had {before}"
                ));
            }
            Ok(())
        },
    );
    Paxos::hunt([config; 3])
        // The files have no checksums, so the disks must not damage them.
        .without(Hazard::TornWrites)
        .without(Hazard::DiskErrors)
        .requests(|random, number| {
            if random.below(2) == 0 {
                Request::Read
            } else {
                Request::Write(number)
            }
        })
        .invariant(agreement)
        .invariant(fresh)
}
