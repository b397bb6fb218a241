//! Tests that show why operations need a single order, and why composing them before transforming
//! is not a valid shortcut.

use ropey::Rope;

use seedbed_crdt::ot::{Side, TextEdit, TextOperation};

fn insert(position: usize, insert: &str) -> TextOperation {
    TextOperation::from(TextEdit {
        position,
        delete_count: 0,
        insert: insert.to_owned(),
    })
}

fn delete(position: usize, delete_count: usize) -> TextOperation {
    TextOperation::from(TextEdit {
        position,
        delete_count,
        insert: String::new(),
    })
}

fn text_after(text: &str, operations: &[&TextOperation]) -> String {
    let mut text = Rope::from(text);
    for operation in operations {
        operation.apply(&mut text).expect("the operation fits");
    }
    text.to_string()
}

/// Shows that transformation property 2 (TP2) does not hold. TP2 requires that transforming an
/// operation against two others gives the same result in either order. Without a server, two
/// replicas that receive the same three operations in different orders can therefore end up with
/// different texts.
#[test]
fn three_users_without_a_server_diverge_on_a_text_of_one_letter() {
    // The text is "-". Ann types after it, Bob deletes it, and Cleo types before it. When two
    // insertions are at the same position, Ann's comes first.
    let (ann, bob, cleo) = (insert(1, "a"), delete(0, 1), insert(0, "c"));

    let ann_then_bob = bob.transform(&ann, Side::Right);
    let bob_then_ann = ann.transform(&bob, Side::Left);
    let after_ann = cleo
        .transform(&ann, Side::Right)
        .transform(&ann_then_bob, Side::Right);
    let after_bob = cleo
        .transform(&bob, Side::Right)
        .transform(&bob_then_ann, Side::Right);

    let one = text_after("-", &[&ann, &ann_then_bob, &after_ann]);
    let other = text_after("-", &[&bob, &bob_then_ann, &after_bob]);
    assert_eq!((one.as_str(), other.as_str()), ("ca", "ac"));

    // With only two operations, the texts never diverge.
    assert_eq!(
        text_after("-", &[&ann, &ann_then_bob]),
        text_after("-", &[&bob, &bob_then_ann])
    );
}

/// Composing a deletion with an insertion loses the fact that the deleted range had already
/// collapsed to one position when the new text was typed. The server and the clients therefore
/// transform against the same operations one at a time, and never against a composed history.
#[test]
fn a_deletion_composed_with_typing_is_transformed_otherwise_than_the_two() {
    let (deletion, typing) = (delete(0, 2), insert(0, "new"));
    let other = insert(1, "x");
    let in_steps = other
        .transform(&deletion, Side::Left)
        .transform(&typing, Side::Left);
    let at_once = other.transform(&deletion.compose(&typing), Side::Left);
    assert_eq!(text_after("ab", &[&deletion, &typing, &in_steps]), "xnew");
    assert_eq!(text_after("ab", &[&deletion, &typing, &at_once]), "newx");
}
