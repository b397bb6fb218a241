//! The setting declarations for a cluster with tables. See [`settings`](seedbed_base::settings).

use super::config::Settings;
use super::kind::LogKind;
use seedbed_base::settings::{Setting, settings};

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = settings! {
    /// the replica that accepts writes; it never changes
    leader: structured("the first replica");
    /// how often the leader tells followers where its log ends
    heartbeat: duration();
    /// how a transaction is recorded in the replication log. `statements`: as written, for each
    /// replica to execute. `statements-with-values`: with the results of their calls, except
    /// `UUID()`. `mixed`: as statements with values, or as rows where replicas could diverge.
    /// `rows`: as the rows that changed. `engine`: as the storage engine's own log. `triggers`: as
    /// rows that triggers capture
    log: word(LogKind::CATALOG);
};
