//! The events that nodes record in the trace.

use std::fmt;

use seedbed_sim::{NodeId, Span};

use crate::replication::log::{Call, Epoch, LogIndex};
use crate::replication::vocabulary::{self, counted, kinds};

/// An event. It prints as a sentence without its subject, which is the node: `caught up at entry 17`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Note {
    /// A replica came up, recovered, and serves.
    Recovered {
        /// The last entry of its log.
        last: LogIndex,
        /// Entries that its engine lacked, and that were applied again.
        replayed: u64,
    },
    /// A replica found its log's tail torn by a crash, and cut it off.
    DroppedTornTail {
        /// How many bytes.
        bytes: u64,
    },
    /// A follower has missed entries, and asks for them.
    AskedForMissing {
        /// After this one.
        after: LogIndex,
    },
    /// A follower is being sent what it lacks.
    CatchingUp {
        /// After this entry.
        from: LogIndex,
        /// Up to this one.
        to: LogIndex,
    },
    /// A follower has made durable what it was found to lack.
    CaughtUp {
        /// The last entry of it.
        at: LogIndex,
    },
    /// A follower passed over entries that it has already.
    IgnoredRepeatedEntries {
        /// The last of them.
        last: LogIndex,
    },
    /// A follower passed over what a leader of an earlier reign says.
    IgnoredStaleLeader {
        /// The reign.
        epoch: Epoch,
    },
    /// The leader has learnt that a follower is behind, and ships what it lacks.
    FollowerBehind {
        /// The follower.
        follower: NodeId,
        /// How many durable entries it lacks.
        entries: u64,
    },
    /// The leader answered a write that is in its log already, without doing it again.
    RecognisedRetry {
        /// The client.
        client: NodeId,
        /// Where the write stands.
        index: LogIndex,
    },
    /// The leader passed over a write whose client has gone on to a later one.
    IgnoredStaleWrite {
        /// The client.
        client: NodeId,
        /// Its call.
        call: Call,
    },
    /// A follower refused a write.
    RefusedWrite {
        /// The client.
        client: NodeId,
    },
    /// A client sent a call once more.
    Retried {
        /// The call.
        call: Call,
        /// Where it went.
        to: NodeId,
    },
    /// A client has had no answer in time, and waits no longer.
    GaveUp {
        /// The call.
        call: Call,
    },
    /// A client passed over an answer to a call that it has given up, or that was answered already.
    LateAnswer {
        /// The call.
        call: Call,
        /// Who answered.
        by: NodeId,
    },
    /// The leader has waited for confirmations for too long, and acknowledges alone from here on.
    FellBack {
        /// How many entries waited.
        entries: u64,
    },
    /// Enough followers have caught up with a leader that acknowledged alone: it waits for confirmations again.
    WaitsAgain {
        /// After this entry.
        from: LogIndex,
    },
    /// The leader refused a write, since too many wait for confirmations.
    RefusedWriteInWait {
        /// The client.
        client: NodeId,
    },
    /// A member has heard nothing of a leader for too long, and stands for election.
    Stands {
        /// In this epoch.
        epoch: Epoch,
    },
    /// A member votes for another.
    Votes {
        /// For whom.
        candidate: NodeId,
        /// In which epoch.
        epoch: Epoch,
    },
    /// A member has been elected, and leads.
    Elected {
        /// In which epoch.
        epoch: Epoch,
        /// How many have voted for it, itself with them; 1 where an arbiter has appointed it.
        votes: u64,
    },
    /// A member follows a new leader.
    Follows {
        /// Whom.
        leader: NodeId,
        /// In which epoch.
        epoch: Epoch,
    },
    /// A leader leads no more.
    SteppedDown {
        /// It has heard of this epoch; or this is its own, and it has heard no majority for too long.
        epoch: Epoch,
    },
    /// A follower has cut off what its leader's log does not have.
    Rewound {
        /// After this entry.
        to: LogIndex,
        /// How many.
        entries: u64,
    },
    /// A replica lets a read wait until it has applied what the reader has seen.
    LetReadWait {
        /// The client.
        client: NodeId,
        /// What it waits for.
        position: LogIndex,
    },
    /// A replica has told a reader that it has not got as far as the reader has seen.
    TooFarBehind {
        /// The client.
        client: NodeId,
        /// How far that is.
        position: LogIndex,
    },
    /// A client's own follower has kept it waiting, and it reads at the next one from here on.
    MovedOn {
        /// The follower that it has left.
        from: NodeId,
    },
    /// An arbiter has heard nothing of a leader for too long, and takes it for dead.
    DeclaredDead {
        /// The leader.
        leader: NodeId,
        /// For how long.
        silent: Span,
    },
    /// An arbiter has chosen a leader.
    Appointed {
        /// Whom.
        leader: NodeId,
        /// For which epoch.
        epoch: Epoch,
    },
    /// An arbiter lets nobody lead: too few replicas have answered, or one that may have what was acknowledged has not.
    ChoseNobody {
        /// How many have answered.
        answers: u64,
    },
    /// The store of tokens has not answered a client in time: it goes on without.
    StoreSilent {
        /// The call that waited.
        call: Call,
    },
    /// A replica has dropped the beginning of its log.
    DroppedLog {
        /// Up to this entry.
        to: LogIndex,
    },
    /// A replica has dropped what a follower needs of its log, since the log had become too long.
    LostSlot {
        /// The follower.
        follower: NodeId,
    },
    /// A replica makes a copy of its state for another, or goes on with one.
    MakesCopy {
        /// For whom.
        follower: NodeId,
        /// As of this entry.
        of: LogIndex,
        /// So many parts have come there already.
        parts: u64,
    },
    /// A follower lacks what the log of whom it follows has no more, and wants a copy of the state.
    WantsCopy {
        /// So many parts of one are here already.
        parts: u64,
    },
    /// A replica has put a copy of another's state in the place of all that it had.
    TookCopy {
        /// As of this entry.
        at: LogIndex,
    },
    /// A follower has left whom it followed, which is silent, or has gone back there.
    TurnedTo {
        /// Whom it follows now.
        upstream: NodeId,
    },
    /// A leader takes no more writes, and waits until another has everything and can lead.
    HandsOver {
        /// Which.
        to: NodeId,
    },
    /// That one has not caught up in time, and the leader goes on.
    KeepsLeading {
        /// Who was to lead.
        to: NodeId,
    },
    /// A follower has parked writes that it cuts off, since its leader does not have them.
    Parked {
        /// How many are safe in its parking place.
        entries: u64,
        /// How many had no room there, and are gone.
        thrown_away: u64,
    },
    /// A replica has cancelled a read that took long, since it was blocking replication.
    CancelledRead {
        /// Whose it was.
        client: NodeId,
    },
    /// An outside store refused what a leader writes: it has seen the token of a later one.
    RefusedToken {
        /// The leader.
        leader: NodeId,
        /// Its epoch.
        epoch: Epoch,
    },
    /// An outside store took what a leader writes, though a later one has written already: it checks no tokens.
    TookFromPast {
        /// The leader.
        leader: NodeId,
        /// Its epoch.
        epoch: Epoch,
    },
    /// An arbiter has the power of a leader switched that it takes for dead, to make sure of it.
    Shoots {
        /// The leader.
        leader: NodeId,
    },
    /// A member has heard nothing of a leader for too long, and asks who would vote for it.
    AsksFirst {
        /// In this epoch, should it begin.
        epoch: Epoch,
    },
    /// An arbiter lets nobody lead, though enough have answered: who could lead must not, or is too far behind.
    NobodyFit {
        /// How many have answered.
        answers: u64,
    },
}

kinds! {
    Note:
    "recovered" => Self::Recovered { .. },
    "dropped-torn-tail" => Self::DroppedTornTail { .. },
    "asked-for-missing" => Self::AskedForMissing { .. },
    "catching-up" => Self::CatchingUp { .. },
    "caught-up" => Self::CaughtUp { .. },
    "ignored-repeated-entries" => Self::IgnoredRepeatedEntries { .. },
    "ignored-stale-leader" => Self::IgnoredStaleLeader { .. },
    "follower-behind" => Self::FollowerBehind { .. },
    "recognised-retry" => Self::RecognisedRetry { .. },
    "ignored-stale-write" => Self::IgnoredStaleWrite { .. },
    "refused-write" => Self::RefusedWrite { .. },
    "retried" => Self::Retried { .. },
    "gave-up" => Self::GaveUp { .. },
    "late-answer" => Self::LateAnswer { .. },
    "fell-back" => Self::FellBack { .. },
    "waits-again" => Self::WaitsAgain { .. },
    "refused-write-in-wait" => Self::RefusedWriteInWait { .. },
    "stands" => Self::Stands { .. },
    "votes" => Self::Votes { .. },
    "elected" => Self::Elected { .. },
    "follows" => Self::Follows { .. },
    "stepped-down" => Self::SteppedDown { .. },
    "rewound" => Self::Rewound { .. },
    "let-read-wait" => Self::LetReadWait { .. },
    "too-far-behind" => Self::TooFarBehind { .. },
    "moved-on" => Self::MovedOn { .. },
    "declared-dead" => Self::DeclaredDead { .. },
    "appointed" => Self::Appointed { .. },
    "chose-nobody" => Self::ChoseNobody { .. },
    "store-silent" => Self::StoreSilent { .. },
    "dropped-log" => Self::DroppedLog { .. },
    "lost-slot" => Self::LostSlot { .. },
    "makes-copy" => Self::MakesCopy { .. },
    "wants-copy" => Self::WantsCopy { .. },
    "took-copy" => Self::TookCopy { .. },
    "turned-to" => Self::TurnedTo { .. },
    "hands-over" => Self::HandsOver { .. },
    "keeps-leading" => Self::KeepsLeading { .. },
    "parked" => Self::Parked { .. },
    "cancelled-read" => Self::CancelledRead { .. },
    "refused-token" => Self::RefusedToken { .. },
    "took-from-past" => Self::TookFromPast { .. },
    "shoots" => Self::Shoots { .. },
    "asks-first" => Self::AsksFirst { .. },
    "nobody-fit" => Self::NobodyFit { .. },
}

impl Note {
    /// The sentence, with nodes called as `name` says.
    pub fn sentence<N: fmt::Display>(&self, name: impl Fn(NodeId) -> N) -> String {
        match *self {
            Self::Recovered { last, replayed: 0 } => vocabulary::recovered(last),
            Self::Recovered { last, replayed } => format!(
                "{}, and replayed {}",
                vocabulary::recovered(last),
                counted(replayed)
            ),
            Self::DroppedTornTail { bytes } => vocabulary::dropped_torn_tail(bytes),
            Self::AskedForMissing { after } => vocabulary::asked_for_missing(after),
            Self::CatchingUp { from, to } => format!("is catching up from entry {from} to {to}"),
            Self::CaughtUp { at } => format!("caught up at entry {at}"),
            Self::IgnoredRepeatedEntries { last } => {
                format!("ignored entries up to {last}, which it already has")
            }
            Self::IgnoredStaleLeader { epoch } => {
                format!("ignored a leader of the old epoch {epoch}")
            }
            Self::FollowerBehind { follower, entries } => {
                format!(
                    "found that {} is {} behind",
                    name(follower),
                    counted(entries)
                )
            }
            Self::RecognisedRetry { client, index } => {
                vocabulary::recognised_retry(name(client), index)
            }
            Self::IgnoredStaleWrite { client, call } => {
                vocabulary::ignored_stale_write(name(client), call)
            }
            Self::Stands { epoch } => format!("stands for election in epoch {epoch}"),
            Self::AsksFirst { epoch } => {
                format!("asks who would vote for it in epoch {epoch}")
            }
            Self::Votes { candidate, epoch } => {
                format!("votes for {} in epoch {epoch}", name(candidate))
            }
            Self::Elected { epoch, votes } => {
                let votes = vocabulary::amount(votes, "vote");
                format!("becomes the leader of epoch {epoch} with {votes}")
            }
            Self::Follows { leader, epoch } => {
                format!("follows {}, the leader of epoch {epoch}", name(leader))
            }
            Self::SteppedDown { epoch } => format!("steps down in epoch {epoch}"),
            Self::Rewound { to, entries } => format!(
                "truncated {} after entry {to}, which its leader does not have",
                counted(entries)
            ),
            Self::CancelledRead { client } => format!(
                "cancelled a long read by {}: it was in the way of the log",
                name(client)
            ),
            Self::Parked {
                entries,
                thrown_away: 0,
            } => format!(
                "parked {} before truncating its log",
                vocabulary::amount(entries, "write")
            ),
            Self::Parked {
                entries,
                thrown_away,
            } => format!(
                "parked {} before truncating its log, and had no room for {thrown_away} more",
                vocabulary::amount(entries, "write")
            ),
            Self::DeclaredDead { leader, silent } => format!(
                "has not heard from {} for {silent}, and presumes it dead",
                name(leader)
            ),
            Self::Appointed { leader, epoch } => {
                format!("appoints {} to lead in epoch {epoch}", name(leader))
            }
            Self::RefusedToken { leader, epoch } => format!(
                "refused a write from {}: its fencing token {epoch} is out of date",
                name(leader)
            ),
            Self::TookFromPast { leader, epoch } => format!(
                "accepted a write from {}, the leader of the old epoch {epoch}",
                name(leader)
            ),
            Self::Shoots { leader } => format!(
                "cuts the power of {} so that it cannot keep leading",
                name(leader)
            ),
            Self::HandsOver { to } => format!("hands over to {}", name(to)),
            Self::KeepsLeading { to } => {
                format!("keeps leading: {} has not caught up", name(to))
            }
            Self::ChoseNobody { answers: 0 } => {
                "appoints no leader: no replica answered".to_owned()
            }
            Self::ChoseNobody { answers } => {
                format!("appoints no leader: only {answers} answered, which is not enough")
            }
            Self::NobodyFit { answers } => {
                format!("appoints no leader: {answers} answered, but none is eligible")
            }
            Self::FellBack { entries } => format!(
                "timed out waiting for followers to confirm {}, and falls back to asynchronous replication",
                counted(entries)
            ),
            Self::WaitsAgain { from } => {
                format!("waits for confirmations again, after entry {from}")
            }
            Self::RefusedWriteInWait { client } => format!(
                "refused a write from {}: too many writes are awaiting confirmation",
                name(client)
            ),
            Self::RefusedWrite { client } => {
                format!(
                    "refused a write from {}: it is not the leader",
                    name(client)
                )
            }
            Self::Retried { call, to } => vocabulary::retried(call, name(to)),
            Self::GaveUp { call } => vocabulary::gave_up(call),
            Self::DroppedLog { to } => format!("dropped its log up to entry {to}"),
            Self::LostSlot { follower } => {
                format!("dropped log entries that {} still needs", name(follower))
            }
            Self::MakesCopy {
                follower,
                of,
                parts: 0,
            } => format!("copies its state as of entry {of} for {}", name(follower)),
            Self::MakesCopy {
                follower,
                of,
                parts,
            } => format!(
                "resumes copying its state as of entry {of} for {}, after {}",
                name(follower),
                vocabulary::amount(parts, "part")
            ),
            Self::WantsCopy { parts: 0 } => {
                "needs entries that are no longer in the log, and requests a copy of the state"
                    .to_owned()
            }
            Self::WantsCopy { parts } => format!(
                "requests the rest of a copy, after {}",
                vocabulary::amount(parts, "part")
            ),
            Self::TookCopy { at } => {
                format!("replaced its state with a copy as of entry {at}")
            }
            Self::TurnedTo { upstream } => format!("switches to following {}", name(upstream)),
            Self::LateAnswer { call, by } => vocabulary::late_answer(name(by), call),
            Self::StoreSilent { call } => {
                format!("continues call {call} without the token store, which did not answer")
            }
            Self::LetReadWait { client, position } => {
                format!("makes a read by {} wait for entry {position}", name(client))
            }
            Self::TooFarBehind { client, position } => format!(
                "told {} that it has not reached entry {position}",
                name(client)
            ),
            Self::MovedOn { from } => {
                format!(
                    "switches to another follower: {} did not answer in time",
                    name(from)
                )
            }
        }
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.sentence(|node| node))
    }
}
