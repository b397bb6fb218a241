//! Handles the first screen.

use seedbed_play::CHALLENGES;

use super::lists::moved;
use super::{Effect, NOTHING, Reaction};
use crate::model::{Door, Model, Way};

fn door(model: &mut Model) -> &mut Door {
    model.door.as_mut().expect("the first screen is shown")
}

/// Moves the selection down and to the right.
pub(super) fn shift(model: &mut Model, down: isize, right: isize) -> Reaction {
    let ways = model.ways();
    let (row, column) = model.selected_way(&ways);
    let door = door(model);
    door.row = moved(row, down, ways.len());
    door.column = (down == 0).then(|| moved(column, right, ways[row].len()));
    NOTHING
}

/// Takes the way in a row and a column.
pub(super) fn take(model: &mut Model, (row, column): (usize, usize)) -> Reaction {
    let (way, listed) = (model.ways()[row][column].clone(), model.listed_challenges());
    let door = door(model);
    (door.row, door.column) = (row, matches!(way, Way::Play(_)).then_some(column));
    match way {
        Way::Play(playable) => return Ok(vec![Effect::Open(playable.name())]),
        Way::Lesson(name) => return Ok(vec![Effect::Open(name.to_owned())]),
        Way::MoreChallenges(_) => door.first_challenge = Some(listed.end % CHALLENGES.len()),
        Way::Catalog => door.is_covered = true,
    }
    NOTHING
}
