//! The setting declarations for a leaderless cluster. See [`settings`](seedbed_base::settings).

use super::config::{Conflicts, Coordination, Hints, ReadRepair, ReadsAsk, Settings};
use super::extensions::{Extensions, Timestamps};
use seedbed_base::settings::{Setting, settings};

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = settings! {
    /// how many replicas hold each key (n), in all sites together. The key's hash on a ring selects
    /// them; if replicas have a `site`, copies are spread evenly over the sites, unless
    /// `replication` gives a number for each
    copies: number(1..=1_000);
    /// how many replicas must answer a read (the quorum r)
    read: level();
    /// how many replicas must acknowledge a write (the quorum w)
    write: level();
    /// who sends a request to the key's replicas and gathers the answers. `replica`: one of them,
    /// chosen by the client. `client`: the client itself
    coordination: word(Coordination::CATALOG);
    /// how concurrent writes of a key are resolved. `siblings`: keep all. `last-write-wins`: keep
    /// the latest timestamp. `last-received`: each replica keeps what reaches it last, so replicas
    /// can diverge permanently
    conflicts: word(Conflicts::CATALOG);
    /// when a read repairs stale replicas. `asynchronous`: after answering. `blocking`: before
    /// answering. `off`: never
    read_repair: word(ReadRepair::CATALOG);
    /// which replicas a read asks. `all`: every replica of the key; the first answers count, and
    /// all are repaired. `enough`: only as many as must answer, nearest first
    reads_ask: word(ReadsAsk::CATALOG);
    /// whether one replica sends the record and the others only a digest. If digests differ, the
    /// coordinator fetches the records
    digests: flag();
    /// when a read with `reads_ask = "enough"` asks one more replica. `never`: it waits for those
    /// that it asked. `always`: at once. `20ms`: after this or any other duration. `p99`: after
    /// this or any other percentile of recent read latencies, or after half of `request_timeout`
    /// until the coordinator has seen 16 reads
    speculative_retry: structured("`\"never\"`");
    /// what happens to a write for an unreachable replica. `off`: it is left to read repair and
    /// anti-entropy. `strict`: the coordinating replica keeps a hint, which counts only at level
    /// `any`, and delivers the write later. `sloppy`: another node accepts the write with a hint,
    /// and counts towards the level
    hints: word(Hints::CATALOG);
    /// how long a replica may be silent before another node stands in for it, with `sloppy` hints
    /// or at level `any`
    fallback_after: duration();
    /// how often replicas try to deliver their hints
    handoff_every: duration();
    /// the limit on hints that a replica delivers per attempt
    handoff_max: optional_number(1..=1_000_000);
    /// how long after a replica's failure nodes still store new hints for it. With `gossip_every`,
    /// it counts from the replica's last heartbeat; otherwise from the first write that the node
    /// could not deliver
    hint_window: optional_duration();
    /// the limit on hints that a node keeps
    hints_max: optional_number(1..=1_000_000);
    /// how often replicas tell each other which replicas are up; if unset, they do not gossip
    gossip_every: optional_duration();
    /// the failure detector's threshold, with gossip. At 8, a replica counts as down after a
    /// silence that is expected once in 10⁸ times
    phi: number(1..=16);
    /// how often each replica repairs all of its keys, by comparing hash trees with its peers.
    /// `200ms`: five times a second. `1s`: every second. `7d`: weekly, or after any other duration.
    /// `never`: only reads, hints and `repair` update a stale replica
    anti_entropy_every: structured("`\"1s\"`");
    /// how long tombstones are kept; if unset, for the whole run. With `sloppy` hints, a tombstone
    /// also stays until all replicas of its key have it
    tombstone_grace: optional_duration();
    /// how long a coordinator waits for replicas
    request_timeout: duration();
    /// how long a client waits before it tries another coordinator
    retry_after: optional_duration();
    /// whether increments and appends are also retried, which can apply them twice
    retry_updates: flag();
    /// how many tokens each replica has on the ring
    virtual_nodes: number(1..=1_024);
    /// how many siblings a key may have before its coordinator warns
    siblings_warning: number(1..=1_000_000);
    /// the limit on a key's siblings, beyond which writes fail
    siblings_max: optional_number(1..=1_000_000);
    /// the limit on replicas named in a causal context, beyond which the oldest are pruned
    context_max: optional_number(1..=1_000_000);
    /// whether each site is a separate cluster, with `copies` copies of each key, that forwards its
    /// writes to the others
    cluster_per_site: flag();
    /// replicas that join or leave during the run, one at a time
    membership: structured("none") => changes;
    /// replicas that are restored from a backup during the run
    restore: structured("none") => restores;
};

/// The settings stored in [`Extensions`], which are written to a file after the other settings.
pub const EXTENSIONS: &[Setting<Extensions>] = settings! {
    /// the number of copies in each site, and changes to the number of copies during the run
    replication: structured("none");
    /// repairs at chosen times, in addition to those of `anti_entropy_every`
    repair: structured("none") => repairs;
    /// times at which replicas remove the keys that they no longer replicate
    cleanup: structured("none") => cleanups;
    /// whose clock stamps a write, with `last-write-wins`. `coordinator`: that of the node that
    /// coordinates it. `client`: that of the client, whichever node coordinates it
    timestamps: word(Timestamps::CATALOG);
    /// how long a coordinator waits for the replicas of a read, instead of `request_timeout`
    read_timeout: optional_duration();
    /// whether a read with `reads_ask = "enough"` chooses at random among replicas that are equally
    /// near, instead of in the order of the ring
    spread_reads: flag();
    /// whether clients send each request only once, instead of after each `retry_after`. They then
    /// avoid a coordinator that has not answered, until all have failed them
    single_attempt: flag();
    /// whether a crash kills only the process, so that its machine closes its connections and
    /// refuses new ones. `site-down` stays silent
    crash_closes_connections: flag();
    /// how long a replica may leave a coordinator's requests unanswered before it counts as down,
    /// without gossip. A closed connection counts at once
    down_after: optional_duration();
    /// whether a read succeeds below its level, once all replicas that are not down have answered
    degraded_reads: flag();
    /// the same for a write, which also succeeds at its timeout if one replica has it. This is
    /// CouchDB's answer 202
    degraded_writes: flag();
};
