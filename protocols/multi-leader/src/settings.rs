//! The settings of a multi-leader cluster, declared in one place. See
//! [`settings`](seedbed_base::settings).

use super::config::{
    AutoIncrement, Clock, Conflicts, Detection, Extensions, HandlerRuns, ReadsAt, Settings,
    WritesAt,
};
use super::data::{COUNTERS, SETS};
use super::texts::Texts;
use super::topology::Shape;
use seedbed_base::settings::{Setting, settings};

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = settings! {
    /// how leaders are connected. `all-to-all`: each sends its changes to every other. `ring`: each
    /// sends changes to the next. `star`: all changes pass through the first leader. `tree`: the
    /// first leader is the root, and each has two below it. `links`: as the setting `links` says
    topology: word(Shape::CATALOG);
    /// the connected pairs of leaders, with `topology = "links"`: `[["leader-1", "leader-2"]]`
    links: structured("none");
    /// links that are added or removed during the run
    rewire: structured("none");
    /// whether a change waits for the changes that its leader had applied before it
    causal_order: flag();
    /// how many waiting changes a replica buffers. Further changes are dropped and sent again later
    buffer_max: number(1..=1_000_000);
    /// what a key holds after concurrent writes. `last-write-wins`: the value with the latest
    /// timestamp. `highest-replica`: the value from the leader listed last. `merge`: all values
    /// joined, as in `B/C`. `siblings`: all values, until the next write. `handler`: the result of
    /// `handler`. `edits`: a text with everyone's edits merged. `last-received`: the value that
    /// arrives last, so leaders can diverge permanently
    conflicts: word(Conflicts::CATALOG);
    /// the source of write timestamps. `wall`: the leader's clock. `hybrid`: a hybrid logical
    /// clock, which is later than every change that the leader has seen. `lamport`: a counter that
    /// exceeds every one that the leader has seen
    clock: word(Clock::CATALOG);
    /// how far ahead a timestamp may be before a replica waits, with hybrid clocks
    clock_ahead_max: duration();
    /// the expression that resolves conflicts, with `conflicts = "handler"`
    handler: structured("`\"max(values)\"`");
    /// when the handler runs. `on-write`: as soon as a replica finds a conflict. `on-read`: when
    /// the key is read
    handler_runs: word(HandlerRuns::CATALOG);
    /// how edits are merged, with `conflicts = "edits"`. `fugue`: character by character, using the
    /// Fugue CRDT. `rga`: character by character, using the RGA CRDT. `three-way`: by comparing
    /// versions, as Git does. `transform`: the first leader orders all edits and transforms each
    /// against the earlier ones, as Google Docs does
    texts: word(Texts::CATALOG);
    /// the data type of counters. `up-down`: can be incremented and decremented. `grow-only`: can
    /// only be incremented
    counters: word(COUNTERS);
    /// the data type of sets, which decides between a concurrent add and remove. `add-wins`: the
    /// element stays. `remove-wins`: the element is removed. `tombstones`: the older design of
    /// `add-wins`, which remembers every removal. `two-phase`: a removed element never returns.
    /// `grow-only`: nothing can be removed
    sets: word(SETS);
    /// which leader accepts a client's writes. `nearest`: the one nearest to the client. `home`:
    /// the key's home leader, which avoids conflicts
    writes_at: word(WritesAt::CATALOG);
    /// which replica answers a client's reads. `leader`: the client's leader. `site`: any replica
    /// in the client's site
    reads_at: word(ReadsAt::CATALOG);
    /// the home leader of each key prefix, with `writes_at = "home"`. Other keys are spread over
    /// all leaders
    homes: structured("none");
    /// when conflicts are detected. `asynchronous`: after the client is answered. `synchronous`:
    /// the leader asks all other leaders before it accepts a write
    detection: word(Detection::CATALOG);
    /// how leaders number new keys. `interleaved`: each from its own series. `next`: each with the
    /// next number that it does not hold, so two can choose the same
    auto_increment: word(AutoIncrement::CATALOG);
    /// how often replicas tell their neighbours what they hold, so that missing changes are sent
    /// again
    report_every: duration();
    /// how many changes a replica keeps for its neighbours. A neighbour that is further behind gets
    /// a copy of all records
    log_max: number(1..=1_000_000);
    /// how long a leader waits for the others, with synchronous detection
    request_timeout: duration();
    /// how long a client waits before it tries another leader
    retry_after: optional_duration();
};

/// The settings in [`Extensions`], which a file lists after the others.
pub const EXTENSIONS: &[Setting<Extensions>] = settings! {
    /// how long a leader may be silent before a majority of the leaders continues without it, with
    /// synchronous detection. If unset, writes fail while any leader is unreachable
    evict_after: optional_duration();
    /// with `conflicts = "siblings"`: clients see only the value with the longest history, and a
    /// write replaces only that one, as in CouchDB. Any value beats a deletion, so deleting the winner
    /// shows the next one
    revision_trees: flag();
};
