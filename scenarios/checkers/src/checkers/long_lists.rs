//! Formatting of lists in violation reports. When a list is long, whole elements are replaced by a
//! count, as in `["milk", "eggs", … 7 more]`.

use std::collections::BTreeMap;

use super::story;
use crate::history::Value;

/// The maximum number of characters for the elements shown. At least two elements are shown
/// regardless.
const CHARS_MAX: usize = 60;
const SHOWN_MIN: usize = 2;

/// Formats as much of a list as fits, starting at index `from`.
pub(super) fn abbreviate(list: &[Value], from: usize) -> String {
    let mut parts = Vec::new();
    if from > 0 {
        parts.push(format!("… {from} more"));
    }
    let mut chars = 0;
    for (shown, element) in list[from..].iter().enumerate() {
        let text = story::abbreviate(element);
        chars += text.chars().count() + ", ".len();
        let left = list.len() - from - shown;
        // Replacing only the last element with a count would save no space.
        if chars > CHARS_MAX && shown >= SHOWN_MIN && left > 1 {
            parts.push(format!("… {left} more"));
            break;
        }
        parts.push(text);
    }
    format!("[{}]", parts.join(", "))
}

/// Finds the lists whose abbreviations would hide a difference from another list, and maps each
/// such list to the index of its first differing element.
pub(super) fn first_differences(mut lists: Vec<&Value>) -> BTreeMap<Value, usize> {
    lists.sort_unstable();
    lists.dedup();
    let mut differences = BTreeMap::new();
    // After sorting, the most similar list is a neighbour.
    for pair in lists.windows(2) {
        let [one, other] = [pair[0], pair[1]].map(|it| it.as_list().unwrap_or_default());
        let equal = one.iter().zip(other).take_while(|(a, b)| a == b).count();
        let common: usize = one[..equal]
            .iter()
            .map(|it| story::abbreviate(it).chars().count() + ", ".len())
            .sum();
        let is_shown = |list: &[Value]| {
            let next = list.get(equal).map(story::abbreviate).unwrap_or_default();
            equal < SHOWN_MIN
                || common + next.chars().count() + ", ".len() <= CHARS_MAX
                || !abbreviate(list, 0).ends_with(" more]")
        };
        if is_shown(one) && is_shown(other) {
            continue;
        }
        for &list in pair {
            let from = differences.entry(list.clone()).or_insert(equal);
            *from = equal.max(*from);
        }
    }
    differences
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::story::{Clock, StoryFormat};

    fn items(count: usize, last: &str) -> Value {
        let items = (1..count).map(|n| Value::from(format!("item number {n}")));
        Value::List(items.chain([last.into()]).collect())
    }

    #[test]
    fn a_long_list_loses_whole_elements_and_counts_them() {
        assert_eq!(story::abbreviate(&Value::List([].into())), "[]");
        assert_eq!(
            story::abbreviate(&items(2, "from the third")),
            r#"["item number 1", "from the third"]"#
        );
        assert_eq!(
            story::abbreviate(&items(10, "last")),
            r#"["item number 1", "item number 2", "item number 3", … 7 more]"#
        );
    }

    #[test]
    fn similar_lists_are_shown_from_where_they_differ() {
        let (one, other) = (items(10, "left"), items(10, "right"));
        let format = StoryFormat::new(Clock::Times, [&one, &other]);
        let quoted = format.quote(&other);
        assert!(
            quoted.starts_with(r#"[… 8 more, "item number 9", "right"]"#),
            "{quoted}"
        );
    }
}
