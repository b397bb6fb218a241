//! **One owner**: no two nodes own the same key at the same time.
//!
//! Two owners do harm only if clients happen to reach both, so a history rarely shows them. Instead,
//! a node reports it when it learns that another node also owns one of its ranges. A run does not
//! settle while two nodes claim a range, so it does not end before that report.

use seedbed_text::{Text, text};

use super::dataflow::DamageLog;
use super::{
    CatalogEntry, IncidentKind, JudgeKind, Judgement, Question, Ruling, Terms, Verdict, Witness,
};

/// The name of the check.
pub const NAME: &str = "one-owner";

/// The checker's entry in the catalogue.
pub(super) static ENTRY: CatalogEntry = CatalogEntry {
    name: NAME,
    promise: "In a partitioned store, no two nodes own the same key at the same time.",
    // The run supplies the verdict, because it has the reports of the nodes.
    kind: JudgeKind::Contents(|_| Ok(Ruling::undecided("the run has no partitions that move"))),
    terms: &[],
    incident: Some(IncidentKind::SplitBrain),
};

/// Returns the verdict. `reports` is `None` if the host does not collect them.
pub fn verdict(question: &Question<'_>, reports: Option<&DamageLog>) -> Verdict {
    let judgement = match reports.map(|it| it.first(NAME)) {
        None => Judgement::NotJudged("this host does not collect the reports of nodes".into()),
        Some(None) => (question.contents()).map_or_else(Judgement::NotJudged, |_| Judgement::Holds),
        Some(Some((report, count))) => {
            let (at, node, range) = (report.at.unwrap_or(question.at), &report.node, &report.key);
            let summary = text!("{node} and another node both owned {range}");
            let story = vec![
                text!(
                    "{}  {node} learns of the other owner and drops its rows",
                    Text::date(at)
                ),
                "Two owners of a key accept writes that the other never sees.".into(),
            ];
            let first = Witness::new(question.history, Vec::new(), at, summary, story).into();
            Judgement::Violated { first, count }
        }
    };
    Verdict {
        check: NAME,
        terms: Terms::default(),
        judgement,
    }
}
