//! Exercises of the *predict* kind, in which the learner predicts what a scenario will do. Each
//! answer is compared with a run, never with a stored answer.
//!
//! The grader runs the exercise's own scenario, so a learner is free to experiment with the copy in
//! their folder.

mod personal;
mod question;

use std::fmt;

pub(super) use self::question::validate;
use self::question::{FIELDS, Measurement, Question, Target, questions};
use super::simulation::FinishedRun;
use super::story::Story;
use super::{Answer, Exercise, Grade, RunCount, Simulation, Status, Variant};
use crate::bounds::{Amount, Unit};
use crate::file::diagnostic::{Origin, Problem};
use crate::file::{self, TEXT_BYTES_MAX, duration, edit, reader::Value};
use crate::history::Completion;
use crate::report::text::paragraph;

/// The default seed of `seedbed run`, so that a learner who runs the file sees the graded run.
const SEED: u64 = 1;
/// The field of the answer file that names the learner whose personal questions it answers.
const LEARNER: &str = "learner";

/// A learner's prediction, or the actual result of a run.
#[derive(PartialEq)]
enum Response {
    Blank,
    Choice(String),
    Number(Amount),
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Blank => f.write_str("\"?\""),
            Self::Choice(choice) => write!(f, "\"{choice}\""),
            Self::Number(amount) => amount.fmt(f),
        }
    }
}

pub(super) fn grade(
    exercise: &Exercise,
    answer: Answer<'_>,
    progress: &dyn Fn(RunCount),
) -> Result<Grade, Grade> {
    let (numbers, questions) = asked(exercise, learner(answer).as_deref());
    let predictions = read_predictions(&questions, answer)?;
    // Nothing runs until every question is answered, because the feedback on one question may give
    // away the answer to another.
    if let Some(index) = predictions.iter().position(|it| *it == Response::Blank) {
        let reason = format!(
            "Question {} is not answered. Replace its \"?\" with {}.",
            index + 1,
            questions[index].target.form()
        );
        return Err(Grade::new(Status::Failed, reason));
    }
    let total = questions.len();
    for (done, (question, predicted)) in questions.iter().zip(&predictions).enumerate() {
        progress(RunCount { done, total });
        let number = done + 1;
        let run = simulate(exercise, &question.set, Variant::Question(numbers[done])).run(SEED)?;
        let (observed, mut story) = observe(exercise, question, &run)?;
        if !agrees(&question.target, predicted, &observed) {
            let mut heading = String::new();
            paragraph(&mut heading, "  ", &question.ask);
            story.text = format!("{heading}\n{}", story.text);
            let reason = format!(
                "Question {number}: you predicted {predicted}, but the run shows {observed}."
            );
            return Err(run.grade(Status::Failed, reason, story));
        }
    }
    Ok(Grade::new(
        Status::Passed,
        format!("The runs agree with all {total} predictions."),
    ))
}

/// Returns the number of correct predictions and the number of questions. A blank is not correct.
pub(super) fn score(exercise: &Exercise, answer: Answer<'_>) -> Result<[usize; 2], Grade> {
    let (_, questions) = asked(exercise, learner(answer).as_deref());
    let predictions = read_predictions(&questions, answer)?;
    let mut correct = 0;
    for (question, predicted) in questions.iter().zip(&predictions) {
        if *predicted != Response::Blank {
            let run = simulate(exercise, &question.set, Variant::Main).run(SEED)?;
            let (observed, _) = observe(exercise, question, &run)?;
            correct += usize::from(agrees(&question.target, predicted, &observed));
        }
    }
    Ok([correct, questions.len()])
}

/// Returns the questions that a learner gets, and the number of each for `--question`.
fn asked(exercise: &Exercise, learner: Option<&str>) -> (Vec<usize>, Vec<Question>) {
    match learner {
        Some(name) => personal::questions_of(exercise, name).into_iter().unzip(),
        None => (1..).zip(questions(exercise)).unzip(),
    }
}

/// Returns the name in an answer to personal questions.
pub(super) fn learner(answer: Answer<'_>) -> Option<String> {
    let read = |table: file::reader::Table<'_>| Some(read_learner(&table));
    file::parse_with(answer.file, answer.text, "the answer", read).ok()?
}

fn read_learner(table: &file::reader::Table<'_>) -> Option<String> {
    Some(table.optional(LEARNER)?.text(TEXT_BYTES_MAX)?.to_owned())
}

/// Describes the exercise's rules in Markdown.
pub(super) fn describe(exercise: &Exercise, learner: Option<&str>) -> String {
    let mut text =
        "Read `scenario.toml`, but do not run it yet. Write your predictions in `answer.toml`.\n\
                    Each question starts from the scenario as it is given.\n\n"
            .to_owned();
    for (index, question) in asked(exercise, learner).1.iter().enumerate() {
        paragraph(&mut text, &format!("{}. ", index + 1), &question.ask);
    }
    if learner.is_some() {
        text += "\nThese questions are yours alone. Operations are numbered from 1, in the order in\n\
                 which they start. The hints and the solution are about the standard questions.\n";
    }
    text
}

/// Returns the answer file with every answer left blank.
pub(super) fn answer_sheet(exercise: &Exercise, learner: Option<&str>) -> String {
    let mut text = "# Replace each ? with your prediction. Keep the quotes.\n".to_owned();
    if let Some(name) = learner {
        text += &format!("\n{LEARNER} = {}\n", toml_edit::Value::from(name));
    }
    for (question, field) in asked(exercise, learner).1.iter().zip(FIELDS) {
        let mut comment = String::new();
        paragraph(&mut comment, "", &question.ask);
        for line in comment.lines() {
            text += &format!("\n# {line}");
        }
        text += &format!(
            "\n# Answer with {}.\n{field} = \"?\"\n",
            question.target.form()
        );
    }
    text
}

/// Returns the simulation that answers the given question.
pub(super) fn simulation(exercise: &Exercise, number: usize) -> Result<Simulation, String> {
    let questions = personal::all_questions(exercise);
    match number.checked_sub(1).and_then(|index| questions.get(index)) {
        Some(question) => Ok(simulate(exercise, &question.set, Variant::Question(number))),
        None => Err(format!(
            "there is no question {number}; expected 1 to {}",
            question::questions(exercise).len()
        )),
    }
}

fn simulate(exercise: &Exercise, changes: &[String], variant: Variant) -> Simulation {
    let (_, scenario) = edit::apply(exercise.slug, exercise.given, changes)
        .expect("the scenario of a question is valid");
    Simulation::new(exercise, scenario, variant)
}

fn read_predictions(questions: &[Question], answer: Answer<'_>) -> Result<Vec<Response>, Grade> {
    Ok(file::parse_with(
        answer.file,
        answer.text,
        "the answer",
        |table| {
            read_learner(&table);
            // Read every field before giving up, to report all mistakes at once.
            let predictions: Vec<_> = questions
                .iter()
                .zip(FIELDS)
                .map(|(it, field)| {
                    read_prediction(&it.target, &table.required(field, &it.target.form())?)
                })
                .collect();
            table.finish();
            predictions.into_iter().collect()
        },
    )?)
}

fn read_prediction(target: &Target, value: &Value<'_>) -> Option<Response> {
    let text = match target {
        _ if value.is_text() => value.text(TEXT_BYTES_MAX)?.trim().to_owned(),
        Target::Measure(_) => value.number()?.to_string(),
        _ => {
            value.wrong_type(&target.form());
            return None;
        }
    };
    let response = match target {
        _ if text == "?" => Some(Response::Blank),
        Target::Measure(measurement) => {
            parse_amount(&text, measurement.unit()).map(Response::Number)
        }
        _ => target
            .choices()
            .into_iter()
            .find(|it| it.eq_ignore_ascii_case(&text))
            .map(|it| Response::Choice(it.to_owned())),
    };
    if response.is_none() {
        value.wrong("is not a possible answer", |it| it.expected(target.form()));
    }
    response
}

fn parse_amount(text: &str, unit: Unit) -> Option<Amount> {
    let number = match unit {
        // Reports print durations as "75 ms", so accept a space before the unit.
        Unit::Time => duration::parse_nanos(&text.replace(' ', ""))
            .ok()?
            .try_into()
            .ok()?,
        Unit::Ratio => {
            let ratio = text
                .parse::<f64>()
                .ok()
                .filter(|it| (0.0..1e12).contains(it))?;
            (ratio * 1000.0).round() as u64
        }
        Unit::Count | Unit::Bytes => text.parse().ok()?,
    };
    Some(Amount { number, unit })
}

fn observe(
    exercise: &Exercise,
    question: &Question,
    run: &FinishedRun,
) -> Result<(Response, Story), Grade> {
    let (session, target) = (run.session.as_ref(), &question.target);
    let unanswerable = |why: &str| {
        let message = format!("the exercise has a question without an answer: {why}");
        let problem = Problem::new(question.span.clone(), message);
        Grade::from(problem.locate_in(exercise.rules_file, exercise.rules, Origin::START))
    };
    match target {
        Target::Verdict(check) => {
            let verdict = session
                .outcome()
                .verdicts
                .into_iter()
                .find(|it| it.check == *check);
            let holds = verdict
                .and_then(|it| it.holds)
                .ok_or_else(|| unanswerable("the run has no verdict for this check"))?;
            let choice = if holds { "holds" } else { "violated" };
            Ok((
                Response::Choice(choice.to_owned()),
                Story::of_check(session, check),
            ))
        }
        Target::Outcome(number)
        | Target::Value {
            operation: number, ..
        } => {
            let operations = session.operations();
            let operation = (operations.get(number - 1))
                .ok_or_else(|| unanswerable("the run has no operation with this number"))?;
            let choice = match (target, operation.completion()) {
                (Target::Value { .. }, Some(Completion::Ok(_))) => operation
                    .returned()
                    .map_or("nothing".to_owned(), ToString::to_string),
                (_, Some(Completion::Ok(_))) => "succeeded".to_owned(),
                (_, Some(Completion::Fail(_))) => "failed".to_owned(),
                (_, Some(Completion::Info(_)) | None) => "unknown".to_owned(),
            };
            Ok((
                Response::Choice(choice),
                Story::around(session, Some(operation), "the operation in question"),
            ))
        }
        Target::Measure(measurement) => {
            let mut amount = measure(run, measurement)
                .ok_or_else(|| unanswerable("the run does not have this measure"))?;
            let mut story = Story::of_measure(session, &measurement.subject);
            story.text += &format!(
                "  {}{} is {amount}.\n",
                measurement.entry.name, measurement.subject
            );
            if measurement.is_relative {
                let baseline = measure(
                    &simulate(exercise, &[], Variant::Main).run(SEED)?,
                    measurement,
                )
                .filter(|it| it.number > 0)
                .ok_or_else(|| unanswerable("the measure is zero or missing without `set`"))?;
                story.text += &format!("  Without the change it is {baseline}.\n");
                amount = Amount {
                    number: amount.number * 1000 / baseline.number,
                    unit: Unit::Ratio,
                };
            }
            Ok((Response::Number(amount), story))
        }
    }
}

fn measure(run: &FinishedRun, measurement: &Measurement) -> Option<Amount> {
    let numbers = run
        .session
        .measure(&[(measurement.entry, measurement.subject.clone())]);
    Some(Amount {
        number: numbers.ok()?[0]?,
        unit: measurement.entry.unit,
    })
}

fn agrees(target: &Target, predicted: &Response, observed: &Response) -> bool {
    match (target, predicted, observed) {
        (Target::Measure(measurement), Response::Number(predicted), Response::Number(observed)) => {
            predicted.number.abs_diff(observed.number)
                <= observed.number * measurement.tolerance_percent / 100
        }
        _ => predicted == observed,
    }
}
