//! The events that nodes record in the trace.

use std::fmt;

use seedbed_sim::{NodeId, Span};

use crate::replication::log::{Call, Epoch, LogIndex};
use crate::replication::notes::notes;
use crate::replication::vocabulary::{self, counted};

notes!(
    /// An event. It prints as a sentence without its subject, which is the node: `caught up at entry 17`.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    pub enum Note {
        /// A replica came up, recovered, and serves.
        #[kind = "recovered"]
        Recovered {
            /// The last entry of its log.
            last: LogIndex,
            /// Entries that its engine lacked, and that were applied again.
            replayed: u64,
        },
        DroppedTornTail,
        AskedForMissing,
        /// A follower is being sent what it lacks.
        #[kind = "catching-up"]
        CatchingUp {
            /// After this entry.
            from: LogIndex,
            /// Up to this one.
            to: LogIndex,
        },
        /// A follower has made durable what it was found to lack.
        #[kind = "caught-up"]
        CaughtUp {
            /// The last entry of it.
            at: LogIndex,
        },
        /// A follower passed over entries that it has already.
        #[kind = "ignored-repeated-entries"]
        IgnoredRepeatedEntries {
            /// The last of them.
            last: LogIndex,
        },
        /// A follower passed over what a leader of an earlier reign says.
        #[kind = "ignored-stale-leader"]
        IgnoredStaleLeader {
            /// The reign.
            epoch: Epoch,
        },
        /// The leader has learnt that a follower is behind, and ships what it lacks.
        #[kind = "follower-behind"]
        FollowerBehind {
            /// The follower.
            follower: NodeId,
            /// How many durable entries it lacks.
            entries: u64,
        },
        RecognisedRetry,
        IgnoredStaleWrite,
        /// A follower refused a write.
        #[kind = "refused-write"]
        RefusedWrite {
            /// The client.
            client: NodeId,
        },
        Retried,
        GaveUp,
        LateAnswer,
        /// The leader has waited for confirmations for too long, and acknowledges alone from here on.
        #[kind = "fell-back"]
        FellBack {
            /// How many entries waited.
            entries: u64,
        },
        /// Enough followers have caught up with a leader that acknowledged alone: it waits for confirmations again.
        #[kind = "waits-again"]
        WaitsAgain {
            /// After this entry.
            from: LogIndex,
        },
        RefusedWriteInWait,
        /// A member has heard nothing of a leader for too long, and stands for election.
        #[kind = "stands"]
        Stands {
            /// In this epoch.
            epoch: Epoch,
        },
        /// A member votes for another.
        #[kind = "votes"]
        Votes {
            /// For whom.
            candidate: NodeId,
            /// In which epoch.
            epoch: Epoch,
        },
        /// A member has been elected, and leads.
        #[kind = "elected"]
        Elected {
            /// In which epoch.
            epoch: Epoch,
            /// How many have voted for it, itself with them; 1 where an arbiter has appointed it.
            votes: u64,
        },
        /// A member follows a new leader.
        #[kind = "follows"]
        Follows {
            /// Whom.
            leader: NodeId,
            /// In which epoch.
            epoch: Epoch,
        },
        /// A leader leads no more.
        #[kind = "stepped-down"]
        SteppedDown {
            /// It has heard of this epoch; or this is its own, and it has heard no majority for too long.
            epoch: Epoch,
        },
        Rewound,
        /// A replica lets a read wait until it has applied what the reader has seen.
        #[kind = "let-read-wait"]
        LetReadWait {
            /// The client.
            client: NodeId,
            /// What it waits for.
            position: LogIndex,
        },
        /// A replica has told a reader that it has not got as far as the reader has seen.
        #[kind = "too-far-behind"]
        TooFarBehind {
            /// The client.
            client: NodeId,
            /// How far that is.
            position: LogIndex,
        },
        /// A client's own follower has kept it waiting, and it reads at the next one from here on.
        #[kind = "moved-on"]
        MovedOn {
            /// The follower that it has left.
            from: NodeId,
        },
        /// An arbiter has heard nothing of a leader for too long, and takes it for dead.
        #[kind = "declared-dead"]
        DeclaredDead {
            /// The leader.
            leader: NodeId,
            /// For how long.
            silent: Span,
        },
        /// An arbiter has chosen a leader.
        #[kind = "appointed"]
        Appointed {
            /// Whom.
            leader: NodeId,
            /// For which epoch.
            epoch: Epoch,
        },
        /// An arbiter lets nobody lead: too few replicas have answered, or one that may have what was acknowledged has not.
        #[kind = "chose-nobody"]
        ChoseNobody {
            /// How many have answered.
            answers: u64,
        },
        /// The store of tokens has not answered a client in time: it goes on without.
        #[kind = "store-silent"]
        StoreSilent {
            /// The call that waited.
            call: Call,
        },
        /// A replica has dropped the beginning of its log.
        #[kind = "dropped-log"]
        DroppedLog {
            /// Up to this entry.
            to: LogIndex,
        },
        /// A replica has dropped what a follower needs of its log, since the log had become too long.
        #[kind = "lost-slot"]
        LostSlot {
            /// The follower.
            follower: NodeId,
        },
        /// A replica makes a copy of its state for another, or goes on with one.
        #[kind = "makes-copy"]
        MakesCopy {
            /// For whom.
            follower: NodeId,
            /// As of this entry.
            of: LogIndex,
            /// So many parts have come there already.
            parts: u64,
        },
        /// A follower lacks what the log of whom it follows has no more, and wants a copy of the state.
        #[kind = "wants-copy"]
        WantsCopy {
            /// So many parts of one are here already.
            parts: u64,
        },
        /// A replica has put a copy of another's state in the place of all that it had.
        #[kind = "took-copy"]
        TookCopy {
            /// As of this entry.
            at: LogIndex,
        },
        /// A follower has left whom it followed, which is silent, or has gone back there.
        #[kind = "turned-to"]
        TurnedTo {
            /// Whom it follows now.
            upstream: NodeId,
        },
        /// A leader takes no more writes, and waits until another has everything and can lead.
        #[kind = "hands-over"]
        HandsOver {
            /// Which.
            to: NodeId,
        },
        /// That one has not caught up in time, and the leader goes on.
        #[kind = "keeps-leading"]
        KeepsLeading {
            /// Who was to lead.
            to: NodeId,
        },
        /// A follower has parked writes that it cuts off, since its leader does not have them.
        #[kind = "parked"]
        Parked {
            /// How many are safe in its parking place.
            entries: u64,
            /// How many had no room there, and are gone.
            thrown_away: u64,
        },
        /// A replica has cancelled a read that took long, since it was blocking replication.
        #[kind = "cancelled-read"]
        CancelledRead {
            /// Whose it was.
            client: NodeId,
        },
        /// An outside store refused what a leader writes: it has seen the token of a later one.
        #[kind = "refused-token"]
        RefusedToken {
            /// The leader.
            leader: NodeId,
            /// Its epoch.
            epoch: Epoch,
        },
        /// An outside store took what a leader writes, though a later one has written already: it checks no tokens.
        #[kind = "took-from-past"]
        TookFromPast {
            /// The leader.
            leader: NodeId,
            /// Its epoch.
            epoch: Epoch,
        },
        /// An arbiter has the power of a leader switched that it takes for dead, to make sure of it.
        #[kind = "shoots"]
        Shoots {
            /// The leader.
            leader: NodeId,
        },
        /// A member has heard nothing of a leader for too long, and asks who would vote for it.
        #[kind = "asks-first"]
        AsksFirst {
            /// In this epoch, should it begin.
            epoch: Epoch,
        },
        /// An arbiter lets nobody lead, though enough have answered: who could lead must not, or is too far behind.
        #[kind = "nobody-fit"]
        NobodyFit {
            /// How many have answered.
            answers: u64,
        },
    }
);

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
                format!("follows {} in epoch {epoch}", name(leader))
            }
            Self::SteppedDown { epoch } => format!("steps down in epoch {epoch}"),
            Self::Rewound { to, entries } => format!(
                "truncated {} after entry {to}, which its leader does not have",
                counted(entries)
            ),
            Self::CancelledRead { client } => format!(
                "cancelled a long read by {}: it was blocking replication",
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
                "accepted a write from {} with the old epoch {epoch}",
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
