//! Compares Fugue order with its definition as a tree (Weidner and Kleppmann, "The Art of the
//! Fugue", 2023). The model keeps every character, and shares no code with `Document`.

use std::collections::BTreeSet;

use proptest::prelude::*;
use seedbed_test_size as size;

use super::InsertionOrder;
use super::execution::{Execution, REPLICAS, Step, steps};

#[derive(Clone, Copy, PartialEq)]
enum Side {
    Left,
    Right,
}

struct Character {
    value: char,
    author: usize,
    /// The index of the parent character, or `None` for the root.
    parent: Option<usize>,
    side: Side,
}

/// The insertions and deletions that one replica has seen, as indexes of characters.
#[derive(Clone, Default)]
struct Knowledge {
    inserted: BTreeSet<usize>,
    deleted: BTreeSet<usize>,
}

#[derive(Default)]
struct Model {
    characters: Vec<Character>,
    replicas: [Knowledge; REPLICAS],
}

impl Model {
    /// Returns the subtrees on one side of `parent` in text order, including deleted characters.
    /// Siblings are sorted by author.
    fn walk(&self, replica: usize, parent: Option<usize>, side: Side) -> Vec<usize> {
        let mut children: Vec<usize> = self.replicas[replica].inserted.iter().copied().collect();
        children.retain(|child| {
            let child = &self.characters[*child];
            child.parent == parent && child.side == side
        });
        children.sort_by_key(|child| self.characters[*child].author);
        let mut order = Vec::new();
        for child in children {
            order.extend(self.walk(replica, Some(child), Side::Left));
            order.push(child);
            order.extend(self.walk(replica, Some(child), Side::Right));
        }
        order
    }

    fn visible(&self, replica: usize) -> Vec<usize> {
        let mut order = self.walk(replica, None, Side::Right);
        order.retain(|index| !self.replicas[replica].deleted.contains(index));
        order
    }

    fn text(&self, replica: usize) -> String {
        let value = |index: usize| self.characters[index].value;
        self.visible(replica).into_iter().map(value).collect()
    }

    /// Applies an edit. A new character becomes the right child of the preceding character. If that
    /// character already has a right child, the new one becomes the left child of the following
    /// character, even if the following character is deleted.
    fn edit(&mut self, author: usize, position: usize, deleted: usize, inserted: &str) {
        let visible = self.visible(author);
        self.replicas[author]
            .deleted
            .extend(&visible[position..position + deleted]);
        let mut previous = visible[..position].last().copied();
        for value in inserted.chars() {
            let (parent, side) = match self.walk(author, previous, Side::Right).first() {
                Some(next) => (Some(*next), Side::Left),
                None => (previous, Side::Right),
            };
            let index = self.characters.len();
            self.characters.push(Character {
                value,
                author,
                parent,
                side,
            });
            self.replicas[author].inserted.insert(index);
            previous = Some(index);
        }
    }

    fn send(&mut self, from: usize, to: usize) {
        let sent = self.replicas[from].clone();
        self.replicas[to].inserted.extend(sent.inserted);
        self.replicas[to].deleted.extend(sent.deleted);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn fugue_order_is_that_of_its_tree(steps in steps()) {
        let mut execution = Execution::new(InsertionOrder::Fugue);
        let mut model = Model::default();
        let gather = (1..REPLICAS).map(|from| Step::Send { from, to: 0 });
        for step in steps.into_iter().chain(gather) {
            execution.step(&step);
            let changed = match step {
                Step::Edit { replica, .. } => {
                    let edit = execution.operations.last().expect("an edit");
                    model.edit(replica, edit.position(), edit.deleted(), edit.inserted());
                    replica
                }
                Step::Send { from, to } => {
                    model.send(from, to);
                    to
                }
            };
            prop_assert_eq!(execution.replicas[changed].text(), model.text(changed));
        }
    }
}
