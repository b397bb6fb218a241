//! The files from which the description of the format is collected.

use std::sync::LazyLock;

use seedbed_file::format::Format;

/// Example files that cover the features that no catalog scenario uses.
pub const EXAMPLES: &[(&str, &str)] = &[
    ("arbiters.toml", include_str!("arbiters.toml")),
    ("forwarding.toml", include_str!("forwarding.toml")),
    ("layers.toml", include_str!("layers.toml")),
    ("lease.toml", include_str!("lease.toml")),
    ("chain.toml", include_str!("chain.toml")),
    ("adapter.toml", include_str!("adapter.toml")),
    ("servers.toml", include_str!("servers.toml")),
    ("postgresql.toml", include_str!("postgresql.toml")),
    ("redis.toml", include_str!("../program/starters/redis.toml")),
    ("redis-protocol.toml", include_str!("redis-protocol.toml")),
    ("etcd.toml", include_str!("../program/starters/etcd.toml")),
    ("changes.toml", include_str!("changes.toml")),
    ("cluster.toml", include_str!("cluster.toml")),
    ("engines.toml", include_str!("engines.toml")),
    ("faults.toml", include_str!("faults.toml")),
    ("leaderless.toml", include_str!("leaderless.toml")),
    ("multi-leader.toml", include_str!("multi-leader.toml")),
    ("network.toml", include_str!("network.toml")),
    ("partitioned.toml", include_str!("partitioned.toml")),
    ("profile.toml", include_str!("profile.toml")),
    ("program.toml", include_str!("program.toml")),
    ("program-load.toml", include_str!("program-load.toml")),
    ("lesson.toml", include_str!("lesson.toml")),
    ("quiet.toml", include_str!("quiet.toml")),
    ("revisions.toml", include_str!("revisions.toml")),
    ("services.toml", include_str!("services.toml")),
    ("tables.toml", include_str!("tables.toml")),
    ("transactions.toml", include_str!("transactions.toml")),
    ("work.toml", include_str!("work.toml")),
];

/// Returns the format, which is collected once because that reads the whole catalog.
pub fn format() -> &'static Format {
    static FORMAT: LazyLock<Format> = LazyLock::new(|| {
        Format::collect(&crate::BUILT_IN, include_str!("defaults.toml"), EXAMPLES)
    });
    &FORMAT
}
