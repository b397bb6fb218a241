//! The declarations of the protocol's settings. See [`settings`](seedbed_base::settings).

use super::config::{HandOver, Index, Placement, Rebalance, Routing, Settings};
use super::map::PARTITIONS_MAX;
use seedbed_base::settings::{Setting, settings};

const PLACEMENTS: [(&str, Placement); 4] = [
    ("key-range", Placement::KeyRange),
    ("hash-range", Placement::HashRange),
    ("fixed", Placement::Fixed),
    ("mod-n", Placement::ModN),
];

const ROUTINGS: [(&str, Routing); 3] = [
    ("any-node", Routing::AnyNode),
    ("tier", Routing::Tier),
    ("client", Routing::Client),
];

const REBALANCING: [(&str, Rebalance); 4] = [
    ("off", Rebalance::Off),
    ("count", Rebalance::Count),
    ("load", Rebalance::Load),
    ("random", Rebalance::Random),
];

const HAND_OVERS: [(&str, HandOver); 2] = [
    ("repeat", HandOver::Repeat),
    ("resume-on-timeout", HandOver::ResumeOnTimeout),
];

const INDEXES: [(&str, Index); 3] = [
    ("none", Index::None),
    ("local", Index::Local),
    ("global", Index::Global),
];

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = settings! {
    /// how keys are assigned to partitions. `key-range`: by ranges of keys. `hash-range`: by ranges
    /// of hashes. `fixed`: by ranges of hashes that never split or merge. `mod-n`: like `fixed`,
    /// but partition i must be on node i mod N
    placement: word(PLACEMENTS);
    /// the initial number of hash partitions
    partitions: number(1..=PARTITIONS_MAX as u64);
    /// the keys at which the initial key ranges begin, in ascending order
    split_at: structured("one partition");
    /// whether only the part of a key before its first `/` is hashed
    compound_keys: flag();
    /// the number of keys above which a partition splits
    split_keys: optional_number(1..=1_000_000_000);
    /// the number of requests per second above which a partition splits
    split_rate: optional_number(1..=1_000_000_000);
    /// two adjacent partitions on one node merge if together they have fewer keys than this
    merge_keys: optional_number(1..=1_000_000_000);
    /// the nodes that start without partitions
    joining: structured("none");
    /// which moves the master chooses. `off`: none. `count`: those that even out the partitions per
    /// node. `load`: those that even out the requests per second. `random`: random moves for as
    /// long as requests arrive, as a stress test
    rebalance: word(REBALANCING);
    /// how often the master considers a move; only one runs at a time
    rebalance_every: duration();
    /// the number of rows in each batch of a move
    copy_rows: number(1..=100_000);
    /// the pause between the batches of a move, until the partition is frozen
    copy_pause: duration();
    /// what the old owner does if its hand-over gets no reply. `repeat`: sends it again.
    /// `resume-on-timeout`: serves the partition again, which can lose writes
    hand_over: word(HAND_OVERS);
    /// where clients send requests. `any-node`: to a random node, which forwards them. `tier`: to
    /// one of the `routers`. `client`: to the owner, according to the client's own map
    request_routing: word(ROUTINGS) => routing;
    /// the nodes that only route requests and never own a partition
    routers: structured("none");
    /// the secondary index on the words of values. `none`: a search reads every row. `local`: each
    /// partition indexes its own rows. `global`: the index is partitioned by word and updated
    /// asynchronously
    index: word(INDEXES);
    /// how long a node collects writes before it updates a global index
    index_delay: duration();
    /// whether a search reads each row that a global index lists, and drops those that no longer
    /// match
    recheck: flag();
    /// how long a scan or search waits for all partitions before it returns a partial result
    partial_after: optional_duration();
    /// how often a node reports to the master, refreshes its map and considers a split or merge
    heartbeat: duration();
    /// how many nodes form each Raft group. With 9 nodes and 3 copies, the first three nodes have
    /// the usual roles, and the next two sets of three are their copies
    copies: number(1..=seedbed_layers::COPIES_MAX as u64);
    /// with `copies`: how long a group's leader may be silent before an election
    failover_timeout: duration();
};
