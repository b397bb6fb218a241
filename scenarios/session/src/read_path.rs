//! Finds the path that a read would take through a replica's LSM tree.
//!
//! A read searches the memtables, and then each table whose range contains the key, from newest to
//! oldest. Each table costs it either one block or one refusal by a Bloom filter. The read runs on
//! a copy of the replica, whose counters then show how many tables it checked.

use bytes::Bytes;
use seedbed_base::inspect::StoredValue;
use seedbed_base::replication::state::engine_key;
use seedbed_checkers::history::Function;
use seedbed_sim::NodeId;
use seedbed_storage::{Inspection, Structure};
use seedbed_store::store::view::plain_key;
use seedbed_text::words::plural;
use seedbed_view::view::{FactKind, FactView, InsideView, PartKind, ShapeView, Work};

use super::core::Core;
use super::plan::Plan;

/// The number of recent operations that are searched for a read.
const RECENT_MAX: usize = 64;

pub(super) struct ReadPath {
    key: String,
    /// The numbers of the tables that the read checks, in order.
    tables: Vec<String>,
    /// The number of those tables that a Bloom filter rules out.
    skipped_count: u64,
    block_count: u64,
    is_found: bool,
}

impl ReadPath {
    /// Traces a read of `key`, which defaults to the key of the latest read. Returns `None` unless
    /// the replica looks up clients' keys in an LSM tree.
    pub(super) fn trace(
        plan: &Plan,
        core: &Core,
        node: NodeId,
        engine: &Inspection,
        key: Option<&str>,
    ) -> Option<Self> {
        let Structure::Lsm(before) = &engine.structure else {
            return None;
        };
        // Transactions read from memory, and partitions store a row under its position.
        let descriptor = &plan.component(node)?.descriptor;
        if descriptor.isolation.is_some() || descriptor.moves_keys {
            return None;
        }
        let mut recent = core.lifecycle.history.operations().rev().take(RECENT_MAX);
        let latest = || Some(&*recent.find(|it| it.function == Function::Read)?.key);
        let key = Bytes::copy_from_slice(key.or_else(latest)?.as_bytes());

        let (mut replica, mut disk) = core.cluster.copy_node(node)?;
        let value = replica.value(&mut disk, &key)?;
        let Structure::Lsm(after) = replica.storage()?.inspection.structure else {
            return None;
        };
        let skipped_count = after.filter_denied - before.filter_denied;
        let block_count =
            after.block_reads + after.cache_hits - before.block_reads - before.cache_hits;
        let stored_key = engine_key(&key);
        let tables = (before.levels.iter())
            .flat_map(|it| it.runs.iter().flatten())
            .filter(|it| it.entries > 0 && it.range.contains(&stored_key))
            .take((skipped_count + block_count) as usize);
        Some(Self {
            key: plain_key(&key)?,
            tables: tables.map(|it| it.id.to_string()).collect(),
            skipped_count,
            block_count,
            is_found: matches!(value, StoredValue::Present(_)),
        })
    }

    /// Marks the path's tables in the view of the engine, and describes the path as its first fact.
    pub(super) fn add_to(&self, inside: &mut InsideView) {
        if let ShapeView::Bars(bars) = &mut inside.shape {
            let parts = bars.rows.iter_mut().flat_map(|it| &mut it.parts);
            for part in parts.filter(|it| self.tables.contains(&it.label)) {
                part.kind = PartKind::Other;
            }
            bars.legend.push((PartKind::Other, "on the read path"));
        }
        if let Work::Lsm(work) = &mut inside.work {
            work.skipped_on_path = self.skipped_count;
        }
        let fact = FactView {
            label: "read path".to_owned(),
            text: self.describe().into(),
            kind: FactKind::Other,
            rank: 0,
        };
        inside.facts.insert(0, fact);
    }

    fn describe(&self) -> String {
        let mut text = format!("{}: memtable", self.key);
        if !self.tables.is_empty() {
            text += &format!(" → table {}", self.tables.join(" → "));
        }
        text += if self.is_found {
            ", found"
        } else {
            ", not found"
        };
        if self.skipped_count > 0 {
            text += &format!("; filters skip {}", plural(self.skipped_count, "table"));
        }
        format!("{text}; reads {}", plural(self.block_count, "block"))
    }
}
