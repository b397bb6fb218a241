//! Formatting of lists in violation reports. When a list is long, whole elements are replaced by a
//! count, as in `["milk", "eggs", … 7 more]`.

use seedbed_ordered::SortedMap;
use seedbed_text::{Text, text};

use super::story;
use crate::history::Value;

/// The maximum number of characters for the elements shown. At least two elements are shown
/// regardless.
const CHARS_MAX: usize = 60;
const SHOWN_MIN: usize = 2;

/// Formats as much of a list as fits, starting at index `from`.
pub(super) fn abbreviate(list: &[Value], from: usize) -> Text {
    let mut parts = Vec::new();
    if from > 0 {
        parts.push(text!("… {from} more"));
    }
    let (shown, omitted) = list[from..].split_at(fitting(&list[from..]));
    parts.extend(shown.iter().map(story::abbreviate));
    parts.extend((!omitted.is_empty()).then(|| text!("… {} more", omitted.len())));
    text!("[{}]", Text::join(&parts, ", "))
}

/// Returns the number of elements that are shown from the start of a list.
fn fitting(list: &[Value]) -> usize {
    let mut chars = 0;
    let first_omitted = list.iter().enumerate().position(|(shown, element)| {
        chars += story::abbreviate(element).chars().count() + ", ".len();
        // Replacing only the last element with a count would save no space.
        chars > CHARS_MAX && shown >= SHOWN_MIN && list.len() - shown > 1
    });
    first_omitted.unwrap_or(list.len())
}

/// Finds the lists whose abbreviations would hide a difference from another list, and maps each
/// such list to the index of its first differing element.
pub(super) fn first_differences(mut lists: Vec<&Value>) -> SortedMap<Value, usize> {
    lists.sort_unstable();
    lists.dedup();
    let mut differences = SortedMap::new();
    // After sorting, the most similar list is a neighbour.
    for pair in lists.windows(2) {
        let [one, other] = [pair[0], pair[1]].map(|it| it.as_list().unwrap_or_default());
        let equal = one.iter().zip(other).take_while(|(a, b)| a == b).count();
        let is_shown = |list: &[Value]| equal < fitting(list) || fitting(list) == list.len();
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
