//! Handles the prompt of a lesson's playground.

use seedbed_view::view::keys::PartKind;

use super::{NOTHING, Reaction, lab};
use crate::actions::Action;
use crate::model::{Lab, Model, Prompt};

/// Opens the prompt on the lesson's engine. Earlier commands are kept unless the lesson has moved.
pub(super) fn open(lab: &mut Lab) -> Reaction {
    let (moment, lesson) = (lab.moment(), &mut lab.lesson);
    let playground = lesson
        .playground
        .clone()
        .expect("the lesson has a playground");
    lesson.prompt.take_if(|prompt| prompt.opened_at != moment);
    let prompt = lesson.prompt.get_or_insert(Prompt {
        playground,
        text: String::new(),
        cursor: None,
        opened_at: moment,
        is_open: true,
    });
    (prompt.is_open, lab.playing) = (true, false);
    NOTHING
}

/// Performs an action at the open prompt. Any that is not about the prompt closes it first.
pub(super) fn act(model: &mut Model, action: Action) -> Reaction {
    let prompt = lab(model)?
        .lesson
        .prompt
        .as_mut()
        .expect("the prompt is open");
    match action {
        Action::Confirm => {
            // After a mistake the text stays, so that it can be corrected.
            prompt.playground.enter(&prompt.text)?;
            (prompt.text, prompt.cursor) = (String::new(), None);
        }
        Action::Erase => _ = prompt.text.pop(),
        Action::EraseAll => prompt.text.clear(),
        Action::Move(by) => {
            prompt.playground.browse(by as isize);
            prompt.cursor = None;
        }
        Action::Vary(by) => prompt.cursor = neighbour(prompt, by > 0).or(prompt.cursor.take()),
        Action::Back => prompt.is_open = false,
        other => {
            prompt.is_open = false;
            return super::act(model, other);
        }
    }
    NOTHING
}

/// Returns the key that follows or precedes the cursor, in any part of the engines.
fn neighbour(prompt: &Prompt, is_forward: bool) -> Option<String> {
    let drawings = prompt.playground.drawings();
    let here = prompt.cursor.as_ref().unwrap_or(&drawings[0].focus);
    let parts = drawings.iter().flat_map(|drawing| &drawing.after);
    let parts = parts.filter(|part| part.kind != PartKind::Inner);
    let keys = parts
        .flat_map(|part| &part.records)
        .map(|record| &record.key);
    if is_forward {
        keys.filter(|key| *key > here).min().cloned()
    } else {
        keys.filter(|key| *key < here).max().cloned()
    }
}
