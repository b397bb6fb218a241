//! The handle through which an async node reaches the simulated world.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use seedbed_search::{Halt, NodeId, Outcome, RequestId, SharedDisk, Stream, WallTime};
use tokio::sync::{mpsc, oneshot};

use crate::AsyncNode;

/// A node's network, disk, wall clock and random numbers. Clones share them, and a library may keep one.
pub struct Io<N: AsyncNode>(pub(crate) Arc<Shared<N>>);

pub(crate) struct Shared<N: AsyncNode> {
    pub(crate) node: NodeId,
    pub(crate) disk: SharedDisk,
    pub(crate) messages: Inbox<(NodeId, N::Message)>,
    pub(crate) requests: Inbox<(RequestId, N::Request)>,
    pub(crate) state: Mutex<State<N>>,
}

pub(crate) struct State<N: AsyncNode> {
    pub(crate) random: Stream,
    pub(crate) wall_clock: WallTime,
    /// What the tasks have done in this step, each with the number of disk changes before it.
    pub(crate) outputs: Vec<(usize, Output<N>)>,
}

pub(crate) enum Output<N: AsyncNode> {
    Send(NodeId, N::Message),
    Reply(RequestId, Outcome<N::Reply>),
    Note(N::Note),
    Sync(String, oneshot::Sender<()>),
    Publish(N),
    Halt(Halt),
}

/// A queue for which any number of tasks may wait.
pub(crate) struct Inbox<T> {
    sender: mpsc::UnboundedSender<T>,
    receiver: tokio::sync::Mutex<mpsc::UnboundedReceiver<T>>,
}

impl<N: AsyncNode> Io<N> {
    /// Returns the node that this program runs on.
    pub fn node(&self) -> NodeId {
        self.0.node
    }

    /// Sends a message. The network determines whether and when it arrives.
    pub fn send(&self, to: NodeId, message: N::Message) {
        self.output(Output::Send(to, message));
    }

    /// Waits for a message, and returns it with its sender. Cancelling the wait loses nothing.
    pub async fn receive(&self) -> (NodeId, N::Message) {
        self.0.messages.pop().await
    }

    /// Waits for a request, which the node may [answer](Self::reply) once. Cancelling the wait loses
    /// nothing.
    pub async fn request(&self) -> (RequestId, N::Request) {
        self.0.requests.pop().await
    }

    /// Answers a request.
    pub fn reply(&self, id: RequestId, outcome: Outcome<N::Reply>) {
        self.output(Output::Reply(id, outcome));
    }

    /// Reports a significant event to invariants.
    pub fn note(&self, note: N::Note) {
        self.output(Output::Note(note));
    }

    /// Replaces the value that invariants see of this node, through [`Tokio::published`](crate::Tokio::published).
    pub fn publish(&self, value: N) {
        self.output(Output::Publish(value));
    }

    /// Returns the node's files. Their changes take effect in order with its messages and replies,
    /// and need no flush. An error of the disk halts the node.
    pub fn disk(&self) -> &SharedDisk {
        &self.0.disk
    }

    /// Makes a file's contents durable. Unlike [`SharedDisk::sync`], this lets other tasks run meanwhile.
    pub async fn sync(&self, name: &str) {
        let (done, wait) = oneshot::channel();
        self.output(Output::Sync(name.to_owned(), done));
        wait.await
            .expect("a sync ends unless its node crashes, which drops this task");
    }

    /// Lends the node's random stream to `draw`.
    pub fn random<T>(&self, draw: impl FnOnce(&mut Stream) -> T) -> T {
        draw(&mut self.state().random)
    }

    /// Returns the node's wall clock, which may be wrong. `tokio::time::Instant` is its monotonic clock.
    pub fn wall_clock(&self) -> WallTime {
        self.state().wall_clock
    }

    pub(crate) fn output(&self, output: Output<N>) {
        self.state().outputs.push((self.0.disk.queued(), output));
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State<N>> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<N: AsyncNode> Clone for Io<N> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> Inbox<T> {
    pub(crate) fn new() -> Self {
        let (sender, receiver) = mpsc::unbounded_channel();
        Self {
            sender,
            receiver: receiver.into(),
        }
    }

    pub(crate) fn push(&self, item: T) {
        assert!(
            self.sender.send(item).is_ok(),
            "an inbox has both of its ends"
        );
    }

    async fn pop(&self) -> T {
        let item = self.receiver.lock().await.recv().await;
        item.expect("an inbox has both of its ends")
    }
}
