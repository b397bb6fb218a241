//! A short guided tour of the real lab. A step ends when the user performs its action, either with
//! the action's key or with Enter.

use crate::actions::{Action, TimeAction};

/// The scenario that the tour's steps describe, when run with seed 1.
pub const SCENARIO: &str = "ddia/5-3";

/// A step of the tour.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    /// The instructions, which say what to look at and which key to press.
    pub text: &'static str,
    /// The action that leads to the next step, or `None` for the last step.
    pub action: Option<Action>,
}

/// The steps of the tour, in order.
pub(crate) const STEPS: [Step; 6] = [
    Step {
        text: "Every scenario asks a question. Press n to go from one moment of the run to the next, up to the answer.",
        action: Some(Action::Time(TimeAction::NextAnomaly)),
    },
    Step {
        text: "Each line of the picture is a node, and time runs to the right. Press w to ask why the read found nothing.",
        action: Some(Action::Why),
    },
    Step {
        text: "The first sentence is the cause. Each number stands for an event of this run. Press 1 to go there.",
        action: Some(Action::Follow(1)),
    },
    Step {
        text: "The write is about to arrive, too late. ← and → step through time. Now change one thing: press A to read from the leader.",
        action: Some(Action::Suggestion(0)),
    },
    Step {
        text: "The same seed, and the anomaly is gone. Every change makes a branch. Press L to see both runs side by side.",
        action: Some(Action::Branches),
    },
    Step {
        text: "That is all. Z shows all panels, : finds any setting or fault, and ? explains the screen. Press Enter.",
        action: None,
    },
];

/// Returns the step that follows an action. The user may skip ahead. Returns `None` to end the tour
/// if the action changes the run, because the tour would no longer match the run.
pub(crate) fn step_after(step: usize, action: Action) -> Option<usize> {
    let action = match action {
        // Any of the scenario's suggestions fixes the anomaly.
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
