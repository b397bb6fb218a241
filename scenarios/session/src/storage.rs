//! Collects the facts about a run's replicas that [`seedbed_checkers::bounds`] needs.

use seedbed_base::inspect::{Inspect, StorageStatus};
use seedbed_checkers::bounds::{
    DiskSeen, LogSeen, LsmSeen, ReplicaSeen, RunSeen, StartSeen, StorageSeen, Traffic, TreeSeen,
};
use seedbed_checkers::measures::Selection;
use seedbed_report::BoundFinding;
use seedbed_sim::{Disk, DiskCounters, Instant};
use seedbed_storage::Structure;
use seedbed_storage::lsm::LsmShape;

use super::core::Core;
use super::judgement::bound_results;
use super::leadership::failovers;
use super::plan::Plan;
use super::views::followers;

/// Evaluates each of the scenario's bounds for a finished run.
pub(super) fn judge_bounds(plan: &Plan, core: &Core) -> Vec<BoundFinding> {
    if plan.scenario.bounds.is_empty() {
        return Vec::new();
    }
    look(plan, core, |run| {
        bound_results(&plan.scenario, run, &core.samples)
    })
}

/// Calls `measure` with the facts of a finished run.
pub(super) fn look<T>(plan: &Plan, core: &Core, measure: impl FnOnce(&RunSeen<'_>) -> T) -> T {
    let replicas = replicas_seen(plan, core);
    let failovers = failovers(plan, core);
    measure(&RunSeen {
        history: &core.lifecycle.history,
        selection: Selection::default(),
        never_begun: &core.lifecycle.never_begun(&plan.scenario),
        lost: &core.lost,
        loss: core.loss,
        typing: core.typing,
        apart: core.apart.measured(core.cluster.now()),
        sent: Some(sent(plan, core)),
        failovers: Some(&failovers),
        differing: core.divergence.as_ref().map(|it| it.keys),
        replicas: Some(&replicas),
    })
}

/// Returns the total traffic sent by all nodes.
fn sent(plan: &Plan, core: &Core) -> Traffic {
    let of_each = plan.scenario.node_ids().map(|id| core.cluster.sent(id));
    of_each.fold(Traffic::default(), |sum, one| Traffic {
        messages: sum.messages + one.messages,
        bytes: sum.bytes + one.bytes,
    })
}

/// Returns the facts about each replica, ordered by ID.
pub(super) fn replicas_seen(plan: &Plan, core: &Core) -> Vec<ReplicaSeen> {
    let cluster = &core.cluster;
    let following: Vec<_> = followers(plan, core).collect();
    let replicas = plan.scenario.node_ids().take(plan.scenario.replicas.len());
    let seen = replicas.map(|id| {
        let name = plan.names[id.index()].clone();
        let DiskCounters {
            reads: disk_reads,
            written_bytes,
            syncs,
            dir_syncs,
            ..
        } = cluster.disk(id).counters();
        let worst = || {
            core.leadership
                .lag
                .worst(id.index(), Instant::ZERO, cluster.now())
        };
        let lag = following.contains(&id).then(|| worst().unwrap_or_default());
        ReplicaSeen {
            restarts: u64::from(cluster.incarnation(id).0),
            sent_bytes: cluster.sent(id).bytes,
            reads: core.lifecycle.open.reads_by(id),
            lag,
            disk: DiskSeen {
                reads: disk_reads,
                written_bytes,
                syncs: syncs + dir_syncs,
            },
            log: cluster
                .process(id)
                .and_then(Inspect::retained)
                .map(|log| LogSeen {
                    bytes_most: log.bytes_most,
                    slots_lost: log.slots_lost,
                    copies_taken: log.copies_taken,
                }),
            storage: cluster
                .process(id)
                .and_then(Inspect::storage)
                .map(|status| storage_seen(&status)),
            name,
        }
    });
    seen.collect()
}

fn storage_seen(status: &StorageStatus) -> StorageSeen {
    let stats = &status.inspection.stats;
    let mut seen = StorageSeen {
        engine: status.inspection.engine.to_owned(),
        user_bytes: stats.user_bytes,
        written_bytes: stats.written_bytes,
        stored_bytes: stats.stored_bytes,
        live_bytes: stats.live_bytes,
        read_bytes: stats.read_bytes,
        answered_bytes: stats.answered_bytes,
        memory_bytes: stats.memory_bytes,
        lsm: None,
        tree: None,
        start: StartSeen {
            took: status.start.took,
            read_bytes: status.start.engine.read_bytes,
            torn_bytes: status.start.engine.torn_bytes,
            replayed: status.start.replayed,
        },
    };
    match &status.inspection.structure {
        Structure::Lsm(shape) => seen.lsm = Some(lsm_seen(shape)),
        Structure::Tree(shape) => {
            seen.tree = Some(TreeSeen {
                pages: u64::from(shape.page_count),
                height: u64::from(shape.height),
                fill_per_mille: shape.fill_per_mille,
                page_reads: shape.pool.misses,
                checkpoints: shape.log.map(|log| log.checkpoints),
            });
        }
        _ => {}
    }
    seen
}

fn lsm_seen(shape: &LsmShape) -> LsmSeen {
    let runs = shape.levels.iter().flat_map(|level| &level.runs);
    LsmSeen {
        stalls: shape.stalls,
        stalled_bytes: shape.stalled_bytes,
        runs: runs.clone().count() as u64,
        tables: runs.map(|run| run.len() as u64).sum(),
        block_reads: shape.block_reads,
        filter_denied: shape.filter_denied,
        filter_misled: shape.filter_misled,
        flushes: shape.flushes,
        merges: shape.merges,
    }
}
