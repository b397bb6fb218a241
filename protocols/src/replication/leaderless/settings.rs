//! The setting declarations for a leaderless cluster. See [`settings`](crate::settings).

use super::config::{Conflicts, Coordination, Hints, ReadRepair, ReadsAsk, Settings};
use super::extensions::{Extensions, Timestamps};
use crate::settings::{
    Form, Setting, duration, flag, level, number, optional_duration, optional_number, structured,
    word,
};

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = &[
    number!(
        "copies",
        "how many replicas hold each key (n), in all sites together. The key's hash on a ring selects them; if replicas have a `site`, copies are spread evenly over the sites, unless `replication` gives a number for each",
        1..=1_000,
        copies
    ),
    level!(
        "read",
        "how many replicas must answer a read (the quorum r)",
        read
    ),
    level!(
        "write",
        "how many replicas must acknowledge a write (the quorum w)",
        write
    ),
    word!(
        "coordination",
        "who sends a request to the key's replicas and gathers the answers. `replica`: one of them, chosen by the client. `client`: the client itself",
        Coordination::CATALOG,
        coordination
    ),
    word!(
        "conflicts",
        "how concurrent writes of a key are resolved. `siblings`: keep all. `last-write-wins`: keep the latest timestamp. `last-received`: each replica keeps what reaches it last, so replicas can diverge permanently",
        Conflicts::CATALOG,
        conflicts
    ),
    word!(
        "read_repair",
        "when a read repairs stale replicas. `asynchronous`: after answering. `blocking`: before answering. `off`: never",
        ReadRepair::CATALOG,
        read_repair
    ),
    word!(
        "reads_ask",
        "which replicas a read asks. `all`: every replica of the key; the first answers count, and all are repaired. `enough`: only as many as must answer, nearest first",
        ReadsAsk::CATALOG,
        reads_ask
    ),
    flag!(
        "digests",
        "whether one replica sends the record and the others only a digest. If digests differ, the coordinator fetches the records",
        digests
    ),
    structured!(
        "speculative_retry",
        "when a read with `reads_ask = \"enough\"` asks one more replica. `never`: it waits for those that it asked. `always`: at once. `20ms`: after this or any other duration. `p99`: after this or any other percentile of recent read latencies, or after half of `request_timeout` until the coordinator has seen 16 reads",
        "`\"never\"`",
        speculative_retry
    ),
    word!(
        "hints",
        "what happens to a write for an unreachable replica. `off`: it is left to read repair and anti-entropy. `strict`: the coordinating replica keeps a hint, which counts only at level `any`, and delivers the write later. `sloppy`: another node accepts the write with a hint, and counts towards the level",
        Hints::CATALOG,
        hints
    ),
    duration!(
        "fallback_after",
        "how long a replica may be silent before another node stands in for it, with `sloppy` hints or at level `any`",
        fallback_after
    ),
    duration!(
        "handoff_every",
        "how often replicas try to deliver their hints",
        handoff_every
    ),
    optional_number!(
        "handoff_max",
        "the limit on hints that a replica delivers per attempt",
        1..=1_000_000,
        handoff_max
    ),
    optional_duration!(
        "hint_window",
        "how long after a replica's failure nodes still store new hints for it. With `gossip_every`, it counts from the replica's last heartbeat; otherwise from the first write that the node could not deliver",
        hint_window
    ),
    optional_number!(
        "hints_max",
        "the limit on hints that a node keeps",
        1..=1_000_000,
        hints_max
    ),
    optional_duration!(
        "gossip_every",
        "how often replicas tell each other which replicas are up; if unset, they do not gossip",
        gossip_every
    ),
    number!(
        "phi",
        "the failure detector's threshold, with gossip. At 8, a replica counts as down after a silence that is expected once in 10⁸ times",
        1..=16,
        phi
    ),
    structured!(
        "anti_entropy_every",
        "how often each replica repairs all of its keys, by comparing hash trees with its peers. `200ms`: five times a second. `1s`: every second. `7d`: weekly, or after any other duration. `never`: only reads, hints and `repair` update a stale replica",
        "`\"1s\"`",
        anti_entropy_every
    ),
    optional_duration!(
        "tombstone_grace",
        "how long tombstones are kept; if unset, for the whole run. With `sloppy` hints, a tombstone also stays until all replicas of its key have it",
        tombstone_grace
    ),
    duration!(
        "request_timeout",
        "how long a coordinator waits for replicas",
        request_timeout
    ),
    optional_duration!(
        "retry_after",
        "how long a client waits before it tries another coordinator",
        retry_after
    ),
    flag!(
        "retry_updates",
        "whether increments and appends are also retried, which can apply them twice",
        retry_updates
    ),
    number!(
        "virtual_nodes",
        "how many tokens each replica has on the ring",
        1..=1_024,
        virtual_nodes
    ),
    number!(
        "siblings_warning",
        "how many siblings a key may have before its coordinator warns",
        1..=1_000_000,
        siblings_warning
    ),
    optional_number!(
        "siblings_max",
        "the limit on a key's siblings, beyond which writes fail",
        1..=1_000_000,
        siblings_max
    ),
    optional_number!(
        "context_max",
        "the limit on replicas named in a causal context, beyond which the oldest are pruned",
        1..=1_000_000,
        context_max
    ),
    flag!(
        "cluster_per_site",
        "whether each site is a separate cluster, with `copies` copies of each key, that forwards its writes to the others",
        cluster_per_site
    ),
    structured!(
        "membership",
        "replicas that join or leave during the run, one at a time",
        "none",
        changes
    ),
    structured!(
        "restore",
        "replicas that are restored from a backup during the run",
        "none",
        restores
    ),
];

/// The settings stored in [`Extensions`], which are written to a file after the other settings.
pub const EXTENSIONS: &[Setting<Extensions>] = &[
    structured!(
        "replication",
        "the number of copies in each site, and changes to the number of copies during the run",
        "none",
        replication
    ),
    structured!(
        "repair",
        "repairs at chosen times, in addition to those of `anti_entropy_every`",
        "none",
        repairs
    ),
    structured!(
        "cleanup",
        "times at which replicas remove the keys that they no longer replicate",
        "none",
        cleanups
    ),
    word!(
        "timestamps",
        "whose clock stamps a write, with `last-write-wins`. `coordinator`: that of the node that coordinates it. `client`: that of the client, whichever node coordinates it",
        Timestamps::CATALOG,
        timestamps
    ),
];
