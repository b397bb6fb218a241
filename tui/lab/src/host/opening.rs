//! Finds the cluster that a lesson opens with.
//!
//! A run stands before its first step, where no node has booted. The lesson's first screen shows a
//! fork instead, which has run until the nodes have taken their roles.

use seedbed_session::Session;
use seedbed_sim::{Fault, Instant};
use seedbed_view::view::{ClusterView, Flow, NodeRole, NodeState, Window};

use crate::model::Opening;

/// The times at which the fork is inspected, in milliseconds.
const TRIED_MILLIS: [u64; 9] = [0, 1, 2, 5, 10, 20, 50, 150, 400];
/// The number of events after which no later time is tried, because the first frame waits for this.
const EVENTS_MAX: u64 = 20_000;

/// Returns the earliest state of a run in which the most nodes and links are ready.
pub(super) fn opening(session: &Session) -> Opening {
    let mut fork = session.fork();
    // Before the first step, the cluster has the links that its scenario describes.
    fork.seek(0);
    let configured_links = replicating_links(&fork.cluster());
    let (mut best, mut missing_min) = (None, usize::MAX);
    for at in TRIED_MILLIS.map(Instant::from_millis) {
        fork.run_until(at);
        let (view, cluster) = (fork.view(Window::plain(at, at)), fork.cluster());
        // A fault that begins during the run belongs to the story.
        let mut fault_starts = view.faults.iter().map(|fault| fault.from);
        if fault_starts.any(|from| Instant::ZERO < from && from <= at) {
            break;
        }
        // A service's instance is up before it has a version, and a follower before it has a leader.
        let starting = (view.nodes.iter())
            .filter(|node| node.state == NodeState::Starting || node.is_unassigned);
        let missing =
            starting.count() + configured_links.saturating_sub(replicating_links(&cluster));
        if missing < missing_min {
            (best, missing_min) = (Some(Opening { view, cluster }), missing);
        }
        if missing == 0 || fork.event_count() > EVENTS_MAX {
            break;
        }
    }
    let mut best = best.expect("no fault of the story begins at time zero");
    // Work that happens to be under way is no part of the situation.
    for node in &mut best.view.nodes {
        (node.lag_entries, node.queued) = (None, 0);
    }
    // A node that has yet to join is not running, but nothing is wrong with it.
    for fault in best.view.faults.iter().filter(|fault| fault.active) {
        if let Fault::Leave { node } = fault.fault {
            let node = &mut best.view.nodes[node.index()];
            (node.state, node.role) = (NodeState::Up, NodeRole::Joining);
        }
    }
    best
}

fn replicating_links(cluster: &ClusterView) -> usize {
    let links = cluster.links.iter();
    links.filter(|link| link.flow != Flow::None).count()
}
