//! What users lose that a sequence CRDT would keep. Versions tell what a text was, and not what
//! anybody did to it.

use ropey::Rope;

use crate::merge::ThreeWayMerge;

fn merged(base: &str, left: &str, right: &str) -> String {
    let [base, left, right] = [base, left, right].map(Rope::from);
    Rope::merge(&base, &left, &right).value.to_string()
}

/// A sequence CRDT without a move operation has the same result. One with moves puts the corrected
/// paragraph at its new place.
#[test]
fn a_paragraph_that_one_user_moves_and_another_corrects_is_there_twice() {
    let base = "Frist paragraph.\nSecond.\nThird.\n";
    let moved = "Second.\nThird.\nFrist paragraph.\n";
    let corrected = "First paragraph.\nSecond.\nThird.\n";
    assert_eq!(
        merged(base, moved, corrected),
        "First paragraph.\nSecond.\nThird.\nFrist paragraph.\n"
    );
}

/// Both users add a "!" to "Hello". In a sequence CRDT these are two letters, and both stay. Here
/// the two texts are equal, so there is nothing to merge.
#[test]
fn what_two_users_type_alike_is_there_once() {
    assert_eq!(merged("Hello", "Hello!", "Hello!"), "Hello!");
}

/// Ann types an "o" in front of "o!", and Bob a comma behind the old "o". So the comma belongs
/// behind both letters, and a sequence CRDT has "oo,!". But nobody can tell from "oo!" which "o" is
/// new. Ann's seems to be the second one, in Bob's place.
#[test]
fn text_beside_equal_letters_can_end_up_between_them() {
    assert_eq!(merged("o!", "oo!", "o,!"), "o,o!");
}
