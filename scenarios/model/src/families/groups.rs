//! Sets of replicas that a scenario file can name together, as it names the nodes of a site.

/// The replicas of one service or sharded store.
#[derive(Clone, Debug)]
pub struct NodeGroup {
    pub name: String,
    /// The names of the instances or shards.
    pub members: Vec<String>,
    /// The messages of the balancer, if there is one. It is the replica with the group's name.
    pub(crate) balancer: Option<BalancerKinds>,
}

/// The kinds of message that a balancer exchanges with nodes outside its group.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BalancerKinds {
    /// The kinds that go to the balancer instead of the members.
    pub(crate) receives: &'static [&'static str],
    /// The kinds that come from the balancer as well as from the members.
    pub(crate) sends: &'static [&'static str],
}

impl NodeGroup {
    /// Returns the name that means the balancer alone, if there is one.
    pub(crate) fn balancer_name(&self) -> Option<String> {
        self.balancer.map(|_| format!("{}.balancer", self.name))
    }
}
