//! **Liveness**: once all faults are lifted, the cluster settles within the scenario's time limit
//! and serves requests again.
//!
//! Safety means that nothing bad happens, which a store can achieve by doing nothing. Two things
//! are therefore checked after a run's faults have been healed. First, replication must settle
//! within the time that the scenario allows. Second, each client, up to the first [`PROBES_MAX`],
//! must get a write and a read of its own key acknowledged within the same time limit, with any
//! number of retries. The probes run on a fork after all other checks, so they are not part of the
//! history.
//!
//! The check uses the results recorded in the [final state](super::FinalState), and takes
//! O(clients) time. There is no verdict on a host that cannot send probes.

use seedbed_text::{Text, text};

use super::{Question, Ruling, Unsupported, Witness};

/// The maximum number of clients that send probes.
pub const PROBES_MAX: usize = 64;

/// See the [module](self).
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let at = question.at;
    let witness = |summary: Text, last: &str| {
        let story = vec![text!("{}  {summary}", Text::date(at)), last.into()];
        Witness::new(question.history, Vec::new(), at, summary, story)
    };
    let Some(state) = question.finals else {
        return Ok(Ruling::undecided(
            "it is unknown whether the cluster settled",
        ));
    };
    if let Some(reason) = &state.unsettled {
        let summary = text!("the cluster did not settle: {reason}");
        let last = "The time to settle has run out: liveness is violated.";
        return Ok(Ruling::from_witnesses(vec![witness(summary, last)], 0));
    }
    let Some(probes) = &state.probes else {
        let reason = "this host can't ask again after the end of a run";
        return Ok(Ruling::undecided(reason));
    };
    let unanswered = probes.iter().filter_map(|probe| {
        let failure = probe.failure.as_ref()?;
        let summary = text!(
            "{} asked for {} and got {failure}",
            probe.client,
            probe.asked
        );
        let last = "Replication has settled: liveness is violated.";
        Some(witness(summary, last))
    });
    Ok(Ruling::from_witnesses(unanswered.collect(), 0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedbed_sim::Instant;

    use crate::checkers::{FinalState, Probe, Setting, Terms, Verdict};
    use crate::history::History;

    fn judged(state: &FinalState) -> Verdict {
        let ruled = check(&Question {
            history: &History::new(),
            setting: &Setting::default(),
            finals: Some(state),
            at: Instant::from_millis(7),
        });
        Verdict::new("liveness", Terms::default(), ruled)
    }

    fn probe(failure: Option<&str>) -> Probe {
        Probe {
            client: "phone".into(),
            asked: "a write".to_owned(),
            failure: failure.map(str::to_owned),
        }
    }

    #[test]
    fn a_cluster_that_rests_and_answers_lives() {
        let probes = Some(vec![probe(None), probe(None)]);
        let state = FinalState {
            probes,
            ..FinalState::default()
        };
        assert_eq!(judged(&state).holds(), Some(true));
    }

    #[test]
    fn one_client_without_an_answer_is_enough() {
        let probes = Some(vec![probe(None), probe(Some("no answer"))]);
        let state = FinalState {
            probes,
            ..FinalState::default()
        };
        let verdict = judged(&state);
        let witness = verdict.witness().expect("it falls");
        assert_eq!(witness.summary, "phone asked for a write and got no answer");
        assert_eq!(witness.at, Instant::from_millis(7));
    }

    #[test]
    fn a_cluster_that_does_not_come_to_rest_does_not_live() {
        let unsettled = Some("f1 is not up after 10 s: down".to_owned());
        let state = FinalState {
            unsettled,
            ..FinalState::default()
        };
        let verdict = judged(&state);
        assert!(
            verdict
                .witness()
                .expect("it falls")
                .summary
                .ends_with("10 s: down")
        );
    }

    #[test]
    fn nobody_can_tell_where_nobody_can_ask() {
        assert_eq!(judged(&FinalState::default()).holds(), None);
    }
}
