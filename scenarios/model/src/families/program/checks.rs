//! The default checks of a run of an outside program.

use seedbed_checkers::bounds::Samples;
use seedbed_checkers::checkers::workloads::PROGRAM_ERROR;
use seedbed_checkers::checkers::{self, Judgement, Terms, Verdict, Witness};
use seedbed_checkers::history::{History, Operation, Value};

use super::settings::{Settings, Workload};
use crate::cluster::Abort;
use crate::families::Harness;
use crate::families::checks::{Checks, FinishedRun};

impl Checks for Settings {
    /// After an error of the program, nothing else is checked, because the history is cut short.
    fn verdicts(&self, run: &FinishedRun<'_>, _: &mut Samples) -> Vec<Verdict> {
        let verdict = |check| Verdict {
            check,
            terms: Terms::default(),
            judgement: judgement(check, run),
        };
        let mut verdicts = Vec::from_iter(self.check_names().into_iter().map(verdict));
        if self.workload == Workload::RwRegister
            && let Judgement::Violated { first, .. } = &mut verdicts[1].judgement
            && reads_unwritten_zero(run.question.history)
        {
            first.story.push(
                "No transaction writes 0. A key that has not been written must read as null."
                    .to_owned(),
            );
        }
        if self.workload == Workload::LinKv
            && matches!(verdicts[1].judgement, Judgement::Holds)
            && let Some(reason) = unusable_reads(run.question.history)
        {
            verdicts[1].judgement = Judgement::NotJudged(reason);
        }
        verdicts
    }
}

/// Says so if writes succeed, but reads only for keys without a value, as with a wrong template.
fn unusable_reads(history: &History) -> Option<String> {
    const COUNT_MIN: usize = 5;
    let is_written = |it: &&Operation| it.is_update() && it.is_ok();
    let written = history.operations().filter(is_written).count();
    // A read before the first write had no value to return, so it says nothing about a template.
    let unknown = (history.operations().skip_while(|it| !is_written(it)))
        .filter(|it| !it.is_update() && !it.is_ok() && !it.is_fail())
        .count();
    let mut reads = history.operations().filter(|it| !it.is_update());
    let has_value = reads.any(|it| matches!(it.returned(), Some(Value::Int(_))));
    (unknown.min(written) >= COUNT_MIN && !has_value).then(|| {
        format!("no read returned a value, and {unknown} got no answer that could be used")
    })
}

fn judgement(check: &str, run: &FinishedRun<'_>) -> Judgement {
    match (run.abort, check == PROGRAM_ERROR) {
        (Some(abort @ Abort::ProgramError(text)), true) => {
            let summary = abort.summary();
            let details = text[summary.len()..].trim_start_matches(['.', ' ']);
            let details = details.trim_start_matches('\n');
            let first = Box::new(Witness {
                operations: Vec::new(),
                events: Vec::new(),
                at: run.question.at,
                summary: summary.to_owned(),
                story: details.lines().map(str::to_owned).collect(),
            });
            Judgement::Violated { first, count: 1 }
        }
        (Some(_), _) => Judgement::NotJudged("the run was aborted".to_owned()),
        (None, true) => Judgement::Holds,
        (None, false) => {
            let entry = checkers::find(check).expect("it is in the catalog");
            entry.verdict(&run.question, Terms::default()).judgement
        }
    }
}

/// Returns whether a read returned 0 although nothing wrote it, as a map in Go does.
fn reads_unwritten_zero(history: &History) -> bool {
    let has_zero = |accesses: Option<&Value>| {
        let mut accesses = accesses.and_then(Value::as_list).into_iter().flatten();
        accesses.any(|it| matches!(it.as_list(), Some([_, _, Value::Int(0)])))
    };
    history.operations().any(|it| has_zero(it.returned()))
        && !history
            .operations()
            .any(|it| has_zero(it.function.argument().as_ref()))
}

#[cfg(test)]
mod tests {
    use seedbed_checkers::history::Function;
    use seedbed_checkers::history::sketch::{Sketch, write};

    use super::*;

    #[test]
    fn only_unanswered_reads_after_a_write_put_a_template_in_doubt() {
        let time_out_reads = |sketch: &mut Sketch| {
            for session in 0..5 {
                let read = sketch.begin(session, Function::Read);
                sketch.info(read);
            }
        };
        let mut sketch = Sketch::new();
        time_out_reads(&mut sketch);
        for value in ["a", "b", "c", "d", "e"] {
            sketch.does(0, write(value));
        }
        assert_eq!(unusable_reads(&sketch.history), None);
        time_out_reads(&mut sketch);
        assert!(unusable_reads(&sketch.history).is_some());
    }
}
