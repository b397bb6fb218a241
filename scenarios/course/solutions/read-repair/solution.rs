//! Read repair for one key of a leaderless store.

/// The record that a write stores on a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The version, which is unique to the write and at least 1. Higher versions are newer.
    pub version: u64,
    /// The value, or `None` for the tombstone left by a delete.
    pub value: Option<String>,
}

/// A replica's response to a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    pub replica: usize,
    /// The replica's record, or `None` if the replica has never seen the key.
    pub record: Option<Record>,
}

/// A record to send to a stale replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repair {
    pub replica: usize,
    pub record: Record,
}

/// The coordinator's decision, based on the responses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Resolution {
    /// The value to return to the client, or `None` if the key does not exist.
    pub value: Option<String>,
    /// The repairs to send, in any order.
    pub repairs: Vec<Repair>,
}

/// Decides what a read returns and which replicas it repairs.
pub fn resolve(responses: &[Response]) -> Resolution {
    let newest = responses
        .iter()
        .filter_map(|response| response.record.as_ref())
        .max_by_key(|record| record.version);
    let Some(newest) = newest else {
        return Resolution::default();
    };
    let repairs = responses
        .iter()
        .filter(|response| response.record.as_ref() != Some(newest))
        .map(|response| Repair {
            replica: response.replica,
            record: newest.clone(),
        })
        .collect();
    Resolution {
        value: newest.value.clone(),
        repairs,
    }
}

/// Handles a repair on a replica that currently holds `stored`.
pub fn apply_repair(stored: &mut Option<Record>, repair: Record) {
    let stored_version = stored.as_ref().map(|record| record.version);
    if stored_version < Some(repair.version) {
        *stored = Some(repair);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(version: u64, value: &str) -> Record {
        Record {
            version,
            value: Some(value.to_owned()),
        }
    }

    #[test]
    fn returns_the_newer_value_and_repairs_the_stale_replica() {
        let resolution = resolve(&[
            Response {
                replica: 0,
                record: Some(record(6, "old")),
            },
            Response {
                replica: 1,
                record: Some(record(7, "new")),
            },
        ]);
        assert_eq!(resolution.value.as_deref(), Some("new"));
        assert_eq!(
            resolution.repairs,
            [Repair {
                replica: 0,
                record: record(7, "new")
            }]
        );
    }

    #[test]
    fn a_stale_replica_stores_the_repair() {
        let mut stored = Some(record(6, "old"));
        apply_repair(&mut stored, record(7, "new"));
        assert_eq!(stored, Some(record(7, "new")));
    }
}
