//! Writes the scenario of each failure.

use seedbed_sim::{NodeId, Span};
use toml_edit::{DocumentMut, Item, Value, value};

use crate::file::Scenario;
use crate::file::write::text::{duration, quoted};

/// The failures of a rehearsal. In a cluster without a leader, the first replica takes its place.
pub const FAILURES: [&str; 6] = [KILLED, PAUSED, ISOLATED, EMPTY, FOLLOWER, "site-lost"];

const KILLED: &str = "leader-killed";
const PAUSED: &str = "leader-paused";
const ISOLATED: &str = "leader-isolated";
pub(super) const EMPTY: &str = "leader-restarted-empty";
const FOLLOWER: &str = "follower-lost";

/// The load whose outage is reported.
pub(super) const WRITER: &str = "writes";

/// The time in which an emptied replica restarts.
const RESTART: Span = Span::from_secs(1);

/// The parts of a scenario that describe its cluster. Links may name its clients.
const KEPT: [&str; 9] = [
    "schema",
    "settle",
    "cluster",
    "node",
    "partition",
    "service",
    "network",
    "link",
    "client",
];

/// The times that all failures share.
#[derive(Clone, Copy)]
pub(super) struct Timeline {
    /// The time between a client's operations.
    pub(super) pause: Span,
    pub(super) start: Span,
    pub(super) length: Span,
    pub(super) end: Span,
}

impl Timeline {
    pub(super) fn new(pause: Span, failover: Span, length: Option<Span>) -> Self {
        let start = Span::from_secs((failover.as_nanos() / 3_000_000_000).max(5));
        let length = length.unwrap_or(failover);
        // An old leader may accept writes for a while after it returns.
        let end = start + length.max(failover) + failover.min(Span::from_secs(15));
        Self {
            pause,
            start,
            length,
            end,
        }
    }

    /// Returns `text` with the rehearsal's load and one failure in place of its own.
    pub(super) fn scenario(self, failure: &str, text: &str, cluster: &Scenario) -> String {
        let mut document: DocumentMut = text.parse().expect("the scenario was read");
        document.retain(|key, _| KEPT.contains(&key));
        document["title"] = value(format!("{}: {failure}", cluster.title));
        document["duration"] = duration(self.end).parse().expect("a duration is TOML");
        if let Some(links) = document
            .get_mut("link")
            .and_then(Item::as_array_of_tables_mut)
        {
            let generated = || cluster.clients.iter().filter(|it| it.load.is_some());
            links
                .retain(|link| !generated().any(|it| link.to_string().contains(&quoted(&it.name))));
        }
        let mut text = document.to_string() + &self.writer(WRITER) + &self.reader("reads", 50);
        if failure == ISOLATED {
            text += &(self.writer("isolated-writes") + &self.reader("isolated-reads", 100));
        }
        let length = if failure == EMPTY {
            RESTART
        } else {
            self.length
        };
        let (at, until) = (duration(self.start), duration(self.start + length));
        format!(
            "{text}\n[[fault]]\nat = {at}\nuntil = {until}\n{}\n",
            fault(failure, cluster)
        )
    }

    /// Returns a load that writes each key once, so that no later write hides a loss.
    fn writer(self, name: &str) -> String {
        let count = self.end.as_nanos() / self.pause.as_nanos() + 1;
        self.load(
            name,
            0,
            &format!("count = {count}, prefix = \"{name}\", distribution = \"in-turn\""),
        )
    }

    /// Returns a load on the one key that shows stale reads.
    fn reader(self, name: &str, reads_percent: u8) -> String {
        self.load(name, reads_percent, "count = 1, prefix = \"hot\"")
    }

    fn load(self, name: &str, reads_percent: u8, keys: &str) -> String {
        format!(
            "\n[[load]]\nname = \"{name}\"\nkind = \"closed\"\nclients = 1\nthink = {}\n\
             reads_percent = {reads_percent}\nkeys = {{ {keys} }}\n",
            duration(self.pause)
        )
    }
}

/// Returns the fields of a failure's `[[fault]]`, other than its times.
fn fault(failure: &str, cluster: &Scenario) -> String {
    let leader = cluster.leader();
    let follower = NodeId((leader.index() == 0).into());
    let is_arbiter = |id: &NodeId| {
        cluster
            .service(*id)
            .is_some_and(|it| it.kind.name() == "arbiter")
    };
    let arbiters = Vec::from_iter(cluster.node_ids().filter(is_arbiter));
    // With an arbiter for each replica, each shares its replica's machine.
    let is_with = |replica: NodeId, id: NodeId| {
        id == replica || arbiters.len() == cluster.replicas.len() && arbiters[replica.index()] == id
    };
    let names = |is_chosen: &dyn Fn(NodeId) -> bool, clients: &[&str]| {
        let servers = cluster
            .node_ids()
            .filter(|id| cluster.client(*id).is_none() && is_chosen(*id));
        Value::from_iter(
            servers
                .map(|id| cluster.name(id))
                .chain(clients.iter().copied()),
        )
    };
    let of_leader = |kind| format!("kind = \"{kind}\"\nnode = {}", quoted(cluster.name(leader)));
    let down = |nodes| format!("kind = \"site-down\"\nnodes = {nodes}");
    let site = cluster.site(leader);
    match failure {
        KILLED => of_leader("crash"),
        PAUSED => of_leader("pause"),
        EMPTY => of_leader("replace"),
        ISOLATED => format!(
            "kind = \"partition\"\nsides = [{}, {}]",
            names(
                &|id| is_with(leader, id),
                &["isolated-writes-1", "isolated-reads-1"]
            ),
            names(&|id| !is_with(leader, id), &["writes-1", "reads-1"]),
        ),
        FOLLOWER => down(names(&|id| is_with(follower, id), &[])),
        _ => down(names(
            &|id| is_with(leader, id) || !site.is_empty() && cluster.site(id) == site,
            &[],
        )),
    }
}
