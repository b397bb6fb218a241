//! Runs read repair on replicas that miss writes and receive repairs late.

mod rng;

use exercise::{Record, Repair, Resolution, Response, apply_repair, resolve};
use rng::Rng;

fn show(record: Option<&Record>) -> String {
    match record {
        None => "no record".to_owned(),
        Some(Record {
            version,
            value: None,
        }) => format!("a tombstone at version {version}"),
        Some(Record {
            version,
            value: Some(value),
        }) => format!("{value:?} at version {version}"),
    }
}

/// Checks one read. `writes` holds every write so far, oldest first.
fn read(responses: &[Response], writes: &[Record]) -> Vec<Repair> {
    let mut story = "A read gets these responses:\n".to_owned();
    for Response { replica, record } in responses {
        story += &format!("  replica {replica}: {}\n", show(record.as_ref()));
    }
    let newest = writes.iter().rfind(|&write| {
        responses
            .iter()
            .any(|response| response.record.as_ref() == Some(write))
    });
    let Resolution { value, repairs } = resolve(responses);
    match newest.map(|record| &record.value) {
        None => assert!(
            value.is_none(),
            "{story}You return {value:?}, which no replica has."
        ),
        Some(None) => assert!(
            value.is_none(),
            "{story}You return {value:?}, but the newest write is a delete. The deleted value comes back."
        ),
        Some(expected) => assert!(
            value == *expected,
            "{story}You return {value:?}, but the newest write is {}. It wins even if only one replica has it.",
            show(newest)
        ),
    }
    for Repair { replica, record } in &repairs {
        assert!(
            responses
                .iter()
                .any(|response| response.replica == *replica),
            "{story}You repair replica {replica}, which has not responded."
        );
        assert!(
            Some(record) == newest,
            "{story}You send {} to replica {replica}. A repair must carry the newest record unchanged, \
             or it competes with the writes of clients.",
            show(Some(record))
        );
    }
    for Response { replica, record } in responses {
        let sent = repairs
            .iter()
            .filter(|repair| repair.replica == *replica)
            .count();
        let needed = usize::from(record.as_ref() != newest);
        assert!(
            sent >= needed,
            "{story}You do not repair replica {replica}, which lacks {}. It stays stale.",
            show(newest)
        );
        assert!(
            sent <= needed,
            "{story}You send replica {replica} a repair that it does not need. That adds a write to the cost of the read."
        );
    }
    repairs
}

fn deliver(stored: &mut Option<Record>, repair: Record) {
    let before = stored.clone();
    apply_repair(stored, repair.clone());
    let story = format!(
        "A replica holds {} when a repair arrives with {}. Afterwards it holds {}.",
        show(before.as_ref()),
        show(Some(&repair)),
        show(stored.as_ref())
    );
    if before
        .as_ref()
        .is_some_and(|record| record.version > repair.version)
    {
        assert!(
            *stored == before,
            "{story} The delayed repair has destroyed a newer write."
        );
    } else {
        assert!(
            *stored == Some(repair),
            "{story} It should hold the record of the repair."
        );
    }
}

#[test]
fn repairs_stale_replicas_and_never_undoes_a_write() {
    let mut rng = Rng::new(1);
    for case in 0..400 {
        let mut replicas: Vec<Option<Record>> = vec![None; 3 + case / 150];
        let mut writes = Vec::new();
        let mut in_flight: Vec<Repair> = Vec::new();
        for _ in 0..30 {
            let mut reached: Vec<usize> = (0..replicas.len()).collect();
            rng.shuffle(&mut reached);
            reached.truncate(rng.between(1, replicas.len()));
            if rng.percent(35) {
                let value = [Some("red"), Some("blue"), None][rng.below(3)];
                let record = Record {
                    version: writes.len() as u64 + 1,
                    value: value.map(str::to_owned),
                };
                for replica in reached {
                    replicas[replica] = Some(record.clone());
                }
                writes.push(record);
            } else if !in_flight.is_empty() && rng.percent(50) {
                let repair = in_flight.swap_remove(rng.below(in_flight.len()));
                deliver(&mut replicas[repair.replica], repair.record);
            } else {
                let responses: Vec<_> = reached
                    .into_iter()
                    .map(|replica| Response {
                        replica,
                        record: replicas[replica].clone(),
                    })
                    .collect();
                in_flight.extend(read(&responses, &writes));
            }
        }
    }
}
