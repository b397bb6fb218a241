//! **Atomicity**: the final contents reflect each transaction wholly or not at all.
//!
//! The check needs the [accesses](History::accesses) of each transaction, and final contents whose
//! values are [tagged](super::isolation::tagged) like the writes. A transaction counts as committed
//! if it was acknowledged, or if its outcome is unknown and one of its writes is there at the end.
//! Every write of such a transaction must be there, unless another write may have replaced it. No
//! write of a failed transaction may be there.
//!
//! The order of two writes follows from real time, or from their positions if they overlap.
//! Once a later transaction has overwritten a key, the contents alone do not show whether a write
//! of it took effect. [`audit`] also uses the replicas' records of their commits, which do.

use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_text::{Text, text};

use super::isolation::{Access, introduce, transaction_name, untagged};
use super::story::{abbreviate, shorten};
use super::{
    CatalogEntry, IncidentKind, JudgeKind, Question, ReplicaContents, Ruling, Unsupported, Witness,
};
use crate::history::{History, Operation, OperationId, Value};
use crate::measures::Loss;

/// The checker's entry in the catalogue.
pub(super) static ENTRY: CatalogEntry = CatalogEntry {
    name: "atomicity",
    promise: "The final contents hold all of a committed transaction's writes, and none of a failed one's.",
    kind: JudgeKind::Contents(check),
    terms: &[],
    incident: Some(IncidentKind::BrokenAtomicity),
};

struct Write {
    transaction: OperationId,
    tag: i64,
    position: Option<i64>,
}

/// One key at one replica, at the end of the run.
struct FinalValue<'a> {
    key: &'a str,
    replica: &'a ReplicaContents,
    /// Whether this is the key's first replica, from which any others copy.
    is_first: bool,
    /// The write that produced the value, or `None` if the key is in its initial state.
    source: Option<&'a Write>,
    /// All writes of the key.
    writes: &'a [Write],
}

/// A function that returns whether the named replica has a record of committing a transaction, or
/// `None` if it keeps no such records.
pub type CommitRecords<'a> = &'a dyn Fn(&str, &Operation) -> Option<bool>;

fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    Ok(audit(question, &|_, _| None).map_or_else(Ruling::undecided, |(ruling, _)| ruling))
}

/// Checks atomicity, and counts the acknowledged transactions that lost a write. A write that was
/// overwritten took effect only if the replica of its key has a record of the commit.
///
/// # Errors
/// Returns the reason, as a clause, if the history or the final contents cannot be checked.
pub fn audit(question: &Question<'_>, records: CommitRecords<'_>) -> Result<(Ruling, Loss), Text> {
    let (history, state) = (question.history, question.contents()?);
    let writes = writes_by_key(history)
        .ok_or("the history does not identify the writes of its transactions")?;
    let mut finals = Vec::new();
    for (key, writes) in &writes {
        for (index, replica) in state.replicas_of(key).enumerate() {
            let Some(tag) = replica.get(key).map_or(Some(0), |it| untagged(it).1) else {
                return Err("the final contents do not identify their writes".into());
            };
            finals.push(FinalValue {
                key,
                replica,
                is_first: index == 0,
                source: writes.iter().find(|it| it.tag == tag),
                writes,
            });
        }
    }
    let present: SortedMap<OperationId, &FinalValue<'_>> = finals
        .iter()
        .filter_map(|it| Some((it.source?.transaction, it)))
        .collect();
    let is_recorded =
        |value: &FinalValue<'_>, id| records(&value.replica.name, history.operation(id));
    let took_effect = |value: &FinalValue<'_>, id| {
        value.source.is_some_and(|it| it.transaction == id) || is_recorded(value, id) == Some(true)
    };
    let mut effective = SortedSet::new();
    for value in &finals {
        let writers = value.writes.iter().map(|write| write.transaction);
        effective.extend(writers.filter(|id| took_effect(value, *id)));
    }
    let mut broken = SortedSet::new();
    let mut witnesses = Vec::new();
    let mut is_lost: SortedMap<OperationId, bool> = SortedMap::new();
    for value in &finals {
        for write in value.writes {
            let id = write.transaction;
            let operation = history.operation(id);
            let is_violation = if operation.is_fail() {
                took_effect(value, id)
            } else {
                (operation.is_ok() || effective.contains(&id))
                    && value.lacks(write, history, is_recorded(value, id))
            };
            if operation.is_ok() && value.is_first {
                *is_lost.entry(id).or_default() |= is_violation;
            }
            if is_violation && broken.insert(id) && witnesses.is_empty() {
                witnesses.push(witness(question, id, value, present.get(&id).copied()));
            }
        }
    }
    let mut ruling = Ruling::from_witnesses(witnesses, 0);
    ruling.count(broken.len() as u64);
    let loss = Loss {
        acknowledged: is_lost.len() as u64,
        lost: is_lost.values().filter(|it| **it).count() as u64,
    };
    Ok((ruling, loss))
}

/// Returns the writes of each key, or `None` if an operation does not list its writes with tags.
fn writes_by_key(history: &History) -> Option<SortedMap<String, Vec<Write>>> {
    let mut writes: SortedMap<String, Vec<Write>> = SortedMap::new();
    for operation in history.operations() {
        for access in Access::decode(history.accesses(operation.id)?)? {
            if let Access::Write {
                key,
                value,
                position,
            } = access
            {
                writes.entry(key.to_string()).or_default().push(Write {
                    transaction: operation.id,
                    tag: untagged(&value).1?,
                    position,
                });
            }
        }
    }
    Some(writes)
}

impl FinalValue<'_> {
    /// Returns whether the value is certainly older than `write`, or did not replace it.
    /// `is_recorded` says whether the replica has a record of the write's commit.
    fn lacks(&self, write: &Write, history: &History, is_recorded: Option<bool>) -> bool {
        match self.source {
            None => true,
            Some(source) if source.transaction == write.transaction => false,
            Some(_) if is_recorded == Some(false) => true,
            // Positions start again if a disk is lost, so real time has precedence.
            Some(source) if history.surely_before(write.transaction, source.transaction) => false,
            Some(source) if history.surely_before(source.transaction, write.transaction) => true,
            Some(source) => match (source.position, write.position) {
                (Some(held), Some(written)) => held < written,
                _ => false,
            },
        }
    }

    fn describe(&self, history: &History) -> Text {
        let value = self.replica.get(self.key).map(|it| untagged(it).0);
        let origin = match self.source {
            Some(write) => text!(
                "as written by {}",
                transaction_name(history, write.transaction)
            ),
            None => "as at the start".into(),
        };
        let (replica, key) = (shorten(&self.replica.name), shorten(self.key));
        match value.filter(|it| **it != Value::Null) {
            Some(value) => text!("{replica} holds {key} = {}, {origin}", abbreviate(value)),
            None => text!("{replica} has no {key}, {origin}"),
        }
    }
}

/// Describes the violation that `wrong` shows. `present` is a value that the transaction wrote.
fn witness(
    question: &Question<'_>,
    id: OperationId,
    wrong: &FinalValue<'_>,
    present: Option<&FinalValue<'_>>,
) -> Witness {
    let Question { history, at, .. } = *question;
    let (name, key) = (transaction_name(history, id), shorten(wrong.key));
    let is_fail = history.operation(id).is_fail();
    let present = present.filter(|_| !is_fail);
    let summary = match present {
        _ if is_fail => text!("{name} failed, but its write of {key} took effect"),
        Some(other) => text!(
            "{name} wrote {}, but its write of {key} is missing",
            shorten(other.key)
        ),
        None => text!("{name} committed, but its write of {key} is missing"),
    };
    let mut story = vec![introduce(history, id)];
    let values = present.into_iter().chain([wrong]);
    story.extend(values.map(|it| text!("{}  {}", Text::date(at), it.describe(history))));
    if let Some(later) = wrong
        .source
        .filter(|it| !is_fail && history.surely_before(id, it.transaction))
    {
        let later = transaction_name(history, later.transaction);
        story.push(text!(
            "The write of {key} was already missing when {later} wrote that key."
        ));
    }
    story.push(
        "A transaction must take effect wholly or not at all, in agreement with its outcome."
            .into(),
    );
    Witness::new(history, vec![id], at, summary, story)
}

#[cfg(test)]
mod tests;
