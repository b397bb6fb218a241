//! Formats events, faults and values as human-readable text.

use seedbed_base::inspect::{Retained, SlotState};
use seedbed_sim::RecordKind;
pub(super) use seedbed_sim::describe::{event, fault};
use seedbed_view::view::{Tone, bytes};

/// Returns whether an event is a failure, a fault or a recovery.
pub(super) fn tone(kind: RecordKind) -> Tone {
    match kind {
        RecordKind::Drop | RecordKind::Crash | RecordKind::Halt => Tone::Bad,
        RecordKind::Fault | RecordKind::Lift => Tone::Warning,
        RecordKind::Boot | RecordKind::Resume => Tone::Good,
        _ => Tone::Plain,
    }
}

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
