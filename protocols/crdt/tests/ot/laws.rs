//! Uses random texts and operations to check that composition and transformation are consistent
//! with applying operations.

use proptest::prelude::*;
use ropey::Rope;
use seedbed_test_size as size;

use seedbed_crdt::ot::{Component, Side, TextEdit, TextOperation};

/// Generates text with characters of one to four bytes. The alphabet is small, so adjacent
/// characters are often equal.
fn text(len_max: usize) -> impl Strategy<Value = String> {
    let character = prop::sample::select(vec!['a', 'b', 'ß', '→', '😅']);
    prop::collection::vec(character, 0..=len_max).prop_map(String::from_iter)
}

/// Generates text in which lines, words and letters are often repeated.
fn lines() -> impl Strategy<Value = String> {
    let character = prop::sample::select(vec!['a', 'b', 'ß', ' ', '\n']);
    prop::collection::vec(character, 0..=30).prop_map(String::from_iter)
}

/// Generates components that can be truncated to fit a text of any length. They include empty
/// components and adjacent components of the same kind.
pub(super) fn components() -> impl Strategy<Value = Vec<Component>> {
    let component = prop_oneof![
        (0..6_usize).prop_map(Component::Retain),
        text(3).prop_map(Component::Insert),
        (0..4_usize).prop_map(Component::Delete),
    ];
    prop::collection::vec(component, 0..8)
}

/// Builds an operation from `components`, truncated to fit a text of `len` characters.
fn fit(components: &[Component], len: usize) -> TextOperation {
    let mut left = len;
    let mut cut = |count: &usize| {
        let count = left.min(*count);
        left -= count;
        count
    };
    let components = components.iter().map(|component| match component {
        Component::Retain(count) => Component::Retain(cut(count)),
        Component::Delete(count) => Component::Delete(cut(count)),
        Component::Insert(text) => Component::Insert(text.clone()),
    });
    components.collect()
}

fn applied(operation: &TextOperation, text: &Rope) -> Rope {
    let mut text = text.clone();
    operation.apply(&mut text).expect("the operation fits");
    text
}

/// Computes the expected result by applying the components one character at a time.
fn expected(operation: &TextOperation, text: &Rope) -> String {
    let mut rest = text.chars();
    let mut result = String::new();
    for component in operation.components() {
        match component {
            Component::Retain(count) => result.extend(rest.by_ref().take(*count)),
            Component::Insert(text) => result.push_str(text),
            Component::Delete(count) => drop(rest.by_ref().take(*count).count()),
        }
    }
    result.extend(rest);
    result
}

/// Computes the expected result of two concurrent operations directly from the definition. A
/// character is kept unless either operation deletes it. If both operations insert at the same
/// position, the insertion from `left` comes first.
fn merged(text: &str, left: &TextOperation, right: &TextOperation) -> String {
    let mut kept: Vec<Option<char>> = text.chars().map(Some).collect();
    let mut inserted = vec![String::new(); kept.len() + 1];
    for operation in [left, right] {
        let mut position = 0;
        for component in operation.components() {
            match component {
                Component::Retain(count) => position += count,
                Component::Insert(text) => inserted[position].push_str(text),
                Component::Delete(count) => {
                    kept[position..position + count].fill(None);
                    position += count;
                }
            }
        }
    }
    for (text, character) in inserted.iter_mut().zip(kept) {
        text.extend(character);
    }
    inserted.concat()
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(512)) })]

    #[test]
    fn operations_do_what_their_components_say(text in text(12), components in components()) {
        let text = Rope::from(text);
        let operation = fit(&components, text.len_chars());
        prop_assert_eq!(applied(&operation, &text), expected(&operation, &text));
        for pair in operation.components().windows(2) {
            prop_assert_ne!(std::mem::discriminant(&pair[0]), std::mem::discriminant(&pair[1]));
        }
        prop_assert!(!matches!(operation.components().last(), Some(Component::Retain(_))));
    }

    #[test]
    fn an_edit_replaces_a_range(
        text in text(12),
        position in 0..16_usize,
        delete_count in 0..16_usize,
        insert in text(3),
    ) {
        let mut edited = Rope::from(text.as_str());
        let chars: Vec<char> = text.chars().collect();
        let edit = TextEdit { position, delete_count, insert: insert.clone() };
        let result = TextOperation::from(edit).apply(&mut edited);
        let changes = delete_count > 0 || !insert.is_empty();
        if changes && position + delete_count > chars.len() {
            prop_assert!(result.is_err());
            prop_assert_eq!(edited, text);
        } else if changes {
            let mut chars = chars;
            chars.splice(position..position + delete_count, insert.chars());
            prop_assert_eq!(edited, String::from_iter(chars));
        }
    }

    #[test]
    fn a_difference_turns_one_text_into_the_other(
        old in lines(),
        new in lines(),
        // The common prefix and suffix can each be several blocks long.
        same_line_counts in [0..700_usize, 0..700_usize],
    ) {
        let same = same_line_counts.map(|count| "same\n".repeat(count));
        let [old, new] = [old, new].map(|text| Rope::from(same.join(&text)));
        let difference = TextOperation::difference(&old, &new);
        prop_assert_eq!(&applied(&difference, &old), &new);
        prop_assert_eq!(difference.is_empty(), old == new);
        prop_assert!(difference.size_bytes() < 250, "{:?}", difference);
    }

    #[test]
    fn composed_operations_do_what_both_do(
        text in text(12),
        components in [components(), components(), components()],
    ) {
        let text = Rope::from(text);
        let first = fit(&components[0], text.len_chars());
        let between = applied(&first, &text);
        let second = fit(&components[1], between.len_chars());
        let result = applied(&second, &between);
        let composed = first.compose(&second);
        prop_assert_eq!(&applied(&composed, &text), &result);

        let third = fit(&components[2], result.len_chars());
        let result = applied(&third, &result);
        prop_assert_eq!(&applied(&composed.compose(&third), &text), &result);
        prop_assert_eq!(&applied(&first.compose(&second.compose(&third)), &text), &result);
        prop_assert_eq!(first.compose(&TextOperation::default()), first.clone());
        prop_assert_eq!(TextOperation::default().compose(&first), first);
    }

    /// Checks transformation property 1 (TP1).
    #[test]
    fn two_operations_give_the_same_text_in_either_order(
        text in text(12),
        components in [components(), components()],
    ) {
        let text = Rope::from(text);
        let [left, right] = components.map(|components| fit(&components, text.len_chars()));
        let left_last = left.transform(&right, Side::Left);
        let right_last = right.transform(&left, Side::Right);
        prop_assert_eq!(
            applied(&left_last, &applied(&right, &text)),
            applied(&right_last, &applied(&left, &text))
        );
        prop_assert_eq!(&left.transform(&TextOperation::default(), Side::Right), &left);
    }

    #[test]
    fn a_transformed_operation_keeps_the_effects_of_both(
        text in text(12),
        components in [components(), components()],
    ) {
        let rope = Rope::from(text.as_str());
        let [left, right] = components.map(|components| fit(&components, rope.len_chars()));
        let result = applied(&left.transform(&right, Side::Left), &applied(&right, &rope));
        prop_assert_eq!(result, merged(&text, &left, &right));
    }

    /// Checks that composing two of a user's edits gives the same result before and after
    /// transformation. This does not always hold for deletions (see `order`).
    #[test]
    fn composing_and_transforming_commute_where_nothing_is_deleted(
        text in text(12),
        components in [components(), components(), components()],
        side in prop::sample::select(vec![Side::Left, Side::Right]),
    ) {
        let inserts = |components: &[Component], len| {
            let kept = components.iter().filter(|part| !matches!(part, Component::Delete(_)));
            fit(&kept.cloned().collect::<Vec<_>>(), len)
        };
        let text = Rope::from(text);
        let first = inserts(&components[0], text.len_chars());
        let second = inserts(&components[1], applied(&first, &text).len_chars());
        let other = fit(&components[2], text.len_chars());
        let other_side = match side {
            Side::Left => Side::Right,
            Side::Right => Side::Left,
        };
        let other_next = other.transform(&first, other_side);
        let in_steps = first.transform(&other, side).compose(&second.transform(&other_next, side));
        let composed = first.compose(&second);
        prop_assert_eq!(composed.transform(&other, side), in_steps);
        let other_last = other_next.transform(&second, other_side);
        prop_assert_eq!(other.transform(&composed, other_side), other_last);
    }
}
