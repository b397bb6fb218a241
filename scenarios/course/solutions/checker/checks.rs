//! Runs a checker on histories from a correct database and from its mutants.
//!
//! The database has a single log. Each session holds a token, which is a log length, and reads from
//! a follower whose log is at least that long. Each mutant is a faulty variant that mishandles the
//! token in one way.

mod rng;

use exercise::{Kind, Operation, Witness, check};
use rng::Rng;

const SESSIONS: [&str; 3] = ["ann", "bob", "eve"];
const KEYS: [&str; 2] = ["x", "y"];

#[derive(Clone, Copy, PartialEq)]
enum Database {
    Correct,
    IgnoresWrites,
    IgnoresReads,
    ResetsOnError,
    ResetsOnOtherKey,
    OffByOne,
}

impl Database {
    fn description(self) -> &'static str {
        match self {
            Self::Correct => "is correct",
            Self::IgnoresWrites => "forgets what a session has written",
            Self::IgnoresReads => "forgets what a session has read",
            Self::ResetsOnError => "forgets a session when a write fails or times out",
            Self::ResetsOnOtherKey => "remembers only the last key that a session used",
            Self::OffByOne => "reads from followers that are one entry too far behind",
        }
    }

    fn history(self, rng: &mut Rng) -> Vec<Operation> {
        let mut history = Vec::new();
        let mut log: Vec<Operation> = Vec::new();
        let mut tokens = [0_usize; SESSIONS.len()];
        let mut last_keys = [""; SESSIONS.len()];
        for version in 1..=rng.below(40) as u64 {
            let (client, key) = (rng.below(SESSIONS.len()), KEYS[rng.below(KEYS.len())]);
            let token = &mut tokens[client];
            if self == Self::ResetsOnOtherKey && last_keys[client] != key {
                *token = 0;
            }
            last_keys[client] = key;
            let kind = match rng.below(10) {
                0 => Kind::FailedWrite,
                1 => Kind::TimedOutWrite,
                2..=4 => Kind::AcknowledgedWrite,
                _ => Kind::Read,
            };
            let mut operation = Operation {
                session: SESSIONS[client],
                key,
                kind,
                version,
            };
            if kind == Kind::AcknowledgedWrite || (kind == Kind::TimedOutWrite && rng.percent(50)) {
                log.push(operation);
            }
            match kind {
                Kind::Read => {
                    let slack = usize::from(self == Self::OffByOne);
                    let applied = rng.between(token.saturating_sub(slack), log.len());
                    operation.version = log[..applied]
                        .iter()
                        .rfind(|write| write.key == key)
                        .map_or(0, |write| write.version);
                    if self != Self::IgnoresReads {
                        *token = applied.max(*token);
                    }
                }
                Kind::AcknowledgedWrite if self != Self::IgnoresWrites => *token = log.len(),
                Kind::FailedWrite | Kind::TimedOutWrite if self == Self::ResetsOnError => {
                    *token = 0
                }
                _ => {}
            }
            history.push(operation);
        }
        history
    }
}

/// Returns the reason why a witness is invalid, or `None` if it is valid.
fn objection(history: &[Operation], witness: Witness) -> Option<&'static str> {
    if witness.earlier >= witness.stale_read || witness.stale_read >= history.len() {
        return Some("Both must be indexes into the history, and `earlier` must come first.");
    }
    let (earlier, read) = (history[witness.earlier], history[witness.stale_read]);
    let objections = [
        (read.kind != Kind::Read, "Only a read can be stale."),
        (
            earlier.session != read.session,
            "The guarantees promise nothing between different sessions.",
        ),
        (
            earlier.key != read.key,
            "The operations are on different keys.",
        ),
        (
            earlier.kind == Kind::FailedWrite,
            "A write that failed had no effect.",
        ),
        (
            earlier.kind == Kind::TimedOutWrite,
            "A write that timed out may never have happened.",
        ),
        (
            read.version >= earlier.version,
            "Reading the same version or a newer one is allowed.",
        ),
    ];
    objections
        .into_iter()
        .find_map(|(applies, text)| applies.then_some(text))
}

/// Finds a violation by trying every pair of operations.
fn violation(history: &[Operation]) -> Option<Witness> {
    (0..history.len())
        .flat_map(|stale_read| {
            (0..stale_read).map(move |earlier| Witness {
                earlier,
                stale_read,
            })
        })
        .find(|&witness| objection(history, witness).is_none())
}

/// Describes the checker's mistake on a history, or returns `None` if the checker is right.
fn mistake(history: &[Operation]) -> Option<String> {
    if let Some(witness) = check(history) {
        let objection = objection(history, witness)?;
        return Some(format!(
            "You report that operation {} makes operation {} stale. {objection}",
            witness.earlier, witness.stale_read
        ));
    }
    let Witness {
        earlier,
        stale_read,
    } = violation(history)?;
    let guarantee = match history[earlier].kind {
        Kind::Read => "monotonic reads",
        _ => "read your writes",
    };
    Some(format!(
        "You report nothing, but operations {earlier} and {stale_read} violate {guarantee}."
    ))
}

/// Shrinks a history by removing operations, as long as the checker still gets it wrong and every
/// version that is read still has a matching write.
fn shrink(history: Vec<Operation>) -> Vec<Operation> {
    for (index, operation) in history.iter().enumerate().rev() {
        let mut shorter = history.clone();
        shorter.remove(index);
        let is_needed = operation.kind != Kind::Read
            && shorter.iter().any(|read| read.version == operation.version);
        if !is_needed && mistake(&shorter).is_some() {
            return shrink(shorter);
        }
    }
    history
}

/// Tests the checker on histories from `database`, and returns the number of histories that contain
/// a violation.
fn count_violations(database: Database) -> usize {
    let mut count = 0;
    for seed in 0..300 {
        let history = database.history(&mut Rng::new(seed));
        if mistake(&history).is_some() {
            let history = shrink(history);
            let mut story = format!(
                "This history is from a database that {}:\n",
                database.description()
            );
            for (index, operation) in history.iter().enumerate() {
                let (verb, outcome) = match operation.kind {
                    Kind::Read => ("reads", ""),
                    Kind::AcknowledgedWrite => ("writes", " (acknowledged)"),
                    Kind::FailedWrite => ("writes", " (failed)"),
                    Kind::TimedOutWrite => ("writes", " (timed out)"),
                };
                story += &format!(
                    "  {index}. {} {verb} version {} of {}{outcome}\n",
                    operation.session, operation.version, operation.key
                );
            }
            panic!("{story}{}", mistake(&history).unwrap_or_default());
        }
        count += usize::from(check(&history).is_some());
    }
    count
}

#[test]
fn accepts_a_correct_database() {
    assert_eq!(count_violations(Database::Correct), 0);
}

#[test]
fn catches_every_planted_bug() {
    for mutant in [
        Database::IgnoresWrites,
        Database::IgnoresReads,
        Database::ResetsOnError,
        Database::ResetsOnOtherKey,
        Database::OffByOne,
    ] {
        assert!(
            count_violations(mutant) > 0,
            "The database that {} was never caught.",
            mutant.description()
        );
    }
}
