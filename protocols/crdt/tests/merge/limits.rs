//! Cases in which merging loses information that a sequence CRDT would keep. Versions record the
//! states of a text, not the edits that produced them.

use ropey::Rope;

use seedbed_crdt::merge::ThreeWayMerge;

fn merged(base: &str, left: &str, right: &str) -> String {
    let [base, left, right] = [base, left, right].map(Rope::from);
    Rope::merge(&base, &left, &right).value.to_string()
}

/// A sequence CRDT without a move operation gives the same result. A CRDT that supports moves puts
/// the corrected paragraph at its new position.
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

/// Both users append "!" to "Hello". A sequence CRDT treats these as two characters and keeps both.
/// Here the two texts are equal, so there is nothing to merge.
#[test]
fn what_two_users_type_alike_is_there_once() {
    assert_eq!(merged("Hello", "Hello!", "Hello!"), "Hello!");
}

/// Ann types an "o" before "o!", and Bob types a comma after the original "o". The comma belongs
/// after both letters, and a sequence CRDT gives "oo,!". However, "oo!" does not show which "o" is
/// new. Ann appears to have inserted the second one, at the same position as Bob's comma.
#[test]
fn text_beside_equal_letters_can_end_up_between_them() {
    assert_eq!(merged("o!", "oo!", "o,!"), "o,o!");
}
