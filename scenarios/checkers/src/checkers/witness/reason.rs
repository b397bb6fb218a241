//! Human-readable explanations of why the operations in a `Core` have no valid order.
//!
//! If the checker has its own explanation, such as a description of a cycle, that explanation is
//! used. If the checker has none, or can report only that its search failed, this module examines
//! the culprit's result to find which update wrote the value and what happened to it. If no simple
//! reason applies, the report states only what was proved: that no order explains these operations.

use seedbed_ordered::SortedSet;
use seedbed_text::{Text, text};

use crate::checkers::story::{StoryFormat, noun, object, user};
use crate::checkers::unwritten::{failed_reason, sibling_writes, siblings_reason};
use crate::checkers::{InitialState, Model, Order, Question, Witness, sequential};
use crate::history::{Function, History, Operation, OperationId, Value};

use super::{Core, SEARCHED};

/// A `Core`, together with the context needed to describe it.
pub(super) struct Explanation<'a> {
    pub(super) question: &'a Question<'a>,
    pub(super) guarantee: &'a str,
    pub(super) core: &'a Core,
    /// The checker's own witness for the `Core`.
    pub(super) judge: Option<&'a Witness>,
    /// A failed update whose value the culprit saw.
    pub(super) failed: Option<OperationId>,
    pub(super) format: &'a StoryFormat<'a>,
}

impl Explanation<'_> {
    /// Returns a one-line summary of what the culprit did and what its result should have been. A
    /// checker's own summary is kept if it starts with the user's name.
    pub(super) fn summary(&self) -> Text {
        let (culprit, format) = (self.culprit(), self.format);
        let who = user(culprit);
        if let Some(own) = self.own_witness()
            && own.summary.starts_with(&format!("{who} read "))
        {
            return own.summary.clone();
        }
        let key = object(culprit);
        let got = format.quote_or_nothing(culprit.returned());
        let did = match &culprit.function {
            Function::Read => text!("{who} read {key} and got {got}"),
            Function::Contains(element) => {
                let element = format.quote(element);
                text!("{who} asked whether {key} contains {element} and got {got}")
            }
            Function::Dequeue => text!("{who} dequeued from {key} and got {got}"),
            Function::CompareAndSet { expected, new } => text!(
                "{who}'s compare-and-set of {key} from {} to {} succeeded",
                format.quote_or_nothing(expected.as_ref()),
                format.quote(new)
            ),
            _ => text!("{who}'s {} on {key} succeeded", noun(culprit)),
        };
        let at = ended(self.question.history, culprit.id, format);
        match self.expected() {
            Some(expected) => text!("{did} at {at}; it should have {expected}"),
            None => text!("{did} at {at}, which is not a legal result"),
        }
    }

    /// Returns the lines that follow the list of operations in a report. They explain why the
    /// operations are not legal and what would have been legal.
    pub(super) fn reasons(&self) -> Vec<Text> {
        let mut lines = origins(self.question.history, self.core, self.format);
        if !self.core.is_minimal {
            lines.push("The budget ran out, so some of these operations may be irrelevant.".into());
        }
        let own: &[Text] = self
            .own_witness()
            .and_then(|it| it.story.get(it.operations.len()..))
            .unwrap_or_default();
        let (result, expected) = (self.result(), self.expected());
        if own.is_empty() {
            let reason = self.reason().unwrap_or_else(|| self.no_order());
            let expected = expected.map_or_else(Text::new, |it| text!(". It should have {it}"));
            let guarantee = self.guarantee;
            lines.push(text!(
                "{result}, but {reason}{expected}: {guarantee} is violated."
            ));
        } else {
            lines.extend(expected.map(|it| text!("{result}; it should have {it}.")));
            lines.extend_from_slice(own);
        }
        lines
    }

    fn culprit(&self) -> &Operation {
        self.question.history.operation(self.core.culprit())
    }

    /// Returns the checker's own witness if it is the best available explanation. It is not used if
    /// the checker only searches for an order. Nor is it used if a failed update is involved,
    /// because sub-histories omit failed updates.
    fn own_witness(&self) -> Option<&Witness> {
        self.judge
            .filter(|_| !SEARCHED.contains(&self.guarantee) && self.failed.is_none())
    }

    /// Describes the culprit's result, for example `The read returned 2`.
    fn result(&self) -> Text {
        let (history, culprit) = (self.question.history, self.culprit());
        let noun = noun(culprit);
        let mut others = self.core.operations.iter().rev().skip(1);
        let is_one_of_several = others.any(|&id| self::noun(history.operation(id)) == noun);
        let the = if is_one_of_several { "The last" } else { "The" };
        match &culprit.function {
            Function::CompareAndSet { expected, .. } => {
                let expected = self.format.quote_or_nothing(expected.as_ref());
                text!("{the} {noun} found {expected}")
            }
            Function::Read | Function::Contains(_) | Function::Dequeue => {
                let got = self.format.quote_or_nothing(culprit.returned());
                text!("{the} {noun} returned {got}")
            }
            _ => text!("{the} {noun} succeeded"),
        }
    }

    /// Describes what the culprit should have done, if that is known, for example `returned 1 or 4`
    /// or `failed`.
    fn expected(&self) -> Option<Text> {
        if matches!(self.culprit().function, Function::CompareAndSet { .. }) {
            return Some("failed".into());
        }
        let values: Vec<Text> = self
            .core
            .legal
            .iter()
            .map(|value| self.format.quote_or_nothing(value.as_ref()))
            .collect();
        let values = match values.split_last()? {
            (last, []) => last.clone(),
            (last, others) => text!("{} or {last}", Text::join(others, ", ")),
        };
        let such_as = if self.core.more_legal {
            "another value, such as "
        } else {
            ""
        };
        Some(text!("returned {such_as}{values}"))
    }

    /// Returns the order that the guarantee must respect.
    fn order(&self) -> Order {
        if self.guarantee == sequential::NAME {
            return Order::Session;
        }
        self.question.setting.order
    }

    fn no_order(&self) -> Text {
        let order = match self.order() {
            Order::RealTime => "real time",
            Order::Session => "each session's order",
        };
        match self.core.operations.len() {
            1 => "no other operation can have produced that result".into(),
            count => {
                text!(
                    "no order of these {count} operations that respects {order} gives their results"
                )
            }
        }
    }

    /// Explains what happened to the value that the culprit saw, if there is a simple explanation.
    fn reason(&self) -> Option<Text> {
        let Self {
            question,
            core,
            format,
            ..
        } = *self;
        let (history, culprit) = (question.history, self.culprit());
        if let Some(failed) = self.failed {
            return Some(failed_reason(history.operation(failed)));
        }
        if question.setting.model == Model::Lock {
            return who_held(history, core, format);
        }
        if !matches!(question.setting.model, Model::Register | Model::CasRegister) {
            return None;
        }
        if let count @ 2.. = sibling_writes(history, culprit).len() {
            return Some(siblings_reason(count));
        }
        let saw = culprit.observed()?;
        let past = SeenValue {
            question,
            order: self.order(),
            core,
            culprit,
            saw,
            sources: sources(history, culprit, saw),
        };
        past.not_yet(format)
            .or_else(|| past.replaced(format))
            .or_else(|| past.passed_by(format))
            .or_else(|| past.rival())
    }
}

/// The maximum number of values whose origins are reported.
const ORIGINS_MAX: usize = 4;

/// Describes the origins of values that a `Core` reads but does not write, for example
/// `(2 was written by process 1 at line 7.)`
fn origins(history: &History, core: &Core, format: &StoryFormat<'_>) -> Vec<Text> {
    let mut seen = Vec::new();
    for &id in &core.operations {
        let operation = history.operation(id);
        let saw = match &operation.function {
            Function::Dequeue => operation.returned(),
            _ => operation.observed().flatten(),
        };
        let siblings = sibling_writes(history, operation);
        let siblings = siblings
            .iter()
            .filter_map(|&id| history.operation(id).written());
        seen.extend(
            saw.into_iter()
                .chain(siblings)
                .map(|value| (operation, value)),
        );
    }
    let mut known = SortedSet::new();
    let mut lines = Vec::new();
    for (operation, value) in seen {
        let id = operation.id;
        if lines.len() == ORIGINS_MAX || !known.insert((history.key_id(id), value)) {
            continue;
        }
        let mut sources = sources(history, operation, Some(value));
        sources.retain(|source| *source != id);
        let Some(&first) = sources.first() else {
            continue;
        };
        if sources
            .iter()
            .any(|source| core.operations.contains(source))
        {
            continue;
        }
        let began = history.operation(first);
        let at = format.name(began.invoked_at, history.invoked(first));
        let how_often = match sources.len() {
            1 => text!("by {} at {at}", user(began)),
            count => text!("{count} times, first at {at}"),
        };
        let put = match began.function {
            Function::Enqueue(_) => "enqueued",
            _ => "written",
        };
        lines.push(text!(
            "({} was {put} {how_often}.)",
            format.quote_or_nothing(Some(value))
        ));
    }
    lines
}

fn ended(history: &History, id: OperationId, format: &StoryFormat<'_>) -> Text {
    let operation = history.operation(id);
    let began = (operation.invoked_at, history.invoked(id));
    let end = operation.completed.as_ref().map(|completed| completed.at);
    let (at, place) = end.zip(history.completed(id)).unwrap_or(began);
    format.name(at, place)
}

/// Explains a lock violation, in which a lock was acquired while another user held it or released
/// by a session that did not hold it.
fn who_held(history: &History, core: &Core, format: &StoryFormat<'_>) -> Option<Text> {
    let culprit = history.operation(core.culprit());
    match (&culprit.function, &core.operations[..]) {
        (Function::Release, [_]) => Some("the session did not hold the lock".into()),
        (Function::Release, &[first, _])
            if history.operation(first).function == Function::Release
                && history.operation(first).session == culprit.session =>
        {
            let at = ended(history, first, format);
            Some(text!("the session had already released the lock at {at}"))
        }
        (Function::Acquire, &[first, _])
            if history.operation(first).function == Function::Acquire =>
        {
            let (who, at) = (
                user(history.operation(first)),
                ended(history, first, format),
            );
            Some(text!("{who} had held the lock since {at}"))
        }
        _ => None,
    }
}

/// Returns the updates, other than the culprit, that could have produced `value`. For an absent
/// value, these are the deletes.
fn sources(history: &History, culprit: &Operation, value: Option<&Value>) -> Vec<OperationId> {
    let key = history.key_id(culprit.id);
    let leaves = |operation: &&Operation| match (&operation.function, value) {
        (Function::Delete, None) => true,
        (Function::Enqueue(element), Some(value)) => element == value,
        (function, Some(value)) => function.written() == Some(value),
        _ => false,
    };
    history
        .operations()
        .filter(|operation| history.key_id(operation.id) == key && operation.id != culprit.id)
        .filter(|operation| !operation.is_fail())
        .filter(leaves)
        .map(|operation| operation.id)
        .collect()
}

/// The facts about the value that the culprit saw.
struct SeenValue<'a> {
    question: &'a Question<'a>,
    /// The order that the guarantee must respect.
    order: Order,
    core: &'a Core,
    culprit: &'a Operation,
    saw: Option<&'a Value>,
    sources: Vec<OperationId>,
}

impl SeenValue<'_> {
    fn is_initial(&self) -> bool {
        match self.question.setting.initial_state {
            InitialState::Given => self.saw == self.question.setting.initial.as_ref(),
            InitialState::Any => self.sources.is_empty() && self.other_initial().is_none(),
        }
    }

    /// Returns another value that an operation in the `Core` observed but that was never written.
    /// If the key's initial value is unknown, the returned value must be the initial value.
    fn other_initial(&self) -> Option<Option<&Value>> {
        let history = self.question.history;
        let key = history.key_id(self.culprit.id);
        let of_key = self
            .core
            .operations
            .iter()
            .filter(|&&id| history.key_id(id) == key);
        let seen = of_key.filter_map(|&id| history.operation(id).observed());
        let mut others = seen.filter(|value| *value != self.saw);
        others.find(|value| sources(history, self.culprit, *value).is_empty())
    }

    /// Explains the violation if the value had not been written yet.
    fn not_yet(&self, format: &StoryFormat<'_>) -> Option<Text> {
        if self.is_initial() {
            return None;
        }
        let history = self.question.history;
        let value = format.quote_or_nothing(self.saw);
        let Some(&first) = self.sources.first() else {
            if let Some(initial) = self.other_initial()
                && self.question.setting.initial_state == InitialState::Any
            {
                let initial = format.quote_or_nothing(initial);
                return Some(text!(
                    "nobody ever wrote {value}, and the initial value was {initial}"
                ));
            }
            return Some(match self.saw {
                None => "nothing had deleted the initial value".into(),
                Some(_) => text!("nobody ever wrote {value}"),
            });
        };
        if !self
            .sources
            .iter()
            .all(|&it| self.precedes(self.culprit.id, it))
        {
            return None;
        }
        let began = format.name(history.operation(first).invoked_at, history.invoked(first));
        Some(text!(
            "{value} was first written at {began}, after the {} had ended",
            noun(self.culprit)
        ))
    }

    /// Explains the violation if another update replaced the value before the culprit began.
    fn replaced(&self, format: &StoryFormat<'_>) -> Option<Text> {
        let history = self.question.history;
        let others = self.others();
        let by = others.into_iter().find(|&id| {
            let operation = history.operation(id);
            let leaves = operation.is_update() && operation.written() != self.saw;
            let before = self.precedes(id, self.culprit.id);
            leaves && operation.is_ok() && before && self.all_before(id)
        })?;
        let new = format.quote_or_nothing(history.operation(by).written());
        let at = ended(history, by, format);
        Some(text!(
            "{} no later than {at}, {}",
            self.gave_way_to(&new, format),
            self.before_it_began()
        ))
    }

    /// Explains the violation if a newer value had been observed before the culprit began.
    fn passed_by(&self, format: &StoryFormat<'_>) -> Option<Text> {
        let history = self.question.history;
        let seen = self.others().into_iter().find(|&id| {
            let operation = history.operation(id);
            let before = self.precedes(id, self.culprit.id);
            let newer = operation.observed().filter(|value| *value != self.saw);
            let newer = newer.map(|value| sources(history, self.culprit, value));
            let newer = newer.filter(|sources| !sources.is_empty());
            before && newer.is_some_and(|ids| ids.iter().all(|&id| self.all_before(id)))
        })?;
        let operation = history.operation(seen);
        let new = format.quote_or_nothing(operation.observed().flatten());
        let (who, at) = (user(operation), ended(history, seen, format));
        Some(text!(
            "{}, as {who} saw at {at}, {}",
            self.gave_way_to(&new, format),
            self.before_it_began()
        ))
    }

    /// Explains the violation if the only other operation is a successful compare-and-set that
    /// expected the same value.
    fn rival(&self) -> Option<Text> {
        let &[other, _] = &self.core.operations[..] else {
            return None;
        };
        let other = self.question.history.operation(other);
        let is_rival = other.is_update()
            && self.culprit.is_update()
            && other.key == self.culprit.key
            && other.observed() == Some(self.saw);
        is_rival.then(|| {
            text!(
                "so did {}'s, and whichever came first changed the value",
                user(other)
            )
        })
    }

    fn before_it_began(&self) -> Text {
        match self.order {
            Order::RealTime => text!("before this {} began", noun(self.culprit)),
            Order::Session => "earlier in the same session".into(),
        }
    }

    /// Returns whether one operation ended before another began, in the order that the guarantee
    /// must respect.
    fn precedes(&self, earlier: OperationId, later: OperationId) -> bool {
        let history = self.question.history;
        let session = |id| history.operation(id).session;
        history
            .completed(earlier)
            .is_some_and(|end| end < history.invoked(later))
            && (self.order == Order::RealTime || session(earlier) == session(later))
    }

    /// Describes the replacement of the value, for example `2 had replaced 1`.
    fn gave_way_to(&self, new: &Text, format: &StoryFormat<'_>) -> Text {
        let old = format.quote_or_nothing(self.saw);
        match new.as_str() {
            "nothing" => text!("{old} had been deleted"),
            _ if self.saw.is_none() => text!("{new} had been written"),
            _ => text!("{new} had replaced {old}"),
        }
    }

    /// Returns the other operations on this key in the `Core`, latest first.
    fn others(&self) -> Vec<OperationId> {
        let history = self.question.history;
        let (_, others) = self.core.operations.split_last().expect("a culprit");
        let key = history.key_id(self.culprit.id);
        let others = others.iter().rev().copied();
        others.filter(|&id| history.key_id(id) == key).collect()
    }

    /// Returns whether every write of the value either definitely finished before `update` began,
    /// or began after the culprit ended.
    fn all_before(&self, update: OperationId) -> bool {
        let history = self.question.history;
        self.sources.iter().all(|&source| {
            let done = history.operation(source).is_ok() && self.precedes(source, update);
            done || self.precedes(self.culprit.id, source)
        })
    }
}
