//! Reads the settings of followers that follow another follower, as in `upstream = "follower-1"` or
//! `{ node = "follower-1", leave_after = "500ms" }`.

use seedbed_protocols::replication::single_leader::Upstream;
use seedbed_sim::NodeId;

use crate::file::names::Names;
use crate::file::near::quoted;
use crate::file::reader::Value;

/// Reads the nodes' `upstream` fields. This must be called after all nodes have been named.
pub(super) fn read(
    fields: &[(NodeId, Value<'_>)],
    leader: NodeId,
    is_one_group: bool,
    names: &Names,
) -> Vec<Upstream> {
    let mut upstreams: Vec<Upstream> = Vec::new();
    for (follower, value) in fields {
        if !is_one_group {
            value.out_of_place("it requires a single leader that never changes");
        } else if *follower == leader {
            value.out_of_place("the leader has no upstream");
        } else if let Some(upstream) = read_one(*follower, value, names)
            && upstream.upstream != leader
        {
            upstreams.push(upstream);
            if is_ring(&upstreams, *follower) {
                value.wrong("forms a cycle that does not reach the leader", |problem| {
                    problem.expected("a follower that gets the log from elsewhere")
                });
                upstreams.pop();
            }
        }
    }
    upstreams
}

fn read_one(follower: NodeId, value: &Value<'_>, names: &Names) -> Option<Upstream> {
    // The value is tested for both forms so that both are recorded in the schema.
    if value.is_text() || !value.is_table() {
        let upstream = names.replica(value)?;
        return Some(Upstream {
            follower,
            upstream,
            leave_after: None,
        });
    }
    let table = value.table("an upstream")?;
    let upstream = table.required("node", "the replica to follow");
    let upstream = upstream.and_then(|value| names.replica(&value));
    let leave_after = table.or("leave_after", None, |value| {
        value.positive_duration().map(Some)
    });
    table.finish();
    Some(Upstream {
        follower,
        upstream: upstream?,
        leave_after,
    })
}

/// Returns whether following the upstream links from `first` leads back to `first`.
fn is_ring(upstreams: &[Upstream], first: NodeId) -> bool {
    let mut at = first;
    for _ in upstreams {
        match upstreams.iter().find(|it| it.follower == at) {
            Some(next) => at = next.upstream,
            None => return false,
        }
        if at == first {
            return true;
        }
    }
    false
}

/// Reports that a leader cannot wait for a replica that follows another follower.
pub(super) fn refuse_to_wait(value: &Value<'_>) {
    let name = quoted(value.name().unwrap_or_default());
    value.wrong(
        &format!("names {name}, which follows another follower"),
        |problem| problem.expected("a direct follower, because the leader can wait only for those"),
    );
}
