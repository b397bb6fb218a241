//! The settings that supplement [`Settings`](crate::Settings). They take effect in an
//! [`extended::Node`](crate::extended::Node).

use seedbed_sim::{NodeId, Span};

use seedbed_base::settings::{Setting, settings};

/// Additional settings of a group. [`EXTENSIONS`] describes each setting in full.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Extensions {
    /// Whether the leader announces each commit immediately.
    pub prompt_commit_notice: bool,
    /// Whether followers apply entries that may not be committed.
    pub apply_on_receipt: bool,
    /// Whether followers forward writes and serve linearizable reads.
    pub forwarding: bool,
    /// The random addition to the election timeout, as a percentage of it.
    pub election_spread_percent: Option<u32>,
    /// The silence after which a follower counts as disconnected.
    pub follower_timeout: Option<Span>,
    /// The number of connected followers below which the leader refuses writes.
    pub min_followers: Option<u32>,
    /// The silence after which a follower no longer counts towards `min_followers`.
    pub min_followers_lag: Option<Span>,
    /// Whether a restart loses the entries that were not saved.
    pub volatile_log: bool,
    /// The interval at which a volatile log is saved.
    pub save_every: Option<Span>,
    /// Whether periodic timers start at a random point of their period.
    pub random_phases: bool,
    /// Whether other nodes notice a crash through their connections.
    pub crash_closes_connections: bool,
    /// Whether clients send each request only once.
    pub single_attempt: bool,
    /// The interval at which the leader and the arbiters are in contact.
    pub report_every: Option<Span>,
    /// The time for which a leader tries to renew its lease before it steps down.
    pub renewal_timeout: Option<Span>,
    /// The time for which an arbiter waits for the replicas' positions.
    pub candidate_timeout: Option<Span>,
    /// Whether the arbiter promotes a replica however few have responded.
    pub promote_any: bool,
    /// The number of arbiters that must agree that the leader is down.
    pub arbiter_quorum: Option<u32>,
    /// The pause after a failed attempt at a failover.
    pub failover_retry: Option<Span>,
    /// The time for which arbiters tolerate a former leader that still accepts writes.
    pub demote_after: Option<Span>,
    /// Whether each arbiter shares a replica's side of every partition.
    pub arbiters_beside_replicas: bool,
    /// Whether the leader keeps a set of in-sync followers, the only ones that may be promoted.
    pub in_sync: bool,
    /// The size of that set below which nothing is committed.
    pub min_in_sync: Option<u32>,
    /// The longest time without a leader after which a replica may still be promoted.
    pub disconnected_max: Option<Span>,
    /// The time for which an arbiter that would replace the leader waits for votes.
    pub vote_timeout: Option<Span>,
    /// Whether a leader that restarts after it was replaced follows nobody until it is demoted.
    pub restart_keeps_role: bool,
    /// Whether a new leader applies its backlog before it serves requests.
    pub promote_after_backlog: bool,
    /// Whether the arbiters are voters without data.
    pub arbiters_vote: bool,
    /// The time for which followers get nothing after a restart at either end.
    pub resync_takes: Option<Span>,
    /// Whether a leader sends no heartbeats while its disk is stalled.
    pub heartbeats_need_disk: bool,
    /// Whether a volatile log survives a crash that kills only the process.
    pub kills_keep_log: bool,
    /// The fewest new entries for which a volatile log is saved.
    pub save_entries: Option<u32>,
    /// The planned changes of voters, in chronological order.
    pub membership: Vec<VoterChange>,
    /// The nodes of all arbiters.
    pub arbiters: Vec<NodeId>,
    /// Whether the network may duplicate a request. If so, a refusal does not prove that a write
    /// had no effect.
    pub may_duplicate: bool,
}

impl Default for Extensions {
    fn default() -> Self {
        Self {
            prompt_commit_notice: false,
            apply_on_receipt: false,
            forwarding: false,
            election_spread_percent: None,
            follower_timeout: None,
            min_followers: None,
            min_followers_lag: None,
            volatile_log: false,
            save_every: None,
            random_phases: false,
            crash_closes_connections: false,
            single_attempt: false,
            report_every: None,
            renewal_timeout: None,
            candidate_timeout: None,
            promote_any: false,
            arbiter_quorum: None,
            failover_retry: None,
            demote_after: None,
            arbiters_beside_replicas: false,
            in_sync: false,
            min_in_sync: None,
            disconnected_max: None,
            vote_timeout: None,
            restart_keeps_role: false,
            promote_after_backlog: true,
            arbiters_vote: false,
            resync_takes: None,
            heartbeats_need_disk: false,
            kills_keep_log: false,
            save_entries: None,
            membership: Vec::new(),
            arbiters: Vec::new(),
            may_duplicate: false,
        }
    }
}

/// The planned addition or removal of one voter. A replica whose first change is an addition starts
/// without a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct VoterChange {
    /// The earliest time of the change, measured from the start of the run on the leader's clock.
    pub at: Span,
    /// The replica that gains or loses its vote.
    pub node: NodeId,
    /// Whether the replica votes after the change.
    pub votes: bool,
}

impl VoterChange {
    /// Plans to make `node` a voter.
    pub const fn add(at: Span, node: NodeId) -> Self {
        Self {
            at,
            node,
            votes: true,
        }
    }

    /// Plans to take the vote from `node`.
    pub const fn remove(at: Span, node: NodeId) -> Self {
        Self {
            at,
            node,
            votes: false,
        }
    }
}

impl Extensions {
    /// Returns whether clients learn the leader from the arbiters.
    pub(crate) fn asks_arbiters(&self) -> bool {
        self.single_attempt && self.arbiter_quorum.is_some()
    }

    /// Returns the voters without data.
    pub(crate) fn witnesses(&self) -> &[NodeId] {
        if self.arbiters_vote {
            &self.arbiters
        } else {
            &[]
        }
    }

    /// Returns those of `replicas` that vote after the first `changes` changes of membership.
    pub fn voters(&self, replicas: &[NodeId], changes: usize) -> Vec<NodeId> {
        let (made, planned) = self.membership.split_at(changes);
        let votes = |node: &NodeId| match made.iter().rfind(|it| it.node == *node) {
            Some(last) => last.votes,
            None => planned
                .iter()
                .find(|it| it.node == *node)
                .is_none_or(|next| !next.votes),
        };
        replicas.iter().copied().filter(votes).collect()
    }
}

/// The declarations of the [`Extensions`], in the order in which they are written to a file.
pub const EXTENSIONS: &[Setting<Extensions>] = settings! {
    /// whether the leader tells followers of each commit at once, and not only with its next write
    /// or heartbeat. Needs an `election` or an arbiter
    prompt_commit_notice: flag();
    /// whether followers apply an entry as soon as it is durable, although a new leader may roll it
    /// back. Needs an `election` or an arbiter; the followers of a fixed leader always do this
    apply_on_receipt: flag();
    /// whether followers pass writes on to the leader and answer reads themselves. Unless `reads`
    /// is `local`, they first ask the leader how far they must have applied. Needs an `election`
    forwarding: flag();
    /// the largest random addition to the election timeout, as a percentage of it. With this
    /// setting, a replica also restarts its timeout whenever it learns of a new epoch
    election_spread_percent: optional_number(1..=1000);
    /// how long a follower may be silent before the leader counts it as disconnected, instead of
    /// four heartbeats. An elected leader also checks for a majority at that moment
    follower_timeout: optional_duration();
    /// how many followers must be connected for the leader to accept a write. The write does not
    /// wait for them
    min_followers: optional_number(1..=1000);
    /// how long a follower may be silent and still count towards `min_followers`, instead of
    /// `follower_timeout`. The leader checks this at each heartbeat
    min_followers_lag: optional_duration();
    /// whether a replica that restarts loses all entries since it last saved its log. Needs an
    /// `election` or an arbiter
    volatile_log: flag();
    /// how often a `volatile_log` is saved. Without it, a replica restarts empty
    save_every: optional_duration();
    /// whether heartbeats, reports and saves start at a point of their period that depends on the
    /// seed, so that a fault at a fixed time can fall anywhere between two of them
    random_phases: flag();
    /// whether a crash kills only the process, so that its machine closes its connections and
    /// refuses new ones. `site-down`, `leave` and STONITH stay silent
    crash_closes_connections: flag();
    /// whether clients send each request only once and follow no redirect. After a failure they
    /// try the next replica or, with an `arbiter_quorum`, ask the arbiters for the leader
    single_attempt: flag();
    /// how often the leader reports to the arbiter or, with an `arbiter_quorum`, the arbiters ping
    /// the replicas, instead of at every heartbeat
    report_every: optional_duration();
    /// makes each report renew a lease: the leader steps down if the arbiter has not answered this
    /// long after a report was due. Needs `report_every`
    renewal_timeout: optional_duration();
    /// how long an arbiter waits for the replicas' positions, instead of four heartbeats. A single
    /// arbiter then also waits for the old leader, unless its connection is closed
    candidate_timeout: optional_duration();
    /// whether the arbiter promotes the best replica that answers, even if a silent one may have
    /// more acknowledged writes. Arbiters with a quorum always do
    promote_any: flag();
    /// allows several arbiters, of which this many must find the leader silent. A majority of all
    /// arbiters then elects one to carry out the failover. A leader that restarts in time keeps
    /// its role, whatever it has lost
    arbiter_quorum: optional_number(1..=100);
    /// with an `arbiter_quorum`: how long arbiters wait after an attempt at a failover before they
    /// make another, instead of their `timeout`
    failover_retry: optional_duration();
    /// with an `arbiter_quorum`: a replaced leader ignores its successor and accepts writes, until
    /// an arbiter has seen it do so for this long
    demote_after: optional_duration();
    /// whether the first arbiter shares the first replica's side of every partition, the second
    /// that of the second, and so on
    arbiters_beside_replicas: flag();
    /// whether the leader keeps a set of in-sync followers, which the arbiter records. Writes wait
    /// only for these, and only these may be promoted. With `wait = "first"` the set has `count`
    /// members, and otherwise all that have caught up. The leader replaces disconnected members
    /// whenever it reports to the arbiter
    in_sync: flag();
    /// with `in_sync`: the fewest followers in the set with which writes are acknowledged. Without
    /// it, a leader that has lost them all continues alone, and nobody can replace it
    min_in_sync: optional_number(1..=1000);
    /// with an `arbiter_quorum`: no replica is promoted if it had been disconnected for longer than
    /// this when the arbiter found the leader silent
    disconnected_max: optional_duration();
    /// with an `arbiter_quorum`: how long an arbiter that would replace the leader waits for votes,
    /// instead of four reports. Late votes replace even a leader that answers again
    vote_timeout: optional_duration();
    /// with `demote_after`: whether a leader that restarts after it was replaced follows nobody until
    /// an arbiter demotes it. It takes no writes meanwhile
    restart_keeps_role: flag();
    /// whether a new leader serves nothing until it has applied its backlog, at the mean rate of its
    /// `apply` settings. Otherwise that takes no time
    promote_after_backlog: flag();
    /// with an `election`: each arbiter is a voter without data, and appoints nobody. It grants no
    /// vote within its `timeout` of a heartbeat. A `majority` acknowledgement needs as many replicas
    /// as make a majority of all voters, or all replicas if there are fewer
    arbiters_vote: flag();
    /// how long a follower must wait for the log after it or its leader has restarted, as for a full
    /// copy. A follower's restart is noticed only with `crash_closes_connections`
    resync_takes: optional_duration();
    /// whether a leader sends no heartbeats while a sync of its log is overdue, so that a stalled
    /// disk leads to a failover
    heartbeats_need_disk: flag();
    /// whether a `volatile_log` survives a crash that kills only the process, as a file's unsynced
    /// pages do. Needs `crash_closes_connections`
    kills_keep_log: flag();
    /// with `save_every`: the log is saved only if it has at least this many new entries
    save_entries: optional_number(1..=2_147_483_647);
    /// planned changes of the voters, each of which adds or removes one. A replica without a vote
    /// still receives the log. Needs an `election` and `majority` acknowledgement
    membership: structured("none");
};
