//! Presents the counter to workloads as a key-value store with a single key.

use bytes::Bytes;
use seedbed_protocols::kv::{CausalContext, Content, Operation};
pub(crate) use seedbed_protocols::kv::{Reply, Request};

use super::counter::{Command, PRIMARY};

/// The first key that a generated workload uses.
pub(crate) const KEY: &str = "k0";

/// Returns the command that corresponds to a request, or `None` if the request must be refused.
pub(crate) fn command(request: &Request) -> Option<Command> {
    match &request.operation {
        Operation::Increment { key, by: 1 } if key == KEY => Some(Command::Increment),
        Operation::Get { key } if key == KEY => Some(Command::Read),
        _ => None,
    }
}

pub(crate) fn reply(command: Command, total: u64) -> Reply {
    Reply {
        value: (command == Command::Read).then(|| encode(total)),
        by: PRIMARY,
        position: total,
        context: CausalContext::default(),
    }
}

pub(crate) fn encode(total: u64) -> Bytes {
    Content::Number(total as i64).into_bytes()
}
