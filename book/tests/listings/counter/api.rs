//! The requests and replies that the counter exchanges with its users.

use seedbed_sim::{Datum, Kind};

use super::counter::Command;

#[derive(Clone, Debug, Hash)]
pub(crate) struct Request(pub(crate) Command);

/// The counter's total.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Reply(pub(crate) u64);

impl Datum for Request {
    fn kind(&self) -> Kind {
        Kind("request")
    }
}

impl Datum for Reply {
    fn kind(&self) -> Kind {
        Kind("reply")
    }
}

/// Returns the command that a request represents, or `None` to reject the request.
pub(crate) fn command(request: &Request) -> Option<Command> {
    Some(request.0)
}

pub(crate) fn reply(_: Command, total: u64) -> Reply {
    Reply(total)
}
