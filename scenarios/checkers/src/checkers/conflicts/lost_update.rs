//! **No lost update** requires that no client overwrites an update that it has not seen.
//!
//! *This is anomaly P4 in Berenson et al., A Critique of ANSI SQL Isolation Levels, SIGMOD 1995:
//! `r1[x] … w2[x] … w1[x]`.* A *read-modify-write* is an update that is based on a value that was
//! read. It is either a compare-and-set, which is based on its expected value, or a session's first
//! update of a key after reading that key. The checker assumes that a session computes each write
//! from what it has just read, so request it only for such workloads. The guarantee is violated in
//! two cases:
//! - Two acknowledged read-modify-writes were based on the same version, so whichever came second
//!   overwrote the first without seeing it.
//! - An acknowledged update definitely came after the base version of an acknowledged
//!   read-modify-write, and definitely before the read-modify-write itself.
//!
//! If a read returns two updates as siblings, that proves that neither has overwritten the other.
//!
//! For objects with built-in read-modify-write operations, an update is lost if its effect is
//! missing from the [final contents](crate::checkers::FinalState) while a later or concurrent
//! update is present. Examples are an acknowledged append that is not in the list, and additions of
//! the same sign whose sum exceeds the stored value.
//!
//! The check takes O(n log n) time for whole values. For lists, the cost depends on their final
//! length.

use seedbed_ordered::{SortSlice, SortedMap, SortedSet};
use seedbed_text::{Text, text};

use crate::history::{
    Function, History, KeyId, Operation, OperationId, Place, SessionId, Source, Value,
};

use super::super::holding::Holding;
use super::super::story::{object, omitted, quote, quote_update, tell, user};
use super::super::{InitialState, NullRead, Question, Ruling, Unsupported, Witness};
use super::objects::{Kind, Observation, elements, kinds, looks, shown};
use super::{nothing_to_judge, why_no_reads_name_writes};

/// The version on which a read-modify-write was based.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Base {
    /// The initial value, before any update.
    Beginning,
    /// The value written by this operation.
    Write(OperationId),
}

/// An acknowledged update that was based on a value that was read.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReadModifyWrite {
    pub(super) base: Base,
    /// The read, if it was a separate operation.
    pub(super) read: Option<OperationId>,
    pub(super) update: OperationId,
}

/// Checks for lost updates. See the [module](self) documentation.
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let kinds = kinds(history);
    let looks = looks(question);
    let mut judged = false;
    let mut witnesses = Vec::new();
    let mut unjudged = None;
    if let Some(reason) = why_no_reads_name_writes(question) {
        unjudged = Some(reason);
    } else {
        let all = read_modify_writes(question, &kinds);
        judged |= !all.is_empty();
        witnesses.extend(of_whole_values(history, &all, &looks));
    }
    let updates = updates(history);
    for (index, kind) in kinds.iter().enumerate() {
        let updates = &updates[index];
        let ruled = match kind {
            Kind::List => of_list(question, updates, &mut witnesses),
            Kind::Counter => of_counter(question, updates, &mut witnesses),
            _ => continue,
        };
        match ruled {
            Ok(()) => judged = true,
            Err(reason) => unjudged = Some(reason),
        }
    }
    witnesses.order_by_key(|witness| witness.at);
    if witnesses.is_empty()
        && let Some(reason) = unjudged
    {
        return Ok(Ruling::undecided(reason));
    }
    if !judged {
        let reason = if kinds.contains(&Kind::Whole) {
            "no client wrote a key after reading it".into()
        } else {
            nothing_to_judge(history, &kinds, "read-modify-writes")
        };
        return Ok(Ruling::undecided(reason));
    }
    Ok(Ruling::from_witnesses(witnesses, 0))
}

/// Returns all acknowledged read-modify-writes of whole values, in order of invocation.
pub(super) fn read_modify_writes(question: &Question<'_>, kinds: &[Kind]) -> Vec<ReadModifyWrite> {
    let history = question.history;
    let deleted: SortedSet<KeyId> = history
        .operations()
        .filter(|it| it.function == Function::Delete && !it.is_fail())
        .map(|it| history.key_id(it.id))
        .collect();
    let mut last_reads: SortedMap<(SessionId, KeyId), OperationId> = SortedMap::new();
    let mut found = Vec::new();
    for operation in history.operations() {
        let key = history.key_id(operation.id);
        if kinds[key.0 as usize] != Kind::Whole {
            continue;
        }
        let at = (operation.session, key);
        if operation.function == Function::Read {
            last_reads.remove(&at);
            if operation.is_ok() {
                last_reads.insert(at, operation.id);
            }
            continue;
        }
        // A read that had not yet ended cannot be the base.
        let began = history.invoked(operation.id);
        let has_ended = |read: &OperationId| history.completed(*read) < Some(began);
        let read = last_reads.remove(&at).filter(has_ended);
        if !operation.is_ok() {
            continue;
        }
        let is_deleted = deleted.contains(&key);
        let base = match &operation.function {
            Function::CompareAndSet { expected, .. } => match expected {
                Some(value) => history.find_write(key, value).map(Base::Write).or_else(|| {
                    let setting = question.setting;
                    let is_initial = setting.may_be_initial(history, Some(key), Some(value));
                    is_initial.then_some(Base::Beginning)
                }),
                None => (!is_deleted).then_some(Base::Beginning),
            },
            _ => read.and_then(|read| base_of(question, read, is_deleted)),
        };
        let read = read.filter(|_| !matches!(operation.function, Function::CompareAndSet { .. }));
        found.extend(base.map(|base| ReadModifyWrite {
            base,
            read,
            update: operation.id,
        }));
    }
    found
}

/// Returns the version that a read observed, if it can be the base of an update.
fn base_of(question: &Question<'_>, read: OperationId, is_deleted: bool) -> Option<Base> {
    let (history, setting) = (question.history, question.setting);
    match history.source(read)? {
        Source::Write(write) => Some(Base::Write(write)),
        Source::Absent => {
            let is_beginning = setting.null_read == NullRead::Initial && !is_deleted;
            is_beginning.then_some(Base::Beginning)
        }
        Source::Nobody => {
            let returned = history.operation(read).returned();
            let is_initial = setting.may_be_initial(history, Some(history.key_id(read)), returned);
            is_initial.then_some(Base::Beginning)
        }
    }
}

fn of_whole_values(
    history: &History,
    all: &[ReadModifyWrite],
    looks: &[Vec<Observation<'_>>],
) -> Vec<Witness> {
    let kept = SeenAsSiblings::new(history, looks);
    let newest = Newest::new(history);
    let mut first_from: SortedMap<(KeyId, Base), ReadModifyWrite> = SortedMap::new();
    let mut witnesses = Vec::new();
    for one in all {
        let key = history.key_id(one.update);
        let other = first_from.get(&(key, one.base)).copied();
        first_from.entry((key, one.base)).or_insert(*one);
        if let Some(other) = other {
            if !kept.are_together(other.update, one.update) {
                witnesses.push(same_base(history, other, *one));
            }
            continue;
        }
        let passed = newest.between(history, one);
        if let Some(passed) = passed.filter(|it| !kept.are_together(*it, one.update)) {
            witnesses.push(overwritten(history, passed, *one));
        }
    }
    witnesses
}

/// A record of which writes were observed together as siblings.
struct SeenAsSiblings {
    seen_in: SortedMap<OperationId, SortedSet<(u32, u32)>>,
}

impl SeenAsSiblings {
    fn new(history: &History, looks: &[Vec<Observation<'_>>]) -> Self {
        let mut seen_in: SortedMap<OperationId, SortedSet<(u32, u32)>> = SortedMap::new();
        for (key, looks) in looks.iter().enumerate() {
            for (index, look) in looks.iter().enumerate() {
                let writes = shown(history, KeyId(key as u32), look.value);
                if writes.len() < 2 {
                    continue;
                }
                for write in writes {
                    seen_in
                        .entry(write)
                        .or_default()
                        .insert((key as u32, index as u32));
                }
            }
        }
        Self { seen_in }
    }

    fn are_together(&self, one: OperationId, other: OperationId) -> bool {
        match (self.seen_in.get(&one), self.seen_in.get(&other)) {
            (Some(one), Some(other)) => !one.is_disjoint(other),
            _ => false,
        }
    }
}

/// The acknowledged updates of each key in the order in which they took effect. Each position holds
/// the most recently invoked update up to that point.
struct Newest {
    keys: Vec<Vec<(Place, OperationId)>>,
}

impl Newest {
    fn new(history: &History) -> Self {
        let mut keys: Vec<Vec<(Place, OperationId)>> = vec![Vec::new(); history.key_count()];
        for update in history.operations().filter(|o| o.is_update() && o.is_ok()) {
            let effective = history
                .effective_by(update.id)
                .expect("it was acknowledged");
            keys[history.key_id(update.id).0 as usize].push((effective, update.id));
        }
        for key in &mut keys {
            key.sort_unstable();
            for index in 1..key.len() {
                // Operation identifiers increase in order of invocation.
                key[index].1 = key[index].1.max(key[index - 1].1);
            }
        }
        Self { keys }
    }

    /// Returns an acknowledged update that definitely came after the base and before the
    /// read-modify-write, if there is one.
    fn between(&self, history: &History, one: &ReadModifyWrite) -> Option<OperationId> {
        let key = &self.keys[history.key_id(one.update).0 as usize];
        let began = history.invoked(one.update);
        let before = key.partition_point(|(effective, _)| *effective < began);
        let newest = key[before.checked_sub(1)?].1;
        let is_after = match one.base {
            Base::Beginning => true,
            Base::Write(base) => history.surely_before(base, newest),
        };
        is_after.then_some(newest)
    }
}

/// Returns the operations that show that two updates were based on the same version. These are the
/// base write, both reads and both updates, with the update of `other` last.
pub(super) fn from_one_version(one: ReadModifyWrite, other: ReadModifyWrite) -> Vec<OperationId> {
    let base = match one.base {
        Base::Beginning => None,
        Base::Write(write) => Some(write),
    };
    let before = [base, one.read, other.read, Some(one.update)];
    let mut operations: Vec<OperationId> = before.into_iter().flatten().collect();
    operations.sort_unstable();
    operations.dedup();
    operations.push(other.update);
    operations
}

fn same_base(history: &History, one: ReadModifyWrite, other: ReadModifyWrite) -> Witness {
    let base = match one.base {
        Base::Beginning => "the initial value".into(),
        Base::Write(write) => quote_update(history.operation(write)),
    };
    let (first, second) = (
        history.operation(one.update),
        history.operation(other.update),
    );
    let reason = text!(
        "Both updates were made from the same version ({base}) and both were acknowledged, so one has overwritten the \
         other without having seen it: no-lost-update is violated."
    );
    let summary = text!(
        "{} and {} both updated {} from the same version, and one update is lost",
        user(first),
        user(second),
        object(first)
    );
    let operations = from_one_version(one, other);
    told(history, operations, other.update, summary, reason)
}

fn overwritten(history: &History, lost: OperationId, by: ReadModifyWrite) -> Witness {
    let (update, writer) = (history.operation(lost), history.operation(by.update));
    let reason = text!(
        "{} came between {} and the version it was based on, so it was overwritten unseen: no-lost-update is violated.",
        quote_update(update).capital(),
        quote_update(writer),
    );
    let summary = text!(
        "{} overwrote {}'s update of {} without having seen it",
        user(writer),
        user(update),
        object(writer)
    );
    let base = match by.base {
        Base::Beginning => None,
        Base::Write(write) => Some(write),
    };
    let mut operations: Vec<OperationId> =
        [base, by.read, Some(lost)].into_iter().flatten().collect();
    operations.sort_unstable();
    operations.dedup();
    operations.push(by.update);
    told(history, operations, by.update, summary, reason)
}

fn told(
    history: &History,
    operations: Vec<OperationId>,
    culprit: OperationId,
    summary: Text,
    reason: Text,
) -> Witness {
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    story.push(reason);
    let ended = history.operation(culprit).completed.as_ref();
    let at = ended.expect("it was acknowledged").at;
    Witness::new(history, operations, at, summary, story)
}

/// Reports acknowledged appends that are missing from the final lists.
fn of_list(
    question: &Question<'_>,
    appends: &[&Operation],
    witnesses: &mut Vec<Witness>,
) -> Result<(), Text> {
    let history = question.history;
    let known = appends.iter().filter_map(|it| appended(it)).collect();
    let state = question.contents()?;
    let key = appends.first().map_or("", |it| &it.key);
    let mut reported = SortedSet::new();
    for holding in Holding::all(history, state, key) {
        let held = elements(holding.value, &known)?;
        let is_there = |it: &&Operation| appended(it).is_some_and(|e| held.contains_key(e));
        let missing = appends
            .iter()
            .copied()
            .filter(|it| it.is_ok() && !is_there(it));
        for lost in missing {
            // The lost append was replaced by an append that is present and did not precede it.
            let other = appends.iter().copied().filter(is_there);
            let other = other
                .filter(|it| !history.surely_before(it.id, lost.id))
                .map(|it| it.id)
                .next();
            let Some(other) = other.filter(|_| reported.insert(lost.id)) else {
                continue;
            };
            let mut story = vec![tell(history, lost.id), tell(history, other)];
            story.push(holding.line(question.at));
            story.push(text!(
                "{} was acknowledged but is missing, although {} is present: no-lost-update is violated.",
                quote_update(lost).capital(),
                quote_update(history.operation(other)),
            ));
            let summary = text!(
                "{}'s append to {} is lost: {} is present without it",
                user(lost),
                object(lost),
                quote(appended(history.operation(other)).expect("an append")),
            );
            let operations = vec![other, lost.id];
            witnesses.push(Witness::new(
                history,
                operations,
                question.at,
                summary,
                story,
            ));
        }
    }
    Ok(())
}

/// Reports additions that are missing from a counter's final value.
fn of_counter(
    question: &Question<'_>,
    additions: &[&Operation],
    witnesses: &mut Vec<Witness>,
) -> Result<(), Text> {
    let history = question.history;
    let sum = Sum::new(question, additions)?;
    let state = question.contents()?;
    let key = additions.first().map_or("", |it| &it.key);
    for holding in Holding::all(history, state, key) {
        let held = Sum::held(holding.value)?;
        if !sum.is_short(held) {
            continue;
        }
        let acknowledged: Vec<OperationId> = additions
            .iter()
            .filter(|it| it.is_ok())
            .map(|it| it.id)
            .collect();
        let told = acknowledged.len().saturating_sub(Sum::TOLD_MAX);
        let shown = acknowledged[told..].iter();
        let mut story: Vec<Text> = shown.map(|&id| tell(history, id)).collect();
        story.extend(omitted(told, "earlier addition"));
        story.push(holding.line(question.at));
        story.push(text!(
            "All acknowledged additions together make {}, but the value is {held}, so at least one was overwritten: \
             no-lost-update is violated.",
            sum.acknowledged
        ));
        let summary = text!(
            "{} {} = {held}, but the acknowledged additions total {}",
            holding.replicas_hold(),
            holding.key_name(),
            sum.acknowledged
        );
        let operations = acknowledged[told..].to_vec();
        witnesses.push(Witness::new(
            history,
            operations,
            question.at,
            summary,
            story,
        ));
    }
    Ok(())
}

/// The sum of the additions to a key.
pub(super) struct Sum {
    /// The initial value plus all acknowledged additions.
    pub(super) acknowledged: i128,
    /// The initial value plus all additions that may have taken effect.
    pub(super) possible: i128,
    is_negative: bool,
}

impl Sum {
    const TOLD_MAX: usize = 6;

    /// Sums the additions. Returns an error if they have mixed signs, because a missing addition
    /// then cannot be distinguished from a duplicated one.
    pub(super) fn new(question: &Question<'_>, additions: &[&Operation]) -> Result<Self, Text> {
        if question.setting.initial_state == InitialState::Any {
            return Err("the initial sum is unknown".into());
        }
        let initial = match &question.setting.initial {
            None => 0,
            Some(value) => value.as_int().ok_or("the initial value is not a number")?,
        };
        let mut sum = Self {
            acknowledged: i128::from(initial),
            possible: i128::from(initial),
            is_negative: false,
        };
        let (mut up, mut down) = (false, false);
        for addition in additions.iter().filter(|it| !it.is_fail()) {
            let Function::Add(amount) = addition.function else {
                continue;
            };
            (up, down) = (up || amount > 0, down || amount < 0);
            sum.possible += i128::from(amount);
            if addition.is_ok() {
                sum.acknowledged += i128::from(amount);
            }
        }
        sum.is_negative = down;
        if up && down {
            return Err(
                "additions have both signs, so a lost one looks like a duplicated one".into(),
            );
        }
        Ok(sum)
    }

    /// Returns the numeric value of a counter.
    fn held(value: Option<&Value>) -> Result<i128, Text> {
        match value {
            None => Ok(0),
            Some(value) => {
                let number = value.as_int().map(i128::from);
                number.ok_or_else(|| text!("{value} is not a number"))
            }
        }
    }

    /// Returns whether `held` falls short of the acknowledged sum.
    pub(super) fn is_short(&self, held: i128) -> bool {
        if !self.is_negative {
            held < self.acknowledged
        } else {
            held > self.acknowledged
        }
    }
}

pub(super) fn at_the_end(look: &&Observation<'_>) -> bool {
    look.read().is_none()
}

/// Returns all updates of each key, in order of invocation.
pub(in crate::checkers) fn updates(history: &History) -> Vec<Vec<&Operation>> {
    let mut updates = vec![Vec::new(); history.key_count()];
    for update in history.operations().filter(|it| it.is_update()) {
        updates[history.key_id(update.id).0 as usize].push(update);
    }
    updates
}

fn appended(operation: &Operation) -> Option<&Value> {
    match &operation.function {
        Function::Append(element) => Some(element),
        _ => None,
    }
}
