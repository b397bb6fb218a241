//! Explanations of a violation, which identify the offending operation and the results that it
//! could have returned.

use seedbed_text::{Text, text};

use crate::checkers::Witness;
use crate::checkers::story::{Clock, StoryFormat, describe_in_story, noun, object, user, values};
use crate::history::{Function, History, Operation, OperationId, Place, Value};

use super::fifo;
use super::item::Duty;
use super::judge::{Decision, Judge, Kept, Precedence};
use super::search::{QueriedItem, Search};

/// The maximum number of alternative results that are reported.
const ANSWERS_MAX: usize = 6;
/// The maximum number of states spent on finding alternative results.
const STATES_MAX: u64 = 100_000;
/// The search for alternative results ignores operations that began more than this many events
/// after the culprit ended. Without a real-time order, every later update is a candidate in every
/// state, so a long history would make even an early violation expensive to explain.
const HORIZON_EVENTS: u32 = 8_192;
/// The maximum number of operations that are reported in addition to the culprit.
const REPORTED_MAX: usize = 10;

/// The operation after which no valid order exists, and the results that it could validly have
/// returned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::checkers) struct Impossible {
    /// The offending operation. The operations that ended before it have a valid order, but no
    /// order explains its result.
    pub(in crate::checkers) culprit: OperationId,
    /// The results that the culprit could have returned instead or, for a compare-and-set, the
    /// values that the key could have held. Empty if these could not be determined.
    pub(in crate::checkers) legal: Vec<Option<Value>>,
    /// Whether `legal` is complete.
    pub(in crate::checkers) is_all: bool,
}

/// Explains why the operations in `kept` have no valid order. The operations that end by
/// `looks.until` must already contain a violation.
pub(in crate::checkers) fn explain(
    judge: &mut Judge<'_>,
    kept: &Kept,
    by: Precedence,
    looks: CulpritLimits,
) -> Impossible {
    let culprit = find_culprit(judge, kept, by, looks);
    // The remaining work does not affect the verdict, so the rest of the budget is not needed.
    judge.budget.states = judge.budget.states.min(looks.states_max);
    explain_culprit(judge, kept, by, culprit)
}

/// Explains a violation whose culprit is already known.
pub(super) fn explain_culprit(
    judge: &mut Judge<'_>,
    kept: &Kept,
    by: Precedence,
    culprit: OperationId,
) -> Impossible {
    let (legal, is_all) = find_legal(judge, kept, by, culprit);
    Impossible {
        culprit,
        legal,
        is_all,
    }
}

/// The limits on the search for a culprit.
#[derive(Clone, Copy, Debug)]
pub(in crate::checkers) struct CulpritLimits {
    /// A position up to which the history is known to have no valid order.
    pub(in crate::checkers) until: Place,
    /// The maximum number of states for each check.
    pub(in crate::checkers) states_max: u64,
}

#[cfg(test)]
impl CulpritLimits {
    pub(super) const ALL: Self = Self {
        until: Place(u32::MAX),
        states_max: u64::MAX,
    };
}

/// Finds the first operation whose completion leaves no valid order. Binary search works because
/// constraints only accumulate. If the budget runs out, a later operation may be returned.
pub(super) fn find_culprit(
    judge: &mut Judge<'_>,
    kept: &Kept,
    by: Precedence,
    looks: CulpritLimits,
) -> OperationId {
    let mut ends: Vec<(Place, OperationId)> = kept
        .iter()
        .filter(|&&(id, duty)| duty == Duty::Must && judge.says_something(id))
        .filter_map(|&(id, _)| Some((judge.history.completed(id)?, id)))
        .filter(|&(end, _)| end <= looks.until)
        .collect();
    ends.sort_unstable();
    let (mut from, mut to) = (0, ends.len().saturating_sub(1));
    while from < to {
        let middle = usize::midpoint(from, to);
        match judge.judge_within(kept, by, ends[middle].0, looks.states_max) {
            Decision::Violated => to = middle,
            Decision::Holds | Decision::Undecided(_) => from = middle + 1,
        }
    }
    ends[to].1
}

/// Returns the results that the culprit could have returned, and whether the list is complete.
fn find_legal(
    judge: &mut Judge<'_>,
    kept: &Kept,
    by: Precedence,
    culprit: OperationId,
) -> (Vec<Option<Value>>, bool) {
    let history = judge.history;
    let function = &history.operation(culprit).function;
    let until = history.completed(culprit).expect("a culprit that ended");
    let mut items = judge.items(kept, by, until);
    let count = items.len();
    items.retain(|item| item.invoked <= until.0.saturating_add(HORIZON_EVENTS));
    let has_all_items = items.len() == count;
    if by == Precedence::RealTime {
        let invoked = history.invoked(culprit).0;
        let object = items
            .iter()
            .find(|i| i.invoked == invoked)
            .map(|i| i.object);
        items.retain(|item| Some(item.object) == object);
        for item in &mut items {
            item.object = 0;
        }
    }
    let invoked = history.invoked(culprit).0;
    let place = items.iter().position(|item| item.invoked == invoked);
    let (Some(place), Some(call)) = (place, judge.asked_call(culprit)) else {
        return (Vec::new(), false);
    };
    if judge.knows_nothing_of_initial() {
        // The key may have held any value, so a list would be uninformative.
        return (Vec::new(), false);
    }
    items[place].call = call;
    let by_line = match by {
        Precedence::RealTime => fifo::answers(&items, judge.machine(), place, ANSWERS_MAX + 1),
        Precedence::Session => None,
    };
    if let Some((mut legal, is_all)) = by_line {
        let is_all = is_all && legal.len() <= ANSWERS_MAX;
        legal.truncate(ANSWERS_MAX);
        return (legal, is_all);
    }
    if !judge.machine().keeps_order() {
        // A dequeue could return any element that is present, but the search would consider only
        // one of them.
        return (Vec::new(), false);
    }
    let mut budget = judge.budget;
    budget.states = budget.states.min(STATES_MAX);
    let asked = QueriedItem {
        item: place,
        function,
        answers_max: ANSWERS_MAX + 1,
    };
    let mut search = Search::new(&items, &[], judge.machine(), budget, Some(asked));
    let outcome = search.run();
    let legal = search.answers.iter().zip(&search.legal);
    let mut legal: Vec<Option<Value>> = legal
        .filter(|&(_, &legal)| legal)
        .map(|(answer, _)| answer.clone())
        .collect();
    let states = search.states;
    drop(search);
    judge.spend(states);
    let is_all =
        has_all_items && outcome == super::search::Outcome::Exhausted && legal.len() <= ANSWERS_MAX;
    legal.truncate(ANSWERS_MAX);
    (legal, is_all)
}

/// Builds the witness, which consists of the culprit and the operations around it.
pub(in crate::checkers) fn witness(
    history: &History,
    impossible: &Impossible,
    kept: &Kept,
    by: Precedence,
) -> Witness {
    let culprit = history.operation(impossible.culprit);
    let mut operations = around(history, impossible.culprit, kept, by);
    operations.push(impossible.culprit);
    let told = operations.iter().map(|&id| history.operation(id));
    let shown = told
        .flat_map(values)
        .chain(impossible.legal.iter().flatten());
    let format = &StoryFormat::new(Clock::Times, shown);
    let mut story: Vec<Text> = operations
        .iter()
        .map(|&id| describe_in_story(history, id, format))
        .collect();
    story.push(why(culprit, impossible, by, format));
    let at = culprit
        .completed
        .as_ref()
        .map_or(culprit.invoked_at, |completed| completed.at);
    let summary = summary(culprit, impossible, by, format);
    Witness::new(history, operations, at, summary, story)
}

/// Returns the operations to report along with the culprit, in order of invocation. These are the
/// update that wrote the culprit's result, the last updates of its key that began before it
/// ended, and a read that the proof may need.
fn around(
    history: &History,
    culprit: OperationId,
    kept: &Kept,
    by: Precedence,
) -> Vec<OperationId> {
    let key = history.key_id(culprit);
    let until = history.completed(culprit).unwrap_or(history.end());
    let is_told = |id: OperationId| {
        let operation = history.operation(id);
        id != culprit
            && operation.is_update()
            && !operation.is_fail()
            && history.key_id(id) == key
            && (by == Precedence::Session || history.invoked(id) < until)
    };
    let returned = history.operation(culprit).returned();
    let source = returned.and_then(|value| history.find_write(key, value));
    let mut told: Vec<OperationId> = kept
        .iter()
        .rev()
        .map(|&(id, _)| id)
        .filter(|&id| is_told(id))
        .take(REPORTED_MAX)
        .collect();
    if let Some(source) = source.filter(|&id| is_told(id) && !told.contains(&id)) {
        told.push(source);
    }
    if by == Precedence::RealTime {
        told.extend(read_of_unfinished_write(history, culprit, kept));
    }
    told.sort_unstable();
    told
}

/// Returns the key's last read that ended before the culprit began, if it saw another value whose
/// write was not yet acknowledged. Only that read shows that the write had taken effect.
fn read_of_unfinished_write(
    history: &History,
    culprit: OperationId,
    kept: &Kept,
) -> Option<OperationId> {
    let (key, start) = (history.key_id(culprit), history.invoked(culprit));
    let precedes = |id| history.operation(id).is_ok() && history.completed(id) < Some(start);
    let mut earlier = kept
        .iter()
        .map(|&(id, _)| id)
        .filter(|&id| history.key_id(id) == key && precedes(id));
    let read = earlier.rfind(|&id| !history.operation(id).is_update())?;
    let value = history.operation(read).returned()?;
    let differs = history.operation(culprit).returned() != Some(value);
    (differs && !precedes(history.find_write(key, value)?)).then_some(read)
}

fn summary(
    culprit: &Operation,
    impossible: &Impossible,
    by: Precedence,
    format: &StoryFormat<'_>,
) -> Text {
    let instead = instead(impossible, culprit, by, format);
    text!("{}, {instead}", did(culprit, format))
}

fn why(
    culprit: &Operation,
    impossible: &Impossible,
    by: Precedence,
    format: &StoryFormat<'_>,
) -> Text {
    let order = match by {
        Precedence::RealTime => {
            "in which every operation takes effect between its beginning and its end"
        }
        Precedence::Session => "that keeps the order of every session",
    };
    text!(
        "The earlier operations have an order {order}, but with the last one there is none: {}.",
        summary(culprit, impossible, by, format)
    )
}

/// Describes an operation and its result, for example `ann reads x and gets "1"`.
fn did(operation: &Operation, format: &StoryFormat<'_>) -> Text {
    let who = user(operation);
    let key = object(operation);
    let got = format.quote_or_nothing(operation.returned());
    match &operation.function {
        Function::Read => text!("{who} reads {key} and gets {got}"),
        Function::Dequeue => text!("{who} dequeues from {key} and gets {got}"),
        Function::Contains(element) => text!(
            "{who} asks whether {key} contains {} and gets {got}",
            format.quote_or_nothing(Some(element))
        ),
        Function::CompareAndSet { expected, .. } => text!(
            "{who}'s compare-and-set {} {} in {key}",
            if operation.is_fail() {
                "does not find"
            } else {
                "finds"
            },
            format.quote_or_nothing(expected.as_ref()),
        ),
        _ => text!("{who}'s {} on {key} succeeds", noun(operation)),
    }
}

/// Describes the valid alternatives, for example `where only "1" or nothing was possible`.
fn instead(
    impossible: &Impossible,
    culprit: &Operation,
    by: Precedence,
    format: &StoryFormat<'_>,
) -> Text {
    let mut possible: Vec<Text> = impossible
        .legal
        .iter()
        .map(|value| format.quote_or_nothing(value.as_ref()))
        .collect();
    possible.sort();
    possible.dedup();
    // Long results may look the same once they are formatted.
    let returned = format.quote_or_nothing(culprit.returned());
    let asks = !matches!(culprit.function, Function::CompareAndSet { .. });
    if asks && possible.contains(&returned) {
        possible.clear();
    }
    let Some(last) = possible.pop() else {
        return match by {
            Precedence::RealTime => "which no order of the operations explains".into(),
            Precedence::Session => {
                "which no order of the operations shared by all sessions explains".into()
            }
        };
    };
    let listed = if possible.is_empty() {
        last
    } else {
        text!("{} or {last}", Text::join(&possible, ", "))
    };
    let held = matches!(culprit.function, Function::CompareAndSet { .. });
    match (impossible.is_all, held) {
        (true, false) => text!("where only {listed} was possible"),
        (true, true) => text!("which could hold only {listed}"),
        (false, false) => text!("where {listed}, for example, was possible"),
        (false, true) => text!("which could hold {listed}, for example"),
    }
}
