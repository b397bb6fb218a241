//! The settings that control the protocols' repeating timers.

use seedbed_sim::Kind;

use crate::file::model::Scenario;

/// Names the setting that makes a timer fire more or less often, if one does.
pub fn setting_of_timer(scenario: &Scenario, timer: Kind) -> Option<&'static str> {
    Some(match (scenario.cluster.protocol.name(), timer.0) {
        ("single-leader" | "chain" | "tables" | "partitioned", "heartbeat-due") => "`heartbeat`",
        ("single-leader" | "chain", "retry-due") => "`client_timeout`",
        ("single-leader", "how-far-due") => "the routing's `lag_max` or `ask_every`",
        ("single-leader", "election-due") => "the election's `timeout`",
        ("single-leader", "arbiter-due") => "`heartbeat` or the arbiter's `timeout`",
        ("single-leader", "save-due") => "`save_every`",
        ("single-leader" | "multi-leader", "report-due") => "`report_every`",
        ("multi-leader" | "leaderless", "retry-due") => "`retry_after`",
        ("leaderless", "anti-entropy-due") => "`anti_entropy_every`",
        ("leaderless", "gossip-due") => "`gossip_every`",
        ("leaderless", "hand-over-due") => "`handoff_every`",
        _ => return None,
    })
}
