//! Cases for applying and transforming from the `diamond-types` repository. `NOTICE.md` has the
//! source and the licence.

use ropey::Rope;
use serde_json::Value;

use crate::ot::{Component, Side, TextOperation};

/// An operation is a list of numbers (retain), strings (insert) and objects `{"d": count}`.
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

fn cases(lines: &str) -> Vec<Value> {
    let cases = lines.lines().map(serde_json::from_str);
    let cases: Vec<Value> = cases.collect::<Result<_, _>>().expect("JSON");
    assert_eq!(cases.len(), 700);
    cases
}

#[test]
fn published_operations_give_the_published_texts() {
    for case in cases(include_str!("apply.jsonl")) {
        let mut text = Rope::from_str(case["str"].as_str().expect("a text"));
        let operation = operation(&case["op"]);
        assert_eq!(operation.apply(&mut text), Ok(()), "{case}");
        assert_eq!(text, case["result"].as_str().expect("a text"), "{case}");
    }
}

#[test]
fn published_operations_transform_to_the_published_ones() {
    for case in cases(include_str!("transform.jsonl")) {
        let side = match case["side"].as_str() {
            Some("left") => Side::Left,
            Some("right") => Side::Right,
            other => panic!("unknown side {other:?}"),
        };
        let transformed = operation(&case["op"]).transform(&operation(&case["otherOp"]), side);
        assert_eq!(transformed, operation(&case["result"]), "{case}");
    }
}
