//! Selects the notes of each protocol that the values picture marks, and gives each a few words.
//!
//! A protection is a mechanism that kept something bad from happening. Harm is never taken from a
//! note: only a checker finds it.

use bytes::Bytes;
use seedbed_chain as chain;
use seedbed_leaderless as leaderless;
use seedbed_multi_leader as multi_leader;
use seedbed_multi_leader::Conflicts;
use seedbed_single_leader as single_leader;
use seedbed_tables as tables;
use seedbed_view::view::marks::Sign::{self, Protection, Routine, Trouble};

use crate::cluster::NoteMark;

fn on_node(sign: Sign, words: &str) -> Option<NoteMark> {
    let mark = sign.mark(words);
    Some(NoteMark {
        key: None,
        mark,
        is_refusal: false,
    })
}

fn refusal(words: &str) -> Option<NoteMark> {
    Some(NoteMark {
        is_refusal: true,
        ..on_node(Protection, words)?
    })
}

fn on_key(key: &Bytes, sign: Sign, words: &str) -> Option<NoteMark> {
    Some(NoteMark {
        key: Some(key.clone()),
        ..on_node(sign, words)?
    })
}

pub(super) fn of_single_leader(note: &single_leader::Note) -> Option<NoteMark> {
    use single_leader::Note;
    match note {
        Note::DroppedTornTail { .. } => on_node(Trouble, "drops a torn write"),
        Note::FellBack { .. } => on_node(Trouble, "stops waiting for followers"),
        Note::Parked { .. } => on_node(Routine, "parked for an operator"),
        Note::TookCopy { .. } => on_node(Routine, "full copy"),
        Note::LetReadWait { .. } => on_node(Protection, "read waits to catch up"),
        Note::TooFarBehind { .. } => on_node(Protection, "declines: too far behind"),
        Note::RefusedToken { .. } => refusal("blocked: older token"),
        Note::TookFromPast { .. } => on_node(Trouble, "accepts the old leader"),

        _ => None,
    }
}

pub(super) fn of_chain(note: &chain::Note) -> Option<NoteMark> {
    match note {
        chain::Note::LeaseIsOver { .. } => on_node(Protection, "refuses: lease expired"),
        chain::Note::AskedTail { .. } => on_node(Protection, "asks the tail"),
        _ => None,
    }
}

pub(super) fn of_tables(note: &tables::Note) -> Option<NoteMark> {
    match note {
        tables::Note::WroteForItself { .. } => on_node(Routine, "not replicated"),
        tables::Note::Conflict { gave_way: true, .. } => on_node(Routine, "conflict: leader wins"),
        tables::Note::Conflict { .. } => on_node(Routine, "conflict: keeps its own"),
        _ => None,
    }
}

pub(super) fn of_leaderless(note: &leaderless::Note) -> Option<NoteMark> {
    use leaderless::Note;
    match note {
        Note::Repaired { key, .. } => on_key(key, Protection, "read repair"),
        Note::Hinted { key, .. } => on_key(key, Routine, "keeps a hint"),
        Note::HandedOver { key, .. } => on_key(key, Routine, "hands its hint over"),
        Note::RefusedHint { key, .. } => on_key(key, Trouble, "keeps no hint"),
        Note::Reaped { key } => on_key(key, Routine, "forgets the delete"),
        Note::Restored { .. } => on_node(Trouble, "restored from a backup"),
        _ => None,
    }
}

pub(super) fn of_multi_leader(note: &multi_leader::Note) -> Option<NoteMark> {
    use multi_leader::Note;
    match note {
        Note::Conflict { key, rule, .. } => {
            let rule = match rule {
                Conflicts::LastWriteWins => "higher timestamp wins",
                Conflicts::HighestReplica => "higher leader wins",
                Conflicts::LastReceived => "last to arrive wins",
                Conflicts::Merge | Conflicts::Edits => "merged",
                Conflicts::Siblings => "keeps both",
                Conflicts::Handler => "handler",
            };
            on_key(key, Routine, &format!("conflict: {rule}"))
        }
        Note::Waits { key, .. } => on_key(key, Protection, "held until its cause arrives"),
        _ => None,
    }
}
