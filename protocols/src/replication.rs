//! Replication protocols, which keep the same data on several nodes.
//!
//! A protocol is a [`Process`](seedbed_sim::Process) whose nodes include both replicas and clients,
//! because a protocol's guarantees depend on where clients send their reads. All protocols serve
//! the requests defined in [`kv`](crate::kv) and expose their state through
//! [`Inspect`](crate::inspect::Inspect).

pub use seedbed_base::replication::{CHECKPOINT_ENTRIES_MAX, copy, log};
pub use seedbed_chain as chain;
pub use seedbed_leaderless as leaderless;
pub use seedbed_multi_leader as multi_leader;
pub use seedbed_single_leader as single_leader;
pub use seedbed_tables as tables;

/// The applied state of one replica, which results from applying the changes in its log.
/// [`seedbed_base::replication::state`] has the details.
pub mod state {
    #[doc(hidden)]
    pub use seedbed_base::replication::state::is_change_of_voters;
    pub use seedbed_base::replication::state::{
        Standing, State, USER_KEY_BYTES_MAX, engine_key, reign, user_key,
    };
}
