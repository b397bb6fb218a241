//! The first screen, which leads to play, the challenges, the core lessons and the whole catalog.

use std::collections::BTreeMap;

use seedbed_play::{BLANKS, CHALLENGES};
use serde::{Deserialize, Serialize};

use super::{Model, Playable};

/// The lessons that matter most, by topic and in order.
#[rustfmt::skip]
pub(crate) const CORE_LESSONS: [(&str, &[&str]); 5] = [
    ("Storage engines", &[
        "storage/append-and-merge", "storage/flush-and-compact", "storage/missing-keys", "storage/page-split",
        "storage/torn-page", "storage/b-tree-and-lsm-tree",
    ]),
    ("Replication lag", &["ddia/5-2", "ddia/5-3", "ddia/5-4", "ddia/5-5"]),
    ("Failover", &["failover/lost-writes", "failover/majority", "failover/split-brain", "failover/fencing-token"]),
    ("Several leaders", &["ddia/5-7", "leaders/clock-skew", "leaders/siblings", "leaders/chat"]),
    ("Quorums", &[
        "ddia/5-10", "ddia/5-11", "quorum/failed-write", "quorum/hinted-write", "ddia/5-13", "quorum/zombie-delete",
    ]),
];

/// The lines of the screen that are not challenges.
const OTHER_LINES: u16 = 20;

/// What a learner has finished.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Achievements {
    /// The lessons whose answers have been shown, in that order.
    pub done: Vec<String>,
    /// The fewest moves with which each challenge was broken, once it was also defended.
    pub won: BTreeMap<String, usize>,
}

impl Achievements {
    /// Adds a challenge that was won.
    pub fn win(&mut self, name: &str, moves: usize) {
        let best = self.won.entry(name.to_owned()).or_insert(moves);
        *best = moves.min(*best);
    }
}

/// The state of the first screen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Door {
    /// Whether the whole catalog covers it.
    pub(crate) is_covered: bool,
    pub(crate) row: usize,
    /// The selected place in the row, unless that is its first unfinished one.
    pub(crate) column: Option<usize>,
    /// The index of the first challenge that is listed, unless they are those around the next one.
    pub(crate) first_challenge: Option<usize>,
}

/// A place to which the first screen leads.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Way {
    Play(Playable),
    /// The challenges that are not listed, of which there are this many.
    MoreChallenges(usize),
    Lesson(&'static str),
    Catalog,
}

impl Model {
    /// Returns the first screen, if it is shown or lies beneath the open run.
    pub(crate) fn shown_door(&self) -> Option<Door> {
        self.door.filter(|door| !door.is_covered)
    }

    /// Returns the index of the first challenge that is not won.
    pub(crate) fn next_challenge(&self) -> Option<usize> {
        CHALLENGES
            .iter()
            .position(|challenge| !self.achievements.won.contains_key(&challenge.name))
    }

    /// Returns the indexes of the challenges that the first screen lists.
    pub(crate) fn listed_challenges(&self) -> std::ops::Range<usize> {
        let count =
            usize::from(self.size.height.saturating_sub(OTHER_LINES)).clamp(1, CHALLENGES.len());
        let around_next = (self.next_challenge().unwrap_or(0) + 2).saturating_sub(count.max(2));
        let first = self
            .door
            .and_then(|door| door.first_challenge)
            .unwrap_or(around_next);
        let first = first.min(CHALLENGES.len() - count);
        first..first + count
    }

    /// Returns the rows of the first screen.
    pub(crate) fn ways(&self) -> Vec<Vec<Way>> {
        let blanks = BLANKS.chunk_by(|one, next| one.is_cluster() == next.is_cluster());
        let blanks = blanks.map(|row| {
            row.iter()
                .map(|blank| Way::Play(Playable::Blank(*blank)))
                .collect()
        });
        let listed = &CHALLENGES[self.listed_challenges()];
        let challenges = listed
            .iter()
            .map(|challenge| vec![Way::Play(Playable::Challenge(challenge.clone()))]);
        let unlisted = CHALLENGES.len() - listed.len();
        let more = (unlisted > 0).then(|| vec![Way::MoreChallenges(unlisted)]);
        let lessons = CORE_LESSONS
            .iter()
            .map(|(_, names)| names.iter().map(|name| Way::Lesson(name)).collect());
        blanks
            .chain(challenges)
            .chain(more)
            .chain(lessons)
            .chain([vec![Way::Catalog]])
            .collect()
    }

    /// Returns the row and the column of the selected way.
    pub(crate) fn selected_way(&self, ways: &[Vec<Way>]) -> (usize, usize) {
        let door = self.door.unwrap_or_default();
        let row = door.row.min(ways.len() - 1);
        let is_open = |way: &Way| !matches!(way, Way::Lesson(name) if self.has_done(name));
        let column = door.column.or(ways[row].iter().position(is_open));
        (row, column.unwrap_or(0).min(ways[row].len() - 1))
    }

    pub(crate) fn has_done(&self, lesson: &str) -> bool {
        self.achievements.done.iter().any(|name| name == lesson)
    }
}
