//! **Durability of acknowledged updates**: what was acknowledged is there in the end, unless something newer took its
//! place; and what was refused is not.
//!
//! Judged by the history and the [final contents](super::FinalState), by [what the history proves](super). For each key
//! that was used or is held:
//! - an acknowledged update that is not there, and that nothing newer can have replaced, is *lost*;
//! - what is there and nobody wrote, or only somebody whose update was refused, is a *phantom*.
//!
//! | object | lost | phantom |
//! |---|---|---|
//! | a whole value | it is absent, and no delete can come after an acknowledged update; or its write (those of all siblings) surely comes before one | nobody wrote it, or its write failed |
//! | a list | an acknowledged append is not in it | an element that nobody appended |
//! | a set | an acknowledged insertion is not in it, and no removal can come after; an acknowledged removal is undone; see [`sets`] for those that merge | an element that nobody inserted |
//! | a queue | more acknowledged elements are neither there nor handed out than dequeues have an unknown outcome | an element that nobody enqueued |
//! | a counter | the sum is out of what was acknowledged and what may have happened, on either side | the same |
//!
//! **The level.** An acknowledgement is worth what it promises. By default an update must be on `all` live replicas once
//! replication has come to rest; on the [terms](super::Level) `majority` or `any` it is lost only where more of them lack
//! it. A phantom is one wherever it is. A lost update or a phantom counts once, however many replicas it affects.
//!
//! Not judged while replication goes on. O(operations + replicas × keys × log). The contents show one state only: an
//! update that was lost and then overwritten leaves no mark in them. That it was absent for a while and came back is no
//! loss; [`durability-throughout`](throughout) forbids it.

mod elements;
mod sets;
pub(super) mod throughout;
mod whole;

use seedbed_sim::Instant;

use crate::history::{History, Operation, OperationId, Value};

use super::conflicts::objects::{Kind, kinds};
use super::holding::Holding;
use super::story::{capital, noun, quote, quote_update, shorten, tell, user};
use super::{FinalState, Level, Question, Ruling, Unsupported, Witness};

/// One final value of a key.
#[derive(Clone, Copy)]
struct Held<'a> {
    holding: Holding<'a>,
    /// All final values of the key, including this one.
    all: &'a [Holding<'a>],
    at: Instant,
}

/// What is wrong with it.
enum Wrong {
    /// An update is missing.
    Lost(Witness),
    /// Something is there that should not be.
    Phantom(Witness),
}

/// See the [module](self).
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let state = match question.contents() {
        Ok(state) => state,
        Err(reason) => return Ok(Ruling::undecided(reason)),
    };
    if let Some(repeated) = history.first_repeated_write() {
        return Ok(Ruling::undecided(super::repeated(history, repeated)));
    }
    let kinds = kinds(history);
    let kind = |key: &str| {
        let key = history.find_key(key);
        key.map_or(Kind::Untouched, |key| kinds[key.0 as usize])
    };
    let whole = whole::gather(history, state);
    let updates = super::conflicts::lost_update::updates(history);
    let level = question.setting.terms.level.unwrap_or_default();
    let is_alike = state.is_alike();
    let (mut witnesses, mut unjudged) = (Vec::new(), None);
    for (key, facts) in &whole {
        let updates = history
            .find_key(key)
            .map_or(&[][..], |it| &updates[it.0 as usize]);
        let judge = |held: &Held<'_>| match kind(key) {
            Kind::Untouched | Kind::Whole => {
                let setting = question.setting;
                let value = held.holding.value;
                let is_initial = value.is_some()
                    && setting.may_be_initial(history, history.find_key(key), value);
                // What was there at first is older than any update.
                Ok(whole::judge(history, *facts, held, is_initial))
            }
            Kind::Mixed => Err(format!("{} mixes objects of several kinds", shorten(key))),
            kind => elements::judge(question, kind, updates, held),
        };
        let all = if is_alike {
            Holding::agreed(state, key).into_iter().collect()
        } else {
            Holding::all(state, key)
        };
        let (mut lost, mut lacking) = (Vec::<Witness>::new(), 0);
        for &holding in &all {
            let held = Held {
                holding,
                all: &all,
                at: question.at,
            };
            match judge(&held) {
                Ok(None) => {}
                Ok(Some(Wrong::Phantom(witness))) => witnesses.push(witness),
                Ok(Some(Wrong::Lost(witness))) => {
                    lacking += holding.count();
                    let update = witness.operations.last();
                    if lost.iter().all(|it| it.operations.last() != update) {
                        lost.push(promised(witness, level));
                    }
                }
                Err(reason) => unjudged = Some(reason),
            }
        }
        let count = state.replicas_of(key).count();
        if lacking > count - level.needed(count).min(count) {
            witnesses.extend(lost);
        }
    }
    match unjudged {
        Some(reason) if witnesses.is_empty() => Ok(Ruling::undecided(reason)),
        _ => Ok(Ruling::from_witnesses(witnesses, 0)),
    }
}

/// The witness of a loss, with the level that was promised where it is not the usual one.
fn promised(mut witness: Witness, level: Level) -> Witness {
    let on = match level {
        Level::All => return witness,
        Level::Majority => "a majority of the replicas",
        Level::Any => "at least one replica",
    };
    let last = witness.story.len() - 1;
    let told = format!("It should be on {on}, but too few have it.");
    witness.story.insert(last, told);
    witness
}

fn lost_update(
    history: &History,
    lost: OperationId,
    older: Option<OperationId>,
    held: &Held<'_>,
) -> Wrong {
    let update = history.operation(lost);
    let operations: Vec<OperationId> = older.into_iter().chain([lost]).collect();
    let mut story: Vec<String> = operations.iter().map(|&id| tell(history, id)).collect();
    let holding = held.holding;
    story.push(holding.line(held.at));
    story.push(format!(
        "{} was acknowledged, and no later update replaced it: durability is violated.",
        capital(&quote_update(update)),
    ));
    let written = update
        .written()
        .map_or_else(String::new, |it| format!(" = {}", quote(it)));
    let instead = holding.value.map_or_else(String::new, |it| {
        format!(", and {} {}", holding.verb(), quote(it))
    });
    let summary = format!(
        "{} lost {}'s acknowledged {} of {}{written}{instead}",
        holding.replicas(),
        user(update),
        noun(update),
        holding.key_name(),
    );
    Wrong::Lost(Witness::new(history, operations, held.at, summary, story))
}

fn phantom(
    history: &History,
    value: &Value,
    failed: Option<OperationId>,
    held: &Held<'_>,
) -> Wrong {
    let operations: Vec<OperationId> = failed.into_iter().collect();
    let mut story: Vec<String> = operations.iter().map(|&id| tell(history, id)).collect();
    let holding = held.holding;
    story.push(holding.line(held.at));
    let (quoted, key) = (quote(value), holding.key_name());
    let (whence, reason) = match failed.map(|id| history.operation(id)) {
        Some(update) => (
            format!("whose {} was refused", noun(update)),
            format!(
                "{} was refused, but it took effect",
                capital(&quote_update(update))
            ),
        ),
        None => (
            "which nobody wrote".to_owned(),
            format!("Nobody wrote {quoted}"),
        ),
    };
    story.push(format!("{reason}: durability is violated."));
    let what = if holding.value == Some(value) {
        format!("{key} = {quoted}")
    } else {
        format!("{quoted} in {key}")
    };
    let summary = format!("{} {what}, {whence}", holding.replicas_hold());
    Wrong::Phantom(Witness::new(history, operations, held.at, summary, story))
}

/// All acknowledged updates of some, in order of invocation.
fn acknowledged<'a>(updates: &'a [&'a Operation]) -> impl Iterator<Item = &'a Operation> {
    updates.iter().copied().filter(|it| it.is_ok())
}
