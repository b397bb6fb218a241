//! Formats events, faults and values as human-readable text.

use seedbed_protocols::inspect::{Retained, SlotState};
use seedbed_sim::{
    Barrier, Direction, DiskFault, DiskFaultKind, DropReason, Fault, InFlight, Instant, Kind,
    LinkTarget, NodeId, Record, RecordKind, Span,
};
use seedbed_view::draw::ordinal;

use crate::view::bytes;

/// Appends the state of a replica's log slots, if it has any, to the description of its activity.
/// For example: `log 12 KiB: follower-1 extended, follower-2 lost`.
pub(super) fn with_slots(doing: String, log: Option<Retained>, names: &[String]) -> String {
    let Some(log) = log.filter(|log| !log.slots.is_empty()) else {
        return doing;
    };
    let slots = log.slots.iter().map(|slot| {
        let name = &names[slot.node.index()];
        match slot.state {
            SlotState::Extended => format!("{name} extended to {}", bytes(slot.bytes)),
            state => format!("{name} {}", state.name()),
        }
    });
    let slots: Vec<String> = slots.collect();
    let slots = format!("log {}: {}", bytes(log.bytes), slots.join(", "));
    if doing.is_empty() {
        slots
    } else {
        format!("{doing}; {slots}")
    }
}

/// Replaces the node numbers in a halt reason with node names. Nodes do not know their own names,
/// and `n1` means nothing to a user who gave that node a different name.
pub(super) fn with_names(text: &str, names: &[String]) -> String {
    let is_part = |it: char| it.is_ascii_alphanumeric() || matches!(it, '-' | '_');
    let mut named = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(first) = rest.chars().next() {
        let word = rest.find(|it: char| !is_part(it)).unwrap_or(rest.len());
        let end = if word > 0 { word } else { first.len_utf8() };
        let (piece, after) = rest.split_at(end);
        let number = piece.strip_prefix('n').and_then(|it| it.parse().ok());
        let name = number.and_then(|number: usize| names.get(number));
        named.push_str(name.map_or(piece, String::as_str));
        rest = after;
    }
    named
}

/// Describes a fault briefly, as in `crash f2` or `cut leader ⇄ f2`.
pub(super) fn fault(fault: &Fault, names: &[String]) -> String {
    let name = |node: &NodeId| names[node.index()].as_str();
    let list = |nodes: &[NodeId]| nodes.iter().map(name).collect::<Vec<_>>().join(", ");
    let on = |link: &LinkTarget| {
        let arrow = match link.direction {
            Direction::Both => "⇄",
            Direction::OneWay => "→",
        };
        format!("{} {arrow} {}", name(&link.from), name(&link.to))
    };
    let held = |in_flight: &InFlight| match in_flight {
        InFlight::Lost => "",
        InFlight::Held => " (messages held)",
    };
    match fault {
        Fault::Crash { node } => format!("crash {}", name(node)),
        Fault::CrashAtDiskOperation { node, .. }
        | Fault::CrashAfterSend { node, .. }
        | Fault::CrashAfterNote { node, .. } => {
            let trigger = trigger(fault).expect("these crashes have triggers");
            format!("crash {} {trigger}", name(node))
        }
        Fault::Pause { node } => format!("pause {}", name(node)),
        Fault::Cut { link, in_flight } => format!("cut {}{}", on(link), held(in_flight)),
        Fault::Partition { sides, in_flight } => {
            let sides: Vec<String> = sides.iter().map(|side| list(side)).collect();
            format!("partition {}{}", sides.join(" | "), held(in_flight))
        }
        Fault::Delay { link, extra } => format!("delay {} +{extra}", on(link)),
        Fault::Jitter { link, extra } => format!("jitter {} +({extra})", on(link)),
        Fault::Loss { link, per_million } => format!("loss {} {}", on(link), percent(*per_million)),
        Fault::Duplicate { link, per_million } => {
            format!("duplicate {} {}", on(link), percent(*per_million))
        }
        Fault::Reorder {
            link,
            per_million: chance,
            by,
        } => format!("hold back {} {} by {by}", on(link), percent(*chance)),
        Fault::Corrupt { link, per_million } => {
            format!("corrupt {} {}", on(link), percent(*per_million))
        }
        Fault::RateLimit { link, rate } => {
            format!("limit {} to {} B/s", on(link), rate.bytes_per_second)
        }
        Fault::Bursts {
            link,
            correlation_per_million: chance,
        } => format!("bursts {} {}", on(link), percent(*chance)),
        Fault::ClockOffset { node, nanos } => {
            format!("clock of {} off by {}", name(node), signed(*nanos))
        }
        Fault::SiteDown { nodes } => format!("{} down together", list(nodes)),
        Fault::Slow { node, factor } => format!("{} is {factor} times as slow", name(node)),
        Fault::Replace { node } => format!("replace {} with an empty disk", name(node)),
        Fault::Leave { node } => format!("{} is not in the cluster", name(node)),
        Fault::ClockJump { node, nanos } => {
            format!("clock of {} jumps by {}", name(node), signed(*nanos))
        }
        Fault::ClockStrobe { node, nanos, every } => {
            let by = signed(*nanos);
            format!(
                "clock of {} jumps by {by} and back every {every}",
                name(node)
            )
        }
        Fault::ClockFreeze { node } => format!("clock of {} stands still", name(node)),
        Fault::Unreachable {
            barriers,
            in_flight,
        } => {
            let barrier = |it: &Barrier| format!("{} ✗→ {}", list(&it.from), list(&it.to));
            let barriers: Vec<String> = barriers.iter().map(barrier).collect();
            format!("partition {}{}", barriers.join("; "), held(in_flight))
        }
        Fault::PartitionShape {
            shape,
            nodes,
            shuffled: _,
            in_flight,
        } => {
            let shape = shape.name();
            format!("partition {shape} of {}{}", list(nodes), held(in_flight))
        }
        Fault::ClockDrift { node, ppm } => format!("clock of {} drifts {ppm:+} ppm", name(node)),
        Fault::Disk(fault) => disk_fault(fault, name(&fault.node)),
    }
}

/// Describes the trigger of a crash, as in `after sending its 7th message`. Returns `None` for
/// a fault without a trigger.
pub(super) fn trigger(fault: &Fault) -> Option<String> {
    Some(match *fault {
        Fault::CrashAtDiskOperation { operation, .. } => format!("at disk operation {operation}"),
        Fault::CrashAfterSend {
            message, number, ..
        } => {
            let kind = message.map_or(String::new(), |it| format!("`{}` ", it.0));
            format!("after sending its {} {kind}message", ordinal(number))
        }
        Fault::CrashAfterNote { note, number, .. } => {
            let kind = note.map_or(String::new(), |it| format!("`{}` ", it.0));
            format!("after its {} {kind}note", ordinal(number))
        }
        _ => return None,
    })
}

/// Describes a disk fault briefly, as in `sync-error on leader: replicated.log`.
fn disk_fault(fault: &DiskFault, node: &str) -> String {
    let detail = match fault.kind {
        DiskFaultKind::Crashes(policy) => policy.name().to_owned(),
        DiskFaultKind::BitRot { bits, .. } => format!("{bits} bits in {}", fault.files),
        DiskFaultKind::Truncation { bytes } => format!("{bytes} bytes of {}", fault.files),
        DiskFaultKind::Full { free_bytes } => format!("{free_bytes} bytes left"),
        DiskFaultKind::Slow { percent, .. } => format!("{percent} %"),
        DiskFaultKind::Stall { span } => format!("{span}"),
        _ => fault.files.to_string(),
    };
    format!("{} on {node}: {detail}", fault.kind.name())
}

fn percent(per_million: u32) -> String {
    format!("{} %", f64::from(per_million) / 10_000.0)
}

fn signed(nanos: i64) -> String {
    let sign = if nanos < 0 { '-' } else { '+' };
    format!("{sign}{}", Span::from_nanos(nanos.unsigned_abs()))
}

/// Describes an event in one line, whether or not a trace stores it. `kind` is the kind of the
/// event's payload.
pub(super) fn event<'a>(record: &Record, kind: Kind, name: &dyn Fn(NodeId) -> &'a str) -> String {
    let node = name(record.node);
    let peer = || name(record.peer);
    let kind = kind.0;
    match record.kind {
        RecordKind::Boot if record.detail == 0 => format!("{node} boots"),
        RecordKind::Boot => format!("{node} boots again (life {})", record.detail),
        RecordKind::Send => {
            let leaves_at = Instant::from_nanos(record.detail);
            let later = if leaves_at > record.at {
                format!(", leaves at {leaves_at}")
            } else {
                String::new()
            };
            format!("{node} sends {kind} to {}{later}", peer())
        }
        RecordKind::Deliver => format!(
            "{node} gets {kind} from {} ({} bytes)",
            peer(),
            record.detail
        ),
        RecordKind::Drop => {
            let reason = DropReason::from_detail(record.detail).map_or("dropped", DropReason::name);
            format!("{kind} from {} to {node} is lost: {reason}", peer())
        }
        RecordKind::Damage => {
            format!("{kind} from {} to {node} is damaged in transit", peer())
        }
        RecordKind::Hold => format!("{kind} from {} to {node} waits for the cut to heal", peer()),
        RecordKind::Timer => format!("{node}: timer {kind}"),
        RecordKind::Synced => format!("{node}: sync done"),
        RecordKind::Invoke => format!("{node} is asked to {kind} (r{})", record.detail),
        RecordKind::Request => format!("{node} begins to {kind} (r{})", record.detail),
        RecordKind::Reply => {
            let outcome = match record.peer {
                NodeId(0) => "ok".to_owned(),
                NodeId(1) => format!("failed: {kind}"),
                _ => format!("outcome unknown: {kind}"),
            };
            format!("{node} answers r{}: {outcome}", record.detail)
        }
        RecordKind::Note => format!("{node}: {kind}"),
        RecordKind::Crash => format!("{node} crashes"),
        RecordKind::Halt => format!("{node} stops itself"),
        RecordKind::Resume => format!("{node} resumes"),
        RecordKind::Fault => format!("fault begins: {kind}"),
        RecordKind::Lift => format!("fault ends: {kind}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_called_as_people_have_called_them() {
        let names = ["leader", "follower-1"].map(str::to_owned);
        let with_names = |text| with_names(text, &names);
        let said = "n1 has entry 1, but its leader's log ends with entry 0";
        assert_eq!(
            with_names(said),
            "follower-1 has entry 1, but its leader's log ends with entry 0"
        );
        assert_eq!(with_names("é: n0, n1."), "é: leader, follower-1.");
        let nobody = "n2 is nobody, and segment-n1 a file; n1x, n, 1";
        assert_eq!(with_names(nobody), nobody);
    }
}
