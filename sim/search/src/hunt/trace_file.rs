//! Writes a run in the format of `seedbed trace`, which `seedbed draw` and `seedbed explore` open.

use std::collections::BTreeMap;
use std::fmt::Write;

use seedbed_sim::{DropReason, NodeId, Process, RecordKind};

use super::causes::Causes;
use super::log::{Logged, without_idle_polls};
use super::run::Run;
use crate::Problem;

/// Returns the JSON Lines of a run that has kept its log.
pub(super) fn text<P: Process>(run: &Run<'_, P>, causes: &Causes) -> String {
    let (events, names) = (without_idle_polls(run.log()), run.names());
    let node = |id: NodeId| {
        let role = if run.hunt.clients.contains(&id) {
            "client"
        } else {
            "replica"
        };
        format!(r#"{{"name":"{id}","role":"{role}","site":""}}"#)
    };
    // Without the polls, the events need new numbers.
    let numbers = BTreeMap::from_iter(events.iter().map(|it| it.heard.event).zip(1_u64..));
    let failure = run.problem().map_or(String::new(), |problem| {
        let (check, summary) = match problem {
            Problem::Violation(name, how) => (*name, how.clone()),
            Problem::Panic(node, panic) => {
                ("no-panic", format!("{node} panicked: {}", panic.message))
            }
            Problem::Flood(_) => ("no-flood", problem.to_string()),
            _ => ("no-halt", problem.to_string()),
        };
        let causes = causes
            .all
            .iter()
            .filter_map(|it| numbers.get(&run.log()[*it].heard.event));
        let causes = Vec::from_iter(causes.map(u64::to_string)).join(",");
        format!(
            r#","failure":{{"check":{},"summary":{},"events":[{causes}]}}"#,
            quoted(check),
            quoted(&summary)
        )
    });
    let title = if failure.is_empty() {
        "A run that passes"
    } else {
        "A shrunk failure"
    };
    let mut text = format!(
        r#"{{"format":"seedbed-trace","schema":2,"scenario":"a Rust test","title":"{title}","seed":{},"digest":"{:016x}","events":{},"ended_at_ns":{},"nodes":[{}]{failure}}}"#,
        run.setup.seed,
        run.world.trace().digest().expect("a hunt keeps the digest"),
        events.len(),
        run.world.now().as_nanos(),
        Vec::from_iter(run.nodes().map(node)).join(","),
    );
    for (number, logged) in (1..).zip(&events) {
        let record = logged.record();
        let is_fault = matches!(record.kind, RecordKind::Fault | RecordKind::Lift);
        _ = write!(
            text,
            "\n{{\"event\":{number},\"at_ns\":{},\"cause\":{},\"node\":{},\"kind\":\"{}\",\"about\":{}{},\"text\":{}}}",
            record.at.as_nanos(),
            numbers.get(&record.cause).unwrap_or(&0),
            if is_fault {
                "null".to_owned()
            } else {
                format!("\"{}\"", record.node)
            },
            record.kind.name(),
            quoted(logged.heard.kind.0),
            members(logged, run.log()),
            quoted(&logged.text(&names)),
        );
    }
    text + "\n"
}

/// Returns the members that depend on the kind of event, each after a comma.
fn members(logged: &Logged, log: &[Logged]) -> String {
    let record = logged.record();
    let (peer, detail) = (format!(r#","peer":"{}""#, record.peer), record.detail);
    let took = format!(r#","took_ns":{}"#, logged.took.as_nanos());
    let contents = format!(r#","contents":{}"#, quoted(&logged.contents));
    match record.kind {
        RecordKind::Boot => format!(r#","life":{detail}{took}"#),
        RecordKind::Send => format!(r#"{peer},"leaves_at_ns":{detail}{contents}"#),
        RecordKind::Deliver => {
            let queued_at = logged.cause().and_then(|send| log[send].queued_at);
            let arrived_at = queued_at
                .filter(|_| !logged.has_arrived)
                .unwrap_or(record.at)
                .as_nanos();
            format!(r#"{peer},"size_bytes":{detail},"arrived_at_ns":{arrived_at}{took}"#)
        }
        RecordKind::Drop => {
            let reason = DropReason::from_detail(detail).expect("a drop has a reason");
            format!(r#"{peer},"reason":"{}""#, reason.name())
        }
        RecordKind::Hold | RecordKind::Damage => peer,
        RecordKind::Timer | RecordKind::Synced => format!(r#","number":{detail}{took}"#),
        RecordKind::Invoke => format!(r#","request":{detail}{contents}"#),
        RecordKind::Request => format!(r#","request":{detail}{took}"#),
        RecordKind::Reply => {
            let outcome = ["ok", "fail", "info"][record.peer.index()];
            format!(r#","request":{detail},"outcome":"{outcome}"{contents}"#)
        }
        RecordKind::Note => contents,
        RecordKind::Crash | RecordKind::Halt => format!(r#","dies_at_ns":{detail}"#),
        RecordKind::Resume => String::new(),
        RecordKind::Fault => {
            let nodes = Vec::from_iter(logged.nodes.iter().map(|it| format!("\"{it}\"")));
            format!(
                r#","fault":{detail},"nodes":[{}]{contents}"#,
                nodes.join(",")
            )
        }
        RecordKind::Lift => format!(r#","fault":{detail}"#),
    }
}

/// Returns a JSON string. A library for this would be most of the time that this crate takes to build.
fn quoted(text: &str) -> String {
    let mut json = String::from('"');
    for character in text.chars() {
        match character {
            '"' | '\\' => json.extend(['\\', character]),
            ..' ' => _ = write!(json, "\\u{:04x}", u32::from(character)),
            _ => json.push(character),
        }
    }
    json + "\""
}
