//! Replays published graphs of concurrent edits, whose final texts other programs agree on.

use super::{ActorId, Document, InsertionOrder, Operation};

/// One author's edits from one version of the text on.
struct Branch<'a> {
    author: &'a str,
    /// Indexes of the branches that the author had merged.
    parents: Vec<usize>,
    /// Each inserts `+text` at a position, or deletes `-count` characters.
    edits: Vec<&'a str>,
}

/// Reads a line of `eg_walker_cases.txt`: the branches, and the text that they end with.
fn parse_case(line: &str) -> (Vec<Branch<'_>>, &str) {
    let (branches, text) = line.split_once('=').expect("branches=text");
    let branches = branches.split('|').enumerate().map(|(index, branch)| {
        let mut words = branch.split(' ');
        let (author, distances) = words.next().expect("an author").split_at(1);
        let distances = distances.split(',').filter(|distance| !distance.is_empty());
        let parent = |distance: &str| index - distance.parse::<usize>().expect("a number");
        Branch {
            author,
            parents: distances.map(parent).collect(),
            edits: words.collect(),
        }
    });
    (branches.collect(), text)
}

fn edit(document: &mut Document, actor: ActorId, edit: &str) -> Operation {
    let sign = edit.find(['+', '-']).expect("a sign");
    let position = edit[..sign].parse().expect("a position");
    let argument = &edit[sign + 1..];
    let operation = if &edit[sign..=sign] == "+" {
        document.edit(actor, position, 0, argument)
    } else {
        document.edit(actor, position, argument.parse().expect("a count"), "")
    };
    operation.expect("the position exists")
}

#[test]
fn published_graphs_end_at_their_final_texts_in_fugue_order() {
    let cases = include_str!("eg_walker_cases.txt").lines();
    for (number, case) in cases.enumerate() {
        let (branches, expected) = parse_case(case);
        // An author here can work on several branches at once. Actors can't, so each branch gets
        // an actor, and these are sorted as the reference sorts branches: by author, then by time.
        let mut order: Vec<usize> = (0..branches.len()).collect();
        order.sort_by_key(|index| branches[*index].author);
        let mut documents: Vec<Document> = Vec::new();
        let mut all = Document::new(InsertionOrder::Fugue);
        for (index, branch) in branches.iter().enumerate() {
            let rank = order.iter().position(|other| *other == index);
            let actor = ActorId(rank.expect("each branch has a rank") as u32);
            let mut document = Document::new(InsertionOrder::Fugue);
            for parent in &branch.parents {
                let merged = document.merge(&documents[*parent]);
                merged.expect("nothing was collected");
            }
            for text in &branch.edits {
                let operation = edit(&mut document, actor, text);
                all.apply(&operation).expect("the parents are known");
            }
            documents.push(document);
        }
        assert_eq!(all.text(), expected, "case {}", number + 1);
    }
}
