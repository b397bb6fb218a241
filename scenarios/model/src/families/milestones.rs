//! Selects the notes of each protocol that belong in a report's narrative, and provides their
//! wording.
//!
//! The narrative is written in the present tense, for a reader who has not seen the trace. Each
//! function returns the rest of a sentence that begins with the node's name, or `None` for a
//! routine note.

use bytes::Bytes;
use seedbed_chain as chain;
use seedbed_leaderless as leaderless;
use seedbed_multi_leader as multi_leader;
use seedbed_sim::NodeId;
use seedbed_single_leader as single_leader;
use seedbed_tables as tables;
use seedbed_text::words::plural;

type Name<'a> = &'a dyn Fn(NodeId) -> String;

pub(super) fn of_single_leader(note: &single_leader::Note, name: Name<'_>) -> Option<String> {
    use single_leader::Note;
    Some(match *note {
        Note::DroppedTornTail { bytes } => torn_write(bytes),
        Note::FellBack { .. } => {
            "stops waiting for its followers, and acknowledges writes alone".to_owned()
        }
        Note::WaitsAgain { .. } => "waits for its followers again".to_owned(),
        // The first election only starts the cluster.
        Note::Stands { epoch } if epoch.0 > 1 => format!("calls an election for epoch {epoch}"),
        Note::DeclaredDead { leader, silent } => {
            format!("declares {} dead after {silent} of silence", name(leader))
        }
        Note::Rewound { entries, .. } => format!(
            "discards {} that the new leader does not have",
            log_entries(entries)
        ),
        Note::Parked { entries, .. } => {
            format!("saves {} for an operator", plural(entries, "lost write"))
        }
        Note::HandsOver { to } => format!("begins to hand over to {}", name(to)),
        Note::KeepsLeading { to } => {
            format!("keeps leading, because {} has not caught up", name(to))
        }
        Note::TurnedTo { upstream } => format!("switches to replicating from {}", name(upstream)),
        Note::LostSlot { follower } => {
            format!("drops log entries that {} still needs", name(follower))
        }
        Note::MakesCopy {
            follower, parts: 0, ..
        } => {
            format!(
                "begins to send a full copy of its data to {}",
                name(follower)
            )
        }
        Note::TookCopy { at } => format!("installs a full copy of the data, as of entry {at}"),
        Note::LetReadWait { client, position } => format!(
            "makes {}'s read wait until it has applied entry {position}",
            name(client)
        ),
        Note::CancelledRead { client } => format!(
            "aborts the long read by {}, which blocks replication",
            name(client)
        ),
        Note::MovedOn { from } => format!("gives up on {} and reads elsewhere", name(from)),
        Note::StoreSilent { .. } => {
            "gets no answer from the token store, and continues without it".to_owned()
        }
        Note::RefusedToken { leader, epoch } => format!(
            "rejects a write from {}, because its fencing token {epoch} is out of date",
            name(leader)
        ),
        Note::TookFromPast { leader, .. } => format!(
            "accepts a write from {}, although a newer leader has already written to it",
            name(leader)
        ),
        Note::LeaseExpired
        | Note::TooFewFollowers(_)
        | Note::EnoughFollowers
        | Note::LostUnsaved(_)
        | Note::Demotes(_)
        | Note::FailoverFailed
        | Note::AddsVoter(_)
        | Note::RemovesVoter(_)
        | Note::InSync(_)
        | Note::OutOfSync(_)
        | Note::AppliesBacklog(_) => note.sentence(name),
        _ => return None,
    })
}

pub(super) fn of_chain(note: &chain::Note, name: Name<'_>) -> Option<String> {
    use chain::Note;
    Some(match *note {
        Note::DroppedTornTail { bytes } => torn_write(bytes),
        Note::TookOut { replica, .. } => format!(
            "removes {} from the chain, because it is silent",
            name(replica)
        ),
        Note::Added { replica, .. } => format!("adds {} to the chain as its tail", name(replica)),
        Note::Rewound { entries, .. } => format!(
            "discards {} that the chain does not have",
            log_entries(entries)
        ),
        Note::LeaseIsOver { client } => format!(
            "refuses {}'s read, because its lease has expired",
            name(client)
        ),
        _ => return None,
    })
}

pub(super) fn of_tables(note: &tables::Note, name: Name<'_>) -> Option<String> {
    use tables::Note;
    Some(match note {
        Note::LoggedRows { unsafe_for } => format!("logs rows instead of statements: {unsafe_for}"),
        Note::Refused { client, why } => format!("rejects {}'s transaction: {why}", name(*client)),
        Note::WroteForItself { client } => format!(
            "commits {}'s transaction locally, and does not replicate it",
            name(*client)
        ),
        Note::Conflict { table, gave_way } => format!(
            "finds that a row of {table} differs from the leader's, and keeps {}",
            if *gave_way { "the leader's" } else { "its own" }
        ),
        Note::LostFollower { follower, .. } => format!(
            "no longer has the log entries that {} needs",
            name(*follower)
        ),
        _ => return None,
    })
}

pub(super) fn of_leaderless(note: &leaderless::Note, name: Name<'_>) -> Option<String> {
    use leaderless::Note;
    Some(match note {
        Note::Repaired { replica, key } => format!(
            "runs a read repair of {}: the copy on {} is stale",
            text(key),
            name(*replica)
        ),
        Note::Hinted { replica, key } => format!(
            "keeps the write of {} as a hint for {}",
            text(key),
            name(*replica)
        ),
        Note::HandedOver { replica, key } => {
            format!("delivers its hint of {} to {}", text(key), name(*replica))
        }
        Note::RefusedHint { replica, key } => {
            format!("keeps no hint of {} for {}", text(key), name(*replica))
        }
        Note::SentRecords { replica, records } => format!(
            "sends {} to {} (anti-entropy)",
            plural(*records, "record"),
            name(*replica)
        ),
        Note::Reaped { key } => format!("removes the tombstone of {}", text(key)),
        Note::HasCopied { records } if *records > 0 => format!(
            "finishes copying {} for its new part of the ring",
            plural(*records, "record")
        ),
        Note::Steps(_) => note.current_step()?,
        Note::Restored { records } => format!(
            "is restored from a backup of {}",
            plural(*records, "record")
        ),
        Note::Refused { key, .. } => {
            format!("refuses a request for {}: {}", text(key), note.refusal()?)
        }
        Note::ManySiblings { key, siblings } => {
            format!("warns that {} has {siblings} siblings", text(key))
        }
        _ => return None,
    })
}

pub(super) fn of_multi_leader(note: &multi_leader::Note, name: Name<'_>) -> Option<String> {
    use multi_leader::Note;
    Some(match note {
        Note::Conflict {
            key,
            rule,
            conflict,
        } => format!(
            "finds a conflict on {}; it {}",
            text(key),
            conflict.in_words(*rule, name)
        ),
        Note::Waits { key, leader } => format!(
            "holds back {}'s change of {} until earlier changes arrive",
            name(*leader),
            text(key)
        ),
        Note::TookCopy { from, .. } => format!("merges a full copy of {}'s data", name(*from)),
        Note::Refused { key, .. } => format!("refuses to write {}: {}", text(key), note.refusal()?),
        _ => return None,
    })
}

fn torn_write(bytes: u64) -> String {
    format!(
        "restarts, and removes a torn write of {} from its log",
        plural(bytes, "byte")
    )
}

fn log_entries(count: u64) -> String {
    plural(count, "log entry")
}

fn text(key: &Bytes) -> String {
    String::from_utf8_lossy(key).into_owned()
}
