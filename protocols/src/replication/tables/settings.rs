//! The settings of a cluster with tables, declared once. See [`settings`](crate::settings).

use super::config::Settings;
use super::kind::LogKind;
use crate::settings::{Form, Setting, duration, structured, word};

/// All settings, in the order in which they are written to a file.
pub const SETTINGS: &[Setting<Settings>] = &[
    structured!(
        "leader",
        "the replica that accepts writes; it never changes",
        "the first replica",
        leader
    ),
    duration!(
        "heartbeat",
        "how often the leader tells followers where its log ends",
        heartbeat
    ),
    word!(
        "log",
        "how a transaction is recorded in the replication log",
        LogKind::CATALOG,
        log
    ),
];
