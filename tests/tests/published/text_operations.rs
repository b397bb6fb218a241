//! Test cases for applying and transforming text operations, taken from the `diamond-types`
//! repository.

use ropey::Rope;
use seedbed_crdt::ot::{Component, Side, TextOperation};
use serde_json::Value;

use super::cases;

/// Parses an operation from a list of numbers (retain), strings (insert) and `{"d": count}` objects
/// (delete).
fn operation(json: &Value) -> TextOperation {
    let component = |json: &Value| {
        let count = |json: &Value| json.as_u64().expect("a count") as usize;
        match json {
            Value::String(text) => Component::Insert(text.clone()),
            Value::Number(_) => Component::Retain(count(json)),
            _ => Component::Delete(count(&json["d"])),
        }
    };
    let components = json.as_array().expect("components");
    components.iter().map(component).collect()
}

#[test]
#[ignore = "needs the published data in SEEDBED_DATA"]
fn published_operations_give_the_published_texts() {
    for case in cases("ot/apply.jsonl", 700) {
        let mut text = Rope::from_str(case["str"].as_str().expect("a text"));
        let operation = operation(&case["op"]);
        assert_eq!(operation.apply(&mut text), Ok(()), "{case}");
        assert_eq!(text, case["result"].as_str().expect("a text"), "{case}");
    }
}

#[test]
#[ignore = "needs the published data in SEEDBED_DATA"]
fn published_operations_transform_to_the_published_ones() {
    for case in cases("ot/transform.jsonl", 700) {
        let side = match case["side"].as_str() {
            Some("left") => Side::Left,
            Some("right") => Side::Right,
            other => panic!("unknown side {other:?}"),
        };
        let transformed = operation(&case["op"]).transform(&operation(&case["otherOp"]), side);
        assert_eq!(transformed, operation(&case["result"]), "{case}");
    }
}
