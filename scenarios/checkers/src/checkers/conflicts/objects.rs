//! The kind of object that each key holds, and the observations of each key.

use seedbed_ordered::{SortedMap, SortedSet};

use crate::checkers::holding::Holding;
use crate::checkers::{NullRead, Question};
use crate::history::{Function, History, KeyId, OperationId, Place, Value};

/// The kind of object that a key holds, inferred from the functions that clients called on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::checkers) enum Kind {
    /// A key that was only read.
    #[default]
    Untouched,
    /// A whole value that is written, compared and deleted.
    Whole,
    /// A list or a text that is appended to.
    List,
    /// A set of elements.
    Set,
    /// A counter that is added to.
    Counter,
    /// A queue.
    Queue,
    /// A key that was used as several kinds, so its kind cannot be determined.
    Mixed,
}

impl Kind {
    fn of(function: &Function) -> Self {
        match function {
            Function::Read => Self::Untouched,
            Function::Write(_) | Function::Delete | Function::CompareAndSet { .. } => Self::Whole,
            Function::Append(_) => Self::List,
            Function::Insert(_) | Function::Remove(_) | Function::Contains(_) => Self::Set,
            Function::Add(_) => Self::Counter,
            Function::Enqueue(_) | Function::Dequeue => Self::Queue,
            // The checkers that use these kinds do not apply to these functions.
            Function::Execute(_) | Function::Create(_) | Function::Acquire | Function::Release => {
                Self::Mixed
            }
        }
    }

    fn and(self, other: Self) -> Self {
        match (self, other) {
            (one, Self::Untouched) => one,
            (Self::Untouched, other) => other,
            (one, other) if one == other => one,
            _ => Self::Mixed,
        }
    }
}

/// Returns the kind of each key, indexed by key.
pub(in crate::checkers) fn kinds(history: &History) -> Vec<Kind> {
    let mut kinds = vec![Kind::default(); history.key_count()];
    for operation in history.operations() {
        let kind = &mut kinds[history.key_id(operation.id).0 as usize];
        *kind = kind.and(Kind::of(&operation.function));
    }
    kinds
}

/// The source of an observation.
#[derive(Clone, Copy, Debug)]
pub(in crate::checkers) enum ObservedBy<'a> {
    /// A read operation.
    Read(OperationId),
    /// The replicas that hold this value at the end of the run.
    End(Holding<'a>),
}

/// An observation of a key's value.
#[derive(Clone, Copy, Debug)]
pub(in crate::checkers) struct Observation<'a> {
    pub(in crate::checkers) eye: ObservedBy<'a>,
    /// The observed value, or `None` if the key was absent.
    pub(in crate::checkers) value: Option<&'a Value>,
    /// The position at which the observation began. Updates that had definitely taken effect by
    /// then should be visible.
    pub(in crate::checkers) began: Place,
    /// The position at which the observation ended. Only updates invoked before then can be
    /// visible.
    pub(in crate::checkers) ended: Place,
}

impl Observation<'_> {
    /// Returns the read that made the observation, if it was a read.
    pub(in crate::checkers) fn read(&self) -> Option<OperationId> {
        match self.eye {
            ObservedBy::Read(read) => Some(read),
            ObservedBy::End(_) => None,
        }
    }
}

/// Returns the observations of each key, indexed by key. Reads come first in order of invocation,
/// followed by each distinct final value.
pub(in crate::checkers) fn looks<'a>(question: &Question<'a>) -> Vec<Vec<Observation<'a>>> {
    let history = question.history;
    let mut looks: Vec<Vec<Observation<'a>>> = vec![Vec::new(); history.key_count()];
    for read in history.operations() {
        if read.function != Function::Read || !read.is_ok() {
            continue;
        }
        let value = read.returned();
        if value.is_none() && question.setting.null_read == NullRead::Any {
            continue;
        }
        let ended = history.completed(read.id);
        looks[history.key_id(read.id).0 as usize].push(Observation {
            eye: ObservedBy::Read(read.id),
            value,
            began: history.invoked(read.id),
            ended: ended.expect("it was acknowledged"),
        });
    }
    let end = history.end();
    if let Ok(state) = question.contents() {
        for (index, looks) in looks.iter_mut().enumerate() {
            let holdings = Holding::all(history, state, history.key_name(KeyId(index as u32)));
            looks.extend(holdings.into_iter().map(|holding| Observation {
                eye: ObservedBy::End(holding),
                value: holding.value,
                began: end,
                ended: end,
            }));
        }
    }
    looks
}

/// Returns the writes that a key's value reflects. This is the write of the value itself or, for a
/// list of siblings that was never written as a whole, the writes of its elements.
pub(crate) fn shown(history: &History, key: KeyId, value: Option<&Value>) -> Vec<OperationId> {
    let Some(value) = value else {
        return Vec::new();
    };
    if let Some(write) = history.find_write(key, value) {
        return vec![write];
    }
    let siblings = value.as_list().unwrap_or_default().iter();
    siblings
        .filter_map(|one| history.find_write(key, one))
        .collect()
}

/// Counts the occurrences of each element in a list, or in a text built by appends. Returns an
/// error unless a text can be split into known elements in exactly one way.
pub(in crate::checkers) fn elements(
    value: Option<&Value>,
    known: &SortedSet<&Value>,
) -> Result<SortedMap<Value, u64>, String> {
    let mut counts = SortedMap::new();
    match value {
        None | Some(Value::Null) => {}
        Some(Value::List(list)) => {
            for element in list.iter() {
                *counts.entry(element.clone()).or_default() += 1;
            }
        }
        Some(Value::Text(text)) => {
            for part in take_apart(text, known)? {
                *counts.entry(Value::from(part)).or_default() += 1;
            }
        }
        Some(other) => return Err(format!("{other} is neither a list nor a string")),
    }
    Ok(counts)
}

/// Splits a text into the parts from which it was built. Takes O(bytes × distinct part lengths ×
/// log parts) time.
fn take_apart<'t>(text: &'t str, known: &SortedSet<&Value>) -> Result<Vec<&'t str>, String> {
    let parts: SortedSet<&str> = known.iter().filter_map(|it| it.as_text()).collect();
    let lengths: SortedSet<usize> = parts
        .iter()
        .map(|it| it.len())
        .filter(|it| *it > 0)
        .collect();
    // For each prefix of the text, this holds the number of ways to split it (capped at 2) and the
    // length of the last part.
    let mut ways: Vec<(u8, usize)> = vec![(0, 0); text.len() + 1];
    ways[0] = (1, 0);
    for end in 1..=text.len() {
        for &length in lengths.iter().take_while(|it| **it <= end) {
            let (before, _) = ways[end - length];
            let part = text.get(end - length..end);
            if before > 0 && part.is_some_and(|part| parts.contains(part)) {
                ways[end] = (ways[end].0.saturating_add(before).min(2), length);
            }
        }
    }
    match ways[text.len()].0 {
        0 => return Err("a string contains something that was never appended".to_owned()),
        1 => {}
        _ => {
            return Err("a string can be split into its appends in several ways".to_owned());
        }
    }
    let (mut found, mut end) = (Vec::new(), text.len());
    while end > 0 {
        let start = end - ways[end].1;
        found.push(&text[start..end]);
        end = start;
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn apart(text: &str, parts: &[&str]) -> Result<Vec<String>, String> {
        let values: Vec<Value> = parts.iter().map(|it| Value::from(*it)).collect();
        let known = values.iter().collect();
        let mut found: Vec<String> = take_apart(text, &known)?
            .into_iter()
            .map(str::to_owned)
            .collect();
        found.reverse();
        Ok(found)
    }

    #[test]
    fn a_text_is_taken_apart_where_there_is_one_way_only() {
        let parts = ["x 1 y", "x 12 y"];
        let found = apart("x 1 yx 12 yx 1 y", &parts).expect("one way");
        assert_eq!(found, ["x 1 y", "x 12 y", "x 1 y"]);
        assert!(apart("x 1 yz", &parts).is_err());
        assert!(apart("aaa", &["a", "aa"]).is_err());
        assert_eq!(apart("", &["a"]), Ok(Vec::new()));
        assert_eq!(apart("éaé", &["é", "a"]).expect("one way").len(), 3);
    }
}
