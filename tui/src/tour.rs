//! The tour: a few steps through the real lab. A step ends when its action is performed, by its key or by Enter.

use crate::actions::{Action, TimeAction};

/// The scenario that the steps describe, at seed 1.
pub const SCENARIO: &str = "ddia/5-3";

/// One step.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    /// What to look at and what to press.
    pub text: &'static str,
    /// The action that leads to the next step; `None` at the last.
    pub action: Option<Action>,
}

/// All steps.
pub const STEPS: [Step; 6] = [
    Step {
        text: "Each line is a node, and time runs to the right. A user is about to post a comment. Press n to see what goes wrong.",
        action: Some(Action::Time(TimeAction::NextAnomaly)),
    },
    Step {
        text: "The write was acknowledged, but the user's next read found nothing. Press w to ask why.",
        action: Some(Action::Why),
    },
    Step {
        text: "The first sentence is the cause. Each number stands for an event of this run. Press 1 to go there.",
        action: Some(Action::Follow(1)),
    },
    Step {
        text: "The write arrives, too late. ← and → step through time. Now change one thing: press A to read from the leader.",
        action: Some(Action::Suggestion(0)),
    },
    Step {
        text: "The same seed, and the anomaly is gone. Every change makes a branch. Press L to see both runs side by side.",
        action: Some(Action::Branches),
    },
    Step {
        text: "That is all. In the lab, space plays, : finds any setting or fault, and ? explains the screen. Press Enter.",
        action: None,
    },
];

/// The step that follows an action. The user may skip ahead. `None` ends the tour, because the run will no longer be the one
/// that it describes.
pub fn step_after(step: usize, action: Action) -> Option<usize> {
    let action = match action {
        // Each of the scenario's suggestions cures the anomaly.
        Action::Suggestion(_) => Action::Suggestion(0),
        Action::Time(TimeAction::NextSeed | TimeAction::PreviousSeed | TimeAction::GoTo)
        | Action::Fault(_)
        | Action::Setting
        | Action::Message
        | Action::Operation
        | Action::Palette
        | Action::Undo
        | Action::Sweep => return None,
        other => other,
    };
    let done = (step..STEPS.len()).find(|it| STEPS[*it].action == Some(action));
    Some(done.map_or(step, |done| done + 1))
}
