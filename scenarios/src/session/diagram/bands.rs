//! Faults, terms of leadership and downtime as intervals on lanes.

use seedbed_sim::{Fault, Instant, NodeId};

use super::Source;
use crate::view::{BandKind, BandView};

/// The bands that touch the lanes, in drawing order.
pub(super) fn all(source: &Source<'_>, lanes: &[NodeId]) -> Vec<BandView> {
    let mut bands = Vec::new();
    let mut add =
        |kind, nodes: &[NodeId], from: Instant, to: Option<Instant>, label: &dyn Fn() -> String| {
            let nodes: Vec<NodeId> = lanes
                .iter()
                .copied()
                .filter(|it| nodes.contains(it))
                .collect();
            if !nodes.is_empty() {
                let to = to.unwrap_or(source.now).max(from);
                bands.push(BandView {
                    kind,
                    nodes,
                    from,
                    to,
                    label: label(),
                });
            }
        };
    for entry in source.faults.iter().filter(|it| it.id.is_some()) {
        let to = entry.to.filter(|_| !entry.active);
        match &entry.fault {
            // The trace says when these took effect.
            Fault::Crash { .. }
            | Fault::CrashAtDiskOperation { .. }
            | Fault::CrashAfterSend { .. }
            | Fault::CrashAfterNote { .. }
            | Fault::SiteDown { .. } => {}
            Fault::Pause { node } => add(BandKind::Paused, &[*node], entry.from, to, &|| {
                "paused".to_owned()
            }),
            fault => add(BandKind::Fault, &fault.nodes(), entry.from, to, &|| {
                entry.what(&source.plan.names)
            }),
        }
    }
    for reign in &source.reigns {
        let label = || format!("epoch {}", reign.epoch);
        add(
            BandKind::Leading,
            &[reign.node],
            reign.from,
            reign.deposed_at.or(reign.to),
            &label,
        );
        if let Some(from) = reign.deposed_at {
            add(BandKind::Deposed, &[reign.node], from, reign.to, &|| {
                "stale leader".to_owned()
            });
        }
    }
    for downtime in source.index.downtimes.iter() {
        add(
            BandKind::Down,
            &[downtime.node],
            downtime.from,
            downtime.to,
            &|| "down".to_owned(),
        );
    }
    bands.sort_by_key(|it| it.kind);
    bands
}
