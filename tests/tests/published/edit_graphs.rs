//! Replays published graphs of concurrent edits, for which other implementations agree on the final
//! text.

use seedbed_crdt::crdt::sequence::{Document, InsertionOrder};
use seedbed_crdt::versioning::ActorId;
use serde_json::Value;

use super::cases;

fn list(json: &Value) -> &[Value] {
    json.as_array().expect("a list")
}

fn number(json: &Value) -> usize {
    json.as_u64().expect("a number") as usize
}

/// Each entry in a case's `txns` is a branch, which holds the edits that one author made starting
/// from one version of the text. A branch's `span` is the range of its events, and its `parents`
/// are the last events of other branches.
#[test]
#[ignore = "needs the published data in SEEDBED_DATA"]
fn published_graphs_end_at_their_final_texts_in_fugue_order() {
    for (case, line) in cases("crdt/conformance.jsonl", 250).iter().zip(1..) {
        let branches = list(&case["txns"]);
        // In these cases an author can work on several branches at once, which an actor cannot do.
        // Each branch therefore gets its own actor. The actors are ordered as the reference
        // implementation orders branches: by author, then by time.
        let mut order: Vec<usize> = (0..branches.len()).collect();
        order.sort_by_key(|index| branches[*index]["agent"].as_str());
        let mut documents: Vec<Document> = Vec::new();
        let mut all = Document::new(InsertionOrder::Fugue);
        for (index, branch) in branches.iter().enumerate() {
            let rank = order.iter().position(|other| *other == index);
            let actor = ActorId(rank.expect("each branch has a rank") as u32);
            let mut document = Document::new(InsertionOrder::Fugue);
            for event in list(&branch["parents"]) {
                let parent = branches
                    .iter()
                    .position(|other| number(&other["span"][1]) == number(event) + 1)
                    .expect("a parent is the last event of a branch");
                document
                    .merge(&documents[parent])
                    .expect("nothing was collected");
            }
            for edit in list(&branch["ops"]) {
                let inserted = edit[2].as_str().expect("a text");
                let operation = document
                    .edit(actor, number(&edit[0]), number(&edit[1]), inserted)
                    .expect("the position exists");
                all.apply(&operation).expect("the parents are known");
            }
            documents.push(document);
        }
        assert_eq!(case["endContent"], all.text(), "line {line}");
    }
}
