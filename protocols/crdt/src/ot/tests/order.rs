//! What goes wrong without one order of operations, and where composing is no shortcut.

use ropey::Rope;

use crate::ot::{Side, TextEdit, TextOperation};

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

/// Transformation property 2 says that an operation comes out the same whichever of two others it
/// is transformed against first. It does not hold. So without a server, two replicas that receive
/// the same three operations in different orders can end with different texts.
#[test]
fn three_users_without_a_server_diverge_on_a_text_of_one_letter() {
    // The text is "-". Ann types behind it, Bob deletes it, and Cleo types before it. Where two
    // insertions meet, Ann's goes first.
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

    // Two operations alone never diverge.
    assert_eq!(
        text_after("-", &[&ann, &ann_then_bob]),
        text_after("-", &[&bob, &bob_then_ann])
    );
}

/// A composed operation no longer tells that the deletion came first, and everything in the deleted
/// part was at one place when the new text was typed. So the server and the clients transform
/// against the same operations, one after another, and never against a composed history.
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
