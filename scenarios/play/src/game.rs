//! The moves on one design, each with its result.

use std::sync::Arc;

use seedbed_session::{Keep, Session};
use seedbed_sim::Instant;
use seedbed_view::view::marks::{Mark, Sign};

use crate::answer::Effect;
use crate::command::{Move, Request};
use crate::design::Design;
use crate::harm::{self, Guarantee, Harm};
use crate::run::Run;
use crate::scene;
use crate::view::{ClusterPicture, Picture, Scene, Turn};

/// The most moves in one game.
const MOVES_MAX: usize = 1_000;

/// A game. A clone shares its past with the original.
#[derive(Clone)]
pub(crate) struct Game {
    pub(crate) run: Run,
    pub(crate) moves: Vec<Arc<Move>>,
    pub(crate) opening: Arc<Picture>,
    pub(crate) turns: Vec<Arc<Turn>>,
    /// The harm so far, in order.
    pub(crate) harms: Arc<[Harm]>,
}

impl Game {
    pub(crate) fn start(design: &Design) -> Self {
        let run = Run::start(design, design.origin().seed, Keep::Everything);
        let (harms, picture) = judge(&run);
        Self {
            run,
            moves: Vec::new(),
            opening: Arc::new(Picture::Cluster(picture)),
            turns: Vec::new(),
            harms: harms.into(),
        }
    }

    /// Makes moves on a design. One that is impossible there does nothing, and its result says why.
    pub(crate) fn replay(design: &Design, moves: impl IntoIterator<Item = Move>) -> Self {
        let mut game = Self::start(design);
        for next in moves {
            if let Err(why) = game.make(&next) {
                game.record(
                    &next,
                    Sign::Routine.mark(format!("no effect: {why}")),
                    judge(&game.run).1,
                );
            }
        }
        game.run.frames = Some(Vec::new());
        game
    }

    pub(crate) fn design(&self) -> &Design {
        &self.run.design
    }

    pub(crate) fn moves(&self) -> Vec<Move> {
        self.moves.iter().map(|made| Move::clone(made)).collect()
    }

    /// Makes a move, or else changes nothing.
    pub(crate) fn make(&mut self, next: &Move) -> Result<(), String> {
        if self.moves.len() == MOVES_MAX {
            return Err(format!(
                "A run by hand has at most {MOVES_MAX} moves. `save FILE` keeps it."
            ));
        }
        // A cluster has all its nodes from the start, so a new client needs a new run.
        if let Move::Request(Request {
            client: Some(name), ..
        }) = next
            && let Some(design) = self.design().with_client(name)?
        {
            let mut game = Self::replay(&design, self.moves());
            game.make(next)?;
            *self = game;
            return Ok(());
        }
        let mut run = self.run.clone();
        let made = run.make(next)?;
        let (harms, picture) = judge(&run);
        let is_new = |harm: &&Harm| !self.harms.iter().any(|old| old.is_same(harm));
        let effect = Effect {
            made,
            run: &run,
            before: self.scene(),
            after: &picture.scene,
            harms: harms.iter().filter(is_new).collect(),
        };
        let result = effect.result(next);
        (self.run, self.harms) = (run, harms.into());
        self.record(next, result, picture);
        Ok(())
    }

    fn record(&mut self, next: &Move, result: Mark, picture: ClusterPicture) {
        let (command, picture) = (next.to_string(), Picture::Cluster(picture));
        self.moves.push(Arc::new(next.clone()));
        self.turns.push(Arc::new(Turn {
            command,
            result,
            picture,
        }));
    }

    pub(crate) fn scene(&self) -> &Scene {
        match self
            .turns
            .last()
            .map_or(&*self.opening, |turn| &turn.picture)
        {
            Picture::Cluster(picture) => &picture.scene,
            Picture::Engines(_) => unreachable!("a game is played on a cluster"),
        }
    }

    /// Returns the latest harm that breaks a guarantee.
    pub(crate) fn harm_to(&self, guarantee: Guarantee) -> Option<&Harm> {
        self.harms
            .iter()
            .rfind(|harm| harm.broken.contains(&guarantee))
    }

    /// Returns the harm that the moves are about: the latest, and a mere failure only if there is
    /// no other.
    pub(crate) fn main_harm(&self) -> Option<&Harm> {
        self.harms
            .iter()
            .rfind(|harm| !harm.is_failure())
            .or(self.harms.last())
    }

    /// Returns the run as it ends if nothing more is done.
    pub(crate) fn finished(&self) -> Session {
        self.run.concluded(Instant::ZERO).session
    }
}

fn judge(run: &Run) -> (Vec<Harm>, ClusterPicture) {
    let finished = run.concluded(Instant::ZERO).session;
    let harms = harm::so_far(run, &finished);
    let scene = scene::of(run, &harms);
    let picture = ClusterPicture {
        guarantees: harm::guarantees(run, &finished, &harms, &scene),
        pasts: scene::pasts(run, &harms),
        scene,
    };
    (harms, picture)
}
