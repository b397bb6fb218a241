//! The live ladder, which is the set of online checkers for one run.
//!
//! Every run uses the default checkers, plus any checkers named in its expectations that support
//! online checking. All of them report what holds *so far*. A guarantee that holds may be violated
//! later. With some checkers, a violation may also be [withdrawn](OnlineChecker::has_withdrawn) if
//! a later event explains it.

use seedbed_text::Text;

use crate::history::{History, HistoryEvent, Place};

use super::{
    CATALOG, CatalogEntry, Finding, Judgement, OnlineChecker, Order, Question, Ruling, Terms,
    Unclear, Verdict, Witness,
};

/// The state of the online checkers at one position in a history. It is part of a session's
/// checkpoints, so cloning it is cheap.
#[derive(Debug)]
pub struct Ladder {
    rungs: Vec<Rung>,
    next: Place,
    /// Whether a default checker stops at its first violation.
    stops_early: bool,
}

#[derive(Debug)]
struct Rung {
    checker: Box<dyn OnlineChecker>,
    /// The parameters with which the checker runs.
    terms: Terms,
    /// Whether the checker is enabled for every run.
    is_standing: bool,
    first: Option<Box<Witness>>,
    count: u64,
    has_stopped: bool,
}

/// A change in a checker's verdict, which the `Ladder` reports after an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum News {
    /// A guarantee was violated.
    Fell(Box<Anomaly>),
    /// The violations that the named checker had found have now been explained.
    Withdrawn(&'static str),
}

/// A violation found by one of the online checkers in the `Ladder`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Anomaly {
    /// The checker's name in the catalogue.
    pub check: &'static str,
    /// The parameters with which the checker ran.
    pub terms: Terms,
    /// The position of the event that revealed the violation.
    pub place: Place,
    /// The proof of the violation.
    pub witness: Witness,
}

impl Default for Ladder {
    fn default() -> Self {
        Self::new()
    }
}

impl Clone for Ladder {
    fn clone(&self) -> Self {
        let rungs = self.rungs.iter().map(|rung| Rung {
            checker: rung.checker.clone_box(),
            terms: rung.terms,
            is_standing: rung.is_standing,
            first: rung.first.clone(),
            count: rung.count,
            has_stopped: rung.has_stopped,
        });
        Self {
            rungs: rungs.collect(),
            ..*self
        }
    }
}

impl Ladder {
    /// Creates a `Ladder` that contains the default checkers and is positioned before the first
    /// event.
    pub fn new() -> Self {
        Self::asked(&[])
    }

    /// Creates a `Ladder` that contains the default checkers, plus each named checker that supports
    /// online checking with the given parameters.
    pub fn asked(asked: &[(&str, Terms)]) -> Self {
        let standing = CATALOG.iter().filter(|entry| entry.is_standing());
        let standing = standing.map(|entry| (entry, Terms::default(), true));
        let others = CATALOG.iter().filter(|entry| !entry.is_standing());
        let others = others.flat_map(|entry| {
            let of_entry = asked.iter().filter(|(name, _)| *name == entry.name);
            of_entry.map(move |(_, terms)| (entry, *terms, false))
        });
        let rung = |(entry, terms, is_standing): (&CatalogEntry, Terms, bool)| {
            let checker = entry.live()?(&terms)?;
            Some(Rung::new(checker, terms, is_standing))
        };
        let rungs = standing.chain(others).filter_map(rung).collect();
        Self {
            rungs,
            next: Place(0),
            stops_early: false,
        }
    }

    /// Removes the checkers that run by default.
    #[must_use]
    pub fn without_standing(mut self) -> Self {
        self.rungs.retain(|rung| !rung.is_standing);
        self
    }

    /// Makes each default checker stop at its first violation. These checkers never withdraw a
    /// violation, so the verdicts stay the same. Only their counts are lower.
    pub fn stop_at_first_violations(&mut self) {
        self.stops_early = true;
    }

    /// Returns the first position that has not been examined yet.
    pub fn next(&self) -> Place {
        self.next
    }

    /// Examines all events from [`next`](Self::next) to the end of the history, and adds any
    /// resulting changes to `news`.
    ///
    /// # Panics
    /// Panics if the history is shorter than the part already examined. A ladder can be rewound
    /// only by restoring a checkpoint.
    pub fn observe(&mut self, history: &History, news: &mut Vec<News>) {
        assert!(
            self.next <= history.end(),
            "the history was cut behind the ladder"
        );
        if (history.first_beyond_keys()).is_some_and(|id| !history.is_query(id)) {
            // These checkers cannot check this history, regardless of what follows.
            self.next = history.end();
            return;
        }
        let mut witnesses = Vec::new();
        while self.next < history.end() {
            if let Some(HistoryEvent::Invoke(id) | HistoryEvent::Complete(id)) =
                history.event(self.next)
                && history.is_query(id)
            {
                self.next.0 += 1;
                continue;
            }
            for rung in self.rungs.iter_mut().filter(|rung| !rung.has_stopped) {
                rung.checker.observe(history, self.next, &mut witnesses);
                if rung.checker.has_withdrawn() {
                    (rung.first, rung.count) = (None, 0);
                    news.push(News::Withdrawn(rung.checker.name()));
                }
                if !witnesses.is_empty() && rung.is_beyond_judging(history) {
                    witnesses.clear();
                }
                for witness in witnesses.drain(..) {
                    rung.count += 1;
                    rung.has_stopped = self.stops_early && rung.is_standing;
                    rung.first.get_or_insert_with(|| Box::new(witness.clone()));
                    let anomaly = Anomaly {
                        check: rung.checker.name(),
                        terms: rung.terms,
                        place: self.next,
                        witness,
                    };
                    news.push(News::Fell(Box::new(anomaly)));
                }
            }
            self.next.0 += 1;
        }
        // Withdraw earlier reports if the history can no longer be checked.
        for rung in &mut self.rungs {
            if rung.first.is_some() && rung.is_beyond_judging(history) {
                (rung.first, rung.count) = (None, 0);
                news.push(News::Withdrawn(rung.checker.name()));
            }
        }
    }

    /// Returns the checkers' verdicts so far. `history` must be the history that was observed.
    pub fn verdicts(&self, history: &History) -> Vec<Verdict> {
        self.rungs
            .iter()
            .map(|rung| rung.verdict(history))
            .collect()
    }

    /// Returns whether one guarantee holds so far, without copying its witness. Returns `None` if
    /// this `Ladder` has no checker for the guarantee, or if the guarantee cannot be checked.
    pub fn holds(&self, history: &History, check: &str, terms: Terms) -> Option<bool> {
        let rung = self
            .rungs
            .iter()
            .find(|rung| rung.checker.name() == check && rung.terms == terms)?;
        rung.first_violation(history)
            .ok()
            .map(|first| first.is_none())
    }

    /// Returns the verdicts of the checkers that always run.
    pub fn standing_verdicts(&self, history: &History) -> Vec<Verdict> {
        let standing = self.rungs.iter().filter(|rung| rung.is_standing);
        standing.map(|rung| rung.verdict(history)).collect()
    }
}

/// Runs one online checker over a whole history, in real-time order.
pub(super) fn judge(checker: Box<dyn OnlineChecker>, question: &Question<'_>) -> Ruling {
    if question.setting.order == Order::Session {
        return Ruling::undecided("the history has no real-time order");
    }
    let history = question.history;
    let mut ladder = Ladder {
        rungs: vec![Rung::new(checker, Terms::default(), true)],
        next: Place(0),
        stops_early: false,
    };
    ladder.observe(history, &mut Vec::new());
    let finding = match ladder.rungs[0].judgement(history) {
        Judgement::Holds => Finding::Holds,
        Judgement::Violated { first, count } => Finding::Violated { first, count },
        Judgement::NotJudged(reason) | Judgement::Undecided(reason) => Finding::Undecided(reason),
    };
    Ruling { finding, states: 0 }
}

impl Rung {
    fn new(checker: Box<dyn OnlineChecker>, terms: Terms, is_standing: bool) -> Self {
        Self {
            checker,
            terms,
            is_standing,
            first: None,
            count: 0,
            has_stopped: false,
        }
    }

    fn verdict(&self, history: &History) -> Verdict {
        Verdict {
            check: self.checker.name(),
            terms: self.terms,
            judgement: self.judgement(history),
        }
    }

    /// Returns whether the history can no longer be checked by this checker, for example because a
    /// value was written twice.
    fn is_beyond_judging(&self, history: &History) -> bool {
        matches!(self.checker.unclear(history), Some(Unclear::Altogether(_)))
    }

    fn judgement(&self, history: &History) -> Judgement {
        match self.first_violation(history) {
            Ok(None) => Judgement::Holds,
            Ok(Some(first)) => Judgement::Violated {
                first: Box::new(first.clone()),
                count: self.count,
            },
            Err(reason) => Judgement::NotJudged(reason),
        }
    }

    /// Returns the first violation if there is one, or the reason why the history cannot be
    /// checked.
    fn first_violation(&self, history: &History) -> Result<Option<&Witness>, Text> {
        if let Some(reason) = super::beyond_keys(history) {
            return Err(reason);
        }
        match (self.checker.unclear(history), self.first.as_deref()) {
            (Some(Unclear::Altogether(reason)), _)
            | (Some(Unclear::WhetherItHolds(reason)), None) => Err(reason),
            (_, first) => Ok(first),
        }
    }
}
