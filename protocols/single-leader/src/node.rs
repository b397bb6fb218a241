//! The protocol's node type, which a host drives.

use seedbed_sim::{Halt, NodeId, RequestId, SyncTicket};

use super::arbiter::Arbiter;
use super::client::Client;
use super::config::Config;
use super::message::{Message, Timer};
use super::note::Note;
use super::outside_store::OutsideStore;
use super::replica::Replica;
use super::token_store::TokenStore;
use seedbed_base::replication::node_role::{NodeRole, nodes};

nodes! {
    /// A node that stores the data.
    Replica,
    /// A node that sends requests on behalf of a user.
    Client,
    /// The node that decides which replica leads.
    Arbiter,
    /// The node that records what each user's devices have seen.
    TokenStore,
    /// An external store to which the current leader writes.
    OutsideStore,
}
