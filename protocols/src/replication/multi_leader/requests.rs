//! The latest write of each client, by which a leader recognises a request that arrives twice.
//!
//! The network can duplicate a request, and a client repeats one whose answer is lost. Applying it again would count an increment
//! twice, or bring back a value that later writes have replaced. A client has one write open at a time and numbers its calls, so the
//! latest call is all that a leader must remember. It is stored in the same batch as the write.
//!
//! Leaders do not share this table. A client that retries at another leader writes twice.

use std::collections::BTreeMap;

use seedbed_sim::NodeId;

use super::parts::{Parts, push_number};
use crate::replication::log::Call;
use crate::storage::Change;

/// Begins the keys of the table's rows. The client follows.
pub(super) const ROW_PREFIX: u8 = b'r';

/// What to do with a write request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Admission {
    /// Handle it.
    New,
    /// It was applied: answer again, with the number of the key that it created.
    Applied(u64),
    /// Ignore it: it is under way, was refused, or its client has moved on.
    Stale,
}

/// See the [module](self).
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    /// Each client's latest call, and what to do if it comes again.
    latest: BTreeMap<NodeId, (Call, Admission)>,
    /// The row that goes into the next batch.
    unwritten: Option<Change>,
}

impl Requests {
    /// A write request arrives.
    pub(super) fn admit(&mut self, client: NodeId, call: Call) -> Admission {
        match self.latest.get(&client) {
            Some((latest, again)) if *latest == call => *again,
            Some((latest, _)) if *latest > call => Admission::Stale,
            _ => {
                self.latest.insert(client, (call, Admission::Stale));
                Admission::New
            }
        }
    }

    /// The next batch applies this call.
    pub(super) fn record(&mut self, client: NodeId, call: Call, number: u64) {
        // A write that waited for the other leaders may have been overtaken by the client's next one.
        if self.latest.get(&client).is_some_and(|it| it.0 > call) {
            return;
        }
        self.latest
            .insert(client, (call, Admission::Applied(number)));
        let (mut key, mut value) = (vec![ROW_PREFIX], Vec::new());
        push_number(client.0.into(), &mut key);
        for number in [call.session.into(), call.number, number] {
            push_number(number, &mut value);
        }
        self.unwritten = Some(Change::Put(key.into(), value.into()));
    }

    pub(super) fn take_unwritten(&mut self) -> Option<Change> {
        self.unwritten.take()
    }

    /// Reads a stored row; `client` is its key without the prefix.
    pub(super) fn recover(&mut self, client: &[u8], value: &[u8]) -> Result<(), String> {
        let mut parts = Parts::new(value);
        let call = Call {
            session: u32::try_from(parts.number()?).map_err(|error| error.to_string())?,
            number: parts.number()?,
        };
        let again = Admission::Applied(parts.number()?);
        self.latest
            .insert(Parts::new(client).node()?, (call, again));
        parts.finish()
    }
}
