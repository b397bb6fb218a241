//! The blank clusters and engines. A cluster's replicas are far apart and its clients are near, so
//! that a client can easily outrun replication.

use std::fmt::Write;

use seedbed_storage::EngineKind;

/// The number of replicas in a blank cluster, and the most that it can be given.
pub(crate) const REPLICAS: usize = 3;
pub(crate) const REPLICAS_MAX: usize = 7;

/// Something to play with that has no scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Blank {
    /// The name on the command line. A cluster's is also the name of its protocol.
    pub name: &'static str,
    pub title: &'static str,
    pub(crate) contents: Contents,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Contents {
    /// A cluster with these lines in its `[cluster]` table, and these checks besides the default ones.
    Cluster(&'static str, &'static [&'static str]),
    Engine(EngineKind),
}

const OF_ONE_LEADER: &[&str] = &[
    "no-split-brain",
    "no-reused-number",
    "no-resurrected-delete",
];
const OF_MANY_WRITERS: &[&str] = &["no-discarded-conflict", "no-resurrected-delete"];

#[rustfmt::skip]
pub const BLANKS: [Blank; 8] = [
    cluster("single-leader", "single leader", "election = { timeout = \"400ms\" }\napply_on_receipt = true", OF_ONE_LEADER),
    cluster("multi-leader", "several leaders", "conflicts = \"last-write-wins\"", OF_MANY_WRITERS),
    cluster("leaderless", "no leader", "conflicts = \"last-write-wins\"\nwrite = 2\nread = 2\nsingle_attempt = true", OF_MANY_WRITERS),
    cluster("chain", "chain", "\n[[service]]\nname = \"master\"\nkind = \"master\"\ntimeout = \"400ms\"", &["no-resurrected-delete"]),
    engine("hash", "hash index", EngineKind::Hash),
    engine("lsm", "LSM tree", EngineKind::Lsm),
    engine("btree", "B-tree", EngineKind::BTree),
    engine("cow", "copy-on-write tree", EngineKind::Cow),
];

const fn cluster(
    name: &'static str,
    title: &'static str,
    settings: &'static str,
    checks: &'static [&'static str],
) -> Blank {
    Blank {
        name,
        title,
        contents: Contents::Cluster(settings, checks),
    }
}

const fn engine(name: &'static str, title: &'static str, kind: EngineKind) -> Blank {
    Blank {
        name,
        title,
        contents: Contents::Engine(kind),
    }
}

impl Blank {
    pub fn find(name: &str) -> Option<Self> {
        BLANKS.into_iter().find(|blank| blank.name == name)
    }

    pub fn is_cluster(&self) -> bool {
        matches!(self.contents, Contents::Cluster(..))
    }

    /// Returns the scenario file of a cluster, whose replicas are called `a`, `b` and so on.
    pub(crate) fn text(&self, replica_count: usize) -> String {
        let Contents::Cluster(settings, checks) = self.contents else {
            unreachable!("an engine has no scenario");
        };
        let Self { name, title, .. } = self;
        let mut text = format!(
            "schema = 1\ntitle = \"Played by hand: {title}\"\nduration = \"1s\"\n\
             network = {{ delay = \"1ms\" }}\n\n[cluster]\nprotocol = \"{name}\"\n{settings}\n"
        );
        let mut table = |name: &str, fields: &str| _ = write!(text, "\n[[{name}]]\n{fields}\n");
        let replicas = Vec::from_iter(('a'..).take(replica_count));
        for (index, replica) in replicas.iter().enumerate() {
            table("node", &format!("name = \"{replica}\""));
            for other in &replicas[..index] {
                let delay = "{ distribution = \"uniform\", low = \"38ms\", high = \"42ms\" }";
                table(
                    "link",
                    &format!("between = [\"{other}\", \"{replica}\"]\ndelay = {delay}"),
                );
            }
        }
        for client in ["ann", "bob"] {
            table("client", &format!("name = \"{client}\""));
        }
        for check in checks {
            table(
                "expect",
                &format!("check = \"{check}\"\nverdict = \"holds\""),
            );
        }
        text
    }
}
