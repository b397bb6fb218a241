//! A checker for the read-your-writes and monotonic reads guarantees.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

use std::collections::BTreeMap;

/// One operation, as its client saw it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    pub session: &'static str,
    pub key: &'static str,
    pub kind: Kind,
    /// The version that was read or written. A read that finds nothing has version 0.
    pub version: u64,
}

/// The type and outcome of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Read,
    AcknowledgedWrite,
    FailedWrite,
    TimedOutWrite,
}

/// Two operations that prove a violation, as indexes into the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Witness {
    /// The operation that entitled the session to a version.
    pub earlier: usize,
    /// The later read that returned an older version.
    pub stale_read: usize,
}

/// Returns a witness if `history` violates either guarantee.
pub fn check(history: &[Operation]) -> Option<Witness> {
    todo!("find a read that is older than its session may accept")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operation(session: &'static str, kind: Kind, version: u64) -> Operation {
        Operation {
            session,
            key: "x",
            kind,
            version,
        }
    }

    #[test]
    fn a_session_must_see_its_own_write() {
        let history = [
            operation("ann", Kind::AcknowledgedWrite, 1),
            operation("ann", Kind::Read, 0),
        ];
        assert_eq!(
            check(&history),
            Some(Witness {
                earlier: 0,
                stale_read: 1
            })
        );
    }

    #[test]
    fn another_session_may_miss_it() {
        let history = [
            operation("ann", Kind::AcknowledgedWrite, 1),
            operation("bob", Kind::Read, 0),
        ];
        assert_eq!(check(&history), None);
    }
}
