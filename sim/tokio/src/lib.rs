#![doc = include_str!("../README.md")]

mod host;
mod io;

use std::fmt::Debug;

pub use seedbed_search::*;

pub use self::host::{Tick, Tokio};
pub use self::io::Io;

/// A node's program, as an async function. It may spawn tasks and use tokio's timers, locks and
/// channels, but must take messages, files and random numbers from its [`Io`].
///
/// A value of the implementing type is what the node [publishes](Io::publish) to invariants.
pub trait AsyncNode: Sized + Send + Sync + 'static {
    /// The configuration that the node receives at every boot.
    type Config: Clone + Debug + Send + Sync + 'static;
    /// The messages between nodes.
    type Message: Clone + Debug + Send + Sync + 'static;
    /// The requests of users.
    type Request: Clone + Debug + Send + Sync + 'static;
    /// The replies to requests.
    type Reply: Clone + Debug + Send + Sync + 'static;
    /// The significant events that the node reports to invariants. A hunt also aims faults at them.
    type Note: Clone + Debug + Send + Sync + 'static;

    /// The longest time by which a timer fires late. tokio does not reveal its next deadline, so an
    /// idle node is polled this often. A longer tick makes a hunt faster.
    const TICK: Span = Span::from_millis(10);

    /// Runs the node, initially and after every crash. An error halts it. After `Ok`, the tasks that
    /// it has spawned go on.
    fn run(config: Self::Config, io: Io<Self>) -> impl Future<Output = Handled> + Send + 'static;

    /// See [`Node::message_kind`].
    fn message_kind(message: &Self::Message) -> impl Debug {
        message
    }

    /// Prepares a hunt on nodes with these configurations.
    fn hunt(configs: impl IntoIterator<Item = Self::Config>) -> Hunt<Adapter<Tokio<Self>>> {
        Tokio::hunt(configs)
    }
}
