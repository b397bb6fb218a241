//! The state of the play screen. The host holds the run, and sends a view after each command.

use std::sync::Arc;
use std::time::Duration;

use seedbed_play::view::{Picture, PlayView};
use seedbed_play::{Blank, CHALLENGES, Challenge, Suggestions, Thing};

/// The real time in which the screen goes through the scenes of one move.
pub(crate) const MOVE_LENGTH: Duration = Duration::from_millis(600);

/// Something to play that has a name on the first screen and in links.
#[derive(Clone, Debug, PartialEq)]
pub enum Playable {
    /// A blank cluster or engine, such as `play/leaderless`.
    Blank(Blank),
    /// A challenge, such as `challenge/own-write`.
    Challenge(Arc<Challenge>),
}

impl Playable {
    /// Finds a blank cluster, an engine or a built-in challenge.
    pub fn find(name: &str) -> Option<Self> {
        match name.split_once('/')? {
            ("play", kind) => Blank::find(kind).map(Self::Blank),
            ("challenge", name) => Challenge::find(name).map(Self::Challenge),
            _ => None,
        }
    }

    /// Returns the name that [`find`](Self::find) takes.
    pub fn name(&self) -> String {
        match self {
            Self::Blank(blank) => format!("play/{}", blank.name),
            Self::Challenge(challenge) => format!("challenge/{}", challenge.name),
        }
    }

    /// Returns the protocol of its cluster. An engine needs none.
    pub fn protocol(&self) -> Option<&'static str> {
        let blank = match self {
            Self::Blank(blank) => blank,
            Self::Challenge(challenge) => &challenge.cluster,
        };
        blank.is_cluster().then_some(blank.name)
    }
}

/// A cluster or an engine, and a prompt.
#[derive(Clone, Debug)]
pub struct PlayScreen {
    /// The state after the latest command.
    pub view: PlayView,
    /// What is played, unless it comes from a scenario.
    pub playable: Option<Playable>,
    /// The commands so far, which `undo` takes back.
    pub commands: Vec<String>,
    /// What is typed at the prompt.
    pub text: String,
    /// Whether the panels of the run cover the screen.
    pub(crate) is_covered: bool,
    /// The number of moves whose picture is shown, if the player has stepped back.
    pub(crate) step: Option<usize>,
    /// The key of an engine to which the player has scrolled.
    pub(crate) cursor: Option<String>,
    /// The thing that was clicked, whose commands are on offer.
    pub(crate) selected: Option<Thing>,
    /// While Tab goes through the offers: the line that they complete, and the index of the last.
    pub(crate) completing: Option<(String, usize)>,
    /// The time for which the latest move has been playing, until it has arrived.
    pub(crate) playback: Option<Duration>,
    /// Whether the last key was an Esc that would have discarded commands.
    pub(crate) is_leaving: bool,
}

impl PlayScreen {
    pub(crate) fn new(view: PlayView, playable: Option<Playable>) -> Self {
        Self {
            view,
            playable,
            commands: Vec::new(),
            text: String::new(),
            is_covered: false,
            step: None,
            cursor: None,
            selected: None,
            completing: None,
            playback: None,
            is_leaving: false,
        }
    }

    /// Returns the number of moves that the picture shows.
    pub(crate) fn shown_moves(&self) -> usize {
        let played = self
            .view
            .turns
            .len()
            .saturating_sub(usize::from(self.playback.is_some()));
        self.step.unwrap_or(played)
    }

    pub(crate) fn picture(&self) -> &Picture {
        self.view.picture(self.shown_moves())
    }

    /// Returns what the line under the prompt offers.
    pub fn suggestions(&self) -> Suggestions {
        let vocabulary = &self.view.vocabulary;
        match (self.selected, self.picture(), &self.completing) {
            (Some(thing), Picture::Cluster(picture), _) => {
                vocabulary.offers_at(thing, &picture.scene)
            }
            (_, _, Some((line, _))) => Suggestions {
                offers: vocabulary.suggest(line).offers,
                ..vocabulary.suggest(&self.text)
            },
            _ => vocabulary.suggest(&self.text),
        }
    }

    /// Returns the built-in challenge that follows this one, once this one is won.
    pub fn next_challenge(&self) -> Option<Playable> {
        let Some(Playable::Challenge(challenge)) =
            self.playable.as_ref().filter(|_| self.view.is_won)
        else {
            return None;
        };
        CHALLENGES
            .get(challenge.number()?)
            .cloned()
            .map(Playable::Challenge)
    }
}
